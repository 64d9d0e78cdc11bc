//! `serve --simulate`: scripted verdicts instead of rendering and scoring, for those who develop clients, miners
//! and plug-ins.

use std::collections::{BTreeMap, VecDeque};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context as _;
use async_trait::async_trait;
use axum::extract::State;
use axum::http::{HeaderName, HeaderValue, StatusCode};
use axum::response::{IntoResponse, Response};
use axum::routing::post;
use axum::{Json, Router};
use parking_lot::Mutex;
use serde::Deserialize;
use sn17_app::{App, Scored, Scorer, ScoringJob, is_really_scored};
use sn17_core::scoring::metrics_with_score;
use sn17_core::settle::Finding;
use sn17_core::state::{Item, ModelSet, Prompt};
use sn17_core::{Hotkey, ss58};
use sn17_models::Choice;
use sn17_program::host::SystemClock;
use sn17_store::{Embedded, OpenError, Options};

use super::data::DataFolder;

/// Score of a submission without a scripted verdict.
const DEFAULT_SCORE: f64 = 0.8;
/// Maximum number of scripted verdicts that wait for one miner.
const SCRIPT_MAX: usize = 1_000;
/// The header that marks every answer of a simulating server.
const LABEL: HeaderName = HeaderName::from_static("x-sn17-simulated");

/// A scripted verdict for a future submission.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct ScriptedVerdict {
    /// The miner that it is for; any miner if `None`.
    hotkey: Option<String>,
    /// The score, 0 to 1.
    #[serde(default = "default_score")]
    score: f64,
    #[serde(default)]
    delay_ms: u64,
    /// If set, the submission is refused as an invalid splat, for this reason.
    invalid: Option<String>,
    /// Whether scoring fails, as by a fault of the network.
    #[serde(default)]
    fail: bool,
}

fn default_score() -> f64 {
    DEFAULT_SCORE
}

/// The scripted verdicts, which wait for their submissions.
#[derive(Debug, Default)]
pub(crate) struct Script {
    next: Mutex<BTreeMap<Option<Hotkey>, VecDeque<ScriptedVerdict>>>,
}

impl Script {
    fn push(&self, hotkey: Option<Hotkey>, verdict: ScriptedVerdict) -> bool {
        let mut next = self.next.lock();
        let verdicts = next.entry(hotkey).or_default();
        if verdicts.len() >= SCRIPT_MAX {
            return false;
        }
        verdicts.push_back(verdict);
        true
    }

    /// The next verdict for this miner, else the next for anyone.
    fn pop(&self, hotkey: Hotkey) -> Option<ScriptedVerdict> {
        let mut next = self.next.lock();
        let own = next.get_mut(&Some(hotkey)).and_then(VecDeque::pop_front);
        own.or_else(|| next.get_mut(&None).and_then(VecDeque::pop_front))
    }
}

#[async_trait]
impl Scorer for Script {
    async fn score(&self, job: ScoringJob) -> Scored {
        let verdict = self.pop(job.hotkey);
        let delay_ms = verdict.as_ref().map_or(0, |verdict| verdict.delay_ms);
        tokio::time::sleep(Duration::from_millis(delay_ms)).await;
        if verdict.as_ref().is_some_and(|verdict| verdict.fail) {
            return Finding::Failed { reason: "scripted failure".to_owned() }.into();
        }
        if let Some(reason) = verdict.as_ref().and_then(|verdict| verdict.invalid.clone()) {
            return Finding::Invalid { reason }.into();
        }
        let score = verdict.map_or(DEFAULT_SCORE, |verdict| verdict.score);
        let metrics = metrics_with_score(score, &job.rules);
        Finding::Measured { metrics, synthetic: true, models: ModelSet::Synthetic, likeness: None }.into()
    }

    /// Nothing is rendered, so any complete GLB file passes.
    async fn check_source_mesh(&self, glb: &[u8], _splat: &[u8]) -> Result<(), String> {
        let length = glb.strip_prefix(b"glTF\x02\0\0\0").and_then(<[u8]>::first_chunk);
        if length.is_some_and(|length| u32::from_le_bytes(*length) as usize == glb.len()) {
            return Ok(());
        }
        Err("it is not a complete GLB file; export it as binary glTF".to_owned())
    }
}

