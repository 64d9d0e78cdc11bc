//! The tables and the buckets that releases have written, served by this version.

use std::collections::{BTreeSet, HashMap};
use std::fs;
use std::path::Path;
use std::sync::Arc;

use aws_sdk_dynamodb::types::AttributeValue;
use axum::Router;
use axum::body::{Body, Bytes};
use axum::http::{Request, StatusCode, Uri};
use serde_json::{Value, json};
use sn17_app::ports::Ledger;
use sn17_app::{App, Host, Ports, PromptBook, sha256};
use sn17_aws::ledger::{DynamoLedger, LedgerOptions};
use sn17_aws::native;
use sn17_aws::settings::key_secret;
use sn17_core::ledger::LoadSpec;
use sn17_core::load::slowdown::Slowdown;
use sn17_core::prompts::generated_images::GeneratedImages;
use sn17_core::state::Key;
use sn17_core::{TaskId, UnixMs, ss58};
use sn17_http::{AdminKey, HttpOptions};
use sn17_store::conformance::ManualClock;
use sn17_store::{Embedded, Options};
use sn17_teams::model::stack_generator::GeneratorState;
use sn17_test_support::fixtures::assert_contains;
use sn17_wire::policy::from_json;
use sn17_wire::prompts::GetPrompts;
use sn17_wire::sr25519::Keypair;
use sn17_wire::synapse::{self, Axon, Signing};
use tempfile::TempDir;
use tower::ServiceExt as _;

use crate::blobs::Strict;
use crate::dynamo::{self, Engine};

const ADMIN_KEY: &str = "what the operators of the tests show at the door";
const SHARDS: u16 = 4;

/// A stack as it was saved.
struct Release {
    folder: &'static str,
    api_key: &'static str,
    validator: &'static str,
    /// Where the clock stands, since what the stack holds does not last for ever.
    now: UnixMs,
}

#[tokio::test]
async fn the_table_of_803c31f_opens_whole() {
    const KEPT: &str = "01a2bf95-7f0f-78a5-aa33-3b9a6428b078";
    const OPEN: &str = "01a2bf96-c063-7cc6-b1f9-28471e5b2a25";
    let stack = Stack::load(Release {
        folder: "803c31f-aws",
        api_key: "e87c5cb7-49a1-49ea-8876-33acdcdab9c0",
        validator: "5GrwvaEF5zXb26Fz9rcQpDWS57CtERHpNehXCPcNoHGKutQY",
        // A minute after it was saved.
        now: UnixMs(1_798_510_720_000),
    })
    .await;

    stack.assert_answers_as_released(&format!("/v1/tasks/{KEPT}"), "kept-task", "").await;
    stack.assert_answers_as_released(&format!("/v1/tasks/{OPEN}"), "open-task", "").await;
    stack.assert_answers_as_released("/duels", "duels", "").await;
    stack.assert_answers_as_released("/admin/standings?synthetic=true", "standings", "/miners").await;

    let result = stack.sha256_of(&format!("/get_result?id={KEPT}")).await;
    assert_eq!(result, "de69960085250d4a7f61b7054d0f8697d1d2686bb0af81407c2e536266d48eb5");
    assert_eq!(parsed(&stack.get("/v1/tasks").await)["tasks"].as_array().unwrap().len(), 2);
    assert!(stack.text_of("/s/yrw7c12bxjsqs17m").await.contains("a green cactus"));
    assert!(stack.text_of("/duels/gallery").await.contains("a blue glazed teapot"));

    let order = json!({ "prompt": "a green cactus", "seed": 7, "results": 2 });
    assert_eq!(stack.order_again("released-aws", &order).await["id"], KEPT);

    let miner = stack.wallet("a");
    let history = parsed(&stack.get(&format!("/v1/miners/{}", ss58::encode(&miner.hotkey()))).await);
    assert_eq!(history["verdicts"].as_array().unwrap().len(), 2);
    assert_eq!(stack.pull(&miner).await["task"]["id"], OPEN);
}

