//! Takes tasks from the gateways of other networks, and returns what our miners made of them.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::Context as _;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use parking_lot::Mutex;
use sn17_app::{App, BorrowError, BorrowedEnd, BorrowedResult};
use sn17_core::gateways::{Experience, Gateway, choose, note_answer};
use sn17_core::policy::TaskRules;
use sn17_core::state::BorrowedTask;
use sn17_core::{TaskId, UnixMs};
use sn17_lists::prompt_set::pictures::fitted;
use sn17_program::{backoff, host};
use sn17_wire::validators::{LentTask, Proof, TasksReply};
use tokio::task::JoinSet;
use tokio::time::MissedTickBehavior;

use super::gateway_link::{GatewayLink, Returned};
use crate::signer;

/// Gateways are asked for tasks this often, as by the original's validators.
const ASK_EVERY: Duration = Duration::from_secs(1);
/// Maximum number of tasks in one answer, so that even pictures fit into its limit.
const TASKS_AT_ONCE: usize = 8;
/// Maximum number of gateways that are known at a time.
const GATEWAYS_MAX: usize = 64;
/// How the signer is called among those who do not work.
const SIGNER: &str = "signer";
/// Pause before a result is sent again. It doubles each time.
const RETRY_FIRST: Duration = Duration::from_millis(500);
/// Maximum of that pause.
const RETRY_MAX: Duration = Duration::from_secs(10);

/// The gateways that can be asked.
struct Gateways {
    links: Vec<GatewayLink>,
    /// For each link, what is known of it.
    known: Vec<(Gateway, Experience)>,
}

/// What a gateway has answered.
struct Answer {
    latency_ms: f64,
    gateways: Vec<Gateway>,
    /// The tasks that were taken on.
    taken: Vec<BorrowedTask>,
}

/// What all requests to gateways need.
struct Borrower {
    app: Arc<App>,
    /// The socket of `sn17 signer`.
    signer: PathBuf,
    /// Who does not work at the moment: the signer, or gateways that take no results. The log tells when that begins and
    /// ends, not of each attempt.
    failing: Mutex<BTreeSet<String>>,
}

/// Works for other gateways until it is aborted. Tasks that an earlier process took are returned too.
pub(super) async fn run(app: Arc<App>, links: Vec<GatewayLink>, signer: PathBuf) {
    let known = links.iter().map(|link| unknown(link, app.now())).collect();
    let mut gateways = Gateways { links, known };
    let borrower = Arc::new(Borrower { app, signer, failing: Mutex::default() });
    let mut returning = borrower.resume(&gateways).await;
    let mut asking = JoinSet::new();
    let mut round = tokio::time::interval(ASK_EVERY);
    round.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        tokio::select! {
            _ = round.tick() => {
                while returning.try_join_next().is_some() {}
                let coming = returning.len() + asking.len() * TASKS_AT_ONCE;
                let free = borrower.app.policy().gateways.tasks_max.saturating_sub(coming).min(TASKS_AT_ONCE);
                if free > 0
                    && borrower.app.has_room_to_borrow().await
                    && let Ok(proof) = borrower.proof().await
                    && let Some((at, link)) = gateways.next(&borrower.app)
                {
                    let borrower = Arc::clone(&borrower);
                    // A gateway that does not answer holds up no other.
                    asking.spawn(async move { (at, borrower.ask(&link, proof, free).await) });
                }
            }
            Some(Ok((at, answer))) = asking.join_next() => {
                for task in gateways.note(at, answer, &borrower.app) {
                    let link = gateways.links[at].clone();
                    returning.spawn(Arc::clone(&borrower).return_task(link, task));
                }
            }
        }
    }
}

impl Borrower {
    /// Goes on with the tasks that an earlier process took.
    async fn resume(self: &Arc<Self>, gateways: &Gateways) -> JoinSet<()> {
        let mut returning = JoinSet::new();
        let tasks = self.app.borrowed().await.unwrap_or_else(|error| {
            tracing::error!(%error, "the tasks of other gateways cannot be read");
            Vec::new()
        });
        let mut kept = BTreeMap::<String, usize>::new();
        for task in tasks {
            match gateways.link_of(&task.gateway) {
                Ok(link) => drop(returning.spawn(Arc::clone(self).return_task(link, task))),
                Err(_) if self.app.now() >= task.until => self.forget(&task, BorrowedEnd::Late).await,
                Err(_) => *kept.entry(task.gateway).or_default() += 1,
            }
        }
        for (gateway, tasks) in kept {
            tracing::warn!(gateway, tasks, "name this gateway in --gateways again to return its tasks");
        }
        returning
    }

