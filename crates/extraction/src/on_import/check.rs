//! Checks that a copied program has the values, builtins and libraries that its function has in the project.
//!
//! Files are not linked name by name. If one file changes an imported `RATES`, the `RATES` of each imported file counts
//! as changed. That also covers a name which a package passes on.

use std::sync::Arc;

use foldhash::{HashMap, HashSet};
use python::{
    AllowedImports, Import, Module, imports_of, star_imports::NUMERICAL_BUILTINS, statement::is_import, syntax::Nodes,
    with_module,
};
use records::reason::Reason;

use super::{
    changes::ImportedChange,
    heap::ChangeKind,
    library::{self, package_of},
    mutability::Mutability,
    scope::GlobalScope,
};
use crate::{LoadFile, RepositoryFile};

/// No more files are followed for one module. Otherwise a package of any size would be read again for each of its modules.
const MAX_FILES: usize = 1_000;

/// The files that run when one module is imported: the module, its packages, and the files that any of them import.
pub struct ImportedFiles {
    /// The module itself comes first.
    files: Vec<ImportedFile>,
    /// How many lines at the start of the module are not in its file.
    header_lines: u32,
}

struct ImportedFile {
    path: String,
    names: Arc<RepositoryFile>,
    /// Whether another of the files imports this one, and so may call its functions.
    is_imported: bool,
    /// Its imports with `*`, each with the index of the imported file if the project has it.
    star_imports: Vec<(Import, Option<usize>)>,
}

/// What a program takes from outside its function.
#[derive(Default)]
struct ProgramNeeds {
    definitions: Vec<(String, Mutability)>,
    builtins: Vec<String>,
    /// The full names of the library members that it uses, builtins included.
    members: Vec<String>,
}

impl ImportedFiles {
    /// Follows the imports of the module `names`, which is at `path`.
    ///
    /// # Errors
    /// `load` fails.
    pub fn of<E>(path: &str, names: Arc<RepositoryFile>, header_lines: u32, load: &LoadFile<E>) -> Result<Self, E> {
        let mut files = vec![ImportedFile::new(path, names)];
        let mut indices = HashMap::from_iter([(path.to_owned(), 0)]);

        let mut next = 0;
        while let Some(importer) = files.get(next) {
            let names = Arc::clone(&importer.names);
            for (imported_path, import_index) in names.imported_paths(&importer.path.clone(), load)? {
                let import = import_index.map(|index| &names.on_import.imports[index]);
                let mut index = indices.get(imported_path).copied();
                if files.len() > MAX_FILES {
                    return Ok(Self { files, header_lines });
                }
                if index.is_none()
                    && let Some(imported) = load(imported_path)?
                {
                    index = Some(files.len());
                    indices.insert(imported_path.clone(), files.len());
                    files.push(ImportedFile::new(imported_path, imported));
                }

                if let Some(index) = index.filter(|index| *index != next && import.is_some()) {
                    files[index].is_imported = true;
                }
                if let Some(import) = import.filter(|import| import.name == "*") {
                    files[next].star_imports.push((import.clone(), index));
                }
            }
            next += 1;
        }
        Ok(Self { files, header_lines })
    }

    /// Says why a program, which was copied from these files, may behave in another way than its original.
    pub fn doubt_about(&self, program: &str) -> Option<(Reason, String)> {
        let needs = with_module(program, ProgramNeeds::of).ok()?;

        if let Some(problem) = self.replaced_builtin(&needs) {
            return Some((Reason::UndefinedGlobal, problem));
        }
        if self.files.len() > MAX_FILES
            && let Some((name, _)) = needs.definitions.iter().rev().nth(1)
        {
            return Some((
                Reason::ChangedGlobal,
                format!("over {MAX_FILES} files run on import, and may change `{name}`"),
            ));
        }

        let mut changed_values = needs.definitions.iter().filter_map(|(name, it)| self.changed_value(name, *it));
        let problem = changed_values.next().or_else(|| self.changed_library(&needs.members))?;
        Some((Reason::ChangedGlobal, problem))
    }

