//! Picks the final answer among all the values or calls in a reply. Deductions and abductions share this rule. Each has
//! its own [`Reader`], which finds the candidates.
//!
//! In the last turn that has an answer, the last one between tags counts. Without tags, the last *marked* answer counts,
//! unless the reply ends with another conclusion. Without a marked one, the last sentence that gives an answer counts.

use markup::blocks::{Block, blocks};
use python::literals::repr::canonical;

use super::{
    data::Arguments,
    doubts::{begins_correction, calls_it_wrong, is_conditional, offers_another},
    sentences::{Sentence, Token, sentences},
};

/// With these words, a sentence draws a conclusion.
pub(super) const CONCLUDING: &str = "so therefore thus hence finally";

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

/// An answer that one sentence gives or denies.
pub(super) struct Claim {
    pub answer: Arguments,
    pub strength: Strength,
    /// Its strength if it closes the reply, which means that no later sentence has a value or draws a conclusion.
    pub closing_strength: Strength,
    /// Whether the sentence rules `answer` out, as "It does not return 4" does.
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
#[derive(Default)]
enum Verdict {
    #[default]
    Silent,
    /// An answer is taken back, or stands beside another.
    Unclear,
    Stated(Claim),
}

/// Returns the answer that a reply states.
pub(super) fn stated(reply: &str, reader: &mut impl Reader) -> Option<Arguments> {
    let mut blocks = blocks(reply);
    blocks.retain(|block| !repeats_prompt(block));

    for turn in blocks.chunk_by(|block, next| block.turn == next.turn).rev() {
        match read_turn(turn, reader) {
            Verdict::Silent => {}
            Verdict::Unclear => return None,
            Verdict::Stated(claim) => return Some(claim.answer),
        }
    }
    None
}

/// Whether tags hold only what a prompt shows between them.
fn repeats_prompt(block: &Block) -> bool {
    let text = block.text.trim();
    block.is_tagged && (["and", "value", "dict(name=value)"].contains(&text) || text.ends_with("(...)"))
}

fn read_turn(turn: &[Block], reader: &mut impl Reader) -> Verdict {
    // In "the <answer> tags", a sentence only speaks of them.
    let is_tagged = |block: &Block| block.is_tagged && !block.text.starts_with(" tag");
    let Some(last) = turn.iter().rposition(is_tagged) else { return read(turn, reader) };
    let first = turn[..last].iter().rposition(|block| !block.is_tagged).map_or(0, |before| before + 1);

    let mut verdict = read(&turn[first..=last], reader);
    if !matches!(&verdict, Verdict::Stated(claim) if claim.answer.is_data()) {
        // The text before the tags may assign the variables of a call.
        read(&turn[..first], reader);
        verdict = read(&turn[first..=last], reader);
    }
    if matches!(verdict, Verdict::Silent) { Verdict::Unclear } else { verdict }
}

fn read(blocks: &[Block], reader: &mut impl Reader) -> Verdict {
    if let [only] = blocks
        && let Some(answer) = reader.whole(only.text.trim().trim_matches('`'))
    {
        return Verdict::Stated(Claim::new(answer, Strength::Marked));
    }

    let all_sentences = sentences(blocks);
    let sentences = &all_sentences[all_sentences.len().saturating_sub(MAX_SENTENCES)..];
    let closing = sentences.iter().rposition(says_more);

    let mut reading = Reading::default();
    for (index, sentence) in sentences.iter().enumerate() {
        let previous = index.checked_sub(1).map(|before| &sentences[before]);
        reading.add(sentence, previous, closing <= Some(index), reader);
    }
    reading.verdict
}

/// Whether a sentence has a value or draws a conclusion, and does not only give a reason.
fn says_more(sentence: &Sentence) -> bool {
    let mut before_reason = sentence.tokens.iter().take_while(|token| !token.is("because"));
    before_reason.any(|token| (token.is_term() && !token.is_name()) || token.is(CONCLUDING))
}

/// What the sentences so far come to.
#[derive(Default)]
struct Reading {
    verdict: Verdict,
    /// How many sentences have come since the one that gave the verdict.
    distance: usize,
    /// Whether that one had nothing but an answer.
    was_alone: bool,
    /// Whether a word such as "wait" has come since then.
    is_correcting: bool,
}

impl Reading {
    fn add(&mut self, sentence: &Sentence, previous: Option<&Sentence>, is_closing: bool, reader: &mut impl Reader) {
        self.distance += 1;
        self.is_correcting |= begins_correction(&sentence.tokens);

        // In the middle of a line, a number may be that of a step.
        let lone_answer = reader.alone(sentence).filter(|_| sentence.begins_line || is_closing);
        let is_alone = lone_answer.is_some();
        let is_rival = lone_answer
            .as_ref()
            .zip(previous)
            .is_some_and(|(other, previous)| self.is_rival(other, sentence, previous));
        if is_rival {
            return self.decide(Verdict::Unclear, is_alone);
        }

        let claim = match lone_answer {
            Some(answer) => claim_of_lone_answer(answer, sentence, previous, reader),
            None => reader.claim(sentence),
        };
        match claim {
            Some(claim) => self.weigh(claim, is_closing, is_alone),
            None if self.is_taken_back_by(&sentence.tokens, reader) => self.decide(Verdict::Unclear, false),
            None => {}
        }
    }

