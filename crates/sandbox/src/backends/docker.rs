//! The docker backend: opens sandboxes in containers of a Docker engine.
//!
//! In each container, `sandbox-init` supervises the runners.

use std::{collections::HashMap, io, time::Duration};

use anyhow::Context;
use bollard::{
    API_DEFAULT_VERSION, Docker as Engine,
    container::LogOutput,
    errors::Error,
    models::{ContainerCreateBody, HostConfig, HostConfigLogConfig, ResourcesUlimits},
    query_parameters::{
        AttachContainerOptionsBuilder, CreateContainerOptions, PruneContainersOptionsBuilder,
        RemoveContainerOptionsBuilder, StartContainerOptions,
    },
};
use futures_util::{TryStreamExt, future::BoxFuture};
use runtime::error::Failure;
use tokio::{runtime::Handle, time::timeout};
use tokio_util::{io::StreamReader, task::TaskTracker};

use super::{
    backend::{Backend, Connection},
    docker_context::{self, Endpoint},
    image::{self, SandboxImage},
};
use crate::{
    protocol::{MAX_SCRIPT_TASKS, SCRATCH_BYTES, SCRATCH_INODES},
    settings::ExecSettings,
};

/// Deadline for the first sign of life from the engine.
const PING_DEADLINE: Duration = Duration::from_secs(15);
/// Deadline for each request. It is long enough for a busy machine.
const REQUEST_DEADLINE: Duration = Duration::from_secs(60);
/// Deadline for removing all containers when the process ends. It is shorter than the time that a process usually gets
/// after SIGTERM.
const CLOSE_DEADLINE: Duration = Duration::from_secs(15);
/// Label with the pid of the process that owns a container.
const OWNER_LABEL: &str = "case2code.owner";
/// Memory of a container on top of the program's limit. `sandbox-init` and the Python runners use it.
const OVERHEAD_MEMORY_BYTES: u64 = 256 << 20;
/// Further memory of a container for each module of `--imports`. pandas needs about 100 MB in each of two runners.
const IMPORT_MEMORY_BYTES: u64 = 256 << 20;
/// Largest number of processes in a container: `sandbox-init`, the Python runners, one program with its threads
/// and children, and some that are ending.
const MAX_PROCESSES: i64 = 32 + MAX_SCRIPT_TASKS as i64;

/// Random memory addresses could change outcomes, so `sandbox-init` switches address randomisation off. Docker's
/// default seccomp profile forbids that. This profile allows it, and is stricter than the default in other respects.
/// Programs run under a still stricter filter in any case.
const SECCOMP_PROFILE: &str = include_str!("seccomp-without-address-randomisation.json");

/// The docker backend.
pub struct DockerBackend {
    engine: Engine,
    /// The image with the Python interpreter, on which `image` is built.
    base_image: String,
    image: SandboxImage,
    /// The container runtime of `--runtime`.
    runtime: Option<String>,
    /// The memory limit of a program.
    memory_bytes: u64,
    /// The memory of `sandbox-init` and the Python runners.
    overhead_bytes: u64,
    /// Tasks that remove containers.
    removals: TaskTracker,
}

impl DockerBackend {
    /// Connects to the engine that is set in `DOCKER_HOST` or in the Docker context, or to the one on this machine.
    /// Builds the sandbox image if it is missing.
    ///
    /// # Errors
    /// [`Failure::Unavailable`] if no engine answers or if it cannot build the image.
    pub async fn connect(settings: &ExecSettings) -> Result<Self, Failure> {
        let engine = connect_to_engine().await.map_err(|error| {
            Failure::Unavailable(format!(
                "--sandbox docker: no Docker engine answers ({}); start one, add this user to the group `docker`, set \
                 DOCKER_HOST, or use --sandbox namespace",
                error.root_cause()
            ))
        })?;

        let base = &settings.sandbox_image;
        let image = image::ensure(&engine, base).await;
        let image = image.map_err(|error| Failure::Unavailable(format!("--sandbox-image {base}: {error:#}")))?;

        remove_leftover_containers(&engine).await;

        Ok(Self {
            engine,
            base_image: base.clone(),
            image,
            runtime: settings.runtime.clone(),
            memory_bytes: settings.output.memory_limit << 20,
            overhead_bytes: OVERHEAD_MEMORY_BYTES + settings.output.imports.len() as u64 * IMPORT_MEMORY_BYTES,
            removals: TaskTracker::new(),
        })
    }

    /// Returns the settings that isolate a container and limit its resources.
    fn host_config(&self) -> HostConfig {
        let memory = (self.memory_bytes + self.overhead_bytes + SCRATCH_BYTES) as i64;
        let limit =
            |name: &str, value| ResourcesUlimits { name: Some(name.to_owned()), soft: Some(value), hard: Some(value) };
        let scratch = format!("rw,nosuid,nodev,noexec,size={SCRATCH_BYTES},nr_inodes={SCRATCH_INODES},mode=1777");

        HostConfig {
            network_mode: Some("none".into()),
            readonly_rootfs: Some(true),
            cap_drop: Some(vec!["ALL".into()]),
            cap_add: Some(vec!["SETUID".into(), "SETGID".into()]),
            security_opt: Some(vec!["no-new-privileges".into(), format!("seccomp={SECCOMP_PROFILE}")]),
            pids_limit: Some(MAX_PROCESSES),
            memory: Some(memory),
            memory_swap: Some(memory),
            nano_cpus: Some(1_000_000_000),
            ulimits: Some(vec![limit("nofile", 256), limit("core", 0)]),
            // This IPC mode leaves out /dev/shm. The mount over /dev/mqueue below makes the message queues read-only.
            ipc_mode: Some("none".into()),
            tmpfs: Some(HashMap::from([
                ("/scratch".into(), scratch),
                ("/dev/mqueue".into(), "ro,nosuid,nodev,noexec,size=4k,mode=555".into()),
            ])),
            log_config: Some(HostConfigLogConfig { typ: Some("none".into()), config: None }),
            auto_remove: Some(true),
            runtime: self.runtime.clone(),
            ..HostConfig::default()
        }
    }

