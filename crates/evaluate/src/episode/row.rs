//! The row from which episodes begin: a hidden function and its tests.
//!
//! All episodes of a row share its fresh calls. These are made in pools, and the seed of each episode selects its own
//! calls from a pool.

use std::{
    collections::VecDeque,
    sync::{
        Arc, OnceLock,
        atomic::{AtomicU32, Ordering},
    },
};

use inputs::Variations;
use parking_lot::Mutex;
use python::{
    syntax::{Nodes, function, variable},
    with_module,
};
use records::{Call, Example, MIN_COMPARED, Origin, Sample, SingleRun};
use reward::{
    Task,
    comparison::Referee,
    oracle::{FreshCalls, code_of, fresh_calls, function_of},
    runner::NotRun,
};
use runtime::{error::Failure, random::Random};
use serde::Deserialize;
use serde_json::Value;
use tokio::sync::OnceCell;

use super::{DEFAULT_CALLS, DEFAULT_CHECKS, MAX_CALLS, MAX_CHECKS, call::Signature};

/// The columns that say what the episodes of a row are like.
pub const COLUMNS: [&str; 12] = [
    "id",
    "level",
    "function_name",
    "code",
    "given",
    "generator",
    "examples",
    "task",
    "timeout",
    "partial",
    "max_calls",
    "max_checks",
];

/// Largest size of the code and the examples of a row.
const MAX_BYTES: usize = 1 << 20;
/// The number of consecutive seeds that share one pool of calls.
const SEEDS_PER_POOL: u32 = 64;
/// A seed draws this many calls from a pool that a generator has made.
const FRESH_CALLS: usize = 200;
/// A row keeps this many pools in memory.
const KEPT_POOLS: usize = 3;

/// The columns of a row beside those of a [`Task`].
#[derive(Deserialize)]
struct EpisodeColumns {
    #[serde(default)]
    id: Value,
    level: Option<f64>,
    max_calls: Option<u32>,
    max_checks: Option<u32>,
}

type Pool = Arc<OnceCell<Vec<Example>>>;

/// A row from which episodes can begin.
pub struct Row {
    /// The column `id`, or null.
    pub id: Value,
    /// The column `level`, or 0.
    pub level: u32,
    pub(super) sample: Sample,
    /// The function and its examples as a task, without an answer.
    pub(super) task: Task,
    pub(super) signature: Signature,
    /// How often the model may call the function in an episode.
    pub max_calls: u32,
    /// How often the model may have a draft checked.
    pub max_checks: u32,
    /// Says which calls resemble the examples. It is made when it is first needed.
    variations: OnceLock<Option<Variations>>,
    /// Fresh calls for a pool that has too few of its own.
    reserve: Vec<Example>,
    next_seed: AtomicU32,
    /// The latest pools, by their numbers.
    pools: Mutex<VecDeque<(u32, Pool)>>,
}

impl Row {
    /// Reads a row of a dataset.
    ///
    /// # Errors
    /// The message says why the row is unsuitable.
    pub fn read(mut row: Value) -> Result<Self, String> {
        // A task needs a `completion`, but a row has no answer yet.
        row.as_object_mut().ok_or("the row must be an object")?.insert("completion".into(), "".into());
        let extras: EpisodeColumns = serde_path_to_error::deserialize(&row).map_err(|error| error.to_string())?;
        let task: Task = serde_path_to_error::deserialize(row).map_err(|error| error.to_string())?;

        let max_calls = extras.max_calls.unwrap_or(DEFAULT_CALLS);
        let max_checks = extras.max_checks.unwrap_or(DEFAULT_CHECKS);
        if max_calls > MAX_CALLS || max_checks > MAX_CHECKS {
            return Err(format!("max_calls may be at most {MAX_CALLS}, and max_checks {MAX_CHECKS}"));
        }
        if task.task.as_deref().is_some_and(|task| task != "induction") {
            return Err("task: only an induction can be an episode".into());
        }

        let row = Self {
            id: extras.id,
            level: extras.level.unwrap_or_default() as u32,
            sample: task.to_sample(),
            signature: checked_signature(&task)?,
            task: Task { generator: None, shown: Vec::new(), ..task },
            max_calls,
            max_checks,
            variations: OnceLock::new(),
            reserve: Vec::new(),
            next_seed: first_seed_of_random_pool()?.into(),
            pools: Mutex::default(),
        };

        if row.size_bytes() > MAX_BYTES {
            return Err(format!(
                "`code`, `given`, `generator` and `examples` are longer than {MAX_BYTES} bytes together"
            ));
        }
        row.task.check()?;
        Ok(row)
    }

