//! The adapter for Gradio apps, versions 4 to 6. It calls an app's functions as its web page would, in one session.

mod login;
mod quota;

use std::collections::BTreeMap;

use anyhow::{Context as _, ensure};
use reqwest::StatusCode;
use serde::Deserialize;
use serde_json::{Value, json};
use sn17_program::host;
use sn17_teams::model::category::Category;
use sn17_wire::synapse::{PromptKind, ProtocolTask};

use crate::cancel::CancelOnDrop;
use crate::download;
use crate::hold::Hold;
use crate::order::Inputs;
use crate::parameters::Parameters;
use crate::placeholders::{Values, plain};
use crate::preset::{Call, Request, Steps};
use crate::service::{POLL_TIMEOUT, Service};

/// TRELLIS.2 sends its previews within an event.
const EVENT_BYTES_MAX: usize = 128 << 20;

#[derive(Debug)]
pub(crate) struct Gradio {
    pub(crate) service: Service,
    pub(crate) steps: Steps<Call>,
    pub(crate) parameters: Parameters,
    /// Lasts until a Space has GPU time again.
    pub(crate) hold: Hold,
}

/// An app's description of itself.
#[derive(Deserialize)]
struct Config {
    /// Of all other routes. Version 4 has none.
    #[serde(default)]
    api_prefix: String,
    dependencies: Vec<Value>,
    #[serde(default)]
    components: Vec<Value>,
}

impl Gradio {
    /// Fails unless the app runs and has the preset's functions.
    pub(crate) async fn check(&self) -> anyhow::Result<()> {
        let config = self.config().await?;
        self.steps.lists().into_iter().flatten().try_for_each(|call| self.function(&config, call).map(drop))
    }

    async fn config(&self) -> anyhow::Result<Config> {
        let service = &self.service;
        let ask =
            async || service.send(service.request(&Request::get("/config"))?.timeout(POLL_TIMEOUT)).await;
        let mut reply = ask().await?;
        // An app forgets its logins when it is restarted.
        if reply.status == StatusCode::UNAUTHORIZED && !service.has_key() {
            login::log_in(service).await?;
            reply = ask().await?;
        }
        service.check_status(&reply)?;
        let config = serde_json::from_value(reply.json.take());
        config.map_err(|_| service.failure(&format!("is not a Gradio app: {}", service.message(&reply))))
    }

    /// Its index, and the defaults of its inputs.
    fn function(&self, config: &Config, call: &Call) -> anyhow::Result<(u64, Vec<Value>)> {
        let name = call.call.trim_start_matches('/');
        let Some((place, function)) =
            (0..).zip(&config.dependencies).find(|(_, one)| one["api_name"] == name)
        else {
            let names: Vec<&str> =
                config.dependencies.iter().filter_map(|one| one["api_name"].as_str()).collect();
            let names = self.service.quote(names.join(", "));
            return Err(self
                .service
                .failure(&format!("has no function `{name}`, but {names}; choose or write another preset")));
        };
        let default = |input: &Value| {
            let component =
                config.components.iter().find(|one| one["id"] == *input && one["type"] != "state");
            component.map_or(Value::Null, |component| component["props"]["value"].clone())
        };
        let defaults = function["inputs"].as_array().into_iter().flatten().map(default).collect();
        Ok((function["id"].as_u64().unwrap_or(place), defaults))
    }

    pub(crate) async fn generate(&self, task: &ProtocolTask, inputs: &Inputs) -> anyhow::Result<Vec<u8>> {
        let calls = self.steps.for_task(task.kind, inputs)?;
        let config = self.config().await?;
        let session = format!("{:032x}", host::random());
        let heartbeat =
            self.service.request(&Request::get(format!("{}/heartbeat/{session}", config.api_prefix)))?;
        // When this closes, the app frees the session's state and files. Nothing waits for its answer, which a proxy may hold back.
        let keep_session = async {
            let _open = self.service.open(heartbeat).await;
            std::future::pending().await
        };
        tokio::select! {
            biased;
            never = keep_session => never,
            file = self.run(task, inputs, calls, &config, &session) => file,
        }
    }

