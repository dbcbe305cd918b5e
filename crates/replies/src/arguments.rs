//! Reads the final answer to an abduction: a call of the function, or its arguments alone.

use markup::{
    blocks::{Block, BlockKind, blocks},
    lexing::{code_offsets, inline_code, offsets_outside_brackets, starts_with_any},
};
use python::{literals::Literal, syntax::function, with_module};

use super::{
    assignments::Assignments,
    data::Arguments,
    equations::{CallInText, calls_of},
    finals::{as_keyword_arguments, last_answer, with_python_in_boxes},
    names::ProgramNames,
    notation::{BOX, boxed, field, last_object},
    values::{MAX_TRIES, undecorated},
};

/// With these words, a sentence states the arguments.
const STATEMENTS: [&str; 10] = [
    "arguments are",
    "argument is",
    "arguments:",
    "argument:",
    "inputs are",
    "input is",
    "inputs:",
    "input:",
    "answer is",
    "answer:",
];

const SENTENCE_ENDS: [&str; 3] = [". ", ".\n", "\n\n"];
/// Assignments are read in this many blocks at the end of an answer.
const MAX_BLOCKS: usize = 8;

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

    /// Returns the arguments that an answer finally gives.
    pub fn final_arguments(&self, answer: &str) -> Option<Arguments> {
        let blocks = with_python_in_boxes(blocks(answer));
        let last_blocks = &blocks[blocks.len().saturating_sub(MAX_BLOCKS)..];
        let statement = self.last_statement(&blocks);
        if let Some(named) = statement.and_then(|statement| self.named(statement)) {
            return Some(named);
        }

        let called_or_announced = |text: &str| self.of_last_call(text).or_else(|| self.announced(text));
        let found = last_answer(&blocks, called_or_announced).or_else(|| last_answer(&blocks, |text| self.bare(text)));
        match found {
            Some(call) => self.with_variables(&call, last_blocks).or(Some(call)),
            None => last_answer(last_blocks, |text| self.assigned(text)).or_else(|| self.unnamed(statement?)),
        }
    }

    fn parse(&self, text: &str) -> Option<Arguments> {
        Arguments::parse_for(text, &self.names)
    }

    fn has_data(&self, call: &CallInText) -> bool {
        self.parse(call.arguments).is_some_and(|arguments| arguments.is_data())
    }

    /// Reads the arguments of the last call. If the text also has a JSON object with the field `input`, that field is used
    /// instead. The exception is a call with data that ends after the object's start.
    fn of_last_call(&self, text: &str) -> Option<Arguments> {
        let calls = calls_of(self.name, text);
        let last_calls = || calls.iter().rev().take(MAX_TRIES);

        if let Some(object) = last_object(text, "input")
            && last_calls().find(|call| self.has_data(call)).is_none_or(|call| object.start >= call.range.end)
            && let Some(input) = field(&object.value, "input")
        {
            return match input {
                Literal::Dict(_) => self.parse(&as_keyword_arguments(input)?),
                only_argument => self.parse(&only_argument.source()),
            };
        }
        last_calls().find_map(|call| self.parse(call.arguments))
    }

    /// Reads keyword arguments from a text that begins with an announcement. So "Answer: x = 3" replaces an earlier call
    /// that the model has only tried.
    fn announced(&self, text: &str) -> Option<Arguments> {
        let lead = ["answer:", "answer is", BOX].into_iter().find(|lead| begins_with(text, lead))?;

        let arguments = self.bare(if lead == BOX { text } else { &text[lead.len()..] })?;
        let has_positional = arguments.call.iter().any(|(name, _)| name == "*");
        if has_positional { None } else { Some(arguments) }
    }

    /// Reads arguments that stand without a call of the function, such as `x=3` or `dict(x=3)`. They must be data.
    fn bare(&self, text: &str) -> Option<Arguments> {
        let text = boxed(text).unwrap_or(undecorated(text));
        let inside_dict = text.strip_prefix("dict(").and_then(|rest| rest.strip_suffix(')'));
        let arguments = self.parse(inside_dict.unwrap_or(text))?;

        // `dict()` stands for a call without arguments, but an empty text is no answer.
        let is_empty_text = inside_dict.is_none() && arguments.call.is_empty();
        if arguments.is_data() && !is_empty_text { Some(arguments) } else { None }
    }

    /// Returns the sentence after the last of the [`STATEMENTS`], if the answer ends in prose. A call in a code block and
    /// a tagged answer count more than such a sentence.
    fn last_statement<'b>(&self, blocks: &'b [Block]) -> Option<&'b str> {
        let has_call =
            |text: &str| calls_of(self.name, text).iter().rev().take(MAX_TRIES).any(|call| self.has_data(call));
        let last = blocks.iter().rfind(|block| !block.text.trim().is_empty())?;
        let counts_more = |block: &Block| {
            (block.is_tagged && !last.is_tagged) || (block.kind != BlockKind::Prose && has_call(&block.text))
        };
        if last.kind != BlockKind::Prose || blocks.iter().any(counts_more) {
            return None;
        }

        let end_of_statement = |offset: usize| {
            let words = STATEMENTS.iter().find(|words| begins_with(&last.text[offset..], words))?;
            Some(offset + words.len())
        };
        let start = code_offsets(&last.text).filter_map(end_of_statement).last()?;
        let stated = last.text[start..].trim_start_matches([':', '*', ' ', '\n']);
        let end = offsets_outside_brackets(stated).find(|end| starts_with_any(&stated[*end..], &SENTENCE_ENDS));
        Some(&stated[..end.unwrap_or(stated.len())]).filter(|sentence| !has_call(sentence))
    }

    /// Reads a statement that begins with a parameter, as in "`x=3` and `y=2`". It replaces the calls that prose has tried.
    fn named(&self, statement: &str) -> Option<Arguments> {
        let first_word =
            statement.split(|letter: char| !letter.is_alphanumeric() && letter != '_').find(|it| !it.is_empty())?;
        self.assigned(statement).filter(|_| self.parameters.iter().any(|parameter| parameter == first_word))
    }

    /// Reads the values of the first line, as in "`3` and `2`".
    fn unnamed(&self, text: &str) -> Option<Arguments> {
        let line = text.lines().next()?;
        self.bare(line).or_else(|| self.bare(&Vec::from_iter(inline_code(line)).join(", ")))
    }

    /// Reads a text that gives a value for each required parameter, in statements, a list or a sentence.
    fn assigned(&self, text: &str) -> Option<Arguments> {
        let mut assignments = Assignments::new(&self.names);
        assignments.read(text);
        if self.required.iter().any(|parameter| assignments.value_of(parameter).is_none()) {
            return None;
        }

        let keyword = |parameter: &String| Some(format!("{parameter}={}", assignments.value_of(parameter)?));
        let keywords = Vec::from_iter(self.parameters.iter().filter_map(keyword));
        self.parse(&keywords.join(", ")).filter(|_| !keywords.is_empty())
    }

    /// Replaces the variables in a call by the values that the answer assigns to them. Returns `None` if that is not
    /// needed, or gives no data.
    fn with_variables(&self, call: &Arguments, blocks: &[Block]) -> Option<Arguments> {
        if call.is_data() && !call.needs_program {
            return None;
        }

        // What code assigns counts more than what prose says about it.
        let mut assignments = Assignments::new(&self.names);
        let (prose, code): (Vec<&Block>, Vec<&Block>) = blocks.iter().partition(|block| block.kind == BlockKind::Prose);
        for block in prose.into_iter().chain(code) {
            assignments.read(&block.text);
        }

        let mut arguments = Vec::new();
        for (name, source) in &call.call {
            let separator = if name.starts_with('*') { "" } else { "=" };
            arguments.push(format!("{name}{separator}{}", assignments.inlined(source)?));
        }
        self.parse(&arguments.join(", ")).filter(Arguments::is_data)
    }
}

