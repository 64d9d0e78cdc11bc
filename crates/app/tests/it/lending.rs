//! Clients' tasks for validators.

use std::sync::Arc;

use sn17_app::ports::PortErrorKind;
use sn17_app::{AddTask, KeyLimits, LoadedPrompt};
use sn17_core::Hotkey;
use sn17_core::policy::{OrganicRoute, Policy};
use sn17_core::state::Origin;
use sn17_store::conformance::{ManualClock, samples};
use sn17_store::{Embedded, MemoryBlobs, Options};

#[tokio::test]
async fn tasks_that_were_lent_are_delivered_though_a_picture_cannot_be_read() {
    let clock = ManualClock::default();
    let store = Embedded::memory(clock.clock(), Options::default()).unwrap();
    let blobs = Arc::new(MemoryBlobs::default());
    let mut policy = Policy::default();
    policy.tasks.organic_route = OrganicRoute::Validators;
    let process = |policy| samples::process_with(&store, blobs.clone(), &clock, policy);
    let front = process(policy);
    let key = front.add_key("studio", KeyLimits::default()).await.unwrap();
    let client = front.authenticate(&key.text).await.unwrap().unwrap();
    let picture = LoadedPrompt::Image(bytes::Bytes::from_static(b"a picture"));
    for prompt in [picture, LoadedPrompt::Text("a red barn".to_owned())] {
        front.add_task(&client, AddTask::new(prompt, Origin::Api)).await.unwrap();
    }

    // To this process a picture of this size is a sign of damage.
    policy.tasks.image_bytes_max = 1;
    let app = process(policy);
    // The numbers of both count from 1, but no two decisions may have the same id.
    let _: u128 = (0..100).map(|_| app.random()).sum();
    let lend = async |validator| app.lend_tasks(Hotkey([validator; 32]), 10, |_| true).await;
    let prompts: Vec<String> = lend(1).await.unwrap().into_iter().map(|task| task.prompt).collect();
    assert_eq!(prompts, ["a red barn"]);
    assert_eq!(lend(1).await.unwrap_err().kind, PortErrorKind::Corrupt, "nothing else is to be had");
}
