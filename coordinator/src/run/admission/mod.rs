//! Decides when a function may begin. Near a limit of the budget, no new function begins, so that the rest of the
//! budget can pay for the functions that have begun already. On a fleet, the window in [`begun`] is a second limit.
//!
//! Amounts of the budget are measured as a share of the limit: 0 is nothing, and 1 is the limit itself.
//!
//! The budget is the run's limits on tokens and cost.

mod begun;

use std::time::{Duration, Instant};

use collect::Item;
use llm::budget::{Budget, Usage};
use parking_lot::Mutex;
use runtime::error::Failure;
use store::run_status::AdmissionState;
use tokio::{sync::Notify, time::timeout};

use self::begun::{BegunFunctions, max_backlog};

// Until functions have finished, a function is assumed to use these tokens. They are set high: a real function needs
// about half as many, even with its review.
const ASSUMED_PROMPT_TOKENS: u64 = 8_500;
const ASSUMED_COMPLETION_TOKENS: u64 = 1_500;
/// The mean cost of a function is multiplied by `1 + COST_MARGIN / (4 + finished functions)`, because the first
/// functions may be cheap by chance.
const COST_MARGIN: f64 = 24.0;
/// If the usage reaches this share of the limit, the estimate was wrong, and no further request begins.
const MAX_SHARE: f64 = 1.1;
/// At [`MAX_SHARE`], the run stops once nothing has happened for this long. Functions that need no further request finish
/// meanwhile.
const SETTLING_TIME: Duration = Duration::from_secs(5);
const CHECK_INTERVAL: Duration = Duration::from_millis(50);

/// How many further tokens may be used before no request begins any more. `None` without a limit.
pub fn headroom(budget: &Budget, total: &Usage) -> Option<u64> {
    let used_share = budget.share_of(total)?;

    // The next tokens may be of the dearest kind. So a token is priced as a completion token, or at the mean so far if that
    // is higher.
    let completion = Usage { completion_tokens: ASSUMED_COMPLETION_TOKENS, ..Usage::default() };
    let share_per_completion_token = budget.share_of(&completion)? / ASSUMED_COMPLETION_TOKENS as f64;
    let mean_share_per_token = used_share / total.tokens().max(1) as f64;
    let share_per_token = share_per_completion_token.max(mean_share_per_token);

    // Beyond `MAX_SHARE` the quotient is negative, and the cast makes it 0.
    Some(((MAX_SHARE - used_share) / share_per_token).ceil() as u64)
}

/// Lets the functions of a run begin, and knows which of them are *under way*: begun, but without an outcome on disk.
pub struct Admission {
    budget: Budget,
    /// The share of the limit that was used before this process began a function.
    share_used_before: f64,
    /// The functions below this number were begun by an earlier process, and are still in the queues. They never wait.
    begun_below: u64,
    /// Whether a single function under way may finish, whatever it costs.
    finishes_last: bool,
    functions: Mutex<BegunFunctions>,
    /// Wakes [`Self::admit`] when a function finishes.
    finish_signal: Notify,
}

/// An item that waits to be admitted.
struct WaitingItem {
    number: u64,
    /// An item that is not a function costs nothing.
    is_function: bool,
}

impl Admission {
    pub fn new(budget: Budget, begun_below: u64) -> Self {
        let share_used_before = budget.share_of(&budget.total()).unwrap_or_default();
        Self {
            budget,
            share_used_before,
            begun_below,
            finishes_last: false,
            functions: Mutex::default(),
            finish_signal: Notify::new(),
        }
    }

    /// Exempts a function from the budget's limit while it is the only one under way, so that it can finish.
    pub fn finishing_last(self) -> Self {
        Self { finishes_last: true, ..self }
    }

    /// Waits until some of the first `items` may begin, and returns how many.
    ///
    /// # Errors
    /// The limit is reached, and all begun functions are finished.
    pub async fn admit(&self, items: &[Item]) -> Result<usize, Failure> {
        loop {
            let waiting =
                items.iter().map(|item| WaitingItem { number: item.index, is_function: item.outcome.is_ok() });
            let admitted = self.try_admit(waiting);
            if admitted > 0 {
                return Ok(admitted);
            }

            if self.is_idle()
                && let Some(failure) = self.budget.failure()
            {
                return Err(failure);
            }
            let _ = timeout(CHECK_INTERVAL, self.finish_signal.notified()).await;
        }
    }

