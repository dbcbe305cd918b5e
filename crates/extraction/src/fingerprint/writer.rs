//! Writes a function and its helpers as a sequence of tokens, with numbers in place of the names that the code binds.
//!
//! A token starts with the kind of a node or with a [`Tag`], and ends with [`TOKEN_END`]. A helper is a function, class
//! or constant of the program that the function uses, directly or indirectly.

use foldhash::HashMap;
use python::{
    statement::is_import,
    syntax::{Nodes, last_name, variable},
};
use ruff_python_ast::{
    self as ast, AnyNodeRef as Node, Expr, NodeKind, Stmt,
    visitor::source_order::{self, SourceOrderVisitor, TraversalSignal},
};
use ruff_text_size::{Ranged, TextSize};

use super::{
    globals::{Globals, defined_names},
    length::own_tokens,
    local_names::LocalNames,
};
use crate::{pinned::Pinned as _, unnamed_code::TOKEN_END};

/// The first byte of a token that is not a node. No kind of node has these numbers.
#[derive(Clone, Copy)]
enum Tag {
    /// The number of a parameter or variable.
    Local = 0xf0,
    /// The position of a helper in [`CanonicalWriter::reached`].
    Helper,
    /// The number of a field, such as the `price` of `row.price`.
    Field,
    /// The content of a string.
    Text,
    /// The name of a builtin, an import or an attribute.
    Fixed,
    /// Something about a node that its children do not show, such as its operator.
    Detail,
}

pub(super) struct CanonicalWriter<'g, 'a> {
    pub tokens: Vec<u8>,
    /// The names of the variables and helpers that were replaced by numbers.
    pub names: String,
    /// The names of the fields that were replaced by numbers.
    pub fields: String,
    /// The number of tokens in the source of the function itself, without its helpers.
    pub length: usize,
    globals: &'g Globals<'a>,
    /// The function, followed by the helpers that it has reached so far.
    reached: Vec<&'a Stmt>,
    /// The position in `reached` of the statement that is being written.
    current: usize,
    /// The names of the current statement.
    locals: LocalNames<'a>,
    /// Variables are numbered anew in each statement.
    variable_numbers: HashMap<&'a str, usize>,
    /// Fields have the same numbers in all statements.
    field_numbers: HashMap<&'a str, usize>,
}

impl<'g, 'a> CanonicalWriter<'g, 'a> {
    /// Writes the function, and then each helper that it reaches.
    pub fn write(function: &'a Stmt, globals: &'g Globals<'a>) -> Self {
        let mut writer = Self::new(function, globals);
        while let Some(node) = writer.reached.get(writer.current).copied() {
            writer.locals = LocalNames::of(node);
            writer.variable_numbers.clear();
            writer.visit_stmt(node);
            writer.current += 1;
        }

        // Fields were written as numbers. But if a helper has a dict or a class, the name of a field decides which of
        // its values is read. So the names are then appended to the tokens.
        let helpers = Nodes::of(writer.reached[1..].iter().copied());
        let has_class = helpers.statements.iter().any(|node| node.is_class_def_stmt());
        if has_class || helpers.expressions.iter().any(|node| node.is_dict_expr()) {
            writer.tokens.extend(writer.fields.bytes());
        }
        writer
    }

    fn new(function: &'a Stmt, globals: &'g Globals<'a>) -> Self {
        Self {
            tokens: Vec::new(),
            names: String::new(),
            fields: String::new(),
            length: 0,
            globals,
            reached: vec![function],
            current: 0,
            locals: LocalNames::default(),
            variable_numbers: HashMap::default(),
            field_numbers: HashMap::default(),
        }
    }

    fn is_in_function_itself(&self) -> bool {
        self.current == 0
    }

    /// Counts tokens of the source, unless they belong to a helper.
    fn add_to_length(&mut self, tokens: usize) {
        if self.is_in_function_itself() {
            self.length += tokens;
        }
    }

    fn write_text(&mut self, tag: Tag, text: &str) {
        self.tokens.push(tag as u8);
        self.tokens.extend(text.bytes());
        self.tokens.push(TOKEN_END);
    }

