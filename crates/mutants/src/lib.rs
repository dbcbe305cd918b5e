//! Makes mutants of a function: copies that differ from it in one small place. Inputs that lead to another result in a
//! mutant show that they determine this place.
//!
//! The mutation operators follow the *sufficient* set of Offutt et al. (1996), with the three replacements of each
//! comparison that Kaminski, Ammann and Offutt (2011) found to be enough, the deletion of statements by Deng, Offutt and
//! Li (2013), and the removal of calls as in the tool PIT (*argument propagation* and *naked receiver*). All mutants are
//! in one program, and a variable chooses one of them, because compiling each by itself would take longer than running
//! it. Untch, Offutt and Harrold (1993) call this a mutant schema.

mod calls;
mod operators;
mod optional;
mod patterns;
mod repeats;
mod sites;
mod state;
mod texts;

use std::collections::{HashMap, HashSet};

use basics::random::Random;
use python::{
    Module,
    presentation::syntax::{Nodes, function},
    with_module,
};
use records::{Mutant, MutantKind};
use ruff_source_file::LineRanges;
use ruff_text_size::{Ranged, TextRange};

use self::{
    operators::find_sites,
    sites::{Level, Site, Wrap},
};

/// The mutants of a function.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mutants {
    /// The program with all mutants. It reads these global variables, which the caller has to define:
    /// - `_mutant_`: the index of a mutant, from 0. With any other value, the function does what the original does.
    /// - `_steps_`: an iterator over positive numbers. Each turn of a loop takes one, and so does each call of one of
    ///   the program's functions. A mutant that does not end by itself ends when there are no more.
    /// - `_compress_`: `itertools.compress`
    pub program: String,
    /// What each mutant changes.
    pub changes: Vec<Mutant>,
    /// Whether a call may change what later calls see. Even if not, the mutants of tables and defaults take effect only
    /// when the program is defined.
    pub has_state: bool,
}

/// Of `max` mutants, tables and classes get one in this many, and more only if the functions leave room.
const MAX_SHARE_OF_CONSTANTS: usize = 4;

/// Makes at most `max` mutants of a program. If there are more, `random` chooses. Returns `None` if there are none, or
/// if no top-level function is called `name`.
pub fn mutants_of(program: &str, name: &str, max: usize, random: &mut Random) -> Option<Mutants> {
    let made = with_module(program, |module| {
        function(module, name)?;
        let (sites, wraps) = find_sites(module);
        let mut sites = choose(module, sites, max, random);
        sites.sort_by_key(|site| (site.whole.start(), site.whole.end(), site.edit.start()));
        (!sites.is_empty()).then(|| Mutants {
            changes: sites.iter().map(|site| site.describe(module)).collect(),
            program: with_all_mutants(module.source, &sites, wraps),
            has_state: state::has_state(module),
        })
    });
    made.ok().flatten()
}

/// Finds kind and offset of the mutants that an older release has recorded without them. A mutant that is no longer
/// made stays unknown, and gets the offset at which the code of its line starts.
pub fn classified(program: &str, mutants: &[Mutant]) -> Vec<Mutant> {
    if mutants.iter().all(|it| it.kind != MutantKind::Unknown) {
        return mutants.to_vec();
    }
    let found = with_module(program, |module| {
        let all = find_sites(module).0.into_iter().map(|site| site.describe(module));
        let known: HashMap<_, _> = all.map(|it| ((it.line, it.code.clone()), it)).collect();
        let classify = |old: &Mutant| {
            known.get(&(old.line, old.code.clone())).cloned().unwrap_or_else(|| {
                let mut starts =
                    module.tokens.iter().filter(|it| !program[it.range()].trim().is_empty()).map(Ranged::start);
                Mutant {
                    offset: starts.find(|it| module.line(*it) >= old.line).unwrap_or_default().into(),
                    ..old.clone()
                }
            })
        };
        mutants.iter().map(classify).collect()
    });
    found.unwrap_or_else(|_| mutants.to_vec())
}

