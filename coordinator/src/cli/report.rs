//! `case2code report`: writes `report.html` of an output folder again, or prints its numbers.

use std::path::{Path, PathBuf};

use clap::Args;
use dataset::{
    input::Dataset,
    output::{counts::RunManifest, report, table_files::TableFiles},
};
use runtime::{
    command::print,
    error::Failure,
    output_folder::{SampleFiles, is_written_by_us, read_manifest, state_file},
    print_note, saved_state,
};
use store::snapshot::{INPUT_ITEMS_FILE, Readable};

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
        if self.json {
            return print(&json_text(&run, out)?);
        }

        std::fs::write(out.join("report.html"), render_page(&run, out)?)?;
        note_changed_count(&run, out)?;
        print_note!("report: {}", out.join("report.html").display());
        Ok(())
    }

    /// Reports on an unfinished run, from a snapshot of what it has so far.
    fn report_so_far(&self, snapshot: &Readable) -> Result<(), Failure> {
        let mut run: RunManifest = read_manifest(&snapshot.path)?;
        run.counts = snapshot.counts()?;
        let input_items: Option<u64> = saved_state::read_json(&state_file(&self.out, INPUT_ITEMS_FILE))?;
        run.counts.unread_items = input_items.unwrap_or(0).saturating_sub(run.counts.items);

        if self.json {
            let mut numbers = report::numbers(&run, &snapshot.path)?;
            numbers["complete"] = false.into();
            return print(&format!("{numbers:#}\n"));
        }

        let page = report::render(&run, &TableFiles::in_folder(&snapshot.path)?)?;
        let path = self.out.join("report.html");
        // If the run has finished meanwhile, it has written its final report, which must not be overwritten.
        if !self.out.join("run.json").exists() {
            std::fs::write(&path, page)?;
        }
        print_note!("report: {}", path.display());
        Ok(())
    }
}

/// The numbers of a run's report. For the output of another command, this is its `run.json`.
fn json_text(run: &RunManifest, out: &Path) -> Result<String, Failure> {
    let identity = &run.identity;
    if identity.is_solved() || identity.is_selection() || identity.is_varied() {
        return Ok(read_manifest::<serde_json::Value>(out)?.to_text());
    }
    Ok(format!("{:#}\n", report::numbers(run, out)?))
}

/// Renders the report of the command that has written `out`. Each command has its own type of counts, so the manifest
/// is read again with that type.
fn render_page(run: &RunManifest, out: &Path) -> Result<String, Failure> {
    let page = if run.identity.is_solved() {
        solve::pages::report(&read_manifest(out)?, out)?
    } else if run.identity.is_varied() {
        variants::pages::report(&read_manifest(out)?, out)?
    } else if run.identity.is_selection() {
        select::pages::report(&read_manifest(out)?, out)?
    } else {
        report::render(run, &TableFiles::in_folder(out)?)?
    };
    Ok(page)
}

/// Tells the user if the folder has more or fewer samples than the run has written.
fn note_changed_count(run: &RunManifest, out: &Path) -> Result<(), Failure> {
    let found = Dataset::open(out)?.ids().count() as u64;
    let written = run.counts.samples;
    if found != written {
        print_note!(
            "the report has the counts of the run, with {written} samples, but the folder now has {found}; `case2code select` makes a dataset of those"
        );
    }
    Ok(())
}
