//! Keeps an edge in step with the settings that its stack publishes.

use std::collections::BTreeMap;

use parking_lot::Mutex;
use sn17_core::UnixMs;

use crate::edge::{Edge, Platform, clients};
use crate::settings::{Role, SettingsError, Variable, cleaned, edge_access};
use crate::stack_settings::{SettingsRow, StackSettings};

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
    settings: Option<StackSettings>,
    service: T,
    until: UnixMs,
}

/// Why an edge cannot serve at present. The message is for the log.
#[derive(Debug, thiserror::Error)]
pub enum Unavailable {
    #[error("{0}; check the edge's AWS access key and table")]
    Table(sn17_app::ports::PortError),
    #[error(
        "the table has no settings for edges; deploy the stack with this release, or wait for its sweeper"
    )]
    NotPublished,
    #[error("the edge cannot use the stack's settings ({0}); update the edge to the stack's release")]
    Unusable(SettingsError),
}

impl Unavailable {
    /// The body of the 503 response.
    pub const MESSAGE: &str = "this edge cannot load the network's settings; its log has the reason";
}

impl<T: Clone> Follower<T> {
    /// Reads the variables of [`Role::Edge`] with `lookup`. Makes no requests.
    ///
    /// # Errors
    /// Lists every invalid or missing variable that the stack cannot supply.
    pub fn new(platform: Platform, lookup: impl Fn(&str) -> Option<String>) -> Result<Self, SettingsError> {
        let read = |variable: &Variable| Some((variable.name(), cleaned(lookup(variable.name())?)?));
        let mut variables: BTreeMap<_, _> = Role::Edge.variables().iter().filter_map(read).collect();
        // Only an edge that is configured as in 0.6.0 has the rights for admin requests. On any other, this secret is a
        // leftover: Cloudflare keeps a Worker's secrets across deployments.
        if !variables.contains_key(Variable::ValidatorHotkey.name()) {
            variables.remove(Variable::AdminKey.name());
        }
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
            return Ok(last.service.clone());
        }
        let has_own_rules = self.variables.contains_key(Variable::ValidatorHotkey.name());
        let settings = match self.row.read().await {
            Ok(None) if !has_own_rules => return Err(Unavailable::NotPublished),
            Ok(settings) => settings,
            Err(error) if error.kind == sn17_app::ports::PortErrorKind::Corrupt => {
                return Err(Unavailable::Table(error));
            }
            Err(error) if last.is_none() && !has_own_rules => return Err(Unavailable::Table(error)),
            Err(error) => {
                tracing::warn!(%error, "the edge keeps its settings");
                last.as_ref().and_then(|last| last.settings.clone())
            }
        };
        // Requests that began together must share one service, whose memory limits are meant for the whole process.
        let mut current = self.current.lock();
        let service = match current.as_ref().filter(|current| current.settings == settings) {
            Some(unchanged) => unchanged.service.clone(),
            None => make(&self.edge(settings.as_ref()).map_err(Unavailable::Unusable)?),
        };
        *current =
            Some(Current { settings, service: service.clone(), until: now.plus_secs(SETTINGS_CACHE_SECS) });
        Ok(service)
    }

    fn edge(&self, settings: Option<&StackSettings>) -> Result<Edge, SettingsError> {
        Edge::new(self.platform.clone(), |name| {
            let own = self.variables.get(name).cloned();
            match settings {
                Some(settings) => settings.resolve(name, own),
                None => own,
            }
        })
    }
}
