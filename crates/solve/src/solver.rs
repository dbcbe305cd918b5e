//! The work on one sample: get answers, judge them, improve the sample, and ask again if its prompt has changed.
//!
//! The attempts at one version of the prompt are a *round*. A sample is improved if an answer fits its prompt but differs
//! from the true function: the prompt then gains an example that contradicts this answer.

use assemble::{Assembler, with_counterexample};
use dataset::output::answers::{AnswerQuality, Demonstration, Message, Preference, ScoredAnswer, Transcript};
use evaluate::{
    attempt::{Judged, outcome_of},
    judge::{Finding, Judge},
    outcome::Outcome,
    source::AnswerSource,
};
use futures_util::future::join_all;
use llm::{Answer, store::AnswerStore};
use records::{Difficulty, Sample};
use replies::compiles_as_written;
use reward::{
    DEFAULT_TOLERANCE, Task,
    comparison::Referee,
    oracle::{code_of, function_of},
    runner::ProgramRunner,
};
use runtime::error::Failure;

use crate::{
    counts::SolveCounts,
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
    pub source: &'a AnswerSource,
    /// Writes the new prompt of a sample that has gained an example.
    pub assembler: Assembler,
    /// The name of the model.
    pub model_name: String,
    /// Number of answers to a prompt.
    pub attempts: u32,
    /// Whether answers are compared with the true function, so that samples can change.
    pub improves: bool,
    /// The largest number of rounds after the first one.
    pub reattempts: u32,
    /// How many further turns a wrong answer gets.
    pub revisions: u32,
}

/// Everything that the work on a sample has produced.
pub(crate) struct Solved {
    /// The sample with its improvements and its difficulty.
    pub sample: Sample,
    /// Why no answer to the sample can be scored, if that is so.
    pub problem: Option<String>,
    /// The outcomes of the attempts at the original prompt.
    pub outcomes: Vec<Outcome>,
    /// Whether a lazy answer wins at the original prompt, if that is known.
    pub lazy_wins: Option<bool>,
    pub answers: Vec<ScoredAnswer>,
    pub demonstrations: Vec<Demonstration>,
    pub preferences: Vec<Preference>,
    pub transcripts: Vec<Transcript>,
    pub counts: SolveCounts,
}

/// A first answer to the prompt of some round.
struct RoundAnswer {
    round: u32,
    number: usize,
    answer: Answer,
    /// The result of judging the answer against the current version of the sample.
    finding: Finding,
}

/// The answers of all rounds.
struct AllRounds {
    attempts: Vec<RoundAnswer>,
    /// The round that has answered the final prompt. `None` if the prompt has changed after the last round.
    final_round: Option<u32>,
}

