//! The work on one row of `make-episodes`: play it several times, and keep the transcripts that win.

use dataset::output::answers::{ScoredAnswer, Transcript, Verdict};
use evaluate::{DEFAULT_TOLERANCE, comparison::Referee};
use futures_util::future::join_all;
use llm::store::AnswerStore;
use python::answer::compiles_as_written;
use records::{Difficulty, Sample};
use runtime::error::Failure;

use crate::{
    play::{Ending, Game, Played},
    solver::{DEFAULT_ATTEMPTS, Solved, Solver, Source},
};

impl Solver<'_> {
    pub(crate) async fn play(&self, sample: &Sample, log: &AnswerStore) -> Result<Solved, Failure> {
        let referee = Referee { runner: self.runner, float_tolerance: DEFAULT_TOLERANCE };
        let game = match Game::prepare(referee, sample).await? {
            Ok(game) => game,
            Err(problem) => return Ok(Solved::new(sample.clone(), Some(problem))),
        };
        let episodes = match self.source {
            Source::Model(model) => {
                join_all((0..self.attempts.unwrap_or(DEFAULT_ATTEMPTS)).map(|it| game.play(model, it, log))).await
            }
            Source::File(file) => {
                let answers =
                    file.answers(&sample.id)?.into_iter().take(self.attempts.map_or(usize::MAX, |it| it as usize));
                let score = async |answer| match answer {
                    Some(answer) => game.score(answer).await.map(Some),
                    None => Ok(None),
                };
                join_all(answers.map(score)).await
            }
        };
        let mut solved = Solved::new(sample.clone(), None);
        for (played, number) in episodes.into_iter().zip(0..) {
            match played? {
                Some(played) => self.note(&mut solved, &game, played, number),
                None => solved.counts.unanswered += 1,
            }
        }
        let (attempts, won) = (solved.counts.answers as u32, solved.counts.passed as f64);
        let pass_rate = (attempts > 0).then(|| won / f64::from(attempts));
        solved.sample.difficulty = Some(Difficulty { attempts, pass_rate, model: self.model_name.clone() });
        solved.counts.add_changes(sample, &solved.sample);
        Ok(solved)
    }

    fn note(&self, solved: &mut Solved, game: &Game, played: Played, attempt: u32) {
        let Played { ending, answer, failure, messages, has_mistakes } = played;
        let (Sample { id, prompt, function_name, .. }, counts) = (&solved.sample, &mut solved.counts);
        counts.answers += 1;
        counts.passed += u64::from(failure.is_none());
        counts.cut_off += u64::from(ending == Ending::CutOff);
        *counts.episodes.entry(ending.name().to_owned()).or_default() += 1;
        // Scoring forgives slips, but a transcript for training must have none.
        let is_exemplary = !has_mistakes && compiles_as_written(function_name, &answer.without_reasoning());
        if failure.is_none()
            && is_exemplary
            && !messages.is_empty()
            && solved.transcripts.iter().all(|it| it.messages != messages)
        {
            let (id, tools, model) = (id.clone(), game.tools.clone(), self.model_name.clone());
            solved.transcripts.push(Transcript { id, messages, tools, model });
        }
        solved.answers.push(ScoredAnswer {
            id: id.clone(),
            round: 0,
            attempt,
            turn: 0,
            prompt: prompt.clone(),
            answer: answer.with_reasoning(),
            finish_reason: ending.name().into(),
            verdict: if failure.is_none() { Verdict::Right } else { Verdict::Wrong },
            failure: failure.unwrap_or_default(),
        });
    }
}
