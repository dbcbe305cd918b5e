//! Makes the samples of variants. Their examples are chosen already, so this only words them.

use basics::random::Random;
use inputs::wide::inputs_sentence;
use minijinja::{Environment, context};
use python::switches::{Switch, Switched, capitalised};
use records::{
    ExecutedFunction, Execution, Function, Origin, Outcome, Rejection, Sample, Traits,
    reason::Reason,
    variants::{Variant, Variants},
};

use super::{
    assembler::{Assembler, provenance},
    candidate::Candidate,
    examples::ExecutedExample,
    finish::{Plan, finish},
    program::Program,
    render::{self, Rendered, code_block},
    select::{self, Selection},
    settings::Task,
};

const TEMPLATE: &str = include_str!("../../../prompts/variant.jinja");

/// The samples of all variants of a function.
pub(crate) fn samples(
    executed: &ExecutedFunction,
    variants: &Variants,
    assembler: &Assembler,
) -> Result<Vec<Sample>, Box<Rejection>> {
    let rejection = |reason, detail: String| Box::new(Rejection::of(executed, reason, detail));
    if let Some(fault) = executed.review.as_ref().and_then(|it| it.fault.as_ref()) {
        return Err(rejection(fault.reason, format!("review: {}", fault.sentence)));
    }
    let switched =
        Switched::read(&variants.switched_code).map_err(|problem| rejection(Reason::BadSwitches, problem))?;
    let shared = shared_columns(executed, variants, assembler.seed);
    let samples: Vec<Sample> =
        variants.all.iter().flat_map(|it| of_variant(&shared, &switched, it, assembler)).collect();
    if samples.is_empty() {
        return Err(rejection(Reason::PromptTooLong, "the prompts of all its variants are too long".into()));
    }
    Ok(samples)
}

/// A sample with the columns that are the same for all variants of a function.
pub fn shared_columns(executed: &ExecutedFunction, variants: &Variants, seed: u64) -> Sample {
    let lineage = executed.function.lineage.as_ref();
    let traits = Traits {
        parent: lineage.map(|it| it.parent.clone()),
        level: lineage.map_or(0, |it| it.level),
        family: lineage.map(|it| it.family.clone()),
        reviewed: executed.review.is_some(),
        blind_attempt: executed.review.as_ref().map(|it| it.attempt).unwrap_or_default(),
        generator: Some(variants.generator.clone()),
        switched_code: Some(variants.switched_code.clone()),
        ..Traits::default()
    };
    let (id, meta) = (executed.function.id.clone(), executed.function.meta.clone());
    Sample { id, meta, provenance: provenance(executed, seed), traits, ..Sample::default() }
}

/// The samples of one variant. `shared` has the columns of its function, and may be the sample of another variant.
pub fn of_variant(shared: &Sample, switched: &Switched, variant: &Variant, assembler: &Assembler) -> Vec<Sample> {
    let settings = &assembler.settings;
    let executed = as_executed(&format!("{}/variant-{}", shared.function_id(), variant.setting), switched, variant);
    let examples: Vec<ExecutedExample> =
        executed.executions.iter().enumerate().filter_map(ExecutedExample::new).collect();
    let program = Program::new(&executed, &examples, settings);
    let candidate = Candidate::new(&executed, &program, &examples);
    let is_on = |(at, switch): (usize, &Switch)| (switch.name.clone(), (variant.setting >> at & 1 == 1).into());
    let traits = Traits {
        behaviour: variant.behaviour.clone(),
        switches: Some(switched.switches.iter().enumerate().map(is_on).collect()),
        rules: Some(switched.rules_on(variant.setting)),
        ..shared.traits.clone()
    };
    let inputs = shared.traits.generator.as_deref().and_then(inputs_sentence);
    let mut samples = Vec::new();
    for (task, rendering) in settings.task.iter().flat_map(|task| (0..settings.renderings).map(move |it| (*task, it))) {
        let mut id = executed.function.id.clone();
        if settings.task.len() > 1 || settings.renderings > 1 {
            id += &format!("/{}/{rendering}", task.as_str());
        }
        let mut random = Random::new(assembler.seed, &id);
        let (shown, Rendered { prompt, completion }) = if task == Task::Induction {
            let mut shown: Vec<usize> = (0..variant.shown).collect();
            shown.sort_by_key(|at| examples[*at].size_bytes);
            let listed: Vec<&ExecutedExample> = shown.iter().map(|at| &examples[*at]).collect();
            let text = render::examples(&program, &listed, &assembler.wording, &mut random);
            let prompt =
                prompt(&program, switched, variant, settings.distractors, (inputs.as_deref(), &text), &mut random);
            (shown, Rendered { prompt, completion: code_block(&program.answer) })
        } else {
            let wording =
                if task == Task::Deduction { &assembler.wording.deduction } else { &assembler.wording.abduction };
            // The first calls are those on which the rules act.
            let mut order = Random::new(assembler.seed, &format!("{}/{}", executed.function.id, task.as_str()));
            let Some(&asked) = select::askable(&examples[..variant.shown], &mut order).get(rendering as usize) else {
                continue;
            };
            (vec![asked], render::question(&program, &examples[asked], wording, &mut random))
        };
        let sample = Sample {
            id,
            task: task.as_str().to_owned(),
            prompt,
            completion,
            function_name: program.function_name.clone(),
            code: program.source.clone(),
            traits: traits.clone(),
            meta: shared.meta.clone(),
            provenance: shared.provenance.clone(),
            ..Sample::default()
        };
        let tests = (0..examples.len()).filter(|at| !shown.contains(at)).collect();
        let plan = Plan {
            given: String::new(),
            selection: Selection { shown, tests },
            mutants: Vec::new(),
            episodes_only: false,
        };
        if let Ok(mut sample) = finish(sample, &candidate, plan, settings) {
            (sample.measures.mutants, sample.measures.killed) = (variant.mutants, variant.killed);
            sample.measures.killed_by_shown = if task == Task::Induction { variant.killed } else { 0 };
            samples.push(sample);
        }
    }
    samples
}

