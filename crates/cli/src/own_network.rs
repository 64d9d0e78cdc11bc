//! `sn17 serve`, and with `--generator` also its miners, a first API key and the login.

use std::sync::Arc;

use clap::Args;
use sn17_app::{KeyLimits, MemberError};
use sn17_client::login;
use sn17_core::Hotkey;
use sn17_generator::{Generator, GeneratorArgs};
use sn17_miner::link::Link;
use sn17_miner::{events, work};
use sn17_serve::data::DataFolder;
use sn17_serve::{ServeArgs, Server};
use sn17_wire::members::read_name;
use sn17_wire::ss58;
use sn17_wire::synapse::Axon;
use tracing::Instrument as _;

#[derive(Args, Debug)]
pub(crate) struct NetworkArgs {
    /// Run a miner for this generator, such as `triposplat:URL`, `meshy` or `builtin:procedural`; may be given several times.
    /// The network is then on demand unless a competition is named, and `sn17 make` needs no login.
    #[arg(long, value_name = "NAME|URL|COMMAND", conflicts_with = "subtensor")]
    generator: Vec<String>,
    /// The name of a generator's miner, once for each. With it, a miner keeps its rating when its --generator changes.
    #[arg(long, value_name = "NAME", requires = "generator", value_parser = read_name)]
    name: Vec<String>,
    /// Open the web page in a browser, with an API key.
    #[arg(long)]
    open: bool,
    #[command(flatten)]
    serve: ServeArgs,
    #[command(flatten)]
    generating: GeneratorArgs,
}

struct OwnMiner {
    generator: Generator,
    name: String,
    /// What its hotkey follows from. It does not depend on the order of the options.
    identity: String,
}

pub(crate) fn run(args: NetworkArgs) -> anyhow::Result<()> {
    let miners = args.miners()?;
    let config =
        if miners.is_empty() { args.serve.into_config()? } else { args.serve.into_config_on_demand()? };
    sn17_serve::run(&config, async |server| {
        if miners.is_empty() && !args.open {
            return Ok(format!("  next       sn17 keys add --owner me --data {}\n", config.data.display()));
        }
        for miner in miners {
            miner.start(server, &DataFolder::at(&config.data)).await?;
        }
        log_in(server, args.open).await
    })
}

impl NetworkArgs {
    fn miners(&self) -> anyhow::Result<Vec<OwnMiner>> {
        let (count, names) = (self.generator.len(), self.name.len());
        anyhow::ensure!(
            [0, count].contains(&names),
            "--name is given {names} times: give it once for each of the {count} generators"
        );
        let labels = if names == 0 { &self.generator } else { &self.name };
        let miner = |(at, options): (usize, GeneratorArgs)| {
            let (spec, label) = (&self.generator[at], &labels[at]);
            let twins = labels[..at].iter().filter(|other| *other == label).count();
            let name =
                self.name.get(at).map_or_else(|| Generator::public_name(spec), String::as_str).to_owned();
            Ok(OwnMiner {
                generator: Generator::named(spec, &options)?,
                name,
                identity: format!("{twins} {label}"),
            })
        };
        self.generating.for_each(count)?.into_iter().enumerate().map(miner).collect()
    }
}

impl OwnMiner {
    /// It mines until the runtime ends.
    async fn start(self, server: &Server, folder: &DataFolder) -> anyhow::Result<()> {
        let keypair = Arc::new(folder.miner_keypair(&self.identity)?);
        let name = register(server, &self.name, keypair.hotkey()).await?;
        let address = server.local_address();
        let ip = if address.is_ipv6() { format!("[{}]", address.ip()) } else { address.ip().to_string() };
        let link = Link::new(Axon { ip, port: address.port(), hotkey: server.app.validator() }, keypair)?;
        let options = work::Options { submissions_max: None, report: Arc::new(events::log) };
        tokio::spawn(
            work::mine(link, Arc::new(self.generator), options)
                .instrument(tracing::warn_span!("miner", name)),
        );
        Ok(())
    }
}

/// Returns the name that the hotkey has had, or else the first free one of `wanted`, `wanted-2` and so on.
async fn register(server: &Server, wanted: &str, hotkey: Hotkey) -> anyhow::Result<String> {
    let (mut name, mut number) =
        (server.app.miner_names().await?.remove(&hotkey).unwrap_or_else(|| wanted.to_owned()), 1);
    loop {
        match server.app.add_member(&name, hotkey).await {
            Err(MemberError::NameTaken(_)) => number += 1,
            added => return Ok(added.map(|()| name)?),
        }
        name = format!("{wanted}-{number}");
    }
}

async fn saved_or_new_key(server: &Server, network: &str) -> anyhow::Result<String> {
    for key in login::saved_keys(network) {
        if server.app.authenticate(&key).await?.is_some() {
            return Ok(key);
        }
    }
    Ok(server.app.add_key("operator", KeyLimits::default()).await?.text)
}

/// Gives this user an API key, and returns the lines that say how to use it.
async fn log_in(server: &Server, opens_page: bool) -> anyhow::Result<String> {
    let (url, network) =
        (format!("http://{}", server.local_address()), ss58::encode(&server.app.validator()));
    let key = saved_or_new_key(server, &network).await?;
    let next = match login::save_own(&network, &url, &key) {
        Ok(true) => "sn17 make \"a red wooden robot\"".to_owned(),
        Ok(false) => {
            format!("sn17 make \"a red wooden robot\" --url {url}   (your login is for another network)")
        }
        Err(error) => {
            tracing::warn!("the API key cannot be saved: {error:#}");
            format!("SN17_KEY={key} sn17 make \"a red wooden robot\" --url {url}")
        }
    };
    if !opens_page {
        return Ok(format!("  page       {url} (--open opens it with your key)\n  next       {next}\n"));
    }
    let page = format!("{url}/#key={key}");
    if let Err(error) = open::that_detached(&page) {
        tracing::warn!("no browser can be opened ({error}): open the page's address yourself");
    }
    Ok(format!("  page       {page}\n  next       {next}\n"))
}
