//! Makes the calls that fail an answer which ignores a parameter, or lowercases its texts.
//!
//! A *contrast* is a call with a twin, which is the call as such an answer would treat it. It tells the answer from the
//! function only if the two have different results, which the sandbox finds out. Known calls make contrasts too, so that
//! a function gets new calls only if it needs them.

use std::collections::BTreeSet;

use basics::random::Random;
use python::literals::Literal;
use records::{Call, Function};

use super::{
    beyond::Push,
    named::NamedValues,
    places::{change_at, values_at, walk},
    usage::read_names,
};
use crate::{
    Input, Parameter, domain::Domain, draw::pick_if_any, facts::ProgramFacts, parameter_types, text_edits::capitalized,
    texts::tokens, values::ValueWriter,
};

/// A function needs this many known calls. In a single call, every parameter would look constant.
const MIN_CALLS: usize = 2;
/// A function gets contrasts for at most this many shortcuts, which are the wrong ways to treat a parameter.
const MAX_SHORTCUTS: usize = 6;
/// A shortcut gets at most this many contrasts from the known calls, and as many new ones.
const CONTRASTS_PER_SHORTCUT: usize = 10;
/// A try often gives a call that is known or invalid.
const TRIES_PER_CONTRAST: usize = 4;

/// A wrong way to treat a parameter.
enum Shortcut<'a> {
    /// The answer ignores the argument. It uses this value instead, or with `None` the parameter's default.
    Ignores(&'a Parameter, Option<Literal>),
    Lowercases(&'a Parameter),
}

/// Returns the contrasts for the `known` calls. Those for one shortcut have the same group. `inputs` is the generator's
/// sentence about the valid inputs, or empty.
pub fn contrasts(function: &Function, known: &[&Call], inputs: &str) -> Vec<Push> {
    let program = function.program();
    let parameters = parameter_types(&program, &function.name).unwrap_or_default();
    let parsed = known.iter().enumerate().filter_map(|(index, call)| Some((index, Input::parse(call)?)));
    let (indices, calls): (Vec<usize>, Vec<Input>) = parsed.unzip();
    // The arguments of a function with `*args` are passed by position, and have no names.
    if calls.len() < MIN_CALLS || calls.iter().flat_map(|call| &call.0).any(|(name, _)| name == "*") {
        return Vec::new();
    }

    let domain = Domain::of(&calls, &parameters, &ProgramFacts::of(&program));
    let named = NamedValues::in_program(&program);
    let mut random = Random::of(&function.code);
    let mut seen = BTreeSet::from_iter(calls.iter().map(Input::to_call));

    let mut contrasts = Vec::new();
    for (group, shortcut) in shortcuts(function, &parameters, &calls, inputs).iter().enumerate() {
        let contrast = |position: usize, call: &Input, source: Call| {
            let twin = shortcut.twin_of(call, &parameters);
            (twin != *call).then(|| Push { parent: indices[position], group, wide: source, narrowed: twin.to_call() })
        };

        let of_known = calls.iter().enumerate().filter_map(|(at, call)| contrast(at, call, known[indices[at]].clone()));
        contrasts.extend(of_known.take(CONTRASTS_PER_SHORTCUT));

        let try_new = |_| {
            let position = random.below(calls.len());
            let call = shortcut.vary(&calls[position], &parameters, &named, &mut random)?;
            let is_usable = domain.admits(&call) && seen.insert(call.to_call());
            is_usable.then(|| contrast(position, &call, call.to_call()))?
        };
        let tries = 0..TRIES_PER_CONTRAST * CONTRASTS_PER_SHORTCUT;
        contrasts.extend(tries.filter_map(try_new).take(CONTRASTS_PER_SHORTCUT));
    }
    contrasts
}

/// Lists the shortcuts that could matter to a caller.
fn shortcuts<'a>(function: &Function, parameters: &'a [Parameter], calls: &[Input], inputs: &str) -> Vec<Shortcut<'a>> {
    let program = function.program();
    // The optional parameters of a recursive function carry its state.
    let is_recursive = read_names(&function.code).contains(&function.name);
    // Code that computes with the codes of letters gives nonsense for the capitals that it does not expect.
    let description = format!("{program}{inputs}").to_lowercase().replace([' ', '-'], "");
    let may_get_capitals = !description.contains("lowercase") && !read_names(&program).contains("ord");

    let mut shortcuts = Vec::new();
    for parameter in parameters.iter().filter(|parameter| !parameter.name.starts_with('_')) {
        let values = Vec::from_iter(calls.iter().map(|call| argument_of(call, parameter)));
        // An object may refuse a changed value, and one input that cannot be built spoils its whole job.
        if values.iter().flatten().any(|value| value.has_code()) {
            continue;
        }

        if parameter.is_optional && !is_recursive {
            shortcuts.push(Shortcut::Ignores(parameter, None));
        } else if !parameter.is_optional && values.iter().all(|value| *value == values[0]) {
            shortcuts.push(Shortcut::Ignores(parameter, values[0].cloned()));
        }
        if may_get_capitals && calls.iter().any(|call| !texts_in(call, parameter).is_empty()) {
            shortcuts.push(Shortcut::Lowercases(parameter));
        }
    }

    shortcuts.truncate(MAX_SHORTCUTS);
    shortcuts
}

