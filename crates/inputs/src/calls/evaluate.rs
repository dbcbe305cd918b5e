//! Evaluates expressions without running them. An expression that might raise an exception gets the value `Unknown`.

use std::sync::Arc;

use foldhash::HashMap;
use python::literals::Literal;
use ruff_python_ast::{self as ast, Expr, UnaryOp, helpers::any_over_expr, name::Name};
use ruff_text_size::Ranged;

use super::{
    arrays,
    operations::{binary_result, builtin_result, call_as_code, class_accepts, item_of, negated, range},
    value::{GlobalName, MAX_CALL_CHARS, MAX_PARTS, StaticArguments, StaticValue},
};

/// The builtins that may appear in a recorded argument.
pub(super) const BUILTINS: [&str; 30] = [
    "abs",
    "all",
    "any",
    "bool",
    "bytearray",
    "bytes",
    "chr",
    "complex",
    "dict",
    "enumerate",
    "float",
    "frozenset",
    "int",
    "isinstance",
    "iter",
    "len",
    "list",
    "max",
    "min",
    "ord",
    "range",
    "repr",
    "reversed",
    "round",
    "set",
    "sorted",
    "str",
    "sum",
    "tuple",
    "zip",
];

/// The variables at some point of a file.
pub(super) struct Environment {
    /// See [`GlobalName::module`].
    pub module: Arc<str>,
    /// The text of the file or doctest.
    pub source: String,
    /// The innermost scope is the last. An attribute of `self` is a variable `self.name`.
    pub scopes: Vec<HashMap<Name, StaticValue>>,
    /// No value may be made from these texts.
    pub secrets: Vec<String>,
}

impl Environment {
    pub fn variable(&self, name: &str) -> Option<&StaticValue> {
        self.scopes.iter().rev().find_map(|scope| scope.get(name))
    }

    pub fn bind(&mut self, name: &str, value: StaticValue) {
        if let Some(scope) = self.scopes.last_mut() {
            scope.insert(Name::new(name), value);
        }
    }

    pub fn is_at_top_level(&self) -> bool {
        self.scopes.len() == 1
    }

    /// Returns the full name of a global of this file.
    pub fn global(&self, name: &str) -> GlobalName {
        GlobalName::new(Arc::clone(&self.module), name)
    }

    pub fn value(&self, expression: &Expr) -> StaticValue {
        self.known_value(expression).map_or(StaticValue::Unknown, |value| value.limited(MAX_PARTS))
    }

    /// Returns the items that a loop over the expression gets.
    pub fn items(&self, expression: &Expr) -> Option<Vec<StaticValue>> {
        if let Expr::Call(call) = expression
            && call.func.as_name_expr().is_some_and(|name| name.id == "range")
        {
            return range(&self.values(&call.arguments.args)?);
        }
        self.value(expression).items()
    }

    /// Evaluates the arguments of a call. Returns `None` if it unpacks something unknown with `*` or `**`.
    pub fn arguments(&self, call: &ast::ExprCall) -> Option<StaticArguments> {
        let mut keywords = Vec::new();
        for keyword in &call.arguments.keywords {
            let value = self.value(&keyword.value);
            if let Some(name) = &keyword.arg {
                keywords.push((name.id.clone(), value));
                continue;
            }

            let StaticValue::Dict(unpacked) = value else { return None };
            for (key, value) in &*unpacked {
                keywords.push((Name::new(key.text()?), value.clone()));
            }
        }
        Some(StaticArguments { positional: self.values(&call.arguments.args)?, keywords })
    }

    fn values(&self, expressions: &[Expr]) -> Option<Vec<StaticValue>> {
        let mut values = Vec::new();
        for expression in expressions {
            match expression {
                _ if values.len() > MAX_PARTS => return None,
                Expr::Starred(starred) => values.extend(self.items(&starred.value)?),
                _ => values.push(self.value(expression)),
            }
        }
        Some(values)
    }

    fn known_value(&self, expression: &Expr) -> Option<StaticValue> {
        if self.has_secret(expression) {
            return None;
        }

        match expression {
            Expr::Name(name) => Some(self.value_of_name(&name.id)),
            Expr::Attribute(attribute) => self.value_of_attribute(attribute),
            Expr::List(list) => Some(StaticValue::List(self.values(&list.elts)?.into())),
            Expr::Tuple(tuple) => Some(StaticValue::Tuple(self.values(&tuple.elts)?.into())),
            Expr::Dict(dict) => {
                let entry = |item: &ast::DictItem| Some((self.value(item.key.as_ref()?), self.value(&item.value)));
                Some(StaticValue::Dict(dict.items.iter().map(entry).collect::<Option<_>>()?))
            }
            Expr::BinOp(binary) => {
                binary_result(&self.known_value(&binary.left)?, binary.op, &self.value(&binary.right))
            }
            Expr::UnaryOp(unary) if unary.op == UnaryOp::USub => negated(self.value(&unary.operand)),
            Expr::Subscript(subscript) => item_of(&self.value(&subscript.value), &self.value(&subscript.slice)),
            Expr::Call(call) => self.result(call),
            _ => self.value_as_written(expression),
        }
    }

