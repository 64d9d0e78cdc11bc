//! Keeps an edge in step with the settings that its stack publishes.

use std::collections::BTreeMap;

use parking_lot::Mutex;
use sn17_app::ports::{PortError, PortErrorKind};
use sn17_core::UnixMs;

use crate::edge::{Edge, Platform, clients};
use crate::settings::{SettingsError, Variable, cleaned, edge_access};
use crate::stack_settings::{OtherRelease, SettingsRow, StackSettings, check_release, own_edge_variables};

/// Seconds within which an edge sees new settings.
pub const SETTINGS_CACHE_SECS: u64 = 5;

/// Makes an edge's service `T`, and makes it again when the stack's settings change.
#[derive(Debug)]
pub struct Follower<T> {
    platform: Platform,
    variables: BTreeMap<&'static str, String>,
    row: SettingsRow,
    current: Mutex<Option<Current<T>>>,
}

#[derive(Clone, Debug)]
struct Current<T> {
    settings: StackSettings,
    service: Result<T, Unavailable>,
    until: UnixMs,
}

/// Why an edge cannot serve at present. The message is for the log.
#[derive(Clone, Debug, thiserror::Error)]
pub enum Unavailable {
    #[error("{0}; check the edge's AWS access key and table")]
    Table(PortError),
    #[error(
        "the table has no settings for edges; deploy the stack with this release, or wait for its sweeper"
    )]
    NotPublished,
    #[error(transparent)]
    OtherRelease(#[from] OtherRelease),
    #[error(
        "the edge cannot use the stack's settings ({0}); correct the edge's variables or the stack's parameters"
    )]
    Unusable(SettingsError),
}

impl Unavailable {
    /// The body of the 503 response.
    pub const MESSAGE: &str = "this edge cannot load the network's settings; its log has the reason";
}

impl<T: Clone> Follower<T> {
    /// Reads the [`own_edge_variables`] with `lookup`. Makes no requests.
    ///
    /// # Errors
    /// Lists every invalid or missing variable that the stack cannot supply.
    pub fn new(platform: Platform, lookup: impl Fn(&str) -> Option<String>) -> Result<Self, SettingsError> {
        let read = |variable: Variable| Some((variable.name(), cleaned(lookup(variable.name())?)?));
        let variables: BTreeMap<_, _> = own_edge_variables().filter_map(read).collect();
        let (table, access) = edge_access(|name| variables.get(name).cloned())?;
        let row = SettingsRow::new(clients(&access, platform.clone()).dynamodb(), table);
        Ok(Self { platform, variables, row, current: Mutex::default() })
    }

    /// The service for the stack's present settings. While the table cannot be read, the last settings apply.
    ///
    /// Several requests may read the table at once, because none may wait for another.
    pub async fn service(&self, make: impl FnOnce(&Edge) -> T) -> Result<T, Unavailable> {
        let now = (self.platform.host.now)();
        let last = self.current.lock().clone();
        if let Some(last) = last.as_ref().filter(|last| now < last.until) {
            return last.service.clone();
        }
        let settings = match (self.row.read().await, last) {
            (Ok(settings), _) => settings.ok_or(Unavailable::NotPublished)?,
            (Err(error), Some(last)) if error.kind != PortErrorKind::Corrupt => {
                tracing::warn!(%error, "the edge keeps its settings");
                last.settings
            }
            (Err(error), _) => return Err(Unavailable::Table(error)),
        };
        // Requests that began together must share one service, whose memory limits are meant for the whole process.
        let mut current = self.current.lock();
        let service = match current.as_ref().filter(|current| current.settings == settings) {
            Some(unchanged) => unchanged.service.clone(),
            None => self.edge(&settings).map(|edge| make(&edge)),
        };
        *current =
            Some(Current { settings, service: service.clone(), until: now.plus_secs(SETTINGS_CACHE_SECS) });
        service
    }

    fn edge(&self, settings: &StackSettings) -> Result<Edge, Unavailable> {
        check_release("edge", settings.release())?;
        let lookup = |name: &str| self.variables.get(name).cloned().or_else(|| settings.get(name));
        Edge::new(self.platform.clone(), lookup).map_err(Unavailable::Unusable)
    }
}
