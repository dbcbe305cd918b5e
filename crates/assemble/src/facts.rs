//! Finds out which facts each example reveals about a function, such as a branch that it takes or a mutant that it
//! kills.
//!
//! A prompt should show all facts about the code. A test is *fair* if the shown examples reveal all facts that the test
//! reveals. The exception is a wide call, which goes beyond the other examples on purpose. It may have longer
//! values, and if a generator has made it, it may kill further mutants.
//!
//! An answer has to contain all code that the prompt does not give.

use std::collections::BTreeMap;

use fixedbitset::FixedBitSet;
use foldhash::HashMap;
use presentation::{Given, constants, vocabulary};
use python::literals::Literal;

use super::{
    candidate::SampleCandidate,
    coverage::has_run,
    executed_example::ExecutedExample,
    forms::{LONG, NEGATIVE, forms},
};

/// Something that an example reveals.
#[derive(PartialEq, Eq, Hash)]
enum Fact<'a> {
    /// The example has this kind of result.
    ResultKind(&'a str),
    /// It reaches this statement or branch of the function.
    Point(usize),
    /// It runs this statement of a helper that an answer has to contain.
    HelperStatement(usize),
    /// It runs this statement of the code that the prompt gives.
    GivenStatement(usize),
    /// It kills this mutant.
    Mutant(u32),
    /// This text of the program occurs in its input or its output.
    Constant(usize),
    /// One of its values has this type or is this special case. `parameter` is empty for the output.
    Form { parameter: &'a str, form: &'static str },
}

impl Fact<'_> {
    /// Whether the fact is about the code that an answer has to contain.
    fn is_essential(&self) -> bool {
        !matches!(self, Self::Form { .. } | Self::GivenStatement(_))
    }

    fn is_about_length(&self) -> bool {
        matches!(self, Self::Form { form: LONG, .. })
    }
}

/// The facts of all examples of a function. Each fact has a number, and a set of facts is a set of these numbers.
pub(crate) struct RevealedFacts {
    /// The facts that each example reveals.
    pub by_example: Vec<FixedBitSet>,
    /// The facts about the code, which a prompt should show. The other facts only decide which tests are fair.
    pub essential: FixedBitSet,
    /// The facts that say that a value is long.
    pub about_length: FixedBitSet,
    /// For each place in the arguments that holds texts or collections, the length that each example has there.
    pub lengths_by_place: Vec<Vec<usize>>,
    /// The indices of the mutants of the code that an answer has to contain.
    pub mutants: Vec<u32>,
    /// The constants of the code that an answer has to contain.
    pub constants: Vec<Literal>,
    /// The words of the signature.
    pub signature_words: String,
    /// The words of the given code.
    pub given_words: String,
}

impl RevealedFacts {
    /// `given` is the code that the prompt gives. The examples need not show what that code does.
    pub fn new(candidate: &SampleCandidate, given: &Given) -> Self {
        let SampleCandidate { executed, program, examples, .. } = candidate;
        let mutants_of_answer = program.numbered_mutants().filter(|(_, mutant)| !is_given(mutant.offset, given));
        let mutants: Vec<u32> = mutants_of_answer.map(|(index, _)| index).collect();
        let constants = constants_of_answer(&executed.function.program(), given);

        // `pass` completes the signature to a function that can be parsed.
        let signature_words = vocabulary(&format!("{} pass", program.signature.text));
        let given_words = vocabulary(&given.source);
        // These texts become facts. Single characters do not, nor do texts that the given code shows already.
        let texts: Vec<String> = constants
            .iter()
            .filter_map(as_written)
            .filter(|text| text.len() > 1 && !given_words.contains(text))
            .collect();

        let mut numbers = FactNumbers::default();
        let mut by_example = Vec::new();
        for (index, example) in examples.iter().enumerate() {
            let mut facts = facts_about_execution(candidate, index, given, &mutants);
            add_facts_about_values(&mut facts, example, &texts);
            by_example.push(facts.into_iter().map(|fact| numbers.number_of(fact)).collect());
        }

        Self {
            by_example,
            essential: numbers.matching(Fact::is_essential),
            about_length: numbers.matching(Fact::is_about_length),
            lengths_by_place: lengths_by_place(examples),
            mutants,
            constants,
            signature_words,
            given_words,
        }
    }

