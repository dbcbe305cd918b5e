//! Follows the references of a function to methods, constants and attributes.

use std::collections::BTreeSet;

use records::reason::Reason;
use ruff_python_ast::{Arguments, Expr, ExprAttribute, Stmt};
use ruff_text_size::{Ranged, TextRange};

use super::{
    effects,
    independent::{NAMES_THAT_NEED_THE_OBJECT, object_of},
    outline::{FoundFunction, Member, Outline, Problem, has_decorator, is_private},
};
use crate::{
    presentation::syntax::{Nodes, is_remark, last_name, variable},
    scope::StatementFacts,
};

const PROPERTIES: [&str; 2] = ["property", "cached_property"];
/// Decorators without which a method has the same results.
const NEUTRAL_DECORATORS: [&str; 6] = ["staticmethod", "classmethod", "override", "final", "cache", "lru_cache"];
/// The special methods that become functions, with their names. `*` is the name of the class.
pub(super) const SPECIAL_METHODS: [(&str, &str); 7] = [
    ("__call__", "*"),
    ("__contains__", "*_contains"),
    ("__getitem__", "*_item"),
    ("__len__", "*_length"),
    ("__str__", "format_*"),
    ("__int__", "*_to_int"),
    ("__float__", "*_to_float"),
];
/// No sample has room for more.
const MAX_PIECES: usize = 40;
const MAX_ATTRIBUTES: usize = 8;

/// A function, a method or a constant of a class.
pub(super) struct Piece<'a> {
    pub name: &'a str,
    pub node: &'a Stmt,
    /// The value, if it is a constant.
    pub value: Option<&'a Expr>,
    /// The class of the object, and the class that defines the piece.
    pub class: Option<usize>,
    home: Option<usize>,
    /// Its name for `self` or `cls`.
    pub object: Option<&'a str>,
    pub nodes: Nodes<'a>,
    pub references: Vec<Reference<'a>>,
    /// The global names that it reads, without references and annotations.
    pub reads: BTreeSet<&'a str>,
    /// Its parameters and variables, once for each place that binds them.
    pub locals: Vec<String>,
    /// The attributes that it reads, also through other methods.
    pub attributes: Vec<&'a str>,
}

/// A place such as `self.rate` or `Taxi.fare`.
pub(super) struct Reference<'a> {
    pub range: TextRange,
    pub target: Target<'a>,
    is_through_object: bool,
}

/// A number is the index of a piece.
#[derive(Clone, Copy)]
pub(super) enum Target<'a> {
    Attribute(&'a str),
    /// A constant, or a method that is passed on.
    Name(usize),
    Property(usize),
    Call(usize, &'a Arguments),
}

impl Target<'_> {
    pub fn piece(self) -> Option<usize> {
        match self {
            Self::Attribute(_) => None,
            Self::Name(index) | Self::Property(index) | Self::Call(index, _) => Some(index),
        }
    }
}

impl<'a> Piece<'a> {
    fn new(name: &'a str, node: &'a Stmt, value: Option<&'a Expr>, class: Option<usize>, home: Option<usize>) -> Self {
        let is_bound = class.is_some() && !has_decorator(node, &["staticmethod"]);
        let object =
            node.as_function_def_stmt().filter(|_| is_bound).and_then(object_of).map(|object| object.name().as_str());
        let (nodes, references, reads, locals, attributes) = Default::default();
        Self { name, node, value, class, home, object, nodes, references, reads, locals, attributes }
    }
}

pub(super) fn needs_self<T>(message: impl Into<String>) -> Result<T, Problem> {
    Err((Reason::NeedsSelf, message.into()))
}

/// The function, followed by all pieces that it needs.
pub(super) fn needed_by<'a>(
    outline: &Outline<'_, 'a>,
    function: &FoundFunction<'a>,
) -> Result<Vec<Piece<'a>>, Problem> {
    let mut search = Search { outline, pieces: Vec::new(), given_properties: Vec::new() };
    loop {
        search.pieces = vec![Piece::new(function.name, function.node, None, function.class, function.class)];
        let Err((index, (reason, message))) = search.scan_all() else { break };
        match search.property_above(index).filter(|_| reason == Reason::NeedsSelf) {
            Some(name) if search.given_properties.len() < MAX_ATTRIBUTES => search.given_properties.push(name),
            _ if index == 0 => return Err((reason, message)),
            _ => return Err((reason, format!("needs `{}`, which {message}", search.pieces[index].name))),
        }
    }
    search.pass_attributes()?;
    Ok(search.pieces)
}

