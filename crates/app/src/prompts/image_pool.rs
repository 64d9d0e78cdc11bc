//! Keeps a process's copy of the generated images up to date.

use parking_lot::Mutex;
use sn17_core::UnixMs;
use sn17_core::prompts::generated_images::GeneratedImages;

use crate::App;
use crate::process::freshness::is_fresh;
use crate::records::ONLY;

/// When this process reads the record again.
pub(crate) type ReadAgainAt = Mutex<UnixMs>;

impl App {
    /// Gives synthetic tasks and duels the images that [`App::generate_image`] has stored, in this process or in another.
    #[must_use]
    pub fn with_generated_images(mut self) -> Self {
        self.generated_images = Some(ReadAgainAt::default());
        self
    }
}

/// Reads the record if a read is due. After a failure, the process draws no generated images until the next read.
pub(crate) async fn follow_generated_images(app: &App) {
    let Some(read_again_at) = &app.generated_images else { return };
    if !app.policy.makes_duels() {
        return;
    }
    let now = app.now();
    let interval_secs = app.policy.collector.retry_secs;
    {
        let mut read_again_at = read_again_at.lock();
        if is_fresh(*read_again_at, interval_secs.saturating_mul(1000), now) {
            return;
        }
        *read_again_at = now.plus_secs(interval_secs);
    }
    let record = app.record::<GeneratedImages>(ONLY).await.unwrap_or_else(|error| {
        tracing::warn!(%error, "cannot read the generated images");
        None
    });
    let mut images = record.unwrap_or_default().live;
    images.retain(|image| image.is_live(now));
    app.prompts.replace_generated(images);
}
