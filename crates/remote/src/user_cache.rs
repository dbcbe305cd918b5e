//! The folder in which downloads are kept. `download` says what is in it.

use std::path::PathBuf;

pub(crate) fn folder() -> PathBuf {
    let user_cache = match std::env::var_os("XDG_CACHE_HOME") {
        Some(folder) if !folder.is_empty() => PathBuf::from(folder),
        _ => std::env::home_dir().map(|home| home.join(".cache")).unwrap_or_default(),
    };
    user_cache.join("case2code")
}
