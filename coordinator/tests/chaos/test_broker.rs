//! The broker of a case: either RabbitMQ from Debian's package as a child process, or a newer version in a container.

use std::{
    net::SocketAddr,
    os::unix::fs::PermissionsExt,
    process::{Command, Output},
    time::Duration,
};

use clap::ValueEnum;

use crate::{
    broker::{Broker, free_port},
    process::wait_until,
};

const IMAGE: &str = "rabbitmq:4.3.6-management";

/// The version of RabbitMQ. The names are those on the command line.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum BrokerVersion {
    #[value(name = "3.10")]
    Package,
    #[value(name = "4")]
    Container,
}

pub enum TestBroker {
    Package(Broker),
    /// Three nodes. Faults hit the first one. It leads all queues, because the first client declares them there.
    Cluster(Vec<Broker>),
    Container(Container),
}

pub struct Container {
    name: String,
    port: u16,
    _folder: tempfile::TempDir,
}

impl TestBroker {
    /// Starts a new broker with additional lines of configuration.
    pub fn start(version: BrokerVersion, configuration: &str) -> Self {
        match version {
            BrokerVersion::Package => Self::Package(Broker::start_with(|_| configuration.to_owned())),
            BrokerVersion::Container => Self::Container(Container::start(configuration)),
        }
    }

    pub fn start_cluster() -> Self {
        // The nodes notice within 10 s that another is gone. A minority then stops working.
        let configuration = "net_ticktime = 10\ncluster_partition_handling = pause_minority\n";
        let nodes: Vec<Broker> = (0..3).map(|_| Broker::start_with(|_| configuration.to_owned())).collect();
        for node in &nodes[1..] {
            for step in [&["stop_app"][..], &["join_cluster", &nodes[0].name()], &["start_app"]] {
                must_succeed(node.control(step), step);
            }
        }
        Self::Cluster(nodes)
    }

    pub fn addresses(&self) -> Vec<SocketAddr> {
        let at = |port: u16| SocketAddr::from(([127, 0, 0, 1], port));
        match self {
            Self::Package(broker) => vec![at(broker.port())],
            Self::Cluster(nodes) => nodes.iter().map(|node| at(node.port())).collect(),
            Self::Container(container) => vec![at(container.port)],
        }
    }

    pub fn virtual_host(&self) -> &str {
        if let Self::Package(broker) = self { broker.virtual_host() } else { "/" }
    }

    /// Kills the broker, as a power cut would.
    pub fn kill(&mut self) {
        match self {
            Self::Package(broker) => broker.kill(),
            Self::Cluster(nodes) => nodes[0].kill(),
            Self::Container(container) => _ = docker(&["kill", &container.name]),
        }
    }

    /// Shuts the broker down in an orderly way.
    pub fn stop(&mut self) {
        match self {
            Self::Package(broker) => broker.stop(),
            Self::Cluster(nodes) => nodes[0].stop(),
            Self::Container(container) => {
                // `docker stop` would not work, because the first process is a shell that does not pass SIGTERM on. The
                // container may end before this command does, so only the exit code of the container counts.
                let shutdown = container.control(&["shutdown"]);
                wait_until("the container has ended", Duration::from_secs(300), || container.has_state("exited"));
                assert!(container.has_state("exited 0"), "the broker did not shut down properly: {shutdown:?}");
            }
        }
    }

    /// Starts the broker again with the same data.
    pub fn restart(&mut self) {
        match self {
            Self::Package(broker) => broker.restart(),
            Self::Cluster(nodes) => nodes[0].restart(),
            Self::Container(container) => {
                docker(&["start", &container.name]);
                container.wait_until_ready();
            }
        }
    }

    /// Pauses the broker without ending it.
    pub fn freeze(&self) {
        match self {
            Self::Package(broker) => broker.signal(libc::SIGSTOP),
            Self::Cluster(nodes) => nodes[0].signal(libc::SIGSTOP),
            Self::Container(container) => _ = docker(&["pause", &container.name]),
        }
    }

    pub fn thaw(&self) {
        match self {
            Self::Package(broker) => broker.signal(libc::SIGCONT),
            Self::Cluster(nodes) => nodes[0].signal(libc::SIGCONT),
            Self::Container(container) => _ = docker(&["unpause", &container.name]),
        }
    }

    /// Runs `rabbitmqctl`, which must succeed. Returns its output.
    pub fn control(&self, arguments: &[&str]) -> String {
        let output = match self {
            Self::Package(broker) => broker.control(arguments),
            Self::Cluster(nodes) => nodes[0].control(arguments),
            Self::Container(container) => container.control(arguments),
        };
        must_succeed(output, arguments)
    }

    pub fn queue_names(&self) -> Vec<String> {
        self.control(&["list_queues", "--silent", "name"]).lines().map(str::to_owned).collect()
    }

    /// Lets faults hit the next node of a cluster.
    pub fn turn_to_next_node(&mut self) {
        if let Self::Cluster(nodes) = self {
            nodes.rotate_left(1);
        }
    }
}

fn must_succeed(output: std::io::Result<Output>, arguments: &[&str]) -> String {
    let output = output.expect("rabbitmqctl starts");
    assert!(output.status.success(), "rabbitmqctl {arguments:?}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8_lossy(&output.stdout).into_owned()
}

impl Container {
    fn start(configuration: &str) -> Self {
        let (folder, port) = (tempfile::tempdir().expect("a folder"), free_port());
        let file = folder.path().join("90-chaos.conf");
        std::fs::write(&file, format!("loopback_users = none\n{configuration}")).expect("a file");
        std::fs::set_permissions(folder.path(), PermissionsExt::from_mode(0o755)).expect("our own folder");
        let name = format!("case2code-chaos-{port}");
        let (publish, mount) =
            (format!("127.0.0.1:{port}:5672"), format!("{}:/etc/rabbitmq/conf.d/90-chaos.conf:ro", file.display()));
        docker(&["run", "-d", "--name", &name, "--hostname", "chaos", "-p", &publish, "-v", &mount, IMAGE]);
        let container = Self { name, port, _folder: folder };
        container.wait_until_ready();
        container
    }

    /// Whether the state and exit code of the container, such as `exited 0`, begin with this text.
    fn has_state(&self, state: &str) -> bool {
        let format = "{{.State.Status}} {{.State.ExitCode}}";
        docker(&["inspect", "--format", format, &self.name]).stdout.starts_with(state.as_bytes())
    }

    fn control(&self, arguments: &[&str]) -> std::io::Result<Output> {
        Command::new("docker").args(["exec", &self.name, "rabbitmqctl"]).args(arguments).output()
    }

    fn wait_until_ready(&self) {
        wait_until("the container's broker answers", Duration::from_secs(300), || {
            let ping = ["exec", &self.name, "rabbitmqctl", "await_startup", "--timeout", "60"];
            Command::new("docker").args(ping).output().is_ok_and(|output| output.status.success())
        });
    }
}

impl Drop for Container {
    fn drop(&mut self) {
        let _ = Command::new("docker").args(["rm", "-f", "-v", &self.name]).output();
    }
}

fn docker(arguments: &[&str]) -> Output {
    let output = Command::new("docker").args(arguments).output().expect("docker is installed");
    assert!(output.status.success(), "docker {arguments:?}: {}", String::from_utf8_lossy(&output.stderr));
    output
}
