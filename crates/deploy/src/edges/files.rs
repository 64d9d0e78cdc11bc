//! The files with an edge's variables and secrets, as wrangler and Spin take them.

use std::io::Write;
use std::path::{Path, PathBuf};

use anyhow::Context;
use fs_err as fs;
use serde_json::{Value, json};

use super::keys::{AccessKey, KEY_ID, KEY_SECRET, User};
use super::kind::Edge;
use crate::account::Account;
use crate::parameters::Values;
use crate::stack::Stack;

/// The variables with which an edge finds the stack, and the outputs that they come from. The rest is in the table.
const FROM_OUTPUTS: [(&str, &str); 3] =
    [("SN17_TABLE", "TableName"), ("SN17_BUCKET", "BucketName"), ("SN17_STACK_URL", "Url")];

/// Writes an edge's files into `folder`. Returns the commands that deploy the edge with them.
pub fn write_files(
    root: &Path,
    account: &Account,
    (network, users): (&Stack, &Stack),
    edge: Edge,
    folder: &Path,
) -> anyhow::Result<String> {
    let files = Files { root, account, network, edge, folder };
    let key = User::of(account, users, edge)?.saved_or_new_key(files.saved_key(), &files.secrets())?;
    files.write(&key, None)?;
    Ok(files.command())
}

/// The files of one edge of a network.
#[derive(Clone, Copy, Debug)]
pub(super) struct Files<'a> {
    pub(super) root: &'a Path,
    pub(super) account: &'a Account,
    pub(super) network: &'a Stack,
    pub(super) edge: Edge,
    pub(super) folder: &'a Path,
}

impl Files<'_> {
    /// The edge's folder in the clone or the release archive.
    pub(super) fn source(&self) -> PathBuf {
        self.root.join(if self.edge == Edge::Worker { "edge/worker" } else { "edge/spin" })
    }

    pub(super) fn secrets(&self) -> PathBuf {
        self.folder.join(self.edge.secrets_file())
    }

    pub(super) fn wrangler_config(&self) -> PathBuf {
        self.folder.join("wrangler.json")
    }

    /// The environment of `wrangler.toml`.
    pub(super) fn environment(&self) -> &'static str {
        if self.network.parameter("Stage") == "prod" { "production" } else { "staging" }
    }

    /// IAM shows a key's secret only once, so the file has the only copy on this machine.
    pub(super) fn saved_key(&self) -> Option<AccessKey> {
        let saved = read_json(&self.secrets());
        let text = |name| saved[self.edge.variable(name)].as_str().map(str::to_owned);
        Some(AccessKey { id: text(KEY_ID)?, secret: text(KEY_SECRET)?.into() })
    }

    /// Changes only the key, because the running edge keeps its other variables.
    pub(super) fn replace_key(&self, key: &AccessKey) -> anyhow::Result<()> {
        let mut saved = read_json(&self.secrets());
        if !saved.is_object() || (self.edge == Edge::Worker && !self.wrangler_config().is_file()) {
            return self.write(key, None);
        }
        for (name, value) in key.variables() {
            saved[self.edge.variable(name)] = json!(value);
        }
        write_secret(&self.secrets(), &saved)
    }

    /// `url` gives the Worker a custom domain, unless it is at `workers.dev`.
    pub(super) fn write(&self, key: &AccessKey, url: Option<&str>) -> anyhow::Result<()> {
        let Self { account, network, edge, .. } = *self;
        let mut variables = Values::from([
            ("AWS_REGION".to_owned(), account.region.clone()),
            ("SN17_STAGE".to_owned(), self.environment().to_owned()),
        ]);
        for (variable, output) in FROM_OUTPUTS {
            variables.insert(variable.to_owned(), network.output(output)?);
        }
        variables.extend(
            account.emulator.map(|address| ("AWS_ENDPOINT_URL".to_owned(), format!("http://{address}"))),
        );
        let mut secrets =
            Values::from(key.variables().map(|(name, value)| (name.to_owned(), value.to_owned())));
        secrets.insert("SN17_API_KEY_SECRET".to_owned(), network.secret(account, "ApiKeySecret")?);
        fs::create_dir_all(self.folder)?;
        if edge == Edge::Worker {
            write_secret(&self.secrets(), &json!(secrets))?;
            return self.write_wrangler_config(&variables, url);
        }
        // The operator may have added it, for a second edge.
        let own_url = read_json(&self.secrets())["sn17_edge_url"].as_str().map(str::to_owned);
        variables.extend(own_url.map(|url| ("SN17_EDGE_URL".to_owned(), url)));
        let all = variables.into_iter().chain(secrets).map(|(name, value)| (edge.variable(&name), value));
        write_secret(&self.secrets(), &Value::from_iter(all))
    }

    fn write_wrangler_config(&self, variables: &Values, url: Option<&str>) -> anyhow::Result<()> {
        let (source, file, environment) = (self.source(), self.wrangler_config(), self.environment());
        let shipped: toml::Table = fs::read_to_string(source.join("wrangler.toml"))?.parse()?;
        let mut settings = worker_settings(json!(shipped), &source, environment, variables);
        let mut earlier = read_json(&file)["env"][environment].clone();
        if let Some(url) = url {
            earlier["routes"] = custom_domain(url).unwrap_or_default();
        }
        let own_name = format!("{}-{}-edge", self.network.name.to_lowercase(), self.account.region);
        let edge_url = url.unwrap_or(self.network.parameter("EdgeUrl"));
        address_worker(&mut settings["env"][environment], &earlier, &own_name, edge_url);
        if is_built(&source)
            && let Some(settings) = settings.as_object_mut()
        {
            settings.remove("build");
        }
        write_secret(&file, &settings)
    }

    /// The shell command that starts or deploys the edge with these files.
    pub(super) fn command(&self) -> String {
        let (source, secrets) = (self.source(), self.secrets());
        let run = match self.edge {
            Edge::Worker => format!(
                "npx wrangler deploy --config '{}' --env {} --secrets-file '{}'",
                self.wrangler_config().display(),
                self.environment(),
                secrets.display()
            ),
            Edge::Spin if is_built(&source) => format!("spin up --variable '@{}'", secrets.display()),
            Edge::Spin => {
                format!(
                    "rustup target add wasm32-wasip2 && spin up --build --variable '@{}'",
                    secrets.display()
                )
            }
        };
        format!("cd '{}' && {run}", source.display())
    }
}

