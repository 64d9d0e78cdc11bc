//! Two miners meet: the same prompt for both, a judge that looks at their pictures, ratings that follow.

use std::time::{Duration, Instant};

use serde_json::{Value, json};
use sn17_splat::Splats;
use sn17_splat::procedural::{Quality, object};
use sn17_test_support::judge_server::{ModelServer, greener};

use crate::binary;
use crate::miner::{Miner, Task, WAIT_SECS};
use crate::payload;
use crate::server::{Server, Setup};

/// Two results are scored and judged within this, on a machine that has much else to do.
const JUDGED_WITHIN: Duration = Duration::from_secs(300);
const POLL_EVERY: Duration = Duration::from_millis(200);

async fn arena(arguments: &[&str]) -> Server {
    let policy = json!({
        "miners": { "cooldown_secs": 0, "throttle_secs": 0 },
        "submissions": { "threshold": 0.0, "wait_secs": WAIT_SECS },
        "duels": { "start_delay_secs": 0 },
        "fair_play": { "passes_allowed": 1_000_000 },
    });
    let arguments = arguments.iter().map(|word| (*word).to_owned()).collect();
    Server::start(Setup { miners: 2, policy, arguments, ..Setup::default() }).await
}

/// Both miners pass on what they get until they get the same.
pub(crate) async fn meet(server: &Server, miners: &[Miner; 2]) -> Task {
    let mut held = [miners[0].task(server).await, miners[1].task(server).await];
    let started = Instant::now();
    for turn in [0, 1].into_iter().cycle() {
        if held[0] == held[1] {
            break;
        }
        assert!(started.elapsed() < JUDGED_WITHIN, "no duel was made");
        assert_eq!(miners[turn].submit(server, &held[turn], b"").await.status, 200);
        held[turn] = miners[turn].task(server).await;
        tokio::time::sleep(POLL_EVERY).await;
    }
    let [task, _] = held;
    task
}

/// Both miners hand in what they have made.
pub(crate) async fn fight(server: &Server, miners: &[Miner; 2], task: &Task, made: [Vec<u8>; 2]) {
    for (miner, made) in miners.iter().zip(made) {
        let answer = miner.submit(server, task, &made).await;
        assert_eq!(answer.message(), "Success", "{}", answer.text());
    }
}

pub(crate) async fn last_duel(server: &Server) -> Value {
    let started = Instant::now();
    loop {
        let duels = server.get("/duels?limit=1").await;
        assert_eq!(duels.status, 200, "{}", duels.text());
        if let Some(duel) = duels.json()["duels"].get(0) {
            return duel.clone();
        }
        assert!(started.elapsed() < JUDGED_WITHIN, "no duel was judged");
        tokio::time::sleep(POLL_EVERY).await;
    }
}

/// The number of questions about a task, which leaves out the test question at the start.
fn asked_about(judge: &ModelServer, task: &Task) -> usize {
    judge.received().iter().filter(|asked| format!("{:?}", asked.messages).contains(&task.prompt)).count()
}

/// A duel that was judged.
struct Fought {
    judge: ModelServer,
    server: Server,
    miners: [Miner; 2],
    task: Task,
    duel: Value,
}

impl Fought {
    /// Between what two miners have made.
    async fn with(made: [Vec<u8>; 2]) -> Self {
        let judge = ModelServer::start(([127, 0, 0, 1], 0).into(), None, greener).await.unwrap();
        let server = arena(&["--judge-url", &judge.url(), "--judge-at-once", "1"]).await;
        let miners = [server.miner(1), server.miner(2)];
        let task = meet(&server, &miners).await;
        fight(&server, &miners, &task, made).await;
        let duel = last_duel(&server).await;
        Self { judge, server, miners, task, duel }
    }
}

