//! The moderation service that the gateway asks, with its key from Secrets Manager.

use std::sync::Arc;

use anyhow::Context as _;
use parking_lot::Mutex;
use sn17_app::{Host, LoadedPrompt, PromptRefusal};
use sn17_aws::clients::Clients;
use sn17_aws::settings::{SettingsError, cleaned};
use sn17_core::UnixMs;
use sn17_llm::{Moderation, ModerationArgs};

use crate::variables::Variables;

const URL: &str = "SN17_MODERATION_URL";
const MODEL: &str = "SN17_MODERATION_MODEL";
const EXTRA_BODY: &str = "SN17_MODERATION_EXTRA_BODY";
const TIMEOUT_SECS: &str = "SN17_MODERATION_TIMEOUT_SECS";
const TEXT_ONLY: &str = "SN17_MODERATION_TEXT_ONLY";
const OPTIONAL: &str = "SN17_MODERATION_OPTIONAL";
/// Where Secrets Manager keeps the key. Whoever may look at a function can read its variables, so none has the key itself.
const KEY_SECRET_ID: &str = "SN17_MODERATION_KEY_SECRET_ID";

/// Seconds after which the key is fetched again, so that a new one needs no deployment.
const KEY_SECS: u64 = 300;

/// The settings of the service. The variables are those of `sn17 serve`, but for the key.
#[derive(Clone, Debug)]
pub struct ModerationSettings {
    args: ModerationArgs,
    key_secret_id: Option<String>,
}

impl ModerationSettings {
    /// Reads the variables by `lookup`. None if they name no service.
    ///
    /// # Errors
    /// Lists every fault of the variables at once.
    pub fn from_lookup(lookup: impl Fn(&str) -> Option<String>) -> Result<Option<Self>, SettingsError> {
        let mut variables = Variables::new(lookup);
        let args = ModerationArgs {
            moderation_url: variables.text(URL),
            moderation_model: variables.text(MODEL),
            moderation_extra_body: variables.parsed(EXTRA_BODY),
            moderation_timeout_secs: variables.number(TIMEOUT_SECS).unwrap_or(ModerationArgs::TIMEOUT_SECS),
            moderation_text_only: variables.switch(TEXT_ONLY),
            moderation_optional: variables.switch(OPTIONAL),
            ..ModerationArgs::default()
        };
        if let Err(error) = args.moderation() {
            variables.refuse(format!("{URL} or {TIMEOUT_SECS} is invalid: {error}"));
        }
        let key_secret_id = variables.text(KEY_SECRET_ID);
        variables.checked(args.moderation_url.is_some().then_some(Self { args, key_secret_id }))
    }
}

/// Asks the service. The key is fetched for the first prompt, so that the other routes work without it.
#[derive(Debug)]
pub(crate) struct Moderator {
    settings: ModerationSettings,
    clients: Clients,
    host: Host,
    /// The client, and until when its key is used.
    client: Mutex<Option<(Arc<Moderation>, UnixMs)>>,
}

impl Moderator {
    pub(crate) const fn new(settings: ModerationSettings, clients: Clients, host: Host) -> Self {
        Self { settings, clients, host, client: Mutex::new(None) }
    }

    pub(crate) async fn check(&self, prompt: LoadedPrompt) -> Result<(), PromptRefusal> {
        let (now, known) = ((self.host.now)(), self.client.lock().clone());
        if let Some((client, _)) = known.as_ref().filter(|(_, until)| now < *until) {
            return client.check(prompt).await;
        }
        let client = match self.new_client().await {
            Ok(client) => Arc::new(client),
            Err(error) => {
                tracing::error!(
                    "the moderation API's key cannot be used: {error:#}. The stack's ModerationKeySecretArn must name a \
                     secret in its region whose text is the key"
                );
                let Some((earlier, _)) = known else { return self.settings.args.without_service() };
                earlier
            }
        };
        *self.client.lock() = Some((Arc::clone(&client), now.plus_secs(KEY_SECS)));
        client.check(prompt).await
    }

    async fn new_client(&self) -> anyhow::Result<Moderation> {
        let mut args = self.settings.args.clone();
        if let Some(id) = &self.settings.key_secret_id {
            let key = cleaned(self.clients.any_secret(id).await?).context("the secret has no text")?;
            // The console suggests pairs of names and values.
            anyhow::ensure!(!key.starts_with('{'), "the secret is JSON, and not the key alone");
            args.moderation_api_key = Some(key.into());
        }
        args.moderation()?.context("there is no URL")
    }
}
