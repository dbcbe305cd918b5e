//! The search for inputs that determine a function: its policy and its budget. The sandbox only carries out rounds.
//!
//! The first round measures the written inputs. Later ones try changed inputs, and keep those that kill a mutant or show
//! a behaviour that has too few examples. The last ones shrink what was found. No input is tried twice.

use std::{collections::BTreeMap, time::Duration};

use basics::random::Random;
use records::{Function, Origin};

use crate::{
    Input, Variations,
    rules::{guess, known_inputs},
    shrink::simpler_inputs,
    variations::written_inputs,
};

/// Each mutant should be killed by two examples to show, and by two to test an answer with.
const WANTED_KILLS: u32 = 4;
/// The same for [`Extent::Survivors`]: one to show, and one to test with.
const WANTED_KILLS_OF_SURVIVORS: u32 = 2;
/// On the screened inputs of [`Extent::Table`], a mutant stops running after this many kills.
const ENOUGH_KILLS: u32 = 6;
/// Number of inputs in a round.
pub(crate) const CANDIDATES: usize = 160;
/// Calls with data frames are far slower than others.
pub(crate) const CANDIDATES_WITH_PANDAS: usize = 50;
const MAX_SEARCH_ROUNDS: usize = 6;
/// Below this mutation score, the search goes on after one round without a find.
const GOOD_SCORE_PERCENT: usize = 85;
/// Beyond this number, an input is only added if it is the first to kill a mutant.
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
/// The steps of one call with an input that somebody wrote, that rules guessed, and that the search made.
const WRITTEN_STEPS: u64 = 5_000;
const GUESSED_STEPS: u64 = 600;
const CANDIDATE_STEPS: u64 = 200;
/// CPU time for one call of a mutant. It only ends calls that take long without taking steps.
pub fn trial_limit(program: &str) -> Duration {
    // pandas needs about a millisecond for the smallest operation.
    Duration::from_millis(if python::imports_package(program, &["pandas"]) { 1_000 } else { 100 })
}
/// A longer program is not measured. No sample contains one.
pub const MAX_PROGRAM_BYTES: usize = 200_000;
/// The search drops an input whose result has more characters than this.
const MAX_RESULT_CHARS: usize = 300;
/// The search ends after its mutants or inputs have ended this many processes.
pub const MAX_PROCESSES: usize = 6;

/// The limits of a round, by their names in the runner.
pub const BUDGET: [(&str, i64); 8] = [
    ("max_steps", 5_000),      // of the program's definition
    ("definition_steps", 40),  // A definition costs so many steps besides its own,
    ("call_steps", 4),         // and a call so many.
    ("step_factor", 3),        // A mutant may take this many times the steps of the function,
    ("spare_steps", 20),       // and this many more.
    ("max_idle_steps", 2_500), // without a kill, on one way through the function
    ("max_finds", 24),
    ("max_result_chars", MAX_RESULT_CHARS as i64),
];

/// The further limits of a round that looks for variety. In other rounds they are 0.
pub const VARIETY: [(&str, i64); 4] = [
    ("wanted_values", 14),  // different returned values
    ("wanted_per_kind", 7), // examples for each of None, True and False
    ("wanted_per_error", 3),
    ("max_paths", 16), // So many ways through the function get two examples each.
];

/// How much is done for a function. Each extent includes those before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Extent {
    /// Only calls the function, on the [`crate::affordable`] inputs if there are any. It measures no mutants.
    Calls,
    /// Finds all mutants that each of those inputs kills.
    Affordable,
    /// Finds all mutants that each written input kills.
    Measure,
    /// Also takes the fingerprint of the function's [`crate::behaviour`].
    Fingerprint,
    /// Does that for the first inputs. Among the next ones, it finds some that kill each mutant. The rest are only called.
    Table {
        /// The number of the first inputs.
        measured: usize,
        /// The number of the next ones.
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

/// What the sandbox does in a round.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Goal {
    /// It reports every input. If the round has none, it takes the list `examples`.
    #[default]
    Measure,
    /// It reports inputs that show something wanted.
    Explore,
    /// Of each group it reports the first input that kills the required mutants.
    Shrink,
    /// It runs no mutant, and reports each input that ends within its steps.
    Weigh,
}