struct Search<'o, 'a> {
    outline: &'o Outline<'o, 'a>,
    pieces: Vec<Piece<'a>>,
    /// The properties that cannot become functions. Their values are passed like attributes.
    given_properties: Vec<&'a str>,
}

impl<'a> Search<'_, 'a> {
    /// An error has the index of its piece.
    fn scan_all(&mut self) -> Result<(), (usize, Problem)> {
        let mut next = 0;
        while next < self.pieces.len() {
            self.scan(next).map_err(|problem| (next, problem))?;
            if self.pieces.len() > MAX_PIECES {
                return Err((0, (Reason::TooLarge, format!("needs more than {MAX_PIECES} members of its class"))));
            }
            next += 1;
        }
        Ok(())
    }

    /// The nearest property on the way from the function to this piece.
    fn property_above(&self, index: usize) -> Option<&'a str> {
        let reads = |reader: &Piece, index: usize| {
            reader.references.iter().any(|reference| reference.target.piece() == Some(index))
        };
        let way = std::iter::successors(Some(index), |index| {
            self.pieces[..*index].iter().position(|reader| reads(reader, *index))
        });
        let mut pieces = way.filter(|index| *index > 0).map(|index| &self.pieces[index]);
        pieces.find(|piece| has_decorator(piece.node, &PROPERTIES)).map(|piece| piece.name)
    }

    fn scan(&mut self, index: usize) -> Result<(), Problem> {
        let Piece { name, node, value, class, home, object, .. } = self.pieces[index];
        let nodes = match (node, value) {
            (_, Some(value)) => Nodes::of_expression(value),
            _ => Nodes::of([node]),
        };
        if let Some(class) = class {
            self.check_method(&self.pieces[index], class, &nodes)?;
        }
        let facts = StatementFacts::of(node);
        let locals: Vec<String> = facts.local_names.iter().map(ToString::to_string).collect();
        let is_local = |name: &str| locals.iter().any(|local| local == name);
        if locals.iter().filter(|local| Some(local.as_str()) == object).count() > 1 {
            return needs_self("gives the name of its object another meaning");
        }
        let def = node.as_function_def_stmt();
        let body_start = def.and_then(|def| def.body.first()).map_or(node.end(), Ranged::start);
        let decorators_end = def.filter(|_| class.is_some()).map_or(node.start(), |def| def.name.start());
        let (mut references, mut reads) = (Vec::<Reference>::new(), BTreeSet::new());
        for (at, expression) in nodes.expressions.iter().copied().enumerate() {
            let range = expression.range();
            if range.start() < decorators_end || references.last().is_some_and(|last| last.range.contains_range(range))
            {
                continue;
            }
            match expression {
                Expr::Attribute(attribute) => {
                    let call = at.checked_sub(1).and_then(|before| nodes.expressions[before].as_call_expr());
                    let arguments = call.filter(|call| call.func.range() == range).map(|call| &call.arguments);
                    let may_be_class = variable(&attribute.value).is_some_and(|owner| !is_local(owner));
                    references.extend(self.reference(index, attribute, arguments, may_be_class)?);
                }
                Expr::Name(read) if Some(read.id.as_str()) == object => return needs_self("needs its whole object"),
                Expr::Name(read) => {
                    let read = read.id.as_str();
                    // Defaults and constants see the names of their class.
                    let scope = home
                        .filter(|home| range.start() < body_start && self.outline.own_member(*home, read).is_some());
                    if let Some(home) = scope {
                        let target =
                            self.earlier_constant(home, read, node).filter(|_| def.is_some() || !is_local(read));
                        let Some(target) = target else { return needs_self(format!("needs `{read}` of its class")) };
                        references.push(Reference { range, target, is_through_object: false });
                    } else if class.is_some() && NAMES_THAT_NEED_THE_OBJECT.contains(&read) && !is_local(read) {
                        return needs_self(format!("uses `{read}`"));
                    } else if facts.free_names.contains_key(read)
                        || facts.builtins.contains(read)
                        || read == name && class.is_some() && !is_local(read)
                    {
                        reads.insert(read);
                    }
                }
                _ => {}
            }
        }
        if spelt_ranges(&nodes)
            .iter()
            .any(|spelt| references.iter().any(|reference| spelt.contains_range(reference.range)))
        {
            return needs_self("names a member in a pattern, or prints its name");
        }
        self.pieces[index] = Piece { nodes, references, reads, locals, attributes: Vec::new(), ..self.pieces[index] };
        Ok(())
    }

    fn check_method(&self, piece: &Piece<'a>, class: usize, nodes: &Nodes<'a>) -> Result<(), Problem> {
        let Stmt::FunctionDef(def) = piece.node else { return Ok(()) };
        let objects = Vec::from_iter(piece.object.into_iter().chain([self.outline.classes[class].def.name.as_str()]));
        if let Some(part) = effects::changed_part(nodes, &objects) {
            let text = self.outline.module.source[part.range()].split(['[', '(', '\n']).next().unwrap_or_default();
            return Err((Reason::ChangesSelf, format!("changes `{text}`")));
        }
        let mut decorators = def.decorator_list.iter().map(|decorator| last_name(&decorator.expression));
        if let Some(name) = decorators.find(|name| !PROPERTIES.contains(name) && !NEUTRAL_DECORATORS.contains(name)) {
            return needs_self(format!("has the decorator `{name}`"));
        }
        let is_special = piece.name.starts_with("__") && !is_private(piece.name);
        if is_special && SPECIAL_METHODS.iter().all(|(name, _)| *name != piece.name) {
            return needs_self("is a special method that has no meaning without its class");
        }
        if def
            .body
            .iter()
            .all(|statement| is_remark(statement) || statement.is_pass_stmt() || is_not_implemented(statement))
        {
            return needs_self("is left to a subclass");
        }
        let lacks_object = piece.object.is_none() && !has_decorator(piece.node, &["staticmethod"]);
        if def.is_async || lacks_object || !def.parameters.posonlyargs.is_empty() {
            return needs_self("cannot be called like a plain function");
        }
        if nodes.statements.iter().any(|statement| statement.is_class_def_stmt() || statement.is_global_stmt()) {
            return needs_self("defines a class or a global variable");
        }
        Ok(())
    }

    fn index_of(&mut self, piece: Piece<'a>) -> usize {
        let is_same = |known: &Piece| {
            std::ptr::eq(known.node, piece.node)
                && known.name == piece.name
                && (known.class == piece.class || piece.value.is_some())
        };
        self.pieces.iter().position(is_same).unwrap_or_else(|| {
            self.pieces.push(piece);
            self.pieces.len() - 1
        })
    }

    fn earlier_constant(&mut self, class: usize, name: &'a str, reader: &Stmt) -> Option<Target<'a>> {
        let Member::Constant(node, value, home) = self.outline.member(class, name) else { return None };
        let piece = Piece::new(name, node, Some(value), Some(home), Some(home));
        (node.start() < reader.start()).then(|| Target::Name(self.index_of(piece)))
    }

    /// `None` if the attribute is that of some other value, and stays as it is.
    fn reference(
        &mut self,
        index: usize,
        attribute: &'a ExprAttribute,
        arguments: Option<&'a Arguments>,
        may_be_class: bool,
    ) -> Result<Option<Reference<'a>>, Problem> {
        let Piece { node: reader, class: own_class, home: own_home, object, .. } = self.pieces[index];
        let name = attribute.attr.as_str();
        let is_object = |value: &Expr| object.is_some() && variable(value) == object;
        let is_through_object = is_object(&attribute.value);
        let class = match &*attribute.value {
            _ if is_through_object => own_class,
            Expr::Attribute(inner) if inner.attr.as_str() == "__class__" && is_object(&inner.value) => own_class,
            Expr::Call(call) if variable(&call.func) == Some("type") && call.arguments.args.iter().all(is_object) => {
                own_class
            }
            owner => variable(owner).filter(|_| may_be_class).and_then(|name| self.outline.class_named(name)),
        };
        if is_private(name) && class != own_home {
            return needs_self(format!("reads `{name}`, which only its class can name"));
        }
        let Some(class) = class else { return Ok(None) };
        let has_instance = is_through_object && !has_decorator(reader, &["classmethod"]);
        let mut range = attribute.range();
        let target = match self.outline.member(class, name) {
            _ if has_instance && arguments.is_none() && self.given_properties.contains(&name) => {
                Target::Attribute(name)
            }
            Member::Constant(node, value, home) if Some(class) == own_class || self.outline.is_plain(class) => {
                Target::Name(self.index_of(Piece::new(name, node, Some(value), Some(home), Some(home))))
            }
            Member::Attribute if is_through_object && arguments.is_none() && !name.ends_with("__") => {
                Target::Attribute(name)
            }
            Member::Method(node, home) if has_instance || has_decorator(node, &["staticmethod", "classmethod"]) => {
                let piece = Piece::new(name, node, None, Some(class), Some(home));
                let is_property = has_decorator(node, &PROPERTIES);
                match (self.returned_attribute(&piece).filter(|_| has_instance), arguments) {
                    (Some(returned), None) if is_property => Target::Attribute(returned),
                    (Some(returned), Some(arguments))
                        if !is_property && arguments.is_empty() && arguments.start() == range.end() =>
                    {
                        range = range.cover(arguments.range());
                        Target::Attribute(returned)
                    }
                    _ if is_property => Target::Property(self.index_of(piece)),
                    (_, Some(arguments)) => Target::Call(self.index_of(piece), arguments),
                    (_, None) => Target::Name(self.index_of(piece)),
                }
            }
            _ if is_through_object => {
                return needs_self(format!(
                    "needs `{name}`, which is no plain value or method of its class, or of a single base in this file"
                ));
            }
            _ => return Ok(None),
        };
        Ok(Some(Reference { range, target, is_through_object }))
    }

    /// The attribute, if the method does nothing but return it.
    fn returned_attribute(&self, method: &Piece<'a>) -> Option<&'a str> {
        let def = method.node.as_function_def_stmt().filter(|def| def.parameters.len() == 1 && !def.is_async)?;
        let returned = def.body.iter().find(|statement| !is_remark(statement))?.as_return_stmt()?;
        let attribute = returned.value.as_ref()?.as_attribute_expr()?;
        let name = attribute.attr.as_str();
        let is_plain = variable(&attribute.value)? == method.object?
            && def.decorator_list.iter().all(|decorator| PROPERTIES.contains(&last_name(&decorator.expression)))
            && (method.class == method.home || !is_private(name))
            && matches!(self.outline.member(method.class?, name), Member::Attribute);
        is_plain.then_some(name)
    }

    /// Gives each method its attributes and those of the methods that it calls, in the order of their declarations.
    fn pass_attributes(&mut self) -> Result<(), Problem> {
        for index in 0..self.pieces.len() {
            let (mut attributes, mut reached, mut next) = (Vec::new(), vec![index], 0);
            while let Some(piece) = reached.get(next).map(|at| &self.pieces[*at]) {
                for reference in &piece.references {
                    match reference.target {
                        Target::Attribute(name) if !attributes.contains(&name) => attributes.push(name),
                        other => reached.extend(other.piece().filter(|piece| !reached.contains(piece))),
                    }
                    if attributes.len() > MAX_ATTRIBUTES {
                        return needs_self(format!("reads more than {MAX_ATTRIBUTES} attributes"));
                    }
                }
                next += 1;
            }
            let class = self.pieces[index].class;
            attributes.sort_by_cached_key(|name| Some(self.outline.declaration(class?, name)?.node.start()));
            self.pieces[index].attributes = attributes;
        }
        for reference in self.pieces.iter().flat_map(|piece| &piece.references) {
            let Some(needed) = reference.target.piece().map(|index| &self.pieces[index]) else { continue };
            let can_pass = reference.is_through_object && !matches!(reference.target, Target::Name(_));
            if !can_pass && !needed.attributes.is_empty() {
                return needs_self(format!("needs `{}` together with its object", needed.name));
            }
        }
        Ok(())
    }
}

fn is_not_implemented(statement: &Stmt) -> bool {
    let raised = statement.as_raise_stmt().and_then(|raise| raise.exc.as_deref());
    raised.is_some_and(|error| last_name(error).starts_with("NotImplemented"))
}

/// The places where another spelling of a value has another effect: `case self.A` and `f"{self.a=}"`.
fn spelt_ranges(nodes: &Nodes) -> Vec<TextRange> {
    let cases =
        nodes.statements.iter().filter_map(|statement| statement.as_match_stmt()).flat_map(|choice| &choice.cases);
    let texts = nodes.expressions.iter().filter_map(|expression| expression.as_f_string_expr());
    let fields = texts.flat_map(|text| text.value.elements()).filter_map(|element| element.as_interpolation());
    let named = fields.filter(|field| field.debug_text.is_some()).map(Ranged::range);
    cases.map(|case| case.pattern.range()).chain(named).collect()
}
