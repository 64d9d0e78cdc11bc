//! `sn17 votes` and what follows a choice, on a network whose generator `green` makes green objects, and `red` red ones.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on fails there")]

use std::fs;
use std::io::{BufRead as _, BufReader, Write as _};
use std::process::{ChildStdout, Stdio};

use serde_json::{Value, json};
use sn17_splat::SpzDialect;
use sn17_splat::procedural::{self, Quality};
use sn17_test_support::harness::{Network, Process, User, until};
use sn17_test_support::judge_server::{ModelServer, Picture, greener};
use sn17_test_support::mock_server::{Mock, answer};
use tokio::runtime::Runtime;

use crate::lists::found;
use crate::user::new_user;

const MAKE_LIST: &str = "make props.csv --to network";

struct Studio {
    server: Network,
    user: User,
    generators: [Mock; 2],
    runtime: Runtime,
}

impl Studio {
    /// With `--simulate` all results have the same score, and no pictures.
    fn new(scoring: &str) -> Self {
        let user = new_user();
        user.write(
            "policy.json",
            r#"{"on_demand": {"absent_secs": 300}, "submissions": {"threshold": 0.0}}"#,
        );
        let runtime = Runtime::new().unwrap();
        let generators = ["a green apple", "a red chair"].map(|prompt| {
            let splats = procedural::object(prompt, Quality::Intact, 17);
            let spz = sn17_splat::encode_spz(&splats, SpzDialect::Network, 1).unwrap();
            runtime.block_on(Mock::start(move |asked| {
                answer(200, "", if asked.line.starts_with("POST") { &spz } else { b"" })
            }))
        });
        let [green, red] = generators.each_ref().map(Mock::url);
        let miners = format!("--generator {green} --name green --generator {red} --name red");
        let server = user.serve(&format!("{scoring} --policy policy.json {miners}"));
        until(|| user.json("generators --json").to_string().matches("\"ready\"").count() == 2);
        Self { server, user, generators, runtime }
    }

    /// Returns the task's id.
    fn make(&self, wish: &str) -> String {
        let task = self.user.json(&format!("make {wish} --to network --json"));
        assert_eq!(task["results"].as_array().unwrap().len(), 2, "{task}");
        task["id"].as_str().unwrap().to_owned()
    }
}

/// The generators of the latest task's results, the best first.
fn ranking(user: &User) -> [String; 2] {
    let task = &found(user, "")[0];
    let hotkeys = [0, 1].map(|rank| task["results"][rank]["hotkey"].as_str().unwrap());
    hotkeys.map(|hotkey| task["miner_names"][hotkey].as_str().unwrap().to_owned())
}

/// A command that is answered line by line.
pub(crate) struct Dialogue {
    command: Process,
    output: BufReader<ChildStdout>,
}

impl Dialogue {
    fn start(user: &User, line: &str) -> Self {
        let mut command =
            Process::start_uncaptured(user.command(line).stdin(Stdio::piped()).stdout(Stdio::piped()));
        Self { output: BufReader::new(command.child.stdout.take().unwrap()), command }
    }

    /// An MCP server that is ready for calls.
    pub(crate) fn with_mcp(user: &User, folder: &str) -> Self {
        let mut server = Self::start(user, &format!("mcp --folder {folder}"));
        let client = json!({ "name": "test", "version": "1" });
        server.request(
            "initialize",
            json!({ "protocolVersion": "2025-06-18", "capabilities": {}, "clientInfo": client }),
        );
        server.say(json!({ "jsonrpc": "2.0", "method": "notifications/initialized" }));
        server
    }

    fn say(&mut self, line: impl std::fmt::Display) {
        writeln!(self.command.child.stdin.as_mut().unwrap(), "{line}").unwrap();
    }

    #[track_caller]
    fn read_until(&mut self, words: &str) -> String {
        let mut text = String::new();
        while !text.contains(words) {
            assert!(self.output.read_line(&mut text).unwrap() > 0, "no `{words}` in:\n{text}");
        }
        text
    }

    /// The answer of an MCP server.
    pub(crate) fn request(&mut self, method: &str, params: Value) -> String {
        self.say(json!({ "jsonrpc": "2.0", "id": 1, "method": method, "params": params }));
        self.read_until("\"id\":1")
    }
}

