//! How a chat request reaches its model.

use std::fmt::Debug;

use async_trait::async_trait;
use bytes::Bytes;
use reqwest::{Client, Response, Url};

/// Takes the JSON of an OpenAI chat request, and returns the response in OpenAI's format. A provider with another API translates
/// both, so that limits, retries and budgets stay in [`Chat`](crate::Chat).
#[async_trait]
pub trait Transport: Debug + Send + Sync {
    async fn send(&self, request: Bytes) -> reqwest::Result<Response>;
}

/// A server that offers OpenAI's API.
#[derive(Debug)]
pub(crate) struct OpenAiServer {
    pub(crate) client: Client,
    pub(crate) url: Url,
}

#[async_trait]
impl Transport for OpenAiServer {
    async fn send(&self, request: Bytes) -> reqwest::Result<Response> {
        self.client.post(self.url.clone()).body(request).send().await
    }
}
