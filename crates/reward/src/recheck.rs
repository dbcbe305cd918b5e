//! Finds out whether an answer fails only because the sandbox has other versions of packages than its sample had.

use python::{AllowedImports, imports_of, syntax::Nodes, with_module};
use runtime::error::Failure;

use crate::{
    checked_task::CheckedTask,
    comparison::Referee,
    judgement::Reward,
    task::{Task, is_about_import},
};

impl Referee<'_> {
    /// Returns the reward for the answer of a task. It is NaN if the task's own code fails the same examples.
    ///
    /// # Errors
    /// No sandbox or worker can run the code.
    pub async fn reward(self, task: &Task, checked: &CheckedTask<'_>) -> Result<Reward, Failure> {
        let judgement = checked.judge(self.runner, self.float_tolerance).await?.known()?;
        let failed = Vec::from_iter(judgement.failed());
        Ok(match self.outdated(task, &failed).await? {
            Some(problem) => Reward { reward: f64::NAN, failure: Some(problem), ..judgement.reward },
            None => judgement.reward,
        })
    }

    /// Returns a message if the task's own code fails all the examples that an answer has `failed`. The verdict on the
    /// answer is then unknown. Only code that imports packages is checked.
    ///
    /// # Errors
    /// No sandbox or worker can run the code.
    pub async fn outdated(self, task: &Task, failed: &[usize]) -> Result<Option<String>, Failure> {
        if failed.is_empty() || task.task.as_deref() == Some("deduction") || !imports_packages(&task.code) {
            return Ok(None);
        }

        let examples = failed.iter().filter_map(|index| task.examples.get(*index).cloned()).collect();
        let completion = task.code.clone();
        let reference_task = Task { completion, examples, shown: Vec::new(), task: None, ..task.clone() };
        let reward = self.judge(&reference_task).await?.reward;

        let Some(failure) = reward.failure else { return Ok(None) };
        // A package that is missing altogether is no difference of versions. "cannot import name" does not mean that:
        // the package is there, but its version lacks the name.
        let lacks_package = is_about_import(&failure) && !failure.contains("cannot import name");
        if reward.passed > 0 || lacks_package {
            return Ok(None);
        }
        Ok(Some(format!(
            "the sample's own code fails here too; use the versions in its `provenance.packages`: {failure}"
        )))
    }
}

/// Whether the code imports anything outside the standard library.
fn imports_packages(code: &str) -> bool {
    let imports_package = |module: &python::Module| {
        let is_broad_profile = true;
        let standard = AllowedImports::new(&[], is_broad_profile);
        let mut imports =
            Nodes::of_module(module).statements.into_iter().flat_map(|statement| imports_of(statement, &standard));
        imports.any(|(_, imported)| !imported.is_allowed)
    };
    code.contains("import") && with_module(code, imports_package) == Ok(true)
}