    async fn run(
        &self,
        task: &ProtocolTask,
        inputs: &Inputs,
        calls: &[Call],
        config: &Config,
        session: &str,
    ) -> anyhow::Result<Vec<u8>> {
        let service = &self.service;
        let prefix = &config.api_prefix;
        let mut values = self.parameters.values(task, &inputs.options);
        if task.kind == PromptKind::Image {
            let mut files = BTreeMap::new();
            for (view, image) in inputs.images(task)? {
                let paths = service
                    .json(service.upload(&Request::post(format!("{prefix}/upload")), "files", &image)?)
                    .await?;
                files.insert(view, json!({ "path": paths[0], "meta": { "_type": "gradio.FileData" } }));
            }
            self.parameters.set_views(&mut values, &files);
        }
        let mut outputs = Value::Null;
        for call in calls {
            outputs = self.call(config, session, call, &values).await?;
            let missing = |at| service.failure(&format!("returns nothing at `{at}` from `{}`", call.call));
            values.0.extend(values.found_in(&outputs, &call.save).map_err(missing)?.0);
        }
        let pointers = calls.last().map(|last| &last.file[..]).filter(|pointers| !pointers.is_empty());
        let found = download::find(service, &outputs, pointers.unwrap_or(&[String::new()]))?;
        // Behind a proxy, an app does not know the address at which we reach it.
        match found.split_once("/file=") {
            Some((_, path)) => {
                download::download(service, &format!("{prefix}/file={path}"), download::RETRY_SECS).await
            }
            None => download::fetch(service, found, download::RETRY_SECS).await,
        }
    }

    /// The function's outputs.
    async fn call(
        &self,
        config: &Config,
        session: &str,
        call: &Call,
        values: &Values,
    ) -> anyhow::Result<Value> {
        let (service, prefix) = (&self.service, &config.api_prefix);
        let (index, mut data) = self.function(config, call)?;
        for (input, given) in data.iter_mut().zip(&call.data) {
            if !given.is_null() && !values.is_unset(given) {
                *input = values.fill(given);
            }
        }
        let post = |route: &str, member: &str, value: &Value| {
            let body = json!({ "fn_index": index, "session_hash": session, member: value });
            service.request(&Request::post(format!("{prefix}{route}"))).map(|request| request.json(&body))
        };
        let joined = service.json(post("/queue/join", "data", &data.into())?).await?;
        let cancel = CancelOnDrop(vec![post("/cancel", "event_id", &joined["event_id"])?]);
        let mut ended = self.last_event(&format!("{prefix}/queue/data?session_hash={session}")).await?;
        cancel.disarm();
        if ended["success"] != true {
            self.check_quota(&ended, values)?;
            let cause = service.stated_error(&ended["output"]).or_else(|| service.stated_error(&ended));
            let cause = cause.as_deref().unwrap_or("the app reports no cause; see its log");
            return Err(service.failure(&format!("has failed in `{}`: {cause}", call.call)));
        }
        Ok(ended.pointer_mut("/output/data").map(Value::take).unwrap_or_default())
    }

    /// Pauses the generator, and fails, if a failed call's last event says that the Space's GPU quota is used up.
    fn check_quota(&self, ended: &Value, values: &Values) -> anyhow::Result<()> {
        let error =
            json!([ended["output"]["error"], ended["output"]["title"], ended["title"], ended["message"]]);
        let prompt = values.0.get("prompt").map(plain).unwrap_or_default();
        if let Some(wait) = quota::wait_for_quota(&error.to_string(), &prompt) {
            let cause = "the Space's GPU quota is used up; a Hugging Face token in a preset's `key` has a larger quota";
            self.hold.begin(Category::OutOfCredit, cause.to_owned(), wait);
        }
        self.hold.check()
    }

    /// Reads server-sent events, each of which Gradio writes as one line of JSON.
    async fn last_event(&self, route: &str) -> anyhow::Result<Value> {
        let service = &self.service;
        let mut events = service.open(service.request(&Request::get(route))?).await?;
        let mut line = Vec::new();
        loop {
            let chunk = events.chunk().await.map_err(|error| service.broken(error))?;
            let chunk = chunk.with_context(|| {
                format!("{} has closed the connection before the job's end", service.name)
            })?;
            for piece in chunk.split_inclusive(|byte| *byte == b'\n') {
                ensure!(
                    line.len() < EVENT_BYTES_MAX,
                    "{} sends an event of over {EVENT_BYTES_MAX} bytes",
                    service.name
                );
                line.extend_from_slice(piece);
                if !piece.ends_with(b"\n") {
                    continue;
                }
                let event: Value = serde_json::from_slice(line.strip_prefix(b"data:").unwrap_or_default())
                    .unwrap_or_default();
                if event["msg"] == "process_completed" || event["msg"] == "unexpected_error" {
                    return Ok(event);
                }
                line.clear();
            }
        }
    }
}
