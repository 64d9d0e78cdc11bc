//! The adapter for ComfyUI: it queues the user's workflow, and fetches the 3D file that this saves.

mod outputs;

use std::time::Duration;

use anyhow::ensure;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::{Value, json};
use sn17_program::host;
use sn17_wire::synapse::{PromptKind, ProtocolTask};

use crate::backoff::Backoff;
use crate::cancel::CancelOnDrop;
use crate::download::download;
use crate::failure::{OtherKindOnly, Permanent};
use crate::key::{ApiKey, Environment};
use crate::placeholders::{Values, descendants, plain};
use crate::preset::{Key, Request};
use crate::prompt::{png_or_jpeg, seed_of};
use crate::service::Service;
use crate::workflow::Workflow;

/// The server answers slowly or not at all while it loads a model.
const LOST_POLLS_MAX: u32 = 10;
const PARTNER_KEY_VARIABLE: &str = "SN17_COMFY_KEY";
/// Parts of the names of the nodes that save or show a 3D file.
const SIGNS_OF_3D: [&str; 6] = ["3d", "glb", "mesh", "splat", "gaussian", "ply"];

#[derive(Debug)]
pub(crate) struct ComfyUi {
    pub(crate) service: Service,
    pub(crate) workflow: Workflow,
    /// For partner nodes, which ComfyUI's own window pays with its user's login.
    partner_key: Option<ApiKey>,
}

/// A job that ComfyUI has taken.
struct Queued {
    id: String,
    /// It leaves out the outputs that need a node with an error, and runs the others.
    node_errors: Value,
}

impl ComfyUi {
    pub(crate) fn new(
        service: Service,
        workflow: Workflow,
        environment: Environment<'_>,
    ) -> anyhow::Result<Self> {
        let mut partner_key = None;
        if environment(PARTNER_KEY_VARIABLE).is_some_and(|key| !key.trim().is_empty()) {
            sn17_outbound::check_secrecy(service.base.as_str())?;
            let key = Key {
                variable: PARTNER_KEY_VARIABLE.into(),
                header: "x-api-key".into(),
                prefix: String::new(),
            };
            partner_key = Some(ApiKey::read(&key, environment)?);
        }
        Ok(Self { service, workflow, partner_key })
    }

    pub(crate) fn advice(&self) -> Option<String> {
        let words = "no input of the workflow gets the task's seed, so the same prompt always gives the same object: write {seed} \
                     into the input that should get it";
        (!self.workflow.takes_seed()).then(|| words.to_owned())
    }

    pub(crate) async fn check(&self) -> anyhow::Result<()> {
        self.service.get("/queue").await.map(drop)
    }

    pub(crate) async fn generate(&self, task: &ProtocolTask) -> anyhow::Result<Vec<u8>> {
        ensure!(task.kind == self.workflow.takes, OtherKindOnly(task.kind));
        let Queued { id, node_errors } = self.queue(task).await?;
        let cancel = CancelOnDrop(vec![
            self.service.request(&Request::post("/queue"))?.json(&json!({ "delete": [id] })),
            self.service.request(&Request::post("/interrupt"))?.json(&json!({ "prompt_id": id })),
        ]);
        self.check_dropped_outputs(&node_errors)?;
        let ended = self.wait_for(&id).await?;
        cancel.disarm();
        if ended["status"]["status_str"] == "error" {
            let exception =
                descendants(&ended["status"]).into_iter().find(|one| one["exception_message"].is_string());
            let cause = exception
                .map(|one| format!("{}: {}", plain(&one["node_type"]), plain(&one["exception_message"])));
            let cause = self.quote(cause.as_deref().unwrap_or("it was interrupted"));
            let needs_key = cause.contains("login first") && self.partner_key.is_none();
            let advice = if needs_key {
                format!("; put your key of comfy.org into {PARTNER_KEY_VARIABLE}")
            } else {
                String::new()
            };
            return Err(self.service.failure(&format!("has failed: {cause}{advice}")));
        }
        let queries = outputs::object_queries(&ended["outputs"], &self.workflow);
        self.fetch_first(&queries.map_err(|words| self.service.failure(&words))?).await
    }

    async fn fetch_first(&self, queries: &[String]) -> anyhow::Result<Vec<u8>> {
        let mut first_refusal = None;
        for query in queries {
            match download(&self.service, &format!("/view?{query}")).await {
                Err(error) if error.is::<Permanent>() => first_refusal.get_or_insert(error),
                fetched => return fetched,
            };
        }
        Err(first_refusal.unwrap_or_else(|| self.service.failure("lists no file")))
    }

