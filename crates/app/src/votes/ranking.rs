//! The leaderboard's margins of error, ratings from votes and head-to-head table.

use std::collections::BTreeMap;

use sn17_core::leaderboard::Standings;
use sn17_core::policy::OnDemandRules;
use sn17_core::{Hotkey, ss58};
use sn17_teams::model::queue::performance::Performance;
use sn17_teams::model::queue::precedence::{Contender, Precedence};
use sn17_teams::model::votes::closeness::Estimate;
use sn17_teams::model::votes::ratings::Ratings;
use sn17_teams::model::votes::tally::{Pair, Tally};
use sn17_wire::v1::{HeadToHead, PeoplesChoices, PeoplesRating};

use crate::App;
use crate::ports::PortResult;
use crate::votes::load_tally;

/// Maximum number of tied miners that a row lists. In a new network all miners are tied, so the response would grow quadratically.
const LEVEL_MAX: usize = 32;

/// The ratings of the current miners, from the judge and from votes. A removed miner is hidden, but its comparisons still count.
pub(crate) struct Opinions<'a> {
    miners: &'a [Standings],
    tally: Tally,
    ratings: Ratings,
    certainty: f64,
}

/// `None` in a competition.
pub(crate) async fn opinions_of<'a>(app: &App, miners: &'a [Standings]) -> PortResult<Option<Opinions<'a>>> {
    let Some(certainty) = app.policy.certainty() else { return Ok(None) };
    let tally = load_tally(app).await?;
    let ratings = Ratings::fit(&tally, &app.policy.glicko);
    Ok(Some(Opinions { miners, tally, ratings, certainty }))
}

impl Opinions<'_> {
    pub(crate) fn judges_margin(&self, miner: &Standings) -> f64 {
        self.certainty * miner.deviation
    }

    pub(crate) fn level_for_the_judge(&self, miner: &Standings) -> Vec<String> {
        let estimate = |miner: &Standings| Estimate { rating: miner.rating, deviation: miner.deviation };
        self.level_with(miner.hotkey, |other| estimate(miner).differs_from(estimate(other), self.certainty))
    }

    pub(crate) fn vote_rating(&self, hotkey: Hotkey) -> Option<PeoplesRating> {
        let estimate = self.ratings.of(&hotkey)?;
        let mut rating = PeoplesRating::default();
        rating.rating = estimate.rating;
        rating.margin = self.certainty * estimate.deviation;
        rating.level_with =
            self.level_with(hotkey, |other| self.ratings.tells_apart(&hotkey, &other.hotkey, self.certainty));
        for pair in &self.tally.pairs {
            let Some(own) = pair.sides.iter().position(|side| side.hotkey == hotkey) else { continue };
            rating.wins += pair.sides[own].wins;
            rating.losses += pair.sides[1 - own].wins;
            rating.ties += pair.ties;
        }
        Some(rating)
    }

    /// The order in which the miners get tasks. `performances` is keyed by SS58 address.
    pub(crate) fn precedence(
        &self,
        performances: &BTreeMap<String, Performance>,
        rules: &OnDemandRules,
    ) -> Precedence {
        let contender = |miner: &Standings| Contender {
            hotkey: miner.hotkey,
            rating: miner.rating,
            accepted_share: performances
                .get(&ss58::encode(&miner.hotkey))
                .and_then(Performance::accepted_share),
        };
        let miners: Vec<Contender> = self.miners.iter().map(contender).collect();
        Precedence::new(&miners, &self.ratings, rules)
    }

    pub(crate) fn vote_summary(&self, precedence: &Precedence) -> PeoplesChoices {
        let is_listed = |hotkey: &Hotkey| self.miners.iter().any(|miner| miner.hotkey == *hotkey);
        let mut pairs: Vec<&Pair> =
            self.tally.pairs.iter().filter(|pair| pair.hotkeys().iter().all(is_listed)).collect();
        pairs.sort_by_key(|pair| pair.hotkeys());

        let mut sum = PeoplesChoices::default();
        sum.choices = self.tally.choices;
        sum.preferences = self.tally.preferences;
        sum.agreed = self.tally.agreed;
        sum.decides = precedence.is_decided_by_people();
        sum.pairs = pairs.into_iter().map(head_to_head).collect();
        sum
    }

    fn level_with(&self, hotkey: Hotkey, is_told_apart: impl Fn(&Standings) -> bool) -> Vec<String> {
        let level = self.miners.iter().filter(|other| other.hotkey != hotkey && !is_told_apart(other));
        level.take(LEVEL_MAX).map(|other| ss58::encode(&other.hotkey)).collect()
    }
}

fn head_to_head(pair: &Pair) -> HeadToHead {
    let [first, second] = pair.sides;
    let mut row = HeadToHead::default();
    row.first = ss58::encode(&first.hotkey);
    row.second = ss58::encode(&second.hotkey);
    row.first_wins = first.wins;
    row.second_wins = second.wins;
    row.ties = pair.ties;
    row
}
