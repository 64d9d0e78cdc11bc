//! A stack with `Bedrock=true` runs the whole competition by itself. The only other processes are two miners and the emulator.

use std::time::{Duration, Instant};

use serde_json::{Value, json};
use sn17_core::prompts::grammar;
use sn17_splat::procedural::Quality;
use sn17_test_support::harness::{Process, User};

use crate::deployment::DeployedOutputs;
use crate::server::client;
use crate::worker::OUTPUTS;
use crate::{binary, cannot_run, payload};

/// The words of the emulator's language model that the built-in grammar lacks.
const MATERIALS: [&str; 5] = ["damask", "rattan", "alabaster", "celadon", "raffia"];
/// Each miner has its own objects, because the network rejects an object that a miner submits for several prompts.
const OBJECTS_PER_MINER: usize = 40;
/// A generator that ignores its prompt, and returns the next file of its folder.
const NEXT_OBJECT: &str = r#"mv "$(ls "$1"/*.spz | head -n 1)" "$2""#;
/// The schedules run once a minute, and half of the duels have an image.
const TIME_LIMIT: Duration = Duration::from_secs(1200);
const POLL_INTERVAL: Duration = Duration::from_secs(3);

#[tokio::test]
#[ignore = "needs its own deployment; `cargo xtask ci aws-operations` runs it"]
async fn generated_prompts_become_duels_that_a_vision_model_judges() {
    let Some(path) = std::env::var_os(OUTPUTS) else { cannot_run("SN17_AWS_OUTPUTS is not set") };
    let outputs: DeployedOutputs = serde_json::from_slice(&std::fs::read(path).unwrap()).unwrap();
    let mut user = User::new(binary::path());
    // The miners' generator is a shell script.
    user.set_variable("PATH", "/usr/bin:/bin");
    let _miners = start_miners(&user, &outputs).await;

    let is_generated_text =
        |duel: &Value| MATERIALS.iter().any(|word| duel["prompt"].to_string().contains(word));
    let is_image = |duel: &Value| duel["task_type"] == "image";
    let start = Instant::now();
    loop {
        let duels = duels_won_before_the_model(&outputs).await;
        if duels.iter().any(is_generated_text) && duels.iter().any(is_image) {
            break;
        }
        assert!(
            start.elapsed() < TIME_LIMIT,
            "a kind of duel is missing: {duels:#?}\n{}",
            status(&user, &outputs)
        );
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    let status = status(&user, &outputs);
    for part in ["prompt_models", "image_model"] {
        assert!(status[part]["used_today"].as_u64() > Some(0), "{status}");
        // From 21:00 UTC, the pace allows the whole day's budget, which the emulator's models spend within a minute.
        let mut problems = status[part]["problems"].as_array().unwrap().iter();
        assert!(problems.all(|problem| problem.as_str().unwrap().ends_with("are used up")), "{status}");
    }
}

async fn start_miners(user: &User, outputs: &DeployedOutputs) -> [Process; 2] {
    let neuron = |uid: usize| {
        let created = user.stdout(&format!("miner new-key hotkey-{uid}"));
        json!({ "uid": uid, "hotkey": created.trim(), "stake": 0.0, "incentive": 0.0 })
    };
    let request =
        client().put(format!("{}/admin/metagraph", outputs.url)).header("x-admin-key", &outputs.admin_key);
    request
        .json(&json!({ "neurons": [neuron(0), neuron(1)] }))
        .send()
        .await
        .unwrap()
        .error_for_status()
        .unwrap();

    user.write("next.sh", NEXT_OBJECT);
    [0, 1].map(|uid| {
        for number in 0..OBJECTS_PER_MINER {
            let prompt = grammar::nth(401 * (2 * number + uid));
            user.write(&format!("objects-{uid}/{number}.spz"), payload::composed(&prompt, Quality::Intact));
        }
        let [script, folder] = ["next.sh".to_owned(), format!("objects-{uid}")].map(|name| user.path(&name));
        let generator = format!("sh {} {} {{out}} {{prompt}} {{image}}", script.display(), folder.display());
        let validator = format!("{}@{}", outputs.worker.validator, outputs.url);
        user.start(&format!("miner --hotkey hotkey-{uid} --validator {validator} --generator '{generator}'"))
    })
}

/// The duels whose verdict is that of the emulator's vision model, and has changed the ratings.
async fn duels_won_before_the_model(outputs: &DeployedOutputs) -> Vec<Value> {
    let response = client().get(format!("{}/duels?limit=100", outputs.url)).send().await.unwrap();
    let page: Value = response.json().await.unwrap_or_default();
    let has_moved = |side: &Value| side["glicko_before"] != side["glicko_after"];
    let is_won = |duel: &&Value| {
        let is_by_model = duel["explanation"].to_string().contains("bytes vs");
        is_by_model && duel["winner"] != 0 && has_moved(&duel["left"]) && has_moved(&duel["right"])
    };
    page["duels"].as_array().into_iter().flatten().filter(is_won).cloned().collect()
}

fn status(user: &User, outputs: &DeployedOutputs) -> Value {
    user.json(&format!("status --json --url {} --admin-key {}", outputs.url, outputs.admin_key))
}
