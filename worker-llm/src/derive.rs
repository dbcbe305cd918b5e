//! Asks the model to derive a new function from existing code (`--derive`). `worker-exec` checks the answer.
//!
//! That code is the function's seed, which has nothing to do with the random seeds of the run and of its requests.

use llm::{Request, request_seed};
use queue::stage::StageError;
use records::{
    Function, Generation,
    derive::{Derivation, Lineage, Seed},
};

use crate::{
    model::{ModelWriter, affinity_of},
    prompt::{PromptTemplate, PromptVariables},
    questions::{LIMIT_FACTOR, has_code},
};

/// Kinds of computations, one on each line. Without such a hint, a model writes the same few kinds again and again.
const HINTS: &str = include_str!("../../prompts/derive-hints.txt");

/// Asks the model to derive a function, and returns its answer unchecked.
///
/// # Errors
/// A server fails.
pub async fn derive(
    model: &ModelWriter,
    seed: Seed,
    run_seed: u64,
    wants_review: bool,
) -> Result<Derivation, StageError> {
    let template = &model.prompts().derive;
    let problem = seed.failed.as_ref().map(|failed| failed.problem.as_str());
    let variables = PromptVariables { problem, ..PromptVariables::default() };
    let prompt = prompt(template, &seed.function, variables, run_seed)
        .map_err(|error| StageError::Failed(format!("prompt template {}: {error:#}", template.name)))?;

    let random_seed = request_seed(run_seed, &seed.function.id);
    let fixed_bytes = Some(fixed_start(template, &seed.function, &prompt).len());
    let affinity = Some(affinity_of(&seed.function.id));
    let request =
        Request { step: Some("derive"), fixed_bytes, affinity, ..model.client().request(&prompt, random_seed) };
    let reply = model.ask_at_length(&request, None, LIMIT_FACTOR, &has_code).await?;

    // If this is the second try, the tokens of the failed answer count too.
    let [earlier_prompt_tokens, earlier_completion_tokens] =
        seed.failed.as_ref().map_or([0, 0], |failed| failed.tokens);
    let generation = Generation {
        prompt: template.name.clone(),
        prompt_sha256: template.sha256.clone(),
        prompt_tokens: earlier_prompt_tokens + reply.prompt_tokens,
        completion_tokens: earlier_completion_tokens + reply.completion_tokens,
        finish_reason: reply.finish_reason,
        completion: reply.text,
        ..model.empty_generation(random_seed)
    };
    Ok(Derivation { seed, generation, repairs_left: model.max_repairs(), wants_review })
}

/// Renders the question about a seed.
pub fn prompt(
    template: &PromptTemplate,
    seed: &Function,
    variables: PromptVariables,
    run_seed: u64,
) -> Result<String, minijinja::Error> {
    let lineage = seed.lineage.clone().unwrap_or_default();
    let variables = PromptVariables { level: lineage.level, hint: choose_hint(&lineage, run_seed), ..variables };
    template.render(&Function { code: lineage.seed, ..Function::default() }, variables)
}

/// Chooses the kind of computation for a new function. The functions of one seed get different hints.
fn choose_hint(lineage: &Lineage, run_seed: u64) -> Option<&'static str> {
    // Above level 1, the seed is a derived function itself. The first function that is derived from such a seed gets no
    // hint, so that it keeps to the seed's kind of computation.
    let gets_hint = lineage.level == 1 || lineage.variant > 1;
    if !gets_hint {
        return None;
    }

    let position = request_seed(run_seed, &lineage.parent) as usize + lineage.variant as usize;
    HINTS.lines().nth(position % HINTS.lines().count())
}

/// Returns the start of the `prompt` about a seed that the prompts about other seeds share.
pub fn fixed_start<'p>(template: &PromptTemplate, seed: &Function, prompt: &'p str) -> &'p str {
    let level = seed.lineage.as_ref().map_or(0, |lineage| lineage.level);
    template.fixed_start(prompt, PromptVariables { level, ..PromptVariables::default() })
}
