//! Sharing and keeping the results of a task.

use axum::body::Body;
use axum::http::{Method, Request};
use serde_json::{Value, json};
use sn17_app::KeyLimits;
use sn17_app::ports::BlobKey;
use sn17_core::policy::Policy;

use crate::results::{spz, succeeded, succeeded_in};
use crate::world::{Answer, World, miner, options, world, world_with};

const DAY_SECS: u64 = 24 * 3600;

impl World {
    pub(crate) async fn act(&self, method: Method, id: &str, what: &str, body: &'static str) -> Answer {
        self.v1(method, &format!("/v1/tasks/{id}{what}"), &[("host", "net.example")], body).await
    }

    async fn share(&self, id: &str, body: &'static str) -> String {
        let answer = self.act(Method::POST, id, "/share", body).await;
        assert_eq!(answer.status, 200, "{}", answer.text());
        answer.json()["url"].as_str().unwrap().to_owned()
    }

    async fn as_stranger(&self, url: &str, file: &str) -> Answer {
        self.send(Request::get(format!("{url}{file}")).body(Body::empty()).unwrap()).await
    }

    async fn kept_bytes(&self) -> Value {
        self.read_v1("/v1/usage").await.json()["storage"]["used_bytes"].clone()
    }
}

#[tokio::test]
async fn a_shared_result_is_public_until_it_is_taken_back() {
    let (world, id) = succeeded().await;
    let url = world.share(&id, "").await;
    assert_eq!(url.strip_prefix("https://net.example/s/").map(str::len), Some(16));
    let page = world.as_stranger(&url, "").await;
    assert!(page.text().contains(&format!(r#"<meta property="og:image" content="{url}/card.jpg">"#)));
    assert!(page.text().contains("a robot") && !page.text().contains(&id));
    assert!(!page.header("content-security-policy").contains("frame-ancestors"));
    for file in ["", "/embed", "/object.html", "/splat.glb"] {
        let answer = world.as_stranger(&url, file).await;
        assert_eq!(
            (answer.status, answer.header("cache-control")),
            (200, "public, max-age=50, must-revalidate")
        );
    }
    assert_eq!(world.as_stranger(&url, "/splat.spz").await.body, spz(2.0), "the best one");
    assert_eq!(world.share(&id, "null").await, url);
    assert_eq!(world.share(&id, r#"{"result": 1}"#).await, url);
    assert_eq!(world.share(&id, r#"{"result": 1.0}"#).await, url);
    assert_eq!(world.as_stranger(&url, "/splat.spz").await.body, spz(1.0));

    assert_eq!(world.act(Method::DELETE, &id, "/share", "").await.status, 204);
    let second = world.share(&id, "{}").await;
    assert_eq!(world.as_stranger(&url, "").await.status, 404, "an address is not used again");
    let gone =
        world.send(Request::get(&url).header("accept", "text/html").body(Body::empty()).unwrap()).await;
    assert_eq!((gone.status, gone.header("cache-control")), (404, "no-store"), "programs get JSON there");
    assert_eq!(world.act(Method::DELETE, &id, "", "").await.status, 204);
    assert_eq!(world.as_stranger(&second, "").await.status, 404);
}

#[tokio::test]
async fn shared_files_are_named_by_the_letters_of_their_prompt() {
    let (long, cut) = ("Abc ".repeat(90), ["abc"; 10].join("-"));
    let (wide, wide_cut) = ("𠮷".repeat(60), "𠮷".repeat(40));
    for (prompt, letters, ascii) in [
        ("A red robot!", None, "a-red-robot"),
        ("<b>../x", None, "b-x"),
        (&long, None, &cut),
        ("❤️ ☂️ ❤️", None, "object"),
        ("Weißer Käse, Œuf", Some("weißer-käse-œuf"), "weisser-kase-oeuf"),
        ("赤いロボット", Some("赤いロボット"), "object"),
        ("Дракон 3D", Some("дракон-3d"), "3d"),
        ("ช้างน้อย", Some("ช้างน้อย"), "object"),
        (&wide, Some(&wide_cut), "object"),
    ] {
        let world = world().await;
        let id = world.task(prompt).await.to_string();
        world.deliver(&miner(1), &spz(1.0), crate::world::measured(0.9, false).0).await;
        world.advance(3600);
        let url = world.share(&id, "").await;
        for (file, ending) in [("/splat.glb", "glb"), ("/splat.ply", "ply"), ("/object.html", "html")] {
            let answer = world.as_stranger(&url, file).await;
            let header = answer.header("content-disposition");
            let (plain, encoded) = header.split_once("; filename*=UTF-8''").unwrap_or((header, ""));
            assert_eq!(plain, format!("attachment; filename=\"{ascii}.{ending}\""));
            let decoded =
                form_urlencoded::parse(encoded.as_bytes()).next().map(|(name, _)| name.into_owned());
            assert_eq!(decoded, letters.map(|letters| format!("{letters}.{ending}")));
        }
    }
}

#[tokio::test]
async fn only_the_owner_acts_and_only_on_results_of_an_ended_task() {
    let (mut world, id) = succeeded().await;
    for body in [r#"{"result": 0}"#, r#"{"result": 3}"#] {
        assert_eq!(world.act(Method::POST, &id, "/share", body).await.status, 409);
    }
    world.key = world.app.add_key("another", KeyLimits::default()).await.unwrap().text;
    let open = world.task("a barn").await.to_string();
    for what in ["/share", "/keep", "/webhook"] {
        assert_eq!(world.act(Method::POST, &id, what, "").await.status, 404);
        assert_eq!(world.act(Method::POST, &open, what, "").await.status, 409);
    }
    assert_eq!(world.act(Method::DELETE, &id, "/share", "").await.status, 404);
}

#[tokio::test]
async fn a_kept_task_lasts_a_year_from_the_last_request_and_counts_once() {
    let (world, id) = succeeded().await;
    let url = world.share(&id, "").await;
    for _ in 0..2 {
        assert_eq!(world.act(Method::POST, &id, "/keep", "").await.json()["kept"], true);
        world.advance(365 * DAY_SECS);
        assert_eq!(world.kept_bytes().await, spz(1.0).len() + spz(2.0).len());
        assert_eq!(world.as_stranger(&url, "/splat.spz").await.body, spz(2.0));
        assert_eq!(world.read_v1("/v1/tasks").await.json()["tasks"][0]["id"], id);
    }
    world.advance(DAY_SECS);
    assert_eq!((world.kept_bytes().await, world.as_stranger(&url, "").await.status), (json!(0), 404));
}

#[tokio::test]
async fn a_key_keeps_what_fits_and_deleting_frees_it() {
    let bytes = (spz(1.0).len() + spz(2.0).len()) as u64;
    for (kept_bytes_max, status) in [(bytes - 1, 403), (bytes, 200)] {
        let mut policy = Policy::default();
        policy.tasks.kept_bytes_max = kept_bytes_max;
        let (world, id) = succeeded_in(world_with(policy, options()).await).await;
        let has_copy = async || world.app.ports().blobs.get(&BlobKey(format!("kept/{id}/2"))).await.is_ok();
        assert_eq!(world.act(Method::POST, &id, "/keep", "").await.status, status);
        assert_eq!(has_copy().await, status == 200);
        world.act(Method::DELETE, &id, "", "").await;
        assert_eq!((world.kept_bytes().await, has_copy().await), (json!(0), false));
    }
}

#[tokio::test]
async fn a_seed_goes_to_the_miner_at_each_pull_and_comes_back() {
    for (given, seed) in [(42, json!(42)), (-2, json!(u32::MAX - 1)), (-1, Value::Null)] {
        let (world, once) = (world().await, [("idempotency-key", "a")]);
        assert_eq!(
            world.create(&json!({"prompt": "a robot", "seed": given}), &once).await.json()["seed"],
            seed
        );
        for _ in 0..2 {
            assert_eq!(world.send_synapse(world.pull_request(&miner(1))).await.json()["task"]["seed"], seed);
        }
        assert_eq!(world.create(&json!({"prompt": "a robot", "seed": 7}), &once).await.status, 422);
    }
}
