//! The outbox deletes no mesh that the network lacks.

use std::fs;
use std::time::SystemTime;

use super::*;

fn open(folder: &Path) -> Outbox {
    Outbox::open(Some(StateFolder::on_disk(folder)))
}

fn files_in(folder: &Path) -> Vec<PathBuf> {
    fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path()).collect()
}

fn refused_meshes(folder: &Path) -> Vec<String> {
    let mut meshes: Vec<_> =
        files_in(&folder.join(REFUSED)).iter().map(|file| fs::read_to_string(file).unwrap()).collect();
    meshes.sort();
    meshes
}

#[test]
fn a_submission_without_a_response_keeps_its_mesh_and_ticket() {
    let folder = tempfile::tempdir().unwrap();
    let outbox = open(folder.path());
    let original = outbox.store("1", b"mesh".to_vec());
    outbox.submitted(original.clone(), None);
    assert_eq!(outbox.waiting()[0].ticket, original.ticket);
    assert_eq!(outbox.read(&original).unwrap(), b"mesh");
}

#[test]
fn a_new_mesh_for_a_task_replaces_only_an_identical_mesh() {
    let folder = tempfile::tempdir().unwrap();
    let outbox = open(folder.path());
    for mesh in ["a", "a", "b", "c"] {
        outbox.submitted(outbox.store("1", mesh.into()), None);
    }
    assert_eq!(outbox.waiting().len(), 1);
    assert_eq!(refused_meshes(folder.path()), ["a", "b"]);
}

#[test]
fn a_restart_keeps_old_meshes_and_meshes_without_a_note() {
    let folder = tempfile::tempdir().unwrap();
    let outbox = open(folder.path());
    let old = outbox.set_aside(&outbox.store("1", b"old".to_vec())).unwrap();
    fs::File::open(old).unwrap().set_modified(SystemTime::UNIX_EPOCH).unwrap();
    fs::write(folder.path().join("2.glb"), "interrupted").unwrap();
    open(folder.path());
    assert_eq!(refused_meshes(folder.path()), ["interrupted", "old"]);
}

#[test]
fn meshes_wait_in_memory_until_the_disk_is_writable() {
    let parent = tempfile::tempdir().unwrap();
    let folder = parent.path().join("outbox");
    fs::write(&folder, "a file in the folder's place").unwrap();
    let outbox = open(&folder);
    for task in ["refused", "waiting"] {
        outbox.submitted(outbox.store(task, task.into()), Some("ticket".to_owned()));
    }
    assert_eq!(outbox.set_aside(&outbox.waiting()[0]), None);

    fs::remove_file(&folder).unwrap();
    outbox.set_aside(&outbox.waiting()[0]).unwrap();
    drop(outbox);
    assert_eq!(refused_meshes(&folder), ["refused"]);
    let outbox = open(&folder);
    assert_eq!(outbox.read(&outbox.waiting()[0]).unwrap(), b"waiting");
}

#[test]
fn a_competition_keeps_no_unwanted_mesh() {
    let folder = tempfile::tempdir().unwrap();
    let outbox = open(folder.path());
    outbox.submitted(Original::in_memory("synthetic", vec![1]), None);
    outbox.submitted(Original::in_memory("refused", vec![2]), Some("ticket".to_owned()));
    outbox.set_aside(&outbox.waiting()[0]);
    assert!(outbox.waiting().is_empty() && files_in(folder.path()).is_empty());
}

#[test]
fn a_competitions_meshes_outlast_a_backlog_and_a_kill() {
    let folder = tempfile::tempdir().unwrap();
    for (outbox, has_room) in [(open(folder.path()), true), (Outbox::open(None), false)] {
        for task in 0..WAITING_MAX {
            assert!(outbox.has_room());
            outbox.submitted(Original::in_memory(&task.to_string(), vec![1]), Some("ticket".to_owned()));
        }
        assert_eq!(outbox.has_room(), has_room);
        assert_eq!(open(folder.path()).waiting().len(), WAITING_MAX);
    }
}
