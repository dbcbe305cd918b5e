//! The permission to begin paid requests. A run's coordinator renews it again and again, and a stop revokes it.

use std::{sync::Arc, time::Instant};

use parking_lot::Mutex;

use crate::shutdown::CancellationToken;

/// How far a [`Permit`] goes. The default has no limit.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Grant {
    /// No request begins after this time.
    pub until: Option<Instant>,
    /// No request begins once the holder has used so many tokens in total.
    pub max_tokens: Option<u64>,
}

/// The permission of one holder. Clones share it. The default allows everything.
#[derive(Clone, Debug, Default)]
pub struct Permit {
    grant: Arc<Mutex<Grant>>,
    revoked: CancellationToken,
}

impl Permit {
    /// Replaces the grant.
    pub fn renew(&self, grant: Grant) {
        *self.grant.lock() = grant;
    }

    /// Ends the permit for good.
    pub fn revoke(&self) {
        self.revoked.cancel();
    }

    /// Whether the permit has ended for good, so that waiting for a new grant is useless.
    pub fn is_revoked(&self) -> bool {
        self.revoked.is_cancelled()
    }

    /// Whether a holder that has used `tokens` in total may begin a request now.
    pub fn allows(&self, tokens: u64) -> bool {
        let Grant { until, max_tokens } = *self.grant.lock();
        let is_current = until.is_none_or(|until| Instant::now() < until);
        let has_tokens_left = max_tokens.is_none_or(|max_tokens| tokens < max_tokens);

        !self.is_revoked() && is_current && has_tokens_left
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_permit_ends_with_its_time_its_tokens_or_a_stop() {
        let permit = Permit::default();
        assert!(permit.allows(u64::MAX));
        permit.renew(Grant { until: None, max_tokens: Some(10) });
        assert!(permit.allows(9) && !permit.allows(10));
        permit.renew(Grant { until: Some(Instant::now()), max_tokens: None });
        assert!(!permit.allows(0));
        permit.revoke();
        permit.renew(Grant::default());
        assert!(!permit.allows(0));
    }
}