/// A network on demand that was restored from a data folder, and then used on AWS.
#[tokio::test]
async fn the_table_of_d47f061b_opens_whole() {
    const RESTORED: &str = "01a2ca35-c1ce-748d-b3a2-fa2776243382";
    const MADE_ON_AWS: &str = "01a2ca57-9033-74b0-8118-0f47284f6248";
    const QUEUED: &str = "01a2ca58-ba5f-7945-8753-9614b374fcc6";
    const ORIGINAL_SHA256: &str = "2ec8f2a5c666b3dfd1e87ff192c9984c751fa16829e8dce507c7f6e885f681e8";
    const PROMPT: &str = "a green chair with metal legs";
    let stack = Stack::load(Release {
        folder: "d47f061b-aws",
        api_key: "2dddd51f-d847-4083-a754-bd87249a134c",
        validator: "5EZDfSNfGwgmWSfabAixbJfrDGbguRe9dMBdU6FiKspyXRuk",
        // The moment of saving, since its guests count as present only for some seconds more.
        now: UnixMs(1_798_691_143_908),
    })
    .await;

    stack.assert_answers_as_released(&format!("/v1/tasks/{RESTORED}"), "kept-task", "").await;
    stack.assert_answers_as_released(&format!("/v1/tasks/{MADE_ON_AWS}"), "new-kept-task", "").await;
    stack.assert_answers_as_released(&format!("/v1/tasks/{QUEUED}"), "open-task", "").await;
    stack.assert_answers_as_released("/v1/tasks", "tasks", "").await;
    stack.assert_answers_as_released("/admin/standings?synthetic=true", "standings", "/miners").await;
    // Beside the ratings, these come from the records of the kinds `member`, `presence` and `performance`.
    stack.assert_answers_as_released("/admin/miners", "miners", "/rows").await;
    stack.assert_answers_as_released("/admin/miners", "miners", "/invited").await;

    for task in [RESTORED, MADE_ON_AWS] {
        let original = stack.sha256_of(&format!("/v1/tasks/{task}/results/2/original.glb")).await;
        assert_eq!(original, ORIGINAL_SHA256, "{task}");
    }
    for link in ["/s/g64rgrb5cxycnx66", "/s/edgnp1degh1srvkd"] {
        assert!(stack.text_of(link).await.contains(PROMPT), "{link}");
    }

    let order = json!({ "prompt": PROMPT, "results": 2 });
    assert_eq!(stack.order_again("released-aws-4", &order).await["id"], MADE_ON_AWS);

    for guest in ["cy", "bob"] {
        assert_eq!(stack.pull(&stack.wallet(guest)).await["task"]["id"], QUEUED, "{guest}");
    }
}

/// A team's library with votes and prices, restored from a backup and then used on AWS.
#[tokio::test]
async fn the_table_of_608384e0_opens_whole() {
    const RESTORED: &str = "01a2cfbb-c29f-7911-a254-40e5162b2929";
    const MADE_ON_AWS: &str = "01a2cfd0-ec92-71bc-80a6-585d74aefe52";
    const QUEUED: &str = "01a2cfd2-9b2e-786b-8a72-3c564ad5fea9";
    const SOURCE_MESH_SHA256: &str = "421b55699757f0d1f2c271b6f79d633e887f560861fe17f4ca7c375798eaf161";
    const COLLEAGUES_KEY: &str = "96b195c1-158c-4625-8296-a220a1a06e80";
    const OUTSIDERS_KEY: &str = "8b6314de-679b-4c7d-a0a4-22700064ec4f";
    const PROMPT: &str = "a green chair with metal legs";
    let mut stack = Stack::load(Release {
        folder: "608384e0-aws",
        api_key: "fdf318d3-6979-484d-9180-c361d7a6cd6c",
        validator: "5Dvx7DSKMHQZgF7KhPZ4ToVpfLkjyPSMMEZhKxsjC52CoZVN",
        now: UnixMs(1_798_783_023_817),
    })
    .await;

    for (task, file) in [(RESTORED, "chosen-task"), (MADE_ON_AWS, "new-chosen-task"), (QUEUED, "open-task")] {
        stack.assert_answers_as_released(&format!("/v1/tasks/{task}"), file, "").await;
    }
    for (path, file, pointer) in [
        ("/v1/tasks", "tasks", ""),
        ("/v1/generators", "generators", ""),
        ("/v1/usage", "usage", "/cost"),
        ("/admin/library", "library", ""),
        ("/admin/teams", "teams", "/teams"),
        ("/admin/teams", "teams", "/links/0/owner"),
        ("/admin/miners", "miners", "/people"),
        ("/admin/miners", "miners", "/costs"),
        ("/admin/standings?synthetic=true", "standings", "/miners"),
    ] {
        stack.assert_answers_as_released(path, file, pointer).await;
    }
    for task in [RESTORED, MADE_ON_AWS] {
        let source_mesh = stack.sha256_of(&format!("/v1/tasks/{task}/results/2/original.glb")).await;
        assert_eq!(source_mesh, SOURCE_MESH_SHA256, "{task}");
    }
    assert!(stack.text_of("/s/k5x8qpvexjc4zkd3").await.contains(PROMPT));

    let order =
        json!({ "prompt": PROMPT, "name": "Cloud chair", "tags": ["cloud"], "seed": 7, "results": 2 });
    assert_eq!(stack.order_again("released-aws-5", &order).await["id"], MADE_ON_AWS);
    assert_eq!(stack.pull(&stack.wallet("bob")).await["task"]["id"], QUEUED);

    for (api_key, tasks) in [(COLLEAGUES_KEY, json!([{ "id": MADE_ON_AWS }])), (OUTSIDERS_KEY, json!([]))] {
        stack.release.api_key = api_key;
        assert_contains(&parsed(&stack.get("/v1/tasks?tag=cloud").await)["tasks"], &tasks, api_key);
    }
}

