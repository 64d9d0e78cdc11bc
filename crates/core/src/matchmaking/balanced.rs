//! Balanced pairing: every active miner has the same chance of a duel, whatever its rating, uid or past duels.
//!
//! The matchmaker takes a random sample of the miners. An *open* pair ignores ratings, and so corrects a lucky rating quickly. If
//! the policy has fewer open pairs, the other duels stay within the sample's upper or lower half by rating. Every miner has equally
//! many possible opponents in its half, so an extreme rating does not keep a miner out of duels.
//!
//! The prompt is drawn first, like a synthetic task's. The matchmaker then searches for a nonce whose hash gives one of the
//! possible pairs (DU-2). The prompt therefore says nothing about the pair to somebody who lacks the nonce (DU-3).

use super::{MatchmakingRule, Pace};
use crate::bans::Bans;
use crate::duel::{pair_of_hash, published_prompt};
use crate::ledger::{LoadSpec, View};
use crate::policy::Policy;
use crate::random::SplitMix;
use crate::state::{DuelNonce, Key, Neuron, PendingDuel, Prompt, Roster, Session};
use crate::transaction::{Decision, Interrupt};
use crate::{UnixMs, scale};

/// The numbers of miners that have been read after the first and the second load. Each miner takes two items.
const CANDIDATES: [usize; 2] = [16, 64];
/// A smaller sample is not divided into halves.
const SAMPLE_MIN: usize = 8;
/// The decimal digits of a number below [`DuelNonce::PER_SEC`].
const REMAINDER_DIGITS: usize = 6;

/// The inputs of one search for a pair.
pub(super) struct Search<'a> {
    pub(super) rule: MatchmakingRule,
    pub(super) view: &'a View,
    pub(super) roster: &'a Roster,
    pub(super) bans: &'a Bans,
    pub(super) pace: &'a Pace,
    pub(super) now: UnixMs,
    pub(super) policy: &'a Policy,
}

/// The miners of a new duel.
pub(super) struct Match<'a> {
    pub(super) nonce: DuelNonce,
    pub(super) slots: u32,
    pub(super) left: &'a Neuron,
    pub(super) right: &'a Neuron,
    /// Miners that are invited without being a side. They get a synthetic task with a duel's precedence. Otherwise, every task that
    /// a busy network gives in place of a client's task would be a duel (DU-3).
    pub(super) decoys: Vec<&'a Neuron>,
}

/// The miners that may get the duel.
struct Sample<'a> {
    /// In random order.
    miners: Vec<&'a Neuron>,
    /// Whether most active miners have no waiting duel, so that decoys take no place from duels.
    has_spare_miners: bool,
}

