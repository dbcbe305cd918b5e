//! Decides when a function may begin. Near a limit none does, so that the rest of the budget finishes the begun ones.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::{Duration, Instant},
};

use collect::Item;
use llm::budget::{Budget, Usage};
use parking_lot::{Mutex, MutexGuard};
use runtime::error::Failure;
use tokio::{sync::Notify, time::timeout};

use crate::progress::run_status::AdmissionState;

/// What the first function is taken to use. A reviewed one needs about half of it.
const ASSUMED_PROMPT_TOKENS: u64 = 8_500;
const ASSUMED_COMPLETION_TOKENS: u64 = 1_500;
/// The estimate is multiplied by `1 + DOUBT / (4 + finished functions)`, because the first ones may be cheap by chance.
const DOUBT: f64 = 24.0;
/// At this share of the limit, the estimate was wrong, and no further request begins.
const MAX_SHARE: f64 = 1.1;
/// The run then stops once nothing has happened for so long. Functions that need no further request finish meanwhile.
const SETTLING_TIME: Duration = Duration::from_secs(5);
const CHECK_INTERVAL: Duration = Duration::from_millis(50);
/// A function leaves the window once this many windows of later ones have finished. Stuck ones would fill it otherwise.
const OVERTAKING_WINDOWS: usize = 4;
/// With those, the functions under way are at most this many windows, or else [`MIN_BACKLOG`].
const BACKLOG_WINDOWS: usize = 5;
const MIN_BACKLOG: usize = 1_000;

/// How many further tokens may be used before no request begins any more. `None` without a limit.
pub fn headroom(budget: &Budget, total: &Usage) -> Option<u64> {
    let used = budget.share_of(total)?;
    // The next tokens may be of the dearest kind.
    let answers = Usage { completion_tokens: ASSUMED_COMPLETION_TOKENS, ..Usage::default() };
    let share_of_answer_token = budget.share_of(&answers)? / ASSUMED_COMPLETION_TOKENS as f64;
    let share_of_token = share_of_answer_token.max(used / total.tokens().max(1) as f64);
    Some(((MAX_SHARE - used) / share_of_token).ceil() as u64)
}

pub struct Admission {
    budget: Budget,
    /// The share of the limit that was used before this process began a function.
    used_before: f64,
    /// The functions below this number were begun by an earlier process, and are still in the queues.
    begun_below: u64,
    finishes_last: bool,
    state: Mutex<State>,
    finished: Notify,
}

#[derive(Default)]
struct State {
    /// The numbers of the begun functions without an outcome, each with how many had begun before it.
    under_way: BTreeMap<u64, usize>,
    begun: usize,
    /// The number after the last admitted item.
    next: u64,
    /// Items from `next` on whose outcomes have come, because an earlier process had begun them.
    finished_early: BTreeSet<u64>,
    /// The most functions under way, apart from those that many later ones have overtaken.
    window: Option<usize>,
    has_all_begun: bool,
}

impl State {
    /// The functions under way that began before more than `count` finished ones.
    fn overtaken_by(&self, count: usize) -> impl Iterator<Item = u64> {
        let with_later_ones = self.under_way.iter().zip((0..self.under_way.len()).rev());
        let overtaken = with_later_ones.take_while(move |((_, earlier), later)| self.begun - **earlier - later > count);
        overtaken.map(|((item, _), _)| *item)
    }

    /// How many functions may be under way, as far as the window goes.
    fn allowed(&self) -> Option<usize> {
        let window = self.window?;
        let overtaken = if window == 0 { 0 } else { self.overtaken_by(OVERTAKING_WINDOWS * window).count() };
        Some((window + overtaken).min(max_backlog(window)))
    }

    /// Cheap functions finish first. So only those count that began before nine tenths of the ones under way.
    fn finished_in_order(&self) -> usize {
        let stragglers = self.under_way.len() / 10;
        self.under_way.values().nth(stragglers).map_or(self.begun, |earlier| earlier - stragglers)
    }
}

fn max_backlog(window: usize) -> usize {
    (BACKLOG_WINDOWS * window).max(MIN_BACKLOG)
}

impl Admission {
    pub fn new(budget: Budget, begun_below: u64) -> Self {
        let used_before = budget.share_of(&budget.total()).unwrap_or_default();
        Self {
            budget,
            used_before,
            begun_below,
            finishes_last: false,
            state: Mutex::default(),
            finished: Notify::new(),
        }
    }

    /// Lets a last single function finish, whatever it costs.
    pub fn finishing_last(self) -> Self {
        Self { finishes_last: true, ..self }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }

    /// Keeps at most so many functions under way.
    pub fn set_window(&self, functions: usize) {
        self.state().window = Some(functions);
    }

    pub fn is_under_way(&self, item: u64) -> bool {
        self.state().under_way.contains_key(&item)
    }

    /// How many functions had begun before one that is under way.
    pub fn position_of(&self, item: u64) -> Option<usize> {
        self.state().under_way.get(&item).copied()
    }

    /// How many functions this process has begun.
    pub fn begun(&self) -> usize {
        self.state().begun
    }

    /// How many of them are finished.
    pub fn finished(&self) -> usize {
        let state = self.state();
        state.begun - state.under_way.len()
    }

    /// Notes that the input has no further function.
    pub fn close(&self) {
        self.state().has_all_begun = true;
    }

