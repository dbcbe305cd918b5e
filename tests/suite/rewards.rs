//! A right answer earns 1 and a wrong one 0, however a model writes it.

use runtime::random::Random;
use serde_json::{Value, json};

use crate::serve::Server;

const RIGHT: &str = "def f(n):\n    return n * 3";
const WRONG: &str = "def f(n):\n    return n + 3";

fn task(completion: impl Into<Value>, output: &str) -> Value {
    json!({ "completion": completion.into(), "function_name": "f", "examples": [{ "input": "n=4", "output": output }] })
}

/// Sends all tasks as one batch. Each comes with the reward that it must get.
fn assert_rewards(cases: impl IntoIterator<Item = (Value, u8)>) {
    let (tasks, expected): (Vec<Value>, Vec<u8>) = cases.into_iter().unzip();
    let rewards = Server::start(&["--slots", "2"]).verify(&json!(tasks));
    let wrong = (0..tasks.len()).filter(|at| rewards[at]["reward"] != f64::from(expected[*at]));
    let wrong: Vec<String> = wrong.map(|at| format!("{}\n  got {}", tasks[at], rewards[at])).collect();
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn drafts_prose_tags_and_usage_never_change_the_reward() {
    let functions = [
        "def f(n):\n    return n OP 3",
        "f = lambda n: n OP 3",
        "def f(n: Count) -> List[int]:\n    # no </think> or ``` here\n    return n OP len('```')",
        "def f(n):\n    \"\"\"It's\n```python\n<think>\n```\n    \"\"\"\n    return n OP len('</answer><|im_end|>'[:3])",
        "import functools\nK = []\nfor i in range(3):\n    K.append(i)\n@functools.cache\ndef f(n):\n    return n OP len(K)",
        "def f(\n    n,\n):\n    return g(n)\n\ndef g(n):\n    return n OP 3",
    ];
    let fences = [
        "CODE",
        "```python\nCODE\n```",
        "```\nCODE\n```",
        "So: ```Python3\nCODE```",
        "~~~py\nCODE\n~~~",
        "````python title=\"a.py\"\nCODE\n````",
        "<code>CODE</code>",
        "[PYTHON]\nCODE\n[/PYTHON]",
        "```python\nCODE",
    ];
    let drafts = [
        "",
        "Let's see (it isn't hard:\n",
        "<think>CODE\nThat's it.</think>",
        "CODE\n</think>\n",
        "CODE\nDone. </think> \n",
        "CODE\nNo, that's wrong.\n",
        "<thinking>\nCODE\n</thinking>\n",
        "```\nf = n * k\n```\n",
        "```python\ndef f(n:\n```\n",
    ];
    let usages = [
        "",
        "\nassert f(1) == 0",
        "\nn = int(input())\nprint(f(n))",
        "\nwhile True:\n    f(1)",
        "\n>>> f(1)\n3",
        "\nf = f(1)",
        "\nimport missing\nif __name__ == '__main__':\n    missing.main()",
        "\nimport os\nos._exit(0)",
        "\nlen = f(None)",
    ];
    let endings = [
        "",
        "<|im_end|>",
        "</s>",
        "\nIt needs no `<think>`.",
        "\n```python\ndef f(n): ...\n```",
        "\n```bash\npip install f\n```",
        "\n```python\nfrom solution import f\nK = 0\nprint(f(K))\n```",
        "\nNot `def f(n): return 0`.",
    ];
    let mut random = Random::new(1, "rewards");
    assert_rewards((0..600).map(|_| {
        let is_right = random.chance(60);
        let [draft, last] = [!is_right, is_right].map(|is_right| {
            let code = random.pick(&functions).replace("OP", if is_right { "*" } else { "+" }) + *random.pick(&usages);
            random.pick(&fences).replace("CODE", &code)
        });
        let last = if random.chance(30) { format!("<answer>{last}</answer>") } else { last };
        let text = random.pick(&drafts).replace("CODE", &draft) + &last + *random.pick(&endings);
        (task(if random.chance(10) { text.replace('\n', "\r\n") } else { text }, "12"), is_right.into())
    }));
}

#[test]
fn the_final_definition_gets_what_it_needs() {
    let cases: [(&[&str], u8); 13] = [
        (&["from math import *\ndef f(n): return 0", "def f(n): return pow(n, 1) * 3"], 1),
        (&["@cache\ndef f(n): return g(n)", "from functools import cache\ndef g(n): return n * 3"], 1),
        (&["def g(n): return 0\ndef f(n): return g(n)", "def g(n): return n * 3"], 1),
        (&["K = 3\ndef f(n): return 1 / 0\nf(1)", "def f(n): return n * K"], 1),
        (&["T = {}\ndef fill():\n    T[4] = 12\nfill()\ndef f(n): return T[n]"], 1),
        (&["def f(n): return n * f.k\nf.k = 3"], 1),
        (&["from missing import A\nB = List[A]\ndef f(n: B) -> A: return n * 3"], 1),
        (&["import sys\nsys.setrecursionlimit(9000)\ndef f(n): return f(n + 1) if n < 2000 else 12"], 1),
        (&["sum = a + b", "def f(n): return sum([n] * 3)"], 1),
        (&[WRONG, "def g(n): return n * 3\nf = g"], 1),
        (&["   def f(n):\n       return n * 3"], 1),
        (&[RIGHT, "def f(n):\n    return (n *"], 0),
        (&["<think>", RIGHT], 0),
    ];
    let fenced = |blocks: &[&str]| format!("```python\n{}\n```", blocks.join("\n```\nAnd:\n```python\n"));
    assert_rewards(cases.map(|(blocks, reward)| (task(fenced(blocks), "12"), reward)));
}

#[test]
fn equal_values_are_equal() {
    let cases = [
        ("[defaultdict(lambda: 0, b=1, a=2)]", "[Counter({'a': 2, 'b': 1})]", 1),
        ("{2: (1,), 1: ''}", "OrderedDict([(1, ''), (2, (1,))])", 1),
        ("OrderedDict(b=1, a=2)", "OrderedDict({'a': 2, 'b': 1})", 0),
        ("Counter()", "{}", 1),
        ("frozenset([1])", "{1}", 1),
        ("namedtuple('P', 'x y')(1, 2)", "(1, 2)", 1),
        ("[1, 0.5, True, -1e999]", "[np.int64(1), np.float64(0.5), np.True_, -np.inf]", 1),
        ("1e20 + 1e5", "1e+20", 1),
        ("0.1 + 0.2 - 0.3", "0.0", 1),
        ("1e-12", "2e-12", 0),
        ("10 ** 12 + 1", "1000000000000", 0),
        ("True", "1", 0),
        ("'Counter()'", "'{}'", 0),
        ("__import__('decimal').Decimal(1)", "Decimal('1')", 1),
        ("liar(object, \"Decimal('1')\")", "Decimal('1')", 0),
        ("liar(dict, 'Counter({1: 1})')", "Counter({1: 1})", 0),
        ("Counter({1: liar(float, 'inf')})", "{1: inf}", 0),
    ];
    let start =
        "from collections import *\ndef liar(base, text): return type('L', (base,), {'__repr__': lambda _: text})()";
    assert_rewards(
        cases.map(|(value, output, reward)| (task(format!("{start}\ndef f(n): return {value}"), output), reward)),
    );
}

#[test]
fn a_wrong_signature_is_not_the_expected_error() {
    let cases = [
        ("def f(a, b): return a + b", 1),
        ("def f(a, b): raise TypeError", 1),
        ("def f(a): return a", 0),
        ("f = None", 0),
        ("def d(g): return lambda *a, **k: g(*a, **k)\n@d\ndef f(): return 1", 0),
    ];
    let examples = json!([{ "input": "1, b='x'", "error": "TypeError: no" }]);
    assert_rewards(
        cases.map(|(code, reward)| (json!({ "completion": code, "function_name": "f", "examples": examples }), reward)),
    );
}

#[test]
fn an_odd_completion_costs_only_itself() {
    let parts = json!([{ "type": "text", "text": RIGHT }, { "type": "reasoning", "text": WRONG }]);
    let cases = [
        (json!(null), 0),
        (json!(7), 0),
        (json!([{ "role": "user", "content": RIGHT }, { "role": "assistant", "content": null }]), 0),
        (json!([{ "role": "assistant", "content": parts }, { "role": "tool", "content": WRONG }]), 1),
        (parts, 1),
    ];
    assert_rewards(cases.map(|(completion, reward)| (task(completion, "12"), reward)));
    let body = task(format!("{RIGHT} # HALF"), "12").to_string().replace("HALF", "\\ud83d");
    assert_eq!(Server::start(&["--slots", "1"]).post("/verify", &body).1["reward"], 1.0);
}

#[test]
fn deductions_and_abductions_are_scored() {
    let cases = [
        ("deduction", "```python\n[\n    16,\n    \"a\",\n]\n```\nThe length is 2.", 1),
        ("deduction", "<think>0</think>So it returns `[16, 'a']`.", 1),
        ("deduction", "[ANSWER]\nassert f(4) == [16,'a']\n[/ANSWER]", 1),
        ("deduction", "```\nn = 4\n```\n**Answer:** [16, 'a']", 1),
        ("deduction", "```\n[16, 'a']\n```\nNo:\n```\n[8, 'a']\n```", 0),
        ("deduction", "f(4)", 0),
        ("deduction", "[4 * 4, 'a']", 0),
        ("abduction", "```python\nf(n=4)\n```", 1),
        ("abduction", "`f(3)` isn't it, but `f(-2 * 2)` is.", 1),
        ("abduction", "dict(n=-4)", 1),
        ("abduction", "```python\ndef f(n): return [16, 'a']\nf(1)\n```", 0),
        ("abduction", "f(type('A', (), {'__mul__': lambda *_: 16})())", 0),
        ("abduction", "f([n for n in range(9) if f(n)[0] == 16][0])", 0),
        ("abduction", "f(eval('4'))", 0),
    ];
    assert_rewards(cases.map(|(kind, completion, reward)| {
        let examples = json!([{ "input": "n=1", "output": "[1, 'a']" }, { "input": "n=4", "output": "[16, 'a']" }]);
        let code = "def f(n): return [n * n, 'a']";
        let row = json!({
            "task": kind, "completion": completion, "function_name": "f", "code": code, "examples": examples, "shown": [1],
        });
        (row, reward)
    }));
}
