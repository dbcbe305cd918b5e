//! Groups the calls in the files of a project by the function that is called.

use std::collections::BTreeMap;

use basics::parallel;
use foldhash::{HashMap, HashSet};
use records::{Function, KnownCall, Origin};
use ruff_python_ast::name::Name;

use super::{
    file::{FileCalls, UnboundCall, module_of},
    resolve::{ProjectModules, Resolver},
    select::{BoundCall, CalledFunction, ModuleCalls},
};

/// A shorter secret counts only in its own file. A short password may be an ordinary word in another file.
const MIN_SHARED_SECRET_BYTES: usize = 8;

/// The calls of the functions in one module, by the name of the function.
type CallsByCallee = HashMap<Name, Vec<BoundCall>>;

/// The calls in some files, by the function that is called.
#[derive(Debug)]
pub struct CallIndex {
    modules: HashMap<String, ModuleCalls>,
}

impl CallIndex {
    /// Resolves the calls, on this number of threads. They keep the order of the files.
    pub fn new(mut files: Vec<FileCalls>, threads: usize) -> Self {
        let unbound: Vec<Vec<UnboundCall>> = files.iter_mut().map(|file| std::mem::take(&mut file.calls)).collect();
        let mut by_module = bind_calls(&files, unbound, threads);

        // If two files have one module, the last one counts. So the files take their calls from the end of the list.
        let mut calls_of_files: Vec<CallsByCallee> =
            files.iter().rev().map(|file| by_module.remove(&*file.module).unwrap_or_default()).collect();
        calls_of_files.reverse();

        let mut modules = HashMap::default();
        for (file, mut calls_by_callee) in files.into_iter().zip(calls_of_files) {
            let mut functions = BTreeMap::new();
            for (name, signature) in file.functions {
                let mut calls = calls_by_callee.remove(name.as_str()).unwrap_or_default();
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

/// Finds the callee of each call, and groups the calls by the callee's module. `unbound` has the calls of each file.
/// Calls that contain a secret of any file are left out.
fn bind_calls<'f>(
    files: &'f [FileCalls],
    unbound: Vec<Vec<UnboundCall>>,
    threads: usize,
) -> HashMap<&'f str, CallsByCallee> {
    let project = ProjectModules::new(files);
    let all_secrets = files.iter().flat_map(|file| &file.secrets).map(String::as_str);
    let secrets: HashSet<&str> = all_secrets.filter(|secret| secret.len() >= MIN_SHARED_SECRET_BYTES).collect();

    let conftests = Vec::from_iter(files.iter().filter(|file| file.sets_up_folder));

    let bind_file = |(file, mut calls): (&'f FileCalls, Vec<UnboundCall>)| {
        let is_below =
            |conftest: &&FileCalls| file.module.strip_prefix(&conftest.folder).is_some_and(|it| it.starts_with('/'));
        if conftests.iter().any(is_below) {
            calls.iter_mut().filter(|call| call.origin == Origin::Test).for_each(|call| call.is_binding = false);
        }

        let mut resolver = Resolver::new(&project);
        let bound = calls.into_iter().filter_map(|call| resolver.bind(file, call));
        bound.filter(|(_, call)| !has_secret(call, &secrets)).collect::<Vec<_>>()
    };

    let mut by_module = HashMap::<&str, CallsByCallee>::default();
    for (callee, call) in parallel::map(threads, files.iter().zip(unbound), bind_file).into_iter().flatten() {
        by_module.entry(&callee.file.module).or_default().entry(callee.name).or_default().push(call);
    }
    by_module
}

fn has_secret(call: &BoundCall, secrets: &HashSet<&str>) -> bool {
    let mut values = call.arguments.iter().flatten().chain([&call.expected]);
    !secrets.is_empty() && values.any(|value| value.has_word_of(secrets))
}
