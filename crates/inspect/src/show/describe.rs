//! Formats an executed function, a sample or a rejection as text for the terminal.

use dataset::output::{distributions::origin_name, funnel::FunnelStep, review_counts::ReviewCounts};
use records::{ExecutedFunction, Execution, Measures, Mutant, Outcome, Rejection, Sample, derive::Lineage};

/// Everything that a run has recorded about a function, in sections that begin with `---`.
pub fn describe_executed(executed: &ExecutedFunction) -> String {
    let mut text = format!("{}\n\n", executed.function.id);
    text += &describe_parent(executed);
    text += &describe_models(executed);

    // For a function with switches, only its code and its generator are shown.
    if let Some(variants) = &executed.variants {
        let count = variants.all.len();
        text += &format!("--- function with switches: {count} variants\n{}\n\n", variants.switched_code.trim_end());
        text += &format!("--- generator\n{}\n\n", variants.generator.trim_end());
        return text;
    }

    text += &format!("--- function\n{}\n\n", executed.function.program().trim_end());
    text += &describe_inputs(executed);
    text += &describe_outcomes(executed);
    text += &describe_mutants(executed);
    text += &describe_review(executed);
    text += &describe_original(executed);
    text + "\n"
}

/// Describes the parent of a derived function.
fn describe_parent(executed: &ExecutedFunction) -> String {
    let Some(Lineage { parent, level, seed, intent, .. }) = executed.function.lineage.as_deref() else {
        return String::new();
    };
    format!("--- parent: {parent}\n{}\n\n--- derived at level {level}\n{intent}\n\n", seed.trim_end())
}

fn describe_models(executed: &ExecutedFunction) -> String {
    let generation = &executed.generation;
    let Some(reviewer) = &generation.reviewer else { return String::new() };

    let reader = generation.reader.as_ref().map(|name| format!(", blind reader {name}")).unwrap_or_default();
    format!("--- models: writer {}, reviewer {reviewer}{reader}\n\n", generation.model)
}

fn describe_inputs(executed: &ExecutedFunction) -> String {
    let generation = &executed.generation;
    let heading = format!("--- inputs: {} by {}, prompt {}", generation.method, generation.model, generation.prompt);
    format!("{heading}\n{}\n\n", generation.completion.trim_end())
}

fn describe_outcomes(executed: &ExecutedFunction) -> String {
    let sandbox = &executed.sandbox;
    let stability = match executed.stable {
        Some(true) => "stable",
        Some(false) => "unstable",
        None => "stability not checked",
    };

    let mut text = format!("--- outcomes: Python {}, {}, {stability}\n", sandbox.python, sandbox.backend);
    text.extend(executed.executions.iter().map(describe_call));
    text
}

/// One line with a call and its outcome.
fn describe_call(execution: &Execution) -> String {
    let Execution { input, outcome, lines, steps, origin, mark, questions, .. } = execution;
    let mut text = match outcome {
        Outcome::Return(repr) => format!("{input} -> {repr}"),
        Outcome::Error(error) => format!("{input} raises {}: {}", error.class, error.message),
        Outcome::Limit(limit) => format!("{input} hit the limit: {limit:?}"),
    };

    if origin.is_some() {
        text += &format!("   from {}", origin_name(*origin));
    }
    if let Some(mark) = mark {
        text += &format!("   {}", stored_name(mark));
    }
    if let Some(lines) = lines {
        text += &format!("   lines {lines:?}");
    }
    if let Some(steps) = steps {
        text += &format!("   {steps} steps");
    }
    if questions.beats_lazy_calls == Some(false) {
        text += "   a lazy call returns the same";
    }
    text + "\n"
}

/// Lists the mutants that survive.
fn describe_mutants(executed: &ExecutedFunction) -> String {
    let Some(mutants) = &executed.mutants else { return String::new() };

    let mut survivors = Vec::new();
    for (index, mutant) in (0..).zip(mutants) {
        let is_killed = executed.executions.iter().any(|call| call.is_in_use() && call.killed.contains(&index));
        if !is_killed {
            survivors.push(mutant);
        }
    }

    let mut text = format!("\n--- mutants: {} of {} have the same outcomes\n", survivors.len(), mutants.len());
    for Mutant { line, code, .. } in survivors {
        text += &format!("line {line}: {code}\n");
    }
    text
}