    /// Writes the number as three bytes of seven bits each, so that none of them can be [`TOKEN_END`].
    fn write_number(&mut self, tag: Tag, number: usize) {
        let [low, middle, high] = [0, 7, 14].map(|shift| (number >> shift) as u8 & 0x7f);
        self.tokens.extend([tag as u8, low, middle, high, TOKEN_END]);
    }

    fn write_details(&mut self, details: impl IntoIterator<Item = impl Into<usize>>) {
        for detail in details {
            self.write_number(Tag::Detail, detail.into());
        }
    }

    /// Writes a variable or a helper as its number, and any other name as it is.
    fn write_name(&mut self, name: &'a str) {
        self.add_to_length(1);
        if self.locals.variables.contains(name) {
            let number = number_of(name, &mut self.variable_numbers);
            self.names.extend([name, " "]);
            self.write_number(Tag::Local, number);
        } else if let Some(helper) = self.definition_of(name) {
            self.write_helper(helper, name);
        } else {
            self.write_text(Tag::Fixed, name);
        }
    }

    /// Writes the number of a helper. A helper that is new is queued, so that its own code is written later.
    fn write_helper(&mut self, helper: &'a Stmt, name: &str) {
        let number = match self.reached.iter().position(|known| std::ptr::eq(*known, helper)) {
            Some(number) => number,
            None => {
                self.reached.push(helper);
                self.names.extend([name, " "]);
                self.reached.len() - 1
            }
        };
        self.write_number(Tag::Helper, number);

        // `LOW, HIGH = 0, 9` defines two names. Both have the same helper, so each name after the first is
        // distinguished by also writing its position.
        if let Some(position) = defined_names(helper).iter().position(|defined| *defined == name)
            && position > 0
        {
            self.write_details([position]);
        }
    }

    /// Writes the attribute or string that starts at `offset`: as a number if it is the name of a field, and else as
    /// text with `tag`.
    fn write_field_or_text(&mut self, offset: TextSize, tag: Tag, text: &'a str) {
        self.add_to_length(1);
        if self.locals.field_offsets.contains(&offset) {
            let number = number_of(text, &mut self.field_numbers);
            self.fields.extend([text, "\0"]);
            self.write_number(Tag::Field, number);
        } else {
            self.write_text(tag, text);
        }
    }

    /// Writes a call. If the program defines the called function, a keyword is written as the position of its
    /// parameter. Thus a copy of the program with renamed parameters gets the same tokens.
    fn write_call(&mut self, call: &'a ast::ExprCall) {
        let called = self.called_function(call);

        self.enter_node((&call.arguments).into());
        self.visit_expr(&call.func);
        for argument in &call.arguments.args {
            self.visit_expr(argument);
        }

        for keyword in &call.arguments.keywords {
            let name = keyword.arg.as_deref().unwrap_or_default();
            match called.and_then(|def| position_of_parameter(def, name)) {
                Some(position) => self.write_details([position]),
                None => self.write_text(Tag::Detail, name),
            }
            self.add_to_length(2); // the keyword and its `=`
            self.visit_expr(&keyword.value);
        }
        self.tokens.push(TOKEN_END);
    }

    /// Writes an f-string. Neighbouring pieces of text are joined, because a formatter may have split them anywhere.
    fn write_f_string(&mut self, string: &'a ast::ExprFString) {
        let mut pending_text = String::new();
        for part in string.value.iter() {
            let elements = match part {
                ast::FStringPartRef::FString(f_string) => &f_string.elements,
                ast::FStringPartRef::Literal(literal) => {
                    pending_text += &literal.value;
                    continue;
                }
            };

            for element in elements {
                if let Some(literal) = element.as_literal() {
                    pending_text += &literal.value;
                } else {
                    self.add_to_length(1);
                    self.write_text(Tag::Detail, &pending_text);
                    pending_text.clear();
                    self.visit_interpolated_string_element(element);
                }
            }
        }

        self.add_to_length(1);
        self.write_text(Tag::Text, &pending_text);
    }

