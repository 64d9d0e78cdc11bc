//! Fetches what a miner has made, in the form in which it is saved.

use std::path::Path;
use std::time::Duration;

use anyhow::Context as _;
use sn17_program::terminal::printable;
use sn17_wire::v1::{Original, RefusedResult, TaskReply, TaskResult, Warning};
use tokio::time::Instant;

use crate::api::Api;
use crate::mesh::Files;
use crate::saved::Saved;
use crate::warnings::{MESH_REBUILT, lacks_source_mesh};

/// How long a generator's own mesh is waited for without `--wait`. Its check may stand behind a long scoring queue, but a miner
/// that has gone never sends it.
pub(crate) const ORIGINAL_WITHIN: Duration = Duration::from_secs(30 * 60);
/// The pause between looks at a generator's own mesh.
const LOOK_EVERY: Duration = Duration::from_secs(2);
/// The pause between the lines that say that it is still waited for.
const SAY_EVERY: Duration = Duration::from_secs(300);

/// How a task's objects are fetched.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Download<'a> {
    pub(crate) api: &'a Api,
    pub(crate) task: &'a TaskReply,
    pub(crate) format: Saved,
    /// How long a generator's own mesh is waited for; none for as long as the network expects it.
    pub(crate) original_within: Option<Duration>,
}

impl Download<'_> {
    /// A result as it is saved under `path`.
    pub(crate) async fn result(self, result: &TaskResult, path: Option<&Path>) -> anyhow::Result<Files> {
        let splats = result.splats.as_ref().context("the task has not ended yet")?;
        self.object(&result.hotkey, &splats.spz, path).await
    }

    pub(crate) async fn refused(self, refused: &RefusedResult, path: Option<&Path>) -> anyhow::Result<Files> {
        self.object(&refused.hotkey, &refused.file, path).await
    }

    async fn object(self, hotkey: &str, spz: &str, path: Option<&Path>) -> anyhow::Result<Files> {
        let wants_original = self.format.prefers_original() && original_of(self.task, hotkey).is_some();
        if !wants_original {
            let mut files = self.converted(spz, path).await?;
            files.warnings.extend(rebuild_warning(self.task, hotkey, self.format));
            return Ok(files);
        }
        let missing = match self.original(hotkey).await {
            Ok(main) => {
                let note = "this is the generator's own mesh; choose triangles or a size for a closed one";
                return Ok(Files { main, note: Some(note.to_owned()), ..Files::default() });
            }
            Err(error) => format!("making a mesh of the splats: {}", printable(&error.to_string())),
        };
        let mut files = self.converted(spz, path).await.with_context(|| missing.clone())?;
        files.warnings.push(mesh_rebuilt(hotkey, missing));
        Ok(files)
    }

    /// Splats are converted here: the download is smaller, and every version of the network has it.
    async fn converted(self, spz: &str, path: Option<&Path>) -> anyhow::Result<Files> {
        self.format.encode(self.api.file(spz).await?, path)
    }

    /// A generator's own mesh, which its miner sends after the task may have ended.
    async fn original(self, hotkey: &str) -> anyhow::Result<Vec<u8>> {
        let late = || {
            let again = format!("`sn17 make --task {} --mesh` asks again", self.task.id);
            let is_refused = !self.task.originals.contains_key(hotkey);
            let flag = if is_refused { ", with --refused" } else { "" };
            format!("the generator's own mesh has not arrived; {again}{flag}")
        };
        let ready = self.ready_original(hotkey);
        let original = match self.original_within {
            Some(limit) => tokio::time::timeout(limit, ready).await.ok().with_context(late)?,
            None => ready.await,
        };
        self.api.file(&original?.glb).await
    }

    async fn ready_original(self, hotkey: &str) -> anyhow::Result<Original> {
        let begun = Instant::now();
        let mut next_line = Duration::ZERO;
        let mut task = self.task.clone();
        loop {
            let original = original_of(&task, hotkey);
            let original = original.context("the generator's own mesh was refused, or has never come")?;
            if original.ready {
                return Ok(original.clone());
            }
            if begun.elapsed() >= next_line {
                eprintln!("{}", self.waiting_line(next_line));
                next_line += SAY_EVERY;
            }
            tokio::time::sleep(LOOK_EVERY).await;
            task = self.api.task_despite_outage(&task.id, None, || ()).await?;
        }
    }

    fn waiting_line(self, waited: Duration) -> String {
        if !waited.is_zero() {
            return format!(
                "still waiting for the generator's own mesh after {} minutes",
                waited.as_secs() / 60
            );
        }
        let minutes = self.original_within.map(|limit| limit.as_secs().div_ceil(60));
        let limit = minutes.map(|minutes| format!(", {minutes} min at most")).unwrap_or_default();
        format!(
            "waiting for the generator's own mesh{limit}: its miner must send it, and the network checks it after the \
             objects that wait for a score; --triangles makes a mesh of the splats at once"
        )
    }
}

