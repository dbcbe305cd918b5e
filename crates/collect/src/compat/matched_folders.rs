//! Up to 0.4.0, a URL pattern in `--decontaminate` left out the folders that it matched. Such a run can still resume.

use runtime::{error::Failure, manifest::Identity};
use serde_json::{Value, json};

use crate::{CollectSettings, parsing::benchmark_tables::MatchedFolders};

impl CollectSettings {
    /// Like [`Self::identity`], but keeps the `saved` identity of the benchmarks if the only difference is that the
    /// folders which a URL pattern matches are read now. The remaining functions of such a run are also checked against
    /// the tables in these folders.
    ///
    /// # Errors
    /// The same as for [`Self::identity`].
    pub fn identity_as_saved(&self, saved: Option<&Identity>) -> Result<Value, Failure> {
        let mut identity = self.identity()?;

        if let Some(saved_benchmarks) = saved.and_then(|saved| saved.settings().get("decontaminate"))
            && *saved_benchmarks != identity["decontaminate"]
            && let Ok(without_folders) = self.benchmark_identity(MatchedFolders::LeftOut)
            && json!(without_folders) == *saved_benchmarks
        {
            tracing::warn!(
                "--decontaminate now also matches folders; finished functions were not checked against their tables"
            );
            identity["decontaminate"] = saved_benchmarks.clone();
        }
        Ok(identity)
    }
}
