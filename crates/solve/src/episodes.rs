//! The work on one row of `make-episodes`: play it several times, and keep the transcripts that win.

use dataset::output::answers::{ScoredAnswer, Transcript};
use evaluate::{
    attempt::{Ending, Judged, outcome_of},
    play::Game,
};
use llm::store::AnswerStore;
use records::{Difficulty, Sample};
use replies::compiles_as_written;
use reward::{DEFAULT_TOLERANCE, comparison::Referee};
use runtime::error::Failure;

use crate::solver::{Solved, Solver};

impl Solver<'_> {
    /// Plays the episode of a row `attempts` times, and measures how often the model wins.
    pub(crate) async fn play(&self, sample: &Sample, log: &AnswerStore) -> Result<Solved, Failure> {
        let referee = Referee { runner: self.runner, float_tolerance: DEFAULT_TOLERANCE };
        let game = match Game::prepare(referee, sample).await? {
            Ok(game) => game,
            Err(problem) => return Ok(Solved::new(sample.clone(), Some(problem))),
        };

        let mut solved = Solved::new(sample.clone(), None);
        for (attempt, number) in self.source.play(&game, self.attempts, log).await?.into_iter().zip(0..) {
            solved.outcomes.push(outcome_of(&attempt));
            match attempt {
                Ok(played) => self.note(&mut solved, &game, played, number),
                Err(_) => solved.counts.unanswered += 1,
            }
        }

        let attempts = solved.counts.answers as u32;
        let won = solved.counts.passed as f64;
        let pass_rate = (attempts > 0).then(|| won / f64::from(attempts));
        solved.sample.difficulty = Some(Difficulty { attempts, pass_rate, model: self.model_name.clone() });
        solved.counts.add_changes(sample, &solved.sample);
        Ok(solved)
    }

    /// Records one played episode: its counts, its last answer, and its transcript if that is fit for training.
    fn note(&self, solved: &mut Solved, game: &Game, played: Judged, attempt: u32) {
        let Judged { ending, answer, finding, messages, has_mistakes } = played;
        let Sample { id, prompt, function_name, .. } = &solved.sample;

        let counts = &mut solved.counts;
        counts.answers += 1;
        counts.passed += u64::from(finding.passes());
        counts.cut_off += u64::from(ending == Ending::CutOff);
        *counts.episodes.entry(ending.name().to_owned()).or_default() += 1;

        // Scoring forgives slips, but a transcript for training must have none.
        let is_exemplary = !has_mistakes && compiles_as_written(function_name, &answer.without_reasoning());
        let is_fit_for_training = finding.passes() && is_exemplary && !messages.is_empty();
        if is_fit_for_training && solved.transcripts.iter().all(|transcript| transcript.messages != messages) {
            solved.transcripts.push(Transcript {
                id: id.clone(),
                messages,
                tools: game.tools.clone(),
                model: self.model_name.clone(),
            });
        }

        solved.answers.push(ScoredAnswer {
            id: id.clone(),
            round: 0,
            attempt,
            turn: 0,
            prompt: prompt.clone(),
            answer: answer.with_reasoning(),
            finish_reason: ending.name().into(),
            verdict: finding.verdict,
            failure: finding.failure,
        });
    }
}
