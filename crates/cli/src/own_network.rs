//! `sn17 serve`, and with `--generator` also its miners, a first API key and the login.

mod for_make;
mod generator_options;
mod identities;
mod make_target;
mod miners;
mod names;
mod operator_key;
mod other_commands;
mod payment_notes;
mod restarts;
mod text_warning;

use std::path::Path;

use clap::Args;
use sn17_client::login::{self, LocalGenerator, LocalNetwork, OwnLogin};
use sn17_core::ss58;
use sn17_generator::{Generator, GeneratorArgs};
use sn17_serve::data::DataFolder;
use sn17_serve::{ServeArgs, Server};
use sn17_wire::members::read_name;

use crate::price::Price;

pub(crate) use for_make::{MakeCommand, run as make};
use identities::Wanted;
use miners::Miners;

#[derive(Args, Debug)]
pub(crate) struct NetworkArgs {
    /// Also run a miner for this generator, such as `triposplat:URL`, `meshy` or `builtin:procedural`. May be repeated.
    /// This option makes the network an on-demand network, unless --competition or --policy selects a competition. You
    /// can then run `sn17 make` on this machine without logging in.
    #[arg(long, value_name = "NAME|URL|COMMAND", conflicts_with = "subtensor")]
    generator: Vec<String>,
    /// A name for the miner that runs a --generator. Pass one --name per --generator, in the same order. A named miner
    /// keeps its rating when its --generator value changes.
    #[arg(long, value_name = "NAME", requires = "generator", value_parser = read_name)]
    name: Vec<String>,
    /// The price of one generator call in US dollars, or `none`. Pass one --price per --generator, in the same order.
    /// The price is saved across restarts.
    #[arg(long, value_name = "USD", requires = "generator", allow_negative_numbers = true)]
    price: Vec<Price>,
    /// Open the web UI in a browser, already logged in.
    #[arg(long)]
    open: bool,
    #[command(flatten)]
    serve: ServeArgs,
    #[command(flatten)]
    generating: GeneratorArgs,
}

pub(crate) fn run(args: NetworkArgs) -> anyhow::Result<()> {
    let wanted = args.wanted()?;
    let generators = args.generators()?;
    let config =
        if wanted.is_empty() { args.serve.into_config()? } else { args.serve.into_config_on_demand()? };
    let mut miners = Miners::default();
    let serving = sn17_serve::run(&config, async |server| {
        let folder = DataFolder::at(&config.data);
        let (names, mut lines) =
            start_miners(server, &folder, &wanted, &args.price, generators, &mut miners).await?;
        // A network that `sn17 make` has run stays available to `make`, so its login must follow this start.
        let network = ss58::encode(&server.app.validator());
        let is_local =
            login::own_logins().iter().any(|login| login.network == network && login.local.is_some());
        if wanted.is_empty() && !args.open && !is_local {
            lines += &format!("  next       sn17 keys add --owner me --data {}\n", config.data.display());
        } else {
            let local = is_local.then(|| local_network(&config.data, &wanted, &names)).transpose()?;
            lines += &log_in(server, &folder, local, args.open).await?;
        }
        Ok(lines)
    });
    let runtime = sn17_program::runtime()?;
    let served = runtime.block_on(Box::pin(serving));
    runtime.block_on(miners.finish());
    served
}

impl NetworkArgs {
    fn wanted(&self) -> anyhow::Result<Vec<Wanted>> {
        let count = self.generator.len();
        for (flag, given) in [("--name", self.name.len()), ("--price", self.price.len())] {
            anyhow::ensure!(
                [0, count].contains(&given),
                "give {flag} once for each generator (generators: {count}, {flag} options: {given})"
            );
        }
        let wanted = |(at, generator): (usize, &String)| Wanted {
            generator: generator.clone(),
            name: self.name.get(at).cloned(),
        };
        Ok(self.generator.iter().enumerate().map(wanted).collect())
    }

