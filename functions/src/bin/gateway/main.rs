//! The Lambda function behind the routes of clients and operators. `sweeper` shares this program.

mod sweeper;

use lambda_http::Error;
use sn17_aws::settings::Role;
use sn17_functions::{ModerationSettings, Started, gateway, serve_streaming};

#[tokio::main]
async fn main() -> Result<(), Error> {
    sn17_functions::init_telemetry();
    if sn17_functions::is_deployed_as("sweeper")? {
        return sweeper::run().await;
    }
    let started = Started::from_env(Role::Gateway).await?;
    let moderation = ModerationSettings::from_lookup(|name| std::env::var(name).ok())?;
    serve_streaming(gateway(&started, moderation).await?).await
}
