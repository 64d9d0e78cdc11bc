//! A rented service that a user has written a preset for, with answers from a script.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex};

use serde_json::{Value, json};
use sn17_generator::{Generator, GeneratorArgs};
use sn17_splat::procedural::{Quality, object};
use sn17_test_support::mock_server::{Asked, Mock, answer};
use sn17_wire::synapse::{PromptKind, ProtocolTask};
use tempfile::TempDir;
use tokio::sync::Notify;

pub(crate) const KEY: &str = "made-up-id:made-up-secret";
pub(crate) const START: &str = "POST /jobs";
pub(crate) const POLL: &str = "GET /jobs/1";
pub(crate) const CANCEL: &str = "DELETE /jobs/1";

type Script = VecDeque<(&'static str, Vec<u8>)>;

pub(crate) struct Service {
    pub(crate) api: Mock,
    pub(crate) downloads: Mock,
    pub(crate) args: GeneratorArgs,
    script: Arc<Mutex<Script>>,
    polled: Arc<Notify>,
    home: TempDir,
}

pub(crate) fn reply(status: u16, body: &Value) -> Vec<u8> {
    answer(status, "", body.to_string().as_bytes())
}

pub(crate) fn running() -> Vec<u8> {
    reply(200, &json!({ "state": "running" }))
}

pub(crate) fn task(id: &str) -> ProtocolTask {
    ProtocolTask {
        seed: None,
        kind: PromptKind::Text,
        id: id.to_owned(),
        prompt: r#"a "lamp" {seed}"#.to_owned(),
    }
}

impl Service {
    pub(crate) async fn start() -> Self {
        let lamp = sn17_import::encode_for_network(&object("a lamp", Quality::Intact, 1)).unwrap();
        let downloads = Mock::start(move |_| answer(200, "", &lamp)).await;
        let (script, polled) = (Arc::<Mutex<Script>>::default(), Arc::new(Notify::new()));
        let (next, poll, file) = (Arc::clone(&script), Arc::clone(&polled), downloads.url());
        let api = Mock::start(move |asked| {
            if asked.line == POLL {
                poll.notify_waiters();
            }
            let usual = || reply(200, &json!({ "link": "/jobs/1", "state": "done", "file": file }));
            next.lock()
                .unwrap()
                .pop_front_if(|(line, _)| *line == asked.line)
                .map_or_else(usual, |(_, answer)| answer)
        })
        .await;
        let steps = json!([
            { "request": START, "json": { "text": "{prompt}" }, "paid": true, "save": { "link": ["/link"] }, "cancel": "DELETE {link}" },
            { "request": "GET {link}", "repeat_while": { "/state": ["running"] }, "expect": { "/state": ["done"] }, "file": ["/file"] },
        ]);
        let preset = json!({ "url": api.url(), "key": { "variable": "OWN_KEY", "header": "x-key" }, "job": { "text": steps } });
        let home = tempfile::tempdir().unwrap();
        std::fs::write(home.path().join("own.json"), preset.to_string()).unwrap();
        let args = GeneratorArgs { paid_jobs: Some(home.path().join("jobs")), ..GeneratorArgs::default() };
        Self { api, downloads, args, script, polled, home }
    }

    /// As after a restart.
    pub(crate) fn generator(&self) -> Generator {
        self.named(&self.name()).unwrap()
    }

    pub(crate) fn name(&self) -> String {
        format!("preset:{}", self.home.path().join("own.json").display())
    }

    /// A user's copy of the preset of release 0.5.0, for which a text takes two paid calls.
    pub(crate) fn meshy_v1(&self) -> Generator {
        let copy = concat!(env!("CARGO_MANIFEST_DIR"), "/presets/superseded/meshy-v1.json");
        self.named(&format!("preset:{copy}@{}", self.api.url())).unwrap()
    }

    pub(crate) fn named(&self, name: &str) -> anyhow::Result<Generator> {
        Generator::named_in(name, &self.args, &|variable| {
            variable.ends_with("_KEY").then(|| format!(" {KEY}\n"))
        })
    }

    /// An empty answer closes the connection.
    pub(crate) fn answers(&self, line: &'static str, answer: Vec<u8>) {
        self.script.lock().unwrap().push_back((line, answer));
    }

    pub(crate) fn count(&self, line: &str) -> usize {
        self.api.asked().iter().filter(|Asked { line: asked, .. }| asked == line).count()
    }

    /// Starts a job, and gives it up while it runs.
    pub(crate) async fn interrupt(&self, id: &str) {
        self.answers(POLL, running());
        let (generator, task) = (self.generator(), task(id));
        tokio::select! {
            () = self.polled.notified() => {}
            made = generator.make(&task) => panic!("{made:?}"),
        }
    }

    pub(crate) async fn failure(&self, id: &str) -> String {
        let error = self.generator().make(&task(id)).await.map(drop).unwrap_err();
        assert!(sn17_generator::Diagnosis::of(&error).is_permanent, "{error:#}");
        format!("{error:#}")
    }
}
