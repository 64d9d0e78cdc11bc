//! Recognises the versions of the open set that earlier releases wrote, and that no longer run.

use serde::Deserialize;

pub const RETIRED_VERSIONS: [&str; 5] = ["open-1", "open-2", "open-3", "open-4", "open-5"];

/// The version in a manifest's text, if it is a retired one. The other fields of such a manifest may no longer be valid.
pub(super) fn retired_version(manifest: &[u8]) -> Option<&'static str> {
    #[derive(Deserialize)]
    struct Versioned {
        version: String,
    }
    let Versioned { version } = serde_json::from_slice(manifest).ok()?;
    RETIRED_VERSIONS.into_iter().find(|retired| *retired == version)
}
