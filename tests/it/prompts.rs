//! `sn17 prompts`, as operators of generators, collectors and validators type it.

use std::collections::BTreeSet;
use std::net::TcpListener;
use std::path::Path;
use std::process::Command;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use serde_json::{Value, json};
use sn17_core::prompts::{PromptRules, clean, clean_sentence, grammar};
use sn17_test_support::harness::{Process, announced_url};
use sn17_test_support::judge_server::ModelServer;
use tempfile::TempDir;

use crate::binary::{self, failure, run, stdout};
use crate::miner::Miner;
use crate::server::{Server, Setup, client};

/// A collector is up, and has made a batch of what it was handed in, within this.
const READY_WITHIN: Duration = Duration::from_secs(120);
/// Each look at the batch starts a program that fetches a thousand prompts, and a new one is made only every few seconds.
const COLLECT_EVERY: Duration = Duration::from_millis(500);

/// `sn17 prompts serve` over a folder of its own.
struct Collector {
    process: Process,
    folder: TempDir,
    url: String,
}

impl Collector {
    /// A collector whose own hotkey lies in the file `hotkey` of its folder.
    fn start() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let path = |name: &str| text(&folder.path().join(name));
        let address = stdout(&["miner", "new-key", &path("hotkey")]);
        let mut command = Command::new(binary::path());
        command.args(["prompts", "serve", "--listen", "127.0.0.1:0", "--data", &path("data")]);
        command.args(["--validator-hotkey", address.trim()]);
        let mut process = Process::start(&mut command);
        let url =
            process.wait_until(|process| announced_url(&folder.path().join("data"), process.id())).unwrap();
        Self { process, folder, url }
    }

    fn path(&self, name: &str) -> String {
        text(&self.folder.path().join(name))
    }

    fn key(&self, owner: &str) -> String {
        stdout(&["keys", "add", "--owner", owner, "--data", &self.path("data")]).trim().to_owned()
    }
}

fn text(path: &Path) -> String {
    path.to_str().unwrap().to_owned()
}

fn lines(file: &str) -> Vec<String> {
    std::fs::read_to_string(file).unwrap().lines().map(str::to_owned).collect()
}

#[tokio::test]
async fn prompts_go_from_the_grammar_through_a_collector_to_a_validator() {
    let mut collector = Collector::start();
    let key = collector.key("prompts:tests");
    let written = collector.path("written.txt");
    let submit = ["--submit", &collector.url, "--key", &key];
    let generate = ["prompts", "generate", "--bundled", "--seed", "3", "--count", "990", "--out", &written];
    let table = stdout(&[&generate[..], &submit].concat());
    assert!(table.contains("categories             30, of 33 to 33 prompts"), "{table}");
    let written: BTreeSet<String> = lines(&written).into_iter().collect();
    assert_eq!(written.len(), 990);

    let (hotkey, fetched) = (collector.path("hotkey"), collector.path("fetched.txt"));
    let collect = ["prompts", "collect", "--url", &collector.url, "--hotkey", &hotkey, "--out", &fetched];
    let started = Instant::now();
    let batch = loop {
        stdout(&collect);
        let batch: BTreeSet<String> = lines(&fetched).into_iter().collect();
        // A thousand are written for whoever asks before the first batch is made, and fill that up.
        assert_eq!(batch.len(), 1_000);
        if written.is_subset(&batch) {
            break batch;
        }
        assert!(started.elapsed() < READY_WITHIN, "no batch is made");
        tokio::time::sleep(COLLECT_EVERY).await;
    };
    assert!(batch.iter().all(|prompt| clean(prompt, &PromptRules::default()).as_ref() == Ok(prompt)));

    let http = client();
    for path in ["/add_task", "/PullTask", "/leaderboard"] {
        let answer = http.post(format!("{}{path}", collector.url)).send().await.unwrap();
        assert_eq!(answer.status(), 404, "{path}");
    }
    assert!(collector.process.stop().await.success());
}

