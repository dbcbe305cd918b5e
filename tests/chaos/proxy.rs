//! A TCP proxy between the fleet and its broker that simulates network faults.

use std::{
    io::ErrorKind,
    net::SocketAddr,
    sync::Arc,
    time::{Duration, Instant},
};

use tokio::{
    net::{TcpListener, TcpStream},
    runtime::Runtime,
    sync::{mpsc, watch},
    task::JoinSet,
};

use super::amqp_frames::{BrokerEvents, FrameFilter};

/// The condition of the network. It lasts until it is changed.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum NetworkCondition {
    Normal,
    /// All data arrives later by this time.
    Delayed(Duration),
    /// Publisher confirms are delayed by this time, as if the broker's disk were busy.
    LateConfirms(Duration),
    /// Each connection carries at most this many bytes per second in each direction.
    Throttled(u64),
    /// Nothing arrives, and no connection is closed. The data arrives afterwards, as TCP retransmits it.
    BlackHole,
    /// All connections are closed, and so is each new one.
    Refusing,
}

/// A fault that hits all open connections once.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ConnectionFault {
    /// The connection is closed in the middle of a frame.
    Cut,
    /// Only the broker's side is closed. The client does not notice.
    BrokerSideClosed,
    /// Only the client's side is closed. The broker does not notice.
    ClientSideClosed,
}

/// A running proxy. Its connections close when it is dropped.
pub struct Proxy {
    url: String,
    condition: watch::Sender<NetworkCondition>,
    /// The last fault, with a number that makes each one new.
    fault: watch::Sender<(u64, ConnectionFault)>,
    events: Arc<BrokerEvents>,
    _runtime: Runtime,
}

impl Proxy {
    /// Distributes connections over the nodes in turn, as a load balancer does.
    pub fn start(nodes: Vec<SocketAddr>, virtual_host: &str) -> Self {
        let mut threads = tokio::runtime::Builder::new_multi_thread();
        let runtime = threads.worker_threads(1).enable_all().build().expect("a runtime");
        let listener = runtime.block_on(TcpListener::bind("127.0.0.1:0")).expect("a free port");
        let port = listener.local_addr().expect("its address").port();
        let (condition, condition_receiver) = watch::channel(NetworkCondition::Normal);
        let (fault, fault_receiver) = watch::channel((0, ConnectionFault::Cut));
        let events = Arc::new(BrokerEvents::default());
        let shared_events = Arc::clone(&events);
        runtime.spawn(async move {
            let mut next_node = nodes.iter().cycle();
            while let Ok((client, _)) = listener.accept().await {
                let connection = ProxiedConnection {
                    condition: condition_receiver.clone(),
                    fault: fault_receiver.clone(),
                    events: Arc::clone(&shared_events),
                };
                let Some(node) = next_node.next() else { return };
                tokio::spawn(connection.serve(client, *node));
            }
        });
        let url = format!("amqp://guest:guest@127.0.0.1:{port}/{}", virtual_host.replace('/', "%2f"));
        Self { url, condition, fault, events, _runtime: runtime }
    }

    /// A stand-in that lets clients use `url` directly.
    pub fn bypass(url: String) -> Self {
        Self { url, ..Self::start(Vec::new(), "/") }
    }

    pub fn url(&self) -> String {
        self.url.clone()
    }

    pub fn set_condition(&self, condition: NetworkCondition) {
        self.condition.send_replace(condition);
    }

    pub fn cause(&self, fault: ConnectionFault) {
        self.fault.send_modify(|last| *last = (last.0 + 1, fault));
    }

    pub fn broker_events(&self) -> &BrokerEvents {
        &self.events
    }
}

struct ProxiedConnection {
    condition: watch::Receiver<NetworkCondition>,
    fault: watch::Receiver<(u64, ConnectionFault)>,
    events: Arc<BrokerEvents>,
}

