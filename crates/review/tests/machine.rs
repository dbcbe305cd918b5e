//! Drives the machine with a scripted model and a scripted sandbox.

use std::{cell::RefCell, rc::Rc};

use assemble::{AssembleSettings, Assembler};
use records::{
    Call, Comparison, Difference, Example, ExecutedFunction, Function, GeneratedInputs, Generation, ItemOutcome, Mark,
    Origin, Sample, StageDecision, Unknown,
    reason::Reason,
    review::{Attempt, Fault, Fix, Judgement, Judgements, Listing, Opinion, Question, ReviewAnswer, ReviewReply},
};
use review::{Event, Machine, ModelStep, Phase, Record, SandboxStep, Step};
use serde_json::json;

const CODE: &str = "def f(x):\n    if x > 9:\n        return x - 9\n    return x * 3\n";
const REWRITE: &str = "def f(x):\n    return x - 9 if x > 9 else 3 * x\n";

const GENERATOR: &str = "def generate(rng):\n    return dict(x=rng.randrange(100))\n";

const EQUAL: Comparison = Comparison::Equal { compared: 100 };

fn machine(settings: &AssembleSettings) -> Machine {
    Machine::new(Assembler::new(settings, 0).expect("valid settings"), |_, _, _| Ok(Function::default()))
}

type Generate = fn(u64) -> Result<String, String>;

/// What the model and the sandbox say.
struct Script {
    settings: AssembleSettings,
    opinion: Opinion,
    further_calls: Option<String>,
    /// The writer's rewrite, which is also its fix.
    rewrite: Option<String>,
    /// The comparisons of the rewrite and of the attempt, in the order of their jobs.
    comparisons: Vec<Comparison>,
    keeps_further_calls: Option<bool>,
    /// What follows the reader's code.
    questions: &'static str,
    /// The source of the argument for each seed, for the first generator and for the repaired one.
    generators: Vec<Generate>,
    /// The rewrite returns something else for this argument.
    rewrite_is_wrong_for: Option<i64>,
    /// The arguments of each job that runs the function or compares an answer on fresh calls.
    jobs: Rc<RefCell<Vec<Vec<String>>>>,
    /// The second review drops the calls that contain this.
    unwanted: &'static str,
    is_derived: bool,
    /// The samples that the last step has scored, and what it finds.
    scored: Rc<RefCell<Vec<Sample>>>,
    mismatch: Option<String>,
    /// What the blind reader has got.
    prompts: Rc<RefCell<Vec<String>>>,
    /// The reader's answers after so many are unusable.
    usable_attempts: usize,
    generator_source: String,
}

impl Default for Script {
    fn default() -> Self {
        Self {
            settings: AssembleSettings::default(),
            opinion: Opinion { kept: (1..16).collect(), ..Opinion::default() },
            further_calls: None,
            rewrite: None,
            comparisons: vec![EQUAL; 4],
            keeps_further_calls: Some(true),
            questions: "",
            generators: Vec::new(),
            rewrite_is_wrong_for: None,
            jobs: Rc::default(),
            unwanted: "x=-",
            is_derived: false,
            scored: Rc::default(),
            mismatch: None,
            prompts: Rc::default(),
            usable_attempts: usize::MAX,
            generator_source: GENERATOR.into(),
        }
    }
}

impl Script {
    fn with_rewrite(mut self) -> Self {
        self.rewrite = Some(REWRITE.into());
        self
    }

    fn with_generators(mut self, generators: &[Generate]) -> Self {
        self.generators = generators.to_vec();
        self
    }

    fn execute(&self, function: &Function, examples: &str) -> Box<ExecutedFunction> {
        let execution = |call: Call| {
            let x: i64 = call[0].1.trim_matches(['(', ')']).parse().expect("a number");
            let is_wrong = function.code == REWRITE && self.rewrite_is_wrong_for == Some(x);
            let result = if x > 9 { x - 9 } else { x * 3 } + i64::from(is_wrong);
            // No sample can show the result for 666.
            let outcome = if x == 666 { format!("'{result}{}'", "a".repeat(1500)) } else { result.to_string() };
            json!({
                "input": format!("{{'x': {x}}}"), "arguments": [["x", x.to_string()]], "outcome": { "return": outcome },
                "literal": true, "lines": null, "origin": "model",
            })
        };
        let executions: Vec<_> = python::entries(examples).into_iter().flatten().flatten().map(execution).collect();
        let record = json!({
            "function": function, "generation": Generation::default(), "executions": executions, "stable": true,
            "sandbox": { "backend": "none", "python": "3.11.0", "image_digest": null },
        });
        serde_json::from_value(record).expect("a record")
    }

