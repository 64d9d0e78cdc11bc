//! Generates images with Stability AI's text-to-image models, which share one request format.

use anyhow::{Context as _, anyhow, bail};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::json;

use crate::client::Bedrock;
use crate::errors::Rejection;

impl Bedrock {
    /// Requests one square image. The model chooses a random seed.
    pub async fn image(&self, model: &str, prompt: &str) -> anyhow::Result<Vec<u8>> {
        let request = json!({ "prompt": prompt, "aspect_ratio": "1:1", "output_format": "jpeg" });
        let called = self.call(model, "invoke", &request).await;
        let response = match called.map_err(|error| anyhow!(sn17_llm::with_sources(&error.without_url())))? {
            Ok(response) => response,
            Err(Rejection { status, kind, message }) => {
                bail!("Bedrock responded with {} ({kind}): {message}", status.as_u16())
            }
        };
        // A filtered request has the status 200.
        if let Some(reason) = response["finish_reasons"][0].as_str() {
            bail!("the model returned no image: {reason}");
        }
        let image = response["images"][0]
            .as_str()
            .context("the response has no image; only Stability's models are supported")?;
        STANDARD.decode(image).context("the response's image is not base64")
    }
}
