//! Asks the model to derive a function from a seed. `worker-exec` checks the answer.

use llm::{Request, request_seed};
use queue::stage::StageError;
use records::{
    Function, Generation,
    derive::{Derivation, Seed},
};

use crate::{
    model::ModelWriter,
    prompt::{PromptTemplate, PromptVariables},
    questions::{LIMIT_FACTOR, has_code},
};

/// Kinds of computations, one in each line. Without one, a model writes the same few kinds again and again.
const HINTS: &str = include_str!("../../prompts/derive-hints.txt");

/// The question about a seed. The items of a seed get different hints. Later levels keep to their seed's kind.
pub fn prompt(
    template: &PromptTemplate,
    seed: &Function,
    variables: PromptVariables,
    run_seed: u64,
) -> Result<String, minijinja::Error> {
    let lineage = seed.lineage.clone().unwrap_or_default();
    let position = request_seed(run_seed, &lineage.parent) as usize + lineage.variant as usize;
    let hint = HINTS.lines().nth(position % HINTS.lines().count());
    let variables = PromptVariables {
        level: lineage.level,
        hint: hint.filter(|_| lineage.level == 1 || lineage.variant > 1),
        ..variables
    };
    template.render(&Function { code: lineage.seed, ..Function::default() }, variables)
}

/// The start of such a question that those about other seeds share.
pub fn fixed_start<'p>(template: &PromptTemplate, seed: &Function, prompt: &'p str) -> &'p str {
    let level = seed.lineage.as_ref().map_or(0, |lineage| lineage.level);
    template.fixed_start(prompt, PromptVariables { level, ..PromptVariables::default() })
}

/// The model's answer, whatever it is.
///
/// # Errors
/// A server fails.
pub async fn derive(
    model: &ModelWriter,
    seed: Seed,
    run_seed: u64,
    wants_review: bool,
) -> Result<Derivation, StageError> {
    let (client, template) = (model.client(), &model.prompts().derive);
    let problem = seed.failed.as_ref().map(|failed| failed.problem.as_str());
    let prompt = prompt(template, &seed.function, PromptVariables { problem, ..PromptVariables::default() }, run_seed)
        .map_err(|error| StageError::Failed(format!("prompt template {}: {error:#}", template.name)))?;
    let own_seed = request_seed(run_seed, &seed.function.id);
    let fixed_bytes = Some(fixed_start(template, &seed.function, &prompt).len());
    let plain = Request { step: Some("derive"), fixed_bytes, ..client.request(&prompt, own_seed) };
    let reply = model.ask_at_length(&plain, None, LIMIT_FACTOR, &has_code).await?;
    let [prompt_tokens, completion_tokens] = seed.failed.as_ref().map(|failed| failed.tokens).unwrap_or_default();
    let generation = Generation {
        prompt: template.name.clone(),
        prompt_sha256: template.sha256.clone(),
        prompt_tokens: prompt_tokens + reply.prompt_tokens,
        completion_tokens: completion_tokens + reply.completion_tokens,
        finish_reason: reply.finish_reason,
        completion: reply.text,
        ..model.empty_generation(own_seed)
    };
    Ok(Derivation { seed, generation, repairs_left: model.repairs(), wants_review })
}
