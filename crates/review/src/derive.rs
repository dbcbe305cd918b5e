//! Reads the answer in which a model has derived a new function from a seed, which holds the parent function. The
//! answer should have the function, a sentence about its intent, and a list of calls.

use extraction::family_of;
use markup::without_reasoning;
use python::{entries, with_module};
use records::{
    Call, Function, GeneratedInputs, Generation,
    derive::{Derivation, Lineage, Seed},
    reason::Reason,
};
use replies::{WrittenFunction, examples_block, functions_in};

use crate::batch::has_only_literals;

/// Checks a function of a program in the same way as the collector, which extracts functions from source files. It
/// takes the program, the function's name and the value of `--imports`. The error has the reason of a rejection, and
/// a sentence.
pub type Collect = fn(&str, &str, &[String]) -> Result<Function, (Reason, String)>;

const MAX_INTENT_CHARS: usize = 1_200;

/// Returns the new function with its inputs, which are empty if the answer has none. The error has the reason of a
/// rejection, and a sentence for the model.
pub fn inputs_of(derivation: &Derivation, collect: Collect) -> Result<GeneratedInputs, (Reason, String)> {
    let Derivation { seed, generation, repairs_left, wants_review } = derivation;
    let answer = without_reasoning(&generation.completion);
    let examples = examples_block(&answer).map(|block| block.source).unwrap_or_default();

    // If the answer ends before its calls, the function may have been cut off at the end of a line, and still parse.
    if is_cut_off(generation) && examples.is_empty() {
        return Err(unusable_answer("it is not complete", generation));
    }

    let calls: Vec<Call> = entries(&examples).unwrap_or_default().into_iter().flatten().collect();
    let mut functions = functions_in(&answer);
    if functions.is_empty() {
        return Err(unusable_answer("it has no Python block with a function", generation));
    }

    // The new function is the one that the calls are for. Copies of the parent do not count.
    functions.retain(|function| !is_copy_of(&seed.function, function));
    let written =
        function_for_calls(&functions, &calls).ok_or((Reason::NotDerived, "its function is the parent".into()))?;
    let collected =
        collect(&written.program, &written.name, &seed.imports).map_err(|(reason, problem)| match reason {
            // A rejection for a secret in the code keeps its reason. Any other rejection becomes `NotDerived`, and
            // its original reason goes into the message.
            Reason::Secret => (reason, problem),
            _ => (Reason::NotDerived, format!("{reason}: {problem}")),
        })?;

    Ok(GeneratedInputs {
        function: with_identity_of_seed(collected, seed, intent_in(&answer)),
        examples: only_the_calls(examples, &calls),
        generation: generation.clone(),
        repairs_left: *repairs_left,
        wants_review: *wants_review,
    })
}

fn is_cut_off(generation: &Generation) -> bool {
    generation.finish_reason == "length"
}

/// Such an answer says nothing about the seed, so the function counts as failed.
fn unusable_answer(problem: &str, generation: &Generation) -> (Reason, String) {
    let cause = if is_cut_off(generation) { ", because it was cut off (--max-tokens)" } else { "" };
    (Reason::RequestFailed, format!("{problem}{cause}"))
}

fn is_copy_of(parent: &Function, function: &WrittenFunction) -> bool {
    let Some(family) = family_of(&function.program, &function.name) else { return false };
    let structure = |code: &str| with_module(code, extraction::structure_of_all).ok();

    Some(family) == family_of(&parent.code, &parent.name) || structure(&function.program) == structure(&parent.code)
}

/// Chooses among the functions of an answer. The criteria are, from the most important one: it is no test or generator,
/// it accepts the most calls, it is no helper of another function, and it comes last.
fn function_for_calls<'a>(functions: &'a [WrittenFunction], calls: &[Call]) -> Option<&'a WrittenFunction> {
    functions.iter().max_by_key(|function| {
        let accepts = |call: &&Call| call.iter().all(|(name, _)| function.parameters.contains(name));
        let accepted_calls = calls.iter().filter(accepts).count();
        let is_helper = functions.iter().any(|other| is_real_function(other) && other.helpers.contains(&function.name));

        (is_real_function(function), accepted_calls, !is_helper)
    })
}

/// Whether a function is neither a test nor a generator of calls.
fn is_real_function(function: &WrittenFunction) -> bool {
    let is_test = function.name == "main" || function.name.starts_with("test_") || function.parameters.is_empty();
    let is_generator = function.parameters == ["rng"];
    !is_test && !is_generator
}

/// Gives the new function the id, the meta data and the lineage that the run has prepared for it in the seed.
fn with_identity_of_seed(function: Function, seed: &Seed, intent: String) -> Function {
    let Function { id, validation, meta, lineage, .. } = seed.function.clone();
    let lineage = Lineage { intent, ..*lineage.unwrap_or_default() };
    Function { id, validation, meta, lineage: Some(Box::new(lineage)), ..function }
}

/// The code block with the calls may also hold the function and its tests, which must not run again. If all arguments
/// are literals, this returns a new block that has only the calls. Otherwise it returns the block unchanged.
fn only_the_calls(block: String, calls: &[Call]) -> String {
    let calls_stand_alone = !calls.is_empty() && calls.iter().all(has_only_literals);
    let has_other_statements = with_module(&block, |module| module.statements.len() > 1).unwrap_or(false);

    if calls_stand_alone && has_other_statements {
        python::examples_code(calls.iter().map(|call| python::dict_of(call)))
    } else {
        block
    }
}

/// Returns the paragraph after the label `intent:` as one line. Without such a label, returns the text before the code.
fn intent_in(answer: &str) -> String {
    let text = labelled_intent(answer).unwrap_or_else(|| answer.split("```").next().unwrap_or_default().to_owned());

    let one_line = text.split_whitespace().collect::<Vec<_>>().join(" ");
    one_line.chars().take(MAX_INTENT_CHARS).collect()
}

/// Returns the paragraph that begins with the label. The label may be a heading, or stand in a Python comment.
fn labelled_intent(answer: &str) -> Option<String> {
    let mut lines = answer.lines();
    let rest_of_label_line = lines.find_map(text_after_label)?;

    // After a heading, empty lines may come before the paragraph.
    let is_heading = rest_of_label_line.is_empty();
    let following_lines = lines.skip_while(|line| is_heading && line.trim().is_empty());

    let mut paragraph = rest_of_label_line.to_owned();
    for line in following_lines {
        let is_code = ["```", "def ", "import ", "from ", "@"].iter().any(|start| line.starts_with(start));
        if line.trim().is_empty() || is_code {
            break;
        }
        paragraph.push(' ');
        paragraph.push_str(line.trim_start_matches('#'));
    }
    Some(paragraph)
}

/// Returns the rest of a line that begins with the label `intent`, in any case and with any Markdown around it.
fn text_after_label(line: &str) -> Option<&str> {
    const LABEL: &str = "intent";

    let without_markdown = line.trim_start_matches(['#', '*', '_', '-', '>', ' ']);
    let (first_word, rest) = without_markdown.split_at_checked(LABEL.len())?;
    if !first_word.eq_ignore_ascii_case(LABEL) {
        return None;
    }

    // Without a colon or the end of the line, the word is just a part of a sentence.
    let rest = rest.trim_start_matches(['*', '_', ' ']);
    if !rest.is_empty() && !rest.starts_with(':') {
        return None;
    }
    Some(rest.trim_start_matches(['*', '_', ':', ' ']))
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
            let name =
                function_for_calls(&functions, &[vec![("a".into(), "1".into())]]).map(|function| &*function.name);
            assert_eq!(name, Some("f"), "{more}");
        }
    }
}
