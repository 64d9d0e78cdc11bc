//! Rounds of a list against a mock network without batches, whose tasks the test changes.

use std::ops::Range;
use std::path::Path;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};

use serde_json::{Value, json};
use sn17_program::trust::Trust;
use sn17_splat::MeshFormat;
use sn17_teams::model::batch::api::ListRow;
use sn17_test_support::mock_server::{Mock, answer};

use super::*;
use crate::api::Api;
use crate::examples::{paused, task, tetrahedron, with_source_mesh};
use crate::list::rounds::SOURCE_MESH_GRACE;
use crate::list::run::Settings;
use crate::list::source::List;
use crate::mesh::MeshArgs;
use crate::saved::Saved;

const ID_PREFIX: &str = "0197c0de-5000-70af-9ce6-";

struct Network {
    /// The fields of each row's task.
    tasks: Arc<Mutex<Vec<Value>>>,
    server: Mock,
    api: Api,
    folder: tempfile::TempDir,
}

impl Network {
    /// All tasks are blocked at first.
    async fn start(rows: usize) -> Self {
        let tasks = Arc::new(Mutex::new(vec![paused("out of credit", "08:00:05"); rows]));
        let served = Arc::clone(&tasks);
        let created = AtomicUsize::new(0);
        let server = Mock::start(move |asked| {
            let row = match (asked.line.as_str(), asked.line.split_once(ID_PREFIX)) {
                (_, Some((_, row))) => row.parse().unwrap(),
                ("POST /v1/tasks", _) => created.fetch_add(1, Ordering::SeqCst),
                ("POST /v1/batches", _) => return answer(409, "", b""),
                ("GET /v1/generators", _) => {
                    return answer(200, "", br#"{"generators": [], "results_max": 4}"#);
                }
                ("GET /v1/usage", _) => return answer(200, "", usage().to_string().as_bytes()),
                ("GET /original.glb?link=1", _) => return answer(200, "", &tetrahedron()),
                (line, _) if line.starts_with("GET /v1/tasks?") => {
                    return answer(200, "", br#"{"tasks": []}"#);
                }
                _ => return answer(404, "", b""),
            };
            let mut reply = task(served.lock().unwrap()[row].clone());
            reply.id = format!("{ID_PREFIX}{row:012}");
            answer(200, "", &serde_json::to_vec(&reply).unwrap())
        })
        .await;
        let api = Api::new(&server.url(), "key", &Trust::default()).unwrap();
        Self { tasks, server, api, folder: tempfile::tempdir().unwrap() }
    }

    fn set(&self, rows: Range<usize>, fields: Value) {
        self.tasks.lock().unwrap()[rows].fill(fields);
    }

    async fn run(&self) -> ListRun<'_> {
        self.run_as(MeshFormat::Glb).await
    }

    async fn run_as(&self, format: MeshFormat) -> ListRun<'_> {
        let count = self.tasks.lock().unwrap().len();
        let rows =
            (1..=count).map(|line| ListRow { prompt: Some(format!("pot {line}")), ..ListRow::default() });
        let list = List::of_rows("props".to_owned(), rows.collect());
        let format = Saved::Mesh(format, MeshArgs::default());
        let settings = Settings { waits: true, ..Settings::default() };
        let anywhere = |file: &Path| anyhow::Ok(file.to_owned());
        let mut run =
            ListRun::plan(&self.api, list, &anywhere, self.folder.path(), format, settings).await.unwrap();
        run.begin().unwrap();
        run
    }
}

fn usage() -> Value {
    json!({ "key": { "owner": "ann", "prefix": "" }, "limits": [], "webhook_secret": "", "library": { "keeps": true, "used_bytes": 0, "room_bytes": 1 } })
}

#[tokio::test]
async fn rows_behind_stalled_rows_are_saved_in_the_first_round() {
    let network = Network::start(7).await;
    network.set(2..4, with_source_mesh(false));
    network.set(4..7, with_source_mesh(true));
    let mut run = network.run().await;
    run.round(false).await.unwrap();
    assert_eq!(run.places(&State::Saved), [4, 5, 6]);
}

#[tokio::test]
async fn a_blocked_list_costs_two_requests_a_round_and_notices_rows_that_resume() {
    let network = Network::start(12).await;
    let mut run = network.run().await;
    run.round(false).await.unwrap();
    network.server.asked();
    for _round in 0..5 {
        assert!(run.round(false).await.unwrap().unwrap().contains("out of credit"));
        assert!(network.server.asked().len() <= 2);
    }
    network.set(2..4, with_source_mesh(true));
    network.set(4..12, json!({}));
    assert_eq!(run.round(false).await.unwrap(), None);
    assert_eq!(run.places(&State::Saved), [2, 3]);
}

/// Each call of `make_objects` is a resumed run with few rounds.
#[tokio::test]
async fn a_resumed_run_saves_rows_behind_slow_rows_at_once() {
    let network = Network::start(6).await;
    network.set(0..6, json!({ "status": "running" }));
    network.run().await.round(false).await.unwrap();
    network.set(4..6, with_source_mesh(true));
    let mut run = network.run().await;
    run.round(false).await.unwrap();
    assert_eq!(run.places(&State::Saved), [4, 5]);
}

