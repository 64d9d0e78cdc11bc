//! `make` with a list, and `objects`, against a network with scripted verdicts and a generator that counts its calls.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on fails there")]

mod batches;
mod corrections;
mod rejected;

use std::fs;
use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, mpsc};
use std::time::Duration;

use serde_json::{Value, json};
use sn17_splat::SpzDialect;
use sn17_splat::procedural::{self, Quality};
use sn17_test_support::harness::{Network, User, until};
use sn17_test_support::mock_server::{Asked, Mock, answer};
use tokio::runtime::Runtime;
use tokio::task::block_in_place;

use crate::user::new_user;

/// Splats as the miner sent them take no time to convert.
const MAKE: &str = "make props.csv --to network";
const PATIENCE: Duration = Duration::from_secs(300);

struct Studio {
    server: Network,
    user: User,
    generator: Mock,
    refuses_dragons: Arc<AtomicBool>,
    runtime: Runtime,
}

impl Studio {
    fn new() -> Self {
        Self::with("")
    }

    /// `more_options` are for `serve`.
    fn with(more_options: &str) -> Self {
        let user = new_user();
        // No miner seems away, however slow the machine is.
        user.write("policy.json", r#"{"on_demand": {"absent_secs": 300}}"#);
        let [red, blue] = ["a red ball", "a blue ball"].map(|prompt| {
            let splats = procedural::object(prompt, Quality::Intact, 17);
            sn17_splat::encode_spz(&splats, SpzDialect::Network, 1).unwrap()
        });
        let refuses_dragons = Arc::new(AtomicBool::new(true));
        let refuses = Arc::clone(&refuses_dragons);
        let runtime = Runtime::new().unwrap();
        let generator = runtime.block_on(Mock::start(move |asked| {
            if asked.has("dragon") && refuses.load(Ordering::SeqCst) {
                return answer(400, "", b"no dragons");
            }
            let spz = if asked.has("blue") { &blue } else { &red };
            answer(200, "", if asked.line.starts_with("POST") { spz } else { b"" })
        }));
        let options = format!(
            "--simulate --policy policy.json --generator {} --name studio {more_options}",
            generator.url()
        );
        let server = user.serve(&options);
        Self { server, user, generator, refuses_dragons, runtime }
    }

    /// The generator's calls since this was last asked.
    fn calls(&self) -> usize {
        self.generator.asked().iter().filter(|asked| asked.line.starts_with("POST")).count()
    }

    fn objects(&self) -> Vec<String> {
        let files = self.user.files("props-3d");
        files
            .keys()
            .filter(|file| file.parent().is_some_and(|folder| folder.ends_with("props-3d")))
            .filter_map(|file| Some(file.file_name()?.to_str()?.strip_suffix(".spz")?.to_owned()))
            .collect()
    }
}

fn new_key(operator: &User, options: &str) -> String {
    operator.stdout(&format!("keys add --owner ann {options}"))
}

pub(crate) fn found(user: &User, search: &str) -> Vec<Value> {
    user.json(&format!("objects list --json {search}"))["tasks"].as_array().unwrap().clone()
}

/// Passes a request on to the network, and returns the answer.
pub(crate) fn forwarded(asked: &Asked, url: &str) -> Vec<u8> {
    block_in_place(|| {
        let mut stream = TcpStream::connect(url.trim_start_matches("http://")).unwrap();
        write!(stream, "{} HTTP/1.1\r\nconnection: close\r\n{}", asked.line, asked.headers).unwrap();
        stream.write_all(&asked.body).unwrap();
        let mut reply = Vec::new();
        stream.read_to_end(&mut reply).unwrap();
        reply
    })
}

#[test]
fn a_list_that_is_killed_edited_and_sent_to_another_address_pays_nothing_twice() {
    let studio = Studio::new();
    let user = &studio.user;
    user.write("props.csv", "name,prompt\nGreen Chair,a green chair\n../x,a table\nCON,a lamp\n");
    user.write("props-3d/Green Chair.spz", "mine");
    user.write("props-3d/results.csv", "mine");

    // The network accepts the rows, but the command never learns that.
    let (accepted, was_accepted) = mpsc::channel();
    let url = studio.server.url.clone();
    let relay = studio.runtime.block_on(Mock::start(move |asked| {
        let reply = forwarded(asked, &url);
        if !asked.line.ends_with("/rows") {
            return reply;
        }
        let _ = accepted.send(());
        Vec::new()
    }));
    let line = format!("{MAKE} --wait --seed 7 --url {} --key {}", relay.url(), user.saved_key());
    let first = user.start(&line);
    was_accepted.recv_timeout(PATIENCE).unwrap();
    user.is_told(MAKE, 1, &["another run is using props-3d"]);
    drop(first);
    until(|| user.json("batches --json")["batches"][0]["counts"]["done"] == 3);

    let edited =
        "\u{feff}Props;\r\nName;Prompt\r\nCON;a lamp\r\n;\r\n../x;a table\r\nGreen Chair;a green chair\r\n";
    user.write("props.csv", format!("{edited}=<b>椅子;a stool\r\n"));
    user.is_told(
        MAKE,
        0,
        &["4 rows, 3 to download, 1 to make", "was not written by sn17", "4 rows, 4 saved", "0.80 SYNTHETIC"],
    );
    assert_eq!(studio.objects(), ["=-b-椅子", "CON-object", "Green Chair", "x"]);
    assert_eq!(studio.user.read_text("props-3d/previous/Green Chair.untracked.spz"), "mine");
    assert_eq!(studio.user.read_text("props-3d/results.csv"), "mine");
    assert!(studio.user.read_text("props-3d/results-2.csv").contains("\"'=<b>椅子\""));
    assert!(studio.user.read_text("props-3d/contact-sheet.html").contains(">=&#60;b&#62;椅子<"));

    // Neither a deleted file nor a new name makes a new object, nor does the wrong key.
    fs::remove_file(user.path("props-3d/x.spz")).unwrap();
    user.is_told(&format!("{MAKE} --key {}", new_key(user, "")), 1, &["--remake-missing"]);
    user.write("props.csv", format!("{edited}Hocker;a stool\r\n"));
    user.is_told(MAKE, 0, &["] x.spz", "to Hocker.spz"]);
    assert_eq!(found(user, "hocker")[0]["prompt"], "a stool");
    assert_eq!(found(user, "--tag props").len(), 4);
    assert_eq!(studio.calls(), 4);
}

#[test]
fn a_list_tells_its_cost_first_and_retries_only_what_has_failed() {
    let studio = Studio::new();
    let user = &studio.user;
    user.is_told(MAKE, 1, &["there is no file or folder props.csv"]);
    user.write("props.csv", "prompt\na dragon\na pot\n");
    user.is_told(MAKE, 1, &["no paid calls", "1 saved, 1 failed", "no dragons"]);
    assert!(studio.calls() >= 2);

    studio.refuses_dragons.store(false, Ordering::SeqCst);
    user.is_told("miners price studio 0.25", 0, &[]);
    user.is_told("generators", 0, &["studio", "$0.25"]);
    user.is_told(&format!("{MAKE} --dry-run"), 0, &["at most 1 paid call, about $0.25", "a-dragon.spz"]);
    user.is_told(MAKE, 1, &["add --yes"]);
    assert_eq!(found(user, "").len(), 2);
    user.is_told(&format!("{MAKE} --yes"), 0, &["2 rows, 2 saved"]);
    assert_eq!(studio.objects(), ["a-dragon", "a-pot"]);
    assert_eq!(studio.calls(), 1);
}

#[test]
fn a_list_fetches_what_was_accepted_when_quota_or_library_end_it() {
    let studio = Studio::new();
    let user = &studio.user;
    let rows: Vec<String> = (1..=1000).map(|number| format!("pot {number}")).collect();
    user.write("props.csv", rows.join("\n"));
    let limited = format!("{MAKE} --key {}", new_key(user, "--daily 2"));
    user.is_told(
        &limited,
        1,
        &["allows 2 more tasks", "2 saved, 998 to make", "error: the key's quota is used up"],
    );

    user.is_told("storage --quota 1kB", 0, &[]);
    until(|| user.json("storage --json")["warning"].is_string());
    user.is_told(MAKE, 1, &["2 saved, 998 to make", "error: the library is full"]);
    assert_eq!(studio.objects(), ["pot-1", "pot-2"]);
    assert_eq!(studio.calls(), 2);
}

#[test]
fn a_list_keeps_one_task_in_a_competitions_queue() {
    let user = new_user();
    let server = user.serve("--simulate");
    let url = server.url;
    let key = new_key(&user, "");
    let (looked, has_looked) = mpsc::channel();
    let runtime = Runtime::new().unwrap();
    let relay = runtime.block_on(Mock::start(move |asked| {
        if asked.line.starts_with("GET /v1/tasks/") {
            let _ = looked.send(());
        }
        forwarded(asked, &url)
    }));
    user.is_told(&format!("login --url {} --key {key}", relay.url()), 0, &[]);
    user.write("props.csv", "name,prompt\npot,a pot\ncup,a cup\n");
    let _making = user.start(MAKE);
    for _round in 0..2 {
        has_looked.recv_timeout(PATIENCE).unwrap();
    }
    assert_eq!(found(&user, "").len(), 1);
    user.is_told("make 'a pot' --generator studio", 1, &["no generators to choose from"]);
}

#[test]
fn a_colleague_logs_in_by_link_and_makes_repeats_labels_and_deletes_an_object() {
    let studio = Studio::new();
    let invitation = String::from_utf8(studio.user.run("keys invite Ann --team props").stdout).unwrap();
    let link = invitation.split_whitespace().find(|word| word.contains("#/login/")).unwrap();
    let ann = new_user();
    ann.is_told(&format!("login '{link}'"), 0, &["as Ann of the team props"]);
    ann.is_refused(&format!("login '{link}'"), &["link"]);

    let make =
        "make 'a chair' --name 'Green Chair' --tag old --generator studio --seed 7 --keep --to network";
    ann.is_told(make, 0, &["Green Chair.spz", "\nkept until 9999-", "until it is deleted"]);
    let id = found(&ann, "green")[0]["id"].as_str().unwrap().to_owned();
    ann.is_told(&format!("make --again {id} --same-seed --to network"), 0, &["Green Chair-2.spz"]);
    ann.is_told(&format!("objects name {id} Стул"), 0, &["Стул", "Ann"]);
    ann.is_told(&format!("objects tag {id} final --remove OLD"), 0, &[]);
    let versions = found(&ann, "стул --generator studio --status succeeded");
    assert_eq!((&versions[0]["tags"], &versions[1]["tags"]), (&json!(["old"]), &json!(["final"])));
    ann.is_told("objects list --limit 1", 0, &["Стул", "there are more"]);

    ann.is_told(&format!("objects delete {id} typo"), 1, &["typo is not a task ID"]);
    ann.is_told(&format!("objects delete {id}"), 0, &["deleted"]);
    let left = found(&ann, "");
    assert_eq!(left.len(), 1);
    assert_eq!(left[0]["seed"], 7);
}

#[test]
fn make_lists_and_objects_show_the_warnings_of_the_network_and_the_client() {
    let studio = Studio::new();
    let user = &studio.user;
    let mut task = user.json("make 'a pot' --to network --json");
    let hotkey = task["results"][0]["hotkey"].as_str().unwrap().to_owned();
    let mut pending = task.clone();
    pending["originals"][&hotkey] = json!({ "glb": "/original.glb", "bytes": 4, "ready": false });
    task["warnings"] = json!([{ "code": "source_mesh_missing", "message": "too large", "hotkey": hotkey }]);

    // The source mesh is refused after the client has seen the task end.
    let url = studio.server.url.clone();
    let relay = studio.runtime.block_on(Mock::start(move |asked| {
        let body = match asked.line.as_str() {
            "POST /v1/batches" => return answer(409, "", b""),
            "POST /v1/tasks" => &pending,
            line if line.starts_with("GET /v1/tasks?") => &json!({ "tasks": [task] }),
            line if line.starts_with("GET /v1/tasks/") && !line.contains("/results/") => &task,
            _ => return forwarded(asked, &url),
        };
        answer(200, "", body.to_string().as_bytes())
    }));
    let access = format!("--url {} --key {}", relay.url(), user.saved_key());
    let output = user.run(&format!("make 'a pot' --mesh --json {access}"));
    let stderr = String::from_utf8(output.stderr).unwrap();
    assert!(
        stderr.contains("warning: studio: too large") && stderr.contains("warning: rebuilding a mesh"),
        "{stderr}"
    );
    let printed: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!(printed["warnings"][0]["code"], "source_mesh_missing");
    assert_eq!(printed["warnings"].as_array().unwrap().last().unwrap()["code"], "mesh_rebuilt");
    user.is_told(&format!("objects list {access}"), 0, &["source_mesh_missing", "studio: too large"]);

    user.write("props.csv", "name,prompt\npot,a pot\nforgotten,\n");
    for _run in 0..2 {
        user.is_told(
            &format!("make props.csv --format stl {access}"),
            0,
            &["1 row with warnings", "warning: left out"],
        );
        let csv = studio.user.read_text("props-3d/results.csv");
        assert!(
            csv.contains("source_mesh_missing: studio: too large | ") && csv.contains("mesh_rebuilt: "),
            "{csv}"
        );
    }
}

#[test]
fn words_that_resemble_a_file_name_are_a_prompt_unless_a_list_is_meant() {
    let studio = Studio::new();
    let user = &studio.user;
    user.write("chair", "a pot\na cup\n");
    user.write("table/notes.txt", "");
    for prompt in ["a floppy disk labelled secrets.txt", "chair", "table"] {
        assert_eq!(user.json(&format!("make '{prompt}' --to network --json"))["prompt"], prompt);
    }
    for missing in ["'my props.csv'", "'the tavern props.csv' --yes"] {
        user.is_told(&format!("make {missing}"), 1, &["there is no file"]);
    }
    user.is_told("make chair --dry-run", 0, &["2 to make"]);
    assert_eq!(found(user, "").len(), 3);
    // The second command resumes the list that the first has begun.
    for list in ["./chair", "chair"] {
        user.is_told(&format!("make {list} --to network"), 0, &["2 rows, 2 saved"]);
    }
}

#[test]
fn miners_list_has_the_state_words_of_every_release() {
    let studio = Studio::new();
    until(|| studio.user.json("generators --json")["generators"][0]["state"] == "ready");
    studio.user.is_told("miners list", 0, &["\npresent  1500 ± 350 ", "\nready    1500 ± "]);
}
