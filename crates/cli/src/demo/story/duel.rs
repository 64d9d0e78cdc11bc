//! The story's duel: what the miners enter, and what the network makes of it.

use anyhow::Context as _;
use bytes::Bytes;
use sn17_core::matchmaking;
use sn17_core::state::{DuelNonce, DuelState};
use sn17_generator::Generator;
use sn17_serve::Server;
use sn17_splat::Damage;
use sn17_splat::procedural::{self, Quality};
use sn17_wire::duels::DuelRecord;
use sn17_wire::leaderboard::LeaderboardReply;

use super::miner::Miner;
use crate::demo::client::Client;
use crate::demo::waiting::until;
use crate::duel_picture::{self, Card};

pub(super) const PROMPT: &str = "a blue teapot";
/// How many blobs float around the careless miner's entry: enough to lose, and few enough to be accepted. The open and the
/// synthetic models agree on that, whereas holes or wrong colours would be a draw with the open ones.
const FLOATERS: f32 = 0.1;

/// The careful miner's entry.
pub(super) fn whole() -> Generator {
    Generator::Own(|_, words| procedural::known_object(words, Quality::Intact, 1), 0)
}

/// The careless miner's entry.
pub(super) fn flawed() -> Generator {
    let make = |_, words: &str| {
        let whole = procedural::known_object(words, Quality::Intact, 0)?;
        Some(Damage::Floaters.of(&whole, FLOATERS, 0))
    };
    Generator::Own(make, 0)
}

/// A duel that waits for both miners.
pub(super) struct Matched {
    nonce: DuelNonce,
    /// The id of its task.
    pub(super) task: String,
}

/// A duel with a verdict.
pub(super) struct Judged {
    /// In the order of the demo's miners, whichever the network has put on the left.
    pub(super) sides: [Side; 2],
    /// The judge's reason, with the miners' names.
    pub(super) explanation: String,
    pub(super) is_synthetic: bool,
}

pub(super) struct Side {
    pub(super) name: &'static str,
    pub(super) has_won: bool,
    pub(super) before: Rating,
    pub(super) after: Rating,
    /// The PNG that the judge saw; none if the result was refused.
    pub(super) picture: Option<Bytes>,
}

/// A Glicko-2 rating.
pub(super) struct Rating {
    rating: f64,
    deviation: f64,
}

impl Matched {
    /// Runs matchmaking until it has paired the miners, which it can once both have pulled a task.
    ///
    /// The network's own loop would try only every fifth second.
    pub(super) async fn wait(network: &Server) -> anyhow::Result<Self> {
        let app = &network.app;
        let matched = async || {
            app.make_duels().await?;
            // No route tells of an open duel, so that nobody can prepare for one.
            let view = app.ports().ledger.read(app.now(), matchmaking::load()).await?;
            let Some((_, matchmaker)) = view.matchmaker() else { return Ok(None) };
            let nonce = matchmaker.last_nonce;
            Ok(app.duel(nonce).await?.map(|duel| Self { nonce, task: duel.task.to_string() }))
        };
        until("matchmaking has created a duel", matched).await
    }

    /// Waits for the verdict, and reads what the network publishes of it. `before` are the standings before the duel.
    pub(super) async fn judged(
        &self,
        network: &Server,
        client: &Client,
        miners: [&Miner; 2],
        before: &LeaderboardReply,
    ) -> anyhow::Result<Judged> {
        until("the duel is judged", async || self.verdict_is_in(network).await).await?;
        let record: DuelRecord = client.get(&format!("/duels/{}", self.nonce)).await?;
        let first = Side::read(client, &record, miners[0], before).await?;
        let second = Side::read(client, &record, miners[1], before).await?;
        let is_first_left = record.left.hotkey == miners[0].address;
        let explanation = if is_first_left {
            with_names(&record.explanation, first.name, second.name)
        } else {
            with_names(&record.explanation, second.name, first.name)
        };
        let is_synthetic = record.left.synthetic || record.right.synthetic;
        Ok(Judged { sides: [first, second], explanation, is_synthetic })
    }

