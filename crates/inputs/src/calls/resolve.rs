//! Follows imports from a call to the function that it means, and assigns the arguments to that function's parameters.

use std::{iter::successors, sync::Arc};

use foldhash::{HashMap, HashSet};
use records::Origin;
use ruff_python_ast::name::Name;

use super::{
    file::{CalleeSignature, FileCalls, UnboundCall, parent},
    select::BoundCall,
    value::{GlobalName, StaticArguments, StaticValue, joined},
};

/// The limit for the steps to resolve one name. Imports may be circular.
const MAX_STEPS: usize = 100;

/// All files of a project.
pub(super) struct ProjectModules<'a> {
    by_module: HashMap<&'a str, &'a FileCalls>,
    /// All modules and their folders.
    paths: HashSet<&'a str>,
}

impl<'a> ProjectModules<'a> {
    pub fn new(files: &'a [FileCalls]) -> Self {
        Self {
            by_module: files.iter().map(|file| (&*file.module, file)).collect(),
            paths: files.iter().flat_map(|file| successors(Some(&*file.module), |path| parent(path))).collect(),
        }
    }

    /// Searches for the module of an absolute import. The search starts in the importing `folder` and goes upwards. It
    /// skips the folders that are packages.
    fn search(&self, folder: &str, module: &str) -> Option<&'a str> {
        let is_package = |folder: &str| self.by_module.get(folder).is_some_and(|file| file.folder == folder);
        let roots = successors(Some(folder), |folder| parent(folder)).filter(|folder| !is_package(folder));
        let candidates = roots.flat_map(|root| ["/", "/src/", "/lib/"].map(|layout| [root, layout, module].concat()));
        let existing = candidates.filter_map(|path| self.paths.get(&*path).copied());

        // As in Python, a folder without `__init__.py` is taken only if no real module is found. Such a folder is not
        // in `by_module`, so its key is `true`, which sorts last.
        existing.min_by_key(|path| !self.by_module.contains_key(path))
    }
}

/// A file, and a dotted name that it defines.
pub(super) struct ResolvedName<'a> {
    pub file: &'a FileCalls,
    pub name: Name,
}

pub(super) struct Resolver<'p, 'a> {
    project: &'p ProjectModules<'a>,
    /// The results of [`ProjectModules::search`], by the importing folder and the imported module.
    located: HashMap<&'a str, HashMap<String, Option<&'a str>>>,
}

impl<'p, 'a> Resolver<'p, 'a> {
    pub fn new(project: &'p ProjectModules<'a>) -> Self {
        Self { project, located: HashMap::default() }
    }

    /// Returns the callee of a call in `file`, and the call with one argument for each parameter. Returns `None` if the
    /// callee is unknown, if the arguments do not fit it, or if the function calls itself.
    pub fn bind(&mut self, file: &'a FileCalls, call: UnboundCall) -> Option<(ResolvedName<'a>, BoundCall)> {
        let callee = self.callee_of(file, &call)?;
        let signature = callee.file.functions.get(callee.name.as_str())?;

        let is_in_same_file = callee.file.module == file.module;
        // A doctest has its own function as the caller, but it is no recursion.
        let is_recursive = is_in_same_file && call.origin != Origin::Doctest && *call.caller == *callee.name;
        if is_recursive {
            return None;
        }

        let mut arguments = arguments_by_parameter(call.arguments, signature)?;
        for value in arguments.iter_mut().flatten() {
            if let StaticValue::Global(global) = value {
                *value = self.as_global_of_callee(file, global, callee.file);
            }
        }

        let caller = is_in_same_file.then_some(call.caller);
        let UnboundCall { origin, expected, is_binding, .. } = call;
        Some((callee, BoundCall { origin, caller, arguments, expected, is_binding }))
    }

