//! Chooses the calls that go into the record of one function. If few complete calls of the function are known, the
//! record also gets hints.
//!
//! A parameter is related to another if its value is passed on to that one, or if both have the same name.

use std::{collections::BTreeMap, sync::Arc};

use foldhash::{HashMap, HashSet};
use records::{Function, KnownCall, Origin};

use super::{
    arrays::Aliases,
    evaluate::BUILTINS,
    file::CalleeSignature,
    value::{MAX_CALL_CHARS, StaticValue, spread},
};

pub(super) const MAX_CALLS: usize = 24;
/// A function with fewer complete calls also gets hints.
const ENOUGH_CALLS: usize = 4;
const MAX_HINTS: usize = 12;
/// Limit for the related parameters, and for the values from which hints are chosen.
const MAX_RELATED: usize = 64;

/// The name of a function, and the name of one of its parameters.
type FunctionAndParameter<'a> = (&'a str, &'a str);

/// A call whose arguments are assigned to the parameters of its callee.
#[derive(Debug)]
pub(super) struct BoundCall {
    pub origin: Origin,
    /// The calling function, if it is in the same file as the callee.
    pub caller: Option<Arc<str>>,
    /// The argument for each parameter, if the call has one. An argument that is a global has the name under which the
    /// callee's file knows it.
    pub arguments: Vec<Option<StaticValue>>,
    /// The result that a test expects.
    pub expected: StaticValue,
    /// See [`KnownCall::is_binding`].
    pub is_binding: bool,
}

#[derive(Debug)]
pub(super) struct CalledFunction {
    pub signature: CalleeSignature,
    pub calls: Vec<BoundCall>,
}

/// The functions of one file.
#[derive(Debug, Default)]
pub(super) struct ModuleCalls {
    functions: BTreeMap<String, CalledFunction>,
    /// The name of the function that is defined at each line.
    by_line: HashMap<u32, String>,
    /// For each name of a parameter, the functions that have it. Constructors and uncalled functions are left out.
    by_parameter: HashMap<String, Vec<String>>,
}

impl ModuleCalls {
    pub fn new(functions: BTreeMap<String, CalledFunction>) -> Self {
        let mut module = Self { functions, ..Self::default() };
        for (name, CalledFunction { signature, calls }) in &module.functions {
            module.by_line.insert(signature.line, name.clone());
            if calls.is_empty() || name.ends_with(".__init__") {
                continue;
            }
            for parameter in &signature.parameters {
                module.by_parameter.entry(parameter.name.clone()).or_default().push(name.clone());
            }
        }
        module
    }

    /// Returns the calls and hints for the function that is defined at this line.
    pub fn select(&self, function: &Function, line: u32) -> Option<Vec<KnownCall>> {
        let name = self.by_line.get(&line)?;
        let CalledFunction { signature, calls } = &self.functions[name];
        let globals = globals_of(function);
        // `known_call` turns an incomplete call into a hint, and hints have the origin `Rules`.
        let (mut partial, mut complete): (Vec<_>, Vec<_>) = calls
            .iter()
            .map(|call| known_call(call, signature, &globals))
            .partition(|call| call.origin == Origin::Rules);

        let mut seen = SeenArguments::default();
        seen.retain_short_and_new(&mut complete);
        let mut chosen = choose_complete_calls(complete);
        if chosen.len() >= ENOUGH_CALLS {
            return Some(chosen);
        }

        let mut related = self.hints_from_related(name, &function.parameters, &globals);
        seen.retain_short_and_new(&mut partial);
        seen.retain_short_and_new(&mut related);

        // Partial calls come first, but they leave up to half of the room to the related values.
        let partial = spread(&partial, MAX_HINTS - related.len().min(MAX_HINTS / 2));
        chosen.extend(partial.into_iter().chain(related).take(MAX_HINTS));
        Some(chosen)
    }

    /// Returns [`MAX_HINTS`] hints, some of which may be empty. The first has the first related value of each parameter,
    /// the second has the second ones, and so on.
    fn hints_from_related(&self, function: &str, parameters: &[String], globals: &ProgramGlobals) -> Vec<KnownCall> {
        let mut arguments_of_hints = vec![Vec::new(); MAX_HINTS];
        for parameter in parameters {
            for (arguments, source) in arguments_of_hints.iter_mut().zip(self.related(function, parameter, globals)) {
                arguments.push((parameter.clone(), source));
            }
        }
        arguments_of_hints.into_iter().map(KnownCall::hint).collect()
    }

    /// Returns a pair for each string argument of a call: the name of the parameter, and the string.
    pub fn passed_texts(&self) -> impl Iterator<Item = (&str, &str)> {
        self.functions.values().flat_map(|CalledFunction { signature, calls }| {
            let arguments = calls.iter().flat_map(|call| signature.parameters.iter().zip(&call.arguments));
            arguments.filter_map(|(parameter, value)| Some((parameter.name.as_str(), value.as_ref()?.text()?)))
        })
    }

    /// The values that a parameter gets, each with its call.
    fn passed(&self, function: &str, parameter: &str) -> Vec<(&BoundCall, &StaticValue)> {
        let Some(CalledFunction { signature, calls }) = self.functions.get(function) else { return Vec::new() };
        let Some(position) = signature.parameters.iter().position(|declared| declared.name == parameter) else {
            return Vec::new();
        };
        calls.iter().filter_map(|call| Some((call, call.arguments[position].as_ref()?))).take(4 * MAX_RELATED).collect()
    }

