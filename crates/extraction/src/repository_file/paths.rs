//! Finds the file of a repository that an import means, as Python would.

use python::Import;

use super::LoadFile;

/// Resolves an import to the path of a file. `importer` is the path of the file that contains the import.
pub(crate) fn find_file<E>(import: &Import, importer: &str, load: &LoadFile<E>) -> Result<Option<String>, E> {
    let Some(module) = &import.module else { return Ok(None) };
    find_module(import, module, importer, load)
}

/// Returns the files of the project that an import names. `from a import b` names `a`, and may name `a.b`.
pub(super) fn files_that_run<E>(import: &Import, importer: &str, load: &LoadFile<E>) -> Result<Vec<String>, E> {
    let mut files = Vec::from_iter(find_file(import, importer, load)?);
    let is_plain_file = files.iter().any(|file| !file.ends_with("__init__.py"));

    if import.name != "*" && !is_plain_file {
        let parts = [import.module.as_deref().unwrap_or_default(), &import.name];
        files.extend(find_module(import, parts.join(".").trim_start_matches('.'), importer, load)?);
    }
    Ok(files)
}

fn find_module<E>(import: &Import, module: &str, importer: &str, load: &LoadFile<E>) -> Result<Option<String>, E> {
    let folders: Vec<&str> = importer.split_inclusive('/').filter(|part| part.ends_with('/')).collect();

    // A relative import starts at one folder: the importer's own, or a parent of it for each further dot. An
    // absolute import may start at any folder above the importer, and the nearest is tried first.
    let is_relative = import.level > 0;
    let depths = if is_relative {
        let Some(depth) = folders.len().checked_sub(import.level - 1) else { return Ok(None) };
        depth..=depth
    } else {
        0..=folders.len()
    };

    for depth in depths.rev() {
        let folder = folders[..depth].concat();
        for file in possible_files(&folder, module) {
            if load(&file)?.is_none() {
                continue;
            }
            // An absolute import cannot start at a folder that is a package itself.
            if is_relative || load(&format!("{folder}__init__.py"))?.is_none() {
                return Ok(Some(file));
            }
        }
    }
    Ok(None)
}

/// Returns the paths that a module below `folder` can have: as a package, and as a single file.
fn possible_files(folder: &str, module: &str) -> [String; 2] {
    let stem = format!("{folder}{}", module.replace('.', "/"));
    // `module` is empty for `from . import name`. Then `stem` is the folder, which needs no further slash.
    let separator = if stem.is_empty() || stem.ends_with('/') { "" } else { "/" };
    [format!("{stem}{separator}__init__.py"), format!("{stem}.py")]
}
