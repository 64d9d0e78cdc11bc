//! A stack that is paused.

use axum::body::Body;
use axum::http::Request;
use sn17_app::records::ONLY;
use sn17_app::{App, Mode, Switches};

use crate::world::{ADMIN_KEY, Answer, World, miner, world_of_app};

async fn switch(world: &World, mode: Mode) {
    world.app.update_record(ONLY, move |_| Some(Switches { mode, moderated: false })).await.unwrap();
    world.advance(Switches::CACHE_SECS);
}

async fn add(world: &World, path: &str) -> Answer {
    let request =
        Request::post(path).header("x-api-key", &world.key).header("content-type", "application/json");
    world.send(request.body(r#"{"prompt":"a red robot"}"#.into()).unwrap()).await
}

#[tokio::test]
async fn each_mode_stops_more_and_none_stops_reading() {
    let world = world_of_app(App::with_switches).await;
    let task = world.task("a green boat").await;
    for (mode, expected) in [
        (Mode::Draining, [503, 200, 404, 200]),
        (Mode::Paused, [503, 503, 404, 200]),
        (Mode::Restoring, [503, 503, 503, 200]),
        (Mode::Running, [200, 200, 404, 200]),
    ] {
        switch(&world, mode).await;
        let revoke = Request::delete("/admin/keys/ffffffff").header("x-admin-key", ADMIN_KEY);
        let answers = [
            add(&world, "/add_task").await,
            world.send_synapse(world.pull_request(&miner(1))).await,
            world.send(revoke.body(Body::empty()).unwrap()).await,
            world.get(&format!("/v1/tasks/{task}")).await,
        ];
        assert_eq!(answers.each_ref().map(|answer| answer.status), expected, "{mode:?}");
        assert!(
            answers
                .iter()
                .all(|answer| answer.status != 503 || answer.text().contains("has paused this network"))
        );
    }
    assert_eq!(world.pull(&miner(1)).await.0, task.to_string());
}