    fn generators(&self) -> anyhow::Result<Vec<Generator>> {
        let options = self.generating.for_each(self.generator.len())?;
        self.generator.iter().zip(&options).map(|(name, options)| Generator::named(name, options)).collect()
    }
}

fn local_network(data: &Path, wanted: &[Wanted], names: &[String]) -> anyhow::Result<LocalNetwork> {
    let generators = wanted
        .iter()
        .zip(names)
        .map(|(wanted, name)| LocalGenerator { name: name.clone(), value: wanted.generator.clone() });
    Ok(LocalNetwork { data: make_target::absolute(data)?, generators: generators.collect(), is_served: true })
}

/// Includes the generators' open paid jobs in backups, and gives the generators those of a restored backup.
fn use_paid_jobs(folder: &DataFolder, generators: Vec<Generator>) -> anyhow::Result<Vec<Generator>> {
    if let Some(jobs) = generators.iter().find_map(Generator::state_folder) {
        folder.use_paid_jobs(&jobs.path)?;
    }
    // Only now are the backup's journals in the folder.
    Ok(generators.into_iter().map(Generator::with_earlier_jobs).collect())
}

/// Registers and starts a miner for each generator. Returns their names, and what the summary says of them.
async fn start_miners(
    server: &Server,
    folder: &DataFolder,
    wanted: &[Wanted],
    prices: &[Price],
    generators: Vec<Generator>,
    miners: &mut Miners,
) -> anyhow::Result<(Vec<String>, String)> {
    let generators = use_paid_jobs(folder, generators)?;
    let own = identities::settle(&server.app, folder, wanted).await?;
    let names = names::register(&server.app, wanted, &own).await?;
    if let Some(warning) = text_warning::warning(&generators, &names) {
        tracing::warn!("{warning}");
    }
    for (name, Price(price)) in names.iter().zip(prices) {
        server.app.set_price(name, *price).await?;
    }
    for hotkey in &own.idle {
        server.app.note_miner_stopped(*hotkey).await?;
    }
    for ((miner, generator), name) in own.started.into_iter().zip(generators).zip(&names) {
        miners.start(server, name, miner, generator).await?;
    }

    let mut lines = String::new();
    if names.len() > 1 {
        lines += &format!("  own        {} (in the order of --generator)\n", names.join(", "));
    }
    let registered = server.app.miner_names().await?;
    miners.finish_jobs(server, own.replaced).await?;
    let idle: Vec<&str> =
        own.idle.iter().filter_map(|hotkey| registered.get(hotkey)).map(String::as_str).collect();
    if !idle.is_empty() {
        let effect = if server.app.on_demand().is_some() {
            ", and tasks without a result may wait for them"
        } else {
            ""
        };
        lines += &format!(
            "  offline    {}: local miners that were not started this time{effect}. `sn17 miners remove NAME` removes a miner\n",
            idle.join(", ")
        );
    }
    Ok((names, lines))
}

/// Gives this user an API key, and returns the lines that say how to use it.
async fn log_in(
    server: &Server,
    folder: &DataFolder,
    local: Option<LocalNetwork>,
    opens_page: bool,
) -> anyhow::Result<String> {
    let url = format!("http://{}", server.local_address());
    let network = ss58::encode(&server.app.validator());
    let found = operator_key::find_or_make(&server.app, folder, &network).await?;
    let key = found.text;
    let news = found.news.map(|news| format!("  key        {news}\n")).unwrap_or_default();
    let next = match login::save_own(OwnLogin { network, url: url.clone(), key: key.as_str().into(), local })
    {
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
        return Ok(format!(
            "{news}  page       {url} (--open opens it with your key)\n  next       {next}\n"
        ));
    }
    let page = format!("{url}/#key={key}");
    if let Err(error) = open::that_detached(&page) {
        tracing::warn!("cannot open a browser ({error}): open the web UI's URL yourself");
    }
    Ok(format!("{news}  page       {page}\n  next       {next}\n"))
}
