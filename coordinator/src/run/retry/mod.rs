//! `case2code retry OUT --out NEW`: tries the failed functions of a run again, and writes a complete output.
//!
//! 1. `failed` reads those functions from `OUT/rejected/`.
//! 2. They go through an ordinary run, the *inner run*. Its shards are numbered after those of OUT. If NEW is a URL, its
//!    output is a hidden folder there, so that the paid work outlives the work folder.
//! 3. `joining` links the shards of both runs into NEW. It leaves out the rows of the functions that were tried again.

mod failed;
mod joining;

use std::{
    fs,
    path::{Path, PathBuf},
};

use assemble::AssembleSettings;
use collect::CollectSettings;
use dataset::output::counts::{RunCounts, RunManifest, is_snapshot};
use runtime::{
    command::Context,
    error::Failure,
    manifest::Identity,
    output_folder::{Command, OutputFolder, read_manifest, state_file},
    print_note,
    settings::defaults,
};
use serde_json::{Map, Value, json};
use store::{
    destination::remote::{Remote, unavailable},
    identity::derive_run_id,
    part::Part,
    restart::Places,
    sink::finish,
};
use worker_llm::{
    roles::RoleArgs,
    settings::{ReviewMode, WriterSettings},
};

use self::{failed::FailedFunctions, joining::Joining};
use super::{
    args::RunArgs,
    retry_args::{RetryArgs, advice_for_failed, folder_of_output, folder_of_retry},
    setup::RetryInput,
};
use crate::{
    command::{InputArgs, download, run_blocking},
    identity::SharedSettings,
};

/// The key of an identity that names the retried run, by a hash of its `run.json`.
const RETRY_OF: &str = "retry_of";
/// The key of an identity that lists, for each retry, the settings in which it has differed from the run.
const RETRIES: &str = "retries";

/// The output of the inner run below a URL.
const INNER_OUTPUT: &str = ".retry";

/// Where the inner run works and writes.
struct InnerPlaces {
    work_folder: PathBuf,
    out: PathBuf,
}

impl InnerPlaces {
    fn of(out: &Path, work_dir: Option<&Path>) -> Self {
        let work_folder = folder_of_retry(out, work_dir);
        let is_url = folder_of_output(out, work_dir) != out;
        Self { out: if is_url { out.join(INNER_OUTPUT) } else { work_folder.clone() }, work_folder }
    }

    async fn delete(&self) -> Result<(), Failure> {
        // The error is ignored because the folder is gone already if it was in the state of the output.
        let _ = fs::remove_dir_all(&self.work_folder);
        if self.out == self.work_folder {
            return Ok(());
        }

        let remote = Remote::new(&self.out)?;
        remote.delete_all().await.map_err(|error| unavailable(&remote, error))
    }
}

impl RetryArgs {
    /// Carries out the command.
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let mut from = self.from.clone();
        download([&mut from], remote::Needed::All, context).await?;
        let run = read_finished_run(&from, &self.from)?;
        let retry_of = derive_run_id(&run).0;

        let out = self.out.clone();
        let inner_places = InnerPlaces::of(&out, self.work_dir.as_deref());
        let work_folder = folder_of_output(&out, self.work_dir.as_deref());
        ensure_is_apart(&out, &self.from)?;
        ensure_is_apart(&work_folder, &self.from)?;
        let places = Places::open(&out, work_folder.clone(), Part::WHOLE).await?;
        let folder = OutputFolder::open(&work_folder, Command::Assemble)?;

