//! Chooses the calls of one function, and hints if it has few.

use std::{collections::BTreeMap, sync::Arc};

use foldhash::{HashMap, HashSet};
use records::{Function, KnownCall, Origin};

use super::{
    arrays::Aliases,
    evaluate::BUILTINS,
    scan::Signature,
    value::{MAX_CALL_CHARS, Value, spread},
};

pub(super) const MAX_CALLS: usize = 24;
/// A function with fewer complete calls also gets hints.
const ENOUGH_CALLS: usize = 4;
const MAX_HINTS: usize = 12;
/// Limit for the related parameters, and for the values from which hints are chosen.
const MAX_RELATED: usize = 64;

#[derive(Debug)]
pub(super) struct BoundCall {
    pub origin: Origin,
    /// Only if it is in the callee's file.
    pub caller: Option<Arc<str>>,
    /// One for each parameter. Globals are those of the callee's file.
    pub arguments: Vec<Option<Value>>,
    /// The result that a test expects.
    pub expected: Value,
}

#[derive(Debug)]
pub(super) struct CalledFunction {
    pub signature: Signature,
    pub calls: Vec<BoundCall>,
}

/// The functions of one file.
#[derive(Debug, Default)]
pub(super) struct ModuleCalls {
    functions: BTreeMap<String, CalledFunction>,
    by_line: HashMap<u32, String>,
    /// Only functions that are called, and no constructors.
    by_parameter: HashMap<String, Vec<String>>,
}

impl ModuleCalls {
    pub fn new(functions: BTreeMap<String, CalledFunction>) -> Self {
        let mut module = Self { functions, ..Self::default() };
        for (name, CalledFunction { signature, calls }) in &module.functions {
            module.by_line.insert(signature.line, name.clone());
            for (parameter, _) in
                signature.parameters.iter().filter(|_| !calls.is_empty() && !name.ends_with(".__init__"))
            {
                module.by_parameter.entry(parameter.clone()).or_default().push(name.clone());
            }
        }
        module
    }

    pub fn select(&self, function: &Function, line: u32) -> Option<Vec<KnownCall>> {
        let name = self.by_line.get(&line)?;
        let CalledFunction { signature, calls } = &self.functions[name];
        let globals = globals_of(function);
        let (mut complete, mut partial) = (Vec::new(), Vec::new());
        for call in calls {
            let expected = call.expected.literal().filter(|value| !value.has_code()).map(|value| value.source());
            let expected = expected.filter(|source| source.len() < MAX_CALL_CHARS);
            let mut known = KnownCall { origin: call.origin, arguments: Vec::new(), expected };
            for ((parameter, is_required), value) in signature.parameters.iter().zip(&call.arguments) {
                match value.as_ref().map(|value| source(value, &globals)) {
                    Some(Some(source)) => known.arguments.push((parameter.clone(), source)),
                    None if !is_required => {}
                    _ => known.origin = Origin::Rules,
                }
            }
            if known.origin == Origin::Rules {
                partial.push(KnownCall::hint(known.arguments))
            } else {
                complete.push(known)
            }
        }
        let mut seen = HashSet::default();
        let mut is_usable = |KnownCall { arguments, .. }: &KnownCall| {
            let chars: usize = arguments.iter().map(|(name, source)| name.len() + source.chars().count() + 3).sum();
            (1..MAX_CALL_CHARS).contains(&chars) && seen.insert(arguments.clone())
        };
        complete.retain(&mut is_usable);
        let documented = complete.iter().take(MAX_CALLS / 2).filter(|call| call.origin == Origin::Doctest).count();
        let others = complete.split_off(documented);
        complete.extend(spread(&others, MAX_CALLS - documented));
        if complete.len() < ENOUGH_CALLS {
            let columns: Vec<_> = function.parameters.iter().map(|it| (it, self.related(name, it, &globals))).collect();
            let related = (0..MAX_HINTS).map(|row| {
                let arguments = columns.iter().filter_map(|(name, it)| Some(((*name).clone(), it.get(row)?.clone())));
                KnownCall::hint(arguments.collect())
            });
            partial.retain(&mut is_usable);
            let related: Vec<_> = related.filter(is_usable).collect();
            let partial = spread(&partial, MAX_HINTS - related.len().min(MAX_HINTS / 2));
            complete.extend(partial.into_iter().chain(related).take(MAX_HINTS));
        }
        Some(complete)
    }