#[tokio::test]
async fn a_collector_tells_generators_and_validators_what_to_do() {
    let collector = Collector::start();
    let generate = ["prompts", "generate", "--bundled", "--count", "5", "--submit", &collector.url, "--key"];
    let client_key = collector.key("a studio");
    let ended = run(&[&generate[..], &[&client_key]].concat());
    assert!(!ended.status.success());
    assert_eq!(String::from_utf8(ended.stdout).unwrap().lines().count(), 5, "no prompt is lost");
    let said = String::from_utf8(ended.stderr).unwrap();
    assert!(said.contains("Invalid API Key") && said.contains("sn17 keys add --owner prompts"), "{said}");

    let stranger = collector.path("stranger");
    stdout(&["miner", "new-key", &stranger]);
    let said = failure(&["prompts", "collect", "--url", &collector.url, "--hotkey", &stranger]);
    assert!(said.contains("registered with a stake of at least 1"), "{said}");

    let elsewhere =
        ["prompts", "collect", "--url", &format!("{}/else", collector.url), "--hotkey", &stranger];
    assert!(failure(&elsewhere).contains("check its URL"));
}

/// A model that writes lists of prompts that it has not written before, or sentences.
async fn model() -> ModelServer {
    let next = AtomicUsize::new(0);
    let answer = move |asked: &sn17_test_support::judge_server::Asked| {
        let start = next.fetch_add(20, Ordering::SeqCst);
        if !asked.wants_list() {
            let finish = ["dented", "polished", "rusty", "tall", "round", "painted", "tiny"][start / 20 % 7];
            let material = ["brass", "iron", "clay", "glass", "copper", "steel", "tin"][start / 140 % 7];
            let prompt = format!("The kettle is {finish}, and is made of {material}.");
            return Ok(json!({ "category": "kitchen", "object": "kettle", "prompt": prompt }).to_string());
        }
        let lines = (0..20).map(|n| format!("A {}.", grammar::nth(start + n)));
        let prompts = Value::from_iter(["Here they are for you:".to_owned()].into_iter().chain(lines));
        Ok(json!({ "prompts": prompts }).to_string())
    };
    ModelServer::start(([127, 0, 0, 1], 0).into(), None, answer).await.unwrap()
}

#[tokio::test]
async fn models_write_lists_and_sentences_that_pass_every_filter() {
    let (model, folder) = (model().await, tempfile::tempdir().unwrap());
    let (file, report) = (text(&folder.path().join("prompts.txt")), text(&folder.path().join("report.json")));
    let url = model.url();
    let generate = async |extra: &[&str]| {
        let fixed =
            ["prompts", "generate", "--endpoint", &url, "--count", "40", "--within", "600", "--out", &file];
        let arguments: Vec<String> = fixed.iter().chain(extra).map(|text| (*text).to_owned()).collect();
        let run = move || stdout(&arguments.iter().map(String::as_str).collect::<Vec<_>>());
        tokio::task::spawn_blocking(run).await.unwrap()
    };
    let table = generate(&["--model", "a", "--model", "b", "--report", &report]).await;
    assert!(table.contains("rejected: has a stop word"), "{table}");
    assert!(table.contains("by                     a: 40 of 42 lines"), "{table}");
    assert!(table.contains("calls                  2: 2 responded"), "{table}");
    let first = lines(&file);
    assert_eq!(first.len(), 40);
    let figures: Value = serde_json::from_slice(&std::fs::read(&report).unwrap()).unwrap();
    assert_eq!((&figures["lines"], &figures["kept"]), (&json!(42), &json!(40)));

    let table = generate(&["--model", "c", "--method", "2"]).await;
    assert!(table.contains("categories             1, of 40 to 40 prompts"), "{table}");
    let both = lines(&file);
    assert_eq!(both.len(), 80, "what was there stays");
    let rules = PromptRules::default();
    assert!(both.iter().all(|prompt| clean_sentence(prompt, &rules).as_ref() == Ok(prompt)));
    assert_eq!(both.iter().collect::<BTreeSet<_>>().len(), 80);
    let asked: Vec<String> = model.received().iter().map(|asked| asked.model.clone()).collect();
    assert_eq!((asked[0].as_str(), asked.last().unwrap().as_str()), ("a", "c"));
}

#[tokio::test]
async fn without_any_model_a_generator_says_so_and_the_network_goes_on() {
    let closed = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap().local_addr().unwrap();
    let endpoint = format!("http://{closed}/v1");
    let generate = move || failure(&["prompts", "generate", "--endpoint", &endpoint, "--within", "2"]);
    let said = tokio::task::spawn_blocking(generate).await.unwrap();
    assert!(said.contains("no model wrote a prompt; check --endpoint, --model and --api-key"), "{said}");

    let server = Server::simulating(1).await;
    let task = Miner::new(1).task(&server).await;
    assert_eq!(clean(&task.prompt, &PromptRules::default()), Ok(task.prompt));
}

