//! Writes syntax trees as tokens, with numbers for the names that they bind.

use foldhash::{HashMap, HashSet};
use ruff_python_ast::{
    self as ast, AnyNodeRef as Node, Expr, NodeKind, Stmt,
    visitor::source_order::{self, SourceOrderVisitor, TraversalSignal},
};
use ruff_text_size::{Ranged, TextSize};

use super::{
    globals::{Globals, defined_names, full_names},
    length::own_tokens,
};
use crate::{
    presentation::syntax::{Nodes, last_name, variable},
    scope::StatementFacts,
    statement::is_import,
    unnamed_code::{TOKEN_END, fields_in},
};

/// What a token is, unless it is a node. No kind of node has these numbers.
#[derive(Clone, Copy)]
enum Tag {
    Local = 0xf0,
    Helper,
    Field,
    Text,
    /// A builtin, an import or an attribute.
    Fixed,
    Detail,
}

/// The names of the statement that is being written.
#[derive(Default)]
struct Scope<'a> {
    locals: HashSet<String>,
    numbers: HashMap<&'a str, usize>,
    imports: HashMap<&'a str, String>,
    inner_functions: Vec<&'a ast::StmtFunctionDef>,
    /// Where it names a field of a variable.
    fields: HashSet<TextSize>,
    /// `self` or `cls`, if the statement is a method.
    object: Option<&'a ast::ParameterWithDefault>,
}

pub(super) struct Writer<'g, 'a> {
    pub tokens: Vec<u8>,
    pub names: String,
    pub fields: String,
    /// The number of tokens in the source of the function itself.
    pub length: usize,
    globals: &'g Globals<'a>,
    /// The function and the statements that it has reached so far.
    reached: Vec<&'a Stmt>,
    current: usize,
    field_numbers: HashMap<&'a str, usize>,
    scope: Scope<'a>,
}

impl<'a> Scope<'a> {
    fn of(node: &'a Stmt) -> Self {
        let facts = StatementFacts::of(node);
        let nodes = Nodes::of([node]);
        let is_global = |name: &str| facts.free_names.contains_key(name) || facts.builtins.contains(name);
        let mut locals: HashSet<&str> =
            facts.local_names.iter().map(|name| &**name).filter(|name| !is_global(name)).collect();
        let imports: HashMap<_, _> = nodes.statements.iter().flat_map(|inner| full_names(inner)).collect();
        // The members of a class are read as attributes, so their names count.
        let classes = nodes.statements.iter().filter_map(|inner| inner.as_class_def_stmt());
        for name in classes.flat_map(|class| &class.body).flat_map(defined_names).chain(imports.keys().copied()) {
            locals.remove(name);
        }
        let first = node.as_function_def_stmt().and_then(|def| def.parameters.args.first());
        Self {
            fields: fields_in(&nodes, &locals),
            locals: locals.into_iter().map(str::to_owned).collect(),
            numbers: HashMap::default(),
            imports,
            inner_functions: nodes.statements[1..].iter().filter_map(|inner| inner.as_function_def_stmt()).collect(),
            object: first.filter(|first| matches!(first.name().as_str(), "self" | "cls")),
        }
    }
}

impl<'g, 'a> Writer<'g, 'a> {
    pub fn write(function: &'a Stmt, globals: &'g Globals<'a>) -> Self {
        let (tokens, names, fields, field_numbers, scope) = Default::default();
        let reached = vec![function];
        let mut writer = Self { tokens, names, fields, length: 0, globals, reached, current: 0, field_numbers, scope };
        while let Some(node) = writer.reached.get(writer.current).copied() {
            writer.scope = Scope::of(node);
            writer.visit_stmt(node);
            writer.current += 1;
        }
        // With a table or a class at hand, another name of a field means another value.
        let all = Nodes::of(writer.reached[1..].iter().copied());
        if all.statements.iter().any(|node| node.is_class_def_stmt())
            || all.expressions.iter().any(|node| node.is_dict_expr())
        {
            writer.tokens.extend(writer.fields.bytes());
        }
        writer
    }

    fn count(&mut self, tokens: usize) {
        self.length += if self.current == 0 { tokens } else { 0 };
    }

    fn text(&mut self, tag: Tag, text: &str) {
        self.tokens.push(tag as u8);
        self.tokens.extend(text.bytes());
        self.tokens.push(TOKEN_END);
    }

    /// Each byte holds seven bits, so none ends the token.
    fn number(&mut self, tag: Tag, number: usize) {
        let [low, middle, high] = [0, 7, 14].map(|shift| (number >> shift) as u8 & 0x7f);
        self.tokens.extend([tag as u8, low, middle, high, TOKEN_END]);
    }

