//! Searches for inputs whose results distinguish a function from similar ones. This module decides which inputs to try
//! and how much work to spend. The sandbox only runs them, in lists that are called *rounds*.
//!
//! The first round measures the *written* inputs, which exist before the search starts. They come from people, from a
//! model, or from the heuristics. Later rounds try changed inputs, and keep those that kill a mutant or show a
//! behaviour that has too few examples. The last rounds shrink the kept inputs, that is, they look for simpler ones. No
//! input is tried twice.
//!
//! A path identifies the places in the function that a call reaches. A *find* is an input that the search has added.

mod limits;
mod round;

use std::{borrow::Cow, collections::BTreeMap};

use basics::random::Random;
use records::{Function, Origin};

pub use self::{
    limits::{BUDGET, MAX_PROCESSES, MAX_PROGRAM_BYTES, TRIAL_LIMIT, VARIETY},
    round::{CallStatus, Candidate, Goal, Observation, Round},
};
use crate::{
    Input, Parameter, Variations,
    heuristics::{guess, hints_of},
    shrink::simpler_inputs,
    written::written_inputs,
};

/// Each mutant should be killed by four inputs: two that a prompt can show, and two that can test an answer.
const WANTED_KILLS: u32 = 4;
/// With [`Extent::Survivors`], a mutant needs only one example to show, and one to test with.
const WANTED_KILLS_OF_SURVIVORS: u32 = 2;
/// On the screened inputs of [`Extent::Screened`], a mutant stops running after this many kills.
const ENOUGH_KILLS: u32 = 6;
/// The maximum number of rounds that explore changed inputs.
const MAX_SEARCH_ROUNDS: usize = 6;
/// Exploring ends after one round that kills no new mutant. If less than this share of the mutants is killed, it ends
/// only after two such rounds in a row.
const GOOD_SCORE_PERCENT: usize = 85;
/// Once the search has this many finds, an input is only added if it is the first to kill a mutant.
const MAX_ADDED: usize = 48;
const MAX_SHRINK_ROUNDS: usize = 4;
/// Number of simpler inputs that a round tries for each find.
const SHRINK_CANDIDATES: usize = 16;
/// Smaller inputs are simple enough.
const MIN_SIZE_TO_SHRINK: usize = 16;
/// The budgets of a function, for measuring its written inputs and for finding further ones. A step is a call or a turn
/// of a loop.
const MEASURE_STEPS: u64 = 300_000;
const SEARCH_STEPS: u64 = 60_000;
/// The step limits of one call. They apply, in this order, to an input that somebody wrote, to an input that the
/// heuristics guessed, and to an input that the search made.
const WRITTEN_STEPS: u64 = 5_000;
const GUESSED_STEPS: u64 = 600;
const CANDIDATE_STEPS: u64 = 200;

/// How much is done for a function. Each extent includes those before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Extent {
    /// Only calls the function, on the [`crate::affordable`] inputs if there are any. It measures no mutants.
    Calls,
    /// Finds all mutants that each affordable input kills. An input is affordable if its call is fast enough to be run
    /// on the mutants.
    Affordable,
    /// Finds all mutants that each written input kills.
    Measure,
    /// Also takes the fingerprint of the function's [`crate::behaviour`].
    Fingerprint,
    /// Divides the inputs into three groups. The first group runs on all mutants. The second group, the screened
    /// inputs, runs on a mutant only until that mutant has enough kills. The remaining inputs run on no mutant.
    Screened {
        /// The number of inputs that run on all mutants.
        measured: usize,
        /// The number of further inputs, on which a mutant runs only until it has enough kills.
        screened: usize,
    },
    /// Also searches for inputs that kill the mutants that survive all written ones. A reviewer adds the other inputs.
    Survivors,
    /// Searches until each mutant has enough kills, and each result and path has enough examples.
    Full,
}

impl Extent {
    fn wanted_kills(self) -> u32 {
        if self == Self::Survivors { WANTED_KILLS_OF_SURVIVORS } else { WANTED_KILLS }
    }
}

