//! One open sandbox: sends jobs to `sandbox-init`, the program that supervises the sandbox, and reads what it sends back.

use std::{
    collections::BTreeMap,
    time::{Duration, Instant},
};

use anyhow::{Context, ensure};
use futures_util::FutureExt as _;
use records::Outcome;
use tokio::{
    io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, BufReader},
    time::timeout,
};

use crate::{
    backends::backend::{Backend, Connection, OPEN_DEADLINE},
    job::Job,
    protocol::frame_kind,
    report::{ProcessExit, ProcessReport},
    settings::{SandboxSettings, package_of},
};

/// A health check must finish in this time.
const CHECK_DEADLINE: Duration = Duration::from_secs(60);
/// `sandbox-init` ends every process after 8 minutes. If it has not answered a minute after that, it is broken.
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
    /// The machine or Docker cannot open a sandbox. The message is one sentence.
    pub async fn open(backend: &dyn Backend, sandbox_settings: &SandboxSettings) -> anyhow::Result<Self> {
        let opened = timeout(OPEN_DEADLINE, Self::open_without_deadline(backend, sandbox_settings)).await;
        opened.with_context(|| format!("no sandbox opened within {} s", OPEN_DEADLINE.as_secs()))?
    }

    async fn open_without_deadline(backend: &dyn Backend, settings: &SandboxSettings) -> anyhow::Result<Self> {
        let mut connection = backend.open().await?;
        send(&mut connection.writer, &settings_message(settings)).await;

        // The reader gets a buffer, because a program sends many small messages.
        connection.reader = Box::new(BufReader::new(connection.reader));
        let greeting = receive(&mut connection.reader).await?;
        let greeting = String::from_utf8_lossy(&greeting.payload);
        let (python_version, landlock) = greeting.split_once('\n').context("sandbox-init sent no greeting")?;

        let mut session = Self {
            connection,
            python_version: python_version.to_owned(),
            has_landlock: landlock == "landlock=1",
            memory_bytes: settings.memory_bytes,
            programs_run: 0,
            checked_at: Instant::now(),
        };
        session.check_health().await?;
        Ok(session)
    }

    /// Runs a small program whose result is known.
    ///
    /// # Errors
    /// The result is wrong or missing, so the sandbox is broken.
    pub async fn check_health(&mut self) -> anyhow::Result<()> {
        let program = "def double(x):\n    return [x, x * 2]\n";
        let job = Job::new("double", program, "examples = [dict(x=21)]", Duration::from_secs(2));

        // The compiler limits how deeply the types of futures may nest. Boxing this future keeps its callers below
        // that limit.
        let reports = timeout(CHECK_DEADLINE, self.run(&job.message(), 1).boxed()).await;
        let reports = reports.context("a health check did not finish")??;

        let outcome = reports.first().and_then(|report| report.calls.first()).map(|call| &call.outcome);
        let is_right = outcome == Some(&Outcome::Return("[21, 42]".into()));
        ensure!(is_right, "a health check gave a wrong result: {reports:?}");

        self.checked_at = Instant::now();
        Ok(())
    }

    /// Checks that programs can import these modules.
    /// Returns the version of each of their packages that has a `__version__`.
    ///
    /// # Errors
    /// A module is missing. The message says which, and how to install it.
    pub async fn check_imports(&mut self, modules: &[String]) -> anyhow::Result<BTreeMap<String, String>> {
        let mut versions = BTreeMap::new();

        for module in modules {
            let package = package_of(module);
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
    /// sandbox start the next program without waiting for the next job to arrive.
    ///
    /// # Errors
    /// The sandbox is broken and must not be used again. This says nothing about the programs.
    pub async fn run(&mut self, messages: &[u8], job_count: usize) -> anyhow::Result<Vec<ProcessReport>> {
        let Connection { writer, reader, .. } = &mut self.connection;

        // Sending and receiving run at the same time, because a sandbox that cannot send its results reads no further
        // jobs.
        let send_jobs = async {
            send(writer, messages).await;
            anyhow::Ok(())
        };
        let exchange = async { tokio::try_join!(send_jobs, receive_reports(reader, job_count)) };

        let result = timeout(ANSWER_DEADLINE * job_count as u32, exchange).await;
        let ((), reports) = result.context("sandbox-init does not enforce its time limits")??;
        self.programs_run += job_count;
        Ok(reports)
    }

    /// Sends one message of a dialog, in which a process answers several messages. Reads until the process waits for the
    /// next message or has ended.
    ///
    /// # Errors
    /// The sandbox is broken and must not be used again.
    pub async fn take_turn(&mut self, message: &[u8]) -> anyhow::Result<DialogReply> {
        let turn = async {
            send(&mut self.connection.writer, message).await;
            self.receive_dialog_reply().await
        };
        timeout(ANSWER_DEADLINE, turn).await.context("sandbox-init does not enforce its time limits")?
    }

    async fn receive_dialog_reply(&mut self) -> anyhow::Result<DialogReply> {
        let mut report = ProcessReport::default();

        loop {
            let frame = receive(&mut self.connection.reader).await?;
            match frame.kind {
                frame_kind::WAITING => return Ok(DialogReply::Waits(Box::new(report))),
                frame_kind::EXIT => {
                    self.programs_run += 1;
                    return Ok(DialogReply::Ended(read_exit(&frame)?));
                }
                kind => report.add_frame(kind, &frame.payload),
            }
        }
    }
}

/// What the process of a dialog has done with a message.
pub enum DialogReply {
    /// The process has sent this report, and waits for the next message.
    Waits(Box<ProcessReport>),
    /// The process has ended.
    Ended(ProcessExit),
}

/// One message from `sandbox-init`.
struct SandboxFrame {
    /// One of the constants in [`frame_kind`].
    kind: u8,
    payload: Vec<u8>,
}

/// Returns the first message to a sandbox: the memory limit, the length of the list of modules to load, and that list.
fn settings_message(settings: &SandboxSettings) -> Vec<u8> {
    let imports = settings.imports.join(" ");
    let imports_length = imports.len() as u64;
    [&settings.memory_bytes.to_le_bytes()[..], &imports_length.to_le_bytes(), imports.as_bytes()].concat()
}

/// Sends bytes to `sandbox-init`. An error is ignored, because the next read fails as well, and its error says more.
async fn send(writer: &mut (dyn AsyncWrite + Send + Unpin), bytes: &[u8]) {
    let _ = writer.write_all(bytes).await;
    let _ = writer.flush().await;
}

/// Reads the frames of `job_count` processes. The frame `EXIT` is the last one of each process.
async fn receive_reports(
    reader: &mut (dyn AsyncRead + Send + Unpin),
    job_count: usize,
) -> anyhow::Result<Vec<ProcessReport>> {
    let mut reports = Vec::new();
    let mut current_report = ProcessReport::default();

    while reports.len() < job_count {
        let frame = receive(reader).await?;
        if frame.kind == frame_kind::EXIT {
            reports.push(current_report.finish(read_exit(&frame)?));
            current_report = ProcessReport::default();
        } else {
            current_report.add_frame(frame.kind, &frame.payload);
        }
    }
    Ok(reports)
}

fn read_exit(frame: &SandboxFrame) -> anyhow::Result<ProcessExit> {
    ProcessExit::read(&frame.payload).context("sandbox-init sent an invalid message")
}

/// Reads one frame. It consists of its length, one byte for its kind, and its payload.
async fn receive(reader: &mut (dyn AsyncRead + Send + Unpin)) -> anyhow::Result<SandboxFrame> {
    const CONNECTION_LOST: &str = "lost the connection to the sandbox";

    let length = reader.read_u32_le().await.context(CONNECTION_LOST)? as usize;
    ensure!((1..=MAX_MESSAGE_BYTES).contains(&length), "sandbox-init sent a message of {length} bytes");

    let mut body = vec![0; length];
    reader.read_exact(&mut body).await.context(CONNECTION_LOST)?;
    let kind = body[0];
    let payload = body.split_off(1);

    // With the frame `FATAL`, `sandbox-init` says why it has ended.
    ensure!(kind != frame_kind::FATAL, "{}", String::from_utf8_lossy(&payload));
    Ok(SandboxFrame { kind, payload })
}
