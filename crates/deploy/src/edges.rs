//! What an edge needs of a deployment: its user's access key, and files of its variables as wrangler and Spin take them.

use std::io::Write;
use std::path::Path;

use anyhow::Context;
use fs_err as fs;
use serde_json::{Value, json};

use crate::account::Account;
use crate::parameters::Values;
use crate::progress::Progress;
use crate::sam::Change;
use crate::stack::Stack;
use crate::{sam, sdk};

/// A platform that an edge is deployed to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum Edge {
    /// Cloudflare Workers.
    Worker,
    /// Spin.
    Spin,
}

/// The variables that an edge has in common with the stack, and the parameters and outputs that they come from.
const FROM_PARAMETERS: [(&str, &str); 7] = [
    ("SN17_PUBLIC_URL", "PublicUrl"),
    ("SN17_VALIDATOR_HOTKEY", "ValidatorHotkey"),
    ("SN17_SHARDS", "Shards"),
    ("SN17_POLICY", "Policy"),
    ("SN17_REFUSED_WORDS", "RefusedWords"),
    ("SN17_NETWORK_NAME", "NetworkName"),
    ("SN17_CONTACT", "Contact"),
];
const FROM_OUTPUTS: [(&str, &str); 4] = [
    ("SN17_TABLE", "TableName"),
    ("SN17_BUCKET", "BucketName"),
    ("SN17_JUDGE", "Judge"),
    ("SN17_STACK_URL", "Url"),
];
const KEY_ID: &str = "AWS_ACCESS_KEY_ID";
const KEY_SECRET: &str = "AWS_SECRET_ACCESS_KEY";
/// Access keys that IAM gives one user.
const KEYS_MAX: usize = 2;

/// The name of the stack of a network's edges.
pub fn stack_name(network: &Stack) -> String {
    format!("{}-edge", network.name)
}

/// Deploys `infra/edge` for a network.
pub fn deploy_users(
    root: &Path,
    account: &Account,
    network: &Stack,
    bucket: Option<&str>,
    progress: Progress,
) -> anyhow::Result<Stack> {
    let (name, table) = (stack_name(network), network.output("TableName")?);
    if let Some(users) = Stack::settle(account, &name, Some("Table"), progress)? {
        anyhow::ensure!(
            users.parameters.get("Table") == Some(&table),
            "the stack {name} has the edges' users of another network: delete it if that is gone, or give this one \
             another name with --stack"
        );
    }
    let parameters =
        [("Table".to_owned(), table), ("Bucket".to_owned(), network.output("BucketName")?)].into();
    let template = &root.join("infra/edge/template.yaml");
    sam::deploy(account, Change { stack: &name, template, parameters: &parameters, bucket }, progress)?;
    Stack::get(account, &name)
}

