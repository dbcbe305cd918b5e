//! Wide calls: valid calls with larger and smaller numbers, other words and longer lists than the examples have. They
//! are used as tests, so that an answer fails if it is right only for values like those in the prompt.
//!
//! A model writes a generator's function `generate` for the ordinary calls, from which the examples come, and
//! `generate_wide` for the wide ones. [`combined`] makes one generator of both, so whoever draws fresh inputs gets both
//! kinds. [`marked`] and [`split`] tell them apart again.
//!
//! For a function without a generator, heuristics make the wide calls from the known ones: see [`pushes`].
//! With or without a generator, [`contrasts`] adds calls that set an option or have a capital letter.
//!
//! No prompt shows a wide call. A generator's wide call is a fair test if it runs only code that the examples run too.
//! That can be checked without mutants, so no mutant is run on it.

mod beyond;
mod contrasts;
mod longer;
mod named;
mod names;
mod narrow;
mod places;
mod ranges;
mod stretch;
mod usage;

use python::{
    Statement,
    literals::Literal,
    syntax::{function, reads},
    with_module,
};
use records::{Call, Draws};
use replies::value_in;

pub use self::{
    beyond::{Push, pushes},
    contrasts::contrasts,
    names::with_longer_names,
    narrow::{FEW_VALUES, narrow_parameters},
    ranges::{Direction, Ranges, lengths_in, most_telling},
    stretch::{is_stretched, stretched},
};

/// The name that the model's `generate` has in a combined generator.
const EXAMPLE: &str = "generate_example";
const WIDE: &str = "generate_wide";
/// The numbers of entries that a generator with a `size` is asked for. A tiny call shows one behaviour of the function
/// in isolation. A long call shows how the function resets its state and builds it up again.
const EXAMPLE_SIZES: &str = "1, 2, 2, 3, 3, 3, 4, 4, 5, 6, 8, 10, 12, 16, 20";
const WIDE_SIZES: &str = "1, 2, 3, 4, 6, 8, 12, 16, 24, 32";
/// A marked call has this keyword. No parameter can have such a name. Its value is `True`, or why the draw failed.
const MARK: &str = "is wide";

/// Counts the parameters without a default value of the function `name` in `source`. `None` if there is no such
/// function.
fn parameter_count(source: &str, name: &str) -> Option<usize> {
    let count = with_module(source, |module| {
        let parameters = function(module, name)?.parameters.iter_non_variadic_params();
        Some(parameters.filter(|parameter| parameter.default().is_none()).count())
    });
    count.ok()?
}

/// Whether the generator draws wide calls.
pub fn is_wide(source: &str) -> bool {
    parameter_count(source, WIDE).is_some()
}

/// Returns the source with `generate` renamed to [`EXAMPLE`]. If it cannot be renamed, it gets that name as an alias.
fn with_example_name(source: &str) -> String {
    let renamed = with_module(source, |module| module.renamed("generate", EXAMPLE)).ok().flatten();
    renamed.unwrap_or_else(|| format!("{}\n\n\n{EXAMPLE} = generate\n", source.trim_end()))
}

/// Returns a generator with one `generate(rng)` that draws both kinds of calls, and chooses their sizes. A generator that
/// is combined already, or that has neither wide calls nor sizes, stays as it is.
pub fn combined(source: &str) -> String {
    let takes_size = |name| parameter_count(source, name) == Some(2);
    let needs_combining = !is_combined(source) && (is_wide(source) || takes_size("generate"));
    if !needs_combining {
        return source.to_owned();
    }

    let size_argument = |name, sizes| if takes_size(name) { format!(", rng.choice([{sizes}])") } else { String::new() };
    let mut body = String::new();
    if is_wide(source) {
        body += &format!("    if rng.random() < 0.4:\n        return {WIDE}(rng{})\n", size_argument(WIDE, WIDE_SIZES));
    }
    body += &format!("    return {EXAMPLE}(rng{})\n", size_argument("generate", EXAMPLE_SIZES));
    format!("{}\n\n\ndef generate(rng):\n{body}", with_example_name(source).trim_end())
}

/// Whether `generate` itself uses `generate_wide`.
fn is_combined(source: &str) -> bool {
    let draws_wide =
        |statement: &Statement| statement.bound_names(source).contains(&"generate") && reads(statement).contains(WIDE);
    with_module(source, |module| module.statements.iter().any(draws_wide)).unwrap_or(false)
}

/// Changes a combined generator so that its wide calls have a mark, by which [`split`] recognises them.
pub fn marked(source: &str) -> String {
    if !is_wide(source) {
        return source.to_owned();
    }
    format!(
        "{source}

def {WIDE}(*given, unmarked={WIDE}):
    try:
        return {{**unmarked(*given), '{MARK}': True}}
    except Exception as error:
        return {{'{MARK}': f'it raises {{type(error).__name__}}: {{error}}'[:300]}}
"
    )
}

/// Divides the draws of a marked generator into ordinary and wide ones.
pub fn split(draws: Draws) -> (Draws, Draws) {
    let mut ordinary = Vec::new();
    let mut wide = Vec::new();
    for mut draw in draws {
        let mark = draw.as_mut().ok().and_then(take_mark);
        match mark {
            None => ordinary.push(draw),
            Some(Literal::Str(fault)) => wide.push(Err(fault)),
            Some(_) => wide.push(draw),
        }
    }
    (ordinary, wide)
}

/// Removes the [`MARK`] from a call, and returns its value.
fn take_mark(call: &mut Call) -> Option<Literal> {
    let position = call.iter().position(|(name, _)| name == MARK)?;
    let (_, value) = call.remove(position);
    Literal::parse(&value)
}

/// Returns the generator's string constant `INPUTS`, a sentence that describes the valid inputs. The `...` of the request
/// is none.
pub fn inputs_sentence(generator: &str) -> Option<String> {
    let Literal::Str(text) = value_in(generator, "INPUTS")? else { return None };
    Some(text.split_whitespace().collect::<Vec<_>>().join(" "))
        .filter(|sentence| sentence.contains(char::is_alphabetic))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_functions_become_one_generator_once() {
        let plain = "def generate(rng):\n    return dict(n=1)\n";
        assert_eq!(combined(plain), plain);
        let source = "INPUTS = 'Any  `n`.'\ndef generate(rng, size):\n    return dict(n=size)\n\
                      def generate_wide(rng):\n    return generate(rng, 50)\n";
        let one = combined(source);
        assert!(
            one.contains("return generate_example(rng, 50)") && one.contains("return generate_wide(rng)\n"),
            "{one}"
        );
        assert!(one.contains("return generate_example(rng, rng.choice([1, 2, 2,"), "{one}");
        assert_eq!(combined(&one), one);
        assert_eq!(inputs_sentence(&one).as_deref(), Some("Any `n`."));
    }
}