    /// Returns the indices of the files from which a definition may have been copied.
    fn homes_of(&self, name: &str) -> Vec<usize> {
        if self.files[0].names.defines(name) {
            return vec![0];
        }
        // The name of an extracted method or class constant is bound in no file.
        let others = (1..self.files.len()).filter(|index| self.files[*index].names.defines(name));
        others.filter(|index| self.files[*index].is_imported).collect()
    }

    fn changed_value(&self, name: &str, mutability: Mutability) -> Option<String> {
        let is_container = matches!(mutability, Mutability::Data(1..));
        let on_import = |file, line| Some(format!("{} may change `{name}` on import", self.place(file, line)));
        let when_called =
            |file, line| Some(format!("{} may change `{name}`, and may run on import", self.place(file, line)));

        for home in self.homes_of(name) {
            let ImportedFile { names, is_imported, .. } = &self.files[home];
            let own = &names.on_import;
            let unnamed_change = own.writes_any_name.or(own.reads_any_name.filter(|_| is_container));
            if let Some(line) = own.own_names.get(name).map(|change| change.line).or(unnamed_change) {
                return on_import(home, line);
            }
            if !is_imported {
                continue;
            }

            if (is_container || mutability == Mutability::Class)
                && let Some(change) = names.in_all_functions().own_names.get(name)
                && self.counts_in_function(home, change.kind)
            {
                return when_called(home, change.line);
            }

            let module = self.files[home].module_name();
            let concerns = |change: &&ImportedChange| change.concerns_value(module, name, mutability);
            for (index, file) in self.files.iter().enumerate().filter(|(index, _)| *index != home) {
                if let Some(change) = file.names.on_import.imported.iter().find(concerns) {
                    return on_import(index, change.line);
                }
                if file.is_imported
                    && matches!(mutability, Mutability::Data(_))
                    && file.names.mentions(name)
                    && let Some(change) = file.names.in_all_functions().imported.iter().find(concerns)
                    && self.counts_in_function(index, change.kind)
                {
                    return when_called(index, change.line);
                }
            }
        }
        None
    }

    /// Whether a change in a function of an imported file counts. A write does, because any chain of calls may lead there.
    /// Passing a value to unknown code is common, and counts only if another file uses the file's code on import.
    fn counts_in_function(&self, file: usize, kind: ChangeKind) -> bool {
        let others = self.files.iter().enumerate().filter(|(index, _)| *index != file);
        let mut used =
            others.flat_map(|(_, other)| &other.names.on_import.imported).flat_map(|it| it.path.split('.').skip(1));
        kind != ChangeKind::Touched || used.any(|name| self.files[file].names.defines(name))
    }

    fn changed_library(&self, members: &[String]) -> Option<String> {
        let packages: HashSet<&str> = members.iter().map(|member| package_of(member)).collect();
        let with_settings = Vec::from_iter(packages.into_iter().filter(|it| library::is_standard_with_settings(it)));

        for (index, file) in self.files.iter().enumerate() {
            // Another file may call a function that makes a setting.
            let may_make_setting = file.is_imported && with_settings.iter().any(|it| file.names.mentions(it));
            let in_functions = if may_make_setting { &file.names.in_all_functions().imported[..] } else { &[] };
            let settings = in_functions.iter().filter(|change| with_settings.contains(&package_of(&change.path)));

            for change in file.names.on_import.imported.iter().chain(settings) {
                if members.iter().any(|member| change.concerns_member(member)) {
                    return Some(format!("{} may change `{}` on import", self.place(index, change.line), change.path));
                }
            }
        }
        None
    }

    fn replaced_builtin(&self, needs: &ProgramNeeds) -> Option<String> {
        if needs.builtins.iter().any(|name| name == "globals") {
            return Some("reads `globals()`, which has other names in a copy".to_owned());
        }

        let homes = needs.definitions.iter().flat_map(|(name, _)| self.homes_of(name));
        let mut pending = Vec::from_iter(homes.chain([0]));
        let mut seen = HashSet::default();
        while let Some(importer) = pending.pop() {
            if !seen.insert(importer) {
                continue;
            }

            for (import, imported) in &self.files[importer].star_imports {
                let module = import.module.as_deref().unwrap_or_default();
                let may_bring = |name: &&String| match imported {
                    Some(index) => self.files[*index].names.binds(name),
                    // Nothing is known about this module. Hardly any replaces other builtins than these.
                    None => {
                        !library::is_standard_module(package_of(module)) && NUMERICAL_BUILTINS.contains(&name.as_str())
                    }
                };
                if let Some(name) = needs.builtins.iter().find(may_bring) {
                    return Some(format!("reads {name}: `from {module} import *` may replace it"));
                }
                pending.extend(imported);
            }
        }
        None
    }

