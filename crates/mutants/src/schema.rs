//! Writes the mutant schema: one program with all mutants, in which the variable `_mutant_` chooses one.
//!
//! An expression becomes `((mutated) if _mutant_ == 3 else (original))`. A statement becomes `if _mutant_ == 3: mutated`,
//! followed by a line `else: original`. The original text always stays, and [`Wrap`]s add text around it.

use std::cmp::Reverse;

use ruff_source_file::LineRanges;
use ruff_text_size::TextRange;

use crate::sites::{Site, Wrap, WrapLevel};

/// Returns the schema with one mutant for each site. `wraps` are the step counters and line breaks of the program.
pub fn with_all_mutants(source: &str, sites: &[Site], mut wraps: Vec<Wrap>) -> String {
    let step_counters: Vec<TextRange> =
        wraps.iter().filter(|wrap| wrap.level == WrapLevel::Expression).map(|wrap| wrap.range).collect();

    for (number, mutant) in sites.iter().enumerate() {
        for site in mutant.places() {
            let mutated = mutated_code(source, site, &step_counters);
            if site.is_statement {
                add_statement_choice(source, site.whole, number, &mutated, &mut wraps);
            } else {
                let before = format!("(({mutated}) if _mutant_ == {number} else (");
                wraps.push(Wrap { range: site.whole, level: WrapLevel::Expression, before, after: "))" });
            }
        }
    }

    apply_wraps(source, wraps)
}

/// Returns the mutated copy of a site's code. The copy lacks the step counters of the original, and may be recursive.
/// So it takes a step itself if the original contains a counter.
fn mutated_code(source: &str, site: &Site, step_counters: &[TextRange]) -> String {
    let mutated = site.mutated(source);
    if !step_counters.iter().any(|counter| site.whole.contains_range(*counter)) {
        mutated
    } else if site.is_statement {
        format!("_steps_.__next__(); {mutated}")
    } else {
        format!("_steps_.__next__() and ({mutated})")
    }
}

/// Puts a branch before a statement, in which the mutant with this number runs `mutated` instead.
fn add_statement_choice(source: &str, statement: TextRange, number: usize, mutated: &str, wraps: &mut Vec<Wrap>) {
    let line_break = wraps.iter().find(|wrap| wrap.level == WrapLevel::Line && wrap.range == statement);
    let original_indent = &source[TextRange::new(source.line_start(statement.start()), statement.start())];
    let indent = line_break.map_or(original_indent, |wrap| wrap.before.trim_start_matches('\n'));
    let choice = format!("if _mutant_ == {number}: {mutated}\n{indent}else: ");

    match wraps.iter_mut().find(|wrap| wrap.level == WrapLevel::Statement && wrap.range == statement) {
        // The statement has a mutant already. The new branch becomes an `elif` in the place of the earlier `else`.
        Some(earlier) => {
            earlier.before.truncate(earlier.before.len() - "else: ".len());
            earlier.before.push_str(&format!("el{choice}"));
        }
        None => wraps.push(Wrap { range: statement, level: WrapLevel::Statement, before: choice, after: "" }),
    }
}

/// Copies the source, and inserts the texts of each wrap before and after its range.
fn apply_wraps(source: &str, mut wraps: Vec<Wrap>) -> String {
    // An outer wrap must open before the wraps inside it.
    wraps.sort_by_key(|wrap| (wrap.range.start(), Reverse(wrap.range.end()), wrap.level));

    let mut text = String::with_capacity(4 * source.len());
    let mut copied = 0;
    let mut copy_until = |text: &mut String, end: usize| {
        text.push_str(&source[copied..end]);
        copied = end;
    };

    let mut open: Vec<&Wrap> = Vec::new();
    for wrap in &wraps {
        while let Some(ended) = open.pop_if(|inner| inner.range.end() <= wrap.range.start()) {
            copy_until(&mut text, ended.range.end().to_usize());
            text.push_str(ended.after);
        }
        copy_until(&mut text, wrap.range.start().to_usize());
        text.push_str(&wrap.before);
        open.push(wrap);
    }

    while let Some(ended) = open.pop() {
        copy_until(&mut text, ended.range.end().to_usize());
        text.push_str(ended.after);
    }
    copy_until(&mut text, source.len());
    text
}