/// Keeps one mutant of each statement first, then conditions, then the others.
fn choose(module: &Module, mut sites: Vec<Site>, max: usize, random: &mut Random) -> Vec<Site> {
    let mut edits = HashSet::new();
    sites.retain(|it| {
        module.source[it.edit] != it.replacement && edits.insert((it.edit, it.replacement.clone(), it.others.len()))
    });
    for last in 1..sites.len() {
        sites.swap(last, random.below(last + 1));
    }
    sites.sort_by_key(|site| site.kind != MutantKind::Condition);
    let functions: Vec<_> = module.statements.iter().filter_map(|it| it.node.as_function_def_stmt()).collect();
    let statements = Nodes::of_module(module).statements;
    let (mut seen, mut outside, mut ranked) = (HashSet::new(), 0, Vec::new());
    for site in sites {
        let is_outside = !functions.iter().any(|it| it.range().contains_range(site.whole));
        outside += usize::from(is_outside);
        let rank = match (is_outside, seen.insert(statements.partition_point(|it| it.start() <= site.edit.start()))) {
            (false, true) => 0,
            (false, false) if site.kind == MutantKind::Condition => 1,
            (true, _) if outside <= max / MAX_SHARE_OF_CONSTANTS => 2,
            (false, false) => 3,
            (true, _) => 4,
        };
        ranked.push((rank, site));
    }
    ranked.sort_by_key(|(rank, _)| *rank);
    ranked.into_iter().take(max).map(|(_, site)| site).collect()
}

