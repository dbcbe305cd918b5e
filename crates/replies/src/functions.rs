//! Reads the functions that a model writes during a run. Each comes with what it needs from any block of the answer,
//! and without tests and examples of use.
//!
//! A generator here makes random arguments for another function. It is not a Python generator.

use presentation::{tidy, without_statements_of};
use python::{
    literals::Literal,
    syntax::{assignment, function},
    with_module,
};

use super::{
    program::ParsedAnswer,
    statements::{Piece, StatementKind},
};

/// Models use these names in annotations without importing them.
const TYPING_NAMES: &str =
    "Any Callable DefaultDict Deque Dict FrozenSet Iterable List Literal Mapping Optional Sequence Set Tuple Union";

/// Only the last functions of an answer are read. This is the maximum number.
const MAX_FUNCTIONS: usize = 40;

/// A top-level function of an answer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WrittenFunction {
    /// The name after `def`.
    pub name: String,
    /// Its parameters. Empty if it has a syntax error.
    pub parameters: Vec<String>,
    /// Its source, with all that it needs.
    pub program: String,
    /// The other functions in that program.
    pub helpers: Vec<String>,
}

/// Returns the functions of an answer, in the order of their last definitions.
pub fn functions_in(answer: &str) -> Vec<WrittenFunction> {
    let Some(answer) = ParsedAnswer::of(answer) else { return Vec::new() };
    function_names(&answer).into_iter().filter_map(|name| written_function(&answer, name)).collect()
}

/// Returns the function `name` with what it needs. It may have a syntax error.
pub fn program_in(answer: &str, name: &str) -> Option<String> {
    program_of(&ParsedAnswer::of(answer)?, name)
}

/// Returns the literal that the answer last assigns to the variable `name`.
pub fn value_in(answer: &str, name: &str) -> Option<Literal> {
    assigned_literal(&ParsedAnswer::of(answer)?, name)
}

/// Returns source that defines `generate`, a generator of calls for the function `name`. If the answer has them, the
/// source also contains `generate_wide`, a second generator for a wider range of inputs, and `INPUTS`, a string that
/// describes the inputs. The source may have a syntax error.
pub fn generator_in(answer: &str, name: &str) -> Option<String> {
    let answer = ParsedAnswer::of(answer)?;
    let other_names = function_names(&answer).into_iter().filter(|other_name| *other_name != name);
    let functions: Vec<_> = other_names.filter_map(|other_name| written_function(&answer, other_name)).collect();

    match functions.iter().find(|function| function.name == "generate") {
        Some(generator) => Some(complete_generator(&answer, generator, &functions)),
        None => generator_with_other_name(&answer, name, &functions),
    }
}

/// Joins the sentence `INPUTS`, the function `generate` and the function `generate_wide`.
fn complete_generator(answer: &ParsedAnswer, generator: &WrittenFunction, functions: &[WrittenFunction]) -> String {
    let mut source = String::new();
    if let Some(sentence @ Literal::Str(_)) = assigned_literal(answer, "INPUTS") {
        source += &format!("INPUTS = {}\n", sentence.source());
    }

    source += &generator.program;

    if let Some(wide) = functions.iter().find(|function| function.name == "generate_wide") {
        source += &without_statements_of(&wide.program, &generator.program);
    }
    tidy(&source)
}

/// Takes the last of the `functions` that looks like a generator and has no "wide" in its name. Adds a function
/// `generate` that calls it.
fn generator_with_other_name(answer: &ParsedAnswer, name: &str, functions: &[WrittenFunction]) -> Option<String> {
    // The added function would replace the one for which the calls are generated.
    if name == "generate" {
        return None;
    }

    let generator = functions.iter().rfind(|function| {
        let looks_like_generator = function.parameters == ["rng"] || function.name.contains("generat");
        let is_helper = functions.iter().any(|other| other.helpers.contains(&function.name));
        looks_like_generator && !is_helper && !function.name.contains("wide")
    })?;

    // The answer may also rewrite the function `name`. A helper of that rewrite is no generator.
    let definition = format!("def {}(", generator.name);
    if program_of(answer, name).is_some_and(|rewrite| rewrite.contains(&definition)) {
        return None;
    }
    Some(format!("{}\n\ndef generate(rng):\n    return {}(rng)\n", generator.program, generator.name))
}

fn program_of(answer: &ParsedAnswer, name: &str) -> Option<String> {
    if !function_names(answer).contains(&name) {
        return None;
    }
    Some(written_function(answer, name)?.program)
}