#[tokio::test]
async fn a_network_without_pictures_draws_its_own() {
    let folder = tempfile::tempdir().unwrap();
    let draw = |name: &str, seed: &str| {
        let out = folder.path().join(name);
        let said = stdout(&[
            "prompts",
            "images",
            "--out",
            &text(&out),
            "--count",
            "3",
            "--seed",
            seed,
            "--size",
            "96",
        ]);
        assert!(said.starts_with("3 images in "), "{said}");
        let mut files: Vec<_> = std::fs::read_dir(&out).unwrap().map(|entry| entry.unwrap().path()).collect();
        files.sort();
        files.iter().map(|file| std::fs::read(file).unwrap()).collect::<Vec<_>>()
    };
    let pictures = draw("pictures", "5");
    assert_eq!(pictures, draw("again", "5"), "equal seeds, equal pictures");
    assert_ne!(pictures, draw("others", "6"));

    let arguments =
        vec!["--simulate".to_owned(), "--prompt-images".to_owned(), text(&folder.path().join("pictures"))];
    let policy = json!({ "miners": { "text_share": 0.0 } });
    let server = Server::start(Setup { miners: 1, policy, arguments, ..Setup::default() }).await;
    let answer = Miner::new(1).pull(&server).await;
    assert_eq!(answer.json()["task"]["type"], "image");
    let prompt = answer.task().unwrap().prompt;
    let given = base64::Engine::decode(&base64::engine::general_purpose::STANDARD, prompt).unwrap();
    assert!(pictures.contains(&given));
}

#[test]
fn pictures_are_fetched_from_the_public_internet_only() {
    let folder = tempfile::tempdir().unwrap();
    let list = folder.path().join("urls.txt");
    // Whatever goes wrong, nothing but this test can be reached.
    let own = TcpListener::bind("127.0.0.1:0").unwrap();
    own.set_nonblocking(true).unwrap();
    let port = own.local_addr().unwrap().port();
    for (url, reason) in [
        (format!("http://127.0.0.1:{port}/1.png"), "it must be https"),
        (format!("https://127.0.0.1:{port}/1.png"), "not on the public internet"),
        (format!("https://localhost:{port}/1.png"), "not on the public internet"),
        (format!("https://[::ffff:127.0.0.1]:{port}/1.png"), "not on the public internet"),
    ] {
        std::fs::write(&list, format!("# pictures\n{url}\n")).unwrap();
        let data = text(&folder.path().join("data"));
        let serve = ["serve", "--no-worker", "--listen", "127.0.0.1:0", "--data", &data];
        let said = failure(&[&serve[..], &["--prompt-image-urls", &text(&list)]].concat());
        assert!(said.contains("no URL in") && said.contains(reason), "{url}: {said}");
    }
    let out = text(&folder.path().join("pictures"));
    let said = failure(&["prompts", "images", "--urls", &text(&list), "--out", &out]);
    assert!(said.contains("for example, line 2"), "{said}");
    assert!(own.accept().is_err(), "somebody has connected");
}

#[test]
fn what_cannot_be_is_refused_before_anything_is_asked() {
    let cases: [(&[&str], &str); 4] = [
        (&["--bundled", "--endpoint", "http://127.0.0.1/v1"], "cannot be used with"),
        (&["--bundled", "--forever"], "cannot be used with"),
        (&[], "--endpoint"),
        (&["--bundled", "--submit", "http://127.0.0.1:1"], "--key"),
    ];
    for (arguments, expected) in cases {
        let output = run(&[&["prompts", "generate"][..], arguments].concat());
        let said = String::from_utf8(output.stderr).unwrap();
        assert!(output.status.code() == Some(2) && said.contains(expected), "{arguments:?}: {said}");
    }
    let many = failure(&["prompts", "generate", "--bundled", "--count", "33601"]);
    assert!(many.contains("ask for no more with --count"), "{many}");
    let plain = failure(&["prompts", "generate", "--endpoint", "http://models.example/v1", "--model", "m"]);
    assert!(plain.contains("must be https"), "{plain}");
}
