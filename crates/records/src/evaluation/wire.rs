//! The JSON form of an [`EvaluationRequest`]. This form is the same in all releases, so `serve` and its workers need
//! not be of the same release.

use std::ops::Range;

use serde::{Deserialize, Serialize};

use super::{CallStyle, Calls, EvaluationRequest, ScriptOptions, Work};
use crate::{Function, is_false};

/// The JSON has no field for [`Calls::is_scored`]. If that flag is set, `examples` starts with this line instead.
const SCORED: &str = "# case2code: scored by value\n";

/// A request with the fields that it has in JSON. Each kind of [`Work`] uses only some of them.
#[derive(Serialize, Deserialize)]
pub(super) struct WireRequest {
    function: Function,
    /// The examples, the text on stdin, or the generator.
    examples: String,
    manner: CallStyle,
    runs: WireWork,
    cpu_limit_ms: Option<u64>,
    #[serde(default, skip_serializing_if = "is_false")]
    is_timed: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    script: Option<ScriptOptions>,
}

/// The kind of [`Work`], with those of its values that have no field in [`WireRequest`].
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum WireWork {
    /// Holds [`Calls::indices`].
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
    fn from(wire: WireRequest) -> Self {
        let WireRequest { function, examples, manner: style, runs, cpu_limit_ms, is_timed, script } = wire;

        let work = match runs {
            WireWork::Once(indices) => {
                let is_scored = examples.starts_with(SCORED);
                let examples = examples.strip_prefix(SCORED).unwrap_or(&examples).to_owned();
                Work::Once(Calls { examples, indices, style, is_timed, is_scored })
            }
            WireWork::Twice => Work::Twice { examples, style },
            WireWork::Script => Work::Script { stdin: examples, options: script.unwrap_or_default() },
            WireWork::Measured => Work::Measure { examples },
            WireWork::Draw { seeds, is_checked } => Work::Draw { generator: examples, seeds, is_checked },
            WireWork::Steps { count, limit_factor, has_other_seed } => {
                Work::Steps { count, limit_factor, has_other_seed }
            }
        };
        Self { function, work, cpu_limit_ms }
    }
}

impl From<EvaluationRequest> for WireRequest {
    fn from(request: EvaluationRequest) -> Self {
        let EvaluationRequest { function, work, cpu_limit_ms } = request;
        let with_defaults = |examples, runs| Self {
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
                Self { manner: style, is_timed, ..with_defaults(examples, WireWork::Once(indices)) }
            }
            Work::Twice { examples, style } => Self { manner: style, ..with_defaults(examples, WireWork::Twice) },
            Work::Script { stdin, options } => Self { script: Some(options), ..with_defaults(stdin, WireWork::Script) },
            Work::Measure { examples } => with_defaults(examples, WireWork::Measured),
            Work::Draw { generator, seeds, is_checked } => {
                with_defaults(generator, WireWork::Draw { seeds, is_checked })
            }
            Work::Steps { count, limit_factor, has_other_seed } => {
                with_defaults(String::new(), WireWork::Steps { count, limit_factor, has_other_seed })
            }
        }
    }
}
