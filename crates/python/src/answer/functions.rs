//! Reads the functions that a model writes during a run. Each comes with what it needs from any block, and without tests
//! and examples of use.

use super::{
    blocks::Block,
    program::{MAX_PARSED_BYTES, needed_by, split},
    statements::{Piece, StatementKind},
};
use crate::{
    literals::Literal,
    presentation::{
        syntax::{assignment, function},
        tidy, without_statements_of,
    },
    with_module,
};

/// Models use these names in annotations without importing them.
const TYPING_NAMES: &str =
    "Any Callable DefaultDict Deque Dict FrozenSet Iterable List Literal Mapping Optional Sequence Set Tuple Union";

/// No answer has so many functions that deserve a look.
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

/// The name, if the piece is a function.
fn function_name(piece: &Piece) -> Option<&str> {
    let is_def = piece.source.starts_with("def ") || piece.source.starts_with('@');
    let name = piece
        .binds
        .first()
        .filter(|_| is_def && matches!(piece.role, StatementKind::Definition | StatementKind::Broken));
    name.map(String::as_str)
}

/// The functions of an answer, in the order of their last definitions.
pub fn functions_in(answer: &str) -> Vec<WrittenFunction> {
    let Some((blocks, pieces)) = split(answer, &mut { MAX_PARSED_BYTES }) else { return Vec::new() };
    all_functions(&blocks, &pieces)
}

fn all_functions(blocks: &[Block], pieces: &[Piece]) -> Vec<WrittenFunction> {
    function_names(pieces).into_iter().filter_map(|name| written(name, blocks, pieces)).collect()
}

fn function_names(pieces: &[Piece]) -> Vec<&str> {
    let mut names: Vec<&str> = Vec::new();
    for name in pieces.iter().rev().filter_map(function_name) {
        if !names.contains(&name) && names.len() < MAX_FUNCTIONS {
            names.insert(0, name);
        }
    }
    names
}

fn written(name: &str, blocks: &[Block], pieces: &[Piece]) -> Option<WrittenFunction> {
    let needed = needed_by(name, blocks, pieces)?;
    let is_bound = |name: &str| needed.iter().any(|piece| piece.binds.contains(name));
    let is_annotation = |name: &str| needed.iter().any(|piece| piece.annotations.contains(name));
    let missing = TYPING_NAMES.split(' ').filter(|name| is_annotation(name) && !is_bound(name));
    let mut program: String = missing.map(|name| format!("from typing import {name}\n")).collect();
    program.extend(needed.iter().flat_map(|piece| [piece.source.trim_end(), "\n"]));
    let parameters = with_module(&program, |module| {
        let parameters = function(module, name)?.parameters.iter_non_variadic_params();
        Some(parameters.map(|it| it.name().to_string()).collect())
    });
    let helpers = needed.iter().filter_map(|piece| function_name(piece)).filter(|it| *it != name);
    Some(WrittenFunction {
        name: name.to_owned(),
        parameters: parameters.ok().flatten().unwrap_or_default(),
        program: tidy(&program),
        helpers: helpers.map(str::to_owned).collect(),
    })
}

/// The function `name` with what it needs. It may have a syntax error.
pub fn program_in(answer: &str, name: &str) -> Option<String> {
    let (blocks, pieces) = split(answer, &mut { MAX_PARSED_BYTES })?;
    program_among(name, &blocks, &pieces)
}

fn program_among(name: &str, blocks: &[Block], pieces: &[Piece]) -> Option<String> {
    if !function_names(pieces).contains(&name) {
        return None;
    }
    Some(written(name, blocks, pieces)?.program)
}

/// The literal that the answer last assigns to the variable `name`.
pub fn value_in(answer: &str, name: &str) -> Option<Literal> {
    let (_, pieces) = split(answer, &mut { MAX_PARSED_BYTES })?;
    value_among(name, &pieces)
}

fn value_among(name: &str, pieces: &[Piece]) -> Option<Literal> {
    let piece = pieces.iter().rfind(|piece| piece.binds.contains(name))?;
    with_module(&piece.source, |module| Literal::of(assignment(module.statements.first()?.node)?.1)).ok()?
}

/// Source that defines `generate`, a generator of calls for the function `name`, with `generate_wide` and the sentence
/// `INPUTS` if the answer has them. It may have a syntax error.
pub fn generator_in(answer: &str, name: &str) -> Option<String> {
    let (blocks, pieces) = split(answer, &mut { MAX_PARSED_BYTES })?;
    let other_names = function_names(&pieces).into_iter().filter(|other| *other != name);
    let functions: Vec<WrittenFunction> = other_names.filter_map(|other| written(other, &blocks, &pieces)).collect();
    let is_helper = |function: &WrittenFunction| functions.iter().any(|it| it.helpers.contains(&function.name));
    let looks_like_one =
        |it: &&WrittenFunction| (it.parameters == ["rng"] || it.name.contains("generat")) && !is_helper(it);
    if let Some(generator) = functions.iter().find(|it| it.name == "generate") {
        let wide = functions.iter().find(|it| it.name == "generate_wide");
        let wide = wide.map(|it| without_statements_of(&it.program, &generator.program)).unwrap_or_default();
        let sentence = value_among("INPUTS", &pieces).filter(|it| matches!(it, Literal::Str(_)));
        let sentence = sentence.map(|it| format!("INPUTS = {}\n", it.source())).unwrap_or_default();
        return Some(tidy(&format!("{sentence}{}{wide}", generator.program)));
    }
    let other = functions.iter().rfind(looks_like_one).filter(|_| name != "generate")?;
    let is_helper_of_rewrite =
        program_among(name, &blocks, &pieces).is_some_and(|it| it.contains(&format!("def {}(", other.name)));
    (!is_helper_of_rewrite)
        .then(|| format!("{}\n\ndef generate(rng):\n    return {}(rng)\n", other.program, other.name))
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
        assert!(!["os", "print", "examples", "test_f"].iter().any(|it| program.contains(it)), "{program}");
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
        assert!(found(fenced(&["def generate(rng):\n    return dict(a=rng.random()"])).starts_with("def generate"));
        assert_eq!(found(fenced(&["def generate_key(a):\n    return a\ndef f(a):\n    return generate_key(a)"])), "");
    }
}
