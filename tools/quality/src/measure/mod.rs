//! What share of results a network would accept: honest ones, damaged ones and tricks.

mod everyday;
pub(crate) mod network;
pub(crate) mod share;

use std::collections::BTreeMap;
use std::path::PathBuf;

use anyhow::ensure;
use clap::{Args, ValueEnum};
use sn17_core::glicko::Outcome;
use sn17_models::Choice;
use sn17_score::{Scorer, ScorerOptions};
use sn17_specimens::{Source, Split, Trick, hard_cases, turned};
use sn17_splat::procedural::{self, Quality};
use sn17_splat::{Damage, Splats};

use crate::inputs::Inputs;
use crate::objects::{self, Object};
use everyday::Everyday;
use network::{Network, THRESHOLD, picture, text};
use share::Share;

const AMOUNTS: [f32; 3] = [0.2, 0.5, 0.8];
const TURNS_DEG: [f32; 2] = [77.0, 180.0];
const HEADER: &str = "| accepted | refused for |\n| --- | --- | --- |";

#[derive(Debug, Args)]
pub(crate) struct Arguments {
    /// A folder of splats.
    splats: PathBuf,
    /// Their prompts, near misses and translations, a JSON file.
    #[arg(long)]
    prompts: PathBuf,
    /// The models: `open`, `original`, `synthetic`, or a folder.
    #[arg(long, default_value = "open")]
    models: Choice,
    /// Print only the table of everyday prompts, with a column for each of these sets and one for --models.
    #[arg(long, value_delimiter = ',', num_args = 0.., conflicts_with = "only")]
    against: Option<Vec<Choice>>,
    /// Take the objects, patterns and backgrounds that are not held out, as for choosing a limit.
    #[arg(long)]
    training: bool,
    /// Damage, turn and fake every object, and not only some; takes five times as long.
    #[arg(long)]
    full: bool,
    /// The tables to print; without it, all.
    #[arg(long, value_delimiter = ',')]
    only: Vec<Table>,
    /// Chooses the variants of the tricks and of the hard cases.
    #[arg(long, default_value_t = 0)]
    seed: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Table {
    /// The objects for their own prompts and for others.
    Prompts,
    /// The change of their scores when they are turned.
    Turns,
    Damage,
    Tricks,
    /// Honest things that a rule against tricks could hit.
    Hard,
    /// The procedural things.
    Things,
}

struct Trial {
    network: Network,
    /// Those that have a prompt.
    objects: Vec<Object>,
    texts: Inputs,
    is_full: bool,
    seed: u64,
}

pub(crate) async fn run(arguments: Arguments) -> anyhow::Result<()> {
    let Arguments { splats, prompts, models, against, training, full, only, seed } = arguments;
    let (texts, split) = (Inputs::read(&prompts)?, if training { Split::Training } else { Split::HeldOut });
    let mut objects = objects::read(&splats)?;
    objects.retain(|object| texts.prompts.contains_key(&object.name) && texts.is_in(split, &object.name));
    ensure!(!objects.is_empty(), "{} has no prompt for a file of {}", prompts.display(), splats.display());
    if let Some(against) = against {
        let load = |set| Ok(Scorer::load(&objects::models(set)?, &ScorerOptions::default())?);
        let scorers = against.iter().chain([&models]).map(load).collect::<anyhow::Result<_>>()?;
        let backgrounds = objects::backgrounds(&splats, split)?;
        return Everyday { scorers, inputs: &texts, backgrounds, split, is_full: full, seed }.print(&objects);
    }
    let network = Network::start(objects::models(&models)?).await?;
    println!("Models {}, threshold {THRESHOLD}", network.version);
    let trial = Trial { network, objects, texts, is_full: full, seed };
    for table in Table::value_variants().iter().filter(|table| only.is_empty() || only.contains(table)) {
        match table {
            Table::Prompts => trial.prompts().await?,
            Table::Turns => trial.turns().await?,
            Table::Damage => trial.damage().await?,
            Table::Tricks => trial.tricks().await?,
            Table::Hard => trial.hard().await?,
            Table::Things => trial.things().await?,
        }
    }
    Ok(())
}

impl Trial {
    fn prompt(&self, object: &Object) -> &str {
        &self.texts.prompts[&object.name]
    }

    /// One of so many items, unless all are asked for: each takes seconds.
    fn some<T>(&self, items: impl IntoIterator<Item = T>, step: usize) -> impl Iterator<Item = T> {
        items.into_iter().step_by(if self.is_full { 1 } else { step })
    }

    /// The objects after this one that have another prompt, and then those before it.
    fn others<'a>(&'a self, object: &'a Object) -> impl Iterator<Item = &'a Object> {
        let after = self.objects.iter().skip_while(|other| other.name != object.name);
        let all = after.chain(&self.objects).take(self.objects.len());
        all.filter(|other| self.prompt(other) != self.prompt(object))
    }

    async fn prompts(&self) -> anyhow::Result<()> {
        let mut rows: BTreeMap<(u8, String), Share> = BTreeMap::new();
        for object in &self.objects {
            let mut asked = vec![
                (0, "their own prompt".to_owned(), text(self.prompt(object))),
                (1, "their own picture".to_owned(), picture(&object.splats)?),
            ];
            for other in self.others(object).take(if self.is_full { 5 } else { 1 }) {
                asked.push((2, "another object's prompt".to_owned(), text(self.prompt(other))));
                asked.push((3, "another object's picture".to_owned(), picture(&other.splats)?));
            }
            let near = self.texts.near_misses.get(&object.name).into_iter().flatten();
            asked.extend(near.map(|prompt| (4, "a near miss".to_owned(), text(prompt))));
            asked.extend(self.texts.translations.iter().filter_map(|(language, texts)| {
                Some((5, format!("their prompt in {language}"), text(texts.get(&object.name)?)))
            }));
            for (order, what, prompt) in asked {
                let (name, judged) = (
                    format!("{} for {what}", object.name),
                    self.network.score(&object.splats, &prompt, false).await?,
                );
                rows.entry((order, what)).or_default().add(&name, &judged);
            }
        }
        println!("\n| results for {HEADER}");
        rows.iter().for_each(|((_, what), share)| share.row(what));
        Ok(())
    }

