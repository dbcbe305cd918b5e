//! How a loop is ended.

use tokio_util::sync::CancellationToken;

/// The two ways in which a loop is ended. After either, it takes no further message.
#[derive(Clone)]
pub struct Ending {
    /// The records in work are finished, however long their requests take.
    pub finish: CancellationToken,
    /// They have a short time to finish, and are then requeued. Cancelling it must cancel `finish` too.
    pub hurry: CancellationToken,
}

impl Ending {
    /// Both happen together.
    pub fn at(stop: CancellationToken) -> Self {
        Self { finish: stop.clone(), hurry: stop }
    }

    /// Each can be cancelled by itself.
    pub fn separate() -> Self {
        let hurry = CancellationToken::new();
        Self { finish: hurry.child_token(), hurry }
    }
}
