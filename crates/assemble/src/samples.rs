//! Makes the samples of an executed function, with what its review has found.
//!
//! A review can leave two further versions of a function: the mended one and the rewrite. This module decides which
//! version the samples get.
//!
//! The record is the `ExecutedFunction` with all its calls.

use presentation::with_imports;
use records::{ExecutedFunction, Mark, Rejection, Sample, Traits, reason::Reason, review::Review};

use super::{
    assembler::Assembler,
    compat,
    finish::with_imports_of_results,
    own_tests::failed_own_test,
    program::mask_name,
    program_samples::{AssembledSample, inductions_of},
    questions,
    readable::make_readable,
    settings::AnswerForm,
};

/// Makes samples from an executed function, or rejects it. The result depends only on the arguments.
pub fn assemble(executed: ExecutedFunction, assembler: &Assembler) -> Result<Vec<Sample>, Box<Rejection>> {
    let function = executed.collected().clone();
    let mut samples = samples_of(executed, assembler)?;
    for sample in &mut samples {
        sample.is_for_validation = function.validation;
    }

    if assembler.skips(Reason::ControlToken) {
        return Ok(samples);
    }

    let first_token = samples.iter().find_map(control_token_of).map(str::to_owned);
    samples.retain(|sample| control_token_of(sample).is_none());
    match first_token.filter(|_| samples.is_empty()) {
        Some(token) => Err(Box::new(Rejection::of(&function, Reason::ControlToken, format!("it shows {token}")))),
        None => Ok(samples),
    }
}

/// Returns a control token of a chat template that the prompt or the answer contains.
pub fn control_token_of(sample: &Sample) -> Option<&str> {
    [&sample.prompt, &sample.completion].into_iter().find_map(|text| markup::control_token_in(text))
}

fn samples_of(mut executed: ExecutedFunction, assembler: &Assembler) -> Result<Vec<Sample>, Box<Rejection>> {
    reject_if_verdict_is_missing(&executed, assembler)?;

    if executed.variants.is_some() {
        return assemble_variants(&executed, assembler);
    }
    if let Some(original) = executed.original.take() {
        return assemble_mended(executed, *original, assembler);
    }

    reject_if_own_test_fails(&executed, assembler)?;
    reject_if_own_answer_failed(&executed, assembler)?;

    let executed = executed.in_use();
    if !assembler.asks_questions() {
        return inductions(executed, assembler);
    }
    let questions = questions(&executed, assembler);
    if !assembler.asks_for_functions() || executed.function.has_long_context {
        return questions;
    }

    match (inductions(executed, assembler), questions) {
        (Err(of_induction), Err(of_questions)) => Err(with_both_details(of_induction, &of_questions)),
        (inductions, questions) => Ok(inductions.into_iter().chain(questions).flatten().collect()),
    }
}

fn inductions(executed: ExecutedFunction, assembler: &Assembler) -> Result<Vec<Sample>, Box<Rejection>> {
    Ok(assemble_inductions(executed, assembler)?.into_iter().map(|assembled| assembled.sample).collect())
}

fn questions(executed: &ExecutedFunction, assembler: &Assembler) -> Result<Vec<Sample>, Box<Rejection>> {
    if let Some(review) = &executed.review
        && review.fault.as_ref().is_some_and(|fault| assembler.rejects_questions_for(fault.reason))
    {
        reject_if_reviewer_found_fault(executed, review, assembler)?;
    }

    let mut samples = questions::samples(executed.clone(), assembler).map_err(|failed| failed.rejecting(executed))?;
    let is_rewritten = false;
    let traits = Traits { episodes_only: false, ..traits_of(executed, is_rewritten) };
    for sample in &mut samples {
        let Traits { masked, original_code, .. } = std::mem::take(&mut sample.traits);
        // The generator needs the names of the original code.
        let generator = if original_code.is_some() { None } else { traits.generator.clone() };
        sample.traits = Traits { masked, original_code, generator, ..traits.clone() };
    }
    Ok(samples)
}

/// Returns the rejection of a function's induction, which also says why it gives no question.
fn with_both_details(mut of_induction: Box<Rejection>, of_questions: &Rejection) -> Box<Rejection> {
    if of_induction.reason != of_questions.reason {
        of_induction.detail += &format!("; {}: {}", of_questions.reason, of_questions.detail);
    }
    of_induction
}