        if let Some(finished) = folder.saved_identity().cloned() {
            if finished.settings().get(RETRY_OF) != Some(&json!(retry_of)) {
                return Err(Failure::Usage(format!(
                    "--out {}: it has another output; choose a new place",
                    out.display()
                )));
            }
            folder.resume(&finished)?;
        } else {
            let failed = {
                let (from, named, file) = (from.clone(), self.from.clone(), state_file(&work_folder, "failed.jsonl"));
                let read = move || {
                    joining::warn_of_changed_files(&from, &named)?;
                    Ok(FailedFunctions::read(&from, file)?)
                };
                run_blocking(read, &context.stop).await?
            };
            let inner = self.run_failed(&run, &from, &failed, &retry_of, &inner_places, context).await?;
            let identity = joined_identity(&run.identity, inner.as_ref().map(|(_, inner_run)| inner_run), &retry_of)?;

            places.take_over().await?;
            let joining = Joining { from, run, failed, inner };
            let destination = out.clone();
            let write = move || {
                folder.begin(&identity)?;
                let joined = joining.write(folder.path(), identity)?;
                finish::write_run(&joined, folder, &destination, std::iter::empty())
            };
            run_blocking(write, &context.stop).await?;
        }

        let still_failed = read_manifest::<RunCounts>(&work_folder)?.counts.failed();
        places.destination.finish_after(Ok(())).await?;
        inner_places.delete().await?;

        if still_failed > 0 {
            let has_parts = false;
            print_note!("{}", advice_for_failed(&out, has_parts));
        }
        Ok(())
    }

    /// Makes a run of the failed functions, and returns its folder and its `run.json`. Returns `None` if there are none.
    async fn run_failed(
        self,
        run: &RunManifest,
        from: &Path,
        failed: &FailedFunctions,
        retry_of: &str,
        places: &InnerPlaces,
        context: &Context,
    ) -> Result<Option<(PathBuf, RunManifest)>, Failure> {
        let count = failed.count();
        let lost = run.counts.failed().saturating_sub(count);
        if lost > 0 {
            print_note!("{lost} failed items stay as they are, because rejected/ has no function for them");
        }
        print_note!("{count} failed functions to retry");
        if count == 0 {
            return Ok(None);
        }

        let retry = RetryInput {
            identity: identity_of_items(&run.identity, retry_of)?,
            functions: failed.file.clone(),
            count,
            work_folder: places.work_folder.clone(),
            earlier_output: from.to_owned(),
            first_shard: failed.next_shard,
        };
        let has_stages = from.join(dataset::stages::OUTCOMES).exists();
        let mut inner_run = self.into_run(&run.identity, retry, &places.out, has_stages)?;
        inner_run.writer.earlier_grade = serde_json::from_value(run.usage["review_test"].clone())?;
        inner_run.run(context).await?;

        let mut folder = places.out.clone();
        download([&mut folder], remote::Needed::All, context).await?;
        let manifest = read_manifest(&folder)?;
        Ok(Some((folder, manifest)))
    }

    fn into_run(self, run: &Identity, retry: RetryInput, out: &Path, has_stages: bool) -> Result<RunArgs, Failure> {
        let assemble = sample_settings(run, self.wording)?;
        ensure_has_roles(run, &self.writer, &self.roles)?;
        let mut writer = self.writer;
        writer.output.is_retry = true;

        Ok(RunArgs {
            inputs: InputArgs { paths: Vec::new() },
            out: out.to_owned(),
            work_dir: None,
            dry_run: false,
            max_samples: None,
            shared: run.read_as::<SharedSettings>()?,
            collect: CollectSettings { imports: run.imports.clone(), ..CollectSettings::default() },
            writer,
            roles: self.roles,
            batch: self.batch,
            no_wait: self.no_wait,
            exec: self.exec,
            checks: self.checks,
            assemble,
            no_stages: !has_stages,
            parts: defaults(),
            fleet: self.fleet,
            stay: defaults(),
            retry: Some(retry),
        })
    }
}

/// Reads the `run.json` in `folder`. `named` is the folder as the user has named it.
fn read_finished_run(folder: &Path, named: &Path) -> Result<RunManifest, Failure> {
    let refusal = |problem: &str| Failure::Usage(format!("{}: {problem}", named.display()));
    if folder.is_dir() && !folder.join("run.json").exists() {
        return Err(refusal("there is no finished run; finish it first, with its own command"));
    }

    let run: RunManifest = read_manifest(folder)?;
    let identity = &run.identity;
    if identity.is_selection() || identity.is_solved() || identity.is_varied() || is_snapshot(identity) {
        return Err(refusal("`retry` needs the output of a finished run"));
    }
    Ok(run)
}

