//! Reads a task's warnings. Warnings are stored in the task's metadata, so they move and are deleted with the task.

use sn17_core::state::Task;
use sn17_core::{TaskId, ss58};
use sn17_teams::decisions::warnings::{self, TaskWarning};
use sn17_teams::model::generator_errors::GeneratorErrors;
use sn17_teams::model::keys;
use sn17_teams::model::task::complete_results;
use sn17_teams::model::task::metadata::TaskMetadata;
use sn17_wire::v1::Warning;

use crate::App;
use crate::files::source_meshes::offers_and_gaps;
use crate::library::metadata::metadata_of;
use crate::ports::PortResult;

/// The warnings of a task whose metadata is loaded. Warnings may quote generators, so only the task's team may see them.
pub(crate) async fn warnings_of(
    app: &App,
    id: TaskId,
    task: &Task,
    metadata: &TaskMetadata,
) -> PortResult<Vec<Warning>> {
    let errors: Option<GeneratorErrors> = if warnings::needs_generator_errors(task, metadata) {
        app.record(&keys::generator_errors(id).id).await?
    } else {
        None
    };
    let all = warnings::of_task(task, metadata, &errors.unwrap_or_default(), app.now(), &app.policy);
    Ok(all.into_iter().map(to_wire).collect())
}

/// Like [`warnings_of`], but also reads the metadata and the state of the source meshes.
pub(crate) async fn load_warnings(app: &App, id: TaskId, task: &Task) -> PortResult<Vec<Warning>> {
    if !app.takes_labels(task) {
        return Ok(Vec::new());
    }
    let mut metadata = metadata_of(app, id, task).await?;
    offers_and_gaps(app, id, task, &mut metadata).await?;
    let mut task = task.clone();
    complete_results(&mut task, &metadata);
    warnings_of(app, id, &task, &metadata).await
}

fn to_wire(TaskWarning { code, message, hotkey }: TaskWarning) -> Warning {
    let mut warning = Warning::new(&code, message);
    warning.hotkey = hotkey.as_ref().map(ss58::encode);
    warning
}
