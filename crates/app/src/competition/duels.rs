//! Makes and publishes duels, and computes the standings.

use std::sync::Arc;

use bytes::Bytes;
use sn17_core::bans::Bans;
use sn17_core::leaderboard::{self, Leaderboard};
use sn17_core::ledger::{LoadSpec, QueueName, Stored, View};
use sn17_core::matchmaking::{self, Draw, MatchmakingRule, Pace};
use sn17_core::state::{Duel, DuelNonce, DuelState, Entry, History, Item, Key, Neuron};
use sn17_core::{Hotkey, TaskId, duel};
use sn17_wire::duels::DuelRecord;

use crate::App;
use crate::files::blobs::{blob_if_any, put};
use crate::files::pictures::{Picture, submission_picture, whole_picture};
use crate::miners::bans::{current_bans, stored_bans};
use crate::ports::{BlobKey, BlobRead, PortResult};
use crate::prompts::collector::turn_page;
use crate::roster::find_sessions;
use crate::slowdown::current_slowdown;
use crate::transaction::{transact, transact_at};

/// Maximum number of duels made by one call, in case many are due because the clock stood still.
const DUELS_AT_ONCE: usize = 64;
/// Maximum number of duels on a page.
pub const DUELS_PAGE_MAX: usize = 100;
/// Number of latest duels that are checked for synthetic scores.
const DUELS_OF_LABEL: usize = 16;
/// Number of records read together: a `BatchGetItem` of `DynamoDB` takes 100 keys.
const RECORDS_AT_ONCE: usize = 100;

/// One of the two places of a duel.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DuelSide {
    /// The first of the pair.
    Left,
    /// The second of the pair.
    Right,
}

/// The picture of one side that the judge saw.
#[derive(Debug)]
pub struct DuelPicture {
    /// The PNG: four views of the result, two by two.
    pub png: BlobRead,
    /// The blob that holds it and nothing else; none until the duel is published.
    pub blob: Option<BlobKey>,
}

impl App {
    /// Makes the duels that are due (DU-2) and returns how many. Call it at least once a minute.
    ///
    /// # Errors
    /// Those of the ports; duels already made stay.
    pub async fn make_duels(&self) -> PortResult<usize> {
        if !self.policy.judge.enabled || !self.policy.makes_duels() {
            return Ok(0);
        }
        let backlog = self.ports.queue.backlog(QueueName::Judging).await?;
        turn_page(self).await;
        let slowdown = current_slowdown(self).await;
        let rule = MatchmakingRule {
            cooldown_factor: slowdown.as_ref().map(|slowdown| slowdown.cooldown_factor),
            interval_ms_min: slowdown.map_or(0, |slowdown| slowdown.duel_interval_ms()),
        };
        let bans = current_bans(self).await?;
        let (now, policy) = (self.now(), &self.policy);
        let active = find_sessions(self, policy.duels.few_miners.below, &|neuron, session| {
            rule.is_active(session, now, policy) && !bans.covers(neuron)
        })
        .await?;
        let pace = rule.pace(&active, now, policy);
        for made in 0..DUELS_AT_ONCE {
            if make_duel(self, backlog, pace.clone(), rule, Arc::clone(&bans)).await?.is_none() {
                return Ok(made);
            }
        }
        Ok(DUELS_AT_ONCE)
    }

    /// A duel in any state. None if it was never made or has expired.
    pub async fn duel(&self, nonce: DuelNonce) -> PortResult<Option<Duel>> {
        let view = self.ports.ledger.read(self.now(), LoadSpec::keys([Key::Duel(nonce)])).await?;
        Ok(view.duel(nonce).map(|(_, duel)| duel.clone()))
    }

    /// The record of a duel; none unless it has ended with a verdict.
    pub async fn duel_record(&self, nonce: DuelNonce) -> PortResult<Option<DuelRecord>> {
        let duel = self.duel(nonce).await?;
        Ok(duel.and_then(|duel| DuelRecord::of(nonce, &duel, &self.validator)))
    }

