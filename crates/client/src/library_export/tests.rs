use std::collections::BTreeMap;
use std::fs;
use std::sync::{Arc, Mutex};

use serde_json::{Value, json};
use sn17_program::trust::Trust;
use sn17_test_support::mock_server::{Asked, Mock, answer};
use tempfile::TempDir;

use super::folder::ExportFolder;
use super::{ExportArgs, export};
use crate::api::Api;
use crate::examples::{task, with_source_mesh};

const PNG: &[u8] = b"\x89PNG\r\n\x1a\n";

/// A network without batches, which lists all its tasks for every search.
#[derive(Default)]
struct Library {
    tasks: Vec<Value>,
    /// The status for each path that fails.
    failures: BTreeMap<&'static str, u16>,
}

impl Library {
    fn respond(&self, request: &Asked) -> Vec<u8> {
        let path = request.line.trim_start_matches("GET ").split('?').next().unwrap();
        if let Some(status) = self.failures.get(path) {
            let problem =
                json!({ "type": "/problems/not-found", "title": "", "status": status, "detail": "gone" });
            return answer(*status, "", problem.to_string().as_bytes());
        }
        let body = match path {
            "/v1/usage" => {
                json!({ "key": { "owner": "ann", "prefix": "" }, "limits": [], "webhook_secret": "" })
            }
            "/v1/tasks" => json!({ "tasks": self.tasks }),
            "/original.glb" => return answer(200, "", b"glTF"),
            "/splat.spz" => return answer(200, "", b"splat"),
            _ if path.starts_with("/v1/") => {
                self.tasks.iter().find(|task| path.ends_with(task["id"].as_str().unwrap())).unwrap().clone()
            }
            _ => return answer(200, "", PNG),
        };
        answer(200, "", body.to_string().as_bytes())
    }
}

/// A task with one result of the generator `studio`.
fn succeeded(number: u8, fields: Value) -> Value {
    let mut task = json!(task(with_source_mesh(true)));
    task["id"] = format!("0197c0de-5000-70af-9ce6-0302e76e41{number:02}").into();
    let Value::Object(fields) = fields else { panic!("the fields are an object") };
    task.as_object_mut().unwrap().extend(fields);
    task
}

struct Setup {
    library: Arc<Mutex<Library>>,
    server: Mock,
    folder: TempDir,
}

impl Setup {
    async fn new(tasks: Vec<Value>) -> Self {
        let library = Arc::new(Mutex::new(Library { tasks, ..Library::default() }));
        let served = Arc::clone(&library);
        let server = Mock::start(move |request| served.lock().unwrap().respond(request)).await;
        Self { library, server, folder: tempfile::tempdir().unwrap() }
    }

    async fn export(&self, everything: bool) -> Result<(), String> {
        let api = Api::new(&self.server.url(), "key", &Trust::default()).unwrap();
        let args =
            ExportArgs { folder: self.folder.path().to_owned(), rejected: everything, trash: everything };
        export(&api, &args, |_| Ok(())).await.map_err(|error| format!("{error:#}"))
    }

    /// The files that were requested since the last call.
    fn downloads(&self) -> Vec<String> {
        let paths =
            self.server.asked().into_iter().map(|request| request.line.split('?').next().unwrap().to_owned());
        paths.filter(|path| !path.contains("/v1/")).collect()
    }

    fn read(&self, path: &str) -> String {
        String::from_utf8_lossy(&fs::read(self.folder.path().join(path)).unwrap()).into_owned()
    }

    fn write(&self, path: &str, content: &str) {
        let path = self.folder.path().join(path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, content).unwrap();
    }

    fn manifest(&self) -> Value {
        serde_json::from_str(&self.read("manifest.json")).unwrap()
    }
}

#[tokio::test]
async fn every_file_gets_a_safe_name_and_an_entry_in_the_manifest() {
    let rejected = json!({ "hotkey": "5G", "reason": "too low", "synthetic": false, "file": "/splat.spz" });
    let vote = json!({ "by": "bo", "mine": false, "verdict": "prefer", "hotkey": "5F", "blind": true, "at": "", "unseen": [] });
    let fields = json!({
        "name": "../SM_Oar", "image": "/image", "views": { "front": "/front", "left": "/left" }, "tags": ["=1+1"],
        "seeds": { "5F": 7 }, "asked_by": "ann", "cost": { "calls": 2, "usd": 0.5 }, "choices": [vote], "refused": [rejected],
    });
    let same_name = json!({ "name": "sm_oar", "generated_images": { "5F": "/generated" } });
    let setup = Setup::new(vec![succeeded(2, same_name), succeeded(1, fields)]).await;
    setup.export(false).await.unwrap();

    let manifest = setup.manifest();
    let [first, second] = [0, 1].map(|index| &manifest["tasks"][index]);
    assert_eq!((&manifest["complete"], &first["requester"]), (&json!(true), &json!("ann")));
    assert_eq!(first["images"]["left"], "objects/SM_Oar/SM_Oar.left.input.png");
    assert_eq!(setup.read(first["results"][0]["source_mesh"].as_str().unwrap()), "glTF");
    assert_eq!(
        (&first["results"][1]["rejected"], &first["results"][1]["splat"]),
        (&json!("too low"), &Value::Null)
    );
    assert_eq!(second["results"][0]["generated_image"], "objects/sm_oar-2/sm_oar.studio.generated.png");
    let csv = setup.read("manifest.csv");
    assert!(
        csv.contains("\"'=1+1\"") && csv.contains("\"bo: prefer studio\"") && csv.contains(",7,"),
        "{csv}"
    );
    assert_eq!((csv.lines().count(), csv.matches(",2,0.5,").count()), (4, 1));

    setup.downloads();
    setup.export(true).await.unwrap();
    assert_eq!(setup.downloads(), ["GET /splat.spz"]);
    setup.export(false).await.unwrap();
    assert_eq!(setup.manifest()["tasks"][0]["results"][1]["splat"], "objects/SM_Oar/SM_Oar.5G.rejected.spz");
}

