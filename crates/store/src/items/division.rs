//! With `--shared-index`, the parts of a run divide the input files among them.
//!
//! Each part collects only its own files. To find duplicates, the parts then compare their functions through a shared
//! folder, before any of them publishes an item.

use std::path::Path;

use collect::Division;
use remote::SharedFolder;
use runtime::{error::Failure, log_throttle::LogThrottle, manifest::Identity, shutdown::CancellationToken};

use super::corpus::{Corpus, collector_id};
use crate::{identity::derive_run_id, part::Part, restart};

/// The folder in a part's state that holds the items that the part has collected.
pub const OWN_FOLDER: &str = "share";

/// Prepares the work of this part. `has_begun` says whether the part has published items already.
///
/// `shared` is the value of `--shared-index`. It gets one subfolder for each combination of input and settings.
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

    let run = derive_run_id(identity.common_to_parts()).to_string();
    let shared_folder = SharedFolder::open(shared, &run)
        .map_err(|error| Failure::Usage(format!("--shared-index {}: {error}", shared.display())))?;

    let part = number as u32;
    let division = Division {
        part,
        parts: count as u32,
        own_folder: state.join(OWN_FOLDER),
        shared_folder,
        collector: collector_id(),
        item_rules: collect::compat::rules_of(identity),
        compares_for_others: false,
        stop: stop.clone(),
    };
    restart::open_share(&division, &format!("{run}/{part}"), has_begun)?;
    Ok(division)
}

/// Collects this part's files and compares them with the other parts. Returns the corpus with only this part's items.
///
/// `find_absent` gets the numbers of the parts that this part waits for, and returns those that will never come.
pub async fn divide(
    corpus: Corpus,
    division: Division,
    find_absent: impl AsyncFn(&[u32]) -> Result<Vec<u32>, Failure> + Send + 'static,
) -> Result<Corpus, Failure> {
    let runtime = tokio::runtime::Handle::current();
    let log_throttle = LogThrottle::default();

    // The division calls this on its own thread, with the parts that it waits for.
    let report_awaited = move |awaited: &[u32]| {
        let absent = if awaited.is_empty() { Vec::new() } else { runtime.block_on(find_absent(awaited))? };

        if let Some(problem) = waiting_message(awaited, &absent)
            && log_throttle.allows(&problem)
        {
            tracing::info!("{problem}");
        }

        Ok(absent)
    };
    tokio::task::spawn_blocking(move || corpus.divided(&division, report_awaited)).await?
}

/// Names the `awaited` parts that are not `absent`. Returns `None` if there are none.
fn waiting_message(awaited: &[u32], absent: &[u32]) -> Option<String> {
    let expected: Vec<String> = awaited.iter().filter(|part| !absent.contains(part)).map(u32::to_string).collect();
    if expected.is_empty() {
        return None;
    }

    let parts = expected.join(", ");
    Some(format!(
        "it waits until these parts have collected and compared their files: part {parts}. Each needs a `run` \
         with the same input, settings and --shared-index"
    ))
}
