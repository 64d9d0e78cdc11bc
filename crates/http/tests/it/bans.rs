//! The operator's bans of hotkeys and coldkeys (AU-8).

use axum::body::Body;
use axum::http::{Method, Request};
use serde_json::{Value, json};
use sn17_app::BANS_CACHE_SECS;
use sn17_app::records::ONLY;
use sn17_core::bans::{Bans, REASON_BYTES_MAX};
use sn17_core::ledger::LoadSpec;
use sn17_core::policy::{OrganicRoute, Policy};
use sn17_core::state::{Key, Neuron};
use sn17_core::{Hotkey, ss58};
use sn17_http::{HttpOptions, RateLimit, RateLimits};
use sn17_wire::prompts::GetPrompts;
use sn17_wire::sr25519::Keypair;
use sn17_wire::validators::{GetTasks, Proof};

use crate::teams::operate;
use crate::world::{Answer, World, measured, miner, options, validator, world, world_on_demand, world_with};

const REASON: &str = "copies <others>";
const COLDKEY: Hotkey = Hotkey([99; 32]);

fn hotkey(number: u8) -> Hotkey {
    miner(number).hotkey()
}

fn address(number: u8) -> String {
    ss58::encode(&hotkey(number))
}

/// A neuron with enough stake for a validator.
fn neuron(number: u8, coldkey: Option<Hotkey>) -> Neuron {
    Neuron { uid: number.into(), hotkey: hotkey(number), coldkey, stake: 20_000.0, incentive: 0.0 }
}

/// The clock advances, because standings of the same instant are not replaced.
async fn change(world: &World, method: Method, key: Hotkey, body: &Value) -> Answer {
    world.advance(1);
    operate(world, method, &format!("bans/{}", ss58::encode(&key)), body).await
}

async fn ban(world: &World, key: Hotkey) -> Value {
    let answer = change(world, Method::PUT, key, &json!({ "reason": REASON })).await;
    assert_eq!(answer.status, 200, "{}", answer.text());
    answer.json()
}

async fn lift(world: &World, key: Hotkey) {
    assert_eq!(change(world, Method::DELETE, key, &Value::Null).await.status, 200);
}

async fn pull(world: &World, number: u8) -> Answer {
    world.send_synapse(world.pull_request(&miner(number))).await
}

async fn look(world: &World, path: &str) -> Answer {
    world.send(Request::get(path).body(Body::empty()).unwrap()).await
}

#[track_caller]
fn assert_banned(answer: &Answer) {
    assert_eq!(answer.status, 403, "{}", answer.text());
    assert!(answer.text().contains(&format!("banned: {REASON}")), "{}", answer.text());
}

/// A miner's accepted results, reward and weight on the stored leaderboard.
async fn earnings(world: &World, number: u8) -> Value {
    let leaderboard = look(world, "/leaderboard").await.json();
    let row = leaderboard["rows"].as_array().unwrap().iter().find(|row| row["uid"] == number).unwrap();
    json!([row["accepted"], row["reward"], row["weight"]])
}

/// The responses to a validator's requests for tasks and for prompts.
async fn as_validator(world: &World, keypair: &Keypair) -> [Answer; 2] {
    let now = world.app.now();
    let tasks = GetTasks { proof: Proof::sign(keypair, now, [3; 32]), requested_task_count: 1 };
    let prompts = GetPrompts::sign(keypair, now.0 * 1_000_000, [5; 32]);
    let post = |path: &str, body: String| {
        let request = Request::post(path).header("host", "gateway.example:4443");
        request.header("content-type", "application/json").body(Body::from(body)).unwrap()
    };
    [
        world.send(post("/get_tasks", serde_json::to_string(&tasks).unwrap())).await,
        world.send(post("/get", serde_json::to_string(&prompts).unwrap())).await,
    ]
}

