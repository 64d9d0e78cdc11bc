//! The library as clients and operators see it, and the days that it is searched by.

use serde::{Deserialize, Serialize};
use sn17_core::UnixMs;
use time::{Date, Month};

/// Whether an on-demand network keeps its objects, and how much of the storage quota its teams have used.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct LibraryState {
    /// Whether new tasks stay until they are deleted.
    pub keeps: bool,
    /// The total size of the library's files in bytes.
    pub used_bytes: u64,
    /// The storage quota in bytes. New tasks are rejected once the quota is reached.
    pub room_bytes: u64,
    /// A message for users if the library is nearly full.
    pub warning: Option<String>,
}

impl LibraryState {
    /// Such as `1.2 GB of 100.0 GB`.
    #[must_use]
    pub fn size_in_words(&self) -> String {
        format!("{} of {}", in_words(self.used_bytes), in_words(self.room_bytes))
    }
}

fn in_words(bytes: u64) -> String {
    let units = [(1e12, "TB"), (1e9, "GB"), (1e6, "MB"), (1e3, "kB")];
    match units.into_iter().find(|(size, _)| bytes as f64 >= *size) {
        Some((size, unit)) => format!("{:.1} {unit}", bytes as f64 / size),
        None => format!("{bytes} bytes"),
    }
}

/// The start of a day such as `2027-01-31`, in UTC. Days before 1970 count as its start.
#[must_use]
pub fn read_day(text: &str) -> Option<UnixMs> {
    let mut parts = text.trim().splitn(3, '-');
    let year = parts.next().filter(|digits| digits.len() == 4)?.parse().ok()?;
    let month = Month::try_from(parts.next()?.parse::<u8>().ok()?).ok()?;
    let date = Date::from_calendar_date(year, month, parts.next()?.parse().ok()?).ok()?;
    let secs = date.midnight().assume_utc().unix_timestamp();
    Some(UnixMs::from_secs(u64::try_from(secs).unwrap_or(0)))
}
