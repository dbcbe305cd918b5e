//! Improves a sample whose shown examples fit another function as well.

use basics::random::Random;
use records::{ExecutedFunction, Origin, Sample};

use super::{
    assembler::Assembler,
    candidate::Candidate,
    draft::Draft,
    evidence::Evidence,
    examples::{ExecutedExample, useful_examples},
    finish::{SampleDesign, finish},
    induction::given_code,
    program::Program,
    render,
    select::Selection,
};

/// Shows one more example that tells the two functions apart, and adds another one as a test if it is fair then.
///
/// `executed` has the examples of the sample, followed by inputs on which the other function differs, the simplest
/// first. `failed_tests` are the held-out examples on which it differs. Returns `None` if no prompt can show any of them.
pub fn with_counterexample(
    sample: &Sample,
    executed: &ExecutedFunction,
    failed_tests: &[usize],
    assembler: &Assembler,
) -> Option<Sample> {
    let (examples, own) = (examples_of(sample, executed, assembler)?, sample.examples.len());
    let program = Program::new(executed, &examples, &assembler.settings);
    let candidate = Candidate::new(executed, &program, &examples);
    let with_helpers = given_code(&candidate, true);
    let given = if with_helpers.source == sample.given { with_helpers } else { given_code(&candidate, false) };
    let evidence = Evidence::new(&candidate, &given);
    let is_weak = |selection: &Selection| {
        Draft { candidate: &candidate, given: &given, evidence: &evidence, selection }.weak_tests().is_some()
    };
    let tests: Vec<usize> = (0..own).filter(|index| !sample.shown.contains(index)).collect();
    let was_weak = is_weak(&Selection { shown: sample.shown.clone(), tests: tests.clone() });
    let select = |new: usize| {
        let shown = [&sample.shown[..], &[new]].concat();
        let revealed = evidence.of(&shown);
        let fair = (own..examples.len()).filter(|it| *it != new && evidence.facts[*it].is_subset(&revealed));
        let test = fair.min_by_key(|it| examples[*it].kind() != examples[new].kind());
        Selection { shown, tests: tests.iter().copied().filter(|it| *it != new).chain(test).collect() }
    };
    let lacks_test = |it: &Selection| !it.tests.iter().any(|test| *test >= own || failed_tests.contains(test));
    let selections = (own..examples.len()).chain(failed_tests.iter().copied()).map(select);
    let selection = selections.filter(|it| was_weak || !is_weak(it)).min_by_key(lacks_test)?;

    let in_prompt: Vec<&ExecutedExample> = selection.shown.iter().map(|index| &examples[*index]).collect();
    let (function, wording) = (&executed.function, &assembler.wording);
    let prompt =
        render::with_last_example(&sample.prompt, function, &program, &in_prompt, wording).unwrap_or_else(|| {
            let random = &mut Random::new(assembler.seed, &sample.id);
            render::induction(function, &program, &sample.given, &in_prompt, wording, random).prompt
        });
    let plan = SampleDesign { given: sample.given.clone(), selection, mutants: evidence.mutants, episodes_only: false };
    finish(Sample { prompt, ..sample.clone() }, &candidate, plan, &assembler.settings).ok()
}

/// The examples of the sample, and the further ones that a sample may have. `None` if the function has other outcomes
/// than the sample says, for example in another version of Python.
fn examples_of<'a>(
    sample: &Sample,
    executed: &'a ExecutedFunction,
    assembler: &Assembler,
) -> Option<Vec<ExecutedExample<'a>>> {
    let own = executed.executions.get(..sample.examples.len())?;
    let mut examples: Vec<ExecutedExample> = own.iter().enumerate().map(ExecutedExample::new).collect::<Option<_>>()?;
    let is_same = examples.iter().zip(&sample.examples).all(|(now, old)| now.result.ok() == old.output.as_deref());
    let (useful, _) = useful_examples(executed, "", assembler.settings.max_output_chars);
    let is_further = |example: &ExecutedExample| example.index >= own.len();
    let origin = Some(if sample.traits.generator.is_some() { Origin::Generator } else { Origin::Search });
    examples.extend(useful.into_iter().filter(is_further).map(|it| ExecutedExample { origin, ..it }));
    (is_same && executed.stable != Some(false)).then_some(examples)
}
