//! Gives a task's further views to its miners, and takes the images that miners generate from a text prompt.

use bytes::Bytes;
use sn17_core::{Hotkey, TaskId};
use sn17_teams::decisions::generated_image;
use sn17_teams::model::queue::parking::is_unfinished_holder;
use sn17_wire::inputs::View;

use crate::App;
use crate::files::attached_images::uploaded_image_key;
use crate::files::blobs::{put, whole};
use crate::ports::PortResult;
use crate::transaction::{latest_task, transact};

impl App {
    /// A view of a task on which this miner is working. `None` for any other task, and if the view does not exist.
    /// `has_room` gets the size before the image is read.
    pub async fn view_for_miner(
        &self,
        hotkey: Hotkey,
        id: TaskId,
        view: View,
        has_room: impl FnOnce(u64) -> bool + Send,
    ) -> PortResult<Option<Bytes>> {
        let task = latest_task(self, id).await?.filter(|task| is_unfinished_holder(task, hotkey));
        let Some(task) = task else { return Ok(None) };
        let Some(image) = self.view_image(&task, view).await? else { return Ok(None) };
        whole(image, view.name(), self.policy.tasks.image_bytes_max as u64, has_room).await.map(Some)
    }

    /// Whether this miner is working on a text task of an on-demand network.
    pub async fn expects_generated_image(&self, hotkey: Hotkey, id: TaskId) -> PortResult<bool> {
        let task = latest_task(self, id).await?;
        Ok(self.policy.has_entries() && task.is_some_and(|task| generated_image::is_expected(&task, hotkey)))
    }

    /// Stores an [expected](Self::expects_generated_image) image that the caller has checked. Replaces the miner's earlier image.
    pub async fn store_generated_image(&self, hotkey: Hotkey, id: TaskId, image: Bytes) -> PortResult<()> {
        let key = uploaded_image_key(id, hotkey);
        put(&*self.ports.blobs, &key, image).await?;
        if !transact(self, move |tx| generated_image::record(tx, id, hotkey)).await? {
            self.ports.blobs.delete(&key).await?;
        }
        Ok(())
    }
}