/// Writes an edge's files into `folder`; the commands that deploy it with them.
pub fn write_files(
    root: &Path,
    account: &Account,
    (network, users): (&Stack, &Stack),
    edge: Edge,
    folder: &Path,
) -> anyhow::Result<String> {
    let mut variables = Values::from([("AWS_REGION".to_owned(), account.region.clone())]);
    for (variable, parameter) in FROM_PARAMETERS {
        variables.insert(variable.to_owned(), network.parameters.get(parameter).cloned().unwrap_or_default());
    }
    for (variable, output) in FROM_OUTPUTS {
        variables.insert(variable.to_owned(), network.output(output)?);
    }
    variables
        .extend(account.emulator.map(|address| ("AWS_ENDPOINT_URL".to_owned(), format!("http://{address}"))));
    let mut secrets = Values::from([
        ("SN17_API_KEY_SECRET".to_owned(), network.secret(account, "ApiKeySecret")?),
        ("SN17_ADMIN_KEY".to_owned(), network.secret(account, "AdminKeySecret")?),
    ]);
    let is_prod = network.parameters.get("Stage").is_some_and(|stage| stage == "prod");
    let environment = if is_prod { "production" } else { "staging" };
    variables.insert("SN17_STAGE".to_owned(), environment.to_owned());
    let edge_url = network.parameter("EdgeUrl");
    fs::create_dir_all(folder)?;
    match edge {
        Edge::Worker => {
            let (source, settings_file) = (root.join("edge/worker"), folder.join("wrangler.json"));
            let shipped: toml::Table = fs::read_to_string(source.join("wrangler.toml"))?.parse()?;
            let mut settings = worker_settings(json!(shipped), &source, environment, &variables);
            let own_name = format!("{}-{}-edge", network.name.to_lowercase(), account.region);
            address_worker(
                &mut settings["env"][environment],
                &read_json(&settings_file)["env"][environment],
                &own_name,
                edge_url,
            );
            if is_built(&source)
                && let Some(settings) = settings.as_object_mut()
            {
                settings.remove("build");
            }
            write_secret(&settings_file, &settings)?;
            let file = folder.join("worker-secrets.json");
            secrets.extend(access_key(account, &users.output("WorkerUser")?, &file)?);
            write_secret(&file, &json!(secrets))?;
            Ok(format!(
                "cd '{}' && npx wrangler deploy --config '{}' --env {environment} --secrets-file '{}'",
                source.display(),
                settings_file.display(),
                file.display()
            ))
        }
        Edge::Spin => {
            let file = folder.join("spin.json");
            secrets.extend(access_key(account, &users.output("SpinUser")?, &file)?);
            // The operator may have added it, for a second edge.
            variables.extend(
                read_json(&file)["sn17_edge_url"]
                    .as_str()
                    .map(|url| ("SN17_EDGE_URL".to_owned(), url.to_owned())),
            );
            let all = variables.into_iter().chain(secrets).map(|(name, value)| (name.to_lowercase(), value));
            write_secret(&file, &Value::from_iter(all))?;
            let source = root.join("edge/spin");
            let start = if is_built(&source) {
                "spin up"
            } else {
                "rustup target add wasm32-wasip2 && spin up --build"
            };
            Ok(format!("cd '{}' && {start} --variable '@{}'", source.display(), file.display()))
        }
    }
}

/// A release archive has the edges built, and no source.
fn is_built(edge: &Path) -> bool {
    !edge.join("Cargo.toml").exists()
}

fn read_json(file: &Path) -> Value {
    fs::read(file).ok().and_then(|text| serde_json::from_slice(&text).ok()).unwrap_or_default()
}

/// Gives a Worker its name and address. A Cloudflare account has one Worker of each name, and an `earlier` one keeps its own.
fn address_worker(environment: &mut Value, earlier: &Value, name: &str, edge_url: &str) {
    environment["name"] = json!(earlier["name"].as_str().unwrap_or(name));
    if environment["workers_dev"] == true || environment.get("routes").is_some() {
        return;
    }
    match edge_url.split('/').nth(2).filter(|host| !host.ends_with(".workers.dev")) {
        Some(host) => environment["routes"] = json!([{ "pattern": host, "custom_domain": true }]),
        None => environment["workers_dev"] = json!(true),
    }
}

/// `wrangler.toml` with one of its environments filled in, for a file that lies elsewhere.
fn worker_settings(mut settings: Value, source: &Path, environment: &str, variables: &Values) -> Value {
    settings["main"] = json!(source.join(settings["main"].as_str().unwrap_or_default()));
    settings["build"]["cwd"] = json!(source);
    let mut chosen = settings["env"][environment].take();
    chosen["placement"]["region"] = json!(format!("aws:{}", variables["AWS_REGION"]));
    for (name, value) in variables {
        chosen["vars"][name] = json!(value);
    }
    settings["env"] = json!({ environment: chosen });
    settings
}