/// The variant in the form of any other function.
fn as_executed(id: &str, switched: &Switched, variant: &Variant) -> ExecutedFunction {
    let definitions = python::with_module(&variant.code, |module| module.definitions()).unwrap_or_default();
    let parameters = definitions.into_iter().rfind(|it| it.name == switched.name).map(|it| it.parameters);
    let start = variant.code.rfind(&format!("def {}(", switched.name)).unwrap_or(0);
    let function = Function {
        id: id.to_owned(),
        name: switched.name.clone(),
        parameters: parameters.unwrap_or_default(),
        context: variant.code[..start].to_owned(),
        code: variant.code[start..].to_owned(),
        ..Function::default()
    };
    let execution = |(arguments, result): &(records::Call, String)| Execution {
        input: python::dict_of(arguments),
        arguments: arguments.clone(),
        outcome: Outcome::Return(result.clone()),
        literal: true,
        lines: None,
        context_lines: Vec::new(),
        killed: Vec::new(),
        origin: Some(Origin::Generator),
        effects: Default::default(),
        mark: None,
    };
    ExecutedFunction {
        executions: variant.calls.iter().map(execution).collect(),
        ..ExecutedFunction::without_calls(function, Default::default(), Default::default())
    }
}

/// Says what all variants do, and lists what this one may do. At most `distractors` of the listed rules are off.
fn prompt(
    program: &Program,
    switched: &Switched,
    variant: &Variant,
    distractors: Option<usize>,
    (inputs, examples): (Option<&str>, &str),
    random: &mut Random,
) -> String {
    let mut switches: Vec<(usize, &Switch)> = switched.switches.iter().enumerate().collect();
    random.shuffle(&mut switches);
    let (mut rules, mut choices, mut room) = (Vec::new(), Vec::new(), distractors.unwrap_or(usize::MAX));
    for (at, Switch { on, off, .. }) in switches {
        match off {
            Some(off) => {
                let mut both = [capitalised(on), capitalised(off)];
                random.shuffle(&mut both);
                choices.push(both);
            }
            None if variant.setting >> at & 1 == 1 => rules.push(on.clone()),
            None if room > 0 => {
                rules.push(on.clone());
                room -= 1;
            }
            None => {}
        }
    }
    // A rule that is on is always listed, so it must not stand behind those that are off more often than before them.
    random.shuffle(&mut rules);
    let values = context! {
        signature => program.signature.text.clone(),
        summary => switched.summary.replace(&format!("`{}`", switched.name), &format!("`{}`", program.function_name)),
        are_all_on => distractors == Some(0),
        examples => examples.to_owned(),
        rules, choices, inputs
    };
    Environment::new().render_str(TEMPLATE, values).expect("the template has these variables") + "\n"
}
