//! Whether the network works, as the status, the metrics and a waiting client report it. In virtual time.

use axum::http::Method;
use serde_json::{Value, json};
use sn17_app::{Counting, KeyLimits};
use sn17_wire::v1::timestamp;

use crate::teams::{operate, text};
use crate::trash::act;
use crate::world::{World, measured, miner, world_of_app};

async fn counting(counting: Counting) -> World {
    world_of_app(|app| app.with_counting(counting)).await
}

async fn status(world: &World) -> Value {
    operate(world, Method::GET, "status", &Value::Null).await.json()
}

async fn create(world: &World) -> Value {
    world.create(&json!({ "prompt": "a robot", "results": 1 }), &[]).await.json()
}

/// One task fails, one succeeds after 12 seconds, one is cancelled, and one is refused.
async fn end_tasks(world: &mut World) {
    world.key = world.app.add_key("limited", KeyLimits { hourly: None, daily: Some(3) }).await.unwrap().text;
    create(world).await;
    world.advance(world.app.policy().tasks_among(2).deadline_secs);
    world.fire_timers().await;
    create(world).await;
    world.advance(12);
    world.deliver(&miner(1), b"a splat", measured(0.9, false).0).await;
    act(world, &text(&create(world).await["id"]), "/cancel").await;
    assert_eq!(create(world).await["status"], 429);
}

#[tokio::test]
async fn the_status_and_the_metrics_count_the_same_tasks_on_every_host() {
    for mode in [Counting::Buffered, Counting::Immediate] {
        let mut world = counting(mode).await;
        end_tasks(&mut world).await;
        world.app.measure_gauges().await.unwrap();
        let health = status(&world).await["health"].take();
        let expected = json!({
            "succeeded": 1, "failed": 1, "cancelled": 1, "refused": { "quota": 1 }, "median_secs": 15, "p95_secs": 15,
            "duels_judged": 0, "duels_void": 0,
        });
        assert_eq!([&health["last_hour"], &health["last_day"]], [&expected; 2], "{mode:?}");
        assert_eq!([&health["miners_online"], &health["history"][0]["gauges"]["miners_online"]], [1, 1]);
        let metrics = world.get("/metrics").await;
        for line in [
            "sn17_miners_online 1",
            r#"sn17_last_hour_tasks{outcome="failed"} 1"#,
            r#"sn17_last_hour_refusals{cause="quota"} 1"#,
            r#"sn17_last_hour_task_duration_seconds{percentile="95"} 15"#,
        ] {
            assert!(metrics.text().lines().any(|found| found == line), "{line}: {}", metrics.text());
        }
    }
}

#[tokio::test]
async fn counts_leave_the_last_hour_and_then_the_history() {
    let mut world = counting(Counting::Immediate).await;
    end_tasks(&mut world).await;
    for (secs, expected) in [(0, [1, 1]), (3600, [0, 1]), (23 * 3600, [0, 0])] {
        world.advance(secs);
        let health = world.app.health().await.unwrap();
        assert_eq!([health.last_hour.succeeded, health.last_day.succeeded], expected, "after {secs} s more");
    }
}

#[tokio::test]
async fn the_operator_and_a_waiting_client_are_told_while_no_miner_is_online() {
    let world = counting(Counting::Immediate).await;
    assert!(!world.app.measure_gauges().await.unwrap(), "an unused network raises no alarm");
    world.pull(&miner(1)).await;
    assert!(status(&world).await["warnings"].is_null());

    world.advance(3600);
    let url = text(&create(&world).await["url"]);
    assert!(text(&status(&world).await["warnings"][0]).starts_with("no miner is online"));
    assert!(world.app.measure_gauges().await.unwrap());
    world.advance(10);
    let waiting = world.read_v1(&url).await.json()["waiting"].take();
    assert_eq!([&waiting["no_miner_online"], &waiting["blocked"]], [true, false], "{waiting}");
    let closes = world.app.now().plus_ms(1).plus_secs(world.app.policy().tasks_among(2).assignable_secs - 10);
    assert_eq!(waiting["fails_at"], timestamp(closes), "an untaken task fails before its deadline");

    world.pull(&miner(2)).await;
    assert!(world.read_v1(&url).await.json()["waiting"].is_null());
    assert!(status(&world).await["warnings"].is_null());
}
