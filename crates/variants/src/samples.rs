//! Turns variants into samples, and writes their prompts. [`crate::switches`] explains rules and choices.
//!
//! A *distractor* is a rule that the prompt lists although it is off.

use assemble::{
    Assembler,
    chosen::{self, PromptContents, Shown},
    provenance, questions,
};
use inputs::wide::inputs_sentence;
use minijinja::{Environment, context};
use presentation::signature;
use records::{
    ExecutedFunction, Execution, Function, Origin, Outcome, Rejection, Sample, Traits,
    reason::Reason,
    variants::{Variant, Variants},
};
use reward::{comparison::Referee, runner::NotRun};
use runtime::{error::Failure, random::Random};

use crate::{
    form::Form,
    switches::{self, Switch, Switched, capitalised, has_bit},
};

const TEMPLATE: &str = include_str!("../../../prompts/variant.jinja");

/// The samples of all variants that a run has made of a function.
///
/// # Errors
/// The review has rejected the function, or no prompt is short enough.
pub fn of_record(executed: &ExecutedFunction, assembler: &Assembler) -> Result<Vec<Sample>, Box<Rejection>> {
    let variants = executed.variants.as_deref().cloned().unwrap_or_default();
    let rejection = |reason, detail: String| Box::new(Rejection::of(executed, reason, detail));
    if let Some(fault) = executed.review.as_ref().and_then(|review| review.fault.as_ref()) {
        return Err(rejection(fault.reason, format!("review: {}", fault.sentence)));
    }
    let switched =
        Switched::read(&variants.switched_code).map_err(|problem| rejection(Reason::BadSwitches, problem))?;

    let shared = shared_columns(executed, &variants, assembler.seed());
    let wording = Wording::new(shared, &switched, Form::Normal);
    let samples: Vec<Sample> = variants.all.iter().flat_map(|variant| wording.samples(variant, assembler)).collect();
    if samples.is_empty() && !assembler.asks_for_functions() {
        return Err(rejection(Reason::NoQuestion, "no call of its variants makes a good question".into()));
    }
    if samples.is_empty() {
        return Err(rejection(Reason::PromptTooLong, "the prompts of all its variants are too long".into()));
    }
    Ok(samples)
}

/// A sample with the columns that are the same for all variants of a function.
pub(crate) fn shared_columns(executed: &ExecutedFunction, variants: &Variants, seed: u64) -> Sample {
    let lineage = executed.function.lineage.as_ref();
    let traits = Traits {
        parent: lineage.map(|lineage| lineage.parent.clone()),
        level: lineage.map_or(0, |lineage| lineage.level),
        family: lineage.map(|lineage| lineage.family.clone()),
        reviewed: executed.review.is_some(),
        judgements: executed.review.as_ref().map(|review| review.passed()).unwrap_or_default(),
        blind_attempt: executed.review.as_ref().map(|review| review.attempt).unwrap_or_default(),
        generator: Some(variants.generator.clone()),
        switched_code: Some(variants.switched_code.clone()),
        ..Traits::default()
    };

    let id = executed.function.id.clone();
    let meta = executed.function.meta.clone();
    Sample { id, meta, provenance: provenance(executed, seed), traits, ..Sample::default() }
}

/// The sentences that a prompt lists.
struct ListedSwitches {
    rules: Vec<String>,
    /// The two alternatives of each choice.
    choices: Vec<[String; 2]>,
}

