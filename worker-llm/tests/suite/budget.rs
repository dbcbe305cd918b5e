//! How tokens are counted, what happens at a limit, and how a run is estimated.

use clap::Parser;
use llm::{
    budget::{Budget, Usage},
    price::Price,
};
use queue::stage::{Stage, StageError};
use records::Function;
use worker_llm::{WriteTask, Writer, estimate::Estimate, settings::WriterSettings};

use crate::fake::{ONE_MODEL, Reply, serve};

#[derive(Parser)]
struct Cli {
    #[command(flatten)]
    writer: WriterSettings,
}

fn settings(flags: &[&str]) -> WriterSettings {
    Cli::try_parse_from([&["test"], flags].concat()).expect("the flags are valid").writer.without_auto()
}

fn function(id: &str) -> Function {
    Function {
        id: id.into(),
        name: "f".into(),
        parameters: vec!["a".into()],
        code: "def f(a):\n    return a + 1\n".into(),
        context: String::new(),
        validation: false,
        lineage: None,
        extraction: None,
        is_mendable: false,
        has_long_context: false,
        calls: Vec::new(),
        meta: serde_json::Map::new(),
    }
}

#[test]
fn errors_about_prices_and_limits_name_the_flag() {
    let cases: &[(&[&str], Option<&str>)] = &[
        (&["--price", "0.15,0.6"], None),
        (&["--price", "0, 0"], None),
        (&["--price", "1,2", "--max-cost", "0.5", "--max-tokens-total", "1"], None),
        (&["--price", "1"], Some("--price")),
        (&["--price", "1,2,3,4,5"], Some("--price")),
        (&["--price", "1,-2"], Some("--price")),
        (&["--price", "1,inf"], Some("--price")),
        (&["--price", "a,b"], Some("--price")),
        (&["--max-cost", "1"], Some("--price")),
        (&["--price", "1,2", "--max-cost", "0"], Some("--max-cost")),
    ];
    for (flags, wrong_flag) in cases {
        match (settings(flags).budget(Usage::default()), wrong_flag) {
            (Ok(_), None) => {}
            (Err(failure), Some(flag)) => {
                assert!(failure.to_string().contains(flag), "{flags:?}: {failure}");
                assert_eq!(failure.exit_code(), 2, "{flags:?}");
            }
            (result, _) => panic!("{flags:?}: {result:?}"),
        }
    }
}

#[test]
fn a_limit_is_reached_at_exactly_its_value() {
    let usage = |prompt_tokens, completion_tokens| Usage { prompt_tokens, completion_tokens, ..Usage::default() };
    let price = Price { prompt: 1.0, completion: 2.0, cached: 1.0, cache_write: 1.0 };
    // Limit on tokens, limit on cost, usage of earlier processes, usage of this one, and the limit that is reached.
    let cases = [
        (None, None, usage(1 << 40, 0), usage(1, 1), None),
        (Some(100), None, usage(0, 0), usage(50, 49), None),
        (Some(100), None, usage(0, 0), usage(50, 50), Some("--max-tokens-total 100")),
        (Some(100), None, usage(60, 40), usage(0, 0), Some("--max-tokens-total 100")),
        (None, Some(3.0), usage(1_000_000, 0), usage(0, 999_999), None),
        (None, Some(3.0), usage(1_000_000, 0), usage(0, 1_000_000), Some("--max-cost 3")),
    ];
    for (tokens, cost, before, now, reached) in cases {
        let budget = Budget::new(Some(price).into(), tokens, cost, before.clone());
        budget.spend(&now);
        assert_eq!(budget.total().tokens(), before.tokens() + now.tokens());
        assert_eq!(budget.exhausted().is_cancelled(), reached.is_some(), "{budget:?}");
        match reached {
            Some(flag) => assert!(budget.why().expect("a reason").contains(flag), "{budget:?}"),
            None => assert_eq!(budget.why(), None),
        }
    }
}

