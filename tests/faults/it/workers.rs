//! What each host does in the background: the real loops for scoring and judging with scripted models, timers and sweeps.

use std::sync::Arc;

use async_trait::async_trait;
use bytes::Bytes;
use futures_util::future::join5;
use sn17_app::{App, Judge, JudgeError, JudgeKind, Previews, Question, Scored, Scorer, ScoringJob};
use sn17_core::judging::{Answer, Worst};
use sn17_core::ledger::QueueName;
use sn17_core::scoring::Metrics;
use sn17_core::settle::{Finding, Remarks};
use sn17_core::state::ModelSet;
use sn17_jobs::{Work, work_off};
use tokio::sync::watch;

use crate::plan::{Make, Trouble};
use crate::world::{World, pause};

const SWEEP_EVERY_MS: u64 = 20_000;

impl Make {
    /// A splat's file: what it is like, and a number that makes it unique.
    pub(crate) fn file(self, number: u64) -> Vec<u8> {
        let kind = match self {
            Self::Measured(hundredths) => hundredths,
            Self::Invalid => 0,
            Self::Unscorable => 1,
        };
        [&[kind][..], &number.to_le_bytes()].concat()
    }

    pub(crate) fn of(file: &[u8]) -> Self {
        match file[0] {
            0 => Self::Invalid,
            1 => Self::Unscorable,
            hundredths => Self::Measured(hundredths),
        }
    }
}

pub(crate) fn metrics(hundredths: u8) -> Metrics {
    let each = f64::from(hundredths) / 100.0;
    Metrics { alignment: each, iqa: each, lpips: each, ssim: each }
}

fn crash() -> Scored {
    Finding::Failed { reason: "a crash".to_owned() }.into()
}

/// The score that the job's file asks for.
pub(crate) fn scripted_score(job: &ScoringJob) -> Scored {
    let metrics = match Make::of(&job.splat) {
        Make::Unscorable => return crash(),
        Make::Invalid => return Finding::Invalid { reason: "no splat".to_owned() }.into(),
        Make::Measured(hundredths) => metrics(hundredths),
    };
    let picture = || job.splat.clone();
    let previews = Previews { front: picture(), grid: picture(), neutral: picture(), turntable: picture() };
    Scored {
        finding: Finding::Measured { metrics, synthetic: true, models: ModelSet::Synthetic, likeness: None },
        remarks: Remarks::default(),
        ranking: None,
        for_judge: None,
        previews: job.wants_pictures.then_some(previews),
        thumbnail: Some(Bytes::from_static(b"small")),
    }
}

/// A host's scorer and judge.
struct Models {
    world: Arc<World>,
    host: usize,
}

impl Models {
    /// Takes a while, and says whether the model has failed.
    async fn compute(&self) -> bool {
        let ms_max = if self.world.suffers(self.host, Trouble::Slow) { 30_000 } else { 2000 };
        pause(self.world.dice(11).between(10, ms_max)).await;
        self.world.suffers(self.host, Trouble::FailingModel)
    }
}

#[async_trait]
impl Scorer for Models {
    async fn score(&self, job: ScoringJob) -> Scored {
        if self.compute().await { crash() } else { scripted_score(&job) }
    }

    async fn check_source_mesh(&self, glb: &[u8], splat: &[u8]) -> Result<(), String> {
        self.compute().await;
        if glb == splat { Ok(()) } else { Err("it is another object".to_owned()) }
    }
}

#[async_trait]
impl Judge for Models {
    async fn ask(&self, question: &Question) -> Result<Answer, JudgeError> {
        if self.compute().await {
            let errors = [JudgeError::Unavailable, JudgeError::Away];
            return Err(errors[self.world.dice(12).index(2)]("a crash".to_owned()));
        }
        let worst = if question.first[0] < question.second[0] { Worst::First } else { Worst::Second };
        Ok(Answer::new(worst, String::new()))
    }

    fn kind(&self) -> JudgeKind {
        JudgeKind::BuiltIn
    }
}

/// Never ends.
pub(crate) async fn work(world: &Arc<World>, host: usize, app: &Arc<App>) {
    let models = Arc::new(Models { world: Arc::clone(world), host });
    let (_running, stop) = watch::channel(false);
    let scoring = work_off(Arc::clone(app), Work::Scoring(models.clone()), stop.clone());
    let judging = work_off(Arc::clone(app), Work::Judging(Some(models)), stop);
    Box::pin(join5(scoring, judging, timers(app), sweeps(world, host, app), duels(world, app))).await;
}

pub(crate) async fn timers(app: &App) {
    let queue = &app.ports().queue;
    loop {
        let Ok(deliveries) = queue.receive(QueueName::Timers, 4, 30, 5).await else {
            pause(2000).await;
            continue;
        };
        for delivery in deliveries {
            if app.timer(delivery.effect).await.is_ok() {
                drop(queue.ack(&delivery.receipt).await);
            }
        }
    }
}

/// What fails is left to the next round, here and below.
async fn sweeps(world: &World, host: usize, app: &App) {
    loop {
        pause(world.dice(host as u64).between(1, 2 * SWEEP_EVERY_MS)).await;
        drop((app.sweep().await, app.settle_dead_letters().await));
        let store = world.store.lock().clone();
        if let Some(store) = store {
            drop(store.sweep(world.now()).await);
        }
    }
}

async fn duels(world: &World, app: &App) {
    while world.elapsed_ms() < crate::plan::BUSY_MS {
        pause(world.dice(13).between(1, 2 * SWEEP_EVERY_MS)).await;
        drop(app.make_duels().await);
    }
}
