//! The work on one sample: get answers, judge them, improve the sample, and ask again if its prompt has changed.

use assemble::{Assembler, with_counterexample};
use dataset::output::answers::{AnswerQuality, Demonstration, Message, Preference, ScoredAnswer, Transcript};
use evaluate::{
    DEFAULT_TOLERANCE,
    attempt::{Judged, outcome_of},
    comparison::Referee,
    judge::{Finding, Judge},
    oracle::{code_of, function_of},
    outcome::Outcome,
    reward::Task,
    runner::ProgramRunner,
    source::Source,
};
use futures_util::future::join_all;
use llm::{Answer, store::AnswerStore};
use python::answer::compiles_as_written;
use records::{Difficulty, Sample};
use runtime::error::Failure;

use crate::{
    counts::Counts,
    revise::{Conversation, Revision},
};

/// Number of answers to a sample, unless the user says otherwise.
pub const DEFAULT_ATTEMPTS: u32 = 8;
/// A prompt gains at most this many examples.
const MAX_ADDED_EXAMPLES: usize = 6;

/// Works on samples.
pub struct Solver<'a> {
    /// Runs the answers and the true functions.
    pub runner: &'a ProgramRunner,
    /// Gives the answers.
    pub source: &'a Source,
    /// Words changed prompts.
    pub assembler: Assembler,
    /// The name of the model.
    pub model_name: String,
    /// Number of answers to a prompt.
    pub attempts: u32,
    /// Whether answers are compared with the true function, so that samples can change.
    pub improves: bool,
    /// How many changed prompts of a sample a model answers.
    pub reattempts: u32,
    /// How many further turns a wrong answer gets.
    pub revisions: u32,
}

/// All that has come of a sample.
pub(crate) struct Solved {
    /// With its difficulty.
    pub sample: Sample,
    /// Why no answer to it can be scored.
    pub problem: Option<String>,
    /// Of the attempts at the prompt as it came.
    pub outcomes: Vec<Outcome>,
    pub answers: Vec<ScoredAnswer>,
    pub demonstrations: Vec<Demonstration>,
    pub preferences: Vec<Preference>,
    pub transcripts: Vec<Transcript>,
    pub counts: Counts,
}

/// A first answer to the prompt of some round.
struct Attempt {
    round: u32,
    number: usize,
    answer: Answer,
    /// By the current version of the sample.
    finding: Finding,
}

