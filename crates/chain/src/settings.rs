//! Which nodes are asked, for which subnet, and which runtime versions are known.

use std::fmt;
use std::str::FromStr;
use std::time::Duration;

use crate::endpoint::Endpoint;

/// The name of subtensor's runtime.
pub(crate) const SPEC_NAME: &str = "node-subtensor";

/// Settings for reading the chain.
#[derive(Clone, Debug)]
pub struct Settings {
    /// The nodes, in order of preference; the later ones are used when the earlier ones fail.
    pub endpoints: Vec<Endpoint>,
    /// The subnet's id; 17 on the main chain.
    pub netuid: u16,
    /// The runtime versions whose layouts are assumed to be known. Newer ones are read with a warning, older ones are not.
    pub spec_versions: SpecVersions,
    /// Time limit for one request; 20 s by default.
    pub answer_within: Duration,
    /// Maximum age of the finalized block; 10 min by default. The chain needs about 30 s to finalize a block.
    pub age_max: Duration,
    /// Minimum interval between requests to one node. By default 1.2 s, and no pause for a node on this machine.
    ///
    /// Public nodes answer one request per second from an address and refuse more with status 429 (the chain's
    /// documentation, "Subtensor Rate Limits").
    pub ask_every: Option<Duration>,
    /// Pause before failed nodes are asked a second and last time; 2 s by default.
    pub retry_after: Duration,
}

impl Settings {
    /// The usual settings for subnet 17.
    pub fn new(endpoints: Vec<Endpoint>) -> Self {
        Self {
            endpoints,
            netuid: 17,
            spec_versions: SpecVersions::KNOWN,
            answer_within: Duration::from_secs(20),
            age_max: Duration::from_secs(600),
            ask_every: None,
            retry_after: Duration::from_secs(2),
        }
    }
}

/// The runtime's spec versions that are known. As text: `425-499`, `425` or `any`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SpecVersions {
    /// All versions from the first to the second, both included.
    Within(u32, u32),
    /// All versions. The answers are still checked.
    Any,
}

impl SpecVersions {
    /// The versions known by default. The layouts in this crate are those of version 425, read in its source. The calls and
    /// storage items were compared with the Python SDK 11.3.11, when the main network ran 497. A changed layout shows in decoding
    /// or in the check against the storage.
    pub const KNOWN: Self = Self::Within(425, 497);

    /// Whether a version is older than all that are known.
    pub const fn is_older(self, version: u32) -> bool {
        match self {
            Self::Within(least, _) => version < least,
            Self::Any => false,
        }
    }

    /// Whether a version is newer than all that are known.
    pub const fn is_newer(self, version: u32) -> bool {
        match self {
            Self::Within(_, greatest) => version > greatest,
            Self::Any => false,
        }
    }
}

/// A text does not describe [`SpecVersions`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("spec versions are written like 425-499, 425 or any")]
pub struct SpecVersionsError;

impl FromStr for SpecVersions {
    type Err = SpecVersionsError;

    fn from_str(text: &str) -> Result<Self, SpecVersionsError> {
        if text == "any" {
            return Ok(Self::Any);
        }
        let (least, greatest) = text.split_once('-').unwrap_or((text, text));
        match (least.parse(), greatest.parse()) {
            (Ok(least), Ok(greatest)) if least <= greatest => Ok(Self::Within(least, greatest)),
            _ => Err(SpecVersionsError),
        }
    }
}

impl fmt::Display for SpecVersions {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Within(least, greatest) if least == greatest => write!(formatter, "{least}"),
            Self::Within(least, greatest) => write!(formatter, "{least}-{greatest}"),
            Self::Any => formatter.write_str("any"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn versions_read_and_write() {
        for text in ["425-499", "425", "0-4294967295", "any"] {
            assert_eq!(text.parse::<SpecVersions>().unwrap().to_string(), text);
        }
        for none in ["", "-", "499-425", "425-", "-425", "1-2-3", "all", "4294967296"] {
            assert_eq!(none.parse::<SpecVersions>(), Err(SpecVersionsError), "{none}");
        }
        let versions = SpecVersions::Within(425, 499);
        for (version, older, newer) in
            [(424, true, false), (425, false, false), (499, false, false), (500, false, true)]
        {
            assert_eq!((versions.is_older(version), versions.is_newer(version)), (older, newer), "{version}");
        }
        assert!(!SpecVersions::Any.is_older(0) && !SpecVersions::Any.is_newer(u32::MAX));
    }
}
