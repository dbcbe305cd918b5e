//! Temporary folders for samples.

use std::{fs::Permissions, io, os::unix::fs::PermissionsExt as _};

use tempfile::{Builder, TempDir};

/// Makes a folder that other users of the machine cannot read.
pub(crate) fn private() -> io::Result<TempDir> {
    Builder::new().prefix("case2code-").permissions(Permissions::from_mode(0o700)).tempdir()
}
