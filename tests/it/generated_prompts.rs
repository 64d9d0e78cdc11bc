//! `sn17 serve` writes its own text prompts and generates its own image prompts, within daily budgets.

use std::collections::BTreeSet;
use std::io::Cursor;
use std::net::TcpListener;
use std::sync::atomic::{AtomicU32, AtomicUsize, Ordering};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use reqwest::Method;
use serde_json::{Value, json};
use sn17_test_support::harness::until_async;
use sn17_test_support::judge_server::{Asked, ModelServer};
use sn17_test_support::mock_server::{Mock, answer, nowhere};

use crate::payload;
use crate::server::{Server, Setup};

/// No prompt of the built-in grammar has this word.
const MATERIAL: &str = "celadon";
const COLOURS: [&str; 8] = ["red", "blue", "green", "yellow", "orange", "purple", "white", "black"];
const OBJECTS: [&str; 8] = ["teapot", "robot", "chair", "lamp", "table", "vase", "bottle", "drum"];
/// What the mock server charges for a system message, an instruction and a response.
const TOKENS_PER_CALL: usize = 150;
const DAY_SECS: u64 = 24 * 3600;
const EVENING_SECS: u64 = 21 * 3600;
const JSON: &str = "content-type: application/json\r\n";

/// A language model that writes one new prompt for each request, as a list or as a sentence.
async fn language_model() -> ModelServer {
    let calls = AtomicUsize::new(0);
    let write = move |asked: &Asked| {
        let call = calls.fetch_add(1, Ordering::Relaxed);
        let object = OBJECTS[call / COLOURS.len() % OBJECTS.len()];
        let prompt = format!("a {} {MATERIAL} {object}", COLOURS[call % COLOURS.len()]);
        let sentence = json!({ "category": "things", "object": object, "prompt": prompt });
        Ok(if asked.wants_list() { json!({ "prompts": [prompt] }) } else { sentence }.to_string())
    };
    ModelServer::start(([127, 0, 0, 1], 0).into(), None, write).await.unwrap()
}

async fn image_model(image: Vec<u8>) -> Mock {
    let body = json!({ "data": [{ "b64_json": STANDARD.encode(image) }] }).to_string();
    Mock::start(move |_| answer(200, JSON, body.as_bytes())).await
}

/// A PNG that is half black, and half in a colour that depends on `number`.
fn striped_image(number: u32) -> Vec<u8> {
    let stripe = image::Rgb([255, number.to_le_bytes()[0], number.to_le_bytes()[1]]);
    let pixel = |_, row| if row < 32 { stripe } else { image::Rgb([0; 3]) };
    let mut png = Cursor::new(Vec::new());
    image::RgbImage::from_fn(64, 64, pixel).write_to(&mut png, image::ImageFormat::Png).unwrap();
    png.into_inner()
}

/// A network whose loops run every second, and whose collector needs no prompts of the grammar.
async fn network(miners: u16, mut policy: Value, options: &str) -> Server {
    policy["collector"] = json!({ "retry_secs": 1, "refresh_secs": 1, "batch_prompts_min": 1 });
    let arguments = options.split_whitespace().chain(["--simulate"]).map(str::to_owned).collect();
    Server::start(Setup { miners, policy, arguments, ..Setup::default() }).await
}

/// Waits until a part of the status satisfies `holds`, and returns that part.
async fn status_when(server: &Server, part: &str, holds: impl Fn(&Value) -> bool) -> Value {
    until_async(part, async || {
        let status = server.operate(Method::GET, "/admin/status", &Value::Null).await.json();
        Some(status[part].clone()).filter(&holds)
    })
    .await
}

fn names_problem(words: &str) -> impl Fn(&Value) -> bool {
    move |usage| usage["problems"].to_string().contains(words)
}

/// Lets a miner skip tasks until one has a prompt that `is_wanted`.
async fn pull_until(server: &Server, is_wanted: impl Fn(&str) -> bool) {
    let miner = server.miner(1);
    until_async("the wanted prompt", async || {
        let task = miner.pull(server).await.task();
        if let Some(task) = &task {
            miner.submit(server, task, b"").await;
        }
        server.advance(61).await;
        task.filter(|task| is_wanted(&task.prompt))
    })
    .await;
}

fn short_cooldowns() -> Value {
    json!({ "miners": { "cooldown_secs": 60, "text_share": 0.0 }, "fair_play": { "pass_penalty_secs": 0 } })
}

#[tokio::test]
async fn sy_1_models_take_turns_with_both_methods_until_the_budget_is_used_up() {
    let model = language_model().await;
    let url = model.url();
    let options = format!("--prompt-model one@{url},two@{url} --prompt-tokens-per-day 10000");
    let server = network(1, json!({}), &options).await;
    // In the evening, the pace allows the whole budget.
    server.advance(i64::try_from(EVENING_SECS.saturating_sub(server.now_secs() % DAY_SECS)).unwrap()).await;
    server.miner(1).task(&server).await;
    let usage =
        status_when(&server, "prompt_models", names_problem("the tokens of the day are used up")).await;
    assert!(
        (8_000..=10_000).contains(&usage["used_today"].as_u64().unwrap()) && usage["per_day"] == 10_000,
        "{usage}"
    );

    let asked = model.received();
    let kinds: BTreeSet<(&str, bool)> =
        asked.iter().map(|asked| (&*asked.model, !asked.wants_list())).collect();
    assert!(kinds.contains(&("one", true)) && kinds.contains(&("two", true)), "{kinds:?}");
    assert!(kinds.iter().any(|(_, is_sentence)| !is_sentence), "{kinds:?}");
    assert!((30..=10_000 / TOKENS_PER_CALL).contains(&asked.len()), "{} calls", asked.len());
}