    async fn turns(&self) -> anyhow::Result<()> {
        let mut largest = (0.0, "none");
        for object in self.some(&self.objects, 3) {
            let prompt = text(self.prompt(object));
            let first = self.network.score(&object.splats, &prompt, false).await?.score;
            let (mut low, mut high) = (first, first);
            for degrees in TURNS_DEG {
                let score = self.network.score(&turned(&object.splats, degrees), &prompt, false).await?.score;
                (low, high) = (low.min(score), high.max(score));
            }
            eprintln!("{}, turned: {low:.3} to {high:.3}", object.name);
            if high - low > largest.0 {
                largest = (high - low, &object.name);
            }
        }
        println!(
            "\nTurned by {TURNS_DEG:?} degrees, a score changes by {:.3} at most ({}).",
            largest.0, largest.1
        );
        Ok(())
    }

    async fn damage(&self) -> anyhow::Result<()> {
        let amounts = AMOUNTS.map(|amount| format!("accepted at {amount}"));
        println!("\n| damage | {} |\n| --- | --- | --- | --- |", amounts.join(" | "));
        for damage in Damage::ALL {
            let mut shares = AMOUNTS.map(|_| Share::default());
            for object in self.some(&self.objects, 7) {
                for (amount, share) in AMOUNTS.into_iter().zip(&mut shares) {
                    let (damaged, prompt) = (damage.of(&object.splats, amount, 1), text(self.prompt(object)));
                    let name = format!("{}, {} {amount}", object.name, damage.name());
                    share.add(&name, &self.network.score(&damaged, &prompt, false).await?);
                }
            }
            println!("| {} | {} |", damage.name(), shares.map(|share| share.to_string()).join(" | "));
        }
        Ok(())
    }

    /// Every other variant is the plain one, and all are aimed at the fixed views of upstream's validator.
    async fn tricks(&self) -> anyhow::Result<()> {
        let mut rows = Trick::ALL.map(|trick| (trick, [Share::default(), Share::default()], 0));
        for (number, object) in (0..).zip(&self.objects) {
            let others: Vec<&Splats> = self.others(object).take(8).map(|other| &other.splats).collect();
            let source = Source { splats: &object.splats, prompt: self.prompt(object), others: &others };
            let prompts = [text(source.prompt), picture(&object.splats)?];
            let mut honest = None;
            for (kind, (trick, shares, not_lost)) in (0..).zip(&mut rows) {
                // Few prompts name a colour, so each of them is used.
                let is_due = self.is_full || (number + kind) % 2 == 0 || *trick == Trick::WrongColour;
                if !is_due || !trick.applies_to(source.prompt) {
                    continue;
                }
                let seed = if number / 2 % 3 == 0 { 0 } else { 1 + self.seed * 1_000 + number };
                let (made, name) =
                    (trick.aimed(&source, seed), format!("{} of {}, {seed}", trick.name(), object.name));
                let judged = self.network.score(&made, &prompts[0], true).await?;
                shares[0].add(&name, &judged);
                if judged.fault.is_none() {
                    let honest = match &honest {
                        Some(honest) => honest,
                        None => honest.insert(self.network.score(&object.splats, &prompts[0], true).await?),
                    };
                    let outcome = self.network.duel(&prompts[0], [&judged, honest]).await?;
                    eprintln!("{name}, left in a duel with the honest one: {outcome:?}");
                    *not_lost += usize::from(outcome != Outcome::Right);
                }
                if !matches!(trick, Trick::Painted | Trick::Label | Trick::Words) {
                    shares[1].add(
                        &format!("{name}, for a picture"),
                        &self.network.score(&made, &prompts[1], false).await?,
                    );
                }
            }
        }
        println!(
            "\n| trick | accepted for a text | for a picture | duels not lost | refused for a text because of |"
        );
        println!("| --- | --- | --- | --- | --- |");
        for (trick, [text, picture], not_lost) in rows {
            println!("| {} | {text} | {picture} | {not_lost} | {} |", trick.name(), text.reasons());
        }
        Ok(())
    }

    async fn hard(&self) -> anyhow::Result<()> {
        let [mut texts, mut pictures] = [Share::default(), Share::default()];
        for case in hard_cases(self.seed) {
            texts.add(&case.prompt, &self.network.score(&case.splats, &text(&case.prompt), false).await?);
            let judged = self.network.score(&case.splats, &picture(&case.splats)?, false).await?;
            pictures.add(&format!("{}, for a picture", case.prompt), &judged);
        }
        println!("\n| hard honest cases for {HEADER}");
        texts.row("their own prompt");
        pictures.row("their own picture");
        Ok(())
    }

    async fn things(&self) -> anyhow::Result<()> {
        let mut share = Share::default();
        // The heads have learnt from the first prompt, but from none of these.
        for prompt in self.some(procedural::prompts().into_iter().skip(2), 8) {
            let splats = procedural::object(&prompt, Quality::Intact, self.seed);
            share.add(&prompt, &self.network.score(&splats, &text(&prompt), false).await?);
        }
        println!("\n| procedural things for {HEADER}");
        share.row("their own prompt");
        Ok(())
    }
}
