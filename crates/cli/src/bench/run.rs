//! Asks generators for the objects that a folder does not have yet, and scores them.
//!
//! A prompt without an object is a *miss*. It counts against the generator only once that has made an object afterwards.
//! Until then the cause may be an outage, after which the prompt is asked for again.

use std::cell::RefCell;

use anyhow::Context as _;
use futures_util::future::try_join_all;
use sn17_app::{LoadedPrompt, Scored, Scorer};
use sn17_core::acceptance::Assessment;
use sn17_core::policy::Policy;
use sn17_core::settle::Finding;
use sn17_generator::{Generator, Made, OtherKindOnly};
use sn17_miner::precheck;
use sn17_outbound::address;
use sn17_program::terminal::printable;
use sn17_render::Frame;
use sn17_wire::synapse::ProtocolTask;

use super::folder::{Folder, Part};
use super::progress::Progress;
use super::prompt::Prompt;
use super::row::{Measured, Row, Size, Verdict, note_repeats};
use crate::picture_file::PictureFormat;

/// Width of the page's pictures: half of the judge's.
const SMALL_PX: u32 = 520;
/// After so many misses in a row, a generator has to show that it still works.
const MISSES_MAX: usize = 3;
/// A row needs a verdict, so it gets that of an on-demand network.
const UNCHECKED_REMARK: &str =
    "the prompt cannot be checked, so only the other metrics count; a competition would not score the object";

/// A generator does not work. All other errors of a run are not its fault.
#[derive(Debug, thiserror::Error)]
#[error("{0:#}; run the command again to resume")]
pub(super) struct Outage(pub(super) anyhow::Error);

/// How far a run goes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Until {
    /// Until it is known that the generator works, or that it is not needed.
    FirstObject,
    End,
}

pub(super) struct Run<'a> {
    pub(super) prompts: &'a [Prompt],
    pub(super) seed: u32,
    pub(super) policy: &'a Policy,
    pub(super) looks_for_tricks: bool,
    pub(super) is_synthetic: bool,
    pub(super) scorer: &'a dyn Scorer,
}

/// How the ids of all benches' tasks begin.
pub(super) const TASKS: &str = "bench/";

