//! Lists a miner's verdicts as everybody may see them.

use super::PAGE_VERDICTS;
use crate::diagnosis::Loss;
use crate::glicko::Outcome;
use crate::ledger::{LoadSpec, View};
use crate::policy::Policy;
use crate::state::{DuelNonce, DuelState, Key, PastVerdict, SubmissionState, TaskKind};
use crate::{Hotkey, UnixMs};

/// A verdict as everybody may see it.
#[derive(Clone, Debug, PartialEq)]
pub struct Shown {
    /// Its number among the miner's verdicts.
    pub number: u64,
    /// It has a thumbnail only if that is still kept.
    pub verdict: PastVerdict,
    /// Whether its duel has not ended, or it could be the result of such a duel. It has neither prompt nor thumbnail then.
    pub is_withheld: bool,
    /// How its duel has ended, once [`Listing::with_duels`] has found the duel judged.
    pub duel: Option<(DuelNonce, DuelResult)>,
}

/// A judged duel from the view of one side.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DuelResult {
    Won,
    Drawn,
    Lost(Loss),
}

/// Consecutive verdicts of a miner.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Listing {
    /// The latest first.
    pub verdicts: Vec<Shown>,
    /// The `before` that lists older ones; none if there are none.
    pub next: Option<u64>,
}

impl Listing {
    /// Adds the results of this miner's judged duels. They are read from the duels, so that a ruling need not rewrite two pages.
    ///
    /// # Errors
    /// The duels that must be loaded first.
    pub fn with_duels(mut self, view: &View, hotkey: Hotkey) -> Result<Self, LoadSpec> {
        require(view, self.verdicts.iter().filter_map(Shown::ended_duel).map(Key::Duel).collect())?;
        for shown in &mut self.verdicts {
            let Some(nonce) = shown.ended_duel() else { continue };
            let Some((_, duel)) = view.duel(nonce) else { continue };
            let DuelState::Judged { outcome, .. } = duel.state else { continue };
            let result = match duel.loss().filter(|(loser, _)| *loser == hotkey) {
                Some((_, loss)) => DuelResult::Lost(loss),
                None if outcome == Outcome::Draw => DuelResult::Drawn,
                None => DuelResult::Won,
            };
            shown.duel = Some((nonce, result));
        }
        Ok(self)
    }
}

impl Shown {
    const fn ended_duel(&self) -> Option<DuelNonce> {
        match self.verdict.kind {
            TaskKind::Duel(nonce) if !self.is_withheld => Some(nonce),
            TaskKind::Duel(_) | TaskKind::Organic | TaskKind::Synthetic => None,
        }
    }
}

/// What a public history conceals.
#[derive(Clone, Copy, Debug, Default)]
pub struct ListingRule {
    /// Younger accepted results of open duels and of synthetic tasks look alike (DU-3).
    pub concealed_secs: u64,
}

impl ListingRule {
    /// The rule for a network with this many registered miners.
    ///
    /// A miner that watches its rivals' histories could tell from their open duels how likely its own task is to be a duel. In a
    /// small network most tasks are duels anyway, so its miners see their prompts and thumbnails at once.
    pub const fn of(miners: usize, policy: &Policy) -> Self {
        let conceals = policy.judge.enabled && miners >= policy.duels.few_miners.below;
        Self { concealed_secs: if conceals { policy.incentives.concealed_secs } else { 0 } }
    }

    /// At most `limit` verdicts whose numbers are below `before`.
    ///
    /// # Errors
    /// What must be loaded first: the latest page, then others, then duels.
    pub fn list(
        self,
        view: &View,
        hotkey: Hotkey,
        before: u64,
        limit: u64,
        now: UnixMs,
        policy: &Policy,
    ) -> Result<Listing, LoadSpec> {
        let rules = &policy.history;
        require(view, vec![Key::Verdicts(hotkey, None)])?;
        let Some(latest) = view.verdicts(hotkey, None) else { return Ok(Listing::default()) };
        let end = before.min(latest.end());
        let start = end.saturating_sub(limit);
        // One more tells whether there are older ones.
        let numbers = start.saturating_sub(1).max(latest.end().saturating_sub(rules.verdicts_max))..end;
        let page_of = |number: u64| (number < latest.first).then_some(number - number % PAGE_VERDICTS);
        let mut pages: Vec<Key> =
            numbers.clone().map(|number| Key::Verdicts(hotkey, page_of(number))).collect();
        pages.dedup();
        require(view, pages)?;

        let (mut listing, mut duels) = (Listing::default(), Vec::new());
        for number in numbers.rev() {
            let page = view.verdicts(hotkey, page_of(number));
            let found = page.and_then(|page| page.verdicts.get((number % PAGE_VERDICTS) as usize));
            let Some(found) = found.filter(|found| now < found.at.plus_secs(rules.lifetime_secs)) else {
                break;
            };
            if number < start {
                listing.next = Some(start);
                break;
            }
            let mut verdict = found.clone();
            let is_withheld = match verdict.kind {
                // Older duels have ended, and need not be read.
                TaskKind::Duel(nonce) if now < verdict.at.plus_secs(policy.duel_secs_max()) => {
                    duels.push(Key::Duel(nonce));
                    let state = view.duel(nonce).map(|(_, duel)| &duel.state);
                    matches!(state, Some(DuelState::Open | DuelState::Awaiting { .. }))
                }
                TaskKind::Duel(_) | TaskKind::Organic | TaskKind::Synthetic => false,
            };
            let oldest_kept = latest.thumbnails[verdict.series()].saturating_sub(rules.thumbnails_max);
            let is_concealed =
                (is_withheld || verdict.kind == TaskKind::Synthetic) && self.conceals(&verdict, now);
            if is_concealed {
                verdict.kind = TaskKind::Synthetic;
            }
            let is_withheld = is_withheld || is_concealed;
            verdict.thumbnail.take_if(|count| is_withheld || *count < oldest_kept);
            verdict.prompt.take_if(|_| is_withheld);
            listing.verdicts.push(Shown { number, verdict, is_withheld, duel: None });
        }
        require(view, duels)?;
        Ok(listing)
    }

    /// Rejections are rare, and their miners need the prompt and the thumbnail at once.
    fn conceals(self, verdict: &PastVerdict, now: UnixMs) -> bool {
        let is_young = self.concealed_secs > 0 && now < verdict.at.plus_secs(self.concealed_secs);
        is_young && matches!(verdict.state, SubmissionState::Accepted(_))
    }
}

fn require(view: &View, mut keys: Vec<Key>) -> Result<(), LoadSpec> {
    keys.retain(|key| !view.has_loaded(key));
    if keys.is_empty() { Ok(()) } else { Err(LoadSpec { keys, open_tasks: Vec::new() }) }
}