    /// A signature for one request.
    async fn proof(&self) -> anyhow::Result<Proof> {
        let proof = signer::proof(&self.signer).await;
        match &proof {
            Ok(_) if self.has_recovered(SIGNER) => {
                tracing::info!("requests to other gateways are signed again");
            }
            Err(error) if self.has_failed(SIGNER) => {
                tracing::error!(error = format!("{error:#}"), "no work for other gateways");
            }
            Ok(_) | Err(_) => {}
        }
        proof
    }

    /// Notes a failure, and tells whether it is the first one.
    fn has_failed(&self, who: &str) -> bool {
        self.failing.lock().insert(who.to_owned())
    }

    /// Notes a success, and tells whether there were failures before.
    fn has_recovered(&self, who: &str) -> bool {
        self.failing.lock().remove(who)
    }

    /// Asks a gateway for tasks, and takes on those that it gives.
    async fn ask(&self, link: &GatewayLink, proof: Proof, count: usize) -> anyhow::Result<Answer> {
        let started = Instant::now();
        let TasksReply { tasks, gateways } = link.tasks(proof, count).await?;
        let latency_ms = started.elapsed().as_secs_f64() * 1000.0;
        let mut taken = Vec::new();
        for task in tasks.unwrap_or_default() {
            let its_id = task.id;
            match self.take(link, task).await {
                Ok(task) => taken.push(task),
                Err(error) => self.decline(link, its_id, &error).await,
            }
        }
        if !taken.is_empty() {
            tracing::info!(gateway = link.url, tasks = taken.len(), "took tasks of another gateway");
        }
        Ok(Answer { latency_ms, gateways, taken })
    }

    async fn take(&self, link: &GatewayLink, task: LentTask) -> anyhow::Result<BorrowedTask> {
        let task = upright(task, self.app.policy().tasks).await.context("its image cannot be used")?;
        Ok(self.app.borrow(&link.url, &task).await?)
    }

    /// Tells a gateway that a task comes to nothing here, unless it is being worked on already.
    async fn decline(&self, link: &GatewayLink, its_id: TaskId, error: &anyhow::Error) {
        let gateway = link.url.as_str();
        if let Some(BorrowError::Repeated) = error.downcast_ref() {
            tracing::debug!(gateway, %its_id, "a gateway gives a task again");
            return;
        }
        tracing::warn!(gateway, %its_id, error = format!("{error:#}"), "cannot take a task");
        let failure = BorrowedResult::Failure { reason: "this validator cannot use the prompt".to_owned() };
        if let Ok(proof) = self.proof().await
            && let Err(error) = link.return_task(proof, its_id, &failure).await
        {
            tracing::debug!(gateway, %its_id, error = format!("{error:#}"), "the gateway was not notified");
        }
    }

    /// Waits until a task has ended and returns it to its gateway, again and again while that does not answer.
    async fn return_task(self: Arc<Self>, link: GatewayLink, task: BorrowedTask) {
        let (gateway, its_id) = (link.url.as_str(), task.id);
        let mut end = BorrowedEnd::Late;
        for pause in backoff::doubling(RETRY_FIRST, RETRY_MAX).take_while(|_| self.app.now() < task.until) {
            let (why, asked) = match self.try_to_return(&link, &task).await {
                Ok(Returned::Accepted) => {
                    if self.has_recovered(gateway) {
                        tracing::info!(gateway, "a gateway accepts results again");
                    }
                    tracing::info!(gateway, %its_id, "returned a task");
                    end = BorrowedEnd::Returned;
                    break;
                }
                Ok(Returned::Refused(status)) => {
                    tracing::warn!(gateway, %its_id, %status, "a result is not wanted");
                    end = BorrowedEnd::Refused;
                    break;
                }
                Ok(Returned::Busy(status, asked)) => (status.to_string(), asked),
                Err(error) => (format!("{error:#}"), Duration::ZERO),
            };
            if self.has_failed(gateway) {
                tracing::warn!(
                    gateway,
                    why,
                    "a gateway does not accept results: they are sent again for a minute"
                );
            }
            // A longer wait would lose the result, so one more try is made before its time is over.
            let left = Duration::from_millis(task.until.0.saturating_sub(self.app.now().0));
            tokio::time::sleep(pause.max(asked.min(left.saturating_sub(RETRY_MAX)))).await;
        }
        if end == BorrowedEnd::Late {
            tracing::warn!(gateway, %its_id, "a task could not be returned in time");
        }
        self.forget(&task, end).await;
    }

