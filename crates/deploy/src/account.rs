//! The AWS account and region that credentials lead to, and the tools that work on it.

use std::net::{SocketAddr, ToSocketAddrs};
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::installer::environment::{self, Environment};
use anyhow::Context;
use serde_json::json;

use crate::progress::Progress;
use crate::sdk::{self, Refusal, Sdk};

/// The SAM CLI, and with it AWS's SDK for Python. `sam.rs` relies on how this version reads parameters.
pub const SAM: Environment =
    Environment { name: "sam", recipe: &[&["install", "aws-sam-cli==1.170.0"]], module: "samcli" };

/// The end of an ARN from [`Account::placeholder_secret_arn`].
pub(crate) const PLACEHOLDER_SUFFIX: &str = "-XXXXXX";

/// Variables that tools get besides the caller's; one without a value is taken away.
pub type Variables = Vec<(String, Option<String>)>;

#[derive(Debug)]
pub struct Account {
    pub sdk: Sdk,
    /// Its number.
    pub id: String,
    pub region: String,
    /// Where the emulator listens, if one stands in for AWS.
    pub emulator: Option<SocketAddr>,
    /// The folder of `sam` and its `python`.
    programs: PathBuf,
    variables: Variables,
}

impl Account {
    /// Installs the SAM CLI if need be, and finds out who the caller is.
    pub fn open(mut variables: Variables) -> anyhow::Result<Self> {
        let programs = SAM.programs().context(
            "the SAM CLI cannot be installed; it requires Python 3.10 or later with venv as `python3`, and access to PyPI",
        )?;
        let named = |variables: &Variables, name: &str| {
            let set = variables.iter().rfind(|(set, _)| set == name).map(|(_, value)| value.clone());
            set.unwrap_or_else(|| std::env::var(name).ok()).filter(|value| !value.is_empty())
        };
        // AWS's other tools read the first, Python's SDK only the second.
        if let Some(region) = named(&variables, "AWS_REGION") {
            variables.push(("AWS_DEFAULT_REGION".to_owned(), Some(region)));
        }
        let emulator = named(&variables, "AWS_ENDPOINT_URL").as_deref().and_then(plain_address);
        let sdk = Sdk::start(command(&programs.join("python"), &variables))?;
        let region = sdk.call("local", "region", json!({})).map_err(explained)?;
        let region = region.as_str().map(str::to_owned).context(
            "no region is set: give one with --region, or set AWS_REGION. The AWS console shows your account's region",
        )?;
        let caller = sdk.call("sts", "get_caller_identity", json!({})).map_err(explained)?;
        Ok(Self { id: sdk::text(&caller, "/Account")?, sdk, region, emulator, programs, variables })
    }

    /// The SAM CLI, for this account.
    pub fn sam(&self) -> Command {
        command(&self.programs.join("sam"), &self.variables)
    }

    /// ECS makes this role with an account's first cluster, and may then fail because the role is not ready yet.
    pub(crate) fn provide_role_of_ecs(&self, progress: Progress) {
        let input = json!({ "AWSServiceName": "ecs.amazonaws.com" });
        if let Err(error) = self.sdk.call("iam", "create_service_linked_role", input)
            && !Refusal::of(&error).is_some_and(|refusal| refusal.message.contains("has been taken"))
        {
            progress.say("account", &format!("ECS is left to make its own role: {error:#}"));
        }
    }

    /// Whether the region's CloudFormation is known to lack a type of resource.
    pub(crate) fn lacks(&self, kind: &str) -> bool {
        let input = json!({ "Type": "RESOURCE", "TypeName": kind });
        self.sdk
            .call_unless("TypeNotFoundException", "cloudformation", "describe_type", input)
            .is_ok_and(|found| found.is_null())
    }

    /// Gives a secret a new version, unless it has this text.
    pub fn set_secret(&self, id: &str, text: &str) -> anyhow::Result<()> {
        if self.secret(id)? != text {
            self.sdk.call(
                "secretsmanager",
                "put_secret_value",
                json!({ "SecretId": id, "SecretString": text }),
            )?;
        }
        Ok(())
    }