    /// Whether the expression is one whose text would be copied into a value, and that text contains a secret.
    fn has_secret(&self, expression: &Expr) -> bool {
        let is_copied =
            matches!(expression, Expr::StringLiteral(_) | Expr::BytesLiteral(_) | Expr::FString(_) | Expr::Lambda(_));
        is_copied && self.secrets.iter().any(|secret| self.source[expression.range()].contains(secret))
    }

    fn value_of_name(&self, name: &str) -> StaticValue {
        match self.variable(name) {
            Some(value) => value.clone(),
            None if BUILTINS.contains(&name) => StaticValue::Code(name.to_owned()),
            None => StaticValue::Global(self.global(name)),
        }
    }

    fn value_of_attribute(&self, attribute: &ast::ExprAttribute) -> Option<StaticValue> {
        // An attribute such as `self.limit` may be a variable.
        if let Some(value) = self.variable(&self.source[attribute.range()]) {
            return Some(value.clone());
        }

        match self.value(&attribute.value) {
            StaticValue::Global(owner) if let Some(constant) = arrays::constant(&owner, &attribute.attr) => {
                Some(constant)
            }
            StaticValue::Global(owner) | StaticValue::Instance(owner) => {
                Some(StaticValue::Global(owner.child(&attribute.attr)))
            }
            _ => None,
        }
    }

    /// Returns the value of a short literal or lambda.
    fn value_as_written(&self, expression: &Expr) -> Option<StaticValue> {
        let source = &self.source[expression.range()];
        if source.len() > 2 * MAX_CALL_CHARS {
            return None;
        }

        match expression {
            Expr::Lambda(lambda) if !source.contains('\n') && self.is_closed(lambda) => {
                Some(StaticValue::Code(source.into()))
            }
            // A number that no `Literal` can hold stays code.
            Expr::NumberLiteral(_) => {
                Some(Literal::of(expression).map_or_else(|| StaticValue::Code(source.into()), StaticValue::Literal))
            }
            // The parser replaces lone surrogates with this character, so the text may not be the real one.
            Expr::StringLiteral(text) if text.value.to_str().contains('\u{fffd}') => None,
            _ => Literal::of(expression).map(StaticValue::Literal),
        }
    }

    /// Whether a lambda needs only its parameters and builtins.
    fn is_closed(&self, lambda: &ast::ExprLambda) -> bool {
        let parameters = lambda.parameters.as_deref();
        let mut declared = parameters.into_iter().flat_map(|parameters| parameters.iter_non_variadic_params());
        // Only the body is searched below, and a default might use other variables.
        if declared.any(|parameter| parameter.default.is_some()) {
            return false;
        }

        let is_parameter = |name: &str| parameters.is_some_and(|parameters| parameters.includes(name));
        let is_builtin = |name: &str| BUILTINS.contains(&name) && self.variable(name).is_none();
        let is_free_variable =
            |inner: &Expr| inner.as_name_expr().is_some_and(|name| !is_parameter(&name.id) && !is_builtin(&name.id));
        !any_over_expr(&lambda.body, is_free_variable)
    }

    /// Returns the result of a call.
    fn result(&self, call: &ast::ExprCall) -> Option<StaticValue> {
        if let Expr::Attribute(method) = &*call.func
            && matches!(method.attr.as_str(), "items" | "split")
            && call.arguments.is_empty()
        {
            // The owner's value tells the two methods apart: `items()` belongs to a dict, and `split()` to a text.
            return Some(StaticValue::List(match self.value(&method.value) {
                StaticValue::Dict(entries) => {
                    entries.iter().cloned().map(|(key, value)| StaticValue::Tuple([key, value].into())).collect()
                }
                other => other.text()?.split_whitespace().map(StaticValue::of_text).collect(),
            }));
        }

        match self.value(&call.func) {
            StaticValue::Code(builtin) => builtin_result(&builtin, &self.arguments(call)?),
            // A module that starts with `/` is a path in the project: the callee is in this file, or comes from a
            // relative import. So it is no library that is known here.
            StaticValue::Global(callee) if callee.module.starts_with('/') => Some(StaticValue::Instance(callee)),
            StaticValue::Global(callee) => result_of_imported(callee, self.arguments(call)?),
            _ => None,
        }
    }
}

/// Returns the result of calling something from an absolute import. If the call is certain to succeed, the result is
/// the source code of the call.
fn result_of_imported(callee: GlobalName, mut arguments: StaticArguments) -> Option<StaticValue> {
    let dotted = callee.dotted();
    // `pytest.param` only wraps the values of a test case.
    if dotted == "pytest.param" {
        return Some(match &arguments.positional[..] {
            [only] => only.clone(),
            values => StaticValue::Tuple(values.into()),
        });
    }

    arrays::spell_dtype(&mut arguments);
    if class_accepts(&dotted, &arguments) || arrays::is_valid(&dotted, &arguments) {
        call_as_code(&format!("__import__('{}').{}", callee.module, callee.attributes), &arguments)
    } else {
        Some(StaticValue::Instance(callee))
    }
}
