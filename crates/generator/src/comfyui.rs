//! The adapter for ComfyUI: it queues the user's workflow, and fetches the 3D file that this saves.

mod outputs;

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Context as _, anyhow, ensure};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use reqwest::RequestBuilder;
use secrecy::ExposeSecret as _;
use serde_json::{Value, json};
use sn17_program::host;
use sn17_wire::inputs::View;
use sn17_wire::synapse::{PromptKind, ProtocolTask};
use sn17_wire::v1::Warning;

use crate::backoff::Backoff;
use crate::cancel::CancelOnDrop;
use crate::download::{RETRY_SECS, download};
use crate::failure::{OtherKindOnly, is_permanent, lost_response, unusable_file};
use crate::job::{Attempt, Job, JobOptions};
use crate::key::{ApiKey, Environment};
use crate::order::{Inputs, Order};
use crate::parameters::Parameters;
use crate::placeholders::{Values, descendants, plain};
use crate::preset::{Key, Request};
use crate::prompt::{seed_of, short_hash};
use crate::service::{POLL_TIMEOUT, Reply, Service};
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
    pub(crate) parameters: Parameters,
    /// For partner nodes, which ComfyUI's own window pays with its user's login.
    partner_key: Option<ApiKey>,
    /// With a partner key every run may cost money, so it counts as a paid job.
    pub(crate) paid_job: Option<Box<Job>>,
}

impl ComfyUi {
    pub(crate) fn new(
        mut service: Service,
        workflow: Workflow,
        parameters: Parameters,
        options: &JobOptions,
        environment: Environment<'_>,
    ) -> anyhow::Result<Self> {
        let mut partner_key = None;
        let mut paid_job = None;
        if environment(PARTNER_KEY_VARIABLE).is_some_and(|key| !key.trim().is_empty()) {
            sn17_outbound::check_secrecy(service.base.as_str())?;
            let key = Key {
                variable: PARTNER_KEY_VARIABLE.into(),
                header: "x-api-key".into(),
                prefix: String::new(),
            };
            service.note_key(partner_key.insert(ApiKey::read(&key, environment)?));
            // The journal only needs to know that the first of two steps is paid.
            let kind = if workflow.takes == PromptKind::Text { "text" } else { "picture" };
            let steps =
                json!({ kind: [{ "request": "POST /prompt", "paid": true }, { "request": "GET /history" }] });
            let mut job =
                Job::new(service.clone(), serde_json::from_value(steps)?, Values::default(), options)?;
            job.workflow_hash = Some(short_hash(workflow.graph.to_string()));
            paid_job = Some(Box::new(job));
        }
        Ok(Self { service, parameters: workflow.supported(parameters), workflow, partner_key, paid_job })
    }

    pub(crate) fn advice(&self) -> Option<String> {
        let words = "no input of the workflow gets the task's seed, so the same prompt always gives the same object: write {seed} \
                     into the input that should get it";
        (!self.workflow.takes_seed()).then(|| words.to_owned())
    }

    pub(crate) async fn check(&self) -> anyhow::Result<()> {
        self.queue().await.map(drop)
    }

    /// A malformed queue is never quoted, since it holds other teams' prompts.
    async fn queue(&self) -> anyhow::Result<Value> {
        let request = self.service.request(&Request::get("/queue"))?.timeout(POLL_TIMEOUT);
        let reply = self.service.send(request).await?;
        self.service.check_status(&reply)?;
        ensure!(!reply.json.is_null(), "{} did not return JSON for its queue", self.service.name);
        Ok(reply.json)
    }

    pub(crate) async fn generate(&self, task: &ProtocolTask, order: &Order<'_>) -> anyhow::Result<Vec<u8>> {
        ensure!(task.kind == self.workflow.takes, OtherKindOnly(task.kind));
        let Some(job) = &self.paid_job else { return order.unless_gone(self.run_free(task, order)).await };
        self.run_paid(job.begin(task, order)?, task, order)
            .await
            .inspect_err(|error| job.note_failure(task, error))
    }

    async fn run_free(&self, task: &ProtocolTask, order: &Order<'_>) -> anyhow::Result<Vec<u8>> {
        let reply = self.service.send(self.queue_request(task, &order.inputs).await?).await?;
        let id = self.queued_id(&reply)?;
        let cancel = self.cancel_on_drop(&id)?;
        for warning in self.check_dropped_outputs(&reply.json["node_errors"])? {
            order.warn(warning);
        }
        let ended = self.wait_for(&id, None).await?.ok_or_else(|| self.lost_job())?;
        cancel.disarm();
        self.check_ended(&ended)?;
        let queries = outputs::object_queries(&ended["outputs"], &self.workflow);
        self.fetch_first(&queries.map_err(|words| self.service.failure(&words))?, RETRY_SECS).await
    }

