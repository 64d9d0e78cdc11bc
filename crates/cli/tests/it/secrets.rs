//! No secret appears in what `sn17` prints, logs, stores or sends to clients.
//!
//! Each secret is a different marker. The variables come from the program's help, so the test fails until a new secret
//! variable has a row in [`USES`]. `key_files` passes more kinds of files to more options.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on fails there")]

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD_NO_PAD;
use serde_json::{Value, json};
use sn17_test_support::harness::{Client, Network, Process, User, closed_url, until};
use sn17_test_support::mock_server::{Mock, answer};

use crate::user::new_user;

/// No output may have this many consecutive characters of a secret. The first eight characters of an API key are its name.
const FRAGMENT_CHARS: usize = 12;
const FILE_BYTES_MAX: usize = 1 << 20;
/// An option's value may hold a secret if its value name contains one of these.
const SECRET_VALUE_NAMES: [&str; 4] = ["KEY", "LINK", "URL", "JSON"];
/// These hold a path and a public address.
const NOT_SECRET: [&str; 2] = ["SN17_TLS_KEY", "SN17_VALIDATOR_HOTKEY"];
/// Variables that no help text mentions, with their value names.
const UNLISTED: [(&str, &str); 4] =
    [("SN17_COMFY_KEY", "KEY"), ("HF_TOKEN", "KEY"), ("HF_ENDPOINT", "URL"), ("HTTP_PROXY", "URL")];
const SERVE: &str = "serve --listen 127.0.0.1:0 --no-worker";
const DOCTOR_WITH_IMAGES: &str = "miner doctor --no-score --yes --generator '/bin/false {image}'";
/// The last line of the summary that `serve` prints.
const SERVING: &str = "\n  next";
const WARNED: &str = " WARN ";
/// The command ends by itself.
const ENDS: &str = "\0";

/// A secret variable, a command that uses it, and the output after which the command is stopped. `ECHO` is a server that
/// refuses every request, and repeats the request's key in its error.
const USES: &[(&str, &str, &str)] = &[
    ("FAL_KEY", "miner doctor --no-score --yes --generator fal@ECHO", ENDS),
    ("HF_ENDPOINT", "models get", ENDS),
    ("HF_TOKEN", "models get", ENDS),
    ("HTTP_PROXY", "miner doctor --no-score --generator http://generator.invalid", ENDS),
    ("MESHY_API_KEY", "miner doctor --no-score --yes --generator meshy@ECHO", ENDS),
    ("OPENAI_API_KEY", "DOCTOR_WITH_IMAGES --image-server ECHO", ENDS),
    ("REPLICATE_API_TOKEN", "miner doctor --no-score --yes --generator replicate:a/b@ECHO", ENDS),
    ("SN17_ADMIN_KEY", "status --url ECHO", ENDS),
    ("SN17_ADMIN_KEY", "admin smoke ECHO", ENDS),
    ("SN17_COLLECTOR", "prompts collect --hotkey hotkey", ENDS),
    ("SN17_COMFY_KEY", "miner doctor --no-score --yes --generator comfyui:workflow.json@ECHO", ENDS),
    ("SN17_EDGE_URL", "redirector --listen 127.0.0.1:0", " INFO "),
    ("SN17_FOLLOW_COLLECTOR", "SERVE --signer signer", WARNED),
    ("SN17_GATEWAYS", "SERVE --signer signer", " ERROR "),
    ("SN17_JOIN", "miner --procedural --no-score", ENDS),
    ("SN17_JUDGE_API_KEY", "judge try --pairs 1 --judge-url ECHO", ENDS),
    ("SN17_JUDGE_EXTRA_BODY", "SERVE --judge-url ECHO", SERVING),
    ("SN17_JUDGE_URL", "SERVE", SERVING),
    ("SN17_KEY", "login --url ECHO", ENDS),
    ("SN17_KEY", "objects list --url ECHO", ENDS),
    ("SN17_LLM_API_KEY", "prompts generate --count 1 --model m --endpoint ECHO", WARNED),
    ("SN17_LLM_EXTRA_BODY", "prompts generate --count 1 --model m --endpoint ECHO", WARNED),
    ("SN17_MODERATION_API_KEY", "SERVE --moderation-url ECHO", SERVING),
    ("SN17_MODERATION_EXTRA_BODY", "SERVE --moderation-url ECHO", SERVING),
    ("SN17_MODERATION_URL", "SERVE", SERVING),
    ("SN17_NOTIFY", "miner --procedural --no-score --hotkey hotkey --validator VALIDATOR", WARNED),
    ("SN17_PEERS", "SERVE", SERVING),
    ("SN17_PICTURE_KEY", "DOCTOR_WITH_IMAGES --image-server ECHO", ENDS),
    ("SN17_PICTURE_SERVER", "DOCTOR_WITH_IMAGES", ENDS),
    ("SN17_PROMPTS_KEY", "prompts generate --bundled --count 1 --submit ECHO", ENDS),
    ("SN17_PROMPT_EXTRA_BODY", "SERVE --competition --prompt-model m@ECHO", WARNED),
    ("SN17_PROMPT_IMAGE_MODEL", "SERVE --competition", SERVING),
    ("SN17_PROMPT_MODELS", "SERVE --competition", WARNED),
    ("SN17_PUBLIC_URL", "SERVE", SERVING),
    ("SN17_SUBTENSOR", "SERVE", " ERROR "),
    ("SN17_URL", "make 'a red lamp' --key k", ENDS),
    ("SN17_WALLET_PASSWORD", "signer --hotkey encrypted socket", ENDS),
    ("TRIPO_API_KEY", "miner doctor --no-score --yes --generator tripo@ECHO", ENDS),
];

