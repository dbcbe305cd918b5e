//! Finds methods that do not need an object, and turns them into functions.

use std::ops::Range;

use foldhash::{HashMap, HashSet};
use ruff_python_ast::{
    self as ast, Stmt,
    token::{TokenKind, Tokens},
};
use ruff_text_size::{Ranged, TextRange, TextSize};

use super::{
    statement::{Statement, contains_statement},
    stdlib,
};

/// With these names, a method can use its class or its object without naming them.
pub(super) const NAMES_THAT_NEED_THE_OBJECT: [&str; 7] =
    ["__class__", "dir", "eval", "exec", "locals", "super", "vars"];

/// A method that may become a function.
struct Method<'a> {
    node: &'a Stmt,
    name: &'a str,
    /// The names in its parameters and annotations. They may refer to members of the class.
    header_names: Vec<&'a str>,
    /// The methods that it calls on its object.
    called: HashSet<&'a str>,
}

/// Finds the methods of a module by its text and its tokens.
pub(super) struct MethodReader<'a> {
    pub source: &'a str,
    pub tokens: &'a Tokens,
}

impl<'a> MethodReader<'a> {
    /// The methods that do not use `self` or `cls`, except to call other such methods. Each has a further parameter and
    /// a `return`. Methods that would behave differently outside of their class are left out.
    pub(super) fn independent_methods(&self, statements: &[Statement<'a>]) -> Vec<Statement<'a>> {
        let (mut methods, mut module_names) = (Vec::new(), None::<HashSet<&str>>);
        for class in statements.iter().filter_map(|statement| statement.node.as_class_def_stmt()) {
            let mut found: Vec<Method> = class.body.iter().filter_map(|node| self.method(node)).collect();
            if found.is_empty() {
                continue;
            }
            let module_names = module_names
                .get_or_insert_with(|| statements.iter().flat_map(|it| it.bound_names(self.source)).collect());
            let members: Vec<Statement> = class.body.iter().map(Statement::new).collect();
            let mut times_bound = HashMap::<&str, usize>::default();
            for name in members.iter().flat_map(|member| member.bound_names(self.source)) {
                *times_bound.entry(name).or_default() += 1;
            }
            found.retain(|Method { name, header_names, .. }| {
                // Otherwise, other functions would call this one instead of their own.
                let is_new_name =
                    !module_names.contains(name) && !stdlib::is_builtin(name) && times_bound.get(name) == Some(&1);
                is_new_name && !header_names.iter().any(|name| times_bound.contains_key(name))
            });
            // Removes the methods that call a dependent one, then those that call these, and so on.
            let mut callers = HashMap::<&str, Vec<&str>>::default();
            for method in &found {
                method.called.iter().for_each(|name| callers.entry(name).or_default().push(method.name));
            }
            let mut kept: HashSet<&str> = found.iter().map(|method| method.name).collect();
            let mut removed: Vec<&str> = callers.keys().copied().filter(|name| !kept.contains(name)).collect();
            while let Some(name) = removed.pop() {
                removed.extend(callers.remove(name).into_iter().flatten().filter(|caller| kept.remove(caller)));
            }
            found.retain(|method| kept.contains(method.name));
            let first = statements.len() + methods.len();
            let indices: HashMap<&str, usize> = found.iter().map(|method| method.name).zip(first..).collect();
            for Method { node, called, .. } in found {
                let mut statement = Statement::new(node);
                statement.called_methods = called.iter().map(|name| indices[name]).collect();
                statement.called_methods.sort_unstable();
                methods.push(statement);
            }
        }
        methods
    }

    /// `None` if the statement is no method, or if its own code shows that it cannot become a function.
    fn method(&self, node: &'a Stmt) -> Option<Method<'a>> {
        let def = node.as_function_def_stmt().filter(|def| !def.is_async && !def.name.starts_with("__"))?;
        let object = object_of(def);
        let has_parameters =
            def.parameters.args.len() > usize::from(object.is_some()) && def.parameters.posonlyargs.is_empty();
        let is_plain =
            def.decorator_list.is_empty() || matches!(only_decorator(def), Some("staticmethod" | "classmethod"));
        if !has_parameters || !is_plain {
            return None;
        }
        let (mut names, mut header_names, mut called) = (Vec::new(), Vec::new(), HashSet::default());
        let tokens = self.tokens.in_range(def.range());
        for (at, token) in tokens.iter().enumerate().filter(|(_, token)| token.kind() == TokenKind::Name) {
            let name = &self.source[token.range()];
            // Python changes names like `__x` inside a class.
            if name.starts_with("__") && !name.ends_with("__") {
                return None;
            }
            if token.start() < object.map_or(def.name.end(), Ranged::end) || tokens[at - 1].kind() == TokenKind::Dot {
                continue;
            }
            if object.is_some_and(|object| object.name() == name) {
                let [dot, method, bracket] = tokens[at + 1..].first_chunk()?;
                let is_call = dot.kind() == TokenKind::Dot && bracket.kind() == TokenKind::Lpar;
                called.insert(is_call.then_some(&self.source[method.range()])?);
            }
            names.push(name);
            header_names.extend((token.start() < def.body.first()?.start()).then_some(name));
        }
        let name = def.name.as_str();
        let is_unusable =
            |other: &&str| *other == name || called.contains(other) || NAMES_THAT_NEED_THE_OBJECT.contains(other);
        let is_usable = !names.iter().any(is_unusable) && contains_statement(node, &Stmt::is_return_stmt);
        is_usable.then_some(Method { node, name, header_names, called })
    }

    /// The source of a method without its object, and indented like a function.
    pub(super) fn method_source(&self, node: &Stmt, def: &ast::StmtFunctionDef) -> String {
        let tokens = self.tokens.in_range(def.range());
        let start = tokens.iter().find(|token| token.kind() == TokenKind::Def).map_or(def.start(), Ranged::start);
        let (start, mut end) = (start.to_usize(), def.end().to_usize());
        let rest_of_line = self.source[end..].lines().next().unwrap_or_default();
        if rest_of_line.trim_start().starts_with('#') {
            end += rest_of_line.trim_end().len();
        }
        let mut removed: Vec<Range<usize>> = Vec::new();
        if let (Some(object), Some(next)) = (object_of(def), def.parameters.args.get(1)) {
            removed.push(object.start().to_usize()..next.start().to_usize());
            // `self.helper(x)` becomes `helper(x)`.
            for [before, name, dot] in tokens.array_windows() {
                let is_object = name.kind() == TokenKind::Name && object.name() == &self.source[name.range()];
                if is_object && before.kind() != TokenKind::Dot && dot.kind() == TokenKind::Dot {
                    removed.push(name.start().to_usize()..dot.end().to_usize());
                }
            }
        }
        removed.extend(self.indentation(node).into_iter().map(|blanks| blanks.to_std_range()));
        removed.sort_by_key(|range| range.start);
        let (mut source, mut position) = (String::new(), start);
        for range in removed {
            source.push_str(self.source.get(position..range.start).unwrap_or_default());
            position = position.max(range.end);
        }
        source + &self.source[position..end] + "\n"
    }

    /// The blanks that the later lines of a statement lose when it moves to the top level.
    pub(super) fn indentation(&self, node: &Stmt) -> Vec<TextRange> {
        let (start, end) = (node.start().to_usize(), node.end().to_usize());
        let indent = start - self.source[..start].rfind(['\n', '\x0c']).map_or(0, |newline| newline + 1);
        // The lines inside a text belong to its value. Those of a docstring are indented like the code.
        let is_text = |kind| matches!(kind, TokenKind::String | TokenKind::FStringMiddle | TokenKind::TStringMiddle);
        let first = node.as_function_def_stmt().and_then(|def| def.body.first());
        let docstring = first.filter(|first| is_docstring(first)).map(Ranged::range);
        let tokens = self.tokens.in_range(node.range());
        let texts = tokens.iter().filter(|token| is_text(token.kind()) && Some(token.range()) != docstring);
        let texts: Vec<Range<usize>> = texts.map(|token| token.range().to_std_range()).collect();
        let mut found = Vec::new();
        for (newline, _) in self.source[start..end].match_indices('\n') {
            let line = start + newline + 1;
            if texts.get(texts.partition_point(|text| text.end < line)).is_none_or(|text| line <= text.start) {
                let blanks =
                    self.source[line..end].bytes().take(indent).take_while(|byte| matches!(byte, b' ' | b'\t'));
                found.push(TextRange::at(TextSize::new(line as u32), TextSize::new(blanks.count() as u32)));
            }
        }
        found.retain(|blanks| !blanks.is_empty());
        found
    }
}

/// The parameter `self` or `cls`. A static method has none.
pub(super) fn object_of(def: &ast::StmtFunctionDef) -> Option<&ast::ParameterWithDefault> {
    def.parameters.args.first().filter(|_| only_decorator(def) != Some("staticmethod"))
}

fn only_decorator(def: &ast::StmtFunctionDef) -> Option<&str> {
    let [decorator] = &def.decorator_list[..] else { return None };
    Some(&decorator.expression.as_name_expr()?.id)
}

fn is_docstring(statement: &Stmt) -> bool {
    statement.as_expr_stmt().is_some_and(|first| first.value.is_string_literal_expr())
}