    /// Returns the facts that the examples with these indices reveal together.
    pub fn revealed_by(&self, examples: &[usize]) -> FixedBitSet {
        let mut revealed = FixedBitSet::new();
        for &index in examples {
            revealed.union_with(&self.by_example[index]);
        }
        revealed
    }
}

/// Numbers facts in the order in which they first occur.
#[derive(Default)]
struct FactNumbers<'a> {
    by_fact: HashMap<Fact<'a>, usize>,
}

impl<'a> FactNumbers<'a> {
    fn number_of(&mut self, fact: Fact<'a>) -> usize {
        let next_number = self.by_fact.len();
        *self.by_fact.entry(fact).or_insert(next_number)
    }

    fn matching(&self, condition: impl Fn(&Fact<'a>) -> bool) -> FixedBitSet {
        self.by_fact.iter().filter(|(fact, _)| condition(fact)).map(|(_, number)| *number).collect()
    }
}

/// Whether this byte of the program is a part of the given code.
fn is_given(offset: u32, given: &Given) -> bool {
    given.bytes.iter().any(|bytes| bytes.contains(&offset))
}

/// Returns the constants outside of the given code, each of them once.
fn constants_of_answer(program: &str, given: &Given) -> Vec<Literal> {
    let mut distinct = Vec::new();
    for constant in constants(program) {
        if !is_given(constant.offset, given) && !distinct.contains(&constant.value) {
            distinct.push(constant.value);
        }
    }
    distinct
}

/// Returns the kind of result of the example with this index, the code that it runs, and which of `mutants` it kills.
fn facts_about_execution<'a>(
    candidate: &SampleCandidate<'a>,
    index: usize,
    given: &Given,
    mutants: &[u32],
) -> Vec<Fact<'a>> {
    let example = &candidate.examples[index];
    let mut facts = vec![Fact::ResultKind(example.kind())];
    facts.extend(candidate.coverage.points(index).ones().map(Fact::Point));

    for (number, statement) in candidate.program.anatomy.context.iter().enumerate() {
        if !has_run(&statement.code, example.context_lines, example, candidate.program) {
            continue;
        }
        if is_given(statement.code.bytes.start, given) {
            facts.push(Fact::GivenStatement(number));
        } else {
            facts.push(Fact::HelperStatement(number));
        }
    }

    facts.extend(example.killed.iter().copied().filter(|mutant| mutants.contains(mutant)).map(Fact::Mutant));
    facts
}

/// Adds the forms of the example's arguments and output, and which `texts` of the program occur in them.
fn add_facts_about_values<'a>(facts: &mut Vec<Fact<'a>>, example: &ExecutedExample<'a>, texts: &[String]) {
    for (parameter, source) in example.values() {
        for (number, text) in texts.iter().enumerate() {
            if source.contains(text) {
                facts.push(Fact::Constant(number));
            }
        }

        for form in forms(source) {
            let is_long_on_purpose = example.is_wide() && form == LONG;
            // A result that passes zero on its way beyond the shown ones follows the same rule.
            let has_passed_zero = example.is_pushed() && parameter.is_empty() && form == NEGATIVE;
            if !is_long_on_purpose && !has_passed_zero {
                facts.push(Fact::Form { parameter, form });
            }
        }
    }
}

/// Returns a list for each place that holds texts or collections, with the length that each example has there. An
/// example that has no text or collection at a place gets the length 0.
fn lengths_by_place(examples: &[ExecutedExample]) -> Vec<Vec<usize>> {
    let mut places = BTreeMap::new();
    for (index, example) in examples.iter().enumerate() {
        for (place, length) in inputs::wide::lengths_in(example.arguments) {
            let lengths = places.entry(place).or_insert_with(|| vec![0; examples.len()]);
            lengths[index] = length;
        }
    }
    places.into_values().collect()
}

/// Returns a string or bytes constant as it appears between the quotes of a `repr`. Returns `None` for other constants.
pub(crate) fn as_written(constant: &Literal) -> Option<String> {
    if !matches!(constant, Literal::Str(_) | Literal::Bytes(_)) {
        return None;
    }

    let source = constant.source();
    let (_prefix, after_opening_quote) = source.split_once('\'')?;
    let text = after_opening_quote.strip_suffix('\'')?;
    // `source` escapes quotes, and writes a control character as `\U0000001b`. A `repr` has `\x1b` instead.
    Some(text.replace("\\'", "'").replace("\\\"", "\"").replace("\\U000000", "\\x"))
}
