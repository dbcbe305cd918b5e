//! Infers the types of a function's parameters from its annotations and from how it uses them.

mod calls;
mod classes;
mod evaluate;
mod graph;
mod kind;
mod modules;
pub(crate) mod names;
pub(crate) mod objects;
mod patterns;
mod types;

use python::{Module, SyntaxError, literals::Literal, with_module};
use records::Function;
use ruff_python_ast::{AnyParameterRef, Expr, Stmt, token::TokenKind, visitor::Visitor};
use ruff_text_size::Ranged;

use self::{
    evaluate::Evaluator,
    graph::{Part, Trait},
    kind::Kind,
};
use crate::{texts::TextType, topics::has_word};

/// The weight of an annotation. It outweighs how the function uses the parameter.
const ANNOTATION_WEIGHT: u32 = 1000;

/// The type of a parameter, or of a value inside it.
#[derive(Clone, Debug, PartialEq)]
pub enum Type {
    /// Only `None`.
    None,
    /// A bool.
    Bool,
    /// An integer.
    Int {
        /// Values that the function compares it with.
        known: Vec<i64>,
        /// Whether a large value would take long or be out of range.
        is_small: bool,
        /// The smallest and the largest value that suit its name.
        range: Option<(i64, i64)>,
    },
    /// A float.
    Float,
    /// A string.
    Str(TextType),
    /// Bytes.
    Bytes(TextType),
    /// An array of numbers.
    Array {
        /// The program's name for the package, usually `np`.
        numpy: String,
        /// Whether it needs two dimensions.
        is_matrix: bool,
    },
    /// A data frame or a series.
    Frame {
        /// The program's name for the package, usually `pd`.
        pandas: String,
        /// The name of each column and the type of its cells. A series has one column with an empty name.
        columns: Vec<(String, Type)>,
    },
    /// An open file. Its content is a string or bytes.
    File(Box<Type>),
    /// A list, with its minimum length.
    List(Box<Type>, usize),
    /// A tuple with these items.
    Tuple(Vec<Type>),
    /// A set.
    Set(Box<Type>),
    /// A dict.
    Dict {
        /// The keys that the function reads.
        entries: Vec<(String, Type)>,
        /// The types of other keys and their values.
        others: Box<(Type, Type)>,
    },
    /// An iterator.
    Iterator(Box<Type>),
    /// A function that returns this.
    Function(Box<Type>),
    /// An object with these attributes.
    Object(Vec<(String, Type)>),
    /// An instance of a dataclass or named tuple of the program, with its fields.
    Instance(String, Vec<(String, Type)>),
    /// One of these expressions, such as classes or dates.
    Expressions(&'static [&'static str]),
    /// One of these values.
    OneOf(Vec<Literal>),
    /// Any of these types. The first one is the most likely.
    AnyOf(Vec<Type>),
}

/// A parameter that can be passed by name.
#[derive(Clone, Debug, PartialEq)]
pub struct Parameter {
    /// Its name.
    pub name: String,
    /// Its type.
    pub kind: Type,
    /// Types to try if the function fails for `kind`.
    pub other_kinds: Vec<Type>,
    /// What is known about the texts in it, whatever its type.
    pub text: TextType,
    /// The types that its annotation or an `isinstance` names, if the function expects several.
    pub named_kinds: Vec<Type>,
    /// Whether the function pairs its elements with those of another value.
    pub is_zipped: bool,
    /// Whether an annotation or an operation shows its type.
    pub has_evidence: bool,
    /// Whether its annotation allows only a class that rules cannot build.
    pub has_unknown_class: bool,
    /// The literals that the function compares it and its parts with.
    pub constants: Vec<Literal>,
    /// Whether a call can leave it out. A default that calls could change, such as a list, does not count.
    pub is_optional: bool,
}

/// The imports that a function's inputs need and its program lacks. `df.groupby("day").sum()` needs no import, but an
/// input for it does. Only `packages` are considered.
pub fn imports_for_inputs(function: &Function, packages: &[String]) -> String {
    let is_free = |(package, alias): &(&str, &str)| {
        let is_used = |module: &Module| {
            module.tokens.iter().any(|it| it.kind() == TokenKind::Name && &module.source[it.range()] == *alias)
        };
        packages.iter().any(|it| it == package) && with_module(&function.program(), is_used) == Ok(false)
    };
    let lines = |imports: &[(&str, &str)]| {
        imports.iter().map(|(package, alias)| format!("import {package} as {alias}\n")).collect::<String>()
    };
    let mut imports: Vec<_> = [("numpy", "np"), ("pandas", "pd")].into_iter().filter(is_free).collect();
    if !imports.is_empty() {
        let parameters = parameter_types(&(lines(&imports) + &function.program()), &function.name).unwrap_or_default();
        imports.retain(|(package, alias)| {
            parameters.iter().any(|parameter| parameter.kind.package() == Some(alias))
                || imports_only_parts(function, package)
        });
    }
    lines(&imports)
}

/// After `from numpy import sqrt`, a function may take arrays, but no input could build one.
fn imports_only_parts(function: &Function, package: &str) -> bool {
    let imports_whole = |module: &Module| {
        let allowed = python::AllowedImports::all();
        let mut imports = module.statements.iter().flat_map(|statement| python::imports_of(statement.node, &allowed));
        imports.any(|(_, import)| import.full_name() == package)
    };
    let users: &[&str] = if package == "numpy" { &["numpy", "scipy"] } else { &[package] };
    python::imports_package(&function.program(), users) && with_module(&function.context, imports_whole) == Ok(false)
}

