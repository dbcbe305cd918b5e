use python::with_module;

use crate::CanonicalFunction;

const PLAIN: &str = "import math
LOW, HIGH = 1, 9
def clip(n, top):
    return min(n, top)
def f(rows):
    total = 0
    for row in rows[1:]:
        total += clip(math.floor(row), top=HIGH)
    return f'{total} of ' + 'all' if total < 5 else f(rows[2:])
";

fn last(source: &str) -> CanonicalFunction {
    with_module(source, |module| crate::canonical_functions(module).pop()).expect(source).expect("a function")
}

#[test]
fn copies_have_one_fingerprint() {
    let as_method = r#"
from typing import List
UNUSED = 3
A, B = (0x1, 9,)
class Solution:
    @staticmethod
    def cut(value: int, limit) -> int: return (min(value, limit,))
    def solve(self, values: List[float]):
        """Adds them."""
        from math import floor as down
        sum: int = 0  # so far
        for v in values[1 :]:
            sum += self.cut(down(v), limit=B)
        return (f"{sum} " "of " + f"a" 'll') if (sum < 5) else self.solve(values[2:])
"#;
    assert_eq!(last(as_method).duplicate_key(), last(PLAIN).duplicate_key());
}

#[test]
fn other_behaviour_has_another_fingerprint() {
    let changes = [
        ("min", "max"),
        ("1, 9", "1, 8"),
        ("=HIGH", "=LOW"),
        ("[1:]", "[:1]"),
        ("+=", "-="),
        ("<", "<="),
        ("= 0", "= 0.0"),
        ("floor", "ceil"),
        ("import math", "import numpy as math"),
        ("{total}", "{total!r}"),
        ("{total}", "{total:3}"),
        (" of ", " in "),
        ("    return f'", "        return f'"),
        ("(row)", "(rows)"),
        ("(n, top):", "(top, n):"),
        ("f(rows):", "f(*rows):"),
    ];
    for (old, new) in changes {
        assert_ne!(last(&PLAIN.replace(old, new)).fingerprint(), last(PLAIN).fingerprint(), "{new}");
    }
}

#[test]
fn names_count_for_duplicates_below_30_tokens() {
    let is_duplicate = |body: &str| {
        let source = format!("def f(a, b):\n    return {body}\n");
        let [first, renamed] = [last(&source), last(&source.replace('b', "c"))];
        assert_eq!(first.fingerprint(), renamed.fingerprint());
        first.duplicate_key() == renamed.duplicate_key()
    };
    assert!(!is_duplicate("((a + b) * min(a, b[0]) - a.real)"));
    assert!(is_duplicate("(a + b) * min(a, b[0]) - a.real + 1"));
    assert_ne!(last("def f(a): return a.x").fingerprint(), last("def f(a): return a.y").fingerprint());
}