    /// Writes what the children of a node do not show, such as its operator or its value.
    fn write_details_of(&mut self, node: Node<'a>) {
        match node {
            Node::ExprNumberLiteral(number) => self.tokens.extend(format!("{:?}", number.value).bytes()),
            Node::ExprBooleanLiteral(truth) => self.tokens.push(truth.value.into()),
            Node::BytesLiteral(bytes) => self.tokens.extend(bytes.value.escape_ascii()),
            Node::InterpolatedStringLiteralElement(text) => self.write_text(Tag::Text, &text.value),
            Node::InterpolatedElement(field) => {
                self.write_details([field.conversion as u8, field.debug_text.is_some().into()]);
            }
            Node::ExprSlice(slice) => self.write_details([slice.lower.is_some(), slice.upper.is_some()]),
            Node::ExprDict(dict) => self.write_details(dict.iter().map(|item| item.key.is_some())),
            Node::ExprBoolOp(operation) => self.write_details([operation.op.number()]),
            Node::ExprBinOp(operation) => self.write_details([operation.op.number()]),
            Node::StmtAugAssign(assignment) => self.write_details([assignment.op.number()]),
            Node::ExprUnaryOp(operation) => self.write_details([operation.op.number()]),
            Node::ExprCompare(comparison) => self.write_details(comparison.ops.iter().map(|op| op.number())),
            Node::PatternMatchSingleton(pattern) => self.write_details([pattern.value.number()]),
            Node::PatternKeyword(keyword) => self.write_text(Tag::Fixed, &keyword.attr),
            Node::StmtTry(attempt) => self.write_details([attempt.is_star, attempt.orelse.is_empty()]),
            Node::Parameters(parameters) => {
                self.write_details([parameters.kwonlyargs.len(), usize::from(parameters.vararg.is_some())]);
            }
            _ => {}
        }
    }

    /// Returns the statement that defines a global name. If the current statement defines it, that one wins.
    fn definition_of(&self, name: &str) -> Option<&'a Stmt> {
        let current = self.reached[self.current];
        if defined_names(current).contains(&name) { Some(current) } else { self.globals.definitions.get(name).copied() }
    }

    /// Returns the full name of a builtin or of something imported. `sqrt` and `math.sqrt` have the same full name.
    fn full_name(&self, expression: &Expr) -> Option<String> {
        if let Expr::Attribute(attribute) = expression {
            return Some(format!("{}.{}", self.full_name(&attribute.value)?, attribute.attr));
        }

        let name = variable(expression)?;
        if self.locals.variables.contains(name) {
            return None;
        }
        if let Some(full_name) = self.locals.imports.get(name) {
            return Some(full_name.clone());
        }
        if self.definition_of(name).is_some() {
            return None;
        }
        Some(self.globals.imports.get(name).map_or(name, String::as_str).to_owned())
    }

    /// Returns the method or constant that `self.name` or `Class.name` means.
    fn member(&self, expression: &Expr) -> Option<&'a Stmt> {
        let attribute = expression.as_attribute_expr()?;
        let owner = variable(&attribute.value)?;
        let is_object = self.locals.object.is_some_and(|object| object.name() == owner);
        let is_class = self.globals.class.is_some_and(|class| class.name == *owner);
        if !is_object && !is_class {
            return None;
        }

        let name = attribute.attr.as_str();
        if let Some(member) = self.globals.member(name) {
            return Some(member);
        }

        // A method that stands outside of its class can still call itself.
        let function = self.reached[0];
        (defined_names(function) == [name]).then_some(function)
    }

    /// Returns the definition of the called function, if the program has it.
    fn called_function(&self, call: &ast::ExprCall) -> Option<&'a ast::StmtFunctionDef> {
        let name = variable(&call.func).unwrap_or_default();
        if let Some(inner) = self.locals.inner_functions.iter().find(|def| def.name == *name) {
            return Some(inner);
        }
        self.member(&call.func).or_else(|| self.definition_of(name))?.as_function_def_stmt()
    }
}

