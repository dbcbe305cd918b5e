//! Converts the calls of a function with `*args` between two forms.
//!
//! Models and generators of inputs give the extra arguments as a list under the name of the parameter. Records and
//! samples have them by position, as Python takes them. Only this module decides which list holds the extra arguments,
//! and the sandbox's runner is told the result.

use records::Call;
use ruff_python_ast::StmtFunctionDef;

use crate::{
    literals::Literal,
    syntax::{Nodes, function, variable},
    with_module,
};

/// In a [`Call`], the list of all positional arguments stands under this name.
const POSITIONAL: &str = "*";

/// The parameter `*args` of a function that reads it.
pub struct Variadic {
    /// The name of the parameter, without the star.
    pub name: String,
    /// The names of the parameters before `*args`.
    pub leading: Vec<String>,
}

impl Variadic {
    /// Returns the `*args` of the function `name` in a program, if the function has that parameter and reads it.
    pub fn of(program: &str, name: &str) -> Option<Self> {
        // Searching the text first saves parsing most programs.
        let can_start_parameter =
            |offset: usize| program[..offset].trim_end_matches([' ', '\t']).ends_with(['(', ',', '\n']);
        if !program.match_indices('*').any(|(offset, _)| can_start_parameter(offset)) {
            return None;
        }

        with_module(program, |module| Self::of_definition(function(module, name)?)).ok()?
    }

    fn of_definition(def: &StmtFunctionDef) -> Option<Self> {
        let name = def.parameters.vararg.as_ref()?.name.to_string();
        let is_read =
            Nodes::of(&def.body).expressions.into_iter().any(|expression| variable(expression) == Some(&name));
        if !is_read {
            return None;
        }

        let leading = def.parameters.posonlyargs.iter().chain(&def.parameters.args);
        Some(Self { name, leading: leading.map(|parameter| parameter.name().to_string()).collect() })
    }

    /// Turns the list of extra arguments and the arguments before it into positional ones. A call that lacks one of
    /// them stays as it is.
    pub fn spread(&self, call: &mut Call) {
        let source_of =
            |wanted: &String| call.iter().find(|(name, _)| name == wanted).map(|(_, source)| source.clone());
        let Some(mut positional) = self.leading.iter().map(source_of).collect::<Option<Vec<String>>>() else { return };
        let Some(extra) = source_of(&self.name) else { return };

        match Literal::parse_with_code(&extra) {
            Some(Literal::List(items) | Literal::Tuple(items)) => positional.extend(items.iter().map(Literal::source)),
            // The items of any other expression, such as `range(3)`, are not known here, so Python unpacks it.
            _ => positional.push(format!("*({extra})")),
        }

        call.retain(|(name, _)| *name != self.name && !self.leading.contains(name));
        call.insert(0, (POSITIONAL.to_owned(), format!("[{}]", positional.join(", "))));
    }

    /// Reverses [`Self::spread`]. Returns the call with keywords twice: with the extra arguments as a list, and as a
    /// tuple. A call without positional arguments is returned once, as it is.
    pub fn gathered(&self, call: &Call) -> Vec<Call> {
        let Some(mut leading_values) = positional_values(call) else { return vec![call.clone()] };
        let extra_values = leading_values.split_off(self.leading.len().min(leading_values.len()));

        let call_with = |extra: Literal| {
            let leading = self.leading.iter().cloned().zip(leading_values.iter().map(Literal::source));
            let keywords = call[1..].iter().cloned();
            leading.chain([(self.name.clone(), extra.source())]).chain(keywords).collect()
        };
        vec![call_with(Literal::List(extra_values.clone())), call_with(Literal::Tuple(extra_values))]
    }
}

fn positional_values(call: &Call) -> Option<Vec<Literal>> {
    let (_, source) = call.first().filter(|(name, _)| name == POSITIONAL)?;
    match Literal::parse_with_code(source)? {
        Literal::List(values) => Some(values),
        _ => None,
    }
}
