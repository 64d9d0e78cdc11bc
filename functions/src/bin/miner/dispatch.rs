//! The Lambda function that sends the effects of commits to their queues: the table's stream is the outbox.

use std::sync::Arc;

use aws_lambda_events::event::dynamodb::Event;
use lambda_runtime::{Error, LambdaEvent, service_fn};
use sn17_aws::native;
use sn17_aws::queue::generators::GeneratorQueue;
use sn17_aws::settings::Role;
use sn17_functions::{Started, announce_new_tasks, dispatch};

pub(crate) async fn run() -> Result<(), Error> {
    let started = Started::from_env(Role::Dispatch).await?;
    let queue = Arc::new(native::priority_queue(&started.settings, &started.clients, &started.host));
    let generators = &GeneratorQueue::from_env(&started.clients);
    lambda_runtime::run(service_fn(move |event: LambdaEvent<Event>| {
        let queue = Arc::clone(&queue);
        async move {
            if let Some(generators) = generators {
                announce_new_tasks(generators, &event.payload).await;
            }
            dispatch(&queue, event.payload).await
        }
    }))
    .await
}