#[tokio::test]
async fn a_late_warning_reaches_the_reports_of_every_later_run() {
    let network = Network::start(2).await;
    let mut fields = with_source_mesh(true);
    network.set(0..2, fields.clone());
    network.run().await.work().await.unwrap();
    fields["warnings"] = json!([{ "code": "conversion", "message": "<b>;=1\u{1b}", "hotkey": "5F" }]);
    network.set(0..2, fields);
    for task_reads in [2, 0] {
        network.server.asked();
        let mut run = network.run().await;
        run.work().await.unwrap();
        assert_eq!(
            network.server.asked().iter().filter(|asked| asked.line.contains(ID_PREFIX)).count(),
            task_reads
        );
        assert_eq!(run.summary(), "2 rows, 2 saved; 2 rows with warnings");
        assert_eq!(run.warning_lines(), [r"warning: row 1 and 1 more: studio: <b>;=1\u{1b}"]);
        assert_eq!(run.to_json(None)["rows"][1]["warnings"][0]["code"], "conversion");
        let reports = run.write_reports().unwrap();
        let csv = std::fs::read_to_string(reports.table).unwrap();
        assert!(csv.contains("\"choice\",\"warnings\"\n"), "{csv}");
        assert!(csv.trim_end().ends_with(r#""conversion: studio: <b>;'=1\u{1b}""#), "{csv}");
        assert!(std::fs::read_to_string(reports.sheet).unwrap().contains("Warning: studio: &#60;b&#62;"));
    }
}

#[tokio::test]
async fn a_failed_row_is_not_ordered_again_while_its_paid_job_may_deliver() {
    let network = Network::start(2).await;
    network
        .set(0..1, json!({ "status": "failed", "warnings": [{ "code": "result_pending", "message": "" }] }));
    network.set(1..2, json!({ "status": "failed" }));
    network.run().await.round(false).await.unwrap();
    assert_eq!(network.run().await.places(&State::ToMake), [1]);
}

#[tokio::test]
async fn every_mesh_format_waits_for_the_source_mesh() {
    let network = Network::start(1).await;
    network.set(0..1, with_source_mesh(false));
    let mut run = network.run_as(MeshFormat::Stl).await;
    run.round(false).await.unwrap();
    assert_eq!(run.items[0].seen, Seen::AwaitingMesh);
}

#[tokio::test]
async fn a_run_that_skips_open_tasks_waits_briefly_for_a_source_mesh() {
    let network = Network::start(2).await;
    network.set(0..1, with_source_mesh(false));
    let mut run = network.run().await;
    run.settings = Settings { skips_open: true, ..Settings::default() };
    run.round(false).await.unwrap();
    assert!(run.expects_source_mesh(SOURCE_MESH_GRACE.saturating_sub(Duration::from_millis(1))));
    assert!(!run.expects_source_mesh(SOURCE_MESH_GRACE));

    network.server.asked();
    let first_task = format!("{ID_PREFIX}{:012}", 0);
    let upload_after_first_read = async {
        while !network.server.asked().iter().any(|asked| asked.line.contains(&first_task)) {
            tokio::task::yield_now().await;
        }
        network.set(0..1, with_source_mesh(true));
        std::future::pending::<()>().await;
    };
    tokio::select! {
        outcome = run.run_rounds() => outcome.unwrap(),
        () = upload_after_first_read => {}
    }
    assert_eq!((run.places(&State::Saved), run.places(&State::Open)), (vec![0], vec![1]));
}

#[tokio::test]
async fn a_users_file_with_the_name_of_a_companion_is_moved_and_reported() {
    let network = Network::start(1).await;
    network.set(0..1, with_source_mesh(true));
    let mut run = network.run_as(MeshFormat::Obj).await;
    let own = network.folder.path().join("pot-1.obj.mtl");
    std::fs::write(&own, "mine").unwrap();
    run.work().await.unwrap();
    assert_eq!((run.items[0].file.as_str(), &run.items[0].state), ("pot-1.obj", &State::Saved));
    assert_eq!(
        std::fs::read(network.folder.path().join("previous/pot-1.obj.untracked.mtl")).unwrap(),
        b"mine"
    );
    assert!(run.warning_lines()[0].ends_with("is now previous/pot-1.obj.untracked.mtl"));
}

/// A failed task with one rejected result. `is_ready` is `None` if the result is no valid object.
fn rejected(is_ready: Option<bool>) -> Value {
    let original = is_ready.map(|ready| json!({ "glb": "/original.glb", "bytes": 4, "ready": ready }));
    let result = json!({ "hotkey": "5F", "reason": "too low", "synthetic": false, "file": "/splat.spz", "original": original });
    json!({ "status": "failed", "refused": [result] })
}

#[tokio::test]
async fn a_rejected_row_waits_for_its_source_mesh_without_delaying_other_rows() {
    let network = Network::start(3).await;
    network.set(0..1, rejected(Some(false)));
    network.set(1..2, rejected(Some(true)));
    network.set(2..3, rejected(None));
    let mut run = network.run_as(MeshFormat::Obj).await;
    run.round(true).await.unwrap();
    let saved = |run: &ListRun<'_>| [1, 2, 3].map(|row| run.folder.has(format!("pot-{row}.rejected.obj")));
    assert_eq!(saved(&run), [false, true, false]);
    network.set(0..1, rejected(Some(true)));
    run.finish_rejected_results().await;
    assert_eq!((saved(&run), run.rejected_rows()), ([true, true, false], 2));
    assert!(run.folder.has("pot-1.rejected.obj.mtl") && run.items[2].note().contains("--refused"));
}
