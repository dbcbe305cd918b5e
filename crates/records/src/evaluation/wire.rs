//! The JSON of an evaluation's request. It is the same in all releases, so `serve` and its workers need not match.

use std::ops::Range;

use serde::{Deserialize, Serialize};

use super::{CallStyle, Calls, EvaluationRequest, ScriptOptions, Work};
use crate::{Function, is_false};

/// How the JSON spells [`Calls::is_scored`]: `examples` starts with this line.
const SCORED: &str = "# case2code: scored by value\n";

#[derive(Serialize, Deserialize)]
pub(super) struct WireRequest {
    function: Function,
    /// The examples, the text on stdin, or the generator.
    examples: String,
    manner: CallStyle,
    runs: Runs,
    cpu_limit_ms: Option<u64>,
    #[serde(default, skip_serializing_if = "is_false")]
    is_timed: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    script: Option<ScriptOptions>,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Runs {
    Once(Option<Vec<usize>>),
    Twice,
    Script,
    #[serde(alias = "screened")]
    Measured,
    Draw {
        seeds: Range<u64>,
        is_checked: bool,
    },
    Steps {
        count: usize,
        limit_factor: u8,
        has_other_seed: bool,
    },
}

impl From<WireRequest> for EvaluationRequest {
    fn from(
        WireRequest { function, examples, manner: style, runs, cpu_limit_ms, is_timed, script }: WireRequest,
    ) -> Self {
        let work = match runs {
            Runs::Once(indices) => {
                let is_scored = examples.starts_with(SCORED);
                let examples = examples.strip_prefix(SCORED).unwrap_or(&examples).to_owned();
                Work::Once(Calls { examples, indices, style, is_timed, is_scored })
            }
            Runs::Twice => Work::Twice { examples, style },
            Runs::Script => Work::Script { stdin: examples, options: script.unwrap_or_default() },
            Runs::Measured => Work::Measure { examples },
            Runs::Draw { seeds, is_checked } => Work::Draw { generator: examples, seeds, is_checked },
            Runs::Steps { count, limit_factor, has_other_seed } => Work::Steps { count, limit_factor, has_other_seed },
        };
        Self { function, work, cpu_limit_ms }
    }
}

impl From<EvaluationRequest> for WireRequest {
    fn from(EvaluationRequest { function, work, cpu_limit_ms }: EvaluationRequest) -> Self {
        let plain = |examples, runs| Self {
            function,
            examples,
            manner: CallStyle::Apart,
            runs,
            cpu_limit_ms,
            is_timed: false,
            script: None,
        };
        match work {
            Work::Once(Calls { examples, indices, style, is_timed, is_scored }) => {
                let examples = if is_scored { format!("{SCORED}{examples}") } else { examples };
                Self { manner: style, is_timed, ..plain(examples, Runs::Once(indices)) }
            }
            Work::Twice { examples, style } => Self { manner: style, ..plain(examples, Runs::Twice) },
            Work::Script { stdin, options } => Self { script: Some(options), ..plain(stdin, Runs::Script) },
            Work::Measure { examples } => plain(examples, Runs::Measured),
            Work::Draw { generator, seeds, is_checked } => plain(generator, Runs::Draw { seeds, is_checked }),
            Work::Steps { count, limit_factor, has_other_seed } => {
                plain(String::new(), Runs::Steps { count, limit_factor, has_other_seed })
            }
        }
    }
}
