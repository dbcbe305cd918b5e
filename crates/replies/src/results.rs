//! Reads the answer to a deduction: the result of the asked call.
//!
//! A *lead* is the part of a sentence that announces the result, such as "it returns", "the output is" or `f(2) ==`.
//! A *link* is the word or sign directly before a value, such as "is" or `=`.

use python::literals::Literal;

use super::{
    calls::{arguments_in, may_be_same},
    data::{Arguments, value},
    doubts::{calls_it_wrong, is_conditional, last_clause},
    names::ProgramNames,
    notation::{as_keyword_arguments, field, json_object, with_types_of},
    sentences::{Sentence, Token, TokenKind},
    stated::{CONCLUDING, Claim, Reader, Strength, is_same, stated},
};

/// These words may stand between a subject and its verb.
const AUXILIARIES: &str = "will would should must does do not doesn't won't then finally thus therefore simply just now immediately still \
     always ultimately";
/// These words stand for the function before "returns".
const SUBJECTS: &str = "it function call code program and";
/// A value follows one of these.
const LINKS: &str = "is are be equals becomes remains gives yields produces : = == -> => → #";
/// With one of these words, a sentence is about what comes out.
const OUTCOMES: &str = "result results resulting output return returns returned returning final";
/// With these words, a sentence may speak of other inputs than the asked ones.
const QUALIFIERS: &str = "for with when";
/// A value after one of these words is only a part of the result, as in "the length of 'abc'".
const PREPOSITIONS: &str = "of in by with from to at for on than and or if as after before plus minus times containing";
/// A complete value may be followed by these words.
const AFTER_VALUE: &str = ", ; : # because since as for when which with without after and given due so unchanged itself instead where immediately";

/// The words for each type, with its empty value.
const TYPES: [(&str, &str); 5] =
    [("string", "''"), ("list array", "[]"), ("dict dictionary", "{}"), ("tuple", "()"), ("set", "set()")];

/// The call that a deduction asks about.
pub struct AskedCall<'a> {
    /// The name of the function.
    pub name: &'a str,
    /// What stands between the parentheses.
    pub input: &'a str,
    /// The `repr` of the result. Only its types are used, to read JSON.
    pub output: &'a str,
    /// The names of the program that the result may use.
    pub names: &'a ProgramNames,
}

/// Returns the result that a reply states, as the only argument of a call.
pub fn final_value(asked: &AskedCall, reply: &str) -> Option<Arguments> {
    stated(reply, &mut ResultReader(asked))
}

struct ResultReader<'a>(&'a AskedCall<'a>);

/// A value in a sentence.
struct Found<'t> {
    answer: Arguments,
    /// The tokens after it.
    rest: &'t [Token],
}

impl Reader for ResultReader<'_> {
    fn whole(&self, text: &str) -> Option<Arguments> {
        match json_object(text, "output") {
            Some(object) => self.value_in_object(&object),
            None => value(text, self.0.names),
        }
    }

    fn alone(&mut self, sentence: &Sentence) -> Option<Arguments> {
        let before_comment = sentence.tokens.split(|token| token.is("#")).next()?;
        self.value_at_start(before_comment).filter(|found| found.rest.is_empty()).map(|found| found.answer)
    }

    fn claim(&mut self, sentence: &Sentence) -> Option<Claim> {
        let mut tokens = &sentence.tokens[..];
        if tokens[0].is("assert") {
            // What follows a comma is the message.
            tokens = tokens.split(|token| token.is(",")).next()?;
        }

        // The reason for a result may name the results of steps. It may also come first.
        let reason = tokens.iter().skip(1).position(|token| token.is("because since")).map(|at| at + 1);
        let before_reason = reason.and_then(|end| self.last_claim(&tokens[..end]));
        before_reason.or_else(|| self.last_claim(tokens))
    }

    fn leads_elsewhere(&self, introduction: &[Token]) -> bool {
        let words = introduction.iter().rposition(|token| !token.is(":")).map_or(0, |last| last + 1);
        let clause = last_clause(&introduction[..words]);
        self.has_other_arguments(introduction) || clause.iter().any(|token| self.is_asked_call(token) == Some(false))
    }
}