    /// The picture of one side that was judged. None before the verdict, so that nobody sees what others are making,
    /// and none for a side without a result.
    pub async fn duel_picture(&self, nonce: DuelNonce, place: DuelSide) -> PortResult<Option<DuelPicture>> {
        let Some(duel) = self.duel(nonce).await? else { return Ok(None) };
        let side = match place {
            DuelSide::Left => &duel.left,
            DuelSide::Right => &duel.right,
        };
        let (DuelState::Judged { .. }, Entry::Delivered { .. }) = (&duel.state, &side.entry) else {
            return Ok(None);
        };
        let blob = duel_picture_key(nonce, place);
        if let Some(png) = blob_if_any(self, &blob).await? {
            return Ok(Some(DuelPicture { png, blob: Some(blob) }));
        }
        // Until the duel is published, its picture exists only where the judge found it.
        let png = submission_picture(self, duel.task, side.hotkey, Picture::Grid).await?;
        Ok(png.map(|png| DuelPicture { png, blob: None }))
    }

    /// The records of duels that ended with a verdict, latest first: at most `limit` (and [`DUELS_PAGE_MAX`]) with
    /// nonces below `before`. A duel made so long ago that its record should have expired is left out, even if it
    /// ended late and is still stored.
    pub async fn duels(&self, before: Option<DuelNonce>, limit: usize) -> PortResult<Vec<DuelRecord>> {
        let readable_secs = self.policy.duel_secs_max() + self.policy.duels.lifetime_secs;
        let page = judged_duels(self, readable_secs, before, limit.min(DUELS_PAGE_MAX)).await?;
        let record = |(nonce, stored): (DuelNonce, Stored)| {
            let Item::Duel(duel) = stored.item else { return None };
            DuelRecord::of(nonce, &duel, &self.validator)
        };
        Ok(page.into_iter().filter_map(record).collect())
    }

    /// A miner's last duels, oldest first.
    pub async fn history(&self, hotkey: Hotkey) -> PortResult<History> {
        let view = self.ports.ledger.read(self.now(), LoadSpec::keys([Key::History(hotkey)])).await?;
        Ok(view.history(&hotkey).map(|(_, history)| history.clone()).unwrap_or_default())
    }

    /// The standings as last saved. None before the first time.
    pub async fn leaderboard(&self) -> PortResult<Option<Leaderboard>> {
        let view = self.ports.ledger.read(self.now(), LoadSpec::keys([Key::Leaderboard])).await?;
        Ok(view.leaderboard().cloned())
    }

    /// Computes the standings from every registered miner's record and saves them.
    pub async fn note_leaderboard(&self) -> PortResult<Leaderboard> {
        let mut leaderboard = current_leaderboard(self).await?;
        if self.policy.ranks_by_rating() {
            let performances = crate::records::list::<sn17_teams::model::queue::performance::Performance>(
                &*self.ports.ledger,
                self.now(),
            )
            .await?;
            leaderboard.synthetic |= performances.values().any(|performance| performance.synthetic);
        }
        let noted = leaderboard.clone();
        transact(self, move |tx| leaderboard::note(tx, &noted)).await?;
        Ok(leaderboard)
    }
}

async fn make_duel(
    app: &App,
    backlog: u64,
    pace: Pace,
    rule: MatchmakingRule,
    bans: Arc<Bans>,
) -> PortResult<Option<DuelNonce>> {
    let now = app.now();
    let text_share = app.policy.miners.text_share;
    let (random, task) = (app.random(), TaskId::without_time(app.random()));
    let prompt = pace
        .can_pair()
        .then(|| app.prompts.draw_any(app.avoided_prompts(), app.random(), text_share, &app.prompt_check));
    let draw = Draw { task, prompt, random, backlog };
    transact_at(app, now, move |tx| matchmaking::make_duel(tx, &draw, &pace, rule, &bans)).await
}

pub(crate) async fn look_after_duel(app: &App, nonce: DuelNonce) -> PortResult<()> {
    transact(app, move |tx| duel::look_after(tx, nonce)).await
}