    /// Returns the name of a question's step, and the answer.
    fn answer(&self, question: &Question) -> (&'static str, ReviewAnswer) {
        match question {
            Question::Judge { listing, judgements } => {
                let (name, opinion) = self.judge(listing, *judgements);
                (name, ReviewAnswer::Judge(opinion))
            }
            Question::Fix { .. } => {
                ("FIX", ReviewAnswer::Fix(self.rewrite.clone().map(|program| Fix { program, examples: None })))
            }
            Question::FurtherCalls(_) => ("FURTHER", ReviewAnswer::FurtherCalls(self.further_calls.clone())),
            Question::Generator { .. } => (
                "GENERATOR",
                ReviewAnswer::Generator((!self.generators.is_empty()).then(|| self.generator_source.clone())),
            ),
            Question::Rewrite(_) => ("REWRITE", ReviewAnswer::Rewrite(self.rewrite.clone())),
            Question::Attempt(prompt) => {
                self.prompts.borrow_mut().push(prompt.clone());
                let is_usable = self.prompts.borrow().len() <= self.usable_attempts;
                let text = format!("```python\n{CODE}{}\n```", self.questions);
                ("ATTEMPT", ReviewAnswer::Attempt(is_usable.then_some(text)))
            }
        }
    }

    fn judge(&self, listing: &Listing, judgements: Judgements) -> (&'static str, Option<Opinion>) {
        let keeping = |kept| Opinion { kept, ..Opinion::default() };

        if judgements.contains(Judgement::Nontrivial) {
            let is_fixed = listing.program.contains("3 * x");
            ("REVIEW", Some(if is_fixed { Self::default().opinion } else { self.opinion.clone() }))
        } else if judgements.contains(Judgement::Correct) {
            let kept = listing.calls.iter().filter(|(_, call)| !call.contains(self.unwanted));
            ("QUESTIONS", Some(keeping(kept.map(|(index, _)| *index).collect())))
        } else {
            ("CALLS", self.keeps_further_calls.map(|keeps| keeping(if keeps { listing.indices() } else { Vec::new() })))
        }
    }

    /// Returns the outcome, and the names of the steps.
    fn play(mut self, arguments: impl Iterator<Item = i64>) -> (ExecutedFunction, String) {
        let (machine, lineage) = (machine(&self.settings), self.is_derived.then(Box::default));
        let function = Function {
            name: "f".into(),
            parameters: vec!["x".into()],
            code: CODE.into(),
            lineage,
            ..Function::default()
        };
        let examples = python::examples_code(arguments.map(|x| format!("dict(x={x})")));
        let inputs = GeneratedInputs {
            function,
            examples,
            generation: Generation::default(),
            repairs_left: 1,
            wants_review: true,
        };
        let (mut step, mut names) = (machine.next(Record::Written(Box::new(inputs)), Event::Written), Vec::new());
        loop {
            let (name, record, event) = match step {
                Step::Done(ItemOutcome::Executed(executed)) => return (*executed, names.join(" ")),
                step @ (Step::Done(_) | Step::Ask(ModelStep::Derive(_) | ModelStep::Switches(_))) => panic!("{step:?}"),
                Step::Run(record, SandboxStep::Execute(inputs, _)) => {
                    let executed = self.execute(&inputs.function, &inputs.examples);
                    let is_widening = matches!(record, Record::InReview(_, Phase::Widening(..)));
                    self.jobs
                        .borrow_mut()
                        .push(executed.executions.iter().map(|it| it.arguments[0].1.clone()).collect());
                    (
                        if is_widening { "widen" } else { "execute" },
                        record,
                        Event::Executed(StageDecision::Pass(executed)),
                    )
                }
                Step::Run(record, SandboxStep::Fresh(_)) => {
                    ("fresh", record, Event::Fresh((100..120).map(example).collect()))
                }
                Step::Run(record, SandboxStep::Draw { seeds, .. }) => {
                    let generate = self.generators.remove(0);
                    (
                        "draw",
                        record,
                        Event::Drawn(Ok(seeds.map(|seed| Ok(vec![("x".into(), generate(seed)?)])).collect())),
                    )
                }
                Step::Run(record, SandboxStep::Compare { fresh, .. }) => {
                    self.jobs.borrow_mut().push(fresh.iter().map(|it| it.input["x=".len()..].to_owned()).collect());
                    ("compare", record, Event::Compared(self.comparisons.remove(0)))
                }
                Step::Run(_, SandboxStep::CheckQuestions(_)) => panic!("no test here has abductions"),
                Step::Run(record, SandboxStep::Score(samples)) => {
                    self.scored.borrow_mut().extend(samples);
                    step = machine.next(record, Event::Scored(self.mismatch.clone()));
                    continue;
                }
                Step::Ask(ModelStep::Repair(request)) => {
                    let inputs = GeneratedInputs { repairs_left: 0, ..request.inputs };
                    ("REPAIR", Record::Written(Box::new(inputs)), Event::Written)
                }
                Step::Ask(ModelStep::Review(request)) => {
                    // As in a fleet, the record goes through a message.
                    let (name, answer) = self.answer(&request.question);
                    let reply = json!(ReviewReply { answer, executed: request.executed, phase: request.phase });
                    let ReviewReply { executed, answer, phase } = serde_json::from_value(reply).expect("a reply");
                    (name, Record::InReview(Box::new(executed), Phase::Asked(phase)), Event::Answered(answer))
                }
            };
            names.push(name);
            step = machine.next(record, event);
        }
    }

