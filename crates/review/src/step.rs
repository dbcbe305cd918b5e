//! What the machine takes and returns.

use std::ops::Range;

use inputs::search::Extent;
use records::{
    Comparison, Draws, ExecutedFunction, Function, GeneratedInputs, ItemOutcome, RepairRequest, RunMode, Sample,
    Verdict,
    derive::{Derivation, Seed},
    review::{Opinion, ReviewAnswer, ReviewRequest, Rewrite},
};

use crate::calls::NewCall;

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
    /// The name of the step to which its next job belongs.
    pub fn step(&self) -> &'static str {
        match self {
            Self::Derived(_) | Self::Written(_) => "inputs",
            Self::InReview(_, Phase::Asked | Phase::AddingCalls(..)) => "review",
            Self::InReview(_, Phase::Drawing(_) | Phase::TryingGenerator(..)) => "generator",
            Self::InReview(_, Phase::Searching) => "calls",
            Self::InReview(_, Phase::RunningRewrite(_) | Phase::ComparingRewrite(_) | Phase::ExtendingRewrite(_)) => {
                "rewrite"
            }
            Self::InReview(_, Phase::ComparingAttempt(..)) => "attempt",
            Self::InReview(_, Phase::AddingEvidence(_)) => "questions",
        }
    }
}

/// What a function waits for, and what is needed to go on. Only [`Phase::Asked`] outlasts a worker's task, so a message
/// holds no phase.
#[derive(Clone, Debug)]
pub enum Phase {
    /// The model's answer.
    Asked,
    /// The results of the calls that the reviewer has added.
    AddingCalls(Box<Opinion>, Vec<NewCall>),
    /// The calls of this generator.
    Drawing(String),
    /// The results of these calls of the generator.
    TryingGenerator(String, Vec<NewCall>),
    /// The finds of the search, because there is no generator.
    Searching,
    /// The results of this rewrite on the calls.
    RunningRewrite(Box<Function>),
    /// The comparison of this rewrite with the original.
    ComparingRewrite(Rewrite),
    /// The comparison of the blind attempt. For each example of its sample, this has the index of the execution. It
    /// also has the reader's questions.
    ComparingAttempt(Vec<usize>, Vec<NewCall>),
    /// The results of the questions, and of the calls on which the attempt differs.
    AddingEvidence(Vec<NewCall>),
    /// The results of the rewrite, with those calls. They begin at this index.
    ExtendingRewrite(usize),
}

/// What has happened.
#[derive(Debug)]
pub enum Event {
    /// The inputs, or a derived function, have arrived from the writer.
    Written,
    /// The model has answered a question of the review.
    Answered(ReviewAnswer),
    /// The result of [`Job::Execute`].
    Executed(Verdict<Box<ExecutedFunction>>),
    /// The result of [`Job::Measure`]. `None` if the function could not be called.
    Measured(Option<Box<ExecutedFunction>>),
    /// The result of [`Job::Draw`], or why the generator does not run.
    Drawn(Result<Draws, String>),
    /// The result of [`Job::Compare`] or [`Job::CompareFresh`].
    Compared(Comparison),
}

/// What to do next.
#[derive(Debug)]
pub enum Step {
    /// Ask the model. The request holds the record.
    Ask(Request),
    /// Run the job, and go on with its result and this record.
    Run(Record, Job),
    /// Send the outcome to the sink.
    Done(ItemOutcome),
}

/// A question for the model.
#[derive(Debug)]
pub enum Request {
    /// It derives a function again, which comes back as [`Event::Written`].
    Derive(Box<Seed>),
    /// It writes better inputs, which come back as [`Event::Written`].
    Repair(Box<RepairRequest>),
    /// Its answer comes back as [`Event::Answered`].
    Review(Box<ReviewRequest>),
}

/// Work for a sandbox.
#[derive(Debug)]
pub enum Job {
    /// Run the function on its written inputs, and search so far for further ones.
    Execute(Box<GeneratedInputs>, Extent),
    /// Run a function with its lines and mutants, on the list `examples` that this code builds.
    Measure(Box<Function>, String, RunMode),
    /// Run a generator for these seeds, and check that it is stable.
    Draw {
        /// The program that runs before it.
        code: String,
        /// Its source.
        generator: String,
        /// One for each call.
        seeds: Range<u64>,
    },
    /// Compare an answer with the function of a sample.
    Compare(Box<Sample>, String),
    /// The same on fresh inputs alone, because the answer has run on the examples already.
    CompareFresh(Box<Sample>, String),
}
