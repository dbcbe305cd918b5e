//! Starts RabbitMQ servers. Each has its own node name, ports and data folder. Most tests share one server, on which each
//! has its own virtual host.

use std::{
    fs::{self, File},
    net::{TcpListener, UdpSocket},
    os::unix::{fs::PermissionsExt, process::CommandExt},
    path::{Path, PathBuf},
    process::{Child, Command, Output, Stdio},
    time::{Duration, Instant},
};

use serde_json::json;

use crate::{
    machine::{Need, need},
    shared::shared_folder,
};

/// Runs the server until its folder is removed, so that no broker outlives the tests.
const SERVER: &str = r#"(while [ -e "$RABBITMQ_CONFIG_FILE" ]; do sleep 1; done; kill -KILL 0) & exec rabbitmq-server"#;
/// Idle threads of Erlang would otherwise spin, and take the cores from the tests.
const ERLANG_FLAGS: &str = "+S 2:2 +sbwt none +sbwtdcpu none +sbwtdio none";
/// What the broker logs once it accepts connections.
const STARTED: &str = "Server startup complete";
const NOT_SHARED: &str = "no test harms the shared broker";
/// `rabbitmqctl` takes a second to start, so it creates this many virtual hosts at once.
const HOSTS_PER_IMPORT: usize = 8;
const START_DEADLINE: Duration = Duration::from_secs(300);

/// A running broker. Dropping it kills it and deletes its data, unless it is the shared one.
pub struct Broker {
    folder: PathBuf,
    port: u16,
    virtual_host: String,
    /// `None` for the shared broker.
    server: Option<Child>,
}

impl Broker {
    /// A new virtual host on the broker of all tests. A test that stops or blocks its broker needs [`Self::start`].
    pub fn shared() -> Self {
        let folder = shared_folder("broker", |folder| {
            let mut broker = Self::start_in(folder.to_owned(), "");
            broker.server = None;
            fs::write(folder.join("port"), broker.port.to_string()).expect("a file in the temporary folder");
        });
        let port = fs::read_to_string(folder.join("port")).expect("the port").parse().expect("a number");
        let mut broker = Self { folder, port, virtual_host: "/".into(), server: None };
        broker.virtual_host = broker.unused_virtual_host();
        broker
    }

    fn unused_virtual_host(&self) -> String {
        let lock = File::create(self.folder.join("hosts.lock")).expect("a file in the temporary folder");
        lock.lock().expect("a lock");

        let counter = self.folder.join("used-hosts");
        let used: usize = fs::read_to_string(&counter).map_or(0, |count| count.parse().expect("a number"));
        let name_of = |number: usize| format!("test-{number}");
        if used.is_multiple_of(HOSTS_PER_IMPORT) {
            self.add_virtual_hosts(&Vec::from_iter((used..used + HOSTS_PER_IMPORT).map(name_of)));
        }
        fs::write(counter, (used + 1).to_string()).expect("a file in the temporary folder");
        name_of(used)
    }

    fn add_virtual_hosts(&self, names: &[String]) {
        let host = |name: &String| json!({ "name": name });
        let permission =
            |name: &String| json!({ "user": "guest", "vhost": name, "configure": ".*", "write": ".*", "read": ".*" });
        let definitions = json!({
            "vhosts": Vec::from_iter(names.iter().map(host)),
            "permissions": Vec::from_iter(names.iter().map(permission)),
        });

        let file = self.folder.join("hosts.json");
        fs::write(&file, definitions.to_string()).expect("a file in the temporary folder");
        let imported = self.control(&["import_definitions", &file.to_string_lossy()]).expect("rabbitmqctl starts");
        assert!(imported.status.success(), "{}", String::from_utf8_lossy(&imported.stderr));
    }

    /// Starts a fresh broker and waits until it answers.
    pub fn start() -> Self {
        Self::start_with(|_| String::new())
    }

    /// Like [`Self::start`], with further lines for rabbitmq.conf. The closure gets the broker's folder.
    pub fn start_with(configuration: impl FnOnce(&Path) -> String) -> Self {
        let folder = tempfile::tempdir().expect("a temporary folder").keep();
        let configuration = configuration(&folder);
        Self::start_in(folder, &configuration)
    }

