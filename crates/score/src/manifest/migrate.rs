//! Reads the manifests that earlier releases wrote.

use serde::Deserialize;
use serde_json::{Map, Value};

use super::Manifest;

/// The versions of the open set that no longer run.
pub const RETIRED_VERSIONS: [&str; 6] = ["open-1", "open-2", "open-3", "open-4", "open-5", "open-6"];

/// The version in a manifest's text, if it is a retired one. The other fields of such a manifest may no longer be valid.
pub(super) fn retired_version(manifest: &[u8]) -> Option<&'static str> {
    #[derive(Deserialize)]
    struct Versioned {
        version: String,
    }
    let Versioned { version } = serde_json::from_slice(manifest).ok()?;
    RETIRED_VERSIONS.into_iter().find(|retired| *retired == version)
}

/// Ignores the field `languages`, which exported sets have. Exporting a set again takes gigabytes of downloads.
pub(super) fn parse(manifest: &[u8]) -> serde_json::Result<Manifest> {
    let mut fields: Map<String, Value> = serde_json::from_slice(manifest)?;
    match fields.remove("languages") {
        Some(_) => serde_json::from_value(fields.into()),
        // An error then names its line.
        None => serde_json::from_slice(manifest),
    }
}
