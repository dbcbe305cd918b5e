//! Makes the samples of a function whose shown examples and tests the caller has chosen. The crate `variants` uses
//! this.
//!
//! An *example* is a call of the function with its result. A prompt shows some examples, and the others are *tests* for
//! an answer. A *task* is what a sample asks for: the function (induction), an output (deduction) or an input
//! (abduction). A *rendering* is one of several samples for the same task.

use basics::random::Random;
use records::{ExecutedFunction, Sample};

use super::{
    assembler::Assembler,
    candidate::SampleCandidate,
    examples::all_examples,
    executed_example::ExecutedExample,
    finish::{SampleDesign, finish},
    program::PreparedProgram,
    program_samples::sample_id,
    render::{self, Rendered},
    select,
    settings::Task,
    text::code_block,
};

/// The parts from which the caller writes the prompt that asks for the function.
pub struct PromptParts<'a> {
    /// The name of the function, which may be masked.
    pub function_name: &'a str,
    /// The `def` line of the function.
    pub signature: &'a str,
    /// The text of the shown examples.
    pub examples: &'a str,
}

/// Which examples a prompt shows, and how it writes them.
#[derive(Clone, Copy)]
pub struct Shown {
    /// The prompt shows the first `count` executions.
    pub count: usize,
    /// Whether the examples get the shortest format instead of a random one.
    pub is_brief: bool,
}

/// Makes a sample for each task and rendering, and leaves out those whose prompts are too long.
///
/// All samples get the traits, the meta data and the provenance of `shared`. `write_prompt` writes the prompts that ask
/// for the function.
pub fn samples(
    shared: &Sample,
    executed: &ExecutedFunction,
    shown: Shown,
    assembler: &Assembler,
    write_prompt: impl Fn(PromptParts, &mut Random) -> String,
) -> Vec<Sample> {
    let settings = &assembler.settings;
    let examples = all_examples(executed);
    let program = PreparedProgram::new(executed, &examples, settings);
    let candidate = SampleCandidate::new(executed, &program, &examples);
    let writer = ChosenSampleWriter { shared, candidate, shown, assembler, write_prompt };

    let mut samples = Vec::new();
    for &task in &settings.task {
        for rendering in 0..settings.renderings {
            if let Some(sample) = writer.write(task, rendering) {
                samples.push(sample);
            }
        }
    }
    samples
}

/// Holds what all samples of one call of [`samples`] have in common.
struct ChosenSampleWriter<'a, F> {
    shared: &'a Sample,
    candidate: SampleCandidate<'a>,
    shown: Shown,
    assembler: &'a Assembler,
    write_prompt: F,
}

impl<F: Fn(PromptParts, &mut Random) -> String> ChosenSampleWriter<'_, F> {
    /// Returns `None` if the prompt is too long, or if no example is left to ask about.
    fn write(&self, task: Task, rendering: u32) -> Option<Sample> {
        let SampleCandidate { executed, program, examples, .. } = self.candidate;
        let Assembler { settings, seed, .. } = self.assembler;
        let id = sample_id(&executed.function.id, task, rendering, settings);
        let mut random = Random::new(*seed, &id);

        let (shown_indices, rendered) = match task {
            Task::Induction => self.induction(&mut random),
            Task::Deduction | Task::Abduction => self.question(task, rendering, &mut random)?,
        };

        let unfinished = Sample {
            id,
            task: task.as_str().to_owned(),
            prompt: rendered.prompt,
            completion: rendered.completion,
            function_name: program.function_name.clone(),
            code: program.source.clone(),
            traits: self.shared.traits.clone(),
            meta: self.shared.meta.clone(),
            provenance: self.shared.provenance.clone(),
            ..Sample::default()
        };
        let design = SampleDesign::testing_the_rest(shown_indices, examples.len());
        finish(unfinished, &self.candidate, design, settings).ok()
    }

    /// Writes the text of a sample that asks for the function. Also returns the indices of the shown examples, the
    /// shortest first.
    fn induction(&self, random: &mut Random) -> (Vec<usize>, Rendered) {
        let SampleCandidate { program, examples, .. } = self.candidate;
        let mut shown_indices: Vec<usize> = (0..self.shown.count).collect();
        shown_indices.sort_by_key(|&index| examples[index].size_bytes);

        let shown: Vec<&ExecutedExample> = shown_indices.iter().map(|&index| &examples[index]).collect();
        let parts = PromptParts {
            function_name: &program.function_name,
            signature: &program.signature.text,
            examples: &self.write_examples(&shown, random),
        };

        let prompt = (self.write_prompt)(parts, random);
        (shown_indices, Rendered { prompt, completion: code_block(&program.answer) })
    }

    fn write_examples(&self, shown: &[&ExecutedExample], random: &mut Random) -> String {
        let SampleCandidate { executed, program, .. } = self.candidate;
        let wording = &self.assembler.wording;

        if self.shown.is_brief
            && let Some(text) = render::shortest_examples(&executed.function, program, shown, wording)
        {
            return text;
        }
        render::examples(program, shown, wording, random)
    }

    /// Writes the text of a sample that asks about one call. Also returns the index of that call, as the only shown
    /// example.
    fn question(&self, task: Task, rendering: u32, random: &mut Random) -> Option<(Vec<usize>, Rendered)> {
        let SampleCandidate { executed, program, examples, .. } = self.candidate;
        // A *variant* is a version of the function with changed behaviour. The caller has put the calls that these
        // changes affect at the start of the list, and the question is about one of those calls.
        let first_examples = &examples[..self.shown.count];
        let asked = select::asked_example(first_examples, &executed.function.id, task, rendering, self.assembler.seed)?;

        let rendered = render::question(task, program, &examples[asked], &self.assembler.wording, random);
        Some((vec![asked], rendered))
    }
}