/// A network with batches, versions, views and a trash, whose stack runs a hosted generator.
const WITH_BATCHES: Release = Release {
    folder: "89c9da34-aws",
    api_key: "4a2510dd-e91f-4dc9-9bff-de3fa10523f5",
    validator: "5DA3jL29A6Z25RvpMXSQePbhd4bJm3J2ahNrbAmUMtekjzD8",
    now: UnixMs(1_798_885_248_745),
};

#[tokio::test]
async fn the_table_of_89c9da34_opens_whole() {
    const WARNED: &str = "/v1/tasks/01a2d5ce-408d-7a87-83cb-41c5a514e01d";
    const VOTED: &str = "/v1/tasks/01a2d5cf-39a7-7a00-8d4a-e064999998a1";
    const WITH_VIEWS: &str = "/v1/tasks/01a2d5ce-a90b-7562-ac98-acb43a4f9b58";
    const TRASHED: &str = "/v1/tasks/01a2d5cd-65d7-7d53-a54f-0f0d7bd6c1f6";
    const MADE_ON_AWS: &str = "/v1/tasks/01a2d5e9-c32e-7d76-9944-da9a72f89c47";
    const QUEUED: &str = "01a2d5cf-f0a2-747e-93a3-dcd085d88432";
    const OUTSIDERS_KEY: &str = "591351eb-feb4-4817-8808-b0b96f41fc4c";
    let mut stack = Stack::load(WITH_BATCHES).await;

    for (path, file, pointer) in [
        (WARNED, "warned-task", ""),
        (VOTED, "chosen-task", ""),
        (WITH_VIEWS, "views-task", ""),
        (TRASHED, "trashed-task", ""),
        ("/v1/tasks", "tasks", ""),
        ("/v1/batches", "batches", ""),
        ("/v1/batches/77a5718b40fee018/assets", "assets", ""),
        ("/v1/generators", "generators", ""),
        ("/v1/usage", "usage", "/cost"),
        ("/admin/library", "library", ""),
        ("/admin/teams", "teams", "/teams"),
        ("/admin/miners", "miners", "/people"),
        ("/admin/miners", "miners", "/costs"),
    ] {
        stack.assert_answers_as_released(path, file, pointer).await;
    }
    let source_mesh = stack.sha256_of(&format!("{MADE_ON_AWS}/results/1/original.glb")).await;
    assert_eq!(source_mesh, "662bd72aa5850d43c8c647259417a2c050b2f98ea33f5ef3aa49124c351306b2");

    stack.send(Request::post(format!("{TRASHED}/restore")), Vec::new()).await;
    assert!(stack.text_of("/s/skxx8qh9d0f2h64a").await.contains("chair"));
    assert_eq!(stack.pull(&stack.wallet("ann")).await["task"]["id"], QUEUED);

    stack.release.api_key = OUTSIDERS_KEY;
    assert_eq!(parsed(&stack.get("/v1/batches").await)["batches"], json!([]));
}

