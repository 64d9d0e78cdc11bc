//! Signs and sends requests to Bedrock's runtime API.

use std::time::SystemTime;

use anyhow::Context as _;
use aws_credential_types::Credentials;
use aws_credential_types::provider::{ProvideCredentials as _, SharedCredentialsProvider};
use aws_sigv4::http_request::{SignableBody, SignableRequest, SigningSettings, sign};
use aws_sigv4::sign::v4::SigningParams;
use aws_types::SdkConfig;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use reqwest::{Client, RequestBuilder, StatusCode};
use serde_json::Value;

use crate::errors::Rejection;

const SIGNING_NAME: &str = "bedrock";
/// A model's id is one segment of the path, in which the signature leaves only these characters unescaped.
const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');
/// An image of 1.5 megapixels has about 4 MB in base64.
const RESPONSE_BYTES_MAX: usize = 32 << 20;

/// Bedrock in one region.
#[derive(Clone, Debug)]
pub struct Bedrock {
    client: Client,
    credentials: SharedCredentialsProvider,
    region: String,
    url: String,
}

impl Bedrock {
    /// Uses the region of `config`, unless `region` names another.
    pub fn new(config: &SdkConfig, region: Option<&str>) -> anyhow::Result<Self> {
        let region =
            region.or_else(|| config.region().map(AsRef::as_ref)).context("AWS_REGION is not set")?;
        let url = match config.endpoint_url() {
            Some(url) => url.trim_end_matches('/').to_owned(),
            None => format!("https://bedrock-runtime.{region}.amazonaws.com"),
        };
        Ok(Self {
            client: sn17_llm::json_client(&url.parse()?, None)?,
            credentials: config.credentials_provider().context("there are no AWS credentials")?,
            region: region.to_owned(),
            url,
        })
    }

    pub fn url(&self) -> &str {
        &self.url
    }

    /// Calls an operation of a model once. The outer error means that no complete response has arrived.
    pub(crate) async fn call(
        &self,
        model: &str,
        operation: &str,
        body: &Value,
    ) -> reqwest::Result<Result<Value, Rejection>> {
        let url = format!("{}/model/{}/{operation}", self.url, utf8_percent_encode(model, ESCAPED));
        let (request, credentials) = match self.signed(&url, body.to_string()).await {
            Ok(signed) => signed,
            Err(error) => return Ok(Err(Rejection::unsigned(&error))),
        };
        let mut response = request.send().await?;
        let status = response.status();
        let kind = response.headers().get("x-amzn-errortype").and_then(|kind| kind.to_str().ok());
        let kind = kind.unwrap_or_default().to_owned();
        let body = sn17_outbound::read_within(&mut response, RESPONSE_BYTES_MAX).await?;
        let body: Value = serde_json::from_slice(&body.unwrap_or_default()).unwrap_or_default();
        if status == StatusCode::OK {
            return Ok(Ok(body));
        }
        Ok(Err(Rejection::new(status, &kind, &body).without(&credentials)))
    }

    async fn signed(&self, url: &str, body: String) -> anyhow::Result<(RequestBuilder, Credentials)> {
        let credentials = self.credentials.provide_credentials().await?;
        let identity = credentials.clone().into();
        let parameters = SigningParams::builder().identity(&identity).region(&self.region).name(SIGNING_NAME);
        let parameters = parameters.time(SystemTime::now()).settings(SigningSettings::default()).build()?;
        let signable =
            SignableRequest::new("POST", url, std::iter::empty(), SignableBody::Bytes(body.as_bytes()))?;
        let (signature, _) = sign(signable, &parameters.into())?.into_parts();
        let mut request = self.client.post(url).header("accept", "application/json").body(body);
        for (name, value) in signature.headers() {
            request = request.header(name, value);
        }
        Ok((request, credentials))
    }
}
