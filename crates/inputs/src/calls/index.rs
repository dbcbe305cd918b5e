//! Follows imports from each call to the function that it means.

use std::{collections::BTreeMap, iter::successors};

use foldhash::{HashMap, HashSet};
use records::{Function, KnownCall, Origin};

use super::{
    scan::{Call, FileCalls, Signature, module_of, parent},
    select::{BoundCall, CalledFunction, ModuleCalls},
    value::{GlobalName, Value},
};

/// Steps to resolve one name. Imports may be circular.
const MAX_STEPS: usize = 100;

/// The calls in some files, by the function that is called.
#[derive(Debug)]
pub struct CallIndex {
    modules: HashMap<String, ModuleCalls>,
}

impl CallIndex {
    /// Resolves the calls. They keep the order of the files.
    pub fn new(files: Vec<FileCalls>) -> Self {
        let resolver = Resolver {
            files: files.iter().map(|file| (&*file.module, file)).collect(),
            paths: files.iter().flat_map(|file| successors(Some(&*file.module), |path| parent(path))).collect(),
        };
        let mut calls = HashMap::<(String, String), Vec<BoundCall>>::default();
        for file in &files {
            for (callee, call) in file.calls.iter().filter_map(|call| resolver.bound(file, call)) {
                calls.entry(callee).or_default().push(call);
            }
        }
        let mut modules = HashMap::default();
        for file in files {
            let mut functions = BTreeMap::new();
            for (name, signature) in file.functions {
                let mut calls = calls.remove(&(file.module.clone(), name.clone())).unwrap_or_default();
                calls.sort_by_key(|call| call.origin);
                functions.insert(name, CalledFunction { signature, calls });
            }
            modules.insert(file.module, ModuleCalls::new(functions));
        }
        Self { modules }
    }

    /// The value of [`Function::calls`] for the function whose `def` is at this line of the file.
    pub fn calls_of(&self, function: &Function, path: &str, line: u32) -> Vec<KnownCall> {
        self.modules.get(&module_of(path)).and_then(|module| module.select(function, line)).unwrap_or_default()
    }
}

struct Resolver<'a> {
    files: HashMap<&'a str, &'a FileCalls>,
    /// All modules and their folders.
    paths: HashSet<&'a str>,
}

/// A file, and a dotted name that it defines.
type Target<'a> = (&'a FileCalls, String);

impl<'a> Resolver<'a> {
    /// The module and name of the callee, and the call with named arguments. `None` if they do not fit.
    fn bound(&self, file: &'a FileCalls, call: &Call) -> Option<((String, String), BoundCall)> {
        let resolve = |name: &GlobalName| self.resolve(file, &name.module, &name.attributes, &mut { MAX_STEPS });
        let is_doctest = call.origin == Origin::Doctest;
        let (home, name) = resolve(&call.callee).or_else(|| {
            // A function's own docstring may call it through a package that is not in the input.
            let is_own = is_doctest && call.caller.rsplit('.').next()? == call.callee.attributes.last()?;
            is_own.then(|| (file, call.caller.clone()))
        })?;
        let Signature { parameters, max_positional, .. } = home.functions.get(&name)?;
        let is_local = home.module == file.module;
        if call.arguments.positional.len() > *max_positional || is_local && !is_doctest && call.caller == name {
            return None;
        }
        let mut arguments: Vec<_> = call.arguments.positional.iter().cloned().map(Some).collect();
        arguments.resize(parameters.len(), None);
        for (keyword, value) in &call.arguments.keywords {
            if arguments[parameters.iter().position(|(name, _)| name == keyword)?].replace(value.clone()).is_some() {
                return None;
            }
        }
        for value in arguments.iter_mut().flatten() {
            if let Value::Global(global) = value {
                let own = resolve(global).filter(|(file, _)| file.module == home.module);
                *value = own.map_or(Value::Unknown, |(_, name)| Value::Global(GlobalName::of_module("").child(&name)));
            }
        }
        let bound = BoundCall { origin: call.origin, caller: is_local.then(|| call.caller.clone()), arguments };
        Some(((home.module.clone(), name), bound))
    }

    /// Searches for an imported module in the folders above the importing file that are no packages.
    fn locate(&self, from: &FileCalls, module: &str) -> Option<&'a str> {
        if module.is_empty() || module.starts_with('/') {
            return self.paths.get(module).copied();
        }
        let roots = successors(Some(&*from.folder), |folder| parent(folder));
        let roots = roots.filter(|root| self.files.get(root).is_none_or(|file| file.folder != *root));
        let paths = roots.flat_map(|root| ["/", "/src/", "/lib/"].map(|layout| [root, layout, module].concat()));
        // As in Python, a folder without `__init__.py` comes last.
        paths.filter_map(|path| self.paths.get(&*path).copied()).min_by_key(|path| !self.files.contains_key(path))
    }

    fn resolve(&self, from: &FileCalls, module: &str, names: &[String], steps: &mut usize) -> Option<Target<'a>> {
        *steps = steps.checked_sub(1)?;
        let (module, (first, rest)) = (self.locate(from, module)?, names.split_first()?);
        let file = self.files.get(module).copied();
        if !rest.is_empty()
            && let Some(found) = self.resolve(from, &format!("{module}/{first}"), rest, steps)
        {
            return Some(found);
        }
        let file = file?;
        match file.globals.get(first) {
            Some(Some(alias)) => self.resolve(file, &alias.module, &[&alias.attributes[..], rest].concat(), steps),
            Some(None) => Some((file, names.join("."))),
            None => file.star_imports.iter().rev().find_map(|module| self.resolve(file, module, names, steps)),
        }
    }
}
