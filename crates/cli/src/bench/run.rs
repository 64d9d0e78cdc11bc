//! Asks generators for the objects that a folder does not have yet, and scores them.

use std::cell::RefCell;
use std::collections::VecDeque;
use std::time::Instant;

use anyhow::Context as _;
use futures_util::future::try_join_all;
use sn17_app::{LoadedPrompt, Scored, Scorer};
use sn17_core::policy::Policy;
use sn17_core::scoring::score;
use sn17_core::settle::Finding;
use sn17_render::Frame;

use super::folder::{Folder, Part};
use super::prompts::Prompt;
use super::row::{Measured, Row, Size, Verdict, note_repeats};
use crate::generator::{Generator, Made, OtherKindOnly};
use crate::miner::precheck;
use crate::picture_file::PictureFormat;
use crate::terminal::printable;

/// Width of the page's pictures: half of the judge's.
const SMALL_PX: u32 = 520;

pub(super) struct Run<'a> {
    pub(super) prompts: &'a [Prompt],
    pub(super) seed: u32,
    pub(super) policy: &'a Policy,
    pub(super) scorer: &'a dyn Scorer,
}

impl Run<'_> {
    /// A row for each prompt. Each generator works on one prompt at a time, and waits while its object is scored, so that
    /// scoring does not slow it down. One that goes away leaves its prompts to the others.
    pub(super) async fn rows(&self, generators: &[Generator], folder: &Folder) -> anyhow::Result<Vec<Row>> {
        let numbers = 1..=self.prompts.len();
        let rows: Vec<Row> =
            numbers.clone().filter_map(|number| folder.read_json(number, Part::Row)).collect();
        let waiting: VecDeque<usize> =
            numbers.filter(|number| rows.iter().all(|row| row.number != *number)).collect();
        let progress = Progress { started: Instant::now(), kept: rows.len(), all: self.prompts.len(), rows };
        progress.begin(folder);
        let (waiting, progress) = (RefCell::new(waiting), RefCell::new(progress));
        let work = async |generator: &Generator| {
            while !waiting.borrow().is_empty() {
                if let Err(away) = generator.check().await {
                    if generators.len() > 1 {
                        eprintln!("{}", printable(&format!("{away:#}")));
                    }
                    return Ok(Some(away));
                }
                let Some(number) = waiting.borrow_mut().pop_front() else { break };
                let row = self.row(generator, number, folder).await?;
                folder.write_json(number, Part::Row, &row)?;
                progress.borrow_mut().note(row);
            }
            anyhow::Ok(None)
        };
        let away = try_join_all(generators.iter().map(work)).await?.into_iter().flatten().next();
        if let Some(away) = away.filter(|_| !waiting.borrow().is_empty()) {
            anyhow::bail!("{away:#}; the same command goes on from here");
        }
        let mut rows = progress.into_inner().rows;
        rows.sort_by_key(|row| row.number);
        note_repeats(&mut rows);
        Ok(rows)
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
        match generator.make(&prompt.task(self.seed)).await {
            Ok(Some(made)) => self.examine(made, prompt, row, folder).await,
            Ok(None) => {
                Ok(Row { verdict: Verdict::Passed, reason: Some("the answer is empty".to_owned()), ..row })
            }
            Err(error) if error.is::<OtherKindOnly>() => {
                anyhow::bail!(
                    "{error}; try --prompts {}",
                    if row.is_picture { "network" } else { "pictures" }
                )
            }
            Err(error) => Ok(Row { reason: Some(format!("{error:#}")), ..row }),
        }
    }

    async fn examine(
        &self,
        Made { spz, took }: Made,
        prompt: &Prompt,
        mut row: Row,
        folder: &Folder,
    ) -> anyhow::Result<Row> {
        let (rules, metric_rules) = (&self.policy.submissions, self.policy.metrics);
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
        let job = precheck::job(&spz, prompt.content.clone(), metric_rules, true);
        let Scored { finding, previews, .. } = self.scorer.score(job).await;
        row.reason = match finding {
            Finding::Measured { metrics, likeness, .. } => {
                let (likeness, previews) =
                    likeness.zip(previews).context("the scoring process has made no pictures")?;
                folder.write(row.number, Part::Views, &previews.grid)?;
                folder.write(row.number, Part::SmallViews, &small(&previews.grid, SMALL_PX)?)?;
                row.measured = Some(Measured { score: score(&metrics, &metric_rules), metrics, likeness });
                row.remarks.extend(precheck::too_flat(likeness.sides));
                precheck::too_low(&metrics, &metric_rules, rules.threshold)
            }
            Finding::Invalid { reason } => Some(reason),
            Finding::Failed { reason } => anyhow::bail!(
                "object {} could not be scored: {reason}. If it took too long, raise --render-secs; the same command goes on \
                 from here",
                row.number
            ),
        };
        row.verdict = if row.reason.is_some() { Verdict::Refused } else { Verdict::Accepted };
        Ok(row)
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

/// The rows so far; each is told on standard error.
struct Progress {
    started: Instant,
    /// Number of rows from before an interruption.
    kept: usize,
    all: usize,
    rows: Vec<Row>,
}

impl Progress {
    fn begin(&self, folder: &Folder) {
        let Self { kept, all, .. } = *self;
        match kept {
            0 => eprintln!("asking for {all} objects, into {folder}"),
            _ if kept == all => {
                eprintln!("{folder} has all {all} objects, so the generator is not asked again");
            }
            _ => eprintln!("going on in {folder}, which has {kept} of {all} objects"),
        }
    }

    fn note(&mut self, row: Row) {
        let done = self.rows.len() + 1;
        let secs_left =
            self.started.elapsed().as_secs() * (self.all - done) as u64 / (done - self.kept) as u64;
        let score = row.measured.map(|measured| format!("{:.3}", measured.score)).unwrap_or_default();
        let reason = row.reason.as_ref().map(|reason| format!(": {reason}")).unwrap_or_default();
        eprintln!(
            "{done:>4} of {}  {:>3}:{:02} left  {:<8} {score:>5}  {}",
            self.all,
            secs_left / 60,
            secs_left % 60,
            row.verdict.name(),
            printable(&format!("{}{reason}", row.prompt))
        );
        self.rows.push(row);
    }
}