/// The inputs that a sandbox tries together.
#[derive(Clone, Debug, Default)]
pub struct Round {
    /// What to report.
    pub goal: Goal,
    /// The inputs to try.
    pub candidates: Vec<Candidate>,
    /// For each mutant, how many more inputs should kill it.
    pub wanted_kills: Vec<u32>,
    /// For [`Goal::Measure`]: from this input on, a mutant stops running once it has its wanted kills.
    pub first_screened: usize,
    /// Whether it also reports inputs that only show a rare result or path.
    pub wants_variety: bool,
    /// The result and the path of each example so far.
    pub seen: Vec<(String, String)>,
    /// The steps that the function may take for one input.
    pub max_steps: u64,
    /// What is left of the function's budget.
    pub steps_left: u64,
}

/// An input to try.
#[derive(Clone, Debug)]
pub struct Candidate {
    /// The input.
    pub input: Input,
    /// For shrinking: the example that it would replace.
    pub group: usize,
    /// For shrinking: the mutants that it must kill.
    pub required: Vec<u32>,
}

/// How a call of the unchanged function ended.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Status {
    /// It returned a value that a sample can show.
    Returned,
    /// It raised an exception on purpose.
    Raised,
    /// It failed by accident, or no sample can show its result.
    Failed,
    /// It took too long, or the budget did not reach it.
    #[default]
    TooSlow,
}

/// What the sandbox has found out about an input. The program may have forged it.
#[derive(Clone, Debug, Default)]
pub struct Observation {
    /// The index of the input in its round.
    pub index: usize,
    /// How the call ended.
    pub status: Status,
    /// Equal for equal results.
    pub result: String,
    /// Equal for calls that reach the same places.
    pub path: String,
    /// All mutants that have another result.
    pub killed: Vec<u32>,
}

/// An input that the search has added.
pub struct Find {
    /// The input.
    pub input: Input,
    /// `Rules` or `Search`.
    pub origin: Origin,
    /// What it does.
    pub observation: Observation,
    /// The mutants for which it was kept. Empty once no step makes it simpler.
    required: Vec<u32>,
}

/// The search for one function.
pub struct Search<'a> {
    function: &'a Function,
    written: Vec<Option<Input>>,
    /// Whether all inputs are guesses of rules, so that further guesses are as good.
    are_guessed: bool,
    extent: Extent,
    variations: Variations,
    /// What the written inputs do, by their index.
    pub measured: BTreeMap<usize, Observation>,
    /// The added inputs.
    pub finds: Vec<Find>,
    wanted_kills: Vec<u32>,
    steps_left: u64,
    /// The goals of the rounds so far.
    rounds: Vec<Goal>,
    idle_rounds: usize,
    /// So many candidates of the current round are guesses.
    guesses: usize,
}

