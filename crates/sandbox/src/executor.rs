//! Runs a function on its example inputs and records the outcomes.
//!
//! Each function first gets a quick run with a short limit, in a batch with others. If its process does not run to its
//! end, the function runs again on its own. When a call ends the process, a new one goes on with the next input. Calls
//! that need more time get the full limit at the end, until one of them reaches it.
//!
//! The result of a call must depend on the program alone:
//!
//! - Address randomisation is off, except in a fleet's sandboxes. The stack always has 8 MiB.
//! - A second execution changes the hash seed, the random seed, the clock and the order of the inputs. If results
//!   differ, the function is `unstable`.
//! - `--timeout` counts CPU time. A program that only waits is ended after 10 seconds at most.
//! - If the kernel kills a program, it runs again while nothing else runs.

use std::time::Duration;

use inputs::search::{Extent, origins};
use python::{Variadic, dict_of, entries, examples_code, literals::repr::canonical};
use records::{
    ExecutedFunction, Execution, Function, GeneratedInputs, Limit, Origin, Outcome, Rejection, Sample, SandboxInfo,
    StageDecision, WriteMethod, json_size, reason::Reason,
};
use runtime::{attempt::StageError, error::Failure};

use crate::{
    backends,
    cpu_meter::CpuMeter,
    function_run::Calls,
    job::{Job, Run},
    metrics::ExecMetrics,
    pool::{MAX_BATCH_SIZE, Pool},
    report::{Argument, Call},
    search::{Findings, search, slow_calls},
    session::Session,
    settings::{CheckArgs, ExecSettings},
};

/// Largest total size of context, function and examples. Functions from the earlier stages are far smaller.
/// `sandbox-init` accepts jobs of up to 128 MiB.
const MAX_PROGRAM_BYTES: usize = 16 << 20;
/// The second run may use this many times the CPU time of the first, because it also records executed lines.
const SECOND_RUN_LIMIT_FACTOR: u32 = 10;

/// Runs functions in a pool of sandboxes.
pub struct Executor {
    pub(crate) pool: Pool,
    info: SandboxInfo,
    has_landlock: bool,
    pub(crate) cpu_limit: Duration,
    pub(crate) memory_limit_mib: u64,
    checks: CheckArgs,
    has_only_keywords: bool,
}

impl Executor {
    /// Chooses the backend, opens the first sandbox and runs a test program in it.
    ///
    /// # Errors
    /// [`Failure::Usage`] for a setting that is out of range. [`Failure::Unavailable`] if no sandbox opens. The message
    /// is one sentence and names the setting to change.
    pub async fn start(settings: &ExecSettings) -> Result<Self, Failure> {
        settings.check()?;
        let backend = backends::choose_backend(settings).await?;
        let (name, sandbox_settings) = (backend.name(), settings.sandbox_settings());
        if name == "docker" && settings.python.is_some() {
            tracing::warn!("--python has no effect with --sandbox docker; --sandbox-image chooses the Python there");
        }
        let metrics = ExecMetrics::unregistered().map_err(anyhow::Error::from)?;
        let timer = metrics.open_seconds.start_timer();
        let open = async {
            let mut first = Session::open(backend.as_ref(), &sandbox_settings).await?;
            let packages = first.check_imports(&settings.loaded_modules()).await?;
            anyhow::Ok((first, packages))
        };
        let (first, packages) = match open.await {
            Ok(opened) => opened,
            Err(error) => {
                // An engine that does not answer must not delay the message.
                let _ = tokio::time::timeout(Duration::from_secs(1), backend.close()).await;
                return Err(Failure::Unavailable(format!("--sandbox {name}: {error:#}")));
            }
        };
        drop(timer);
        let (python, has_landlock) = (first.python_version.clone(), first.has_landlock);
        tracing::info!(backend = name, python, landlock = has_landlock, "sandbox is ready");
        Ok(Self {
            info: SandboxInfo { backend: name.to_owned(), python, image_digest: backend.image_digest(), packages },
            has_landlock,
            pool: Pool::new(backend, first, sandbox_settings, settings.slots, metrics),
            cpu_limit: Duration::from_secs_f64(settings.output.timeout),
            memory_limit_mib: settings.output.memory_limit,
            checks: settings.output.checks,
            has_only_keywords: settings.has_only_keywords,
        })
    }