/// Command lines with a secret in the wrong place. `KEY` is a key, and `SECRET_URL` a URL with a password or a token.
const MISTAKES: &[&str] = &[
    "status KEY",
    "status --admin-kye=KEY",
    "status --admin-key k --url SECRET_URL",
    "keys add KEY",
    "keys revoke KEY --admin-key k --url ECHO",
    "keys replace KEY --admin-key k --url ECHO",
    "admin smoke SECRET_URL --admin-key k",
    "login ECHO KEY",
    "login KEY",
    "login --url SECRET_URL --key k",
    "objects list SECRET_URL --limit 0",
    "serve SECRET_URL",
    "serve --listen SECRET_URL",
    "serve --validator-hotkey KEY",
    "miner --procedural --validator VALIDATOR --hotkey KEY",
    "miner doctor --no-score --generator SECRET_URL",
    "bench --generator builtin:noise --against SECRET_URL",
    "signer --hotkey 0xKEY socket",
];

const SECRET_FILES: [&str; 6] = [
    "data/admin-key",
    "data/api-key-secret",
    "data/tls/key.pem",
    ".config/sn17/own-networks.json",
    ".config/sn17/login.json",
    "hotkey",
];

/// The planted secrets, and the places where they have appeared.
#[derive(Clone, Default)]
struct Markers {
    planted: Vec<(String, String)>,
    leaks: BTreeSet<String>,
}

impl Markers {
    /// 64 hexadecimal digits, which also pass for an admin key or a seed.
    fn plant(&mut self, name: &str) -> String {
        let marker = String::from_iter(sn17_app::sha256(name.as_bytes()).map(|byte| format!("{byte:02x}")));
        self.add(name, &marker);
        marker
    }

    fn add(&mut self, name: &str, secret: &str) {
        assert!(secret.len() >= FRAGMENT_CHARS, "{name} is too short");
        self.planted.push((name.to_owned(), secret.to_owned()));
    }