/// An input that the search has added.
pub struct Find {
    /// The input.
    pub input: Input,
    /// `Rules` or `Search`.
    pub origin: Origin,
    /// What it does.
    pub observation: Observation,
    /// The mutants for which the input was kept, and which a simpler version must kill too. The list is emptied once
    /// the input cannot be simplified further.
    required: Vec<u32>,
}

/// The search for one function.
pub struct Search<'a> {
    function: &'a Function,
    written: Vec<Option<Input>>,
    /// Whether the heuristics have guessed all written inputs. New guesses are then as trustworthy as the written
    /// inputs.
    are_guessed: bool,
    extent: Extent,
    variations: Variations,
    /// What the written inputs do, by their index.
    pub measured: BTreeMap<usize, Observation>,
    /// The added inputs.
    pub finds: Vec<Find>,
    /// For each mutant, how many more inputs should kill it.
    wanted_kills: Vec<u32>,
    steps_left: u64,
    /// The goals of the rounds so far.
    rounds: Vec<Goal>,
    /// The number of exploring rounds since an input was the first to kill a mutant.
    idle_rounds: usize,
    /// The number of guesses in the current round. They are its first candidates.
    guesses: usize,
}

impl<'a> Search<'a> {
    /// `examples` is the code that builds the written inputs. `by_rules` says whether the builtin writer wrote it.
    pub fn new(function: &'a Function, examples: &str, by_rules: bool, mutant_count: usize, extent: Extent) -> Self {
        let mut written = written_inputs(&function.program(), examples);
        if let Extent::Screened { measured, screened } = extent {
            written.truncate(measured + screened);
        }
        Self {
            extent,
            function,
            written,
            are_guessed: by_rules && function.calls.iter().all(|call| call.origin == Origin::Rules),
            variations: Variations::without_inputs(function, Random::of(examples)),
            measured: BTreeMap::new(),
            finds: Vec::new(),
            wanted_kills: vec![extent.wanted_kills(); mutant_count],
            steps_left: SEARCH_STEPS,
            rounds: Vec::new(),
            idle_rounds: 0,
            guesses: 0,
        }
    }

    /// Leaves out the written inputs that are not `kept`. Each is replaced with a call without arguments, so that the
    /// other inputs keep their indices.
    pub fn keep_only(&mut self, kept: &[usize]) {
        for (_, input) in self.written.iter_mut().enumerate().filter(|(index, _)| !kept.contains(index)) {
            *input = Some(Input(Vec::new()));
        }
    }

    /// The next round, or `None` if the search is over. [`Self::end_round`] takes its results.
    pub fn next_round(&mut self) -> Option<Round> {
        let (goal, candidates) = self.next_candidates()?;
        self.rounds.push(goal);

        let (max_steps, steps_left) = match goal {
            Goal::Measure if self.are_guessed => (GUESSED_STEPS, MEASURE_STEPS),
            Goal::Measure if matches!(self.extent, Extent::Screened { .. }) => (WRITTEN_STEPS, 2 * MEASURE_STEPS),
            Goal::Measure => (WRITTEN_STEPS, MEASURE_STEPS),
            _ => (CANDIDATE_STEPS, self.steps_left),
        };
        let wanted_kills = match goal {
            Goal::Measure if matches!(self.extent, Extent::Screened { .. }) => {
                vec![ENOUGH_KILLS; self.wanted_kills.len()]
            }
            Goal::Measure => Vec::new(),
            _ => self.wanted_kills.clone(),
        };

        Some(Round {
            goal,
            candidates,
            wanted_kills,
            first_screened: self.fully_measured(),
            wants_variety: self.extent == Extent::Full,
            seen: self.seen_results_and_paths(),
            max_steps,
            steps_left,
            ignores_weights: false,
        })
    }

