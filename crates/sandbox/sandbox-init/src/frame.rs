//! Reads jobs from the worker and writes messages to it. Each message begins with its length.

use std::{
    fs::File,
    io::{self, BufReader, Read, Write},
    os::fd::FromRawFd,
    time::Duration,
};

use crate::protocol::{IS_DIALOG, IS_TIMED, IS_UNBUFFERED};

/// Largest job: a program and its examples.
const MAX_JOB_BYTES: usize = 128 << 20;

/// The kind of runner that a program needs.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct RunnerKind {
    /// Value of `PYTHONHASHSEED`.
    pub hash_seed: u32,
    /// Whether it has loaded the modules that programs often import.
    pub has_preloaded_modules: bool,
    /// How many modules of `--imports` it has loaded as well.
    pub import_count: usize,
    /// Whether it is for scripts that need more rights than a function. See `docs/server.md`.
    pub is_extended: bool,
}

/// One program to run.
pub struct Job {
    /// The kind of runner that the program needs.
    pub runner_kind: RunnerKind,
    /// CPU time of each step. The definition, the examples and each call are one step each.
    pub cpu_limit: Duration,
    /// Whether the program is a script with standard streams, and not a function to call.
    pub is_script: bool,
    /// Whether the process can ask for further messages.
    pub is_dialog: bool,
    /// Whether the process sends each frame at once.
    pub is_unbuffered: bool,
    /// See [`IS_TIMED`].
    pub is_timed: bool,
    /// Memory that the processes of an extended script may use together.
    pub memory_bytes: u64,
    /// The part of the job that the program's process reads.
    pub payload: Vec<u8>,
}

/// What every program in this sandbox gets.
pub struct SandboxSettings {
    /// Limit of its address space.
    pub memory_bytes: u64,
    /// Names of modules that are loaded in advance, besides those of the standard library.
    pub imports: Vec<String>,
}

impl SandboxSettings {
    /// How many of the `imports` to load for a job: up to the last one that it mentions. The more memory a runner has,
    /// the longer takes a fork.
    fn import_count(&self, job: &[u8]) -> usize {
        let is_mentioned = |module: &String| {
            // `from scipy import signal` does not spell out `scipy.signal`.
            let package = module.split('.').next().unwrap_or_default();
            !package.is_empty() && job.windows(package.len()).any(|text| text == package.as_bytes())
        };
        self.imports.iter().rposition(is_mentioned).map_or(0, |last| last + 1)
    }
}

/// Reads from the worker.
pub struct JobReader {
    stdin: BufReader<File>,
    /// The memory limit and the modules to load in advance. The worker sends them once, before the first job.
    pub settings: SandboxSettings,
}

impl JobReader {
    /// Takes over stdin.
    pub fn from_stdin() -> io::Result<Self> {
        // SAFETY: descriptor 0 is open when the process starts, and nothing else reads from it.
        let mut stdin = BufReader::with_capacity(1 << 16, unsafe { File::from_raw_fd(0) });
        let mut header = [[0; 8]; 2];
        stdin.read_exact(header.as_flattened_mut())?;
        let [memory_bytes, length] = header.map(u64::from_le_bytes);
        let mut imports = String::new();
        stdin.by_ref().take(length).read_to_string(&mut imports)?;
        let imports = imports.split_whitespace().map(str::to_owned).collect();
        Ok(Self { stdin, settings: SandboxSettings { memory_bytes, imports } })
    }

    /// Whether at least the beginning of the next job has arrived.
    pub fn has_buffered_data(&self) -> bool {
        !self.stdin.buffer().is_empty()
    }

    /// Waits for the next job. Returns `None` when the worker has closed the connection.
    pub fn next(&mut self) -> io::Result<Option<Job>> {
        // The length of the payload, the CPU limit in milliseconds, and the kind of runner. From bit 8 on, the kind
        // holds the memory limit of a script in MiB.
        let mut header = [[0; 4]; 3];
        match self.stdin.read_exact(header.as_flattened_mut()) {
            Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => return Ok(None),
            other => other?,
        }
        let [length, cpu_limit_ms, kind] = header.map(u32::from_le_bytes);
        if length as usize > MAX_JOB_BYTES {
            return Err(io::Error::other(format!("invalid length: {length} bytes")));
        }
        let mut payload = vec![0; length as usize];
        self.stdin.read_exact(&mut payload)?;
        let import_count = if kind & 2 != 0 { self.settings.import_count(&payload) } else { 0 };
        let is_script = kind & 4 != 0;
        let is_extended = is_script && kind & 8 != 0;
        Ok(Some(Job {
            runner_kind: RunnerKind {
                hash_seed: kind & 1,
                has_preloaded_modules: if is_extended { import_count > 0 } else { kind & 2 != 0 },
                import_count,
                is_extended,
            },
            cpu_limit: Duration::from_millis(cpu_limit_ms.into()),
            is_script,
            is_dialog: !is_script && kind & IS_DIALOG != 0,
            is_unbuffered: kind & IS_UNBUFFERED != 0,
            is_timed: kind & IS_TIMED != 0,
            memory_bytes: self.settings.memory_bytes.min(u64::from(kind >> 8) << 20),
            payload,
        }))
    }
}

/// Appends a message to `buffer`: its length, its kind and its payload.
pub fn push(buffer: &mut Vec<u8>, kind: u8, payload: &[u8]) {
    buffer.extend((payload.len() as u32 + 1).to_le_bytes());
    buffer.push(kind);
    buffer.extend(payload);
}

/// Sends everything in `buffer` to the worker and empties it.
pub fn flush(buffer: &mut Vec<u8>) -> io::Result<()> {
    let mut stdout = io::stdout().lock();
    stdout.write_all(buffer)?;
    buffer.clear();
    stdout.flush()
}
