//! The signals that tell the loop of a worker to end.

use tokio_util::sync::CancellationToken;

/// The two ways in which a loop is ended. After either, it takes no further message.
#[derive(Clone)]
pub struct Ending {
    /// When this is cancelled, the records that have started are finished, however long their requests take.
    pub finish: CancellationToken,
    /// When this is cancelled, the records that have started get a short time to finish, and are then requeued.
    /// Cancelling it must cancel `finish` too.
    pub hurry: CancellationToken,
}

impl Ending {
    /// Creates an ending in which `stop` cancels both `finish` and `hurry`.
    pub fn at(stop: CancellationToken) -> Self {
        Self { finish: stop.clone(), hurry: stop }
    }

    /// Creates an ending in which `finish` can be cancelled before `hurry`.
    pub fn separate() -> Self {
        let hurry = CancellationToken::new();
        Self { finish: hurry.child_token(), hurry }
    }
}
