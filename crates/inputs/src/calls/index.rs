//! Follows imports from each call to the function that it means.

use std::{collections::BTreeMap, iter::successors, sync::Arc};

use basics::parallel;
use foldhash::{HashMap, HashSet};
use records::{Function, KnownCall, Origin};
use ruff_python_ast::name::Name;

use super::{
    scan::{Call, FileCalls, Signature, module_of, parent},
    select::{BoundCall, CalledFunction, ModuleCalls},
    value::{GlobalName, Value, joined},
};

/// Steps to resolve one name. Imports may be circular.
const MAX_STEPS: usize = 100;

/// The calls in some files, by the function that is called.
#[derive(Debug)]
pub struct CallIndex {
    modules: HashMap<String, ModuleCalls>,
}

impl CallIndex {
    /// Resolves the calls, on this number of threads. They keep the order of the files.
    pub fn new(mut files: Vec<FileCalls>, threads: usize) -> Self {
        let unbound: Vec<Vec<Call>> = files.iter_mut().map(|file| std::mem::take(&mut file.calls)).collect();
        let project = Project {
            files: files.iter().map(|file| (&*file.module, file)).collect(),
            paths: files.iter().flat_map(|file| successors(Some(&*file.module), |path| parent(path))).collect(),
        };
        // A short password may be an ordinary word in another file.
        let secrets = files.iter().flat_map(|file| &file.secrets).filter(|secret| secret.len() >= 8);
        let secrets: HashSet<&str> = secrets.map(String::as_str).collect();
        let is_clean = |call: &BoundCall| {
            !call.arguments.iter().flatten().chain([&call.expected]).any(|value| value.has_word_of(&secrets))
        };
        let bind = |(file, calls): (_, Vec<Call>)| {
            let mut resolver = Resolver { project: &project, located: HashMap::default() };
            let bound = calls.into_iter().filter_map(|call| resolver.bound(file, call));
            bound.filter(|(_, call)| secrets.is_empty() || is_clean(call)).collect::<Vec<_>>()
        };
        let mut by_module = HashMap::<&str, HashMap<Name, Vec<BoundCall>>>::default();
        for ((file, name), call) in parallel::map(threads, files.iter().zip(unbound), bind).into_iter().flatten() {
            by_module.entry(&file.module).or_default().entry(name).or_default().push(call);
        }
        // Of two files for one module, the last one counts.
        let calls: Vec<_> = files.iter().rev().map(|it| by_module.remove(&*it.module).unwrap_or_default()).collect();
        let mut modules = HashMap::default();
        for (file, mut calls) in files.into_iter().zip(calls.into_iter().rev()) {
            let mut functions = BTreeMap::new();
            for (name, signature) in file.functions {
                let mut calls = calls.remove(name.as_str()).unwrap_or_default();
                calls.sort_by_key(|call| call.origin);
                functions.insert(name, CalledFunction { signature, calls });
            }
            modules.insert(file.module, ModuleCalls::new(functions));
        }
        Self { modules }
    }

    /// The strings that are arguments of calls, each after the name of its parameter. They have no order.
    pub fn passed_texts(&self) -> impl Iterator<Item = (&str, &str)> {
        self.modules.values().flat_map(ModuleCalls::passed_texts)
    }

    /// The value of [`Function::calls`] for the function whose `def` is at this line of the file.
    pub fn calls_of(&self, function: &Function, path: &str, line: u32) -> Vec<KnownCall> {
        self.modules.get(&module_of(path)).and_then(|module| module.select(function, line)).unwrap_or_default()
    }
}

struct Project<'a> {
    files: HashMap<&'a str, &'a FileCalls>,
    /// All modules and their folders.
    paths: HashSet<&'a str>,
}

struct Resolver<'p, 'a> {
    project: &'p Project<'a>,
    /// The results of [`Project::locate`], by the importing folder and the imported module.
    located: HashMap<&'a str, HashMap<String, Option<&'a str>>>,
}

/// A file, and a dotted name that it defines.
type Target<'a> = (&'a FileCalls, Name);

