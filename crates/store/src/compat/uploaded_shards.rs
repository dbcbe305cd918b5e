//! Checks the output of a run that an older release may have begun, whose list of uploads can lack files.

use std::collections::HashSet;

use anyhow::ensure;
use dataset::output::counts::RunManifest;

use crate::{
    destination::{names::shard_of, uploads::Sizes},
    part::Part,
};

/// Fails if the `stored` files belong to fewer shards than the items of `run` need.
///
/// A run whose shards grow is not checked, because its list of uploads is complete.
pub fn ensure_none_is_missing(run: &RunManifest, stored: &Sizes) -> anyhow::Result<()> {
    if run.identity.max_shard_size.is_some() {
        return Ok(());
    }

    let part = Part::in_identity(&run.identity);
    let stored_shards: HashSet<u64> =
        stored.keys().filter_map(|name| shard_of(name)).filter(|shard| part.has(*shard)).collect();
    let expected_shards = run.counts.items.div_ceil(run.identity.shard_size.max(1));

    let missing = expected_shards.saturating_sub(stored_shards.len() as u64);
    ensure!(missing == 0, "{missing} uploaded shards are gone");
    Ok(())
}
