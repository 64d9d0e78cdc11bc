//! The context of one attempt at a task: whether the object is still wanted, and the warnings for its client.

use std::collections::BTreeMap;
use std::time::Duration;

use futures_util::future::BoxFuture;
use parking_lot::Mutex;
use serde_json::json;
use sn17_core::policy::TaskRules;
use sn17_picture::{Frame, Picture};
use sn17_teams::decisions::warnings::SEED_IGNORED;
use sn17_teams::model::category::Category;
use sn17_teams::model::paid_job::Demand;
use sn17_wire::inputs::{OptionValues, View};
use sn17_wire::synapse::{PromptKind, ProtocolTask};
use sn17_wire::v1::Warning;
use tokio::sync::watch;
use tokio::time::Instant;

use crate::failure::{not_started, withdrawn};
use crate::prompt::{decode_picture, png_or_jpeg, short_hash};

/// Enough to decode an image of 4096 by 4096 pixels.
const IMAGE_MEMORY_BYTES: u64 = 256 << 20;

/// What a task has in addition to its prompt and its seed.
#[derive(Clone, Debug, Default)]
pub struct Inputs {
    /// The views other than the front.
    pub views: BTreeMap<View, Vec<u8>>,
    pub options: OptionValues,
}

impl Inputs {
    /// All images of an image task, including the front, as PNG or JPEG.
    pub(crate) fn images(&self, task: &ProtocolTask) -> anyhow::Result<BTreeMap<View, Vec<u8>>> {
        let images = self.views.clone().into_iter().chain([(View::Front, decode_picture(task)?)]);
        images.map(|(view, image)| Ok((view, png_or_jpeg(image)?))).collect()
    }
}

/// Asks the network now. None if that does not answer.
pub type Ask<'a> = &'a (dyn Fn() -> BoxFuture<'a, Option<Demand>> + Sync);

/// The standing of one task. The default is wanted for good.
#[derive(Default)]
#[expect(missing_debug_implementations, reason = "it holds a closure")]
pub struct Order<'a> {
    /// The network's last word.
    pub latest: Option<watch::Receiver<Demand>>,
    /// Without it, the last word also allows a paid request.
    pub ask: Option<Ask<'a>>,
    /// Set on demand, where `--timeout` does not end a paid job. From this instant on, the attempt stops waiting for the job,
    /// and a later attempt resumes it.
    pub parks_at: Option<Instant>,
    /// Set on a host that pays for waiting. The attempt never sleeps: it ends with [`StillRunning`](crate::StillRunning) or
    /// with the first error, and the caller schedules the next attempt.
    pub is_stepwise: bool,
    /// Whether a stepwise attempt leaves a slow download running, and ends with [`StillRunning`](crate::StillRunning).
    pub downloads_in_background: bool,
    /// The task's [`request_hash`]. Without it, no job is taken over from an earlier task, or left to a later task.
    pub request: Option<String>,
    /// The `Retry-After` of the response that has ended a stepwise attempt.
    pub retry_after: Mutex<Duration>,
    pub warnings: Mutex<Vec<Warning>>,
    pub inputs: Inputs,
    /// The image that was generated from the text prompt, and passed to the 3D generator.
    pub generated_image: Mutex<Option<Vec<u8>>>,
}

impl Order<'_> {
    /// The generated image, no larger than an input image, and without its metadata.
    pub async fn take_generated_image(&self) -> Option<Vec<u8>> {
        let image = self.generated_image.lock().take()?;
        let rules = TaskRules::default();
        let frame = Frame { side_max: rules.image_pixels_max, bytes_max: rules.image_bytes_max };
        let fit =
            move || Some(Picture::new(&image).ok()?.fitted(frame, IMAGE_MEMORY_BYTES).ok()?.into_owned());
        tokio::task::spawn_blocking(fit).await.ok()?
    }

    pub(crate) const fn is_on_demand(&self) -> bool {
        self.parks_at.is_some()
    }

    pub(crate) fn warn(&self, warning: Warning) {
        let mut warnings = self.warnings.lock();
        if !warnings.contains(&warning) {
            tracing::warn!("{}", warning.message);
            warnings.push(warning);
        }
    }

    pub(crate) fn latest(&self) -> Demand {
        self.latest.as_ref().map_or(Demand::Wanted, |latest| *latest.borrow())
    }

    /// What the network says at this moment, before money is spent.
    pub(crate) async fn confirmed(&self) -> anyhow::Result<Demand> {
        let Some(ask) = self.ask else { return Ok(self.latest()) };
        let message = "the network does not say whether the task is still wanted";
        ask().await.ok_or_else(|| not_started(Category::Unreachable, message.to_owned()))
    }

    /// Gives up work that can be dropped at any time, as soon as the task is gone.
    pub(crate) async fn unless_gone<T>(
        &self,
        work: impl Future<Output = anyhow::Result<T>>,
    ) -> anyhow::Result<T> {
        let Some(mut latest) = self.latest.clone() else { return work.await };
        let gone = async { latest.wait_for(|demand| *demand == Demand::Gone).await.map(drop) };
        tokio::select! {
            biased;
            Ok(()) = gone => Err(withdrawn()),
            done = work => done,
        }
    }
}

/// Equal for the tasks of one `miner` that ask for the same object, such as a task and its retry.
pub fn request_hash(miner: &str, task: &ProtocolTask, chosen_seed: Option<u32>, inputs: &Inputs) -> String {
    let views = Vec::from_iter(inputs.views.iter().map(|(view, image)| (view.name(), short_hash(image))));
    let is_text = task.kind == PromptKind::Text;
    short_hash(
        json!([miner, is_text, short_hash(&task.prompt), chosen_seed, views, inputs.options]).to_string(),
    )
}

pub(crate) fn seed_ignored() -> Warning {
    Warning::new(SEED_IGNORED, "the generator rejects the seed, so the object was generated without it")
}

pub(crate) fn option_ignored(name: &str) -> Warning {
    let message =
        format!("the generator rejects the option `{name}`, so the object was generated without it");
    Warning::new("option_ignored", message)
}