/// Makes the inductions of a record whose dropped calls have been removed.
pub(crate) fn assemble_inductions(
    mut executed: ExecutedFunction,
    assembler: &Assembler,
) -> Result<Vec<AssembledSample>, Box<Rejection>> {
    if executed.function.has_long_context {
        let detail = "it needs more other code than examples can show";
        return Err(Box::new(Rejection::of(&executed, Reason::NotInferable, detail)));
    }
    forget_stale_choice_of_examples(&mut executed, assembler);
    compat::convert_marks_of_format_4(&mut executed);

    let rewritten = usable_rewrite(&executed, assembler);
    let traits = traits_of(&executed, rewritten.is_some());
    let review = take_review(&mut executed, assembler);
    reject_if_reviewer_found_fault(&executed, &review, assembler)?;

    let imports = if assembler.is_strict() { make_readable(&mut executed) } else { String::new() };
    let samples = match rewritten {
        None => inductions_of(&executed, &imports, assembler)?,
        Some(rewritten) => match samples_from_rewrite(&executed, &imports, rewritten, assembler)? {
            Some(samples) => samples,
            None => return assemble_without_rewrite(executed, review, assembler),
        },
    };

    Ok(with_traits(samples, &traits))
}

fn reject_if_verdict_is_missing(executed: &ExecutedFunction, assembler: &Assembler) -> Result<(), Box<Rejection>> {
    // A mended function is checked again in `assemble_mended`, where its original can take its place.
    let is_mended = executed.original.is_some();
    if executed.lacks_verdict && !is_mended && assembler.needs_verdicts() {
        let detail = format!("the review gave no usable verdict{}--skip-filters unreviewed", Rejection::FLAG_HINT);
        return Err(Box::new(Rejection::of(executed, Reason::Unreviewed, detail)));
    }
    Ok(())
}

fn assemble_variants(executed: &ExecutedFunction, assembler: &Assembler) -> Result<Vec<Sample>, Box<Rejection>> {
    match assembler.assemble_variants {
        Some(make_samples) => make_samples(executed, assembler),
        None => Err(Box::new(Rejection::of(executed, Reason::BadSwitches, "this command makes no variants"))),
    }
}

/// Makes the samples of a mended function. Falls back on the original if the settings allow no mending, or if the
/// mended function is rejected.
fn assemble_mended(
    mended: ExecutedFunction,
    original: ExecutedFunction,
    assembler: &Assembler,
) -> Result<Vec<Sample>, Box<Rejection>> {
    if assembler.mends()
        && let Ok(mut samples) = samples_of(mended, assembler)
    {
        for sample in &mut samples {
            sample.traits.mended = true;
            sample.traits.original_code = Some(original.function.program());
        }
        return Ok(samples);
    }

    samples_of(original, assembler)
}

/// A reviewer's verdict goes first, because it says more.
fn reject_if_own_test_fails(executed: &ExecutedFunction, assembler: &Assembler) -> Result<(), Box<Rejection>> {
    let fault = executed.review.as_ref().and_then(|review| review.fault.as_ref());
    if fault.is_none_or(|fault| assembler.skips(fault.reason))
        && let Some(detail) = failed_own_test(executed, assembler)
    {
        return Err(Box::new(Rejection::of(executed, Reason::FailsOwnTest, detail)));
    }
    Ok(())
}

/// Rejects the function if the last step of the review found that the sample's own answer fails its examples.
fn reject_if_own_answer_failed(executed: &ExecutedFunction, assembler: &Assembler) -> Result<(), Box<Rejection>> {
    if let Some(mismatch) = &executed.mismatch
        && assembler.checks_answers()
    {
        return Err(Box::new(Rejection::of(executed, Reason::AnswerMismatch, mismatch)));
    }
    Ok(())
}

/// The review chose the shown examples for one value of `--shown`. With another value, their marks are removed, so that
/// the examples are chosen again.
fn forget_stale_choice_of_examples(executed: &mut ExecutedFunction, assembler: &Assembler) {
    let Some(review) = &executed.review else { return };
    if review.shown == String::from(assembler.settings.shown) {
        return;
    }

    for call in &mut executed.executions {
        if call.mark == Some(Mark::Shown) {
            call.mark = None;
        }
    }
}

/// Returns the record with the rewrite in place of the function, if there is a rewrite and `--answer` wants it.
fn usable_rewrite(executed: &ExecutedFunction, assembler: &Assembler) -> Option<ExecutedFunction> {
    if assembler.settings.answer_form() == AnswerForm::Clean { executed.rewritten() } else { None }
}

