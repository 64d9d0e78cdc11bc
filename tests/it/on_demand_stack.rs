//! A team's work on a running on-demand stack with real scoring, served by Lambda or by an edge.
//!
//! The test needs the stack for itself, and leaves the network without miners or open tasks.

use serde_json::{Value, json};
use sn17_test_support::harness::{Process, User, until};
use sn17_test_support::services::common::DOWNLOAD;
use sn17_test_support::services::{Backend, Fault, Handled, MockService, Request, Response, Role, Route};

use crate::{binary, cannot_run};

const MAKE_ROBOT: &str = "make 'a red wooden robot'";
const MAKE_TEAPOT: &str = "make 'a blue ceramic teapot'";
const PAID_API: &[Route] = &[Route::new("start", Role::Paid, "POST /jobs", run_paid_job), DOWNLOAD];

/// An edge forwards a stack's first task to Lambda, so only the later tasks show that the edge can create tasks.
#[test]
#[ignore = "needs a new on-demand stack; `cargo xtask ci aws` runs it"]
fn team_workflow() {
    let team = Team::new();
    team.user.is_told(MAKE_ROBOT, 1, &["no generator is online"]);
    a_guest_submits_a_splat_and_a_mesh(&team);
    a_colleague_uses_the_library(&team);
    the_client_votes(&team);
    a_failing_paid_generator_delivers(&team);
}

/// One user plays the operator, the clients and the guests.
struct Team {
    user: User,
    url: String,
}

impl Team {
    fn new() -> Self {
        let Some(path) = std::env::var_os("SN17_AWS_OUTPUTS") else {
            cannot_run("SN17_AWS_OUTPUTS is not set")
        };
        let outputs: Value = serde_json::from_slice(&std::fs::read(path).unwrap()).unwrap();
        let mut team = Self { user: User::new(binary::path()), url: text(&outputs["url"]).to_owned() };
        // Files come from the stack's bucket, which is another server.
        team.user.remove_variable("HTTP_PROXY");
        team.user.set_variable("SN17_URL", &team.url);
        team.user.set_variable("SN17_ADMIN_KEY", text(&outputs["admin_key"]));
        let key = team.administer("keys add --owner client --team props");
        team.user.set_variable("SN17_KEY", key);
        team
    }

    #[track_caller]
    fn administer(&self, line: &str) -> String {
        self.user.stdout(&format!("{line} --url {}", self.url))
    }

    #[track_caller]
    fn admin_json(&self, line: &str) -> Value {
        self.user.json(&format!("{line} --json --url {}", self.url))
    }

    /// Returns the command with which the guest joins.
    fn invite(&self, name: &str) -> String {
        self.administer(&format!("miners invite {name}")).strip_prefix("sn17 ").unwrap().to_owned()
    }

    /// Starts a guest's miner. A first run only joins, so that the miner is online when this returns.
    fn mine(&self, join: &str, source: &str, submissions: u32) -> Process {
        self.user.stdout(&format!("{join} {source} --submissions 0"));
        self.user.start(&format!("{join} {source} --submissions {submissions}"))
    }

    fn latest_task(&self, options: &str) -> Value {
        self.user.json(&format!("objects list --json {options}"))["tasks"][0].take()
    }

    fn download(&self, id: &str, file: &str, options: &str) -> Vec<u8> {
        self.user.stdout(&format!("make --task {id} -o {file} {options}"));
        self.user.read(file)
    }
}

#[track_caller]
fn text(value: &Value) -> &str {
    value.as_str().unwrap()
}

/// Saves `meshes/robot.glb`.
fn a_guest_submits_a_splat_and_a_mesh(team: &Team) {
    let user = &team.user;
    let join = team.invite("Zoë");
    let miner = team.mine(&join, "--procedural", 1);
    user.is_told(&format!("{MAKE_ROBOT} --triangles 2000 -o meshes/robot.glb"), 0, &["by miner Zoë"]);
    miner.succeed();

    team.administer("miners price Zoë 0.25");
    let miner = team.mine(&join, "--splats meshes", 1);
    let make = format!("{MAKE_ROBOT} --mesh --keep --name Wächter --generator Zoë -o fetched.glb");
    user.is_told(&make, 0, &["this is the generator's source mesh"]);
    miner.succeed();
    assert!(user.read("meshes/robot.glb") == user.read("fetched.glb"), "the source mesh has changed");

    team.administer("miners remove Zoë");
    user.is_told(&format!("{join} --procedural --submissions 0"), 1, &["removed its miner"]);
}

