//! Makes the mutants of a function. An input that kills a mutant shows that the changed code matters for the result.
//!
//! The mutation operators follow the sufficient set of Offutt et al. (1996), with the three replacements of each
//! comparison that Kaminski, Ammann and Offutt (2011) found to be enough, the deletion of statements by Deng, Offutt
//! and Li (2013), and the removal of calls as in the tool PIT (argument propagation and naked receiver). All mutants
//! are in one program, and a variable chooses one of them, because compiling each by itself would take longer than
//! running it. Untch, Offutt and Harrold (1993) call this a mutant schema.

mod calls;
mod choice;
mod compat;
mod operators;
mod optional;
mod patterns;
mod repeats;
mod schema;
mod sites;
mod state;
mod texts;
mod weights;

use basics::random::Random;
use python::{syntax::function, with_module};
use records::Mutant;

use self::{choice::choose, operators::find_sites, schema::with_all_mutants};

pub use self::compat::classified;

/// The mutants of a function.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mutants {
    /// The program with all mutants. It reads these global variables, which the caller has to define:
    /// - `_mutant_`: the index of a mutant, from 0. With any other value, the function does what the original does.
    /// - `_steps_`: an iterator over positive numbers. Each iteration of a loop consumes one, and so does each call of
    ///   one of the program's functions. A mutant that does not end by itself ends when the iterator is exhausted.
    /// - `_compress_`: `itertools.compress`
    /// - `_weigh_bits_`, `_weigh_items_` and `_weigh_size_`: take a value and `_steps_`, and return the value. Before that,
    ///   they consume steps for a large exponent, a large number of repetitions, or a large operand.
    pub program: String,
    /// What each mutant changes.
    pub changes: Vec<Mutant>,
    /// Whether a call may change what later calls see. Even without such state, the mutants of global constants and of
    /// defaults take effect only when the program is defined.
    pub has_state: bool,
}

/// Makes at most `max` mutants of a program. If more are possible, `random` is used to select among them. Returns
/// `None` if there are none, or if no top-level function is called `name`.
pub fn mutants_of(program: &str, name: &str, max: usize, random: &mut Random) -> Option<Mutants> {
    let mutants = with_module(program, |module| {
        function(module, name)?;

        let (all_sites, wraps) = find_sites(module);
        let mut sites = choose(module, all_sites, max, random);
        if sites.is_empty() {
            return None;
        }
        sites.sort_by_key(|site| (site.whole.start(), site.whole.end(), site.edit.start()));

        Some(Mutants {
            changes: sites.iter().map(|site| site.describe(module)).collect(),
            program: with_all_mutants(module.source, &sites, wraps),
            has_state: state::has_state(module),
        })
    });
    mutants.ok().flatten()
}

#[cfg(test)]
mod tests {
    use records::MutantKind;

    use super::*;

    fn mutants(program: &str, max: usize) -> Mutants {
        mutants_of(program, "f", max, &mut Random::new(0, "")).expect("a function")
    }

    #[test]
    fn helpers_texts_and_library_calls_have_mutants() {
        let program = "def g(s):\n    return s.splitlines()\ndef f(s):\n    s = s.strip('ab')\n    \
                       b = s.encode('utf-8') + b'!'\n    s = max(g(s), key=len)\n    return f'{s:>4}'\n";
        let all = mutants(program, 99).changes.into_iter().map(|mutant| mutant.code).collect::<Vec<_>>().join("\n");
        for wanted in ["return [s]", "s.lstrip('ab')", "s.strip('a')", "XX!XX", "max(g(s), )", "min(", "f'{s:}'"] {
            assert!(all.contains(wanted), "{wanted} in {all}");
        }
        assert!(!all.contains("XXutf") && !all.contains(" - "), "{all}");
        assert_eq!(mutants(program, 5).changes.iter().map(|mutant| mutant.line).collect::<Vec<_>>(), [2, 4, 5, 6, 7]);
    }

    fn codes(program: &str) -> Vec<String> {
        mutants(program, 99).changes.into_iter().map(|mutant| mutant.code).collect()
    }

    #[test]
    fn mutants_of_older_releases_get_their_kinds() {
        let program = "def g(a):\n    return a\ndef f(a):\n    return g(a) if a > 'x' else 1\n";
        let made = mutants(program, 99).changes;
        for kind in [MutantKind::DroppedCall("g".into()), MutantKind::Text("x".into()), MutantKind::Comparison] {
            assert!(made.iter().any(|mutant| mutant.kind == kind), "{kind:?}");
        }
        let old = |line, code: &str| Mutant { line, code: code.into(), ..Mutant::default() };
        assert_eq!(
            classified(program, &made.iter().map(|mutant| old(mutant.line, &mutant.code)).collect::<Vec<_>>()),
            made
        );
        let gone = classified(program, &[old(2, "return ~a"), old(99, "")]);
        assert_eq!(gone, [Mutant { offset: 14, ..old(2, "return ~a") }, old(99, "")]);
    }

    #[test]
    fn a_repeated_call_is_dropped_everywhere() {
        let has = |body: &str, code: &str| {
            codes(&format!("def f(a, b):\n    {body}\n")).iter().any(|mutated| mutated == code)
        };
        assert!(has("return a.lower() == b.lower()", "return a == b"));
        assert!(has("c = abs(a)\n    return c < abs(b)", "c = a\n    return c < b"));
        assert!(!has("if b: a = abs(a)\n    return abs(b)", "if b: a = a\n    return b"), "in different branches");
        let made = mutants("def f(a, b):\n    return a.lower() == b.lower()\n", 99);
        let number = made.changes.iter().position(|mutant| mutant.code == "return a == b").expect("the mutant");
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
        let lines: Vec<String> =
            made.changes.iter().map(|mutant| format!("{}: {}", mutant.line, mutant.code)).collect();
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
        let with_zero =
            made.changes.iter().filter(|mutant| mutant.code.ends_with("= 0")).map(|mutant| mutant.code.as_str());
        assert_eq!(with_zero.collect::<Vec<_>>(), ["return len(a) != 0"], "`<=` would be the same as `==`");
        let table = "SIZES = {'s': 1, 'm': 2}\n\ndef f(a):\n    return SIZES[a]\n";
        let made = mutants_of(table, "f", 99, &mut Random::new(0, "")).expect("a function");
        let lines: Vec<String> =
            made.changes.iter().map(|mutant| format!("{}: {}", mutant.line, mutant.code)).collect();
        assert_eq!(lines.len(), 7);
        assert!(lines.contains(&"1: SIZES = {'s': 2, 'm': 2}".to_owned()), "{lines:?}");
    }
}
