//! Gets the answers to a sample or an episode, from a model or a file, and has them judged.

use futures_util::future::join_all;
use llm::{Answer, store::AnswerStore};
use records::Sample;
use runtime::error::Failure;

use crate::{
    answer_index::AnswerFile,
    attempt::{Attempt, Ending, Judged},
    judge::Judge,
    model::Model,
    outcome::{Outcome, answered},
    play::Game,
};

/// Where the answers come from.
pub enum AnswerSource {
    /// A model is asked.
    Model(Box<Model>),
    /// The user has brought them.
    File(AnswerFile),
}

impl AnswerSource {
    /// The model, if one is asked.
    pub fn model(&self) -> Option<&Model> {
        match self {
            Self::Model(model) => Some(model),
            Self::File(_) => None,
        }
    }

    /// How many answers were stored ones, so that the model was not asked.
    pub fn old_answers(&self) -> u64 {
        self.model().map_or(0, |asked| asked.model.old_answers())
    }

    /// Makes `count` attempts at a prompt. A file may have fewer. Each `round` has its own seeds.
    pub async fn attempt(
        &self,
        judge: &Judge<'_>,
        sample: &Sample,
        count: u32,
        round: Option<u32>,
        store: &AnswerStore,
    ) -> Result<Vec<Attempt>, Failure> {
        let answers = match self {
            Self::File(file) => file.answers(&sample.id, count)?.into_iter().map(answered).collect(),
            Self::Model(model) => {
                let round = round.map(|round| format!("{round}/")).unwrap_or_default();
                let ask = async |number| model.ask(&model.request(sample, &format!("{round}{number}"))?, store).await;
                // Waits for all requests even if one fails, so that the answers on their way are still saved.
                join_all((0..count).map(ask)).await.into_iter().collect::<Result<_, Failure>>()?
            }
        };
        judged(judge, sample, answers).await
    }

    /// Plays an episode `count` times. A file holds only final answers, and may have fewer than `count`.
    pub async fn play(&self, game: &Game<'_>, count: u32, store: &AnswerStore) -> Result<Vec<Attempt>, Failure> {
        let attempts = match self {
            Self::Model(model) => join_all((0..count).map(|number| game.play(model, number, store))).await,
            Self::File(file) => {
                let score = async |answer| match answered(answer) {
                    Ok(answer) => game.score(answer).await.map(Ok),
                    Err(outcome) => Ok(Err(outcome)),
                };
                join_all(file.answers(&game.sample.id, count)?.into_iter().map(score)).await
            }
        };
        attempts.into_iter().collect()
    }
}

/// Judges the answers to a prompt.
pub(crate) async fn judged(
    judge: &Judge<'_>,
    sample: &Sample,
    answers: Vec<Result<Answer, Outcome>>,
) -> Result<Vec<Attempt>, Failure> {
    let present_answers: Vec<&Answer> = answers.iter().flatten().collect();
    let mut findings = judge.judge_all(sample, &present_answers).await?.into_iter();

    // There is one finding for each answer that is present, in the same order.
    let attempt = |answer: Result<Answer, Outcome>| {
        let answer = answer?;
        let finding = findings.next().flatten().ok_or(Outcome::NotScoreable)?;
        Ok(Judged { ending: Ending::of(&answer), answer, finding, messages: Vec::new(), has_mistakes: false })
    };
    Ok(answers.into_iter().map(attempt).collect())
}
