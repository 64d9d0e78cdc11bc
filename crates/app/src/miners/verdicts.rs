//! Each miner's verdicts of the last weeks, with their thumbnails and alerts.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use sn17_core::Hotkey;
use sn17_core::alerts::Alert;
use sn17_core::bans::Ban;
use sn17_core::ledger::{LoadSpec, View};
use sn17_core::miner::track_record::TrackRecord;
use sn17_core::record::keys;
use sn17_core::state::Item;
use sn17_core::verdicts::{self, Listing, ListingRule, Note, WATCHED, Warning};
use sn17_wire::history::MinerAlert;

use crate::App;
use crate::ports::PortResult;
use crate::roster::{current_owners, is_registered};

/// The kind of the alert about a deduction.
const DEDUCTION: &str = "poor_client_results";
/// With proportional weights, a smaller deduction is usually the noise of an honest miner's scores. Steeper weights need fewer points.
const ALERT_POINTS_MIN: f64 = 50.0;

impl App {
    /// At most `limit` of a miner's verdicts whose numbers are below `before`, the latest first, with the results of their duels.
    pub async fn miner_verdicts(&self, hotkey: Hotkey, before: u64, limit: u64) -> PortResult<Listing> {
        let listing = list_verdicts(self, hotkey, before, limit).await?;
        read_until_done(self, |view| listing.clone().with_duels(view, hotkey)).await
    }

    /// What a miner's owner should know, the latest first.
    pub async fn miner_alerts(&self, hotkey: Hotkey) -> PortResult<Vec<Warning>> {
        let listing = list_verdicts(self, hotkey, u64::MAX, WATCHED).await?;
        let mut warnings =
            verdicts::warnings(&listing, is_registered(self, hotkey).await?, self.rules_version);
        if let Some(Ban { reason, at }) = self.ban_of(hotkey).await? {
            let place = warnings.partition_point(|warning| warning.at > at);
            warnings.insert(
                place,
                Warning { id: format!("banned-{}", at.0), at, alert: Alert::Banned { reason } },
            );
        }
        Ok(warnings)
    }

    /// Tells a miner why its rating is below the rating in its history of duels (RW-2). The alert names no task, because clients'
    /// tasks are private.
    pub async fn deduction_alert(&self, hotkey: Hotkey) -> PortResult<Option<MinerAlert>> {
        let track = self.record::<TrackRecord>(&keys::track_record(hotkey).id).await?.unwrap_or_default();
        let Some(latest) = track.charges.iter().map(|charge| charge.at).max() else { return Ok(None) };
        let points = track.deduction.points;
        let message = format!(
            "{points:.0} points are deducted from the rating, because results for clients scored well below this miner's usual \
             score in duels. Each such result counts for {} minutes. Use the same generator and settings for every task.",
            self.policy.rewards.window_secs / 60
        );
        let id = format!("{DEDUCTION}-{}", latest.0);
        let kind = DEDUCTION.to_owned();
        let is_notable = points * self.policy.weights.scheme.exponent() >= ALERT_POINTS_MIN;
        Ok(is_notable.then_some(MinerAlert { id, time: latest.secs(), kind, message }))
    }

    /// The thumbnail of a miner's verdict, WebP. None if it has none that everybody may see.
    pub async fn thumbnail(&self, hotkey: Hotkey, number: u64) -> PortResult<Option<Vec<u8>>> {
        let listing = list_verdicts(self, hotkey, number.saturating_add(1), 1).await?;
        let shown = listing.verdicts.first();
        let Some(key) = shown.and_then(|shown| shown.verdict.thumbnail_key(hotkey, &self.policy)) else {
            return Ok(None);
        };
        let view = self.ports.ledger.read(self.now(), LoadSpec::keys([key])).await?;
        Ok(match view.get(&key).map(|stored| &stored.item) {
            Some(Item::Thumbnail(found)) if found.verdict == number => STANDARD.decode(&found.webp).ok(),
            _ => None,
        })
    }
}

async fn list_verdicts(app: &App, hotkey: Hotkey, before: u64, limit: u64) -> PortResult<Listing> {
    let miners = current_owners(app).await.miners();
    let (now, policy) = (app.now(), &app.policy);
    let rule =
        if policy.applies_incentives() { ListingRule::of(miners, policy) } else { ListingRule::default() };
    read_until_done(app, |view| rule.list(view, hotkey, before, limit, now, policy)).await
}

/// Loads the items that `list` asks for, until it has all.
async fn read_until_done(
    app: &App,
    list: impl Fn(&View) -> Result<Listing, LoadSpec> + Send,
) -> PortResult<Listing> {
    let mut view = View::default();
    loop {
        let load = match list(&view) {
            Ok(listing) => return Ok(listing),
            Err(load) => load,
        };
        let more = app.ports.ledger.read(app.now(), load.clone()).await?;
        for key in load.keys {
            view.insert(key, more.get(&key).cloned());
        }
    }
}

/// What is kept with a verdict that is given now.
pub(crate) fn verdict_note(app: &App, thumbnail: Option<&[u8]>) -> Note {
    Note { rules: app.rules_version, thumbnail: thumbnail.map(|webp| STANDARD.encode(webp)) }
}
