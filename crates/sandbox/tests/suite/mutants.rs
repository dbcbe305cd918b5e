//! Tests the work with mutants in real sandboxes.

use records::{ExecutedFunction, Execution, Outcome, WriteMethod};
use sandbox::Extent;

use crate::common::{any_sandbox, record, run_record, start, with_mutants};

/// Runs the function `f` on these values of its parameter `x`, with and without mutants.
fn run(code: &str, values: &[&str]) -> [ExecutedFunction; 2] {
    run_written_by(WriteMethod::Plain, code, values)
}

fn run_written_by(method: WriteMethod, code: &str, values: &[&str]) -> [ExecutedFunction; 2] {
    let runtime = tokio::runtime::Runtime::new().expect("a runtime");
    [40, 0].map(|mutants| {
        let entries: Vec<String> = values.iter().map(|value| format!("dict(x={value})")).collect();
        let mut record = record("test", "f", code.into(), format!("examples = [{}]", entries.join(", ")));
        record.generation.method = method.into();
        record.function.parameters = vec!["x".into()];
        let executed = runtime.block_on(async {
            let executor = start(&with_mutants(any_sandbox(), mutants)).await;
            let executed = run_record(&executor, record).await;
            executor.shutdown().await;
            executed
        });
        serde_json::from_value(executed.clone()).unwrap_or_else(|error| panic!("{error}: {executed}"))
    })
}

/// The changed lines that none of the first `count` examples notices.
fn surviving(executed: &ExecutedFunction, count: usize) -> Vec<&str> {
    let killed: Vec<u32> = executed.executions[..count].iter().flat_map(|it| it.killed.clone()).collect();
    let mutants = (0..).zip(executed.mutants.as_ref().expect("the mutants ran"));
    mutants.filter(|(index, _)| !killed.contains(index)).map(|(_, mutant)| &*mutant.code).collect()
}

#[test]
fn inputs_are_added_until_they_determine_the_function() {
    let code = "def f(x):\n    if x >= 90:\n        return 'A'\n    if x >= 80:\n        return 'B'\n    return 'F'\n";
    let [executed, without] = run(code, &["95", "10", "12"]);
    assert!(surviving(&executed, 3).contains(&"if x > 90:"));
    assert_eq!(surviving(&executed, executed.executions.len()), Vec::<&str>::new());
    let added: Vec<&str> = executed.executions[3..].iter().map(|execution| &*execution.input).collect();
    assert!(added.contains(&"{'x': 90}") && added.contains(&"{'x': 80}"), "{added:?}");
    assert_eq!(executed.stable, Some(true));
    assert!(executed.generation.method.mutated);
    // The written inputs and their outcomes stay as they are.
    assert_eq!(executed.executions[..3].iter().map(|it| &it.outcome).collect::<Vec<_>>(), {
        without.executions.iter().map(|it| &it.outcome).collect::<Vec<_>>()
    });
    assert_eq!((without.executions.len(), without.mutants), (3, None));
}

/// Runs the function `f` on these values of `x`, without a search for further ones.
async fn measure(code: &str, values: std::ops::Range<u32>, extent: Extent) -> ExecutedFunction {
    let examples = python::examples_code(values.map(|value| format!("{{'x': {value}}}")));
    let executor = start(&with_mutants(any_sandbox(), 40)).await;
    let verdict = executor.execute(&record("test", "f", code.into(), examples), extent).await;
    executor.shutdown().await;
    verdict.expect("a sandbox").into_result().expect("the function runs")
}

#[tokio::test]
async fn a_screened_mutant_stops_after_six_kills() {
    let code = "def f(x):\n    return x * 3 + 5\n";
    let (all, screened) = (
        measure(code, 10..30, Extent::Measure).await,
        measure(code, 10..30, Extent::Screened { measured: 0, screened: 20 }).await,
    );
    assert!(all.executions.iter().all(|it| it.killed.len() > 1));
    assert_eq!(screened.executions[..6], all.executions[..6]);
    assert!(screened.executions[6..].iter().all(|it| it.killed.len() == 1), "{:?}", screened.executions);
}

#[tokio::test]
async fn no_mutant_changes_the_results_of_the_calls_in_its_process() {
    let code = "import decimal\ndef f(x):\n    if x > 50:\n        decimal.getcontext().prec = 2\n    \
                return str(decimal.Decimal(x) / 8)\n";
    let executed = measure(code, 1..2, Extent::Measure).await;
    assert_eq!(executed.executions[0].outcome, Outcome::Return("'0.125'".into()));
    assert_eq!(executed.stable, Some(true));
}

