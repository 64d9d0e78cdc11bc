//! Fetches what a miner has made, in the form in which it is saved.

use std::path::Path;
use std::time::Duration;

use anyhow::Context as _;
use sn17_program::terminal::printable;
use sn17_splat::Export;
use sn17_wire::v1::{Original, RefusedResult, TaskReply, TaskResult};
use tokio::time::Instant;

use crate::api::Api;
use crate::export::{Fallback, MeshFile};
use crate::mesh::{Files, MeshArgs};
use crate::saved::Saved;
use crate::warnings::lacks_source_mesh;

/// How long a generator's own mesh is waited for without `--wait`. Its check may stand behind a long scoring queue, but a miner
/// that has gone never sends it.
pub(crate) const ORIGINAL_WITHIN: Duration = Duration::from_secs(30 * 60);
/// The pause between looks at a generator's own mesh.
const LOOK_EVERY: Duration = Duration::from_secs(2);
/// The pause between the lines that say that it is still waited for.
const SAY_EVERY: Duration = Duration::from_secs(300);

/// What a client has of a result's source mesh.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum SourceMesh {
    /// The generator has made splats, or only splats are wanted.
    None,
    Downloaded(Vec<u8>),
    /// The message of the warning about the mesh that is rebuilt instead.
    Missing(String),
}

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

    /// Whether the format needs a source mesh that is announced, but not ready.
    pub(crate) fn awaits_source_mesh(self, hotkey: &str) -> bool {
        self.format.is_mesh() && original_of(self.task, hotkey).is_some_and(|original| !original.ready)
    }

    /// The task once a result's source mesh is ready or refused, if the format needs that mesh. Fails if the mesh is later than `limit`.
    pub(crate) async fn task_with_source_mesh(
        self,
        hotkey: &str,
        limit: Duration,
    ) -> anyhow::Result<TaskReply> {
        if !self.awaits_source_mesh(hotkey) {
            return Ok(self.task.clone());
        }
        let ready = Self { original_within: Some(limit), ..self }.ready_original(hotkey);
        anyhow::ensure!(tokio::time::timeout(limit, ready).await.is_ok(), "its file has not arrived");
        self.api.task_now(&self.task.id).await
    }

    async fn object(self, hotkey: &str, spz: &str, path: Option<&Path>) -> anyhow::Result<Files> {
        let source = if self.format.is_mesh() && original_of(self.task, hotkey).is_some() {
            match self.original(hotkey).await {
                Ok(glb) => SourceMesh::Downloaded(glb),
                Err(error) => SourceMesh::Missing(format!(
                    "rebuilding a mesh from the splats: {}",
                    printable(&error.to_string())
                )),
            }
        } else {
            SourceMesh::not_downloaded(self.task, hotkey)
        };
        let mut files = export(self.api, self.format, Object { hotkey, spz, source }, path).await?;
        files.note = files.is_source.then(|| "this is the generator's source mesh, unchanged".to_owned());
        Ok(files)
    }

    /// A generator's own mesh, which its miner sends after the task may have ended.
    async fn original(self, hotkey: &str) -> anyhow::Result<Vec<u8>> {
        let late = || {
            let flag = if self.task.originals.contains_key(hotkey) { "" } else { " --refused" };
            format!(
                "the source mesh has not arrived; to download it later, run `sn17 make --task {}{flag}` with the \
                 same output options",
                self.task.id
            )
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
            let original = original.context("the source mesh was rejected, or never arrived")?;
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
            return format!("still waiting for the source mesh after {} minutes", waited.as_secs() / 60);
        }
        let minutes = self.original_within.map(|limit| limit.as_secs().div_ceil(60));
        let limit = minutes.map(|minutes| format!(", {minutes} min at most")).unwrap_or_default();
        format!(
            "waiting for the source mesh{limit}: the miner must upload it, and the network checks it after \
             scoring the queued results; to save the splats now, run `sn17 make --task {}`",
            self.task.id
        )
    }
}