#[tokio::test]
async fn au_8_a_banned_miner_is_refused_with_the_reason_until_the_ban_is_lifted() {
    let world = world().await;
    let (task, prompt) = world.pull(&miner(1)).await;
    let bans = ban(&world, hotkey(1)).await;
    let since = world.app.now().secs();
    assert_eq!(
        bans,
        json!([{ "address": address(1), "reason": REASON, "since": since, "hotkeys": [address(1)] }])
    );
    assert_eq!(operate(&world, Method::GET, "bans", &Value::Null).await.json(), bans);

    let refusal = pull(&world, 1).await;
    assert_eq!(refusal.status, 403);
    assert_eq!(
        refusal.json(),
        json!({ "message": format!("Forbidden. Key is blacklisted: banned: {REASON}") })
    );
    assert_banned(&world.send_synapse(world.submit_request(&miner(1), &task, &prompt, b"")).await);
    assert_eq!(pull(&world, 2).await.status, 200);

    lift(&world, hotkey(1)).await;
    assert_eq!(world.pull(&miner(1)).await.0, task, "the miner still holds its task");
    assert_eq!(operate(&world, Method::GET, "bans", &Value::Null).await.json(), json!([]));
}

#[tokio::test]
async fn au_8_a_ban_covers_a_coldkeys_later_hotkeys_and_outlasts_new_metagraphs() {
    let world = world().await;
    assert_eq!(ban(&world, COLDKEY).await[0]["hotkeys"], json!([]));
    ban(&world, hotkey(1)).await;
    world.app.apply_roster(vec![neuron(2, None)]).await.unwrap();
    world.app.apply_roster(vec![neuron(1, None), neuron(2, None), neuron(4, Some(COLDKEY))]).await.unwrap();

    let world = world.restarted(&Policy::default()).await;
    assert_banned(&pull(&world, 1).await);
    assert_banned(&pull(&world, 4).await);
    assert_eq!(pull(&world, 2).await.status, 200);
    assert_eq!(world.app.ban_list().await.unwrap()[0].hotkeys, [address(4)]);
}

#[tokio::test]
async fn another_process_sees_a_ban_when_its_cache_expires() {
    let world = world().await;
    assert_eq!(pull(&world, 1).await.status, 200);
    let mut bans = Bans::default();
    bans.ban(hotkey(1), REASON, world.app.now()).unwrap();
    world.app.update_record::<Bans>(ONLY, move |_| Some(bans.clone())).await.unwrap();
    world.advance(BANS_CACHE_SECS - 1);
    assert_eq!(pull(&world, 1).await.status, 200);
    world.advance(1);
    assert_banned(&pull(&world, 1).await);
}

#[tokio::test]
async fn a_banned_miners_requests_count_against_its_rate_limit() {
    let synapses = Some(RateLimit { requests: 2, window_secs: 60, ban_secs: 0 });
    let limits = RateLimits { synapses, ..RateLimits::NONE };
    let world = world_with(Policy::default(), HttpOptions { limits, ..options() }).await;
    ban(&world, hotkey(1)).await;
    assert_banned(&pull(&world, 1).await);
    assert_banned(&world.send_synapse(world.submit_request(&miner(1), "", "", b"")).await);
    assert_eq!(pull(&world, 1).await.status, 429);
}

#[tokio::test]
async fn au_8_a_banned_validator_gets_no_tasks_or_prompts_but_the_networks_own_does() {
    let mut policy = Policy::default();
    policy.tasks.organic_route = OrganicRoute::Both;
    let world = world_with(policy, options()).await;
    world.app.apply_roster(vec![neuron(1, Some(COLDKEY)), neuron(2, None)]).await.unwrap();
    ban(&world, COLDKEY).await;
    ban(&world, validator()).await;
    as_validator(&world, &miner(1)).await.iter().for_each(assert_banned);
    for keypair in [miner(2), Keypair::from_mini_secret(&[200; 32])] {
        assert_eq!(as_validator(&world, &keypair).await.map(|answer| answer.status), [200, 200]);
    }
}

