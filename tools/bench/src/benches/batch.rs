//! The progress of a large batch against that of a small one.

use std::sync::Arc;

use anyhow::Context as _;
use axum::Router;
use axum::body::{Body, Bytes, to_bytes};
use axum::http::{Method, Request};
use cpu_time::ProcessTime;
use serde_json::{Value, json};
use sn17_app::{KeyLimits, LibraryChange};
use sn17_core::policy::Policy;
use sn17_http::{HttpOptions, RateLimits, router};
use sn17_store::conformance::{ManualClock, samples};
use sn17_store::{Clock, Embedded, Options};
use tempfile::TempDir;
use tower::ServiceExt as _;

use crate::contest::{Benchmark, Budget, Contest, Figure, Run, Size};
use crate::load;

const SMALL: u32 = 100;
const LARGE: u32 = 1_000;
/// Number of requests in one run.
const REQUESTS: u32 = 200;
/// Maximum number of rows in one submission.
const ROWS_AT_ONCE: usize = 25;

pub(crate) const BENCHMARK: Benchmark = Benchmark {
    figures: &[Figure { name: "batch.progress", unit: "µs CPU", budget: Some(Budget::RatioMax(2.0)) }],
    prepare,
};

fn prepare(_: Size) -> anyhow::Result<Contest> {
    Ok(Contest {
        variant: progress_of(LARGE)?,
        baseline: progress_of(SMALL)?,
        note: format!("{LARGE} queued rows on disk, through the router; baseline: a batch of {SMALL} rows"),
        is_judged: true,
    })
}

fn progress_of(rows: u32) -> anyhow::Result<Run> {
    let runtime = load::runtime()?;
    let network = runtime.block_on(Network::new())?;
    let path = runtime.block_on(network.order_batch(rows))?;
    Ok(Box::new(move || Ok(vec![runtime.block_on(network.micros(&path))?])))
}

struct Network {
    router: Router,
    key: String,
    _folder: TempDir,
}

impl Network {
    async fn new() -> anyhow::Result<Self> {
        let folder = tempfile::tempdir()?;
        let store = Embedded::open(folder.path(), Clock::system(), Options::default())?;
        let app = samples::process(&store, &ManualClock::default(), Policy::on_demand());
        app.change_library(LibraryChange { keeps: Some(true), room_bytes: None }).await?;
        app.add_member("generator", samples::hotkey(1)).await?;
        let key = app.add_key("bench", KeyLimits { hourly: Some(0), daily: Some(0) }).await?.text;
        let options = HttpOptions { limits: RateLimits::NONE, ..HttpOptions::default() };
        Ok(Self { router: router(Arc::new(app), options), key, _folder: folder })
    }

    /// Returns the path of the batch.
    async fn order_batch(&self, count: u32) -> anyhow::Result<String> {
        let rows: Vec<Value> =
            (0..count).map(|row| json!({ "prompt": format!("crate number {row}") })).collect();
        let plan = self.post("/v1/batches", &json!({ "name": "crates", "rows": rows })).await?;
        let path = format!("/v1/batches/{}", plan["batch"]["id"].as_str().context("the plan has no batch")?);
        for planned in plan["rows"].as_array().context("the plan has no rows")?.chunks(ROWS_AT_ONCE) {
            let rows: Vec<&Value> = planned.iter().map(|row| &row["submit"]).collect();
            self.post(&format!("{path}/rows"), &json!({ "run": plan["batch"]["run"], "rows": rows })).await?;
        }
        let progress: Value = serde_json::from_slice(&self.send(Method::GET, &path, Body::empty()).await?)?;
        anyhow::ensure!(progress["assets"] == count, "the batch lacks rows: {progress}");
        Ok(path)
    }

    /// Microseconds of CPU time for one request.
    async fn micros(&self, path: &str) -> anyhow::Result<f64> {
        let start = ProcessTime::now();
        for _ in 0..REQUESTS {
            self.send(Method::GET, path, Body::empty()).await?;
        }
        Ok(start.elapsed().as_secs_f64() * 1e6 / f64::from(REQUESTS))
    }

    async fn post(&self, path: &str, body: &Value) -> anyhow::Result<Value> {
        Ok(serde_json::from_slice(&self.send(Method::POST, path, body.to_string().into()).await?)?)
    }

    async fn send(&self, method: Method, path: &str, body: Body) -> anyhow::Result<Bytes> {
        let request = Request::builder().method(method).uri(path).header("x-api-key", &self.key);
        let request = request.header("content-type", "application/json").body(body)?;
        let response = self.router.clone().oneshot(request).await?;
        anyhow::ensure!(response.status().is_success(), "{path} responded {}", response.status());
        Ok(to_bytes(response.into_body(), usize::MAX).await?)
    }
}
