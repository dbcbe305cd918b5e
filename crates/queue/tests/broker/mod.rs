//! Starts a RabbitMQ server for one test. It has its own node name, ports and data folder, so the test may kill it.

#![allow(dead_code, reason = "each test file uses a part of it")]

use std::{
    net::{TcpListener, UdpSocket},
    os::unix::{fs::PermissionsExt, process::CommandExt},
    path::Path,
    process::{Child, Command, Output, Stdio},
    sync::{Arc, Mutex, PoisonError, Weak},
    time::{Duration, Instant},
};

use tempfile::TempDir;

const SERVER: &str = "/usr/lib/rabbitmq/bin/rabbitmq-server";
const CONTROL: &str = "/usr/lib/rabbitmq/bin/rabbitmqctl";
/// What the broker logs once it accepts connections.
const STARTED: &str = "Server startup complete";
const START_DEADLINE: Duration = Duration::from_secs(300);

/// A running broker. Dropping it kills it and deletes its data.
pub struct Broker {
    folder: TempDir,
    port: u16,
    dist_port: u16,
    server: Child,
}

impl Broker {
    /// A broker for tests that do not harm it. Those that run at the same time share one, because starting it takes
    /// seconds. Each test must use a run name that no other test of the same program uses.
    pub fn shared() -> Arc<Self> {
        static SHARED: Mutex<Weak<Broker>> = Mutex::new(Weak::new());
        let mut shared = SHARED.lock().unwrap_or_else(PoisonError::into_inner);
        shared.upgrade().unwrap_or_else(|| {
            let broker = Arc::new(Self::start());
            *shared = Arc::downgrade(&broker);
            broker
        })
    }

    /// Starts a fresh broker and waits until it answers.
    pub fn start() -> Self {
        Self::start_with(|_| String::new())
    }

    /// Like [`Self::start`], with further lines for rabbitmq.conf. The closure gets the broker's folder.
    pub fn start_with(configuration: impl FnOnce(&Path) -> String) -> Self {
        assert!(
            Path::new(SERVER).exists(),
            "this test needs RabbitMQ: apt-get install rabbitmq-server (or `make test`, which does it)"
        );
        let folder = tempfile::tempdir().expect("a temporary folder");
        let (port, dist_port) = (free_port(), free_port());
        let listener = format!("listeners.tcp.1 = 127.0.0.1:{port}\n");
        let configuration = listener + &configuration(folder.path());
        std::fs::write(folder.path().join("rabbitmq.conf"), configuration).expect("a file in the temporary folder");
        // All brokers use the same cookie, so that a test can join them to a cluster.
        let cookie = folder.path().join(".erlang.cookie");
        std::fs::write(&cookie, "CASE2CODE").expect("a file in the temporary folder");
        std::fs::set_permissions(&cookie, PermissionsExt::from_mode(0o400)).expect("our own file");
        let server = spawn(&folder, port, dist_port);
        let mut broker = Self { folder, port, dist_port, server };
        broker.wait_for_start(0);
        broker
    }

    /// The URL for `--amqp-url`.
    pub fn url(&self) -> String {
        format!("amqp://guest:guest@127.0.0.1:{}/%2f", self.port)
    }

    /// Kills the broker, like a power cut.
    pub fn kill(&mut self) {
        self.signal(libc::SIGKILL);
        let _ = self.server.wait();
    }

    /// Starts the broker again with the same data, and waits until it answers.
    pub fn restart(&mut self) {
        let earlier_starts = self.log().matches(STARTED).count();
        self.server = spawn(&self.folder, self.port, self.dist_port);
        self.wait_for_start(earlier_starts);
    }

    /// Stops the broker in the normal way and waits until it has ended.
    pub fn stop(&mut self) {
        self.signal(libc::SIGTERM);
        let _ = self.server.wait();
        self.kill(); // processes that are left over
    }

    /// The port for AMQP without TLS.
    pub fn port(&self) -> u16 {
        self.port
    }

    /// The name of the broker's node.
    pub fn name(&self) -> String {
        format!("case2code-{}@localhost", self.port)
    }

    /// Runs `rabbitmqctl` for this broker.
    pub fn control(&self, arguments: &[&str]) -> std::io::Result<Output> {
        Command::new(CONTROL).env("HOME", self.folder.path()).args(["-n", &self.name()]).args(arguments).output()
    }

    /// Sends a signal to all processes of the broker.
    pub fn signal(&self, signal: i32) {
        // The server consists of a shell script and the Erlang VM. Both are in the process group that `spawn` created.
        let group = i32::try_from(self.server.id()).expect("a pid");
        // SAFETY: the call accesses no memory, and the group belongs to a child of this process.
        unsafe { libc::kill(-group, signal) };
    }

    /// The log of all starts of this broker.
    fn log(&self) -> String {
        std::fs::read_to_string(self.folder.path().join("rabbit.log")).unwrap_or_default()
    }

    fn wait_for_start(&mut self, earlier_starts: usize) {
        let begun = Instant::now();
        loop {
            let text = self.log();
            if text.matches(STARTED).count() > earlier_starts {
                return;
            }
            let ended = self.server.try_wait().expect("a child of ours");
            assert!(
                ended.is_none() && begun.elapsed() < START_DEADLINE,
                "rabbitmq-server did not start ({ended:?}): {text}"
            );
            std::thread::sleep(Duration::from_millis(50));
        }
    }
}

impl Drop for Broker {
    fn drop(&mut self) {
        self.kill();
    }
}

fn spawn(folder: &TempDir, port: u16, dist_port: u16) -> Child {
    let path = |name: &str| folder.path().join(name);
    std::fs::write(path("plugins"), "[].\n").expect("a file in the temporary folder");
    Command::new(SERVER)
        .env("HOME", folder.path())
        .env("RABBITMQ_NODENAME", format!("case2code-{port}@localhost"))
        .env("RABBITMQ_NODE_PORT", port.to_string())
        .env("RABBITMQ_DIST_PORT", dist_port.to_string())
        .env("RABBITMQ_MNESIA_BASE", path("data"))
        .env("RABBITMQ_LOGS", path("rabbit.log"))
        .env("RABBITMQ_CONFIG_FILE", path("rabbitmq.conf"))
        .env("RABBITMQ_ENABLED_PLUGINS_FILE", path("plugins"))
        .env("RABBITMQ_PID_FILE", path("pid"))
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .process_group(0)
        .spawn()
        .expect("rabbitmq-server starts")
}

/// Returns a free TCP port and reserves it for this process.
///
/// The port is below the range that Linux uses for outgoing connections. The process keeps the UDP port with the same
/// number open, which tells other tests that the port is taken.
pub fn free_port() -> u16 {
    let claim = |port: &u16| {
        let Ok(claim) = UdpSocket::bind(("127.0.0.1", *port)) else { return false };
        std::mem::forget(claim);
        TcpListener::bind(("127.0.0.1", *port)).is_ok()
    };
    (20_000..32_000).find(claim).expect("a free port")
}
