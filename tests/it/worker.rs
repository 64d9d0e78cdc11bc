//! The worker of a deployment whose verdicts are decided here, and what it needs to know of the deployment.

use std::sync::Arc;

use futures_util::future::join_all;
use serde::Deserialize;
use sn17_app::{App, run_decision};
use sn17_core::policy::Policy;
use sn17_core::state::Key;
use sn17_core::task::ending;
use sn17_jobs::{Remote, Work, work_off_remotely};
use tokio::sync::watch;

use crate::scripted::Script;

/// Names the file that says what was deployed.
pub(crate) const OUTPUTS: &str = "SN17_AWS_OUTPUTS";
/// Submissions in hand at once: a verdict that comes late keeps no other waiting.
pub(crate) const LOOPS: usize = 12;
/// More tasks than are ever open at once in these tests.
pub(crate) const OPEN_TASKS_MAX: usize = 500;

/// What a worker is told about a deployment by the file that `cargo xtask aws up` writes.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct Outputs {
    pub(crate) validator: String,
    #[serde(deserialize_with = "policy_file")]
    pub(crate) policy: Policy,
    pub(crate) endpoint: String,
    pub(crate) region: String,
    /// Both parts of the account's own key, which may do everything.
    pub(crate) key: String,
    identities: Identities,
    pub(crate) table: String,
    pub(crate) bucket: String,
    pub(crate) scoring_queue_url: String,
    judging_queue_url: String,
    pub(crate) api_key_secret: String,
}

fn policy_file<'de, D: serde::Deserializer<'de>>(file: D) -> Result<Policy, D::Error> {
    let text = serde_json::Value::deserialize(file)?.to_string();
    sn17_wire::policy::from_json(&text).map_err(serde::de::Error::custom)
}

/// The access keys of the programs that run outside Lambda, each of which may do what its template says.
#[derive(Clone, Debug, Deserialize)]
struct Identities {
    scorer: AccessKey,
    duelist: AccessKey,
}

#[derive(Clone, Debug, Deserialize)]
pub(crate) struct AccessKey {
    pub(crate) id: String,
    pub(crate) secret: String,
}

impl Outputs {
    /// The environment of a worker that scores.
    pub(crate) fn scorer(&self) -> Vec<(&'static str, String)> {
        self.environment(&self.identities.scorer)
    }

    /// That of one that has results compared.
    pub(crate) fn duelist(&self) -> Vec<(&'static str, String)> {
        self.environment(&self.identities.duelist)
    }

    pub(crate) fn environment(&self, access_key: &AccessKey) -> Vec<(&'static str, String)> {
        vec![
            ("AWS_ENDPOINT_URL", self.endpoint.clone()),
            ("AWS_REGION", self.region.clone()),
            ("AWS_ACCESS_KEY_ID", access_key.id.clone()),
            ("AWS_SECRET_ACCESS_KEY", access_key.secret.clone()),
            ("SN17_STACK_RELEASE", env!("CARGO_PKG_VERSION").to_owned()),
            ("SN17_TABLE", self.table.clone()),
            ("SN17_BUCKET", self.bucket.clone()),
            ("SN17_SCORING_QUEUE_URL", self.scoring_queue_url.clone()),
            ("SN17_JUDGING_QUEUE_URL", self.judging_queue_url.clone()),
            ("SN17_VALIDATOR_HOTKEY", self.validator.clone()),
            ("SN17_POLICY", serde_json::to_string(&self.policy).unwrap()),
        ]
    }

    /// The use cases over the deployment's table, bucket and queues, for the same.
    pub(crate) async fn app(&self) -> App {
        Box::pin(self.app_of(&self.owner())).await
    }

    pub(crate) fn owner(&self) -> AccessKey {
        AccessKey { id: self.key.clone(), secret: self.key.clone() }
    }

    #[cfg(not(feature = "hosts"))]
    fn app_of(&self, _: &AccessKey) -> std::future::Ready<App> {
        unreachable!("only the feature `hosts` has tests of deployments")
    }
}

/// Settles what is submitted as the script says, until `stop` turns true.
pub(crate) async fn work(outputs: &Outputs, script: Arc<Script>, loops: usize, stop: watch::Receiver<bool>) {
    let app = Arc::new(outputs.app_of(&outputs.identities.scorer).await);
    let (_never, give_back) = watch::channel(false);
    let working = (0..loops).map(|_| {
        let remote = Remote {
            give_back: give_back.clone(),
            asking: Arc::default(),
            beat: Box::new(|| ()),
            held: watch::Sender::new(0),
        };
        work_off_remotely(Arc::clone(&app), Work::Scoring(script.clone()), stop.clone(), remote)
    });
    join_all(working).await;
}

/// Cancels the tasks that earlier tests have left open. The next test's miners would get those instead of their own.
pub(crate) async fn cancel_open_tasks(app: &App) {
    let ledger = &app.ports().ledger;
    let policy = *app.policy();
    let now = app.now();
    // Every open task is due by its deadline. Unlike the queues' hints, this index does not lag.
    for due in ledger.due(now.plus_secs(policy.tasks.deadline_secs), OPEN_TASKS_MAX).await.unwrap() {
        let Key::Task(id) = due.key else { continue };
        run_decision(&**ledger, &|| app.random(), now, policy, move |tx| ending::cancel(tx, id))
            .await
            .unwrap();
    }
}