/// Fails if writing to `out` would change the run in `from`.
fn ensure_is_apart(out: &Path, from: &Path) -> Result<(), Failure> {
    if real_place(out)?.starts_with(real_place(from)?) {
        return Err(Failure::Usage(format!("--out {}: it must be outside the run that is retried", out.display())));
    }
    Ok(())
}

/// Returns a URL of a store as it is. Of a path or a `file://` URL, returns the part that exists, without links.
fn real_place(place: &Path) -> std::io::Result<PathBuf> {
    let text = place.to_string_lossy();
    let path = text.strip_prefix("file://").unwrap_or(&text);
    if remote::is_url(path) {
        return Ok(place.to_owned());
    }
    Ok(std::path::absolute(path)?.ancestors().find_map(|folder| folder.canonicalize().ok()).unwrap_or_default())
}

/// Fails if a role had a model of its own in `run`, and has none now. The writer would silently take its place.
fn ensure_has_roles(run: &Identity, writer: &WriterSettings, roles: &RoleArgs) -> Result<(), Failure> {
    let now = writer.clone().with_roles(roles)?.identity();
    for role in ["reviewer", "reader"] {
        let had_own_model = run.settings().get(role).is_some_and(|settings| !settings.is_null());
        if had_own_model && now[role].is_null() && writer.output.review != ReviewMode::Off {
            let model = run.settings().get(&format!("{role}_model")).and_then(Value::as_str).unwrap_or("NAME");
            return Err(Failure::Usage(format!(
                "the run had its own {role}; give it again, as in --{role} '--model {model}', with its server if it has one"
            )));
        }
    }
    Ok(())
}

/// The run's settings for its samples. All samples of a dataset must have the same.
fn sample_settings(run: &Identity, wording: Option<PathBuf>) -> Result<AssembleSettings, Failure> {
    let settings = AssembleSettings { wording, ..AssembleSettings::from_identity(run.settings())? };

    let had_own_wording = run.settings().get("wording_file").is_some_and(|file| !file.is_null());
    let has_same_wording = run.settings().get("wording") == settings.identity().get("wording");
    if (had_own_wording || settings.wording.is_some()) && !has_same_wording {
        return Err(Failure::Usage("--wording must name a file with the same text as in the run".into()));
    }
    Ok(settings)
}

/// The settings of `run` that say what its items are, without those that have limited or divided them.
fn identity_of_items(run: &Identity, retry_of: &str) -> anyhow::Result<Identity> {
    let of_collector = json!(CollectSettings::default());
    let others =
        ["seed", "shard_size", "max_shard_size", "derive", "variants", "item_rules", "commits", "decontaminate"];

    let mut settings = run.settings().clone();
    settings.retain(|name, _| of_collector.get(name).is_some() || others.contains(&name.as_str()));
    let own = json!({ "version": runtime::format::VERSION, RETRY_OF: retry_of });
    Identity::new(settings)?.with(own)?.continuing(Some(run))
}

/// The identity of the new output: that of `run`, with a note of what the retry has done differently.
fn joined_identity(run: &Identity, inner: Option<&RunManifest>, retry_of: &str) -> anyhow::Result<Identity> {
    let mut changed: Map<String, Value> = inner.map(|inner| inner.identity.settings().clone()).unwrap_or_default();
    changed.retain(|name, value| name != RETRY_OF && run.settings().get(name).is_some_and(|before| before != value));

    let mut retries = run.settings().get(RETRIES).and_then(Value::as_array).cloned().unwrap_or_default();
    retries.push(changed.into());

    let mut settings = run.settings().clone();
    settings.retain(|name, _| !["parts", "shared_index"].contains(&name.as_str()));
    let own = json!({ "first_format": run.first_format, RETRY_OF: retry_of, RETRIES: retries });
    Identity::new(settings)?.with(own)?.in_current_format()
}
