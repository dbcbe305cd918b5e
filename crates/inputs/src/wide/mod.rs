//! Wide calls: valid calls with larger and smaller numbers, other words and longer lists than the examples have. They
//! test answers, so that an answer loses if it is right only for the shown values.
//!
//! A model writes `generate` for the examples, and `generate_wide` for these calls. [`combined`] makes one generator of
//! both, so whoever draws fresh inputs gets both kinds. [`marked`] and [`split`] tell them apart again.
//!
//! No prompt shows a wide call. They need no mutants, because they are fair if they run only shown code.

mod names;
mod narrow;
mod ranges;
mod stretch;

use python::{
    Statement,
    answer::value_in,
    literals::Literal,
    presentation::syntax::{function, reads},
    with_module,
};
use records::Draws;

pub use self::{
    names::with_longer_names,
    narrow::{FEW_VALUES, narrow_parameters},
    ranges::{lengths_in, most_telling},
    stretch::{is_stretched, stretched},
};

/// The name that the model's `generate` has in a combined generator.
const EXAMPLE: &str = "generate_example";
const WIDE: &str = "generate_wide";
/// The numbers of entries that a generator with a `size` is asked for. Tiny calls show one rule alone. In long ones,
/// state ends and begins again.
const EXAMPLE_SIZES: &str = "1, 2, 2, 3, 3, 3, 4, 4, 5, 6, 8, 10, 12, 16, 20";
const WIDE_SIZES: &str = "1, 2, 3, 4, 6, 8, 12, 16, 24, 32";
/// A marked call has this keyword. No parameter can have such a name. Its value is `True`, or why the draw failed.
const MARK: &str = "is wide";

/// The number of parameters without a default that a function of the source has. `None` if there is no such function.
fn parameter_count(source: &str, name: &str) -> Option<usize> {
    let count = with_module(source, |module| {
        let parameters = function(module, name)?.parameters.iter_non_variadic_params();
        Some(parameters.filter(|it| it.default().is_none()).count())
    });
    count.ok()?
}

/// Whether the generator draws wide calls.
pub fn is_wide(source: &str) -> bool {
    parameter_count(source, WIDE).is_some()
}

/// The source with another name for `generate`. That name may be followed by a `size`.
fn with_example_name(source: &str) -> String {
    let renamed = with_module(source, |module| module.renamed("generate", EXAMPLE)).ok().flatten();
    renamed.unwrap_or_else(|| format!("{}\n\n\n{EXAMPLE} = generate\n", source.trim_end()))
}

/// One `generate(rng)` that draws both kinds of calls, and chooses their sizes. A generator that is one already stays.
pub fn combined(source: &str) -> String {
    let takes_size = |name| parameter_count(source, name) == Some(2);
    let draws_wide = |it: &Statement| it.bound_names(source).contains(&"generate") && reads(it).contains(WIDE);
    let is_combined = with_module(source, |module| module.statements.iter().any(draws_wide)).unwrap_or(false);
    if is_combined || !is_wide(source) && !takes_size("generate") {
        return source.to_owned();
    }
    let size = |name, sizes| if takes_size(name) { format!(", rng.choice([{sizes}])") } else { String::new() };
    let mut body = String::new();
    if is_wide(source) {
        body += &format!("    if rng.random() < 0.4:\n        return {WIDE}(rng{})\n", size(WIDE, WIDE_SIZES));
    }
    body += &format!("    return {EXAMPLE}(rng{})\n", size("generate", EXAMPLE_SIZES));
    format!("{}\n\n\ndef generate(rng):\n{body}", with_example_name(source).trim_end())
}

/// A combined generator whose wide calls have a mark.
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
    let (mut ordinary, mut wide) = (Vec::new(), Vec::new());
    for mut draw in draws {
        let mark = draw.as_mut().ok().and_then(|call| call.extract_if(.., |(name, _)| name == MARK).next());
        match mark.and_then(|(_, value)| Literal::parse(&value)) {
            None => ordinary.push(draw),
            Some(Literal::Str(fault)) => wide.push(Err(fault)),
            Some(_) => wide.push(draw),
        }
    }
    (ordinary, wide)
}

/// The generator's sentence `INPUTS`, which says which inputs count.
pub fn inputs_sentence(generator: &str) -> Option<String> {
    let Literal::Str(text) = value_in(generator, "INPUTS")? else { return None };
    Some(text.split_whitespace().collect::<Vec<_>>().join(" ")).filter(|it| !it.is_empty())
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
