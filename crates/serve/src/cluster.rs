//! The other gateways that a network knows: those of its own cluster, and those whose tasks its miners work on.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use clap::Args;
use reqwest::Url;
use secrecy::{ExposeSecret as _, SecretString};
use sn17_app::App;
use sn17_lists::prompt_set::FollowedCollector;
use tokio::task::JoinHandle;

use super::borrowing;
use super::gateway_link::GatewayLink;

/// How often another gateway is asked how it is.
const ASK_EVERY: Duration = Duration::from_secs(1);
/// A gateway that has been silent for this long is no longer listed.
const SILENT_AFTER: Duration = Duration::from_secs(10);

// A URL may contain a user and a password.
#[derive(Args, Clone, Debug, Default)]
pub struct ClusterArgs {
    /// The comma-separated URLs of the other gateways in this cluster. This gateway advertises the URLs to validators,
    /// so that each validator can choose a gateway.
    #[arg(
        long,
        env = "SN17_PEERS",
        hide_env_values = true,
        value_name = "URL",
        value_delimiter = ',',
        value_parser = read_url,
    )]
    pub peers: Vec<SecretString>,
    /// The comma-separated URLs of other networks' gateways. This network pulls client tasks from the gateways and
    /// assigns the tasks to its own miners.
    #[arg(
        long,
        env = "SN17_GATEWAYS",
        hide_env_values = true,
        value_name = "URL",
        value_delimiter = ',',
        value_parser = read_url,
        requires = "signer"
    )]
    pub gateways: Vec<SecretString>,
    /// The base URL of another prompt collector. The network fetches its prompts every hour, for synthetic tasks.
    // Not `SN17_COLLECTOR`: a variable that is set for `prompts collect` must not change what `serve` does.
    #[arg(
        long,
        env = "SN17_FOLLOW_COLLECTOR",
        hide_env_values = true,
        value_name = "URL",
        value_parser = read_url,
        requires = "signer"
    )]
    pub collector: Option<SecretString>,
    /// The Unix socket of `sn17 signer`, which signs the requests to --gateways and --collector with the validator's hotkey.
    #[arg(long, env = "SN17_SIGNER", value_name = "SOCKET")]
    pub signer: Option<PathBuf>,
}

impl ClusterArgs {
    /// The lines for the summary that `serve` prints at its start.
    pub(crate) fn lines(&self) -> String {
        let names = |urls: &[SecretString]| {
            let names: Vec<String> = urls
                .iter()
                .map(|url| sn17_outbound::address::shown(url.expose_secret().trim_end_matches('/')))
                .collect();
            names.join(", ")
        };
        let mut lines = String::new();
        if !self.peers.is_empty() {
            lines += &format!("  cluster    with {}\n", names(&self.peers));
        }
        if let (Some(signer), false) = (&self.signer, self.gateways.is_empty()) {
            let (gateways, signer) = (names(&self.gateways), signer.display());
            lines += &format!("  tasks      also of {gateways}, signed at {signer}\n");
        }
        if let Some(collector) = &self.collector {
            lines += &format!("  collector  {}\n", names(std::slice::from_ref(collector)));
        }
        lines
    }

    /// The collector to follow, and the socket of the signer.
    pub(crate) fn followed_collector(&self) -> anyhow::Result<Option<(FollowedCollector, PathBuf)>> {
        let (Some(url), Some(signer)) = (&self.collector, &self.signer) else { return Ok(None) };
        Ok(Some((FollowedCollector::new(url.expose_secret())?, signer.clone())))
    }

    /// Starts to follow the cluster, and to take tasks from other gateways.
    pub fn start(&self, app: &Arc<App>) -> anyhow::Result<Vec<JoinHandle<()>>> {
        let link = |url: &SecretString| GatewayLink::named(&url.expose_secret().parse()?);
        let peers: Vec<GatewayLink> = self.peers.iter().map(link).collect::<anyhow::Result<_>>()?;
        let mut tasks: Vec<JoinHandle<()>> =
            peers.into_iter().map(|peer| tokio::spawn(follow(Arc::clone(app), peer))).collect();
        if let (Some(signer), false) = (&self.signer, self.gateways.is_empty()) {
            let gateways = self.gateways.iter().map(link).collect::<anyhow::Result<_>>()?;
            tasks.push(tokio::spawn(borrowing::run(Arc::clone(app), gateways, signer.clone())));
        }
        Ok(tasks)
    }
}

/// Asks another gateway of the cluster how it is, again and again.
async fn follow(app: Arc<App>, peer: GatewayLink) {
    let mut listed: Option<u64> = None;
    let mut heard_at = Instant::now();
    let mut is_missed = false;
    loop {
        match peer.load().await {
            Ok(gateway) => {
                if listed.replace(gateway.node_id).is_none() {
                    tracing::info!(peer = peer.url, "a gateway has joined the cluster");
                }
                (heard_at, is_missed) = (Instant::now(), false);
                app.note_peer(gateway);
            }
            Err(error) if heard_at.elapsed() > SILENT_AFTER && !is_missed => {
                let error = format!("{error:#}");
                tracing::warn!(peer = peer.url, error, "a gateway of the cluster does not respond");
                is_missed = true;
                if let Some(node_id) = listed.take() {
                    app.forget_peer(node_id);
                }
            }
            Err(_) => {}
        }
        tokio::time::sleep(ASK_EVERY).await;
    }
}

fn read_url(text: &str) -> Result<SecretString, String> {
    let url = Url::parse(sn17_environment::trimmed(text)).ok();
    let url = url.filter(|url| matches!(url.scheme(), "http" | "https") && url.has_host());
    let url = url.and_then(|url| sn17_program::network_url::network_url(url.as_str()).parse::<Url>().ok());
    url.map(|url| String::from(url).into())
        .ok_or_else(|| "not a URL like https://gateway.example:4443".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn debug_output_has_no_password() {
        let url = "http://me:hidden@127.0.0.1:4443";
        let args = ClusterArgs { peers: vec![read_url(url).unwrap()], ..ClusterArgs::default() };
        let link = GatewayLink::named(&url.parse().unwrap()).unwrap();
        assert!(!format!("{args:?} {link:?}").contains("hidden"));
    }

    #[test]
    fn a_gateway_is_a_url() {
        assert_eq!(
            read_url("https://gateway.example:4443").unwrap().expose_secret(),
            "https://gateway.example:4443/"
        );
        assert_eq!(
            read_url("https://gateway.example/#/").unwrap().expose_secret(),
            "https://gateway.example/"
        );
        for text in ["", "gateway.example", "gateway.example:4443", "ftp://gateway.example", "http://"] {
            assert!(read_url(text).unwrap_err().contains("https://gateway.example:4443"), "{text}");
        }
    }
}
