//! `sn17 generators`: what a client can choose from.

use clap::Args;
use serde_json::{Value, json};
use sn17_program::runtime;
use sn17_program::terminal::{print, print_json, printable};
use sn17_teams::model::cost;
use sn17_wire::v1::{Cost, Generator, GeneratorList, GeneratorOption};

use crate::api::Api;
use crate::login::AccessArgs;
use crate::ratings::{Ratings, with_margin};
use crate::wording::{counted, table};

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
    api.check_access().await?;
    Ok(Generators { list: api.generators().await?, ratings: api.ratings().await? })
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
        return "no generators are available: this network is a competition, or has no miner yet\n"
            .to_owned();
    }
    let row = |generator: &Generator| {
        [
            generator.name.clone(),
            generator.state.clone(),
            with_margin(generator.rating, ratings.of(&generator.hotkey).and_then(|rated| rated.margin)),
            ratings.by_people(&generator.hotkey).unwrap_or_default(),
            generator.median_secs.map(|secs| format!("{secs:.0} s")).unwrap_or_default(),
            price(cost::of_generator(generator, false)),
            price(cost::of_generator(generator, true)),
            generator.cause.clone().unwrap_or_default(),
        ]
    };
    let rows: Vec<_> = list.generators.iter().map(row).collect();
    let mut text =
        table(["name", "state", "judge's rating", "vote rating", "time", "text", "image", "cause"], &rows);
    text.extend(ratings.explanation().into_iter().map(|line| line + "\n"));
    if ratings.synthetic {
        text += "The scores come from SYNTHETIC models, so the judge's ratings mean nothing.\n";
    }
    text.extend(list.generators.iter().filter_map(capabilities));
    text
}

/// A generator's daily limit, concurrency, views and options, if it has any of them.
fn capabilities(generator: &Generator) -> Option<String> {
    let used = generator.calls_today.map(|calls| format!(", {calls} used today")).unwrap_or_default();
    let limit =
        generator.daily_calls.map(|calls| format!("daily limit: {}{used}", counted(calls, "paid call")));
    let concurrency = generator.concurrency.map(|jobs| format!("concurrency: {}", counted(jobs, "job")));
    let views = (!generator.views.is_empty()).then(|| format!("views: {}", generator.views.join(", ")));
    let options = generator.options.iter().map(|(name, option)| {
        let separator = if option.description.is_empty() { "" } else { ": " };
        format!("option {name} ({}){separator}{}", allowed_values(option), option.description)
    });
    let lines: Vec<String> = limit
        .into_iter()
        .chain(concurrency)
        .chain(views)
        .chain(options)
        .map(|line| printable(&line).into_owned())
        .collect();
    (!lines.is_empty()).then(|| format!("\n{}\n  {}\n", printable(&generator.name), lines.join("\n  ")))
}

fn allowed_values(option: &GeneratorOption) -> String {
    if !option.choices.is_empty() {
        return option.choices.iter().map(Value::to_string).collect::<Vec<_>>().join(", ");
    }
    match (option.kind.as_str(), option.minimum, option.maximum) {
        ("boolean", ..) => "true or false".to_owned(),
        (kind, Some(minimum), Some(maximum)) => format!("{kind} from {minimum} to {maximum}"),
        (kind, Some(minimum), None) => format!("{kind}, at least {minimum}"),
        (kind, None, Some(maximum)) => format!("{kind}, at most {maximum}"),
        (kind, None, None) => kind.to_owned(),
    }
}

fn price(cost: Option<Cost>) -> String {
    match cost {
        None => "not supported".to_owned(),
        Some(Cost { calls: 0, .. }) => "free".to_owned(),
        Some(cost) => cost::amount(cost).unwrap_or_else(|| cost::describe(cost)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn limits_views_and_options_are_listed() {
        let generator = json!({
            "name": "meshy", "hotkey": "5G", "state": "ready", "rating": 1500, "daily_calls": 20, "views": ["front", "back"],
            "options": {
                "pbr": { "type": "boolean", "description": "PBR\u{1b}" },
                "topology": { "type": "string", "choices": ["quad", "triangle"] },
                "triangles": { "type": "integer", "minimum": 100, "maximum": 300_000 },
            },
        });
        assert_eq!(
            capabilities(&serde_json::from_value(generator).unwrap()).unwrap(),
            "\nmeshy\n  daily limit: 20 paid calls\n  views: front, back\n  option pbr (true or false): PBR\\u{1b}\n  \
             option topology (\"quad\", \"triangle\")\n  option triangles (integer from 100 to 300000)\n"
        );
        assert_eq!(capabilities(&Generator::default()), None);
    }
}
