//! Every reason for which an item can be rejected. Reports show the doc comments of this file as explanations.

use serde::{Deserialize, Serialize};

/// The stages of the pipeline, in the order in which an item passes them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum StageName {
    /// Raw code → functions.
    Collect,
    /// Functions → example inputs.
    WriteInputs,
    /// Example inputs → outcomes.
    Execute,
    /// Outcomes → samples.
    Assemble,
}

impl StageName {
    /// All stages, in order.
    pub const ALL: [Self; 4] = [Self::Collect, Self::WriteInputs, Self::Execute, Self::Assemble];

    /// The name in records and metrics, which is also the name of the command.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Collect => "collect",
            Self::WriteInputs => "write-inputs",
            Self::Execute => "execute",
            Self::Assemble => "assemble",
        }
    }
}

impl std::fmt::Display for StageName {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(self.as_str())
    }
}

// Defines the enum `Reason`. Each entry has a doc comment, the stage, the variant, and its name in records. The doc
// comment also becomes the text of `Reason::describe`.
macro_rules! reasons {
    ($($(#[doc = $doc:literal])+ $stage:ident $variant:ident $name:literal,)+) => {
        /// Why an item was rejected.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
        pub enum Reason {
            $($(#[doc = $doc])+ #[serde(rename = $name)] $variant,)+
        }

        impl Reason {
            /// All reasons, in order.
            pub const ALL: &'static [Reason] = &[$(Reason::$variant,)+];

            /// The name in records, metrics and reports.
            pub fn as_str(self) -> &'static str {
                match self { $(Self::$variant => $name,)+ }
            }

            /// The stage that rejects items for this reason.
            pub fn stage(self) -> StageName {
                match self { $(Self::$variant => StageName::$stage,)+ }
            }

            /// The explanation for reports.
            pub fn describe(self) -> &'static str {
                match self { $(Self::$variant => concat!($($doc,)+).trim_ascii(),)+ }
            }
        }
    };
}

reasons! {
    /// The row, line or file could not be read: it is not JSON or UTF-8, has a value of the wrong type or no content.
    Collect Unreadable "unreadable",
    /// The line or file exceeds the size limit, or the function needs too much of its module.
    Collect TooLarge "too_large",
    /// The licence of the row or file is not one of those that were asked for.
    Collect License "license",
    /// Python cannot parse the source.
    Collect SyntaxError "syntax_error",
    /// The file says that it is for Python 2, in its shebang or as the kernel of a notebook. Python 3 may give other results.
    Collect Python2 "python_2",
    /// The source has no function and no method.
    Collect NoFunction "no_function",
    /// The function is `async`.
    Collect Async "async",
    /// The method changes its object, or calls one that does.
    Collect ChangesSelf "changes_self",
    /// The method needs more than the attributes of its object: the whole object, its class, or a base class from another file.
    Collect NeedsSelf "needs_self",
    /// The method only looks values up, or applies one operation to them.
    Collect Getter "getter",
    /// The function calls a method that no plain value has, on an attribute or an argument.
    Collect CallsObject "calls_object",
    /// The function has no parameter. `--collect reference` counts only those that are both positional and keyword.
    Collect NoArguments "no_arguments",
    /// The function has no `return` statement.
    Collect NoReturn "no_return",
    /// The function contains an import statement. `--collect broad` accepts those of allowed modules.
    Collect ImportInside "import_inside",
    /// The function's body directly contains another `def`. `--collect broad` rejects it only if it returns that function.
    Collect NestedDef "nested_def",
    /// The function reads a global name that its program cannot contain. The module does not define it, defines it twice, or
    /// imports it from a module that is not allowed.
    Collect UndefinedGlobal "undefined_global",
    /// The function is a generator, so its calls return no value that an example could show.
    Collect Generator "generator",
    /// Examples cannot provide a parameter: it is positional-only, or `self`, `cls` or `request` without a default.
    /// Or a decorator takes no keywords, or the function has only `**kwargs`, or without `--collect broad` only `*args`.
    Collect UnwritableParameter "unwritable_parameter",
    /// The function does not use its parameters.
    Collect TrivialBody "trivial_body",
    /// The function or its context reads input, files or the clock, draws random numbers without a seed, imports a
    /// module by name, or reads `__module__`.
    Collect ReadsOutside "reads_outside",
    /// Code that runs on import may change a value or a library setting that the function needs, so a copy of the definition is not
    /// enough.
    Collect ChangedGlobal "changed_global",
    /// The function and its context are longer than `--max-code-chars`.
    Collect TooLong "too_long",
    /// The function needs more than 40 statements of other code, or more than three times its own number of statements. An
    /// answer would consist mostly of code that the examples do not show. A run with deductions or abductions keeps it for
    /// those.
    Collect ContextTooLong "context_too_long",
    /// The function has fewer lines of code than `--min-lines`.
    Collect TooShort "too_short",
    /// With `--derive`: the function is a test, or has too little logic to derive another from.
    Collect Boilerplate "boilerplate",
    /// The function or its context contains what looks like a password, a key, a token, or a person's e-mail address or telephone number.
    Collect Secret "secret",
    /// The function computes with a placeholder such as `<KEY>`, which the makers of the corpus put in place of removed
    /// text.
    Collect Redacted "redacted",
    /// The function has 13 consecutive words in common with a benchmark of `--decontaminate`, or is a renamed copy of a
    /// solution.
    Collect Contaminated "contaminated",
    /// An earlier function has the same code and context, apart from comments, docstrings and layout. Unless the function is
    /// short, the names of its variables and fields may differ too.
    Collect Duplicate "duplicate",
    /// An earlier function has nearly the same code. It is in the same file, or `--near-duplicates` has found it. With
    /// `--validation`, a function in the other split is similar, or has the same results.
    Collect NearDuplicate "near_duplicate",

    // Of several answers without inputs, `worker-llm` keeps the one whose reason comes last here.
    /// The model's answer was empty.
    WriteInputs EmptyCompletion "empty_completion",
    /// No part of the model's answer is valid Python.
    WriteInputs UnparsableCompletion "unparsable_completion",
    /// The Python code of the model's answer builds no list `examples`, or an empty one.
    WriteInputs NoExamples "no_examples",
    /// Every LLM server refused a request with a 4xx status, usually because it is too long.
    WriteInputs RequestRefused "request_refused",
    /// Every LLM server timed out or failed on a request, while it answered others. Or the model gave no usable answer.
    WriteInputs RequestFailed "request_failed",
    /// The builtin writer, which uses no model, found no parameter that can be passed by name.
    WriteInputs NoInputsInferred "no_inputs_inferred",
    /// With `--derive`: neither of two answers had a new function with calls that can run alone.
    WriteInputs NotDerived "not_derived",
    /// With `--variants`: neither of two answers had a function with usable switches and a generator, or no setting gives a
    /// fair variant.
    WriteInputs BadSwitches "bad_switches",

    /// Running the function's definition or its context raised an exception.
    Execute DefinitionFailed "definition_failed",
    /// Building the list `examples` raised an exception or hit a limit.
    Execute ExamplesFailed "examples_failed",
    /// Every attempt to process the record failed, timed out or crashed the worker.
    Execute Poison "poison",

    /// The reviewer's answer had no usable verdict.
    Assemble Unreviewed "unreviewed",
    /// A doctest or a test of the project expects another result than the function returns.
    Assemble FailsOwnTest "fails_own_test",
    /// No example returned a value.
    Assemble NothingReturned "nothing_returned",
    /// For some input, the function's own code used an undefined name or failed to import a module.
    Assemble UndefinedName "undefined_name",
    /// The function assigns a global variable.
    Assemble GlobalState "global_state",
    /// A second execution under different conditions had different outcomes.
    Assemble Unstable "unstable",
    /// The function returns an object whose `repr` leaves out a field, so no example can show or check that field.
    Assemble HiddenFields "hidden_fields",
    /// Fewer than three distinct examples are left, or none that returns a value.
    Assemble TooFewExamples "too_few_examples",
    /// The function returns the same value for all inputs.
    Assemble ConstantOutput "constant_output",
    /// The function returns only `None`.
    Assemble OnlyNone "only_none",
    /// The function returns every input unchanged.
    Assemble Identity "identity",
    /// There is nothing to infer: the function only reads a field, wraps another function, or applies a regular
    /// expression that
    /// the prompt gives. The writer and the reviewer can also give this verdict.
    Assemble Trivial "trivial",
    /// The function mainly prints or changes its arguments, which no example can show.
    Assemble SideEffects "side_effects",
    /// A model has found a bug in the function, and the bug was not fixed.
    Assemble Buggy "buggy",
    /// A model has found that callers pass objects that no example can show, such as images or rows of a database.
    /// Only older runs have this reason.
    Assemble NeedsObjects "needs_objects",
    /// The built-in heuristics could only guess the inputs, for example with stand-ins for objects. A model can write
    /// real ones.
    Assemble GuessedInputs "guessed_inputs",
    /// The function's mutants could not be run, usually because it takes too many steps.
    Assemble Unmeasured "unmeasured",
    /// Too few fair held-out tests are left. They must check each kind of result, and fail an answer that memorises the
    /// prompt or is right only for values like the shown ones.
    Assemble WeakTests "weak_tests",
    /// The shown examples do not determine the function: too many mutants, which are copies with one small change, have
    /// the same results (`--min-mutation-score`).
    Assemble Undetermined "undetermined",
    /// The answer does not follow from the prompt: it has statements that no shown example runs, constants that nothing
    /// reveals, or more logic than a prompt can show. The reviewer can also give this verdict.
    Assemble NotInferable "not_inferable",
    /// No call makes a good deduction or abduction: a lazy answer wins, many calls share the result, or it cannot be worked
    /// out by hand.
    Assemble NoQuestion "no_question",
    /// The rendered prompt is longer than 32,768 characters.
    Assemble PromptTooLong "prompt_too_long",
    /// The prompt or the answer contains a control token of a chat template, such as `<|im_end|>`. A tokenizer would
    /// take it for the end of a turn.
    Assemble ControlToken "control_token",
    /// The sample's own answer fails its examples. That is a bug in case2code, so please report it.
    Assemble AnswerMismatch "answer_mismatch",
    /// `solve` cannot score answers to the sample.
    Assemble Unscorable "unscorable",
    /// The sample has no pass rate in the range of `solve --pass-rate`.
    Assemble PassRate "pass_rate",
}

impl Reason {
    /// Whether the reason says nothing about the function. Such a function has failed, and a later run may try it
    /// again.
    pub fn is_failure(self) -> bool {
        matches!(self, Self::RequestRefused | Self::RequestFailed | Self::Poison | Self::Unreviewed)
    }

    /// The first clause of the explanation.
    pub fn in_brief(self) -> &'static str {
        let text = self.describe().trim_end_matches('.');
        let separators = [". ", ": ", ", so ", ", apart ", ", such as ", ", usually "];
        let clause_ends = separators.into_iter().flat_map(|separator| text.match_indices(separator));

        // The colon in "With `--derive`:" only ends the name of a flag, and no clause.
        let follows_flag = |position: usize| text[..position].ends_with('`') && text[position..].starts_with(':');
        let end = clause_ends.map(|(position, _)| position).filter(|position| !follows_flag(*position)).min();
        &text[..end.unwrap_or(text.len())]
    }
}

impl std::fmt::Display for Reason {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(self.as_str())
    }
}
