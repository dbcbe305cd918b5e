//! Reads and writes a function with switches: names in capitals that are `True` or `False`, each with a sentence.
//!
//! A switch either turns a rule on, or is a *choice*, which picks one of two behaviours. In the Python source, the
//! dicts `RULES` and `CHOICES` hold the sentences, and `SUMMARY` says what all variants do.

use python::{
    literals::{Literal, strings::quote},
    syntax::{Nodes, variable},
    with_module,
};
use replies::{functions_in, value_in};
use ruff_python_ast::{Expr, Stmt, UnaryOp};

/// Each variant is compared with all settings, so their number must stay small.
pub const MAX_SWITCHES: usize = 16;
const MAX_TEXT_CHARS: usize = 2_000;

/// One switch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Switch {
    /// Its name in the code.
    pub name: String,
    /// What the function does if it is on.
    pub on: String,
    /// What it does otherwise, if the switch is a choice. `None` for a rule.
    pub off: Option<String>,
}

impl Switch {
    pub(crate) fn is_choice(&self) -> bool {
        self.off.is_some()
    }
}

/// Whether the switch with the index `bit` is on in a setting.
pub(crate) fn has_bit(setting: u32, bit: usize) -> bool {
    (setting >> bit) & 1 == 1
}

/// A function with switches.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Switched {
    /// The name of the function.
    pub name: String,
    /// Its code with its imports. It reads the switches as global variables.
    pub program: String,
    /// What all variants do.
    pub summary: String,
    /// The rules, and then the choices.
    pub switches: Vec<Switch>,
    /// Former switches that have the same value in all variants.
    pub fixed: Vec<(String, bool)>,
}

/// Returns the entries with string keys of the dict that a text assigns to `dict_name`.
fn entries(text: &str, dict_name: &str) -> Vec<(String, Literal)> {
    let Some(Literal::Dict(pairs)) = value_in(text, dict_name) else { return Vec::new() };
    let named = |(key, value)| if let Literal::Str(name) = key { Some((name, value)) } else { None };
    pairs.into_iter().filter_map(named).collect()
}

/// Returns a string literal with its white space collapsed, unless it is empty or too long.
fn words(value: &Literal) -> Option<String> {
    let Literal::Str(text) = value else { return None };
    let collapsed = text.split_whitespace().collect::<Vec<_>>().join(" ");
    (1..=MAX_TEXT_CHARS).contains(&collapsed.len()).then_some(collapsed)
}

/// The rules and the choices in a text.
fn switches_in(text: &str) -> Result<Vec<Switch>, String> {
    let rule = |(name, value): (String, Literal)| match words(&value) {
        Some(on) => Ok(Switch { name, on, off: None }),
        None => Err(format!("the rule {name} needs a sentence")),
    };
    let choice = |(name, value): (String, Literal)| {
        let both = words(&value).unwrap_or_default();
        let (on, off) = both
            .strip_prefix("On:")
            .and_then(|rest| rest.split_once("Off:"))
            .ok_or_else(|| format!("the choice {name} needs a text in the form \"On: ... Off: ...\""))?;
        Ok(Switch { name, on: on.trim().into(), off: Some(off.trim().into()) })
    };
    entries(text, "RULES").into_iter().map(rule).chain(entries(text, "CHOICES").into_iter().map(choice)).collect()
}

impl Switched {
    /// Reads a model's answer, or what [`Self::source`] has written.
    ///
    /// # Errors
    /// A sentence that tells the model what is wrong.
    pub fn read(text: &str) -> Result<Self, String> {
        let switches = switches_in(text)?;
        let mut switched = Self { switches, ..Self::default() };
        switched.summary = value_in(text, "SUMMARY").as_ref().and_then(words).unwrap_or_default();
        switched.fixed =
            entries(text, "FIXED").into_iter().map(|(name, value)| (name, value == Literal::Bool(true))).collect();
        switched.with_function_of(text)
    }

