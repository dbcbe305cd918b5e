//! Calls of a function with `*args`. Writers and generators give these as a list under their name. Records and samples
//! have them by position, as Python takes them. Only this module decides which list that is; the sandbox's runner is told.

use records::Call;

use crate::{
    literals::Literal,
    presentation::syntax::{Nodes, function, variable},
    with_module,
};

/// The parameter `*args` of a function that reads it.
pub struct Variadic {
    /// Its name, without the star.
    pub name: String,
    /// The parameters before it.
    pub leading: Vec<String>,
}

impl Variadic {
    /// That of the function `name` in a program, if it has one.
    pub fn of(program: &str, name: &str) -> Option<Self> {
        let follows_separator =
            |(at, _): (usize, &str)| program[..at].trim_end_matches([' ', '\t']).ends_with(['(', ',', '\n']);
        if !program.match_indices('*').any(follows_separator) {
            return None;
        }
        let found = with_module(program, |module| {
            let def = function(module, name)?;
            let name = def.parameters.vararg.as_ref()?.name.to_string();
            let is_read = Nodes::of(def.body.iter()).expressions.into_iter().any(|it| variable(it) == Some(&name));
            let leading = def.parameters.posonlyargs.iter().chain(&def.parameters.args);
            is_read.then(|| Self { name, leading: leading.map(|parameter| parameter.name().to_string()).collect() })
        });
        found.ok()?
    }

    /// Turns the list and the arguments before it into positional ones. A call without them stays as it is.
    pub fn spread(&self, call: &mut Call) {
        let source_of = |name: &String| Some(call.iter().find(|(own, _)| own == name)?.1.clone());
        let leading: Option<Vec<String>> = self.leading.iter().map(source_of).collect();
        let (Some(mut positional), Some(rest)) = (leading, source_of(&self.name)) else { return };
        match Literal::parse_with_code(&rest) {
            Some(Literal::List(items) | Literal::Tuple(items)) => positional.extend(items.iter().map(Literal::source)),
            _ => positional.push(format!("*({rest})")),
        }
        call.retain(|(name, _)| *name != self.name && !self.leading.contains(name));
        call.insert(0, ("*".to_owned(), format!("[{}]", positional.join(", "))));
    }

    /// The opposite of [`Self::spread`]: the same call with keywords, once with a list and once with a tuple.
    pub fn gathered(&self, call: &Call) -> Vec<Call> {
        let positional = call.first().filter(|(name, _)| name == "*");
        let Some(Literal::List(mut values)) = positional.and_then(|(_, source)| Literal::parse_with_code(source))
        else {
            return vec![call.clone()];
        };
        let rest = values.split_off(self.leading.len().min(values.len()));

        let with_rest = |rest: Literal| {
            let leading = self.leading.iter().cloned().zip(values.iter().map(Literal::source));
            leading.chain([(self.name.clone(), rest.source())]).chain(call[1..].iter().cloned()).collect()
        };
        vec![with_rest(Literal::List(rest.clone())), with_rest(Literal::Tuple(rest))]
    }
}
