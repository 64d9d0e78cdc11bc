//! A page of a large library, and searches in it, against a page of a small one.

use std::sync::Arc;

use axum::Router;
use axum::body::{Body, Bytes, to_bytes};
use axum::http::Request;
use cpu_time::ProcessTime;
use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use sn17_app::ports::BlobKey;
use sn17_app::{App, Caller, KeyLimits, LabelChange, LibraryChange};
use sn17_core::UnixMs;
use sn17_core::ledger::Effect;
use sn17_core::policy::Policy;
use sn17_core::state::{
    Holder, LibraryAdmission, ModelSet, Prompt, Retention, Task, TaskRank, TaskResult, TaskState,
};
use sn17_http::{HttpOptions, RateLimits, router};
use sn17_store::conformance::{ManualClock, samples};
use sn17_store::{Clock, Embedded, Options};
use tempfile::TempDir;
use tower::ServiceExt as _;

use crate::contest::{Benchmark, Budget, Contest, Figure, Run, Size};
use crate::load;

const SMALL: u64 = 100;
const LARGE: u64 = 10_000;
/// Each task has a result of each.
const MINERS: u8 = 2;
/// Requests for one figure of a run.
const REQUESTS: u32 = 50;
/// Tasks that are stored at once, so that they share their commits.
const AT_ONCE: usize = 128;
/// The splat of every result. It is empty, since no list reads it.
const SPLAT: &str = "submissions/empty";

const COLOURS: [&str; 7] = ["red", "green", "blue", "black", "white", "golden", "rusty"];
const THINGS: [&str; 10] =
    ["chair", "table", "lantern", "barrel", "sword", "teapot", "crate", "helmet", "clock", "cart"];

/// A request, and the number of tasks that it must find.
struct Case {
    path: &'static str,
    tasks: usize,
}

const PAGE: Case = Case { path: "/v1/tasks", tasks: 20 };
const COMMON_WORDS: Case = Case { path: "/v1/tasks?q=green+chair", tasks: 20 };
/// Only the oldest task has it, so every entry is examined.
const RARE_WORD: Case = Case { path: "/v1/tasks?q=astrolabe", tasks: 1 };

pub(crate) const BENCHMARK: Benchmark = Benchmark {
    figures: &[
        Figure { name: "library.page", unit: "µs CPU", budget: Some(Budget::RatioMax(2.0)) },
        Figure { name: "library.search.common", unit: "µs CPU", budget: Some(Budget::RatioMax(20.0)) },
        Figure { name: "library.search.rare", unit: "µs CPU", budget: Some(Budget::RatioMax(20.0)) },
    ],
    prepare,
};

fn prepare(_: Size) -> anyhow::Result<Contest> {
    let side = |tasks: u64, cases: [Case; 3]| -> anyhow::Result<Run> {
        let runtime = load::runtime()?;
        let library = runtime.block_on(Library::of(tasks))?;
        Ok(Box::new(move || cases.iter().map(|case| runtime.block_on(library.micros(case))).collect()))
    };
    Ok(Contest {
        variant: side(LARGE, [PAGE, COMMON_WORDS, RARE_WORD])?,
        baseline: side(SMALL, [PAGE; 3])?,
        note: format!("{LARGE} tasks on disk, through the router; baseline: a page of a library of {SMALL}"),
        is_judged: true,
    })
}

struct Library {
    router: Router,
    key: String,
    _folder: TempDir,
}

impl Library {
    async fn of(tasks: u64) -> anyhow::Result<Self> {
        let folder = tempfile::tempdir()?;
        let store = Embedded::open(folder.path(), Clock::system(), Options::default())?;
        let app = samples::process(&store, &ManualClock::default(), Policy::on_demand());
        app.change_library(LibraryChange { keeps: Some(true), room_bytes: None }).await?;
        for number in 1..=MINERS {
            app.add_member(&format!("generator-{number}"), samples::hotkey(number)).await?;
        }
        let blobs = &app.ports().blobs;
        blobs.finish(&blobs.begin(&BlobKey(SPLAT.to_owned())).await?).await?;
        let key = app.add_key("bench", KeyLimits::default()).await?.text;
        let caller = app.authenticate(&key).await?.ok_or_else(|| anyhow::anyhow!("a new key is unknown"))?;
        let numbers = stream::iter(0..tasks).map(Ok);
        numbers.try_for_each_concurrent(AT_ONCE, |number| add_filed(&app, &caller, number)).await?;

        let options = HttpOptions { limits: RateLimits::NONE, ..HttpOptions::default() };
        Ok(Self { router: router(Arc::new(app), options), key, _folder: folder })
    }

    /// Microseconds of CPU time for one request.
    async fn micros(&self, case: &Case) -> anyhow::Result<f64> {
        let page: serde_json::Value = serde_json::from_slice(&self.get(case.path).await?)?;
        let found = page["tasks"].as_array().map(Vec::len);
        anyhow::ensure!(found == Some(case.tasks), "{} has found {found:?} tasks", case.path);
        let start = ProcessTime::now();
        for _ in 0..REQUESTS {
            self.get(case.path).await?;
        }
        Ok(start.elapsed().as_secs_f64() * 1e6 / f64::from(REQUESTS))
    }

    async fn get(&self, path: &str) -> anyhow::Result<Bytes> {
        let request = Request::get(path).header("x-api-key", &self.key).body(Body::empty())?;
        let response = self.router.clone().oneshot(request).await?;
        Ok(to_bytes(response.into_body(), usize::MAX).await?)
    }
}

/// Stores an ended task, and has the network file and label it.
async fn add_filed(app: &App, caller: &Caller, number: u64) -> anyhow::Result<()> {
    let index = usize::try_from(number)?;
    let thing = if number == 0 { "astrolabe" } else { THINGS[index % THINGS.len()] };
    let name = format!("{} {thing}", COLOURS[index % COLOURS.len()]);
    let created = UnixMs(app.now().0 - LARGE + number);
    let holder = |miner| Holder { finished: true, ..samples::holder(miner, false, created) };
    let task = Task {
        prompt: Prompt::Text(format!("a {name} with worn edges, for a medieval tavern")),
        owner: caller.task_owner,
        holders: (1..=MINERS).map(holder).collect(),
        results: (1..=MINERS).map(result).collect(),
        state: TaskState::Success { ended: created, best: samples::hotkey(1) },
        retention: Retention::Library { admission: LibraryAdmission::AtCreation, bytes: 0 },
        ..samples::task(created, MINERS)
    };
    let id = samples::task_id(created, number);
    samples::add_task(&*app.ports().ledger, app.now(), id, task).await;
    app.timer(Effect::Timer { task: id, at: created }).await?;
    let tags = Some(vec![format!("level {}", number / 40)]);
    let labels = LabelChange { name: Some(name), tags, ..LabelChange::default() };
    Ok(app.relabel(caller, id, &labels).await??)
}

fn result(miner: u8) -> TaskResult {
    TaskResult {
        uid: Some(miner.into()),
        rating: 1500.0,
        standing: TaskRank::Drew,
        contends: false,
        synthetic: true,
        models: ModelSet::Synthetic,
        ..TaskResult::new(samples::hotkey(miner), 0.8, SPLAT.to_owned(), 0)
    }
}
