//! A client of a demo's network. It uses HTTP, like any other client.

use anyhow::Context as _;
use bytes::Bytes;
use reqwest::RequestBuilder;
use reqwest::multipart::Form;
use serde::de::DeserializeOwned;
use sn17_serve::Server;
use sn17_wire::v1::TaskReply;

pub(super) struct Client {
    http: reqwest::Client,
    /// The network's URL, without a path.
    pub(super) base: String,
    pub(super) key: String,
}

impl Client {
    pub(super) async fn new(network: &Server) -> anyhow::Result<Self> {
        let key = network.app.add_key("demo", sn17_app::KeyLimits::default()).await?.text;
        // On a busy machine a kept connection may be used just as the network closes it for being idle.
        let http = sn17_outbound::client_builder().no_proxy().pool_max_idle_per_host(0).build()?;
        Ok(Self { http, base: format!("http://{}", network.address), key })
    }

    /// Adds a task for as many miners as the policy says, and returns its id.
    pub(super) async fn ask_in_words(&self, prompt: &str) -> anyhow::Result<String> {
        self.ask(Form::new().text("prompt", prompt.to_owned())).await
    }

    /// Adds a task for one miner, and returns its id.
    pub(super) async fn ask_one_miner_by_picture(&self, png: Vec<u8>) -> anyhow::Result<String> {
        let picture = reqwest::multipart::Part::bytes(png).file_name("prompt.png");
        self.ask(Form::new().text("results", "1").part("image", picture)).await
    }

    async fn ask(&self, form: Form) -> anyhow::Result<String> {
        let request = self.http.post(format!("{}/v1/tasks", self.base)).multipart(form);
        let body = self.send(request).await.context("the client cannot create its task")?;
        Ok(serde_json::from_slice::<TaskReply>(&body)?.id)
    }

    pub(super) async fn get<T: DeserializeOwned>(&self, path: &str) -> anyhow::Result<T> {
        let body = self.file(path).await?;
        serde_json::from_slice(&body).with_context(|| format!("cannot read the response of {path}"))
    }

    pub(super) async fn file(&self, path: &str) -> anyhow::Result<Bytes> {
        let request = self.http.get(format!("{}{path}", self.base));
        self.send(request).await.with_context(|| format!("cannot get {path}"))
    }

    async fn send(&self, request: RequestBuilder) -> anyhow::Result<Bytes> {
        let response = request.header("x-api-key", &self.key).send().await?;
        let status = response.status();
        let body = response.bytes().await?;
        anyhow::ensure!(
            status.is_success(),
            "the network responded with {status}: {}",
            String::from_utf8_lossy(&body)
        );
        Ok(body)
    }
}
