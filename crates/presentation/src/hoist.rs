//! Rewrites the program in a sample's answer so that it refers by name to the tables that the sample's prompt shows,
//! instead of repeating them. A *table* is a literal that the prompt's code assigns to a name, such as
//! `PRICES = {'a': 1, 'b': 2}`.

use python::{
    Module,
    editing::{Replacement, edited, removal, rewritten},
    literals::Literal,
    syntax::{Names, Nodes, VariableAssignment, assignment, is_remark, last_name, name_tokens, variable},
    with_module,
};
use ruff_python_ast::{Expr, ExprDictComp, ExprGenerator, ExprListComp, ExprSetComp, Stmt, StmtFunctionDef};
use ruff_source_file::LineRanges;
use ruff_text_size::{Ranged, TextRange};

use super::layout::arranged;

/// The methods that only read a collection.
const READING_METHODS: [&str; 6] = ["count", "get", "index", "items", "keys", "values"];
/// The functions that only read their arguments.
const READING_FUNCTIONS: &str = "cycle dict enumerate join len list max min reversed set sorted sum tuple zip";

/// Moves tables out of the functions of `program`. `given` is the code that the prompt shows, and only the tables that
/// it defines are moved. Each table is then defined at the top level, and the functions use its name. A table that a
/// function may change stays where it is.
pub fn hoisted(program: &str, given: &str) -> String {
    let mut text = program.to_owned();
    for table in tables_in(given) {
        text = rewritten(&text, |module| with_table(module, &table));
    }

    if text == program { text } else { arranged(&text, &Names::new()) }
}

struct GivenTable {
    name: String,
    value: Literal,
    /// The Python statement that defines the table, such as `RATES = {"a": 1}`.
    definition: String,
}

impl GivenTable {
    /// Whether the table itself cannot be changed. Its rows, the collections inside it, may still be mutable.
    fn is_immutable(&self) -> bool {
        matches!(self.value, Literal::Str(_) | Literal::Bytes(_) | Literal::Tuple(_))
    }

    /// Whether the table contains a list, a dict or a set.
    fn has_mutable_rows(&self) -> bool {
        let mut collections = 0;
        self.value.walk(&mut |value| {
            if matches!(value, Literal::List(_) | Literal::Dict(_) | Literal::Set(_)) {
                collections += 1;
            }
        });

        // The walk also counts the table itself, if it is such a collection.
        if self.is_immutable() { collections > 0 } else { collections > 1 }
    }
}

fn tables_in(given: &str) -> Vec<GivenTable> {
    let table_of = |statement: &Stmt| {
        let (name, value) = assignment(statement)?;
        Some(GivenTable {
            name: name.to_owned(),
            value: Literal::of(value)?,
            definition: given[statement.range()].to_owned(),
        })
    };
    let tables = with_module(given, |module| {
        module.statements.iter().filter_map(|statement| table_of(statement.node)).collect()
    });
    tables.unwrap_or_default()
}

/// Replaces each literal that equals the table (a copy) with the table's name, and defines the table before the first
/// function that has such a copy.
fn with_table(module: &Module, table: &GivenTable) -> String {
    if module.binds(&table.name) {
        return module.source.to_owned();
    }

    let mut edits = Vec::new();
    let mut first_user = None;
    for def in module.statements.iter().filter_map(|statement| statement.node.as_function_def_stmt()) {
        let function = HoistingFunction { module, def, body: Nodes::of(&def.body), table };
        for copy in function.copies_of_table() {
            if let Some(replacements) = function.replacements_for(copy) {
                edits.extend(replacements);
                first_user.get_or_insert(def);
            }
        }
    }

    if let Some(def) = first_user
        && !edits.is_empty()
    {
        let before_function = TextRange::empty(module.source.line_start(def.start()));
        edits.push((before_function, format!("{}\n\n\n", table.definition)));
    }
    edited(module.source, edits)
}

/// A function out of which one table is moved.
struct HoistingFunction<'m, 'a> {
    module: &'m Module<'a>,
    def: &'a StmtFunctionDef,
    body: Nodes<'a>,
    table: &'m GivenTable,
}