    pub fn passed_texts(&self) -> impl Iterator<Item = (&str, &str)> {
        self.functions.values().flat_map(|CalledFunction { signature, calls }| {
            let arguments = calls.iter().flat_map(|call| signature.parameters.iter().zip(&call.arguments));
            arguments.filter_map(|((name, _), value)| Some((name.as_str(), value.as_ref()?.text()?)))
        })
    }

    /// The values that a parameter gets, each with its call.
    fn passed(&self, function: &str, parameter: &str) -> Vec<(&BoundCall, &Value)> {
        let Some(CalledFunction { signature, calls }) = self.functions.get(function) else { return Vec::new() };
        let at = signature.parameters.iter().position(|(name, _)| name == parameter);
        calls.iter().filter_map(|call| Some((call, call.arguments[at?].as_ref()?))).take(4 * MAX_RELATED).collect()
    }

    /// What people pass to functions that hand it on to this parameter, or else to parameters of the same name.
    fn related(&self, function: &str, parameter: &str, globals: &Globals) -> Vec<String> {
        let sources = |parameters: &[(&str, &str)]| {
            let mut seen = HashSet::default();
            let values = parameters.iter().flat_map(|(function, parameter)| self.passed(function, parameter));
            let sources = values.filter_map(|(_, value)| source(value, globals)).filter(|it| seen.insert(it.clone()));
            spread(&sources.take(MAX_RELATED).collect::<Vec<_>>(), MAX_HINTS)
        };
        let mut senders = vec![(function, parameter)];
        for at in 0..MAX_RELATED {
            let Some(&(function, parameter)) = senders.get(at) else { break };
            for (call, value) in self.passed(function, parameter) {
                if let (Some(caller), Value::Parameter(name)) = (&call.caller, value)
                    && !senders.contains(&(&**caller, name.as_str()))
                {
                    senders.push((caller, name));
                }
            }
        }
        let handed_on = sources(&senders[1..]);
        if !handed_on.is_empty() {
            return handed_on;
        }
        let others = self.by_parameter.get(parameter).into_iter().flatten().filter(|other| *other != function);
        sources(&others.take(MAX_RELATED).map(|other| (other.as_str(), parameter)).collect::<Vec<_>>())
    }
}

/// The names that a function's program is certain to define.
#[derive(Default)]
struct Globals {
    names: HashSet<String>,
    aliases: Aliases,
}

fn globals_of(function: &Function) -> Globals {
    let globals = python::with_module(&function.context, |module| {
        let plain = module.statements.iter().filter(|it| !it.node.is_if_stmt() && !it.node.is_try_stmt());
        let names = plain.flat_map(|it| it.bound_names(module.source)).map(str::to_owned).collect();
        Globals { names, aliases: Aliases::of(module, &function.code) }
    });
    let mut globals = globals.unwrap_or_default();
    globals.names.insert(function.name.clone());
    globals
}

/// The source of a value, if it means the same in a program with these globals.
fn source(value: &Value, globals: &Globals) -> Option<String> {
    if let Value::Global(name) = value {
        return globals.names.get(name.attributes.as_str()).cloned();
    }
    let literal = value.literal()?;
    let source = literal.source();
    if !literal.has_code() {
        return Some(source);
    }
    let is_shadowed = BUILTINS.iter().any(|name| globals.names.contains(*name) && source.contains(name));
    globals.aliases.applied_to(source).filter(|_| !is_shadowed)
}