    /// The size of its code and its examples.
    pub fn size_bytes(&self) -> usize {
        let Sample { code, given, examples, traits, .. } = &self.sample;
        let texts = examples
            .iter()
            .flat_map(|example| [Some(&example.input), example.output.as_ref(), example.error.as_ref()])
            .flatten();
        texts.chain([code, given]).chain(&traits.generator).map(String::len).sum()
    }

    /// Runs the function on its examples, and makes the first fresh calls. The inner error says why no model could win, for
    /// example because a package is missing.
    ///
    /// # Errors
    /// Fails if no sandbox or worker can run the code.
    pub async fn prepare(&mut self, referee: Referee<'_>) -> Result<Result<(), String>, Failure> {
        // This input only serves to find out whether the code loads.
        let run = self.run(referee, "examples = [{'no such parameter': 0}]\n").await?;
        if run.examples.is_none()
            && let Some(problem) = run.problem
        {
            return Ok(Err(format!(
                "`code` does not run ({problem}); if it needs a package, start the server with --imports"
            )));
        }
        if let Some(problem) = self.task.missing_package(referee.runner).await? {
            return Ok(Err(problem));
        }

        if let Err(problem) = self.drop_failing_examples(referee).await? {
            return Ok(Err(problem));
        }
        self.fill_reserve(referee).await
    }

    /// Removes the examples that the function does not reproduce, as may happen with another Python. The inner error says
    /// that at least half of them fail.
    async fn drop_failing_examples(&mut self, referee: Referee<'_>) -> Result<Result<(), String>, Failure> {
        let reference_task = Task { given: String::new(), completion: self.sample.code.clone(), ..self.task.clone() };
        let judgement = referee.judge(&reference_task).await?.known()?;
        let Some(failure) = &judgement.reward.failure else { return Ok(Ok(())) };

        let mut failed: Vec<usize> = judgement.failed().collect();
        if 2 * failed.len() >= self.sample.examples.len() {
            return Ok(Err(format!("`code` must be a whole program that reproduces the examples, but {failure}")));
        }

        tracing::warn!(count = failed.len(), "an episode leaves out examples that its function fails: {failure}");
        failed.sort_unstable();
        for at in failed.into_iter().rev() {
            self.sample.examples.remove(at);
            self.task.examples.remove(at);
        }
        Ok(Ok(()))
    }

    /// Makes the fresh calls of the reserve. The inner error says that there are too few. Without fresh calls, an episode
    /// would reward every answer that passes the tests.
    async fn fill_reserve(&mut self, referee: Referee<'_>) -> Result<Result<(), String>, Failure> {
        let FreshCalls { mut calls, broken_generator } =
            fresh_calls(referee.runner, &self.sample, 0).await?.ok_or(NotRun::SandboxFailed)?;
        if let Some(problem) = broken_generator {
            return Ok(Err(format!("`generator` makes no call: {problem}")));
        }
        if calls.len() < MIN_COMPARED {
            return Ok(Err(format!(
                "an answer could be tested on only {} inputs beside `examples`, and an episode needs {MIN_COMPARED}; \
                 give the row a `generator` that makes more",
                calls.len()
            )));
        }

        if self.sample.traits.generator.is_some() && calls.iter().any(|call| call.origin != Some(Origin::Generator)) {
            tracing::warn!(id = %self.id, "a generator gives too few usable calls, so episodes also test changed examples");
        }

        calls.truncate(4 * MIN_COMPARED);
        self.reserve = calls;
        Ok(Ok(()))
    }

