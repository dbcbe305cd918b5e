//! `case2code make-episodes`: prompts for a model that may call the hidden function.

use std::{
    fs::File,
    io::{self, BufWriter, Write},
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
};

use clap::Args;
use evaluate::make_episodes::{EpisodeSettings, make_episodes};
use runtime::{error::Failure, print_note};
use tempfile::NamedTempFile;

use crate::command::{Context, download, print, run_blocking};

#[derive(Debug, Args)]
pub(crate) struct MakeEpisodesArgs {
    /// File to write (JSON Lines, for TRL and NeMo Gym)
    #[arg(id = "episodes", value_name = "OUT")]
    out: PathBuf,
    #[command(flatten)]
    settings: EpisodeSettings,
}

impl MakeEpisodesArgs {
    pub(crate) async fn run(mut self, context: &Context) -> Result<(), Failure> {
        download([&mut self.settings.from], remote::Needed::Samples, context).await?;
        run_blocking(move || self.write(), &context.stop).await
    }

    fn write(&self) -> Result<(), Failure> {
        if !self.out.extension().is_some_and(|extension| extension == "jsonl" || extension == "json") {
            return Err(Failure::Usage(format!("{}: the name must end with .jsonl", self.out.display())));
        }

        let file = self.create_temporary_file()?;
        let mut writer = BufWriter::new(file.as_file());
        let counts = make_episodes(&self.settings, &mut writer)?;
        writer.flush()?;
        drop(writer);

        for (reason, count) in &counts.left_out {
            print_note!("left out: {count} {reason}");
        }
        if counts.rows == 0 {
            return Err(Failure::Usage(format!("--from {}: no sample is suitable", self.settings.from.display())));
        }
        if counts.unmasked > 0 {
            print_note!("{} keep their names, because others could change what they do", counts.unmasked);
        }

        self.publish(file)?;
        print(&format!("wrote {} episodes to {}\n", counts.rows, self.out.display()))
    }

    /// Creates a file beside the output. It gets the usual permissions, which the umask limits.
    fn create_temporary_file(&self) -> Result<NamedTempFile, Failure> {
        let folder = self.out.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."));
        let file = tempfile::Builder::new().permissions(PermissionsExt::from_mode(0o666)).tempfile_in(folder);
        file.map_err(|error| self.unwritable(&error))
    }

    /// Gives the file the name of the output, but never replaces another file. An existing file with the same content is
    /// no error, because a training script runs this command repeatedly, and on several GPUs at once.
    fn publish(&self, file: NamedTempFile) -> Result<(), Failure> {
        let Err(failed) = file.persist_noclobber(&self.out) else { return Ok(()) };

        let existing_hash = hash_of(&self.out).map_err(|_| self.unwritable(&failed.error))?;
        if existing_hash != hash_of(failed.file.path())? {
            let remedy = "delete it, or choose another name";
            return Err(Failure::Usage(format!("{} exists with other content; {remedy}", self.out.display())));
        }
        Ok(())
    }

    fn unwritable(&self, error: &io::Error) -> Failure {
        Failure::Usage(format!("{}: {error}", self.out.display()))
    }
}

fn hash_of(path: &Path) -> io::Result<blake3::Hash> {
    Ok(blake3::Hasher::new().update_reader(File::open(path)?)?.finalize())
}