    /// The routes do not tell a duel that is still open from one that has ended without a verdict.
    async fn verdict_is_in(&self, network: &Server) -> anyhow::Result<Option<()>> {
        let duel = network.app.duel(self.nonce).await?.context("the duel is gone")?;
        match duel.state {
            DuelState::Open | DuelState::Awaiting { .. } => Ok(None),
            DuelState::Judged { .. } => Ok(Some(())),
            DuelState::Void { reason, .. } => anyhow::bail!("the duel has ended without a verdict: {reason}"),
        }
    }
}

impl Side {
    async fn read(
        client: &Client,
        record: &DuelRecord,
        miner: &Miner,
        before: &LeaderboardReply,
    ) -> anyhow::Result<Self> {
        let is_left = record.left.hotkey == miner.address;
        let side = if is_left { &record.left } else { &record.right };
        let place = if is_left { "left" } else { "right" };
        let number = if is_left { 1 } else { 2 };
        let picture = match side.score {
            Some(_) => Some(client.file(&format!("/duels/{}/{place}.png", record.timestamp_nonce)).await?),
            None => None,
        };
        let row = before.rows.iter().find(|row| row.hotkey == miner.address);
        let row = row.with_context(|| format!("miner {} is not on the leaderboard", miner.name))?;
        Ok(Self {
            name: miner.name,
            has_won: record.winner == number,
            before: Rating { rating: side.glicko_before, deviation: row.deviation },
            after: Rating { rating: side.glicko_after, deviation: side.glicko_rd },
            picture,
        })
    }

    /// Such as `1500 ± 350 → 1662 ± 290`.
    pub(super) fn rating_change(&self) -> String {
        format!("{} → {}", self.before, self.after)
    }
}

impl std::fmt::Display for Rating {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(formatter, "{:.0} ± {:.0}", self.rating, self.deviation)
    }
}

impl Judged {
    /// Returns a PNG.
    pub(super) fn picture(&self) -> anyhow::Result<Vec<u8>> {
        let cards = self.sides.each_ref().map(|side| Card {
            name: side.name,
            has_won: side.has_won,
            views: side.picture.as_deref(),
            footer: format!("rating  {}", side.rating_change()),
        });
        Ok(duel_picture::draw(&format!("duel: {PROMPT}"), &cards, self.is_synthetic)?.to_png()?)
    }

    pub(super) fn print(&self) {
        match self.sides.iter().find(|side| side.has_won) {
            Some(winner) => println!("   The judge decides for {}:", winner.name),
            None => println!("   The judge calls it a draw:"),
        }
        println!("      {}.", self.explanation.replace(". ", ".\n      "));
        println!("   Glicko-2 ratings ± their deviation, before → after:");
        for side in &self.sides {
            println!("   {:<10} {}", side.name, side.rating_change());
        }
    }
}

/// The judge knows only places, and those are drawn anew in each run.
fn with_names(explanation: &str, left: &str, right: &str) -> String {
    explanation
        .replace("the first one", &format!("{left}'s object"))
        .replace("the second one", &format!("{right}'s object"))
        .replace("the left miner", left)
        .replace("the right miner", right)
}

#[cfg(test)]
mod tests {
    use sn17_core::likeness::SAME_PICTURE_BITS;
    use sn17_render::{BBOX_DEFAULT, FRONT_VIEW, RenderBudget, WHITE};

    use super::*;

    /// Copies draw. Shapes are compared with a salt that is new in each run, so only the pictures tell them apart for certain.
    #[test]
    fn the_entries_never_count_as_copies() {
        let hash = |generator| {
            let Generator::Own(make, number) = generator else { panic!("it is composed here") };
            let scene = sn17_render::normalise(&make(number, PROMPT).unwrap(), BBOX_DEFAULT).unwrap();
            let camera = &sn17_render::scoring_views()[FRONT_VIEW];
            let view = sn17_render::render_view(&scene, camera, WHITE, &RenderBudget::default()).unwrap();
            sn17_render::picture_hash(&view)
        };
        let differing_bits = (hash(whole()) ^ hash(flawed())).count_ones();
        assert!(differing_bits > 2 * SAME_PICTURE_BITS, "{differing_bits}");
    }
}
