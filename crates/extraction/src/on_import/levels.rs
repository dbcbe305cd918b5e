//! Reads from the definition of a value how many levels of containers it has.

use python::syntax::{Nodes, last_name, variable};
use ruff_python_ast::{self as ast, Expr};

use super::{
    library::{self, Effect},
    mutability::{Mutability, UNKNOWN},
    scope::GlobalScope,
};

impl GlobalScope<'_> {
    /// Returns the mutability of an expression at the top level of the module.
    pub fn mutability_of(&self, value: &Expr) -> Mutability {
        let makes_definition =
            |call: &ast::ExprCall| self.path_of(&call.func).is_some_and(|path| library::makes_definition(&path));
        match value {
            Expr::Lambda(_) => Mutability::Function,
            Expr::Call(call) if makes_definition(call) => Mutability::Function,
            Expr::Name(name) if let Some(known) = self.mutability.get(name.id.as_str()) => *known,
            _ => Mutability::Data(LevelCounter { globals: self, loop_variables: Vec::new() }.levels(value)),
        }
    }
}

struct LevelCounter<'g, 'e> {
    globals: &'g GlobalScope<'g>,
    /// The variables of the comprehensions around the current expression, with their levels.
    loop_variables: Vec<(&'e str, u8)>,
}

impl<'e> LevelCounter<'_, 'e> {
    fn levels(&mut self, value: &'e Expr) -> u8 {
        match value {
            _ if value.is_literal_expr() => 0,
            Expr::FString(_) | Expr::Compare(_) | Expr::Lambda(_) => 0,
            Expr::Name(name) => self.levels_of_name(value, &name.id),
            Expr::Attribute(attribute) if self.globals.path_of(value).is_none() => {
                self.levels_of_item(&attribute.value)
            }
            Expr::Attribute(_) => self.levels_of_imported(value),
            Expr::Subscript(item) if item.slice.is_slice_expr() => self.levels(&item.value),
            Expr::Subscript(item) => self.levels_of_item(&item.value),
            Expr::Starred(starred) => self.levels_of_item(&starred.value),
            Expr::UnaryOp(operation) => self.levels(&operation.operand),
            Expr::BinOp(operation) => self.most([&*operation.left, &*operation.right]),
            Expr::BoolOp(operation) => self.most(&operation.values),
            Expr::If(choice) => self.most([&*choice.body, &*choice.orelse]),
            Expr::Tuple(tuple) => match self.most(tuple) {
                0 => 0,
                levels => around(levels),
            },
            Expr::List(list) => around(self.most(list)),
            Expr::Set(set) => around(self.most(set)),
            Expr::Dict(dict) => around(self.most(dict.iter_values())),
            Expr::ListComp(list) => self.levels_of_comprehension(&list.generators, &list.elt),
            Expr::SetComp(set) => self.levels_of_comprehension(&set.generators, &set.elt),
            Expr::DictComp(dict) => self.levels_of_comprehension(&dict.generators, &dict.value),
            Expr::Call(call) => self.levels_of_call(call),
            _ => UNKNOWN,
        }
    }

    fn most(&mut self, values: impl IntoIterator<Item = &'e Expr>) -> u8 {
        values.into_iter().map(|value| self.levels(value)).max().unwrap_or(0)
    }

    fn levels_of_item(&mut self, container: &'e Expr) -> u8 {
        inside(self.levels(container))
    }

    fn most_of_iterables(&mut self, iterables: &'e [Expr]) -> u8 {
        iterables.iter().map(|iterable| self.levels_of_iterable(iterable)).max().unwrap_or(0)
    }

    /// An iterator that is used up at once counts as the list of its items.
    fn levels_of_iterable(&mut self, iterable: &'e Expr) -> u8 {
        match iterable {
            Expr::Generator(generator) => self.levels_of_comprehension(&generator.generators, &generator.elt),
            Expr::Call(call) if matches!(last_name(iterable), "enumerate" | "reversed" | "zip") => {
                pairs_of(self.most_of_iterables(&call.arguments.args))
            }
            _ => self.levels(iterable),
        }
    }

    fn levels_of_name(&self, whole: &Expr, name: &str) -> u8 {
        if let Some((_, levels)) = self.loop_variables.iter().rfind(|(variable, _)| *variable == name) {
            return *levels;
        }
        match self.globals.mutability.get(name) {
            Some(Mutability::Data(levels)) => *levels,
            // A function or a class is watched under its own name.
            Some(_) => 0,
            None => self.levels_of_imported(whole),
        }
    }

    fn levels_of_imported(&self, value: &Expr) -> u8 {
        if self.globals.path_of(value).is_some_and(|path| library::is_standard_constant(&path)) { 0 } else { UNKNOWN }
    }

    fn levels_of_comprehension(&mut self, generators: &'e [ast::Comprehension], element: &'e Expr) -> u8 {
        let outer_count = self.loop_variables.len();
        for generator in generators {
            let levels = inside(self.levels_of_iterable(&generator.iter));
            let names = Nodes::of_expression(&generator.target).expressions.into_iter().filter_map(variable);
            self.loop_variables.extend(names.map(|name| (name, levels)));
        }

        let levels = around(self.levels(element));
        self.loop_variables.truncate(outer_count);
        levels
    }

    fn levels_of_call(&mut self, call: &'e ast::ExprCall) -> u8 {
        let (effect, subject_levels) = match (self.globals.path_of(&call.func), &*call.func) {
            (Some(path), _) if library::has_constant_result(&path) => return 0,
            (Some(path), _) if path == "builtins.str.maketrans" => return 1,
            (Some(path), _) if library::has_lazy_result(&path) => return UNKNOWN,
            (Some(path), _) => (library::effect_of_function(&path).filter(|effect| *effect != Effect::Reads), 0),
            (None, Expr::Attribute(method)) => (library::effect_of_method(&method.attr), self.levels(&method.value)),
            _ => return UNKNOWN,
        };

        let of_arguments = self.most_of_iterables(&call.arguments.args).max(subject_levels);
        let of_keywords = around(self.most(call.arguments.keywords.iter().map(|keyword| &keyword.value)));
        match effect {
            // A method of a text returns a text, or a list of texts.
            Some(Effect::Reads) if subject_levels == 0 => {
                u8::from(matches!(last_name(&call.func), "findall" | "maketrans" | "rsplit" | "split" | "splitlines"))
            }
            Some(Effect::Copies | Effect::Mixes | Effect::Selects) => of_arguments.max(of_keywords),
            Some(Effect::Pairs) => pairs_of(of_arguments),
            _ => UNKNOWN,
        }
    }
}

/// Returns the levels of a container whose items have so many.
fn around(levels: u8) -> u8 {
    UNKNOWN.min(levels + 1)
}

/// Returns the levels of the items of a container that has so many.
fn inside(levels: u8) -> u8 {
    if levels == UNKNOWN { UNKNOWN } else { levels.saturating_sub(1) }
}

/// Returns the levels of a list of tuples, which are made of the items of containers with so many levels.
fn pairs_of(levels: u8) -> u8 {
    if levels <= 1 { 1 } else { around(levels) }
}