impl<'a> Project<'a> {
    /// Searches for an imported module in the folders from this one upwards that are no packages.
    fn locate(&self, folder: &str, module: &str) -> Option<&'a str> {
        let roots = successors(Some(folder), |folder| parent(folder));
        let roots = roots.filter(|root| self.files.get(root).is_none_or(|file| file.folder != *root));
        let paths = roots.flat_map(|root| ["/", "/src/", "/lib/"].map(|layout| [root, layout, module].concat()));
        // As in Python, a folder without `__init__.py` comes last.
        paths.filter_map(|path| self.paths.get(&*path).copied()).min_by_key(|path| !self.files.contains_key(path))
    }
}

impl<'a> Resolver<'_, 'a> {
    /// The callee, and the call with named arguments. `None` if they do not fit.
    fn bound(&mut self, file: &'a FileCalls, mut call: Call) -> Option<(Target<'a>, BoundCall)> {
        let mut resolve = |name: &GlobalName| self.resolve(file, &name.module, &name.attributes, &mut { MAX_STEPS });
        let is_doctest = call.origin == Origin::Doctest;
        let (home, name) = resolve(&call.callee).or_else(|| {
            // A function's own docstring may call it through a package that is not in the input.
            let is_own = is_doctest && call.caller.rsplit('.').next() == call.callee.attributes.rsplit('.').next();
            is_own.then(|| (file, Name::new(&call.caller)))
        })?;
        // The name of a constructor's parameter may reveal a secret.
        let name = if home.functions.contains_key(name.as_str()) { name } else { joined(&name, "__init__") };
        let Signature { parameters, max_positional, is_variadic, .. } = home.functions.get(name.as_str())?;
        let is_local = home.module == file.module;
        let has_further = call.arguments.positional.len() > *max_positional;
        if has_further && !is_variadic || is_local && !is_doctest && *call.caller == *name {
            return None;
        }
        if has_further {
            let further = call.arguments.positional.split_off(*max_positional);
            call.arguments.positional.push(Value::List(further.into()));
        }
        let mut arguments: Vec<_> = call.arguments.positional.into_iter().map(Some).collect();
        arguments.resize(parameters.len(), None);
        for (keyword, value) in call.arguments.keywords {
            if arguments[parameters.iter().position(|(name, _)| keyword == *name)?].replace(value).is_some() {
                return None;
            }
        }
        for value in arguments.iter_mut().flatten() {
            if let Value::Global(global) = value {
                let own = resolve(global).filter(|(file, _)| file.module == home.module);
                *value = own
                    .map_or(Value::Unknown, |(_, name)| Value::Global(GlobalName::new(Arc::<str>::default(), &name)));
            }
        }
        let caller = is_local.then_some(call.caller);
        Some(((home, name), BoundCall { origin: call.origin, caller, arguments, expected: call.expected }))
    }

    fn locate(&mut self, from: &'a FileCalls, module: &str) -> Option<&'a str> {
        if module.is_empty() || module.starts_with('/') {
            return self.project.paths.get(module).copied();
        }
        let located = self.located.entry(&from.folder).or_default();
        if !located.contains_key(module) {
            located.insert(module.to_owned(), self.project.locate(&from.folder, module));
        }
        located[module]
    }

    /// `names` has dots between them.
    fn resolve(&mut self, from: &'a FileCalls, module: &str, names: &str, steps: &mut usize) -> Option<Target<'a>> {
        *steps = steps.checked_sub(1)?;
        let module = self.locate(from, module).filter(|_| !names.is_empty())?;
        let (first, rest) = names.split_once('.').unwrap_or((names, ""));
        if !rest.is_empty()
            && let Some(found) = self.resolve(from, &[module, "/", first].concat(), rest, steps)
        {
            return Some(found);
        }
        let file = *self.project.files.get(module)?;
        match file.globals.get(first) {
            Some(Some(alias)) => self.resolve(file, &alias.module, &joined(&alias.attributes, rest), steps),
            Some(None) => Some((file, Name::new(names))),
            None => file.star_imports.iter().rev().find_map(|module| self.resolve(file, module, names, steps)),
        }
    }
}
