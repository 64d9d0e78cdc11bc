//! One case for each option of a rule that neither the seeds nor the load test reach, so that the digests cover every option.

use std::convert::Infallible;
use std::sync::Arc;

use async_trait::async_trait;
use bytes::Bytes;
use futures_util::stream;
use parking_lot::Mutex;
use sn17_app::{
    AddTask, App, AssignedTask, Examined, KeyLimits, LoadedPrompt, PullAnswer, PullOptions, Scored, Scorer,
    ScoringJob, SubmitNotes,
};
use sn17_core::ledger::{LoadSpec, QueueName};
use sn17_core::policy::Policy;
use sn17_core::state::{Key, Origin, Prompt, Submission, SubmissionState};
use sn17_core::{Hotkey, TaskId, UnixMs};
use sn17_teams::model::report::Report;

use crate::digest::{self, Digest};
use crate::miners::{signed_submission, verified};
use crate::plan::Make;
use crate::recorder;
use crate::workers::scripted_score;
use crate::world::{KEYS, START};

/// A network with two miners, of which the cases use the first. The clock moves only when a case sets it.
struct Network {
    app: App,
    clock: Arc<Mutex<UnixMs>>,
    digest: Arc<Mutex<Digest>>,
}

struct PlaceholderModels;

#[async_trait]
impl Scorer for PlaceholderModels {
    async fn score(&self, job: ScoringJob) -> Scored {
        let mut scored = scripted_score(&job);
        scored.remarks.is_placeholder = true;
        scored
    }
}

fn miner() -> Hotkey {
    KEYS[0].hotkey()
}

impl Network {
    async fn start(policy_name: &str) -> Self {
        let mut policy = Policy::named(policy_name).unwrap();
        policy.judge.enabled = true;
        policy.submissions.wait_secs = 0;
        policy.duels.start_delay_secs = 0;
        let clock = Arc::new(Mutex::new(START));
        let shared_clock = Arc::clone(&clock);
        let (app, digest) = recorder::start(policy, move || *shared_clock.lock());
        for (name, key) in ["first", "second"].into_iter().zip(KEYS.iter()) {
            app.add_member(name, key.hotkey()).await.unwrap();
        }
        Self { app, clock, digest }
    }

    /// An on-demand network whose first miner holds a client's task.
    async fn with_assigned_task() -> (Self, AssignedTask) {
        let network = Self::start("on-demand").await;
        let app = &network.app;
        let key = app.add_key("client", KeyLimits { hourly: None, daily: None }).await.unwrap().text;
        let caller = app.authenticate(&key).await.unwrap().unwrap();
        let request = AddTask::new(LoadedPrompt::Text("a lamp".to_owned()), Origin::Api);
        app.add_task(&caller, request).await.unwrap();
        let task = network.pull(paid_miner(Report::default())).await.unwrap();
        (network, task)
    }

    fn set_clock(&self, now: UnixMs) {
        *self.clock.lock() = now;
    }

    async fn pull(&self, options: PullOptions) -> Option<AssignedTask> {
        match Box::pin(self.app.pull_within(miner(), options, |_| true)).await.unwrap() {
            PullAnswer::Task(task) => Some(task),
            PullAnswer::Wait { .. } => None,
        }
    }

    async fn submit(&self, task: &AssignedTask, make: Make) {
        let request = signed_submission(&KEYS[0], task, &make.file(1), self.app.now());
        let caller = verified(&self.app, &request).unwrap();
        let body = stream::iter([Ok::<_, Infallible>(Bytes::from(request.body))]);
        Box::pin(self.app.submit(caller, &SubmitNotes::default(), body, || Some(()))).await.unwrap();
    }

    async fn submission(&self, task: TaskId) -> Submission {
        let load = LoadSpec::keys([Key::Submission(task, miner())]);
        let view = self.app.ports().ledger.read(self.app.now(), load).await.unwrap();
        view.submission(task, &miner()).expect("the submission is stored").1.clone()
    }
}

