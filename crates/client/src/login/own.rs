//! The logins to the networks that this user runs. They have their own file, so they never overwrite `sn17 login`'s.

use std::path::PathBuf;

use anyhow::Context as _;
use secrecy::SecretString;
use serde::{Deserialize, Serialize};
use sn17_environment::file::TextFile;
use sn17_program::network_url::network_url;
use sn17_program::settings_folder::settings_folder;
use sn17_program::whole_file::write_secret;

use super::{Login, saved};

pub(super) const OWN_LOGINS: &str = "own-networks.json";

/// A network that `sn17 make` starts when needed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LocalNetwork {
    /// An absolute path.
    pub data: PathBuf,
    /// The generators of the latest start.
    pub generators: Vec<LocalGenerator>,
    /// Whether the latest start was by `sn17 serve`, which other miners can join.
    pub is_served: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LocalGenerator {
    /// The miner's name.
    pub name: String,
    /// The value of `--generator`.
    pub value: String,
}

/// A saved login to one of the user's own networks.
#[derive(Debug)]
pub struct OwnLogin {
    /// The address of the network's validator.
    pub network: String,
    pub url: String,
    pub key: SecretString,
    /// None if only `sn17 serve` has ever started the network.
    pub local: Option<LocalNetwork>,
}

/// Each login with its network's validator, the latest last. If the file is damaged, the next start rewrites it.
pub(super) fn read() -> Vec<(String, Login)> {
    let read = || TextFile::read_secret(&settings_folder()?.join(OWN_LOGINS)).ok()?.json().ok();
    read().unwrap_or_default()
}

/// The latest login comes last.
pub fn own_logins() -> Vec<OwnLogin> {
    let convert = |(network, Login { url, key, local, .. })| OwnLogin { network, url, key, local };
    read().into_iter().map(convert).collect()
}

/// The saved keys that may be this network's.
pub fn saved_keys(network: &str) -> Vec<SecretString> {
    let own = read().into_iter().filter(|(other, _)| other == network).map(|(_, login)| login);
    saved().ok().flatten().into_iter().chain(own).map(|login| login.key).collect()
}

/// Whether this user has been logged in to this network before, by starting it.
pub fn has_own(network: &str) -> bool {
    read().iter().any(|(other, _)| other == network)
}

/// Saves the login to a network that this user runs. Returns whether commands go there without `--url`.
pub fn save_own(OwnLogin { network, url, key, local }: OwnLogin) -> anyhow::Result<bool> {
    let folder = settings_folder().context("there is no home folder: set XDG_CONFIG_HOME")?;
    let is_default = saved().is_ok_and(|saved| saved.is_none_or(|saved| network_url(&saved.url) == url));
    let mut all = read();
    all.retain(|(other, _)| *other != network);
    all.push((network, Login { url, key, certificate: None, local }));
    std::fs::create_dir_all(&folder).with_context(|| format!("cannot create {}", folder.display()))?;
    write_secret(&folder.join(OWN_LOGINS), &serde_json::to_vec_pretty(&all)?)?;
    Ok(is_default)
}