fn begins_with(text: &str, words: &str) -> bool {
    text.get(..words.len()).is_some_and(|start| start.eq_ignore_ascii_case(words))
}

#[cfg(test)]
mod tests {
    use super::*;

    const PROGRAM: &str = "from datetime import date\n\nRATES = [1, 2]\n\nclass Stop:\n    pass\n\n\
                           def helper(n):\n    return n\n\ndef fare(zones, riders, day=None):\n    return zones\n";

    /// Returns the arguments without brackets and spaces, if they are data.
    fn read(program: &str, name: &str, answer: &str) -> Option<String> {
        let arguments = AskedFunction::of(program, name).final_arguments(answer).filter(Arguments::is_data)?;
        let written = Vec::from_iter(arguments.call.iter().map(|(name, source)| format!("{name}={source}")));
        Some(written.join(",").replace(['(', ')', ' ', '\n'], ""))
    }

    #[test]
    fn latex_and_json_are_read() {
        for (answer, arguments) in [
            ("\\boxed{\\text{is\\_big}\\left(12\\right)}", "*=[12]"),
            ("is_big(2) is too small.\nAnswer: n = 12", "n=12"),
            ("{\"input\": {\"n\": 12}}\nCheck: is_big(n) holds.", "n=12"),
            ("The input is \\boxed{n=12}.", "n=12"),
            ("I tried is_big(3).\n{\"input\": {\"n\": true}}", "n=True"),
            ("is_big({\"input\": 1})", "*=[{\"input\":1}]"),
            ("The input is `'a, b'`.", "*=['a,b']"),
        ] {
            assert_eq!(read("def is_big(n): pass", "is_big", answer).as_deref(), Some(arguments), "{answer}");
        }
    }