    /// Whether all functions have begun, and are finished.
    pub fn is_done(&self) -> bool {
        let state = self.state();
        state.has_all_begun && state.under_way.is_empty()
    }

    /// Why no further function begins.
    pub fn why_waiting(&self) -> AdmissionState {
        let state = self.state();
        let under_way = state.under_way.len();
        match (self.affordable(&state), state.allowed()) {
            _ if state.has_all_begun => AdmissionState::AllBegun,
            (Some(affordable), _) if affordable <= under_way => AdmissionState::NearBudget,
            // A few places are always free for a moment.
            (_, Some(allowed)) if 2 * under_way >= allowed => AdmissionState::WorkersFull,
            _ => AdmissionState::Collecting,
        }
    }

    /// The number of the first item that may still lack its outcome.
    pub fn first_unfinished(&self) -> u64 {
        let state = self.state();
        state.under_way.keys().next().copied().unwrap_or(state.next)
    }

    /// The functions under way that began before so many backlogs of finished ones. A backlog is the most functions that
    /// may be under way. After a restart, more may be, and that number counts instead.
    pub fn overtaken_by(&self, backlogs: usize) -> Vec<u64> {
        let state = self.state();
        let Some(window) = state.window.filter(|window| *window > 0) else { return Vec::new() };
        state.overtaken_by(backlogs * max_backlog(window).max(state.under_way.len())).collect()
    }

    /// See [`headroom`].
    pub fn headroom(&self, total: &Usage) -> Option<u64> {
        let is_exempt = self.finishes_last && self.state().under_way.len() <= 1;
        headroom(&self.budget, total).filter(|_| !is_exempt)
    }

    pub fn is_idle(&self) -> bool {
        self.state().under_way.is_empty()
    }

    pub fn is_full(&self) -> bool {
        self.room(&self.state()) == 0
    }

    /// Notes that the outcome of an item is on disk.
    pub fn finish(&self, item: u64) {
        let mut state = self.state();
        state.under_way.remove(&item);
        if item >= state.next {
            state.finished_early.insert(item);
        }
        self.finished.notify_one();
    }

    /// How many functions under way the rest of the budget can pay for. `None` without a limit.
    fn affordable(&self, state: &State) -> Option<usize> {
        let used = self.budget.share_of(&self.budget.total())?;
        if self.budget.why().is_some() {
            return Some(0);
        }
        let assumed = Usage {
            prompt_tokens: ASSUMED_PROMPT_TOKENS,
            completion_tokens: ASSUMED_COMPLETION_TOKENS,
            ..Usage::default()
        };
        let finished = state.finished_in_order() as f64;
        let mean = (used - self.used_before + self.budget.share_of(&assumed)?) / (finished + 1.0);
        let likely = mean * (1.0 + DOUBT / (4.0 + finished));
        Some((((1.0 - used) / likely) as usize).max(1))
    }

    fn room(&self, state: &State) -> usize {
        let most = state.allowed().into_iter().chain(self.affordable(state)).min().unwrap_or(usize::MAX);
        most.saturating_sub(state.under_way.len())
    }

    /// Returns how many of the first `items` may begin now. Each has its number, and whether it is a function.
    fn try_admit(&self, items: impl Iterator<Item = (u64, bool)>) -> usize {
        let mut state = self.state();
        let mut room = self.room(&state);
        let mut admitted = 0;
        for (number, is_function) in items {
            if is_function && !state.finished_early.remove(&number) {
                if room == 0 && number >= self.begun_below {
                    break;
                }
                room = room.saturating_sub(1);
                let earlier = state.begun;
                state.under_way.insert(number, earlier);
                state.begun += 1;
            }
            state.next = number + 1;
            admitted += 1;
        }
        admitted
    }

    /// Waits until some of the first `items` may begin, and returns how many.
    ///
    /// # Errors
    /// The limit is reached, and all begun functions are finished.
    pub async fn admit(&self, items: &[Item]) -> Result<usize, Failure> {
        loop {
            let admitted = self.try_admit(items.iter().map(|item| (item.index, item.outcome.is_ok())));
            if admitted > 0 {
                return Ok(admitted);
            }
            if self.is_idle()
                && let Some(failure) = self.budget.failure()
            {
                return Err(failure);
            }
            let _ = timeout(CHECK_INTERVAL, self.finished.notified()).await;
        }
    }

    /// Waits until the functions under way have gone so far beyond the limit that they cannot be finished.
    pub async fn overrun(&self) -> Failure {
        let mut last_progress = (0, 0);
        let mut changed_at = Instant::now();
        loop {
            tokio::time::sleep(CHECK_INTERVAL).await;
            let total = self.budget.total();
            let progress = (total.tokens(), self.state().under_way.len());
            if std::mem::replace(&mut last_progress, progress) != progress {
                changed_at = Instant::now();
            }
            if self.headroom(&total) == Some(0)
                && changed_at.elapsed() >= SETTLING_TIME
                && !self.is_idle()
                && let Some(failure) = self.budget.failure()
            {
                return failure;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn with_limit(tokens: u64, begun_below: u64) -> Admission {
        Admission::new(Budget::new(None.into(), Some(tokens), None, Usage::default()), begun_below)
    }

    fn functions(first: u64) -> impl Iterator<Item = (u64, bool)> {
        (first..first + 5_000).map(|number| (number, true))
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
