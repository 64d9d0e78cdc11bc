//! The engines in place of AWS: ministack for everything.

use std::net::{Ipv4Addr, SocketAddr, TcpListener};
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::Context;
use fs_err as fs;
use sn17_deploy::account::Variables;

use crate::background::Background;
use sn17_deploy::installer::environment::Environment;

/// The engines' versions: what is known of them was found out with these.
pub const MINISTACK: Environment = Environment {
    name: "ministack",
    recipe: &[&[
        "install",
        "ministack==1.5.33",
        "aws-sam-translator==1.115.0",
        "botocore==1.43.106",
        "psutil==7.2.2",
    ]],
    module: "ministack",
};

/// Where everything is said to be.
pub const REGION: &str = "us-east-1";
/// The account's own key, which may do everything. The engine takes any; with one that is no account's number it takes its default account.
pub const KEY: &str = "test";
/// The file beside the engine's log that gets what the functions log.
pub const FUNCTIONS_LOG: &str = "functions.log";

#[derive(Debug)]
pub struct Engine {
    pub address: SocketAddr,
    /// Runs ministack.
    python: PathBuf,
    /// Its start.
    script: PathBuf,
    /// Folder of temporary files, the functions' code among them.
    temporary: PathBuf,
}

impl Engine {
    /// Installs the engines if need be.
    pub fn prepare(repository: &Path, folder: &Path) -> anyhow::Result<Self> {
        Ok(Self {
            python: MINISTACK.programs()?.join("python"),
            script: repository.join("tools/aws-emulator/aws_engine.py"),
            // After the installation, during which another program could take it.
            address: free_address()?,
            temporary: folder.join("temporary"),
        })
    }

    /// Where the SDKs find it.
    pub fn endpoint(&self) -> String {
        format!("http://{}", self.address)
    }

    /// Starts ministack with further variables, which functions inherit, and waits until it answers.
    pub fn start(&self, background: &Background, variables: &[(&str, &str)]) -> anyhow::Result<()> {
        if self.temporary.exists() {
            fs::remove_dir_all(&self.temporary)?;
        }
        fs::create_dir_all(&self.temporary)?;
        let log = self.temporary.with_file_name(FUNCTIONS_LOG);
        fs::write(&log, "")?;
        let mut command = Command::new(&self.python);
        // Functions inherit this environment, so it holds nothing of the caller's but what a program needs to run.
        command.env_clear().arg(&self.script);
        for name in ["PATH", "HOME", "LANG", "LD_LIBRARY_PATH"] {
            if let Some(value) = std::env::var_os(name) {
                command.env(name, value);
            }
        }
        command
            .env("BIND_HOST", self.address.ip().to_string())
            .env("GATEWAY_PORT", self.address.port().to_string())
            .env("MINISTACK_HOST", self.address.ip().to_string())
            // The servers of clients, with their webhooks and pictures, are on this machine too.
            .env("SN17_PRIVATE_WEBHOOKS", "true")
            .env("MINISTACK_REGION", REGION)
            .env("LOG_LEVEL", "WARNING")
            // Every call is held against the policies of whoever makes it, as AWS does.
            .env("AUTH", "true")
            .env("LAMBDA_LOG_FILE", &log)
            .env("TMPDIR", &self.temporary)
            .envs(access(&self.endpoint()))
            .envs(variables.iter().copied());
        background.start(command, self.address, "/_ministack/health")
    }
}

/// What tells a program where the engine is and how to sign for it.
fn access(endpoint: &str) -> [(&'static str, &str); 6] {
    [
        ("AWS_ENDPOINT_URL", endpoint),
        ("AWS_ACCESS_KEY_ID", KEY),
        ("AWS_SECRET_ACCESS_KEY", KEY),
        ("AWS_DEFAULT_REGION", REGION),
        ("AWS_REGION", REGION),
        ("AWS_EC2_METADATA_DISABLED", "true"),
    ]
}

/// The same for tools that run in the caller's environment: nothing is left there that leads to a real account.
pub fn variables(endpoint: &str) -> Variables {
    let names = std::env::vars_os().filter_map(|(name, _)| name.into_string().ok());
    let removed = names.filter(|name| name.starts_with("AWS_")).map(|name| (name, None));
    let others = [
        ("AWS_CONFIG_FILE", "/dev/null"),
        ("AWS_SHARED_CREDENTIALS_FILE", "/dev/null"),
        ("BOTO_CONFIG", "/dev/null"),
        ("no_proxy", "127.0.0.1"),
    ];
    let set = access(endpoint).into_iter().chain(others);
    removed.chain(set.map(|(name, value)| (name.to_owned(), Some(value.to_owned())))).collect()
}

/// An address of this machine alone that nobody listens on.
pub fn free_address() -> anyhow::Result<SocketAddr> {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).context("cannot listen on this machine")?;
    listener.local_addr().context("cannot tell an address")
}