/// A release archive has the edges built, and no source.
fn is_built(edge: &Path) -> bool {
    !edge.join("Cargo.toml").exists()
}

pub(super) fn read_json(file: &Path) -> Value {
    fs::read(file).ok().and_then(|text| serde_json::from_slice(&text).ok()).unwrap_or_default()
}

/// Gives a Worker its name and URL. A Cloudflare account has one Worker of each name, and an `earlier` one keeps its name and
/// its domain.
fn address_worker(environment: &mut Value, earlier: &Value, name: &str, edge_url: &str) {
    environment["name"] = json!(earlier["name"].as_str().unwrap_or(name));
    if earlier["routes"].is_array() && environment.get("routes").is_none() {
        environment["routes"] = earlier["routes"].clone();
    }
    if environment["workers_dev"] == true || environment.get("routes").is_some() {
        return;
    }
    match custom_domain(edge_url) {
        Some(routes) => environment["routes"] = routes,
        None => environment["workers_dev"] = json!(true),
    }
}

/// The routes that serve a Worker at `url`, if that needs a custom domain.
fn custom_domain(url: &str) -> Option<Value> {
    let host = url.split('/').nth(2).filter(|host| !host.ends_with(".workers.dev") && !host.contains(':'))?;
    Some(json!([{ "pattern": host, "custom_domain": true }]))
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

/// Writes a file whole or not at all. Only its owner may read it, as with every temporary file.
pub(super) fn write_secret(file: &Path, content: &Value) -> anyhow::Result<()> {
    let written = || -> anyhow::Result<()> {
        let mut temporary =
            tempfile::NamedTempFile::new_in(file.parent().context("it has no parent folder")?)?;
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
        let shipped: toml::Table = include_str!("../../../../edge/worker/wrangler.toml").parse().unwrap();
        let variables = [("AWS_REGION", "us-west-2"), ("SN17_TABLE", "tasks")];
        let variables = variables.map(|(name, value)| (name.to_owned(), value.to_owned())).into();
        let settings = worker_settings(json!(shipped), Path::new("/source"), "production", &variables);
        let production = &settings["env"]["production"];
        assert_eq!(
            (&settings["main"], &settings["build"]["cwd"]),
            (&json!("/source/build/index.js"), &json!("/source"))
        );
        assert_eq!(production["placement"]["region"], "aws:us-west-2");
        assert_eq!(production["vars"]["SN17_TABLE"], "tasks");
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
        let earlier = json!({ "name": "old", "routes": routes });
        assert_eq!(addressed(earlier.clone(), ""), earlier);
    }

    #[test]
    fn spin_declares_every_variable_that_it_gets() {
        let manifest: toml::Table = include_str!("../../../../edge/spin/spin.toml").parse().unwrap();
        for (variable, _) in FROM_OUTPUTS {
            assert!(manifest["variables"].get(variable.to_lowercase()).is_some(), "{variable}");
        }
    }
}