/// Returns the number of a name. Names are numbered in the order in which they first appear.
fn number_of<'a>(name: &'a str, numbers: &mut HashMap<&'a str, usize>) -> usize {
    let next_number = numbers.len();
    *numbers.entry(name).or_insert(next_number)
}

/// Returns the position of a parameter. `self` and `cls` do not count, so that a method is equal to a function.
fn position_of_parameter(def: &ast::StmtFunctionDef, wanted: &str) -> Option<usize> {
    let names = def.parameters.iter().map(|parameter| parameter.name().as_str());
    names.filter(|name| !matches!(*name, "self" | "cls")).position(|name| name == wanted)
}

impl<'a> SourceOrderVisitor<'a> for CanonicalWriter<'_, 'a> {
    fn enter_node(&mut self, node: Node<'a>) -> TraversalSignal {
        // Annotations are left out, so `a: int = 1` is written like `a = 1`.
        let kind = if node.kind() == NodeKind::StmtAnnAssign { NodeKind::StmtAssign } else { node.kind() };
        self.tokens.push(kind.number());
        self.add_to_length(own_tokens(node));
        self.write_details_of(node);
        TraversalSignal::Traverse
    }

    fn leave_node(&mut self, _: Node<'a>) {
        self.tokens.push(TOKEN_END);
    }

    fn visit_body(&mut self, body: &'a [Stmt]) {
        let is_in_class = self.reached[self.current].is_class_def_stmt();
        for node in body {
            let is_left_out = match node {
                // A docstring or `...`.
                Stmt::Expr(statement) => statement.value.is_literal_expr(),
                // In a class, an annotation without a value declares a field.
                Stmt::AnnAssign(declaration) => declaration.value.is_none() && !is_in_class,
                _ => is_import(node) || node.is_pass_stmt(),
            };
            if !is_left_out {
                self.visit_stmt(node);
            }
        }
        self.tokens.push(TOKEN_END);
    }

    fn visit_expr(&mut self, expression: &'a Expr) {
        if let Some(member) = self.member(expression) {
            self.add_to_length(1);
            return self.write_helper(member, last_name(expression));
        }
        if let Some(full_name) = self.full_name(expression) {
            // Each further part of the name adds a dot and a word.
            self.add_to_length(1 + 2 * full_name.matches('.').count());
            return self.write_text(Tag::Fixed, &full_name);
        }

        match expression {
            Expr::Name(name) => self.write_name(&name.id),
            Expr::Call(call) => self.write_call(call),
            Expr::FString(string) => self.write_f_string(string),
            Expr::StringLiteral(string) => self.write_field_or_text(string.start(), Tag::Text, string.value.to_str()),
            Expr::Attribute(ast::ExprAttribute { value, attr, .. }) => {
                self.enter_node(expression.into());
                self.visit_expr(value);
                self.write_field_or_text(attr.start(), Tag::Fixed, attr);
            }
            _ => source_order::walk_expr(self, expression),
        }
    }

    fn visit_identifier(&mut self, name: &'a ast::Identifier) {
        self.write_name(name);
    }

    fn visit_parameter_with_default(&mut self, parameter: &'a ast::ParameterWithDefault) {
        let is_object = self.locals.object.is_some_and(|object| std::ptr::eq(object, parameter));
        if !is_object {
            source_order::walk_parameter_with_default(self, parameter);
        } else if self.is_in_function_itself() {
            // `self` is left out, but the list of parameters has already counted the comma after it.
            self.length -= 1;
        }
    }

    fn visit_decorator(&mut self, decorator: &'a ast::Decorator) {
        if !matches!(last_name(&decorator.expression), "staticmethod" | "classmethod") {
            source_order::walk_decorator(self, decorator);
        }
    }

    // Annotations and type parameters are left out.
    fn visit_annotation(&mut self, _: &'a Expr) {}

    fn visit_type_params(&mut self, _: &'a ast::TypeParams) {}
}
