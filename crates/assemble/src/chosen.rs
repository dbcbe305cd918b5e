//! Makes the samples of a function whose shown examples and tests the caller has chosen. The crate `variants` uses
//! this.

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
    questions::{self, Choice},
    render::{self, Rendered},
    settings::Task,
    text::code_block,
};

/// The pieces from which the caller writes the prompt that asks for the function.
pub struct PromptContents<'a> {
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
    write_prompt: impl Fn(PromptContents, &mut Random) -> String,
) -> Vec<Sample> {
    let settings = &assembler.settings;
    let examples = all_examples(executed);
    let program = PreparedProgram::new(executed, &examples, settings);
    let candidate = SampleCandidate::new(executed, &program, &examples);
    let writer = ChosenSampleWriter { shared, candidate, shown, assembler, write_prompt };

    let mut samples = Vec::new();
    for &task in &settings.task {
        if task.is_question() {
            samples.extend(writer.questions(task));
        } else {
            samples.extend((0..settings.renderings).filter_map(|rendering| writer.induction(rendering)));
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

impl<F: Fn(PromptContents, &mut Random) -> String> ChosenSampleWriter<'_, F> {
    /// Finishes a sample that shows the examples with these indices. Returns `None` if the prompt is too long.
    fn write(&self, id: String, task: Task, shown_indices: Vec<usize>, rendered: Rendered) -> Option<Sample> {
        let SampleCandidate { program, examples, .. } = self.candidate;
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
        finish(unfinished, &self.candidate, design, &self.assembler.settings).ok()
    }

    /// Returns the id of a sample, and the source of its random choices.
    fn begin(&self, task: Task, rendering: u32) -> (String, Random) {
        let id = sample_id(&self.candidate.executed.function.id, task, rendering, &self.assembler.settings);
        let random = Random::new(self.assembler.seed, &id);
        (id, random)
    }

    /// Writes a sample that asks for the function. It shows the shortest examples first.
    fn induction(&self, rendering: u32) -> Option<Sample> {
        let (id, mut random) = self.begin(Task::Induction, rendering);
        let SampleCandidate { program, examples, .. } = self.candidate;
        let mut shown_indices: Vec<usize> = (0..self.shown.count).collect();
        shown_indices.sort_by_key(|&index| examples[index].size_bytes);

        let shown: Vec<&ExecutedExample> = shown_indices.iter().map(|&index| &examples[index]).collect();
        let parts = PromptContents {
            function_name: &program.function_name,
            signature: &program.signature.text,
            examples: &self.write_examples(&shown, &mut random),
        };

        let prompt = (self.write_prompt)(parts, &mut random);
        self.write(id, Task::Induction, shown_indices, Rendered { prompt, completion: code_block(&program.answer) })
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

    /// Writes the samples that ask about one call each.
    fn questions(&self, task: Task) -> Vec<Sample> {
        let SampleCandidate { program, examples, .. } = self.candidate;
        let Assembler { settings, wording, skipped_rules, .. } = self.assembler;
        // A variant's changed behaviour affects its first calls, so a question is about one of those.
        let choice = Choice::new(&self.candidate, self.assembler, skipped_rules).among_first(self.shown.count);

        let write = |(rendering, asked): (u32, usize)| {
            let (id, mut random) = self.begin(task, rendering);
            let rendered = render::question(task, program, &examples[asked], wording, &mut random);
            let mut sample = self.write(id, task, vec![asked], rendered)?;
            questions::note_call(&mut sample, task, &self.candidate, asked);
            Some(sample)
        };
        (0..settings.renderings).zip(choice.askable(task).unwrap_or_default()).filter_map(write).collect()
    }
}
