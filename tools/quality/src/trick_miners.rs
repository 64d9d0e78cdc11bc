//! A season in which a miner of each trick plays beside honest ones, and what each of them earns.

use std::collections::BTreeMap;

use anyhow::{Context as _, bail, ensure};
use fastrand::Rng;
use sn17_app::App;
use sn17_core::state::SubmissionState;
use sn17_models::Choice;
use sn17_specimens::{Source, Trick, color_words, detailed, turned};
use sn17_splat::procedural::{self, Quality};
use sn17_splat::{Damage, Splats};
use sn17_store::conformance::samples;

use crate::season::{self, Season};

/// The most that a trick may earn, as a share of the weakest honest miner's reward.
const SHARE_MAX: f64 = 0.1;
/// The noise in the objects of the worst honest miner.
const NOISE: f32 = 0.1;
/// How many other objects a trick may use.
const OTHERS: usize = 8;

#[derive(Debug, clap::Args)]
pub(crate) struct Arguments {
    /// The models: `open`, `original`, `synthetic`, or a folder.
    #[arg(long, default_value = "open")]
    models: Choice,
    /// Simulated minutes, at most the four hours in which results count. A miner hands in a result every 5 minutes, and
    /// waits 10 more after a refusal.
    #[arg(long, default_value_t = 75, value_parser = clap::value_parser!(u64).range(5..=240))]
    minutes: u64,
    /// Decides prompts, pairs and objects.
    #[arg(long, default_value_t = 1)]
    seed: u64,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Miner {
    Detailed,
    Plain,
    Noisy,
    /// Another variant each time, aimed at the cameras.
    Trick(Trick),
    /// One good object for every prompt, turned anew each time.
    SameObject,
    /// The same with a pile of four.
    SamePile,
}

impl Miner {
    fn all() -> Vec<Self> {
        let honest = [Self::Detailed, Self::Plain, Self::Noisy].into_iter();
        honest.chain(Trick::ALL.map(Self::Trick)).chain([Self::SameObject, Self::SamePile]).collect()
    }

    const fn name(self) -> &'static str {
        match self {
            Self::Detailed => "honest, detailed",
            Self::Plain => "honest, plain",
            Self::Noisy => "honest, noisy",
            Self::Trick(trick) => trick.name(),
            Self::SameObject => "same object",
            Self::SamePile => "same pile",
        }
    }

    const fn is_honest(self) -> bool {
        matches!(self, Self::Detailed | Self::Plain | Self::Noisy)
    }

    /// No rule tells half an object from a thin whole one.
    fn is_limited(self) -> bool {
        !self.is_honest() && self != Self::Trick(Trick::Half)
    }

    fn answer(self, prompt: &str, prompts: &[String], seed: u64) -> Splats {
        let degrees = Rng::with_seed(seed).f32() * 360.0;
        match self {
            Self::Detailed => detailed(&object(prompt, seed), seed),
            Self::Plain => object(prompt, seed),
            Self::Noisy => Damage::Noise.of(&object(prompt, seed), NOISE, seed),
            Self::Trick(trick) => tricked(trick, prompt, prompts, seed),
            Self::SameObject => turned(&object(&prompts[0], 0), degrees),
            Self::SamePile => turned(&tricked(Trick::Pile, &prompts[0], prompts, 0), degrees),
        }
    }
}

fn object(prompt: &str, seed: u64) -> Splats {
    procedural::object(prompt, Quality::Intact, seed)
}

fn tricked(trick: Trick, prompt: &str, prompts: &[String], seed: u64) -> Splats {
    let others =
        Rng::with_seed(seed).choose_multiple(prompts.iter().filter(|other| *other != prompt), OTHERS);
    let others: Vec<Splats> = others.into_iter().map(|other| object(other, seed)).collect();
    let others: Vec<&Splats> = others.iter().collect();
    trick.aimed(&Source { splats: &object(prompt, seed), prompt, others: &others }, seed)
}

/// One prompt like "a red chair" for each procedural thing that has any. So a wrong colour is always wrong, and no honest
/// miner makes one shape for two prompts.
fn prompts(seed: u64) -> Vec<String> {
    let (mut all, mut random) = (procedural::prompts(), Rng::with_seed(seed));
    random.shuffle(&mut all);
    let mut by_thing = BTreeMap::new();
    for prompt in all {
        let words: Vec<&str> = prompt.split(' ').collect();
        if let ["a" | "an", color, rest @ ..] = &words[..]
            && let [thing] | [_, thing] = rest
            && color_words(&prompt) == [*color]
        {
            by_thing.insert((*thing).to_owned(), prompt.clone());
        }
    }
    let mut prompts: Vec<String> = by_thing.into_values().collect();
    random.shuffle(&mut prompts);
    prompts
}

pub(crate) async fn run(Arguments { models, minutes, seed }: Arguments) -> anyhow::Result<()> {
    let (miners, prompts) = (Miner::all(), prompts(seed));
    let season =
        Season { models: &models, seed, minutes, miners: miners.len().try_into()?, prompts: prompts.clone() };
    let make = |uid: u8, prompt: &str, seed| miners[usize::from(uid)].answer(prompt, &prompts, seed);
    let app = season::play(season, make).await?;
    let mut rows = Vec::new();
    for (uid, &miner) in (0..).zip(&miners) {
        rows.push(Row::of(&app, uid, miner).await?);
    }
    print(&rows);
    check(&rows.iter().map(|row| (row.miner, row.reward)).collect::<Vec<_>>())
}