#[tokio::test]
async fn the_table_of_89c9da34_keeps_its_open_paid_job() {
    const PAID: &str = "01a2d5ea-0d36-71a3-97aa-b0e6ac6eb356";
    let stack = Stack::load(WITH_BATCHES).await;

    let generator = stack.app.record::<GeneratorState>("meshy").await.unwrap().unwrap();
    assert_eq!(generator.open_jobs, [PAID.parse::<TaskId>().unwrap()]);
    assert!(json!(generator.files).to_string().contains("job-3"), "the journal is lost");
    assert_eq!(stack.app.tasks_in_payment(generator.hotkey.unwrap()).await.unwrap(), generator.open_jobs);

    let order =
        json!({ "prompt": "a green garden chair", "name": "Open job", "miners": ["meshy"], "results": 1 });
    assert_eq!(stack.order_again("released-aws-6", &order).await["id"], PAID);
}

/// The same network with a retry, an interrupted vote, cancellations, deletions and two concurrent paid jobs.
const WITH_PENDING_WORK: Release =
    Release { folder: "cc9e435f-aws", now: UnixMs(1_799_070_940_689), ..WITH_BATCHES };

#[tokio::test]
async fn the_table_of_cc9e435f_opens_whole() {
    const RETRIED: &str = "01a2e0f2-0253-747b-9252-34109a5c4117";
    let stack = Stack::load(WITH_PENDING_WORK).await;

    for (path, file, pointer) in [
        ("/v1/tasks/01a2d5ce-408d-7a87-83cb-41c5a514e01d", "warned-task", ""),
        ("/v1/tasks/01a2d5cf-39a7-7a00-8d4a-e064999998a1", "chosen-task", ""),
        ("/v1/tasks/01a2d5ce-a90b-7562-ac98-acb43a4f9b58", "views-task", ""),
        ("/v1/tasks/01a2d5cd-65d7-7d53-a54f-0f0d7bd6c1f6", "trashed-task", ""),
        ("/v1/tasks/01a2e0f2-0527-7cc9-88a4-18408c96a5f0", "voted-task", ""),
        ("/v1/tasks", "tasks", ""),
        ("/v1/batches", "batches", ""),
        ("/v1/batches/77a5718b40fee018/assets", "assets", ""),
        ("/v1/batches/3b8b65185bcb2781/assets", "garden-assets", ""),
        ("/v1/generators", "generators", ""),
        ("/v1/usage", "usage", "/cost"),
        ("/admin/library", "library", ""),
        ("/admin/teams", "teams", "/teams"),
        ("/admin/miners", "miners", "/people"),
        ("/admin/miners", "miners", "/costs"),
    ] {
        stack.assert_answers_as_released(path, file, pointer).await;
    }
    let result = stack.sha256_of(&format!("/get_result?id={RETRIED}")).await;
    assert_eq!(result, "04cfd9015899b8735c7bd47d21950447a8043da62e1991beefc7d643f7802375");
    let source_mesh = stack.sha256_of(&format!("/v1/tasks/{RETRIED}/results/1/original.glb")).await;
    assert_eq!(source_mesh, "b099e2bf553e5b1e113c0732363d5db6a5d57cfc8d1178761da4aa227472587c");
}

#[tokio::test]
async fn the_table_of_cc9e435f_keeps_its_open_paid_jobs() {
    const PAID: [&str; 2] = ["01a2e0f4-7b45-7cd0-87c4-265d6dd2c999", "01a2e0f4-8403-77f8-b694-3ddba8aed071"];
    let stack = Stack::load(WITH_PENDING_WORK).await;

    let generator = stack.app.record::<GeneratorState>("meshy").await.unwrap().unwrap();
    let open_jobs: BTreeSet<String> = generator.open_jobs.iter().map(TaskId::to_string).collect();
    assert_eq!(open_jobs, BTreeSet::from(PAID.map(str::to_owned)));
    let journals = json!(generator.files).to_string();
    assert!(journals.contains("job-7") && journals.contains("job-8"), "a journal is lost");

    let order = json!({ "prompt": "a green folding chair", "name": "Open job one", "miners": ["meshy"], "results": 1 });
    assert_eq!(stack.order_again("released-aws-7-one", &order).await["id"], PAID[0]);
}

