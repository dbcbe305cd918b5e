//! Describes each worker of a fleet in one line, for `case2code status`.

use queue::rabbitmq::processes::ProcessStatus;
use records::fleet::ServerLoad;

/// For each worker among these processes, returns the name of its program and a description. The description has its
/// host, roles, load, servers and recent errors.
pub fn lines(processes: &[ProcessStatus]) -> impl Iterator<Item = (&str, String)> {
    let workers = processes.iter().filter(|process| process.program.starts_with("worker-"));
    workers.map(|worker| (worker.program.as_str(), describe(worker)))
}

fn describe(worker: &ProcessStatus) -> String {
    let ProcessStatus { host, pid, resources, .. } = worker;
    let mut parts = vec![format!("{host}, pid {pid}")];
    if !resources.roles.is_empty() {
        parts.push(resources.roles.join(", "));
    }

    let held: u64 = worker.unacknowledged.values().sum();
    parts.push(match resources.capacity {
        0 => format!("holds {held} functions"),
        capacity => format!("holds {held} functions, and works on up to {capacity}"),
    });
    parts.extend(resources.servers.iter().map(describe_server));
    parts.extend(worker.problem.iter().chain(&worker.errors).map(|error| format!("error: {error}")));
    parts.join("; ")
}

fn describe_server(server: &ServerLoad) -> String {
    let ServerLoad { url, in_flight, limit, answered, rate_limited, .. } = server;
    let mut text = format!("{url} has {in_flight} of {limit} requests, and has lately answered {answered}");
    if *rate_limited > 0 {
        text += &format!(" and refused {rate_limited} (HTTP 429)");
    }
    if let Some(error) = &server.error {
        text += &format!(", last error: {error}");
    }
    text
}
