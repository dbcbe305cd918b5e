//! `--shared-index`: the parts of a run divide the input files, and compare their functions before they publish any.

use std::{path::Path, sync::Arc};

use collect::Division;
use parking_lot::Mutex;
use remote::SharedFolder;
use runtime::{error::Failure, log_throttle::LogThrottle, manifest::Identity, shutdown::CancellationToken};

use super::resume::{Corpus, collector_id};
use crate::{identity::derive_run_id, part::Part, restart};

/// The folder in a part's state that has its items.
pub const OWN_FOLDER: &str = "share";

/// Prepares the work of this part. The shared folder gets a subfolder for each input and set of settings.
/// `has_begun` says whether the part has published items.
pub fn open(
    shared: &Path,
    identity: &Identity,
    state: &Path,
    has_begun: bool,
    stop: &CancellationToken,
) -> Result<Division, Failure> {
    let Part { number, count } = Part::in_identity(identity);
    if count == 1 {
        return Err(Failure::Usage("--shared-index needs --parts N and --part K".into()));
    }
    let run = derive_run_id(identity.common_to_parts()).0;
    let shared_folder = SharedFolder::open(shared, &run)
        .map_err(|error| Failure::Usage(format!("--shared-index {}: {error}", shared.display())))?;
    let (part, parts, own_folder) = (number as u32, count as u32, state.join(OWN_FOLDER));
    let division = Division {
        part,
        parts,
        own_folder,
        shared_folder,
        collector: collector_id(),
        compares_for_others: false,
        stop: stop.clone(),
    };
    restart::open_share(&division, &format!("{run}/{part}"), has_begun)?;
    Ok(division)
}

/// Says which parts this one waits for. Clones share that.
#[derive(Clone, Default)]
pub struct Waiting(Arc<Mutex<Option<String>>>);

impl Waiting {
    pub fn problem(&self) -> Option<String> {
        self.0.lock().clone()
    }
}

/// The corpus with only the items of this part. `absent` picks those of the awaited parts that will not come.
pub async fn divide(
    corpus: Corpus,
    division: Division,
    waiting: Waiting,
    absent: impl AsyncFn(&[u32]) -> Result<Vec<u32>, Failure> + Send + 'static,
) -> Result<Corpus, Failure> {
    let runtime = tokio::runtime::Handle::current();
    let log_throttle = LogThrottle::default();
    let report = move |parts: &[u32]| {
        let absent = if parts.is_empty() { Vec::new() } else { runtime.block_on(absent(parts))? };
        let parts =
            parts.iter().filter(|part| !absent.contains(part)).map(u32::to_string).collect::<Vec<_>>().join(", ");
        let problem = (!parts.is_empty()).then(|| {
            format!(
                "it waits until these parts have collected and compared their files: part {parts}. Each needs a `submit` or \
                 a `run` with the same input, settings and --shared-index"
            )
        });
        if let Some(problem) = problem.as_ref().filter(|problem| log_throttle.allows(problem)) {
            tracing::info!("{problem}");
        }
        *waiting.0.lock() = problem;
        Ok(absent)
    };
    tokio::task::spawn_blocking(move || corpus.divided(&division, report)).await?
}