    fn details(&mut self, details: impl IntoIterator<Item = impl Into<usize>>) {
        details.into_iter().for_each(|detail| self.number(Tag::Detail, detail.into()));
    }

    fn name(&mut self, name: &'a str) {
        self.count(1);
        if self.scope.locals.contains(name) {
            let next = self.scope.numbers.len();
            let number = *self.scope.numbers.entry(name).or_insert(next);
            self.names.extend([name, " "]);
            self.number(Tag::Local, number);
        } else if let Some(helper) = self.definition_of(name) {
            self.helper(helper, name);
        } else {
            self.text(Tag::Fixed, name);
        }
    }

    fn definition_of(&self, name: &str) -> Option<&'a Stmt> {
        let own = self.reached[self.current];
        if defined_names(own).contains(&name) { Some(own) } else { self.globals.definitions.get(name).copied() }
    }

    fn helper(&mut self, helper: &'a Stmt, name: &str) {
        let number = self.reached.iter().position(|known| std::ptr::eq(*known, helper)).unwrap_or(self.reached.len());
        if number == self.reached.len() {
            self.reached.push(helper);
            self.names.extend([name, " "]);
        }
        self.number(Tag::Helper, number);
        // `LOW, HIGH = 0, 9` defines two names.
        self.details(defined_names(helper).iter().position(|own| *own == name).filter(|position| *position > 0));
    }

    fn field(&mut self, name: &'a str) {
        let next = self.field_numbers.len();
        let number = *self.field_numbers.entry(name).or_insert(next);
        self.fields.extend([name, "\0"]);
        self.number(Tag::Field, number);
    }

    /// The full name of a builtin or of something imported. `sqrt` and `math.sqrt` have the same.
    fn full_name(&self, expression: &Expr) -> Option<String> {
        if let Expr::Attribute(attribute) = expression {
            return Some(format!("{}.{}", self.full_name(&attribute.value)?, attribute.attr));
        }
        let name = variable(expression).filter(|name| !self.scope.locals.contains(*name))?;
        if let Some(full) = self.scope.imports.get(name) {
            return Some(full.clone());
        }
        self.definition_of(name)
            .is_none()
            .then(|| self.globals.imports.get(name).map_or(name, String::as_str).to_owned())
    }

    /// The method or constant that `self.name` or `Class.name` means.
    fn member(&self, expression: &Expr) -> Option<&'a Stmt> {
        let attribute = expression.as_attribute_expr()?;
        let owner = variable(&attribute.value)?;
        let is_object = self.scope.object.is_some_and(|object| object.name() == owner);
        let is_class = self.globals.class.is_some_and(|class| class.name == *owner);
        let own = || Some(self.reached[0]).filter(|own| defined_names(own) == [attribute.attr.as_str()]);
        (is_object || is_class).then(|| self.globals.member(&attribute.attr).or_else(own))?
    }

    /// A keyword of a call of the program's own function is written as the position of its parameter.
    fn call(&mut self, call: &'a ast::ExprCall) {
        let name = variable(&call.func).unwrap_or_default();
        let inner = self.scope.inner_functions.iter().copied().find(|def| def.name == *name);
        let called = inner.or_else(|| self.member(&call.func).or(self.definition_of(name))?.as_function_def_stmt());
        self.enter_node((&call.arguments).into());
        self.visit_expr(&call.func);
        call.arguments.args.iter().for_each(|argument| self.visit_expr(argument));
        for keyword in &call.arguments.keywords {
            let name = keyword.arg.as_deref().unwrap_or_default();
            let names = called.iter().flat_map(|def| def.parameters.iter()).map(|parameter| parameter.name().as_str());
            match names.filter(|own| !matches!(*own, "self" | "cls")).position(|own| own == name) {
                Some(position) => self.details([position]),
                None => self.text(Tag::Detail, name),
            }
            self.count(2);
            self.visit_expr(&keyword.value);
        }
        self.tokens.push(TOKEN_END);
    }

    /// Its texts are joined, however a formatter has split them.
    fn formatted(&mut self, string: &'a ast::ExprFString) {
        let mut text = String::new();
        for part in string.value.iter() {
            let ast::FStringPart::FString(part) = part else {
                text.extend(part.as_literal().map(|literal| &*literal.value));
                continue;
            };
            for element in &part.elements {
                match element.as_literal() {
                    Some(literal) => text += &literal.value,
                    None => {
                        self.count(1);
                        self.text(Tag::Detail, &std::mem::take(&mut text));
                        self.visit_interpolated_string_element(element);
                    }
                }
            }
        }
        self.count(1);
        self.text(Tag::Text, &text);
    }
}

