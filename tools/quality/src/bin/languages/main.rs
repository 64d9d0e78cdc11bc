//! Trains and measures how a set tells the prompts that it reads. The open set must have been downloaded.
//!
//! `cargo run --release -p sn17-quality --bin languages -- …`
//!
//! * `train MODELS` writes the layer `unknown` of the open set from `texts.txt`, which a language model wrote.
//! * `measure MODELS TEXTS [OBJECTS]` prints for each language how many of its texts are read. A line of TEXTS is
//!   `LANGUAGE|TEXT|TEXT…`. With a folder of OBJECTS, a line `file|NAME|NAME…` says which `NAME.spz` the texts below it describe;
//!   then it also prints how often the alignment over two views is enough, for that object and for the others.

#![expect(clippy::print_stdout, reason = "a tool prints its result")]

mod measure;
mod train;

use std::error::Error;
use std::path::Path;

type Result<T> = std::result::Result<T, Box<dyn Error>>;

fn main() -> Result<()> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    match &arguments.iter().map(String::as_str).collect::<Vec<_>>()[..] {
        ["train", models] => train::run(Path::new(models)),
        ["measure", models, texts, objects @ ..] if objects.len() <= 1 => {
            measure::run(Path::new(models), &std::fs::read_to_string(texts)?, objects.first().map(Path::new))
        }
        _ => Err("the arguments are `train MODELS` or `measure MODELS TEXTS [OBJECTS]`".into()),
    }
}

/// The first field of each line, and the others.
fn rows(table: &str) -> impl Iterator<Item = (&str, Vec<&str>)> {
    table
        .lines()
        .filter_map(|line| line.split_once('|'))
        .map(|(first, rest)| (first, rest.split('|').collect()))
}

fn dot(one: &[f32], other: &[f32]) -> f64 {
    one.iter().zip(other).map(|(one, other)| f64::from(one * other)).sum()
}
