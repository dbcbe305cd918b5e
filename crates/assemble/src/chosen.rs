//! Makes the samples of a function whose examples and tests are chosen already.

use basics::random::Random;
use records::{ExecutedFunction, Sample};

use super::{
    assembler::Assembler,
    candidate::Candidate,
    examples::ExecutedExample,
    finish::{SampleDesign, finish},
    program::Program,
    render::{self, Rendered, code_block},
    select::{self, Selection},
    settings::Task,
};

/// What the prompt of an induction is made from.
pub struct PromptParts<'a> {
    /// The name of the function, which may be masked.
    pub function_name: &'a str,
    /// Its first line.
    pub signature: &'a str,
    /// The shown examples, worded.
    pub examples: &'a str,
}

/// The examples of an induction.
#[derive(Clone, Copy)]
pub struct Shown {
    /// They are so many of the first executions.
    pub count: usize,
    /// Whether they get the shortest format, and not a random one.
    pub is_brief: bool,
}

/// A sample for each task and rendering, unless its prompt is too long. An induction shows its examples
/// in the words of `prompt`. `shared` has the columns that do not depend on the examples.
pub fn samples(
    shared: &Sample,
    executed: &ExecutedFunction,
    Shown { count, is_brief }: Shown,
    assembler: &Assembler,
    prompt: impl Fn(PromptParts, &mut Random) -> String,
) -> Vec<Sample> {
    let settings = &assembler.settings;
    let examples: Vec<ExecutedExample> =
        executed.executions.iter().enumerate().filter_map(ExecutedExample::new).collect();
    let program = Program::new(executed, &examples, settings);
    let candidate = Candidate::new(executed, &program, &examples);
    let mut samples = Vec::new();
    for (task, rendering) in settings.task.iter().flat_map(|task| (0..settings.renderings).map(move |it| (*task, it))) {
        let mut id = executed.function.id.clone();
        if settings.task.len() > 1 || settings.renderings > 1 {
            id += &format!("/{}/{rendering}", task.as_str());
        }
        let mut random = Random::new(assembler.seed, &id);
        let (shown, Rendered { prompt, completion }) = if task == Task::Induction {
            let mut shown: Vec<usize> = (0..count).collect();
            shown.sort_by_key(|at| examples[*at].size_bytes);
            let listed: Vec<&ExecutedExample> = shown.iter().map(|at| &examples[*at]).collect();
            let brief =
                is_brief.then(|| render::shortest_examples(&executed.function, &program, &listed, &assembler.wording));
            let text =
                brief.flatten().unwrap_or_else(|| render::examples(&program, &listed, &assembler.wording, &mut random));
            let (function_name, signature) = (&*program.function_name, &*program.signature.text);
            let prompt = prompt(PromptParts { function_name, signature, examples: &text }, &mut random);
            (shown, Rendered { prompt, completion: code_block(&program.answer) })
        } else {
            let wording =
                if task == Task::Deduction { &assembler.wording.deduction } else { &assembler.wording.abduction };
            // The first calls are those on which the rules act.
            let mut order = Random::new(assembler.seed, &format!("{}/{}", executed.function.id, task.as_str()));
            let Some(&asked) = select::askable(&examples[..count], &mut order).get(rendering as usize) else {
                continue;
            };
            (vec![asked], render::question(&program, &examples[asked], wording, &mut random))
        };
        let sample = Sample {
            id,
            task: task.as_str().to_owned(),
            prompt,
            completion,
            function_name: program.function_name.clone(),
            code: program.source.clone(),
            traits: shared.traits.clone(),
            meta: shared.meta.clone(),
            provenance: shared.provenance.clone(),
            ..Sample::default()
        };
        let tests = (0..examples.len()).filter(|at| !shown.contains(at)).collect();
        let plan = SampleDesign {
            given: String::new(),
            selection: Selection { shown, tests },
            mutants: Vec::new(),
            episodes_only: false,
        };
        samples.extend(finish(sample, &candidate, plan, settings));
    }
    samples
}