impl ProxiedConnection {
    async fn serve(mut self, client: TcpStream, broker: SocketAddr) {
        if self.condition.wait_for(|condition| *condition != NetworkCondition::BlackHole).await.is_err() {
            return;
        }
        if *self.condition.borrow() == NetworkCondition::Refusing {
            return;
        }
        self.fault.mark_unchanged();
        let Ok(broker) = TcpStream::connect(broker).await else { return };
        let _ = (client.set_nodelay(true), broker.set_nodelay(true));
        let (client, broker) = (Arc::new(client), Arc::new(broker));
        let mut tasks = JoinSet::new();
        let [from_client, from_broker] = FrameFilter::pair(&self.events);
        for (from, to, filter) in [(&client, &broker, from_client), (&broker, &client, from_broker)] {
            let (sender, receiver) = mpsc::channel(64);
            tasks.spawn(read(Arc::clone(from), sender, self.condition.clone(), filter));
            tasks.spawn(write(Arc::clone(to), receiver, self.condition.clone()));
        }
        let fault = tokio::select! {
            () = one_direction_ends(&mut tasks) => return,
            _ = self.condition.wait_for(|condition| *condition == NetworkCondition::Refusing) => return,
            Ok(()) = self.fault.changed() => self.fault.borrow().1,
        };
        tasks.shutdown().await;
        match fault {
            ConnectionFault::Cut => {
                let _ = (client.try_write(&INCOMPLETE_FRAME), broker.try_write(&INCOMPLETE_FRAME));
            }
            ConnectionFault::BrokerSideClosed => keep_open(client).await,
            ConnectionFault::ClientSideClosed => keep_open(broker).await,
        }
    }
}

const INCOMPLETE_FRAME: [u8; 3] = [1, 0, 1];

/// Keeps a socket open without using it, until the proxy is dropped.
async fn keep_open(socket: Arc<TcpStream>) {
    std::future::pending::<()>().await;
    drop(socket);
}

/// Waits for the reader and the writer of one direction. They are the first two tasks to end.
async fn one_direction_ends(tasks: &mut JoinSet<()>) {
    tasks.join_next().await;
    tasks.join_next().await;
}

/// Reads from one side until it closes. Sends the data on with the time at which it may arrive.
async fn read(
    from: Arc<TcpStream>,
    sender: mpsc::Sender<(Instant, Vec<u8>)>,
    condition: watch::Receiver<NetworkCondition>,
    mut filter: FrameFilter,
) {
    let mut buffer = vec![0; 16 << 10];
    loop {
        if from.readable().await.is_err() {
            return;
        }
        let read = match from.try_read(&mut buffer) {
            Ok(0) => return,
            Ok(read) => read,
            Err(error) if error.kind() == ErrorKind::WouldBlock => continue,
            Err(_) => return,
        };
        let bytes = filter.filter(&buffer[..read]);
        let delay = match *condition.borrow() {
            NetworkCondition::Delayed(delay) => delay,
            NetworkCondition::LateConfirms(delay) if filter.has_passed_confirm => delay,
            _ => Duration::ZERO,
        };
        if sender.send((Instant::now() + delay, bytes)).await.is_err() {
            return;
        }
    }
}

async fn write(
    to: Arc<TcpStream>,
    mut receiver: mpsc::Receiver<(Instant, Vec<u8>)>,
    mut condition: watch::Receiver<NetworkCondition>,
) {
    while let Some((arrival, bytes)) = receiver.recv().await {
        tokio::time::sleep_until(arrival.into()).await;
        if condition.wait_for(|condition| *condition != NetworkCondition::BlackHole).await.is_err() {
            return;
        }
        let current = *condition.borrow();
        if let NetworkCondition::Throttled(rate) = current {
            tokio::time::sleep(Duration::from_secs_f64(bytes.len() as f64 / rate as f64)).await;
        }
        let mut rest = &bytes[..];
        while !rest.is_empty() {
            if to.writable().await.is_err() {
                return;
            }
            match to.try_write(rest) {
                Ok(written) => rest = &rest[written..],
                Err(error) if error.kind() == ErrorKind::WouldBlock => {}
                Err(_) => return,
            }
        }
    }
}
