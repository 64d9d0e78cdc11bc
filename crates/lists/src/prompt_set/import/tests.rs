use std::cell::{Cell, RefCell};
use std::sync::{Arc, Mutex};

use sn17_app::{App, PullAnswer};
use sn17_core::policy::Policy;
use sn17_core::state::{Item, Key};
use sn17_outbound::testing::{found, outbound, serve};
use sn17_store::conformance::{ManualClock, samples};
use sn17_store::{Embedded, MemoryBlobs, Options};
use tracing::instrument::WithSubscriber as _;

use super::*;
use crate::prompt_set::pictures::tests::picture;

/// The operator's files, and a network that draws from their library.
struct Network {
    files: RefCell<BTreeMap<String, Vec<u8>>>,
    reads: Cell<usize>,
    blobs: Arc<MemoryBlobs>,
    clock: ManualClock,
    store: Embedded,
    miners: Cell<u8>,
}

/// Collects the log.
#[derive(Clone, Default)]
struct Log(Arc<Mutex<Vec<u8>>>);

impl std::io::Write for Log {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        self.0.lock().unwrap().write(bytes)
    }

    fn flush(&mut self) -> std::io::Result<()> {
        Ok(())
    }
}

impl Network {
    fn new() -> Self {
        let clock = ManualClock::default();
        let store = Embedded::memory(clock.clock(), Options::default()).unwrap();
        let (files, reads, blobs, miners) = Default::default();
        Self { files, reads, blobs, clock, store, miners }
    }

    fn upload(&self, name: &str, content: impl AsRef<[u8]>) {
        self.files.borrow_mut().insert(name.to_owned(), content.as_ref().to_vec());
    }

    /// Imports with time for so many pictures, and returns the errors in the log.
    async fn import_at_most(&self, pictures: usize, words: &str) -> Vec<String> {
        let file = |(name, content): (&String, &Vec<u8>)| OwnFile {
            name: name.clone(),
            tag: hex::encode(sha256(content)),
            bytes: content.len() as u64,
        };
        let files: Vec<OwnFile> = self.files.borrow().iter().map(file).collect();
        let begun = Cell::new(0);
        let import = Import {
            prompt_set: PromptSet(&*self.blobs),
            rules: &TaskRules::default(),
            words: &RefusedWords::read(words).unwrap(),
            outbound: &outbound(),
            read: async |file: &OwnFile| {
                self.reads.set(self.reads.get() + 1);
                Ok(self.files.borrow()[&file.name].clone())
            },
            is_late: || begun.replace(begun.get() + 1) >= pictures,
        };
        let log = Log::default();
        let writer = log.clone();
        let errors = tracing_subscriber::fmt()
            .with_max_level(tracing::Level::ERROR)
            .with_writer(move || writer.clone());
        import.run(&files).with_subscriber(errors.finish()).await.unwrap();
        String::from_utf8_lossy(&log.0.lock().unwrap()).lines().map(str::to_owned).collect()
    }

    async fn import(&self) -> Vec<String> {
        self.import_at_most(usize::MAX, "").await
    }

    /// A process that gives miners texts with this probability.
    fn process(&self, text_share: f64) -> App {
        let mut policy = Policy::default();
        policy.miners.text_share = text_share;
        samples::process_with(&self.store, Arc::clone(&self.blobs) as _, &self.clock, policy)
            .with_prompt_set()
    }

    /// What a new miner gets from this process a minute later: a text, or a picture in base64.
    async fn prompt(&self, process: &App) -> String {
        self.clock.advance(60);
        let hotkey = samples::hotkey(self.miners.replace(self.miners.get() + 1));
        samples::create(
            &self.store,
            self.clock.now(),
            Key::Session(hotkey),
            Item::Session(samples::session(0)),
        )
        .await;
        let PullAnswer::Task(task) = process.pull(hotkey).await.unwrap() else { panic!("no task") };
        task.prompt
    }

    async fn page<T: serde::de::DeserializeOwned>(&self, name: &str) -> Vec<T> {
        PromptSet(&*self.blobs).read(name).await.unwrap().unwrap()
    }
}

#[track_caller]
fn check_log(lines: &[String], expected: &[&str]) {
    assert_eq!(lines.len(), expected.len(), "{lines:#?}");
    for words in expected {
        assert!(lines.iter().any(|line| line.contains(words)), "{words}: {lines:#?}");
    }
}

