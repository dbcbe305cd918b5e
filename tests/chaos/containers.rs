//! The pinned RabbitMQ in containers: one node, or a cluster with the settings that we ship.

use std::{
    os::unix::fs::PermissionsExt,
    process::{Command, Output},
    time::Duration,
};

use crate::{broker::free_port, process::wait_until};

const COMPOSE_FILE: &str = include_str!("../../deploy/compose.yaml");
const SHIPPED_SETTINGS: &str = include_str!("../../deploy/rabbitmq/rabbitmq.conf");
/// All nodes share a cookie. Idle threads of Erlang would otherwise spin, and take the cores from the tests.
const ERLANG_FLAGS: &str = "-setcookie CASE2CODE +S 2:2 +sbwt none +sbwtdcpu none +sbwtdio none";

/// The version that `deploy/compose.yaml` pins.
fn pinned_version() -> &'static str {
    let (_, rest) = COMPOSE_FILE.split_once("RABBITMQ_IMAGE:-rabbitmq:").expect("an image");
    rest.split_once('-').expect("a tag with -management").0
}

pub struct Container {
    pub name: String,
    pub port: u16,
    _folder: tempfile::TempDir,
}

impl Container {
    /// Starts a broker with these lines of configuration, and waits until it answers.
    pub fn start(configuration: &str) -> Self {
        let container = Self::create(configuration, "bridge", free_port());
        container.wait_until_ready();
        container
    }

    fn create(configuration: &str, network: &str, port: u16) -> Self {
        let folder = tempfile::tempdir().expect("a folder");
        let file = folder.path().join("90-chaos.conf");
        std::fs::write(&file, format!("loopback_users = none\n{configuration}")).expect("a file");
        std::fs::set_permissions(folder.path(), PermissionsExt::from_mode(0o755)).expect("our own folder");

        let name = format!("case2code-chaos-{}", free_port()); // a new node may have the port of an old one
        docker(&[
            "run",
            "--detach",
            &format!("--name={name}"),
            &format!("--hostname={name}"),
            &format!("--network={network}"),
            &format!("--publish=127.0.0.1:{port}:5672"),
            &format!("--volume={}:/etc/rabbitmq/conf.d/90-chaos.conf:ro", file.display()),
            &format!("--env=RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS={ERLANG_FLAGS}"),
            &format!("--env=RABBITMQ_CTL_ERL_ARGS={ERLANG_FLAGS}"),
            "--ulimit=nofile=16384",
            &format!("rabbitmq:{}-management", pinned_version()),
        ]);
        Self { name, port, _folder: folder }
    }

    /// The name of its Erlang node.
    pub fn node(&self) -> String {
        format!("rabbit@{}", self.name)
    }

    pub fn kill(&self) {
        docker(&["kill", &self.name]);
    }

    pub fn stop(&self) {
        // `docker stop` would not work, because the first process is a shell that does not pass SIGTERM on. The
        // container may end before this command does, so only the exit code of the container counts.
        let shutdown = self.try_to_run(&["rabbitmqctl", "shutdown"]);
        wait_until("the container has ended", Duration::from_secs(300), || self.has_state("exited"));
        assert!(self.has_state("exited 0"), "the broker did not shut down properly: {shutdown:?}");
    }

    pub fn restart(&self) {
        docker(&["start", &self.name]);
        self.wait_until_ready();
    }

    pub fn freeze(&self) {
        docker(&["pause", &self.name]);
    }

    pub fn thaw(&self) {
        docker(&["unpause", &self.name]);
    }

    /// Runs one of the broker's tools, which must succeed. Returns its output.
    pub fn run(&self, command: &[&str]) -> String {
        let output = docker(&[&["exec", "--user=rabbitmq", &self.name], command].concat());
        String::from_utf8_lossy(&output.stdout).into_owned()
    }

    fn try_to_run(&self, command: &[&str]) -> Output {
        let arguments = ["exec", "--user=rabbitmq", &self.name];
        Command::new("docker").args(arguments).args(command).output().expect("docker is installed")
    }

    /// Whether the state and exit code of the container, such as `exited 0`, begin with this text.
    fn has_state(&self, state: &str) -> bool {
        let format = "{{.State.Status}} {{.State.ExitCode}}";
        docker(&["inspect", "--format", format, &self.name]).stdout.starts_with(state.as_bytes())
    }

    /// Also checks the version that the broker reports, because a stand-in image may have another one than its tag.
    fn wait_until_ready(&self) {
        wait_until("the container's broker answers", Duration::from_secs(300), || {
            self.try_to_run(&["bash", "-c", "</dev/tcp/127.0.0.1/5672"]).status.success()
        });
        assert_eq!(self.run(&["rabbitmq-diagnostics", "--quiet", "server_version"]).trim(), pinned_version());
    }
}

impl Drop for Container {
    fn drop(&mut self) {
        let _ = Command::new("docker").args(["rm", "-f", "-v", &self.name]).output();
    }
}

pub struct Cluster {
    /// Faults hit the first one. At the start, it leads all queues, because the first client declares them there.
    pub nodes: Vec<Container>,
    network: String,
}

impl Cluster {
    /// Starts three nodes.
    pub fn start() -> Self {
        let mut cluster = Self { nodes: Vec::new(), network: format!("case2code-chaos-{}", free_port()) };
        docker(&["network", "create", &cluster.network]);
        cluster.nodes = (0..3).map(|_| cluster.create_node(free_port())).collect();
        cluster.nodes.iter().for_each(Container::wait_until_ready);
        cluster.nodes[1..].iter().for_each(|node| cluster.join(node));
        cluster
    }

    /// Adds a node without data, as the last one.
    pub fn add_node_at(&mut self, port: u16) -> &Container {
        let node = self.create_node(port);
        node.wait_until_ready();
        self.join(&node);
        self.nodes.push_mut(node)
    }

    /// Destroys the first node with its data, and makes the cluster forget it. Returns the port that the node had.
    pub fn remove_node(&mut self) -> u16 {
        let (lost, port) = (self.nodes[0].node(), self.nodes[0].port);
        self.nodes.remove(0);
        wait_until("the cluster forgets the node", Duration::from_secs(300), || {
            self.nodes[0].try_to_run(&["rabbitmqctl", "forget_cluster_node", &lost]).status.success()
        });
        port
    }

    /// Whether all queues and streams would keep a majority.
    pub fn can_lose_first_node(&self) -> bool {
        self.nodes[0].try_to_run(&["rabbitmq-queues", "check_if_node_is_quorum_critical"]).status.success()
    }

    fn create_node(&self, port: u16) -> Container {
        // The tests use the user `guest`.
        let settings: Vec<&str> =
            SHIPPED_SETTINGS.lines().filter(|line| !line.starts_with("load_definitions")).collect();
        Container::create(&(settings.join("\n") + "\n"), &self.network, port)
    }

    fn join(&self, node: &Container) {
        node.run(&["rabbitmqctl", "join_cluster", &self.nodes[0].node()]);
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        self.nodes.clear();
        let _ = Command::new("docker").args(["network", "rm", &self.network]).output();
    }
}

fn docker(arguments: &[&str]) -> Output {
    let output = Command::new("docker").args(arguments).output().expect("docker is installed");
    let said = String::from_utf8_lossy(&output.stderr) + String::from_utf8_lossy(&output.stdout);
    assert!(output.status.success(), "docker {arguments:?}: {said}");
    output
}