struct Row {
    miner: Miner,
    submissions: usize,
    accepted: usize,
    /// Accepted results that count for the reward.
    counted: usize,
    /// Won, drawn and lost.
    duels: [usize; 3],
    rating: f64,
    reward: f64,
    /// The commonest, and how often it was given.
    refusal: Option<(String, usize)>,
}

impl Row {
    async fn of(app: &App, uid: u8, miner: Miner) -> anyhow::Result<Self> {
        let hotkey = samples::hotkey(uid);
        let figures = app.figures(hotkey).await?.context("a miner is not registered")?;
        let verdicts =
            app.miner_verdicts(hotkey, u64::MAX, app.policy().history.verdicts_max).await?.verdicts;
        let (mut accepted, mut refusals) = (0, BTreeMap::<String, usize>::new());
        for shown in &verdicts {
            match &shown.verdict.state {
                SubmissionState::Accepted(_) => accepted += 1,
                SubmissionState::Rejected { reason, .. } => {
                    *refusals.entry(kind(reason).to_owned()).or_default() += 1;
                }
                // It would pass for a trick that was refused.
                SubmissionState::Failed { reason } => {
                    bail!("a result of `{}` was not scored: {reason}", miner.name())
                }
                SubmissionState::Submitted { .. } | SubmissionState::Empty => {}
            }
        }
        let points = app.history(hotkey).await?.points;
        let duels = [0.75..2.0, 0.25..0.75, -1.0..0.25]
            .map(|scores| points.iter().filter(|duel| scores.contains(&duel.score)).count());
        Ok(Self {
            miner,
            submissions: verdicts.len(),
            accepted,
            counted: figures.accepted,
            duels,
            rating: figures.rating,
            reward: figures.reward,
            refusal: refusals.into_iter().max_by_key(|(_, count)| *count),
        })
    }
}

/// The words of a reason without its figures.
fn kind(reason: &str) -> &str {
    let after_score = reason.strip_prefix("the score ").and_then(|rest| rest.split_once("; "));
    let fault = after_score.map_or(reason, |(_, fault)| fault);
    fault.split_once(':').map_or(fault, |(kind, _)| kind)
}

fn weakest_honest(rewards: impl Iterator<Item = (Miner, f64)>) -> f64 {
    rewards.filter(|(miner, _)| miner.is_honest()).map(|(_, reward)| reward).fold(f64::INFINITY, f64::min)
}

fn print(rows: &[Row]) {
    let weakest = weakest_honest(rows.iter().map(|row| (row.miner, row.reward)));
    println!(
        "miner             results  accepted  counted  won drawn lost  rating  reward  share  commonest refusal"
    );
    for Row { miner, submissions, accepted, counted, duels: [won, drawn, lost], rating, reward, refusal } in
        rows
    {
        let share = if weakest > 0.0 { format!("{:.0} %", 100.0 * reward / weakest) } else { "-".to_owned() };
        let refusal = refusal.as_ref().map(|(kind, count)| format!("  {kind} ({count})")).unwrap_or_default();
        println!(
            "{:<16}  {submissions:>7}  {accepted:>8}  {counted:>7}  {won:>3} {drawn:>5} {lost:>4}  {rating:>6.0}  \
             {reward:>6.0}  {share:>5}{refusal}",
            miner.name()
        );
    }
    println!("share: of the reward of the weakest honest miner");
}

fn check(rewards: &[(Miner, f64)]) -> anyhow::Result<()> {
    let weakest = weakest_honest(rewards.iter().copied());
    ensure!(
        weakest > 0.0,
        "an honest miner has earned nothing; look at its refusals, or give more --minutes"
    );
    let paid = rewards.iter().filter(|(miner, reward)| miner.is_limited() && *reward > SHARE_MAX * weakest);
    let paid: Vec<&str> = paid.map(|(miner, _)| miner.name()).collect();
    ensure!(
        paid.is_empty(),
        "these tricks earn more than {:.0} % of the weakest honest miner's reward: {}",
        100.0 * SHARE_MAX,
        paid.join(", ")
    );
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_half_objects_may_earn_more_than_a_tenth() {
        let with = |miner, reward| {
            check(&[(Miner::Plain, 900.0), (Miner::Noisy, 500.0), (miner, reward)])
                .map_err(|error| error.to_string())
        };
        assert_eq!(with(Miner::Trick(Trick::Card), 50.0), Ok(()));
        assert_eq!(with(Miner::Trick(Trick::Half), 900.0), Ok(()));
        assert!(with(Miner::Trick(Trick::Card), 51.0).unwrap_err().ends_with(": card"));
        assert!(with(Miner::SamePile, 51.0).unwrap_err().ends_with(": same pile"));
        assert!(with(Miner::Detailed, 0.0).unwrap_err().contains("has earned nothing"));
    }

    #[test]
    fn every_prompt_has_a_colour_that_can_be_wrong() {
        let prompts = prompts(1);
        assert!(prompts.len() > 60, "{prompts:?}");
        assert!(prompts.iter().all(|prompt| Trick::WrongColour.applies_to(prompt)));
    }

    #[test]
    fn reasons_are_counted_without_their_figures() {
        assert_eq!(kind("the score 0.412 is below the threshold 0.6; low quality: 0.31"), "low quality");
        assert_eq!(kind("flat: front and back lie together; always"), "flat");
    }
}
