//! Reads what earlier releases have noted in a data folder.

use sn17_models::sets::RETIRED_VERSIONS;

/// The retired version of the open set that a note of the models names. A bare `open` means the first version.
pub(super) fn retired_models(note: &str) -> Option<&'static str> {
    let name = if note == "open" { "open-1" } else { note };
    RETIRED_VERSIONS.into_iter().find(|version| *version == name)
}