impl<'a> SourceOrderVisitor<'a> for Writer<'_, 'a> {
    /// Writes the kind of the node, and what its children do not show.
    fn enter_node(&mut self, node: Node<'a>) -> TraversalSignal {
        let kind = if node.kind() == NodeKind::StmtAnnAssign { NodeKind::StmtAssign } else { node.kind() };
        self.tokens.push(kind as u8);
        self.count(own_tokens(node));
        match node {
            Node::ExprNumberLiteral(number) => self.tokens.extend(format!("{:?}", number.value).bytes()),
            Node::ExprBooleanLiteral(truth) => self.tokens.push(truth.value.into()),
            Node::BytesLiteral(bytes) => self.tokens.extend(bytes.value.escape_ascii()),
            Node::InterpolatedStringLiteralElement(text) => self.text(Tag::Text, &text.value),
            Node::InterpolatedElement(field) => {
                self.details([field.conversion as u8, field.debug_text.is_some().into()]);
            }
            Node::ExprSlice(slice) => self.details([slice.lower.is_some(), slice.upper.is_some()]),
            Node::ExprDict(dict) => self.details(dict.iter().map(|item| item.key.is_some())),
            Node::ExprBoolOp(joined) => self.details([joined.op as u8]),
            Node::ExprBinOp(ast::ExprBinOp { op, .. }) | Node::StmtAugAssign(ast::StmtAugAssign { op, .. }) => {
                self.details([*op as u8])
            }
            Node::ExprUnaryOp(single) => self.details([single.op as u8]),
            Node::ExprCompare(comparison) => self.details(comparison.ops.iter().map(|op| *op as u8)),
            Node::PatternMatchSingleton(pattern) => self.details([pattern.value as u8]),
            Node::PatternKeyword(keyword) => self.text(Tag::Fixed, &keyword.attr),
            Node::StmtTry(attempt) => self.details([attempt.is_star, attempt.orelse.is_empty()]),
            Node::Parameters(all) => self.details([all.kwonlyargs.len(), all.vararg.iter().count()]),
            _ => {}
        }
        TraversalSignal::Traverse
    }

    fn leave_node(&mut self, _: Node<'a>) {
        self.tokens.push(TOKEN_END);
    }

    fn visit_body(&mut self, body: &'a [Stmt]) {
        let is_in_class = self.reached[self.current].is_class_def_stmt();
        for node in body {
            match node {
                Stmt::Expr(loose) if loose.value.is_literal_expr() => {}
                Stmt::AnnAssign(declared) if declared.value.is_none() && !is_in_class => {}
                _ if is_import(node) || node.is_pass_stmt() => {}
                _ => self.visit_stmt(node),
            }
        }
        self.tokens.push(TOKEN_END);
    }

    fn visit_expr(&mut self, expression: &'a Expr) {
        if let Some(member) = self.member(expression) {
            self.count(1);
            return self.helper(member, last_name(expression));
        }
        if let Some(full) = self.full_name(expression) {
            self.count(1 + 2 * full.matches('.').count());
            return self.text(Tag::Fixed, &full);
        }
        match expression {
            Expr::Name(name) => self.name(&name.id),
            Expr::Call(call) => self.call(call),
            Expr::FString(string) => self.formatted(string),
            Expr::StringLiteral(string) => {
                self.count(1);
                let text = string.value.to_str();
                if self.scope.fields.contains(&string.start()) { self.field(text) } else { self.text(Tag::Text, text) }
            }
            Expr::Attribute(ast::ExprAttribute { value, attr, .. }) => {
                self.enter_node(expression.into());
                self.visit_expr(value);
                self.count(1);
                if self.scope.fields.contains(&attr.start()) { self.field(attr) } else { self.text(Tag::Fixed, attr) }
            }
            _ => source_order::walk_expr(self, expression),
        }
    }

    fn visit_identifier(&mut self, name: &'a ast::Identifier) {
        self.name(name);
    }

    fn visit_parameter_with_default(&mut self, parameter: &'a ast::ParameterWithDefault) {
        if self.scope.object.is_some_and(|object| std::ptr::eq(object, parameter)) {
            self.length -= usize::from(self.current == 0); // its comma
        } else {
            source_order::walk_parameter_with_default(self, parameter);
        }
    }

    fn visit_decorator(&mut self, decorator: &'a ast::Decorator) {
        if !matches!(last_name(&decorator.expression), "staticmethod" | "classmethod") {
            source_order::walk_decorator(self, decorator);
        }
    }

    fn visit_annotation(&mut self, _: &'a Expr) {}

    fn visit_type_params(&mut self, _: &'a ast::TypeParams) {}
}
