//! Meshes of results: made once, kept, delivered, and left to another host by one that makes none.

use std::sync::{Arc, Mutex};

use axum::http::Method;
use futures_util::future::{join, join_all};
use serde_json::json;
use sn17_app::ports::BlobKey;
use sn17_app::{App, Upload, WebhookMessage, WebhookOutcome, Webhooks};
use sn17_core::policy::Policy;
use sn17_core::ss58;
use sn17_splat::Scale;

use crate::results::spz;
use crate::world::{Answer, FORM, World, form, measured, miner, options, world_of_app, world_with};

type Work = futures_util::future::BoxFuture<'static, ()>;

/// Makes meshes that are their format's ending, but none as OBJ. It can hold its work back.
#[derive(Default)]
struct Maker {
    made: Mutex<Vec<&'static str>>,
    /// The triangles of each surface.
    surfaces: Mutex<Vec<u32>>,
    held: Mutex<Option<Vec<Work>>>,
    delivered: Mutex<Vec<Vec<u8>>>,
}

impl Maker {
    fn serve(self: &Arc<Self>, app: App) -> App {
        let [shaping, making, spawning] = [self; 3].map(Arc::clone);
        app.with_webhooks(Arc::clone(self) as _).with_meshes(
            move |_, _, options| {
                shaping.surfaces.lock().unwrap().push(options.triangles);
                Ok::<_, String>(options.triangles.to_string().into())
            },
            move |surface, format, options| {
                making.made.lock().unwrap().push(format.ending());
                let surface = String::from_utf8_lossy(surface);
                Ok(match options.scale {
                    Some(Scale::LongestSide(size)) => format!("{surface} at {size}").into(),
                    Some(Scale::Height(height)) => {
                        format!("{surface}, {height} high, {:?}", options.origin).into()
                    }
                    None => format.ending().replace("obj", "").into(),
                })
            },
            move |work| match &mut *spawning.held.lock().unwrap() {
                Some(held) => held.push(work),
                None => drop(tokio::spawn(work)),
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
        self.held.lock().unwrap().take().unwrap().into_iter().map(tokio::spawn).for_each(drop);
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
async fn choices_are_met_from_one_surface_or_refused() {
    let (world, maker, id) = with_a_result().await;
    for (file, text) in [
        ("glb", "glb"),
        ("3mf?origin=base", "3mf"),
        ("stl?size=60", "50000 at 60"),
        ("stl?height=60", "50000, 60 high, None"),
        ("stl?height=60&origin=center", "50000, 60 high, Some(Center)"),
        ("stl?triangles=2000&size=60", "2000 at 60"),
        ("stl?triangles=200001&size=60", "200000 at 60"),
        ("glb?triangles=2000&size=7.5mm", "2000 at 7.5"),
    ] {
        assert_eq!(ask(&world, &path(&id, file)).await.text(), text);
    }
    assert_eq!(*maker.surfaces.lock().unwrap(), [50_000, 2_000, 200_000]);
    for query in [
        "triangles=0",
        "triangles=-5",
        "triangles=99999999999",
        "size=0",
        "size=-1",
        "size=NaN",
        "size=1e30",
        "height=0",
        "height=60&size=60",
        "origin=top",
        "faces=500",
    ] {
        let refused = ask(&world, &path(&id, &format!("stl?{query}"))).await;
        assert!(refused.status == 422 && refused.text().contains(&query[..4]), "{query}: {}", refused.text());
    }
    let keys = ["2000.surface", "50000.surface", "2000-60-false.stl"];
    let keys =
        keys.map(|name| BlobKey(format!("previews/meshes/{id}.{}.{name}", ss58::encode(&miner(1).hotkey()))));
    for is_stored in [true, false] {
        for key in &keys {
            assert_eq!(world.app.ports().blobs.get(key).await.is_ok(), is_stored, "{key:?}");
        }
        world.act(Method::DELETE, &id, "", "").await;
    }
}

#[tokio::test]
async fn a_shared_link_makes_twelve_variants_and_takes_none_from_the_client() {
    let (world, maker, id) = with_a_result().await;
    let share = world.act(Method::POST, &id, "/share", "").await.json();
    let shared = format!("/s/{}/mesh.stl", share["url"].as_str().unwrap().rsplit('/').next().unwrap());
    for triangles in (1000..1020).chain([1000, 50_000]) {
        let expected = if (1012..1020).contains(&triangles) { 429 } else { 200 };
        assert_eq!(
            world.get(&format!("{shared}?triangles={triangles}")).await.status,
            expected,
            "{triangles}"
        );
    }
    assert_eq!(maker.surfaces.lock().unwrap().len(), 13);
    assert_eq!(ask(&world, &path(&id, "stl?triangles=1019")).await.status, 200);
}

#[tokio::test]
async fn a_mesh_is_stored_though_its_client_has_hung_up() {
    let (world, maker, id) = with_a_result().await;
    maker.hold();
    let glb = path(&id, "glb");
    tokio::select! {
        _ = ask(&world, &glb) => panic!("the work is held back"),
        () = maker.has_work() => maker.go_on(),
    }
    assert_eq!((ask(&world, &glb).await.text(), maker.made().as_str()), ("glb", "glb"));
}

#[tokio::test]
async fn the_plug_ins_get_a_glb_in_their_mesh_modes() {
    let unity = form(&[
        ("model", b"404-mesh-v2"),
        ("model_params", br#"{"face_count":500000}"#),
        ("seed", b"42"),
        ("prompt", b"a robot"),
    ]);
    for (media_type, body) in
        [("application/json", br#"{"prompt":"a robot","model":"404-mesh"}"#.to_vec()), (FORM, unity)]
    {
        let world = world_of_app(|app| Arc::new(Maker::default()).serve(app)).await;
        let id = world.add(media_type, body).await.json()["id"].as_str().unwrap().to_owned();
        world.deliver(&miner(1), &spz(1.0), measured(0.9, false).0).await;
        world.advance(600);
        let mesh = world.get(&format!("/get_result?id={id}")).await;
        assert_eq!((mesh.text(), &mesh.header("content-disposition")[..10]), ("glb", "attachment"));
        assert_eq!(world.get(&format!("/get_result?id={id}&format=spz")).await.body, spz(1.0));
    }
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
async fn a_host_that_makes_none_says_how_to_make_one() {
    let world = world_with(Policy::default(), options()).await;
    let glb = path(&ended(&world, json!({"prompt": "a robot", "results": 1})).await, "glb");
    let answer = ask(&world, &glb).await;
    assert!(answer.status == 400 && answer.text().contains("sn17 spz mesh"), "{}", answer.text());
}
