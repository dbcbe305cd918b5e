//! One open sandbox: sends jobs to `sandbox-init` and reads what it sends back.

use std::{
    collections::BTreeMap,
    time::{Duration, Instant},
};

use anyhow::{Context, ensure};
use records::Outcome;
use tokio::{
    io::{AsyncRead, AsyncReadExt, AsyncWriteExt, BufReader},
    time::timeout,
};

use crate::{
    backends::backend::{Backend, Connection, OPEN_DEADLINE},
    job::Job,
    protocol::frame_kind,
    report::{ProcessExit, ProcessReport},
    settings::SandboxSettings,
};

/// A health check must finish in this time.
const CHECK_DEADLINE: Duration = Duration::from_secs(60);
/// `sandbox-init` ends every process after 8 minutes. If it has not answered after this time, it is broken.
const ANSWER_DEADLINE: Duration = Duration::from_secs(9 * 60);
/// A longer message from `sandbox-init` is an error.
const MAX_MESSAGE_BYTES: usize = 1 << 20;

/// An open sandbox. It runs one program at a time.
pub struct Session {
    /// The memory limit of its programs.
    pub memory_bytes: u64,
    connection: Connection,
    /// Version of the Python interpreter, as `major.minor.micro`.
    pub python_version: String,
    /// Whether Landlock restricts which files programs can open.
    pub has_landlock: bool,
    /// Number of programs that it has run, health checks included.
    pub programs_run: usize,
    /// When its last health check ended.
    pub checked_at: Instant,
}

impl Session {
    /// Opens a sandbox and checks its health.
    ///
    /// # Errors
    /// The machine or the engine cannot open a sandbox. The message is one sentence.
    pub async fn open(backend: &dyn Backend, sandbox_settings: &SandboxSettings) -> anyhow::Result<Self> {
        let open = async {
            let mut connection = backend.open().await?;
            let memory_bytes = sandbox_settings.memory_bytes;
            let imports = sandbox_settings.imports.join(" ");
            let message = [&memory_bytes.to_le_bytes()[..], &(imports.len() as u64).to_le_bytes(), imports.as_bytes()];
            // If this fails, there is a message to read that says why.
            let _ = connection.writer.write_all(&message.concat()).await;
            let _ = connection.writer.flush().await;
            // A program sends many small messages.
            connection.reader = Box::new(BufReader::new(connection.reader));
            let (_, greeting) = receive(&mut connection.reader).await?;
            let greeting = String::from_utf8_lossy(&greeting);
            let (python_version, landlock) = greeting.split_once('\n').context("sandbox-init sent no greeting")?;
            let mut session = Self {
                connection,
                python_version: python_version.to_owned(),
                has_landlock: landlock == "landlock=1",
                memory_bytes: sandbox_settings.memory_bytes,
                programs_run: 0,
                checked_at: Instant::now(),
            };
            session.check_health().await?;
            Ok(session)
        };
        let opened = timeout(OPEN_DEADLINE, open).await;
        opened.with_context(|| format!("no sandbox opened within {} s", OPEN_DEADLINE.as_secs()))?
    }

    /// Runs a small program whose result is known.
    ///
    /// # Errors
    /// The result is wrong or missing, so the sandbox is broken.
    pub async fn check_health(&mut self) -> anyhow::Result<()> {
        let program = "def double(x):\n    return [x, x * 2]\n";
        let job = Job::new("double", program, "examples = [dict(x=21)]", Duration::from_secs(2));
        let reports = timeout(CHECK_DEADLINE, self.run(&job.message(), 1)).await;
        let reports = reports.context("a health check did not finish")??;
        let outcome = reports.first().and_then(|report| report.calls.first()).map(|call| &call.outcome);
        let is_right = outcome == Some(&Outcome::Return("[21, 42]".into()));
        ensure!(is_right, "a health check gave a wrong result: {reports:?}");
        self.checked_at = Instant::now();
        Ok(())
    }

