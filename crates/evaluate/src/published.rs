//! The published comparison for raw verdicts. It compares the text that the published script prints. That script is
//! `case2code_runner/evaluation.py`.

use serde::{Deserialize, Serialize};

use super::completion::python_strip;

const START_MARK: &str = "############ <|EXAMPLE OUTPUT START|> ############\n";
const END_MARK: &str = "############ <|EXAMPLE OUTPUT END|> ############";
/// Printed before each call.
const CALL_MARK: &str = "<|OUT|>";
/// Printed before a returned value.
const RETURN_MARK: &str = "<|RETURN|>";
/// Printed before an exception.
pub const EXCEPTION_MARK: &str = "<|EXCEPTION|>";

/// The raw verdict on an answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RawVerdict {
    /// All lines are as expected.
    Correct,
    /// A line differs, or there are more or fewer lines.
    Wrong,
    /// The program did not run to its end.
    NoOutput,
    /// The model did not finish the answer.
    Truncated,
    /// There is no such answer.
    Missing,
}

/// Judges what the published script printed. `expected` has one text for each example.
pub fn judge_output<'a>(printed: &str, expected: impl ExactSizeIterator<Item = &'a str>) -> RawVerdict {
    // The published evaluation reads the output in Python's text mode, which turns all line ends into `\n`.
    let printed = printed.replace("\r\n", "\n").replace('\r', "\n");
    let between_marks = printed.split_once(START_MARK).and_then(|(_, rest)| rest.split_once(END_MARK));
    let Some((output, _)) = between_marks else { return RawVerdict::NoOutput };

    let calls: Vec<&str> =
        python_strip(output).split(CALL_MARK).map(python_strip).filter(|call| !call.is_empty()).collect();
    if calls.len() == expected.len() && calls.into_iter().zip(expected).all(|(call, line)| call_matches(call, line)) {
        RawVerdict::Correct
    } else {
        RawVerdict::Wrong
    }
}

/// Whether the text that was printed for one call gives the expected line. For an exception, the whole text is compared.
/// For a returned value, only the value is.
fn call_matches(call: &str, expected: &str) -> bool {
    if call.contains(EXCEPTION_MARK) {
        return call == expected;
    }

    match call.split(RETURN_MARK).collect::<Vec<_>>()[..] {
        [_printed, value] => python_strip(value) == expected,
        // The published evaluation itself fails on such output.
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::{END_MARK, RawVerdict, START_MARK, judge_output};

    #[test]
    fn output_is_split_at_its_marks() {
        let cases = [
            ("<|OUT|>\n<|RETURN|> \"1\"\n", &["\"1\""][..], RawVerdict::Correct),
            (
                "<|OUT|>\nhello\r\n<|RETURN|> \"1\"\n<|OUT|>\n<|RETURN|> \"2\"\n",
                &["\"1\"", "\"2\""],
                RawVerdict::Correct,
            ),
            ("<|OUT|>\nhello\n<|EXCEPTION|> \"E: x\"\n", &["hello\n<|EXCEPTION|> \"E: x\""], RawVerdict::Correct),
            ("<|OUT|>\nhello\n<|EXCEPTION|> \"E: x\"\n", &["<|EXCEPTION|> \"E: x\""], RawVerdict::Wrong),
            ("<|OUT|>\n<|RETURN|> \"1\"\n", &["\"1\"", "\"2\""], RawVerdict::Wrong),
            ("<|OUT|>\n<|RETURN|> <|RETURN|> \"1\"\n", &["\"1\""], RawVerdict::Wrong),
            ("", &["\"1\""], RawVerdict::Wrong),
        ];
        for (output, expected, verdict) in cases {
            let printed = format!("noise\n{START_MARK}{output}{END_MARK}\n");
            assert_eq!(judge_output(&printed, expected.iter().copied()), verdict, "{output:?}");
        }
        let unfinished = format!("{START_MARK}<|OUT|>\n");
        assert_eq!(judge_output(&unfinished, ["\"1\""].into_iter()), RawVerdict::NoOutput);
        assert_eq!(judge_output(END_MARK, ["\"1\""].into_iter()), RawVerdict::NoOutput);
    }
}