    async fn try_to_return(&self, link: &GatewayLink, task: &BorrowedTask) -> anyhow::Result<Returned> {
        let result = self.app.borrowed_result(task.task, task.until).await?;
        let result = result.unwrap_or(BorrowedResult::Failure { reason: "it took too long".to_owned() });
        link.return_task(self.proof().await?, task.id, &result).await
    }

    async fn forget(&self, task: &BorrowedTask, end: BorrowedEnd) {
        if let Err(error) = self.app.forget_borrowed(task.task, end).await {
            // It is returned again after the next start, which changes nothing there.
            tracing::warn!(its_id = %task.id, %error, "a returned task cannot be forgotten");
        }
    }
}

/// Turns a task's picture upright. Other gateways may pass on what their clients have sent, and miners do not look at its
/// metadata.
async fn upright(mut task: LentTask, rules: TaskRules) -> anyhow::Result<LentTask> {
    if let Some(image) = task.image.take() {
        let fit = move || anyhow::Ok(STANDARD.encode(fitted(&STANDARD.decode(image)?, &rules)?));
        task.image = Some(tokio::task::spawn_blocking(fit).await??);
    }
    Ok(task)
}

impl Gateways {
    /// The gateway that an earlier process took a task from. One that the user does not name must be public.
    fn link_of(&self, url: &str) -> anyhow::Result<GatewayLink> {
        match self.links.iter().find(|link| link.url == sn17_outbound::address::shown(url)) {
            Some(link) => Ok(link.clone()),
            None => GatewayLink::public(&url.parse()?),
        }
    }

    /// The gateway to ask now.
    fn next(&mut self, app: &App) -> Option<(usize, GatewayLink)> {
        let (now, rules) = (app.now(), &app.policy().gateways);
        #[expect(clippy::cast_possible_truncation, reason = "any part of it is random")]
        let random = host::random() as u64;
        let at = choose(&self.known, now, random, rules)?;
        let known = &mut self.known[at].1;
        *known = known.asked(now, rules);
        Some((at, self.links[at].clone()))
    }

    /// Updates what is known of a gateway by its answer. Returns the tasks that were taken on.
    fn note(&mut self, at: usize, answer: anyhow::Result<Answer>, app: &App) -> Vec<BorrowedTask> {
        let (now, rules) = (app.now(), &app.policy().gateways);
        match answer {
            Ok(Answer { latency_ms, gateways, taken }) => {
                note_answer(&mut self.known, at, latency_ms, taken.len() as u64, now);
                self.learn(gateways, now);
                taken
            }
            Err(error) => {
                let known = &mut self.known[at].1;
                *known = known.failed(now, rules);
                let (gateway, error) = (&self.links[at].url, format!("{error:#}"));
                let again_in_secs = known.retry_at.ms_since(now) / 1000;
                tracing::warn!(gateway, error, again_in_secs, "a gateway gives no tasks");
                Vec::new()
            }
        }
    }

    /// Updates what is known by a gateway's list. Whoever is on it and can be reached is asked from now on.
    fn learn(&mut self, listed: Vec<Gateway>, now: UnixMs) {
        for gateway in listed {
            if let Some(place) = self.links.iter().position(|link| link.is(&gateway)) {
                self.known[place].0 = gateway;
            } else if self.links.len() < GATEWAYS_MAX {
                match GatewayLink::listed(&gateway) {
                    Ok(link) => {
                        tracing::info!(gateway = link.url, "another gateway of the cluster");
                        self.links.push(link);
                        self.known.push((gateway, Experience::new(now)));
                    }
                    Err(error) => {
                        let domain = gateway.domain.escape_debug().to_string();
                        tracing::debug!(domain, error = format!("{error:#}"), "a listed gateway is left out");
                    }
                }
            }
        }
    }
}