    /// Decides whether the next round measures, explores or shrinks, and which inputs it tries.
    fn next_candidates(&mut self) -> Option<(Goal, Vec<Candidate>)> {
        let as_candidates = |inputs: Vec<Input>| inputs.into_iter().map(Candidate::plain).collect();

        if self.rounds.is_empty() {
            // If any input is not written out, the round gets no candidates. The sandbox then builds the list itself.
            let written: Option<Vec<Input>> = self.written.iter().cloned().collect();
            return Some((Goal::Measure, as_candidates(written.unwrap_or_default())));
        }
        if self.steps_left == 0 || self.extent < Extent::Survivors {
            return None;
        }

        if self.should_explore() {
            let inputs = self.inputs_to_explore();
            if !inputs.is_empty() {
                return Some((Goal::Explore, as_candidates(inputs)));
            }
        }

        let simpler = self.shrink_candidates();
        if simpler.is_empty() { None } else { Some((Goal::Shrink, simpler)) }
    }

    /// Returns the result and the path of each input so far that can be an example.
    fn seen_results_and_paths(&self) -> Vec<(String, String)> {
        let observations = self.measured.values().chain(self.finds.iter().map(|find| &find.observation));
        let usable =
            observations.filter(|observation| matches!(observation.status, CallStatus::Returned | CallStatus::Raised));
        usable.map(|observation| (observation.result.clone(), observation.path.clone())).collect()
    }

    /// Returns how many of the written inputs run on all mutants.
    fn fully_measured(&self) -> usize {
        match self.extent {
            Extent::Screened { measured, .. } => measured,
            _ => u32::MAX as usize,
        }
    }

    /// The inputs that are known to return.
    pub fn returning_inputs(&self) -> Vec<Input> {
        let written = self
            .measured
            .range(..self.fully_measured())
            .filter(|(_, observation)| observation.status == CallStatus::Returned)
            .filter_map(|(index, _)| self.written_input(*index));
        let found = self.finds.iter().filter(|find| find.observation.status == CallStatus::Returned);
        written.chain(found.map(|find| find.input.clone())).collect()
    }

    fn written_input(&self, index: usize) -> Option<Input> {
        self.written.get(index)?.clone()
    }

    fn rounds_with(&self, goal: Goal) -> usize {
        self.rounds.iter().filter(|earlier| **earlier == goal).count()
    }

    /// Whether another round with changed inputs is worth its cost.
    fn should_explore(&self) -> bool {
        let explored_rounds = self.rounds_with(Goal::Explore);
        let has_begun_to_shrink = self.rounds_with(Goal::Shrink) > 0;
        if has_begun_to_shrink || explored_rounds == MAX_SEARCH_ROUNDS {
            return false;
        }

        // Each kill lowers a mutant's wanted kills. So those below the starting value have been killed.
        let killed = self.wanted_kills.iter().filter(|wanted| **wanted < self.extent.wanted_kills()).count();
        let has_low_score = killed * 100 < self.wanted_kills.len() * GOOD_SCORE_PERCENT;
        let max_idle_rounds = if has_low_score { 2 } else { 1 };
        if self.idle_rounds >= max_idle_rounds {
            return false;
        }

        // A full search also looks for rare results and paths, so it explores at least once.
        let needs_variety = self.extent == Extent::Full && explored_rounds == 0;
        needs_variety || self.wanted_kills.iter().any(|wanted| *wanted > 0)
    }

    /// Returns the inputs of an exploring round: first any new guesses, and then changed copies of known inputs.
    fn inputs_to_explore(&mut self) -> Vec<Input> {
        let count = self.variations.inputs_per_round();
        let mut inputs = if self.are_guessed { self.new_guesses(count) } else { Vec::new() };
        self.guesses = inputs.len();

        inputs.extend(self.variations.take(count - inputs.len()));
        inputs
    }

