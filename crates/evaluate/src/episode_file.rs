//! `case2code make-episodes`: writes the file with the rows of episodes.

use std::{
    fs::File,
    io::{self, BufWriter, Write},
    os::unix::fs::PermissionsExt,
    path::Path,
};

use runtime::{command::print, error::Failure, print_note};
use tempfile::NamedTempFile;

use crate::make_episodes::{EpisodeSettings, make_episodes};

/// Writes the episodes to `out`, and says how many samples were left out.
pub fn write(out: &Path, settings: &EpisodeSettings) -> Result<(), Failure> {
    if !out.extension().is_some_and(|extension| extension == "jsonl" || extension == "json") {
        return Err(Failure::Usage(format!("{}: the name must end with .jsonl", out.display())));
    }

    let file = create_temporary_file(out)?;
    let mut writer = BufWriter::new(file.as_file());
    let counts = make_episodes(settings, &mut writer)?;
    writer.flush()?;
    drop(writer);

    for (reason, count) in &counts.left_out {
        print_note!("left out: {count} {reason}");
    }
    if counts.rows == 0 {
        return Err(Failure::Usage(format!("--from {}: no sample is suitable", settings.from.display())));
    }
    if counts.unmasked > 0 {
        print_note!("{} keep their names, because others could change what they do", counts.unmasked);
    }

    publish(file, out)?;
    print(&format!("wrote {} episodes to {}\n", counts.rows, out.display()))
}

/// Creates a file beside the output. It gets the usual permissions, which the umask limits.
fn create_temporary_file(out: &Path) -> Result<NamedTempFile, Failure> {
    let folder = out.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."));
    let file = tempfile::Builder::new().permissions(PermissionsExt::from_mode(0o666)).tempfile_in(folder);
    file.map_err(|error| unwritable(out, &error))
}

/// Gives the file the name of the output, but never replaces another file. An existing file with the same content is
/// no error, because a training script runs this command repeatedly, and on several GPUs at once.
fn publish(file: NamedTempFile, out: &Path) -> Result<(), Failure> {
    let Err(failed) = file.persist_noclobber(out) else { return Ok(()) };

    let existing_hash = hash_of(out).map_err(|_| unwritable(out, &failed.error))?;
    if existing_hash != hash_of(failed.file.path())? {
        let remedy = "delete it, or choose another name";
        return Err(Failure::Usage(format!("{} exists with other content; {remedy}", out.display())));
    }
    Ok(())
}

fn unwritable(out: &Path, error: &io::Error) -> Failure {
    Failure::Usage(format!("{}: {error}", out.display()))
}

fn hash_of(path: &Path) -> io::Result<blake3::Hash> {
    Ok(blake3::Hasher::new().update_reader(File::open(path)?)?.finalize())
}
