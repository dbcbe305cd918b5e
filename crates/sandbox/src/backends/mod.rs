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
use docker::Docker;
use local::{Isolation, Local};
use runtime::error::Failure;
use socket::Sockets;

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
    let local = |isolation| Local::new(settings, isolation);
    match &settings.sandbox {
        SandboxChoice::Docker => Ok(Arc::new(Docker::connect(settings).await?)),
        SandboxChoice::Namespace => Ok(Arc::new(local(Isolation::Namespaces).await?)),
        SandboxChoice::Process => Ok(Arc::new(local(Isolation::Process).await?)),
        SandboxChoice::Socket(folder) => Ok(Arc::new(Sockets::new(folder.clone()))),
        SandboxChoice::None => Ok(Arc::new(local(Isolation::None).await?)),
        SandboxChoice::Auto => match working_docker(settings).await {
            Ok(docker) => Ok(Arc::new(docker)),
            // `--runtime` asks for a certain isolation, so a weaker backend must not replace it.
            Err(no_docker) if settings.runtime.is_some() => Err(no_docker),
            Err(no_docker) => {
                let namespaces = local(Isolation::Namespaces).await?;
                if Session::open(&namespaces, &settings.sandbox_settings()).await.is_ok() {
                    tracing::warn!(reason = %no_docker, "cannot use Docker; using the namespace sandbox instead");
                    return Ok(Arc::new(namespaces));
                }
                tracing::warn!(
                    "programs run in a weaker sandbox, because neither Docker nor user namespaces work here; install \
                     Docker, or allow user namespaces as `case2code doctor` says"
                );
                Ok(Arc::new(local(Isolation::Process).await?))
            }
        },
    }
}

/// An engine may answer and yet be unable to start our containers, for example without the rights to set limits.
async fn working_docker(settings: &ExecSettings) -> Result<Docker, Failure> {
    let docker = Docker::connect(settings).await?;
    match Session::open(&docker, &settings.sandbox_settings()).await {
        Ok(_) => Ok(docker),
        Err(error) => {
            docker.close().await;
            Err(Failure::Unavailable(format!("--sandbox docker: {error:#}")))
        }
    }
}
