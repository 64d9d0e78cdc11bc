//! `sn17 generators`: what a client can choose from.

use anyhow::Context as _;
use clap::Args;
use sn17_program::runtime;
use sn17_program::terminal::{print, print_json};
use sn17_wire::v1::{Generator, GeneratorList};

use crate::api::{Api, NO_CHOICE};
use crate::login::AccessArgs;
use crate::wording::{counted, dollars, table};

#[derive(Args, Debug)]
pub struct GeneratorsArgs {
    /// Print the list as one JSON object.
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    access: AccessArgs,
}

pub fn run(args: &GeneratorsArgs) -> anyhow::Result<()> {
    let list = runtime()?.block_on(async { fetch(&args.access.api()?).await })?;
    if args.json { print_json(&list) } else { print(&described(&list)) }
}

pub(crate) async fn fetch(api: &Api) -> anyhow::Result<GeneratorList> {
    // A wrong address is told at once, not after all tries.
    api.account().await?;
    api.generators().await?.context(NO_CHOICE)
}

pub(crate) fn described(list: &GeneratorList) -> String {
    if list.generators.is_empty() {
        return "no generator to choose: this network is a competition, or has no miner yet\n".to_owned();
    }
    let row = |generator: &Generator| {
        [
            generator.name.clone(),
            generator.state.clone(),
            format!("{:.0}", generator.rating),
            generator.median_secs.map(|secs| format!("{secs:.0} s")).unwrap_or_default(),
            price(generator.text_calls, generator.usd_per_call),
            price(generator.image_calls, generator.usd_per_call),
            generator.cause.clone().unwrap_or_default(),
        ]
    };
    let rows: Vec<_> = list.generators.iter().map(row).collect();
    table(["name", "state", "rating", "time", "a text", "a picture", "cause"], &rows)
}

fn price(calls: Option<u32>, usd_per_call: Option<f64>) -> String {
    match (calls, usd_per_call) {
        (None, _) => "not taken".to_owned(),
        (Some(0), _) => "free".to_owned(),
        (Some(calls), None) => counted(calls, "paid call"),
        (Some(calls), Some(usd)) => dollars(usd * f64::from(calls)),
    }
}
