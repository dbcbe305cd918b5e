//! Plans a sample that asks for the function: what its prompt gives and shows, and what tests an answer.
//!
//! A plan that fails a check is mended first, with other examples and by giving the helpers.

use basics::random::Random;
use python::presentation::{Given, given, imports_of_results, readable_imports, with_imports};
use records::reason::Reason;

use super::{
    candidate::Candidate,
    draft::Draft,
    evidence::Evidence,
    examples::code_in,
    finish::SampleDesign,
    not_inferable::{not_inferable, secret},
    select,
    settings::AssembleSettings,
};

/// Number of selections that are tried for the same given code.
const ATTEMPTS: usize = 6;
/// Guessed inputs need a higher mutation score. Their survivors are more often cases that real callers have. One
/// survivor is allowed, because some mutants cannot differ.
const FACTOR_FOR_GUESSES: f64 = 1.2;

/// The reason and the detail of a rejection.
type Problem = (Reason, String);

/// Plans a sample that passes all checks except the `skipped` ones. A derived function may have more rules than a prompt
/// can show, as long as it has no secret. Its sample is then fit only for episodes.
pub(crate) fn plan(
    candidate: &Candidate,
    settings: &AssembleSettings,
    skipped: &[Reason],
    random: &mut Random,
) -> Result<SampleDesign, Problem> {
    let (mut problem, mut for_episodes) = (None, None);
    let mut choices = vec![given_code(candidate, false), given_code(candidate, true)];
    choices.dedup_by(|a, b| a.source == b.source);
    for (nth, given) in choices.iter().enumerate() {
        let evidence = Evidence::new(candidate, given);
        for _ in 0..ATTEMPTS {
            let selection = select::strict(candidate, &evidence, settings.shown, random);
            let draft = Draft { candidate, given, evidence: &evidence, selection: &selection };
            if nth + 1 < choices.len() && !draft.shows_helpers() {
                break;
            }
            let checks: [(Reason, &dyn Fn() -> Option<String>); 4] = [
                (Reason::Undetermined, &|| draft.undetermined(settings.min_mutation_score)),
                (Reason::GuessedInputs, &|| {
                    draft.undetermined((settings.min_mutation_score * FACTOR_FOR_GUESSES).min(1.0)).filter(|_| {
                        candidate.has_guessed_inputs()
                            && draft.mutants().filter(|(_, is_killed)| !is_killed).count() > 1
                            && !skipped.contains(&Reason::Undetermined)
                    })
                }),
                (Reason::NotInferable, &|| not_inferable(&draft)),
                (Reason::WeakTests, &|| draft.weak_tests()),
            ];
            let mut checks = checks.iter().filter(|(reason, _)| !skipped.contains(reason));
            problem = checks.find_map(|(reason, check)| Some((*reason, check()?)));
            if problem.is_none() {
                return Ok(SampleDesign {
                    given: given.source.clone(),
                    selection,
                    mutants: evidence.mutants,
                    episodes_only: false,
                });
            }
            let is_derived = candidate.executed.function.lineage.is_some();
            if is_derived && for_episodes.is_none() && secret(&draft).is_none() && draft.weak_tests().is_none() {
                let (given, mutants) = (given.source.clone(), evidence.mutants.clone());
                for_episodes = Some(SampleDesign { given, selection, mutants, episodes_only: true });
            }
        }
    }
    for_episodes.ok_or_else(|| problem.expect("the last choice is always checked"))
}

/// The source is that of the answer. The rest is that of the program that ran.
pub(crate) fn given_code(candidate: &Candidate, with_helpers: bool) -> Given {
    let Candidate { executed, program, examples, .. } = candidate;
    let (texts, with_code) = (code_in(examples), examples.iter().filter(|it| !it.has_literal_arguments));
    let mut arguments: Vec<String> = with_code.flat_map(|it| it.arguments).map(|(_, source)| source.clone()).collect();
    let source = given(&program.answer, &program.function_name, &texts, with_helpers).source;
    let imports = readable_imports(&program.source, &mut arguments)
        + &imports_of_results(examples.iter().filter_map(|example| example.result.ok()), &program.source);
    Given {
        source: with_imports(&source, &imports),
        ..given(&executed.function.program(), &executed.function.name, &texts, with_helpers)
    }
}