#[tokio::test]
async fn the_sweep_finishes_the_interrupted_vote_of_cc9e435f() {
    let now = WITH_PENDING_WORK.now.plus_secs(60);
    let stack = Stack::load(Release { now, ..WITH_PENDING_WORK }).await;
    assert_eq!(stack.ledger.list_records(now, "pending-work").await.unwrap().len(), 1);

    stack.app.sweep().await.unwrap();
    assert!(stack.ledger.list_records(now, "pending-work").await.unwrap().is_empty());
}

#[tokio::test]
async fn the_slowdown_of_cc9e435f_is_read() {
    let release = Release { now: UnixMs(1_799_070_875_424), ..WITH_PENDING_WORK };
    let stack = Stack::load_rows(release, &["table.jsonl", "competition-rows.jsonl"]).await;

    let slowdown = stack.app.record::<Slowdown>("only").await.unwrap().unwrap();
    assert_eq!(slowdown.backlog, 42);
    assert!((slowdown.cooldown_factor - 1.039_835).abs() < 1e-6, "{slowdown:?}");
}

/// A competition that `open-6` has scored, with a deduction and generated prompts.
const COMPETITION: Release = Release {
    folder: "72308dad-aws",
    api_key: "e495dfc5-4b14-49a4-9601-bc898885c102",
    validator: "5GrwvaEF5zXb26Fz9rcQpDWS57CtERHpNehXCPcNoHGKutQY",
    now: UnixMs(1_799_501_569_767),
};

#[tokio::test]
async fn the_table_of_72308dad_opens_whole() {
    const KEPT: &str = "01a2faa1-a90b-7e10-92fc-0609d79f825e";
    const CHARGED: &str = "5EaA3UkRb7wfN8wd2KzbL6CaK7PwKMREn9pV4Qr4u4UBfAkK";
    let stack = Stack::load(COMPETITION).await;

    for (path, file, pointer) in [
        (format!("/v1/tasks/{KEPT}").as_str(), "kept-task", ""),
        ("/v1/tasks", "tasks", ""),
        ("/v1/usage", "usage", "/storage"),
        ("/duels", "duels", ""),
        ("/duels/gallery", "gallery", "/winners"),
        ("/leaderboard", "leaderboard", "/rows"),
        (format!("/leaderboard/{CHARGED}/history").as_str(), "duel-history", "/duels"),
        (format!("/v1/miners/{CHARGED}").as_str(), "verdicts", "/verdicts"),
        ("/admin/standings", "standings", "/miners"),
        ("/admin/status", "status", "/health/history"),
        ("/admin/status", "status", "/health/last_day"),
    ] {
        stack.assert_answers_as_released(path, file, pointer).await;
    }
    // The published rules have lost settings since then, and a miner is told of every change.
    let alerts = &parsed(&stack.get(&format!("/v1/miners/{CHARGED}")).await)["alerts"];
    let deduction = &read(stack.files.path(), "expected/verdicts.json")["alerts"][0];
    assert_contains(alerts, &json!([{ "kind": "new_rules" }, deduction]), "alerts");
    for (path, hash) in read(stack.files.path(), "expected/files.json").as_object().unwrap() {
        assert_eq!(stack.sha256_of(path).await, *hash, "{path}");
    }

    let order = json!({ "prompt": "a red mushroom with white dots on its cap", "seed": 7, "results": 2 });
    assert_eq!(stack.order_again("released-aws-8", &order).await["id"], KEPT);
}

#[tokio::test]
async fn the_open_duel_of_72308dad_is_assigned() {
    let stack = Stack::load(COMPETITION).await;
    for miner in ["a", "b"] {
        assert_eq!(
            stack.pull(&stack.wallet(miner)).await["task"]["prompt"],
            "red mushroom with spotted cap",
            "{miner}"
        );
    }
}

