//! What the worker and `sandbox-init` agree on. The worker includes this file, too.
//! The runner has its part in `protocol.py`. The test `runner::rust_and_python_agree` compares the two.

/// The variable that lists the interpreter's shared libraries outside the usual folders, with colons between them.
pub const LIBRARIES_VARIABLE: &str = "PYTHON_LIBRARIES";

/// Longest `repr()` of a value, in bytes of UTF-8. A call that returns a longer one gets the outcome `output`.
pub const MAX_REPR_BYTES: usize = 64 << 10;
/// Longest list `examples`. A function with a longer list is rejected.
pub const MAX_EXAMPLES: usize = 1000;
/// Size of the scratch folder, the only folder that a program may write to.
pub const SCRATCH_BYTES: u64 = 16 << 20;
/// Largest number of files and folders in the scratch folder of a container.
pub const SCRATCH_INODES: u64 = 1024;
/// Exit status of a process that ran out of memory outside of the program's own code.
pub const EXIT_OUT_OF_MEMORY: i32 = 71;
/// The descriptor on which the runner receives requests.
pub const CONTROL_FD: i32 = 3;

/// Longest further message of a dialog. It fits into a pipe.
pub const MAX_TURN_BYTES: usize = 60 << 10;
/// In the header of a job: the process can ask for further messages. An empty one ends it.
pub const IS_DIALOG: u32 = 1 << 4;
/// In the header of a job: the process sends each frame at once, so its first frame says that it is prepared.
pub const IS_UNBUFFERED: u32 = 1 << 5;
/// In the header of a job: all steps together have little wall time, because a trainer waits for them.
pub const IS_TIMED: u32 = 1 << 6;

/// Largest number of threads and processes of a script.
pub const MAX_SCRIPT_TASKS: u64 = 64;

/// The kinds of frames. A program's process can only send capital letters. The others come from `sandbox-init`.
pub mod frame_kind {
    /// The process has given up its rights.
    pub const RESTRICTED: u8 = b'L';
    /// The function is defined.
    pub const DEFINED: u8 = b'P';
    /// A failure outside of the calls, as text.
    pub const FAILURE: u8 = b'X';
    /// The number of examples.
    pub const EXAMPLE_COUNT: u8 = b'N';
    /// A call begins: the index of its example, and its input.
    pub const CALL: u8 = b'S';
    /// Whether the call has printed, and the names of the arguments that it has changed.
    pub const EFFECTS: u8 = b'E';
    /// The result of the call. See [`super::result_kind`].
    pub const RESULT: u8 = b'R';
    /// The mutant with this index is next. Mutants count from 0, as in records.
    pub const MUTANT: u8 = b'M';
    /// The input with this index is next in a round of the search.
    pub const CANDIDATE: u8 = b'C';
    /// A round of the search is over, and has used this many steps.
    pub const STEPS: u8 = b'A';
    /// What the function and its mutants do with one input.
    pub const OBSERVATION: u8 = b'K';
    /// Text that an evaluation printed.
    pub const PRINTED: u8 = b'T';
    /// A part of the summary of an extended script. Its lines hold the return code, and then each file to fetch in
    /// Base64, or `-`.
    pub const SUMMARY: u8 = b'F';
    /// Something that the sandbox could not do for a script, as text.
    pub const NOTE: u8 = b'W';
    /// The process of a dialog waits for its next message.
    pub const WAITING: u8 = b'Q';
    /// The job is complete.
    pub const FINISHED: u8 = b'Z';
    /// The sandbox is ready.
    pub const GREETING: u8 = b'h';
    /// What a script wrote to stdout.
    pub const STDOUT: u8 = b'o';
    /// What a script wrote to stderr.
    pub const STDERR: u8 = b'r';
    /// The processes of a script were killed because they used too much memory together.
    pub const OUT_OF_MEMORY: u8 = b'm';
    /// How the process ended.
    pub const EXIT: u8 = b'e';
    /// Why `sandbox-init` has ended.
    pub const FATAL: u8 = b'!';
}

/// The first byte of a result.
pub mod result_kind {
    /// The call returned a value.
    pub const RETURNED: u8 = b'r';
    /// The call raised an exception.
    pub const RAISED: u8 = b'e';
    /// The call hit a limit.
    pub const HIT_LIMIT: u8 = b'l';
}

/// Why a process ended.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[repr(u8)]
pub enum ExitCause {
    /// The process ended by itself.
    #[default]
    Exited,
    /// Killed because a step used up its CPU time.
    CpuLimit,
    /// Killed because a step waited too long without using the CPU, or because all steps together took too long.
    WallLimit,
    /// Killed because it sent too many, too large or invalid frames, or made too many files.
    OutputLimit,
    /// Killed because it closed its output and kept running.
    ClosedOutput,
    /// The program ran to its end.
    Finished,
}

/// Among the visible paths, this becomes an ordinary link to the interpreter, in an otherwise empty folder. Intel's MKL reads it.
pub const OWN_EXECUTABLE: &str = "/proc/self/exe";
