//! Decides which answer a reply to a deduction or an abduction states. A [`Reader`] knows the forms of one task.
//!
//! In the last turn that has an answer, the last one between tags counts. Without tags, the last *marked* answer counts,
//! unless the reply ends with another conclusion. Without a marked one, the last sentence that gives an answer counts.

use markup::blocks::{Block, blocks};
use python::literals::repr::canonical;

use super::{
    data::Arguments,
    sentences::{Sentence, Token, sentences},
};

/// With these words, a sentence draws a conclusion.
pub(super) const CONCLUDING: &str = "so therefore thus hence finally";
/// A clause that begins with one of these words states nothing.
const DOUBTING: &str = "if unless whether suppose assuming otherwise without or maybe perhaps";
/// A clause begins after one of these.
const CLAUSE_STARTS: &str = ", ; : so and but then";

/// Only so many sentences of a turn are read, from its end.
const MAX_SENTENCES: usize = 2_000;

/// How clearly a reply gives something as its answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Strength {
    /// It reads like a step of the work, and never counts.
    Step,
    /// It counts if nothing else does.
    Mention,
    Sentence,
    /// It stands in a code block, in a box, or after a label such as "Answer:".
    Marked,
}

/// What one sentence says.
pub(super) struct Claim {
    pub answer: Arguments,
    pub strength: Strength,
    /// Its strength if it closes the reply, which means that no later sentence has a value or draws a conclusion.
    pub closing_strength: Strength,
    /// Whether the sentence says that this is not the answer.
    pub is_denied: bool,
}

impl Claim {
    pub fn new(answer: Arguments, strength: Strength) -> Self {
        Self { answer, strength, closing_strength: strength, is_denied: false }
    }
}

/// Finds the answers to one task.
pub(super) trait Reader {
    /// Reads a whole block, if it has nothing but an answer.
    fn whole(&self, text: &str) -> Option<Arguments>;

    /// Reads a sentence that has nothing but an answer.
    fn alone(&mut self, sentence: &Sentence) -> Option<Arguments>;

    /// Reads an answer among words.
    fn claim(&mut self, sentence: &Sentence) -> Option<Claim>;

    /// Whether these words lead to something that is no answer, such as the result of another call.
    fn leads_elsewhere(&self, introduction: &[Token]) -> bool;
}

/// What a part of a reply comes to.
enum Verdict {
    Silent,
    /// An answer is taken back, or stands beside another.
    Unclear,
    Stated(Claim),
}

/// Returns the answer that a reply states.
pub(super) fn stated(reply: &str, reader: &mut impl Reader) -> Option<Arguments> {
    let blocks = blocks(reply);
    let turns = blocks.chunk_by(|block, next| block.turn == next.turn).rev();

    for part in turns.flat_map(parts_to_read) {
        match read(part, reader) {
            Verdict::Silent => {}
            Verdict::Unclear => return None,
            Verdict::Stated(claim) => return Some(claim.answer),
        }
    }
    None
}

/// Returns what stands between the tags of a turn, the last first. Without tags, that is the whole turn.
fn parts_to_read(turn: &[Block]) -> Vec<&[Block]> {
    let parts = turn.chunk_by(|block, next| block.is_tagged == next.is_tagged).rev();
    let has_tags = turn.iter().any(|block| block.is_tagged);
    parts.filter(|part| part[0].is_tagged == has_tags).collect()
}

