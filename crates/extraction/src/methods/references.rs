//! Scans one [`Piece`] for its references, which are the places that refer to a member of a class, such as `self.rate`
//! or `Taxi.fare`. Each method or constant that is found this way becomes a piece too.

use std::collections::BTreeSet;

use python::{
    scope::StatementFacts,
    syntax::{Nodes, is_remark, last_name, variable},
};
use ruff_python_ast::{Arguments, Expr, ExprAttribute, ExprName, Stmt};
use ruff_text_size::{Ranged, TextRange};

use super::{
    independent::NAMES_THAT_NEED_THE_OBJECT,
    members::Member,
    method_checks::check_method,
    outline::{Outline, Problem, has_decorator, is_private},
    pieces::{MemberReference, PROPERTIES, Piece, ReferenceTarget, needs_self},
};

/// Fills in the piece at `index`, and appends the new pieces that it needs. The `given_properties` are properties whose
/// values the function's caller will pass in, so they are treated like attributes.
pub(super) fn scan<'a>(
    outline: &Outline<'_, 'a>,
    pieces: &mut Vec<Piece<'a>>,
    index: usize,
    given_properties: &[&'a str],
) -> Result<(), Problem> {
    let Piece { node, value, class, object, .. } = pieces[index];
    let nodes = value.map_or_else(|| Nodes::of([node]), Nodes::of_expression);
    if let Some(class) = class {
        check_method(outline, &pieces[index], class, &nodes)?;
    }

    let facts = StatementFacts::of(node);
    let locals: Vec<String> = facts.local_names.iter().map(ToString::to_string).collect();
    let times_object_is_bound = locals.iter().filter(|local| Some(local.as_str()) == object).count();
    // The parameter `self` itself is one binding.
    if times_object_is_bound > 1 {
        return needs_self("gives the name of its object another meaning");
    }

    let mut scanner = ReferenceScanner {
        outline,
        pieces,
        index,
        given_properties,
        facts,
        references: Vec::new(),
        reads: BTreeSet::new(),
    };
    scanner.scan_expressions(&nodes.expressions)?;
    let ReferenceScanner { references, reads, .. } = scanner;

    let has_reference = |range: TextRange| references.iter().any(|reference| range.contains_range(reference.range));
    if ranges_where_spelling_matters(&nodes).into_iter().any(has_reference) {
        return needs_self("names a member in a pattern, or prints its name");
    }

    pieces[index] = Piece { nodes, references, reads, locals, attributes: Vec::new(), ..pieces[index] };
    Ok(())
}

/// The state of the scan of one piece.
struct ReferenceScanner<'s, 'a> {
    outline: &'s Outline<'s, 'a>,
    pieces: &'s mut Vec<Piece<'a>>,
    /// The index of the scanned piece.
    index: usize,
    given_properties: &'s [&'a str],
    /// The facts about the statement of the scanned piece.
    facts: StatementFacts<'a>,
    /// The references that were found so far.
    references: Vec<MemberReference<'a>>,
    /// The global names that were found so far.
    reads: BTreeSet<&'a str>,
}

