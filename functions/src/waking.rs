//! Wakes the function of the stack's hosted generators.

use std::collections::HashMap;
use std::sync::atomic::{AtomicBool, Ordering};

use aws_lambda_events::event::dynamodb::{Event, EventRecord};
use serde_dynamo::AttributeValue;
use sn17_app::App;
use sn17_app::ports::PortResult;
use sn17_aws::queue::generators::GeneratorQueue;
use sn17_aws::schema;
use sn17_teams::decisions::stack_generator::schedule::Message;

/// Tells the generators if a batch of the table's stream has a new task. After a failure, the next sweep wakes them.
pub async fn announce_new_tasks(queue: &GeneratorQueue, event: &Event) {
    if event.records.iter().any(is_new_task)
        && let Err(error) = queue.send(&Message::default(), 0).await
    {
        tracing::warn!(%error, "the generators are notified of a new task only at the next sweep");
    }
}

fn is_new_task(record: &EventRecord) -> bool {
    let keys: &HashMap<_, _> = record.change.keys.as_ref();
    let is_task =
        matches!(keys.get(schema::PARTITION_KEY), Some(AttributeValue::S(key)) if key.starts_with("T#"));
    is_task && record.event_name == "INSERT"
}

/// The sweep's part: wakes the generators whose work is due or whose timer is lost.
#[derive(Debug)]
pub(crate) struct GeneratorSweep {
    /// `None` if the stack has no generators.
    queue: Option<GeneratorQueue>,
    has_swept: AtomicBool,
}

impl GeneratorSweep {
    pub(crate) const fn new(queue: Option<GeneratorQueue>) -> Self {
        Self { queue, has_swept: AtomicBool::new(false) }
    }

    pub(crate) async fn run(&self, app: &App) -> PortResult<()> {
        // Every deployment starts new instances, and may have changed the generators.
        let is_first = !self.has_swept.load(Ordering::Relaxed);
        let routine = |generator| Message { generator, turn: None, is_routine: true };
        match &self.queue {
            None if is_first => app.end_all_standbys().await?,
            None => {}
            Some(queue) if is_first => queue.send(&routine(None), 0).await?,
            Some(queue) => {
                for name in app.overdue_generators().await? {
                    queue.send(&routine(Some(name)), 0).await?;
                }
            }
        }
        self.has_swept.store(true, Ordering::Relaxed);
        Ok(())
    }
}
