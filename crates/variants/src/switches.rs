//! Reads and writes a function with switches: names in capitals that are `True` or `False`, each with a sentence.

use python::{
    answer::{functions_in, value_in},
    literals::{Literal, strings::quote},
    presentation::syntax::{Nodes, variable},
    with_module,
};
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

/// The entries of the dict `table` in a text.
fn entries(text: &str, table: &str) -> Vec<(String, Literal)> {
    let Some(Literal::Dict(pairs)) = value_in(text, table) else { return Vec::new() };
    let named = |(key, value)| if let Literal::Str(name) = key { Some((name, value)) } else { None };
    pairs.into_iter().filter_map(named).collect()
}

fn words(value: &Literal) -> Option<String> {
    let Literal::Str(text) = value else { return None };
    Some(text.split_whitespace().collect::<Vec<_>>().join(" ")).filter(|it| (1..=MAX_TEXT_CHARS).contains(&it.len()))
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
            .and_then(|it| it.split_once("Off:"))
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
            entries(text, "FIXED").into_iter().map(|(name, it)| (name, it == Literal::Bool(true))).collect();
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
        let names: Vec<&str> =
            self.switches.iter().map(|it| &*it.name).chain(self.fixed.iter().map(|it| &*it.0)).collect();
        let mut functions = functions_in(text);
        functions.retain(|it| it.name != "generate" && !it.name.starts_with("test_") && !it.parameters.is_empty());
        let used = |program: &str| names.iter().filter(|name| program.contains(**name)).count();
        let function = functions.into_iter().max_by_key(|it| (used(&it.program), it.helpers.len()));
        let function = function.ok_or("it has no valid Python function with parameters")?;
        // An answer may give its switches values, to show the function at work.
        let sets_switch = |line: &&str| line.split_once('=').is_some_and(|(left, _)| names.contains(&left.trim_end()));
        let program: String = function.program.split_inclusive('\n').filter(|line| !sets_switch(line)).collect();
        match with_module(&program, |module| misuse(&Nodes::of_module(module), &names)) {
            Ok(None) => Ok(Self { name: function.name, program, ..self }),
            Ok(Some(problem)) => Err(problem),
            Err(error) => Err(format!("it is not valid Python: {error}")),
        }
    }

    /// Takes the new sentences and the fixed switches of a reviewer's answer. A switch that is fixed joins the summary.
    pub fn amend(&mut self, answer: &str) {
        self.summary = value_in(answer, "SUMMARY").as_ref().and_then(words).unwrap_or_else(|| self.summary.clone());
        for new in switches_in(answer).unwrap_or_default() {
            let old = self.switches.iter_mut().find(|it| it.name == new.name && it.off.is_some() == new.off.is_some());
            old.into_iter().for_each(|old| *old = new.clone());
        }
        for (name, value) in entries(answer, "FIXED") {
            let (Some(at), Literal::Bool(is_on)) = (self.switches.iter().position(|it| it.name == name), value) else {
                continue;
            };
            if self.switches[at].off.is_some() || self.rule_count() > 1 {
                let Switch { on, off, .. } = self.switches.remove(at);
                self.summary.extend(if is_on { Some(on) } else { off }.map(|it| format!(" {}", capitalised(&it))));
                self.fixed.push((name, is_on));
            }
        }
    }

    /// So many of the switches are rules.
    pub fn rule_count(&self) -> usize {
        self.switches.iter().filter(|it| it.off.is_none()).count()
    }

    /// The number of rules that are on in a setting.
    pub fn rules_on(&self, setting: u32) -> u32 {
        (setting & ((1 << self.rule_count()) - 1)).count_ones()
    }

    /// The sentences and the code, as one Python source.
    pub fn source(&self) -> String {
        let table = |is_choice: bool| -> String {
            let text = |it: &Switch| it.off.as_ref().map_or(it.on.clone(), |off| format!("On: {} Off: {off}", it.on));
            let own = self.switches.iter().filter(|it| it.off.is_some() == is_choice);
            own.map(|it| format!("    {}: {},\n", quote(&it.name), quote(&text(it)))).collect()
        };
        let mut source = format!(
            "SUMMARY = {}\nRULES = {{\n{}}}\nCHOICES = {{\n{}}}\n",
            quote(&self.summary),
            table(false),
            table(true)
        );
        if !self.fixed.is_empty() {
            let pairs = self.fixed.iter().map(|(name, is_on)| (Literal::Str(name.clone()), Literal::Bool(*is_on)));
            source += &format!("FIXED = {}\n", Literal::Dict(pairs.collect()).source());
        }
        format!("{source}\n{}", self.program)
    }

    /// A program that runs alone, with all switches on.
    pub fn with_all_on(&self) -> String {
        let names = self.switches.iter().map(|it| &it.name).chain(self.fixed.iter().map(|it| &it.0));
        names.map(|name| format!("{name} = True\n")).chain([self.program.clone()]).collect()
    }
}

/// Reads a value of the column `switches`, also as another program has saved it.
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

/// Says why deleting dead code could not remove the switches.
fn misuse(nodes: &Nodes, names: &[&str]) -> Option<String> {
    let mut tests: Vec<&Expr> = Vec::new();
    for statement in nodes.statements.iter().copied() {
        match statement {
            Stmt::If(it) => {
                tests.extend(it.elif_else_clauses.iter().filter_map(|it| it.test.as_ref()).chain([&*it.test]))
            }
            Stmt::While(it) => tests.push(&it.test),
            _ => {}
        }
    }
    for expression in nodes.expressions.iter().copied() {
        match expression {
            Expr::If(it) => tests.push(&it.test),
            Expr::BoolOp(it) => tests.extend(&it.values),
            Expr::UnaryOp(it) if it.op == UnaryOp::Not => tests.push(&it.operand),
            Expr::ListComp(it) => tests.extend(it.generators.iter().flat_map(|it| &it.ifs)),
            Expr::Generator(it) => tests.extend(it.generators.iter().flat_map(|it| &it.ifs)),
            _ => {}
        }
    }
    names.iter().enumerate().find_map(|(at, name)| {
        let count = |all: &[&Expr]| all.iter().filter(|it| variable(it) == Some(name)).count();
        match count(&nodes.expressions) {
            _ if names[..at].contains(name) => Some(format!("two switches have the name {name}")),
            0 => Some(format!("the function does not use the switch {name}")),
            uses if uses > count(&tests) => {
                Some(format!("the switch {name} is used as a value, and not only as a test"))
            }
            _ => None,
        }
    })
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
