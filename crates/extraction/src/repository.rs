//! Follows imports between the files of a repository. A function that calls a helper from another file can then carry
//! the helper along in its context.

use std::{
    collections::{BTreeSet, VecDeque},
    sync::Arc,
};

use foldhash::{HashMap, HashSet};
use python::{Module, imports::Import, stdlib};

use super::{
    Definition,
    copied_code::CopiedCode,
    optional_annotations::Annotations,
    repository_file::{BoundName, CopyableDefinition, LoadFile, MAX_LINES, RepositoryFile, paths::find_file},
};

/// The search gives up when it has seen more names than this. That limits the length of a chain of imports.
const MAX_NAMES: usize = 300;

/// Says which name keeps a function from being copied, and why.
pub struct Obstacle(pub String);

impl Obstacle {
    fn of(name: &str, predicate: &str) -> Self {
        Self(format!("`{name}` {predicate}"))
    }
}

/// Finds the context of a function that needs code from other files of its repository. `path` is the path of this
/// module. The context is `None` if the function needs no other file.
///
/// # Errors
/// `load` fails.
pub fn context_from_repository<E>(
    module: &Module,
    definition: &Definition,
    path: &str,
    load: &LoadFile<E>,
) -> Result<Result<Option<String>, Obstacle>, E> {
    let reads = module.statement(definition.index).facts().global_reads();
    let reads = reads.filter(|name| *name != definition.name).map(str::to_owned).collect();
    let search = ContextSearch {
        path,
        function: &definition.name,
        own_names: std::slice::from_ref(&definition.name),
        code: &definition.code,
        annotations: None,
    };

    Ok(search
        .follow(reads, load)?
        .and_then(|copied| if copied.needs_other_files() { search.joined(&copied).map(Some) } else { Ok(None) }))
}

/// A search for what a function needs from its own file, and from the other files of its repository.
pub struct ContextSearch<'s> {
    /// The path of the function's file.
    pub path: &'s str,
    /// The name of the function.
    pub function: &'s str,
    /// All names that `code` defines.
    pub own_names: &'s [String],
    /// The source of the function, with the helpers that it has already.
    pub code: &'s str,
    /// Which annotations to copy. With `None`, statements are copied as they are, and a name that is imported twice
    /// counts as not found.
    pub annotations: Option<Annotations>,
}

impl ContextSearch<'_> {
    /// Returns the statements that define the names in `reads`.
    ///
    /// # Errors
    /// `load` fails.
    pub fn context<E>(&self, reads: &BTreeSet<&str>, load: &LoadFile<E>) -> Result<Result<String, Obstacle>, E> {
        let reads = reads.iter().map(ToString::to_string).collect();
        Ok(self.follow(reads, load)?.and_then(|copied| self.joined(&copied)))
    }

    fn joined(&self, copied: &CopiedCode) -> Result<String, Obstacle> {
        copied.context_in(self.path, self.code).ok_or_else(|| Obstacle("their files import each other".to_owned()))
    }

    /// Follows the names to their definitions, and then follows the names that those definitions read.
    fn follow<E>(&self, reads: BTreeSet<String>, load: &LoadFile<E>) -> Result<Result<CopiedCode, Obstacle>, E> {
        let mut walk = NameWalk::new(self, reads);
        loop {
            // Imports are followed last, because reading another file takes long and the search often fails before.
            let outcome = if let Some(name) = walk.pending_names.pop_front() {
                match load(&name.path)? {
                    Some(file) => walk.follow_name(name, &file),
                    None => Err(Obstacle::of(&name.name, "is in a file that cannot be read")),
                }
            } else if let Some((importer, import)) = walk.pending_imports.pop() {
                match find_file(&import, &importer, load)? {
                    Some(imported_path) => walk.follow_import(importer, import, imported_path),
                    None => Err(Obstacle::of(
                        &import.full_name(),
                        "is neither an allowed import nor in a file of the project with the same licence",
                    )),
                }
            } else {
                break;
            };
            if let Err(obstacle) = outcome {
                return Ok(Err(obstacle));
            }
        }
        Ok(Ok(walk.copied))
    }
}

/// A top-level name of one file of the repository.
#[derive(Clone, PartialEq, Eq, Hash)]
struct NameInFile {
    path: String,
    name: String,
}

/// The state of a running [`ContextSearch`].
struct NameWalk {
    annotations: Option<Annotations>,
    /// The names whose definitions are still to be looked up.
    pending_names: VecDeque<NameInFile>,
    /// The imports from other files that are still to be followed, each with the path of the importing file.
    pending_imports: Vec<(String, Import)>,
    /// All names that were ever pending, and the function itself, which is not part of its context.
    seen: HashSet<NameInFile>,
    /// For each name in the context, the path of its file or the text of its import. All code ends up in one program,
    /// so a name must have only one origin.
    origins: HashMap<String, String>,
    copied: CopiedCode,
    copied_lines: usize,
}

