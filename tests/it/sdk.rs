//! The AWS SDK's clients for a deployment. They take minutes to compile, so only the feature `hosts` has them.

use aws_config::{BehaviorVersion, Region};
use aws_credential_types::Credentials;
use aws_smithy_http_client::Builder;
use sn17_app::App;
use sn17_aws::clients::Clients;
use sn17_aws::native;
use sn17_aws::settings::{Role, Settings, key_secret};

use crate::worker::{AccessKey, Outputs};

impl Outputs {
    /// The SDK's clients for the deployment, for an operator's eyes and hands.
    pub(crate) async fn clients(&self) -> Clients {
        self.clients_of(&self.owner()).await
    }

    async fn clients_of(&self, access_key: &AccessKey) -> Clients {
        let config = aws_config::defaults(BehaviorVersion::latest())
            .http_client(Builder::new().build_http())
            .endpoint_url(&self.endpoint)
            .region(Region::new(self.region.clone()))
            .credentials_provider(Credentials::new(
                &access_key.id,
                &access_key.secret,
                None,
                None,
                "outputs",
            ));
        Clients::new(config.load().await, true)
    }

    pub(crate) async fn app_of(&self, access_key: &AccessKey) -> App {
        let environment = self.environment(access_key);
        let lookup = |name: &str| {
            environment.iter().find(|(variable, _)| *variable == name).map(|(_, value)| value.clone())
        };
        let settings = Settings::from_lookup(Role::Scorer, lookup).unwrap();
        let secret = Some(key_secret(&self.api_key_secret));
        native::app(&settings, &self.clients_of(access_key).await, &native::host(), secret).unwrap()
    }
}
