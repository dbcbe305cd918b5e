//! Lists the tables that the arguments of `--decontaminate` stand for.

use std::path::{Path, PathBuf};

use remote::{Named, hub::Commits};
use runtime::{error::Failure, output_folder::SampleFiles};

use crate::{Input, listing::input::InputKind};

/// Lists the tables that the arguments name. A folder stands for the tables in it.
pub(crate) fn tables_of(arguments: &[PathBuf], commits: &Commits) -> Result<Vec<Input>, Failure> {
    let mut tables = Vec::new();
    for argument in arguments {
        match argument.to_str().filter(|text| remote::is_url(text)) {
            Some(url) => tables.extend(tables_at_url(url, commits)?),
            None => tables.extend(local_tables(argument)?),
        }
    }
    Ok(tables)
}

fn tables_at_url(url: &str, commits: &Commits) -> Result<Vec<Input>, Failure> {
    let found = remote::find(url, commits)?;
    let mut objects = found.objects;
    objects.extend(found.subfolders.into_iter().flat_map(|subfolder| subfolder.objects));

    let mut tables = Vec::new();
    for object in objects {
        let kind = InputKind::of_name(&object.key);
        let path_in_folder = &object.key[found.folder.len()..];
        let may_hold_tasks = SampleFiles::may_hold_samples(path_in_folder) && !path_in_folder.ends_with(".md");
        let counts_as_table = matches!(kind, InputKind::Rows | InputKind::Data) || found.named == Named::Pattern;

        // A file that the URL names directly is always read, whatever its name is.
        if found.named == Named::File || (counts_as_table && may_hold_tasks) {
            let path = object.url.clone().into();
            let name = object.key.clone();
            tables.push(Input { path, name, kind, object: Some(object), version: None, origin: None });
        } else if may_hold_tasks {
            runtime::print_note!(
                "--decontaminate: {} does not have the name of a table, so it is not read",
                object.url
            );
        }
    }

    if tables.is_empty() {
        return Err(Failure::Unavailable(format!("--decontaminate {url}: it has no table")));
    }
    Ok(tables)
}

fn local_tables(argument: &Path) -> Result<Vec<Input>, Failure> {
    let paths = if argument.is_dir() {
        SampleFiles::find(argument)?.files.into_iter().map(|file| file.path).collect()
    } else {
        vec![argument.to_owned()]
    };

    let mut tables = Vec::new();
    for path in paths {
        let unavailable = |error| Failure::Unavailable(format!("--decontaminate {}: {error}", path.display()));
        let is_stdin = path.as_os_str() == "-";
        let metadata = if is_stdin { None } else { Some(path.metadata().map_err(unavailable)?) };
        tables.push(Input::local(path, String::new(), metadata.as_ref()));
    }
    Ok(tables)
}