fn with_all_mutants(source: &str, sites: &[Site], mut wraps: Vec<Wrap>) -> String {
    let counted: Vec<TextRange> =
        wraps.iter().filter(|wrap| wrap.level == Level::Expression).map(|wrap| wrap.range).collect();
    for (number, site) in sites.iter().enumerate().flat_map(|(number, it)| it.places().map(move |it| (number, it))) {
        let mut mutated = site.mutated(source);
        // The copy lacks the counters of the original, and may be recursive.
        if counted.iter().any(|range| site.whole.contains_range(*range)) {
            mutated = if site.is_statement {
                format!("_steps_.__next__(); {mutated}")
            } else {
                format!("_steps_.__next__() and ({mutated})")
            };
        }
        if !site.is_statement {
            let before = format!("(({mutated}) if _mutant_ == {number} else (");
            wraps.push(Wrap { range: site.whole, level: Level::Expression, before, after: "))" });
            continue;
        }
        let line_break = wraps.iter().find(|wrap| wrap.level == Level::Line && wrap.range == site.whole);
        let before = &source[TextRange::new(source.line_start(site.whole.start()), site.whole.start())];
        let indent = line_break.map_or(before, |wrap| wrap.before.trim_start_matches('\n'));
        let choice = format!("if _mutant_ == {number}: {mutated}\n{indent}else: ");
        match wraps.iter_mut().find(|wrap| wrap.level == Level::Statement && wrap.range == site.whole) {
            // Another mutant of the same statement: `if …: …` newline `elif …: …` newline `else: `.
            Some(wrap) => {
                wrap.before.truncate(wrap.before.len() - "else: ".len());
                wrap.before.push_str(&format!("el{choice}"));
            }
            None => wraps.push(Wrap { range: site.whole, level: Level::Statement, before: choice, after: "" }),
        }
    }
    wraps.sort_by_key(|wrap| (wrap.range.start(), std::cmp::Reverse(wrap.range.end()), wrap.level));
    let (mut text, mut at) = (String::with_capacity(4 * source.len()), 0);
    let mut open: Vec<&Wrap> = Vec::new();
    let mut copy_until = |text: &mut String, end: usize| {
        text.push_str(&source[at..end]);
        at = end;
    };
    for wrap in &wraps {
        while let Some(inner) = open.pop_if(|inner| inner.range.end() <= wrap.range.start()) {
            copy_until(&mut text, inner.range.end().to_usize());
            text.push_str(inner.after);
        }
        copy_until(&mut text, wrap.range.start().to_usize());
        text.push_str(&wrap.before);
        open.push(wrap);
    }
    while let Some(inner) = open.pop() {
        copy_until(&mut text, inner.range.end().to_usize());
        text.push_str(inner.after);
    }
    copy_until(&mut text, source.len());
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    fn mutants(program: &str, max: usize) -> Mutants {
        mutants_of(program, "f", max, &mut Random::new(0, "")).expect("a function")
    }

    #[test]
    fn helpers_texts_and_library_calls_have_mutants() {
        let program = "def g(s):\n    return s.splitlines()\ndef f(s):\n    s = s.strip('ab')\n    \
                       b = s.encode('utf-8') + b'!'\n    s = max(g(s), key=len)\n    return f'{s:>4}'\n";
        let all = mutants(program, 99).changes.into_iter().map(|it| it.code).collect::<Vec<_>>().join("\n");
        for wanted in ["return [s]", "s.lstrip('ab')", "s.strip('a')", "XX!XX", "max(g(s), )", "min(", "f'{s:}'"] {
            assert!(all.contains(wanted), "{wanted} in {all}");
        }
        assert!(!all.contains("XXutf") && !all.contains(" - "), "{all}");
        assert_eq!(mutants(program, 5).changes.iter().map(|it| it.line).collect::<Vec<_>>(), [2, 4, 5, 6, 7]);
    }

    fn codes(program: &str) -> Vec<String> {
        mutants(program, 99).changes.into_iter().map(|it| it.code).collect()
    }

    #[test]
    fn mutants_of_older_releases_get_their_kinds() {
        let program = "def g(a):\n    return a\ndef f(a):\n    return g(a) if a > 'x' else 1\n";
        let made = mutants(program, 99).changes;
        for kind in [MutantKind::DroppedCall("g".into()), MutantKind::Text("x".into()), MutantKind::Comparison] {
            assert!(made.iter().any(|it| it.kind == kind), "{kind:?}");
        }
        let old = |line, code: &str| Mutant { line, code: code.into(), ..Mutant::default() };
        assert_eq!(classified(program, &made.iter().map(|it| old(it.line, &it.code)).collect::<Vec<_>>()), made);
        let gone = classified(program, &[old(2, "return ~a"), old(99, "")]);
        assert_eq!(gone, [Mutant { offset: 14, ..old(2, "return ~a") }, old(99, "")]);
    }

    #[test]
    fn a_repeated_call_is_dropped_everywhere() {
        let has = |body: &str, code: &str| codes(&format!("def f(a, b):\n    {body}\n")).iter().any(|it| it == code);
        assert!(has("return a.lower() == b.lower()", "return a == b"));
        assert!(has("c = abs(a)\n    return c < abs(b)", "c = a\n    return c < b"));
        assert!(!has("if b: a = abs(a)\n    return abs(b)", "if b: a = a\n    return b"), "in different branches");
        let made = mutants("def f(a, b):\n    return a.lower() == b.lower()\n", 99);
        let number = made.changes.iter().position(|it| it.code == "return a == b").expect("the mutant");
        assert_eq!(made.program.matches(&format!("if _mutant_ == {number} ")).count(), 2, "{}", made.program);
    }

    #[test]
    fn none_is_confused_with_an_empty_value_only_where_both_can_occur() {
        for (parameter, test, mutant, exists) in [
            ("a=None", "a", "a is not None", true),
            ("a: list[int] | None", "not a", "a is None", true),
            ("a: Optional[str]", "b and a is None", "b and not a", true),
            ("a: int = None", "a is not None", "a", true),
            ("a: int = None", "None is a", "not a", true),
            ("a: str", "not a", "a is None", false),
            ("a: Path | None", "a", "a is not None", false),
        ] {
            let codes = codes(&format!("def f(b, {parameter}):\n    if {test}:\n        return 1\n"));
            assert_eq!(codes.contains(&format!("if {mutant}:")), exists, "{parameter}: {codes:?}");
        }
    }

    #[test]
    fn binary_formats_and_escaping_have_mutants() {
        let all = codes("import struct\ndef f(a):\n    return struct.unpack('>iB', a), urlencode(a)\n").join("\n");
        for wanted in ["'>Ib'", "'<iB'", "urlencode(a, quote_via="] {
            assert!(all.contains(wanted), "{wanted} in {all}");
        }
    }

    #[test]
    fn state_is_what_outlives_a_call() {
        for (start, has_state) in [
            ("@lru_cache(9)\ndef f(a):", true),
            ("def f(a, seen=[]):\n    seen.append(a)", true),
            ("T = {}\ndef f(a):\n    t = T\n    t[a] = 1", true),
            ("T = {}\ndef f(a):\n    a.append(T[0])", false),
        ] {
            assert_eq!(mutants(&format!("{start}\n    return a\n"), 9).has_state, has_state, "{start}");
        }
    }

    #[test]
    fn each_mutant_differs_in_one_place() {
        let source = "def f(a, b=2):\n    '''Doc.'''\n    total = 0\n    while a > 0 and b:\n        total += a  # sum\n        \
                      a -= 1\n    if not total: raise ValueError('none')\n    return [x for x in range(total) if x != abs(b)]\n";
        let made = mutants_of(source, "f", usize::MAX, &mut Random::new(0, "")).expect("a function");
        let lines: Vec<String> = made.changes.iter().map(|it| format!("{}: {}", it.line, it.code)).collect();
        let expected = [
            "1: def f(a, b=3):",
            "1: def f(a, b=1):",
            "3: total = 1",
            "3: total = -1",
            "4: while True and b:",
            "4: while a >= 0 and b:",
            "4: while a > 1 and b:",
            "4: while a > -1 and b:",
            "4: while True:",
            "4: while False:",
            "4: while a > 0 and True:",
            "5: pass  # sum",
            "5: total -= a  # sum",
            "6: pass",
            "6: a += 1",
            "6: a -= 2",
            "6: a -= 0",
            "7: if True: raise ValueError('none')",
            "7: if False: raise ValueError('none')",
            "7: if total: raise ValueError('none')",
            "7: if not total: pass",
            "8: pass",
            "8: return [x for x in range(total) if True]",
            "8: return [x for x in range(total) if False]",
            "8: return [x for x in range(total) if x < abs(b)]",
            "8: return [x for x in range(total) if x > abs(b)]",
            "8: return [x for x in range(total) if x != b]",
        ];
        let mut sorted = lines.clone();
        sorted.sort();
        let mut wanted = expected.map(str::to_owned).to_vec();
        wanted.sort();
        assert_eq!(sorted, wanted);
        assert!(with_module(&made.program, |_| ()).is_ok(), "{}", made.program);
        let continued = mutants_of("def f(a):\n    if a > 1: \\\n        return a\n", "f", 99, &mut Random::new(0, ""));
        assert!(with_module(&continued.expect("a function").program, |_| ()).is_ok());
        let few = mutants_of(source, "f", 5, &mut Random::new(0, "")).expect("a function");
        assert_eq!(few.changes.len(), 5);
        let made =
            mutants_of("def f(a):\n    return len(a) == 0\n", "f", 99, &mut Random::new(0, "")).expect("a function");
        let with_zero = made.changes.iter().filter(|it| it.code.ends_with("= 0")).map(|it| it.code.as_str());
        assert_eq!(with_zero.collect::<Vec<_>>(), ["return len(a) != 0"], "`<=` would be the same as `==`");
        let table = "SIZES = {'s': 1, 'm': 2}\n\ndef f(a):\n    return SIZES[a]\n";
        let made = mutants_of(table, "f", 99, &mut Random::new(0, "")).expect("a function");
        let lines: Vec<String> = made.changes.iter().map(|it| format!("{}: {}", it.line, it.code)).collect();
        assert_eq!(lines.len(), 7);
        assert!(lines.contains(&"1: SIZES = {'s': 2, 'm': 2}".to_owned()), "{lines:?}");
    }
}
