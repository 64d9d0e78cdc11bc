//! The gallery: a few winners of duels, whose splats anybody may fetch.
//!
//! Prompts come again, and a miner could hand in a published splat for its prompt. So the gallery is not the latest winners:
//! it has [`GALLERY_PLACES`] places, and a winner keeps its place for a day. Whoever copies everything gets no more objects
//! a day than that.
//!
//! No splat is copied for it. One record says which duels have the places, and the files are those of the winners'
//! submissions. A duel's prompt is drawn from the [`PromptBook`](crate::PromptBook), so it is never a client's.

use serde::{Deserialize, Serialize};
use sn17_core::glicko::Outcome;
use sn17_core::ledger::{LoadSpec, Stored};
use sn17_core::state::{Duel, DuelNonce, DuelState, Entry, Item, Key, ModelSet, Prompt};
use sn17_core::{Hotkey, TaskId, UnixMs};

use crate::App;
use crate::competition::duels::judged_duels;
use crate::files::blobs::blob_if_any;
use crate::files::migrate::former_blob;
use crate::files::pictures::{Picture, submission_picture};
use crate::ports::{BlobKey, BlobRead, PortResult};
use crate::records::{self, ONLY, Record};

/// Maximum number of winners in the gallery.
pub const GALLERY_PLACES: usize = 12;
/// Maximum size of a splat in the gallery, in bytes: every visitor loads one without being asked.
pub const GALLERY_SPLAT_BYTES_MAX: u64 = 8 << 20;
/// How long a winner keeps its place, in seconds.
const PLACE_SECS: u64 = 24 * 3600;
/// How long its files can be fetched after it was last listed, in seconds, for pages that are still open.
const GRACE_SECS: u64 = 600;
/// Number of latest duels among which winners are looked for.
const CANDIDATES: usize = 48;
/// The blob in which a store may hold the places instead of in a record.
const FORMER_PLACES: &str = "submissions/gallery.json";

/// The winner of a duel whose prompt is a text. Pictures are not published, so nobody could ask for the same again.
#[derive(Clone, Debug)]
pub struct Winner {
    pub nonce: DuelNonce,
    pub prompt: String,
    pub hotkey: Hotkey,
    pub uid: u16,
    pub score: f64,
    /// Whether synthetic model weights made the score.
    pub synthetic: bool,
    pub models: ModelSet,
    /// When the duel was judged.
    pub won: UnixMs,
    task: TaskId,
    /// Of its splat, once the submission has been read.
    sha256: Option<[u8; 32]>,
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
struct Place {
    duel: DuelNonce,
    until: UnixMs,
}

#[derive(Serialize, Deserialize)]
struct Places(Vec<Place>);

impl Record for Places {
    const KIND: &'static str = "gallery";
}

impl Winner {
    fn of(nonce: DuelNonce, duel: &Duel) -> Option<Self> {
        let (DuelState::Judged { ended, outcome, .. }, Prompt::Text(prompt)) = (&duel.state, &duel.prompt)
        else {
            return None;
        };
        let side = match outcome {
            Outcome::Left => &duel.left,
            Outcome::Right => &duel.right,
            Outcome::Draw => return None,
        };
        let Entry::Delivered { score, synthetic, models, .. } = side.entry else { return None };
        let (prompt, hotkey, uid) = (prompt.clone(), side.hotkey, side.uid);
        Some(Self {
            nonce,
            prompt,
            hotkey,
            uid,
            score,
            synthetic,
            models,
            won: *ended,
            task: duel.task,
            sha256: None,
        })
    }

    const fn submission(&self) -> Key {
        Key::Submission(self.task, self.hotkey)
    }
}

impl App {
    /// The winners in the gallery, the latest first. Free places are given to the latest winners of other prompts.
    pub async fn gallery(&self) -> PortResult<Vec<Winner>> {
        let now = self.now();
        let (rev, mut places) = load_places(self).await?;
        let taken: Vec<DuelNonce> =
            places.iter().filter(|place| now < place.until).map(|place| place.duel).collect();
        let mut winners = showable(self, winners_of(self, &taken).await?).await?;
        let free = GALLERY_PLACES.saturating_sub(taken.len());
        let new = if free > 0 { new_winners(self, &winners, free).await? } else { Vec::new() };
        if !new.is_empty() {
            let until = now.plus_secs(PLACE_SECS);
            places.extend(new.iter().map(|winner| Place { duel: winner.nonce, until }));
            match records::write(&*self.ports.ledger, now, ONLY, rev, Some(&Places(places))).await {
                Ok(true) => winners.extend(new),
                // Another request was faster, and has chosen among the same duels.
                Ok(false) => {
                    let (_, places) = load_places(self).await?;
                    winners.extend(
                        new.into_iter().filter(|new| places.iter().any(|place| place.duel == new.nonce)),
                    );
                }
                Err(error) => tracing::warn!(%error, "cannot add winners to the gallery"),
            }
        }
        winners.sort_by_key(|winner| std::cmp::Reverse(winner.nonce));
        Ok(winners)
    }

