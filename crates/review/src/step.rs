//! What the machine takes and returns.

use std::ops::Range;

use inputs::search::Extent;
use records::{
    Comparison, Draws, Example, ExecutedFunction, Execution, Function, GeneratedInputs, ItemOutcome, RepairRequest,
    Sample, StageDecision,
    derive::{Derivation, Seed},
    review::{Additions, Asked, PromptPlan, ReviewAnswer, ReviewRequest},
};
use strum::{AsRefStr, VariantNames};

use crate::table::{Batch, NewCall};

/// All that is known about a function.
#[derive(Clone, Debug)]
pub enum Record {
    /// The model has derived it from a seed.
    Derived(Box<Derivation>),
    /// Its inputs are written.
    Written(Box<GeneratedInputs>),
    /// It is executed, and in this phase of its review.
    InReview(Box<ExecutedFunction>, Phase),
}

impl Record {
    /// The id of its function, or of the parent from which one is being derived.
    pub fn id(&self) -> &str {
        match self {
            Self::Derived(derivation) => &derivation.seed.function.id,
            Self::Written(inputs) => &inputs.function.id,
            Self::InReview(executed, _) => &executed.function.id,
        }
    }

    /// The name of the step to which its next job belongs.
    pub fn step(&self) -> &'static str {
        match self {
            Self::Derived(_) | Self::Written(_) | Self::InReview(_, Phase::Witnessing(_) | Phase::Mending(_)) => {
                "inputs"
            }
            Self::InReview(_, Phase::Asked(_) | Phase::Measuring(_)) => "review",
            Self::InReview(_, Phase::Drawing(..) | Phase::Filling(_) | Phase::Refreshing(_)) => "table",
            Self::InReview(_, Phase::Comparing(Answer::Attempt { .. })) => "attempt",
            Self::InReview(_, Phase::Comparing(_) | Phase::MeasuringRewrite(_) | Phase::ExtendingRewrite(_)) => {
                "rewrite"
            }
            Self::InReview(_, Phase::AddingEvidence(_)) => "questions",
            Self::InReview(_, Phase::Proving) => "proof",
        }
    }
}

/// What a function waits for, and what is needed to go on. Only [`Phase::Asked`] outlasts a worker's task.
#[derive(Clone, Debug, AsRefStr, VariantNames)]
pub enum Phase {
    /// The model's answer. `None` in a message of 0.4.0 or older.
    Asked(Option<Asked>),
    /// The mutants of a function that ends without a usable review, or with a fault.
    Measuring(Batch),
    /// The calls of this generator.
    Drawing(Additions, Generator),
    /// The results of all calls of the table.
    Filling(Box<Filling>),
    /// Fresh calls for this answer, because the table has too few.
    Refreshing(Answer),
    /// The comparison of this answer with the table.
    Comparing(Answer),
    /// The lines and mutants of this rewrite.
    MeasuringRewrite(Box<Function>),
    /// The results of the reader's questions, and of the calls on which its attempt differs.
    AddingEvidence(Batch),
    /// The results of the rewrite on those calls. They begin at this index.
    ExtendingRewrite(usize),
    /// Its own results on these inputs of its mended version.
    Witnessing(Box<GeneratedInputs>),
    /// The first results of its mended version, to compare with these.
    Mending(Vec<Execution>),
    /// The score of its samples' own answers. Functions without a review have this phase too.
    Proving,
}

impl Phase {
    /// Its name in the log, such as `Drawing` or `Asked/Review`.
    pub fn name(&self) -> String {
        let detail = match self {
            Self::Asked(Some(asked)) => asked.as_ref(),
            Self::Refreshing(answer) | Self::Comparing(answer) => answer.as_ref(),
            _ => return self.as_ref().to_owned(),
        };
        format!("{}/{detail}", self.as_ref())
    }