#[tokio::test]
async fn au_8_a_banned_miner_keeps_its_row_without_reward_or_weight() {
    let world = world().await;
    for number in [1, 2] {
        world.deliver(&miner(number), &[number; 8], measured(0.9, false).0).await;
    }
    assert_eq!(earnings(&world, 1).await, json!([1, 1500.0, 0.5]));
    ban(&world, hotkey(1)).await;
    assert_eq!(earnings(&world, 1).await, json!([1, 0.0, 0.0]));
    assert_eq!(earnings(&world, 2).await, json!([1, 1500.0, 1.0]));
    lift(&world, hotkey(1)).await;
    assert_eq!(earnings(&world, 1).await, json!([1, 1500.0, 0.5]));
}

#[tokio::test]
async fn au_8_a_banned_miner_gets_no_duel() {
    let mut policy = Policy::default();
    (policy.judge.enabled, policy.duels.start_delay_secs) = (true, 0);
    let world = world_with(policy, options()).await;
    ban(&world, hotkey(1)).await;
    for _ in 0..5 {
        world.advance(10);
        world.app.make_duels().await.unwrap();
    }
    let sessions = LoadSpec::keys([1, 2, 3].map(|number| Key::Session(hotkey(number))));
    let view = world.app.ports().ledger.read(world.app.now(), sessions).await.unwrap();
    let has_duel = |number| !view.session(&hotkey(number)).unwrap().1.duels.is_empty();
    assert_eq!([1, 2, 3].map(has_duel), [false, true, true]);
}

#[tokio::test]
async fn the_miners_page_and_feed_show_the_reason_during_the_ban() {
    let world = world().await;
    let page = format!("/v1/miners/{}", address(1));
    ban(&world, hotkey(1)).await;
    let alerts = look(&world, &page).await.json()["alerts"].take();
    assert_eq!(alerts[0]["kind"], "banned");
    assert!(alerts[0]["message"].as_str().unwrap().ends_with(REASON), "{alerts}");
    assert!(look(&world, &format!("{page}/feed")).await.text().contains("copies &lt;others&gt;"));
    lift(&world, hotkey(1)).await;
    assert_eq!(look(&world, &page).await.json()["alerts"], json!([]));
}

#[tokio::test]
async fn au_8_a_miner_with_a_replaced_key_is_banned_by_its_identity() {
    let world = world_on_demand(1, |app| app).await;
    world.app.replace_member_key("m1", hotkey(7)).await.unwrap();
    let answer = change(&world, Method::PUT, hotkey(7), &json!({ "reason": REASON })).await;
    assert_eq!((answer.status, answer.text().contains(&address(1))), (409, true), "{}", answer.text());
    ban(&world, hotkey(1)).await;
    assert_banned(&pull(&world, 7).await);
}

#[tokio::test]
async fn a_mistaken_request_changes_nothing() {
    let world = world_on_demand(1, |app| app).await;
    let keyless = world.app.adopt_keyless_member("hosted").await.unwrap();
    let (good, long) = (json!({ "reason": REASON }), json!({ "reason": "a".repeat(REASON_BYTES_MAX + 1) }));
    for (answer, status, words) in [
        (operate(&world, Method::PUT, "bans/m1", &good).await, 400, "not a valid hotkey or coldkey"),
        (change(&world, Method::PUT, hotkey(1), &long).await, 400, "1 to 200"),
        (change(&world, Method::PUT, keyless, &good).await, 409, "--remove-generator"),
        (change(&world, Method::DELETE, hotkey(1), &Value::Null).await, 404, "is not banned"),
        (look(&world, "/admin/bans").await, 401, ""),
    ] {
        assert_eq!((answer.status, answer.text().contains(words)), (status, true), "{}", answer.text());
    }
    assert!(world.app.ban_list().await.unwrap().is_empty());
}
