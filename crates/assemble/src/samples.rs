//! Makes the samples of an executed function, with what its review has found.

use basics::profile::Profile;
use python::presentation::with_imports;
use records::{ExecutedFunction, Mark, Rejection, Sample, Traits, reason::Reason, review::Review};

use super::{
    assembler::{Assembled, Assembler, samples_of},
    examples::make_readable,
    finish::with_imports_of_results,
    program::mask_name,
    settings::{AnswerForm, Task},
};

/// Makes samples from an executed function, or rejects it. The result depends only on the arguments.
pub fn assemble(mut executed: ExecutedFunction, assembler: &Assembler) -> Result<Vec<Sample>, Box<Rejection>> {
    if executed.lacks_verdict && executed.original.is_none() && assembler.needs_verdicts() {
        let detail = format!("the review gave no usable verdict{}--skip-filters unreviewed", Rejection::FLAG_HINT);
        return Err(Box::new(Rejection::of(&executed, Reason::Unreviewed, detail)));
    }
    if executed.variants.is_some() {
        let unknown = || Box::new(Rejection::of(&executed, Reason::BadSwitches, "this command makes no variants"));
        return assembler.of_variants.ok_or_else(unknown)?(&executed, assembler);
    }
    if let Some(original) = executed.original.take() {
        let Some(mut samples) = assembler.mends().then(|| assemble(executed, assembler).ok()).flatten() else {
            return assemble(*original, assembler);
        };
        for sample in &mut samples {
            sample.traits.mended = true;
            sample.traits.original_code = Some(original.function.program());
        }
        return Ok(samples);
    }
    if let Some(mismatch) = executed.mismatch.as_ref().filter(|_| assembler.checks_answers()) {
        return Err(Box::new(Rejection::of(&executed, Reason::AnswerMismatch, mismatch)));
    }
    Ok(assemble_calls(executed.in_use(), assembler)?.into_iter().map(|(sample, _)| sample).collect())
}

/// `original` has no dropped calls.
pub(crate) fn assemble_calls(
    mut original: ExecutedFunction,
    assembler: &Assembler,
) -> Result<Vec<Assembled>, Box<Rejection>> {
    let is_strict = assembler.settings.profile == Profile::Strict;
    // The reader's examples are too many or too few for another range.
    if original.review.as_ref().is_some_and(|it| it.shown != String::from(assembler.settings.shown)) {
        original.executions.iter_mut().for_each(|it| _ = it.mark.take_if(|mark| *mark == Mark::Shown));
    }
    settle_format_4(&mut original);
    let rewritten = original.rewritten().filter(|_| assembler.settings.answer_form() == AnswerForm::Clean);
    // The rules need to know only that there was a review, and what it says about the name.
    let review = original.review.as_mut().map(|review| {
        let for_rules = Box::new(Review { masks_name: review.masks_name, ..Review::default() });
        std::mem::replace(review, for_rules)
    });
    let lineage = original.function.lineage.as_ref();
    let traits = Traits {
        parent: lineage.map(|it| it.parent.clone()),
        level: lineage.map_or(0, |it| it.level),
        family: lineage.map(|it| it.family.clone()),
        // At the first level, the examples that answer the reader are enough.
        episodes_only: lineage.is_some_and(|it| it.level > 1) && review.as_ref().is_some_and(|it| it.is_open),
        behaviour: original.behaviour.clone(),
        prints: original.executions.iter().any(|it| it.effects.prints),
        changes_arguments: original.executions.iter().any(|it| !it.effects.changes.is_empty()),
        reviewed: review.is_some(),
        rewritten: rewritten.is_some(),
        mended: lineage.is_some_and(|it| it.is_mended),
        blind_attempt: review.as_ref().map(|it| it.attempt).unwrap_or_default(),
        generator: review.as_ref().and_then(|it| it.generator.clone()),
        ..Traits::default()
    };
    let review = review.filter(|_| is_strict).unwrap_or_default();
    if let Some(fault) = review.fault.as_ref().filter(|it| !assembler.skipped_rules.contains(&it.reason)) {
        return Err(Box::new(Rejection::of(&original, fault.reason, format!("review: {}", fault.sentence))));
    }
    let imports = if is_strict { make_readable(&mut original) } else { String::new() };
    let samples = match rewritten {
        None => samples_of(&original, &imports, assembler)?,
        Some(mut rewritten) => {
            let own_imports = make_readable(&mut rewritten);
            let samples = samples_of(&rewritten, &own_imports, assembler).map_err(|it| {
                Rejection::of(&original, it.reason, format!("as the review has rewritten it: {}", it.detail))
            })?;
            let code = with_imports(&original.function.program(), &imports);
            let with_code = |(sample, executions): Assembled| {
                let code = match sample.function_name == original.function.name {
                    true => code.clone(),
                    false => mask_name(&code, &original.function.name).filter(|it| it.1 == sample.function_name)?.0,
                };
                Some((Sample { code: with_imports_of_results(&code, &sample.examples), ..sample }, executions))
            };
            // Both programs must have the name that the prompt asks for.
            let Some(samples) = samples.into_iter().map(with_code).collect() else {
                original.review = Some(Box::new(Review { rewrite: None, ..*review }));
                return assemble_calls(original, assembler);
            };
            samples
        }
    };
    let with_traits = |(sample, executions): Assembled| {
        let episodes_only =
            sample.traits.episodes_only || traits.episodes_only && sample.task == Task::Induction.as_str();
        (
            Sample { traits: Traits { episodes_only, masked: sample.traits.masked, ..traits.clone() }, ..sample },
            executions,
        )
    };
    Ok(samples.into_iter().map(with_traits).collect())
}

/// A record of format 4 only says on which calls its blind attempt differs. The prompt shows the shortest of them.
fn settle_format_4(executed: &mut ExecutedFunction) {
    let differing = executed.executions.iter_mut();
    let mut differing: Vec<_> =
        differing.filter(|it| matches!(it.mark, Some(Mark::Counterexample | Mark::FailedTest))).collect();
    differing.sort_by_key(|it| it.input.len());
    for (place, execution) in differing.into_iter().enumerate() {
        execution.mark = Some(if place == 0 { Mark::Needed } else { Mark::Test });
    }
}