impl Solver<'_> {
    pub(crate) async fn solve(&self, original: Sample, log: &AnswerStore) -> Result<Solved, Failure> {
        let mut solved = Solved::new(original.clone(), Task::of(&original, "").check().err());
        if solved.problem.is_some() {
            return Ok(solved);
        }
        let judge = Judge {
            referee: Referee { runner: self.runner, float_tolerance: DEFAULT_TOLERANCE },
            original: (self.improves && original.task == "induction").then_some(&original),
            fresh: Default::default(),
        };
        let last_round = if matches!(self.source, Source::Model(_)) { self.reattempts } else { 0 };
        // The round whose answers belong to the current prompt.
        let (mut attempts, mut current_round) = (Vec::new(), None);
        for round in 0..=last_round {
            let new = self.attempt(&mut solved, &judge, round, log).await?;
            let room = (original.shown.len() + MAX_ADDED_EXAMPLES).saturating_sub(solved.sample.shown.len());
            let improved = self.improve(&solved.sample, &judge, &new, room).await?;
            attempts.extend(new);
            let Some(improved) = improved else {
                current_round = Some(round);
                break;
            };
            solved.sample = improved;
            let answers: Vec<&Answer> = attempts.iter().map(|it| &it.answer).collect();
            let findings = judge.judge_all(&solved.sample, &answers).await?;
            attempts = attempts
                .into_iter()
                .zip(findings)
                .filter_map(|(it, finding)| Some(Attempt { finding: finding?, ..it }))
                .collect();
        }
        let current: Vec<&Attempt> = attempts.iter().filter(|it| Some(it.round) == current_round).collect();
        let passed = current.iter().filter(|it| it.finding.passes()).count();
        let pass_rate = (!current.is_empty()).then(|| passed as f64 / current.len() as f64);
        solved.sample.difficulty =
            Some(Difficulty { attempts: current.len() as u32, pass_rate, model: self.model_name.clone() });
        solved.counts.add_changes(&original, &solved.sample);
        self.add_training_rows(&mut solved, &attempts)?;
        self.revise(&mut solved, &judge, &current, log).await?;
        Ok(solved)
    }

    /// Gets and judges the answers of a round.
    async fn attempt(
        &self,
        solved: &mut Solved,
        judge: &Judge<'_>,
        round: u32,
        log: &AnswerStore,
    ) -> Result<Vec<Attempt>, Failure> {
        let made = self.source.attempt(judge, &solved.sample, self.attempts, Some(round), log).await?;
        if round == 0 {
            solved.outcomes = made.iter().map(outcome_of).collect();
        }
        let mut attempts = Vec::new();
        for (number, attempt) in made.into_iter().enumerate() {
            let Ok(Judged { answer, finding, .. }) = attempt else {
                solved.counts.unanswered += 1;
                continue;
            };
            let attempt = Attempt { round, number, answer, finding };
            solved.note(&attempt, 0, &attempt.answer, &attempt.finding);
            attempts.push(attempt);
        }
        Ok(attempts)
    }

    /// Adds up to `room` examples that contradict wrong answers. Returns `None` if the sample stays as it is.
    async fn improve(
        &self,
        sample: &Sample,
        judge: &Judge<'_>,
        attempts: &[Attempt],
        mut room: usize,
    ) -> Result<Option<Sample>, Failure> {
        // The examples of a variant rule out all other settings already, and its prompt has a form of its own.
        let function = judge.original.filter(|it| it.traits.switches.is_none()).and_then(function_of);
        let Some(function) = function else { return Ok(None) };
        let mut improved: Option<Sample> = None;
        for Attempt { answer, finding, .. } in attempts.iter().filter(|it| it.finding.shows_ambiguity()) {
            let finding = match &improved {
                _ if room == 0 => break,
                Some(improved) => judge.judge(improved, answer).await?.filter(Finding::shows_ambiguity),
                None => Some(finding.clone()),
            };
            let Some(Finding { failed_tests, differences, .. }) = finding else { continue };
            let current = improved.as_ref().unwrap_or(sample);
            let inputs = code_of(current.examples.iter().chain(&differences));
            if let Some(executed) = self.runner.measure(&function, &inputs).await?
                && let Some(better) = with_counterexample(current, &executed, &failed_tests, &self.assembler)
            {
                (improved, room) = (Some(better), room - 1);
            }
        }
        Ok(improved)
    }

    fn question(&self, sample: &Sample) -> Result<Message, Failure> {
        let question = match self.source {
            Source::Model(model) => model.question(sample)?,
            Source::File(_) => sample.prompt.clone(),
        };
        Ok(Message::user(question.trim_end().to_owned()))
    }

    /// Answers to earlier prompts count too, because the last prompt shows all their examples.
    fn add_training_rows(&self, solved: &mut Solved, attempts: &[Attempt]) -> Result<(), Failure> {
        let texts = |verdict| {
            let mut texts = Vec::new();
            for attempt in attempts.iter().filter(|it| it.finding.verdict == verdict) {
                texts.extend(for_training(&solved.sample, &attempt.answer, verdict).filter(|it| !texts.contains(it)));
            }
            texts
        };
        let (right, prompt) = (texts(AnswerQuality::Right), vec![self.question(&solved.sample)?]);
        let Sample { id, task, .. } = &solved.sample;
        for (chosen, rejected) in right.iter().cloned().zip(texts(AnswerQuality::Wrong)) {
            let (id, task, prompt, model) = (id.clone(), task.clone(), prompt.clone(), self.model_name.clone());
            solved.preferences.push(Preference { id, task, prompt, chosen, rejected, model });
        }
        for completion in right {
            self.demonstrate(solved, prompt.clone(), completion);
        }
        Ok(())
    }

    fn demonstrate(&self, solved: &mut Solved, prompt: Vec<Message>, completion: Vec<Message>) {
        let (id, task, model) = (solved.sample.id.clone(), solved.sample.task.clone(), self.model_name.clone());
        if !solved.demonstrations.iter().any(|it| it.prompt == prompt && it.completion == completion) {
            solved.demonstrations.push(Demonstration { id, task, prompt, completion, model });
        }
    }

    async fn revise(
        &self,
        solved: &mut Solved,
        judge: &Judge<'_>,
        attempts: &[&Attempt],
        log: &AnswerStore,
    ) -> Result<(), Failure> {
        let Source::Model(model) = self.source else { return Ok(()) };
        let sample = &solved.sample;
        let revise = async |it: &&Attempt| {
            let conversation = Conversation { model, log, judge, sample, attempt: it.number };
            conversation.revise(&it.answer, &it.finding, self.revisions).await
        };
        for (attempt, revisions) in attempts.iter().zip(join_all(attempts.iter().map(revise)).await) {
            for (Revision { turns, answer, finding }, turn) in revisions?.into_iter().zip(1..) {
                solved.note(attempt, turn, &answer, &finding);
                if finding.verdict == AnswerQuality::Right
                    && let Some(completion) = for_training(&solved.sample, &answer, AnswerQuality::Right)
                {
                    let prompt = [vec![self.question(&solved.sample)?], turns].concat();
                    self.demonstrate(solved, prompt, completion);
                }
            }
        }
        Ok(())
    }
}

/// The answer as a trainer gets it. Scoring forgives slips, such as prose inside a fence, but a right row must have none.
fn for_training(sample: &Sample, answer: &Answer, verdict: AnswerQuality) -> Option<Vec<Message>> {
    let text = answer.without_reasoning();
    let has_slip = verdict == AnswerQuality::Right
        && sample.task == "induction"
        && !compiles_as_written(&sample.function_name, &text);
    (!text.is_empty() && !answer.is_unfinished() && !has_slip)
        .then(|| vec![Message::assistant(answer.with_reasoning())])
}

impl Solved {
    pub fn new(sample: Sample, problem: Option<String>) -> Self {
        let (outcomes, answers, demonstrations, preferences, transcripts, counts) = Default::default();
        Self { sample, problem, outcomes, answers, demonstrations, preferences, transcripts, counts }
    }

    fn note(&mut self, attempt: &Attempt, turn: u32, answer: &Answer, finding: &Finding) {
        self.counts.add_answer(turn, answer, finding);
        self.answers.push(ScoredAnswer {
            id: self.sample.id.clone(),
            round: attempt.round,
            attempt: attempt.number as u32,
            turn,
            prompt: self.sample.prompt.clone(),
            answer: answer.with_reasoning(),
            finish_reason: if answer.is_unfinished() { "length" } else { "stop" }.into(),
            verdict: finding.verdict,
            failure: finding.failure.clone(),
        });
    }
}
