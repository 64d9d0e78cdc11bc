//! The pictures of a submission: what they are, and where they are stored.

use bytes::Bytes;
use sn17_core::state::TaskResult;
use sn17_core::{Hotkey, TaskId, keeping};

use crate::App;
use crate::blobs::put;
use crate::ports::{BlobKey, PortResult};

/// The pictures of a splat: PNG, and an animated WebP.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Previews {
    pub front: Bytes,
    /// The duel's grid of 2×2 views.
    pub grid: Bytes,
    /// The same views in neutral colours, which make painted text hard to read.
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

/// The blob key of a submission's picture.
pub(crate) fn preview_key(task: TaskId, hotkey: Hotkey, picture: Picture) -> BlobKey {
    BlobKey(format!("previews/{task}/{}.{}", sn17_wire::ss58::encode(&hotkey), picture.name()))
}

/// The blob key of a result's picture, which lies beside its splat if that is kept.
pub(crate) fn picture_key(task: TaskId, result: &TaskResult, picture: Picture) -> BlobKey {
    if result.blob.starts_with(keeping::FOLDER) {
        BlobKey(format!("{}.{}", result.blob, picture.name()))
    } else {
        preview_key(task, result.hotkey, picture)
    }
}

impl App {
    /// Stores the pictures of a submission.
    pub(crate) async fn keep_previews(
        &self,
        task: TaskId,
        hotkey: Hotkey,
        previews: Option<Previews>,
    ) -> PortResult<()> {
        let Some(Previews { front, grid, neutral, turntable }) = previews else { return Ok(()) };
        for (picture, bytes) in [
            (Picture::Front, front),
            (Picture::Grid, grid),
            (Picture::Neutral, neutral),
            (Picture::Turntable, turntable),
        ] {
            put(&*self.ports.blobs, &preview_key(task, hotkey, picture), bytes).await?;
        }
        Ok(())
    }
}
