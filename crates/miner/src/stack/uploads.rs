//! Moves a stack generator's source meshes from its outbox to their tasks.

use std::convert::Infallible;
use std::time::Duration;

use anyhow::anyhow;
use bytes::Bytes;
use futures_util::stream;
use sn17_app::{App, SourceMeshError};
use sn17_teams::decisions::stack_generator::schedule::upload_delay;
use sn17_teams::model::paid_job::JobState;
use sn17_wire::originals::Next;

use crate::original::SUBMITTED_WITHIN;
use crate::outbox::{Original, Outbox};

const CHUNK_BYTES: usize = 4 << 20;

/// Advances each waiting mesh by one step.
pub(super) async fn advance(app: &App, outbox: &Outbox) {
    for original in outbox.waiting() {
        let may_still_be_submitted = original.state == JobState::Fetched
            && outbox.age(&original).is_some_and(|age| age < SUBMITTED_WITHIN);
        match Box::pin(step(app, outbox, &original)).await {
            Ok(false) => {}
            Ok(true) => outbox.remove(&original),
            Err(error) => match error.downcast_ref() {
                Some(SourceMeshError::TaskGone) => outbox.remove(&original),
                Some(SourceMeshError::Ticket) if may_still_be_submitted => {}
                Some(SourceMeshError::Port(_) | SourceMeshError::NotExpected) => {
                    tracing::warn!(
                        task.id = original.task,
                        "the source mesh will be offered again: {error:#}"
                    );
                }
                Some(SourceMeshError::Ticket | SourceMeshError::Refused(_) | SourceMeshError::Length(_))
                | None => {
                    // If the mesh cannot be copied now, it stays in the outbox.
                    if let Some(file) = outbox.set_aside(&original) {
                        tracing::warn!(
                            task.id = original.task,
                            "{error:#}; the mesh is kept as {}",
                            file.display()
                        );
                    }
                }
            },
        }
    }
}

/// The time until the next mesh is due. `None` if no mesh waits.
pub(super) fn next_due_in(outbox: &Outbox) -> Option<Duration> {
    outbox.waiting().iter().map(|original| upload_delay(outbox.age(original).unwrap_or_default())).min()
}

/// Returns whether the network has the mesh for good.
async fn step(app: &App, outbox: &Outbox, original: &Original) -> anyhow::Result<bool> {
    let task = original.task.parse().map_err(|_| anyhow!("{} is not a task ID", original.task))?;
    match app.next_for_source_mesh(task, &original.ticket).await? {
        Next::Done => return Ok(true),
        Next::Upload { .. } => {}
        Next::Wait | _ => return Ok(false),
    }
    let glb = Bytes::from(outbox.read(original)?);
    let starts = (0..glb.len()).step_by(CHUNK_BYTES);
    let chunks =
        starts.map(|start| Ok::<_, Infallible>(glb.slice(start..glb.len().min(start + CHUNK_BYTES))));
    app.receive_source_mesh(task, &original.ticket, stream::iter(chunks), |_| Some(())).await?;
    // This call requests the check of the mesh.
    Ok(matches!(app.next_for_source_mesh(task, &original.ticket).await?, Next::Done))
}
