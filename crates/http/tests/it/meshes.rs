//! Meshes of results: made once, kept, delivered, and left to another host by one that makes none.

use std::sync::{Arc, Mutex};

use axum::http::Method;
use futures_util::future::{join, join_all};
use serde_json::json;
use sn17_app::ports::BlobKey;
use sn17_app::{App, Upload, WebhookMessage, WebhookOutcome, Webhooks};
use sn17_core::policy::Policy;
use sn17_http::HttpOptions;
use sn17_wire::ss58;

use crate::results::spz;
use crate::world::{Answer, World, measured, miner, options, world_of_app, world_with};

type Work = Box<dyn FnOnce() + Send>;

/// Makes meshes that are their format's ending, but none as OBJ. It can hold its work back.
#[derive(Default)]
struct Maker {
    made: Mutex<Vec<&'static str>>,
    held: Mutex<Option<Vec<Work>>>,
    delivered: Mutex<Vec<Vec<u8>>>,
}

impl Maker {
    fn serve(self: &Arc<Self>, app: App) -> App {
        let (making, spawning) = (Arc::clone(self), Arc::clone(self));
        app.with_webhooks(Arc::clone(self) as _).with_meshes(
            move |_, _, format| {
                making.made.lock().unwrap().push(format.ending());
                Ok::<_, String>((format.ending() != "obj").then(|| format.ending().into()))
            },
            move |work| match &mut *spawning.held.lock().unwrap() {
                Some(held) => held.push(work),
                None => work(),
            },
        )
    }

    fn hold(&self) {
        *self.held.lock().unwrap() = Some(Vec::new());
    }

    /// Waits until work is held back.
    async fn has_work(&self) {
        while self.held.lock().unwrap().as_ref().unwrap().is_empty() {
            tokio::task::yield_now().await;
        }
    }

    fn go_on(&self) {
        self.held.lock().unwrap().take().unwrap().into_iter().for_each(|work| work());
    }

    fn made(&self) -> String {
        self.made.lock().unwrap().join(" ")
    }
}

#[async_trait::async_trait]
impl Webhooks for Maker {
    fn check(&self, _: &str) -> Result<(), String> {
        Ok(())
    }

    async fn send(&self, _: &WebhookMessage) -> WebhookOutcome {
        Ok(200).into()
    }

    async fn upload(&self, _: &str, file: Upload) -> WebhookOutcome {
        self.delivered.lock().unwrap().push(file().unwrap());
        Ok(200).into()
    }
}

async fn ended(world: &World, wish: serde_json::Value) -> String {
    let id = world.create(&wish, &[]).await.json()["id"].as_str().unwrap().to_owned();
    world.deliver(&miner(1), &spz(1.0), measured(0.9, false).0).await;
    world.fire_timers().await;
    id
}

async fn with_a_result() -> (World, Arc<Maker>, String) {
    let maker = Arc::new(Maker::default());
    let world = world_of_app(|app| maker.serve(app)).await;
    let id = ended(&world, json!({"prompt": "a robot", "results": 1})).await;
    (world, maker, id)
}

async fn ask(world: &World, path: &str) -> Answer {
    world.v1(Method::GET, path, &[], "").await
}

fn path(id: &str, ending: &str) -> String {
    format!("/v1/tasks/{id}/results/1/mesh.{ending}")
}

async fn is_stored(world: &World, id: &str) -> bool {
    let key = BlobKey(format!("previews/meshes/{id}.{}.glb", ss58::encode(&miner(1).hotkey())));
    world.app.ports().blobs.get(&key).await.is_ok()
}

#[tokio::test]
async fn a_mesh_is_made_once_and_goes_with_its_task() {
    let (world, maker, id) = with_a_result().await;
    let meshes = &world.act(Method::GET, &id, "", "").await.json()["results"][0]["meshes"];
    assert_eq!((&meshes["3mf"], maker.made()), (&json!(path(&id, "3mf")), String::new()));
    let mesh = ask(&world, &path(&id, "glb")).await;
    assert_eq!((mesh.text(), mesh.header("content-type")), ("glb", "model/gltf-binary"));
    assert!(mesh.header("content-disposition").contains("-mesh.glb"));
    let again = world.v1(Method::GET, &path(&id, "glb"), &[("if-none-match", mesh.header("etag"))], "").await;
    assert_eq!(again.status, 304);

    let public = world.act(Method::POST, &id, "/share", "").await.json()["url"].as_str().unwrap().to_owned();
    assert_eq!(world.act(Method::POST, &id, "/keep", "").await.status, 200);
    let shared = format!("/s/{}/mesh.glb", public.rsplit('/').next().unwrap());
    assert_eq!((world.get(&shared).await.text(), maker.made().as_str()), ("glb", "glb"));

    assert!(is_stored(&world, &id).await);
    world.act(Method::DELETE, &id, "", "").await;
    assert!(!is_stored(&world, &id).await && world.get(&shared).await.status == 404);
}

