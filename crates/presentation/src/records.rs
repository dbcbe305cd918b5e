//! Separates the records from the code that builds a program's inputs. A record is a named tuple, an enum, or a class
//! that has only fields. The caller moves them into the program, so that its inputs can use them and its prompt gives
//! them.

use python::{
    AllowedImports, Module,
    editing::{edited, removal},
    syntax::{assignment, is_remark, last_name, mentioned, reads},
    with_module,
};
use ruff_python_ast::{Expr, Stmt};
use ruff_text_size::{Ranged, TextRange};

use super::{
    layout::without_unused_imports,
    readable::{allowed_imports_in, with_imports},
};

/// Takes from `source` the records that `calls` need and that `program` lacks. Returns their definitions with their
/// imports, and `source` without them. Returns `None` if there are no such records.
pub fn split_records(source: &str, calls: &str, program: &str) -> Option<(String, String)> {
    let ranges = with_module(source, |module| needed_records(module, calls, program)).ok()?;
    if ranges.is_empty() {
        return None;
    }

    let definitions: String = ranges.iter().map(|range| format!("{}\n", &source[*range])).collect();
    let imports = allowed_imports_in(source, &AllowedImports::default());
    let records = without_unused_imports(&with_imports(&definitions, &imports), &[]);

    let rest = edited(source, ranges.into_iter().map(removal).collect());
    Some((records, rest))
}

/// Returns the ranges of the records that `calls` need and that `program` lacks, in the order of the source.
fn needed_records(module: &Module, calls: &str, program: &str) -> Vec<TextRange> {
    let is_in_program = |name: &str| with_module(program, |program| program.binds(name)).unwrap_or(true);
    let mut needed_names = mentioned(calls);
    let mut ranges = Vec::new();

    // The search goes backwards, because a record may need earlier ones.
    for statement in module.statements.iter().rev() {
        let Some(name) = record_name(statement.node) else { continue };
        if needed_names.contains(name) && !is_in_program(name) {
            needed_names.extend(reads(statement));
            ranges.push(statement.node.range());
        }
    }
    ranges.reverse();
    ranges
}

/// Returns the name of the record that a statement defines, if it defines one.
fn record_name(statement: &Stmt) -> Option<&str> {
    if let Some((name, value)) = assignment(statement) {
        let is_named_tuple = value.is_call_expr() && last_name(value) == "namedtuple";
        return is_named_tuple.then_some(name);
    }

    let class = statement.as_class_def_stmt()?;
    let is_usual_base = |base: &Expr| matches!(last_name(base), "NamedTuple" | "Enum" | "IntEnum" | "StrEnum" | "str");
    let is_record = class.body.iter().all(is_member_of_record) && class.bases().iter().all(is_usual_base);
    is_record.then_some(class.name.as_str())
}

/// Whether a statement in a class is a field, or a constructor that only sets fields.
fn is_member_of_record(member: &Stmt) -> bool {
    let at_most_sets_field = |statement: &Stmt| {
        matches!(statement, Stmt::AnnAssign(_) | Stmt::Assign(_) | Stmt::Pass(_)) || is_remark(statement)
    };
    match member {
        Stmt::FunctionDef(def) => def.name.as_str() == "__init__" && def.body.iter().all(at_most_sets_field),
        other => at_most_sets_field(other),
    }
}

#[cfg(test)]
mod tests {
    use super::split_records;

    #[test]
    fn records_move_and_mocks_stay() {
        let source = "from dataclasses import dataclass\nimport math\nfrom collections import namedtuple\n\
                      Size = namedtuple('Size', 'w h')\n@dataclass\nclass Box:\n    size: Size\n\
                      class Unused:\n    a = 1\nclass Image:\n    def crop(self): return 1\n";
        let (records, rest) = split_records(source, "[Box(1), Image()]", "def f(a): pass").expect("there are records");
        assert!(records.contains("@dataclass\nclass Box") && records.contains("Size = "), "{records}");
        assert!(records.contains("import dataclass") && !records.contains("math"), "{records}");
        assert!(rest.contains("class Image") && rest.contains("Unused") && !rest.contains("Box"), "{rest}");
        assert_eq!(split_records(source, "Size(1, 2)", "class Size: pass"), None);
    }
}
