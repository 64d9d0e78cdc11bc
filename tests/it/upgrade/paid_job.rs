//! The paid jobs that 89c9da34 (0.7.0) and cc9e435f (0.8.0) left open are finished without another payment.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::fs;

use serde_json::json;
use sn17_test_support::harness::{User, until, until_async};
use sn17_test_support::services::{KEY, MockService, meshy};
use tokio::net::{TcpListener, TcpStream};

use super::batches::{PAID, RELEASE};
use super::{restore_backup, team, unpacked, user_with, user_with_restored};

/// The name of the journal's folder is derived from the generator's URL, so the port cannot be chosen freely.
const SERVICE_ADDRESS: &str = "127.0.0.1:23996";
const JOURNAL: &str = "paid-jobs/127.0.0.1-67a6920ccf4447a27130385a/7fcca2748bc13ee745611eac.job";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_paid_job_of_89c9da34_resumes_from_its_journal() {
    let user = unpacked(&RELEASE);
    // The store has a copy of the job, which would hide a journal that is no longer found.
    user.write(JOURNAL, user.read_text(JOURNAL).replace("job-1", "job-in-journal"));
    assert_job_resumes(user, "job-in-journal").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_paid_job_of_89c9da34_resumes_from_its_backup() {
    let user = unpacked(&RELEASE);
    restore_backup(&user.path("data"));
    fs::remove_dir_all(user.path("paid-jobs")).unwrap();
    assert_job_resumes(user, "job-1").await;
}

async fn assert_job_resumes(mut user: User, job: &str) {
    let service = MockService::start(meshy::API, user.read("chair.glb"));
    service.add_job(job);
    expose(&service, SERVICE_ADDRESS).await;
    user.set_variable("MESHY_API_KEY", KEY);
    let earlier = submissions(&user);

    let generator = format!("--generator meshy@http://{SERVICE_ADDRESS} --name meshy --price 0.40");
    let mut network =
        user.serve(&format!("--no-worker --policy policy.json --paid-jobs paid-jobs {generator}"));
    until(|| !submissions(&user).is_subset(&earlier) || !service.paid_requests().is_empty());
    let task = network.client(RELEASE.api_key).get(&format!("/v1/tasks/{PAID}")).unwrap();
    network.process.kill();

    assert!(service.paid_requests().is_empty(), "{:?}", service.paid_requests());
    let job = &service.jobs()[0];
    assert!(job.polls > 0 && job.downloads > 0 && !job.is_deleted, "{job:?}");
    assert_eq!(task["cost"], json!({ "calls": 1, "usd": 0.4 }));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_concurrent_jobs_of_cc9e435f_resume_from_their_journals() {
    assert_concurrent_jobs_resume(user_with(team::FOLDER)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_concurrent_jobs_of_cc9e435f_resume_from_their_backup() {
    let user = user_with_restored(team::FOLDER);
    fs::remove_dir_all(user.path("paid-jobs")).unwrap();
    assert_concurrent_jobs_resume(user).await;
}

async fn assert_concurrent_jobs_resume(mut user: User) {
    const ADDRESS: &str = "127.0.0.1:26996";
    let service = MockService::start(meshy::API, user.read("gem.glb"));
    for job in ["job-7", "job-8", "job-9"] {
        service.add_job(job);
    }
    expose(&service, ADDRESS).await;
    user.set_variable("MESHY_API_KEY", KEY);

    let generator = format!("--generator meshy@http://{ADDRESS} --name meshy");
    let mut network =
        user.serve(&format!("--no-worker --policy policy.json --paid-jobs paid-jobs {generator}"));
    until(|| service.jobs().iter().all(|job| job.downloads > 0) || !service.paid_requests().is_empty());
    let batch = network.client(team::API_KEY).get(team::OPEN_BATCH).unwrap();
    network.process.kill();

    assert!(service.paid_requests().is_empty(), "{:?}", service.paid_requests());
    assert_eq!(batch["cost"]["calls"], 3);
}

/// Makes the mock reachable at the address that the release used.
async fn expose(service: &MockService, address: &str) {
    let bind = async || TcpListener::bind(address).await.ok();
    let listener = until_async(&format!("{address} is free"), bind).await;
    tokio::spawn(forward_connections(listener, service.url()));
}

/// A count would not show a new submission, because the server may empty the trash at the same time.
fn submissions(user: &User) -> BTreeSet<OsString> {
    let files = fs::read_dir(user.path("data/blobs/submissions")).unwrap();
    files.map(|file| file.unwrap().file_name()).collect()
}

async fn forward_connections(listener: TcpListener, url: String) {
    while let Ok((mut client, _)) = listener.accept().await {
        let mut service = TcpStream::connect(url.trim_start_matches("http://")).await.unwrap();
        tokio::spawn(async move { tokio::io::copy_bidirectional(&mut client, &mut service).await });
    }
}