    /// Checks that programs can import these modules.
    /// Returns the versions of their packages, as far as these tell them.
    ///
    /// # Errors
    /// A module is missing. The message says which, and how to install it.
    pub async fn check_imports(&mut self, modules: &[String]) -> anyhow::Result<BTreeMap<String, String>> {
        let mut versions = BTreeMap::new();
        for module in modules {
            let package = module.split('.').next().unwrap_or_default();
            let program = format!("import {module}\ndef f(x):\n    return str({package}.__version__)[:40]\n");
            let job = Job::new("f", &program, "examples = [dict(x=1)]", Duration::from_secs(30));
            let reports = self.run(&job.message(), 1).await?;
            let report = reports.first().context("the check of a module has no result")?;
            ensure!(
                report.calls.first().is_some_and(|call| call.is_finished),
                "--imports {module}: the sandbox's Python cannot import it ({}); install it there, or choose another \
                 Python with --python or --sandbox-image. The sandbox `docker` sees no package of this machine, but `namespace` does",
                report.failure_reason()
            );
            if let Outcome::Return(version) = &report.calls[0].outcome {
                versions.insert(package.to_owned(), version.trim_matches('\'').to_owned());
            }
        }
        Ok(versions)
    }

    /// Runs several programs one after another. `messages` holds their jobs. Sending all of them at once lets the
    /// sandbox start the next program without waiting for this process.
    ///
    /// # Errors
    /// The sandbox is broken and must not be used again. This says nothing about the programs.
    pub async fn run(&mut self, messages: &[u8], job_count: usize) -> anyhow::Result<Vec<ProcessReport>> {
        let Connection { writer, reader, .. } = &mut self.connection;
        let send = async {
            // If this fails, reading fails as well, and its error says more.
            let _ = writer.write_all(messages).await;
            let _ = writer.flush().await;
            anyhow::Ok(())
        };
        let receive_reports = async {
            let (mut reports, mut report) = (Vec::new(), ProcessReport::default());
            while reports.len() < job_count {
                match receive(reader).await? {
                    (frame_kind::EXIT, payload) => {
                        let exit = ProcessExit::read(&payload).context("sandbox-init sent an invalid message")?;
                        reports.push(std::mem::take(&mut report).finish(exit));
                    }
                    (kind, payload) => report.add_frame(kind, &payload),
                }
            }
            Ok(reports)
        };
        // Both at the same time, because a sandbox that cannot send its results does not read further jobs.
        let both = async { tokio::try_join!(send, receive_reports) };
        let finished = timeout(ANSWER_DEADLINE * job_count as u32, both).await;
        let ((), reports) = finished.context("sandbox-init does not enforce its time limits")??;
        self.programs_run += job_count;
        Ok(reports)
    }

    /// Sends a message of a dialog, and reads until its process waits for the next one or has ended.
    ///
    /// # Errors
    /// The sandbox is broken and must not be used again.
    pub async fn take_turn(&mut self, message: &[u8]) -> anyhow::Result<Turn> {
        let Connection { writer, reader, .. } = &mut self.connection;
        let turn = async {
            // If this fails, reading fails as well, and its error says more.
            let _ = writer.write_all(message).await;
            let _ = writer.flush().await;
            let mut report = ProcessReport::default();
            loop {
                match receive(reader).await? {
                    (frame_kind::WAITING, _) => return Ok(Turn::Waits(Box::new(report))),
                    (frame_kind::EXIT, payload) => {
                        self.programs_run += 1;
                        let exit = ProcessExit::read(&payload);
                        return exit.map(Turn::Ended).context("sandbox-init sent an invalid message");
                    }
                    (kind, payload) => report.add_frame(kind, &payload),
                }
            }
        };
        timeout(ANSWER_DEADLINE, turn).await.context("sandbox-init does not enforce its time limits")?
    }
}

/// What the process of a dialog has done with a message.
pub enum Turn {
    /// It has reported this, and waits.
    Waits(Box<ProcessReport>),
    /// It has ended.
    Ended(ProcessExit),
}

/// Reads one message from `sandbox-init`: its kind and its payload.
async fn receive(reader: &mut (dyn AsyncRead + Send + Unpin)) -> anyhow::Result<(u8, Vec<u8>)> {
    let lost = "lost the connection to the sandbox";
    let length = reader.read_u32_le().await.context(lost)? as usize;
    ensure!((1..=MAX_MESSAGE_BYTES).contains(&length), "sandbox-init sent a message of {length} bytes");
    let mut body = vec![0; length];
    reader.read_exact(&mut body).await.context(lost)?;
    let payload = body.split_off(1);
    // `sandbox-init` has ended, for this reason.
    ensure!(body[0] != frame_kind::FATAL, "{}", String::from_utf8_lossy(&payload));
    Ok((body[0], payload))
}