impl ResultReader<'_> {
    /// Reads the value after the last lead, or else the one with which the sentence ends.
    fn last_claim(&self, tokens: &[Token]) -> Option<Claim> {
        let led = (0..tokens.len()).rev().find_map(|index| {
            let (found, strength) = self.value_led_by(tokens, index)?;
            let goes_on =
                found.rest.iter().take(4).any(|token| token.is("which resulting")) && strength < Strength::Marked;
            Some((self.judged(tokens, index, found, strength)?, goes_on))
        });

        match led {
            Some((claim, false)) => Some(claim),
            _ => self.value_at_end(tokens).or(led.map(|(claim, _)| claim)),
        }
    }

    /// Reads the value that the token with this index announces, or is.
    fn value_led_by<'t>(&self, tokens: &'t [Token], index: usize) -> Option<(Found<'t>, Strength)> {
        let (token, after) = (&tokens[index], &tokens[index + 1..]);
        let marked =
            |rest| Some((Found { answer: self.whole(self.after_asked_call(&token.text))?, rest }, Strength::Marked));
        match after {
            _ if token.kind == TokenKind::Boxed || json_object(&token.text, "output").is_some() => {
                return marked(after);
            }
            [equals, call, rest @ ..] if equals.is("==") && self.is_asked_call(call) == Some(true) => {
                return marked(rest);
            }
            _ if self.is_returning(tokens, index) => return Some((self.value_after_nouns(after)?, Strength::Sentence)),
            _ => {}
        }

        let is_call = self.is_asked_call(token) == Some(true);
        let [link, after_link @ ..] = skipping(after, &format!("{AUXILIARIES} evaluates")) else { return None };
        if !(is_call || names_result(tokens, index)) || !(link.is(LINKS) || (is_call && link.is("to"))) {
            return None;
        }

        let is_label = token.is("answer") || (token.is("output") && link.is(":")) || (is_call && link.is("== ="));
        Some((self.value_after_nouns(after_link)?, if is_label { Strength::Marked } else { Strength::Sentence }))
    }

    /// Reads the value after the last link of a sentence about what comes out, as in "So the new list is [4]".
    fn value_at_end(&self, tokens: &[Token]) -> Option<Claim> {
        let is_link = |at: &usize| {
            let follows_verb = *at > 0 && tokens[at - 1].is("result results resulting equal evaluate evaluates");
            tokens[*at].is(LINKS) || (follows_verb && tokens[*at].is("in to"))
        };
        let (link, found) = (0..tokens.len())
            .rev()
            .filter(is_link)
            .find_map(|link| Some((link, self.value_after_nouns(&tokens[link + 1..])?)))?;
        let before = &tokens[..link];

        // In "It returns the sum, which is 4" and in "The output of f is 4", the lead only stands further away.
        let is_relative =
            before.iter().rfind(|token| !token.is(AUXILIARIES)).is_some_and(|word| word.is("which resulting"));
        let has_lead = (0..link).any(|index| {
            let is_noun = names_result(tokens, index);
            (is_relative && (is_noun || self.is_returning(tokens, index)))
                || (is_noun && tokens[index + 1].is("of for when"))
        });
        if has_lead {
            return self.judged(tokens, link, found, Strength::Sentence);
        }

        let is_about_outcome = before.iter().any(|token| token.is(OUTCOMES) || token.is(CONCLUDING));
        let is_subordinate = last_clause(before).iter().any(|token| token.is("that when where because since"));
        let claim = self.judged(tokens, link, found, Strength::Step).filter(|_| is_about_outcome && !is_subordinate)?;
        Some(Claim { closing_strength: Strength::Sentence, ..claim })
    }

    /// Checks the words around a value. Returns `None` if they doubt it, or give it for another call. `index` is the
    /// position of the token that announces the value.
    fn judged(
        &self,
        tokens: &[Token],
        index: usize,
        Found { answer, rest }: Found,
        strength: Strength,
    ) -> Option<Claim> {
        let (before, up_to_value) = (&tokens[..index], &tokens[..tokens.len() - rest.len()]);
        let clause = &up_to_value[index - last_clause(before).len()..];
        let is_qualified_later = rest.first().is_some_and(|next| next.is(QUALIFIERS));

        // "If we call f(2), it returns 4" is no condition.
        let names_asked_call = before.iter().any(|token| self.is_asked_call(token) == Some(true));
        let has_rival = last_clause(before).array_windows().any(|[other, or]| other.is_term() && or.is("or"));
        let is_doubted = has_rival || is_conditional(clause) || (is_conditional(before) && !names_asked_call);
        let is_about_other_call = clause.iter().any(|token| self.is_asked_call(token) == Some(false))
            || self.has_other_arguments(if is_qualified_later { tokens } else { up_to_value });
        if is_doubted || is_about_other_call || !is_complete(rest) {
            return None;
        }

        let is_qualified = is_qualified_later || before.iter().any(|token| token.is(QUALIFIERS));
        // In a later clause, "it" and "the result" may mean a step.
        let is_about_function = before.iter().any(|token| token.is("function")) || !before.iter().any(Token::is_sign);
        let concludes =
            (is_about_function && !is_qualified) || names_asked_call || before.iter().any(|token| token.is(CONCLUDING));
        let closing_strength = if concludes { Strength::Marked } else { strength };
        Some(Claim { answer, strength, closing_strength, is_denied: clause.iter().any(Token::is_negation) })
    }

    /// Whether the token with this index is a verb such as "returns", whose subject is the function.
    fn is_returning(&self, tokens: &[Token], index: usize) -> bool {
        let is_function = |subject: &Token| {
            subject.is(SUBJECTS) || subject.text == self.0.name || self.is_asked_call(subject).is_some()
        };
        let has_function_as_subject =
            || tokens[..index].iter().rfind(|it| !it.is(AUXILIARIES)).is_some_and(is_function);
        // The steps of a trace are often commands.
        tokens[index].text == "Return" || (tokens[index].is("returns return outputs") && has_function_as_subject())
    }

    /// Reads a value, which may follow words such as "the new list".
    fn value_after_nouns<'t>(&self, tokens: &'t [Token]) -> Option<Found<'t>> {
        let mut tokens = skipping(tokens, &format!("{AUXILIARIES} : ->"));
        if let [article, empty, noun, rest @ ..] = tokens
            && article.is("an the")
            && empty.is("empty")
            && rest.first().is_none_or(|next| !next.is_term())
            && let Some((_, source)) = TYPES.iter().find(|(nouns, _)| noun.is(nouns))
        {
            return Some(Found { answer: self.whole(source)?, rest });
        }

        if tokens.first()?.is("the a an") {
            let is_noun = |it: &&Token| !it.is_term() && !it.is_sign() && !it.is(PREPOSITIONS) && !it.is(LINKS);
            let (nouns, after_nouns) = tokens.split_at(tokens.iter().take_while(is_noun).count());
            tokens = skipping(whole_collection(nouns, after_nouns).unwrap_or(after_nouns), ", :");
        }
        self.end_of_equation(tokens)
    }

    /// Reads a value, or an equation such as `2 * 2 = 4` that ends with one. All its values must agree.
    fn end_of_equation<'t>(&self, tokens: &'t [Token]) -> Option<Found<'t>> {
        let first = self.value_at_start(tokens);
        let rest = first.as_ref().map_or(tokens.get(1..)?, |first| first.rest);
        if !rest.first().is_some_and(|sign| sign.is("= ==")) {
            return first;
        }

        let last = self.end_of_equation(&rest[1..])?;
        first.is_none_or(|first| is_same(&first.answer, &last.answer)).then_some(last)
    }

    /// Reads a value, or several with commas between them, which are a tuple.
    fn value_at_start<'t>(&self, tokens: &'t [Token]) -> Option<Found<'t>> {
        let is_value = |token: &Token| (token.is_term() || token.is("inf nan")) && self.whole(&token.text).is_some();
        let (_, after_first) = tokens.split_first().filter(|(first, _)| is_value(first))?;

        let further = after_first.as_chunks().0.iter().take_while(|[comma, item]| comma.is(",") && is_value(item));
        let (items, rest) = tokens.split_at(1 + 2 * further.count());
        Some(Found { answer: self.whole(&String::from_iter(items.iter().map(|item| item.text.as_str())))?, rest })
    }

    /// Leaves out `f(2) =` at the start of a box.
    fn after_asked_call<'t>(&self, text: &'t str) -> &'t str {
        let is_asked =
            |call: &str| arguments_in(call.trim(), self.0.name).is_some_and(|it| may_be_same(it, self.0.input));
        text.split_once(" = ").filter(|(call, _)| is_asked(call)).map_or(text, |(_, result)| result)
    }

    /// `None` unless the token is a call of the function.
    fn is_asked_call(&self, token: &Token) -> Option<bool> {
        let arguments = arguments_in(&token.text, self.0.name)?;
        Some(may_be_same(arguments, self.0.input) && !arguments.contains(&format!("{}(", self.0.name)))
    }

    /// Whether words such as "for x=3" give a parameter another value than the asked call does.
    fn has_other_arguments(&self, tokens: &[Token]) -> bool {
        let qualified = tokens.iter().position(|token| token.is(QUALIFIERS) || token.is("if"));
        tokens[qualified.unwrap_or(tokens.len())..].array_windows().any(|[name, equals, given]| {
            let argument = format!("{}={}", name.text, given.text);
            let is_parameter = self.0.input.split(", ").any(|asked| asked.starts_with(&format!("{}=", name.text)));
            equals.is("=") && is_parameter && !may_be_same(&argument, self.0.input)
        })
    }

    /// Reads the field `output` of a JSON object, unless its field `input` shows that it is about another call.
    fn value_in_object(&self, object: &Literal) -> Option<Arguments> {
        if let Some(input) = field(object, "input").and_then(as_keyword_arguments)
            && !may_be_same(&input, self.0.input)
        {
            return None;
        }

        // The function's own result may be a dict with the key `output`. Then the object may be that result itself. It
        // is a wrapper only if it nests `output` more deeply than the expected result does.
        let expected = Literal::parse(self.0.output).unwrap_or(Literal::None);
        let result = match field(object, "output") {
            Some(output) if nested_outputs(object) > nested_outputs(&expected) => output,
            _ => object,
        };
        value(&with_types_of(result, &expected).source(), self.0.names)
    }
}

