//! The mutants of generated programs are valid Python.

use basics::random::Random;
use mutants::mutants_of;
use proptest::{collection::vec, prelude::*, sample::select, test_runner::RngSeed};
use python::with_module;

const ATOMS: &[&str] = &["a", "b", "LIMIT", "0", "1", "-2", "0.5", "True", "None", "''", "'é'", "b'x'", "f'{a + 1}'"];
// In these templates, X and Y stand for expressions, and B for an indented block.
const EXPRESSIONS: &[&str] = &[
    "X + Y",
    "X-Y",
    "X * Y",
    "X // Y",
    "X ** Y",
    "X & Y",
    "-X",
    "(X < Y)",
    "(0 <= X != Y)",
    "(X not in Y)",
    "(X is None)",
    "(X and Y)",
    "(X or  # why\n Y)",
    "(not X)",
    "(X if a else Y)",
    "(c := X)",
    "(lambda c=X: Y)",
    "[X, *a]",
    "(X, Y)",
    "{X: Y}",
    "a[X]",
    "a[X:Y]",
    "a[X:, ::-1]",
    "abs(X)",
    "max(X, Y)",
    "min(*a)",
    "sorted(X, reverse=True)",
    "(X).strip()",
    "(abs(X) < abs(Y))",
    "unpack('>i', X)",
    "urlencode(X)",
    "a.replace(X, (Y),\n)",
    "f(X, b=Y)",
    "sum(X for i in a if Y)",
];
const STATEMENTS: &[&str] = &[
    "a = X",
    "a, b = X, Y",
    "a += X",
    "a[X] = Y",
    "d: int = X",
    "del a[X]",
    "b.append(X)",
    "a = X; b -= Y",
    "return X",
    "return(X), Y",
    "assert X, Y",
    "raise ValueError(X)",
    "if X: b += Y",
    "while X: a = Y; return a;",
    "if X: \\\n  raise Y",
];
const BLOCKS: &[&str] = &[
    "if X:B",
    "if(X):B\nelif Y:B\nelse:B",
    "while X:B\n    break",
    "for i in range(X):B\n    continue",
    "for i in X, Y:B",
    "try:B\nexcept ValueError:B",
    "with X as e:B",
    "def inner(c=X):B",
    "match X:\n  case 1 | 'a' if Y:B",
];

fn filled(templates: &'static [&'static str], expression: BoxedStrategy<String>) -> impl Strategy<Value = String> {
    (select(templates), expression.clone(), expression)
        .prop_map(|(template, x, y)| template.replace('X', &x).replace('Y', &y))
}

fn expression() -> BoxedStrategy<String> {
    select(ATOMS).prop_map(String::from).prop_recursive(2, 8, 2, |inner| filled(EXPRESSIONS, inner)).boxed()
}

fn block(statement: impl Strategy<Value = String>) -> impl Strategy<Value = String> {
    vec(statement, 1..4).prop_map(|statements| format!("\n{}", statements.join("\n")).replace('\n', "\n    "))
}

fn program() -> impl Strategy<Value = String> {
    let statement = filled(STATEMENTS, expression()).prop_recursive(2, 6, 2, |inner| {
        (filled(BLOCKS, expression()), block(inner)).prop_map(|(template, block)| template.replace('B', &block))
    });
    block(statement).prop_map(|body| format!("LIMIT = 10\ndef f(a, b=None):{body}\n    return a + LIMIT\n"))
}

proptest! {
    #![proptest_config(ProptestConfig {
        rng_seed: RngSeed::Fixed(0), failure_persistence: None, ..ProptestConfig::default()
    })]

    #[test]
    fn every_mutant_parses(program in program(), max in 1..200usize, seed in any::<u64>()) {
        prop_assert!(with_module(&program, |_| ()).is_ok(), "the original does not parse");
        let mutants = mutants_of(&program, "f", max, &mut Random::new(seed, "")).expect("the last line has mutants");
        prop_assert!(mutants.changes.len() <= max);
        // This program contains all mutants.
        let parsed = with_module(&mutants.program, |_| ());
        prop_assert!(parsed.is_ok(), "{:?} in\n{}", parsed, mutants.program);
    }
}