    fn callee_of(&mut self, file: &'a FileCalls, call: &UnboundCall) -> Option<ResolvedName<'a>> {
        let mut callee = self.resolve_global(file, &call.callee).or_else(|| documented_function(file, call))?;

        // The call of a class counts as a call of its `__init__`. That gives its arguments the names of parameters, and
        // a name such as `password` reveals that the text passed to it is a secret.
        if !callee.file.functions.contains_key(callee.name.as_str()) {
            callee.name = joined(&callee.name, "__init__");
        }
        Some(callee)
    }

    /// Translates a global that the caller passes into the name that this global has in the callee's file. The result
    /// is `Unknown` unless the callee's file defines the global.
    fn as_global_of_callee(
        &mut self,
        caller_file: &'a FileCalls,
        global: &GlobalName,
        callee_file: &FileCalls,
    ) -> StaticValue {
        match self.resolve_global(caller_file, global) {
            Some(resolved) if resolved.file.module == callee_file.module => {
                StaticValue::Global(GlobalName::new(Arc::<str>::default(), &resolved.name))
            }
            _ => StaticValue::Unknown,
        }
    }

    fn resolve_global(&mut self, from: &'a FileCalls, global: &GlobalName) -> Option<ResolvedName<'a>> {
        let mut steps_left = MAX_STEPS;
        self.resolve(from, &global.module, &global.attributes, &mut steps_left)
    }

    /// Finds the definition of `dotted_name` in a module that the file `from` imports.
    fn resolve(
        &mut self,
        from: &'a FileCalls,
        module: &str,
        dotted_name: &str,
        steps_left: &mut usize,
    ) -> Option<ResolvedName<'a>> {
        *steps_left = steps_left.checked_sub(1)?;
        if dotted_name.is_empty() {
            return None;
        }
        let module = self.locate(from, module)?;

        // The first part of the name may be a submodule.
        let (first, rest) = dotted_name.split_once('.').unwrap_or((dotted_name, ""));
        if !rest.is_empty()
            && let Some(in_submodule) = self.resolve(from, &[module, "/", first].concat(), rest, steps_left)
        {
            return Some(in_submodule);
        }

        let file = *self.project.by_module.get(module)?;
        let Some(stands_for) = file.globals.get(first) else {
            // Of several star imports, the last one wins.
            return file
                .star_imports
                .iter()
                .rev()
                .find_map(|module| self.resolve(file, module, dotted_name, steps_left));
        };
        match stands_for {
            Some(target) => self.resolve(file, &target.module, &joined(&target.attributes, rest), steps_left),
            None => Some(ResolvedName { file, name: Name::new(dotted_name) }),
        }
    }

    /// Returns the path of a module that the file `from` imports.
    fn locate(&mut self, from: &'a FileCalls, module: &str) -> Option<&'a str> {
        let is_path = module.is_empty() || module.starts_with('/');
        if is_path {
            return self.project.paths.get(module).copied();
        }

        let located = self.located.entry(&from.folder).or_default();
        if !located.contains_key(module) {
            located.insert(module.to_owned(), self.project.search(&from.folder, module));
        }
        located[module]
    }
}

/// Returns the function in whose docstring the call is, if the callee has the same name. A docstring may call its
/// function through a package that is not among the files.
fn documented_function<'a>(file: &'a FileCalls, call: &UnboundCall) -> Option<ResolvedName<'a>> {
    let has_same_name = call.caller.rsplit('.').next() == call.callee.attributes.rsplit('.').next();
    if call.origin == Origin::Doctest && has_same_name {
        Some(ResolvedName { file, name: Name::new(&call.caller) })
    } else {
        None
    }
}

/// Returns the argument for each parameter, if the call has one. The result is `None` if Python would reject the call
/// because an argument is surplus, has an unknown keyword, or is given twice.
fn arguments_by_parameter(arguments: StaticArguments, signature: &CalleeSignature) -> Option<Vec<Option<StaticValue>>> {
    let StaticArguments { mut positional, keywords } = arguments;
    if positional.len() > signature.max_positional {
        if !signature.is_variadic {
            return None;
        }
        let for_star_args = positional.split_off(signature.max_positional);
        positional.push(StaticValue::List(for_star_args.into()));
    }

    let mut by_parameter: Vec<_> = positional.into_iter().map(Some).collect();
    by_parameter.resize(signature.parameters.len(), None);
    for (keyword, value) in keywords {
        let position = signature.parameters.iter().position(|parameter| keyword == parameter.name)?;
        if by_parameter[position].is_some() {
            return None;
        }
        by_parameter[position] = Some(value);
    }
    Some(by_parameter)
}