#[tokio::test]
async fn the_generated_prompts_of_72308dad_keep_their_budgets() {
    let stack = Stack::load(COMPETITION).await;
    for pointer in ["/prompt_models/used_today", "/prompt_models/per_day", "/image_model"] {
        stack.assert_answers_as_released("/admin/status", "status", pointer).await;
    }

    let signed = GetPrompts::sign(&stack.wallet("a"), COMPETITION.now.0 * 1_000_000, [0; 32]);
    let request = Request::post("/get").header("content-type", "application/json");
    let batch = parsed(&stack.send(request, json!(signed).to_string().into()).await);
    assert_contains(&batch, &read(stack.files.path(), "expected/prompts.json"), "/get");

    let images = stack.app.record::<GeneratedImages>("only").await.unwrap().unwrap();
    let [image] = images.live[..] else { panic!("{images:?}") };
    assert!(image.is_live(COMPETITION.now) && images.has_had(&image.sha256), "{images:?}");
}

#[tokio::test]
async fn the_table_of_72308dad_admits_a_signed_url_and_no_revoked_key() {
    const REVOKED_KEY: &str = "10f22798-149f-4933-a7dd-63905bbdd6a9";
    let stack = Stack::load(COMPETITION).await;
    let signed = read(stack.files.path(), "expected/signed-url.json");
    let url: Uri = signed["url"].as_str().unwrap().parse().unwrap();

    assert_eq!(stack.status_of(Request::get(url.path_and_query().unwrap().as_str())).await, 200);
    assert_eq!(stack.status_of(Request::get(url.path())).await, 401);
    assert_eq!(stack.status_of(Request::get("/v1/usage").header("x-api-key", REVOKED_KEY)).await, 401);
}

/// This version's routes over a release's table and bucket.
struct Stack {
    release: Release,
    app: Arc<App>,
    ledger: Arc<dyn Ledger>,
    router: Router,
    files: TempDir,
    _s3: Strict,
}

impl Stack {
    async fn load(release: Release) -> Self {
        Self::load_rows(release, &["table.jsonl"]).await
    }

    async fn load_rows(release: Release, row_files: &[&str]) -> Self {
        let files = tempfile::tempdir().unwrap();
        let root = files.path();
        sn17_test_support::fixtures::unpack_released(release.folder, root);

        let client = Engine::dynoxide().await.client(dynamo::http());
        let table = dynamo::table_name();
        dynamo::create_table(&client, &table).await;
        let rows: Vec<_> =
            row_files.iter().map(|file| fs::read_to_string(root.join(file)).unwrap()).collect();
        for line in rows.iter().flat_map(|rows| rows.lines()) {
            let item = parsed(line.as_bytes());
            let item = item["Item"]
                .as_object()
                .unwrap()
                .iter()
                .map(|(name, value)| (name.clone(), attribute(value)));
            let item: HashMap<_, _> = item.collect();
            dynamo::assert_index_entries_are_derived(&item, SHARDS);
            client.put_item().table_name(&table).set_item(Some(item)).send().await.unwrap();
        }

        let s3 = Strict::start().await;
        for object in read(root, "objects.json").as_array().unwrap() {
            let key = object["Key"].as_str().unwrap();
            let body = fs::read(root.join("bucket").join(key)).unwrap();
            s3.clients.s3().put_object().bucket(&s3.bucket).key(key).body(body.into()).send().await.unwrap();
        }

        let now = release.now;
        let host = Host { now: Arc::new(move || now), ..native::host() };
        let options = LedgerOptions { shards: SHARDS, ..LedgerOptions::new(&table) };
        let ports = Ports {
            ledger: Arc::new(DynamoLedger::new(client, options, host.clone(), s3.clients.sleep())),
            blobs: Arc::new(native::blobs(&s3.bucket, &s3.clients, &host)),
            queue: Arc::new(
                Embedded::memory(ManualClock::starting_at(now).clock(), Options::default()).unwrap(),
            ),
        };
        let ledger = Arc::clone(&ports.ledger);
        assert_tasks_round_trip(&*ledger, root).await;
        let policy = from_json(&fs::read_to_string(root.join("policy.json")).unwrap()).unwrap();
        let secret = key_secret(read(root, "stack.json")["ApiKeySecret"].as_str().unwrap());
        let validator = ss58::decode(release.validator).unwrap();
        let app = App::new(ports, host, policy, validator, secret, PromptBook::default()).with_switches();

        let options =
            HttpOptions { admin_key: AdminKey::new(ADMIN_KEY.to_owned()), ..HttpOptions::default() };
        let app = Arc::new(app);
        let router = sn17_http::router(Arc::clone(&app), options);
        Self { release, app, ledger, router, files, _s3: s3 }
    }