    /// The same switches with the function of another text.
    ///
    /// # Errors
    /// See [`Self::read`].
    pub fn with_function_of(self, text: &str) -> Result<Self, String> {
        if self.rule_count() == 0 {
            return Err("it has no dict RULES with a rule".into());
        }
        if self.switches.len() > MAX_SWITCHES {
            return Err(format!("it has {} switches, and at most {MAX_SWITCHES} are allowed", self.switches.len()));
        }

        let names: Vec<&str> = self.names().collect();

        // The function is the one that uses the most switches, and then the one with the most helpers.
        let mut functions = functions_in(text);
        functions.retain(|function| {
            function.name != "generate" && !function.name.starts_with("test_") && !function.parameters.is_empty()
        });
        let switches_used = |program: &str| names.iter().filter(|name| program.contains(**name)).count();
        let function =
            functions.into_iter().max_by_key(|function| (switches_used(&function.program), function.helpers.len()));
        let function = function.ok_or("it has no valid Python function with parameters")?;

        // A model's answer might assign values to the switches as a demonstration. Such assignments are removed.
        let sets_switch = |line: &&str| line.split_once('=').is_some_and(|(left, _)| names.contains(&left.trim_end()));
        let program: String = function.program.split_inclusive('\n').filter(|line| !sets_switch(line)).collect();
        match with_module(&program, |module| misuse(&Nodes::of_module(module), &names)) {
            Ok(None) => Ok(Self { name: function.name, program, ..self }),
            Ok(Some(problem)) => Err(problem),
            Err(error) => Err(format!("it is not valid Python: {error}")),
        }
    }

    /// Takes the new sentences and the fixed switches of a reviewer's answer.
    pub fn amend(&mut self, answer: &str) {
        if let Some(summary) = value_in(answer, "SUMMARY").as_ref().and_then(words) {
            self.summary = summary;
        }

        for new in switches_in(answer).unwrap_or_default() {
            let old = self.switches.iter_mut().find(|old| old.name == new.name && old.is_choice() == new.is_choice());
            if let Some(old) = old {
                *old = new;
            }
        }

        for (name, value) in entries(answer, "FIXED") {
            if let Literal::Bool(is_on) = value {
                self.fix_switch(name, is_on);
            }
        }
    }

    /// Gives a switch the same value in all variants, and moves its sentence to the summary. Does nothing if the switch
    /// is the only remaining rule.
    fn fix_switch(&mut self, name: String, is_on: bool) {
        let Some(index) = self.switches.iter().position(|switch| switch.name == name) else { return };
        let is_last_rule = !self.switches[index].is_choice() && self.rule_count() <= 1;
        if is_last_rule {
            return;
        }

        let Switch { on, off, .. } = self.switches.remove(index);
        let true_sentence = if is_on { Some(on) } else { off };
        if let Some(sentence) = true_sentence {
            self.summary += &format!(" {}", capitalised(&sentence));
        }
        self.fixed.push((name, is_on));
    }

    /// The names of the switches, and then those of the fixed switches.
    fn names(&self) -> impl Iterator<Item = &str> {
        let fixed = self.fixed.iter().map(|(name, _)| name.as_str());
        self.switches.iter().map(|switch| switch.name.as_str()).chain(fixed)
    }

    /// The number of switches that are rules.
    pub fn rule_count(&self) -> usize {
        self.switches.iter().filter(|switch| !switch.is_choice()).count()
    }

    /// The number of rules that are on in a setting.
    pub fn rules_on(&self, setting: u32) -> u32 {
        (setting & ((1 << self.rule_count()) - 1)).count_ones()
    }

    /// The sentences and the code, as one Python source.
    pub fn source(&self) -> String {
        let mut rules = String::new();
        let mut choices = String::new();
        for Switch { name, on, off } in &self.switches {
            let entry = |text: &str| format!("    {}: {},\n", quote(name), quote(text));
            match off {
                None => rules += &entry(on),
                Some(off) => choices += &entry(&format!("On: {on} Off: {off}")),
            }
        }

        let summary = quote(&self.summary);
        let mut source = format!("SUMMARY = {summary}\nRULES = {{\n{rules}}}\nCHOICES = {{\n{choices}}}\n");
        if !self.fixed.is_empty() {
            let pairs = self.fixed.iter().map(|(name, is_on)| (Literal::Str(name.clone()), Literal::Bool(*is_on)));
            source += &format!("FIXED = {}\n", Literal::Dict(pairs.collect()).source());
        }
        format!("{source}\n{}", self.program)
    }

    /// A program that runs alone, with all switches on.
    pub fn with_all_on(&self) -> String {
        let assignments: String = self.names().map(|name| format!("{name} = True\n")).collect();
        assignments + &self.program
    }
}

/// Reads a value of the column `switches`. Also accepts the strings and numbers into which other programs convert it.
pub fn is_on(value: &serde_json::Value) -> Option<bool> {
    let text = value.as_str().map_or_else(|| value.to_string(), str::to_lowercase);
    match text.as_str() {
        "true" | "1" | "1.0" => Some(true),
        "false" | "0" | "0.0" | "null" => Some(false),
        _ => None,
    }
}

