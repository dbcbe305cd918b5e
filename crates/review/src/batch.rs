//! Turns a choice of calls into a job for the sandbox, and puts the results of that job into the function's record.

use assemble::review::imports_of_model;
use python::{dict_of, examples_code, literals::is_literal};
use records::{Call, ExecutedFunction, Execution, Function, GeneratedInputs, Generation, Mark, Mutant, Origin};

/// A call that has not run yet, with the origin and the mark that its execution will get.
#[derive(Clone, Debug)]
pub struct NewCall {
    pub(crate) arguments: Call,
    pub(crate) origin: Origin,
    pub(crate) mark: Option<Mark>,
}

impl NewCall {
    /// Returns a call that a generator has made.
    pub(crate) fn generated(arguments: Call, mark: Option<Mark>) -> Self {
        Self { arguments, origin: Origin::Generator, mark }
    }
}

/// The calls of one job.
#[derive(Clone, Debug)]
pub struct CallBatch {
    /// The indices of executions in the record. These calls run again.
    pub(crate) known: Vec<usize>,
    /// Further calls, which run after the known ones.
    pub(crate) new: Vec<NewCall>,
}

impl CallBatch {
    pub(crate) fn of_known(known: Vec<usize>) -> Self {
        Self { known, new: Vec::new() }
    }

    /// Returns the calls as the inputs of `function`, which is the function of the record, its rewrite or its fix.
    pub(crate) fn inputs(&self, executed: &ExecutedFunction, function: &Function) -> Box<GeneratedInputs> {
        let known_calls = self.known.iter().map(|&index| &executed.executions[index].arguments);
        let new_calls = self.new.iter().map(|call| &call.arguments);
        let calls: Vec<&Call> = known_calls.chain(new_calls).collect();

        let mut examples = examples_code(calls.iter().map(|call| dict_of(call)));
        // Arguments that are more than literals may use the modules that the model has imported for its inputs.
        if !calls.iter().all(|call| has_only_literals(call)) {
            let imports = imports_of_model(&executed.generation, &executed.function.program(), &executed.sandbox);
            examples = format!("{imports}\n{examples}");
        }

        Box::new(GeneratedInputs {
            function: function.clone(),
            examples,
            generation: Generation::default(),
            repairs_left: 0,
            wants_review: false,
        })
    }

    /// Updates the known calls in `executed` with what the job has `measured`.
    ///
    /// Returns the executions of the new calls, followed by any inputs that a search has found. If not all calls have
    /// run, returns `None` and changes nothing.
    pub(crate) fn take_results(
        &self,
        executed: &mut ExecutedFunction,
        mut measured: ExecutedFunction,
    ) -> Option<Vec<Execution>> {
        if measured.executions.len() < self.known.len() + self.new.len() {
            return None;
        }

        renumber_kills(&mut measured, &mut executed.mutants);
        // The function counts as stable only if both jobs have found it stable.
        executed.stable = executed.stable.min(measured.stable);
        if executed.behaviour.is_empty() {
            executed.behaviour = measured.behaviour;
        }

        let mut results = measured.executions.into_iter();
        for (&index, result) in self.known.iter().zip(&mut results) {
            let call = &mut executed.executions[index];
            *call = Execution { origin: call.origin, mark: call.mark, ..result };
        }

        let labelled = results.enumerate().map(|(position, result)| match self.new.get(position) {
            Some(call) => Execution { origin: Some(call.origin), mark: call.mark, ..result },
            None => Execution { origin: Some(Origin::Search), mark: None, ..result },
        });
        Some(labelled.collect())
    }

    /// Returns the batch for a second try, because one input that cannot be built spoils a whole job. It leaves out the
    /// new calls whose arguments are more than literals, except for those of a generator. Returns `None` if there is no
    /// call to leave out.
    pub(crate) fn second_try(&self) -> Option<Self> {
        let mut new = self.new.clone();
        new.retain(|call| call.origin == Origin::Generator || has_only_literals(&call.arguments));

        if new.len() == self.new.len() { None } else { Some(Self { known: self.known.clone(), new }) }
    }
}

pub fn has_only_literals(call: &Call) -> bool {
    call.iter().all(|(_, source)| is_literal(source))
}

/// A call stores its kills as indices into a list of mutants. This converts the indices in `measured` to indices into
/// the `known` list. If no mutants are known yet, the measured ones become the known ones. The two lists can differ
/// if a mutant has ended its process in one of the jobs.
pub fn renumber_kills(measured: &mut ExecutedFunction, known: &mut Option<Vec<Mutant>>) {
    if known.as_ref().is_none_or(Vec::is_empty) {
        known.clone_from(&measured.mutants);
    }

    let Some(measured_mutants) = &measured.mutants else { return };
    let Some(known_mutants) = known else { return };
    if measured_mutants == known_mutants {
        return;
    }

    let to_known_index = |&measured_index: &u32| {
        let mutant = measured_mutants.get(measured_index as usize)?;
        let known_index = known_mutants.iter().position(|known_mutant| known_mutant == mutant)?;
        Some(known_index as u32)
    };
    for call in &mut measured.executions {
        call.killed = call.killed.iter().filter_map(to_known_index).collect();
    }
}