    /// Guesses inputs for up to a quarter of a round with `round_size` inputs.
    fn new_guesses(&mut self, round_size: usize) -> Vec<Input> {
        let variations = &mut self.variations;
        let no_input_works = variations.parents.is_empty();
        let hints = if no_input_works { Vec::new() } else { hints_of(self.function) };

        let mut inputs = Vec::new();
        for _ in 0..round_size / 4 {
            let mut parameters = Cow::from(&variations.parameters);
            // If no input works, the types are probably wrong. So only the first few guesses keep them.
            if no_input_works && inputs.len() > round_size / 16 {
                try_other_types(parameters.to_mut(), &mut variations.random);
            }

            let input = guess(self.function, &parameters, &hints, &mut variations.random);
            if variations.accept(&input) {
                inputs.push(input);
            }
        }
        inputs
    }

    /// Returns simpler versions of the finds that may still shrink.
    fn shrink_candidates(&mut self) -> Vec<Candidate> {
        if self.rounds_with(Goal::Shrink) >= MAX_SHRINK_ROUNDS {
            return Vec::new();
        }

        let mut candidates = Vec::new();
        for (group, find) in self.finds.iter_mut().enumerate() {
            // This empties `required`, which marks the find as fully shrunk. If a simpler input replaces the find,
            // `take_observation` fills it again, and the next round goes on shrinking.
            let required = std::mem::take(&mut find.required);
            if required.is_empty() || find.input.size() < MIN_SIZE_TO_SHRINK {
                continue;
            }

            let full_length = candidates.len() + SHRINK_CANDIDATES;
            for input in simpler_inputs(&find.input, &self.variations.parameters) {
                if self.variations.accept(&input) {
                    candidates.push(Candidate { input, group, required: required.clone() });
                }
                if candidates.len() == full_length {
                    break;
                }
            }
        }
        candidates
    }

    /// Takes the results of a round, which has used this many steps.
    pub fn end_round(&mut self, round: &Round, observations: Vec<Observation>, steps: u64) {
        // Measuring has a budget of its own.
        if round.goal != Goal::Measure {
            self.steps_left = self.steps_left.saturating_sub(steps);
        }
        // The round counts as idle until `add_find` sees a first kill.
        if round.goal == Goal::Explore {
            self.idle_rounds += 1;
        }

        for observation in observations {
            self.take_observation(round, observation);
        }

        if round.goal == Goal::Measure && self.extent == Extent::Survivors {
            self.want_only_survivors();
        }
        if round.goal == Goal::Measure && self.extent >= Extent::Survivors {
            self.start_variations();
        }
    }

    fn take_observation(&mut self, round: &Round, mut observation: Observation) {
        // The program may have forged the observation, so its indices are checked.
        observation.killed.retain(|mutant| (*mutant as usize) < self.wanted_kills.len());
        if round.goal == Goal::Measure {
            self.count_kills(&observation);
            self.measured.insert(observation.index, observation);
            return;
        }

        let Some(Candidate { input, group, required }) = round.candidates.get(observation.index).cloned() else {
            return;
        };
        match round.goal {
            Goal::Explore => self.add_find(input, observation),
            // A simpler input replaces the find only if its call ends in the same way, such as by returning.
            Goal::Shrink if observation.status == self.finds[group].observation.status => {
                self.finds[group] = Find { input, origin: Origin::Search, observation, required };
            }
            _ => {}
        }
    }

    /// Wants no further kills of the mutants that a written input has killed.
    fn want_only_survivors(&mut self) {
        for wanted in &mut self.wanted_kills {
            if *wanted < WANTED_KILLS_OF_SURVIVORS {
                *wanted = 0;
            }
        }
    }

    /// Chooses the written inputs that later rounds change. These are the ones that return. If none returns, they are
    /// the ones that raise an exception, unless the heuristics have only guessed them.
    fn start_variations(&mut self) {
        let is_variadic = python::Variadic::of(&self.function.code, &self.function.name).is_some();
        let returning = self.changeable_inputs(CallStatus::Returned, is_variadic);
        let raising = self.changeable_inputs(CallStatus::Raised, is_variadic);

        let parents = if returning.is_empty() && !self.are_guessed { raising.clone() } else { returning };
        self.variations.start_from(parents);

        // The inputs that raise are remembered in any case, so that they are not tried again.
        for input in &raising {
            self.variations.accept(input);
        }
    }

