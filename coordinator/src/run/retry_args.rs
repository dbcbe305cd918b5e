//! The flags of `case2code retry`, and the command that a run with failures prints.

use std::path::{Path, PathBuf};

use clap::{Args, Command};
use llm::batch_mode::BatchArgs;
use runtime::{output_folder::state_file, settings::typed_arguments};
use sandbox::settings::{CheckArgs, ExecSettings};
use store::{destination::local_folder, identity::derive_run_id, part::Part, restart::advice};
use worker_llm::{roles::RoleArgs, settings::WriterSettings};

use super::fleet::args::FleetArgs;

#[derive(Debug, Args)]
pub(crate) struct RetryArgs {
    /// The output of a finished run: a folder or a URL. It is not changed
    #[arg(id = "failed_run", value_name = "OUT")]
    pub(super) from: PathBuf,
    /// The new output: a folder, or an s3:// or gs:// URL. To resume, run the same command again
    #[arg(long, value_name = "DIR|URL")]
    pub(super) out: PathBuf,
    /// With a URL as --out, the unfinished work is kept below DIR [default: ./.case2code-sink/URL]
    #[arg(long, value_name = "DIR")]
    pub(super) work_dir: Option<PathBuf>,
    /// The file that the run had as --wording, if it has moved
    #[arg(long, value_name = "FILE")]
    pub(super) wording: Option<PathBuf>,
    #[command(flatten)]
    pub(super) writer: WriterSettings,
    #[command(flatten)]
    pub(super) roles: RoleArgs,
    #[command(flatten)]
    pub(super) batch: BatchArgs,
    /// Do not wait for the results of a batch, but exit with 4. The same command resumes the retry when they have arrived
    #[arg(long)]
    pub(super) no_wait: bool,
    #[command(flatten)]
    pub(super) exec: ExecSettings,
    #[command(flatten)]
    pub(super) checks: CheckArgs,
    #[command(flatten)]
    pub(super) fleet: FleetArgs,
}

/// The folder in which a retry writes `out`: that folder itself, or a work folder with a name of its own.
pub(super) fn folder_of_output(out: &Path, work_dir: Option<&Path>) -> PathBuf {
    let name = format!("retry-{}", derive_run_id(out.to_string_lossy().trim_end_matches('/')));
    local_folder(out, work_dir, &name, Part::WHOLE)
}

/// The folder of the run that a retry makes of the failed functions. It is deleted when `out` is finished.
pub(crate) fn folder_of_retry(out: &Path, work_dir: Option<&Path>) -> PathBuf {
    let folder = folder_of_output(out, work_dir);
    if folder == out { state_file(out, "retry") } else { folder.with_extension("functions") }
}

/// Advises the command that retries the failed functions in `out`. It has those flags of this process that `retry` takes.
pub(super) fn advice_for_failed(out: &Path, has_parts: bool) -> String {
    let old_out = out.to_string_lossy().trim_end_matches('/').to_owned();
    let (stem, earlier_retries) = without_suffix(&old_out);
    let mut suffixes = (earlier_retries + 1..u32::MAX).map(|number| format!("-retry{number}"));
    let suffix = suffixes.find(|suffix| !Path::new(&format!("{stem}{suffix}")).exists()).unwrap_or_default();

    let mut words = vec!["retry".to_owned(), old_out.clone(), "--out".to_owned(), format!("{stem}{suffix}")];
    for (flag, value) in typed_flags_of_retry().into_iter().filter(|(flag, _)| flag != "--out") {
        let is_place = ["--run", "--batch-dir"].contains(&flag.as_str());
        let shown_value = value.map(|value| match value {
            _ if advice::may_be_secret(&flag, &value) => advice::HIDDEN_VALUE.to_owned(),
            _ if is_place => format!("{}{suffix}", without_suffix(value.trim_end_matches('/')).0),
            _ => value,
        });
        match shown_value {
            Some(value) if value.starts_with('-') => words.push(format!("{flag}={value}")),
            value => words.extend([flag].into_iter().chain(value)),
        }
    }

    let when = if has_parts { " once all parts are finished" } else { "" };
    let line = shlex::try_join(words.iter().map(String::as_str)).unwrap_or_default();
    format!("Fix the cause first; the report shows it. To retry the failed functions{when}:\n  case2code {line}")
}

/// Splits `OUT-retry2` into `OUT` and 2. Another name has the number 0.
fn without_suffix(name: &str) -> (&str, u32) {
    let split = name.rsplit_once("-retry").and_then(|(stem, number)| Some((stem, number.parse::<u16>().ok()?.into())));
    split.unwrap_or((name, 0))
}

/// Returns the typed flags that `retry` has too, each with its value if it takes one.
fn typed_flags_of_retry() -> Vec<(String, Option<String>)> {
    let mut retry = RetryArgs::augment_args(Command::new("retry").arg(clap::arg!(--config <FILE>)));
    retry.build();

    let mut flags = Vec::new();
    let mut words = typed_arguments().map(|word| word.to_string_lossy().into_owned()).peekable();
    while let Some(word) = words.next() {
        let (flag, joined_value) = word.split_once('=').map_or((&*word, None), |(flag, value)| (flag, Some(value)));
        let Some(name) = flag.strip_prefix("--") else { continue };
        let Some(known) = retry.get_arguments().find(|known| known.get_long() == Some(name)) else { continue };

        let needs_value = known.get_num_args().is_some_and(|count| count.min_values() > 0);
        let takes_value = known.get_action().takes_values();
        let is_value = |next: &String| needs_value || (takes_value && !next.starts_with("--"));
        flags.push((flag.to_owned(), joined_value.map(str::to_owned).or_else(|| words.next_if(is_value))));
    }
    flags
}
