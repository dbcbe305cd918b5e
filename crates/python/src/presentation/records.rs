//! Moves the classes of plain records into a program, so that its inputs can use them and its prompt gives them.

use ruff_python_ast::{Expr, Stmt};
use ruff_text_size::Ranged;

use super::{
    layout::without_unused_imports,
    readable::{allowed_imports_in, with_imports},
    syntax::{assignment, edited, is_remark, last_name, mentioned, reads},
};
use crate::{AllowedImports, with_module};

/// Takes from `source` the records that `calls` need and that `program` lacks. Returns their definitions with their imports,
/// and `source` without them. `None` if there are none.
pub fn split_records(source: &str, calls: &str, program: &str) -> Option<(String, String)> {
    let (mut needed, mut found) = (mentioned(calls), Vec::new());
    let is_taken = |name: &str| with_module(program, |module| module.binds(name)).unwrap_or(true);
    let rest = with_module(source, |module| {
        for statement in module.statements.iter().rev() {
            if record_name(statement.node).is_some_and(|name| needed.contains(name) && !is_taken(name)) {
                needed.extend(reads(statement));
                found.insert(0, statement.node.range());
            }
        }
        edited(source, found.iter().map(|range| (*range, String::new())).collect())
    });
    let records: String = found.iter().map(|range| format!("{}\n", &source[*range])).collect();
    let records =
        without_unused_imports(&with_imports(&records, &allowed_imports_in(source, &AllowedImports::default())), &[]);
    Some((records, rest.ok().filter(|_| !found.is_empty())?))
}

/// The name of a named tuple, an enum, or a class that has only fields.
fn record_name(statement: &Stmt) -> Option<&str> {
    if let Some((name, value)) = assignment(statement) {
        return (value.is_call_expr() && last_name(value) == "namedtuple").then_some(name);
    }
    let class = statement.as_class_def_stmt()?;
    let is_field = |it: &Stmt| matches!(it, Stmt::AnnAssign(_) | Stmt::Assign(_) | Stmt::Pass(_)) || is_remark(it);
    let is_plain = |it: &Stmt| match it {
        Stmt::FunctionDef(def) => def.name.as_str() == "__init__" && def.body.iter().all(is_field),
        other => is_field(other),
    };
    let is_usual_base = |base: &Expr| matches!(last_name(base), "NamedTuple" | "Enum" | "IntEnum" | "StrEnum" | "str");
    (class.body.iter().all(is_plain) && class.bases().iter().all(is_usual_base)).then_some(class.name.as_str())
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
