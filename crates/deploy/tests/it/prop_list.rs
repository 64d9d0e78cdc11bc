//! A team's list of props, made by two hosted generators in the stack, without any miner process.

use std::fmt::Write as _;
use std::fs;

use serde_json::json;
use sn17_splat::procedural::{Quality, known_object};
use sn17_splat::{SpzDialect, encode_spz};
use sn17_test_support::harness::{Process, until};
use sn17_test_support::mock_server::{Asked, Mock, answer};
use sn17_test_support::services::{Fault, KEY, MockService, Role, Route, Status, fal, meshy};

use crate::operator::Operator;

const PROPS_PER_SERVICE: usize = 20;
/// Each service with the prompt of its props, and its price.
const SERVICES: [(&str, &str, f64); 2] =
    [("meshy", "a red wooden robot", 0.4), ("fal", "a blue ceramic teapot", 0.25)];
const ROTATED_KEY: &str = "made-up-key-after-the-rotation";
/// Meshy's outage begins with this job, and lasts for longer than the function retries before it parks a job. Meshy
/// runs one job at a time, so that no other job's polls shorten the outage.
const OUTAGE_AT_JOB: usize = 5;
const OUTAGE_REQUESTS: usize = 16;
const REDEPLOY_AT_JOB: usize = 8;
const WHITE_PNG: &str = "iVBORw0KGgoAAAANSUhEUgAAAEAAAABAAQAAAACCEkxzAAAAFElEQVR42mP8zwABTAyjjFEGyQwAzx8Bf7QK4E8AAAAASUVORK5CYII=";

/// A job succeeds at its third poll.
fn start_service(api: &'static [Route], mesh: &[u8]) -> MockService {
    let service = MockService::start(api, mesh.to_vec());
    service.accept_key(ROTATED_KEY);
    service.set_status(|job| if job.polls < 3 { Status::Running } else { Status::Succeeded });
    service
}

fn schedule_outage(service: &MockService) {
    let mut faults = std::iter::repeat_n(Fault::Status(503), OUTAGE_REQUESTS);
    service.set_faults(move |_, jobs| if jobs.len() >= OUTAGE_AT_JOB { faults.next() } else { None });
}

fn draw_for_free(request: &Asked) -> Vec<u8> {
    let status = if matches!(&*request.line, "GET /v1/" | "POST /v1/images/generations") { 200 } else { 404 };
    answer(status, "", json!({ "data": [{ "b64_json": WHITE_PNG }] }).to_string().as_bytes())
}

fn mesh_of(operator: &Operator, name: &str, prompt: &str) -> Vec<u8> {
    let splats = known_object(prompt, Quality::Intact, 1).unwrap();
    fs::write(operator.path(&format!("{name}.spz")), encode_spz(&splats, SpzDialect::Network, 1).unwrap())
        .unwrap();
    operator.succeeds(&format!("sn17 spz mesh {name}.spz {name}.glb --triangles 2000"), "");
    fs::read(operator.path(&format!("{name}.glb"))).unwrap()
}

fn list() -> String {
    let mut csv = "name,prompt,generator\n".to_owned();
    for number in 0..PROPS_PER_SERVICE {
        for (name, prompt, _) in SERVICES {
            writeln!(csv, "{name} {number},{prompt},{name}").unwrap();
        }
    }
    csv
}

#[test]
#[ignore = "needs the emulator; `cargo xtask ci aws-operations` runs it"]
fn forty_props_survive_an_outage_and_a_redeployment_and_are_paid_once() {
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let mut operator = Operator::of("props", "eu-west-1");
    let meshes = SERVICES.map(|(name, prompt, _)| mesh_of(&operator, name, prompt));
    let services = [start_service(meshy::TEXT_JOB, &meshes[0]), start_service(fal::IMAGE_JOB, &meshes[1])];
    schedule_outage(&services[0]);
    let [meshy, fal] = services.each_ref().map(MockService::url);
    let images = runtime.block_on(Mock::start(draw_for_free)).url();
    let deploy = format!(
        "sn17-aws deploy --generator meshy@{meshy} --price 0.4 --generator fal:owner/model@{fal} --price 0.25 \
         --image-server {images}/v1 --calls-per-day 25 --concurrency 1 --concurrency 4"
    );
    operator.set_variable("MESHY_API_KEY", Some(KEY));
    operator.set_variable("FAL_KEY", Some(KEY));
    let said = operator.succeeds(&deploy, "fal is ready");
    let key = said.split_once("\nkey ").unwrap().1.split_whitespace().next().unwrap();
    let network = operator.deployed();

    fs::write(operator.path("props.csv"), list()).unwrap();
    let mut make =
        operator.command(&format!("sn17 make props.csv -n 1 --yes --wait --url {} --key {key}", network.url));
    let mut make = Process::start(&mut make);
    for count in 1..=REDEPLOY_AT_JOB {
        until(|| services.iter().any(|service| service.jobs().len() >= count));
    }
    operator.set_variable("MESHY_API_KEY", Some(ROTATED_KEY));
    operator.succeeds(&format!("{} --no-smoke", deploy.replace("day 25", "day 26")), "at most 26 paid calls");
    // Scoring forty meshes can take longer than the time limit of one command.
    assert!(make.child.wait().unwrap().success());

    let miners = network.json("/admin/miners", key).to_string();
    for (((name, _, price), service), mesh) in SERVICES.into_iter().zip(&services).zip(meshes) {
        let paid = service.paid_requests().iter().filter(|request| request.fault.is_none()).count();
        assert_eq!(paid, PROPS_PER_SERVICE, "{name}");
        let has_cancelled = service.requests().iter().any(|request| request.role == Some(Role::Auxiliary));
        assert!(!has_cancelled, "a job of {name} was cancelled");
        for number in 0..PROPS_PER_SERVICE {
            let file = fs::read(operator.path(&format!("props-3d/{name} {number}.glb"))).unwrap();
            assert!(file == mesh, "{name} {number} is not the service's file");
        }
        let bill = json!({ "calls": PROPS_PER_SERVICE, "usd": price * 20.0 }).to_string();
        assert!(miners.contains(&bill), "{name} has no bill of {bill}: {miners}");
    }
    assert_eq!(network.json("/v1/usage", key)["cost"], json!({ "calls": 40, "usd": 13.0 }));
    let requests = services[0].requests();
    assert_eq!(requests.iter().filter(|request| request.fault.is_some()).count(), OUTAGE_REQUESTS);
    let last_key = requests.into_iter().rev().find_map(|request| request.authorization);
    assert!(last_key.unwrap().ends_with(ROTATED_KEY), "the old key is still in use");
}