    /// A URL with a password, a URL with a token, and an invalid URL with both.
    fn urls(&mut self, name: &str, base: &str) -> [String; 3] {
        let password = self.plant(&format!("the password in {name}"));
        self.add(
            &format!("the Basic header of {name}"),
            &BASE64_STANDARD_NO_PAD.encode(format!("me:{password}")),
        );
        let token = self.plant(&format!("the query of {name}"));
        let with_password = base.replace("://", &format!("://me:{password}@"));
        let invalid = format!("{}/?token={token}", with_password.replace("http", "ftp"));
        [with_password, format!("{base}/?token={token}"), invalid]
    }

    fn search(&mut self, place: &str, text: &str) {
        let words = text
            .lines()
            .flat_map(|line| line.as_bytes().windows(FRAGMENT_CHARS).map(move |part| (part, line)));
        let fragments: BTreeMap<&[u8], &str> = (self.planted.iter())
            .flat_map(|(name, secret)| {
                secret.as_bytes().windows(FRAGMENT_CHARS).map(move |part| (part, name.as_str()))
            })
            .collect();
        let found: BTreeMap<&str, &str> =
            words.filter_map(|(part, line)| Some((*fragments.get(part)?, line))).collect();
        self.leaks.extend(
            found.into_iter().map(|(name, line)| format!("{place} shows {name}:\n    {line:.400}\n")),
        );
    }

    /// Runs a command until it ends or prints `until`, and searches its output.
    fn run(&mut self, user: &User, line: &str, until: &str) {
        let mut process = user.start(line);
        let has_printed = process.wait_until(|process| output(process).find(until)).is_ok();
        assert!(
            has_printed || process.exit_status().is_some(),
            "sn17 {line} neither ends nor prints {until:?}"
        );
        process.kill();
        self.search(&format!("`sn17 {line}`"), &output(&process));
    }

    fn search_files(&mut self, user: &User, folder: &str) {
        // The store's journal is a large file of zeros.
        for (path, content) in
            user.files(folder).into_iter().filter(|(_, content)| content.len() < FILE_BYTES_MAX)
        {
            let name = path.strip_prefix(user.path("")).unwrap().display().to_string();
            self.search(&name, &String::from_utf8_lossy(&content));
        }
    }
}

fn output(process: &Process) -> String {
    process.stdout() + &process.stderr()
}

/// A variable's value name, and the first command that has it.
struct Variable {
    value_name: String,
    command: String,
}

impl Variable {
    fn is_secret(&self) -> bool {
        SECRET_VALUE_NAMES.iter().any(|name| self.value_name.contains(name))
    }
}

/// The variables of all options, and the variables for keys that a help text or a preset mentions.
fn variables() -> BTreeMap<String, Variable> {
    let user = new_user();
    user.stdout("manual .");
    let mut found = BTreeMap::new();
    let mut add = |name: &str, value_name: &str, command: &str| {
        let variable = Variable { value_name: value_name.to_owned(), command: command.to_owned() };
        found.entry(name.to_owned()).or_insert(variable);
    };
    let presets = user.files(concat!(env!("CARGO_MANIFEST_DIR"), "/../generator/presets"));
    let mut texts = String::from_utf8(presets.into_values().flatten().collect()).unwrap();
    for page in user.files("").into_values() {
        let page = String::from_utf8(page).unwrap().replace("\\-", "-");
        let (_, synopsis) = page.split_once(".SH SYNOPSIS\n\\fBsn17").unwrap();
        let (command, _) = synopsis.split_once("\\fR").unwrap();
        let help = user.stdout(&format!("{command} --help"));
        let mut value_name = "";
        let words = Vec::from_iter(help.split_whitespace());
        for pair in words.windows(2) {
            if pair[0].starts_with("--") && pair[1].starts_with('<') {
                value_name = pair[1];
            } else if pair[0] == "[env:" {
                let name = pair[1].trim_end_matches(']');
                add(name, if name.ends_with("_URL") { "URL" } else { value_name }, command);
                value_name = "";
            }
        }
        texts += &help;
    }
    for word in texts.split(|letter: char| {
        !letter.is_ascii_uppercase() && !letter.is_ascii_digit() && !"_<".contains(letter)
    }) {
        if !word.starts_with('<')
            && ["_KEY", "_TOKEN", "_PASSWORD", "_SECRET"].iter().any(|end| word.ends_with(end))
        {
            add(word, "KEY", "serve");
        }
    }
    for (name, value_name) in UNLISTED {
        add(name, value_name, "serve");
    }
    found
}