/// The number of the green result in a picture whose last two panels are the results.
fn green_number(user: &User) -> u32 {
    let sheet = image::open(user.path("seen.png")).unwrap();
    let panels = sheet.width() / 1000;
    let width = sheet.width() / panels;
    let green = |number: &u32| {
        let pixels = sheet.crop_imm((panels + number - 3) * width, 0, width, sheet.height()).into_rgb8();
        Picture { media_type: String::new(), pixels }.green()
    };
    [1, 2].into_iter().max_by_key(green).unwrap()
}

#[test]
fn a_choice_is_what_make_gives_and_is_rated_exported_changed_and_withdrawn() {
    let studio = Studio::new("--simulate");
    let user = &studio.user;
    let id = studio.make("'a pot' --name '=1+1' --tag pots");
    let [best, second] = ranking(user);
    let fetch = format!("make --task {id} --to network");
    user.is_told(&fetch, 0, &["too close to call", &format!("sn17 votes blind {id}")]);
    user.is_told("objects list --undecided", 0, &[&id, "too close to call"]);
    user.is_told("judge try --votes", 1, &["no result is preferred"]);
    user.is_told("votes blind", 1, &["1 task had to be skipped"]);
    user.is_told(&format!("votes prefer {id} blue"), 1, &[&format!("`blue`: choose among {best}, {second}")]);

    for _repeat in 0..2 {
        user.is_told(
            &format!("votes prefer {id} {second}"),
            0,
            &[&format!("downloads the result of {second}")],
        );
    }
    let whose = format!("operator prefers the result of {second}; the judge prefers the result of {best}");
    user.is_told(&fetch, 0, &[&format!("by miner {second}"), &whose]);
    assert!(found(user, "--undecided").is_empty());
    let listed = user.json("generators --json");
    let people = &listed["generators"][0]["people"];
    let rating =
        format!("{:.0} ± {:.0}", people["rating"].as_f64().unwrap(), people["margin"].as_f64().unwrap());
    let head_to_head = format!("{second} against {best}  1    0     0");
    for command in ["generators", "miners list"] {
        user.is_told(command, 0, &[&rating, "People cannot yet tell", "0 of 1 preference.", &head_to_head]);
    }

    let table = String::from_utf8(user.run("votes export --tag pots").stdout).unwrap().replace('"', "");
    let rows: Vec<Vec<&str>> = table.lines().map(|line| line.split(',').collect()).collect();
    let column = |name: &str| {
        let place = rows[0].iter().position(|heading| *heading == name).unwrap();
        rows[1..].iter().map(|row| row[place]).collect::<Vec<_>>()
    };
    assert_eq!(column("name"), ["'=1+1"; 2]);
    assert_eq!(column("generator"), [second.as_str(), best.as_str()]);
    assert_eq!([column("chosen"), column("judges_best")], [["true", "false"], ["false", "true"]]);
    assert!(column("iqa")[0].parse::<f64>().is_ok());
    assert_eq!(user.json("votes export --json")["tasks"][0]["name"], "=1+1");
    user.is_told("votes export --tag cups", 0, &["0 votes"]);
    user.is_told("votes export --tag ''", 1, &["a tag is empty"]);
    user.write("mine/choices.json", "[1]");
    user.is_told("votes export --objects mine", 1, &["not an earlier export"]);

    user.is_told(&format!("votes equal {id}"), 0, &["finds the results equal", &format!("result of {best}")]);
    user.is_told(&format!("votes neither {id}"), 0, &["finds no result good"]);
    user.is_told(&format!("votes withdraw {id}"), 0, &["nobody has voted"]);
    assert_eq!(found(user, "--undecided").len(), 1);
}

#[test]
fn a_blind_run_goes_on_after_a_task_with_one_result() {
    let studio = Studio::new("--simulate");
    let user = &studio.user;
    let single = &user.json("make 'a cup' --results 1 --to network --json")["id"];
    let pair = studio.make("'a pot'");
    user.is_told(&format!("votes blind {single} {pair}"), 1, &["two or more results", "[2/2] a pot"]);
}

