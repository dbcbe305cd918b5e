//! Commands for a dataset: `select`, `view` and `report`.

use std::{
    net::Ipv4Addr,
    path::{Path, PathBuf},
};

use clap::Args;
use dataset::{
    input::Dataset,
    output::{counts::RunManifest, report, table_files::TableFiles},
};
use runtime::{
    error::Failure,
    output_folder::{SampleFiles, is_written_by_us, read_manifest},
    print_note,
};
use select::SelectSettings;
use tokio::net::TcpListener;
use view::Viewer;

use crate::{
    command::{Context, download, print, run_blocking, shell_word},
    snapshot::Readable,
};

const DEFAULT_PORT: u16 = 8642;

#[derive(Debug, Args)]
pub(crate) struct SelectArgs {
    /// The samples: output folders, their splits, or tables. Several are merged
    #[arg(id = "datasets", value_name = "DATASET", required = true)]
    inputs: Vec<PathBuf>,
    /// Output folder
    #[arg(long, value_name = "DIR")]
    out: PathBuf,
    #[command(flatten)]
    settings: SelectSettings,
}

impl SelectArgs {
    pub(crate) async fn run(mut self, context: &Context) -> Result<(), Failure> {
        download(self.inputs.iter_mut().chain(&mut self.settings.exclude), remote::Needed::Samples, context).await?;
        let work = move || {
            let readable: Vec<Readable> =
                self.inputs.iter().map(|path| Readable::samples_of(path)).collect::<Result<_, _>>()?;
            let mut snapshots = Vec::new();
            for path in &self.settings.exclude {
                let excluded = Readable::samples_of(path)?;
                self.settings.snapshots.insert(path.clone(), excluded.path.clone());
                snapshots.push(excluded);
            }
            let mut datasets = Vec::new();
            for (path, readable) in self.inputs.iter().zip(&readable) {
                datasets.push(Dataset { path: path.clone(), ..Dataset::open_finished(&readable.path)? });
            }
            let Some(counts) = select::select(&datasets, &self.settings, &self.out)? else { return Ok(()) };
            print_note!("{counts}");
            if self.settings.conditions.iter().any(|condition| condition.contains("pass_rate")) {
                self.inputs.iter().for_each(|input| self.note_rejected_samples(input));
            }
            if counts.samples == 0 {
                tracing::warn!("no sample is kept");
            }
            if counts.with_local_path > 0 {
                let count = counts.with_local_path;
                tracing::warn!(
                    "{count} samples name their file or their model by an absolute path, which an upload would show"
                );
            }
            let episodes = self.out.join(dataset::output::episodes::FILE);
            if episodes.exists() {
                print_note!("episodes: {}", episodes.display());
            }
            print_note!("report: {}", self.out.join("report.html").display());
            Ok(())
        };
        run_blocking(work, &context.stop).await
    }

    /// A range of pass rates may reach beyond the one that `solve` has kept.
    fn note_rejected_samples(&self, input: &Path) {
        let Ok(RunManifest { identity, counts, .. }) = read_manifest(input) else { return };
        let rejected = input.join("rejected");
        if identity.is_solved() && counts.rejected > 0 && !self.inputs.contains(&rejected) {
            let (count, rejected) = (counts.rejected, shell_word(&rejected));
            print_note!(
                "`solve` has rejected {count} further samples; to choose from them too, add the input {rejected}"
            );
        }
    }
}

#[derive(Debug, Args)]
pub(crate) struct ViewArgs {
    /// An output folder, one of its splits, or a table of samples
    #[arg(value_name = "DATASET")]
    dataset: PathBuf,
    /// Print the address of the samples that meet this condition, as in `select`
    #[arg(id = "where", long = "where", value_name = "CONDITION")]
    conditions: Vec<String>,
    /// Port on 127.0.0.1 [default: 8642, or any free one if that is taken]
    #[arg(long)]
    port: Option<u16>,
}