    /// The names of all phases. A test checks that the scripted model reaches each one.
    pub fn all_names() -> Vec<String> {
        let names_of = |phase: &&str| {
            let details = match *phase {
                "Asked" => Asked::VARIANTS,
                "Refreshing" | "Comparing" => Answer::VARIANTS,
                _ => return vec![(*phase).to_owned()],
            };
            details.iter().map(|detail| format!("{phase}/{detail}")).collect()
        };
        Self::VARIANTS.iter().flat_map(names_of).collect()
    }
}

/// A generator that has not passed its checks yet.
#[derive(Clone, Debug)]
pub struct Generator {
    pub(crate) source: String,
    /// Whether it is the model's second one.
    pub(crate) is_repaired: bool,
    /// Whether stretching has been tried.
    pub(crate) is_last: bool,
}

/// The job that fills the table.
#[derive(Clone, Debug)]
pub struct Filling {
    pub(crate) additions: Additions,
    /// Without one, a search adds calls.
    pub(crate) generator: Option<Generator>,
    /// The written calls, then the added ones, then those of the generator.
    pub(crate) batch: Batch,
    /// So many calls of the generator run with the mutants.
    pub(crate) screened: usize,
}

/// A model's program that is compared with the function.
#[derive(Clone, Debug, AsRefStr, VariantNames)]
pub enum Answer {
    /// The reviewer's clean version.
    Rewrite(Box<Function>),
    /// That of the blind reader.
    Attempt {
        /// The plan of the prompt that it has seen.
        plan: Box<PromptPlan>,
        /// What it has written, without its questions.
        text: String,
        /// These questions.
        questions: Vec<NewCall>,
    },
}

/// What has happened.
#[derive(Debug)]
pub enum Event {
    /// The inputs, or a derived function, have arrived from the writer.
    Written,
    /// The model has answered a question of the review.
    Answered(ReviewAnswer),
    /// The result of [`SandboxStep::Execute`].
    Executed(StageDecision<Box<ExecutedFunction>>),
    /// The result of [`SandboxStep::Draw`], or why the generator does not run.
    Drawn(Result<Draws, String>),
    /// The result of [`SandboxStep::Fresh`].
    Fresh(Vec<Example>),
    /// The result of [`SandboxStep::Compare`].
    Compared(Comparison),
    /// The result of [`SandboxStep::Score`]: where an answer fails, if one does. A timeout is no failure.
    Scored(Option<String>),
}

/// What to do next.
#[derive(Debug)]
pub enum Step {
    /// Ask the model. The request holds the record.
    Ask(ModelStep),
    /// Run the job, and go on with its result and this record.
    Run(Record, SandboxStep),
    /// Send the outcome to the sink.
    Done(ItemOutcome),
}

/// A question for the model.
#[derive(Debug)]
pub enum ModelStep {
    /// It derives a function again, which comes back as [`Event::Written`].
    Derive(Box<Seed>),
    /// It writes better inputs, which come back as [`Event::Written`].
    Repair(Box<RepairRequest>),
    /// It is about a function with switches.
    Switches(Box<records::variants::SwitchRequest>),
    /// Its answer comes back as [`Event::Answered`].
    Review(Box<ReviewRequest>),
}

/// Work for a sandbox.
#[derive(Debug)]
pub enum SandboxStep {
    /// Run a function on these inputs, with so much work on its mutants.
    Execute(Box<GeneratedInputs>, Extent),
    /// Run a generator for these seeds, and check that it is stable.
    Draw {
        /// The program that runs before it.
        code: String,
        /// Its source.
        generator: String,
        /// One for each call.
        seeds: Range<u64>,
    },
    /// Make fresh calls for this sample.
    Fresh(Box<Sample>),
    /// Compare an answer with the function.
    Compare {
        /// The function with its examples.
        sample: Box<Sample>,
        /// The model's text.
        answer: String,
        /// The further calls.
        fresh: Vec<Example>,
    },
    /// Score the completion of each of these samples, as `serve` would.
    Score(Vec<Sample>),
}
