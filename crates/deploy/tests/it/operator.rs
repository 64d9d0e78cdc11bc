//! Somebody with the release's programs, an empty folder and the emulator's credentials.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::io::{BufRead, BufReader};
use std::os::unix::fs::PermissionsExt as _;
use std::path::PathBuf;
use std::process::{Command, Stdio};

use serde_json::{Value, json};
use sn17_aws::schema::row::{Attribute, Row};
use sn17_deploy::account::Account;
use sn17_deploy::emulator_proxy;
use sn17_deploy::stack::Stack;
use sn17_store::{Clock, Embedded, Options};
use sn17_test_support::harness::{self, Process};

use crate::network::Network;

pub(crate) struct Operator {
    pub(crate) account: Account,
    pub(crate) release: PathBuf,
    home: tempfile::TempDir,
    stack: &'static str,
    /// Environment variables to set or to unset for all commands.
    variables: BTreeMap<&'static str, Option<&'static str>>,
    /// The search path for programs, if the test has installed any.
    search_path: Option<OsString>,
}

impl Operator {
    pub(crate) fn of(stack: &'static str, region: &str) -> Self {
        let Some(release) = std::env::var_os("SN17_RELEASE") else {
            panic!("cannot run here: SN17_RELEASE is not set");
        };
        assert!(
            std::env::var("AWS_ENDPOINT_URL").unwrap().starts_with("http://127.0.0.1:"),
            "only for an emulator"
        );
        let account = Account::open(vec![("AWS_REGION".to_owned(), Some(region.to_owned()))]).unwrap();
        let bucket = json!({ "Bucket": format!("{stack}-code"), "CreateBucketConfiguration": { "LocationConstraint": region } });
        account.sdk.call("s3", "create_bucket", bucket).unwrap();
        // The key of whoever runs the tests must not reach the emulator.
        let variables = [("MESHY_API_KEY", None)].into();
        Self {
            account,
            release: release.into(),
            home: tempfile::tempdir().unwrap(),
            stack,
            variables,
            search_path: None,
        }
    }

    pub(crate) fn set_variable(&mut self, name: &'static str, value: Option<&'static str>) {
        self.variables.insert(name, value);
    }

    /// Puts a script before the machine's program of that name.
    pub(crate) fn install_program(&mut self, name: &str, script: &str) {
        std::fs::write(self.path(name), script).unwrap();
        std::fs::set_permissions(self.path(name), std::fs::Permissions::from_mode(0o755)).unwrap();
        let present = std::env::var_os("PATH").unwrap();
        let folders = [self.home.path().to_owned()].into_iter().chain(std::env::split_paths(&present));
        self.search_path = Some(std::env::join_paths(folders).unwrap());
    }

    /// The same with the files of a release in the folder.
    pub(crate) fn with_released(self, name: &str) -> Self {
        sn17_test_support::fixtures::unpack_released(name, self.home.path());
        self
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.home.path().join(name)
    }

    pub(crate) fn read(&self, name: &str) -> String {
        std::fs::read_to_string(self.path(name)).unwrap()
    }

    /// A command line. Those of `sn17-aws` get the operator's stack.
    pub(crate) fn command(&self, line: &str) -> Command {
        let words: Vec<&str> = line.split_whitespace().collect();
        let mut command = Command::new(self.release.join("bin").join(words[0]));
        command.args(&words[1..]).current_dir(&self.home).stdin(Stdio::null());
        command.env("XDG_CONFIG_HOME", self.home.path()).env("AWS_REGION", &self.account.region);
        command.envs(self.search_path.iter().map(|path| ("PATH", path)));
        for (name, value) in &self.variables {
            match value {
                Some(value) => command.env(name, value),
                None => command.env_remove(name),
            };
        }
        if let ["sn17-aws", action, ..] = words[..] {
            command.args(["--stack", self.stack]);
            let needs_bucket = matches!(action, "deploy" | "restore") && !line.contains("--s3-bucket");
            command.args(needs_bucket.then(|| format!("--s3-bucket={}-code", self.stack)));
        }
        command
    }

