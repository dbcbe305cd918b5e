//! The types that the [`Machine`](crate::Machine) takes and returns. It takes a [`Record`] and an [`Event`], and
//! returns a [`Step`].

use std::ops::Range;

use assemble::{Task, questions::QuestionsToCheck};
use inputs::search::Extent;
use records::{
    Comparison, Draws, Example, ExecutedFunction, Execution, Function, GeneratedInputs, ItemOutcome, RepairRequest,
    Sample, StageDecision,
    derive::{Derivation, Seed},
    review::{Additions, Asked, PromptPlan, ReviewAnswer, ReviewRequest},
};
use strum::{AsRefStr, VariantNames};

use crate::{
    batch::{CallBatch, NewCall},
    widening::Widening,
};

/// All that is known about a function.
#[derive(Clone, Debug)]
pub enum Record {
    /// A model has written a new function, starting from a parent function.
    Derived(Box<Derivation>),
    /// The function has inputs, which have not run yet.
    Written(Box<GeneratedInputs>),
    /// The function has run, and is in this phase of its review.
    InReview(Box<ExecutedFunction>, Phase),
}

impl Record {
    /// Returns the id of the function. A function that is being derived has its id already.
    pub fn id(&self) -> &str {
        match self {
            Self::Derived(derivation) => &derivation.seed.function.id,
            Self::Written(inputs) => &inputs.function.id,
            Self::InReview(executed, _) => &executed.function.id,
        }
    }

    /// Returns the name under which the log counts the CPU time of the next job.
    pub fn step(&self) -> &'static str {
        let Self::InReview(_, phase) = self else { return "inputs" };

        match phase {
            Phase::RunningOriginalOnFixCalls(_) | Phase::RunningFix(_) => "inputs",
            Phase::Asked(_) | Phase::RunningFinalMutants(_) => "review",
            Phase::RunningGenerator(..) | Phase::RunningNewCalls(_) | Phase::MakingFreshCalls(_) => "table",
            Phase::ComparingProgram(ModelProgram::Attempt { .. }) => "attempt",
            Phase::ComparingProgram(ModelProgram::Rewrite(_))
            | Phase::RunningRewrite(_)
            | Phase::RunningRewriteOnReaderCalls(_) => "rewrite",
            Phase::Widening(..) => "wide",
            Phase::RunningReaderCalls(_) => "questions",
            Phase::CheckingQuestions(_) | Phase::ScoringOwnAnswers => "proof",
        }
    }
}

/// What a function in review waits for, with the data that is needed to go on. Only [`Phase::Asked`] is ever sent in a
/// message. All other phases begin and end within one task of a worker.
///
/// The `strum` attributes give the names of the phases in the log.
#[derive(Clone, Debug, AsRefStr, VariantNames)]
pub enum Phase {
    /// The model has been asked this.
    Asked(Asked),
    /// The mutants run on these calls. This happens if the review was unusable, or has found a fault in the function.
    #[strum(serialize = "Measuring")]
    RunningFinalMutants(CallBatch),
    /// This generator makes its calls. The further calls wait, so that they can run together with those calls.
    #[strum(serialize = "Drawing")]
    RunningGenerator(Additions, CandidateGenerator),
    /// The calls that the review has added run, together with the written ones.
    #[strum(serialize = "Filling")]
    RunningNewCalls(Box<NewCallsJob>),
    /// The function has no generator, so heuristics give it wide tests.
    Widening(Box<Widening>, AfterWidening),
    /// The sandbox makes fresh calls on which this program can be compared, because the record has none.
    #[strum(serialize = "Refreshing")]
    MakingFreshCalls(ModelProgram),
    /// This program is compared with the function.
    #[strum(serialize = "Comparing")]
    ComparingProgram(ModelProgram),
    /// This rewrite runs with its own mutants on the calls in use.
    #[strum(serialize = "MeasuringRewrite")]
    RunningRewrite(Box<Function>),
    /// The function runs on the blind reader's questions, and on the calls on which the reader's attempt differs.
    #[strum(serialize = "AddingEvidence")]
    RunningReaderCalls(CallBatch),
    /// The rewrite runs on the reader's calls, which begin at this index of the executions.
    #[strum(serialize = "ExtendingRewrite")]
    RunningRewriteOnReaderCalls(usize),
    /// The original runs on the calls with which its fix will be tried. The inputs hold the fix and those calls.
    #[strum(serialize = "Witnessing")]
    RunningOriginalOnFixCalls(Box<GeneratedInputs>),
    /// The fix runs. Its results will be compared with these results of the original.
    #[strum(serialize = "Mending")]
    RunningFix(Vec<Execution>),
    /// The calls that deductions and abductions may ask about are tried. Each has its task and the index of its execution.
    CheckingQuestions(Vec<(Task, usize)>),
    /// The answers of the finished samples are scored on their own examples. Functions without a review get here too.
    #[strum(serialize = "Proving")]
    ScoringOwnAnswers,
}

