//! The pictures of a submission: what they are, and where they are stored.

mod bundle;
mod migrate;

use bytes::Bytes;
use sn17_core::state::TaskResult;
use sn17_core::{Hotkey, TaskId, ss58};

use crate::App;
use crate::files::blobs::{beside_kept, blob_if_any, put, whole};
use crate::ports::{BlobKey, BlobRead, PortResult};

/// Largest picture that a judge is shown, in bytes.
const PICTURE_BYTES_MAX: u64 = 16 << 20;

/// The pictures of a splat: PNG, and an animated WebP.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Previews {
    pub front: Bytes,
    /// The duel's grid of 2×2 views.
    pub grid: Bytes,
    /// The same views in neutral colours, which make painted text hard to read. A scorer leaves it out for the built-in judge.
    pub neutral: Bytes,
    /// One turn of the object.
    pub turntable: Bytes,
}

/// The kinds of pictures that are stored of a submission.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Picture {
    /// The front view, PNG.
    Front,
    /// The duel's grid of 2×2 views, PNG.
    Grid,
    /// The same grid in neutral colours, for the judge alone, PNG.
    Neutral,
    /// One turn of the object, animated WebP.
    Turntable,
}

impl Picture {
    const fn name(self) -> &'static str {
        match self {
            Self::Front => "front.png",
            Self::Grid => "grid.png",
            Self::Neutral => "neutral.png",
            Self::Turntable => "turntable.webp",
        }
    }
}

/// The blob with all pictures of a submission.
pub(crate) fn bundle_key(task: TaskId, hotkey: Hotkey) -> BlobKey {
    BlobKey(format!("previews/{task}/{}.pictures", ss58::encode(&hotkey)))
}

/// Every blob that may hold the pictures of a submission.
pub(crate) fn preview_keys(task: TaskId, hotkey: Hotkey) -> impl Iterator<Item = BlobKey> {
    let pictures = [Picture::Front, Picture::Grid, Picture::Neutral, Picture::Turntable];
    pictures
        .map(|picture| migrate::single_key(task, hotkey, picture))
        .into_iter()
        .chain([bundle_key(task, hotkey)])
}

/// The blob of a picture that lies beside a kept or filed splat. None for any other splat.
pub(crate) fn kept_key(splat: &str, picture: Picture) -> Option<BlobKey> {
    beside_kept(splat, picture.name())
}

impl App {
    /// A picture of one of the task's results, also while the task is open. None if there is none.
    pub async fn result_picture(
        &self,
        id: TaskId,
        result: &TaskResult,
        picture: Picture,
    ) -> PortResult<Option<BlobRead>> {
        picture_beside(self, id, result.hotkey, &result.blob, picture).await
    }
}

/// Stores the pictures of a submission.
pub(crate) async fn keep_previews(
    app: &App,
    task: TaskId,
    hotkey: Hotkey,
    previews: &Previews,
) -> PortResult<()> {
    put(&*app.ports.blobs, &bundle_key(task, hotkey), bundle::pack(previews)).await
}

/// A picture of a submission. None if there is none.
pub(crate) async fn submission_picture(
    app: &App,
    task: TaskId,
    hotkey: Hotkey,
    picture: Picture,
) -> PortResult<Option<BlobRead>> {
    let key = bundle_key(task, hotkey);
    match blob_if_any(app, &key).await? {
        Some(bundle) => bundle::unpack(key, bundle, picture).await.map(Some),
        None => blob_if_any(app, &migrate::single_key(task, hotkey, picture)).await,
    }
}

/// The same, read whole.
pub(crate) async fn whole_picture(
    app: &App,
    task: TaskId,
    hotkey: Hotkey,
    picture: Picture,
) -> PortResult<Option<Bytes>> {
    let Some(read) = submission_picture(app, task, hotkey, picture).await? else { return Ok(None) };
    let name = format!("{} of task {task}", picture.name());
    whole(read, &name, PICTURE_BYTES_MAX, |_| true).await.map(Some)
}

/// The same for the object of this miner whose splat is in the blob `splat`.
pub(crate) async fn picture_beside(
    app: &App,
    id: TaskId,
    hotkey: Hotkey,
    splat: &str,
    picture: Picture,
) -> PortResult<Option<BlobRead>> {
    match kept_key(splat, picture) {
        Some(key) => blob_if_any(app, &key).await,
        None => submission_picture(app, id, hotkey, picture).await,
    }
}

/// The pictures that a client can fetch.
pub(crate) const PICTURES: [Picture; 3] = [Picture::Front, Picture::Grid, Picture::Turntable];
