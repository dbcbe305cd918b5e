//! Decides whether a record gets another attempt after some LLM servers could not answer its request. Each worker has
//! its own group of servers, so a record reaches other servers by being *passed on*: requeued for another worker. A
//! *refusal* is a server's rejection of the request, as opposed to a timeout or a crash.

use records::{fleet::MAX_TRIED_GROUPS, message::RetryHistory};
use runtime::attempt::MAX_ATTEMPTS;

use crate::stage::{ServerChoice, StageError};

/// A record is rejected after this many timeouts or server errors, even if some servers have not been tried. Each
/// timeout takes minutes, and later output files (shards) wait for the record.
const MAX_SERVER_FAILURES: u32 = 8;

/// After a record was passed on this often, it is tried even on slow servers, because all others may be just as slow.
const MAX_PASSES_OF_SLOW_SERVERS: u32 = 120;

/// Whether a worker should leave the record to workers with other servers, without trying it.
pub(super) fn passes_on(history: &RetryHistory, servers: &ServerChoice) -> bool {
    let has_failed_here = history.failed_on.contains(&servers.own);
    let is_too_slow = servers.is_too_slow && history.passes < MAX_PASSES_OF_SLOW_SERVERS;
    let is_unpromising_here = has_failed_here || is_too_slow;

    is_unpromising_here && servers.has_others(&history.failed_on)
}

/// Whether an unusable answer may send the record to another worker. That gives up a paid answer, so it happens once,
/// and only if other servers are known to exist.
pub(super) fn may_get_second_opinion(history: &RetryHistory, servers: &ServerChoice) -> bool {
    history.failed_on.is_empty() && servers.of_fleet.is_some() && servers.has_others(&history.failed_on)
}

/// Returns the refusal of a record that has waited in vain for other servers. Asking the same ones again is useless.
pub(super) fn final_refusal(history: &RetryHistory, servers: &ServerChoice) -> Option<StageError> {
    let refusal = history.refusal.clone()?;
    history.failed_on.contains(&servers.own).then_some(StageError::Refused(refusal))
}

/// Updates the history of a record after this worker's servers have failed on that record. Returns the new history, or
/// `None` if the record gets no further attempt.
pub(super) fn after_failure(
    history: &RetryHistory,
    servers: Option<&ServerChoice>,
    error: &StageError,
) -> Option<RetryHistory> {
    let is_refusal = matches!(error, StageError::Refused(_));
    let mut history = RetryHistory { refusal: is_refusal.then(|| error.to_string()), ..history.clone() };
    if let Some(servers) = servers {
        history.failed_on.insert(servers.own.clone());
    }
    // A refusal takes no time, so it does not count towards the limit.
    if !is_refusal {
        history.server_failures = history.server_failures.saturating_add(1);
    }

    let is_hopeless = history.server_failures >= MAX_SERVER_FAILURES || history.failed_on.len() >= MAX_TRIED_GROUPS;
    if is_hopeless {
        return None;
    }

    let has_untried_servers = servers.is_some_and(|servers| servers.has_others(&history.failed_on));
    // A timeout or a crash may not happen again on the same servers, but a refusal will.
    let same_servers_may_succeed = !is_refusal && history.server_failures < MAX_ATTEMPTS;
    if has_untried_servers || same_servers_may_succeed { Some(history) } else { None }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each letter is a server group. This worker has `a`.
    fn servers(of_fleet: Option<&str>, is_too_slow: bool) -> ServerChoice {
        let of_fleet = of_fleet.map(|ids| ids.chars().map(String::from).collect());
        ServerChoice { own: "a".into(), is_too_slow, of_fleet }
    }

    fn failed_on(ids: &str) -> RetryHistory {
        RetryHistory { failed_on: ids.chars().map(String::from).collect(), ..RetryHistory::default() }
    }

    #[test]
    fn a_record_is_passed_on_only_while_other_servers_may_do_better() {
        let cases = [
            // failed on, the fleet, whether `a` is too slow, passes, whether it is passed on
            ("", Some("ab"), false, 0, false),
            ("b", Some("ab"), false, 0, false),
            ("a", Some("ab"), false, 9_999, true),
            ("a", None, false, 0, true),
            ("a", Some("a"), false, 0, false),
            ("ab", Some("ab"), false, 0, false),
            ("", Some("ab"), true, 0, true),
            ("", Some("ab"), true, MAX_PASSES_OF_SLOW_SERVERS, false),
            ("", Some("a"), true, 0, false),
            ("b", Some("ab"), true, 0, false),
        ];
        for case @ (ids, fleet, is_too_slow, passes, expected) in cases {
            let history = RetryHistory { passes, ..failed_on(ids) };
            assert_eq!(passes_on(&history, &servers(fleet, is_too_slow)), expected, "{case:?}");
        }
    }

    #[test]
    fn a_record_gets_one_second_opinion_and_only_from_servers_that_are_known() {
        let cases = [
            // failed on, the fleet, whether it may get one
            ("", Some("ab"), true),
            ("", Some("a"), false),
            ("", None, false),
            ("b", Some("abc"), false),
        ];
        for case @ (ids, fleet, expected) in cases {
            assert_eq!(may_get_second_opinion(&failed_on(ids), &servers(fleet, false)), expected, "{case:?}");
        }
    }

    #[test]
    fn a_function_fails_only_if_no_server_is_left() {
        let cases = [
            // failed on, the fleet, earlier timeouts, whether it is a refusal, whether the function goes on
            ("", Some("a"), 0, true, false),
            ("", Some("ab"), 0, true, true),
            ("", None, 0, true, true),
            ("b", Some("ab"), 0, true, false),
            ("", Some("a"), 0, false, true),
            ("a", Some("a"), MAX_ATTEMPTS - 1, false, false),
            ("b", Some("abc"), MAX_ATTEMPTS, false, true),
            ("b", Some("abc"), MAX_SERVER_FAILURES - 1, false, false),
        ];
        for case @ (ids, fleet, server_failures, is_refusal, expected) in cases {
            let history = RetryHistory { server_failures, ..failed_on(ids) };
            let error = if is_refusal { StageError::Refused } else { StageError::Unanswered };
            let next = after_failure(&history, Some(&servers(fleet, false)), &error(String::new()));
            assert_eq!(next.is_some_and(|next| next.failed_on.contains("a")), expected, "{case:?}");
        }
    }
}