impl Parameter {
    /// Whether rules can only pass something that stands in for a real argument.
    pub fn needs_stand_in(&self) -> bool {
        // Any value suits a parameter with such a name.
        let is_general = names::words(&self.name)
            .iter()
            .all(|it| it.len() == 1 || has_word("val value item element default target", it));
        let is_unknown =
            !self.has_evidence && !is_general && matches!(self.kind.first(), Type::Int { range: None, .. });
        self.has_unknown_class || is_unknown || self.kind.is_stand_in()
    }
}

impl Type {
    /// The most likely type.
    pub(crate) fn first(&self) -> &Self {
        if let Self::AnyOf(kinds) = self { &kinds[0] } else { self }
    }

    fn is_stand_in(&self) -> bool {
        match self {
            Self::Object(_) | Self::Function(_) => true,
            Self::Expressions(sources) => *sources == objects::STANDARD_OBJECTS[0].expressions,
            Self::AnyOf(kinds) => kinds[0].is_stand_in(),
            Self::List(element, _) | Self::Iterator(element) => element.is_stand_in(),
            _ => false,
        }
    }

    /// The program's name for the package that values of this type most likely need.
    fn package(&self) -> Option<&str> {
        match self {
            Self::Array { numpy: name, .. } | Self::Frame { pandas: name, .. } => Some(name),
            Self::AnyOf(kinds) => kinds[0].package(),
            Self::List(element, _) => element.package(),
            _ => None,
        }
    }
}

/// Infers the types of the parameters of the last top-level function called `name`.
///
/// # Errors
/// The program does not parse, or has no such function.
pub fn parameter_types(program: &str, name: &str) -> Result<Vec<Parameter>, SyntaxError> {
    let is_variadic = python::Variadic::of(program, name).is_some();
    let parameters = with_module(program, |module| {
        let statements = || module.statements.iter().map(|statement| statement.node);
        let definition = statements().rev().find_map(|statement| match statement {
            Stmt::FunctionDef(def) if def.name.as_str() == name => Some(def),
            _ => None,
        })?;
        let mut evaluator = Evaluator::new();
        statements().for_each(|statement| evaluator.add_packages(statement));
        statements().for_each(|statement| evaluator.add_own_type(statement));
        statements().for_each(|statement| evaluator.visit_stmt(statement));
        let function = evaluator.names[name];
        let mut parameters = Vec::new();
        let declared = &definition.parameters;
        let variadic = declared.vararg.as_deref().filter(|_| is_variadic).map(AnyParameterRef::Variadic);
        let [leading, keywords] =
            [&declared.args, &declared.kwonlyargs].map(|all| all.iter().map(AnyParameterRef::NonVariadic));
        for parameter in leading.chain(variadic).chain(keywords) {
            let name = parameter.name().to_string();
            let value = evaluator.graph.part(function, Part::Entry(name.clone()));
            let mut annotated = value;
            if parameter.is_variadic() {
                evaluator.graph.vote(value, &[Kind::List], ANNOTATION_WEIGHT);
                annotated = evaluator.graph.part(value, Part::Element);
            }
            if let Some(annotation) = parameter.annotation() {
                evaluator.add_declared_type(annotated, annotation, ANNOTATION_WEIGHT);
            }
            if parameters.is_empty()
                && let Some(topic) = names::topic_by_function(&definition.name, &name)
            {
                let facts = evaluator.graph.facts(value);
                facts.topic = facts.topic.filter(|own| own.is_closed).or(Some(topic));
            }
            let is_named_bytes =
                |name: &str| names::words(name).iter().take_while(|it| *it != "to").any(|it| it == "bytes");
            if (is_named_bytes(&name) || is_named_bytes(&definition.name)) && evaluator.graph.may_be(value, Kind::List)
            {
                evaluator.graph.vote(value, &[Kind::Bytes], 3);
            }
            // Without a seed, the results would differ from run to run.
            let is_seed = matches!(name.as_str(), "random_state" | "seed")
                && parameter.default().is_some_and(Expr::is_none_literal_expr);
            let facts = evaluator.graph.facts(value);
            let most_votes = facts.votes.iter().filter(|(kind, _)| **kind != Kind::None).map(|(_, votes)| *votes).max();
            let has_unknown_class = parameter.annotation().is_some()
                && facts.traits.contains(&Trait::UnknownClass)
                && most_votes < Some(ANNOTATION_WEIGHT);
            let is_immutable =
                |default: &Expr| !matches!(default, Expr::List(_) | Expr::Dict(_) | Expr::Set(_) | Expr::Call(_));
            let precedes_variadic = is_variadic && parameters.len() < declared.args.len();
            let is_optional = !is_seed && !precedes_variadic && parameter.default().is_some_and(is_immutable);
            parameters.push(Parameter {
                kind: match is_seed {
                    true => Type::Int { known: Vec::new(), is_small: true, range: None },
                    false => evaluator.graph.type_of(value, 0),
                },
                named_kinds: evaluator.graph.named_types_of(value),
                is_zipped: evaluator.graph.facts(value).traits.contains(&Trait::Zipped),
                other_kinds: evaluator.graph.other_types_of(value),
                text: evaluator.graph.text_type(value),
                has_evidence: most_votes.is_some() || names::usual_kind(&name).is_some(),
                has_unknown_class,
                constants: evaluator.graph.constants_of(value),
                name,
                is_optional,
            });
        }
        Some(parameters)
    })?;
    parameters.ok_or_else(|| SyntaxError { line: None, message: format!("no function `{name}` at the top level") })
}