impl<'a> Search<'a> {
    /// The duel for this prompt, with a nonce of the second `secs`.
    pub(super) fn run(&self, prompt: &Prompt, secret: u128, secs: u64) -> Decision<Option<Match<'a>>> {
        let mut random = SplitMix(u64::try_from(secret >> 64).unwrap_or_default());
        let Sample { miners, has_spare_miners } = self.sample(&self.shuffled(&mut random))?;
        let is_open = random.bits() % 1000 < scale(1000, self.policy.incentives.open_pairs_share);
        let mut pairs = if is_open { Vec::new() } else { self.pairs_within_halves(&miners) };
        if pairs.is_empty() {
            pairs = self.pairs_among(&miners);
        }
        // A miner with a uid beyond the policy's slots duels too.
        let highest_uid = miners.iter().map(|miner| miner.uid).max().unwrap_or_default();
        let slots = slots(self.roster, self.pace.slots).max(u32::from(highest_uid) + 1);
        let Some((nonce, uids)) = find_nonce(secs, random.bits(), prompt, slots, &pairs) else {
            return Ok(None);
        };
        let miner = |uid| miners.iter().copied().find(|miner| miner.uid == uid);
        let Some((left, right)) = miner(uids.0).zip(miner(uids.1)) else { return Ok(None) };
        let others = miners.iter().copied().filter(|miner| miner.uid != left.uid && miner.uid != right.uid);
        let has_decoys = self.policy.incentives.duel_share > 0.0 && has_spare_miners;
        let decoys = others.take(if has_decoys { 2 } else { 0 }).collect();
        Ok(Some(Match { nonce, slots, left, right, decoys }))
    }

    /// The first candidates of a Fisher-Yates shuffle.
    fn shuffled(&self, random: &mut SplitMix) -> Vec<&'a Neuron> {
        let is_listed =
            |neuron: &&Neuron| self.pace.ready.as_ref().is_none_or(|uids| uids.contains(&neuron.uid));
        let mut neurons: Vec<&Neuron> =
            self.roster.neurons.iter().filter(is_listed).filter(|neuron| !self.bans.covers(neuron)).collect();
        let count = neurons.len().min(CANDIDATES[1]);
        for place in 0..count {
            let offset = random.bits() % (neurons.len() - place) as u64;
            neurons.swap(place, place + usize::try_from(offset).unwrap_or_default());
        }
        neurons.truncate(count);
        neurons
    }

    /// Among many miners, the sample has those without a waiting duel. A queue of duels would make a duel likelier after a duel.
    /// Where nearly every task is a duel, the few free miners would meet again and again, so a second duel may wait.
    fn sample(&self, shuffled: &[&'a Neuron]) -> Decision<Sample<'a>> {
        let pending_max = self.pace.pending_max;
        let mut active = Vec::new();
        for count in CANDIDATES {
            active = self.active(&shuffled[..count.min(shuffled.len())])?;
            if self.pace.ready.is_some() {
                return Ok(Sample { miners: self.with_room(&active, pending_max), has_spare_miners: false });
            }
            let mut miners = self.with_room(&active, pending_max.min(1));
            let has_spare_miners = 2 * miners.len() > active.len();
            if has_spare_miners {
                miners = active
                    .iter()
                    .filter(|(_, session)| self.is_free_or_behind(session))
                    .map(|(neuron, _)| *neuron)
                    .collect();
            }
            if miners.len() >= SAMPLE_MIN {
                return Ok(Sample { miners, has_spare_miners });
            }
        }
        Ok(Sample { miners: self.with_room(&active, pending_max.min(2)), has_spare_miners: false })
    }

    fn active(&self, candidates: &[&'a Neuron]) -> Decision<Vec<(&'a Neuron, &'a Session)>> {
        let keys =
            candidates.iter().flat_map(|neuron| [Key::Session(neuron.hotkey), Key::Record(neuron.hotkey)]);
        let unseen = LoadSpec::keys(keys.filter(|key| !self.view.has_loaded(key)));
        if !unseen.keys.is_empty() {
            return Err(Interrupt::NeedsItems(unseen));
        }
        let sessions =
            candidates.iter().filter_map(|neuron| Some((*neuron, self.view.session(&neuron.hotkey)?.1)));
        Ok(sessions.filter(|(_, session)| self.rule.is_active(session, self.now, self.policy)).collect())
    }

    fn with_room(&self, active: &[(&'a Neuron, &Session)], waiting_max: usize) -> Vec<&'a Neuron> {
        let free = active.iter().filter(|(_, session)| session.duels_waiting(self.now) < waiting_max);
        free.map(|(neuron, _)| *neuron).collect()
    }

    /// Whether no duel has come for the miner since its last pull. While others keep up with their duels, a miner that is behind
    /// gets further duels. Otherwise a miner that orders a task before each pull would duel less often.
    fn is_free_or_behind(&self, session: &Session) -> bool {
        let is_new =
            |duel: &PendingDuel| self.now < duel.pull_until && duel.nonce.secs() >= session.last_pull.secs();
        !session.duels.iter().any(is_new) && session.duels_waiting(self.now) < self.pace.pending_max
    }

    fn pairs_within_halves(&self, sample: &[&Neuron]) -> Vec<(u16, u16)> {
        if sample.len() < SAMPLE_MIN {
            return Vec::new();
        }
        let half = sample.len() / 2;
        let mut ranked = sample[..2 * half].to_vec();
        ranked
            .sort_by(|a, b| rating(self.view, a, self.policy).total_cmp(&rating(self.view, b, self.policy)));
        ranked.chunks(half).flat_map(|miners| self.pairs_among(miners)).collect()
    }

    /// The uids of all pairs that may meet, in both orders.
    fn pairs_among(&self, miners: &[&Neuron]) -> Vec<(u16, u16)> {
        let mut pairs = Vec::new();
        for left in miners {
            let opponents = miners.iter().filter(|right| may_meet(left, right, self.policy));
            pairs.extend(opponents.map(|right| (left.uid, right.uid)));
        }
        pairs
    }
}

/// A miner's rating; the initial one if it has no record.
fn rating(view: &View, neuron: &Neuron, policy: &Policy) -> f64 {
    view.record(&neuron.hotkey).map_or(policy.glicko.initial, |(_, record)| record.rating).rating
}

fn may_meet(left: &Neuron, right: &Neuron, policy: &Policy) -> bool {
    let is_one_owner = left.coldkey.is_some() && left.coldkey == right.coldkey;
    left.uid != right.uid && (policy.fair_play.same_owner_duels || !is_one_owner)
}

/// The number of uids that pairs are drawn from: the policy's, or as many as the metagraph uses.
fn slots(roster: &Roster, fixed: u32) -> u32 {
    let used = || roster.neurons.iter().map(|neuron| u32::from(neuron.uid) + 1).max().unwrap_or(1);
    if fixed == 0 { used() } else { fixed }
}

/// The first nonce of this second, from a random remainder on, whose hash gives one of the pairs.
///
/// Among 256 slots, a usual sample takes about a thousand hashes, and a single pair of miners about 33,000.
fn find_nonce(
    secs: u64,
    random: u64,
    prompt: &Prompt,
    slots: u32,
    pairs: &[(u16, u16)],
) -> Option<(DuelNonce, (u16, u16))> {
    let highest_left = pairs.iter().map(|(left, _)| *left).max()?;
    let mut may_be_left = vec![false; usize::from(highest_left) + 1];
    for (left, _) in pairs {
        may_be_left[usize::from(*left)] = true;
    }
    let first = secs.saturating_mul(DuelNonce::PER_SEC);
    let start = random % DuelNonce::PER_SEC;
    let mut text = format!("{}:{}", first.saturating_add(start), published_prompt(prompt)).into_bytes();
    let colon = text.iter().position(|byte| *byte == b':')?;
    let remainder = colon.checked_sub(REMAINDER_DIGITS)?..colon;
    for step in 0..DuelNonce::PER_SEC {
        let uids = pair_of_hash(&blake3::hash(&text), slots);
        if may_be_left.get(usize::from(uids.0)) == Some(&true) && pairs.contains(&uids) {
            return Some((DuelNonce(first.saturating_add((start + step) % DuelNonce::PER_SEC)), uids));
        }
        increment(&mut text[remainder.clone()]);
    }
    None
}

/// Adds one to a decimal number, which wraps around. Formatting each nonce would take longer than hashing it.
fn increment(digits: &mut [u8]) {
    for digit in digits.iter_mut().rev() {
        if *digit != b'9' {
            *digit += 1;
            return;
        }
        *digit = b'0';
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::duel::pair;

    #[test]
    fn du_2_a_search_that_wraps_around_gives_a_nonce_that_passes_the_published_check() {
        let (secs, prompt) = (1_800_000_000, Prompt::Text("a: b".into()));
        let (nonce, uids) =
            find_nonce(secs, DuelNonce::PER_SEC - 2, &prompt, 256, &[(3, 255), (255, 3)]).unwrap();
        assert_eq!(pair(nonce, "a: b", 256), uids);
        assert_eq!(nonce.0 / DuelNonce::PER_SEC, secs);
        assert!(nonce.0 % DuelNonce::PER_SEC < DuelNonce::PER_SEC - 2, "{nonce}");
        assert_eq!(find_nonce(secs, 0, &prompt, 256, &[]), None);
    }
}
