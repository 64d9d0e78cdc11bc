//! This program's folder in the user's cache.

use std::env;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::sync::Once;

pub(crate) fn folder() -> Option<PathBuf> {
    static WARNING: Once = Once::new();
    let named = env::var_os("XDG_CACHE_HOME");
    // The home folder is known to the system where HOME is not set, as in an empty environment.
    let cache = cache_folder(named.clone(), env::home_dir().map(PathBuf::into_os_string))?;
    if let Some(named) = named.filter(|named| !named.is_empty() && Path::new(named).is_relative()) {
        let (named, cache) = (named.display(), cache.display());
        WARNING.call_once(|| {
            tracing::warn!(
                "XDG_CACHE_HOME is `{named}`, but only an absolute path counts; the cache is `{cache}`"
            );
        });
    }
    Some(cache)
}

/// As the XDG base directory specification demands, a relative or empty `XDG_CACHE_HOME` is ignored.
fn cache_folder(xdg_cache_home: Option<OsString>, home: Option<OsString>) -> Option<PathBuf> {
    let caches = xdg_cache_home
        .map(PathBuf::from)
        .filter(|path| path.is_absolute())
        .or_else(|| home.filter(|home| !home.is_empty()).map(|home| PathBuf::from(home).join(".cache")))?;
    Some(caches.join("sn17"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_cache_folder_follows_the_xdg_specification() {
        let folder = |xdg: Option<&str>, home: Option<&str>| {
            cache_folder(xdg.map(OsString::from), home.map(OsString::from))
        };
        let path = |text| Some(PathBuf::from(text));
        assert_eq!(folder(Some("/caches"), Some("/home/a")), path("/caches/sn17"));
        assert_eq!(folder(Some("relative"), Some("/home/a")), path("/home/a/.cache/sn17"));
        assert_eq!(folder(None, Some("/home/a")), path("/home/a/.cache/sn17"));
        assert_eq!(folder(None, None), None);
    }
}