    /// Describes a line. The folder is left out, because it depends on the machine.
    fn place(&self, file: usize, line: u32) -> String {
        match file {
            0 => format!("line {}", line.saturating_sub(self.header_lines)),
            _ => format!("line {line} of {}", self.files[file].path.rsplit('/').next().unwrap_or_default()),
        }
    }
}

impl ImportedFile {
    fn new(path: &str, names: Arc<RepositoryFile>) -> Self {
        Self { path: path.to_owned(), names, is_imported: false, star_imports: Vec::new() }
    }

    /// The last part of the name under which the file is imported.
    fn module_name(&self) -> &str {
        let stem = self.path.trim_end_matches(".py").trim_end_matches("/__init__");
        stem.rsplit('/').next().unwrap_or_default()
    }
}

impl ImportedChange {
    /// Whether this may be a change of the value `name` in the project's `module`.
    fn concerns_value(&self, module: &str, name: &str, mutability: Mutability) -> bool {
        // `setattr(tables, name, value)` may replace any value of `tables`.
        if self.path.rsplit('.').next() == Some(module) && self.kind == ChangeKind::Written {
            return self.depth == 0 || mutability.can_be_written(self.depth - 1);
        }

        let Some((_, members)) = self.path.split_once('.') else { return false };
        let Some(further_parts) = members.rsplit('.').position(|part| part == name) else { return false };
        let depth = self.depth.saturating_add(u8::try_from(further_parts).unwrap_or(u8::MAX));
        match self.kind {
            ChangeKind::Replaced => depth == 0 || mutability.can_be_written(depth - 1),
            ChangeKind::Written => mutability.can_be_written(depth),
            // A class counts as touched by each call of it or of its methods, and is judged by these.
            ChangeKind::Touched => mutability != Mutability::Class && mutability.can_be_touched(depth),
            ChangeKind::Configured => false,
        }
    }

    /// Whether this change may affect a library's member, such as `decimal.Decimal`.
    fn concerns_member(&self, member: &str) -> bool {
        let is_within =
            |outer: &str| member.strip_prefix(outer).is_some_and(|rest| rest.is_empty() || rest.starts_with('.'));
        let package = package_of(&self.path);

        match self.kind {
            ChangeKind::Touched => false,
            _ if package == "locale" => matches!(package_of(member), "calendar" | "datetime" | "time"),
            ChangeKind::Configured => is_within(&self.path),
            _ if library::has_independent_members(package) => is_within(&self.path),
            _ => is_within(package),
        }
    }
}

impl ProgramNeeds {
    fn of(module: &Module) -> Self {
        let all_imports = AllowedImports::all();
        let bindings = crate::Bindings::of(module, &all_imports);
        let globals = GlobalScope::of(module);

        let mut needs = Self::default();
        for (index, statement) in module.statements.iter().enumerate().filter(|(_, it)| !is_import(it.node)) {
            for name in statement.bound_names(module.source) {
                let mutability = globals.mutability.get(name).copied().unwrap_or(Mutability::UNKNOWN);
                needs.definitions.push((name.to_owned(), mutability));
            }

            let builtins = statement.facts().builtins.iter().filter(|name| !module.binds(name));
            needs.builtins.extend(builtins.map(ToString::to_string));

            let nested = Nodes::of([statement.node]).statements;
            let inner_imports = nested.into_iter().flat_map(|node| imports_of(node, &all_imports));
            needs.members.extend(inner_imports.map(|(_, import)| import.full_name()));
            needs.members.extend(bindings.imported_names(index).iter().map(|name| name.full_name.clone()));
        }
        needs.members.extend(needs.builtins.iter().map(|name| ["builtins.", name].concat()));
        needs
    }
}