    /// Admits as many of the first `items` as may begin now, and returns their count.
    fn try_admit(&self, items: impl Iterator<Item = WaitingItem>) -> usize {
        let mut functions = self.functions.lock();
        let mut room = self.room(&functions);
        let mut admitted = 0;

        for WaitingItem { number, is_function } in items {
            if is_function {
                let is_finished = functions.finished_early.remove(&number);
                if !is_finished {
                    let is_queued_already = number < self.begun_below;
                    if room == 0 && !is_queued_already {
                        break;
                    }
                    room = room.saturating_sub(1);
                    functions.begin(number);
                }
            }
            functions.next_item = number + 1;
            admitted += 1;
        }
        admitted
    }

    /// How many further functions may begin now.
    fn room(&self, functions: &BegunFunctions) -> usize {
        let allowed = functions.allowed_by_window().unwrap_or(usize::MAX);
        let affordable = self.affordable(functions).unwrap_or(usize::MAX);
        allowed.min(affordable).saturating_sub(functions.under_way.len())
    }

    /// How many functions under way the rest of the budget can pay for. Until the limit is reached, that is at least one.
    /// `None` without a limit.
    fn affordable(&self, functions: &BegunFunctions) -> Option<usize> {
        let used_share = self.budget.share_of(&self.budget.total())?;
        let is_spent = self.budget.why().is_some();
        if is_spent {
            return Some(0);
        }

        // The mean includes one assumed function, so that there is a mean before the first function has finished.
        let assumed_usage = Usage {
            prompt_tokens: ASSUMED_PROMPT_TOKENS,
            completion_tokens: ASSUMED_COMPLETION_TOKENS,
            ..Usage::default()
        };
        let assumed_share = self.budget.share_of(&assumed_usage)?;
        let finished = functions.finished_in_order() as f64;
        let mean_share = (used_share - self.share_used_before + assumed_share) / (finished + 1.0);

        let cautious_share = mean_share * (1.0 + COST_MARGIN / (4.0 + finished));
        let affordable = ((1.0 - used_share) / cautious_share) as usize;
        Some(affordable.max(1))
    }

    /// Notes that an item has its outcome.
    pub fn finish(&self, item: u64) {
        let mut functions = self.functions.lock();
        functions.under_way.remove(&item);
        if item >= functions.next_item {
            functions.finished_early.insert(item);
        }
        self.finish_signal.notify_one();
    }

    /// Notes that the input has no further function.
    pub fn close(&self) {
        self.functions.lock().has_all_begun = true;
    }

    /// Gives up the functions under way, because the run has enough samples.
    pub fn note_filled(&self) {
        let mut functions = self.functions.lock();
        functions.has_all_begun = true;
        functions.is_filled = true;
        functions.under_way.clear();
    }

    pub fn is_filled(&self) -> bool {
        self.functions.lock().is_filled
    }

    /// Keeps at most `window` functions under way, apart from those that many later functions have overtaken.
    pub fn set_window(&self, window: usize) {
        self.functions.lock().window = Some(window);
    }

    /// Waits until the usage is so far beyond the limit that no request may begin, and the functions under way have
    /// stopped making progress.
    pub async fn overrun(&self) -> Failure {
        let mut last_tokens = 0;
        let mut last_under_way = 0;
        let mut changed_at = Instant::now();

        loop {
            tokio::time::sleep(CHECK_INTERVAL).await;

            let total = self.budget.total();
            let under_way = self.functions.lock().under_way.len();
            if total.tokens() != last_tokens || under_way != last_under_way {
                last_tokens = total.tokens();
                last_under_way = under_way;
                changed_at = Instant::now();
            }

            let is_stuck = self.headroom(&total) == Some(0) && changed_at.elapsed() >= SETTLING_TIME && !self.is_idle();
            if is_stuck && let Some(failure) = self.budget.failure() {
                return failure;
            }
        }
    }

    /// Like [`headroom`], but `None` also for a last function that may finish whatever it costs.
    pub fn headroom(&self, total: &Usage) -> Option<u64> {
        let is_exempt = self.finishes_last && self.functions.lock().under_way.len() <= 1;
        if is_exempt { None } else { headroom(&self.budget, total) }
    }

    /// Says why no further function begins.
    pub fn why_waiting(&self) -> AdmissionState {
        let functions = self.functions.lock();
        if functions.has_all_begun {
            return AdmissionState::AllBegun;
        }

        let under_way = functions.under_way.len();
        if self.affordable(&functions).is_some_and(|affordable| affordable <= under_way) {
            return AdmissionState::NearBudget;
        }

        // A window that is half full counts as full, because some of its places are always free for a moment.
        if functions.allowed_by_window().is_some_and(|allowed| 2 * under_way >= allowed) {
            return AdmissionState::WorkersFull;
        }
        AdmissionState::Collecting
    }