impl<'a> ReferenceScanner<'_, 'a> {
    fn scanned(&self) -> &Piece<'a> {
        &self.pieces[self.index]
    }

    fn is_local(&self, name: &str) -> bool {
        self.facts.local_names.iter().any(|local| local == name)
    }

    /// Whether the expression is the piece's `self` or `cls`.
    fn is_object(&self, expression: &Expr) -> bool {
        self.scanned().object.is_some_and(|object| variable(expression) == Some(object))
    }

    /// Collects the references and the global names in the expressions of the piece.
    /// In `expressions`, each expression comes before those inside it.
    fn scan_expressions(&mut self, expressions: &[&'a Expr]) -> Result<(), Problem> {
        // The decorators of a method are not copied, so their names are not needed.
        let copied_from = match self.scanned().node {
            Stmt::FunctionDef(def) if self.scanned().class.is_some() => def.name.start(),
            node => node.start(),
        };

        for (position, expression) in expressions.iter().copied().enumerate() {
            let range = expression.range();
            let is_in_last_reference = self.references.last().is_some_and(|last| last.range.contains_range(range));
            if range.start() < copied_from || is_in_last_reference {
                continue;
            }

            match expression {
                Expr::Attribute(attribute) => {
                    self.scan_attribute(attribute, arguments_of_call(expressions, position))?
                }
                Expr::Name(_) if self.is_object(expression) => return needs_self("needs its whole object"),
                Expr::Name(name) => self.scan_name(name)?,
                _ => {}
            }
        }
        Ok(())
    }

    /// Scans a bare name, which may be a constant of the class, a global name or a local variable.
    fn scan_name(&mut self, expression: &'a ExprName) -> Result<(), Problem> {
        let name = expression.id.as_str();
        let Piece { name: piece_name, node, class, home, .. } = *self.scanned();

        // The defaults of a method and the values of constants are evaluated in the class, and see its members.
        let first_in_body = node.as_function_def_stmt().and_then(|def| def.body.first());
        let is_outside_body = expression.start() < first_in_body.map_or(node.end(), Ranged::start);
        if let Some(home) = home
            && is_outside_body
            && self.outline.own_member(home, name).is_some()
        {
            let Some(target) = self.earlier_constant(home, name) else {
                return needs_self(format!("needs `{name}` of its class"));
            };
            self.references.push(MemberReference { range: expression.range(), target, is_through_object: false });
            return Ok(());
        }

        if class.is_some() && NAMES_THAT_NEED_THE_OBJECT.contains(&name) && !self.is_local(name) {
            return needs_self(format!("uses `{name}`"));
        }

        // The facts do not list a function's own name as global. But in a method `f`, a bare `f` is not the method: it
        // means a global `f`.
        let is_global = self.facts.free_names.contains_key(name) || self.facts.builtins.contains(name);
        let is_global_namesake = name == piece_name && class.is_some() && !self.is_local(name);
        if is_global || is_global_namesake {
            self.reads.insert(name);
        }
        Ok(())
    }

    /// Returns the constant that a bare name means, if `class` defines it before the scanned piece.
    fn earlier_constant(&mut self, class: usize, name: &'a str) -> Option<ReferenceTarget<'a>> {
        let reader = self.scanned().node;
        let Member::Constant { node, value, home } = self.outline.member(class, name) else { return None };

        // Inside a constant, a comprehension or a lambda may bind the same name.
        let may_be_hidden = !reader.is_function_def_stmt() && self.is_local(name);
        if may_be_hidden || node.start() >= reader.start() {
            return None;
        }
        Some(ReferenceTarget::Name(self.find_or_add(Piece::constant(name, node, value, home))))
    }

    /// Scans `owner.name`, which is called if there are `arguments`. If it is no member of a class of the module, it is
    /// no reference and stays as it is.
    fn scan_attribute(
        &mut self,
        attribute: &'a ExprAttribute,
        arguments: Option<&'a Arguments>,
    ) -> Result<(), Problem> {
        let name = attribute.attr.as_str();
        let class = self.class_of_owner(&attribute.value);
        if is_private(name) && class != self.scanned().home {
            return needs_self(format!("reads `{name}`, which only its class can name"));
        }
        let Some(class) = class else { return Ok(()) };

        let is_through_object = self.is_object(&attribute.value);
        let has_instance = is_through_object && !has_decorator(self.scanned().node, &["classmethod"]);
        let access = MemberAccess { class, name, range: attribute.range(), arguments, is_through_object, has_instance };

        if let Some(reference) = self.resolve(&access) {
            self.references.push(reference);
        } else if is_through_object {
            return needs_self(format!(
                "needs `{name}`, which is no plain value or method of its class, or of a single base in this file"
            ));
        }
        Ok(())
    }

    /// Returns the class whose members `owner.name` reads. The owner can be `self`, `self.__class__`, `type(self)`, or
    /// the name of a class.
    fn class_of_owner(&self, owner: &Expr) -> Option<usize> {
        let is_own_class = match owner {
            Expr::Attribute(inner) => inner.attr.as_str() == "__class__" && self.is_object(&inner.value),
            Expr::Call(call) => {
                variable(&call.func) == Some("type")
                    && call.arguments.args.iter().all(|argument| self.is_object(argument))
            }
            _ => self.is_object(owner),
        };
        if is_own_class {
            return self.scanned().class;
        }

        let name = variable(owner).filter(|name| !self.is_local(name))?;
        self.outline.class_named(name)
    }

    /// Decides what replaces the access. Returns `None` if the member cannot be taken out of its class.
    fn resolve(&mut self, access: &MemberAccess<'a>) -> Option<MemberReference<'a>> {
        let MemberAccess { class, name, .. } = *access;
        let is_called = access.arguments.is_some();
        if access.has_instance && !is_called && self.given_properties.contains(&name) {
            return Some(access.reference_to(ReferenceTarget::Attribute(name)));
        }

        match self.outline.member(class, name) {
            // The constant of another class is taken only if all ancestors of that class are known.
            Member::Constant { node, value, home }
                if Some(class) == self.scanned().class || self.outline.has_only_known_bases(class) =>
            {
                let index = self.find_or_add(Piece::constant(name, node, value, home));
                Some(access.reference_to(ReferenceTarget::Name(index)))
            }
            // An attribute that is called, or a special one such as `__dict__`, cannot become a parameter.
            Member::Attribute if access.is_through_object && !is_called && !name.ends_with("__") => {
                Some(access.reference_to(ReferenceTarget::Attribute(name)))
            }
            Member::Method { node, home }
                if access.has_instance || has_decorator(node, &["staticmethod", "classmethod"]) =>
            {
                Some(self.resolve_method(access, Piece::method(name, node, class, home)))
            }
            _ => None,
        }
    }

    fn resolve_method(&mut self, access: &MemberAccess<'a>, method: Piece<'a>) -> MemberReference<'a> {
        let is_property = has_decorator(method.node, &PROPERTIES);

        // A getter needs no piece. `self.size` or `self.get_size()` is replaced by the attribute that it returns.
        if access.has_instance
            && let Some(attribute) = self.returned_attribute(&method)
        {
            let reference = access.reference_to(ReferenceTarget::Attribute(attribute));
            match access.arguments {
                None if is_property => return reference,
                // The `()` is replaced too, so it must follow the name directly.
                Some(arguments) if !is_property && arguments.is_empty() && arguments.start() == access.range.end() => {
                    return MemberReference { range: access.range.cover(arguments.range()), ..reference };
                }
                _ => {}
            }
        }

        let index = self.find_or_add(method);
        let target = if is_property {
            ReferenceTarget::Property(index)
        } else if let Some(arguments) = access.arguments {
            ReferenceTarget::Call(index, arguments)
        } else {
            ReferenceTarget::Name(index)
        };
        access.reference_to(target)
    }

    /// Returns the name of an attribute, if the method does nothing but return that attribute.
    fn returned_attribute(&self, method: &Piece<'a>) -> Option<&'a str> {
        let def = method.node.as_function_def_stmt().filter(|def| def.parameters.len() == 1 && !def.is_async)?;
        let returned = def.body.iter().find(|statement| !is_remark(statement))?.as_return_stmt()?;
        let attribute = returned.value.as_ref()?.as_attribute_expr()?;
        let name = attribute.attr.as_str();

        let is_of_object = variable(&attribute.value)? == method.object?;
        let has_other_decorator =
            def.decorator_list.iter().any(|decorator| !PROPERTIES.contains(&last_name(&decorator.expression)));
        let is_private_to_ancestor = is_private(name) && method.class != method.home;
        if !is_of_object || has_other_decorator || is_private_to_ancestor {
            return None;
        }
        self.outline.is_attribute(method.class?, name).then_some(name)
    }

    /// Returns the index of a piece, and appends the piece if it is new.
    fn find_or_add(&mut self, piece: Piece<'a>) -> usize {
        // An inherited method is another piece for each class, because `self.name` in it may mean something else.
        let is_constant = piece.value.is_some();
        let is_same = |known: &Piece| {
            let is_same_member = std::ptr::eq(known.node, piece.node) && known.name == piece.name;
            is_same_member && (is_constant || known.class == piece.class)
        };
        if let Some(index) = self.pieces.iter().position(is_same) {
            return index;
        }

        self.pieces.push(piece);
        self.pieces.len() - 1
    }
}

/// An expression `owner.name` whose owner is a class of the module, or an object of one.
struct MemberAccess<'a> {
    class: usize,
    name: &'a str,
    range: TextRange,
    /// The arguments, if the member is called.
    arguments: Option<&'a Arguments>,
    /// Whether the owner is `self` or `cls`.
    is_through_object: bool,
    /// Whether the owner is `self`, and not `cls`.
    has_instance: bool,
}

impl<'a> MemberAccess<'a> {
    fn reference_to(&self, target: ReferenceTarget<'a>) -> MemberReference<'a> {
        MemberReference { range: self.range, target, is_through_object: self.is_through_object }
    }
}

/// Returns the arguments with which the expression at `position` is called. Such a call comes directly before it in the
/// list.
fn arguments_of_call<'a>(expressions: &[&'a Expr], position: usize) -> Option<&'a Arguments> {
    let call = expressions[position.checked_sub(1)?].as_call_expr()?;
    (call.func.range() == expressions[position].range()).then_some(&call.arguments)
}

/// Returns the places where a reference cannot be replaced by a plain name. In `case self.A`, a plain name would
/// capture the value instead of comparing it, and `f"{self.a=}"` prints its own source.
fn ranges_where_spelling_matters(nodes: &Nodes) -> Vec<TextRange> {
    let matches = nodes.statements.iter().filter_map(|statement| statement.as_match_stmt());
    let patterns = matches.flat_map(|statement| &statement.cases).map(|case| case.pattern.range());

    let f_strings = nodes.expressions.iter().filter_map(|expression| expression.as_f_string_expr());
    let fields = f_strings.flat_map(|string| string.value.elements()).filter_map(|element| element.as_interpolation());
    let fields_with_source = fields.filter(|field| field.debug_text.is_some()).map(Ranged::range);

    patterns.chain(fields_with_source).collect()
}
