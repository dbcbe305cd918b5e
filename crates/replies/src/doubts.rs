//! Recognises the words with which a reply doubts, corrects or takes back what it says.

use super::sentences::Token;

/// A clause that begins with one of these words states nothing.
const DOUBTING: &str = "if unless whether suppose assuming otherwise without or maybe perhaps";
/// A clause begins after one of these.
const CLAUSE_STARTS: &str = ", ; : so and but then";

/// Returns the last clause of these tokens.
pub(super) fn last_clause(tokens: &[Token]) -> &[Token] {
    tokens.rsplit(|token| token.is(CLAUSE_STARTS)).next().unwrap_or_default()
}

/// Whether a clause begins with a condition or a guess. After a comma, "or" may only end a list.
pub(super) fn is_conditional(tokens: &[Token]) -> bool {
    let clauses = Vec::from_iter(tokens.split(|token| token.is(CLAUSE_STARTS)));
    let doubts = |(position, clause): (usize, &&[Token])| {
        let is_in_middle = position > 0 && position + 1 < clauses.len();
        clause.first().is_some_and(|first| first.is(DOUBTING) && !(is_in_middle && first.is("or")))
    };
    clauses.iter().enumerate().any(doubts)
}

/// Whether the tokens say "that is wrong", "this does not work" or the like.
pub(super) fn calls_it_wrong(tokens: &[Token]) -> bool {
    let is_verdict = |after: &[Token]| {
        let negations = after.iter().take(2).filter(|token| token.is_negation()).count();
        let verdict = after.iter().find(|token| !token.is("is does") && !token.is_negation());
        verdict.is_some_and(|word| word.is(if negations == 0 { "wrong incorrect" } else { "work right correct" }))
    };
    (0..tokens.len()).any(|at| tokens[at].is("that that's this it it's") && is_verdict(&tokens[at + 1..]))
}

/// Whether a value after these tokens is offered beside an earlier one.
pub(super) fn offers_another(tokens: &[Token]) -> bool {
    tokens.first().is_some_and(|first| first.is("or alternatively maybe perhaps"))
        || tokens.array_windows().any(|[also, verb]| also.is("also") && verb.is("be return"))
}

pub(super) fn begins_correction(tokens: &[Token]) -> bool {
    let is_interjection = |token: &Token| token.is("wait actually correction oops");
    tokens.iter().take(2).any(is_interjection)
}

/// Whether the reply says that it has no answer.
pub(super) fn gives_up(tokens: &[Token]) -> bool {
    tokens.array_windows().any(|[first, second]| {
        (first.is("I") && (second.is_negation() || second.is("give"))) || (first.is("no") && second.is("input such"))
    })
}
