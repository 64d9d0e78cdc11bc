//! The steps of the tests of batches.

use axum::http::Method;
use serde_json::{Value, json};
use sn17_wire::report::REPORT_HEADER;

use crate::on_demand::{judge_all, present};
use crate::teams::{add_key, operate, text};
use crate::world::{Answer, World, measured, miner};

pub(crate) const DAY_1: &[(&str, &str)] = &[("SM_Chair", "a chair"), ("Mug", "a mug"), ("Pot", "a pot")];
pub(crate) const DAY_2: &[(&str, &str)] = &[("SM_Chair", "a red chair"), ("Mug", "a mug"), ("Pan", "a pan")];

/// A task that `m1` is working on.
pub(crate) struct Assignment {
    pub(crate) id: String,
    pub(crate) prompt: String,
}

/// A client that asks for binding plans, and keeps the receipts of one list.
#[derive(Default)]
pub(crate) struct Folder {
    batch: Value,
    receipts: Vec<Value>,
}

impl Folder {
    pub(crate) async fn plan(&self, world: &World, mut list: Value) -> Value {
        (list["binding"], list["receipts"]) = (json!(true), json!(self.receipts));
        list["previous_batch"] = self.batch.clone();
        world.plan(list).await
    }

    /// Plans and submits a list. Returns the plan.
    pub(crate) async fn run(&mut self, world: &World, list: Value) -> Value {
        let mut plan = self.plan(world, list.clone()).await;
        for dropped in plan["dropped"].as_array().unwrap() {
            let path = format!("/v1/assets/{}", text(&dropped["asset"]));
            world.succeed(Method::PATCH, &path, &json!({ "removed": true })).await;
        }
        plan["defaults"] = list["defaults"].clone();
        world.submit(&plan).await;
        self.batch = plan["batch"]["id"].clone();
        let receipts = plan["rows"].as_array().unwrap().iter().filter_map(|row| row.get("receipt"));
        self.receipts = receipts.chain(plan["kept_receipts"].as_array().unwrap()).cloned().collect();
        plan
    }
}

/// A network with one paid generator, and the key of Ann in the team Props.
pub(crate) async fn studio() -> World {
    let mut world = present(1).await;
    operate(&world, Method::PUT, "miners/m1/price", &json!({ "usd_per_call": 0.25 })).await;
    world.key = add_key(&world, "ann", Some("Props")).await;
    world.take_task().await;
    world
}

pub(crate) fn list_of(name: &str, rows: &[(&str, &str)]) -> Value {
    let rows: Vec<Value> =
        rows.iter().map(|(name, prompt)| json!({ "name": name, "prompt": prompt })).collect();
    json!({ "name": name, "rows": rows })
}

/// The list as a correction of the batch of `plan`.
pub(crate) fn correcting(plan: &Value, mut list: Value) -> Value {
    list["batch"] = plan["batch"]["id"].clone();
    list
}

pub(crate) fn many_rows(count: usize) -> Value {
    let rows: Vec<Value> =
        (1..=count).map(|number| json!({ "prompt": format!("crate number {number}") })).collect();
    json!({ "name": "crates", "rows": rows })
}

pub(crate) fn actions(plan: &Value) -> Vec<String> {
    plan["rows"].as_array().unwrap().iter().map(|row| text(&row["action"])).collect()
}

pub(crate) fn submissions(plan: &Value) -> Vec<Value> {
    let rows = plan["rows"].as_array().unwrap();
    rows.iter().map(|row| row["submit"].clone()).filter(|row| !row.is_null()).collect()
}

pub(crate) fn path_of(plan: &Value) -> String {
    format!("/v1/batches/{}", text(&plan["batch"]["id"]))
}

impl World {
    pub(crate) async fn call(&self, method: Method, path: &str, body: &Value) -> Answer {
        let body = if body.is_null() { String::new() } else { body.to_string() };
        self.v1(method, path, &[("content-type", "application/json")], body).await
    }

    pub(crate) async fn succeed(&self, method: Method, path: &str, body: &Value) -> Value {
        let response = self.call(method, path, body).await;
        assert!((200..300).contains(&response.status), "{path}: {}", response.text());
        response.json()
    }

    pub(crate) async fn plan(&self, list: Value) -> Value {
        self.succeed(Method::POST, "/v1/batches", &list).await
    }

    pub(crate) async fn submit_rows(&self, plan: &Value, rows: &[Value]) -> Answer {
        let defaults = plan["defaults"].as_object().cloned().unwrap_or_default();
        let request = json!({ "run": plan["batch"]["run"], "rows": rows, "limit": plan["limit"], "defaults": defaults });
        self.call(Method::POST, &format!("{}/rows", path_of(plan)), &request).await
    }

    pub(crate) async fn submit(&self, plan: &Value) {
        for rows in submissions(plan).chunks(25) {
            let response = self.submit_rows(plan, rows).await.json();
            assert!(
                response["rows"].as_array().unwrap().iter().all(|row| row["problem"].is_null()),
                "{response}"
            );
        }
    }

    /// Plans a list, and submits its rows. Returns the plan.
    pub(crate) async fn run_list(&self, list: Value) -> Value {
        let plan = self.plan(list).await;
        self.submit(&plan).await;
        plan
    }

    /// Cancels or retries a plan's batch.
    pub(crate) async fn act_on_batch(&self, plan: &Value, action: &str, body: &Value) -> Value {
        self.succeed(Method::POST, &format!("{}/{action}", path_of(plan)), body).await
    }

    pub(crate) async fn progress(&self, plan: &Value) -> Value {
        self.read_v1(&path_of(plan)).await.json()
    }

    pub(crate) async fn asset_named(&self, plan: &Value, name: &str) -> Value {
        let page = self.read_v1(&format!("{}/assets", path_of(plan))).await.json();
        page["assets"].as_array().unwrap().iter().find(|asset| asset["name"] == name).unwrap().clone()
    }

    pub(crate) async fn take_task(&self) -> Option<Assignment> {
        let response = self.report(1, &json!({})).await.json();
        let id = response["task"]["id"].as_str()?.to_owned();
        Some(Assignment { id, prompt: text(&response["task"]["prompt"]) })
    }

    /// `m1` makes one paid call, and delivers an object of this quality.
    pub(crate) async fn finish_task(&self, task: &Assignment, quality: f64) {
        let mut request = self.submit_request(&miner(1), &task.id, &task.prompt, &[1]);
        request
            .headers
            .push((REPORT_HEADER, json!({ "spent": { "task": task.id, "calls": 1 } }).to_string()));
        assert_eq!(self.send_synapse(request).await.status, 200);
        self.settle_next(measured(quality, false).0).await;
        judge_all(self).await;
        self.fire_timers().await;
    }

    /// Generates every waiting task, and returns the number of paid calls.
    pub(crate) async fn generate_all(&self) -> usize {
        let mut calls = 0;
        while let Some(task) = self.take_task().await {
            self.finish_task(&task, 0.9).await;
            self.advance(1);
            calls += 1;
        }
        calls
    }
}
