//! A Docker engine that belongs to one case, so that the case can stop it. Starting one needs root.

use std::{
    fs::{self, File},
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
};

use serde_json::json;

use crate::{
    context::{DEADLINE, tail},
    process::wait_until,
};

/// It is stopped and deleted when dropped.
pub struct Engine {
    dockerd: Daemon,
    containerd: Daemon,
    folder: tempfile::TempDir,
}

impl Engine {
    /// Starts an engine with a copy of one image of this machine's engine.
    pub fn start_with(image: &str) -> Self {
        let folder = tempfile::tempdir().expect("a folder");
        let containerd = start_containerd(folder.path());
        let dockerd = start_dockerd(folder.path());
        let engine = Self { dockerd, containerd, folder };

        let mut save = Command::new("docker").args(["save", image]).stdout(Stdio::piped()).spawn().expect("docker");
        let archive = save.stdout.take().expect("a pipe");
        let load = docker(engine.folder.path()).arg("load").stdin(archive).output().expect("docker is installed");
        assert!(save.wait().expect("a child of ours").success(), "this machine's engine lacks {image}");
        assert!(load.status.success(), "{}", String::from_utf8_lossy(&load.stderr));
        engine
    }

    /// The value for `DOCKER_HOST`.
    pub fn host(&self) -> String {
        host(self.folder.path())
    }

    /// The number of containers that are running.
    pub fn running_containers(&self) -> usize {
        let listed = docker(self.folder.path()).args(["ps", "--quiet"]).output().expect("docker is installed");
        String::from_utf8_lossy(&listed.stdout).lines().count()
    }

    /// Waits until the engine has stopped its containers and has ended.
    pub fn stop(&mut self) {
        self.dockerd.stop();
    }

    pub fn restart(&mut self) {
        self.dockerd = start_dockerd(self.folder.path());
    }
}

impl Drop for Engine {
    fn drop(&mut self) {
        self.dockerd.stop();
        self.containerd.stop();

        // The engine leaves mounts behind, which would keep its folder from being deleted.
        let mounts = fs::read_to_string("/proc/self/mounts").unwrap_or_default();
        let targets = mounts.lines().rev().filter_map(|mount| mount.split(' ').nth(1));
        for target in targets.filter(|target| Path::new(target).starts_with(self.folder.path())) {
            let _ = Command::new("umount").arg(target).output();
        }
    }
}

fn host(folder: &Path) -> String {
    format!("unix://{}/docker.sock", folder.display())
}

fn docker(folder: &Path) -> Command {
    let mut command = Command::new("docker");
    command.args(["--host", &host(folder)]);
    command
}

/// Without this, dockerd would use the containerd of the machine.
fn start_containerd(folder: &Path) -> Daemon {
    let settings = folder.join("containerd.toml");
    let plugins = r#"["io.containerd.grpc.v1.cri", "io.containerd.internal.v1.opt"]"#;
    fs::write(&settings, format!("version = 2\ndisabled_plugins = {plugins}\n")).expect("a file");

    let socket = folder.join("containerd.sock");
    let mut command = Command::new("containerd");
    command.arg("--config").arg(settings).arg("--address").arg(&socket);
    command.arg("--root").arg(folder.join("containerd-data")).arg("--state").arg(folder.join("containerd-state"));
    Daemon::start(command, folder.join("containerd.log"), || socket.exists())
}

fn start_dockerd(folder: &Path) -> Daemon {
    let settings = json!({
        "hosts": [host(folder)],
        "pidfile": folder.join("docker.pid"),
        "data-root": folder.join("data"),
        "exec-root": folder.join("exec"),
        "containerd": folder.join("containerd.sock"),
        "bridge": "none",
        "iptables": false,
        "ip6tables": false,
        "ip-forward": false,
    });
    let file = folder.join("daemon.json");
    fs::write(&file, settings.to_string()).expect("a file");

    // It has a network namespace of its own, because it would delete the bridge of the machine's engine.
    let mut command = Command::new("unshare");
    command.args(["--net", "dockerd", "--config-file"]).arg(file);
    let answers = || docker(folder).arg("info").output().is_ok_and(|output| output.status.success());
    Daemon::start(command, folder.join("dockerd.log"), answers)
}

/// A child process that is stopped when dropped.
struct Daemon(Child);

impl Daemon {
    fn start(mut command: Command, log: PathBuf, is_ready: impl Fn() -> bool) -> Self {
        command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(File::create(&log).expect("a log"));
        let mut daemon = Self(command.spawn().expect("the Docker engine is installed"));

        wait_until("the daemon is ready", DEADLINE, || {
            assert!(daemon.is_running(), "{command:?}: {}", tail(&fs::read_to_string(&log).unwrap_or_default()));
            is_ready()
        });
        daemon
    }

    fn is_running(&mut self) -> bool {
        self.0.try_wait().expect("a child of ours").is_none()
    }

    fn stop(&mut self) {
        if self.is_running() {
            // SAFETY: no memory is involved; the child is ours and not reaped yet.
            unsafe { libc::kill(i32::try_from(self.0.id()).expect("a pid"), libc::SIGTERM) };
            self.0.wait().expect("a child of ours");
        }
    }
}

impl Drop for Daemon {
    fn drop(&mut self) {
        self.stop();
    }
}
