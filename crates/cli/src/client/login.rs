//! `sn17 login`, and where the other commands find their network and key.

use std::io::{IsTerminal as _, stdin};
use std::path::PathBuf;

use anyhow::Context as _;
use clap::Args;
use serde::{Deserialize, Serialize};
use sn17_input_file::TextFile;

use super::api::Api;
use crate::serve::data::write_secret;
use crate::serve::runtime;
use crate::terminal::printable;

/// Where `sn17 serve` listens by default.
const HERE: &str = "http://127.0.0.1:4443";

#[derive(Args, Debug, Default)]
pub(crate) struct AccessArgs {
    /// The network's address [default: that of `sn17 login`, else this machine's].
    #[arg(long, value_name = "URL", env = "SN17_URL")]
    url: Option<String>,
    /// The API key. `sn17 login` asks for it, so that it is in no list of processes.
    #[arg(long, value_name = "KEY", env = "SN17_KEY", hide_env_values = true)]
    key: Option<String>,
}

#[derive(Debug, Serialize, Deserialize)]
struct Login {
    url: String,
    key: String,
}

pub(crate) fn run(args: &AccessArgs) -> anyhow::Result<()> {
    let (url, file) = (
        args.url(saved().ok().flatten().as_ref()),
        file().context("there is no home folder: set XDG_CONFIG_HOME")?,
    );
    let key = match &args.key {
        Some(key) => key.clone(),
        None if stdin().is_terminal() => rpassword::prompt_password(format!("API key for {url}: "))?,
        None => stdin().lines().next().context("give the API key on standard input, or in SN17_KEY")??,
    };
    let login = Login { url, key: key.trim().to_owned() };
    let usage = runtime()?.block_on(async { Api::new(&login.url, &login.key)?.usage().await })?;
    file.parent()
        .map(std::fs::create_dir_all)
        .transpose()
        .with_context(|| format!("cannot write {}", file.display()))?;
    write_secret(&file, &serde_json::to_vec_pretty(&login)?)?;
    println!(
        "logged in to {} as {}; the key is in {}",
        login.url,
        printable(&usage.key.owner),
        file.display()
    );
    Ok(())
}

impl AccessArgs {
    pub(super) fn api(&self) -> anyhow::Result<Api> {
        let is_complete = self.url.is_some() && self.key.is_some();
        let Login { url, key } = self.with(if is_complete { None } else { saved()? })?;
        Api::new(&url, &key)
    }

    /// A saved key goes only to the network that it was saved for.
    fn with(&self, saved: Option<Login>) -> anyhow::Result<Login> {
        let url = self.url(saved.as_ref());
        let key = self.key.clone().or_else(|| saved.filter(|saved| saved.url == url).map(|saved| saved.key));
        let key = key.with_context(|| {
            format!("there is no API key for {url}: run `sn17 login --url {url}`, or set SN17_KEY")
        })?;
        Ok(Login { url, key })
    }

    fn url(&self, saved: Option<&Login>) -> String {
        let url = self.url.as_deref().or(saved.map(|saved| saved.url.as_str())).unwrap_or(HERE);
        let url = url.trim_end_matches('/').trim_end_matches("/v1");
        if url.contains("://") {
            return url.to_owned();
        }
        let plain = format!("http://{url}");
        if sn17_outbound::check_secrecy(&plain).is_ok() { plain } else { format!("https://{url}") }
    }
}

fn saved() -> anyhow::Result<Option<Login>> {
    let Some(file) = file().filter(|file| file.exists()) else { return Ok(None) };
    TextFile::read_secret(&file)?
        .json()
        .with_context(|| format!("{} is damaged: run `sn17 login` again", file.display()))
}

fn file() -> Option<PathBuf> {
    let named = std::env::var_os("XDG_CONFIG_HOME").filter(|folder| !folder.is_empty()).map(PathBuf::from);
    Some(named.or_else(|| Some(std::env::home_dir()?.join(".config")))?.join("sn17/login.json"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_saved_key_is_for_its_own_network_however_that_is_written() {
        let key_for = |url: Option<&str>| {
            let saved = Login { url: "https://net.example".to_owned(), key: "saved".to_owned() };
            AccessArgs { url: url.map(str::to_owned), key: None }.with(Some(saved)).map(|login| login.key)
        };
        for url in [None, Some("net.example"), Some("https://net.example/v1/")] {
            assert_eq!(key_for(url).unwrap(), "saved");
        }
        let error = key_for(Some("localhost:4443")).unwrap_err().to_string();
        assert!(error.contains("sn17 login --url http://localhost:4443"), "{error}");
    }
}