impl ViewArgs {
    pub(crate) async fn run(mut self, context: &Context) -> Result<(), Failure> {
        download([&mut self.dataset], remote::Needed::ToLookAt, context).await?;
        let bind = |port| TcpListener::bind((Ipv4Addr::LOCALHOST, port));
        let listener = match (bind(self.port.unwrap_or(DEFAULT_PORT)).await, self.port) {
            (Err(error), Some(port)) => return Err(Failure::Unavailable(format!("--port {port}: {error}"))),
            (Err(_), None) => bind(0).await?,
            (Ok(listener), _) => listener,
        };
        let load = move || {
            let readable = Readable::of(&self.dataset)?;
            let state = if readable.is_unfinished() { " (unfinished)" } else { "" };
            Ok((Viewer::load(&readable.path)?.named(format!("{}{state}", self.dataset.display())), readable))
        };
        // The pages are read from the snapshot for as long as they are served.
        let (viewer, _snapshot) = run_blocking(load, &context.stop).await?;
        let path = match &self.conditions[..] {
            [] => "/".to_owned(),
            [only] => viewer.path_for(only)?,
            several => viewer.path_for(&format!("({})", several.join(") and (")))?,
        };
        print_note!("{}; press Ctrl-C to stop", viewer.describe());
        print(&format!("http://{}{path}\n", listener.local_addr()?))?;
        Ok(view::serve(viewer, listener, &context.stop).await?)
    }
}

#[derive(Debug, Args)]
pub(crate) struct ReportArgs {
    /// Output folder of a run
    #[arg(value_name = "DIR")]
    out: PathBuf,
    /// Print the numbers of the report as JSON, and write nothing
    #[arg(long)]
    json: bool,
}

impl ReportArgs {
    pub(crate) fn run(&self) -> Result<(), Failure> {
        let out = &self.out;
        if out.to_str().is_some_and(remote::is_url) {
            let remedy = "a run leaves its report.html there when it ends. For a new one, give the path of the output or of a copy";
            return Err(Failure::Usage(format!("{}: a report needs a folder; {remedy}", out.display())));
        }
        let readable = Readable::of(out)?;
        if readable.is_unfinished() {
            return self.report_so_far(&readable);
        }
        if !is_written_by_us(out) && SampleFiles::find(out).is_ok() {
            let remedy = "`case2code select` makes one from a split or a table";
            return Err(Failure::Usage(format!("{}: a report needs a whole output folder; {remedy}", out.display())));
        }
        let run: RunManifest = read_manifest(out)?;
        let page = match (self.json, run.identity.is_solved(), run.identity.is_selection() || run.identity.is_varied())
        {
            (true, false, false) => return print(&format!("{:#}\n", report::numbers(&run, out)?)),
            (true, ..) => return print(&read_manifest::<serde_json::Value>(out)?.to_text()),
            (false, true, _) => solve::pages::report(&read_manifest(out)?, out)?,
            (false, ..) if run.identity.is_varied() => variants::pages::report(&read_manifest(out)?, out)?,
            (false, _, true) => select::pages::report(&read_manifest(out)?, out)?,
            (false, ..) => report::render(&run, &TableFiles::in_folder(out)?)?,
        };
        std::fs::write(out.join("report.html"), page)?;
        let (found, written) = (Dataset::open(out)?.ids().count() as u64, run.counts.samples);
        if found != written {
            print_note!(
                "the report has the counts of the run, with {written} samples, but the folder now has {found}; `case2code select` makes a dataset of those"
            );
        }
        print_note!("report: {}", out.join("report.html").display());
        Ok(())
    }

    fn report_so_far(&self, snapshot: &Readable) -> Result<(), Failure> {
        let mut run: RunManifest = read_manifest(&snapshot.path)?;
        run.counts = snapshot.counts()?;
        if self.json {
            let mut numbers = report::numbers(&run, &snapshot.path)?;
            numbers["complete"] = false.into();
            return print(&format!("{numbers:#}\n"));
        }
        let page = report::render(&run, &TableFiles::in_folder(&snapshot.path)?)?;
        let path = self.out.join("report.html");
        // The run may have ended meanwhile, and left its own report.
        if !self.out.join("run.json").exists() {
            std::fs::write(&path, page)?;
        }
        print_note!("report: {}", path.display());
        Ok(())
    }
}