    fn run(self) -> (ExecutedFunction, String) {
        self.play(1..17)
    }
}

fn example(x: i64) -> Example {
    Example { input: format!("x={x}"), output: Some("0".into()), error: None, origin: None }
}

/// The answer fits the prompt, and differs for these fresh arguments.
fn differs_for(arguments: &[i64]) -> Comparison {
    let fresh = arguments.iter().copied().map(example).collect();
    Comparison::Differs(Difference { fits_prompt: true, failure: "it differs".into(), fresh, ..Difference::default() })
}

fn sample_of(executed: ExecutedFunction) -> Sample {
    let assembler = Assembler::new(&AssembleSettings::default(), 0).expect("valid settings");
    assemble::assemble(executed, &assembler).expect("a sample").remove(0)
}

/// Whether the prompt shows the call with this argument. `None` if the sample lacks it.
fn shows(sample: &Sample, x: i64) -> Option<bool> {
    Some(sample.shown.contains(&sample.examples.iter().position(|it| it.input == format!("x={x}"))?))
}

fn review_of(executed: &ExecutedFunction) -> &records::review::Review {
    executed.review.as_ref().expect("a review")
}

#[test]
fn the_steps_have_this_order() {
    let mut script = Script { comparisons: vec![EQUAL, differs_for(&[50, 60]), EQUAL], ..Script::default() };
    script.further_calls = Some("examples = [dict(x=20), dict(x=2)]".into());
    let (executed, steps) = script.with_rewrite().run();
    assert_eq!(
        steps,
        "execute REVIEW FURTHER GENERATOR execute CALLS widen widen REWRITE fresh compare execute ATTEMPT compare execute \
         execute CALLS ATTEMPT compare"
    );
    let review = review_of(&executed);
    assert_eq!((review.attempt, review.dropped_calls, review.added_calls), (Attempt::Differed, 1, 1));
    assert_eq!(
        Script::default().play(1..3).1,
        "execute REPAIR execute REVIEW FURTHER GENERATOR execute widen widen REWRITE"
    );
}

#[test]
fn dropped_calls_stay_in_the_record_and_out_of_the_sample() {
    let (executed, _) = Script::default().with_rewrite().run();
    assert_eq!(executed.executions[0].mark, Some(Mark::Dropped));
    let sample = sample_of(executed);
    assert!(sample.traits.rewritten && sample.examples.iter().all(|it| it.input != "x=1"), "{sample:?}");
}

