//! Reads the final answer to an abduction: a call of the function, or its arguments alone.

use python::{
    equality::DEFAULT_TOLERANCE,
    literals::{Literal, Value},
    syntax::function,
    with_module,
};

use super::{
    assignments::Assignments,
    calls::arguments_in,
    data::Arguments,
    doubts::{gives_up, is_conditional, last_clause},
    names::ProgramNames,
    notation::{as_keyword_arguments, field, json_object},
    sentences::{Sentence, Token, TokenKind},
    stated::{CONCLUDING, Claim, Reader, Strength, stated},
};

/// These words announce the answer, if "is", "are" or a colon follows.
const LABELS: &str = "answer call input inputs argument arguments solution";
/// A sentence with one of these words only tries its call, or offers it beside another.
const TRYING: &str = "try tried trying fail fails failed wrong incorrect too or either maybe perhaps might ?";
/// These lead from a call to its result.
const ARROWS: &str = "== = -> => → returns gives yields";

/// The function for which an abduction wants arguments.
#[derive(Default)]
pub struct AskedFunction<'a> {
    name: &'a str,
    /// The names of the parameters, without `*args` and `**kwargs`.
    pub parameters: Vec<String>,
    /// The parameters without a default.
    pub required: Vec<String>,
    /// The names of the program that arguments may use.
    pub names: ProgramNames,
}

impl<'a> AskedFunction<'a> {
    /// Describes the function `name` of a program.
    pub fn of(program: &str, name: &'a str) -> Self {
        let mut asked = Self { name, names: ProgramNames::of(program), ..Self::default() };

        let parameters = with_module(program, |module| {
            let parameters = function(module, name)?.parameters.iter_non_variadic_params();
            Some(Vec::from_iter(
                parameters.map(|parameter| (parameter.name().to_string(), parameter.default.is_none())),
            ))
        });
        for (parameter, is_required) in parameters.ok().flatten().unwrap_or_default() {
            if is_required {
                asked.required.push(parameter.clone());
            }
            asked.parameters.push(parameter);
        }
        asked
    }

    /// Returns the arguments of the reply's final answer. `output` is the `repr` of the wanted result. A call is skipped
    /// if the reply says that it returns something else.
    pub fn final_arguments(&self, output: &str, reply: &str) -> Option<Arguments> {
        stated(
            reply,
            &mut ArgumentReader { asked: self, output, variables: Assignments::default(), has_given_up: false },
        )
    }
}

struct ArgumentReader<'a> {
    asked: &'a AskedFunction<'a>,
    output: &'a str,
    variables: Assignments,
    /// Whether the reply has said that it finds no input. What it only mentions after that is no answer.
    has_given_up: bool,
}

impl Reader for ArgumentReader<'_> {
    fn whole(&self, text: &str) -> Option<Arguments> {
        let text = text.trim();
        if let Some(object) = json_object(text, "input") {
            return match field(&object, "input")? {
                input @ Literal::Dict(_) => self.data(&as_keyword_arguments(input)?),
                only_argument => self.data(&only_argument.source()),
            };
        }

        if let Some(arguments) = arguments_in(text, self.asked.name) {
            // Arguments that are code are an answer too, which the reward refuses.
            return self.data(arguments).or_else(|| Arguments::parse_for(arguments, &self.asked.names));
        }
        match arguments_in(text, "dict") {
            Some(arguments) => self.data(arguments),
            None => self.data(text).filter(|arguments| !arguments.call.is_empty() && self.fits_parameters(arguments)),
        }
    }

    fn alone(&mut self, sentence: &Sentence) -> Option<Arguments> {
        let code = sentence.tokens.split(|token| token.is("#")).next()?;
        match code {
            [only] if self.is_call(only) || only.kind == TokenKind::Boxed || only.text.starts_with("dict(") => {
                self.whole(&only.text).filter(|arguments| arguments.is_data() || !only.text.starts_with("print("))
            }
            _ if sentence.is_set_off => {
                self.variables.read(sentence);
                self.last_call(code).filter(|_| !self.is_doubted(code))
            }
            _ => None,
        }
    }

    fn claim(&mut self, sentence: &Sentence) -> Option<Claim> {
        let tokens = &sentence.tokens[..];
        self.has_given_up |= gives_up(tokens);

        let label = tokens.array_windows().rposition(|[label, copula]| label.is(LABELS) && copula.is("is are :"));
        let (before, stating) = tokens.split_at(label.map_or(0, |label| label + 2));
        let is_concluded = tokens.iter().any(|token| token.is(CONCLUDING));
        // "After the loop, the input is …" describes a step.
        let is_step = !is_concluded
            && !before.iter().any(|token| token.is("answer"))
            && before.iter().any(|token| token.is(", when"));
        let is_answer_next = |next: &Token| next.is_term() || self.is_parameter(&next.text);
        let is_labelled =
            label.is_some() && !is_step && stating.iter().find(|token| !token.is(":")).is_some_and(is_answer_next);

        // Earlier clauses may tell what was tried before the labelled answer was found.
        let own_start = label.filter(|_| is_labelled).map_or(0, |label| label - last_clause(&tokens[..label]).len());
        if self.is_doubted(&tokens[own_start..]) {
            return None;
        }
        let is_marked = |token: &&Token| token.kind == TokenKind::Boxed || json_object(&token.text, "input").is_some();
        if let Some(marked) = tokens.iter().rfind(is_marked) {
            return Some(Claim::new(self.whole(&marked.text)?, Strength::Marked));
        }

        // `alone` has read the assignments in code.
        if !sentence.is_set_off {
            self.variables.read(sentence);
        }
        if self.has_given_up && !is_labelled && !is_concluded {
            return None;
        }

        if let Some(call) = self.last_call(stating) {
            let strength = if is_labelled { Strength::Marked } else { Strength::Sentence };
            let closing_strength = if is_concluded { Strength::Marked } else { strength };
            return Some(Claim { closing_strength, ..Claim::new(call, strength) });
        }
        if let Some(assigned) = self.assigned() {
            let unlabelled = if sentence.is_set_off { Strength::Sentence } else { Strength::Mention };
            return Some(Claim::new(assigned, if is_labelled { Strength::Marked } else { unlabelled }));
        }
        // "The answer is 21" may also mean the result.
        Some(Claim::new(self.unnamed(stating).filter(|_| is_labelled)?, Strength::Sentence))
    }

    fn leads_elsewhere(&self, introduction: &[Token]) -> bool {
        introduction.iter().any(|token| token.is("tried")) && !introduction.iter().any(|token| token.is("answer"))
    }
}