/// A gateway that has not answered yet.
fn unknown(link: &GatewayLink, now: UnixMs) -> (Gateway, Experience) {
    let gateway = Gateway {
        node_id: link.name.id(),
        domain: link.name.domain.clone(),
        ip: String::new(),
        name: String::new(),
        http_port: link.name.port,
        available_tasks: 0,
        last_task_acquisition: 0,
        last_update: 0,
    };
    (gateway, Experience::new(now))
}

#[cfg(test)]
mod tests {
    use axum::body::Bytes;
    use axum::routing::post;
    use axum::{Json, Router};
    use image::codecs::jpeg::JpegEncoder;
    use image::{DynamicImage, GenericImageView as _, ImageEncoder as _};
    use serde_json::json;
    use sn17_core::policy::Policy;
    use sn17_store::conformance::{ManualClock, samples};
    use sn17_store::{Embedded, Options};
    use sn17_wire::sr25519::Keypair;
    use tokio::net::TcpListener;
    use tokio::sync::mpsc;

    use super::*;

    /// Exif that says only that the picture has to be turned clockwise by a quarter.
    const HELD_UPRIGHT: &[u8] = b"MM\0*\0\0\0\x08\0\x01\x01\x12\0\x03\0\0\0\x01\0\x06\0\0\0\0\0\0";

    #[tokio::test]
    async fn a_lent_picture_is_turned_upright_and_a_broken_one_refused() {
        let mut photo = Vec::new();
        let mut encoder = JpegEncoder::new_with_quality(&mut photo, 90);
        encoder.set_exif_metadata(HELD_UPRIGHT.to_vec()).unwrap();
        DynamicImage::new_rgb8(64, 32).write_with_encoder(encoder).unwrap();
        let task =
            |image: &[u8]| LentTask { id: TaskId(7), prompt: None, image: Some(STANDARD.encode(image)) };
        let turned = upright(task(&photo), TaskRules::default()).await.unwrap().image.unwrap();
        let turned = image::load_from_memory(&STANDARD.decode(turned).unwrap()).unwrap();
        assert_eq!(turned.dimensions(), (32, 64));
        assert!(upright(task(b"no picture"), TaskRules::default()).await.is_err());
    }

    /// A gateway that always gives the same two tasks, one of them with a broken picture. Forms that it gets are passed on.
    fn repetitive(forms: mpsc::UnboundedSender<String>) -> Router {
        let ids = [TaskId(7), TaskId(8)].map(|id| id.to_string());
        let tasks = json!([{ "id": ids[0], "prompt": "a barn" }, { "id": ids[1], "image": "bm9uZQ==" }]);
        let answer = json!({ "tasks": tasks, "gateways": [] });
        let take = async move |form: Bytes| forms.send(String::from_utf8_lossy(&form).into_owned()).unwrap();
        Router::new()
            .route("/get_tasks", post(async move || Json(answer.clone())))
            .route("/add_result", post(take))
    }

    #[tokio::test]
    async fn a_silent_gateway_holds_up_no_other_and_a_task_is_taken_once() {
        let folder = tempfile::tempdir().unwrap();
        let socket = folder.path().join("signer");
        let signing = signer::start(Arc::new(Keypair::from_mini_secret(&[7; 32])), &socket).await.unwrap();
        let silent = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let links = [&silent, &listener].map(|listener| {
            let url = format!("http://{}", listener.local_addr().unwrap());
            GatewayLink::named(&url.parse().unwrap()).unwrap()
        });
        let (sender, mut forms) = mpsc::unbounded_channel();
        let serving = tokio::spawn(async move { axum::serve(listener, repetitive(sender)).await });
        let clock = ManualClock::default();
        let store = Embedded::memory(clock.clock(), Options::default()).unwrap();
        let app = Arc::new(samples::process(&store, &clock, Policy::default()));
        let working = tokio::spawn(run(Arc::clone(&app), links.into(), socket));
        for _ in 0..2 {
            let form = tokio::time::timeout(Duration::from_secs(20), forms.recv()).await.unwrap().unwrap();
            assert!(form.contains(&TaskId(8).to_string()) && form.contains("failure"), "{form}");
        }
        let borrowed: Vec<TaskId> = app.borrowed().await.unwrap().iter().map(|task| task.id).collect();
        assert_eq!(borrowed, [TaskId(7)]);
        working.abort();
        serving.abort();
        signing.abort();
    }
}
