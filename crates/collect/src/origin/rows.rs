//! The licence of a row. Its column mostly has that of the repository, so the code's own statement wins.

use super::{header, names::Claim};

/// The licences that are left of those that a column `names`, or the code's own. `None` if the column stays as it is.
pub(crate) fn corrected(names: &[&str], source: &str) -> Option<Vec<String>> {
    let claim = header::claim_of(source)?;
    let is_confirmed = |name: &&&str| claim.confirms(Claim::of_name(name).exact().unwrap_or(name));
    let confirmed = Vec::from_iter(names.iter().filter(is_confirmed).map(ToString::to_string));
    let licenses = if confirmed.is_empty() { Vec::from_iter(claim.exact().map(str::to_owned)) } else { confirmed };
    (licenses != names).then_some(licenses)
}