#[tokio::test]
async fn no_request_is_sent_after_the_limit() {
    let (url, script) = serve(ONE_MODEL, &[Reply::RateLimit("0")]).await;
    let settings = settings(&["--llm-url", &url, "--max-tokens-total", "600"]);
    let budget = settings.budget(Usage::default()).expect("the limit is valid");
    let writer = Writer::start(&settings, budget).await.expect("the server runs");
    for id in ["x", "y"] {
        writer.process(WriteTask::Write(function(id)), 7).await.expect("an answer");
    }
    let usage = writer.budget().total();
    // The test request at the start, three that find the dialect, one request that hits the rate limit, and two that are answered.
    assert_eq!((usage.calls, usage.retries, usage.prompt_tokens), (7, 1, 500), "{usage:?}");
    assert_eq!((usage.completion_tokens, usage.cached_tokens), (100, 320), "{usage:?}");
    let inputs = llm::budget::StepUsage { answers: 2, prompt_tokens: 200, cached_tokens: 128, completion_tokens: 40 };
    assert_eq!(usage.steps, [("inputs".to_owned(), inputs)].into());
    assert!(writer.budget().exhausted().is_cancelled());
    match writer.process(WriteTask::Write(function("z")), 7).await {
        Err(StageError::Unavailable(reason)) => assert!(reason.contains("--max-tokens-total 600"), "{reason}"),
        other => panic!("{other:?}"),
    }
    assert_eq!(script.requests.lock().expect("no test panicked").len(), 3, "another request was sent");
}

#[test]
fn an_estimate_needs_no_server() {
    let flags = ["--rounds", "2", "--max-tokens", "10", "--price", "1,2", "--review", "off"];
    let mut estimate = Estimate::new(&settings(&flags), 0, Default::default()).expect("the settings are valid");
    let prompt = estimate.add(&function("x")).expect("it renders").expect("a prompt");
    assert!(prompt.contains("return a + 1"), "{prompt}");
    let tokens = 2 * prompt.chars().count().div_ceil(4);
    let text = estimate.describe().expect("the price is valid");
    let row = |text: &str, name: &str| -> Vec<f64> {
        let cells = text.lines().find_map(|line| line.strip_prefix(name)).expect("a row").split_whitespace();
        cells.map(|cell| cell.parse().expect("a number")).collect()
    };
    let rows = ["calls", "prompt tokens", "completion tokens"].map(|name| row(&text, name));
    assert_eq!(rows, [[2.0; 2], [tokens as f64; 2], [20.0; 2]]);
    assert!((row(&text, "cost")[1] - (tokens as f64 + 40.0) / 1e6).abs() < 1e-4, "{text}");
    let mut reviewing = Estimate::new(&settings(&flags[..6]), 0, Default::default()).expect("the settings are valid");
    reviewing.add(&function("x")).expect("it renders");
    let text = reviewing.describe().expect("the price is valid");
    assert_eq!([row(&text, "calls")[1], row(&text, "completion tokens")[1]], [8.0, 140.0]);
    assert!(row(&text, "cost")[0] < row(&text, "cost")[1] && row(&text, "cost for a sample")[0] > 0.0, "{text}");
    let mut builtin =
        Estimate::new(&settings(&["--writer", "builtin"]), 0, Default::default()).expect("the settings are valid");
    assert_eq!(builtin.add(&function("x")).expect("nothing to render"), None);
    assert!(builtin.describe().expect("there is no price").contains("no calls"));
}

#[test]
fn cached_tokens_and_cache_writes_have_their_prices() {
    let usage =
        Usage { prompt_tokens: 7_000_000, cached_tokens: 2_000_000, cache_write_tokens: 4_000_000, ..Usage::default() };
    let cost = |price: &str| usage.cost(&price.parse::<Price>().ok().into());
    let expected = [Some(8.0), Some(7.0), Some(10.0), None];
    assert_eq!(["1,9", "1,9,0.5", "1,9,0.5,2", "1,9,0.5,2,3"].map(cost), expected);
}
