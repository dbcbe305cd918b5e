//! Reads the function that a model has derived from a seed, and its calls.

use python::{
    answer::{WrittenFunction, functions_in},
    entries, examples_block, family_of, with_module, without_reasoning,
};
use records::{
    Call, Function, GeneratedInputs,
    derive::{Derivation, Lineage},
    reason::Reason,
};

/// Applies the collector's rules to a function of a program. It takes the program, the function's name and the value of
/// `--imports`. The error has the reason of a rejection, and a sentence.
pub type Collect = fn(&str, &str, &[String]) -> Result<Function, (Reason, String)>;

const MAX_INTENT_CHARS: usize = 1_200;

/// The new function with its inputs, which are empty if the answer has none. The error has the reason of a rejection, and
/// a sentence for the model.
pub fn inputs_of(derivation: &Derivation, collect: Collect) -> Result<GeneratedInputs, (Reason, String)> {
    let Derivation { seed, generation, repairs_left, wants_review } = derivation;
    let unusable = |problem: &str| {
        let cut_off = if generation.finish_reason == "length" { ", because it was cut off (--max-tokens)" } else { "" };
        (Reason::NotDerived, [problem, cut_off].concat())
    };
    let answer = without_reasoning(&generation.completion);
    let examples = examples_block(&answer).map(|block| block.source).unwrap_or_default();
    // The function itself may have been cut off at the end of a line.
    if generation.finish_reason == "length" && examples.is_empty() {
        return Err(unusable("it is not complete"));
    }
    let calls: Vec<Call> = entries(&examples).into_iter().flatten().flatten().collect();
    let mut functions = functions_in(&answer);
    let count = functions.len();
    functions.retain(|function| !is_seed(function, &seed.function));
    let Some(WrittenFunction { name, program, .. }) = chosen(&functions, &calls) else {
        return Err(unusable(if count == 0 {
            "it has no Python block with a function"
        } else {
            "its function is the parent"
        }));
    };
    let own = collect(program, name, &seed.imports).map_err(|(reason, problem)| match reason {
        Reason::Secret => (reason, problem),
        _ => (Reason::NotDerived, format!("{reason}: {problem}")),
    })?;
    let lineage = Lineage { intent: intent_in(&answer), ..*seed.function.lineage.clone().unwrap_or_default() };
    let Function { id, validation, meta, .. } = seed.function.clone();
    Ok(GeneratedInputs {
        function: Function { id, validation, meta, lineage: Some(Box::new(lineage)), ..own },
        examples: calls_alone(examples, &calls),
        generation: generation.clone(),
        repairs_left: *repairs_left,
        wants_review: *wants_review,
        declined: None,
    })
}

/// The block of the list may also hold the function and its tests, which must not run again.
fn calls_alone(examples: String, calls: &[Call]) -> String {
    let is_plain = !calls.is_empty() && calls.iter().all(crate::table::has_only_literals);
    let has_more = with_module(&examples, |module| module.statements.len() > 1).unwrap_or(false);
    if is_plain && has_more { python::examples_code(calls.iter().map(|call| python::dict_of(call))) } else { examples }
}

fn is_seed(function: &WrittenFunction, seed: &Function) -> bool {
    let structure = |code: &str| with_module(code, |module| module.structure_of_all()).ok();
    let family = family_of(&function.program, &function.name);
    family.is_some()
        && (family == family_of(&seed.code, &seed.name) || structure(&function.program) == structure(&seed.code))
}

/// The function that the calls are for. Among several, it is the last that no other one uses.
fn chosen<'a>(functions: &'a [WrittenFunction], calls: &[Call]) -> Option<&'a WrittenFunction> {
    let is_test = |it: &WrittenFunction| it.name == "main" || it.name.starts_with("test_") || it.parameters.is_empty();
    let is_generator = |it: &WrittenFunction| it.parameters == ["rng"];
    let is_candidate = |it: &WrittenFunction| !is_test(it) && !is_generator(it);
    functions.iter().max_by_key(|function| {
        let fits = |call: &&Call| call.iter().all(|(name, _)| function.parameters.contains(name));
        let is_helper = functions.iter().any(|other| is_candidate(other) && other.helpers.contains(&function.name));
        (is_candidate(function), calls.iter().filter(fits).count(), !is_helper)
    })
}

/// The text after the label `intent:`, wherever it stands, in one line. Without a label, the words before the code.
pub(crate) fn intent_in(answer: &str) -> String {
    let after_label = |line: &'_ str| {
        let text = line.trim_start_matches(['#', '*', '_', '-', '>', ' ']);
        let rest =
            text.get(.."intent".len()).filter(|it| it.eq_ignore_ascii_case("intent")).map(|it| &text[it.len()..])?;
        let rest = rest.trim_start_matches(['*', '_', ' ']);
        (rest.is_empty() || rest.starts_with(':')).then(|| rest.trim_start_matches(['*', '_', ':', ' ']).to_owned())
    };
    let mut lines = answer.lines();
    let text = match lines.find_map(after_label) {
        None => answer.split("```").next().unwrap_or_default().to_owned(),
        Some(first) => {
            let is_code = |line: &str| ["```", "def ", "import ", "from ", "@"].iter().any(|it| line.starts_with(it));
            let further = lines.skip_while(|line| first.is_empty() && line.trim().is_empty());
            let further = further.take_while(|line| !line.trim().is_empty() && !is_code(line));
            further.fold(first.clone(), |text, line| format!("{text} {}", line.trim_start_matches('#')))
        }
    };
    text.split_whitespace().collect::<Vec<_>>().join(" ").chars().take(MAX_INTENT_CHARS).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    const CODE: &str = "```python\ndef f(a):\n    return g(a)\n```\n";

    #[test]
    fn the_intent_is_found_wherever_it_stands() {
        for answer in [
            format!("intent: It adds\nall.\n\n{CODE}"),
            format!("{CODE}**Intent:** It adds all.\n\nAnything else?"),
            format!("This is intentionally hard.\n\n## Intent\n\nIt adds all.\n{CODE}"),
            CODE.replace("def", "# intent: It adds\n# all.\ndef"),
            format!("It adds all.\n{CODE}"),
        ] {
            assert_eq!(intent_in(&answer), "It adds all.", "{answer}");
        }
    }

    #[test]
    fn helpers_and_tests_are_not_the_derived_function() {
        for more in [
            "def g(a):\n    return a",
            "def test_f():\n    assert f(1)",
            "def main():\n    print(f(1))",
            "def h(b):\n    return f(b)",
        ] {
            let functions = functions_in(&format!("{CODE}```python\n{more}\n```"));
            let name = chosen(&functions, &[vec![("a".into(), "1".into())]]).map(|it| &*it.name);
            assert_eq!(name, Some("f"), "{more}");
        }
    }
}