    /// Without one of its 3D outputs, a job would give an earlier stage, such as a shape without its texture.
    fn check_dropped_outputs(&self, node_errors: &Value) -> anyhow::Result<()> {
        let is_needed = |output: &Value| {
            let id = plain(output);
            let class = plain(&self.workflow.graph[&id]["class_type"]).to_lowercase();
            let may_be_3d = SIGNS_OF_3D.iter().any(|sign| class.contains(sign));
            self.workflow.output.as_ref().map_or(may_be_3d, |named| *named == id)
        };
        for (id, node) in node_errors.as_object().into_iter().flatten() {
            let fault = self.fault_of(id, node);
            if node["dependent_outputs"].as_array().into_iter().flatten().any(is_needed) {
                return Err(self.service.failure(&format!("leaves out a stage of the workflow: {fault}")));
            }
            tracing::warn!("{} leaves out a part of the workflow: {fault}", self.service.name);
        }
        Ok(())
    }

    fn fault_of(&self, id: &str, node: &Value) -> String {
        let first = &node["errors"][0];
        let [class, message, details] =
            [&node["class_type"], &first["message"], &first["details"]].map(plain);
        self.quote(&format!("node {id} ({class}): {message}: {details}"))
    }

    fn quote(&self, said: &str) -> String {
        self.service.quote(self.partner_key.as_ref().map_or_else(|| said.to_owned(), |key| key.redact(said)))
    }

    /// The largest seed that all nodes take, as far as the server tells. It refuses a larger one, and Rodin's end at 65,535.
    async fn seed_max(&self) -> u64 {
        let mut seed_max = u64::from(u32::MAX);
        for (class, inputs) in self.workflow.seeds_by_class() {
            let route = format!("/object_info/{}", utf8_percent_encode(class, NON_ALPHANUMERIC));
            let Ok(described) = self.service.get(&route).await else { continue };
            for group in ["required", "optional"] {
                // An input is described by a list of its type and its options.
                let limits = inputs
                    .iter()
                    .filter_map(|input| described[class]["input"][group][input][1]["max"].as_u64());
                seed_max = limits.fold(seed_max, u64::min);
            }
        }
        seed_max
    }

    async fn queue(&self, task: &ProtocolTask) -> anyhow::Result<Queued> {
        let (service, mut values) = (&self.service, Values::of(task));
        let seed_max = self.seed_max().await;
        values.set("seed", u64::from(seed_of(task)) % (seed_max + 1));
        if task.kind == PromptKind::Image {
            let stored = service
                .json(service.upload(&Request::post("/upload/image"), "image", &png_or_jpeg(task)?)?)
                .await?;
            let parts = ["subfolder", "name"].map(|member| stored[member].as_str().unwrap_or_default());
            values.set("image", parts.join("/").trim_start_matches('/'));
        }
        // Some versions list cached outputs only for a request with a client's id.
        let client_id = format!("{:032x}", host::random());
        let mut body = json!({ "prompt": values.fill(&self.workflow.graph), "client_id": client_id });
        if let Some(key) = &self.partner_key {
            body["extra_data"] = json!({ "api_key_comfy_org": key.value.to_str()? });
        }
        let reply = service.send(service.request(&Request::post("/prompt"))?.json(&body)).await?;
        let node_errors = reply.json["node_errors"].clone();
        let fault = node_errors.as_object().and_then(|nodes| nodes.iter().next());
        if let Some((id, node)) = fault.filter(|_| !reply.status.is_success()) {
            return Err(service.failure(&format!("refuses the workflow: {}", self.fault_of(id, node))));
        }
        service.check_status(&reply)?;
        let Some(id) = reply.json["prompt_id"].as_str() else {
            return Err(service.failure(&format!("answers without `prompt_id`: {}", service.message(&reply))));
        };
        Ok(Queued { id: id.to_owned(), node_errors })
    }

    /// The job's entry in the history.
    async fn wait_for(&self, id: &str) -> anyhow::Result<Value> {
        let (mut backoff, mut lost) = (Backoff::default(), 0);
        loop {
            // In this order, a job that ends between the two requests is in both.
            let polled = async {
                anyhow::Ok((
                    self.service.get("/queue").await?,
                    self.service.get(&format!("/history/{id}")).await?,
                ))
            };
            match polled.await {
                Ok((_, history)) if history[id].is_object() => return Ok(history[id].clone()),
                Ok((queue, _)) => {
                    let is_queued = descendants(&queue).into_iter().any(|value| value == id);
                    ensure!(
                        is_queued,
                        "{} has lost the job; it may have crashed, see its log",
                        self.service.name
                    );
                    lost = 0;
                }
                Err(error) if lost >= LOST_POLLS_MAX || error.is::<Permanent>() => return Err(error),
                Err(_) => lost += 1,
            }
            backoff.wait(Duration::ZERO).await;
        }
    }
}
