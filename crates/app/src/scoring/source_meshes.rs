//! Checks that an uploaded source mesh matches its splat.

use bytes::Bytes;
use sn17_core::ledger::LoadSpec;
use sn17_core::state::Key;
use sn17_core::{Hotkey, TaskId};
use sn17_teams::decisions::source_meshes;
use sn17_teams::model::task::source_mesh::MeshStage;
use sn17_wire::originals::BYTES_MAX;

use crate::App;
use crate::files::blobs::{fetch, put};
use crate::files::source_meshes::{checked_key, stored_source_meshes, upload_key};
use crate::ports::{BlobKey, Disposition, PortErrorKind, PortResult};
use crate::scoring::scorer::Scorer;
use crate::transaction::transact;

/// Handles a scoring message for a settled submission. The check has no message type of its own.
pub(crate) async fn check_source_mesh(
    app: &App,
    task: TaskId,
    hotkey: Hotkey,
    scorer: &dyn Scorer,
) -> PortResult<Disposition> {
    let blobs = &*app.ports.blobs;
    let all = stored_source_meshes(app, task).await?;
    let Some(source_mesh) = all.iter().find(|one| one.hotkey == hotkey && one.is_unchecked()) else {
        return Ok(Disposition::Done);
    };
    // A submission that expired during a long outage is still stored.
    let as_of = source_mesh.announced.unwrap_or_default();
    let view = app.ports.ledger.read(as_of, LoadSpec::keys([Key::Submission(task, hotkey)])).await?;
    let splat = view.submission(task, &hotkey).and_then(|(_, submission)| submission.blob.clone());
    if let Err(secs) = scorer.get_ready().await {
        return Ok(Disposition::PutOff(secs));
    }
    let checked = async {
        let glb = fetch(blobs, &upload_key(task, hotkey), BYTES_MAX).await?;
        let Some(splat) = splat_if_any(app, splat).await? else {
            return Ok(MeshStage::Refused(
                "it cannot be checked, because its splat is not stored".to_owned(),
            ));
        };
        match scorer.check_source_mesh(&glb, &splat).await {
            Ok(()) => put(blobs, &checked_key(task, hotkey), glb).await.map(|()| MeshStage::Checked),
            Err(reason) => Ok(MeshStage::Refused(reason)),
        }
    };
    let stage = match checked.await {
        // The splat's scoring message was redelivered before the mesh was uploaded.
        Err(error) if error.kind == PortErrorKind::NotFound => return Ok(Disposition::Done),
        Err(error) if error.kind == PortErrorKind::Corrupt => {
            MeshStage::Refused("it is too large or damaged".to_owned())
        }
        stage => stage?,
    };
    if let (MeshStage::Refused(_), Some(secs)) = (&stage, scorer.outage_secs()) {
        return Ok(Disposition::PutOff(secs));
    }
    transact(app, move |tx| source_meshes::advance(tx, task, hotkey, &stage)).await?;
    Ok(Disposition::Done)
}

async fn splat_if_any(app: &App, blob: Option<String>) -> PortResult<Option<Bytes>> {
    let Some(blob) = blob else { return Ok(None) };
    match fetch(&*app.ports.blobs, &BlobKey(blob), app.policy.submissions.splat_bytes_max).await {
        Err(error) if error.kind == PortErrorKind::NotFound => Ok(None),
        splat => splat.map(Some),
    }
}