    #[test]
    fn arguments_are_read_without_a_call() {
        for answer in [
            "The arguments are `zones=3, riders=[2, 5]`.",
            "The arguments are `zones=3` and `riders=[2, 5]`.",
            "Take zones = 3 and riders = [2, 5], which gives 7.",
            "```python\nzones = 3\nriders = [\n    2, 5]\n```",
            "- `zones`: 3\n- **riders**: `[2, 5]`",
            "```python\nzones = 3  # three\nriders = [2, 5]\nprint(fare(zones=zones, riders=riders))\n```",
            "```python\nfirst = 2\nmany = [first, 5]\nfare(zones=3, riders=many)\n```\nSo many = 4.",
            "fare(1, [1]) is too small.\n\nSo the arguments are zones=3, riders=[2, 5].",
            "With zones=1 it fails. With zones=3 and riders=[2, 5], it works.",
            "```python\nfare(zones=3, riders=[2, 5])\n```\nAfter the loop, the input is zones=0, riders=[].",
        ] {
            assert_eq!(read(PROGRAM, "fare", answer).as_deref(), Some("zones=3,riders=[2,5]"), "{answer}");
        }
        assert_eq!(read(PROGRAM, "fare", "The arguments are `3` and `2`.").as_deref(), Some("*=[3,2]"));
    }

    #[test]
    fn an_explanation_does_not_replace_the_answer() {
        for answer in [
            "The call is `f(n=6)`. When the input is 6, the loop runs until n = 0 and returns 21.",
            "\\boxed{f(n=6)}\nThe input is counted down to n=0.",
            "Answer: n=6\n\nThe loop stops at n = 0.",
            "The argument is n=6. The loop stops at n = 0.",
            "<answer>n=6</answer>\nSo the answer is 21.",
            "{\"input\": {\"n\": 6}}\nWith it the answer is 21.",
        ] {
            assert_eq!(read("def f(n): pass", "f", answer).as_deref(), Some("n=6"), "{answer}");
        }
    }

    #[test]
    fn arguments_may_hold_the_objects_of_the_program_but_call_none_of_its_functions() {
        for call in ["fare(Stop(), RATES, date(2024, 1, 2))", "fare(Stop.FIRST, helper)"] {
            assert!(read(PROGRAM, "fare", call).is_some(), "{call}");
        }
        for answer in [
            "fare(helper(3), 2)",
            "fare(Stop.find(3), 2)",
            "fare(Stop.__init__, 2)",
            "fare(date.today(), 2)",
            "zones = helper(3)\nriders = 2\nfare(zones, riders)",
            "```python\nzones = 3\nriders = 2\nzones += 5\nfare(zones, riders)\n```",
            "```python\nzones = 3\nriders = [1]\nriders.append(2)\nfare(zones, riders)\n```",
            "Take zones = 3 and riders = 2.\n```python\nfare(3, 2, day=lambda day: day)\n```",
            "The arguments are zones=3 or 4, riders=2.",
            "The arguments are `zones=3` and something else.",
        ] {
            let arguments = read(PROGRAM, "fare", answer);
            assert!(arguments.is_none_or(|found| !found.contains("riders") && !found.contains('*')), "{answer}");
        }
    }
}
