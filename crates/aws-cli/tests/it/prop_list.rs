//! A team's list of props, made by two hosted generators in the stack, without any miner process.

use std::fmt::Write as _;
use std::fs;
use std::process::Stdio;
use std::sync::mpsc::{Sender, channel};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use serde_json::{Value, json};
use sn17_splat::procedural::{Quality, known_object};
use sn17_splat::{SpzDialect, encode_spz};
use sn17_test_support::mock_server::{Asked, Mock, answer};

use crate::operator::Operator;

const PROPS_PER_SERVICE: usize = 20;
/// Each service with the prompt of its props, and its price.
const SERVICES: [(&str, &str, f64); 2] =
    [("meshy", "a red wooden robot", 0.4), ("fal", "a blue ceramic teapot", 0.25)];
const KEY: &str = "made-up-key-of-both-services";
const ROTATED_KEY: &str = "made-up-key-after-the-rotation";
/// Meshy's outage begins with this job, and lasts for longer than the function retries before it parks a job.
const OUTAGE_AT_JOB: usize = 5;
const OUTAGE_REQUESTS: u32 = 16;
const REDEPLOY_AT_JOB: usize = 8;
const WHITE_PNG: &str = "iVBORw0KGgoAAAANSUhEUgAAAEAAAABAAQAAAACCEkxzAAAAFElEQVR42mP8zwABTAyjjFEGyQwAzx8Bf7QK4E8AAAAASUVORK5CYII=";

/// The routes of Meshy, fal and an image server. A job succeeds at its third poll.
struct Service {
    mesh: Vec<u8>,
    /// The number of polls of each paid job.
    jobs: Vec<u32>,
    outage_requests_left: u32,
    job_started: Sender<usize>,
}

impl Service {
    fn respond(&mut self, request: &Asked) -> Vec<u8> {
        if self.jobs.len() >= OUTAGE_AT_JOB && self.outage_requests_left > 0 {
            self.outage_requests_left -= 1;
            return json_response(503, &json!({ "message": "down for maintenance" }));
        }
        let host = request.headers.lines().find_map(|line| line.strip_prefix("host: ")).unwrap();
        let has_key = request.headers.contains(KEY) || request.headers.contains(ROTATED_KEY);
        let file = format!("http://{host}/object.glb");
        let body = match request.line.as_str() {
            "GET /object.glb" => return answer(200, "", &self.mesh),
            "POST /v1/images/generations" => json!({ "data": [{ "b64_json": WHITE_PNG }] }),
            "GET /" | "GET /v1/" => json!({}),
            _ if !has_key => return json_response(401, &json!({ "message": "invalid key" })),
            "GET /openapi/v2/balance" => json!({}),
            "POST /openapi/v2/text-to-3d" | "POST /owner/model" => self.start_job(host),
            "GET /result" => json!({ "model_mesh": { "url": file } }),
            line => match (self.poll(line), line.starts_with("GET /openapi/")) {
                (false, _) => json!({ "status": "IN_PROGRESS" }),
                (true, true) => json!({ "status": "SUCCEEDED", "output": { "model_urls": { "glb": file } } }),
                (true, false) => json!({ "status": "COMPLETED" }),
            },
        };
        json_response(200, &body)
    }

    fn start_job(&mut self, host: &str) -> Value {
        let id = self.jobs.len().to_string();
        self.jobs.push(0);
        // The test stops listening after the redeployment.
        let _ = self.job_started.send(self.jobs.len());
        let url = |path| format!("http://{host}/{path}");
        json!({ "id": id, "status_url": url(format!("status/{id}")), "response_url": url("result".into()), "cancel_url": url("cancel".into()) })
    }

    /// Returns whether the job has finished.
    fn poll(&mut self, line: &str) -> bool {
        assert!(line.starts_with("GET "), "no job may be cancelled: {line}");
        let polls = &mut self.jobs[line.rsplit('/').next().unwrap().parse::<usize>().unwrap()];
        *polls += 1;
        *polls >= 3
    }
}

fn json_response(status: u16, body: &Value) -> Vec<u8> {
    answer(status, "content-type: application/json\r\n", body.to_string().as_bytes())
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
    let (job_started, started_jobs) = channel();
    let services = SERVICES.map(|(name, prompt, _)| {
        let outage_requests_left = if name == "meshy" { OUTAGE_REQUESTS } else { 0 };
        let mesh = mesh_of(&operator, name, prompt);
        Arc::new(Mutex::new(Service {
            mesh,
            jobs: Vec::new(),
            outage_requests_left,
            job_started: job_started.clone(),
        }))
    });
    let servers = services.clone().map(|service| {
        runtime.block_on(Mock::start(move |request| service.lock().unwrap().respond(request)))
    });
    let [meshy, fal] = servers.each_ref().map(Mock::url);
    let deploy = format!(
        "sn17-aws deploy --generator meshy@{meshy} --price 0.4 --generator fal:owner/model@{fal} --price 0.25 \
         --image-server {fal}/v1 --calls-per-day 25"
    );
    operator.set_variable("MESHY_API_KEY", Some(KEY));
    operator.set_variable("FAL_KEY", Some(KEY));
    let said = operator.succeeds(&deploy, "fal is ready");
    let key = said.split_once("\nkey ").unwrap().1.split_whitespace().next().unwrap();
    let network = operator.deployed();

    fs::write(operator.path("props.csv"), list()).unwrap();
    let mut make =
        operator.command(&format!("sn17 make props.csv -n 1 --yes --wait --url {} --key {key}", network.url));
    let make = make
        .stdout(Stdio::null())
        .stderr(fs::File::create(operator.path("make.log")).unwrap())
        .spawn()
        .unwrap();
    while started_jobs.recv_timeout(Duration::from_secs(600)).expect("the generators work") < REDEPLOY_AT_JOB
    {
    }
    operator.set_variable("MESHY_API_KEY", Some(ROTATED_KEY));
    operator.succeeds(&format!("{} --no-smoke", deploy.replace("day 25", "day 26")), "at most 26 paid calls");
    assert!(make.wait_with_output().unwrap().status.success(), "{}", operator.read("make.log"));

    let miners = network.json("/admin/miners", key).to_string();
    for ((name, _, price), service) in SERVICES.into_iter().zip(&services) {
        let service = service.lock().unwrap();
        assert_eq!((service.jobs.len(), service.outage_requests_left), (PROPS_PER_SERVICE, 0), "{name}");
        for number in 0..PROPS_PER_SERVICE {
            let file = fs::read(operator.path(&format!("props-3d/{name} {number}.glb"))).unwrap();
            assert!(file == service.mesh, "{name} {number} is not the service's file");
        }
        let bill = json!({ "calls": PROPS_PER_SERVICE, "usd": price * 20.0 }).to_string();
        assert!(miners.contains(&bill), "{name} has no bill of {bill}: {miners}");
    }
    assert_eq!(network.json("/v1/usage", key)["cost"], json!({ "calls": 40, "usd": 13.0 }));
    assert!(
        servers[0].asked().last().is_some_and(|request| !request.headers.contains(KEY)),
        "the old key is still in use"
    );
}
