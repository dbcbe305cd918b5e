//! `case2code view`: serves the pages with which a browser shows a dataset.

use std::{
    net::Ipv4Addr,
    path::{Path, PathBuf},
};

use clap::Args;
use runtime::{error::Failure, print_note};
use tokio::net::TcpListener;
use view::Viewer;

use crate::{
    command::{Context, download, print, run_blocking},
    snapshot::Readable,
};

const DEFAULT_PORT: u16 = 8642;

#[derive(Debug, Args)]
pub(crate) struct ViewArgs {
    /// An output folder, one of its splits, or a table of samples
    #[arg(value_name = "DATASET")]
    dataset: PathBuf,
    /// Print the URL of the samples that meet this condition, as in `select`
    #[arg(id = "where", long = "where", value_name = "CONDITION")]
    conditions: Vec<String>,
    /// Port on 127.0.0.1 [default: 8642, or any free one if that is taken]
    #[arg(long)]
    port: Option<u16>,
}

impl ViewArgs {
    pub(crate) async fn run(mut self, context: &Context) -> Result<(), Failure> {
        download([&mut self.dataset], remote::Needed::ToLookAt, context).await?;
        let listener = listen(self.port).await?;

        // The pages of an unfinished run are read from its snapshot, so that is kept for as long as they are served.
        let (viewer, _snapshot) = run_blocking(move || load(&self.dataset), &context.stop).await?;
        let path = match &self.conditions[..] {
            [] => "/".to_owned(),
            [only] => viewer.path_for(only)?,
            several => viewer.path_for(&format!("({})", several.join(") and (")))?,
        };

        print_note!("{}; press Ctrl-C to stop", viewer.describe());
        print(&format!("http://{}{path}\n", listener.local_addr()?))?;
        Ok(view::serve(viewer, listener, &context.stop).await?)
    }
}

/// Listens on the port that the user has chosen. Without one, takes the default port, or else any free one.
async fn listen(chosen_port: Option<u16>) -> Result<TcpListener, Failure> {
    let bind = |port| TcpListener::bind((Ipv4Addr::LOCALHOST, port));
    if let Some(port) = chosen_port {
        return bind(port).await.map_err(|error| Failure::Unavailable(format!("--port {port}: {error}")));
    }

    match bind(DEFAULT_PORT).await {
        Ok(listener) => Ok(listener),
        Err(_) => Ok(bind(0).await?),
    }
}

fn load(dataset: &Path) -> Result<(Viewer, Readable), Failure> {
    let readable = Readable::of(dataset)?;
    let state = if readable.is_unfinished() { " (unfinished)" } else { "" };
    let viewer = Viewer::load(&readable.path)?.named(format!("{}{state}", dataset.display()));
    Ok((viewer, readable))
}