/// Writes the prompts and samples for the variants of one function.
pub(crate) struct Wording<'a> {
    /// The columns that all variants of the function share.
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

        let inputs = match form {
            Form::Normal => shared.traits.generator.as_deref().and_then(inputs_sentence),
            Form::Small | Form::Unlisted => None,
        };
        Self { shared, switched, form, inputs, template }
    }

    /// Returns the samples of one variant. It has no abductions if they need a check.
    pub fn samples(&self, variant: &Variant, assembler: &Assembler) -> Vec<Sample> {
        self.samples_of(&self.as_executed(variant), variant, assembler)
    }

    /// Returns the samples of one variant with its abductions. The sandbox first checks that no lazy call wins those.
    ///
    /// # Errors
    /// The sandboxes failed.
    pub async fn checked_samples(
        &self,
        variant: &Variant,
        assembler: &Assembler,
        referee: Referee<'_>,
    ) -> Result<Vec<Sample>, Failure> {
        let mut executed = self.as_executed(variant);
        // Questions ask only about the first calls.
        let askable =
            ExecutedFunction { executions: executed.executions[..variant.shown].to_vec(), ..executed.clone() };

        if let Some((to_check, indices)) = questions::to_check(&askable, assembler) {
            let results = referee.check_questions(&to_check).await?.ok_or(NotRun::SandboxFailed)?;
            for (((task, _), index), has_passed) in to_check.calls.iter().zip(indices).zip(results) {
                questions::store_check(&mut executed.executions[index].questions, *task, has_passed);
            }
        }
        Ok(self.samples_of(&executed, variant, assembler))
    }

    fn as_executed(&self, variant: &Variant) -> ExecutedFunction {
        as_executed(&format!("{}/variant-{}", self.shared.id, variant.setting), self.switched, variant)
    }

    fn samples_of(&self, executed: &ExecutedFunction, variant: &Variant, assembler: &Assembler) -> Vec<Sample> {
        let switched = self.switched;
        let name_and_value =
            |(bit, switch): (usize, &Switch)| (switch.name.clone(), has_bit(variant.setting, bit).into());
        let mut columns = self.shared.clone();
        columns.traits.behaviour.clone_from(&variant.behaviour);
        columns.traits.switches = Some(switched.switches.iter().enumerate().map(name_and_value).collect());
        columns.traits.rules = Some(switched.rules_on(variant.setting));

        let distractors = assembler.settings().distractors;
        let shown = Shown { count: variant.shown, is_brief: self.form != Form::Normal };
        let mut samples = chosen::samples(&columns, executed, shown, assembler, |parts, random| {
            self.prompt(parts, variant, distractors, random)
        });

        for Sample { measures, task, .. } in &mut samples {
            measures.mutants = variant.mutants;
            measures.killed = variant.killed;
            // The lab counts a mutant as killed only once a shown example kills it, so for induction both counts agree.
            measures.killed_by_shown = if task == "induction" { variant.killed } else { 0 };
        }
        samples
    }

    /// Writes a prompt that says what all variants do, and lists what this one may do.
    fn prompt(
        &self,
        parts: PromptContents,
        variant: &Variant,
        distractors: Option<usize>,
        random: &mut Random,
    ) -> String {
        let Self { switched, inputs, .. } = self;
        let ListedSwitches { rules, choices } = self.list_switches(variant, distractors, random);

        let values = context! {
            signature => parts.signature,
            summary => switched.summary.replace(&format!("`{}`", switched.name), &format!("`{}`", parts.function_name)),
            is_listed => self.form != Form::Unlisted,
            are_all_on => distractors == Some(0),
            examples => parts.examples,
            inputs => inputs.clone(),
            rules, choices
        };
        let prompt = self.template.get_template("prompt").and_then(|template| template.render(values));
        prompt.expect("the template has these variables") + "\n"
    }

    /// Lists all choices, all rules that are on, and at most `distractors` rules that are off, in a random order.
    fn list_switches(&self, variant: &Variant, distractors: Option<usize>, random: &mut Random) -> ListedSwitches {
        let mut switches: Vec<(usize, &Switch)> = self.switched.switches.iter().enumerate().collect();
        random.shuffle(&mut switches);

        let mut rules = Vec::new();
        let mut choices = Vec::new();
        let mut distractors_left = distractors.unwrap_or(usize::MAX);
        for (bit, Switch { on, off, .. }) in switches {
            if let Some(off) = off {
                let mut both = [capitalised(on), capitalised(off)];
                random.shuffle(&mut both);
                choices.push(both);
            } else if has_bit(variant.setting, bit) {
                rules.push(on.clone());
            } else if distractors_left > 0 {
                rules.push(on.clone());
                distractors_left -= 1;
            }
        }

        // Once the loop has enough distractors, it adds only rules that are on. Without another shuffle, a model could
        // tell from their place at the end of the list that they are on.
        random.shuffle(&mut rules);
        ListedSwitches { rules, choices }
    }
}

/// Presents a variant as an executed function, so that the crate `assemble` can treat it like any other.
fn as_executed(id: &str, switched: &Switched, variant: &Variant) -> ExecutedFunction {
    let definitions = python::with_module(&variant.code, extraction::definitions).unwrap_or_default();
    let definition = definitions.into_iter().rfind(|definition| definition.name == switched.name);
    let start = variant.code.rfind(&format!("def {}(", switched.name)).unwrap_or(0);
    let function = Function {
        id: id.to_owned(),
        name: switched.name.clone(),
        parameters: definition.map(|definition| definition.parameters).unwrap_or_default(),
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
        steps: None,
        questions: Default::default(),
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

/// Returns a baseline answer to the sample of a variant: the function with all rules off, and with the right choices.
pub fn without_rules(task: &Sample) -> Option<String> {
    let switched = Switched::read(task.traits.switched_code.as_ref()?).ok()?;
    let values = task.traits.switches.as_ref()?;

    let assignment = |name: &str, is_on: bool| format!("{name} = {}\n", if is_on { "True" } else { "False" });
    let mut code = String::new();
    for switch in &switched.switches {
        code += &assignment(&switch.name, switch.is_choice() && is_on_in(values, &switch.name));
    }
    for (name, is_on) in &switched.fixed {
        code += &assignment(name, *is_on);
    }
    code += &switched.program;
    if task.function_name == switched.name {
        return Some(code);
    }

    // The task hides the function's name behind another one, so a wrapper with that other name calls the real function.
    let header = signature(&task.code, &task.function_name)?.text;
    let parameters = task.measures.parameters.join(", ");
    Some(format!("{code}\n\n{header}\n    return {}({parameters})", switched.name))
}

/// The sentences of a variant's prompt that are true of it: its rules, and one half of each choice.
pub fn sentences_that_hold(switched_code: &str, values: &serde_json::Map<String, serde_json::Value>) -> Vec<String> {
    let mut sentences = Vec::new();
    for Switch { name, on, off } in Switched::read(switched_code).unwrap_or_default().switches {
        let is_on = is_on_in(values, &name);
        match off {
            Some(off) => sentences.push(capitalised(if is_on { &on } else { &off })),
            None if is_on => sentences.push(on),
            None => {}
        }
    }
    sentences
}

/// Whether the column `switches` of a sample says that this switch is on.
fn is_on_in(values: &serde_json::Map<String, serde_json::Value>, name: &str) -> bool {
    values.get(name).and_then(switches::is_on) == Some(true)
}
