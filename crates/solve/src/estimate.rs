//! `--dry-run`: what the answers would cost.

use std::fmt::Write as _;

use evaluate::prompt::QuestionTemplate;
use llm::{budget::estimated_tokens, price::Tokens, settings::LlmSettings};
use runtime::error::Failure;

use crate::input::InputShard;

/// Describes the first prompt, and the calls, tokens and cost of answering every prompt `attempts` times.
///
/// # Errors
/// A setting is wrong, or the samples cannot be read.
pub fn describe(
    shards: &[InputShard],
    attempts: u32,
    settings: &LlmSettings,
    template: &QuestionTemplate,
) -> Result<String, Failure> {
    let mut text = String::new();
    let mut samples = 0;
    let mut prompt_tokens = 0;
    let mut answer_tokens = 0;
    for sample in shards.iter().flat_map(InputShard::samples) {
        let sample = sample?;
        let prompt = template.render(&sample.prompt, &sample.function_name)?;
        if samples == 0 {
            text = format!("=== prompt for {}\n{}\n\n", sample.id, prompt.trim_end());
        }
        samples += 1;
        prompt_tokens += u64::from(attempts) * estimated_tokens(&prompt);
        answer_tokens += u64::from(attempts) * estimated_tokens(&sample.completion);
    }

    let calls = samples * u64::from(attempts);
    let max_tokens = (calls * u64::from(settings.sampling.max_tokens)).max(answer_tokens);
    text += &format!("{samples} samples, {calls} calls, about {prompt_tokens} prompt tokens\n");
    text += &format!("completion tokens: {answer_tokens} without any reasoning, {max_tokens} at most\n");
    if let Some(price) = settings.price()? {
        let [least, most] = [answer_tokens, max_tokens].map(|tokens| price.of(Tokens::new(prompt_tokens, tokens)));
        writeln!(text, "cost: {least:.4} to {most:.4}").map_err(anyhow::Error::from)?;
    }
    Ok(text + "changed prompts (--reattempts) and further turns (--revise) come on top\n")
}
