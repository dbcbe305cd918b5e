//! The backends without containers: start `sandbox-init` as a child process, which isolates itself or its programs.

use std::{
    ffi::OsString,
    fs::File,
    io::Write,
    os::fd::{AsRawFd, OwnedFd},
    path::{Path, PathBuf},
    process::Stdio,
};

use anyhow::Context;
use futures_util::future::BoxFuture;
use nix::sys::memfd::{MFdFlags, memfd_create};
use runtime::error::Failure;
use tokio::process::Command;

use super::{
    backend::{Backend, Connection, SANDBOX_INIT},
    interpreter::Interpreter,
};
use crate::{protocol::OWN_EXECUTABLE, settings::ExecSettings};

/// Commands in `/bin` that a sandbox with namespaces can see besides the interpreter. Only extended scripts can run
/// them, because only they may start child processes.
const COMMANDS: &str =
    "sh dash bash cat cp echo env false grep head ls mkdir mv printf rm sed seq sleep sort tail touch tr true uniq wc";

/// What `sandbox-init` protects this machine with.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Isolation {
    /// Linux namespaces.
    Namespaces,
    /// Only what every process can use: Landlock, a system call filter and resource limits.
    Process,
    /// Like [`Self::Process`], but it also works without Landlock. Programs can then read and change the user's files.
    None,
}

/// A backend without containers.
pub struct LocalBackend {
    isolation: Isolation,
    /// An in-memory file with `sandbox-init`, so that nothing is left on disk.
    sandbox_init: OwnedFd,
    /// The interpreter, followed by the paths of the host that programs can read.
    arguments: Vec<PathBuf>,
    /// Where the interpreter finds its modules and libraries. It starts without the user's environment.
    variables: [(&'static str, OsString); 3],
}

impl LocalBackend {
    /// Finds the Python interpreter.
    ///
    /// # Errors
    /// [`Failure::Unavailable`] if there is no usable Python interpreter.
    pub async fn new(settings: &ExecSettings, isolation: Isolation) -> Result<Self, Failure> {
        let interpreter = Interpreter::find(settings.python.as_deref(), &settings.output.imports).await?;
        let has_imports = !settings.output.imports.is_empty();
        let has_namespaces = isolation == Isolation::Namespaces;

        let has_packages_in_tmp = interpreter.module_folders.iter().any(|folder| folder.starts_with("/tmp"));
        if has_imports && has_namespaces && has_packages_in_tmp {
            return Err(Failure::Usage(
                "--imports: the packages of this Python are in /tmp, which is the programs' scratch folder in the \
                 sandbox; use a Python elsewhere, or `--sandbox process`"
                    .into(),
            ));
        }

        let variables = interpreter.variables().context("the modules and libraries of --python")?;
        let mut arguments = vec![interpreter.executable.clone()];
        if has_namespaces {
            arguments.extend(interpreter.visible_paths());
            arguments.extend(COMMANDS.split(' ').map(|name| Path::new("/bin").join(name)));
            if has_imports {
                arguments.push(OWN_EXECUTABLE.into());
            }
        }

        let sandbox_init = in_memory_file(SANDBOX_INIT).context("cannot create an in-memory file for sandbox-init")?;
        Ok(Self { isolation, sandbox_init, arguments, variables })
    }

    fn start(&self) -> anyhow::Result<Connection> {
        let mut command = Command::new(format!("/proc/self/fd/{}", self.sandbox_init.as_raw_fd()));
        command
            .arg(self.name())
            .args(&self.arguments)
            .env_clear()
            .envs(self.variables.clone())
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            // Ctrl-C in a terminal goes to a whole process group. Only this process should get it.
            .process_group(0);

        let mut scratch_folder = None;
        if self.isolation == Isolation::Namespaces {
            // With namespaces, `sandbox-init` creates its own scratch folder in memory, so killing it leaves nothing.
            command.current_dir("/").kill_on_drop(true);
        } else {
            // Without namespaces, `sandbox-init` removes this folder when the connection closes. So `sandbox-init`
            // must outlive this process.
            let folder = tempfile::Builder::new().prefix("case2code-").tempdir()?;
            command.current_dir(folder.path());
            scratch_folder = Some(folder);
        }

        let mut child = command.spawn().context("cannot start a sandbox")?;
        if let Some(folder) = scratch_folder {
            // From now on, it is up to `sandbox-init` to remove the folder.
            let _ = folder.keep();
        }

        let (Some(stdin), Some(stdout)) = (child.stdin.take(), child.stdout.take()) else {
            anyhow::bail!("cannot connect to sandbox-init");
        };
        Ok(Connection { writer: Box::new(stdin), reader: Box::new(stdout), guard: Box::new(child) })
    }
}

impl Backend for LocalBackend {
    fn name(&self) -> &'static str {
        match self.isolation {
            Isolation::Namespaces => "namespace",
            Isolation::Process => "process",
            Isolation::None => "none",
        }
    }

    fn open(&self) -> BoxFuture<'_, anyhow::Result<Connection>> {
        Box::pin(async { self.start() })
    }
}

/// Creates a file that exists only in memory. It can be executed through its path in `/proc/self/fd`.
pub(super) fn in_memory_file(content: &[u8]) -> std::io::Result<OwnedFd> {
    let fd = memfd_create("sandbox-init", MFdFlags::MFD_CLOEXEC)?;
    let mut file = File::from(fd);
    file.write_all(content)?;
    Ok(file.into())
}
