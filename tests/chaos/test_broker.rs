//! The broker of a case: either RabbitMQ from Debian's package as a child process, or the pinned version in containers.

use std::net::SocketAddr;

use clap::ValueEnum;

use crate::{
    broker::Broker,
    containers::{Cluster, Container},
};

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
    Container(Container),
    Cluster(Cluster),
}

impl TestBroker {
    /// Starts a new broker with additional lines of configuration.
    pub fn start(version: BrokerVersion, configuration: &str) -> Self {
        match version {
            BrokerVersion::Package => Self::Package(Broker::start_with(|_| configuration.to_owned())),
            BrokerVersion::Container => Self::Container(Container::start(configuration)),
        }
    }

    pub fn cluster(&mut self) -> &mut Cluster {
        let Self::Cluster(cluster) = self else { panic!("the case has not asked for a cluster") };
        cluster
    }

    /// The container that faults hit.
    fn container(&self) -> &Container {
        match self {
            Self::Package(_) => panic!("this broker has no container"),
            Self::Container(container) => container,
            Self::Cluster(cluster) => &cluster.nodes[0],
        }
    }

    pub fn addresses(&self) -> Vec<SocketAddr> {
        let at = |port: u16| SocketAddr::from(([127, 0, 0, 1], port));
        match self {
            Self::Package(broker) => vec![at(broker.port())],
            Self::Container(container) => vec![at(container.port)],
            Self::Cluster(cluster) => cluster.nodes.iter().map(|node| at(node.port)).collect(),
        }
    }

    pub fn virtual_host(&self) -> &str {
        if let Self::Package(broker) = self { broker.virtual_host() } else { "/" }
    }

    /// Kills the broker, as a power cut would.
    pub fn kill(&mut self) {
        match self {
            Self::Package(broker) => broker.kill(),
            _ => self.container().kill(),
        }
    }

    /// Shuts the broker down in an orderly way.
    pub fn stop(&mut self) {
        match self {
            Self::Package(broker) => broker.stop(),
            _ => self.container().stop(),
        }
    }

    /// Starts the broker again with the same data.
    pub fn restart(&mut self) {
        match self {
            Self::Package(broker) => broker.restart(),
            _ => self.container().restart(),
        }
    }

    /// Pauses the broker without ending it.
    pub fn freeze(&self) {
        match self {
            Self::Package(broker) => broker.signal(libc::SIGSTOP),
            _ => self.container().freeze(),
        }
    }

    pub fn thaw(&self) {
        match self {
            Self::Package(broker) => broker.signal(libc::SIGCONT),
            _ => self.container().thaw(),
        }
    }

    /// Runs `rabbitmqctl`, which must succeed. Returns its output.
    pub fn control(&self, arguments: &[&str]) -> String {
        let Self::Package(broker) = self else { return self.container().run(&[&["rabbitmqctl"], arguments].concat()) };
        let output = broker.control(arguments).expect("rabbitmqctl starts");
        assert!(output.status.success(), "rabbitmqctl {arguments:?}: {}", String::from_utf8_lossy(&output.stderr));
        String::from_utf8_lossy(&output.stdout).into_owned()
    }

    pub fn queue_names(&self) -> Vec<String> {
        self.control(&["list_queues", "--silent", "name"]).lines().map(str::to_owned).collect()
    }
}
