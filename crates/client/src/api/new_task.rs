//! Builds and sends the requests that create a task.

use std::collections::BTreeMap;

use anyhow::Context as _;
use reqwest::Method;
use serde_json::{Value, json};
use sn17_picture::Frame;
use sn17_program::host;
use sn17_teams::model::file_name::folded;
use sn17_teams::model::id::AssetId;
use sn17_wire::v1::{Usage, Warning};

use super::error::CallError;
use super::{Api, Failure, NO_CHOICE, OWN_CLOCK, Order, Ordered, task_id};
use crate::picture::{IMAGES_BYTES_MAX, Source, frame_of};

/// What a request does if the network's queue is full.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum FullQueue {
    /// Retries a few times, as after any other temporary failure.
    Retry,
    /// Fails at once, for a caller that shows the wait to its user.
    Fail,
}

/// The views and options of a task. Only an on-demand network accepts them.
#[derive(Debug, Default)]
pub(crate) struct Controls {
    /// The views other than the front, which is the task's image.
    pub(crate) side_views: BTreeMap<&'static str, Source>,
    pub(crate) options: BTreeMap<String, Value>,
}

/// A request whose images have been read and scaled.
#[derive(Debug)]
pub(crate) struct TaskRequest {
    path: String,
    body: Value,
    /// Stands for `path` and `body` in the fingerprint.
    identity: Option<String>,
    /// The body with its images at the default limits, if the network has other limits. It keeps the fingerprint stable.
    default_body: Option<Value>,
    has_image_url: bool,
    warnings: Vec<Warning>,
}

impl TaskRequest {
    /// Leaves out the labels if the network stores none.
    pub(crate) fn for_network(
        mut order: Order<'_>,
        controls: &Controls,
        account: &Usage,
    ) -> anyhow::Result<Self> {
        if account.library.is_none() {
            anyhow::ensure!(order.generators.is_empty(), NO_CHOICE);
            anyhow::ensure!(controls.side_views.is_empty(), unsupported("views"));
            anyhow::ensure!(controls.options.is_empty(), unsupported("options"));
            order.labels = None;
        }
        Self::new(order, controls, account)
    }

    /// Scales the images to the limits of the account's network.
    pub(super) fn new(order: Order<'_>, controls: &Controls, account: &Usage) -> anyhow::Result<Self> {
        let frame = frame_of(Some(account));
        let default_frame = frame_of(None);
        let mut request = Self::within(order, controls, frame)?;
        if frame != default_frame && order.image.is_some() {
            request.default_body = Some(Self::within(order, controls, default_frame)?.body);
        }
        Ok(request)
    }

    fn within(order: Order<'_>, controls: &Controls, frame: Frame) -> anyhow::Result<Self> {
        let Order { prompt, image, results, seed, webhook, queue_secs, labels, generators } = order;
        let bytes_max = frame.bytes_max.min(IMAGES_BYTES_MAX / (controls.side_views.len() + 1));
        let frame = Frame { bytes_max, ..frame };
        let has_image_url = matches!(image, Some(Source::Web(_)));
        let (image, scaled) = image.map(|image| image.field(frame)).transpose()?.unzip();
        let mut warnings = Vec::from_iter(scaled.flatten());
        let mut body =
            json!({ "prompt": prompt, "image": image, "results": results, "seed": seed, "webhook": webhook });
        // Unused fields stay out: an interrupted command finds its paid task by a hash of this body.
        if let Some(secs) = queue_secs {
            body["queue_secs"] = secs.into();
        }
        if let Some(labels) = labels {
            body["name"] = json!(labels.name);
            body["tags"] = json!(labels.tags);
        }
        if !generators.is_empty() {
            body["miners"] = json!(generators);
        }
        if !controls.options.is_empty() {
            body["options"] = json!(controls.options);
        }
        for (view, source) in &controls.side_views {
            let (image, scaled) = source.field(frame).with_context(|| format!("the {view} view"))?;
            body["views"][*view] = image.into();
            warnings.extend(scaled.map(|mut warning| {
                warning.message = format!("{view} view: {}", warning.message);
                warning
            }));
        }
        Ok(Self {
            path: "/v1/tasks".to_owned(),
            body,
            identity: None,
            default_body: None,
            has_image_url,
            warnings,
        })
    }

