//! What the network's Lambda functions have in common: how one starts, and how an HTTP event reaches the router.
//!
//! | function | invoked by | does |
//! | --- | --- | --- |
//! | `gateway` | its function URL | the routes of clients and operators |
//! | `miner` | its function URL | `PullTask`, `SubmitResults`, `GetVersion` |
//! | `dispatch` | the table's stream | sends effects to their queues |
//! | `sweeper` | the timers' queue, and every minute | ends what is due, repairs what was lost, makes duels, imports the operator's prompts |
//! | `generator` | its queue, if the stack has hosted generators | runs their jobs; the package is in `functions/generator` |
//! | `prompts` | every minute, if the stack has models for prompts | generates text and image prompts; the program is that of `generator` |
//! | `chain` | every ten minutes, if nodes of the chain are configured | asks the chain who is registered |
//! | `weights` | every hour, if it has the hotkey | sets the leaderboard's weights on the chain |
//!
//! The functions only connect other crates: the use cases are in `sn17-app`, the adapters in `sn17-aws`.

mod chain;
mod collector_requests;
mod deployed_name;
mod embedded_metrics;
mod front;
mod gateway;
mod http;
mod moderation;
mod outbox;
mod outside;
mod own_prompts;
mod sweeper;
mod telemetry;
mod variables;
mod waking;

use std::sync::Arc;

use sn17_app::{App, Exporter, Host, KeySecret, PromptCheck};
use sn17_aws::clients::Clients;
use sn17_aws::native;
use sn17_aws::settings::{Role, Settings};

use moderation::Moderator;

pub use chain::{Chain, chain_settings};
pub use collector_requests::{FOLLOW_COLLECTOR, sign_collector_requests};
pub use deployed_name::is_deployed_as;
pub use embedded_metrics::embedded_metrics;
pub use front::behind_front;
pub use gateway::gateway;
pub use http::{BODY_BYTES_MAX, CONVERSION_BYTES_MAX, REDIRECT_ABOVE_BYTES, serve, serve_streaming};
pub use moderation::ModerationSettings;
pub use outbox::dispatch;
pub use outside::Outside;
pub use own_prompts::OwnPrompts;
pub use sweeper::{Sweeper, fleet_rules};
pub use telemetry::init as init_telemetry;
pub use waking::announce_new_tasks;

/// What every function sets up when it starts.
#[derive(Clone, Debug)]
pub struct Started {
    /// The settings from the environment.
    pub settings: Arc<Settings>,
    pub clients: Clients,
    pub host: Host,
    pub outside: Outside,
}

impl Started {
    /// Reads the environment variables that `role` needs, and configures the SDK's clients without calling a service.
    ///
    /// # Errors
    /// Lists every fault of the environment at once.
    pub async fn from_env(role: Role) -> anyhow::Result<Self> {
        let settings = Settings::from_env(role)?;
        let outside = Outside::from_lookup(|name| std::env::var(name).ok())?;
        Ok(Self {
            settings: Arc::new(settings),
            clients: Clients::load().await,
            host: native::host(),
            outside,
        })
    }

    /// The use cases over the function's ports. A function that checks no API keys passes `None` as `key_secret`; every
    /// API key is then invalid.
    ///
    /// # Errors
    /// If the function's role runs no use cases.
    pub fn app(&self, key_secret: Option<KeySecret>) -> anyhow::Result<Arc<App>> {
        Ok(Arc::new(native::app(&self.settings, &self.clients, &self.host, key_secret)?))
    }

    /// The check of prompts: the refused words, and the moderation service if there is one.
    ///
    /// # Errors
    /// If the function's role runs no use cases.
    pub fn prompt_check(&self, moderation: Option<ModerationSettings>) -> anyhow::Result<PromptCheck> {
        let check = PromptCheck::new(self.settings.deployment()?.refused_words.clone());
        let Some(moderation) = moderation else { return Ok(check) };
        let moderator = Arc::new(Moderator::new(moderation, self.clients.clone(), self.host.clone()));
        Ok(check.asking(move |prompt| {
            let moderator = Arc::clone(&moderator);
            async move { moderator.check(prompt).await }
        }))
    }

    /// [`Self::app`] with what clients' files need: webhooks, deliveries and meshes.
    ///
    /// # Errors
    /// If the function's role runs no use cases.
    pub fn app_for_clients(&self, key_secret: Option<KeySecret>) -> anyhow::Result<App> {
        let app = native::app(&self.settings, &self.clients, &self.host, key_secret)?;
        let app = app.with_exporter(Exporter {
            export: sn17_export::stored::export,
            preview: sn17_export::stored::preview,
        });
        let app =
            app.with_meshes(sn17_export::mesh::stored::surface, sn17_export::mesh::stored::file, |work| {
                tokio::task::spawn_blocking(|| tokio::runtime::Handle::current().block_on(work));
            });
        Ok(app.with_webhooks(self.outside.webhooks()?))
    }
}