#[tokio::test]
async fn a_smaller_extent_adds_only_inputs_for_survivors_or_none() {
    let code = "def f(x):\n    if x >= 90:\n        return x % 7\n    return -x\n";
    let mut record =
        record("test", "f", code.into(), "examples = [dict(x=95), dict(x=103), dict(x=10), dict(x=12)]".into());
    record.function.parameters = vec!["x".into()];
    let executor = start(&with_mutants(any_sandbox(), 40)).await;
    let execute = async |extent| {
        executor.execute(&record, extent).await.expect("a sandbox").into_result().expect("the function runs")
    };
    let (none, few, full) =
        (execute(Extent::Fingerprint).await, execute(Extent::Survivors).await, execute(Extent::Full).await);
    executor.shutdown().await;
    assert_eq!(none.executions.len(), 4);
    assert!(surviving(&none, 4).contains(&"if x > 90:"));
    assert_eq!(surviving(&few, few.executions.len()), surviving(&full, full.executions.len()));
    assert!(few.executions.len() + 5 < full.executions.len(), "{:?}", few.executions);
    let kills_survivor =
        |it: &Execution| it.killed.iter().any(|at| none.executions.iter().all(|it| !it.killed.contains(at)));
    assert!(few.executions[4..].iter().all(kills_survivor));
    assert!(!full.behaviour.is_empty() && none.behaviour == full.behaviour && few.behaviour == full.behaviour);
}

#[test]
fn later_rounds_build_on_the_inputs_of_earlier_ones() {
    let code = "def f(x):\n    if x.startswith('<<') and x.endswith('>>'):\n        return x[2:-2].upper() * 2\n    return x\n";
    let [executed, _] = run(code, &["'apple'", "'river'", "'stone'"]);
    let surviving = surviving(&executed, executed.executions.len());
    assert!(!surviving.contains(&"return x[2:-2].upper() * 3"), "{surviving:?}");
    assert_eq!(executed.stable, Some(true));
}

#[test]
fn other_types_are_tried_if_no_guess_works() {
    let [executed, _] =
        run_written_by(WriteMethod::Builtin, "def f(x):\n    return x.hex()[1:]\n", &["'a'", "'b'", "'c'"]);
    assert!(executed.executions.iter().filter(|it| matches!(it.outcome, Outcome::Return(_))).count() >= 3);
}

#[test]
fn literals_inside_of_calls_are_changed_and_invalid_ones_are_skipped() {
    let code = "from datetime import date\ndef f(x):\n    return x.day > 27\n";
    let [executed, _] = run(code, &["date(2023, 2, 1)", "date(2023, 2, 9)"]);
    assert_eq!(surviving(&executed, executed.executions.len()), Vec::<&str>::new());
    assert!(executed.executions.iter().all(|it| it.arguments[0].1.starts_with("date(")));
    assert_eq!(executed.stable, Some(true));
}

#[test]
fn found_inputs_are_shrunk() {
    let code = "def f(x):\n    return x.upper() if ';' in x else x\n";
    let long = "'the quick brown fox jumps over the lazy dog and runs far away'";
    let [executed, _] = run(code, &[long]);
    let found = executed.executions.iter().map(|it| &it.arguments[0].1).find(|it| it.contains(';')).expect("a find");
    assert!(found.len() < 20, "{found}");
}

#[test]
fn a_rare_result_gets_more_examples() {
    let [executed, _] = run("def f(x):\n    return x < 5\n", &["4", "5", "6", "7", "8", "9"]);
    assert_eq!(executed.executions.iter().filter(|it| it.outcome == Outcome::Return("True".into())).count(), 5);
}

#[test]
fn a_mutant_that_misbehaves_costs_only_itself() {
    let branches = [
        "while x > 0:\n        x = x - 1",   // never ends if a mutant adds 1 instead
        "if x > 50: sum(range(10 ** 12))",   // takes hours without a turn of a loop
        "if x > 50: import os; os._exit(0)", // ends the process
        "if x > 50: import os; os.kill(os.getpid(), 9)", // the same, as if the machine did it
        "if x > 50: 'x' * 10 ** 10",         // needs too much memory
        "if x > 50: print('x' * 10 ** 6)",   // writes a lot
        "if x > 50: globals().clear()",
    ];
    for branch in branches {
        let code = format!("def f(x):\n    {branch}\n    return x + 1\n");
        let [executed, without] = run(&code, &["1", "2", "3"]);
        assert!(!surviving(&executed, 3).contains(&"return x - 1"), "{branch}: {executed:?}");
        for (with, without) in executed.executions.iter().zip(&without.executions) {
            assert_eq!(with.outcome, without.outcome, "{branch}");
        }
        assert!(
            executed.executions.iter().all(|it| matches!(it.outcome, Outcome::Return(_))),
            "{branch}: {executed:?}"
        );
        assert_eq!(executed.stable, Some(true), "{branch}");
    }
}

