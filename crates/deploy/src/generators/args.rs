//! The options of `deploy` that add, change and remove hosted generators.

use anyhow::ensure;
use clap::Args;
use serde_json::{Value, json};

use super::Definition;

#[derive(Args, Debug, Default)]
pub struct GeneratorArgs {
    /// Run this hosted generator in the stack, such as `meshy`, `fal:MODEL` or `preset:FILE`. May be repeated. This
    /// option makes the network an on-demand network. The service's API key is read from its environment variable, such
    /// as `MESHY_API_KEY`, and stored in AWS Secrets Manager. The stack keeps the generators and options that you omit.
    #[arg(long, value_name = "SPEC")]
    generator: Vec<String>,
    /// A name for the miner that runs a --generator. Pass one --name per --generator, in the same order. A named miner
    /// keeps its rating when its --generator value changes.
    #[arg(long, value_name = "NAME", requires = "generator")]
    #[arg(hide_short_help = true, help_heading = "Generators")]
    name: Vec<String>,
    /// The price of one generator call in US dollars, or `none`. Pass one --price per --generator, in the same order.
    #[arg(long, value_name = "USD", requires = "generator", value_parser = parse_price)]
    #[arg(hide_short_help = true, help_heading = "Generators")]
    price: Vec<Value>,
    /// The maximum number of paid calls per UTC day. Pass the option once for all --generator options, or once for each
    /// [default: 20].
    #[arg(long, value_name = "N", requires = "generator")]
    #[arg(hide_short_help = true, help_heading = "Generators")]
    calls_per_day: Vec<u32>,
    /// The maximum number of jobs that a generator runs at once, from 1 to 32. Pass the option once for all --generator
    /// options, or once for each [default: the preset's value, which suits the service's smallest plan].
    #[arg(long, value_name = "N", requires = "generator")]
    #[arg(hide_short_help = true, help_heading = "Generators")]
    concurrency: Vec<u32>,
    /// The timeout for generating one object, in seconds. Pass the option once for all --generator options, or once for
    /// each [default: 570].
    #[arg(long, value_name = "SECS", requires = "generator")]
    #[arg(hide_short_help = true, help_heading = "Generators")]
    timeout: Vec<u64>,
    /// The up axis of the generator's output: y, -y, z, -z, x or -x. Pass the option once for all --generator options,
    /// or once for each [default: the preset's axis].
    #[arg(long, value_name = "AXIS", requires = "generator", allow_hyphen_values = true)]
    #[arg(hide_short_help = true, help_heading = "Generators")]
    up: Vec<String>,
    /// Rotate the generator's output around the up axis: 90, 180 or 270 degrees, anticlockwise as seen from above. Pass
    /// the option once for all --generator options, or once for each [default: the preset's angle].
    #[arg(long, value_name = "DEG", requires = "generator", allow_hyphen_values = true)]
    #[arg(hide_short_help = true, help_heading = "Generators")]
    turn: Vec<i32>,
    /// The URL of an OpenAI-compatible text-to-image service, which lets image-only generators handle text prompts. If
    /// the service needs an API key, set `SN17_PICTURE_KEY`. For OpenAI, you can set `OPENAI_API_KEY` instead.
    #[arg(long, value_name = "URL", requires = "generator")]
    #[arg(hide_short_help = true, help_heading = "Generators")]
    image_server: Option<String>,
    /// The text-to-image model to request from --image-server. Required for OpenAI.
    #[arg(long, value_name = "NAME", requires = "generator")]
    #[arg(hide_short_help = true, help_heading = "Generators")]
    image_model: Option<String>,
    /// The image size to request from --image-server, in pixels [default: 1024x1024].
    #[arg(long, value_name = "WIDTHxHEIGHT", requires = "generator")]
    #[arg(hide_short_help = true, help_heading = "Generators")]
    image_size: Option<String>,
    /// Remove the hosted generator with this name from the stack. May be repeated. The generator still finishes the jobs
    /// that you have paid for.
    #[arg(long = "remove-generator", value_name = "NAME")]
    #[arg(hide_short_help = true, help_heading = "Generators")]
    pub(super) removed: Vec<String>,
}