    fn claim(&self) -> Option<&Claim> {
        if let Verdict::Stated(claim) = &self.verdict { Some(claim) } else { None }
    }

    fn decide(&mut self, verdict: Verdict, was_alone: bool) {
        *self = Self { verdict, was_alone, ..Self::default() };
    }

    fn weigh(&mut self, mut claim: Claim, is_closing: bool, is_alone: bool) {
        if is_closing {
            claim.strength = claim.strength.max(claim.closing_strength);
        }
        let earlier_strength = self.claim().map_or(Strength::Mention, |earlier| earlier.strength);
        let needed_strength =
            if self.is_correcting { earlier_strength.min(Strength::Sentence) } else { earlier_strength };

        if claim.is_denied {
            if self.claim().is_some_and(|earlier| is_same(&earlier.answer, &claim.answer)) {
                self.decide(Verdict::Unclear, false);
            }
        } else if claim.strength >= needed_strength {
            self.decide(Verdict::Stated(claim), is_alone);
        }
    }

    /// Whether an answer that stands alone is listed or offered beside the last one.
    fn is_rival(&self, other: &Arguments, sentence: &Sentence, previous: &Sentence) -> bool {
        let is_listed = self.distance == 1 && self.was_alone && previous.block == sentence.block;
        let is_offered = self.distance == 2 && offers_another(&previous.tokens);

        match &self.verdict {
            Verdict::Silent => false,
            Verdict::Unclear => is_listed || is_offered,
            Verdict::Stated(earlier) => (is_listed || is_offered) && !is_same(other, &earlier.answer),
        }
    }

    /// Whether a sentence such as "That is wrong", "Or maybe 5" or "Wait, it is 5" takes the answer back.
    fn is_taken_back_by(&self, tokens: &[Token], reader: &impl Reader) -> bool {
        let Some(earlier) = self.claim() else { return false };
        let words = tokens.split(|token| token.is("?")).next().unwrap_or_default();
        let Some((last, before)) = words.split_last() else { return false };
        let is_other = |token: &Token| reader.whole(&token.text).is_some_and(|other| !is_same(&other, &earlier.answer));
        let ends_with_other = || !before.iter().any(Token::is_term) && is_other(last);

        let is_about_answer = self.is_correcting && before.iter().any(|token| token.is("it it's correction"));
        (self.distance == 1
            && (calls_it_wrong(tokens)
                || (offers_another(tokens) && words.iter().any(|it| it.is_term() && is_other(it)))))
            || (is_about_answer && (ends_with_other() || before.iter().any(|token| token.is("raises"))))
    }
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
    if reader.leads_elsewhere(&introduction.tokens)
        || introduction.tokens.split(|token| token.is(", ;")).next_back().is_some_and(calls_it_wrong)
    {
        return None;
    }

    let joined = Sentence { tokens: [&introduction.tokens[..], &sentence.tokens].concat(), ..introduction.clone() };
    if let Some(announced) = reader.claim(&joined).filter(|claim| is_same(&claim.answer, &answer)) {
        return Some(Claim { is_denied: announced.is_denied, ..Claim::new(answer, Strength::Marked) });
    }
    if sentence.is_set_off && !is_conditional(&introduction.tokens) {
        return Some(Claim::new(answer, Strength::Marked));
    }
    let closing_strength = if sentence.is_set_off { Strength::Mention } else { Strength::Sentence };
    Some(Claim { closing_strength, ..Claim::new(answer, Strength::Mention) })
}

pub(super) fn is_same(answer: &Arguments, other: &Arguments) -> bool {
    let plain = |arguments: &Arguments| canonical(&arguments.entry()).into_owned();
    plain(answer) == plain(other)
}
