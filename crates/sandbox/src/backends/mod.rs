//! The backends that open sandboxes: Docker containers, Linux namespaces, restricted processes, and containers that
//! somebody else started. The same `sandbox-init` and Python runner work inside all of them.
//!
//! No backend can prevent that a program forges its own results. The kernel is shared with the host, unless gVisor
//! (`--runtime runsc`) or a virtual machine stands in between.

pub mod backend;
mod docker;
mod docker_context;
mod image;
mod interpreter;
mod local;
mod socket;

use std::sync::Arc;

use backend::Backend;
use docker::DockerBackend;
use local::{Isolation, LocalBackend};
use runtime::error::Failure;
use socket::SocketBackend;

pub use socket::listen;

use crate::{
    session::Session,
    settings::{ExecSettings, SandboxChoice},
};

/// Returns the backend that `--sandbox` asks for.
///
/// # Errors
/// [`Failure::Unavailable`] if it does not work on this machine. The message names the setting to change.
pub async fn choose_backend(settings: &ExecSettings) -> Result<Arc<dyn Backend>, Failure> {
    match &settings.sandbox {
        SandboxChoice::Docker => Ok(Arc::new(DockerBackend::connect(settings).await?)),
        SandboxChoice::Namespace => Ok(Arc::new(LocalBackend::new(settings, Isolation::Namespaces).await?)),
        SandboxChoice::Process => Ok(Arc::new(LocalBackend::new(settings, Isolation::Process).await?)),
        SandboxChoice::Socket(folder) => Ok(Arc::new(SocketBackend::new(folder.clone()))),
        SandboxChoice::None => Ok(Arc::new(LocalBackend::new(settings, Isolation::None).await?)),
        SandboxChoice::Auto => first_working_backend(settings).await,
    }
}

/// Tries Docker, then namespaces, and at last falls back to restricted processes.
async fn first_working_backend(settings: &ExecSettings) -> Result<Arc<dyn Backend>, Failure> {
    let docker_failure = match working_docker(settings).await {
        Ok(docker) => return Ok(Arc::new(docker)),
        Err(failure) => failure,
    };

    // `--runtime` asks for a certain isolation, so a weaker backend must not replace Docker.
    if settings.runtime.is_some() {
        return Err(docker_failure);
    }

    let namespaces = LocalBackend::new(settings, Isolation::Namespaces).await?;
    if Session::open(&namespaces, &settings.sandbox_settings()).await.is_ok() {
        tracing::warn!(reason = %docker_failure, "cannot use Docker; using the namespace sandbox instead");
        return Ok(Arc::new(namespaces));
    }

    tracing::warn!(
        "programs run in a weaker sandbox, because neither Docker nor user namespaces work here; install \
         Docker, or allow user namespaces as `case2code doctor` says"
    );
    Ok(Arc::new(LocalBackend::new(settings, Isolation::Process).await?))
}

/// Connects to Docker and opens a sandbox as a test. An engine may answer and yet be unable to start our containers, for
/// example without the rights to set limits.
async fn working_docker(settings: &ExecSettings) -> Result<DockerBackend, Failure> {
    let docker = DockerBackend::connect(settings).await?;
    match Session::open(&docker, &settings.sandbox_settings()).await {
        Ok(_) => Ok(docker),
        Err(error) => {
            docker.close().await;
            Err(Failure::Unavailable(format!("--sandbox docker: {error:#}")))
        }
    }
}