#[test]
fn a_stored_record_of_format_4_gets_marks() {
    let function = Function { name: "f".into(), code: CODE.into(), ..Function::default() };
    let mut record =
        json!(Script::default().execute(&function, "examples = [dict(x=1), dict(x=2), dict(x=3), dict(x=4)]"));
    record["review"] = json!({ "attempt": "none", "differences": [1], "counterexamples": 2 });

    let executed: ExecutedFunction = serde_json::from_value(record).expect("a record");
    let marks: Vec<_> = executed.executions.iter().map(|call| call.mark).collect();
    assert_eq!(marks, [None, Some(Mark::FailedTest), Some(Mark::Counterexample), Some(Mark::Counterexample)]);
}

#[test]
fn the_queued_questions_and_answers_of_format_12_are_read() {
    let function = Function { name: "f".into(), code: CODE.into(), ..Function::default() };
    let mut message = json!(Script::default().execute(&function, "examples = [dict(x=1)]"));
    message["phase"] = json!("evidence");
    message["question"] = json!({ "calls": { "program": CODE, "calls": [[0, "f(x=1) -> 3"]] } });
    message["answer"] = json!({ "calls": [0] });

    let request: records::review::ReviewRequest = serde_json::from_value(message.clone()).expect("a request");
    let of_calls = Judgements::only(Judgement::Realistic);
    assert!(matches!(request.question, Question::Judge { judgements, .. } if judgements == of_calls));

    let keeping_first = ReviewAnswer::Judge(Some(Opinion { kept: vec![0], ..Opinion::default() }));
    for answer in [json!({ "calls": [0] }), json!({ "review": { "kept": [0], "invalid": [], "rewrite": null } })] {
        message["answer"] = answer;
        let reply: ReviewReply = serde_json::from_value(message.clone()).expect("a reply");
        assert_eq!(reply.answer, keeping_first);
    }
}

#[test]
fn a_rewrite_must_agree_on_a_later_call_only_if_the_reviewer_keeps_it() {
    for (keeps, expected) in [(true, Some("it has another result for {'x': 60}")), (false, None)] {
        let script = Script {
            comparisons: vec![EQUAL, differs_for(&[60]), EQUAL],
            rewrite_is_wrong_for: Some(60),
            keeps_further_calls: Some(keeps),
            ..Script::default()
        };
        let (executed, _) = script.with_rewrite().run();
        assert_eq!(review_of(&executed).refused_rewrite.as_deref(), expected);
        assert_eq!(sample_of(executed).traits.rewritten, !keeps);
    }
}

#[test]
fn the_last_step_scores_the_very_sample_once() {
    let script = Script::default().with_rewrite().with_generators(&[varied]);
    let scored = Rc::clone(&script.scored);
    let sample = sample_of(script.run().0);
    assert_eq!(*scored.borrow(), [sample]);
}

#[test]
fn a_mismatch_rejects_the_function_unless_the_profile_is_the_reference() {
    let (executed, _) = Script { mismatch: Some("f(x=2) returned 7, not 6".into()), ..Script::default() }.run();
    let assembled = |settings: &AssembleSettings| assemble::assemble(executed.clone(), machine(settings).assembler());

    let rejection = assembled(&AssembleSettings::default()).expect_err("a rejection");
    assert_eq!((rejection.reason, &*rejection.detail), (Reason::AnswerMismatch, "f(x=2) returned 7, not 6"));

    let settings = settings_with("profile", "reference");
    assert!(assembled(&settings).is_ok());
    let script = Script { settings, ..Script::default() };
    let scored = Rc::clone(&script.scored);
    script.run();
    assert!(scored.borrow().is_empty());
}

fn settings_with(name: &str, value: &str) -> AssembleSettings {
    let identity = json!({ name: value });
    AssembleSettings::from_identity(identity.as_object().expect("a table")).expect("valid settings")
}