    /// The winner of this duel, if it has a place in the gallery.
    pub async fn gallery_winner(&self, nonce: DuelNonce) -> PortResult<Option<Winner>> {
        if !load_places(self).await?.1.iter().any(|place| place.duel == nonce) {
            return Ok(None);
        }
        Ok(winners_of(self, &[nonce]).await?.pop().filter(|winner| self.prompt_check.allows(&winner.prompt)))
    }

    /// A winner's splat as it was submitted. None if that has expired.
    pub async fn winner_splat(&self, winner: &Winner) -> PortResult<Option<BlobRead>> {
        let view = self.ports.ledger.read(self.now(), LoadSpec::keys([winner.submission()])).await?;
        let submission = view.submission(winner.task, &winner.hotkey);
        let Some(blob) = submission.and_then(|(_, submission)| submission.blob.clone()) else {
            return Ok(None);
        };
        blob_if_any(self, &BlobKey(blob)).await
    }

    /// A picture of a winner's splat. None if there is none.
    pub async fn winner_picture(&self, winner: &Winner, picture: Picture) -> PortResult<Option<BlobRead>> {
        submission_picture(self, winner.task, winner.hotkey, picture).await
    }
}

/// The revision of their record, and the places whose files can be fetched.
async fn load_places(app: &App) -> PortResult<(Option<u64>, Vec<Place>)> {
    let now = app.now();
    let (rev, mut places): (_, Vec<Place>) =
        match records::read::<Places>(&*app.ports.ledger, now, ONLY).await? {
            Some(found) => (Some(found.rev), found.value.0),
            None => {
                let json = former_blob(&*app.ports.blobs, FORMER_PLACES).await?.unwrap_or_default();
                (None, serde_json::from_slice(&json).unwrap_or_default())
            }
        };
    places.retain(|place| now < place.until.plus_secs(GRACE_SECS));
    Ok((rev, places))
}

async fn winners_of(app: &App, duels: &[DuelNonce]) -> PortResult<Vec<Winner>> {
    if duels.is_empty() {
        return Ok(Vec::new());
    }
    let load = LoadSpec::keys(duels.iter().copied().map(Key::Duel));
    let view = app.ports.ledger.read(app.now(), load).await?;
    Ok(duels.iter().filter_map(|nonce| Winner::of(*nonce, view.duel(*nonce)?.1)).collect())
}

/// At most `count` of the latest winners, each with a prompt and a file that no other one has.
async fn new_winners(app: &App, shown: &[Winner], count: usize) -> PortResult<Vec<Winner>> {
    let duels = judged_duels(app, app.policy.submissions.lifetime_secs, None, CANDIDATES).await?;
    let winner = |(nonce, stored): (DuelNonce, Stored)| {
        let Item::Duel(duel) = stored.item else { return None };
        Winner::of(nonce, &duel).filter(|winner| shown.iter().all(|other| other.prompt != winner.prompt))
    };
    let mut new: Vec<Winner> = Vec::new();
    for winner in showable(app, duels.into_iter().filter_map(winner).collect()).await? {
        if new.len() < count
            && new
                .iter()
                .chain(shown)
                .all(|other| other.prompt != winner.prompt && other.sha256 != winner.sha256)
        {
            new.push(winner);
        }
    }
    Ok(new)
}

/// Those whose splats are small enough and stay for a while, and whose prompts the operator has not refused since.
async fn showable(app: &App, mut winners: Vec<Winner>) -> PortResult<Vec<Winner>> {
    if winners.is_empty() {
        return Ok(winners);
    }
    let now = app.now();
    let view = app.ports.ledger.read(now, LoadSpec::keys(winners.iter().map(Winner::submission))).await?;
    winners.retain_mut(|winner| {
        let Some((stored, submission)) = view.submission(winner.task, &winner.hotkey) else {
            return false;
        };
        winner.sha256 = Some(submission.sha256);
        stored.expires.is_none_or(|expires| now.plus_secs(GRACE_SECS) < expires)
            && submission.bytes <= GALLERY_SPLAT_BYTES_MAX
            && app.prompt_check.allows(&winner.prompt)
    });
    Ok(winners)
}