    /// Returns values for a parameter, as Python source. They are the arguments of other functions that forward them to
    /// this parameter. If there are no such arguments, the arguments for parameters of the same name in other functions
    /// are used.
    fn related(&self, function: &str, parameter: &str, globals: &ProgramGlobals) -> Vec<String> {
        let handed_on = self.sources_passed_to(&self.senders_of(function, parameter), globals);
        if !handed_on.is_empty() {
            return handed_on;
        }

        let other_functions = self.by_parameter.get(parameter).into_iter().flatten().filter(|other| *other != function);
        let namesakes: Vec<_> = other_functions.take(MAX_RELATED).map(|other| (other.as_str(), parameter)).collect();
        self.sources_passed_to(&namesakes, globals)
    }

    /// Returns the parameters whose values reach this one unchanged, through one or more calls. The nearest come first.
    fn senders_of<'a>(&'a self, function: &'a str, parameter: &'a str) -> Vec<FunctionAndParameter<'a>> {
        // This is a breadth-first search. It starts with the parameter itself, which is no part of the result.
        let mut reached = vec![(function, parameter)];
        for next in 0..MAX_RELATED {
            let Some(&(function, parameter)) = reached.get(next) else { break };
            for (call, value) in self.passed(function, parameter) {
                if let Some(caller) = &call.caller
                    && let StaticValue::Parameter(name) = value
                    && !reached.contains(&(&**caller, name.as_str()))
                {
                    reached.push((caller, name));
                }
            }
        }
        reached.remove(0);
        reached
    }

    /// Returns up to [`MAX_HINTS`] different values that these parameters get, as source.
    fn sources_passed_to(&self, parameters: &[FunctionAndParameter], globals: &ProgramGlobals) -> Vec<String> {
        let mut sources = Vec::new();
        for (_, value) in parameters.iter().flat_map(|(function, parameter)| self.passed(function, parameter)) {
            if let Some(source) = source_of(value, globals)
                && !sources.contains(&source)
            {
                sources.push(source);
            }
            if sources.len() == MAX_RELATED {
                break;
            }
        }
        spread(&sources, MAX_HINTS)
    }
}

/// Writes a call as source. It becomes a hint if an argument is unknown, or if a required one is missing.
fn known_call(call: &BoundCall, signature: &CalleeSignature, globals: &ProgramGlobals) -> KnownCall {
    let mut arguments = Vec::new();
    let mut is_complete = true;
    for (parameter, argument) in signature.parameters.iter().zip(&call.arguments) {
        let Some(value) = argument else {
            is_complete &= !parameter.is_required;
            continue;
        };
        match source_of(value, globals) {
            Some(source) => arguments.push((parameter.name.clone(), source)),
            None => is_complete = false,
        }
    }
    if !is_complete {
        return KnownCall::hint(arguments);
    }

    let expected = call.expected.literal().filter(|value| !value.has_code()).map(|value| value.source());
    let expected = expected.filter(|source| source.len() < MAX_CALL_CHARS);
    KnownCall { origin: call.origin, arguments, is_binding: call.is_binding && expected.is_some(), expected }
}

/// Keeps at most [`MAX_CALLS`] calls. The doctests stand first, and get up to half of the room. The rest of the room
/// goes to an even selection of the later calls.
fn choose_complete_calls(mut calls: Vec<KnownCall>) -> Vec<KnownCall> {
    let doctests = calls.iter().take(MAX_CALLS / 2).filter(|call| call.origin == Origin::Doctest).count();
    let later_calls = calls.split_off(doctests);
    calls.extend(spread(&later_calls, MAX_CALLS - doctests));
    calls
}

/// The arguments of the calls and hints that have been considered for one function.
#[derive(Default)]
struct SeenArguments {
    seen: HashSet<Vec<(String, String)>>,
}

impl SeenArguments {
    /// Removes the calls that are empty, too long, or equal to an earlier one. It remembers the others.
    fn retain_short_and_new(&mut self, calls: &mut Vec<KnownCall>) {
        calls.retain(|KnownCall { arguments, .. }| {
            // Each argument takes three more characters, for `=` and `, `.
            let chars: usize = arguments.iter().map(|(name, source)| name.len() + source.chars().count() + 3).sum();
            if !(1..MAX_CALL_CHARS).contains(&chars) {
                return false;
            }
            self.seen.insert(arguments.clone())
        });
    }
}

/// The names that a function's program is certain to define.
#[derive(Default)]
struct ProgramGlobals {
    names: HashSet<String>,
    aliases: Aliases,
}

fn globals_of(function: &Function) -> ProgramGlobals {
    let globals = python::with_module(&function.context, |module| {
        // A name that is bound inside an `if` or a `try` may stay undefined.
        let unconditional =
            module.statements.iter().filter(|statement| !statement.node.is_if_stmt() && !statement.node.is_try_stmt());
        let names =
            unconditional.flat_map(|statement| statement.bound_names(module.source)).map(str::to_owned).collect();
        ProgramGlobals { names, aliases: Aliases::of(module, &function.code) }
    });
    let mut globals = globals.unwrap_or_default();
    globals.names.insert(function.name.clone());
    globals
}

/// The source of a value, if it means the same in a program with these globals.
fn source_of(value: &StaticValue, globals: &ProgramGlobals) -> Option<String> {
    if let StaticValue::Global(name) = value {
        return globals.names.get(name.attributes.as_str()).cloned();
    }

    let literal = value.literal()?;
    let source = literal.source();
    if !literal.has_code() {
        return Some(source);
    }

    // Code may use builtins. It would mean something else in a program that defines the same name.
    let is_shadowed = BUILTINS.iter().any(|name| globals.names.contains(*name) && source.contains(name));
    if is_shadowed { None } else { globals.aliases.applied_to(source) }
}
