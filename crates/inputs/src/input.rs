//! The arguments of one call.

use python::{dict_of, literals::Literal};
use records::Call;

use crate::Parameter;

/// A [`Call`] whose arguments are parsed, so that they can be changed.
#[derive(Clone, Debug, PartialEq)]
pub struct Input(pub Vec<(String, Literal)>);

impl Input {
    /// Reads the name and the source of each argument.
    pub fn parse(arguments: &[(String, String)]) -> Option<Self> {
        let argument = |(name, source): &(String, String)| Some((name.clone(), Literal::parse_with_code(source)?));
        arguments.iter().map(argument).collect::<Option<_>>().map(Self)
    }

    /// Returns the values of the arguments, without their names.
    pub(crate) fn values(&self) -> impl Iterator<Item = &Literal> {
        self.0.iter().map(|(_, value)| value)
    }

    /// Sets an argument. The arguments keep the order of the parameters.
    pub(crate) fn set(&mut self, name: &str, value: Literal, parameters: &[Parameter]) {
        self.0.retain(|(other, _)| other != name);
        self.0.push((name.to_owned(), value));
        self.0.sort_by_key(|(name, _)| parameters.iter().position(|parameter| parameter.name == *name));
    }

    /// Estimates the number of characters that a reader sees.
    pub fn size(&self) -> usize {
        let mut size = 0;
        let mut add = |value: &Literal| {
            let content = match value {
                Literal::Str(text) => text.len(),
                Literal::Bytes(bytes) => bytes.len(),
                Literal::Int(_) | Literal::Float(_) => value.source().len(),
                _ => 1,
            };
            size += content + 2;
        };
        self.values().for_each(|value| value.walk(&mut add));
        size
    }

    /// The input as a line of a Python list.
    pub fn line(&self) -> String {
        format!("    {},\n", dict_of(&self.to_call()))
    }

    /// The arguments as source.
    pub fn to_call(&self) -> Call {
        self.0.iter().map(|(name, value)| (name.clone(), value.source())).collect()
    }

    /// The arguments in the format of Python's module `marshal`. They are a dict if all of them are literals, and
    /// otherwise a string with the source code of that dict.
    pub fn marshalled(&self) -> Vec<u8> {
        if !self.values().any(Literal::has_code) {
            return Literal::marshalled_dict(self.0.iter().map(|(name, value)| (name.as_str(), value)));
        }
        let mut bytes = Vec::new();
        Literal::Str(dict_of(&self.to_call())).marshal(&mut bytes);
        bytes
    }
}

/// The value of an integer or a float.
pub fn number(value: &Literal) -> Option<f64> {
    match value {
        Literal::Int(value) => Some(*value as f64),
        Literal::Float(value) => Some(*value),
        _ => None,
    }
}