#[tokio::test]
async fn an_open_task_has_no_mesh() {
    let world = world_of_app(|app| Arc::new(Maker::default()).serve(app)).await;
    let id = world.task("a robot").await.to_string();
    world.pull(&miner(2)).await;
    world.deliver(&miner(1), &spz(1.0), measured(0.9, false).0).await;
    assert_eq!(
        world.act(Method::GET, &id, "", "").await.json()["results"][0].get("meshes"),
        Some(&json!(null))
    );
    assert_eq!(ask(&world, &path(&id, "glb")).await.status, 409);
}

#[tokio::test]
async fn that_there_is_no_surface_is_found_out_once() {
    let (world, maker, id) = with_a_result().await;
    for _ in 0..2 {
        let refused = ask(&world, &path(&id, "obj")).await;
        assert!(refused.status == 404 && refused.text().contains("no surface"), "{}", refused.text());
    }
    assert_eq!(maker.made(), "obj");
}

#[tokio::test]
async fn many_requests_wait_for_one_mesh_while_others_are_served() {
    let (world, maker, id) = with_a_result().await;
    maker.hold();
    let glb = path(&id, "glb");
    let meanwhile = async {
        maker.has_work().await;
        assert_eq!(ask(&world, &format!("/v1/tasks/{id}/results/1/splat.spz")).await.status, 200);
        maker.go_on();
    };
    let (answers, ()) = join(join_all((0..50).map(|_| ask(&world, &glb))), meanwhile).await;
    assert!(answers.iter().all(|answer| answer.text() == "glb"));
    assert_eq!(maker.made(), "glb");
}

#[tokio::test]
async fn in_1_one_key_has_at_most_half_of_the_places_for_meshes() {
    let (world, maker, id) = with_a_result().await;
    maker.hold();
    let paths = ["glb", "obj", "stl", "3mf", "usdz"].map(|ending| path(&id, ending));
    let requests = paths.iter().map(|path| Box::pin(ask(&world, path)));
    let (refused, _, waiting) = futures_util::future::select_all(requests).await;
    assert_eq!((refused.status, refused.header("retry-after")), (503, "4"));
    maker.go_on();
    assert!(join_all(waiting).await.iter().all(|answer| answer.status != 503));
}

#[tokio::test]
async fn a_mesh_whose_task_is_deleted_meanwhile_is_not_kept() {
    let (world, maker, id) = with_a_result().await;
    maker.hold();
    let meanwhile = async {
        maker.has_work().await;
        world.act(Method::DELETE, &id, "", "").await;
        maker.go_on();
    };
    let (answer, ()) = join(ask(&world, &path(&id, "glb")), meanwhile).await;
    assert!(answer.status == 404 && !is_stored(&world, &id).await, "{}", answer.text());
}

#[tokio::test]
async fn meshes_are_delivered() {
    let maker = Arc::new(Maker::default());
    let world = world_of_app(|app| maker.serve(app)).await;
    let deliver = json!({"mesh.obj": "https://client.example/", "mesh.stl": "https://client.example/"});
    let id = ended(&world, json!({"prompt": "a robot", "results": 1, "deliver": deliver})).await;
    for _ in 0..20 {
        world.advance(30);
        world.fire_timers().await;
    }
    let deliveries = &world.act(Method::GET, &id, "", "").await.json()["deliveries"];
    assert_eq!([&deliveries[0]["status"], &deliveries[1]["status"]], ["failed", "delivered"]);
    assert_eq!((maker.delivered.lock().unwrap().concat(), maker.made()), (b"stl".to_vec(), "obj stl".into()));
}

#[tokio::test]
async fn a_host_that_makes_none_says_who_does() {
    for (meshes_at, status) in [(Some("https://stack.example"), 307), (None, 400)] {
        let options = HttpOptions { meshes_at: meshes_at.map(|url| url.parse().unwrap()), ..options() };
        let world = world_with(Policy::default(), options).await;
        let glb = path(&ended(&world, json!({"prompt": "a robot", "results": 1})).await, "glb");
        let answer = ask(&world, &glb).await;
        assert_eq!(answer.status, status);
        assert_eq!(answer.header("location"), meshes_at.map(|url| format!("{url}{glb}")).unwrap_or_default());
        assert!(answer.text().contains(meshes_at.unwrap_or("sn17 spz mesh")));
    }
}