/// The refused result with the highest score.
pub(crate) fn best_refused(task: &TaskReply) -> Option<&RefusedResult> {
    let score = |refused: &RefusedResult| refused.score.unwrap_or(-1.0);
    task.refused.iter().max_by(|a, b| score(a).total_cmp(&score(b)))
}

impl SourceMesh {
    /// For a result whose source mesh is not ready, or is not wanted.
    pub(crate) fn not_downloaded(task: &TaskReply, hotkey: &str) -> Self {
        let reason = match original_of(task, hotkey) {
            Some(_) => "the source mesh had not arrived; delete the file and download it again later",
            None if lacks_source_mesh(task, hotkey) => "the network does not have the source mesh",
            None => return Self::None,
        };
        Self::Missing(format!("the saved mesh is rebuilt from splats because {reason}"))
    }
}

/// One miner's result.
pub(crate) struct Object<'a> {
    pub(crate) hotkey: &'a str,
    /// The path of its splats on the network.
    pub(crate) spz: &'a str,
    pub(crate) source: SourceMesh,
}

/// The files to save under `path`. The splats are downloaded only if they are needed.
pub(crate) async fn export(
    api: &Api,
    format: Saved,
    Object { hotkey, spz, source }: Object<'_>,
    path: Option<&Path>,
) -> anyhow::Result<Files> {
    let mesh = match format {
        Saved::Mesh(format, shape) => MeshFile { format, shape, path },
        Saved::Splats(format, shape) => {
            let main = convert_splats(api.file(spz).await?, format, shape)?;
            return Ok(Files { main, ..Files::default() });
        }
    };
    let exported = match source {
        SourceMesh::None => return rebuild(api, mesh, spz, None).await,
        SourceMesh::Downloaded(glb) => mesh.export_source(glb)?,
        SourceMesh::Missing(message) => Err(Fallback::NoSource(message)),
    };
    let mut files = match exported {
        Ok(files) => files,
        Err(fallback) => {
            rebuild(api, mesh, spz, Some(&fallback)).await.map_err(|error| fallback.explain(error))?
        }
    };
    for warning in &mut files.warnings {
        warning.hotkey = Some(hotkey.to_owned());
    }
    Ok(files)
}

fn convert_splats(file: Vec<u8>, format: Export, shape: MeshArgs) -> anyhow::Result<Vec<u8>> {
    let limits = sn17_import::own_limits();
    if shape == MeshArgs::default() {
        return Ok(format.convert(file, &limits)?);
    }
    let mut splats = sn17_splat::decode(&file, &limits)?;
    sn17_export::place_splats(&mut splats, shape.options())?;
    Ok(format.encode(&splats)?)
}