/// At most `limit` judged duels of the last `age_secs` with nonces below `before`, the latest first.
pub(super) async fn judged_duels(
    app: &App,
    age_secs: u64,
    before: Option<DuelNonce>,
    limit: usize,
) -> PortResult<Vec<(DuelNonce, Stored)>> {
    let (now, ledger) = (app.now(), &app.ports.ledger);
    let since_secs = now.secs().saturating_sub(age_secs);
    // Long and short nonces are two ranges. A single query would also walk through the expired duels between the ranges.
    let since_long = DuelNonce(since_secs.saturating_mul(DuelNonce::PER_SEC)).max(DuelNonce::LONG_MIN);
    let mut duels = ledger.duels(now, since_long, before, limit).await?;
    if duels.len() < limit {
        let before_short = before.unwrap_or(DuelNonce::LONG_MIN).min(DuelNonce::LONG_MIN);
        duels
            .extend(ledger.duels(now, DuelNonce(since_secs), Some(before_short), limit - duels.len()).await?);
    }
    Ok(duels)
}

/// Copies a duel's pictures and its record to where they are kept for the same time: the pictures that come with
/// results are deleted much earlier. The record is written last, so that its readers find the pictures too. Safe
/// to repeat.
pub(crate) async fn publish_duel(app: &App, nonce: DuelNonce) -> PortResult<()> {
    let Some(duel) = app.duel(nonce).await? else { return Ok(()) };
    let Some(record) = DuelRecord::of(nonce, &duel, &app.validator) else { return Ok(()) };
    let blobs = &*app.ports.blobs;
    for (place, side) in [(DuelSide::Left, &duel.left), (DuelSide::Right, &duel.right)] {
        let Entry::Delivered { .. } = side.entry else { continue };
        // Perhaps no picture was made, or it was published earlier and has been deleted since.
        if let Some(png) = whole_picture(app, duel.task, side.hotkey, Picture::Grid).await? {
            put(blobs, &duel_picture_key(nonce, place), png).await?;
        }
    }
    put(blobs, &duel_key(nonce), Bytes::from(record.to_json())).await
}

pub(crate) async fn current_leaderboard(app: &App) -> PortResult<Leaderboard> {
    let mut leaderboard = compute_standings(app, &app.roster().await?).await?;
    leaderboard.synthetic |= has_synthetic_duels(app).await?;
    Ok(leaderboard)
}

/// Whether any of the latest duels has scores from synthetic model weights.
async fn has_synthetic_duels(app: &App) -> PortResult<bool> {
    let duels = app.duels(None, DUELS_OF_LABEL).await?;
    Ok(duels.iter().any(|duel| duel.left.synthetic || duel.right.synthetic))
}

async fn compute_standings(app: &App, neurons: &[Neuron]) -> PortResult<Leaderboard> {
    // The time is taken first, so that standings which miss a ban are older than the standings that the ban stores.
    let now = app.now();
    let bans = stored_bans(app).await?;
    let mut whole = View::default();
    let records: Vec<Key> = neurons.iter().map(|neuron| Key::Record(neuron.hotkey)).collect();
    read_into(app, &mut whole, &records, now).await?;
    let histories = Leaderboard::histories(&whole, neurons, now, &app.policy);
    read_into(app, &mut whole, &histories, now).await?;
    Ok(Leaderboard::of(&whole, neurons, &bans, now, &app.policy))
}

async fn read_into(app: &App, whole: &mut View, keys: &[Key], now: sn17_core::UnixMs) -> PortResult<()> {
    for chunk in keys.chunks(RECORDS_AT_ONCE) {
        let view = app.ports.ledger.read(now, LoadSpec::keys(chunk.to_vec())).await?;
        for (key, stored) in view.items() {
            whole.insert(*key, stored.cloned());
        }
    }
    Ok(())
}

/// The blob key of a duel's record.
fn duel_key(nonce: DuelNonce) -> BlobKey {
    BlobKey(format!("duels/{nonce}.json"))
}

/// The blob key of the published picture of one side.
fn duel_picture_key(nonce: DuelNonce, place: DuelSide) -> BlobKey {
    let name = match place {
        DuelSide::Left => "left",
        DuelSide::Right => "right",
    };
    BlobKey(format!("duels/{nonce}/{name}.png"))
}