#[test]
fn a_name_that_the_reviewer_masks_is_masked_before_the_reader_sees_it() {
    for (names, masks_name, expected) in [("auto", true, "func"), ("auto", false, "f"), ("keep", true, "f")] {
        let mut script = Script { settings: settings_with("names", names), ..Script::default() }.with_rewrite();
        script.opinion.masks_name = masks_name;
        let (prompts, machine) = (Rc::clone(&script.prompts), machine(&script.settings));

        let sample = assemble::assemble(script.run().0, machine.assembler()).expect("a sample").remove(0);
        assert_eq!((&*sample.function_name, sample.traits.masked), (expected, expected == "func"));
        assert_eq!(sample.provenance.get("source_name").is_some(), sample.traits.masked);
        assert!(sample.traits.rewritten && sample.code.contains(&format!("def {expected}(")), "{sample:?}");
        assert_eq!(*prompts.borrow(), [sample.prompt]);
    }
}

#[test]
fn what_could_not_be_compared_has_not_passed() {
    for why in [Unknown::SandboxFailed, Unknown::TooFewInputs { compared: 9 }] {
        let (executed, _) =
            Script { comparisons: vec![Comparison::Unknown(why); 2], ..Script::default() }.with_rewrite().run();
        assert!(review_of(&executed).rewrite.is_none());
        assert_eq!(review_of(&executed).attempt, Attempt::Unknown);
    }
}

#[test]
fn an_attempt_that_differs_has_passed_only_if_the_reviewer_drops_the_calls() {
    let cases = [(Some(true), Attempt::Differed), (Some(false), Attempt::Passed), (None, Attempt::Unknown)];
    for (keeps_further_calls, expected) in cases {
        let script =
            Script { comparisons: vec![differs_for(&[50, 60]), EQUAL], keeps_further_calls, ..Script::default() };
        assert_eq!(review_of(&script.run().0).attempt, expected);
    }
}

#[test]
fn a_run_without_inductions_pays_for_no_attempt() {
    let mut identity = AssembleSettings::default().identity();
    identity["task"] = json!(["deduction"]);
    let settings = AssembleSettings::from_identity(identity.as_object().expect("a table")).expect("valid settings");
    assert_eq!(Script { settings, ..Script::default() }.run().1, "execute REVIEW FURTHER GENERATOR execute REWRITE");
}

#[test]
fn without_a_trusted_judge_of_calls_nobody_is_asked_about_them() {
    let mut script = Script::default().with_generators(&[varied]);
    script.opinion.untrusted = Judgements::only(Judgement::Realistic);
    let (executed, steps) = script.run();

    assert_eq!(steps, "execute REVIEW FURTHER GENERATOR draw execute REWRITE ATTEMPT compare");
    let traits = sample_of(executed).traits;
    assert_eq!((traits.reviewed, json!(traits.judgements)), (false, json!(["correct", "nontrivial", "inferable"])));
}

fn varied(seed: u64) -> Result<String, String> {
    Ok((17 + seed % 80).to_string())
}

#[test]
fn a_generator_replaces_the_search_and_gives_tests() {
    let (executed, steps) = Script::default().with_generators(&[varied]).run();
    assert_eq!(steps, "execute REVIEW FURTHER GENERATOR draw execute REWRITE ATTEMPT compare");
    let sample = sample_of(executed);
    assert_eq!(sample.traits.generator.as_deref(), Some(GENERATOR));
    assert!(sample.examples.iter().any(|it| it.origin == Some(Origin::Generator)));
    assert!(sample.examples.len() - sample.shown.len() >= 10, "{sample:?}");
}

#[test]
fn a_bad_generator_is_repaired_once_or_left_out() {
    let faults: [(Generate, &str); 3] = [
        (|seed| Ok((seed % 3).to_string()), "only 3 different calls"),
        (|seed| if seed % 5 == 0 { Ok("None".into()) } else { varied(seed) }, "passes None for `x`"),
        (|seed| if seed % 5 == 0 { Err("it raises KeyError".into()) } else { varied(seed) }, "KeyError"),
    ];
    for (bad, problem) in faults {
        let (executed, steps) = Script::default().with_generators(&[bad, bad]).run();
        assert_eq!(
            steps,
            "execute REVIEW FURTHER GENERATOR draw GENERATOR draw execute widen widen REWRITE ATTEMPT fresh compare"
        );
        assert!(review_of(&executed).refused_generator.as_ref().is_some_and(|it| it.contains(problem)), "{problem}");
        assert_eq!(sample_of(executed).traits.generator, None);
        assert!(review_of(&Script::default().with_generators(&[bad, varied]).run().0).generator.is_some());
    }
}