    /// An executor in the same sandboxes, with the limits and checks of `settings`. No limit can rise.
    pub fn narrowed(&self, settings: &ExecSettings) -> Self {
        // A worker may have more packages than the run asks for.
        let mut info = self.info();
        let modules = settings.loaded_modules();
        info.packages.retain(|package, _| modules.iter().any(|module| module.split('.').next() == Some(package)));
        Self {
            pool: self.pool.with_memory(settings.output.memory_limit << 20),
            info,
            has_landlock: self.has_landlock,
            cpu_limit: Duration::from_secs_f64(settings.output.timeout).min(self.cpu_limit),
            memory_limit_mib: settings.output.memory_limit.min(self.memory_limit_mib),
            checks: settings.output.checks,
            has_only_keywords: settings.has_only_keywords,
        }
    }

    /// Backend, Python version and image of the sandboxes. They are the same in every record of a run.
    pub fn info(&self) -> SandboxInfo {
        self.info.clone()
    }

    /// Whether Landlock restricts which files programs can open.
    pub fn has_landlock(&self) -> bool {
        self.has_landlock
    }

    /// The metrics of this executor. They appear on `/metrics` once the caller has registered them.
    pub fn metrics(&self) -> &ExecMetrics {
        self.pool.metrics()
    }

    /// Number of programs that run at the same time.
    pub fn slots(&self) -> usize {
        self.pool.slots()
    }

    /// Number of records that callers should process at the same time to keep all sandboxes busy.
    pub fn concurrency(&self) -> usize {
        2 * MAX_BATCH_SIZE * self.slots()
    }

    /// The highest value that [`Self::concurrency`] can reach when sandboxes are added.
    pub fn max_concurrency(&self) -> usize {
        2 * MAX_BATCH_SIZE * self.pool.max_slots()
    }

    /// Number of sandboxes opened so far, including replacements.
    pub fn opened(&self) -> u64 {
        self.metrics().open_seconds.get_sample_count()
    }

    /// Says why if no sandbox opens.
    pub fn outage(&self) -> Option<String> {
        self.pool.outage()
    }

    /// Ends all sandboxes and waits until their processes and containers are gone.
    pub async fn shutdown(&self) {
        self.pool.close().await;
    }

    /// Runs a function on its inputs, and on those that a search of this extent finds.
    ///
    /// # Errors
    /// The sandboxes failed. This says nothing about the function.
    pub async fn execute(
        &self,
        input: &GeneratedInputs,
        extent: Extent,
    ) -> Result<StageDecision<ExecutedFunction>, StageError> {
        let program = input.function.program();
        if program.len() + input.examples.len() > MAX_PROGRAM_BYTES {
            let detail = format!("the program and its examples are longer than {MAX_PROGRAM_BYTES} bytes");
            return Ok(Rejection::of(input, Reason::DefinitionFailed, detail).into());
        }
        let meter = CpuMeter::default();
        let mut job = Job {
            meter: Some(&meter),
            run: if self.checks.stability { Run::First } else { Run::Only },
            has_only_keywords: self.has_only_keywords,
            ..Job::new(&input.function.name, &program, &input.examples, self.cpu_limit)
        };
        let id = &input.function.id;
        let mut slow = self.over_budget(id, &job, extent).await?;
        meter.log(id, "budget");
        if !slow.is_empty() {
            let count = entries(&input.examples).unwrap_or_default().len();
            job.example_indices = Some((0..count).filter(|index| !slow.contains(index)).collect());
        }
        let max_mutants = if extent == Extent::Calls { 0 } else { self.checks.mutants };
        let mut findings = search(&self.pool, input, &job, max_mutants, extent).await?;
        meter.log(id, "search");
        let by_rules = input.generation.method.write == WriteMethod::Builtin;
        let origin_of = origins(&input.function, &input.examples, if by_rules { Origin::Rules } else { Origin::Model });
        // A guess that has taken too long in the search is not worth the full time limit.
        if let Some(measured) = findings.written.as_ref().filter(|_| by_rules)
            && let Some(count) = entries(&input.examples).map(|entries| entries.len())
        {
            slow.extend((0..count).filter(|index| !measured.contains_key(index) && origin_of(*index) == Origin::Rules));
            job.example_indices =
                Some((0..count + findings.added.len()).filter(|index| !slow.contains(index)).collect());
        }
        let examples = format!("{}\n{}", input.examples, findings.added_examples);
        let job = Job { examples: &examples, ..job };
        let first = match findings.calls.take() {
            Some(calls) => Ok(calls),
            None => self.pool.run_function(id, &job).await?,
        };
        meter.log(id, "calls");
        Ok(match first {
            Err((Reason::DefinitionFailed, _))
                if let Some(syntax) = python::too_new_for(&program, &self.info().python) =>
            {
                let detail = format!(
                    "the sandbox's Python is too old; choose a newer one with --python or --sandbox-image. {syntax}"
                );
                Rejection::of(input, Reason::DefinitionFailed, detail).into()
            }
            Err((reason, detail)) => Rejection::of(input, reason, detail).into(),
            Ok(mut first) => {
                first.extend(slow.into_iter().map(|index| Call::unfinished(index, Outcome::Limit(Limit::Time))));
                first.sort_by_key(|call| call.index);
                let second = match self.checks.stability {
                    true => Some(self.pool.run_function(id, &second_job(&job, &first)).await?),
                    false => None,
                };
                meter.log(id, "stability");
                let mut executed = self.executed_function(input, job.variadic(), first, second, findings, origin_of);
                executed.mutants.take_if(|_| max_mutants == 0);
                self.metrics().count_outcomes(&executed);
                StageDecision::Pass(executed)
            }
        })
    }