impl NameWalk {
    fn new(search: &ContextSearch, reads: BTreeSet<String>) -> Self {
        let in_own_file = |name: String| NameInFile { path: search.path.to_owned(), name };
        let pending_names: VecDeque<NameInFile> = reads.into_iter().map(in_own_file).collect();
        let function = in_own_file(search.function.to_owned());

        Self {
            annotations: search.annotations,
            seen: pending_names.iter().cloned().chain([function]).collect(),
            pending_names,
            pending_imports: Vec::new(),
            origins: search.own_names.iter().map(|name| (name.clone(), search.path.to_owned())).collect(),
            copied: CopiedCode::default(),
            copied_lines: 0,
        }
    }

    /// Copies what defines a name in its `file`, and queues what that code needs.
    fn follow_name(&mut self, needed: NameInFile, file: &RepositoryFile) -> Result<(), Obstacle> {
        let NameInFile { path, name } = needed;
        if file.postpones_annotations {
            self.copied.add_import("from __future__ ".to_owned(), "annotations".to_owned());
        }

        match file.meaning(&name, self.annotations) {
            None if stdlib::is_builtin(&name) => self.set_origin(name, "builtins".to_owned())?,
            None => return Err(Obstacle::of(&name, "is no function, class or value of its file")),
            Some(BoundName::Unusable(why)) => return Err(Obstacle::of(&name, why)),
            Some(BoundName::Definition(definition)) => {
                self.copy_definition(&path, &name, definition)?;
                self.set_origin(name, path)?;
            }
            Some(BoundName::Import { import, .. }) if import.is_allowed => {
                let (from_clause, imported) = import_text(import, &name);
                let origin = format!("{from_clause}{imported}");
                self.copied.add_import(from_clause, imported);
                self.set_origin(name, origin)?;
            }
            // Copied code can replace `from module import name`, but not the import of a whole module.
            Some(BoundName::Import { import: Import { module: None, .. }, .. }) => {
                return Err(Obstacle::of(&name, "is a module of the project, or its import statement is not allowed"));
            }
            Some(BoundName::Import { index, import }) => {
                self.pending_imports.push((path.clone(), import.clone()));
                if name != import.name {
                    // `from module import a as b` becomes `b = a`.
                    self.copied.add_statement(path.clone(), *index, format!("{name} = {}\n", import.name).into());
                    self.set_origin(name, path)?;
                }
            }
        }

        if self.seen.len() > MAX_NAMES {
            Err(Obstacle(format!("they need over {MAX_NAMES} other names")))
        } else {
            Ok(())
        }
    }

    fn copy_definition(&mut self, path: &str, name: &str, definition: &CopyableDefinition) -> Result<(), Obstacle> {
        self.copied_lines += definition.lines;
        if self.copied_lines > MAX_LINES {
            return Err(Obstacle::of(name, &format!("makes the copied code longer than {MAX_LINES} lines")));
        }

        let reads = definition.reads().ok_or_else(|| Obstacle::of(name, "contains an import"))?;
        self.copied.add_statement(path.to_owned(), definition.index, Arc::clone(&definition.source));
        for name in reads {
            self.queue(NameInFile { path: path.to_owned(), name: name.clone() });
        }
        Ok(())
    }

    /// Continues the search in the file `imported_path`, from which the file `importer` imports a name.
    fn follow_import(&mut self, importer: String, import: Import, imported_path: String) -> Result<(), Obstacle> {
        // The search gives up if another file defines a name that is also a builtin. All code ends up in one program,
        // where the copy would hide the builtin.
        if stdlib::is_builtin(&import.name) {
            return Err(Obstacle::of(&import.name, "comes from another file, and has the name of a builtin"));
        }

        self.copied.add_file_import(importer, imported_path.clone());
        self.queue(NameInFile { path: imported_path, name: import.name });
        Ok(())
    }

    fn queue(&mut self, name: NameInFile) {
        let is_new = self.seen.insert(name.clone());
        if is_new {
            self.pending_names.push_back(name);
        }
    }

    /// Notes where a name comes from. Fails if the name already has another origin.
    fn set_origin(&mut self, name: String, origin: String) -> Result<(), Obstacle> {
        let first_origin = self.origins.entry(name.clone()).or_insert_with(|| origin.clone());
        if *first_origin == origin { Ok(()) } else { Err(Obstacle::of(&name, "has different meanings in two files")) }
    }
}

/// Returns the text before and after the word `import`, for a statement that binds `name`.
fn import_text(import: &Import, name: &str) -> (String, String) {
    let from_clause = import.module.as_ref().map(|module| format!("from {module} ")).unwrap_or_default();
    let imported = if import.is_renamed { format!("{} as {name}", import.name) } else { import.name.clone() };
    (from_clause, imported)
}
