//! A host can hold back removal while it doubts its clock (BL-2). In virtual time.

use sn17_app::ExpiryClock;
use sn17_teams::decisions::library::trash::TRASH_SECS;

use crate::on_demand::task;
use crate::trash::{act, archived, studio};

#[tokio::test]
async fn bl_2_nothing_is_removed_beyond_the_hosts_limit() {
    let world = studio(1).await;
    let id = archived(&world, &[0.9]).await;
    act(&world, &id, "/trash").await;
    let limit = world.app.now();
    world.app.limit_removal_to(limit);
    world.advance(TRASH_SECS);
    world.app.sweep().await.unwrap();
    assert_eq!(task(&world, &id).await["status"], "succeeded");
    assert_eq!(ExpiryClock::default().read(&world.app).await.unwrap(), limit);

    world.app.limit_removal_to(world.app.now());
    world.app.sweep().await.unwrap();
    assert_eq!(world.get(&format!("/v1/tasks/{id}")).await.status, 404);
}