fn read(blocks: &[Block], reader: &mut impl Reader) -> Verdict {
    if let [only] = blocks
        && let Some(answer) = reader.whole(&only.text)
    {
        return Verdict::Stated(Claim::new(answer, Strength::Marked));
    }

    let all_sentences = sentences(blocks);
    let sentences = &all_sentences[all_sentences.len().saturating_sub(MAX_SENTENCES)..];
    let says_more = |sentence: &Sentence| sentence.tokens.iter().any(|token| token.is_term() || token.is(CONCLUDING));
    let closing = sentences.iter().rposition(says_more);

    let mut verdict = Verdict::Silent;
    // The index of the sentence that the verdict comes from, and whether its answer stands alone.
    let mut origin = None;
    for (index, sentence) in sentences.iter().enumerate() {
        let previous = index.checked_sub(1).map(|before| &sentences[before]);
        // In the middle of a line, a number may be that of a step.
        let may_stand_alone = sentence.begins_line || closing == Some(index);
        let lone_answer = reader.alone(sentence).filter(|_| may_stand_alone);
        let is_alone = lone_answer.is_some();

        if let Verdict::Stated(earlier) = &verdict
            && let Some((previous, (origin_index, was_alone))) = previous.zip(origin)
        {
            let is_next = origin_index + 1 == index;
            let is_listed_with_it = is_next && was_alone && previous.block == sentence.block;
            let is_offered = is_listed_with_it || (origin_index + 2 == index && offers_another(&previous.tokens));
            let is_rival = is_offered && lone_answer.as_ref().is_some_and(|other| !is_same(other, &earlier.answer));
            if is_rival || (is_next && takes_back(sentence, reader)) {
                verdict = Verdict::Unclear;
                continue;
            }
        }

        let claim = match lone_answer {
            Some(answer) => claim_of_lone_answer(answer, sentence, previous, reader),
            None => reader.claim(sentence),
        };
        let Some(mut claim) = claim else { continue };
        if closing <= Some(index) {
            claim.strength = claim.strength.max(claim.closing_strength);
        }

        let earlier = if let Verdict::Stated(earlier) = &verdict { Some(earlier) } else { None };
        if claim.is_denied {
            if earlier.is_some_and(|earlier| is_same(&earlier.answer, &claim.answer)) {
                verdict = Verdict::Unclear;
            }
        } else if claim.strength >= earlier.map_or(Strength::Mention, |earlier| earlier.strength) {
            verdict = Verdict::Stated(claim);
            origin = Some((index, is_alone));
        }
    }
    verdict
}

/// Judges an answer that stands alone by the words that lead to it.
fn claim_of_lone_answer(
    answer: Arguments,
    sentence: &Sentence,
    previous: Option<&Sentence>,
    reader: &mut impl Reader,
) -> Option<Claim> {
    let Some(introduction) = previous.filter(|previous| !previous.is_complete) else {
        return Some(Claim::new(answer, Strength::Marked));
    };
    if reader.leads_elsewhere(&introduction.tokens) {
        return None;
    }

    let joined = Sentence { tokens: [&introduction.tokens[..], &sentence.tokens].concat(), ..introduction.clone() };
    let is_announced = reader.claim(&joined).is_some_and(|claim| is_same(&claim.answer, &answer));
    let is_marked = is_announced || (sentence.is_set_off && !is_conditional(&introduction.tokens));
    if is_marked {
        return Some(Claim::new(answer, Strength::Marked));
    }
    let closing_strength = if sentence.is_set_off { Strength::Mention } else { Strength::Sentence };
    Some(Claim { closing_strength, ..Claim::new(answer, Strength::Mention) })
}

fn offers_another(tokens: &[Token]) -> bool {
    tokens.first().is_some_and(|first| first.is("or maybe perhaps")) || tokens.iter().any(|token| token.is("also"))
}

/// Whether a sentence takes back the answer before it, as "That is wrong" and "Or maybe 5" do.
fn takes_back(sentence: &Sentence, reader: &impl Reader) -> bool {
    let tokens = &sentence.tokens;
    let calls_it_wrong = tokens.array_windows().any(|[first, second]| {
        (first.is("is that's") && second.is("wrong incorrect"))
            || (first.is_negation() && second.is("work right correct"))
    });
    let ends_with_answer =
        || tokens.iter().rfind(|it| !it.is("?")).is_some_and(|last| reader.whole(&last.text).is_some());

    calls_it_wrong
        || (offers_another(tokens) && tokens.iter().filter(|it| it.is_term()).count() == 1 && ends_with_answer())
}

/// Whether a clause begins with a condition or a guess.
pub(super) fn is_conditional(tokens: &[Token]) -> bool {
    tokens.split(|token| token.is(CLAUSE_STARTS)).any(|clause| clause.first().is_some_and(|first| first.is(DOUBTING)))
}

/// Returns the last clause of these tokens.
pub(super) fn last_clause(tokens: &[Token]) -> &[Token] {
    tokens.rsplit(|token| token.is(CLAUSE_STARTS)).next().unwrap_or_default()
}

pub(super) fn is_same(answer: &Arguments, other: &Arguments) -> bool {
    let plain = |arguments: &Arguments| canonical(&arguments.entry()).into_owned();
    plain(answer) == plain(other)
}
