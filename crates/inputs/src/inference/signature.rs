//! Runs the inference over a program, and describes each parameter of one function.

use python::{Module, SyntaxError, with_module};
use ruff_python_ast::{AnyParameterRef, Expr, StmtFunctionDef, visitor::Visitor};

use super::{
    evaluate::Evaluator,
    graph::{ANNOTATION_WEIGHT, Component, Graph, Trait, ValueId},
    kind::ValueKind,
    names,
    parameter::{Parameter, Type},
};

/// Infers the types of the parameters of the last top-level function called `name`.
///
/// # Errors
/// The program does not parse, or has no such function.
pub fn parameter_types(program: &str, name: &str) -> Result<Vec<Parameter>, SyntaxError> {
    let is_variadic = python::Variadic::of(program, name).is_some();
    let parameters = with_module(program, |module| {
        let functions = module.statements.iter().filter_map(|statement| statement.node.as_function_def_stmt());
        let definition = functions.rev().find(|definition| definition.name.as_str() == name)?;
        Some(infer_parameters(module, definition, is_variadic))
    })?;
    parameters.ok_or_else(|| SyntaxError { line: None, message: format!("no function `{name}` at the top level") })
}

/// Whether a function takes objects or dicts with fields, and not only plain values.
pub fn takes_records(program: &str, name: &str) -> bool {
    let parameters = parameter_types(program, name).unwrap_or_default();
    parameters.iter().any(|parameter| parameter.has_unknown_class || parameter.kind.has_records())
}

/// `is_variadic` says whether inputs fill the function's `*args`.
fn infer_parameters(module: &Module, definition: &StmtFunctionDef, is_variadic: bool) -> Vec<Parameter> {
    let statements = || module.statements.iter().map(|statement| statement.node);
    let mut evaluator = Evaluator::new();
    statements().for_each(|statement| evaluator.add_packages(statement));
    statements().for_each(|statement| evaluator.remember_defined_type(statement));
    statements().for_each(|statement| evaluator.visit_stmt(statement));
    let function = evaluator.names[definition.name.as_str()];

    let declared = &definition.parameters;
    let leading = declared.args.iter().map(AnyParameterRef::NonVariadic);
    let variadic = if is_variadic { declared.vararg.as_deref().map(AnyParameterRef::Variadic) } else { None };
    let keyword_only = declared.kwonlyargs.iter().map(AnyParameterRef::NonVariadic);

    let mut parameters = Vec::new();
    for (position, parameter) in leading.chain(variadic).chain(keyword_only).enumerate() {
        let value = evaluator.graph.component(function, Component::Entry(parameter.name().to_string()));
        add_annotation(&mut evaluator, value, parameter);
        if position == 0 {
            add_topic_of_function(&mut evaluator.graph, value, &definition.name, parameter.name());
        }
        vote_for_named_bytes(&mut evaluator.graph, value, &definition.name, parameter.name());

        let precedes_variadic = is_variadic && position < declared.args.len();
        parameters.push(describe(&mut evaluator.graph, value, parameter, precedes_variadic));
    }
    parameters
}

/// Adds the evidence of a parameter's annotation. `*args` is a list, and its annotation describes the elements.
fn add_annotation(evaluator: &mut Evaluator, value: ValueId, parameter: AnyParameterRef) {
    let mut annotated = value;
    if parameter.is_variadic() {
        evaluator.graph.vote(value, &[ValueKind::List], ANNOTATION_WEIGHT);
        annotated = evaluator.graph.component(value, Component::Element);
    }
    if let Some(annotation) = parameter.annotation() {
        evaluator.add_declared_type(annotated, annotation, ANNOTATION_WEIGHT);
    }
}

/// Gives a parameter the topic that the function's name suggests, as in `parse_url(text)`. A closed topic, which
/// allows only its own texts, is not replaced.
fn add_topic_of_function(graph: &mut Graph, value: ValueId, function_name: &str, parameter_name: &str) {
    let Some(topic) = names::topic_by_function(function_name, parameter_name) else { return };
    let facts = graph.facts(value);
    if !facts.topic.is_some_and(|current| current.is_closed) {
        facts.topic = Some(topic);
    }
}

/// Votes for bytes if a value is used like a list, and the name of the parameter or of the function contains the word
/// `bytes`. Words after `to` do not count, because they describe the result, as in `int_to_bytes`.
fn vote_for_named_bytes(graph: &mut Graph, value: ValueId, function_name: &str, parameter_name: &str) {
    let names_bytes =
        |name: &str| names::words(name).iter().take_while(|word| *word != "to").any(|word| word == "bytes");
    if (names_bytes(parameter_name) || names_bytes(function_name)) && graph.may_be(value, ValueKind::List) {
        graph.vote(value, &[ValueKind::Bytes], 3);
    }
}

/// Turns the evidence about a parameter into its description. A parameter before `*args` can never be left out.
fn describe(graph: &mut Graph, value: ValueId, parameter: AnyParameterRef, precedes_variadic: bool) -> Parameter {
    let name = parameter.name().to_string();
    // A seed is always set, because the results would differ from run to run without one.
    let is_seed =
        matches!(name.as_str(), "random_state" | "seed") && parameter.default().is_some_and(Expr::is_none_literal_expr);
    let is_immutable =
        |default: &Expr| !matches!(default, Expr::List(_) | Expr::Dict(_) | Expr::Set(_) | Expr::Call(_));
    let is_optional = !is_seed && !precedes_variadic && parameter.default().is_some_and(is_immutable);

    let facts = graph.facts(value);
    let most_votes = facts.votes.iter().filter(|(kind, _)| **kind != ValueKind::None).map(|(_, votes)| *votes).max();
    let has_declared_kind = most_votes.is_some_and(|votes| votes >= ANNOTATION_WEIGHT);
    let has_unknown_class =
        parameter.annotation().is_some() && facts.traits.contains(&Trait::UnknownClass) && !has_declared_kind;

    // Building a type adds components to the graph, so the order of these fields matters.
    Parameter {
        kind: if is_seed {
            Type::Int { known: Vec::new(), is_small: true, range: None }
        } else {
            graph.type_of(value, 0)
        },
        named_kinds: graph.named_types_of(value),
        is_zipped: graph.has_trait(value, Trait::Zipped),
        other_kinds: graph.other_types_of(value),
        text: graph.text_type(value),
        has_evidence: most_votes.is_some() || names::usual_kind(&name).is_some(),
        has_unknown_class,
        constants: graph.constants_of(value),
        name,
        is_optional,
    }
}

#[cfg(test)]
mod tests {
    use super::parameter_types;

    #[test]
    fn the_largest_index_asks_for_no_more_items_than_other_large_ones() {
        let type_with = |index: i64| {
            let parameters = parameter_types(&format!("def f(items: list):\n    return items[{index}]\n"), "f");
            parameters.expect("it is Python").remove(0).kind
        };
        assert_eq!(type_with(i64::MAX), type_with(1_000_000));
    }
}
