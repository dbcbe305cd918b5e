//! Shows a model why its answer is wrong, and lets it try again.

use dataset::output::answers::{AnswerQuality, Message};
use evaluate::{
    judge::{Finding, Judge},
    model::Model,
};
use llm::{Answer, store::AnswerStore};
use records::Sample;
use runtime::error::Failure;

const FEEDBACK: &str = include_str!("../../../prompts/revise.txt");

/// A further answer, and the turns between the question and it.
pub struct Revision {
    pub turns: Vec<Message>,
    pub answer: Answer,
    pub finding: Finding,
}

/// The conversation about one attempt.
pub struct Conversation<'a> {
    pub model: &'a Model,
    pub log: &'a AnswerStore,
    pub judge: &'a Judge<'a>,
    pub sample: &'a Sample,
    pub attempt: usize,
}

impl Conversation<'_> {
    /// Asks until an answer is right, at most `max_turns` times. Returns all further answers.
    pub async fn revise(&self, answer: &Answer, finding: &Finding, max_turns: u32) -> Result<Vec<Revision>, Failure> {
        let mut request = self.model.request(self.sample, &format!("revise/{}", self.attempt))?;
        request.begin_conversation();

        let mut turns = Vec::new();
        let mut revisions = Vec::<Revision>::new();
        for _ in 0..max_turns {
            let (answer, finding) =
                revisions.last().map_or((answer, finding), |latest| (&latest.answer, &latest.finding));
            if matches!(finding.verdict, AnswerQuality::Right | AnswerQuality::Unknown) || answer.is_unfinished() {
                break;
            }

            // In a deduction, the model predicts the result of a call. The text of the failure would give it away.
            let failure =
                if self.sample.task == "deduction" { "the call has another result" } else { &finding.failure };
            let said = answer.without_reasoning();
            let feedback = FEEDBACK.trim().replace("{failure}", failure);
            request.add_turn(&said, &feedback);
            turns.extend([Message::assistant(said), Message::user(feedback)]);

            let Ok(answer) = self.model.ask(&request, self.log).await? else { break };
            let Some(finding) = self.judge.judge(self.sample, &answer).await? else { break };
            revisions.push(Revision { turns: turns.clone(), answer, finding });
        }
        Ok(revisions)
    }
}