impl Phase {
    /// Returns the name of the phase in the log, such as `Drawing` or `Asked/Review`.
    pub fn name(&self) -> String {
        let detail = match self {
            Self::Asked(asked) => asked.as_ref(),
            Self::MakingFreshCalls(program) | Self::ComparingProgram(program) => program.as_ref(),
            _ => return self.as_ref().to_owned(),
        };
        format!("{}/{detail}", self.as_ref())
    }

    /// Returns every [`Self::name`] that a phase can have. A test checks that the scripted model reaches each one.
    pub fn all_names() -> Vec<String> {
        let mut names = Vec::new();
        for &phase in Self::VARIANTS {
            let details = match phase {
                "Asked" => Asked::VARIANTS,
                "Refreshing" | "Comparing" => ModelProgram::VARIANTS,
                _ => &[],
            };

            if details.is_empty() {
                names.push(phase.to_owned());
            } else {
                names.extend(details.iter().map(|detail| format!("{phase}/{detail}")));
            }
        }
        names
    }
}

/// How a function goes on once it has its wide tests.
#[derive(Clone, Copy, Debug)]
pub enum AfterWidening {
    /// Its review goes on with the rewrite.
    Rewrite,
    /// No model is asked about it any more.
    End,
}

/// A generator that has not passed its checks yet, and the tries that are left to improve it.
#[derive(Clone, Debug)]
pub struct CandidateGenerator {
    pub(crate) source: String,
    /// Whether the model may still be asked for a better generator.
    pub(crate) may_be_repaired: bool,
    /// Whether the generator may still be extended, without a model, to make calls that go beyond the examples.
    pub(crate) may_be_stretched: bool,
}

impl CandidateGenerator {
    /// Returns the generator of the writer's first answer.
    pub(crate) fn first(source: String) -> Self {
        Self { source, may_be_repaired: true, may_be_stretched: true }
    }

    pub(crate) fn after_repair(source: String) -> Self {
        Self { source, may_be_repaired: false, may_be_stretched: true }
    }

    pub(crate) fn after_stretching(source: String) -> Self {
        Self { source, may_be_repaired: false, may_be_stretched: false }
    }
}

/// The job that runs the calls which a review has added, together with the written ones.
#[derive(Clone, Debug)]
pub struct NewCallsJob {
    pub(crate) additions: Additions,
    /// Without a generator, a search adds calls.
    pub(crate) generator: Option<CandidateGenerator>,
    /// The written calls, then the added ones, then those of the generator.
    pub(crate) batch: CallBatch,
    /// This many of the generator's first calls run with the mutants.
    pub(crate) screened_count: usize,
}

/// A program that a model has written, and that is compared with the function.
#[derive(Clone, Debug, AsRefStr, VariantNames)]
pub enum ModelProgram {
    /// The writer's cleaner version of the function.
    Rewrite(Box<Function>),
    /// The blind reader's answer to the prompt.
    Attempt {
        /// The plan of the prompt that the reader has seen.
        plan: Box<PromptPlan>,
        /// What the reader has written, without its questions.
        text: String,
        /// The calls that the reader asks about.
        questions: Vec<NewCall>,
    },
}

/// What has happened since the last step.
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
    /// The result of [`SandboxStep::CheckQuestions`]: for each call, whether it makes a fair question.
    Checked(Vec<bool>),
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

/// Work for the model.
#[derive(Debug)]
pub enum ModelStep {
    /// Derive a function again. The answer comes back as [`Event::Written`].
    Derive(Box<Seed>),
    /// Write better inputs. They come back as [`Event::Written`].
    Repair(Box<RepairRequest>),
    /// Answer a question about a function with switches. The crate `variants` takes the answer.
    Switches(Box<records::variants::SwitchRequest>),
    /// Answer a question of the review. The answer comes back as [`Event::Answered`].
    Review(Box<ReviewRequest>),
}

/// Work for a sandbox.
#[derive(Debug)]
pub enum SandboxStep {
    /// Run a function on these inputs. The extent says how much is done with its mutants.
    Execute(Box<GeneratedInputs>, Extent),
    /// Run a generator for these seeds, and check that it is stable.
    Draw {
        /// The program of the function, which runs first so that the generator can use its names.
        code: String,
        /// The source of the generator.
        generator: String,
        /// The generator makes one call for each seed.
        seeds: Range<u64>,
    },
    /// Make fresh calls for this sample, which are calls that are not among its examples.
    Fresh(Box<Sample>),
    /// Compare an answer with the function.
    Compare {
        /// The function with its examples.
        sample: Box<Sample>,
        /// The model's text.
        answer: String,
        /// The fresh calls, on which the two are compared besides the examples.
        fresh: Vec<Example>,
    },
    /// Try the lazy answers to possible abductions, and build the results of possible deductions.
    CheckQuestions(Box<QuestionsToCheck>),
    /// Score the completion of each of these samples, as `serve` would.
    Score(Vec<Sample>),
}