impl<'a> HoistingFunction<'_, 'a> {
    /// Returns the literals in the function that equal the table. The list is empty if the function may change a row.
    fn copies_of_table(&self) -> Vec<&'a Expr> {
        if self.table.has_mutable_rows() && self.may_change_something() {
            return Vec::new();
        }

        let is_copy = |expression: &&Expr| Literal::of(expression).as_ref() == Some(&self.table.value);
        self.body.expressions.iter().copied().filter(is_copy).collect()
    }

    /// Whether the function may change any value in place. A row of a table can be changed through a lookup or through
    /// another name, so it is not enough to look at the uses of the table.
    fn may_change_something(&self) -> bool {
        let writes_item = |expression: &&Expr| expression.as_subscript_expr().is_some_and(|item| !item.ctx.is_load());
        let has_effect = |statement: &&Stmt| match statement {
            Stmt::Expr(_) => !is_remark(statement),
            other => other.is_aug_assign_stmt(),
        };
        self.body.expressions.iter().any(writes_item) || self.body.statements.iter().any(has_effect)
    }

    /// Returns the edits that make the function use the table in place of `copy`, or `None` if that is not safe.
    fn replacements_for(&self, copy: &Expr) -> Option<Vec<Replacement>> {
        if let Some(assignment) = self.body.assignment_of(copy) {
            return self.replacements_for_variable(copy, assignment);
        }

        let is_safe = self.table.is_immutable() || self.only_reads(&[copy]);
        is_safe.then(|| vec![self.name_in_place_of(copy)])
    }

    /// Handles a copy that the function assigns to a local variable.
    fn replacements_for_variable(&self, copy: &Expr, assignment: VariableAssignment) -> Option<Vec<Replacement>> {
        let local = assignment.variable;
        let uses = self.body.expressions.iter().copied().filter(|expression| variable(expression) == Some(local));
        let (reads, writes): (Vec<&Expr>, Vec<&Expr>) =
            uses.partition(|expression| expression.as_name_expr().is_some_and(|name| name.ctx.is_load()));

        let is_assigned_once = writes.len() == 1 && !self.def.parameters.includes(local);
        // The name may also occur in other roles, for example as a parameter of an inner function.
        let occurrences = name_tokens(self.module, self.def.range()).iter().filter(|token| token.name == local).count();
        let has_other_role = occurrences != reads.len() + writes.len();
        let may_change = !self.table.is_immutable() && !self.only_reads(&reads);
        if !is_assigned_once || has_other_role || may_change {
            return None;
        }

        let mut edits = Vec::new();
        // If the assignment can be removed, the reads use the table directly. Otherwise it becomes `local = TABLE`,
        // unless both names are the same: `TABLE = TABLE` fails inside a function.
        if let Some(lines) = self.removable_lines(assignment.range) {
            edits.push(removal(lines));
            edits.extend(reads.into_iter().map(|read| self.name_in_place_of(read)));
        } else if local != self.table.name {
            edits.push(self.name_in_place_of(copy));
        }
        Some(edits)
    }

    fn name_in_place_of(&self, expression: &Expr) -> Replacement {
        (expression.range(), self.table.name.clone())
    }

    /// Returns the lines of a statement, if they can be deleted. They must hold nothing else, and the statement must be
    /// directly in the function's body and not the only statement there.
    fn removable_lines(&self, statement: TextRange) -> Option<TextRange> {
        let source = self.module.source;
        let lines = source.full_lines_range(statement);

        let has_lines_to_itself = source[lines].trim() == &source[statement];
        let is_directly_in_body = self.def.body.iter().any(|other| other.range() == statement);
        (has_lines_to_itself && is_directly_in_body && self.def.body.len() > 1).then_some(lines)
    }

    /// Whether the function only looks into the values of these expressions, so that one table can serve all calls.
    fn only_reads(&self, expressions: &[&Expr]) -> bool {
        let in_expressions = self.body.expressions.iter().copied().flat_map(operands_that_are_only_read);
        let in_loops = self.body.statements.iter().filter_map(|statement| Some(&*statement.as_for_stmt()?.iter));
        let only_read: Vec<TextRange> = in_expressions.chain(in_loops).map(Ranged::range).collect();

        expressions.iter().all(|expression| only_read.contains(&expression.range()))
    }
}

/// Returns the operands that an expression only looks into, such as the `table` of `table[key]` or of `len(table)`.
fn operands_that_are_only_read(expression: &Expr) -> Vec<&Expr> {
    match expression {
        Expr::Subscript(item) if item.ctx.is_load() => vec![&*item.value],
        Expr::Attribute(method) if READING_METHODS.contains(&method.attr.as_str()) => vec![&*method.value],
        Expr::Compare(comparison) => comparison.comparators().iter().collect(),
        Expr::Call(call) if READING_FUNCTIONS.split(' ').any(|name| name == last_name(expression)) => {
            call.arguments.args.iter().collect()
        }
        Expr::ListComp(ExprListComp { generators, .. })
        | Expr::SetComp(ExprSetComp { generators, .. })
        | Expr::Generator(ExprGenerator { generators, .. }) => {
            generators.iter().map(|generator| &generator.iter).collect()
        }
        Expr::DictComp(ExprDictComp { generators, .. }) => generators.iter().map(|generator| &generator.iter).collect(),
        _ => Vec::new(),
    }
}

#[cfg(test)]
mod tests {
    use super::hoisted;

    const GIVEN: &str = "PRICES = {'a': 1, 'b': 2}\n";

    #[test]
    fn a_table_that_is_only_read_moves_to_the_top() {
        let expected = "PRICES = {'a': 1, 'b': 2}\n\n\ndef f(k):\n    return PRICES[k]\n";
        for body in ["prices = {'a': 1, 'b': 2}\n    return prices[k]", "return {'a': 1, 'b': 2}[k]"] {
            assert_eq!(hoisted(&format!("def f(k):\n    {body}\n"), GIVEN), expected);
        }
    }

    #[test]
    fn a_table_that_may_change_stays() {
        for last in
            ["prices[k] = 3\n    return len(prices)", "return prices.pop(k)", "return prices", "return g(prices)"]
        {
            let program = format!("def f(k):\n    prices = {{'a': 1, 'b': 2}}\n    {last}\n");
            assert_eq!(hoisted(&program, GIVEN), program);
        }
    }
}