fn a_colleague_uses_the_library(team: &Team) {
    let key = format!("--key {}", team.administer("keys add --owner colleague --team props"));
    let task = team.latest_task(&format!("wachter --generator Zoë --status succeeded {key}"));
    assert!(task["asked_by"] == "client" && task["cost"]["usd"] == 0.25, "{task}");
    let id = text(&task["id"]);
    team.user.stdout(&format!("objects tag {id} approved {key}"));
    assert_eq!(team.latest_task(&format!("--tag approved {key}"))["id"], id);
    let mesh = team.download(id, "found.glb", &format!("--mesh {key}"));
    assert!(mesh == team.user.read("meshes/robot.glb"), "the mesh has changed in the library");

    // Nobody has asked to keep the first task, so only the sweeper can have filed what is left.
    team.user.stdout(&format!("objects delete {id} {key}"));
    until(|| team.admin_json("storage")["used_bytes"].as_u64().unwrap() > 0);
}

/// Two guests make a teapot, and a third submits the robot. The client prefers the runner-up, and withdraws that vote.
/// Saves `undecided.spz`.
fn the_client_votes(team: &Team) {
    let guests = [("Ada", "--procedural"), ("Ben", "--procedural"), ("Cleo", "--splats meshes")];
    let miners = guests.map(|(name, source)| team.mine(&team.invite(name), source, 1));
    team.user.json(&format!("{MAKE_TEAPOT} --json"));
    for miner in miners {
        miner.succeed();
    }

    let task = team.latest_task("--undecided");
    let (id, runner_up) = (text(&task["id"]), text(&task["results"][1]["hotkey"]));
    let judges_best = team.download(id, "undecided.spz", "--json");
    let voted = team.user.json(&format!("votes prefer {id} {runner_up} --json"));
    assert_eq!(voted["results"][0]["hotkey"], runner_up, "{voted}");
    assert!(team.download(id, "preferred.spz", "--json") != judges_best, "the download ignores the vote");

    let leaderboard = team.admin_json("miners list");
    let rows = leaderboard["rows"].as_array().unwrap();
    let winner = rows.iter().find(|row| row["hotkey"] == runner_up).unwrap();
    assert_eq!(winner["people"]["wins"], 1, "{leaderboard}");
    let rejected = rows.iter().find(|row| row["name"] == "Cleo").unwrap();
    assert!(rejected["duels"] == 2 && rejected["win_rate"] == 0.0, "{leaderboard}");

    team.user.json(&format!("votes withdraw {id} --json"));
    assert!(team.download(id, "withdrawn.spz", "--json") == judges_best, "a withdrawn vote still counts");
    for (name, _) in guests {
        team.administer(&format!("miners remove {name}"));
    }
}

/// The stack's roles must allow requeueing, parking, resuming and warnings.
fn a_failing_paid_generator_delivers(team: &Team) {
    let user = &team.user;
    let service = start_failing_service(user.read("undecided.spz"));
    let step = json!({ "request": "POST /jobs", "paid": true, "file": ["/file"] });
    user.write("paid.json", json!({ "url": service.url(), "job": { "text": [step] } }).to_string());
    let generator = "--generator preset:paid.json --paid-jobs paid-jobs --timeout 2";
    let miner = team.mine(&team.invite("Dana"), generator, 2);
    let make = format!("{MAKE_TEAPOT} --wait --seed 7 --json -o");
    for process in [user.start(&format!("{make} a.spz")), user.start(&format!("{make} b.spz")), miner] {
        process.succeed();
    }

    assert_eq!(service.paid_requests().len(), 3, "one rejected request and two jobs");
    for task in &user.json("objects list --json")["tasks"].as_array().unwrap()[..2] {
        assert_eq!(task["cost"]["calls"], 1, "{task}");
        assert_eq!(task["warnings"][0]["code"], "seed_unsupported", "{task}");
        user.stdout(&format!("objects delete {}", text(&task["id"])));
    }
    team.administer("miners remove Dana");
}

/// Rejects the first paid request. The first job's file is missing until the second job is bought.
fn start_failing_service(object: Vec<u8>) -> MockService {
    let service = MockService::start(PAID_API, object);
    let mut rejection = Some(Fault::Status(400));
    service.set_faults(move |route, jobs| {
        if route.role == Role::Paid {
            rejection.take()
        } else {
            (jobs.len() < 2).then_some(Fault::Status(404))
        }
    });
    service
}

fn run_paid_job(backend: &mut Backend, _: &Request) -> Handled {
    let job = backend.run("").unwrap();
    Ok(Response::json(json!({ "file": format!("/files/{}.glb", job.id) })))
}
