//! What tasks cost that wait on demand.

use bytes::Bytes;
use sn17_app::{AddTask, KeyLimits, LoadedPrompt, PullAnswer, PullOptions};
use sn17_core::policy::Policy;
use sn17_core::state::Origin;
use sn17_scaling::costs::{Operation, waiting};

use crate::network::Network;

/// The dearest case: pictures, which have files, and a present miner that takes only texts and so has to pass them all.
pub(crate) async fn measure() -> [Operation; 4] {
    let mut network = Network::under(&Policy::on_demand()).await;
    let app = std::sync::Arc::clone(&network.app);
    let no_limits = KeyLimits { hourly: Some(0), daily: Some(0) };
    let key = app.add_key("owner", no_limits).await.expect("a key is made");
    let caller = app.authenticate(&key.text).await.expect("it can be read").expect("it is good");
    let request = AddTask::new(LoadedPrompt::Image(Bytes::from_static(b"picture")), Origin::Api);
    app.sweep().await.expect("a sweep");
    for _ in 1..waiting::TASKS {
        app.add_task(&caller, request.clone()).await.expect("a task is accepted");
    }
    network.measure("").await;
    app.add_task(&caller, request).await.expect("a task is accepted");
    let adding = network.measure(waiting::ADD).await;

    network.time.pass(60_000);
    app.sweep().await.expect("a sweep");
    let sweeping = network.measure(waiting::SWEEP).await;

    let mut texts_only = PullOptions::default();
    texts_only.abilities.pictures = false;
    let answer = app.pull_within(network.hotkey(4), texts_only.clone(), |_| true).await;
    assert!(matches!(answer, Ok(PullAnswer::Wait { .. })));
    let passing = network.measure(waiting::PASS).await;
    app.pull_within(network.hotkey(4), texts_only, |_| true).await.expect("a pull is answered");
    assert!(network.measure("").await.read_units < 20.0, "the next pull reads none of them again");

    network.time.pass(12 * 3_600_000);
    app.preserve_open_tasks().await.expect("the files are renewed");
    let renewing = network.measure(waiting::RENEW).await;
    assert_eq!(renewing.s3_puts, usize::from(waiting::TASKS));
    [adding, sweeping, passing, renewing]
}

/// The first task suits the idle miner but is another's, so that its lasting cursor gets nowhere.
#[tokio::test]
async fn an_idle_miner_reads_the_tasks_of_another_once() {
    const TASKS: u16 = 300;
    let mut network = Network::under(&Policy::on_demand()).await;
    let app = std::sync::Arc::clone(&network.app);
    let key = app.add_key("owner", KeyLimits::default()).await.expect("a key is made");
    let caller = app.authenticate(&key.text).await.expect("it can be read").expect("it is good");
    let mut request = AddTask::new(LoadedPrompt::Text("a chair".to_owned()), Origin::Api);
    request.results = Some(1);
    app.add_task(&caller, request.clone()).await.expect("a task is accepted");
    assert!(matches!(app.pull(network.hotkey(3)).await, Ok(PullAnswer::Task(_))));
    network.time.pass(1000);
    request.options.miners = vec![sn17_core::ss58::encode(&network.hotkey(3))];
    for _ in 0..TASKS {
        app.add_task(&caller, request.clone()).await.expect("a task is accepted");
    }
    network.time.pass(10_000);
    network.measure("").await;

    for read_units_max in [2.0 * f64::from(TASKS), 30.0] {
        assert!(matches!(app.pull(network.hotkey(4)).await, Ok(PullAnswer::Wait { .. })));
        let read_units = network.measure("").await.read_units;
        assert!(read_units < read_units_max, "{read_units}");
    }
}
