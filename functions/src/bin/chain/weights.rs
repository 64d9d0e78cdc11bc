//! The Lambda function that sets the leaderboard's weights on the chain every hour. No other one may read the hotkey.

use anyhow::Context;
use lambda_runtime::{Error, LambdaEvent, service_fn};
use serde_json::{Value, json};
use sn17_app::Mode;
use sn17_aws::settings::Role;
use sn17_functions::{FOLLOW_COLLECTOR, Started, chain_settings, sign_collector_requests};
use sn17_weights::Unattended;
use sn17_wire::leaderboard::LeaderboardReply;

pub(crate) async fn run() -> Result<(), Error> {
    let started = &Started::from_env(Role::Chain).await?;
    lambda_runtime::run(service_fn(async |_: LambdaEvent<Value>| {
        Box::pin(set_weights(started))
            .await
            .map_err(|error| Error::from(format!("no weights were set: {error:#}")))
    }))
    .await
}

async fn set_weights(started: &Started) -> anyhow::Result<Value> {
    let variable = |name: &str| std::env::var(name).with_context(|| format!("{name} is not set"));
    let app = started.app(None)?;
    let mode = app.switches().await?.mode;
    if mode >= Mode::Paused {
        return Ok(json!({ "skipped": format!("the network is {}", mode.name()) }));
    }
    let file = started.clients.any_secret(&variable("SN17_HOTKEY_SECRET_ID")?).await?;
    let keypair = sn17_chain::wallet::unencrypted(file.as_bytes())
        .context("put an unencrypted hotkey file into the secret of WeightsHotkeySecretArn")?;
    anyhow::ensure!(
        keypair.hotkey() == app.validator(),
        "the secret contains the hotkey {}: store the hotkey of ValidatorHotkey instead",
        sn17_chain::wallet::address(&keypair)
    );
    // A failure here must not keep the miners from being paid.
    if variable(FOLLOW_COLLECTOR).is_ok()
        && let Err(error) = sign_collector_requests(&app, &keypair).await
    {
        tracing::error!(%error, "cannot store the signed requests for the prompt collector");
    }
    let setter = Unattended {
        nodes: chain_settings(|name| variable(name).ok())?,
        version_key: variable("SN17_VERSION_KEY")?
            .parse()
            .context("WeightsVersionKey is not a whole number")?,
        keypair,
    };
    let leaderboard = app.leaderboard().await?.context("the network has no standings yet")?;
    let Some(extrinsic) = setter.set(LeaderboardReply::of(&leaderboard), app.now()).await? else {
        return Ok(json!({ "skipped": "the chain takes no new weights yet" }));
    };
    tracing::info!(extrinsic, "weights sent");
    Ok(json!({ "sent": extrinsic }))
}
