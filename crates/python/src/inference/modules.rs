//! Collects what calls into imported modules show about their arguments.

use super::{
    evaluate::{Evaluator, NUMBER},
    graph::{Trait, Value},
    kind::Kind,
    names::typical_texts,
    patterns::matching_texts,
};
use crate::literals::Literal;

/// The attributes and methods by which an array of numpy is recognised.
const ARRAY_MEMBERS: &str = "T all any argmax argmin argsort astype cumsum dot dtype flatten max mean min ndim ravel \
                             reshape shape size squeeze std sum tolist transpose var";

impl Evaluator<'_> {
    /// `full_name` is the function as the code names it, such as `os.path.join`.
    pub fn result_of_module_call(&mut self, full_name: &str, arguments: &[Value]) -> Value {
        let mut parts = full_name.split('.');
        let (module, name) = (parts.next().unwrap_or_default(), parts.next_back().unwrap_or_default());
        let Some(&first) = arguments.first() else { return self.graph.new_value() };
        let kinds: &[Kind] = match (module, name) {
            ("re", "compile") => return self.new_pattern(first),
            ("re", _) if arguments.len() > 1 => {
                let pattern = self.new_pattern(first);
                return self.result_of_pattern_method(pattern, name, &arguments[1..]);
            }
            ("os", _) => {
                for argument in arguments {
                    self.graph.vote(*argument, &[Kind::Str], 12);
                    self.graph.facts(*argument).typical_texts = typical_texts("path").0;
                }
                return if name.starts_with("split") { self.graph.new_value() } else { first };
            }
            ("np", "arange" | "empty" | "eye" | "full" | "identity" | "linspace" | "ones" | "zeros") => {
                self.graph.facts(first).traits.insert(Trait::Small);
                &[]
            }
            ("np", "array" | "asanyarray" | "asarray" | "atleast_1d") => return self.vote_array(first, false),
            ("np", "abs" | "cos" | "exp" | "log" | "sin" | "sqrt") => &[Kind::Float, Kind::Array],
            ("np", _) => {
                self.vote_array(first, full_name.contains("linalg") || matches!(name, "diag" | "trace"));
                &[Kind::Array]
            }
            ("math", _) => NUMBER,
            ("base64" | "binascii" | "hashlib" | "zlib", _) => &[Kind::Bytes],
            ("html" | "json" | "re" | "shlex" | "string" | "textwrap" | "unicodedata" | "urllib", _) => &[Kind::Str],
            _ => &[],
        };
        arguments.iter().for_each(|argument| _ = self.graph.vote(*argument, kinds, 2));
        self.graph.new_value()
    }

    /// Adds strong evidence that a value is an array. Returns the value.
    pub fn vote_array(&mut self, value: Value, is_matrix: bool) -> Value {
        self.graph.facts(value).traits.extend(is_matrix.then_some(Trait::Matrix));
        self.graph.vote(value, &[Kind::Array], 30)
    }

    /// If the program imports numpy and arrays have the member `name`, votes for an array and returns true.
    pub fn add_array_member(&mut self, object: Value, name: &str) -> bool {
        let is_member = self.graph.has_numpy && ARRAY_MEMBERS.split(' ').any(|member| member == name);
        if is_member {
            self.vote_array(object, name == "T");
        }
        is_member
    }

    /// A compiled regular expression. Its constants are texts that it matches.
    fn new_pattern(&mut self, source: Value) -> Value {
        self.graph.vote(source, &[Kind::Str], 2);
        let texts = match self.graph.facts(source).constants.first() {
            Some(Literal::Str(source)) => matching_texts(source),
            _ => Vec::new(),
        };
        let pattern = self.graph.new_value();
        self.graph.facts(pattern).traits.insert(Trait::Pattern);
        self.graph.facts(pattern).constants = texts.into_iter().map(Literal::Str).collect();
        pattern
    }

    pub fn result_of_pattern_method(&mut self, pattern: Value, name: &str, arguments: &[Value]) -> Value {
        let text = self.graph.new_value_of(Kind::Str);
        self.graph.facts(text).constants = self.graph.facts(pattern).constants.clone();
        if let Some(argument) = arguments.get(usize::from(name.starts_with("sub"))) {
            self.graph.unify(*argument, text);
        }
        if name == "sub" { text } else { self.graph.new_value() }
    }
}