impl Run<'_> {
    /// The most paid calls for the prompts that a folder has no row for.
    pub(super) fn paid_calls(&self, generators: &[Generator], folder: &Folder) -> u32 {
        let calls = |number: usize| {
            generators.iter().map(|one| one.paid_calls(self.prompts[number - 1].kind())).max()
        };
        Progress::of(folder, self.prompts.len()).waiting.into_iter().filter_map(calls).sum()
    }

    /// Its id is the same when an interrupted run goes on, so a paid job is resumed.
    fn task(&self, number: usize, folder: &Folder) -> ProtocolTask {
        let task = self.prompts[number - 1].task(self.seed);
        ProtocolTask { id: format!("{TASKS}{folder}/{number}/{}/", task.id), ..task }
    }

    /// A row for each prompt. Each generator works on one prompt at a time, and waits while its object is scored, so that
    /// scoring does not slow it down. One that goes away leaves its prompts to the others.
    pub(super) async fn rows(
        &self,
        generators: &[Generator],
        folder: &Folder,
        until: Until,
    ) -> anyhow::Result<Vec<Row>> {
        let progress = RefCell::new(Progress::of(folder, self.prompts.len()));
        progress.borrow().announce(folder);
        let mut working: Vec<&Generator> = generators.iter().collect();
        while !progress.borrow().waiting.is_empty() {
            let work = async |generator| {
                let mut misses = Vec::new();
                let outage = self.work(generator, folder, until, &progress, &mut misses).await?;
                progress.borrow_mut().waiting.extend(misses.iter().map(|row| row.number));
                if let Some(outage) = outage.as_ref().filter(|_| generators.len() > 1) {
                    eprintln!("{}", printable(&format!("{outage:#}")));
                }
                anyhow::Ok(outage)
            };
            let outages = try_join_all(working.iter().copied().map(work)).await?;
            working = working
                .into_iter()
                .zip(&outages)
                .filter(|(_, outage)| outage.is_none())
                .map(|(one, _)| one)
                .collect();
            if let Some(outage) = outages.into_iter().flatten().next().filter(|_| working.is_empty()) {
                return Err(Outage(outage).into());
            }
            if until == Until::FirstObject {
                break;
            }
        }
        let mut rows = progress.into_inner().rows;
        rows.sort_by_key(|row| row.number);
        note_repeats(&mut rows);
        Ok(rows)
    }

    /// Asks one generator until no prompt waits. Returns why it does not work, if so, and then leaves its last misses in
    /// `misses`.
    async fn work(
        &self,
        generator: &Generator,
        folder: &Folder,
        until: Until,
        progress: &RefCell<Progress>,
        misses: &mut Vec<Row>,
    ) -> anyhow::Result<Option<anyhow::Error>> {
        let settle = |misses: &mut Vec<Row>| {
            misses.drain(..).try_for_each(|row| {
                folder.write_json(row.number, Part::Row, &row)?;
                progress.borrow_mut().rows.push(row);
                anyhow::Ok(())
            })
        };
        // Whether its last answer was an object.
        let mut works = false;
        loop {
            let (made, next) = (progress.borrow().made(), progress.borrow().waiting.front().copied());
            if next.is_none() && misses.is_empty() {
                return Ok(None);
            }
            let checked = match next {
                Some(number) => generator.check_for(&self.task(number, folder).id).await,
                None => generator.check().await,
            };
            if let Err(outage) = checked {
                return Ok(Some(outage));
            }
            if until == Until::FirstObject && made.is_some() {
                return Ok(None);
            }
            let is_suspect = |number| progress.borrow().suspects.contains(&number);
            if !works && (next.is_none_or(is_suspect) || misses.len() >= MISSES_MAX) {
                // A generator that knows few things passes on many, so empty answers alone end nothing before the first object.
                let failures = misses.iter().filter(|row| row.verdict == Verdict::Failed).count();
                match made {
                    Some(number) => {
                        if let Err(outage) = self.make_again(generator, number).await {
                            return Ok(Some(outage));
                        }
                        settle(misses)?;
                        works = true;
                    }
                    None if next.is_none() || failures >= MISSES_MAX => {
                        return Ok(Some(without_object(misses)));
                    }
                    None => {}
                }
            }
            let Some(number) = progress.borrow_mut().waiting.pop_front() else { continue };
            let row = self.row(generator, number, folder).await?;
            progress.borrow().tell(&row, misses.len(), self.is_synthetic);
            let has_object = row.has_object();
            misses.push(row);
            // A prompt with which an outage begins for the second time is its cause, and would stop every run.
            if has_object || works && is_suspect(number) {
                settle(misses)?;
            } else {
                folder.write_json(number, Part::Miss, &works)?;
            }
            generator.release(&self.task(number, folder).id, None).await;
            works = has_object;
        }
    }

    /// Fails unless the generator makes an object for a prompt that has had one.
    async fn make_again(&self, generator: &Generator, number: usize) -> anyhow::Result<()> {
        // The user has agreed to pay once for each prompt.
        if generator.is_built_in() || generator.is_paid() {
            return Ok(());
        }
        eprintln!("generating object {number} again, to see whether the generator still works");
        let made = generator.make(&self.prompts[number - 1].task(self.seed)).await;
        let made = made.and_then(|made| made.context("the response is empty"));
        made.map(drop).context("the generator has stopped working, even for a prompt that had an object")
    }

    /// Fails only if the fault is not the generator's.
    async fn row(&self, generator: &Generator, number: usize, folder: &Folder) -> anyhow::Result<Row> {
        let prompt = &self.prompts[number - 1];
        let mut row =
            Row { number, prompt: prompt.label.clone(), prompt_key: prompt.key.clone(), ..Row::default() };
        if let LoadedPrompt::Image(picture) = &prompt.content {
            row.is_picture = true;
            folder.write(number, Part::Prompt, picture)?;
            folder.write(number, Part::SmallPrompt, &small(picture, SMALL_PX / 2)?)?;
        }
        match generator.make(&self.task(number, folder)).await {
            Ok(Some(made)) => self.examine(made, prompt, row, folder).await,
            Ok(None) => {
                Ok(Row { verdict: Verdict::Passed, reason: Some("the response is empty".to_owned()), ..row })
            }
            Err(error) if error.is::<OtherKindOnly>() => {
                anyhow::bail!(
                    "{error}; try --prompts {}",
                    if row.is_picture { "network" } else { "pictures" }
                )
            }
            Err(error) => Ok(Row { reason: Some(address::shown_in(&format!("{error:#}"))), ..row }),
        }
    }

    async fn examine(
        &self,
        Made { spz, took, .. }: Made,
        prompt: &Prompt,
        mut row: Row,
        folder: &Folder,
    ) -> anyhow::Result<Row> {
        let (rules, metric_rules) = (&self.policy.submissions, self.policy.metrics);
        let spz = precheck::fitted(spz, rules).await;
        row.seconds = Some(took.as_secs_f64());
        row.size = sn17_splat::inspect(&spz).ok().map(|info| Size {
            splats: info.splats,
            file_bytes: spz.len() as u64,
            memory_bytes: info.decoded_bytes,
        });
        if let Err(error) = precheck::check_size(&spz, rules) {
            return Ok(Row { verdict: Verdict::Refused, reason: Some(error.to_string()), ..row });
        }
        folder.write(row.number, Part::Object, &spz)?;
        let mut job = precheck::job(&spz, prompt.content.clone(), metric_rules, true);
        job.looks_for_tricks = self.looks_for_tricks;
        let Scored { finding, remarks, previews, ranking, for_judge, .. } = self.scorer.score(job).await;
        row.reason = match finding {
            Finding::Measured { metrics, synthetic, models, likeness } => {
                let (likeness, previews) =
                    likeness.zip(previews).context("the scoring process returned no images")?;
                folder.write(row.number, Part::Views, &previews.grid)?;
                folder.write(row.number, Part::SmallViews, &small(&previews.grid, SMALL_PX)?)?;
                let assessment = Assessment::new(&metrics, &remarks, &metric_rules, rules.threshold);
                let ranking = for_judge.map(|measurement| measurement.ranking).or(ranking);
                if let Some(ranking) = ranking.filter(|ranking| ranking.damage.is_some()) {
                    let verdict =
                        sn17_core::state::Verdict { score: assessment.score, metrics, synthetic, models };
                    folder.write_json(row.number, Part::Ranking, &(verdict, ranking))?;
                }
                row.measured = Some(Measured { score: assessment.score, metrics, likeness });
                row.remarks.extend(precheck::too_flat(likeness.sides).filter(|_| self.looks_for_tricks));
                row.remarks.extend(remarks.is_unchecked.then(|| UNCHECKED_REMARK.to_owned()));
                assessment.reason()
            }
            Finding::Invalid { reason } => Some(reason),
            Finding::Failed { reason } => anyhow::bail!(
                "object {} could not be scored: {reason}. After a timeout, raise --render-secs; run the command again \
                 to resume",
                row.number
            ),
        };
        row.verdict = if row.reason.is_some() { Verdict::Refused } else { Verdict::Accepted };
        Ok(row)
    }
}

/// Why a run ends that has nothing but these misses.
fn without_object(misses: &[Row]) -> anyhow::Error {
    let reason = misses.last().and_then(|row| row.reason.as_deref()).unwrap_or_default();
    match misses.len() {
        1 => anyhow::anyhow!("the generator has made no object: {reason}"),
        count => anyhow::anyhow!("the generator has made no object for {count} prompts, the last: {reason}"),
    }
}

/// A picture as JPEG on white, at most so many pixels a side.
fn small(picture: &[u8], side: u32) -> anyhow::Result<Vec<u8>> {
    let picture = sn17_picture::Picture::new(picture)?.decode()?.thumbnail(side, side).into_rgba8();
    let on_white = |&[red, green, blue, alpha]: &[u8; 4]| {
        [red, green, blue]
            .map(|value| 255 - (u16::from(255 - value) * u16::from(alpha)).div_ceil(256).to_le_bytes()[0])
    };
    let pixels = picture.as_chunks().0.iter().flat_map(on_white).collect();
    PictureFormat::Jpeg.encode(&Frame { width: picture.width(), height: picture.height(), pixels })
}