#[test]
fn inputs_that_hit_a_limit_are_left_out() {
    let code = "def f(x):\n    total = 0\n    while x:\n        total += x\n        x //= 2\n    return [total]\n";
    let [executed, _] = run(code, &["5", "-1", "-2", "9"]);
    let hits_limit = |execution: &Execution| matches!(execution.outcome, Outcome::Limit(_));
    assert_eq!(executed.executions[..4].iter().map(hits_limit).collect::<Vec<_>>(), [false, true, true, false]);
    assert_eq!(surviving(&executed, 4), Vec::<&str>::new());
}

#[test]
fn a_function_that_takes_too_many_steps_is_not_measured() {
    let code = "def f(x):\n    total = 0\n    for i in range(x):\n        total += i % 7\n    return total\n";
    let [executed, _] = run(code, &["6000", "7000"]);
    assert!(executed.executions.iter().all(|it| matches!(it.outcome, Outcome::Return(_))));
    assert_eq!(executed.mutants, Some(Vec::new()));
}

/// No mutant runs on the large input, because that takes too many steps. It stays far below the time limit.
#[test]
fn an_operation_on_a_large_value_takes_steps() {
    for body in [
        "return 3 ** x % 7",
        "return pow(3, x) % 7",
        "return (1 << x) % 7",
        "return len('-' * (x * 50)) % 7",
        "return sum(range(x * 30)) % 7",
        "import math; return math.comb(x, 2) % 7",
        "y = 3\n    for _ in range(x.bit_length()): y *= y\n    return y % 7",
    ] {
        let [executed, _] = run(&format!("def f(x):\n    {body}\n"), &["5", "200000"]);
        let [small, large, ..] = &executed.executions[..] else { panic!("{body}: {executed:?}") };
        assert!(!small.killed.is_empty() && large.killed.is_empty(), "{body}: {executed:?}");
        assert!(matches!(large.outcome, Outcome::Return(_)), "{body}");
    }
}

#[test]
fn large_operands_do_not_change_a_fingerprint() {
    let [weighed, unweighed] = ["2 ** (x * x)", "2 .__pow__(x * x)"]
        .map(|power| run(&format!("def f(x):\n    return {power} % 1009\n"), &["1", "2", "3"]));
    assert!(!weighed[0].behaviour.is_empty());
    assert_eq!(weighed[0].behaviour, unweighed[0].behaviour);
}

#[test]
fn an_example_that_raises_an_exception_kills_mutants() {
    let code = "def f(x):\n    if x < 0:\n        raise ValueError(x)\n    return x\n";
    let [executed, _] = run(code, &["-1", "3"]);
    assert!(!surviving(&executed, 2).contains(&"if False:"), "{executed:?}");
}

#[test]
fn a_list_that_contains_itself_is_a_result() {
    let code = "def f(x):\n    out = [x + 1]\n    out.append(out)\n    return out\n";
    let [executed, _] = run(code, &["5", "1", "9"]);
    assert_eq!(surviving(&executed, 3), Vec::<&str>::new());
}

#[test]
fn a_program_that_forges_reports_about_mutants_harms_only_itself() {
    let frame = "import os\nnumber = lambda n: n.to_bytes(4, 'little')\n\
                 frame = lambda kind, *body: kind + number(4 * len(body)) + b''.join(map(number, body))\n";
    let forgeries = [
        // Reports the end of a round that has not begun.
        "os.write(3, frame(b'L') + 3 * frame(b'A', 0) + frame(b'P') + frame(b'N', 1))\nos._exit(0)\n",
        // Reports a step that does not exist, and ends the process each time.
        "if '_mutant_' in globals():\n    os.write(3, frame(b'M', 1000))\n    os._exit(0)\n",
    ];
    let runtime = tokio::runtime::Runtime::new().expect("a runtime");
    let results = forgeries.map(|forgery| {
        let code = format!("{frame}{forgery}def f(x):\n    return x + 1\n");
        let record = record("test", "f", code, "examples = [dict(x=1), dict(x=2)]".into());
        runtime.block_on(async {
            let executor = start(&with_mutants(any_sandbox(), 40)).await;
            let result = run_record(&executor, record).await;
            executor.shutdown().await;
            result
        })
    });
    assert_eq!(results[0]["reason"], "definition_failed", "{}", results[0]);
    assert_eq!(results[1]["mutants"], serde_json::json!([]), "{}", results[1]);
}