    /// The item numbers of the functions under way that at least `backlogs * backlog` later functions have overtaken.
    ///
    /// `backlog` is the most functions that may be under way at once. After a restart, more may really be under way,
    /// and `backlog` is then their number. Without a window, or with one of 0, no function is returned.
    pub fn overtaken_by(&self, backlogs: usize) -> Vec<u64> {
        let functions = self.functions.lock();
        let window = functions.window.unwrap_or(0);
        if window == 0 {
            return Vec::new();
        }

        let backlog = max_backlog(window).max(functions.under_way.len());
        functions.overtaken_by(backlogs * backlog).collect()
    }

    /// The number of the first item that may still lack its outcome.
    pub fn first_unfinished(&self) -> u64 {
        let functions = self.functions.lock();
        functions.under_way.keys().next().copied().unwrap_or(functions.next_item)
    }

    pub fn is_under_way(&self, item: u64) -> bool {
        self.functions.lock().under_way.contains_key(&item)
    }

    /// How many functions had begun before `item`. `None` if it is not under way.
    pub fn position_of(&self, item: u64) -> Option<usize> {
        self.functions.lock().under_way.get(&item).copied()
    }

    /// How many functions this process has begun.
    pub fn begun(&self) -> usize {
        self.functions.lock().count
    }

    /// How many of the functions that this process has begun are finished.
    pub fn finished(&self) -> usize {
        let functions = self.functions.lock();
        functions.count - functions.under_way.len()
    }

    /// Whether all functions have begun and finished.
    pub fn is_done(&self) -> bool {
        let functions = self.functions.lock();
        functions.has_all_begun && functions.under_way.is_empty()
    }

    /// Whether no function is under way.
    pub fn is_idle(&self) -> bool {
        self.functions.lock().under_way.is_empty()
    }

    /// Whether no further function may begin now.
    pub fn is_full(&self) -> bool {
        self.room(&self.functions.lock()) == 0
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::{begun::OVERTAKING_WINDOWS, *};

    fn with_limit(tokens: u64, begun_below: u64) -> Admission {
        Admission::new(Budget::new(None.into(), Some(tokens), None, Usage::default()), begun_below)
    }

    fn functions(first: u64) -> impl Iterator<Item = WaitingItem> {
        (first..first + 5_000).map(|number| WaitingItem { number, is_function: true })
    }

    /// The workers take all that is admitted at once. A function has 0 to 6 steps, and one step takes one round.
    #[test]
    fn the_begun_functions_end_near_the_limit() {
        for step_tokens in [50, 2_000, 15_000] {
            let limit = 1_000 * 3 * step_tokens;
            let admission = with_limit(limit, 0);
            let mut steps_left = BTreeMap::new();
            let mut next = 0;
            for _round in 0..150 {
                let end = next + admission.try_admit(functions(next)) as u64;
                steps_left.extend((next..end).map(|number| (number, number % 7)));
                next = end;
                steps_left.extract_if(.., |_, steps| *steps == 0).for_each(|(number, _)| admission.finish(number));
                steps_left.values_mut().for_each(|steps| *steps -= 1);
                admission
                    .budget
                    .spend(&Usage { prompt_tokens: step_tokens * steps_left.len() as u64, ..Usage::default() });
            }
            let used = admission.budget.total().tokens();
            assert!(admission.is_idle() && (limit..limit * 101 / 100).contains(&used), "{used} of {limit}");
        }
    }

    #[test]
    fn far_from_the_limit_nothing_waits() {
        assert_eq!(with_limit(1 << 30, 0).try_admit(functions(0)), 5_000);
    }

    #[test]
    fn only_finished_functions_overtake() {
        let admission = with_limit(1 << 30, 5_000);
        admission.set_window(200);
        assert_eq!(admission.try_admit(functions(0)), 5_000);
        assert!(admission.overtaken_by(3).is_empty());
        (1..4_500).for_each(|item| admission.finish(item));
        assert_eq!(admission.overtaken_by(3), [0]);
    }

    #[test]
    fn stuck_functions_do_not_fill_the_window() {
        let admission = with_limit(1 << 40, 0);
        admission.set_window(10);
        let mut next = admission.try_admit(functions(0)) as u64;
        assert_eq!((next, admission.why_waiting()), (10, AdmissionState::WorkersFull));
        // Only the last one ever finishes.
        while admission.finished() < 10 * OVERTAKING_WINDOWS - 1 {
            admission.finish(next - 1);
            assert_eq!(admission.try_admit(functions(next)), 1);
            next += 1;
        }
        admission.finish(next - 1);
        assert_eq!(admission.try_admit(functions(next)), 10);
    }

    #[test]
    fn functions_of_an_earlier_process_are_under_way_unless_their_outcomes_have_come() {
        let admission = with_limit(1, 3);
        admission.finish(1);
        assert_eq!(admission.try_admit(functions(0)), 3);
        assert_eq!([0, 1, 2].map(|item| admission.is_under_way(item)), [true, false, true]);
    }
}