    /// Repeats a task, optionally with an edited prompt. In a library, the new task is the next version of the same asset.
    pub(crate) fn repeating(task: &str, same_seed: bool, prompt: Option<&str>) -> anyhow::Result<Self> {
        let path = format!("/v1/tasks/{}/again", task_id(task)?);
        let mut body = json!({ "same_seed": same_seed });
        if let Some(prompt) = prompt {
            body["prompt"] = prompt.into();
        }
        Ok(Self {
            path,
            body,
            identity: None,
            default_body: None,
            has_image_url: false,
            warnings: Vec::new(),
        })
    }

    /// For the repetition of an object that the user has given by name. The name stands for the new version once that has an
    /// object, and an interrupted command must recognise its request all the same.
    pub(crate) fn by_name(mut self, name: &str, asset: Option<AssetId>) -> Self {
        self.identity = Some(format!("again {} {}", folded(name.trim()), self.body));
        if let Some(asset) = asset {
            self.body["asset"] = json!(asset);
        }
        self
    }

    /// The same for identical requests, also after an upgrade or a change of the network's image limits.
    pub(crate) fn fingerprint(&self) -> blake3::Hash {
        let body = self.default_body.as_ref().unwrap_or(&self.body);
        let identity = self.identity.clone().unwrap_or_else(|| format!("{} {body}", self.path));
        blake3::hash(identity.as_bytes())
    }

    /// Rewords the network's error if the client knows a better remedy.
    fn explain(&self, error: anyhow::Error) -> anyhow::Error {
        let Some(message) = CallError::of(&error).map(|call| call.words.clone()) else { return error };
        if message.starts_with("`#/queue_secs`: ") {
            return anyhow::anyhow!(OWN_CLOCK);
        }
        match message.strip_prefix("`#/image`: ") {
            Some(reason) if self.has_image_url => anyhow::anyhow!(
                "the network cannot use this URL; download the image, and pass the file instead: {reason}"
            ),
            _ => error,
        }
    }
}

fn unsupported(feature: &str) -> String {
    format!("this network is a competition, and does not support {feature}; remove them from the request")
}

pub(crate) fn new_idempotency_key() -> String {
    format!("{:x}", host::random())
}

impl Api {
    /// Creates one task, however often the request is sent with this key.
    pub(crate) async fn submit(
        &self,
        request: &TaskRequest,
        idempotency_key: &str,
        full_queue: FullQueue,
    ) -> anyhow::Result<Ordered> {
        let is_final = |failure: &Failure| {
            full_queue == FullQueue::Fail
                && CallError::of(&failure.error).is_some_and(CallError::is_queue_full)
        };
        let post = async |body: &Value| {
            let post = self.request(Method::POST, &request.path)?.header("idempotency-key", idempotency_key);
            self.parse(&self.send_until(post.json(body), is_final).await?)
        };
        let mut task = post(&request.body).await;
        // An interrupted command may have used the key with images at the default limits.
        if let Some(body) =
            request.default_body.as_ref().filter(|_| task.as_ref().is_err_and(CallError::is_key_reused))
        {
            task = post(body).await;
        }
        match task {
            Ok(task) => Ok(Ordered { task, warnings: request.warnings.clone() }),
            Err(error) => Err(request.explain(error)),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::io::Cursor;

    use base64::Engine as _;
    use base64::prelude::BASE64_STANDARD;

    use super::*;

    /// A PNG of 1.2 MB, which fits into a request alone, but not four times.
    fn noise() -> Source {
        let mut pixels = vec![0; 640 * 640 * 3];
        blake3::Hasher::new().finalize_xof().fill(&mut pixels);
        let mut png = Cursor::new(Vec::new());
        image::RgbImage::from_raw(640, 640, pixels)
            .unwrap()
            .write_to(&mut png, image::ImageFormat::Png)
            .unwrap();
        Source::Data(format!("data:image/png;base64,{}", BASE64_STANDARD.encode(png.get_ref())))
    }

    #[test]
    fn four_views_fit_into_a_lambda_request() {
        let front = noise();
        let side_views = ["left", "back", "right"].map(|view| (view, noise())).into();
        let order = Order { image: Some(&front), ..Order::default() };
        let request =
            TaskRequest::within(order, &Controls { side_views, ..Controls::default() }, frame_of(None))
                .unwrap();
        assert_eq!(request.body["views"].as_object().unwrap().len(), 3);
        assert!(BASE64_STANDARD.encode(request.body.to_string()).len() < 6_000_000);
    }
}
