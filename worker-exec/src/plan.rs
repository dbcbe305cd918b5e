//! The settings in a run's plan that are for worker-exec. The coordinator announces the plan, and the standing workers
//! follow it.

use assemble::AssembleSettings;
use runtime::{error::Failure, manifest::minor_version};
use sandbox::{ExecSettings, settings::ExecOutput};
use serde::{Deserialize, Serialize};

/// All settings that change the results of worker-exec. A plan cannot name a sandbox, an image or an interpreter.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ExecutionPlan {
    /// The minor version of Python, such as `3.11`. `None` until a worker has offered a version.
    python: Option<String>,
    /// The exact version of Python with which the run began. Other workers may have another patch release, so each
    /// sample also names the version that ran it.
    #[serde(default)]
    first_python: Option<String>,
    #[serde(flatten)]
    pub(crate) output: ExecOutput,
    /// The settings of the samples, which the review needs.
    pub(crate) samples: AssembleSettings,
}

impl ExecutionPlan {
    /// Creates the plan of a run with these settings. It has no version of Python yet.
    ///
    /// # Errors
    /// [`Failure::Usage`] for a wrong setting.
    pub fn draft(exec: &ExecSettings, samples: &AssembleSettings) -> Result<Self, Failure> {
        exec.check()?;
        Ok(Self { python: None, first_python: None, output: exec.output.clone(), samples: samples.portable()? })
    }

    /// Returns the exact version of Python with which the run began, once it is known.
    pub fn python(&self) -> Option<&str> {
        self.first_python.as_deref().or(self.python.as_deref())
    }

    /// Makes this exact version of Python that of the run, unless the plan has a version already.
    pub fn adopt_python(&mut self, version: Option<&str>) {
        self.first_python = self.python().or(version).map(str::to_owned);
        self.python = self.first_python.as_deref().map(|version| minor_version(version).to_owned());
    }

    /// Returns why a worker with these limits and this version of Python cannot follow the plan. `None` if it can.
    pub(crate) fn objection(&self, allowed: &ExecOutput, worker_python: &str) -> Option<String> {
        if let Some(needed_python) = self.python().map(minor_version)
            && needed_python != minor_version(worker_python)
        {
            return Some(format!("it has Python {worker_python}, but the run needs {needed_python}"));
        }

        let needed = &self.output;
        if needed.timeout > allowed.timeout {
            return Some(format!("it allows --timeout {}, but the run needs {}", allowed.timeout, needed.timeout));
        }
        if needed.memory_limit > allowed.memory_limit {
            return Some(format!(
                "it allows --memory-limit {}, but the run needs {}",
                allowed.memory_limit, needed.memory_limit
            ));
        }

        let missing_import = needed.imports.iter().find(|module| !allowed.imports.contains(module));
        missing_import.map(|module| format!("its --imports lack {module}, which the run needs"))
    }
}