    /// Runs the hidden function on the examples that the code `inputs` builds.
    pub(super) async fn run(&self, referee: Referee<'_>, inputs: &str) -> Result<SingleRun, Failure> {
        let Sample { function_name, code, .. } = &self.sample;
        let run = referee.runner.run_tests(function_name, code, inputs, self.task.cpu_limit_ms()).await?;
        if run.is_void { Err(NotRun::SandboxFailed.into()) } else { Ok(run) }
    }

    /// Returns the seed of a new episode. The next number is skipped, because the episode moves to it after a counterexample.
    pub(super) fn new_seed(&self) -> u32 {
        self.next_seed.fetch_add(2, Ordering::Relaxed)
    }

    /// The calls on which answers are tested, the smallest first. A seed gives the same ones on every server.
    pub(super) async fn fresh_calls(&self, referee: Referee<'_>, seed: u32) -> Result<Vec<Example>, Failure> {
        let number = seed / SEEDS_PER_POOL;
        let fill = async || {
            let calls = fresh_calls(referee.runner, &self.sample, number).await?.ok_or(NotRun::SandboxFailed)?.calls;
            Ok::<_, Failure>(if calls.len() < MIN_COMPARED { self.reserve.clone() } else { calls })
        };
        let pool_cell = self.pool(number);
        let pool = pool_cell.get_or_try_init(fill).await?;

        let mut chosen: Vec<usize> = (0..pool.len()).collect();
        Random::new(seed.into(), "fresh calls").shuffle(&mut chosen);
        // Without a generator of inputs, the calls are changed copies of the examples. Such calls test an answer less
        // well, so twice as many are kept.
        chosen.truncate(if self.sample.traits.generator.is_some() { FRESH_CALLS } else { 2 * FRESH_CALLS });
        chosen.sort_unstable();
        Ok(chosen.into_iter().map(|at| pool[at].clone()).collect())
    }

    /// Returns the pool with this number. A new pool is empty, and may push out the oldest one.
    fn pool(&self, number: u32) -> Pool {
        let mut pools = self.pools.lock();
        if let Some((_, pool)) = pools.iter().find(|(known, _)| *known == number) {
            return Arc::clone(pool);
        }

        let pool = Pool::default();
        pools.push_front((number, Arc::clone(&pool)));
        pools.truncate(KEPT_POOLS);
        pool
    }

    /// Frees the memory of the fresh calls. They are made again if an episode needs them.
    pub fn forget_fresh_calls(&self) {
        self.pools.lock().clear();
    }

    /// Whether the prompt says which inputs count. In that case, it is unknown whether a call that the model has made
    /// is one of those inputs.
    pub(super) fn names_its_inputs(&self) -> bool {
        self.sample.traits.generator.as_deref().and_then(inputs::wide::inputs_sentence).is_some()
    }

    /// Whether a call is like the examples, in its types and its evident properties.
    pub(super) fn is_ordinary(&self, call: &Call) -> bool {
        let from_examples =
            || Variations::new(&function_of(&self.sample)?, &code_of(&self.sample.examples), Random::of(""));
        self.variations.get_or_init(from_examples).as_ref().is_some_and(|variations| variations.admits(call))
    }
}

fn first_seed_of_random_pool() -> Result<u32, String> {
    let random = getrandom::u32().map_err(|error| error.to_string())?;
    Ok(random / SEEDS_PER_POOL * SEEDS_PER_POOL)
}

/// Returns the signature of the function. Fails if `code` lacks the function, or if a model could read its source
/// through an argument.
fn checked_signature(Task { code, function_name, .. }: &Task) -> Result<Signature, String> {
    let checked = with_module(code, |module| {
        let definition = function(module, function_name)
            .ok_or_else(|| format!("`code` must define the function {function_name}"))?;
        let mut names = Nodes::of_module(module).expressions.into_iter().filter_map(variable);
        if let Some(name) = names.find(|name| matches!(*name, "eval" | "exec" | "globals")) {
            return Err(format!("`code` uses `{name}`, through which an argument could read the function"));
        }

        let parameters = || definition.parameters.iter_non_variadic_params();
        Ok(Signature {
            name: function_name.clone(),
            parameters: parameters().map(|parameter| parameter.name().to_string()).collect(),
            required: parameters().filter(|parameter| parameter.default().is_none()).count(),
        })
    });
    checked.map_err(|error| format!("code: {error}"))?
}