    /// Compares the part of an answer that a JSON `pointer` names with the same part of `expected/{file}.json`.
    async fn assert_answers_as_released(&self, path: &str, file: &str, pointer: &str) {
        let found = parsed(&self.get(path).await);
        let expected = read(self.files.path(), &format!("expected/{file}.json"));
        assert_contains(found.pointer(pointer).unwrap(), expected.pointer(pointer).unwrap(), path);
    }

    async fn order_again(&self, idempotency_key: &str, order: &Value) -> Value {
        let request = Request::post("/v1/tasks")
            .header("idempotency-key", idempotency_key)
            .header("content-type", "application/json");
        parsed(&self.send(request, order.to_string().into()).await)
    }

    fn wallet(&self, name: &str) -> Keypair {
        let wallet = read(self.files.path(), &format!("wallets/{name}.key"));
        let seed = hex::decode(wallet["secretSeed"].as_str().unwrap().trim_start_matches("0x")).unwrap();
        Keypair::from_mini_secret(&seed.try_into().unwrap())
    }

    async fn pull(&self, keypair: &Keypair) -> Value {
        let hotkey = ss58::decode(self.release.validator).unwrap();
        let axon = Axon { ip: "127.0.0.1".to_owned(), port: 1, hotkey };
        let nonce = self.release.now.0 * 1_000_000;
        let signing = Signing { keypair, ip: "127.0.0.1", nonce, uuid: "released", randomness: [0; 32] };
        let pull = synapse::pull_task(&axon, &signing);

        let mut request = Request::post(pull.path);
        for (name, value) in pull.headers {
            request = request.header(name, value);
        }
        parsed(&self.send(request, pull.body).await)
    }

    async fn sha256_of(&self, path: &str) -> String {
        hex::encode(sha256(&self.get(path).await))
    }

    async fn text_of(&self, path: &str) -> String {
        String::from_utf8_lossy(&self.get(path).await).into_owned()
    }

    async fn get(&self, path: &str) -> Bytes {
        self.send(Request::get(path), Vec::new()).await
    }

    /// Sends the request without the stack's keys.
    async fn status_of(&self, request: axum::http::request::Builder) -> StatusCode {
        self.router.clone().oneshot(request.body(Body::empty()).unwrap()).await.unwrap().status()
    }

    async fn send(&self, request: axum::http::request::Builder, body: Vec<u8>) -> Bytes {
        let request = request.header("x-api-key", self.release.api_key).header("x-admin-key", ADMIN_KEY);
        let response = self.router.clone().oneshot(request.body(Body::from(body)).unwrap()).await.unwrap();
        let status = response.status();
        let body = axum::body::to_bytes(response.into_body(), usize::MAX).await.unwrap();
        assert!(status.is_success(), "{status}: {body:?}");
        body
    }
}

fn attribute(value: &Value) -> AttributeValue {
    match value.as_object().unwrap().iter().next().unwrap() {
        (kind, Value::String(text)) if kind == "S" => AttributeValue::S(text.clone()),
        (kind, Value::String(number)) if kind == "N" => AttributeValue::N(number.clone()),
        other => panic!("{other:?}"),
    }
}

fn parsed(bytes: &[u8]) -> Value {
    serde_json::from_slice(bytes).unwrap()
}

fn read(root: &Path, file: &str) -> Value {
    parsed(&fs::read(root.join(file)).unwrap())
}

/// A converted task loses nothing when it is written again.
async fn assert_tasks_round_trip(ledger: &dyn Ledger, root: &Path) {
    let table = fs::read_to_string(root.join("table.jsonl")).unwrap();
    let ids: BTreeSet<TaskId> =
        table.split("\"T#").filter_map(|tail| tail.split('"').next()?.parse().ok()).collect();
    let view = ledger.read(UnixMs(0), LoadSpec::keys(ids.iter().copied().map(Key::Task))).await.unwrap();
    let tasks: Vec<_> = ids.into_iter().filter_map(|id| Some((id, view.task(id)?.1))).collect();
    assert!(tasks.len() >= 2, "{tasks:?}");
    for (_, task) in tasks {
        assert_eq!(
            &serde_json::from_str::<sn17_core::state::Task>(&serde_json::to_string(task).unwrap()).unwrap(),
            task
        );
    }
}
