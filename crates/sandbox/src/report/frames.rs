//! Builds a [`ProcessReport`] from *frames*, the messages that a process sends while it runs.
//!
//! The runner, our Python code in that process, sends the frames. But the program can write frames too. So a frame counts
//! as forged if it is malformed, or if it comes at a time at which the runner never sends it. The private methods in this
//! file return `None` for such a frame.
//!
//! In a round of the search, the runner tries each candidate on the function and on its mutants. An observation has a
//! candidate's result, and lists the mutants that it kills.

use inputs::search::{CallStatus, Observation};
use records::{Effects, Limit, Outcome, RaisedError};

use super::{
    Argument, Call, ProcessReport,
    exit::process_ended,
    payload::{PayloadReader, lossy_text},
};
use crate::protocol::{MAX_EXAMPLES, frame_kind, result_kind};

/// The statuses of an observation, in the order of the numbers that the runner sends for them.
const STATUSES: [CallStatus; 3] = [CallStatus::Returned, CallStatus::Raised, CallStatus::Failed];

impl ProcessReport {
    /// Adds what one frame says. After a forged frame, all further ones are ignored.
    pub fn add_frame(&mut self, kind: u8, payload: &[u8]) {
        if self.is_forged {
            return;
        }

        let added = self.try_add_frame(kind, payload);
        self.is_forged = added.is_none();
    }

    /// The guard of each arm says when the runner may send that kind of frame.
    fn try_add_frame(&mut self, kind: u8, payload: &[u8]) -> Option<()> {
        let mut reader = PayloadReader::new(payload);
        let is_between_calls = self.is_between_calls();
        let has_candidate = self.mutants.candidate.is_some();

        match kind {
            // These frames prepare the calls.
            frame_kind::RESTRICTED if !self.is_restricted => self.is_restricted = true,
            frame_kind::DEFINED if self.is_restricted && !self.is_defined => self.is_defined = true,
            frame_kind::EXAMPLE_COUNT if self.is_defined && self.example_count.is_none() => {
                self.set_example_count(reader)?;
            }
            frame_kind::FAILURE if is_between_calls && self.failure.is_none() => {
                self.failure = Some(lossy_text(payload));
            }

            // These frames describe the calls.
            frame_kind::CALL if is_between_calls => self.begin_call(reader)?,
            frame_kind::EFFECTS if !is_between_calls => self.add_effects(reader)?,
            frame_kind::RESULT if !is_between_calls => self.finish_call(reader)?,
            frame_kind::PRINTED if self.example_count.is_some() => self.printed.extend(payload),

            // These frames describe a round of the search. The runner sends no `DEFINED` in the report of a round.
            frame_kind::CANDIDATE if !self.is_defined => {
                self.mutants.candidate = Some(reader.number()? as usize);
                self.mutants.mutant = None;
            }
            frame_kind::MUTANT if has_candidate => self.mutants.mutant = Some(reader.number()? as usize),
            frame_kind::OBSERVATION if has_candidate => self.add_observation(reader)?,
            frame_kind::STEPS if !self.is_defined => self.mutants.steps = Some(reader.number()?),

            // These frames describe a script.
            frame_kind::SUMMARY if !self.is_defined => self.summary.extend(payload),
            frame_kind::NOTE if !self.is_defined => self.notes.push(lossy_text(payload)),
            frame_kind::OUT_OF_MEMORY => self.is_out_of_memory = true,
            frame_kind::STDOUT => self.printed.extend(payload),
            frame_kind::STDERR => self.printed_errors.extend(payload),

            _ => return None,
        }
        Some(())
    }

    fn set_example_count(&mut self, mut reader: PayloadReader) -> Option<()> {
        let count = reader.number()? as usize;

        // The runner never sends a number outside of this range. A forged one must be refused, because the worker
        // allocates memory for `count` calls.
        if !(1..=MAX_EXAMPLES).contains(&count) {
            return None;
        }
        self.example_count = Some(count);
        Some(())
    }

    fn begin_call(&mut self, mut reader: PayloadReader) -> Option<()> {
        let index = reader.number()? as usize;
        if index >= self.example_count? || self.calls.iter().any(|call| call.index == index) {
            return None;
        }

        // The result of the call, or the end of the process, later replaces this outcome.
        let mut call = Call::unfinished(index, process_ended(String::new()));
        call.input = reader.text()?;
        while reader.has_more() {
            let name = reader.text()?;
            let is_literal = reader.flag()?;
            let repr = reader.text()?;
            call.arguments.push(Argument { name, repr, is_literal });
        }

        self.calls.push(call);
        Some(())
    }

    fn add_effects(&mut self, mut reader: PayloadReader) -> Option<()> {
        let mut effects = Effects { prints: reader.flag()?, hides_fields: reader.flag()?, changes: Vec::new() };
        while reader.has_more() {
            effects.changes.push(reader.text()?);
        }

        self.calls.last_mut()?.effects = effects;
        Some(())
    }

    fn finish_call(&mut self, mut reader: PayloadReader) -> Option<()> {
        let call = self.calls.last_mut()?;

        call.outcome = match reader.byte()? {
            result_kind::RETURNED => {
                let is_literal = reader.flag()?;
                let repr = reader.text()?;
                let canonical = reader.text()?;
                add_executed_lines(call, reader)?;

                call.is_literal = is_literal;
                call.canonical = canonical;
                Outcome::Return(repr)
            }
            result_kind::RAISED => {
                let explicit = reader.flag()?;
                let class = reader.text()?;
                let message = reader.text()?;
                add_executed_lines(call, reader)?;

                Outcome::Error(RaisedError { class, message, explicit })
            }
            result_kind::HIT_LIMIT if reader.rest() == b"memory" => Outcome::Limit(Limit::Memory),
            result_kind::HIT_LIMIT if reader.rest() == b"output" => Outcome::Limit(Limit::Output),
            _ => return None,
        };
        call.is_finished = true;
        Some(())
    }

    /// The runner sends the observations, and the killed mutants of each, in strictly ascending order.
    fn add_observation(&mut self, mut reader: PayloadReader) -> Option<()> {
        let index = reader.number()? as usize;
        if self.mutants.observations.last().is_some_and(|previous| previous.index >= index) {
            return None;
        }

        let status = *STATUSES.get(reader.number()? as usize)?;
        let result = reader.text()?;
        let path = reader.text()?;

        let mut killed = Vec::new();
        while reader.has_more() {
            let mutant = reader.number()?;
            if killed.last().is_some_and(|previous| *previous >= mutant) {
                return None;
            }
            killed.push(mutant);
        }

        self.mutants.observations.push(Observation { index, status, result, path, killed });
        Some(())
    }
}

/// Reads the number of steps and the line numbers, with which the result of a call ends.
fn add_executed_lines(call: &mut Call, mut reader: PayloadReader) -> Option<()> {
    if reader.has_more() {
        call.steps = Some(reader.number()?);
    }
    while reader.has_more() {
        call.lines.push(reader.number()?);
    }
    Some(())
}
