//! Words the samples of variants.

use assemble::{
    Assembler,
    chosen::{self, PromptParts, Shown},
    provenance,
};
use inputs::wide::inputs_sentence;
use minijinja::{Environment, context};
use python::presentation::signature;
use records::{
    ExecutedFunction, Execution, Function, Origin, Outcome, Rejection, Sample, Traits,
    reason::Reason,
    variants::{Variant, Variants},
};
use runtime::random::Random;

use crate::{
    form::Form,
    switches::{self, Switch, Switched, capitalised},
};

const TEMPLATE: &str = include_str!("../../../prompts/variant.jinja");

/// The samples of all variants that a run has made of a function.
///
/// # Errors
/// The review has rejected the function, or no prompt is short enough.
pub fn of_record(executed: &ExecutedFunction, assembler: &Assembler) -> Result<Vec<Sample>, Box<Rejection>> {
    let variants = executed.variants.as_deref().cloned().unwrap_or_default();
    let rejection = |reason, detail: String| Box::new(Rejection::of(executed, reason, detail));
    if let Some(fault) = executed.review.as_ref().and_then(|it| it.fault.as_ref()) {
        return Err(rejection(fault.reason, format!("review: {}", fault.sentence)));
    }
    let switched =
        Switched::read(&variants.switched_code).map_err(|problem| rejection(Reason::BadSwitches, problem))?;
    let shared = shared_columns(executed, &variants, assembler.seed());
    let wording = Wording::new(shared, &switched, Form::Normal);
    let samples: Vec<Sample> = variants.all.iter().flat_map(|it| wording.samples(it, assembler)).collect();
    if samples.is_empty() {
        return Err(rejection(Reason::PromptTooLong, "the prompts of all its variants are too long".into()));
    }
    Ok(samples)
}

/// A sample with the columns that are the same for all variants of a function.
pub(crate) fn shared_columns(executed: &ExecutedFunction, variants: &Variants, seed: u64) -> Sample {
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

/// Words the variants of one function.
pub(crate) struct Wording<'a> {
    /// The columns of the function.
    shared: Sample,
    switched: &'a Switched,
    form: Form,
    /// The sentence about the valid inputs.
    inputs: Option<String>,
    template: Environment<'static>,
}

impl<'a> Wording<'a> {
    pub fn new(shared: Sample, switched: &'a Switched, form: Form) -> Self {
        let mut template = Environment::new();
        template.add_template("prompt", TEMPLATE).expect("the template is valid");
        let inputs = shared.traits.generator.as_deref().filter(|_| form == Form::Normal).and_then(inputs_sentence);
        Self { shared, switched, form, inputs, template }
    }

    /// The samples of one variant.
    pub fn samples(&self, variant: &Variant, assembler: &Assembler) -> Vec<Sample> {
        let Self { shared, switched, .. } = self;
        let executed = as_executed(&format!("{}/variant-{}", shared.id, variant.setting), switched, variant);
        let is_on = |(at, switch): (usize, &Switch)| (switch.name.clone(), (variant.setting >> at & 1 == 1).into());
        let mut shared = shared.clone();
        shared.traits.behaviour.clone_from(&variant.behaviour);
        shared.traits.switches = Some(switched.switches.iter().enumerate().map(is_on).collect());
        shared.traits.rules = Some(switched.rules_on(variant.setting));
        let distractors = assembler.settings().distractors;
        let shown = Shown { count: variant.shown, is_brief: self.form != Form::Normal };
        let mut samples = chosen::samples(&shared, &executed, shown, assembler, |parts, random| {
            self.prompt(parts, variant, distractors, random)
        });
        for Sample { measures, task, .. } in &mut samples {
            (measures.mutants, measures.killed) = (variant.mutants, variant.killed);
            measures.killed_by_shown = if task == "induction" { variant.killed } else { 0 };
        }
        samples
    }

    /// Says what all variants do, and lists what this one may do. At most `distractors` of the listed rules are off.
    fn prompt(&self, parts: PromptParts, variant: &Variant, distractors: Option<usize>, random: &mut Random) -> String {
        let Self { switched, inputs, .. } = self;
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
            signature => parts.signature,
            summary => switched.summary.replace(&format!("`{}`", switched.name), &format!("`{}`", parts.function_name)),
            is_listed => self.form != Form::Unlisted,
            are_all_on => distractors == Some(0),
            examples => parts.examples,
            inputs => inputs.clone(),
            rules, choices
        };
        self.template.get_template("prompt").and_then(|it| it.render(values)).expect("the template has these variables")
            + "\n"
    }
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

/// An answer to the sample of a variant: the one that has no rule, and the right choices.
pub fn without_rules(task: &Sample) -> Option<String> {
    let (switched, values) =
        (Switched::read(task.traits.switched_code.as_ref()?).ok()?, task.traits.switches.as_ref()?);
    let is_on = |name: &str| values.get(name).and_then(switches::is_on) == Some(true);
    let settings = switched.switches.iter().map(|it| (it.name.clone(), it.off.is_some() && is_on(&it.name)));
    let line = |(name, is_on): (String, bool)| format!("{name} = {}\n", if is_on { "True" } else { "False" });
    let code = settings.chain(switched.fixed.clone()).map(line).collect::<String>() + &switched.program;
    if task.function_name == switched.name {
        return Some(code);
    }
    // An episode has masked the names.
    let (header, parameters) = (signature(&task.code, &task.function_name)?.text, task.measures.parameters.join(", "));
    Some(format!("{code}\n\n{header}\n    return {}({parameters})", switched.name))
}

/// The sentences of a variant's prompt that are true of it: its rules, and one half of each choice.
pub fn sentences_that_hold(switched_code: &str, values: &serde_json::Map<String, serde_json::Value>) -> Vec<String> {
    let holding = |Switch { name, on, off }| match (values.get(&name).and_then(switches::is_on) == Some(true), off) {
        (true, None) => Some(on),
        (true, Some(_)) => Some(capitalised(&on)),
        (false, off) => off.as_deref().map(capitalised),
    };
    Switched::read(switched_code).unwrap_or_default().switches.into_iter().filter_map(holding).collect()
}