/// Returns the traits that all samples of the function share.
fn traits_of(executed: &ExecutedFunction, is_rewritten: bool) -> Traits {
    let review = executed.review.as_ref();
    // Only a function that a model has derived from another one has a lineage. Its level counts the derivations.
    let lineage = executed.function.lineage.as_ref();

    // The blind reader is a model that tries to write the function from its prompt alone. A prompt is ambiguous if the
    // reader's last attempt reproduced all shown examples, and still differed from the function. The review then adds
    // examples to the prompt. These are enough for a function of level 0 or 1, but one of a higher level is fit only
    // for episodes.
    let is_ambiguous = review.is_some_and(|review| review.is_open);
    let is_above_first_level = lineage.is_some_and(|lineage| lineage.level > 1);

    Traits {
        parent: lineage.map(|lineage| lineage.parent.clone()),
        level: lineage.map_or(0, |lineage| lineage.level),
        family: lineage.map(|lineage| lineage.family.clone()),
        episodes_only: is_above_first_level && is_ambiguous,
        behaviour: executed.behaviour.clone(),
        prints: executed.executions.iter().any(|call| call.effects.prints),
        changes_arguments: executed.executions.iter().any(|call| !call.effects.changes.is_empty()),
        reviewed: review.is_some_and(|review| review.is_whole()),
        judgements: review.map(|review| review.passed()).unwrap_or_default(),
        verdict: review.and_then(|review| Some(review.fault.as_ref()?.reason)),
        rewritten: is_rewritten,
        mended: lineage.is_some_and(|lineage| lineage.is_mended),
        blind_attempt: review.map(|review| review.attempt).unwrap_or_default(),
        generator: review.and_then(|review| review.generator.clone()),
        ..Traits::default()
    }
}

/// Takes the review out of the record. A stub stays behind with all that the filters need to know: that there was a
/// review, what it has not judged, and whether the reviewer wants the function's name masked.
///
/// Returns an empty review if there is none, or if the profile is `reference`, which ignores the reviewer's verdict.
fn take_review(executed: &mut ExecutedFunction, assembler: &Assembler) -> Review {
    let Some(review) = executed.review.take() else { return Review::default() };
    let stub = Review { untrusted: review.untrusted, masks_name: review.masks_name, ..Review::default() };
    executed.review = Some(Box::new(stub));

    if assembler.is_strict() { *review } else { Review::default() }
}

fn reject_if_reviewer_found_fault(
    executed: &ExecutedFunction,
    review: &Review,
    assembler: &Assembler,
) -> Result<(), Box<Rejection>> {
    if let Some(fault) = &review.fault
        && !assembler.skips(fault.reason)
    {
        return Err(Box::new(Rejection::of(executed, fault.reason, format!("review: {}", fault.sentence))));
    }
    Ok(())
}

/// Makes samples whose answer is the rewrite. Returns `None` if the rewrite gives none, so that the original is used.
///
/// # Errors
/// The rewrite is trivial. Then so is the original, because both do the same.
fn samples_from_rewrite(
    original: &ExecutedFunction,
    original_imports: &str,
    mut rewritten: ExecutedFunction,
    assembler: &Assembler,
) -> Result<Option<Vec<AssembledSample>>, Box<Rejection>> {
    let imports = make_readable(&mut rewritten);

    match inductions_of(&rewritten, &imports, assembler) {
        Ok(samples) => Ok(with_original_code(samples, original, original_imports)),
        Err(rejection) if rejection.reason == Reason::Trivial => {
            let detail = format!("as the review has rewritten it: {}", rejection.detail);
            Err(Box::new(Rejection::of(original, Reason::Trivial, detail)))
        }
        Err(_) => Ok(None),
    }
}

/// Puts the original program into the column `code` of samples that were made from its rewrite.
///
/// Both programs must have the name that the prompt asks for. Returns `None` if the name of the rewrite is masked, and
/// the original cannot get the same name.
fn with_original_code(
    mut samples: Vec<AssembledSample>,
    original: &ExecutedFunction,
    imports: &str,
) -> Option<Vec<AssembledSample>> {
    let original_code = with_imports(&original.function.program(), imports);
    let original_name = &original.function.name;

    for AssembledSample { sample, .. } in &mut samples {
        if sample.function_name == *original_name {
            sample.code = with_imports_of_results(&original_code, &sample.examples);
            continue;
        }

        let masked = mask_name(&original_code, original_name)?;
        if masked.function_name != sample.function_name {
            return None;
        }
        sample.code = with_imports_of_results(&masked.source, &sample.examples);
    }
    Some(samples)
}

/// Puts the review back into the record without its rewrite, and starts again.
fn assemble_without_rewrite(
    mut executed: ExecutedFunction,
    review: Review,
    assembler: &Assembler,
) -> Result<Vec<AssembledSample>, Box<Rejection>> {
    executed.review = Some(Box::new(Review { rewrite: None, ..review }));
    assemble_inductions(executed, assembler)
}

/// Gives each sample the traits of its function. A sample keeps what its own design has decided: whether its name is
/// masked, and whether it is fit only for episodes.
fn with_traits(mut samples: Vec<AssembledSample>, function_traits: &Traits) -> Vec<AssembledSample> {
    for AssembledSample { sample, .. } in &mut samples {
        sample.traits = Traits {
            episodes_only: sample.traits.episodes_only || function_traits.episodes_only,
            masked: sample.traits.masked,
            ..function_traits.clone()
        };
    }
    samples
}