impl<'a> Search<'a> {
    /// `examples` is the code that builds the written inputs. `by_rules` says whether the builtin writer wrote it.
    pub fn new(function: &'a Function, examples: &str, by_rules: bool, mutant_count: usize, extent: Extent) -> Self {
        let mut written = written_inputs(&function.program(), examples);
        if let Extent::Table { measured, screened } = extent {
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

    /// Leaves out the written inputs that are not `kept`. A call without arguments holds the place of each.
    pub fn keep_only(&mut self, kept: &[usize]) {
        for (_, input) in self.written.iter_mut().enumerate().filter(|(index, _)| !kept.contains(index)) {
            *input = Some(Input(Vec::new()));
        }
    }

    /// The next round, or `None` if the search is over. [`Self::end_round`] takes its results.
    pub fn next_round(&mut self) -> Option<Round> {
        let plain = |inputs: Vec<Input>| {
            inputs.into_iter().map(|input| Candidate { input, group: 0, required: Vec::new() }).collect()
        };
        let (goal, candidates): (Goal, Vec<Candidate>) = if self.rounds.is_empty() {
            (Goal::Measure, plain(self.written.iter().cloned().collect::<Option<_>>().unwrap_or_default()))
        } else if self.steps_left == 0 || self.extent < Extent::Survivors {
            return None;
        } else if let Some(inputs) = self.further_inputs().filter(|inputs| !inputs.is_empty()) {
            (Goal::Explore, plain(inputs))
        } else {
            (Goal::Shrink, Some(self.simpler_inputs()).filter(|it| !it.is_empty())?)
        };
        self.rounds.push(goal);
        let observations = self.measured.values().chain(self.finds.iter().map(|find| &find.observation));
        let valid = observations.filter(|it| matches!(it.status, Status::Returned | Status::Raised));
        let seen = valid.map(|it| (it.result.clone(), it.path.clone())).collect();
        let (max_steps, steps_left) = match goal {
            Goal::Measure if self.are_guessed => (GUESSED_STEPS, MEASURE_STEPS),
            Goal::Measure if matches!(self.extent, Extent::Table { .. }) => (WRITTEN_STEPS, 2 * MEASURE_STEPS),
            Goal::Measure => (WRITTEN_STEPS, MEASURE_STEPS),
            _ => (CANDIDATE_STEPS, self.steps_left),
        };
        let wanted_kills = match (goal, self.extent) {
            (Goal::Measure, Extent::Table { .. }) => vec![ENOUGH_KILLS; self.wanted_kills.len()],
            (Goal::Measure, _) => Vec::new(),
            _ => self.wanted_kills.clone(),
        };
        let wants_variety = self.extent == Extent::Full;
        let first_screened = self.fully_measured();
        Some(Round { goal, candidates, wanted_kills, first_screened, wants_variety, seen, max_steps, steps_left })
    }

    /// So many of the written inputs run on all mutants.
    fn fully_measured(&self) -> usize {
        match self.extent {
            Extent::Table { measured, .. } => measured,
            _ => u32::MAX as usize,
        }
    }

    /// The inputs that are known to return.
    pub fn returning_inputs(&self) -> Vec<Input> {
        let returns = |it: &Observation| it.status == Status::Returned;
        let written = self.measured.range(..self.fully_measured()).filter(|(_, it)| returns(it));
        let written = written.filter_map(|(index, _)| self.written.get(*index)?.clone());
        written.chain(self.finds.iter().filter(|it| returns(&it.observation)).map(|it| it.input.clone())).collect()
    }

    fn count(&self, goal: Goal) -> usize {
        self.rounds.iter().filter(|it| **it == goal).count()
    }

    fn further_inputs(&mut self) -> Option<Vec<Input>> {
        let (rounds, mutants) = (self.count(Goal::Explore), self.wanted_kills.len());
        let killed = self.wanted_kills.iter().filter(|wanted| **wanted < self.extent.wanted_kills()).count();
        let max_idle_rounds = if killed * 100 < mutants * GOOD_SCORE_PERCENT { 2 } else { 1 };
        let is_complete =
            (rounds > 0 || self.extent < Extent::Full) && self.wanted_kills.iter().all(|wanted| *wanted == 0);
        if is_complete
            || rounds == MAX_SEARCH_ROUNDS
            || self.idle_rounds >= max_idle_rounds
            || self.count(Goal::Shrink) > 0
        {
            return None;
        }
        let variations = &mut self.variations;
        let count = if variations.facts.imports_pandas { CANDIDATES_WITH_PANDAS } else { CANDIDATES };
        let is_stuck = variations.parents.is_empty();
        let (mut inputs, hints) = (Vec::new(), if is_stuck { Vec::new() } else { known_inputs(self.function, true) });
        for _ in 0..if self.are_guessed { count / 4 } else { 0 } {
            let mut parameters = std::borrow::Cow::from(&variations.parameters);
            // No input works, so the types were probably wrong.
            if is_stuck && inputs.len() > count / 16 {
                for parameter in parameters.to_mut() {
                    let other = parameter.other_kinds.get(variations.random.below(parameter.other_kinds.len() + 2));
                    parameter.kind = other.unwrap_or(&parameter.kind).clone();
                }
            }
            let input = guess(self.function, &parameters, &hints, &mut variations.random);
            inputs.extend(variations.accepts(&input).then_some(input));
        }
        self.guesses = inputs.len();
        inputs.extend(variations.take(count - inputs.len()));
        Some(inputs)
    }

    fn simpler_inputs(&mut self) -> Vec<Candidate> {
        let mut candidates = Vec::new();
        if self.count(Goal::Shrink) < MAX_SHRINK_ROUNDS {
            for (group, find) in self.finds.iter_mut().enumerate() {
                let required = std::mem::take(&mut find.required);
                if !required.is_empty() && find.input.size() >= MIN_SIZE_TO_SHRINK {
                    let inputs = simpler_inputs(&find.input, &self.variations.parameters).into_iter();
                    let inputs = inputs.filter(|input| self.variations.accepts(input)).take(SHRINK_CANDIDATES);
                    candidates.extend(inputs.map(|input| Candidate { input, group, required: required.clone() }));
                }
            }
        }
        candidates
    }

    /// Takes the results of a round, which has used this many steps.
    pub fn end_round(&mut self, round: &Round, observations: Vec<Observation>, steps: u64) {
        self.steps_left = self.steps_left.saturating_sub(if round.goal == Goal::Measure { 0 } else { steps });
        self.idle_rounds += usize::from(round.goal == Goal::Explore);
        for mut observation in observations {
            observation.killed.retain(|mutant| (*mutant as usize) < self.wanted_kills.len());
            match (round.goal, round.candidates.get(observation.index).cloned()) {
                (Goal::Measure, _) => {
                    self.count_kills(&observation);
                    self.measured.insert(observation.index, observation);
                }
                (Goal::Explore, Some(Candidate { input, .. })) => self.add(input, observation),
                (Goal::Shrink, Some(Candidate { input, group, required }))
                    if observation.status == self.finds[group].observation.status =>
                {
                    self.finds[group] = Find { input, origin: Origin::Search, observation, required };
                }
                _ => {}
            }
        }
        if round.goal == Goal::Measure && self.extent == Extent::Survivors {
            self.wanted_kills.iter_mut().filter(|it| **it < WANTED_KILLS_OF_SURVIVORS).for_each(|it| *it = 0);
        }
        if round.goal == Goal::Measure && self.extent >= Extent::Survivors {
            let is_variadic = python::Variadic::of(&self.function.code, &self.function.name).is_some();
            let with = |status| {
                let indices = self.measured.iter().filter(move |(_, it)| it.status == status);
                let is_named = |input: &Input| {
                    input.0.iter().all(|(name, _)| self.function.parameters.contains(name))
                        || is_variadic && self.variations.can_vary(input)
                };
                indices.filter_map(|(index, _)| self.written.get(*index)?.clone()).filter(is_named).collect::<Vec<_>>()
            };
            let (returning, raising) = (with(Status::Returned), with(Status::Raised));
            self.variations.start_from(if returning.is_empty() && !self.are_guessed {
                raising.clone()
            } else {
                returning
            });
            raising.iter().for_each(|input| _ = self.variations.accepts(input));
        }
    }

    /// Returns the mutants that were still wanted.
    fn count_kills(&mut self, observation: &Observation) -> Vec<u32> {
        let mut killed = observation.killed.clone();
        killed.retain(|mutant| {
            let wanted = &mut self.wanted_kills[*mutant as usize];
            std::mem::replace(wanted, wanted.saturating_sub(1)) > 0
        });
        killed
    }

    fn add(&mut self, input: Input, observation: Observation) {
        if self.variations.parents.is_empty() {
            if observation.status != Status::Returned {
                return;
            }
            // The first guess that works decides the types.
            self.variations.start_from(vec![input.clone()]);
        }
        let is_alive = |mutant: &u32| self.wanted_kills[*mutant as usize] == self.extent.wanted_kills();
        let is_first = observation.killed.iter().any(is_alive);
        if !is_first && self.finds.len() >= MAX_ADDED || !self.variations.domain.admits(&input) {
            return;
        }
        let mut required = self.count_kills(&observation);
        if is_first {
            self.idle_rounds = 0;
        }
        // Inputs that reach something new are changed more often.
        let copies = if is_first { 4 } else { usize::from(!required.is_empty()) };
        self.variations.parents.extend(std::iter::repeat_n(input.clone(), copies));
        let origin = if observation.index < self.guesses { Origin::Rules } else { Origin::Search };
        required.retain(|_| origin == Origin::Search);
        self.finds.push(Find { input, origin, observation, required });
    }
}

/// Where each written input comes from. `writer` is the origin of those that are no known calls.
pub fn origins(function: &Function, examples: &str, writer: Origin) -> impl Fn(usize) -> Origin + use<> {
    let calls: Vec<_> = function
        .calls
        .iter()
        .filter(|it| it.origin != Origin::Rules)
        .filter_map(|it| Some((Input::parse(&it.arguments)?, it.origin)))
        .collect();
    let written = if calls.is_empty() { Vec::new() } else { written_inputs(&function.program(), examples) };
    move |index| {
        let input = written.get(index).and_then(Option::as_ref);
        calls.iter().find(|(call, _)| Some(call) == input).map_or(writer, |(_, origin)| *origin)
    }
}
