//! `sn17 judge try --votes`: measures a judge against what a team has preferred.

mod agreement;
mod pairs;

use std::path::{Path, PathBuf};
use std::time::Instant;

use anyhow::Context as _;
use clap::Args;
use sn17_app::{Judge, JudgeError, JudgeKind, LoadedPrompt, Question};
use sn17_client::choices::dataset::{Dataset, Origin};
use sn17_client::login::AccessArgs;
use sn17_core::glicko::Outcome;
use sn17_program::stop_signal;
use sn17_program::terminal::{print, print_json, printable};

use super::question::{compare, draw};
use agreement::{Agreement, Judged, Verdict};
use pairs::Pair;

/// A vision model sees a pair in both orders, or each of its results alone.
const CALLS_PER_PAIR: usize = 2;
/// After so many pairs in a row without a verdict, no more calls are spent.
const FAILURES_MAX: usize = 3;

#[derive(Args, Debug)]
pub(super) struct ChoicesArgs {
    /// Test the judge against your team's latest votes. DIR is a folder written by `sn17 votes export --objects`.
    /// Without DIR, the votes come from the network that you are logged in to.
    #[arg(long = "votes", value_name = "DIR")]
    choices: Option<Option<PathBuf>>,
    #[command(flatten)]
    access: AccessArgs,
}

pub(super) struct Trial<'a> {
    origin: Origin,
    dataset: Dataset,
    pairs_max: usize,
    /// The folder for pictures of the pairs that the judge does not get right.
    out: &'a Path,
}

impl ChoicesArgs {
    /// None without `--votes`.
    pub(super) async fn trial<'a>(&self, pairs_max: u16, out: &'a Path) -> anyhow::Result<Option<Trial<'a>>> {
        let origin = match &self.choices {
            None => return Ok(None),
            Some(None) => Origin::Network(self.access.api()?),
            Some(Some(folder)) => Origin::Folder(folder.clone()),
        };
        let dataset = origin.dataset().await?;
        anyhow::ensure!(
            dataset.tasks.iter().flat_map(pairs::of).next().is_some(),
            "no result is preferred to another yet: choose with `sn17 votes blind` first"
        );
        Ok(Some(Trial { origin, dataset, pairs_max: pairs_max.into(), out }))
    }
}

impl Trial<'_> {
    /// Prints the figures so far however it ends, since they may have been paid for.
    pub(super) async fn run(&self, judge: &dyn Judge, name: &str, as_json: bool) -> anyhow::Result<()> {
        let mut agreement = Agreement::default();
        let ended = tokio::select! {
            asked = self.ask_all(judge, &mut agreement) => asked,
            told = stop_signal() => told,
        };
        agreement.tokens = judge.tokens();
        agreement.cost = judge.cost();
        if as_json {
            print_json(&agreement.json(name))?;
        } else {
            print(&agreement.table(name))?;
        }
        ended
    }

    async fn ask_all(&self, judge: &dyn Judge, agreement: &mut Agreement) -> anyhow::Result<()> {
        let all = || self.dataset.tasks.iter().flat_map(pairs::of);
        let available = all().count();
        let count = available.min(self.pairs_max);
        let calls = if judge.kind() == JudgeKind::BuiltIn { 0 } else { CALLS_PER_PAIR * count };
        eprintln!(
            "asking about {count} of {available} pairs (--pairs), which makes {calls} calls to a vision model"
        );
        eprintln!("in their images, the preferred result is on the left");
        let mut failures_in_a_row = 0;
        for (number, pair) in (1..=count).zip(all()) {
            let tell = |word: &str| {
                eprintln!("{number:>4} of {count}  {word:<11}  {}", printable(&pair.to_string()));
            };
            let Some(question) = self.question(&pair).await? else {
                tell("no images");
                continue;
            };
            let begun = Instant::now();
            let answer =
                compare(judge, &question).await.map(|answer| (answer.worst.outcome(), answer.issues));
            agreement.seconds += begun.elapsed().as_secs_f64();
            let judged = self.judged(&pair, number, answer);
            tell(judged.verdict.word());
            if let Some(file) = &judged.picture {
                draw(&question, file).with_context(|| format!("cannot write {} (--out)", file.display()))?;
            }
            failures_in_a_row = if judged.verdict == Verdict::Unanswered { failures_in_a_row + 1 } else { 0 };
            agreement.pairs.push(judged);
            anyhow::ensure!(
                failures_in_a_row < FAILURES_MAX,
                "stopped after {FAILURES_MAX} pairs without a verdict"
            );
        }
        anyhow::ensure!(
            !agreement.pairs.is_empty(),
            "the images of all these pairs are missing: export them again"
        );
        anyhow::ensure!(failures_in_a_row < agreement.pairs.len(), "the judge has given no verdict");
        Ok(())
    }

    /// The preferred result is its first. None if a picture is gone.
    async fn question(&self, pair: &Pair<'_>) -> anyhow::Result<Option<Question>> {
        let prompt = match &pair.task.image {
            Some(image) => self.origin.picture(image).await?.map(|bytes| LoadedPrompt::Image(bytes.into())),
            None => pair.task.prompt.clone().map(LoadedPrompt::Text),
        };
        let Some(first) = self.origin.picture(&pair.preferred.views).await? else { return Ok(None) };
        let Some(second) = self.origin.picture(&pair.other.views).await? else { return Ok(None) };
        Ok(prompt.map(|prompt| Question { prompt, first: first.into(), second: second.into(), seed: 17 }))
    }

    fn judged(
        &self,
        pair: &Pair<'_>,
        number: usize,
        answer: Result<(Outcome, String), JudgeError>,
    ) -> Judged {
        let verdict = match answer {
            Ok((Outcome::Left, _)) => Verdict::Right,
            Ok((Outcome::Draw, _)) => Verdict::Drawn,
            Ok((Outcome::Right, _)) => Verdict::Wrong,
            Err(_) => Verdict::Unanswered,
        };
        let reason = match answer {
            Ok((_, reason)) => reason,
            Err(error) => format!("{error}. {}", sn17_app::advice(error.trouble())),
        };
        let is_missed = matches!(verdict, Verdict::Drawn | Verdict::Wrong);
        Judged {
            task: pair.task.id.clone(),
            prompt: pair.subject().to_owned(),
            preferred: pair.preferred.generator.clone(),
            other: pair.other.generator.clone(),
            verdict,
            reason,
            picture: is_missed.then(|| self.out.join(format!("choice-{number:03}.png"))),
        }
    }
}