    async fn run_paid(
        &self,
        mut attempt: Attempt<'_, '_>,
        task: &ProtocolTask,
        order: &Order<'_>,
    ) -> anyhow::Result<Vec<u8>> {
        if let Some(file) = attempt.stored_result()? {
            return Ok(file);
        }
        let id = match attempt.saved().0.get("id") {
            Some(id) => plain(id),
            None => self.start_paid(&mut attempt, task, &order.inputs).await?,
        };
        let ended = order.unless_gone(self.wait_for(&id, Some(&attempt))).await;
        // The partner may have billed a job that ComfyUI has lost in a restart.
        let ended = ended?.ok_or_else(|| lost_response(self.lost_job()))?;
        self.check_ended(&ended).map_err(|error| attempt.job_failed(error))?;
        let queries = outputs::object_queries(&ended["outputs"], &self.workflow).map_err(|words| {
            unusable_file(format!("{} {words}; see job {id} in its history", self.service.name))
        })?;
        let file = order.unless_gone(self.fetch_first(&queries, attempt.download_retry_secs())).await?;
        attempt.store_result(&file);
        Ok(file)
    }

    /// Returns the job's ID.
    async fn start_paid(
        &self,
        attempt: &mut Attempt<'_, '_>,
        task: &ProtocolTask,
        inputs: &Inputs,
    ) -> anyhow::Result<String> {
        let request = tokio::time::timeout(attempt.timeout, self.queue_request(task, inputs)).await;
        let request = request.with_context(|| format!("{} does not respond", self.service.name))??;
        let reply = attempt.pay(request).await?;
        let id = match self.queued_id(&reply) {
            Err(error) if reply.status.is_success() => return Err(attempt.unexpected_response(&reply, error)),
            id => id?,
        };
        let cancel = self.cancel_on_drop(&id)?;
        let warnings = self.check_dropped_outputs(&reply.json["node_errors"]);
        for warning in warnings.map_err(|error| attempt.job_failed(error))? {
            attempt.warn(warning);
        }
        cancel.disarm();
        attempt.advance(Values([("id".to_owned(), id.as_str().into())].into()));
        Ok(id)
    }

    /// Takes the paid jobs of tasks that are gone off the server. Unlike a free job, a paid job outlives its attempt.
    pub(crate) async fn cancel_paid_jobs(&self, prefix: &str, current: Option<&str>) {
        let Some(job) = &self.paid_job else { return };
        for id in job.running_ids(prefix, current) {
            if let Err(error) = async { self.cancel_on_drop(&id)?.send_now().await }.await {
                tracing::warn!(
                    "job {id} of {} cannot be cancelled, and may be charged for: {error:#}",
                    self.service.name
                );
            }
        }
    }

    fn cancel_on_drop(&self, id: &str) -> anyhow::Result<CancelOnDrop> {
        Ok(CancelOnDrop(vec![
            self.service.request(&Request::post("/queue"))?.json(&json!({ "delete": [id] })),
            self.service.request(&Request::post("/interrupt"))?.json(&json!({ "prompt_id": id })),
        ]))
    }

    fn lost_job(&self) -> anyhow::Error {
        anyhow!("{} has lost the job; it may have crashed, see its log", self.service.name)
    }

    /// Fails if a job's entry in the history reports an error.
    fn check_ended(&self, ended: &Value) -> anyhow::Result<()> {
        if ended["status"]["status_str"] == "error" {
            let exception =
                descendants(&ended["status"]).into_iter().find(|one| one["exception_message"].is_string());
            let cause = exception
                .map(|one| format!("{}: {}", plain(&one["node_type"]), plain(&one["exception_message"])));
            let cause = self.service.quote(cause.as_deref().unwrap_or("it was interrupted"));
            let needs_key = cause.contains("login first") && self.partner_key.is_none();
            let advice = if needs_key {
                format!("; put your key of comfy.org into {PARTNER_KEY_VARIABLE}")
            } else {
                String::new()
            };
            return Err(self.service.failure(&format!("has failed: {cause}{advice}")));
        }
        Ok(())
    }

    async fn fetch_first(&self, queries: &[String], retry_secs: &[u64]) -> anyhow::Result<Vec<u8>> {
        let mut first_refusal = None;
        for query in queries {
            match download(&self.service, &format!("/view?{query}"), retry_secs).await {
                Err(error) if is_permanent(&error) => first_refusal.get_or_insert(error),
                fetched => return fetched,
            };
        }
        Err(first_refusal.unwrap_or_else(|| self.service.failure("lists no file")))
    }