impl ArgumentReader<'_> {
    /// Reads what stands between the parentheses of a call, with the values of its variables. They must be data.
    fn data(&self, text: &str) -> Option<Arguments> {
        let call = self.variables.inlined(&format!("f({text}\n)"))?;
        Arguments::parse_for(call.strip_prefix("f(")?.strip_suffix(')')?, &self.asked.names).filter(Arguments::is_data)
    }

    fn is_call(&self, token: &Token) -> bool {
        arguments_in(&token.text, self.asked.name).is_some()
    }

    fn is_parameter(&self, name: &str) -> bool {
        self.asked.parameters.iter().any(|parameter| parameter == name)
    }

    /// Whether the keywords name parameters. In `first = 2`, that may not be so.
    fn fits_parameters(&self, arguments: &Arguments) -> bool {
        arguments.call.iter().all(|(name, _)| name.starts_with('*') || self.is_parameter(name))
    }

    /// Whether a sentence only tries its last call or its assignments, denies them, or lists another call with them.
    fn is_doubted(&self, tokens: &[Token]) -> bool {
        let last_call = tokens.iter().rposition(|token| self.is_call(token));
        let clause_start = last_call.map_or(0, |call| call - last_clause(&tokens[..call]).len());
        let mut up_to_reason = tokens[clause_start..].iter().take_while(|token| !token.is("because since which"));
        let is_listed = matches!(&tokens[..clause_start], [.., other, comma] if comma.is(",") && self.is_call(other));

        tokens.iter().any(|token| token.is(TRYING))
            || up_to_reason.any(Token::is_negation)
            || is_listed
            || (last_call.is_none() && is_conditional(tokens))
    }

    /// Returns the last call with data, unless the tokens give it another result than the wanted one.
    fn last_call(&self, tokens: &[Token]) -> Option<Arguments> {
        (0..tokens.len()).rev().find_map(|index| {
            let arguments = self.data(arguments_in(&tokens[index].text, self.asked.name)?)?;
            let has_other_result =
                matches!(&tokens[index + 1..], [arrow, result, ..] if arrow.is(ARROWS) && self.is_other_result(result));
            (!has_other_result).then_some(arguments)
        })
    }

    fn is_other_result(&self, result: &Token) -> bool {
        let are_literals = [&result.text, self.output].iter().all(|text| Literal::parse(text).is_some());
        are_literals
            && !Value::parse_as_number(&result.text).equals(&Value::parse_as_number(self.output), DEFAULT_TOLERANCE)
    }

    /// Returns the values of the parameters, if the last sentence has assigned one and each required one has a value.
    fn assigned(&self) -> Option<Arguments> {
        let AskedFunction { parameters, required, .. } = self.asked;
        let has_all = required.iter().all(|parameter| self.variables.value_of(parameter).is_some());
        if !has_all || !self.variables.latest.iter().any(|name| self.is_parameter(name)) {
            return None;
        }

        let known = parameters.iter().filter(|parameter| self.variables.value_of(parameter).is_some());
        self.data(&Vec::from_iter(known.map(|parameter| format!("{parameter}={parameter}"))).join(", "))
    }

    /// Reads the values at the start of these tokens, as in "`3` and `2`".
    fn unnamed(&self, tokens: &[Token]) -> Option<Arguments> {
        let listed = tokens.iter().filter(|token| !token.is(": , and")).take_while(|token| token.is_term());
        let values = Vec::from_iter(listed.map(|value| value.text.as_str()));
        self.whole(&values.join(", "))
            .filter(|_| values.len() >= self.asked.required.len() || values.concat().starts_with("dict("))
    }
}