#[tokio::test]
#[ignore = "scores and draws both sides of a duel; `cargo xtask ci long` runs it"]
async fn du_1_two_miners_meet_and_the_better_picture_wins() {
    binary::need_onnx_runtime();
    let Fought { judge, server, miners, task, duel } = {
        let made = ["a green robot", "a red rocket"];
        Fought::with(made.map(|made| payload::composed(made, Quality::Intact))).await
    };
    assert_eq!(duel["prompt"], task.prompt.as_str(), "DU-2: as the miners knew it");
    let green = if duel["left"]["hotkey"] == miners[0].address() { ("left", 1) } else { ("right", 2) };
    assert_eq!(duel["winner"], green.1, "{duel}");
    assert!(duel[green.0]["glicko_after"].as_f64() > duel[green.0]["glicko_before"].as_f64());
    assert_eq!(duel["left"]["synthetic"], true, "made-up weights are labelled");
    assert_eq!(judge.attempts().most, 1);
    assert_eq!(asked_about(&judge, &task), 4, "in both orders, with plain and with neutral pictures");

    let nonce = &duel["timestamp_nonce"];
    let one = server.get(&format!("/duels/{nonce}")).await;
    assert_eq!((one.status, one.json()), (200, duel.clone()));
    let picture = server.get(&format!("/duels/{nonce}/left.png")).await;
    assert_eq!(picture.status, 200);
    let grid = image::load_from_memory(&picture.body).unwrap();
    assert_eq!((grid.width(), grid.height()), (1041, 1041));
    let address = miners[0].address();
    let history = server.get(&format!("/leaderboard/{address}/history")).await.json();
    assert!(history.to_string().contains(&nonce.to_string()), "{history}");
}

#[tokio::test]
#[ignore = "scores and draws both sides of a duel; `cargo xtask ci long` runs it"]
async fn the_same_shape_in_another_colour_goes_to_the_judge() {
    let Fought { judge, task, duel, .. } = against_repainted(|[red, green, blue]| [green, red, blue]).await;
    assert!(asked_about(&judge, &task) > 0, "{duel}");
}

async fn against_repainted(paint: fn([f32; 3]) -> [f32; 3]) -> Fought {
    binary::need_onnx_runtime();
    let green = object("a green robot", Quality::Intact, 0);
    let copy = Splats { colors: green.colors.iter().copied().map(paint).collect(), ..green.clone() };
    Fought::with([green, copy].map(|splats| payload::encoded(&splats))).await
}

#[tokio::test]
#[ignore = "scores and draws both sides of a duel; `cargo xtask ci long` runs it"]
async fn another_file_that_looks_the_same_is_a_copy() {
    // One step of the file's colours, which is two levels of 255.
    let Fought { judge, task, duel, .. } =
        against_repainted(|[red, green, blue]| [red + 0.026, green, blue]).await;
    assert_eq!(duel["winner"], 0, "{duel}");
    assert_eq!(duel["explanation"], "both miners made the same object");
    assert_eq!(asked_about(&judge, &task), 0, "the judge was not needed");
}

#[tokio::test]
#[ignore = "scores and draws both sides of a duel; `cargo xtask ci long` runs it"]
async fn du_1_a_new_network_has_a_judge_of_its_own() {
    binary::need_onnx_runtime();
    // Noise has every colour, and so would fit a prompt that names another one better.
    let prompts = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&prompts, "a green robot").unwrap();
    let server = arena(&["--prompts", prompts.path().to_str().unwrap()]).await;
    let miners = [server.miner(1), server.miner(2)];
    let task = meet(&server, &miners).await;
    let made = [Quality::Intact, Quality::Noisy].map(|quality| payload::composed("a green robot", quality));
    fight(&server, &miners, &task, made).await;
    let duel = last_duel(&server).await;
    assert_eq!(duel["winner"], if duel["left"]["hotkey"] == miners[0].address() { 1 } else { 2 }, "{duel}");
    let reason = duel["explanation"].as_str().unwrap();
    assert!(
        reason.starts_with("according to the scoring models") && reason.contains("synthetic"),
        "{reason}"
    );
}
