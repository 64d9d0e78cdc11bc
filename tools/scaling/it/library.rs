//! What a library's operations cost.

use std::sync::Arc;

use sn17_app::{AddTask, KeyLimits, LoadedPrompt};
use sn17_core::ledger::Effect;
use sn17_core::policy::Policy;
use sn17_core::state::Origin;
use sn17_scaling::costs::{Operation, team};
use sn17_teams::decisions::library::search::TaskFilter;

use crate::costs::{pull, settle, submit};
use crate::network::Network;

pub(crate) async fn measure() -> [Operation; 3] {
    let mut network = Network::under(&Policy::on_demand()).await;
    let app = Arc::clone(&network.app);
    let key = app.add_key("owner", KeyLimits::default()).await.expect("a key is made");
    let caller = app.authenticate(&key.text).await.expect("it can be read").expect("it is good");
    let prompt = LoadedPrompt::Text("a green chair with worn edges, for a medieval tavern".to_owned());
    let mut request = AddTask { results: Some(1), ..AddTask::new(prompt, Origin::Api) };
    request.options.labels.name = Some("green chair".to_owned());
    request.options.labels.tags = vec!["tavern".to_owned()];

    for number in 1..=team::MEASURED_TASKS {
        if number == team::MEASURED_TASKS {
            network.measure("").await;
        }
        let id = app.add_task(&caller, request.clone()).await.expect("a task is accepted");
        network.time.pass(10_000);
        let task = pull(&network, 4).await;
        drop(submit(&app, &network, 4, &task).await);
        settle(&app, id, network.hotkey(4)).await;
        app.timer(Effect::Timer { task: id, at: network.time.now() }).await.expect("it is filed");
    }
    let object = Operation { name: team::OBJECT, ..network.measure("").await };

    let found = app.find_tasks(&caller, &TaskFilter::default(), None, 20).await.expect("a page");
    assert_eq!(found.tasks.iter().filter(|details| details.task.retention.library_bytes() > 0).count(), 20);
    let page = network.measure(team::PAGE).await;

    let filter = TaskFilter { words: vec!["astrolabe".to_owned()], ..TaskFilter::default() };
    let found = app.find_tasks(&caller, &filter, None, 20).await.expect("a search");
    assert!(found.tasks.is_empty() && found.next.is_none());
    [object, page, network.measure(team::SEARCH).await]
}