/// The program's output must not depend on a variable's value until it uses the variable.
fn print_help(markers: &mut Markers, variables: &BTreeMap<String, Variable>) {
    let commands =
        BTreeSet::from_iter(variables.values().map(|variable| format!("{} --help", variable.command)));
    let values = Vec::from_iter(variables.keys().map(|name| (name, markers.plant(name))));
    for form in ["VALUE", "VALUE # production", "\"VALUE\"", "'VALUE'\r"] {
        let mut user = new_user();
        for (name, marker) in &values {
            user.set_variable(name, form.replace("VALUE", marker));
        }
        for line in [
            "--version",
            "--help",
            "serve --help",
            "serve",
            "status --data none",
            "miner",
            "completions bash",
            "manual .",
        ] {
            markers.run(&user, line, ENDS);
        }
        if form == "VALUE" {
            commands.iter().for_each(|line| markers.run(&user, line, ENDS));
        }
        markers.search_files(&user, "");
    }
}

struct Scene {
    echo: String,
    hotkey: Vec<u8>,
    validator: String,
}

impl Scene {
    fn user(&self) -> User {
        let mut user = new_user();
        user.set_variable("RUST_LOG", "trace");
        // No request leaves this machine, whatever a command makes of a broken URL.
        user.set_variable("ALL_PROXY", closed_url());
        user.write("encrypted", [&b"$NACL"[..], &[17; 64]].concat());
        user.write("hotkey", &self.hotkey);
        user.write("workflow.json", r#"{"1": {"class_type": "Make", "inputs": {"text": "{prompt}"}}}"#);
        user.set_variable("HF_ENDPOINT", &self.echo);
        user
    }

    fn line(&self, line: &str) -> String {
        let line = line.replace("SERVE", SERVE).replace("DOCTOR_WITH_IMAGES", DOCTOR_WITH_IMAGES);
        line.replace("ECHO", &self.echo).replace("VALIDATOR", &self.validator)
    }
}

fn check_uses(variables: &BTreeMap<String, Variable>) {
    let secret = variables.iter().filter(|(_, variable)| variable.is_secret()).map(|(name, _)| name.as_str());
    let secret = secret.filter(|name| !NOT_SECRET.contains(name));
    let used = BTreeSet::from_iter(USES.iter().map(|(name, ..)| *name));
    assert_eq!(BTreeSet::from_iter(secret), used, "each secret variable needs a row in USES");
}

fn use_variables(
    markers: &mut Markers,
    variables: &BTreeMap<String, Variable>,
    scene: &Scene,
    uses: &[(&str, &str, &str)],
) {
    for (name, line, last_words) in uses {
        let (marker, value_name) = (markers.plant(name), &variables[*name].value_name);
        let values = if value_name.contains("URL") {
            let model = if value_name.contains('@') { "m@" } else { "" };
            Vec::from(markers.urls(name, &scene.echo).map(|url| format!("{model}{url}")))
        } else if value_name.contains("JSON") {
            vec![json!({ "api_key": marker }).to_string(), format!(r#"{{"api_key": "{marker}"#)]
        } else if value_name.contains("LINK") {
            vec![format!("sn17://{}/{marker}", scene.echo.trim_start_matches("http://")), marker]
        } else {
            vec![format!("{marker}\u{200b}é{marker}"), marker]
        };
        for value in values {
            let mut user = scene.user();
            user.set_variable(name, value);
            markers.run(&user, &scene.line(line), last_words);
            markers.search_files(&user, "data");
        }
    }
}

fn make_mistakes(markers: &mut Markers, scene: &Scene) {
    let (key, urls) = (markers.plant("a misplaced key"), markers.urls("a typed URL", &scene.echo));
    for line in MISTAKES {
        let line = scene.line(line).replace("KEY", &key);
        for line in BTreeSet::from_iter(urls.iter().map(|url| line.replace("SECRET_URL", url))) {
            markers.run(&scene.user(), &line, ENDS);
        }
    }
}

/// Everything that a client can read about its tasks and the network.
fn read_as_client(client: &Client, task: &str) -> String {
    let paths = [
        "/",
        "/v1/tasks",
        "/v1/tasks/TASK",
        "/get_status?id=TASK",
        "/v1/generators",
        "/v1/miners",
        "/v1/rules",
        "/get_load",
        "/get_version",
        "/leaderboard",
        "/healthz",
        "/readyz",
        "/metrics",
        "/admin/status",
    ];
    String::from_iter(paths.map(|path| response(client, "GET", &path.replace("TASK", task), None) + "\n"))
}

fn response(client: &Client, method: &str, path: &str, body: Option<&Value>) -> String {
    String::from_utf8_lossy(&client.send(method, path, body).unwrap().1).into_owned()
}

/// Registers the secrets that a network has generated.
fn add_generated_secrets(markers: &mut Markers, user: &User) {
    markers.add("the admin key", &user.admin_key());
    markers.add("the secret of API keys", user.read_text("data/api-key-secret").trim());
    markers.add("the saved login", &user.saved_key());
    // The first characters name the algorithm, and the last ones are the public key.
    let pem = String::from_iter(user.read_text("data/tls/key.pem").lines().skip(1));
    markers.add("the TLS key", &pem[48..88]);
}

fn run_network(markers: &mut Markers, scene: &Scene) {
    let mut user = scene.user();
    for name in ["MESHY_API_KEY", "SN17_JUDGE_API_KEY", "SN17_MODERATION_API_KEY"] {
        user.set_variable(name, markers.plant(name));
    }
    let options = "SERVE --generator meshy@ECHO --judge-url ECHO --moderation-url ECHO --moderation-optional";
    let mut network = Network::of(user.start(&scene.line(options))).unwrap();
    add_generated_secrets(markers, &user);

    // These commands print a new secret, as they must.
    let key = user.stdout("keys add --owner ann");
    let new_key = user.stdout(&format!("keys replace {key}"));
    let link = user.stdout("keys invite bo --team props");
    let token = link.split("/login/").nth(1).unwrap().split_whitespace().next().unwrap();
    let client = network.client(&new_key);
    markers.add("a replaced API key", &key);
    markers.add("an API key", &new_key);
    markers.add("a login link", token);
    markers.add("a webhook secret", client.get("/v1/usage").unwrap()["webhook_secret"].as_str().unwrap());

    let task = client.post("/v1/tasks", &json!({ "prompt": "a red lamp" })).unwrap();
    network.process.wait_for(&scene.echo);
    let mut responses = read_as_client(&client, task["id"].as_str().unwrap());
    let wrong = markers.plant("a wrong key");
    for stranger in [network.client(&key), network.client(&wrong), Client::admin(&network.url, &wrong)] {
        responses += &read_as_client(&stranger, task["id"].as_str().unwrap());
    }
    responses += &response(&client, "GET", &format!("/v1/tasks?api_key={new_key}"), None);
    responses += &response(&client, "POST", "/v1/login", Some(&json!({ "token": wrong })));
    markers.search("a response", &responses);

    for line in [
        "status",
        "status --json",
        "keys list --json",
        "miners list",
        "objects list",
        "backup backup",
        &format!("login --url {} --key {new_key}", network.url),
        &format!("keys revoke {new_key}"),
        &format!("keys revoke {new_key}"),
        &format!("keys move {wrong} --team props"),
        &format!("keys revoke {}/#/login/{token}", network.url),
        "objects list",
    ] {
        markers.run(&user, line, ENDS);
    }
    network.process.signal("TERM");
    network.process.wait();
    markers.search("the network's log", &output(&network.process));
    markers.search_files(&user, "backup/started-with");

    for file in SECRET_FILES {
        misuse_file(markers, &mut user, file);
    }
}

/// A generator's output is not for clients, whether or not it looks like a key.
fn print_secrets_as_generator(markers: &mut Markers, scene: &Scene) {
    let key = markers.plant("a generator's key");
    let error = json!({ "error": format!("wrong key {key}") }).to_string();
    markers.add("a generator's output", "purple walrus juggling turnips");
    for output in [&scene.hotkey, error.as_bytes(), b"purple walrus juggling turnips"] {
        let mut user = scene.user();
        user.set_variable("SERVICE_API_KEY", &key);
        user.write("output", output);
        let network = user.serve(r#"--no-worker --generator "/bin/sh -c '/bin/cat output' {prompt}""#);
        let client = network.client(&user.saved_key());
        let task = client.post("/v1/tasks", &json!({ "prompt": "a red lamp" })).unwrap();
        until(|| client.get("/v1/generators").unwrap()["generators"][0]["state"] == "paused");
        markers.search("a response", &read_as_client(&client, task["id"].as_str().unwrap()));
    }
}

/// Passes a secret file in place of another file, passes its content in place of its path, and damages it.
fn misuse_file(markers: &mut Markers, user: &mut User, file: &str) {
    for line in ["policy FILE", "spz info FILE", "make FILE --dry-run", "signer --hotkey FILE missing/socket"]
    {
        markers.run(user, &line.replace("FILE", file), ENDS);
    }
    let content = user.read_text(file);
    for (name, line) in
        [("SN17_TLS_KEY", "serve --tls-certificate none"), ("SN17_HOTKEY_FILE", "signer socket")]
    {
        user.set_variable(name, content.trim());
        markers.run(user, line, ENDS);
        user.remove_variable(name);
    }
    user.write(file, format!("{{[\"é {content}"));
    let line = if Path::new(file).starts_with(".config") { "objects list" } else { SERVE };
    markers.run(user, line, SERVING);
    user.write(file, content);
}

#[test]
fn no_secret_appears_in_any_output() {
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let echo = runtime.block_on(Mock::start(|asked| {
        let is_key = |header: &&str| header.contains("key") || header.contains("bearer");
        let keys = Vec::from_iter(asked.headers.lines().filter(is_key)).join(", ");
        let message = format!("wrong key in {keys}");
        let body = json!({ "message": message, "detail": message, "error": { "message": message } });
        answer(401, "content-type: application/json\r\n", body.to_string().as_bytes())
    }));
    let mut markers = Markers::default();
    let owner = new_user();
    owner.stdout("miner new-key hotkey");
    let wallet: Value = serde_json::from_slice(&owner.read("hotkey")).unwrap();
    markers.add("a hotkey's seed", wallet["secretSeed"].as_str().unwrap());
    let validator = format!("{}@{}", wallet["ss58Address"].as_str().unwrap(), closed_url());
    let scene = Scene { echo: echo.url(), hotkey: owner.read("hotkey"), validator };
    let variables = variables();
    check_uses(&variables);

    let (first_uses, last_uses) = USES.split_at(USES.len() / 2);
    let parts: [&(dyn Fn(&mut Markers) + Sync); _] = [
        &|markers| print_help(markers, &variables),
        &|markers| use_variables(markers, &variables, &scene, first_uses),
        &|markers| use_variables(markers, &variables, &scene, last_uses),
        &|markers| make_mistakes(markers, &scene),
        &|markers| run_network(markers, &scene),
        &|markers| print_secrets_as_generator(markers, &scene),
    ];
    std::thread::scope(|threads| {
        for part in parts {
            let mut markers = markers.clone();
            threads.spawn(move || {
                part(&mut markers);
                assert!(markers.leaks.is_empty(), "\n{}", String::from_iter(markers.leaks));
            });
        }
    });
}
