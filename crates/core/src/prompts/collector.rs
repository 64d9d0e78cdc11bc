//! The prompt collector, which merges the prompts that generators submit and serves them in large batches.

use std::collections::VecDeque;

use serde::{Deserialize, Serialize};

use super::clean::clean_sentence;
use super::rules::PromptRules;
use super::seen::Seen;
use crate::UnixMs;

/// Parameters of the collector and of the networks that fetch prompts from it. `Default` follows the original and adds
/// limits that it lacks.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct CollectorRules {
    /// Maximum number of prompts in a batch, and of fresh prompts that are kept.
    pub batch_prompts_max: usize,
    /// Minimum number of prompts in a received batch. A smaller one is ignored, and the previous batch stays in use.
    pub batch_prompts_min: usize,
    /// Maximum number of prompts in one submission; the rest is ignored. Not in the original.
    pub submission_prompts_max: usize,
    /// Maximum number of prompts in the archive, which keeps those that are no longer fresh. Not in the original.
    /// Together with the fresh ones they fit into a function with 256 MB of memory while a batch is made.
    pub archive_prompts_max: usize,
    /// Seconds from a received batch to the next request: "hourly" in the original's description, 30 minutes in one of
    /// its deployments.
    pub refresh_secs: u64,
    /// Seconds from a failed request to the next. Not in the original.
    pub retry_secs: u64,
    /// Minimum stake, in tokens, of a validator that is served prompts; as in the original collector.
    pub stake_min: f64,
}

impl Default for CollectorRules {
    fn default() -> Self {
        Self {
            batch_prompts_max: 100_000,
            batch_prompts_min: 1_000,
            submission_prompts_max: 10_000,
            archive_prompts_max: 200_000,
            refresh_secs: 3600,
            retry_secs: 60,
            stake_min: 1.0,
        }
    }
}

impl CollectorRules {
    /// Whether a received batch with this many prompts replaces the one in use.
    pub const fn takes(&self, prompts: usize) -> bool {
        prompts >= self.batch_prompts_min
    }
}

/// When a network last requested a batch from a collector.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Refresh {
    /// The last request.
    pub tried_at: Option<UnixMs>,
    /// The last request that returned a batch large enough to use (see [`CollectorRules::takes`]).
    pub received_at: Option<UnixMs>,
}

impl Refresh {
    /// Whether the next request is due.
    pub fn is_due(&self, now: UnixMs, rules: &CollectorRules) -> bool {
        let passed = |since: Option<UnixMs>, secs| since.is_none_or(|since| now >= since.plus_secs(secs));
        passed(self.received_at, rules.refresh_secs) && passed(self.tried_at, rules.retry_secs)
    }

    /// Records a request and the number of prompts it returned, 0 for a failure. Returns whether the prompts are to be
    /// used.
    pub const fn note(&mut self, now: UnixMs, prompts: usize, rules: &CollectorRules) -> bool {
        self.tried_at = Some(now);
        let is_taken = rules.takes(prompts);
        if is_taken {
            self.received_at = Some(now);
        }
        is_taken
    }
}

/// What happened to the prompts of a submission, in counts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Receipt {
    /// Added as fresh prompts.
    pub taken: usize,
    /// Refused by a filter.
    pub refused: usize,
    /// Known already.
    pub repeated: usize,
    /// Ignored because the submission was too large.
    pub ignored: usize,
}

/// The collector's prompts: fresh ones, grouped by submission, and an archive of older ones.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Collector {
    submissions: VecDeque<Vec<String>>,
    archive: VecDeque<String>,
    seen: Seen,
}

impl Collector {
    /// An empty collector.
    pub fn new(rules: &CollectorRules) -> Self {
        // Besides the archive there can briefly be as many fresh prompts as two full batches have.
        let keys_max = rules.archive_prompts_max.saturating_add(2 * rules.batch_prompts_max);
        Self { submissions: VecDeque::new(), archive: VecDeque::new(), seen: Seen::new(keys_max) }
    }

    /// Adds a generator's submission.
    ///
    /// Every prompt is filtered again, because anyone with an API key can run a generator. The oldest submissions are
    /// moved to the archive, each as a whole, as long as the remaining ones still fill a batch.
    pub fn submit(&mut self, prompts: &[String], rules: &CollectorRules, filters: &PromptRules) -> Receipt {
        let looked_at = prompts.len().min(rules.submission_prompts_max);
        let mut receipt = Receipt { ignored: prompts.len() - looked_at, ..Receipt::default() };
        let mut fresh = Vec::new();
        for line in &prompts[..looked_at] {
            match clean_sentence(line, filters) {
                Ok(prompt) if self.seen.insert(&prompt) => fresh.push(prompt),
                Ok(_) => receipt.repeated += 1,
                Err(_) => receipt.refused += 1,
            }
        }
        receipt.taken = fresh.len();
        if !fresh.is_empty() {
            self.submissions.push_back(fresh);
        }
        self.retire(rules);
        receipt
    }

    /// Makes a batch of all fresh prompts, or as many as fit, filled up from the archive. The selection and order
    /// depend on `random` only.
    pub fn batch(&self, random: u128, rules: &CollectorRules) -> Vec<&str> {
        let mut dice = Dice::new(random);
        let mut batch: Vec<&str> = self.submissions.iter().flatten().map(String::as_str).collect();
        let missing = rules.batch_prompts_max.saturating_sub(batch.len());
        if missing > 0 {
            let mut archive: Vec<&str> = self.archive.iter().map(String::as_str).collect();
            dice.choose(&mut archive, missing);
            batch.append(&mut archive);
        }
        dice.choose(&mut batch, rules.batch_prompts_max);
        batch
    }

    /// How many prompts are fresh.
    pub fn fresh_len(&self) -> usize {
        self.submissions.iter().map(Vec::len).sum()
    }

    /// How many prompts are in the archive.
    pub fn archive_len(&self) -> usize {
        self.archive.len()
    }

    fn retire(&mut self, rules: &CollectorRules) {
        let mut fresh = self.fresh_len();
        while let Some(oldest) = self.submissions.front()
            && fresh - oldest.len() > rules.batch_prompts_max
        {
            fresh -= oldest.len();
            self.archive.extend(self.submissions.pop_front().unwrap_or_default());
        }
        let surplus = self.archive.len().saturating_sub(rules.archive_prompts_max);
        self.archive.drain(..surplus);
    }
}

/// A deterministic random number generator: the BLAKE3 output stream of a seed.
struct Dice(blake3::OutputReader);

impl Dice {
    fn new(random: u128) -> Self {
        Self(blake3::Hasher::new().update(&random.to_le_bytes()).finalize_xof())
    }

    /// Keeps `count` randomly chosen items, in random order.
    fn choose<T>(&mut self, items: &mut Vec<T>, count: usize) {
        for place in 0..count.min(items.len()) {
            let other = place + self.below(items.len() - place);
            items.swap(place, other);
        }
        items.truncate(count);
    }

    /// A random number below `bound`. The probabilities differ by less than one in 2^40 for lists of millions.
    fn below(&mut self, bound: usize) -> usize {
        let mut bytes = [0; 8];
        self.0.fill(&mut bytes);
        usize::try_from(u64::from_le_bytes(bytes) % bound.max(1) as u64).unwrap_or_default()
    }
}
