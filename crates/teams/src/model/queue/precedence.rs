//! The order in which miners get tasks, once people's choices tell some of them apart (OD-8).
//!
//! People's verdicts on some pairs and the judge's on the others can form a cycle, in which each miner would leave a task to the
//! next. So both are merged into one order, and a task is only ever left to a miner that comes earlier in it.

use std::collections::{BTreeMap, BTreeSet};

use sn17_core::Hotkey;
use sn17_core::policy::OnDemandRules;

use crate::model::votes::closeness::Estimate;
use crate::model::votes::ratings::Ratings;

/// What is known of a miner besides people's choices.
#[derive(Clone, Copy, Debug)]
pub struct Contender {
    /// The miner.
    pub hotkey: Hotkey,
    /// The judge's rating.
    pub rating: f64,
    /// Of its latest tasks, if it has had any.
    pub accepted_share: Option<f64>,
}

/// The order of a network's miners. It is empty while the judge's ratings decide alone.
#[derive(Clone, Debug, Default)]
pub struct Precedence {
    standings: BTreeMap<Hotkey, Standing>,
}

#[derive(Clone, Debug)]
struct Standing {
    /// From 0, which is the best.
    place: u32,
    /// The miners that people put ahead of it.
    behind: BTreeSet<Hotkey>,
    /// The judge's highest rating of it and of the miners that people put it ahead of. Thus people's favourite moves up past the
    /// judge's, rather than that one down behind miners whom nobody has looked at.
    lifted_rating: f64,
}

impl Precedence {
    /// Each miner comes after all that people put ahead of it, and else where the judge's rating puts it.
    pub fn new(miners: &[Contender], people: &Ratings, rules: &OnDemandRules) -> Self {
        let mut standings = unplaced_standings(miners, people, rules);
        if standings.values().all(|standing| standing.behind.is_empty()) {
            return Self::default();
        }

        let lifted = |miner: &Contender| standings[&miner.hotkey].lifted_rating;
        let mut waiting = miners.to_vec();
        waiting.sort_by(|one, other| {
            let by_rating = lifted(other).total_cmp(&lifted(one)).then(other.rating.total_cmp(&one.rating));
            by_rating.then(one.hotkey.cmp(&other.hotkey))
        });

        // Whoever is ahead has the higher rating by people, so some miner is always behind none that still waits.
        let mut placed = BTreeSet::new();
        for place in 0..u32::MAX {
            let is_next = |miner: &Contender| standings[&miner.hotkey].behind.is_subset(&placed);
            let Some(next) = waiting.iter().position(is_next) else { break };
            let hotkey = waiting.remove(next).hotkey;
            standings.entry(hotkey).and_modify(|standing| standing.place = place);
            placed.insert(hotkey);
        }
        Self { standings }
    }

    /// Whether people put any miner ahead of another.
    pub fn is_decided_by_people(&self) -> bool {
        !self.standings.is_empty()
    }

    /// A miner with a higher one comes first. `rating` is the judge's.
    pub fn priority(&self, hotkey: Hotkey, rating: f64) -> f64 {
        if !self.is_decided_by_people() {
            return rating;
        }
        self.standings.get(&hotkey).map_or(f64::NEG_INFINITY, |standing| -f64::from(standing.place))
    }

    /// Whether `miner` should wait for `other`. `judges_lead` is that of `other`, if the judge has rated both.
    ///
    /// The lead must exceed its margin of error. Otherwise a few early rejections would leave a miner idle for a whole batch.
    pub(crate) fn is_clearly_behind(
        &self,
        miner: Hotkey,
        other: Hotkey,
        judges_lead: Option<Estimate>,
        rules: &OnDemandRules,
    ) -> bool {
        let is_clear = |lead: Estimate| {
            lead.rating >= f64::from(rules.lead_points) && lead.rating > rules.certainty * lead.deviation
        };
        let (Some(own), Some(others)) = (self.standings.get(&miner), self.standings.get(&other)) else {
            return judges_lead.is_some_and(is_clear);
        };
        let lifted_lead = others.lifted_rating - own.lifted_rating;
        let lead = judges_lead.map(|lead| Estimate { rating: lead.rating.max(lifted_lead), ..lead });
        let has_clear_lead = own.behind.contains(&other) || lead.is_some_and(is_clear);
        others.place < own.place && has_clear_lead
    }
}

fn unplaced_standings(
    miners: &[Contender],
    people: &Ratings,
    rules: &OnDemandRules,
) -> BTreeMap<Hotkey, Standing> {
    let rated: Vec<&Contender> = miners.iter().filter(|miner| people.of(&miner.hotkey).is_some()).collect();
    let standing_of = |miner: &Contender| {
        let better = rated.iter().filter(|other| is_ahead(other, miner, people, rules));
        let worse = rated.iter().filter(|other| is_ahead(miner, other, people, rules));
        Standing {
            place: u32::MAX,
            behind: better.map(|other| other.hotkey).collect(),
            lifted_rating: worse.map(|other| other.rating).fold(miner.rating, f64::max),
        }
    };
    miners.iter().map(|miner| (miner.hotkey, standing_of(miner))).collect()
}

/// Whether people prefer the objects of `one` beyond doubt, and its failures do not outweigh that.
fn is_ahead(one: &Contender, other: &Contender, people: &Ratings, rules: &OnDemandRules) -> bool {
    if !people.tells_apart(&one.hotkey, &other.hotkey, rules.certainty) {
        return false;
    }
    let chance = people.chance(&one.hotkey, &other.hotkey);
    let own_share = one.accepted_share.unwrap_or(1.0);
    let others_share = other.accepted_share.unwrap_or(1.0);

    // People see only what was delivered. A miner wins a task if it delivers, unless the other delivers something better.
    let wins = own_share * (1.0 - others_share * (1.0 - chance));
    let losses = others_share * (1.0 - own_share * chance);
    chance > 0.5 && wins > losses
}
