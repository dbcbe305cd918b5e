//! What a user sees of a run: its summary, and the last metrics of its coordinator.

use std::fs;

use crate::{
    broker::free_port,
    process::{Running, command, counts, expect_exit, wait_until},
    review::Scene,
    standing::{DEADLINE, Fleet, ONE_REQUEST_EACH, json},
};

/// One function, and an item for each of six reasons of the collector.
const MIXED: &str = "def fee(size):\n    return size * 3 if size > 7 else size + 1\n\
    def a():\n    return 1\ndef b(x):\n    print(x)\nasync def c(x):\n    return x\n\
    def d(x):\n    return other(x) + 1\ndef e(x):\n    return 2\ndef f(x):\n    return input(x) + x\n";

#[test]
fn the_summary_begins_with_samples_and_cost_and_explains_five_reasons() {
    let scene = Scene::new(MIXED, |step, _| match step {
        "inputs" => "```python\nexamples = [dict(size=1), dict(size=5), dict(size=12), dict(size=30)]\n```".into(),
        _ => testing::script::judged("trivial", "none"),
    });
    let said = expect_exit(0, scene.path(), &scene.line("out", "--review on --price 1,4"));
    let summary: Vec<_> =
        said.lines().skip_while(|line| !line.starts_with("0 samples from 1 functions, cost 0.")).collect();
    assert_eq!(summary.len(), 9, "{said}");
    assert!(summary[1].starts_with("7 items = 0 accepted (0 samples) + 7 rejected, in "), "{said}");
    assert_eq!(summary[2].trim(), "1  trivial: There is nothing to infer (review)");
    assert_eq!(summary[3].trim(), "1  async: The function is `async` (collecting)");
    assert_eq!(summary[7].trim(), "2  for other reasons, which the report lists");
    assert_eq!(counts(&scene.path().join("out"))["without_model"], 0, "the model has rejected the function");
}

#[test]
fn a_coordinator_that_was_never_scraped_tells_how_it_has_ended() {
    let fleet = Fleet::with_functions(6);
    let folder = fleet.scene.path();
    let _workers = [fleet.llm_worker(""), fleet.worker("worker-exec", "")];
    let last_metrics = |flags: &str, exit_code| {
        let (address, log) = (format!("127.0.0.1:{}", free_port()), folder.join("log"));
        let line = format!("run corpus --fleet --run r --out out --metrics-addr {address} {ONE_REQUEST_EACH} {flags}");
        let log_file = fs::File::create(&log).expect("a file");
        let mut run = Running(command(folder, &fleet.line(&line)).stderr(log_file).spawn().expect("it starts"));
        wait_until("it waits", DEADLINE, || fs::read_to_string(&log).is_ok_and(|said| said.contains("final metrics")));
        let metrics = crate::process::page(&address, "/metrics");
        assert_eq!(run.wait(DEADLINE), Some(exit_code));
        metrics
    };
    let at_budget = last_metrics("--max-tokens-total 3000", 5);
    assert!(at_budget.contains("case2code_run_state{state=\"out_of_budget\",run=\"r\"} 1\n"), "{at_budget}");
    let refused = last_metrics("--seed 77", 2);
    assert!(refused.contains("case2code_run_state{state=\"failed\",run=\"r\"} 1\n"), "{refused}");
    assert!(!refused.contains("case2code_sink_samples_total"), "it must not hide the totals of the one before");
    assert!(!refused.contains("case2code_totals_time_seconds"), "{refused}");
    // The second start finds the run finished.
    for metrics in [last_metrics(crate::process::HIGH_LIMIT, 0), last_metrics("", 0)] {
        let run = json(&folder.join("out/run.json"));
        for series in [
            "case2code_run_state{state=\"finished\",run=\"r\"} 1\n".to_owned(),
            "case2code_totals_time_seconds{of=\"items\",run=\"r\"} ".to_owned(),
            "case2code_totals_time_seconds{of=\"usage\",run=\"r\"} ".to_owned(),
            "case2code_run_functions{measure=\"done\",run=\"r\"} 6\n".to_owned(),
            format!("case2code_sink_samples_total{{run=\"r\"}} {}\n", run["counts"]["samples"]),
            format!("case2code_run_usage{{measure=\"requests\",run=\"r\"}} {}\n", run["usage"]["calls"]),
        ] {
            assert!(metrics.contains(&series), "{series} is not in {metrics}");
        }
        assert!(!metrics.contains("case2code_sink_disk_free_bytes{run=\"r\"} 0\n"));
    }
}