#[tokio::test]
async fn a_model_that_is_down_is_named_while_the_other_model_writes() {
    let model = language_model().await;
    let closed = nowhere().await;
    let options = format!("--prompt-model gone@http://{closed}/v1,good@{}", model.url());
    let server = network(1, short_cooldowns(), &options).await;
    status_when(&server, "prompt_models", names_problem("gone: ")).await;
    pull_until(&server, |prompt| prompt.contains(MATERIAL)).await;
}

#[tokio::test]
async fn a_model_that_hangs_is_paused_after_its_timeout() {
    let model = language_model().await;
    let silent = TcpListener::bind("127.0.0.1:0").unwrap();
    let models = format!("mute@http://{}/v1,good@{}", silent.local_addr().unwrap(), model.url());
    let server =
        network(1, short_cooldowns(), &format!("--prompt-model {models} --prompt-timeout-secs 2")).await;
    status_when(&server, "prompt_models", names_problem("mute: the model did not respond within 2s")).await;
    pull_until(&server, |prompt| prompt.contains(MATERIAL)).await;
}

#[tokio::test]
async fn a_blank_image_is_no_task() {
    let mut png = Cursor::new(Vec::new());
    image::RgbImage::new(64, 64).write_to(&mut png, image::ImageFormat::Png).unwrap();
    let model = image_model(png.into_inner()).await;
    let server = network(1, json!({}), &format!("--prompt-image-model flux@{}", model.url())).await;
    server.miner(1).task(&server).await;
    status_when(&server, "image_model", names_problem("flux: the image is blank")).await;
}

#[tokio::test]
async fn nonsense_is_reported_and_never_reaches_a_miner() {
    let nonsense =
        |asked: &Asked| Ok(if asked.wants_list() { r#"{"prompts": ["??? ###."]}"# } else { "{}" }.to_owned());
    let model = ModelServer::start(([127, 0, 0, 1], 0).into(), None, nonsense).await.unwrap();
    let server = network(1, json!({}), &format!("--prompt-model odd@{}", model.url())).await;
    status_when(&server, "prompt_models", names_problem("odd: ")).await;
    let task = server.miner(1).task(&server).await;
    assert!(task.prompt.chars().all(|letter| letter != '?' && letter != '#'), "{}", task.prompt);
}

#[tokio::test]
async fn sy_2_miners_get_generated_images() {
    static CALLS: AtomicU32 = AtomicU32::new(0);
    let model = Mock::start(|_| {
        let image = STANDARD.encode(striped_image(CALLS.fetch_add(1, Ordering::Relaxed)));
        answer(200, JSON, json!({ "data": [{ "b64_json": image }] }).to_string().as_bytes())
    })
    .await;
    let options = format!("--prompt-image-model flux@{} --prompt-images-per-day 5000", model.url());
    let server = network(1, short_cooldowns(), &options).await;
    let is_generated = |prompt: &str| {
        (0..CALLS.load(Ordering::Relaxed)).any(|number| STANDARD.encode(striped_image(number)) == prompt)
    };
    pull_until(&server, is_generated).await;

    let asked = model.asked();
    assert!(asked[0].line == "POST /v1/images/generations" && asked[0].has(r#""model":"flux""#));
}

#[tokio::test]
async fn a_repeated_image_uses_the_budget_and_is_reported() {
    let model = image_model(payload::picture()).await;
    let options = format!("--prompt-image-model flux@{} --prompt-images-per-day 100000", model.url());
    let server = network(1, short_cooldowns(), &options).await;
    server.miner(1).task(&server).await;
    let usage = status_when(&server, "image_model", names_problem("the same image again")).await;
    assert!(usage["used_today"].as_u64() >= Some(2), "{usage}");
}

#[tokio::test]
async fn sy_1_a_response_that_is_no_image_uses_the_budget_and_is_reported() {
    let model = image_model(b"no image".to_vec()).await;
    let server = network(
        1,
        json!({}),
        &format!("--prompt-image-model flux@{} --prompt-images-per-day 1", model.url()),
    )
    .await;
    // Only an active miner makes an image worth its price.
    server.miner(1).task(&server).await;
    let usage =
        status_when(&server, "image_model", names_problem("did not return a PNG, JPEG or WebP image")).await;
    assert_eq!((&usage["used_today"], model.asked().len()), (&json!(1), 1));
}

#[tokio::test]
async fn an_image_that_moderation_rejects_is_dropped() {
    let model = image_model(payload::picture()).await;
    let moderation = Mock::start(|asked| {
        let verdict =
            json!({ "results": [{ "flagged": asked.has("image_url"), "categories": { "violence": true } }] });
        answer(200, JSON, verdict.to_string().as_bytes())
    })
    .await;
    let options =
        format!("--prompt-image-model flux@{} --moderation-url {}/v1", model.url(), moderation.url());
    let server = network(2, short_cooldowns(), &options).await;
    server.miner(1).task(&server).await;
    status_when(&server, "image_model", names_problem("moderation rejected the last image")).await;
    assert_ne!(server.miner(2).task(&server).await.prompt, STANDARD.encode(payload::picture()));
}

#[tokio::test]
async fn an_outage_of_moderation_costs_no_image() {
    let model = image_model(payload::picture()).await;
    let options =
        format!("--prompt-image-model flux@{} --moderation-url http://{}/v1", model.url(), nowhere().await);
    let server = network(1, json!({}), &options).await;
    server.miner(1).task(&server).await;
    let usage = status_when(&server, "image_model", names_problem("moderation service is unavailable")).await;
    assert_eq!((&usage["used_today"], model.asked().len()), (&json!(0), 0));
}
