//! `sn17 generators`: what a client can choose from.

use anyhow::Context as _;
use clap::Args;
use serde_json::{Value, json};
use sn17_program::runtime;
use sn17_program::terminal::{print, print_json};
use sn17_wire::v1::{Generator, GeneratorList};

use crate::api::{Api, NO_CHOICE};
use crate::login::AccessArgs;
use crate::ratings::{Ratings, with_margin};
use crate::wording::{counted, dollars, table};

#[derive(Args, Debug)]
pub struct GeneratorsArgs {
    /// Print the generators as JSON.
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    access: AccessArgs,
}

pub(crate) struct Generators {
    list: GeneratorList,
    ratings: Ratings,
}

pub fn run(args: &GeneratorsArgs) -> anyhow::Result<()> {
    let generators = runtime()?.block_on(async { fetch(&args.access.api()?).await })?;
    if args.json { print_json(&to_json(&generators)) } else { print(&described(&generators)) }
}

pub(crate) async fn fetch(api: &Api) -> anyhow::Result<Generators> {
    // A wrong address is told at once, not after all tries.
    api.account().await?;
    let list = api.generators().await?.context(NO_CHOICE)?;
    Ok(Generators { list, ratings: api.ratings().await? })
}

/// The list, with the members that the leaderboard adds.
fn to_json(Generators { list, ratings }: &Generators) -> Value {
    let mut all = json!(list);
    all["people"] = json!(ratings.people);
    for (place, generator) in list.generators.iter().enumerate() {
        let Some(rated) = ratings.of(&generator.hotkey) else { continue };
        let row = &mut all["generators"][place];
        row["margin"] = json!(rated.margin);
        row["level_with"] = json!(rated.level_with);
        row["people"] = json!(rated.people);
    }
    all
}

pub(crate) fn described(Generators { list, ratings }: &Generators) -> String {
    if list.generators.is_empty() {
        return "no generator to choose: this network is a competition, or has no miner yet\n".to_owned();
    }
    let row = |generator: &Generator| {
        [
            generator.name.clone(),
            generator.state.clone(),
            with_margin(generator.rating, ratings.of(&generator.hotkey).and_then(|rated| rated.margin)),
            ratings.by_people(&generator.hotkey).unwrap_or_default(),
            generator.median_secs.map(|secs| format!("{secs:.0} s")).unwrap_or_default(),
            price(generator.text_calls, generator.usd_per_call),
            price(generator.image_calls, generator.usd_per_call),
            generator.cause.clone().unwrap_or_default(),
        ]
    };
    let rows: Vec<_> = list.generators.iter().map(row).collect();
    let mut text =
        table(["name", "state", "judge's rating", "people's", "time", "a text", "a picture", "cause"], &rows);
    text.extend(ratings.explanation().into_iter().map(|line| line + "\n"));
    if ratings.synthetic {
        text += "SYNTHETIC models have scored, so the judge's ratings mean nothing.\n";
    }
    text
}

fn price(calls: Option<u32>, usd_per_call: Option<f64>) -> String {
    match (calls, usd_per_call) {
        (None, _) => "not taken".to_owned(),
        (Some(0), _) => "free".to_owned(),
        (Some(calls), None) => counted(calls, "paid call"),
        (Some(calls), Some(usd)) => dollars(usd * f64::from(calls)),
    }
}