#[test]
fn a_kept_question_is_shown_and_its_twin_is_a_test() {
    let questions = "questions = [(dict(x=200), dict(x=300)), (dict(x=-5), dict(x=-6)), (f(400), f(400))]";
    let (executed, steps) = Script { questions, ..Script::default() }.with_generators(&[varied]).run();
    assert_eq!(steps, "execute REVIEW FURTHER GENERATOR draw execute REWRITE ATTEMPT compare execute QUESTIONS");
    let sample = sample_of(executed);
    assert_eq!([200, 300, -5, -6, 400].map(|x| shows(&sample, x)), [Some(true), Some(false), None, None, Some(true)]);
    assert!(sample.shown.len() <= 12, "examples that repeat each other make room: {sample:?}");
}

#[test]
fn a_test_that_a_fitting_attempt_fails_is_shown_or_goes() {
    let draft = sample_of(Script::default().with_generators(&[varied]).run().0);
    let tests: Vec<usize> = (0..draft.examples.len()).filter(|at| !draft.shown.contains(at)).rev().take(5).collect();
    let fails = |failed: &[usize]| {
        Comparison::Differs(Difference { fits_prompt: true, failed: failed.to_vec(), ..Difference::default() })
    };
    let first = Script { comparisons: vec![fails(&tests), EQUAL], ..Script::default() };
    let improved = sample_of(first.with_generators(&[varied]).run().0);
    let is_failed = |example: &Example| tests.iter().any(|at| draft.examples[*at] == *example);
    let left = |sample: &Sample| {
        (0..sample.examples.len())
            .filter(|at| is_failed(&sample.examples[*at]) && !sample.shown.contains(at))
            .collect::<Vec<_>>()
    };
    assert_eq!(left(&improved).len(), 3);
    let second = Script { comparisons: vec![fails(&tests), fails(&left(&improved))], ..Script::default() };
    let (executed, steps) = second.with_generators(&[varied]).run();
    assert_eq!(steps, "execute REVIEW FURTHER GENERATOR draw execute REWRITE ATTEMPT compare ATTEMPT compare");
    assert_eq!(left(&sample_of(executed)), [0; 0]);
}

#[test]
fn the_calls_run_together_once_and_answers_are_compared_with_them() {
    let mut script = Script::default().with_rewrite().with_generators(&[varied]);
    script.further_calls = Some("examples = [dict(x=200)]".into());
    let jobs = Rc::clone(&script.jobs);
    let (executed, steps) = script.run();
    assert_eq!(steps, "execute REVIEW FURTHER GENERATOR draw execute REWRITE compare execute ATTEMPT compare CALLS");
    let [_, all_calls, for_rewrite, _, for_attempt] = &jobs.borrow()[..] else { panic!("{jobs:?}") };
    assert_eq!((all_calls.len(), &*all_calls[0], &*all_calls[15]), (15 + 1 + 80, "2", "200"));
    assert!(for_rewrite == for_attempt && for_rewrite.iter().all(|it| all_calls.contains(it)));
    // The wide calls have joined the tests, so they are no longer fresh.
    let wide = executed.executions.iter().filter(|it| it.mark == Some(Mark::Wide)).count();
    assert!(wide > 0 && for_rewrite.len() + wide == 50, "{wide} wide and {} fresh calls", for_rewrite.len());
    assert_eq!(review_of(&executed).fresh, None);
}

#[test]
fn a_refused_generator_leaves_no_call_behind() {
    let script = Script { questions: "questions = [(f(300), f(400))]", unwanted: "f(x=", ..Script::default() };
    let mut script = script.with_rewrite().with_generators(&[varied]);
    script.comparisons[1] =
        Comparison::Differs(Difference { fits_prompt: true, failed: (24..31).collect(), ..Difference::default() });
    let (executed, steps) = script.run();
    assert!(steps.contains("QUESTIONS execute widen widen fresh compare execute ATTEMPT"), "{steps}");
    let sample = sample_of(executed);
    assert!(sample.traits.generator.is_none() && sample.traits.rewritten, "{sample:?}");
    assert!(sample.examples.iter().all(|it| it.origin != Some(Origin::Generator)), "{sample:?}");
}

