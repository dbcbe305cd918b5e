//! Settings of the execution stage.

use std::{num::NonZeroUsize, path::PathBuf, str::FromStr};

use clap::Args;
use runtime::{
    error::Failure,
    profile::Profile,
    settings::{defaults, finite},
};
use serde::{Deserialize, Serialize};

/// Largest number of *slots*, which is the number of programs that run at the same time.
pub(crate) const MAX_SLOTS: usize = 1024;

/// How programs are isolated.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SandboxChoice {
    /// `docker` if a Docker engine answers, otherwise `namespace` if this machine allows it, otherwise `process`.
    Auto,
    /// Containers of a Docker engine.
    Docker,
    /// Linux namespaces. Needs neither a Docker engine nor root.
    Namespace,
    /// Only what the kernel offers to every process: Landlock, a system call filter and resource limits.
    Process,
    /// Containers that somebody else has started. They listen on Unix sockets in this folder.
    Socket(PathBuf),
    /// No isolation. Only for code that you trust.
    None,
}

impl FromStr for SandboxChoice {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        match text {
            "auto" => Ok(Self::Auto),
            "docker" => Ok(Self::Docker),
            "namespace" => Ok(Self::Namespace),
            "process" => Ok(Self::Process),
            "none" => Ok(Self::None),
            _ => match text.strip_prefix("socket:") {
                Some(folder) if !folder.is_empty() => Ok(Self::Socket(folder.into())),
                _ => Err("choose auto, docker, namespace, process, socket:DIR or none".into()),
            },
        }
    }
}

/// What the programs in a sandbox get.
#[derive(Clone, Debug, Default)]
pub struct SandboxSettings {
    /// Memory limit of a program.
    pub memory_bytes: u64,
    /// Number of programs after which the sandbox is replaced, if there is such a limit.
    pub max_programs: Option<NonZeroUsize>,
    /// Names of modules that are loaded before programs start.
    pub imports: Vec<String>,
}

/// Returns the package of a module, such as `scipy` for `scipy.signal`.
pub(crate) fn package_of(module: &str) -> &str {
    module.split('.').next().unwrap_or_default()
}

/// Returns one slot for each core, or 2 if the number of cores is unknown.
pub(crate) fn default_slots() -> usize {
    std::thread::available_parallelism().map_or(2, usize::from)
}

/// The sandboxes of the execution stage. A standing worker has its own, and takes only `output` from a run.
#[derive(Clone, Debug, Args)]
#[command(next_help_heading = "Running programs")]
pub struct ExecSettings {
    /// How programs are isolated: docker, namespace, process (weaker), or none; `auto` uses the first that works here.
    /// With socket:DIR, the containers of `worker-exec sandbox DIR` run the programs
    #[arg(long, value_name = "KIND", default_value = "auto")]
    pub sandbox: SandboxChoice,
    /// Python interpreter for `--sandbox namespace` and `process` [default: python3 in PATH]
    #[arg(long, value_name = "PATH")]
    pub python: Option<PathBuf>,
    /// Image with the Python interpreter for `--sandbox docker`; the sandbox image is built on top of it
    #[arg(long, value_name = "IMAGE", default_value = "python:3.13-slim-trixie")]
    pub sandbox_image: String,
    /// Container runtime for `--sandbox docker`, such as runsc for gVisor [default: the engine's default]
    #[arg(long, value_name = "NAME")]
    pub runtime: Option<String>,
    /// Number of programs that run at the same time [default: number of cores; for `serve` at least 8; with socket:DIR,
    /// as many as there are sandboxes]
    #[arg(long, value_name = "N")]
    pub slots: Option<usize>,
    /// Replace a sandbox after this many programs, in case one of them has changed it unnoticed; 0 never does
    #[arg(long, value_name = "N", default_value_t = 20_000)]
    pub sandbox_programs: usize,
    /// What changes the results.
    #[command(flatten)]
    pub output: ExecOutput,
    /// Whether every key of an input is passed as a keyword, as the paper's scripts do. See [`Self::under`].
    #[arg(skip)]
    pub has_only_keywords: bool,
}