fn describe_review(executed: &ExecutedFunction) -> String {
    let counts = ReviewCounts::from(executed);
    let Some(review) = executed.review.as_ref().filter(|_| counts.seen() > 0) else { return String::new() };

    let mut text = format!("\n--- review: {} calls dropped, {} added", counts.dropped_calls, counts.added_calls);
    text += &format!("; blind attempt: {}\n", stored_name(review.attempt));

    if !review.untrusted.is_empty() {
        text += &format!("not judged: {}\n", review.untrusted.subjects());
    }
    text.extend(review.refused_rewrite.iter().map(|problem| format!("the rewrite was refused: {problem}\n")));
    text.extend(review.refused_mending.iter().map(|problem| format!("the fixed function was refused: {problem}\n")));
    text.extend(review.refused_generator.iter().map(|problem| format!("a generator was refused: {problem}\n")));
    text.extend(review.generator.iter().map(|source| format!("\n--- generator\n{source}")));
    text
}

/// If the review has repaired a fault in the function, shows that fault and the code as it was.
fn describe_original(executed: &ExecutedFunction) -> String {
    let Some(original) = &executed.original else { return String::new() };

    let faults = original.review.iter().flat_map(|review| &review.fault);
    let sentence: String = faults.map(|fault| &*fault.sentence).collect();
    format!("\n--- before the reviewer fixed it: {sentence}\n{}", original.function.program())
}

/// The name under which a variant of an enum is stored.
fn stored_name(variant: impl serde::Serialize) -> String {
    serde_json::json!(variant).as_str().unwrap_or_default().to_owned()
}

/// A headline with facts about the sample, followed by its prompt and its completion.
pub fn describe_sample(sample: &Sample) -> String {
    // A question is about one call, so its other examples and its mutants test nothing.
    let is_induction = sample.task == "induction";

    let mut text = sample.id.clone();
    text += &if is_induction { describe_counts(sample) } else { describe_question(sample) };
    text += &describe_traits(sample);
    if let Some(difficulty) = &sample.difficulty
        && let Some(rate) = difficulty.pass_rate
    {
        text += &format!(", pass rate {rate:.2} in {} attempts of {}", difficulty.attempts, difficulty.model);
    }
    text += "\n\n";

    if is_induction {
        text += &describe_origins(sample);
    }
    text += &format!("--- prompt\n{}\n", sample.prompt.trim_end());
    text += &format!("--- completion\n{}\n", sample.completion.trim_end());
    text
}

fn describe_counts(sample: &Sample) -> String {
    let mut text = String::new();
    if !sample.examples.is_empty() {
        text += &format!(": {} examples, {} shown", sample.examples.len(), sample.shown.len());
    }

    let Measures { mutants, killed, .. } = sample.measures;
    if mutants > 0 {
        text += &format!(", {killed} of {mutants} mutants of the answer killed");
    }
    text
}

fn describe_question(sample: &Sample) -> String {
    let steps = sample.measures.steps.map(|steps| format!(", {steps} steps")).unwrap_or_default();
    format!(": {}{steps}", sample.task)
}

fn describe_traits(sample: &Sample) -> String {
    let traits = &sample.traits;
    let mut text = String::new();

    if let Some(parent) = &traits.parent {
        text += &format!(", level {}, derived from {parent}", traits.level);
    }
    if let Some(switches) = &traits.switches {
        let switched_on = switches.iter().filter(|(_, value)| value.as_bool() == Some(true));
        let names: Vec<&str> = switched_on.map(|(name, _)| name.as_str()).collect();
        text += &format!(", the variant with {}", names.join(", "));
    }
    if traits.mended {
        text += ", fixed by the reviewer";
    }
    if traits.masked {
        text += ", with a masked name";
    }
    if traits.episodes_only {
        text += ", fit only for episodes";
    }
    text
}

/// Lists the examples for which the sample says where they come from.
fn describe_origins(sample: &Sample) -> String {
    let mut lines = String::new();
    for (index, example) in sample.examples.iter().enumerate() {
        if example.origin.is_some() {
            let side = if sample.shown.contains(&index) { "shown" } else { "held out" };
            lines += &format!("{side:8}  {:9}  {}\n", origin_name(example.origin), example.input);
        }
    }

    if lines.is_empty() { lines } else { format!("--- origins\n{lines}\n") }
}

/// `executed` is the record of the function, if it has one.
pub fn describe_rejection(rejection: &Rejection, executed: Option<&ExecutedFunction>) -> String {
    let Rejection { id, reason, detail, .. } = rejection;
    let end = match FunnelStep::of_rejection(rejection, executed) {
        FunnelStep::Failed => "failed".to_owned(),
        step => format!("rejected by {}", step.name()),
    };
    let code = rejection.source();
    format!("{id}: {end}: {reason}\n{detail}\n{}\n\n{}\n", reason.describe(), code.trim_end())
}
