//! Words records for the terminal.

use dataset::output::distributions::origin_name;
use records::{ExecutedFunction, Execution, Measures, Mutant, Outcome, Rejection, Sample, Traits, derive::Lineage};

pub fn describe_executed(executed: &ExecutedFunction) -> String {
    let ExecutedFunction { function, generation, executions, stable, sandbox, mutants, review, .. } = executed;
    let (id, program, answer) = (&function.id, function.program(), generation.completion.trim_end());
    let (method, model, prompt) = (&generation.method, &generation.model, &generation.prompt);
    let mut text = format!("{id}\n\n");
    if let Some(Lineage { parent, level, seed, intent, .. }) = function.lineage.as_deref() {
        text += &format!("--- parent: {parent}\n{}\n\n--- derived at level {level}\n{intent}\n\n", seed.trim_end());
    }
    if let Some(reviewer) = &generation.reviewer {
        let reader = generation.reader.as_ref().map(|name| format!(", blind reader {name}")).unwrap_or_default();
        text += &format!("--- models: writer {model}, reviewer {reviewer}{reader}\n\n");
    }
    if let Some(variants) = &executed.variants {
        let (code, generator) = (variants.switched_code.trim_end(), variants.generator.trim_end());
        return format!(
            "{text}--- function with switches: {} variants\n{code}\n\n--- generator\n{generator}\n\n",
            variants.all.len()
        );
    }
    text += &format!("--- function\n{}\n\n", program.trim_end());
    text += &format!("--- inputs: {method} by {model}, prompt {prompt}\n{answer}\n\n");
    let stable = match stable {
        Some(true) => "stable",
        Some(false) => "unstable",
        None => "stability not checked",
    };
    text += &format!("--- outcomes: Python {}, {}, {stable}\n", sandbox.python, sandbox.backend);
    for Execution { input, outcome, lines, origin, mark, .. } in executions {
        text += &match outcome {
            Outcome::Return(repr) => format!("{input} -> {repr}"),
            Outcome::Error(error) => format!("{input} raises {}: {}", error.class, error.message),
            Outcome::Limit(limit) => format!("{input} hit the limit: {limit:?}"),
        };
        if origin.is_some() {
            text += &format!("   from {}", origin_name(*origin));
        }
        text.extend(mark.map(|mark| format!("   {}", serde_json::json!(mark).as_str().unwrap_or_default())));
        text += &lines.as_ref().map_or_else(|| "\n".to_owned(), |lines| format!("   lines {lines:?}\n"));
    }
    if let Some(mutants) = mutants {
        let is_killed =
            |mutant| executions.iter().any(|execution| execution.is_in_use() && execution.killed.contains(&mutant));
        let alive: Vec<&Mutant> = (0..).zip(mutants).filter(|(at, _)| !is_killed(*at)).map(|(_, it)| it).collect();
        text += &format!("\n--- mutants: {} of {} have the same outcomes\n", alive.len(), mutants.len());
        text.extend(alive.iter().map(|Mutant { line, code, .. }| format!("line {line}: {code}\n")));
    }
    if let Some(review) = review {
        text += &format!("\n--- review: {} calls dropped, {} added", review.dropped_calls, review.added_calls);
        text += &format!("; blind attempt: {}\n", serde_json::json!(review.attempt).as_str().unwrap_or_default());
        text.extend(review.refused_rewrite.iter().map(|problem| format!("the rewrite was refused: {problem}\n")));
        text.extend(
            review.refused_mending.iter().map(|problem| format!("the mended function was refused: {problem}\n")),
        );
        text.extend(review.refused_generator.iter().map(|problem| format!("a generator was refused: {problem}\n")));
        text.extend(review.generator.iter().map(|source| format!("\n--- generator\n{source}")));
    }
    if let Some(original) = &executed.original {
        let bug = original.review.iter().flat_map(|review| &review.fault).map(|fault| &*fault.sentence);
        text += &format!(
            "\n--- before the review has mended it: {}\n{}",
            String::from_iter(bug),
            original.function.program()
        );
    }
    text + "\n"
}

pub fn describe_sample(sample: &Sample) -> String {
    let Sample { id, examples, shown, prompt, completion, .. } = sample;
    let mut origins = String::new();
    for (index, example) in examples.iter().enumerate().filter(|(_, example)| example.origin.is_some()) {
        let side = if shown.contains(&index) { "shown" } else { "held out" };
        origins += &format!("{side:8}  {:9}  {}\n", origin_name(example.origin), example.input);
    }
    if !origins.is_empty() {
        origins = format!("--- origins\n{origins}\n");
    }
    let (examples, shown) = (examples.len(), shown.len());
    let rate = sample.difficulty.as_ref().and_then(|it| Some((it.pass_rate?, it.attempts, &it.model)));
    let rate = rate.map(|(rate, attempts, model)| format!(", pass rate {rate:.2} in {attempts} attempts of {model}"));
    let rate = rate.unwrap_or_default();
    let counts = if examples > 0 { format!(": {examples} examples, {shown} shown") } else { String::new() };
    let Measures { mutants, killed, .. } = sample.measures;
    let kills =
        if mutants > 0 { format!(", {killed} of {mutants} mutants of the answer killed") } else { String::new() };
    let Traits { parent, level, episodes_only, .. } = &sample.traits;
    let mut lineage = parent.as_ref().map(|it| format!(", level {level}, derived from {it}")).unwrap_or_default();
    if let Some(switches) = &sample.traits.switches {
        let on = switches.iter().filter(|(_, is_on)| **is_on == true).map(|(name, _)| name.as_str());
        lineage += &format!(", the variant with {}", on.collect::<Vec<_>>().join(", "));
    }
    lineage += if sample.traits.mended { ", mended by its review" } else { "" };
    lineage += if sample.traits.masked { ", with a masked name" } else { "" };
    lineage += if *episodes_only { ", fit only for episodes" } else { "" };
    format!(
        "{id}{counts}{kills}{lineage}{rate}\n\n{origins}--- prompt\n{}\n--- completion\n{}\n",
        prompt.trim_end(),
        completion.trim_end()
    )
}

pub fn describe_rejection(rejection: &Rejection) -> String {
    let Rejection { id, stage, reason, detail, .. } = rejection;
    let code = rejection.source();
    format!("{id}: rejected by {stage}: {reason}\n{detail}\n{}\n\n{}\n", reason.describe(), code.trim_end())
}