/// Skips "of numbers" in "a list of numbers [1, 2]". The value must have the type that the `nouns` name, because otherwise
/// it is only an item.
fn whole_collection<'t>(nouns: &[Token], after_nouns: &'t [Token]) -> Option<&'t [Token]> {
    let (_, empty) = TYPES[1..].iter().find(|(names, _)| nouns.iter().any(|noun| noun.is(names)))?;
    let (link, words) = after_nouns.split_first()?;
    let value =
        words.iter().position(|word| word.is_term() || word.is_sign() || word.is(PREPOSITIONS) || word.is(LINKS))?;

    let has_type = words[value].text.starts_with(&empty[..1]);
    (link.is("of with containing") && has_type).then_some(&words[value..])
}

/// Counts how often the field `output` can be followed from a value. That is twice for `{"output": {"output": 3}}`.
fn nested_outputs(value: &Literal) -> usize {
    std::iter::successors(field(value, "output"), |inner| field(inner, "output")).count()
}

/// Whether the token with this index is a noun for the result.
fn names_result(tokens: &[Token], index: usize) -> bool {
    let is_returned_value = tokens[index].is("value") && index > 0 && tokens[index - 1].is("return returned");
    is_returned_value || tokens[index].is("answer output result")
}

/// Leaves out these words at the start of the tokens.
fn skipping<'t>(tokens: &'t [Token], words: &str) -> &'t [Token] {
    &tokens[tokens.iter().take_while(|token| token.is(words)).count()..]
}

/// Whether the tokens after a value leave it as it is. "or 5", "times 2" and "if the list is empty" do not.
fn is_complete(after_value: &[Token]) -> bool {
    let is_guess =
        |text: &str| text.split(['(', ' ']).any(|word| ["maybe", "perhaps", "possibly", "could"].contains(&word));
    if calls_it_wrong(after_value) || after_value.iter().any(|token| is_guess(&token.text)) {
        return false;
    }

    match after_value {
        [] => true,
        [remark, rest @ ..] if remark.text.starts_with('(') => !remark.text.starts_with("(or ") && is_complete(rest),
        [comma, next, ..] if comma.is(",") && next.is("or if unless otherwise") => false,
        [and, next, ..] if and.is("and") && next.is_term() => false,
        [first, second, ..] if first.is("in") => second.is("this"),
        // A dash or an emoji ends the statement.
        [next, ..] => next.is(AFTER_VALUE) || next.text.starts_with(['—', '–', '✅', '✓']),
    }
}