    /// The indices of the job's examples that a search of this extent does not call.
    async fn over_budget(&self, id: &str, job: &Job<'_>, extent: Extent) -> Result<Vec<usize>, StageError> {
        match extent {
            Extent::Table { measured, .. } => slow_calls(&self.pool, id, job, measured).await,
            Extent::Calls | Extent::Affordable if self.checks.mutants > 0 => {
                let slow = slow_calls(&self.pool, id, job, 0).await?;
                // Then the function itself is slow, and asking for other inputs would not help.
                let are_all_slow = !slow.is_empty() && entries(job.examples).is_some_and(|all| all.len() == slow.len());
                Ok(if are_all_slow && extent == Extent::Calls { Vec::new() } else { slow })
            }
            _ => Ok(Vec::new()),
        }
    }

    /// Those of the calls that are within the budget of [`inputs::affordable`].
    ///
    /// # Errors
    /// The sandboxes failed. This says nothing about the function.
    pub async fn affordable(&self, sample: &Sample, calls: &[records::Call]) -> Result<Vec<records::Call>, StageError> {
        let (meter, examples) = (CpuMeter::default(), examples_code(calls.iter().map(|call| dict_of(call))));
        let job =
            Job { meter: Some(&meter), ..Job::new(&sample.function_name, &sample.code, &examples, self.cpu_limit) };
        let slow = slow_calls(&self.pool, &sample.id, &job, 0).await?;
        meter.log(&sample.id, "budget");
        Ok((0..calls.len()).filter(|index| !slow.contains(index)).map(|index| calls[index].clone()).collect())
    }

