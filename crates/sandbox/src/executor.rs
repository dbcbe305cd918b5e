//! Runs a function on its example inputs and records the outcomes.
//!
//! This file has the constructor and the accessors of the [`Executor`]. The module `execute` has the steps for one
//! function, and `record` turns their results into a record.
//!
//! The result of a call must depend on the program alone:
//!
//! - Address randomisation is off, except in a fleet's sandboxes. The stack always has 8 MiB.
//! - A second execution changes the hash seed, the random seed, the clock, the time zone, the order in sets and the
//!   order of the inputs. If results differ, the function is `unstable`.
//! - `--timeout` counts CPU time. A program that only waits is ended after 10 seconds at most.
//! - If the kernel kills a program, it runs again while nothing else runs.

mod execute;
mod record;

use std::{collections::BTreeMap, time::Duration};

use records::SandboxInfo;
use runtime::error::Failure;

use crate::{
    backends::{self, backend::Backend},
    metrics::ExecMetrics,
    pool::{MAX_BATCH_SIZE, Pool},
    session::Session,
    settings::{CheckArgs, ExecSettings, package_of},
};

/// Runs functions in a pool of sandboxes.
pub struct Executor {
    pub(crate) pool: Pool,
    info: SandboxInfo,
    has_landlock: bool,
    pub(crate) cpu_limit: Duration,
    pub(crate) memory_limit_mib: u64,
    checks: CheckArgs,
    /// See [`ExecSettings::has_only_keywords`].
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
        let name = backend.name();
        if name == "docker" && settings.python.is_some() {
            tracing::warn!("--python has no effect with --sandbox docker; --sandbox-image chooses the Python there");
        }

        let metrics = ExecMetrics::unregistered().map_err(anyhow::Error::from)?;
        let timer = metrics.open_seconds.start_timer();
        let FirstSandbox { session, packages } = match FirstSandbox::open(backend.as_ref(), settings).await {
            Ok(first_sandbox) => first_sandbox,
            Err(error) => {
                // An engine that does not answer must not delay the message.
                let _ = tokio::time::timeout(Duration::from_secs(1), backend.close()).await;
                return Err(Failure::Unavailable(format!("--sandbox {name}: {error:#}")));
            }
        };
        drop(timer);

        let python = session.python_version.clone();
        let has_landlock = session.has_landlock;
        tracing::info!(backend = name, python, landlock = has_landlock, "sandbox is ready");

        Ok(Self {
            info: SandboxInfo { backend: name.to_owned(), python, image_digest: backend.image_digest(), packages },
            has_landlock,
            pool: Pool::new(backend, session, settings.sandbox_settings(), settings.slots, metrics),
            cpu_limit: Duration::from_secs_f64(settings.output.timeout),
            memory_limit_mib: settings.output.memory_limit,
            checks: settings.output.checks,
            has_only_keywords: settings.has_only_keywords,
        })
    }

    /// Returns an executor that uses the same sandboxes, with the limits and checks of `settings`. A limit that is higher
    /// than this executor's own stays at the lower value.
    pub fn narrowed(&self, settings: &ExecSettings) -> Self {
        // A worker may have more packages than the run asks for. Only the requested packages are listed in the run's
        // records.
        let mut info = self.info();
        let modules = settings.loaded_modules();
        info.packages.retain(|package, _| modules.iter().any(|module| package_of(module) == package));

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

    /// If sandboxes currently fail to open, returns the reason.
    pub fn outage(&self) -> Option<String> {
        self.pool.outage()
    }

    /// Ends all sandboxes and waits until their processes and containers are gone.
    pub async fn shutdown(&self) {
        self.pool.close().await;
    }
}

/// The sandbox that an executor opens at its start, to find out whether sandboxes work.
struct FirstSandbox {
    session: Session,
    /// The version of each package of `--imports`.
    packages: BTreeMap<String, String>,
}

impl FirstSandbox {
    async fn open(backend: &dyn Backend, settings: &ExecSettings) -> anyhow::Result<Self> {
        let mut session = Session::open(backend, &settings.sandbox_settings()).await?;
        let packages = session.check_imports(&settings.loaded_modules()).await?;
        Ok(Self { session, packages })
    }
}