/// The text with a capital first letter.
pub fn capitalised(text: &str) -> String {
    let mut characters = text.chars();
    characters.next().into_iter().flat_map(char::to_uppercase).chain(characters).collect()
}

/// Checks that each switch has its own name, is used, and is used only as a condition. Only then does deleting dead
/// code remove the switches from a variant. Returns the first problem.
fn misuse(nodes: &Nodes, names: &[&str]) -> Option<String> {
    let conditions = conditions_in(nodes);

    for (index, name) in names.iter().enumerate() {
        if names[..index].contains(name) {
            return Some(format!("two switches have the name {name}"));
        }

        let uses_in =
            |expressions: &[&Expr]| expressions.iter().filter(|expression| variable(expression) == Some(name)).count();
        let uses = uses_in(&nodes.expressions);
        if uses == 0 {
            return Some(format!("the function does not use the switch {name}"));
        }
        if uses > uses_in(&conditions) {
            return Some(format!("the switch {name} is used as a value, and not only as a test"));
        }
    }
    None
}

/// Returns the expressions that are tested for truth.
fn conditions_in<'a>(nodes: &'a Nodes) -> Vec<&'a Expr> {
    let mut conditions: Vec<&Expr> = Vec::new();
    for statement in nodes.statements.iter().copied() {
        match statement {
            Stmt::If(branch) => {
                conditions.extend(branch.elif_else_clauses.iter().filter_map(|clause| clause.test.as_ref()));
                conditions.push(&branch.test);
            }
            Stmt::While(while_loop) => conditions.push(&while_loop.test),
            _ => {}
        }
    }

    for expression in nodes.expressions.iter().copied() {
        match expression {
            Expr::If(conditional) => conditions.push(&conditional.test),
            Expr::BoolOp(operation) => conditions.extend(&operation.values),
            Expr::UnaryOp(operation) if operation.op == UnaryOp::Not => conditions.push(&operation.operand),
            Expr::ListComp(list) => conditions.extend(list.generators.iter().flat_map(|clause| &clause.ifs)),
            Expr::Generator(generator) => conditions.extend(generator.generators.iter().flat_map(|clause| &clause.ifs)),
            _ => {}
        }
    }
    conditions
}

#[cfg(test)]
mod tests {
    use super::*;

    const ANSWER: &str = "Here:\n```python\nSUMMARY = 'It adds.'\nRULES = {'TWICE': 'It doubles.', 'ODD': \"It's odd.\"}\n\
        CHOICES = {'UP': 'On: it rises. Off: it falls.'}\nUP = True\n\ndef f(a):\n    if TWICE and not ODD:\n        a *= 2\n    \
        return a + 1 if UP else a - 1\n\ndef generate(rng):\n    return dict(a=1)\n```";

    #[test]
    fn a_reviewer_changes_sentences_and_fixes_switches() -> Result<(), String> {
        let mut switched = Switched::read(ANSWER)?;
        assert!(switched.program.trim_start().starts_with("def f(a)"), "{}", switched.program);
        switched.amend("```python\nRULES = {'ODD': 'Better.', 'NEW': 'No.'}\nFIXED = {'UP': False}\n```");
        assert_eq!(switched.summary, "It adds. It falls.");
        assert_eq!(Vec::from_iter(switched.switches.iter().map(|it| &*it.on)), ["It doubles.", "Better."]);
        let again = Switched::read(&switched.source())?;
        assert_eq!((again.switches, again.fixed), (switched.switches, vec![("UP".to_owned(), false)]));
        Ok(())
    }

    #[test]
    fn bad_switches_are_named() {
        let many: String = (0..15).map(|at| format!("'R{at}': 'A rule.', ")).collect();
        for (old, new, problem) in [
            ("a *= 2", "a *= 2 + ODD", "ODD is used as a value"),
            (" and not ODD", "", "does not use the switch ODD"),
            ("On: it rises. Off:", "it rises or", "the choice UP needs"),
            ("RULES = {", &format!("RULES = {{{many}"), "18 switches, and at most 16"),
            ("RULES", "TABLE", "no dict RULES"),
        ] {
            let found = Switched::read(&ANSWER.replace(old, new)).expect_err(problem);
            assert!(found.contains(problem), "{found}");
        }
    }
}