    fn container_config(&self) -> ContainerCreateBody {
        ContainerCreateBody {
            image: Some(self.image.tag.clone()),
            // The arguments of `sandbox-init`: its mode, the interpreter and the scratch folder.
            cmd: Some(vec!["container".into(), "python3".into(), "/scratch".into()]),
            labels: Some(HashMap::from([(OWNER_LABEL.into(), std::process::id().to_string())])),
            hostname: Some("sandbox".into()),
            attach_stdin: Some(true),
            attach_stdout: Some(true),
            open_stdin: Some(true),
            stdin_once: Some(true),
            host_config: Some(self.host_config()),
            ..ContainerCreateBody::default()
        }
    }

    async fn create_container(&self) -> anyhow::Result<ContainerGuard> {
        let create = || self.engine.create_container(None::<CreateContainerOptions>, self.container_config());

        let mut created = create().await;
        if let Err(Error::DockerResponseServerError { status_code: 404, .. }) = created {
            // Somebody has removed the image since this process started.
            image::ensure(&self.engine, &self.base_image).await?;
            created = create().await;
        }

        let id = created.context("the engine cannot create a container")?.id;
        Ok(ContainerGuard { engine: self.engine.clone(), id, removals: self.removals.clone() })
    }

    async fn open_container(&self) -> anyhow::Result<Connection> {
        let container = self.create_container().await?;

        // The streams are attached before the container starts, so that no output is lost.
        let options = AttachContainerOptionsBuilder::default().stdin(true).stdout(true).stream(true).build();
        let attached = self.engine.attach_container(&container.id, Some(options)).await;
        let attached = attached.context("the engine cannot attach to a container")?;

        let started = self.engine.start_container(&container.id, None::<StartContainerOptions>).await;
        started.context("the engine cannot start a container")?;

        let output = attached.output.map_ok(LogOutput::into_bytes).map_err(io::Error::other);
        Ok(Connection {
            writer: Box::new(attached.input),
            reader: Box::new(StreamReader::new(output)),
            guard: Box::new(container),
        })
    }
}

/// Connects to the engine, and waits for its first answer.
async fn connect_to_engine() -> anyhow::Result<Engine> {
    runtime::tls::use_ring();

    let connect = async {
        let engine = match docker_context::endpoint()? {
            Some(endpoint) if endpoint.host.starts_with("tcp://") => connect_over_tcp(endpoint).await?,
            Some(endpoint) => Engine::connect_with_host(&endpoint.host)?,
            None => Engine::connect_with_defaults()?,
        };
        engine.ping().await?;
        Ok(engine.with_timeout(REQUEST_DEADLINE))
    };
    timeout(PING_DEADLINE, connect).await.map_err(|_| Error::RequestTimeoutError)?
}

async fn connect_over_tcp(Endpoint { host, certificates }: Endpoint) -> Result<Engine, Error> {
    let timeout_s = REQUEST_DEADLINE.as_secs();
    let engine = match certificates {
        None => Engine::connect_with_http(&host, timeout_s, API_DEFAULT_VERSION)?,
        Some(folder) => {
            let [key, certificate, authority] = ["key.pem", "cert.pem", "ca.pem"].map(|name| folder.join(name));
            Engine::connect_with_ssl(&host, &key, &certificate, &authority, timeout_s, API_DEFAULT_VERSION)?
        }
    };
    engine.negotiate_version().await
}

/// Removes the containers that a crashed worker has created but not started. All other containers end and are removed
/// when their worker ends. An error is ignored, because leftovers do no harm.
async fn remove_leftover_containers(engine: &Engine) {
    let filters = HashMap::from([("label", vec![OWNER_LABEL]), ("until", vec!["1h"])]);
    let options = PruneContainersOptionsBuilder::default().filters(&filters).build();
    let _ = engine.prune_containers(Some(options)).await;
}

impl Backend for DockerBackend {
    fn name(&self) -> &'static str {
        "docker"
    }

    fn image_digest(&self) -> Option<String> {
        Some(self.image.digest.clone())
    }

    fn open(&self) -> BoxFuture<'_, anyhow::Result<Connection>> {
        Box::pin(self.open_container())
    }

    fn close(&self) -> BoxFuture<'_, ()> {
        Box::pin(async {
            self.removals.close();
            if timeout(CLOSE_DEADLINE, self.removals.wait()).await.is_err() {
                tracing::warn!("the engine does not answer; the containers end by themselves");
            }
        })
    }
}

/// Removes a container when it is dropped.
struct ContainerGuard {
    engine: Engine,
    id: String,
    removals: TaskTracker,
}

impl Drop for ContainerGuard {
    fn drop(&mut self) {
        // Without an async runtime the process is about to end. Its containers then lose their stdin, end by
        // themselves, and the engine removes them.
        let Ok(runtime) = Handle::try_current() else { return };

        let removal = remove_container(self.engine.clone(), std::mem::take(&mut self.id));
        self.removals.spawn_on(removal, &runtime);
    }
}

/// Removes a container. If the engine is already removing it, which status 409 says, this waits until it is gone.
async fn remove_container(engine: Engine, id: String) {
    let options = RemoveContainerOptionsBuilder::default().force(true).v(true).build();

    while let Err(Error::DockerResponseServerError { status_code: 409, .. }) =
        engine.remove_container(&id, Some(options.clone())).await
    {
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}
