//! A manifest's setting that cannot be turned off.

use serde::{Deserialize, Serialize};

/// The value `true`. The manifest states it, because the manifest's bytes identify a set.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "bool", into = "bool")]
pub struct Always;

impl TryFrom<bool> for Always {
    type Error = &'static str;

    fn try_from(value: bool) -> Result<Self, Self::Error> {
        value.then_some(Self).ok_or("this setting must be `true`")
    }
}

impl From<Always> for bool {
    fn from(_: Always) -> Self {
        true
    }
}
