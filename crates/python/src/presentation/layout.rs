//! Lays a program out as people do.

use ruff_python_ast::Stmt;
use ruff_python_ast::comparable::ComparableStmt;
use ruff_python_ast::token::TokenKind;
use ruff_source_file::LineRanges as _;
use ruff_text_size::Ranged;

use super::{
    annotations, imports,
    syntax::{Names, Nodes, edited, mentioned, rewritten},
};
use crate::{Module, RemovedParts, statement::is_import};

/// The program as people write it: the imports that it uses at the top, no annotations with undefined names, and the
/// blank lines of PEP 8.
pub fn tidy(program: &str) -> String {
    let program = rewritten(program, annotations::without_undefined);
    let program = rewritten(&program, imports::without_private_aliases);
    arranged(&program, &Names::new())
}

/// The source without the definitions and assignments that `other` has too.
pub fn without_statements_of(source: &str, other: &str) -> String {
    let without_copies = |other: &Module| {
        let known: Vec<ComparableStmt> = other.statements.iter().map(|it| it.node.into()).collect();
        rewritten(source, |module| {
            let statements = module.statements.iter().map(|it| it.node);
            let copies = statements.filter(|it| !is_import(it) && known.contains(&(*it).into()));
            edited(source, copies.map(|it| (it.range(), String::new())).collect())
        })
    };
    crate::with_module(other, without_copies).unwrap_or_else(|_| source.to_owned())
}

/// The source without its second definitions of the names of `program`: classes, and statements that it shares with a
/// `rewrite` of that program. A model's answer has both, and the reader of answers takes a name from either.
pub fn without_redefinitions(source: &str, program: &str, rewrite: &str) -> String {
    let bound_in = |text: &str| {
        let names = crate::with_module(text, |module| {
            let definitions = module.statements.iter().filter(|statement| !is_import(statement.node));
            definitions.flat_map(|statement| statement.bound_names(text)).map(str::to_owned).collect::<Names>()
        });
        names.unwrap_or_default()
    };
    let taken = bound_in(program);
    let own = bound_in(&without_statements_of(source, rewrite));
    rewritten(source, |module| {
        let repeats = module.statements.iter().filter(|statement| match statement.bound_names(source)[..] {
            [name] => taken.contains(name) && (statement.node.is_class_def_stmt() || !own.contains(name)),
            _ => false,
        });
        edited(source, repeats.map(|statement| (statement.node.range(), String::new())).collect())
    })
}

/// The tidy program without comments, and without the texts that stand alone as a comment would.
pub fn for_reviewer(program: &str, keeps_docstrings: bool) -> String {
    let removed = RemovedParts { comments: true, docstrings: !keeps_docstrings, annotations: false };
    let program = crate::with_module(program, |module| module.without(removed)).unwrap_or_default();
    tidy(&without_needless_pass(&without_loose_texts(&program, keeps_docstrings)))
}

/// The program with `pass` in place of each text that stands alone.
pub(crate) fn without_loose_texts(program: &str, keeps_docstrings: bool) -> String {
    rewritten(program, |module| {
        let docstrings = Vec::from_iter(module.statements.iter().flat_map(|statement| &statement.facts().docstrings));
        let statements = Nodes::of_module(module).statements.into_iter().filter_map(Stmt::as_expr_stmt);

        let texts = statements.filter(|statement| statement.value.is_string_literal_expr());
        let loose = texts.filter(|text| !(keeps_docstrings && docstrings.contains(&&text.range())));
        edited(module.source, loose.map(|text| (text.range(), "pass".to_owned())).collect())
    })
}

/// The program without each line `pass` whose block has further statements.
fn without_needless_pass(program: &str) -> String {
    rewritten(program, |module| {
        let tokens = Vec::from_iter(module.tokens.iter().filter(|token| !token.kind().is_trivia()));
        let mut edits = Vec::new();
        let mut is_block_empty = false;
        for window in tokens.windows(4) {
            let [before, own, end, after] = [0, 1, 2, 3].map(|at| window[at].kind());
            let starts_line = matches!(before, TokenKind::Newline | TokenKind::Indent | TokenKind::Dedent);
            let is_needed = is_block_empty && after == TokenKind::Dedent;
            match own {
                TokenKind::Pass if starts_line && end == TokenKind::Newline && !is_needed => {
                    edits.push((module.source.full_line_range(window[1].start()), String::new()));
                }
                TokenKind::Newline => {}
                _ => is_block_empty = own == TokenKind::Indent,
            }
        }
        edited(module.source, edits)
    })
}

/// The program without the imports that neither it nor one of the `texts` uses.
pub fn without_unused_imports(program: &str, texts: &[&str]) -> String {
    arranged(program, &texts.iter().flat_map(|text| mentioned(text)).collect())
}

/// Orders imports and blank lines. The imports of `kept` stay even if nothing uses them.
pub(super) fn arranged(program: &str, kept: &Names) -> String {
    rewritten(&rewritten(program, |module| imports::at_the_top(module, kept)), with_usual_blank_lines)
}

fn with_usual_blank_lines(module: &Module) -> String {
    let lines: Vec<&str> = module.source.split('\n').collect();
    let starts: Vec<usize> = module.source.match_indices('\n').map(|(at, _)| at + 1).collect();
    let line_of = |offset: ruff_text_size::TextSize| starts.partition_point(|start| *start <= offset.to_usize());
    let mut is_in_text = vec![false; lines.len()];
    for token in module.tokens.iter().filter(|token| !token.kind().is_any_newline()) {
        is_in_text[line_of(token.start())..=line_of(token.end())][1..].fill(true);
    }
    // The number of blank lines before each line, where it is fixed.
    let mut wanted = vec![None; lines.len()];
    let mut set = |statement: &Stmt, count: usize| {
        let mut line = line_of(statement.start());
        while line > 0 && !is_in_text[line - 1] && lines[line - 1].trim_start().starts_with('#') {
            line -= 1;
        }
        wanted[line].get_or_insert(count);
    };
    let is_definition = |it: &Stmt| it.is_function_def_stmt() || it.is_class_def_stmt();
    for pair in module.statements.windows(2) {
        if pair.iter().any(|it| is_definition(it.node)) {
            set(pair[1].node, 2);
        } else if is_import(pair[0].node) {
            set(pair[1].node, usize::from(!is_import(pair[1].node)));
        }
    }
    for statement in Nodes::of_module(module).statements {
        let body = match statement {
            Stmt::FunctionDef(def) => &def.body[..],
            Stmt::ClassDef(class) => &class.body[..],
            _ => continue,
        };
        body.iter().take(1).for_each(|first| set(first, 0));
        body.windows(2).filter(|pair| pair.iter().any(is_definition)).for_each(|pair| set(&pair[1], 1));
    }
    let (mut text, mut follows_blank) = (String::new(), false);
    for (index, line) in lines.into_iter().enumerate() {
        let is_blank = line.trim().is_empty() && !is_in_text[index];
        if !is_blank {
            if !text.is_empty() && !is_in_text[index] {
                let count = wanted[index].unwrap_or(usize::from(follows_blank && !text.ends_with(":\n")));
                text.push_str(&"\n".repeat(count));
            }
            text.extend([line, "\n"]);
        }
        follows_blank = is_blank;
    }
    text
}