#[derive(Clone)]
struct Control {
    app: Arc<App>,
    script: Arc<Script>,
    clock: SystemClock,
    store_clock: sn17_store::Clock,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct NextTask {
    hotkey: String,
    prompt: String,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct ClockOffset {
    offset_ms: i64,
}

/// Fails if real models have scored in this folder: invented verdicts would change what its miners are paid. Changes nothing there.
pub(super) fn check_is_not_real(folder: &DataFolder, data: &Path) -> anyhow::Result<()> {
    let is_synthetic = folder.models().is_ok_and(|models| models == Some(Choice::Set(ModelSet::Synthetic)));
    // A store that is in use will not open.
    if is_synthetic || !folder.has_network() || sn17_store::is_in_use(&folder.ledger()) {
        return Ok(());
    }
    let (data, advice) = (data.display(), "give --simulate a folder of its own, as with `--data sim`");
    let is_real = has_real_scores(&folder.ledger())
        .with_context(|| format!("cannot tell whether real models have scored in {data}; {advice}"))?;
    anyhow::ensure!(
        !is_real,
        "real models have scored the miners in {data}, and invented verdicts would change their weights: {advice}"
    );
    Ok(())
}

fn has_real_scores(store: &Path) -> anyhow::Result<bool> {
    let scratch = sn17_environment::Scratch::new(tempfile::tempdir()?);
    let copy = scratch.path().join("ledger");
    sn17_store::copy_to_read(store, &copy)?;
    let copy = match Embedded::open(&copy, sn17_store::Clock::system(), Options::default()) {
        // The store itself will not open either, and is named then.
        Err(OpenError::Damaged(_)) => return Ok(false),
        opened => opened?,
    };
    let mut is_real = false;
    copy.read_items(|_, stored| {
        is_real = matches!(&stored.item, Item::Record(record) if is_really_scored(record));
        !is_real
    })?;
    Ok(is_real)
}

/// Adds the routes that control the simulation, and a header to every answer that says it is simulated.
pub(crate) fn extend(
    router: Router,
    app: Arc<App>,
    script: Arc<Script>,
    clock: SystemClock,
    store_clock: sn17_store::Clock,
) -> Router {
    let control = Control { app, script, clock, store_clock };
    let routes = Router::new()
        .route("/simulate/verdict", post(verdict))
        .route("/simulate/task", post(task))
        .route("/simulate/clock", post(offset))
        .with_state(control);
    router.merge(routes).layer(axum::middleware::map_response(async |mut response: Response| {
        response.headers_mut().insert(LABEL, HeaderValue::from_static("true"));
        response
    }))
}

async fn verdict(State(control): State<Control>, Json(verdict): Json<ScriptedVerdict>) -> Response {
    let hotkey = match verdict.hotkey.as_deref().map(ss58::decode).transpose() {
        Ok(hotkey) => hotkey,
        Err(error) => return refuse(&format!("hotkey: {error}")),
    };
    if !(0.0..=1.0).contains(&verdict.score) {
        return refuse("score must be from 0 to 1");
    }
    if !control.script.push(hotkey, verdict) {
        return refuse(&format!("at most {SCRIPT_MAX} verdicts may wait for a miner"));
    }
    StatusCode::NO_CONTENT.into_response()
}

async fn task(State(control): State<Control>, Json(next): Json<NextTask>) -> Response {
    match ss58::decode(&next.hotkey) {
        Ok(hotkey) => {
            control.app.prompts().reserve(hotkey, Prompt::Text(next.prompt));
            StatusCode::NO_CONTENT.into_response()
        }
        Err(error) => refuse(&format!("hotkey: {error}")),
    }
}

async fn offset(State(control): State<Control>, Json(offset): Json<ClockOffset>) -> Response {
    control.clock.set_offset_ms(offset.offset_ms);
    control.store_clock.moved();
    StatusCode::NO_CONTENT.into_response()
}

fn refuse(message: &str) -> Response {
    (StatusCode::BAD_REQUEST, Json(serde_json::json!({ "message": message }))).into_response()
}