#[test]
fn a_dropped_call_never_comes_back() {
    let script = Script { questions: "questions = [(f(1), f(300))]", ..Script::default() };
    let script = script.with_generators(&[|seed| Ok((1 + seed % 80).to_string())]);
    let jobs = Rc::clone(&script.jobs);
    let sample = sample_of(script.run().0);
    assert_eq!(shows(&sample, 1), None);
    assert!(!jobs.borrow()[2].contains(&"1".to_owned()), "it tests the attempt");
    assert!(sample.traits.generator.is_some_and(|it| it.contains("dropped = [{'x': 1}]")));
}

#[test]
fn a_derived_function_is_mended_once_with_evidence_and_one_of_an_older_run_never() {
    for (is_derived, changed_call, reviews, code) in [
        (true, Some(5), 2, REWRITE),
        // The second review drops the first call.
        (true, Some(1), 2, CODE),
        (true, None, 1, CODE),
        (false, Some(5), 1, CODE),
    ] {
        let mut script = Script { is_derived, rewrite_is_wrong_for: changed_call, ..Script::default() }.with_rewrite();
        script.opinion.fault = Some(Fault { reason: Reason::Buggy, sentence: "It is off by one.".into() });
        let (executed, steps) = script.run();
        assert_eq!((steps.matches("REVIEW").count(), &*executed.function.code), (reviews, code), "{steps}");
        assert_eq!(review_of(&executed).fault.is_some(), code == CODE);
        assert!(executed.original.is_none());
    }
}

#[test]
fn added_calls_must_be_shown_only_if_a_generator_gives_tests() {
    let (known, broken): (Generate, Generate) = (|seed| Ok((2 + seed % 15).to_string()), |_| Err("it fails".into()));
    for (generators, expected) in [(&[varied as Generate][..], 2), (&[known], 0), (&[broken, broken], 0)] {
        let mut script = Script::default().with_generators(generators);
        script.further_calls = Some("examples = [dict(x=200), dict(x=9)]".into());
        let needed = script.run().0.executions.iter().filter(|it| it.mark == Some(Mark::Needed)).count();
        assert_eq!(needed, expected);
    }
}

#[test]
fn an_unusable_second_attempt_leaves_the_first_as_it_was() {
    let script = Script { comparisons: vec![differs_for(&[50, 60])], usable_attempts: 1, ..Script::default() };
    let (executed, steps) = script.run();
    assert!(steps.ends_with("CALLS ATTEMPT"), "{steps}");
    assert_eq!((review_of(&executed).attempt, review_of(&executed).is_open), (Attempt::Differed, true));
}

#[test]
fn a_sample_is_not_reviewed_if_its_new_calls_got_no_judgement() {
    for (keeps_further_calls, expected) in [(Some(true), true), (None, false)] {
        let further_calls = Some("examples = [dict(x=200)]".into());
        let script = Script { keeps_further_calls, further_calls, ..Script::default() }.with_generators(&[varied]);
        assert_eq!(sample_of(script.run().0).traits.reviewed, expected);
    }
}

#[test]
fn a_pushed_test_that_nobody_can_judge_stays_a_test() {
    let pushed_in =
        |executed: &ExecutedFunction| executed.executions.iter().filter(|it| it.mark == Some(Mark::Wide)).count();
    let play = |comparison| {
        let mut script = Script { comparisons: vec![comparison, EQUAL], ..Script::default() };
        script.opinion.untrusted = Judgements::only(Judgement::Realistic);
        script.run().0
    };

    let passed = play(EQUAL);
    let failed = Vec::from_iter(0..sample_of(passed.clone()).examples.len());
    let differed = play(Comparison::Differs(Difference { fits_prompt: true, failed, ..Difference::default() }));
    assert!(pushed_in(&passed) > 0);
    assert_eq!(pushed_in(&differed), pushed_in(&passed));
}

#[test]
fn a_generator_that_stays_narrow_gets_pushed_tests() {
    let small: Generate = |seed| Ok((seed % 19).to_string());
    let generator_source = format!("{GENERATOR}{}", GENERATOR.replace("generate", "generate_wide"));
    let (executed, steps) = Script { generator_source, ..Script::default() }.with_generators(&[small, small]).run();
    assert!(review_of(&executed).generator.is_some() && steps.contains("widen"), "{steps}");
}