/// The refused result with the highest score.
pub(crate) fn best_refused(task: &TaskReply) -> Option<&RefusedResult> {
    let score = |refused: &RefusedResult| refused.score.unwrap_or(-1.0);
    task.refused.iter().max_by(|a, b| score(a).total_cmp(&score(b)))
}

/// The warning for a mesh that is rebuilt from splats. None if the generator made no source mesh, or if splats are saved.
pub(crate) fn rebuild_warning(task: &TaskReply, hotkey: &str, format: Saved) -> Option<Warning> {
    let reason = match original_of(task, hotkey) {
        _ if matches!(format, Saved::Splats(_)) => return None,
        None if lacks_source_mesh(task, hotkey) => "the network does not have the source mesh",
        None => return None,
        Some(_) if format.prefers_original() => {
            "the source mesh had not arrived; delete the file and fetch it again later"
        }
        Some(_) => "the source mesh is available only as GLB, without the options triangles, size and origin",
    };
    Some(mesh_rebuilt(hotkey, format!("the saved mesh is rebuilt from splats because {reason}")))
}

fn mesh_rebuilt(hotkey: &str, message: String) -> Warning {
    let mut warning = Warning::new(MESH_REBUILT, message);
    warning.hotkey = Some(hotkey.to_owned());
    warning
}

fn original_of<'a>(task: &'a TaskReply, hotkey: &str) -> Option<&'a Original> {
    let refused = task.refused.iter().find(|refused| refused.hotkey == hotkey);
    task.originals.get(hotkey).or_else(|| refused?.original.as_ref())
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};
    use sn17_program::trust::Trust;
    use sn17_splat::MeshFormat;
    use sn17_test_support::mock_server::{Mock, answer};

    use super::*;
    use crate::examples::{task, with_source_mesh};
    use crate::mesh::MeshArgs;

    fn with_refused(original: Value) -> TaskReply {
        let refused = json!({
            "hotkey": "5F", "reason": "too low", "synthetic": false, "file": "/splat.spz", "original": original,
        });
        task(json!({ "status": "failed", "refused": [refused] }))
    }

    fn original(ready: bool) -> Value {
        json!({ "glb": "/original.glb", "bytes": 4, "ready": ready })
    }

    /// Fetches the mesh of a refused result whose original is announced, and then becomes `later`.
    async fn mesh(later: Value, original_within: Option<Duration>) -> Result<Vec<u8>, String> {
        let later = serde_json::to_vec(&with_refused(later)).unwrap();
        let server = Mock::start(move |asked| match asked.line.as_str() {
            "GET /original.glb?direct=1" => answer(200, "", b"glTF"),
            "GET /splat.spz?direct=1" => answer(200, "", b"no splats"),
            _ => answer(200, "", &later),
        })
        .await;
        let api = &Api::new(&server.url(), "key", &Trust::default()).unwrap();
        let task = &with_refused(original(false));
        let format = Saved::Mesh(MeshFormat::Glb, MeshArgs::default());
        let files = Download { api, task, format, original_within }.refused(&task.refused[0], None).await;
        files.map(|files| files.main).map_err(|error| error.to_string())
    }

    #[tokio::test]
    async fn an_announced_original_is_waited_for_also_of_a_refused_result() {
        assert_eq!(mesh(original(true), None).await.unwrap(), b"glTF");
    }

    #[tokio::test]
    async fn without_the_announced_original_the_splats_are_tried_and_the_user_is_told() {
        let withdrawn = mesh(Value::Null, None).await.unwrap_err();
        assert!(withdrawn.starts_with("making a mesh of the splats") && withdrawn.contains("was refused"));
        let late = mesh(original(false), Some(Duration::ZERO)).await.unwrap_err();
        assert!(late.ends_with("--mesh` asks again, with --refused"), "{late}");
    }

    #[test]
    fn a_rebuilt_mesh_has_a_warning_only_if_it_replaces_a_source_mesh() {
        let [glb, stl] =
            [MeshFormat::Glb, MeshFormat::Stl].map(|format| Saved::Mesh(format, MeshArgs::default()));
        let missing =
            json!({ "warnings": [{ "code": "source_mesh_missing", "message": "", "hotkey": "5F" }] });
        for (fields, format, reason) in [
            (with_source_mesh(true), stl, "only as GLB"),
            (with_source_mesh(false), glb, "had not arrived"),
            (missing, glb, "does not have"),
        ] {
            let task = task(fields);
            assert!(rebuild_warning(&task, "5F", format).unwrap().message.contains(reason));
            assert_eq!(rebuild_warning(&task, "5G", format), None);
            assert_eq!(rebuild_warning(&task, "5F", Saved::Splats(sn17_splat::Export::Ply)), None);
        }
    }
}