#[tokio::test]
async fn a_running_process_follows_the_operators_list() {
    let network = Network::new();
    let process = network.process(1.0);
    network.upload("own/prompts.txt", "# mine\nein roter Drache\n");
    check_log(&network.import().await, &[]);
    assert_eq!(network.prompt(&process).await, "ein roter Drache");
    network.upload("own/prompts.txt", r#"[{"caption": "ein blauer Drache"}]"#);
    network.import().await;
    assert_eq!(network.prompt(&process).await, "ein blauer Drache");
    network.import().await;
    assert_eq!(network.reads.get(), 2, "what has not changed is not read");
    network.files.borrow_mut().clear();
    network.import().await;
    assert!(!network.prompt(&process).await.contains("Drache"), "the built-in ones again");
}

#[tokio::test]
async fn a_faulty_list_is_said_once_and_leaves_the_earlier_prompts() {
    let network = Network::new();
    network.upload("own/prompts/a.txt", "ein roter Drache");
    network.import().await;
    for (content, fault) in [
        (
            b"[\"a fox\" \"an owl\"]".to_vec(),
            "own/prompts/b.json is not a valid list of prompts: line 1, column 10",
        ),
        (b"%PDF-1.7".to_vec(), "it is a PDF: save it as plain text"),
        (b"ox\n".to_vec(), "no prompt can be used: 0 of 1 in own/prompts/b.json"),
        (vec![b'\n'; 16 << 20], "with own/prompts/b.json, the lists have more than 16777216 bytes"),
    ] {
        network.upload("own/prompts/b.json", content);
        let log = network.import().await;
        check_log(&log, &[fault]);
        check_log(&log, &["The earlier prompts stay in use: correct the file"]);
        check_log(&network.import().await, &[]);
        assert_eq!(network.prompt(&network.process(1.0)).await, "ein roter Drache");
    }
}

#[tokio::test]
async fn lists_are_dealt_into_even_pages_without_refused_words() {
    let network = Network::new();
    let robots = |numbers: std::ops::Range<u32>| {
        numbers.map(|number| format!("robot {number}")).collect::<Vec<_>>().join("\n")
    };
    network.upload("own/prompts/a.txt", robots(0..1500));
    network.upload("own/prompts/b.txt", robots(1000..2001));
    for name in ["own/prompts/", "own/prompts/.DS_Store", "own/promts.txt"] {
        network.upload(name, "no robot");
    }
    check_log(&network.import().await, &["own/promts.txt is not used: a name must begin with own/prompts"]);
    let mut all = BTreeSet::new();
    for number in 0..3 {
        let page: Vec<String> = network.page(&format!("texts/{number}")).await;
        assert_eq!(page.len(), 667);
        all.extend(page);
    }
    assert_eq!(all, robots(0..2001).lines().map(str::to_owned).collect());
    network.import_at_most(0, "2000").await;
    assert_eq!(PromptSet(&*network.blobs).index().await.unwrap().texts.count, 2, "one less fits two pages");
}

#[tokio::test]
async fn pictures_come_from_files_and_urls_and_faulty_ones_are_named() {
    let network = Network::new();
    let here = serve(|path| if path == "/32.png" { found(&picture(32)) } else { found(b"<html>") }).await;
    network.upload("own/pictures/a fox.png", picture(64));
    network.upload("own/pictures/the same.png", picture(64));
    network.upload("own/pictures/wide.png", picture(1025));
    network.upload("own/pictures/large.png", vec![0; (2 << 20) + 1]);
    network.upload("own/picture-urls.csv", format!("id,url\n1,{here}/32.png\n2,{here}/page\n"));
    let faults = [
        "own/pictures/wide.png cannot be used as a prompt: it is larger than 1024 pixels a side. It is left out",
        "own/pictures/large.png cannot be used as a prompt: it has more than 2097152 bytes",
        "line 3 of own/picture-urls.csv cannot be used as a prompt",
    ];
    check_log(&network.import().await, &faults);
    check_log(&network.import().await, &[]);
    let pictures: Vec<PromptImage> = network.page("pictures/0").await;
    let mut expected = [sha256(&picture(32)), sha256(&picture(64))];
    expected.sort_unstable();
    assert_eq!(pictures.iter().map(|picture| picture.sha256).collect::<Vec<_>>(), expected);
    // How every PNG begins, in base64.
    assert!(network.prompt(&network.process(0.0)).await.starts_with("iVBORw0KGgo"));

    network.upload("own/picture-urls.csv", "# none yet");
    check_log(
        &network.import().await,
        &["contains no URLs; write one URL per line. The earlier images stay in use"],
    );
    assert!(network.prompt(&network.process(0.0)).await.starts_with("iVBORw0KGgo"));
}

#[tokio::test]
async fn many_pictures_take_several_imports_and_each_is_read_once() {
    let network = Network::new();
    for side in 1..=5 {
        network.upload(&format!("own/pictures/{side}.png"), picture(side));
    }
    for (reads, pages) in [(2, 0), (4, 0), (5, 1), (5, 1)] {
        network.import_at_most(2, "").await;
        let index = PromptSet(&*network.blobs).index().await.unwrap();
        assert_eq!((network.reads.get(), index.pictures.count), (reads, pages));
    }
    network.upload("own/pictures/1.png", picture(6));
    network.files.borrow_mut().remove("own/pictures/2.png");
    network.import().await;
    assert_eq!((network.reads.get(), network.page::<PromptImage>("pictures/0").await.len()), (6, 4));
}

#[tokio::test]
async fn too_many_files_change_nothing() {
    let network = Network::new();
    network.upload("own/prompts.txt", "ein roter Drache");
    for number in 1..OWN_FILES_MAX {
        network.upload(&format!("own/.{number}"), "");
    }
    check_log(&network.import().await, &[]);
    network.upload("own/prompts.csv", "ein blauer Drache");
    check_log(&network.import().await, &["more than 10000 files in own/, so no change counts: delete some"]);
    assert_eq!(network.page::<String>("texts/0").await, ["ein roter Drache"]);
}