    #[track_caller]
    pub(crate) fn succeeds(&self, line: &str, words: &str) -> String {
        self.ends(line, true, words)
    }

    #[track_caller]
    pub(crate) fn fails(&self, line: &str, words: &str) -> String {
        self.ends(line, false, words)
    }

    #[track_caller]
    fn ends(&self, line: &str, is_success: bool, words: &str) -> String {
        let output = self.command(line).output().unwrap();
        let said = String::from_utf8([output.stderr, output.stdout].concat()).unwrap();
        assert!(
            output.status.success() == is_success && said.contains(words),
            "{line}: {}, expected `{words}` in:\n{said}",
            output.status
        );
        said
    }

    /// Kills a command as soon as it has said these words.
    #[track_caller]
    pub(crate) fn kills(&self, line: &str, words: &str) {
        let mut child = self.command(line).stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
        let (mut lines, mut said) = (BufReader::new(child.stderr.take().unwrap()), String::new());
        while !said.contains(words) && lines.read_line(&mut said).unwrap() > 0 {}
        child.kill().unwrap();
        child.wait().unwrap();
        assert!(said.contains(words), "{line} has not come to `{words}`:\n{said}");
    }

    pub(crate) fn stack(&self) -> Stack {
        Stack::get(&self.account, self.stack).unwrap()
    }

    pub(crate) fn table(&self) -> String {
        self.stack().output("TableName").unwrap()
    }

    pub(crate) fn put_row(&self, row: &Value) {
        self.account
            .sdk
            .call("dynamodb", "put_item", json!({ "TableName": self.table(), "Item": row }))
            .unwrap();
    }

    /// Gives the stack the rows, the files and the secret of the released stack in the folder. Returns the files' names.
    pub(crate) fn load_released_stack(&self) -> Vec<String> {
        let parsed = |text: &str| serde_json::from_str::<Value>(text).unwrap();
        let [bucket, secret] =
            ["Bucket", "ApiKeySecret"].map(|id| self.stack().physical_id(&self.account, id).unwrap());
        for line in self.read("table.jsonl").lines() {
            self.put_row(&parsed(line)["Item"]);
        }
        let objects = parsed(&self.read("objects.json"));
        let names: Vec<String> = objects
            .as_array()
            .unwrap()
            .iter()
            .map(|object| object["Key"].as_str().unwrap().to_owned())
            .collect();
        for name in &names {
            let file = json!({ "Bucket": bucket, "Key": name, "Filename": self.path("bucket").join(name) });
            self.account.sdk.call("s3", "upload_file", file).unwrap();
        }
        self.account
            .set_secret(&secret, parsed(&self.read("stack.json"))["ApiKeySecret"].as_str().unwrap())
            .unwrap();
        names
    }

    pub(crate) fn verify_indexes(&self, data: &str) {
        let store =
            Embedded::open(&self.path(data).join("ledger"), Clock::system(), Options::default()).unwrap();
        sn17_program::runtime().unwrap().block_on(store.verify()).unwrap();
    }

    pub(crate) fn deployed(&self) -> Network {
        let stack = self.stack();
        let url =
            emulator_proxy::beside(self.account.emulator.unwrap(), &stack.output("Url").unwrap()).unwrap();
        Network { url, admin_key: stack.secret(&self.account, "AdminKeySecret").unwrap(), _process: None }
    }

    pub(crate) fn serve(&self, data: &str) -> Network {
        let mut serve = self.command(&format!(
            "sn17 serve --data {data} --listen 127.0.0.1:0 --policy policy.json --no-worker"
        ));
        let served = harness::Network::of(Process::start(&mut serve)).unwrap();
        Network {
            _process: Some(served.process),
            url: served.url,
            admin_key: self.read(&format!("{data}/admin-key")).trim().to_owned(),
        }
    }
}

/// A row as the Python SDK takes it.
pub(crate) fn attributes(row: Row) -> Value {
    let typed = |(name, attribute)| match attribute {
        Attribute::Text(text) => (name, json!({ "S": text })),
        Attribute::Number(number) => (name, json!({ "N": number.to_string() })),
    };
    row.attributes().into_iter().map(typed).collect()
}