/// The user's key that an earlier run has put into `file`, or a new one: IAM shows a key's secret only once.
fn access_key(account: &Account, user: &str, file: &Path) -> anyhow::Result<[(String, String); 2]> {
    let pair = |id, secret| [(KEY_ID.to_owned(), id), (KEY_SECRET.to_owned(), secret)];
    let listed = account.sdk.call("iam", "list_access_keys", json!({ "UserName": user }))?;
    let keys: Vec<&Value> = sdk::rows(&listed["AccessKeyMetadata"]).collect();
    let earlier: Values =
        fs::read(file).ok().and_then(|text| serde_json::from_slice(&text).ok()).unwrap_or_default();
    let kept = |name: &str| earlier.get(name).or_else(|| earlier.get(&name.to_lowercase())).cloned();
    if let Some((id, secret)) = kept(KEY_ID).zip(kept(KEY_SECRET))
        && keys.iter().any(|key| key["AccessKeyId"] == id && key["Status"] == "Active")
    {
        return Ok(pair(id, secret));
    }
    anyhow::ensure!(
        keys.len() < KEYS_MAX,
        "the user {user} has two access keys, and {} has neither: delete the one that no edge uses in IAM's console, \
         and run this again",
        file.display()
    );
    let made = account.sdk.call("iam", "create_access_key", json!({ "UserName": user }))?;
    Ok(pair(sdk::text(&made, "/AccessKey/AccessKeyId")?, sdk::text(&made, "/AccessKey/SecretAccessKey")?))
}

/// Writes a file whole or not at all. Only its owner may read it, as with every temporary file.
fn write_secret(file: &Path, content: &Value) -> anyhow::Result<()> {
    let written = || -> anyhow::Result<()> {
        let mut temporary = tempfile::NamedTempFile::new_in(file.parent().context("it is in no folder")?)?;
        writeln!(temporary, "{content:#}")?;
        temporary.persist(file)?;
        Ok(())
    };
    written().with_context(|| format!("cannot write {}", file.display()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_workers_settings_are_the_shipped_ones_with_the_stacks_values() {
        let shipped: toml::Table = include_str!("../../../edge/worker/wrangler.toml").parse().unwrap();
        let variables = [("AWS_REGION", "us-west-2"), ("SN17_POLICY", r#"{"a": 1}"#)];
        let variables = variables.map(|(name, value)| (name.to_owned(), value.to_owned())).into();
        let settings = worker_settings(json!(shipped), Path::new("/source"), "production", &variables);
        let production = &settings["env"]["production"];
        assert_eq!(
            (&settings["main"], &settings["build"]["cwd"]),
            (&json!("/source/build/index.js"), &json!("/source"))
        );
        assert_eq!(production["placement"]["region"], "aws:us-west-2");
        assert_eq!(production["vars"]["SN17_POLICY"], r#"{"a": 1}"#);
        assert_eq!(production["triggers"], json!(shipped)["env"]["production"]["triggers"]);
        assert!(settings["env"].get("staging").is_none());
    }

    #[test]
    fn a_worker_has_its_own_name_and_an_address() {
        let addressed = |earlier, url| {
            let mut environment = json!({ "name": "sn17-edge" });
            address_worker(&mut environment, &earlier, "own", url);
            environment
        };
        let routes = json!([{ "pattern": "edge.example", "custom_domain": true }]);
        assert_eq!(
            addressed(Value::Null, "https://edge.example/"),
            json!({ "name": "own", "routes": routes })
        );
        assert_eq!(addressed(json!({ "name": "old" }), ""), json!({ "name": "old", "workers_dev": true }));
    }

    #[test]
    fn spin_declares_every_variable_that_it_gets() {
        let manifest: toml::Table = include_str!("../../../edge/spin/spin.toml").parse().unwrap();
        for (variable, _) in FROM_PARAMETERS.iter().chain(&FROM_OUTPUTS) {
            assert!(manifest["variables"].get(variable.to_lowercase()).is_some(), "{variable}");
        }
    }
}
