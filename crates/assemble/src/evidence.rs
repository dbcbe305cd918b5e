//! What each example reveals about a function. A test is fair if the shown examples reveal all that it does. A wide
//! call may kill further mutants, and may be longer.

use std::collections::BTreeMap;

use fixedbitset::FixedBitSet;
use foldhash::HashMap;
use python::{
    CoveragePoint,
    literals::Literal,
    presentation::{Given, constants, vocabulary},
};

use super::{
    candidate::Candidate,
    coverage::has_run,
    examples::{ExecutedExample, values},
};

/// Something that an example reveals.
#[derive(PartialEq, Eq, Hash)]
enum Fact<'a> {
    Kind(&'a str),
    /// A statement or a branch.
    Point(usize),
    /// A statement of the context that an answer has to contain, and one that is given.
    Context(usize),
    Given(usize),
    Mutant(u32),
    /// A text of the program that occurs in the input or the output.
    Constant(usize),
    /// The type of an argument or of the output, or a special case such as an empty value.
    Form(&'a str, &'static str),
}

/// The facts of all examples, by numbers.
pub(crate) struct Evidence {
    /// What each example reveals.
    pub facts: Vec<FixedBitSet>,
    /// The facts about the code, which a prompt should show. The others only decide which tests are fair.
    pub essential: FixedBitSet,
    /// The facts that say that a value is long.
    pub of_length: FixedBitSet,
    /// For each place in the arguments, the length that each example has there.
    pub lengths: Vec<Vec<usize>>,
    /// The mutants of the code that an answer has to contain.
    pub mutants: Vec<u32>,
    /// The constants of that code.
    pub constants: Vec<Literal>,
    /// The words of the signature and of the given code.
    pub signature_words: String,
    pub given_words: String,
}

impl Evidence {
    /// A prompt need not show what the given code does.
    pub fn new(candidate: &Candidate, given: &Given) -> Self {
        let Candidate { executed, program, examples, coverage, .. } = candidate;
        let is_open = |offset: u32| !given.bytes.iter().any(|bytes| bytes.contains(&offset));
        let mutants = (0..).zip(&program.mutants).filter(|(_, mutant)| is_open(mutant.offset));
        let mutants: Vec<u32> = mutants.map(|(index, _)| index).collect();
        let mut open_constants = Vec::new();
        for constant in constants(&executed.function.program()).into_iter().filter(|it| is_open(it.offset)) {
            open_constants.extend(Some(constant.value).filter(|it| !open_constants.contains(it)));
        }
        let (signature_words, given_words) =
            (vocabulary(&format!("{} pass", program.signature.text)), vocabulary(&given.source));
        let texts: Vec<String> = open_constants
            .iter()
            .filter_map(as_written)
            .filter(|it| it.len() > 1 && !given_words.contains(it))
            .collect();
        let mut numbers = HashMap::<Fact, usize>::default();
        let mut all = Vec::new();
        for (index, example) in examples.iter().enumerate() {
            let mut facts = vec![Fact::Kind(example.kind())];
            facts.extend(coverage.points(index).ones().map(Fact::Point));
            for (at, CoveragePoint { code, .. }) in program.anatomy.context.iter().enumerate() {
                let fact = if is_open(code.bytes.start) { Fact::Context(at) } else { Fact::Given(at) };
                facts.extend(has_run(code, example.context_lines, example, program).then_some(fact));
            }
            facts.extend(example.killed.iter().copied().filter(|it| mutants.contains(it)).map(Fact::Mutant));
            for (name, source) in values(example) {
                facts.extend((0..texts.len()).filter(|at| source.contains(&texts[*at])).map(Fact::Constant));
                let forms = forms(source).filter(|form| !(example.is_wide() && *form == "long"));
                facts.extend(forms.map(|form| Fact::Form(name, form)));
            }
            let number = |fact| {
                let next = numbers.len();
                *numbers.entry(fact).or_insert(next)
            };
            all.push(facts.into_iter().map(number).collect());
        }
        let essential = numbers
            .iter()
            .filter(|(fact, _)| !matches!(fact, Fact::Form(..) | Fact::Given(_)))
            .map(|(_, it)| *it)
            .collect();
        let of_length = numbers.iter().filter(|(fact, _)| matches!(fact, Fact::Form(_, "long")));
        let of_length = of_length.map(|(_, number)| *number).collect();
        let lengths = lengths_by_place(examples);
        Self {
            facts: all,
            essential,
            of_length,
            lengths,
            mutants,
            constants: open_constants,
            signature_words,
            given_words,
        }
    }