    /// Stands for a secret that does not exist yet. Secrets Manager ends an ARN with six random characters.
    pub(crate) fn placeholder_secret_arn(&self, name: &str) -> String {
        format!("arn:aws:secretsmanager:{}:{}:secret:{name}{PLACEHOLDER_SUFFIX}", self.region, self.id)
    }

    /// The text of a secret of Secrets Manager.
    pub fn secret(&self, id: &str) -> anyhow::Result<String> {
        let secret = self.sdk.call("secretsmanager", "get_secret_value", json!({ "SecretId": id }))?;
        sdk::text(&secret, "/SecretString")
    }

    /// Where the secrets of a stack lie on this machine: outside the repository, which `cargo clean` and git work on.
    pub fn secrets_folder(&self, stack: &str) -> anyhow::Result<PathBuf> {
        let named = std::env::var_os("XDG_CONFIG_HOME").map(PathBuf::from).filter(|path| path.is_absolute());
        let configuration = named.or_else(|| Some(std::env::home_dir()?.join(".config")));
        let configuration = configuration.context("there is no home folder: set XDG_CONFIG_HOME")?;
        Ok(configuration.join("sn17/aws").join(&self.id).join(&self.region).join(stack))
    }
}

/// A program with these variables.
pub fn command(program: &Path, variables: &Variables) -> Command {
    let mut command = environment::command(program);
    for (name, value) in variables {
        match value {
            Some(value) => command.env(name, value),
            None => command.env_remove(name),
        };
    }
    command
}

/// The address of an endpoint without TLS, which only emulators have.
fn plain_address(url: &str) -> Option<SocketAddr> {
    let host = url.strip_prefix("http://")?.trim_end_matches('/');
    let mut addresses = host.to_socket_addrs().or_else(|_| (host, 80).to_socket_addrs()).ok()?;
    addresses.find(SocketAddr::is_ipv4)
}

/// What to do about an error of the first call.
fn explained(error: anyhow::Error) -> anyhow::Error {
    Refusal::of(&error).and_then(advice).map_or(error, anyhow::Error::msg)
}

fn advice(refusal: &Refusal) -> Option<String> {
    let Refusal { code, message } = refusal;
    let message = message.trim().trim_end_matches('.');
    Some(match code.as_str() {
        "NoCredentialsError" | "PartialCredentialsError" => {
            "there are no AWS credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or name a profile of \
             ~/.aws/config in AWS_PROFILE"
                .to_owned()
        }
        "ProfileNotFound" => format!("{message}: name a profile of ~/.aws/config in AWS_PROFILE, or unset it"),
        "InvalidClientTokenId" | "SignatureDoesNotMatch" | "UnrecognizedClientException" => format!(
            "AWS rejected these credentials ({message}): check the access key, and that the region is enabled for the account"
        ),
        "ExpiredToken" | "TokenRetrievalError" | "UnauthorizedSSOTokenError" | "SSOTokenLoadError"
        | "LoginRefreshRequired" => format!("the AWS credentials have expired ({message}): sign in again"),
        "EndpointConnectionError" | "ConnectTimeoutError" | "InvalidRegionError" => {
            format!("AWS cannot be reached ({message}): check the name of the region, and the network")
        }
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_endpoint_without_tls_is_an_emulator() {
        assert_eq!(plain_address("http://127.0.0.1:4566/"), "127.0.0.1:4566".parse().ok());
        assert_eq!(plain_address("http://127.0.0.1"), "127.0.0.1:80".parse().ok());
        assert_eq!(plain_address("https://127.0.0.1:4566"), None);
    }

    #[test]
    fn what_is_not_about_credentials_is_passed_on() {
        let refusal = |code: &str| Refusal { code: code.to_owned(), message: "It is over.".to_owned() };
        let expired = advice(&refusal("ExpiredToken")).unwrap();
        assert_eq!(expired, "the AWS credentials have expired (It is over): sign in again");
        assert_eq!(advice(&refusal("Throttling")), None);
    }
}