/// The settings that change the results. Each field is part of a run's identity and of its plan.
#[derive(Clone, Debug, PartialEq, Args, Serialize, Deserialize)]
#[serde(default = "defaults")]
pub struct ExecOutput {
    /// CPU seconds allowed for one call; the sandbox allows twice as many, because a busy machine needs more
    #[arg(long, value_name = "SECONDS", default_value_t = 3.0, value_parser = finite)]
    #[serde(rename = "timeout_s")]
    pub timeout: f64,
    /// Memory limit of a program (its address space), in MiB
    #[arg(long, value_name = "MIB", default_value_t = 512)]
    #[serde(rename = "memory_limit_mib")]
    pub memory_limit: u64,
    /// Only the commands that run collected functions have these flags. See [`ExecSettings::with_checks`].
    #[arg(skip)]
    #[serde(flatten)]
    pub checks: CheckArgs,
    /// Modules to load before programs start. They must be installed. From [`ImportsArg`], or the flag of `run`.
    #[arg(skip)]
    pub imports: Vec<String>,
}

/// The flags of the commands that run collected functions.
#[derive(Clone, Copy, Debug, PartialEq, Args, Serialize, Deserialize)]
#[command(next_help_heading = "Running programs")]
#[serde(default)]
pub struct CheckArgs {
    /// Run each function twice, under different conditions, and record whether the outcomes are the same
    #[arg(long, value_name = "BOOL", default_value_t = true, action = clap::ArgAction::Set)]
    pub stability: bool,
    /// Make up to N mutants of each function, which are copies with one small change, and add inputs that tell them apart;
    /// 0 makes none
    #[arg(long, value_name = "N", default_value_t = 100)]
    pub mutants: usize,
}

impl Default for CheckArgs {
    fn default() -> Self {
        defaults()
    }
}

/// The flag `--imports`, for stages that need no other setting of `collect`.
#[derive(Clone, Debug, Args)]
pub struct ImportsArg {
    /// Load these modules in the sandbox before programs start, such as `numpy,pandas`. Set the same ones for `collect`
    #[arg(long, value_delimiter = ',', value_name = "MODULE,…")]
    pub imports: Vec<String>,
}

impl ExecSettings {
    /// Checks that all values are in their allowed ranges.
    ///
    /// # Errors
    /// [`Failure::Usage`] with the name of the flag that is out of range.
    pub fn check(&self) -> Result<(), Failure> {
        let ExecOutput { timeout, memory_limit, .. } = self.output;

        if !(0.01..=60.0).contains(&timeout) {
            return Err(Failure::Usage(format!("--timeout {timeout}: must be from 0.01 to 60 seconds")));
        }
        if !(128..=65_536).contains(&memory_limit) {
            return Err(Failure::Usage(format!("--memory-limit {memory_limit}: must be from 128 to 65536 MiB")));
        }
        if let Some(slots) = self.slots
            && !(1..=MAX_SLOTS).contains(&slots)
        {
            return Err(Failure::Usage(format!("--slots {slots}: must be from 1 to {MAX_SLOTS}")));
        }
        Ok(())
    }

    /// Sets the checks that each function gets: the stability check and the number of mutants.
    pub fn with_checks(mut self, checks: CheckArgs) -> Self {
        self.output.checks = checks;
        self
    }

    /// Sets the modules that are loaded before programs start.
    pub fn with_imports(mut self, imports: &[String]) -> Self {
        self.output.imports = imports.to_vec();
        self
    }

    /// Adapts the settings to a profile. The profile `Reference` follows the paper, whose scripts made no mutants and
    /// passed all arguments as keywords.
    pub fn under(mut self, profile: Profile) -> Self {
        if profile == Profile::Reference {
            self.output.checks.mutants = 0;
        }
        self.has_only_keywords = profile == Profile::Reference;
        self
    }

    /// Returns the modules of `--imports`. If the list has pandas or scipy but not numpy, numpy is added at the
    /// front, because the values of pandas and scipy are numpy's arrays.
    pub(crate) fn loaded_modules(&self) -> Vec<String> {
        let mut modules = self.output.imports.clone();
        let has_package = |package: &str| modules.iter().any(|module| package_of(module) == package);

        let needs_numpy = has_package("pandas") || has_package("scipy");
        if needs_numpy && !has_package("numpy") {
            modules.insert(0, "numpy".to_owned());
        }
        modules
    }

    /// What the programs in a sandbox get.
    pub(crate) fn sandbox_settings(&self) -> SandboxSettings {
        SandboxSettings {
            memory_bytes: self.output.memory_limit << 20,
            max_programs: NonZeroUsize::new(self.sandbox_programs),
            imports: self.loaded_modules(),
        }
    }

    /// Number of programs that run at the same time.
    pub fn slots(&self) -> usize {
        self.slots.unwrap_or_else(default_slots)
    }
}