    /// What these examples reveal together.
    pub fn of(&self, examples: &[usize]) -> FixedBitSet {
        let mut all = FixedBitSet::new();
        examples.iter().for_each(|index| all.union_with(&self.facts[*index]));
        all
    }
}

fn lengths_by_place(examples: &[ExecutedExample]) -> Vec<Vec<usize>> {
    let mut places = BTreeMap::new();
    for (index, example) in examples.iter().enumerate() {
        for (place, length) in inputs::wide::lengths_in(example.arguments) {
            places.entry(place).or_insert_with(|| vec![0; examples.len()])[index] = length;
        }
    }
    places.into_values().collect()
}

/// A text as it appears between the quotes of a `repr`.
pub(crate) fn as_written(constant: &Literal) -> Option<String> {
    let source = matches!(constant, Literal::Str(_) | Literal::Bytes(_)).then(|| constant.source())?;
    let text = source.split_once('\'')?.1.strip_suffix('\'')?;
    Some(text.replace("\\'", "'").replace("\\\"", "\"").replace("\\U000000", "\\x"))
}

/// The type of a value, and the special cases that it is. Functions that agree otherwise often differ in these.
pub(crate) fn forms(source: &str) -> impl Iterator<Item = &'static str> {
    let is_text = source.ends_with(['\'', '"']);
    let inner = source.trim_start_matches('b').get(1..).and_then(|it| it.strip_suffix(['\'', '"'])).unwrap_or_default();
    let is_mark = |it: char| !it.is_alphanumeric();
    let kind = match source.chars().next() {
        Some('b') if is_text => "bytes",
        _ if is_text => "str",
        Some('[') => "list",
        Some('(') => "tuple",
        Some('{') => "dict or set",
        _ if source == "None" => "None",
        _ if source == "True" || source == "False" => "bool",
        Some('-' | '0'..='9') if source.contains(['.', 'e']) => "float",
        Some('-' | '0'..='9') => "int",
        _ => "object",
    };
    let words: Vec<&str> = source.split(is_mark).filter(|word| !word.is_empty()).take(60).collect();
    let special = [
        ("repeated element", kind != "float" && (1..words.len()).any(|at| words[..at].contains(&words[at]))),
        ("long", words.len() > 8),
        ("empty", matches!(source, "''" | "b''" | "[]" | "()" | "{}" | "set()" | "0" | "0.0")),
        ("empty element", !is_text && source.len() > 2 && ["''", "[]", "None"].iter().any(|it| source.contains(it))),
        ("negative", source.starts_with('-')),
        ("exponent", kind == "float" && source.contains('e')),
        ("NaN", source.contains("float('nan')")),
        ("infinite", source.contains("float('inf')") || source.contains("float('-inf')")),
        ("not ASCII", !source.is_ascii()),
        ("line break", source.contains("\\n")),
        ("other escape", source.replace("\\n", "").contains('\\')),
        ("space at an end", inner.starts_with(' ') || inner.ends_with(' ')),
        ("line break at the end", inner.ends_with("\\n")),
        ("mark at the start", inner.starts_with(is_mark)),
        ("mark at the end", inner.ends_with(is_mark)),
        ("repeated mark", inner.chars().zip(inner.chars().skip(1)).any(|(a, b)| a == b && is_mark(a))),
        ("quote", inner.contains(['\'', '"'])),
        ("capital", inner.contains(char::is_uppercase)),
        ("digit", inner.contains(char::is_numeric)),
        ("space", inner.contains(' ')),
    ];
    special.into_iter().filter(|(_, applies)| *applies).map(|(form, _)| form).chain([kind])
}
