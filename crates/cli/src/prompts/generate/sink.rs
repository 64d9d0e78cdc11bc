//! Where generated prompts go: to a file or the terminal at once, and to a collector in batches.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Read as _, Seek as _, SeekFrom, Write as _};
use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::Context as _;
use secrecy::SecretString;
use sn17_core::prompts::Statistics;
use sn17_llm::ChatError;
use sn17_llm::generators::{Calls, Harvest};
use sn17_program::stop_signal;
use sn17_program::terminal::{print, printable};

use super::GenerateArgs;
use crate::prompts::collector::Collector;
use crate::prompts::figures;

/// Number of prompts after which they are handed in, the same as the original's generator's.
const SUBMITTED_AT_ONCE: usize = 1_000;
/// Fewer are handed in after this time, since a slow model takes hours for so many.
const SUBMITTED_EVERY: Duration = Duration::from_secs(300);
/// The least time between two lines of progress.
const PROGRESS_EVERY: Duration = Duration::from_secs(2);
/// How many refused lines are shown for each reason.
const EXAMPLES: usize = 3;

/// The destinations of the prompts, and statistics of those so far.
#[derive(Default)]
pub(super) struct Sink {
    file: Option<File>,
    collector: Option<(Collector, SecretString)>,
    to_submit: Vec<String>,
    /// When the first of them came.
    held_since: Option<Instant>,
    pub(super) written: usize,
    statistics: Statistics,
    calls: Calls,
    error: Option<ChatError>,
    /// Refused lines by their reason.
    refused: BTreeMap<String, usize>,
    progress_at: Option<Instant>,
}

impl Sink {
    pub(super) fn open(args: &GenerateArgs) -> anyhow::Result<Self> {
        let collector = args.submit.as_deref().map(Collector::new).zip(args.key.clone());
        Ok(Self { file: args.out.as_deref().map(open_to_append).transpose()?, collector, ..Self::default() })
    }

    /// Writes prompts out, and shows how it goes.
    pub(super) fn take(&mut self, harvest: Harvest) -> anyhow::Result<()> {
        let Harvest { prompts, statistics, calls, refused, error } = harvest;
        self.statistics.add(&statistics);
        add(&mut self.calls, &calls);
        self.error = error.or(self.error.take());
        self.written += prompts.len();
        self.show_progress(refused);
        let text = as_lines(&prompts);
        if self.collector.is_some() && !prompts.is_empty() {
            self.held_since.get_or_insert_with(Instant::now);
            self.to_submit.extend(prompts);
        }
        match self.file.as_mut().map(|file| file.write_all(text.as_bytes())) {
            Some(Err(error)) => {
                print(&text)?;
                Err(error).context("cannot write the prompts to --out, so the last ones were printed")
            }
            None if self.collector.is_none() => print(&text),
            Some(Ok(())) | None => Ok(()),
        }
    }

    fn show_progress(&mut self, refused: Vec<(String, String)>) {
        for (reason, line) in refused {
            let count = self.refused.entry(reason.clone()).or_default();
            *count += 1;
            if *count <= EXAMPLES {
                eprintln!("rejected ({reason}): {:.120}", printable(&line));
            }
        }
        if self.progress_at.is_none_or(|shown| shown.elapsed() >= PROGRESS_EVERY) {
            let kept = 100.0 * self.statistics.kept_share();
            eprintln!("{} prompts, {kept:.0} % of {} lines", self.written, self.statistics.lines);
            self.progress_at = Some(Instant::now());
        }
    }

    /// The end of a sentence that says that there is no prompt.
    pub(super) fn why_none(&self) -> String {
        match &self.error {
            _ if self.statistics.lines > 0 => {
                ": every line was rejected; try a larger model, or the other --method".to_owned()
            }
            Some(ChatError::Invalid(reason)) => format!(": {reason}"),
            Some(error) => format!("; check --endpoint, --model and --api-key: {error}"),
            None => ": no model has responded yet; give them more time".to_owned(),
        }
    }

    /// Hands the prompts in if there are enough, or if they have waited for long.
    pub(super) async fn submit_if_due(&mut self) -> anyhow::Result<()> {
        let is_late = self.held_since.is_some_and(|since| since.elapsed() >= SUBMITTED_EVERY);
        if is_late || self.to_submit.len() >= SUBMITTED_AT_ONCE { self.submit().await } else { Ok(()) }
    }

    async fn submit(&mut self) -> anyhow::Result<()> {
        let Some((collector, key)) = &self.collector else { return Ok(()) };
        let receipt = collector.submit(key, &self.to_submit).await?;
        eprintln!(
            "submitted {}: {} accepted, {} already known, {} rejected",
            self.to_submit.len(),
            receipt.taken,
            receipt.repeated,
            receipt.refused + receipt.ignored
        );
        self.to_submit.clear();
        self.held_since = None;
        Ok(())
    }

    /// Hands in the remaining prompts. If that fails and no file has them, they are printed.
    async fn submit_rest(&mut self) -> anyhow::Result<()> {
        if self.to_submit.is_empty() {
            return Ok(());
        }
        let submitted = tokio::select! {
            submitted = self.submit() => submitted,
            _ = stop_signal() => Err(anyhow::anyhow!("stopped")),
        };
        if submitted.is_err() && self.file.is_none() {
            self.collector = None;
            print(&as_lines(&self.to_submit))?;
            return submitted.context("the prompts that were not submitted were printed");
        }
        submitted
    }

    /// Hands in the remaining prompts, and prints the table of their quality: to standard output, or to standard error
    /// if the prompts went to standard output.
    pub(super) async fn finish(mut self, args: &GenerateArgs) -> anyhow::Result<()> {
        let submitted = self.submit_rest().await;
        if let Some(file) = &args.report {
            let report = serde_json::to_vec_pretty(&self.statistics)?;
            std::fs::write(file, report).with_context(|| format!("cannot write {}", file.display()))?;
        }
        let table = if args.json {
            serde_json::to_string(&self.statistics)? + "\n"
        } else {
            figures::table(&self.statistics, &self.calls)
        };
        if self.file.is_some() || self.collector.is_some() {
            print!("{table}");
        } else {
            eprint!("{table}");
        }
        submitted
    }
}

const fn add(sum: &mut Calls, calls: &Calls) {
    let Calls { asked, answered, invalid, unavailable, refused, throttled, other_initials } = *calls;
    sum.asked += asked;
    sum.answered += answered;
    sum.invalid += invalid;
    sum.unavailable += unavailable;
    sum.refused += refused;
    sum.throttled += throttled;
    sum.other_initials += other_initials;
}

fn as_lines(prompts: &[String]) -> String {
    prompts.iter().flat_map(|prompt| [prompt, "\n"]).collect()
}

/// Opens a file to append lines to. If its last line has no end, it gets one.
pub(super) fn open_to_append(file: &Path) -> anyhow::Result<File> {
    let open = || {
        let mut opened = File::options().append(true).create(true).open(file)?;
        if opened.metadata()?.is_file() && !has_line_end(file)? {
            opened.write_all(b"\n")?;
        }
        io::Result::Ok(opened)
    };
    open().with_context(|| format!("cannot write {}", file.display()))
}

/// Whether a file ends with a line end, or is empty.
fn has_line_end(file: &Path) -> io::Result<bool> {
    let mut opened = File::open(file)?;
    if opened.metadata()?.len() == 0 {
        return Ok(true);
    }
    let mut last = [0];
    opened.seek(SeekFrom::End(-1))?;
    opened.read_exact(&mut last)?;
    Ok(matches!(last, [b'\n' | b'\r']))
}