#[test]
fn an_exported_folder_keeps_other_tags_and_deleted_tasks_but_no_withdrawn_choice() {
    let studio = Studio::new("--simulate");
    let user = &studio.user;
    let [pot, cup] = ["'a pot' --tag pots", "'a cup' --tag cups"].map(|wish| studio.make(wish));
    for id in [&pot, &cup] {
        user.is_told(&format!("votes prefer {id} red"), 0, &[]);
    }
    user.is_told("votes export --objects chosen --tag pots", 0, &["1 vote of 1 task"]);
    user.is_told("votes export --objects chosen --tag cups", 0, &["2 votes of 2 tasks"]);

    user.is_told(&format!("objects delete {pot}"), 0, &[]);
    user.is_told(&format!("votes withdraw {cup}"), 0, &[]);
    user.is_told("votes export --objects chosen", 0, &["1 vote of 1 task"]);
    assert!(user.read_text("chosen/choices.json").contains(&pot));
}

#[test]
fn who_was_overruled_by_a_colleague_can_prefer_the_same_result_again() {
    let studio = Studio::new("--simulate");
    let user = &studio.user;
    let [ann, ben] = ["Ann", "Ben"].map(|owner| {
        let key =
            String::from_utf8(user.run(&format!("keys add --owner {owner} --team props")).stdout).unwrap();
        format!("--url {} --key {}", studio.server.url, key.trim())
    });
    let id = studio.make(&format!("'a pot' {ann}"));
    for (access, generator) in [(&ann, "red"), (&ben, "green"), (&ann, "red")] {
        let prefer = format!("votes prefer {id} {generator} {access}");
        user.is_told(&prefer, 0, &[&format!("downloads the result of {generator}")]);
    }
}

#[test]
fn a_list_follows_a_choice_and_its_withdrawal_without_losing_a_file_or_paying() {
    let studio = Studio::new("--simulate");
    let user = &studio.user;
    let read = |name: &str| fs::read(user.path("props-3d").join(name)).unwrap();
    let run_again = || {
        let row = &user.json(&format!("{MAKE_LIST} --json"))["rows"][0];
        ["file", "made_by", "choice"].map(|member| row[member].as_str().unwrap()).join(", ")
    };
    user.write("props.csv", "name,prompt\npot,a pot\n");
    user.is_told(MAKE_LIST, 0, &["too close to call: 1 row"]);
    let id = &found(user, "")[0]["id"];
    let [best, second] = ranking(user);
    let first_file = read("pot.spz");

    user.is_told(&format!("votes prefer {id} {best}"), 0, &[]);
    assert_eq!(run_again(), format!("pot.spz, {best}, preferred by operator"));
    for _round in 0..2 {
        user.is_told(&format!("votes withdraw {id}"), 0, &[]);
        assert_eq!(run_again(), format!("pot.spz, {best}, too close to call"));
        user.is_told(&format!("votes prefer {id} {second}"), 0, &[]);
        assert_eq!(run_again(), format!("pot.spz, {second}, preferred by operator"));
    }
    user.is_told(&format!("objects delete {id}"), 0, &[]);
    assert_eq!(run_again(), format!("pot.spz, {second}, preferred by operator"));

    assert!(read("previous/pot.v1.spz") == first_file && read("pot.spz") != first_file);
    for report in ["results.csv", "contact-sheet.html"] {
        let text = String::from_utf8(read(report)).unwrap();
        assert!(text.contains("pot.spz") && text.contains("preferred by operator"), "{text}");
    }
    for generator in &studio.generators {
        assert_eq!(generator.asked().iter().filter(|asked| asked.line.starts_with("POST")).count(), 1);
    }
}

#[test]
fn an_assistant_is_told_of_a_close_call_and_records_the_users_choice() {
    let studio = Studio::new("--simulate");
    let id = studio.make("'a pot'");
    let mut server = Dialogue::with_mcp(&studio.user, "objects");
    for (tool, arguments, words) in [
        ("find_objects", json!({ "undecided": true }), id.as_str()),
        ("look_at_object", json!({ "task": id }), "too close to call; show the user"),
        ("prefer_object", json!({ "task": id, "rank": 2 }), "give either `generator`"),
        ("prefer_object", json!({ "task": id, "generator": "red" }), "downloads the result of red"),
        ("look_at_object", json!({ "task": id }), "operator prefers the result of red"),
        ("find_objects", json!({ "undecided": true }), "no object found"),
        ("list_generators", json!({}), "red against green"),
        ("prefer_object", json!({ "task": id, "verdict": "withdraw" }), "nobody has voted"),
    ] {
        let said = server.request("tools/call", json!({ "name": tool, "arguments": arguments }));
        assert!(said.contains(words), "{said}");
    }
}

