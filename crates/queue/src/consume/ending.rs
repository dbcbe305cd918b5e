//! The signals that tell the loop of a worker to end.

use tokio_util::sync::CancellationToken;

/// The steps in which a loop is ended. Cancelling one must cancel those before it too.
#[derive(Clone)]
pub struct Ending {
    /// The loop takes no further message. The records that have started are finished, however long their requests take.
    pub finish: CancellationToken,
    /// The records that have started get a short time to finish, and are then requeued.
    pub hurry: CancellationToken,
    /// Results no longer wait for a broker that is down.
    pub abandon: CancellationToken,
}

impl Ending {
    /// Creates an ending in which `stop` takes all steps at once.
    pub fn at(stop: CancellationToken) -> Self {
        Self { finish: stop.clone(), hurry: stop.clone(), abandon: stop }
    }

    /// Creates an ending whose steps can be taken one by one.
    pub fn separate() -> Self {
        let abandon = CancellationToken::new();
        let hurry = abandon.child_token();
        Self { finish: hurry.child_token(), hurry, abandon }
    }
}