    /// ComfyUI leaves out the outputs that need a node with an error, and runs the others.
    /// Without one of its 3D outputs, a job would give an earlier stage, such as a shape without its texture.
    fn check_dropped_outputs(&self, node_errors: &Value) -> anyhow::Result<Vec<Warning>> {
        let mut warnings = Vec::new();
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
            warnings.push(Warning::new(
                "workflow_incomplete",
                format!("ComfyUI leaves out a part of the workflow: {fault}"),
            ));
        }
        Ok(warnings)
    }

    fn fault_of(&self, id: &str, node: &Value) -> String {
        let first = &node["errors"][0];
        let [class, message, details] =
            [&node["class_type"], &first["message"], &first["details"]].map(plain);
        self.service.quote(format!("node {id} ({class}): {message}: {details}"))
    }

    /// The largest seed that all nodes take, as far as the server tells. It refuses a larger one, and Rodin's end at 65,535.
    async fn seed_max(&self) -> u64 {
        let mut seed_max = u64::from(self.parameters.seed_max.unwrap_or(u32::MAX));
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

    /// Returns the name under which a `LoadImage` node finds the image.
    async fn upload(&self, image: &[u8]) -> anyhow::Result<Value> {
        let service = &self.service;
        let stored = service.json(service.upload(&Request::post("/upload/image"), "image", image)?).await?;
        ensure!(
            stored["name"].is_string(),
            "{} has not stored the image: {}",
            service.name,
            service.describe(stored.to_string())
        );
        let parts = ["subfolder", "name"].map(|member| stored[member].as_str().unwrap_or_default());
        Ok(parts.join("/").trim_start_matches('/').into())
    }

    async fn queue_request(&self, task: &ProtocolTask, inputs: &Inputs) -> anyhow::Result<RequestBuilder> {
        let service = &self.service;
        let mut values = self.parameters.values(task, &inputs.options);
        let seed_max = self.seed_max().await;
        values.set("seed", u64::from(seed_of(task)) % (seed_max + 1));
        if task.kind == PromptKind::Image {
            let mut names = BTreeMap::new();
            for (view, image) in inputs.images(task)? {
                names.insert(view, self.upload(&image).await?);
            }
            self.parameters.set_views(&mut values, &names);
            values.set(View::Front.name(), names.remove(&View::Front));
        }
        let graph = self.workflow.graph_for(&self.parameters, inputs);
        // Some versions list cached outputs only for a request with a client's id.
        let client_id = format!("{:032x}", host::random());
        let mut body = json!({ "prompt": values.fill(&graph), "client_id": client_id });
        if let Some(key) = &self.partner_key {
            body["extra_data"] = json!({ "api_key_comfy_org": key.secret.expose_secret() });
        }
        Ok(service.request(&Request::post("/prompt"))?.json(&body))
    }

    fn queued_id(&self, reply: &Reply) -> anyhow::Result<String> {
        let service = &self.service;
        let fault = reply.json["node_errors"].as_object().and_then(|nodes| nodes.iter().next());
        if let Some((id, node)) = fault.filter(|_| !reply.status.is_success()) {
            return Err(service.failure(&format!("rejected the workflow: {}", self.fault_of(id, node))));
        }
        service.check_status(reply)?;
        let Some(id) = reply.json["prompt_id"].as_str() else {
            return Err(
                service.failure(&format!("responded without `prompt_id`: {}", service.message(reply)))
            );
        };
        Ok(id.to_owned())
    }

    /// The job's entry in the history, or `None` if ComfyUI does not know the job.
    async fn wait_for(&self, id: &str, paid: Option<&Attempt<'_, '_>>) -> anyhow::Result<Option<Value>> {
        let (mut backoff, mut lost) = (Backoff::default(), 0);
        let lost_max = if paid.is_some_and(Attempt::can_park) { 0 } else { LOST_POLLS_MAX };
        loop {
            match self.poll(id).await {
                Ok(Polled::Ended(entry)) => return Ok(Some(entry)),
                Ok(Polled::Unknown) => return Ok(None),
                Ok(Polled::Queued) => lost = 0,
                Err(error) if lost >= lost_max || is_permanent(&error) => return Err(error),
                Err(_) => lost += 1,
            }
            paid.map_or(Ok(()), Attempt::check_time)?;
            backoff.wait(Duration::ZERO).await;
        }
    }

    async fn poll(&self, id: &str) -> anyhow::Result<Polled> {
        // In this order, a job that ends between the two requests is in both.
        let queue = self.queue().await?;
        let history = self.service.get(&format!("/history/{id}")).await?;
        if history[id].is_object() {
            return Ok(Polled::Ended(history[id].clone()));
        }
        if descendants(&queue).into_iter().any(|value| value == id) {
            return Ok(Polled::Queued);
        }
        // The responses are not quoted, since the queue holds other people's prompts.
        let is_well_formed = queue["queue_running"].is_array() && history == json!({});
        ensure!(is_well_formed, "{} responds without its queue or its history", self.service.name);
        Ok(Polled::Unknown)
    }
}

enum Polled {
    Queued,
    /// With the job's entry in the history.
    Ended(Value),
    Unknown,
}