#[test]
#[ignore = "renders and scores on a running network; `cargo xtask ci long` runs it"]
fn an_undo_that_fails_does_not_skip_the_task_that_is_shown() {
    let studio = Studio::new("--models synthetic");
    let user = &studio.user;
    let [pot, cup] = ["'a pot'", "'a cup'"].map(|wish| studio.make(wish));
    let mut blind = Dialogue::start(user, &format!("votes blind {pot} {cup}"));
    blind.say("n");
    blind.read_until("[2/2] a cup");

    user.is_told(&format!("objects delete {pot}"), 0, &[]);
    blind.say("u\ne");

    assert!(blind.read_until("votes cast").contains("\"a pot\" could not be withdrawn"));
    assert_eq!(found(user, "")[0]["choices"][0]["verdict"], "equal");
}

#[test]
#[ignore = "renders and scores on a running network; `cargo xtask ci long` runs it"]
fn blind_choices_are_made_by_pictures_and_measure_a_judge_also_from_a_folder() {
    let studio = Studio::new("--models synthetic");
    let user = &studio.user;
    studio.make("'a pot' --tag props -o pot.spz");
    let from_picture = studio.make("--image pot.spz.png --tag props");
    user.is_told("votes blind --tag sets", 0, &["no undecided task"]);
    let mut mistaken = Dialogue::start(user, "votes blind");
    mistaken.say("3\nn\nu\ns");
    assert!(mistaken.read_until("0 votes cast").contains("is withdrawn"));

    let mut blind = Dialogue::start(user, "votes blind --tag props --save-image seen.png");
    assert_eq!(blind.read_until("seen.png"), "[1/2] generated from the unnumbered image\nsee seen.png\n");
    blind.say(3 - green_number(user));
    assert!(blind.read_until("seen.png").ends_with("the result of red\n\n[2/2] a pot\nsee seen.png\n"));
    let number = green_number(user);
    blind.say(number);
    let revealed = blind.read_until("2 votes cast");
    assert!(
        revealed.contains(&format!("{number}  green")) && revealed.contains("prefers the result of green")
    );
    assert_eq!(found(user, "")[0]["choices"][0]["blind"], true);

    let address = "127.0.0.1:0".parse().unwrap();
    let judge = studio.runtime.block_on(ModelServer::start(address, None, greener)).unwrap();
    let trial = format!("judge try --judge-url {} --votes", judge.url());
    user.is_told(&trial, 0, &["makes 4 calls", "50 % (1 of 2)", &from_picture, "prefer red to green"]);
    assert_eq!(judge.received().iter().map(|asked| asked.pictures.len()).collect::<Vec<_>>(), [3, 3, 2, 2]);
    assert_eq!(user.files("sn17-judge").len(), 1);

    user.is_told("votes export --objects chosen", 0, &["2 votes of 2 tasks"]);
    drop(studio.server);
    assert_eq!(user.files(format!("chosen/{from_picture}")).len(), 5);
    let latest = user.json(&format!("{trial} chosen --pairs 1 --json"));
    assert!(latest["pairs"] == 1 && latest["verdicts"][0]["verdict"] == "wrong", "{latest}");
    user.is_told("judge try --votes chosen --models synthetic", 0, &["makes 0 calls", "SYNTHETIC", "of 2)"]);

    let biased = ModelServer::start(address, None, |_| Ok(r#"{"issues": "", "worst": 2}"#.to_owned()));
    let biased = studio.runtime.block_on(biased).unwrap();
    user.is_told(
        &format!("judge try --votes chosen --judge-url {}", biased.url()),
        0,
        &["drawn            100 %"],
    );

    // Four pairs, of which a judge that refuses every call gets only three.
    let index: Value = serde_json::from_slice(&user.read("chosen/choices.json")).unwrap();
    user.write("chosen/choices.json", json!({ "tasks": vec![&index["tasks"][1]; 4] }).to_string());
    let broken =
        studio.runtime.block_on(ModelServer::start(address, None, |_| Err("no credit".to_owned()))).unwrap();
    user.is_told(
        &format!("judge try --votes chosen --judge-url {}", broken.url()),
        1,
        &["(3 of 3)", "responded with 400"],
    );
}
