//! `edge deploy` and `edge rotate`, with the real wrangler against a mock of Cloudflare's API.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpStream;
use std::process::{Child, Command, Stdio};

use serde_json::{Value, json};
use sn17_deploy::sdk::rows;
use sn17_deploy::stack::Stack;

use crate::operator::Operator;

const MOCK: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/cloudflare/mock_api.py");
const TOKEN: &str = "the-token-of-the-tests";

/// The mock, which ends when its standard input is closed.
struct Cloudflare {
    url: String,
    process: Child,
}

impl Cloudflare {
    fn start() -> Self {
        let mut python = Command::new("python3");
        python.arg(MOCK).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null());
        let mut process = python.spawn().unwrap();
        let url = BufReader::new(process.stdout.as_mut().unwrap()).lines().next().unwrap().unwrap();
        Self { url, process }
    }

    fn call(&self, request: &str, body: &str) -> Value {
        let mut connection = TcpStream::connect(self.url.trim_start_matches("http://")).unwrap();
        write!(connection, "{request} HTTP/1.0\r\nContent-Length: {}\r\n\r\n{body}", body.len()).unwrap();
        let mut response = String::new();
        connection.read_to_string(&mut response).unwrap();
        serde_json::from_str(response.split_once("\r\n\r\n").unwrap().1).unwrap()
    }

    fn state(&self) -> Value {
        self.call("GET /state", "")
    }

    fn variable(&self, name: &str) -> String {
        self.state()["bindings"][name]["text"].as_str().unwrap_or_default().to_owned()
    }

    /// Runs `sn17-aws edge …`, and checks its outcome and that it has printed no secret.
    #[track_caller]
    fn run(&self, operator: &Operator, line: &str, token: &str, expected: Result<&str, &str>) {
        let mut command = operator.command(&format!("sn17-aws edge {line}"));
        command
            .env("CLOUDFLARE_API_BASE_URL", format!("{}/client/v4", self.url))
            .env("CLOUDFLARE_API_TOKEN", token);
        let output = command.env_remove("CLOUDFLARE_ACCOUNT_ID").output().unwrap();
        let said = String::from_utf8([output.stderr, output.stdout].concat()).unwrap();
        let (Ok(words) | Err(words)) = expected;
        assert!(output.status.success() == expected.is_ok() && said.contains(words), "{line}:\n{said}");
        for secret in
            [self.variable("AWS_SECRET_ACCESS_KEY"), self.variable("SN17_API_KEY_SECRET"), TOKEN.to_owned()]
        {
            assert!(secret.is_empty() || !said.contains(&secret), "{line}:\n{said}");
        }
    }
}

impl Drop for Cloudflare {
    fn drop(&mut self) {
        // `wait` closes the standard input first.
        self.process.wait().unwrap();
    }
}

fn access_keys(operator: &Operator) -> Vec<String> {
    let user = Stack::get(&operator.account, "edges-edge").unwrap().output("WorkerUser").unwrap();
    let listed = operator.account.sdk.call("iam", "list_access_keys", json!({ "UserName": user })).unwrap();
    rows(&listed["AccessKeyMetadata"]).map(|key| key["AccessKeyId"].as_str().unwrap().to_owned()).collect()
}

/// The mock runs no code, so any module will do in a release whose Worker is not built.
fn provide_bundle() {
    let release = std::path::PathBuf::from(std::env::var_os("SN17_RELEASE").unwrap());
    let folder = release.join("share/sn17/edge/worker/build");
    if !folder.join("index.js").is_file() {
        std::fs::create_dir_all(&folder).unwrap();
        std::fs::write(folder.join("index.js"), "export default { fetch: () => new Response() };").unwrap();
    }
}

#[test]
#[ignore = "needs the emulator and Node.js; `cargo xtask ci aws-operations` runs it"]
fn one_command_deploys_the_worker_and_one_rotates_its_key() {
    let (operator, cloudflare) = (Operator::of("edges", "eu-west-1"), Cloudflare::start());
    provide_bundle();
    operator.succeeds("sn17-aws deploy Worker=none", "address");
    let deploy = format!("deploy --url {} --s3-bucket edges-code", cloudflare.url);
    cloudflare.run(&operator, &deploy, "", Err("CLOUDFLARE_API_TOKEN is not set"));
    cloudflare.run(&operator, &deploy, "a-wrong-token", Err("wrangler failed"));
    cloudflare.run(&operator, &deploy, TOKEN, Ok(&cloudflare.url));
    assert_eq!(operator.stack().parameter("EdgeUrl"), cloudflare.url);
    assert_eq!(cloudflare.variable("SN17_STACK_URL"), operator.stack().output("Url").unwrap());
    assert_eq!([cloudflare.variable("SN17_ADMIN_KEY"), cloudflare.variable("SN17_POLICY")], ["", ""]);
    let first_key = cloudflare.variable("AWS_ACCESS_KEY_ID");

    cloudflare.run(&operator, &deploy, TOKEN, Ok(&cloudflare.url));
    assert_eq!(
        (cloudflare.state()["uploads"].as_u64(), access_keys(&operator)),
        (Some(2), vec![first_key.clone()])
    );

    cloudflare.call("PUT /outage", "true");
    cloudflare.run(&operator, "rotate", TOKEN, Err("the mock has an outage"));
    let both_keys = access_keys(&operator);
    assert!(both_keys.len() == 2 && cloudflare.variable("AWS_ACCESS_KEY_ID") == first_key);
    cloudflare.call("PUT /outage", "false");
    cloudflare.run(&operator, "rotate", TOKEN, Ok(&format!("the old access key {first_key}")));
    let new_key = cloudflare.variable("AWS_ACCESS_KEY_ID");
    assert!(new_key != first_key && both_keys.contains(&new_key));
    assert_eq!(access_keys(&operator), [new_key]);

    cloudflare.run(&operator, "rotate spin", "", Err("another user's access key"));
    assert_eq!((&cloudflare.state()["uploads"], &cloudflare.state()["unexpected"]), (&json!(2), &json!([])));
}