impl Shortcut<'_> {
    /// Returns the call as an answer with this shortcut would treat it.
    fn twin_of(&self, call: &Input, parameters: &[Parameter]) -> Input {
        let mut twin = call.clone();
        match self {
            Self::Ignores(parameter, Some(value)) => twin.set(&parameter.name, value.clone(), parameters),
            Self::Ignores(parameter, None) => twin.0.retain(|(name, _)| *name != parameter.name),
            Self::Lowercases(parameter) => twin = with_texts(call, parameter, str::to_lowercase),
        }
        twin
    }

    /// Returns a copy of a known call on which the shortcut may go wrong.
    fn vary(&self, call: &Input, parameters: &[Parameter], named: &NamedValues, random: &mut Random) -> Option<Input> {
        match self {
            Self::Ignores(parameter, _) => {
                let value = ValueWriter::new(random).value(&parameter.kind);
                let is_realistic = !parameter.needs_stand_in() && !value.has_code();

                let mut varied = call.clone();
                varied.set(&parameter.name, value, parameters);
                is_realistic.then_some(varied)
            }
            Self::Lowercases(parameter) => {
                let words = texts_in(call, parameter).into_iter().flat_map(tokens);
                let words = Vec::from_iter(words.filter(|word| named.is_free_word(word)));
                let word = *pick_if_any(&words, random)?;
                let capitalize = |text: &str| {
                    tokens(text)
                        .into_iter()
                        .map(|token| if token == word { capitalized(word) } else { token.into() })
                        .collect()
                };
                Some(with_texts(call, parameter, capitalize))
            }
        }
    }
}

fn argument_of<'a>(call: &'a Input, parameter: &Parameter) -> Option<&'a Literal> {
    values_at(call, &(parameter.name.clone(), String::new())).pop()
}

/// Returns the texts in the argument for a parameter, however deep they are.
fn texts_in<'a>(call: &'a Input, parameter: &Parameter) -> Vec<&'a str> {
    let mut texts = Vec::new();
    if let Some(argument) = argument_of(call, parameter) {
        argument.walk(&mut |value| {
            if let Literal::Str(text) = value {
                texts.push(text.as_str());
            }
        });
    }
    texts
}

/// Returns a copy of a call in which `change` has got each text in the argument for a parameter.
fn with_texts(call: &Input, parameter: &Parameter, change: impl Fn(&str) -> String) -> Input {
    let mut ways = BTreeSet::new();
    if let Some(argument) = argument_of(call, parameter) {
        walk("", argument, &mut |way, _| _ = ways.insert(way.to_owned()));
    }

    let mut change_text = |value: &mut Literal| {
        if let Literal::Str(text) = value {
            *text = change(text);
        }
    };
    ways.into_iter().fold(call.clone(), |call, way| change_at(&call, &(parameter.name.clone(), way), &mut change_text))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns each contrast of a function whose known calls pass only `a`, as `call / twin`.
    fn contrasted(code: &str, known: &[&str], inputs: &str) -> Vec<String> {
        let function = Function { name: "f".into(), code: code.into(), ..Function::default() };
        let calls: Vec<Call> = known.iter().map(|source| vec![("a".into(), (*source).into())]).collect();

        let contrasts = contrasts(&function, &Vec::from_iter(&calls), inputs);
        let describe =
            |push: &Push| [&push.wide, &push.narrowed].map(|call| python::keyword_arguments(call)).join(" / ");
        contrasts.iter().map(describe).collect()
    }

    #[test]
    fn texts_get_capitals_unless_the_function_is_not_meant_for_them() {
        let known = ["['red', 'fox']", "['Owl']"];
        let code = "def f(a):\n    return sorted(a)\n";
        let found = contrasted(code, &known, "");
        assert_eq!(found[0], "a=['Owl'] / a=['owl']");
        assert!(found.contains(&"a=['Red', 'fox'] / a=['red', 'fox']".to_owned()), "{found:?}");

        assert_eq!(contrasted(code, &known, "`a` has lower-case words."), [""; 0]);
        assert_eq!(contrasted("def f(a):\n    return ord(a[0][0]) - 97\n", &known, ""), [""; 0]);
    }

    #[test]
    fn positional_calls_get_no_keywords() {
        let function =
            Function { name: "f".into(), code: "def f(*a):\n    return sum(a)\n".into(), ..Function::default() };
        assert!(contrasts(&function, &[&vec![("*".into(), "[1, 2]".into())]; 2], "").is_empty());
    }

    #[test]
    fn an_option_is_set_unless_it_carries_the_state_of_a_recursion() {
        let found = contrasted("def f(a, up=False):\n    return -a if up else a\n", &["3", "8"], "");
        assert!(found.contains(&"a=3, up=True / a=3".to_owned()), "{found:?}");

        let recursive = "def f(a, total=0):\n    return f(a - 1, total + a) if a else total\n";
        assert_eq!(contrasted(recursive, &["3", "8"], ""), [""; 0]);
    }
}