    /// Returns the written inputs with this status whose arguments all belong to parameters of the function.
    fn changeable_inputs(&self, status: CallStatus, is_variadic: bool) -> Vec<Input> {
        let fits_parameters = |input: &Input| {
            let has_known_names = input.0.iter().all(|(name, _)| self.function.parameters.contains(name));
            has_known_names || (is_variadic && self.variations.can_vary(input))
        };
        let with_status = self.measured.iter().filter(|(_, observation)| observation.status == status);
        with_status.filter_map(|(index, _)| self.written_input(*index)).filter(fits_parameters).collect()
    }

    /// Subtracts the kills of an input from the wanted ones. Returns the killed mutants that were still wanted.
    fn count_kills(&mut self, observation: &Observation) -> Vec<u32> {
        let mut still_wanted = Vec::new();
        for &mutant in &observation.killed {
            let wanted = &mut self.wanted_kills[mutant as usize];
            if *wanted > 0 {
                *wanted -= 1;
                still_wanted.push(mutant);
            }
        }
        still_wanted
    }

    /// Keeps an input that an exploring round has reported, if it is in the domain and there is room for it.
    fn add_find(&mut self, input: Input, observation: Observation) {
        if self.variations.parents.is_empty() {
            if observation.status != CallStatus::Returned {
                return;
            }
            // The first guess that works decides the types.
            self.variations.start_from(vec![input.clone()]);
        }

        let has_no_kill_yet = |mutant: &u32| self.wanted_kills[*mutant as usize] == self.extent.wanted_kills();
        let is_first_kill = observation.killed.iter().any(has_no_kill_yet);
        let has_room = is_first_kill || self.finds.len() < MAX_ADDED;
        if !has_room || !self.variations.domain.admits(&input) {
            return;
        }

        let wanted_mutants = self.count_kills(&observation);
        if is_first_kill {
            self.idle_rounds = 0;
        }

        // An input that reaches something new is listed among the parents several times, so it is changed more often.
        let copies = if is_first_kill { 4 } else { usize::from(!wanted_mutants.is_empty()) };
        self.variations.parents.extend(std::iter::repeat_n(input.clone(), copies));

        // A guess is not to be shrunk. An empty `required` makes `shrink_candidates` skip it.
        let is_guess = observation.index < self.guesses;
        let origin = if is_guess { Origin::Rules } else { Origin::Search };
        let required = if is_guess { Vec::new() } else { wanted_mutants };
        self.finds.push(Find { input, origin, observation, required });
    }
}

/// Gives each parameter one of its less likely types. Keeping the type is twice as likely as each of those, because
/// two of the drawn indices are beyond the list.
fn try_other_types(parameters: &mut [Parameter], random: &mut Random) {
    for parameter in parameters {
        if let Some(other) = parameter.other_kinds.get(random.below(parameter.other_kinds.len() + 2)) {
            parameter.kind = other.clone();
        }
    }
}

/// Returns a function that tells where the written input with some index comes from. An input that is no known call has
/// the origin `writer`.
pub fn origins(function: &Function, examples: &str, writer: Origin) -> impl Fn(usize) -> Origin + use<> {
    let complete_calls = function.calls.iter().filter(|call| call.origin != Origin::Rules);
    let known: Vec<_> = complete_calls.filter_map(|call| Some((Input::parse(&call.arguments)?, call.origin))).collect();
    let written = if known.is_empty() { Vec::new() } else { written_inputs(&function.program(), examples) };

    move |index| {
        let Some(Some(input)) = written.get(index) else { return writer };
        known.iter().find(|(call, _)| call == input).map_or(writer, |(_, origin)| *origin)
    }
}