impl GeneratorArgs {
    pub(crate) const fn is_empty(&self) -> bool {
        self.generator.is_empty() && self.removed.is_empty()
    }

    /// The definitions with the options that were given. A null option removes the stack's value.
    pub(super) fn definitions(&self) -> anyhow::Result<Vec<Definition>> {
        let count = self.generator.len();
        for (flag, given) in [("--name", self.name.len()), ("--price", self.price.len())] {
            ensure!(
                [0, count].contains(&given),
                "{flag} is given {given} times: give it once for each of the {count} generators"
            );
        }
        let options = [
            ("price", json!(self.price)),
            ("calls_per_day", json!(self.calls_per_day)),
            ("concurrency", json!(self.concurrency)),
            ("timeout", json!(self.timeout)),
            ("up", json!(self.up)),
            ("turn", json!(self.turn)),
            ("image_server", json!(self.image_server.as_slice())),
            ("image_model", json!(self.image_model.as_slice())),
            ("image_size", json!(self.image_size.as_slice())),
        ];
        let mut definitions: Vec<Definition> =
            self.generator.iter().map(|spec| Definition::of(spec)).collect();
        for (definition, name) in definitions.iter_mut().zip(&self.name) {
            definition.name = Some(name.clone());
        }
        for (field, values) in &options {
            let values = values.as_array().map_or(&[][..], Vec::as_slice);
            ensure!(
                [0, 1, count].contains(&values.len()),
                "--{} is given {} times: give it once, or once for each of the {count} generators",
                field.replace('_', "-"),
                values.len()
            );
            for (definition, value) in definitions.iter_mut().zip(values.iter().cycle()) {
                definition.options.insert((*field).to_owned(), value.clone());
            }
        }
        Ok(definitions)
    }
}

/// `sn17 check-generators` checks the range.
fn parse_price(text: &str) -> Result<Value, &'static str> {
    if text.eq_ignore_ascii_case("none") {
        return Ok(Value::Null);
    }
    let usd = text.trim().trim_start_matches('$').parse::<f64>().ok().filter(|usd| usd.is_finite());
    usd.map(Value::from).ok_or("give US dollars, such as 0.25, or `none`")
}

#[cfg(test)]
pub(super) mod tests {
    use clap::Parser;

    use super::*;

    #[derive(Parser)]
    struct Command {
        #[command(flatten)]
        generators: GeneratorArgs,
    }

    pub(in crate::generators) fn definitions(line: &str) -> anyhow::Result<Vec<Definition>> {
        Command::try_parse_from(["deploy"].into_iter().chain(line.split_whitespace()))?
            .generators
            .definitions()
    }

    #[test]
    fn an_option_applies_to_all_generators_or_to_each() {
        let line =
            "--generator meshy --generator tripo --price $0.4 --price none --calls-per-day 5 --up -z --up y";
        let expected = json!([
            { "generator": "meshy", "price": 0.4, "calls_per_day": 5, "up": "-z" },
            { "generator": "tripo", "price": null, "calls_per_day": 5, "up": "y" },
        ]);
        assert_eq!(json!(definitions(line).unwrap()), expected);
    }

    #[test]
    fn options_that_do_not_match_the_generators_are_refused() {
        for (line, words) in [
            ("--generator a --generator b --name one", "--name is given 1 times"),
            ("--generator a --generator b --price 1", "--price is given 1 times"),
            ("--generator a --calls-per-day 1 --calls-per-day 2", "--calls-per-day is given 2 times"),
            ("--generator a --price NaN", "give US dollars"),
            ("--calls-per-day 5", "--generator"),
        ] {
            let error = definitions(line).unwrap_err().to_string();
            assert!(error.contains(words), "{line}: {error}");
        }
    }
}