async fn rebuild(
    api: &Api,
    mesh: MeshFile<'_>,
    spz: &str,
    fallback: Option<&Fallback>,
) -> anyhow::Result<Files> {
    let splats = sn17_splat::decode(&api.file(spz).await?, &sn17_import::own_limits())?;
    mesh.rebuild(splats, fallback)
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
    use sn17_splat::procedural::{Quality, object};
    use sn17_test_support::mock_server::{Mock, answer};

    use super::*;
    use crate::examples::{task, tetrahedron, with_source_mesh};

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
            "GET /original.glb?link=1" => answer(200, "", b"glTF"),
            "GET /splat.spz?link=1" => answer(200, "", b"no splats"),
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
        assert!(
            withdrawn.starts_with("rebuilding a mesh from the splats") && withdrawn.contains("was rejected")
        );
        let late = mesh(original(false), Some(Duration::ZERO)).await.unwrap_err();
        assert!(late.contains("has not arrived") && late.contains(" --refused`"), "{late}");
    }

    #[test]
    fn a_source_mesh_is_missing_only_if_the_generator_has_made_one() {
        let refused =
            json!({ "warnings": [{ "code": "source_mesh_missing", "message": "", "hotkey": "5F" }] });
        for (fields, reason) in [(with_source_mesh(false), "had not arrived"), (refused, "does not have")] {
            let task = task(fields);
            let source = SourceMesh::not_downloaded(&task, "5F");
            assert!(
                matches!(&source, SourceMesh::Missing(message) if message.contains(reason)),
                "{source:?}"
            );
            assert_eq!(SourceMesh::not_downloaded(&task, "5G"), SourceMesh::None);
        }
    }

    #[test]
    fn scaled_splats_stand_on_their_base_and_ignore_invisible_strays() {
        let mut ball = object("a red ball", Quality::Intact, 1);
        (ball.positions[0], ball.opacities[0]) = ([0.0, 9.0, 0.0], -9.0);
        let ply = Export::Ply.encode(&ball).unwrap();
        let shape = MeshArgs { height: Some(90.0), ..MeshArgs::default() };
        let scaled = convert_splats(ply, Export::Ply, shape).unwrap();
        let scaled = sn17_splat::decode(&scaled, &sn17_import::own_limits()).unwrap();
        let levels = |splats: &sn17_splat::Splats| {
            let levels = splats.positions[1..].iter().map(|position| position[1]);
            (levels.clone().fold(f32::MAX, f32::min), levels.fold(f32::MIN, f32::max))
        };
        let ((bottom, top), (old_bottom, old_top)) = (levels(&scaled), levels(&ball));
        assert!(bottom.abs() < 1e-5 && (top - 0.09).abs() < 1e-5, "{bottom} to {top}");
        let growth = (scaled.scales[1][0] - ball.scales[1][0]).exp();
        assert!((growth * (old_top - old_bottom) - 0.09).abs() < 1e-4, "{growth}");
    }

    async fn exported(glb: &[u8], format: MeshFormat) -> Files {
        let ball = object("a red ball", Quality::Intact, 1);
        let spz = sn17_import::encode_for_network(&ball).unwrap();
        let server = Mock::start(move |_| answer(200, "", &spz)).await;
        let api = Api::new(&server.url(), "key", &Trust::default()).unwrap();
        let object = Object { hotkey: "5F", spz: "/splat.spz", source: SourceMesh::Downloaded(glb.to_vec()) };
        let shape = MeshArgs { triangles: (format == MeshFormat::Stl).then_some(200), ..MeshArgs::default() };
        export(&api, Saved::Mesh(format, shape), object, None).await.unwrap()
    }

    #[tokio::test]
    async fn a_closed_source_mesh_is_exported_without_a_warning() {
        let stl = exported(&tetrahedron(), MeshFormat::Stl).await;
        assert_eq!((stl.triangles, stl.warnings), (4, Vec::new()));
    }

    #[test]
    fn a_height_for_a_flat_source_mesh_is_an_error_and_no_rebuild() {
        let rug =
            sn17_import::source_glb(b"v 0 0 0\nv 1 0 0\nv 0 0 1\nf 1 2 3\n", None, None.into()).unwrap();
        let shape = MeshArgs { height: Some(10.0), ..MeshArgs::default() };
        let error = MeshFile { format: MeshFormat::Glb, shape, path: None }.export_source(rug).unwrap_err();
        assert!(error.to_string().contains("set its size instead"));
    }

    #[tokio::test]
    async fn a_source_mesh_that_cannot_be_exported_is_saved_or_rebuilt_with_a_warning() {
        let glb = exported(b"glTF", MeshFormat::Glb).await;
        assert_eq!((&glb.main[..], glb.warnings[0].code.as_str()), (&b"glTF"[..], "export_failed"));
        let stl = exported(b"glTF", MeshFormat::Stl).await;
        let warning = stl.warnings.last().unwrap();
        assert!(stl.triangles > 100 && warning.message.contains("cannot be exported: "), "{warning:?}");
        assert_eq!((warning.code.as_str(), warning.hotkey.as_deref()), ("mesh_rebuilt", Some("5F")));
    }
}
