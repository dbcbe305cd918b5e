//! Tests how the pool replaces sandboxes. The sandboxes are real, but the tests can make them fail to open or return
//! wrong results.

use std::{
    pin::Pin,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering::SeqCst},
    },
    task::{Context, Poll},
    time::Duration,
};

use clap::{Args, Command, FromArgMatches};
use futures_util::future::BoxFuture;
use queue::stage::StageError;
use records::Outcome;
use sandbox::{
    ExecSettings,
    backends::{
        self,
        backend::{Backend, Connection},
    },
    job::Job,
    metrics::ExecMetrics,
    pool::{Pool, Sharing},
    session::Session,
    settings::SandboxSettings,
};
use tokio::io::{AsyncRead, ReadBuf};

/// Faults that the tests can switch on.
#[derive(Default)]
struct Faults {
    fails_to_open: AtomicBool,
    has_wrong_results: AtomicBool,
}

/// A backend with faults.
struct FaultyBackend(Arc<dyn Backend>, Arc<Faults>);

impl Backend for FaultyBackend {
    fn name(&self) -> &'static str {
        "faulty"
    }

    fn open(&self) -> BoxFuture<'_, anyhow::Result<Connection>> {
        Box::pin(async {
            anyhow::ensure!(!self.1.fails_to_open.load(SeqCst), "refused by the test");
            let connection = self.0.open().await?;
            let reader = Box::new(FaultyOutput(connection.reader, Arc::clone(&self.1)));
            Ok(Connection { reader, ..connection })
        })
    }
}

/// Replaces 42 by 43 while its flag is set.
struct FaultyOutput(Box<dyn AsyncRead + Send + Unpin>, Arc<Faults>);

impl AsyncRead for FaultyOutput {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<std::io::Result<()>> {
        let before = buffer.filled().len();
        let read = Pin::new(&mut self.0).poll_read(context, buffer);
        let new = &mut buffer.filled_mut()[before..];
        if self.1.has_wrong_results.load(SeqCst)
            && let Some(at) = new.windows(2).position(|two| two == b"42")
        {
            new[at + 1] = b'3';
        }
        read
    }
}

async fn pool(slots: usize) -> (Pool, Arc<Faults>) {
    let flags = ExecSettings::augment_args(Command::new("test"));
    let matches = flags.get_matches_from(["test", "--sandbox", testing::sandbox(), "--python", testing::python()]);
    let settings = ExecSettings::from_arg_matches(&matches).expect("settings");
    let working = backends::choose_backend(&settings).await.expect("this test needs a sandbox");
    let faults = Arc::new(Faults::default());
    let backend = Arc::new(FaultyBackend(working, Arc::clone(&faults)));
    let sandbox_settings = SandboxSettings { memory_bytes: 1 << 29, ..SandboxSettings::default() };
    let first = Session::open(&*backend, &sandbox_settings).await.expect("a sandbox");
    (Pool::new(backend, first, sandbox_settings, Some(slots), ExecMetrics::unregistered().expect("metrics")), faults)
}

/// Runs a program that returns 42.
async fn run(pool: &Pool, sharing: Sharing) -> Result<Outcome, StageError> {
    let job = Job::new("f", "def f(x):\n    return x * 2\n", "examples = [dict(x=21)]", Duration::from_secs(3));
    Ok(pool.run(&job, sharing).await?.calls[0].outcome.clone())
}

#[tokio::test]
async fn a_sandbox_with_wrong_results_is_replaced() {
    let (pool, faults) = pool(2).await;
    let right = || Outcome::Return("42".into());
    assert_eq!(run(&pool, Sharing::Sandbox).await.expect("a result"), right());
    faults.has_wrong_results.store(true, SeqCst);
    // The health check of the open sandbox fails, and so does that of each new one.
    let Err(StageError::Unavailable(error)) = run(&pool, Sharing::Nothing).await else { panic!("a wrong result") };
    assert!(error.contains("health check"), "{error}");
    faults.has_wrong_results.store(false, SeqCst);
    assert_eq!(run(&pool, Sharing::Nothing).await.expect("a result"), right());
    pool.close().await;
}

#[tokio::test]
async fn programs_wait_only_for_a_moment_if_no_sandbox_opens() {
    let (pool, faults) = pool(2).await;
    faults.fails_to_open.store(true, SeqCst);
    // Both programs get the open sandbox, one after the other.
    let results = tokio::join!(run(&pool, Sharing::Machine), run(&pool, Sharing::Machine));
    assert!(results.0.is_ok() && results.1.is_ok());

    let _occupied = pool.dialog(None).await.expect("the open sandbox");
    let failed = run(&pool, Sharing::Machine).await;
    assert!(matches!(failed, Err(StageError::Unavailable(error)) if error.contains("refused by the test")));
    faults.fails_to_open.store(false, SeqCst);
    run(&pool, Sharing::Machine).await.expect("a sandbox, now that it can be opened");
    pool.close().await;
}

#[tokio::test]
async fn reading_a_large_job_does_not_count_against_the_limit_of_its_program() {
    let (pool, _) = pool(1).await;
    let job = Job::new("f", "def f(x):\n    return x\n", "examples = [dict(x=1)]", Duration::from_millis(1));
    let job = Job { example_indices: Some(vec![0; 3_000_000]), ..job };
    assert!(pool.run_undisturbed("large", &job).await.expect("no failure of the sandbox").is_restricted);
    pool.close().await;
}