    fn start_in(folder: PathBuf, configuration: &str) -> Self {
        need(Need::RabbitMq);
        let port = free_port();
        let listener = format!("listeners.tcp.1 = 127.0.0.1:{port}\n");
        let configuration = listener + configuration;
        fs::write(folder.join("rabbitmq.conf"), configuration).expect("a file in the temporary folder");
        // All brokers use the same cookie, so that a test can join them to a cluster.
        let cookie = folder.join(".erlang.cookie");
        fs::write(&cookie, "CASE2CODE").expect("a file in the temporary folder");
        fs::set_permissions(&cookie, PermissionsExt::from_mode(0o400)).expect("our own file");
        let server = Some(spawn(&folder, port));
        let mut broker = Self { folder, port, virtual_host: "/".into(), server };
        broker.wait_for_start(0);
        broker
    }

    /// The URL for `--amqp-url`.
    pub fn url(&self) -> String {
        format!("amqp://guest:guest@127.0.0.1:{}/{}", self.port, self.virtual_host.replace('/', "%2f"))
    }

    /// The name of the test's virtual host.
    pub fn virtual_host(&self) -> &str {
        &self.virtual_host
    }

    /// Kills the broker, like a power cut.
    pub fn kill(&mut self) {
        self.signal(libc::SIGKILL);
        let _ = self.server.as_mut().expect(NOT_SHARED).wait();
    }

    /// Starts the broker again with the same data, and waits until it answers.
    pub fn restart(&mut self) {
        let earlier_starts = self.log().matches(STARTED).count();
        self.server = Some(spawn(&self.folder, self.port));
        self.wait_for_start(earlier_starts);
    }

    /// Stops the broker in the normal way and waits until it has ended.
    pub fn stop(&mut self) {
        self.signal(libc::SIGTERM);
        let _ = self.server.as_mut().expect(NOT_SHARED).wait();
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

    /// Runs `rabbitmqctl` for this broker and its virtual host.
    pub fn control(&self, arguments: &[&str]) -> std::io::Result<Output> {
        command("rabbitmqctl", &self.folder)
            .args(["-n", &self.name(), "--vhost", &self.virtual_host])
            .args(arguments)
            .output()
    }

    /// Sends a signal to all processes of the broker.
    pub fn signal(&self, signal: i32) {
        // The server consists of a shell script and the Erlang VM. Both are in the process group that `spawn` created.
        let group = i32::try_from(self.server.as_ref().expect(NOT_SHARED).id()).expect("a pid");
        // SAFETY: the call accesses no memory, and the group belongs to a child of this process.
        unsafe { libc::kill(-group, signal) };
    }

    /// The log of all starts of this broker.
    fn log(&self) -> String {
        fs::read_to_string(self.folder.join("rabbit.log")).unwrap_or_default()
    }

    fn wait_for_start(&mut self, earlier_starts: usize) {
        let begun = Instant::now();
        loop {
            let text = self.log();
            if text.matches(STARTED).count() > earlier_starts {
                return;
            }
            let ended = self.server.as_mut().expect(NOT_SHARED).try_wait().expect("a child of ours");
            assert!(
                ended.is_none() && begun.elapsed() < START_DEADLINE,
                "rabbitmq-server did not start ({ended:?}); `make test` installs it: {text}"
            );
            std::thread::sleep(Duration::from_millis(50));
        }
    }
}

impl Drop for Broker {
    fn drop(&mut self) {
        if self.server.is_some() {
            self.kill();
            let _ = fs::remove_dir_all(&self.folder);
        }
    }
}

/// A command that finds the programs of RabbitMQ and Erlang.
fn command(program: &str, home: &Path) -> Command {
    let programs = std::env::var("TEST_RABBITMQ").unwrap_or("/usr/lib/rabbitmq/bin".into());
    let path = format!("{programs}:{}", std::env::var("PATH").unwrap_or_default());
    let mut command = Command::new(program);
    command.env("PATH", path).env("HOME", home);
    command
}

fn spawn(folder: &Path, port: u16) -> Child {
    let path = |name: &str| folder.join(name);
    fs::write(path("plugins"), "[].\n").expect("a file in the temporary folder");
    command("sh", folder)
        .args(["-c", SERVER])
        .env("RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS", ERLANG_FLAGS)
        .env("RABBITMQ_LOG_BASE", folder)
        .env("RABBITMQ_NODENAME", format!("case2code-{port}@localhost"))
        .env("RABBITMQ_NODE_PORT", port.to_string())
        .env("RABBITMQ_DIST_PORT", free_port().to_string())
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