#[tokio::test]
async fn a_missing_file_fails_the_export_and_only_that_file_is_retried() {
    let setup = Setup::new(vec![succeeded(1, json!({ "prompt": "An oar" }))]).await;
    setup.library.lock().unwrap().failures.extend([("/original.glb", 404)]);
    assert!(setup.export(false).await.unwrap_err().starts_with("1 file could not be downloaded"));
    let manifest = setup.manifest();
    assert_eq!(manifest["tasks"][0]["missing"], json!(["cannot download the source mesh (studio): gone"]));
    assert_eq!(manifest["complete"], false);

    setup.library.lock().unwrap().failures.clear();
    setup.downloads();
    setup.export(false).await.unwrap();
    assert_eq!(setup.downloads(), ["GET /original.glb"]);
    assert_eq!(setup.read("objects/an-oar/an-oar.studio.glb"), "glTF");
}

#[tokio::test]
async fn a_source_mesh_that_has_not_arrived_is_missing() {
    let setup = Setup::new(vec![succeeded(1, with_source_mesh(false))]).await;
    assert!(setup.export(false).await.unwrap_err().starts_with("1 file could not be downloaded"));
}

#[tokio::test]
async fn a_stopped_export_resumes_and_keeps_the_users_files() {
    let setup = Setup::new(vec![succeeded(1, json!({ "name": "Oar" }))]).await;
    setup.write("objects/Oar/notes.txt", "mine");
    setup.write("manifest.csv", "mine");
    setup.library.lock().unwrap().failures.extend([("/splat.spz", 401)]);
    assert!(setup.export(false).await.unwrap_err().starts_with("the export has stopped"));
    assert_eq!(setup.manifest()["complete"], false);

    let journal = setup.read(".sn17-export/journal");
    setup.write(".sn17-export/journal", &format!("{journal}\n{{\"path\":{{\"key"));
    let edited = ["objects/Oar-2/Oar.studio.glb", "objects/Oar-2/Oar.studio.spz"];
    for path in edited {
        setup.write(path, "mine");
    }
    setup.library.lock().unwrap().failures.clear();
    setup.export(false).await.unwrap();
    assert_eq!([edited[0], edited[1], "manifest.csv"].map(|path| setup.read(path)), ["mine"; 3]);
    assert_eq!(setup.manifest()["tasks"][0]["results"][0]["splat"], "objects/Oar-2/Oar.studio-2.spz");
    assert!(setup.read("manifest-2.csv").contains("Oar.studio-2.spz"));
}

#[tokio::test]
async fn a_deleted_task_stays_in_the_manifest() {
    let setup = Setup::new(vec![succeeded(1, json!({ "prompt": "an oar" }))]).await;
    setup.export(false).await.unwrap();
    setup.library.lock().unwrap().tasks.clear();
    setup.export(false).await.unwrap();
    let task = &setup.manifest()["tasks"][0];
    assert_eq!((&task["prompt"], &task["from_earlier_export"]), (&json!("an oar"), &json!(true)));
}

#[test]
fn a_folder_is_locked_and_its_writes_stay_inside() {
    let [root, outside] = [(); 2].map(|()| tempfile::tempdir().unwrap());
    fs::create_dir(root.path().join(".sn17-export")).unwrap();
    fs::write(root.path().join(".sn17-export/journal"), r#"{"path":{"key":"task","path":"../x"}}"#).unwrap();
    let mut folder = ExportFolder::open(root.path()).unwrap();
    assert!(
        format!("{:#}", ExportFolder::open(root.path()).unwrap_err()).contains("another export is running")
    );
    assert_eq!(folder.subfolder("task", "objects/x").unwrap(), "objects/x");
    std::os::unix::fs::symlink(outside.path(), root.path().join("objects")).unwrap();
    assert!(folder.save("file", "objects/x/x", "glb", b"glTF").is_err());
    assert_eq!(outside.path().read_dir().unwrap().count(), 0);
}

#[test]
fn a_file_that_was_written_just_before_a_kill_is_not_duplicated() {
    let root = tempfile::tempdir().unwrap();
    fs::write(root.path().join("x.glb"), "glTF").unwrap();
    assert_eq!(ExportFolder::open(root.path()).unwrap().save("file", "x", "glb", b"glTF").unwrap(), "x.glb");
}