/// Also reports the digest of a failed case.
impl Drop for Network {
    fn drop(&mut self) {
        digest::report(std::thread::current().name().unwrap_or_default(), self.digest.lock().value());
    }
}

fn paid_miner(report: Report) -> PullOptions {
    let mut options = PullOptions { report, ..PullOptions::default() };
    options.abilities.heartbeats = true;
    options.abilities.paid = true;
    options
}

#[tokio::test]
async fn an_overdue_task_is_replaced_only_where_results_may_be_lost() {
    let network = Network::start("default").await;
    let first = network.pull(PullOptions::default()).await.unwrap();
    network.set_clock(START.plus_secs(3600));
    assert_eq!(network.pull(PullOptions::default()).await.unwrap().id, first.id);
    let on_lambda = PullOptions { may_lose_results: true, ..PullOptions::default() };
    assert_ne!(network.pull(on_lambda).await.unwrap().id, first.id);
}

#[tokio::test]
async fn a_scripted_prompt_takes_the_place_of_a_duel() {
    let network = Network::start("small").await;
    let first = network.pull(PullOptions::default()).await.unwrap();
    network.app.pull(KEYS[1].hotkey()).await.unwrap();
    network.submit(&first, Make::Measured(92)).await;
    // The first call only starts the matchmaker.
    network.app.make_duels().await.unwrap();
    assert!(network.app.make_duels().await.unwrap() > 0);
    network.set_clock(START.plus_secs(network.app.policy().miners.cooldown_secs));
    network.app.prompts().reserve(miner(), Prompt::Text("a scripted lamp".to_owned()));
    assert_eq!(network.pull(PullOptions::default()).await.unwrap().prompt, "a scripted lamp");
}

#[tokio::test]
async fn on_demand_a_result_counts_although_the_clock_was_set_back() {
    let (network, task) = Network::with_assigned_task().await;
    let earlier = UnixMs::from_secs(START.secs() - 3600);
    network.set_clock(earlier);
    network.submit(&task, Make::Measured(92)).await;
    assert_eq!(network.submission(task.id).await.submitted_at, earlier);
}

#[tokio::test]
async fn on_demand_a_placeholder_score_rejects_no_result() {
    let (network, task) = Network::with_assigned_task().await;
    network.submit(&task, Make::Measured(10)).await;
    let deliveries = network.app.ports().queue.receive(QueueName::Scoring, 1, 30, 0).await.unwrap();
    let examined = network.app.examine(&deliveries[0], &PlaceholderModels).await.unwrap();
    let Examined::Concluded(conclusion) = examined else { panic!("the result was not scored") };
    network.app.conclude(&conclusion).await.unwrap();
    let submission = network.submission(task.id).await;
    assert!(matches!(submission.state, SubmissionState::Accepted(_)), "{submission:?}");
    assert_eq!(submission.threshold.to_bits(), 0);
}

#[tokio::test]
async fn on_demand_a_result_outlasts_the_limit_of_resends() {
    let (network, task) = Network::with_assigned_task().await;
    network.submit(&task, Make::Measured(92)).await;
    let rules = network.app.policy().submissions;
    for _ in 0..=rules.resends_max {
        network.set_clock(network.app.now().plus_secs(rules.resend_secs));
        network.app.sweep().await.unwrap();
    }
    let state = network.submission(task.id).await.state;
    assert!(matches!(state, SubmissionState::Submitted { resends, .. } if resends > rules.resends_max));
}

#[tokio::test]
async fn a_running_job_keeps_its_assignment_time_when_its_task_is_resumed() {
    let (network, task) = Network::with_assigned_task().await;
    let running = Report { running: Some(vec![task.id]), concurrency: Some(2), ..Report::default() };
    let parks = Report { parked: vec![task.id], keeps: Some(task.id), ..running.clone() };
    assert!(network.pull(paid_miner(parks)).await.is_none());
    network.set_clock(START.plus_secs(20));
    let resumed = network.pull(paid_miner(Report { resumes: Some(task.id), ..running })).await.unwrap();
    network.submit(&resumed, Make::Measured(92)).await;
    assert_eq!(network.submission(task.id).await.assigned_at, START);
}
