//! The test of `--review auto`: the model judges functions whose faults are known. A weak model would reject good
//! functions and keep bad ones, so it is trusted only with the judgements that it gets right.

mod cases;

use futures_util::future::join_all;
use queue::stage::StageError;
use records::review::{Judgement, Judgements};

use self::cases::{CASES, ExamCase};
use super::conversation::Conversation;
use crate::{grade::Grade, model::ModelWriter, opinion::Answers, prompt::PromptVariables};

/// A model is still trusted with a judgement if it gets it wrong for this many functions.
const MAX_MISTAKES: usize = 1;

const SEED: u64 = 1;
/// The seed for the functions that are asked about again, because a server may have answered with nonsense.
const SECOND_SEED: u64 = 101;

/// What the model has said about one function.
struct ExamReply {
    answers: Answers,
    is_cut_off: bool,
}

impl ExamReply {
    fn is_nonsense(&self) -> bool {
        self.answers.count() == 0
    }
}

/// Tests the model.
///
/// # Errors
/// A request has failed, which says nothing about the model. If waiting cannot help, the model's budget is halted too.
pub async fn take(model: &ModelWriter) -> Result<Grade, StageError> {
    match ask_all(model).await {
        Ok(replies) => Ok(grade(model.model(), &replies)),
        Err(StageError::Refused(why) | StageError::Unanswered(why)) => {
            let reason =
                format!("the review test has got no answer, because {why}. Fix that, and run the same command");
            model.client().budget().halt(&reason);
            Err(StageError::Unavailable(reason))
        }
        Err(error) => Err(error),
    }
}

/// Asks about all functions. An answer without any judgement counts only if it comes again from a server that makes sense.
async fn ask_all(model: &ModelWriter) -> Result<Vec<ExamReply>, StageError> {
    let results = join_all(CASES.iter().map(|case| ask_patiently(case, model, SEED))).await;
    let replies = results.into_iter().collect::<Result<Vec<_>, _>>()?;
    if replies.iter().filter(|reply| reply.is_nonsense()).count() <= MAX_MISTAKES {
        return Ok(replies);
    }

    model.client().ensure_sense().await?;
    let ask_again = async |(case, reply): (_, ExamReply)| {
        if reply.is_nonsense() { ask_patiently(case, model, SECOND_SEED).await } else { Ok(reply) }
    };
    join_all(CASES.iter().zip(replies).map(ask_again)).await.into_iter().collect()
}

/// Like [`ask`], but tries again while the server is only busy. On a slow server with one slot, a request may have to wait
/// for those about all other functions, so there are as many tries as functions.
async fn ask_patiently(case: &ExamCase, model: &ModelWriter, seed: u64) -> Result<ExamReply, StageError> {
    let budget = model.client().budget();
    let is_only_busy = || model.outage().is_none() && budget.why().is_none() && !budget.permit().is_revoked();

    for _ in 1..CASES.len() {
        match ask(case, model, seed).await {
            Err(StageError::Unavailable(_)) if is_only_busy() => {}
            result => return result,
        }
    }
    ask(case, model, seed).await
}

async fn ask(case: &ExamCase, model: &ModelWriter, seed: u64) -> Result<ExamReply, StageError> {
    let mut conversation = Conversation::new(model, llm::batch::TEST_STEP, &case.name, seed);
    conversation.graded = case.graded();
    let variables = PromptVariables { asked: Judgements::ALL, ..PromptVariables::default() };

    let answers = conversation.ask_for_judgements(&case.name, &case.listing(), variables).await?;
    Ok(ExamReply { answers, is_cut_off: conversation.is_cut_off })
}

fn grade(model: &str, replies: &[ExamReply]) -> Grade {
    let mut untrusted = Judgements::default();
    let mut scores = Vec::new();

    for judgement in Judgements::ALL.iter() {
        let (right, total) = score(judgement, replies);
        if total - right > MAX_MISTAKES {
            untrusted = untrusted.with(judgement);
        }
        scores.push(format!("{right} of {total} on {}", judgement.subject()));
    }

    Grade {
        model: Some(model.to_owned()),
        untrusted,
        explanation: format!("its right answers are {}", scores.join(", ")),
        is_cut_off: replies.iter().any(|reply| reply.is_cut_off),
    }
}

/// Counts the right answers for a judgement, and the functions that count for it.
fn score(judgement: Judgement, replies: &[ExamReply]) -> (usize, usize) {
    let results: Vec<bool> = CASES
        .iter()
        .zip(replies)
        .filter_map(|(case, reply)| case.is_judged_rightly(judgement, &reply.answers))
        .collect();
    (results.iter().filter(|is_right| **is_right).count(), results.len())
}