impl Solver<'_> {
    /// Gets answers to a sample, improves the sample, measures its difficulty, and makes the rows for training.
    pub(crate) async fn solve(&self, original: Sample, log: &AnswerStore) -> Result<Solved, Failure> {
        let mut solved = Solved::new(original.clone(), Task::of(&original, "").check().err());
        if solved.problem.is_some() {
            return Ok(solved);
        }

        let can_improve = self.improves && original.task == "induction";
        let judge = Judge {
            referee: Referee { runner: self.runner, float_tolerance: DEFAULT_TOLERANCE },
            original: can_improve.then_some(&original),
            fresh: Default::default(),
        };
        solved.lazy_wins = judge.referee.lazy_answer_wins(&original).await?;
        let AllRounds { attempts, final_round } = self.run_rounds(&mut solved, &original, &judge, log).await?;

        let final_attempts: Vec<&RoundAnswer> =
            attempts.iter().filter(|attempt| Some(attempt.round) == final_round).collect();
        solved.sample.difficulty = Some(self.difficulty(&final_attempts));
        solved.counts.add_changes(&original, &solved.sample);

        self.add_training_rows(&mut solved, &attempts)?;
        self.revise(&mut solved, &judge, &final_attempts, log).await?;
        Ok(solved)
    }

    /// Alternates between getting answers and improving the sample, until the sample stops changing or no round is
    /// left.
    async fn run_rounds(
        &self,
        solved: &mut Solved,
        original: &Sample,
        judge: &Judge<'_>,
        log: &AnswerStore,
    ) -> Result<AllRounds, Failure> {
        // A file has no answers to a changed prompt.
        let last_round = if matches!(self.source, AnswerSource::Model(_)) { self.reattempts } else { 0 };
        let mut attempts = Vec::new();

        for round in 0..=last_round {
            let new = self.attempt(solved, judge, round, log).await?;
            let room = (original.shown.len() + MAX_ADDED_EXAMPLES).saturating_sub(solved.sample.shown.len());
            let improved = self.improve(&solved.sample, judge, &new, room).await?;
            attempts.extend(new);

            let Some(improved) = improved else { return Ok(AllRounds { attempts, final_round: Some(round) }) };
            solved.sample = improved;
            attempts = judge_again(attempts, &solved.sample, judge).await?;
        }
        Ok(AllRounds { attempts, final_round: None })
    }

    fn difficulty(&self, attempts: &[&RoundAnswer]) -> Difficulty {
        let passed = attempts.iter().filter(|attempt| attempt.finding.passes()).count();
        let pass_rate = if attempts.is_empty() { None } else { Some(passed as f64 / attempts.len() as f64) };
        Difficulty { attempts: attempts.len() as u32, pass_rate, model: self.model_name.clone() }
    }

    /// Gets and judges the answers of a round.
    async fn attempt(
        &self,
        solved: &mut Solved,
        judge: &Judge<'_>,
        round: u32,
        log: &AnswerStore,
    ) -> Result<Vec<RoundAnswer>, Failure> {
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
            let attempt = RoundAnswer { round, number, answer, finding };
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
        attempts: &[RoundAnswer],
        mut room: usize,
    ) -> Result<Option<Sample>, Failure> {
        // A sample with `switches` is a variant. It is not improved, because its examples rule out all other settings
        // already, and its prompt has a form of its own.
        let improvable = judge.original.filter(|original| original.traits.switches.is_none());
        let Some(function) = improvable.and_then(function_of) else { return Ok(None) };

        let mut improved: Option<Sample> = None;
        for RoundAnswer { answer, finding, .. } in attempts.iter().filter(|attempt| attempt.finding.shows_ambiguity()) {
            if room == 0 {
                break;
            }

            // An example that was just added may already contradict this answer.
            let finding = match &improved {
                Some(improved) => judge.judge(improved, answer).await?.filter(Finding::shows_ambiguity),
                None => Some(finding.clone()),
            };
            let Some(Finding { failed_tests, differences, .. }) = finding else { continue };

            let current = improved.as_ref().unwrap_or(sample);
            let inputs = code_of(current.examples.iter().chain(&differences));
            if let Some(executed) = self.runner.measure(&function, &inputs).await?
                && let Some(better) = with_counterexample(current, &executed, &failed_tests, &self.assembler)
            {
                improved = Some(better);
                room -= 1;
            }
        }
        Ok(improved)
    }

    fn question(&self, sample: &Sample) -> Result<Message, Failure> {
        let question = match self.source {
            AnswerSource::Model(model) => model.question(sample)?,
            AnswerSource::File(_) => sample.prompt.clone(),
        };
        Ok(Message::user(question.trim_end().to_owned()))
    }

    /// Adds the rows for SFT and DPO. Answers to earlier prompts count too, because the last prompt shows all their examples.
    fn add_training_rows(&self, solved: &mut Solved, attempts: &[RoundAnswer]) -> Result<(), Failure> {
        let right = distinct_completions(&solved.sample, attempts, AnswerQuality::Right);
        let prompt = vec![self.question(&solved.sample)?];
        let wrong = distinct_completions(&solved.sample, attempts, AnswerQuality::Wrong);

        for (chosen, rejected) in right.iter().cloned().zip(wrong) {
            solved.preferences.push(Preference {
                id: solved.sample.id.clone(),
                task: solved.sample.task.clone(),
                prompt: prompt.clone(),
                chosen,
                rejected,
                model: self.model_name.clone(),
            });
        }
        for completion in right {
            self.demonstrate(solved, prompt.clone(), completion);
        }
        Ok(())
    }

    /// Adds a row for SFT, unless the sample already has the same one.
    fn demonstrate(&self, solved: &mut Solved, prompt: Vec<Message>, completion: Vec<Message>) {
        if solved.demonstrations.iter().any(|row| row.prompt == prompt && row.completion == completion) {
            return;
        }

        solved.demonstrations.push(Demonstration {
            id: solved.sample.id.clone(),
            task: solved.sample.task.clone(),
            prompt,
            completion,
            model: self.model_name.clone(),
        });
    }

    /// Gives each wrong answer further turns. A conversation that ends with a right answer becomes a row for SFT.
    async fn revise(
        &self,
        solved: &mut Solved,
        judge: &Judge<'_>,
        attempts: &[&RoundAnswer],
        log: &AnswerStore,
    ) -> Result<(), Failure> {
        let AnswerSource::Model(model) = self.source else { return Ok(()) };
        let sample = &solved.sample;

        let revise = async |attempt: &&RoundAnswer| {
            let conversation = Conversation { model, log, judge, sample, attempt: attempt.number };
            conversation.revise(&attempt.answer, &attempt.finding, self.revisions).await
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

/// Judges the answers by a new version of their sample. Those whose verdict is now unknown are dropped.
async fn judge_again(
    attempts: Vec<RoundAnswer>,
    sample: &Sample,
    judge: &Judge<'_>,
) -> Result<Vec<RoundAnswer>, Failure> {
    let answers: Vec<&Answer> = attempts.iter().map(|attempt| &attempt.answer).collect();
    let findings = judge.judge_all(sample, &answers).await?;

    let mut judged = Vec::new();
    for (attempt, finding) in attempts.into_iter().zip(findings) {
        if let Some(finding) = finding {
            judged.push(RoundAnswer { finding, ..attempt });
        }
    }
    Ok(judged)
}

/// Returns the different answers with this verdict that are fit for training.
fn distinct_completions(sample: &Sample, attempts: &[RoundAnswer], verdict: AnswerQuality) -> Vec<Vec<Message>> {
    let mut completions = Vec::new();
    for attempt in attempts.iter().filter(|attempt| attempt.finding.verdict == verdict) {
        if let Some(completion) = for_training(sample, &attempt.answer, verdict)
            && !completions.contains(&completion)
        {
            completions.push(completion);
        }
    }
    completions
}

/// Returns the answer as a trainer gets it, or `None` if it is unfit for training. Scoring forgives slips, such as prose
/// inside a fence, but an answer that is taught as right must have none.
fn for_training(sample: &Sample, answer: &Answer, verdict: AnswerQuality) -> Option<Vec<Message>> {
    let text = answer.without_reasoning();
    let has_slip = verdict == AnswerQuality::Right
        && sample.task == "induction"
        && !compiles_as_written(&sample.function_name, &text);
    if text.is_empty() || answer.is_unfinished() || has_slip {
        return None;
    }
    Some(vec![Message::assistant(answer.with_reasoning())])
}

impl Solved {
    pub fn new(sample: Sample, problem: Option<String>) -> Self {
        Self {
            sample,
            problem,
            outcomes: Vec::new(),
            lazy_wins: None,
            answers: Vec::new(),
            demonstrations: Vec::new(),
            preferences: Vec::new(),
            transcripts: Vec::new(),
            counts: SolveCounts::default(),
        }
    }

    /// Counts an answer and adds its row. Turn 0 is the attempt's first answer, and later turns are revisions.
    fn note(&mut self, attempt: &RoundAnswer, turn: u32, answer: &Answer, finding: &Finding) {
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
