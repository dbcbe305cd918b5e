//! Finds the licence of a row. Its column mostly has the licence of the whole repository, so what the code says wins.

use super::{header, names::Declaration};

/// Corrects `names`, the licences in a row's column, by what the row's `source` says. Returns those of them that the
/// source confirms, or else the source's own licence, or else an empty list. Returns `None` if the column stays as it
/// is.
pub(crate) fn corrected(names: &[&str], source: &str) -> Option<Vec<String>> {
    let declaration = header::declaration_of(source)?;
    let is_confirmed = |name: &str| declaration.confirms(Declaration::of_name(name).exact().unwrap_or(name));

    let mut licenses: Vec<String> = names.iter().filter(|name| is_confirmed(name)).map(ToString::to_string).collect();
    if licenses.is_empty() {
        licenses.extend(declaration.exact().map(str::to_owned));
    }

    if licenses == names { None } else { Some(licenses) }
}