fn assigned_literal(answer: &ParsedAnswer, name: &str) -> Option<Literal> {
    let piece = answer.pieces.iter().rfind(|piece| piece.binds.contains(name))?;
    let literal = with_module(&piece.source, |module| {
        let (_, value) = assignment(module.statements.first()?.node)?;
        Literal::of(value)
    });
    literal.ok()?
}

/// Returns the names of the functions, in the order of their last definitions.
fn function_names(answer: &ParsedAnswer) -> Vec<&str> {
    let mut names = Vec::new();
    for name in answer.pieces.iter().rev().filter_map(function_name) {
        if !names.contains(&name) && names.len() < MAX_FUNCTIONS {
            names.push(name);
        }
    }
    names.reverse();
    names
}

/// Returns the name of the function that a piece defines, if it defines one.
fn function_name(piece: &Piece) -> Option<&str> {
    let is_def = piece.source.starts_with("def ") || piece.source.starts_with('@');
    let has_body = matches!(piece.kind, StatementKind::Definition | StatementKind::Broken);
    if is_def && has_body { piece.binds.first().map(String::as_str) } else { None }
}

fn written_function(answer: &ParsedAnswer, name: &str) -> Option<WrittenFunction> {
    let needed = answer.needed_by(name)?;
    let mut program = missing_typing_imports(&needed);
    program.extend(needed.iter().flat_map(|piece| [piece.source.trim_end(), "\n"]));

    let helpers = needed.iter().filter_map(|piece| function_name(piece)).filter(|helper| *helper != name);
    Some(WrittenFunction {
        name: name.to_owned(),
        parameters: parameter_names(&program, name).unwrap_or_default(),
        program: tidy(&program),
        helpers: helpers.map(str::to_owned).collect(),
    })
}

/// Writes an import for each of the [`TYPING_NAMES`] that the pieces use in annotations but do not define.
fn missing_typing_imports(pieces: &[&Piece]) -> String {
    let is_in_annotation = |name: &str| pieces.iter().any(|piece| piece.annotations.contains(name));
    let is_bound = |name: &str| pieces.iter().any(|piece| piece.binds.contains(name));

    let missing = TYPING_NAMES.split(' ').filter(|name| is_in_annotation(name) && !is_bound(name));
    missing.map(|name| format!("from typing import {name}\n")).collect()
}

fn parameter_names(program: &str, name: &str) -> Option<Vec<String>> {
    let names = with_module(program, |module| {
        let parameters = function(module, name)?.parameters.iter_non_variadic_params();
        Some(parameters.map(|parameter| parameter.name().to_string()).collect())
    });
    names.ok()?
}

#[cfg(test)]
mod tests {
    use super::*;

    fn fenced(blocks: &[&str]) -> String {
        blocks.iter().map(|block| format!("Then:\n```python\n{block}\n```\n")).collect()
    }

    #[test]
    fn a_function_comes_with_what_it_needs_and_nothing_else() {
        let answer = fenced(&[
            "from collections import deque\nimport os",
            "def f(a: Literal['x']):\n    return deque(g(a))\n\nprint(f('x'))\nexamples = [dict(a='x')]",
            "def g(a):\n    return a * 2\n\ndef test_f():\n    assert f('x')",
        ]);
        let program = program_in(&answer, "f").expect("a program");
        for needed in ["import deque", "from typing import Literal", "def g(", "def f(a: Literal['x'])"] {
            assert!(program.contains(needed), "{needed} in {program}");
        }
        assert!(!["os", "print", "examples", "test_f"].iter().any(|word| program.contains(word)), "{program}");
    }

    #[test]
    fn a_generator_is_found_however_it_is_written() {
        let body = "\n    return dict(a=rng.randint(0, 4))\n";
        let found = |answer: String| generator_in(&answer, "f").unwrap_or_default();
        assert_eq!(
            found(format!("```python\ndef generate(rng: Random) -> dict:{body}")),
            format!("def generate(rng) -> dict:{body}")
        );
        assert!(found(fenced(&[&format!("def make_inputs(rng):{body}")])).ends_with("return make_inputs(rng)\n"));
        let both = format!("def generate_f(rng):{body}def generate_f_wide(rng):{body}");
        assert!(found(fenced(&[&both])).ends_with("return generate_f(rng)\n"));
        assert!(found(fenced(&["def generate(rng):\n    return dict(a=rng.random()"])).starts_with("def generate"));
        assert_eq!(found(fenced(&["def generate_key(a):\n    return a\ndef f(a):\n    return generate_key(a)"])), "");
    }
}
