//! Decides whether a command may write to a folder. A command never writes among the files of another command.

use super::contents::{Contents, UNFINISHED};

const FROM_EVAL: &str = "the folder has the output of `eval`; choose another folder";
const FROM_SELECT: &str = "the folder has the output of `select`; choose another folder";
const FROM_SOLVE: &str = "the folder has the output of `solve`; choose another folder";
const FROM_VARY: &str = "the folder has the output of `vary`; choose another folder";

/// A command that writes an output folder.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "the variants have the names of the commands")]
pub enum Command {
    Run,
    Assemble,
    Select,
    Vary,
    Solve,
    /// An evaluation is never finished for good, because the same command repeats programs that could not be run.
    Eval,
}

impl Command {
    /// Says why the command must not write to a folder with these contents. `None` if it may.
    pub(super) fn objection(self, contents: &Contents) -> Option<&'static str> {
        if self.accepts(contents) { None } else { Some(self.refusal(contents)) }
    }

    /// A command accepts an empty folder, and the finished or unfinished work of a command of its own kind.
    fn accepts(self, contents: &Contents) -> bool {
        match contents {
            Contents::Nothing => true,
            Contents::Foreign => false,
            Contents::Evaluation => self == Self::Eval,
            Contents::StoppedSolve(_) => self == Self::Solve,
            Contents::StoppedVary(_) => self == Self::Vary,
            Contents::StoppedRun(_) => self == Self::Run,
            // `assemble`, `select` and `vary` delete old shards when they begin. `run` does not.
            Contents::StoppedAssemble { has_part_files } => match self {
                Self::Assemble | Self::Select | Self::Vary => true,
                Self::Run => !has_part_files,
                Self::Solve | Self::Eval => false,
            },
            Contents::Finished(identity) if identity.is_solved() => self == Self::Solve,
            Contents::Finished(identity) if identity.is_varied() => self == Self::Vary,
            Contents::Finished(identity) if identity.is_selection() => self == Self::Select,
            Contents::Finished(_) => matches!(self, Self::Run | Self::Assemble),
        }
    }

    /// The message for contents that the command does not accept. The first arm that fits decides.
    fn refusal(self, contents: &Contents) -> &'static str {
        match contents {
            _ if self == Self::Vary => "the folder has files that are not from `vary`; choose another folder",
            Contents::StoppedVary(_) => FROM_VARY,
            Contents::Finished(identity) if identity.is_varied() => FROM_VARY,
            _ if self == Self::Select => "the folder has files that are not from `select`; choose another folder",
            Contents::Finished(identity) if identity.is_selection() => FROM_SELECT,
            Contents::StoppedRun(_) if self == Self::Assemble => UNFINISHED,
            Contents::Evaluation => FROM_EVAL,
            _ if self == Self::Eval => "the folder has files that are not from an evaluation; choose another folder",
            _ if self == Self::Solve => "the folder has files that are not from `solve`; choose another folder",
            // Only `run` and `assemble` get this far. The only other finished output that they refuse is solved.
            Contents::StoppedSolve(_) | Contents::Finished(_) => FROM_SOLVE,
            _ => "the folder has files that are not from a run; choose another folder",
        }
    }
}