    fn executed_function(
        &self,
        input: &GeneratedInputs,
        variadic: Option<Variadic>,
        first: Vec<Call>,
        second: Option<Calls>,
        findings: Findings,
        origin_of: impl Fn(usize) -> Origin,
    ) -> ExecutedFunction {
        // A second run that never called the function has no calls.
        let second = second.map(Result::unwrap_or_default);
        let second_call = |index| second.iter().flatten().find(|call| call.index == index);
        let is_same = |call: &Call| {
            matches!(call.outcome, Outcome::Limit(_))
                || second_call(call.index).is_some_and(|second| has_same_outcome(call, second))
        };
        let is_stable = second.as_ref().map(|_| first.iter().all(is_same));
        let lines = |call: &Call| {
            let is_measured = matches!(call.outcome, Outcome::Return(_) | Outcome::Error(_));
            is_measured.then(|| split_lines(&input.function, &call.lines))
        };
        // The entries say nothing if the code builds more or fewer than it shows, for example in a loop.
        let needs_sources = first.iter().flat_map(|call| &call.arguments).any(|argument| !argument.is_literal);
        let entries = needs_sources.then(|| entries(&format!("{}\n{}", input.examples, findings.added_examples)));
        let entries = entries.flatten().filter(|entries| entries.len() == first.len()).unwrap_or_default();
        let (mut bytes, written_count) = (0, first.len().saturating_sub(findings.added.len()));
        let execution = |mut call: Call| {
            let mut lines = second_call(call.index).and_then(lines);
            bytes += call.json_bytes() + 6 * lines.as_ref().map_or(0, |(context, own)| context.len() + own.len());
            // The broker refuses longer messages, and the worker would try to publish the record forever.
            if bytes > json_size::MAX_BYTES {
                (call, lines) = (Call::unfinished(call.index, Outcome::Limit(Limit::Output)), None);
            }
            let (origin, killed) = match call.index.checked_sub(written_count).and_then(|at| findings.added.get(at)) {
                Some((origin, killed)) => (*origin, Some(killed)),
                None => (origin_of(call.index), findings.written.as_ref().and_then(|it| it.get(&call.index))),
            };
            let (context_lines, lines) = lines.unzip();
            // The program may have forged the names.
            let mut effects = second_call(call.index).map(|it| it.effects.clone()).unwrap_or_default();
            let names = call.arguments.iter().map(|argument| argument.name.clone());
            effects.changes = names.filter(|name| effects.changes.contains(name)).collect();
            let mut arguments = with_sources(call.arguments, entries.get(call.index).and_then(Option::as_ref));
            variadic.iter().for_each(|variadic| variadic.spread(&mut arguments));
            Execution {
                mark: None,
                effects,
                lines,
                context_lines: context_lines.unwrap_or_default(),
                origin: Some(origin),
                arguments,
                input: call.input,
                outcome: call.outcome,
                literal: call.is_literal,
                killed: killed.cloned().unwrap_or_default(),
            }
        };
        let mut generation = input.generation.clone();
        generation.method.mutated |= !findings.added_examples.is_empty();
        ExecutedFunction {
            function: input.function.clone(),
            generation,
            executions: first.into_iter().map(execution).collect(),
            stable: is_stable,
            mutants: Some(findings.mutants),
            sandbox: self.info(),
            behaviour: findings.behaviour,
            review: None,
            lacks_verdict: false,
            mismatch: None,
            variants: None,
            original: None,
        }
    }
}

/// The job that repeats `job` under other conditions, to find out whether the outcomes in `first` are stable. Calls that
/// hit a limit are left out: no sample shows them, and they take the longest.
pub(crate) fn second_job<'a>(job: &Job<'a>, first: &[Call]) -> Job<'a> {
    let within_limits = first.iter().rev().filter(|call| !matches!(call.outcome, Outcome::Limit(_)));
    Job {
        run: Run::Second,
        cpu_limit: job.cpu_limit * SECOND_RUN_LIMIT_FACTOR,
        example_indices: Some(within_limits.map(|call| call.index).collect()),
        ..job.clone()
    }
}

/// Whether both runs of a call had the same outcome. Values are compared by content: the order in sets and dicts does
/// not matter, the order in lists does.
fn has_same_outcome(first: &Call, second: &Call) -> bool {
    match (&first.outcome, &second.outcome) {
        (Outcome::Return(x), Outcome::Return(y)) => {
            // The runner does not look into objects, such as a dataclass with a set.
            x == y || first.canonical == second.canonical || !x.contains("OrderedDict(") && canonical(x) == canonical(y)
        }
        // Up to Python 3.11, recording lines changes the recursion depth and with it the message of this error.
        (Outcome::Error(x), Outcome::Error(y)) => {
            x.class == y.class && (x.message == y.message || x.class == "RecursionError")
        }
        (first, second) => first == second,
    }
}

/// Name and source of each argument of a call. The source is the `repr()` if that is a literal. Otherwise it is the
/// expression in `entry`, which comes from the code that builds `examples`, and if there is none, the `repr()` after all.
fn with_sources(arguments: Vec<Argument>, entry: Option<&records::Call>) -> records::Call {
    let with_source = |Argument { name, repr, is_literal }| {
        let entry = entry.filter(|_| !is_literal).into_iter().flatten();
        let expression = entry.rev().find(|(other, _)| *other == name).map(|(_, source)| source.clone());
        (name, expression.unwrap_or(repr))
    };
    arguments.into_iter().map(with_source).collect()
}

/// Splits line numbers of the program into those of the context and those of the function's own code.
fn split_lines(function: &Function, program_lines: &[u32]) -> (Vec<u32>, Vec<u32>) {
    let line_count = function.program().lines().count();
    let context_lines = (line_count - function.code.lines().count()) as u32;
    // The program may have forged the numbers, so both ends are checked.
    let function_range = context_lines + 1..=line_count as u32;
    let own = program_lines.iter().filter(|line| function_range.contains(line)).map(|line| line - context_lines);
    (program_lines.iter().copied().filter(|line| (1..=context_lines).contains(line)).collect(), own.collect())
}
