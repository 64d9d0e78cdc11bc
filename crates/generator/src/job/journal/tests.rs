use std::fs;

use serde_json::json;
use sn17_teams::decisions::failure::Failure;
use sn17_wire::synapse::{PromptKind, ProtocolTask};

use super::*;

fn job(seed: u32) -> Progress {
    Progress::new(&ProtocolTask {
        seed: Some(seed),
        kind: PromptKind::Text,
        id: "1".to_owned(),
        prompt: String::new(),
    })
}

fn journal(folder: &tempfile::TempDir) -> Journal {
    Journal::open(StateFolder::on_disk(folder.path()), 3).unwrap()
}

fn reserved(journal: &Journal, seed: u32, calls: u32) -> anyhow::Result<Progress> {
    let mut job = job(seed);
    journal.reserve(&mut job, calls).map(|()| job)
}

#[test]
fn the_limit_holds_for_all_who_share_the_folder_until_the_next_day() {
    let folder = tempfile::tempdir().unwrap();
    let charge = |seed| {
        let journal = journal(&folder);
        reserved(&journal, seed, 1).and_then(|mut job| journal.start(&mut job)).is_ok()
    };
    let charged = std::thread::scope(|scope| {
        [1, 2, 3, 4, 5, 6].map(|seed| scope.spawn(move || charge(seed))).map(|thread| thread.join().unwrap())
    });
    assert_eq!(charged.iter().filter(|is_charged| **is_charged).count(), 3);

    let yesterday = Calls { day: journal(&folder).calls().unwrap().day - 1, count: 3 };
    journal(&folder).write_calls(yesterday).unwrap();
    assert_eq!([charge(7), charge(7)], [true, false]);
    fs::write(folder.path().join(CALLS), "").unwrap();
    assert!(journal(&folder).calls_left().unwrap_err().to_string().contains("delete it"));
}

#[test]
fn a_jobs_calls_are_reserved_together_and_the_unsent_ones_come_back_once() {
    let folder = tempfile::tempdir().unwrap();
    let journal = journal(&folder);
    let mut first = reserved(&journal, 1, 2).unwrap();
    assert_eq!(Diagnosis::of(&reserved(&journal, 2, 2).unwrap_err()).failure, Failure::NotStarted);
    assert_eq!(journal.shortage(2).unwrap().cause, "2 of 3 paid calls used, and the next object takes 2");
    assert_eq!(journal.shortage(1), None);

    journal.start(&mut first).unwrap();
    for _try in 0..2 {
        journal.cancel(&mut journal.load(&first).unwrap().unwrap());
        assert_eq!(journal.calls_left().unwrap(), 2);
    }
}

#[test]
fn calls_that_were_reserved_yesterday_count_today() {
    let folder = tempfile::tempdir().unwrap();
    let journal = journal(&folder);
    let mut job = reserved(&journal, 1, 2).unwrap();
    job.reserved.day -= 1;
    journal.save(&job).unwrap();
    journal.write_calls(job.reserved).unwrap();
    assert_eq!(journal.calls_left().unwrap(), 1);
    assert!(reserved(&journal, 2, 2).is_err(), "a new job has taken the calls of an open job");
    journal.start(&mut job).unwrap();
    assert_eq!(journal.calls_left().unwrap(), 1);
}

#[test]
fn an_older_reservation_waits_for_room_under_the_limit() {
    let folder = tempfile::tempdir().unwrap();
    let journal = journal(&folder);
    let mut job = reserved(&journal, 1, 2).unwrap();
    job.reserved.day -= 2;
    journal.save(&job).unwrap();
    journal.write_calls(job.reserved).unwrap();
    let mut newer = reserved(&journal, 2, 2).unwrap();
    assert_eq!(Diagnosis::of(&journal.start(&mut job).unwrap_err()).failure, Failure::NotStarted);
    journal.cancel(&mut newer);
    journal.start(&mut job).unwrap();
    assert_eq!(journal.calls_left().unwrap(), 1);
}

#[test]
fn without_room_on_the_disk_nothing_is_paid_and_nothing_forgotten() {
    let folder = tempfile::tempdir().unwrap();
    let journal = journal(&folder);
    let mut job = reserved(&journal, 1, 2).unwrap();
    journal.start(&mut job).unwrap();
    // Every write begins with this file.
    let draft = journal.file(&job, "new");
    fs::create_dir(&draft).unwrap();
    (job.state, job.step) = (JobState::Running, 1);
    journal.keep(&job);
    assert_eq!(Diagnosis::of(&journal.start(&mut job).unwrap_err()).failure, Failure::NotStarted);
    assert_eq!(journal.load(&job).unwrap().unwrap().state, JobState::Running);

    fs::remove_dir(draft).unwrap();
    journal.start(&mut job).unwrap();
    assert_eq!(journal.calls_left().unwrap(), 1);
}

#[test]
fn the_jobs_of_release_0_5_have_their_states() {
    let folder = tempfile::tempdir().unwrap();
    let journal = journal(&folder);
    for (is_sent, is_released, has_result, state) in [
        (true, false, false, JobState::Starting),
        (false, false, false, JobState::Running),
        (false, true, false, JobState::Cancelling),
        (true, false, true, JobState::Fetched),
    ] {
        let written = json!({
            "task": "1", "seed": 1, "step": 1, "is_sent": is_sent, "saved": {}, "is_released": is_released, "cancel": null,
        });
        fs::write(journal.file(&job(1), JOB), written.to_string()).unwrap();
        if has_result {
            fs::write(journal.file(&job(1), RESULT), "object").unwrap();
        }
        assert_eq!(journal.load(&job(1)).unwrap().unwrap().state, state);
    }
}
