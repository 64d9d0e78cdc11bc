//! `sn17 login`, and where the other commands find their network and key.

mod own;

use std::io::{IsTerminal as _, stdin};
use std::path::PathBuf;

use anyhow::Context as _;
use clap::Args;
use clap::builder::{OsStringValueParser, TypedValueParser};
use secrecy::{ExposeSecret, SecretString};
use serde::{Deserialize, Serialize, Serializer};
use sn17_core::typed::bare;
use sn17_environment::file::TextFile;
use sn17_environment::{trimmed, unseen_within};
use sn17_outbound::address;
use sn17_program::network_url::network_url;
use sn17_program::output::check_folder;
use sn17_program::runtime;
use sn17_program::settings_folder::settings_folder;
use sn17_program::terminal::printable;
use sn17_program::trust::{Trust, TrustArgs};
use sn17_program::whole_file::write_secret;

use super::api::Api;
use super::api::library::Admission;
use own::OWN_LOGINS;
pub use own::{LocalGenerator, LocalNetwork, OwnLogin, has_own, own_logins, save_own, saved_keys};

/// Where `sn17 serve` listens by default.
const HERE: &str = "http://127.0.0.1:4443";
/// What stands between the address and the token in a login link.
const LINK_MARK: &str = "#/login/";
const LINK_ADVICE: &str = "a login link contains `#/login/`. Copy the whole link, in quotes. If a mail or chat program has \
                           changed the link, ask for the original. To log in with an API key instead, give the network's own URL with --url";

#[derive(Args, Debug, Default)]
pub struct AccessArgs {
    /// The network's URL. Defaults to the URL saved by `sn17 login`. If no URL is saved, the command uses the network
    /// on this machine.
    #[arg(long, value_name = "URL", env = "SN17_URL", hide_env_values = true)]
    url: Option<String>,
    /// Your API key. Prefer `sn17 login` or the environment variable, because other users of this machine can see
    /// command-line arguments.
    #[arg(long, value_name = "KEY", env = "SN17_KEY", hide_env_values = true, value_parser = any_secret().map(UncheckedKey))]
    key: Option<UncheckedKey>,
    #[command(flatten)]
    trust: TrustArgs,
}

/// The command line rejects a malformed `SecretString` key at once, but `mcp` must start in order to tell the assistant what is wrong.
#[derive(Clone, Debug)]
struct UncheckedKey(SecretString);

#[derive(Args, Debug)]
pub struct LoginArgs {
    /// A single-use login link from `sn17 keys invite`, instead of a URL and an API key.
    #[arg(value_parser = any_secret())]
    link: Option<SecretString>,
    #[command(flatten)]
    access: AccessArgs,
}

#[derive(Debug, Serialize, Deserialize)]
struct Login {
    url: String,
    #[serde(serialize_with = "exposed")]
    key: SecretString,
    /// What `--trust-certificate` named, in PEM.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    certificate: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    local: Option<LocalNetwork>,
}

/// Accepts every value, also one that is not UTF-8.
fn any_secret() -> impl TypedValueParser<Value = SecretString> {
    OsStringValueParser::new().map(|text| SecretString::from(text.to_string_lossy().into_owned()))
}

/// Writes a key into a login file, which only its owner can read.
fn exposed<S: Serializer>(key: &SecretString, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(key.expose_secret())
}

/// The network that a command uses unless it has `--data`.
#[derive(Debug)]
pub enum DefaultNetwork {
    /// Selected by an option, a variable, `sn17 login` or `sn17 serve`.
    Configured,
    Local(LocalNetwork),
    None,
}

pub fn run(LoginArgs { link, access: args }: &LoginArgs) -> anyhow::Result<()> {
    let file = file().context("there is no home folder: set XDG_CONFIG_HOME")?;
    // Before a link is used up.
    file.parent().map(check_folder).transpose()?;
    let named_url = link.as_ref().map(ExposeSecret::expose_secret).filter(|link| !link.contains(LINK_MARK));
    named_url.map(|url| check_named_url(url, args.url())).transpose()?;
    let url = named_url.map_or_else(|| args.network(saved().ok().flatten()).0, network_url);
    let named_certificate = args.trust.read()?.0;
    let secret = match link.clone().filter(|_| named_url.is_none()).or_else(|| args.key()) {
        Some(key) => key,
        None if stdin().is_terminal() => {
            rpassword::prompt_password(format!("API key for {}: ", address::shown(&url)))?.into()
        }
        None => stdin().lines().next().context("give the API key on standard input, or in SN17_KEY")??.into(),
    };
    // A link may also be pasted in place of the key, which keeps it out of the shell's history.
    let secret = meant(secret.expose_secret());
    let link = secret.split_once(LINK_MARK);
    let url = link.map_or(url, |(address, _)| network_url(address));
    let earlier = saved().ok().flatten().filter(|saved| network_url(&saved.url) == url);
    let certificate = named_certificate.or(earlier.and_then(|earlier| earlier.certificate));
    let mut login = Login { url, key: SecretString::default(), certificate, local: None };
    let Admission { key, owner, team } = runtime()?.block_on(async {
        if let Some((_, token)) = link {
            return login.api()?.redeem(token.trim_end_matches(['/', '.'])).await;
        }
        login.key = secret.into();
        let account = login.api()?.account().await?;
        Ok(Admission { key: login.key.clone(), owner: account.key.owner, team: account.team })
    })?;
    login.key = key;
    file.parent()
        .map(std::fs::create_dir_all)
        .transpose()
        .with_context(|| format!("cannot write {}", file.display()))?;
    write_secret(&file, &serde_json::to_vec_pretty(&login)?)?;
    let (replaced, others): (Vec<_>, _) = own::read().into_iter().partition(|(_, own)| own.url == login.url);
    if !replaced.is_empty() {
        write_secret(&file.with_file_name(OWN_LOGINS), &serde_json::to_vec_pretty(&others)?)?;
    }
    let team = team.map(|team| format!(" of the team {team}")).unwrap_or_default();
    println!(
        "logged in to {} as {}; the key is in {}",
        address::shown(&login.url),
        printable(&format!("{owner}{team}")),
        file.display()
    );
    Ok(())
}

/// Fails unless `url` can only mean the network that the API key is for. `configured` is from --url or `SN17_URL`.
/// The errors do not repeat `url`, which may contain a token.
fn check_named_url(url: &str, configured: Option<&str>) -> anyhow::Result<()> {
    anyhow::ensure!(
        configured.is_none_or(|configured| network_url(configured) == network_url(url)),
        "this is not a login link, and --url or SN17_URL names another network: {LINK_ADVICE}"
    );
    anyhow::ensure!(configured.is_some() || is_origin(url), "this is not a login link: {LINK_ADVICE}");
    Ok(())
}

/// Whether `text` has only a scheme, a host and a port. A link scanner, a link shortener or a click tracker keeps the original link
/// after its own host. The scheme is required, so that an API key in this place is never looked up as a host name.
fn is_origin(text: &str) -> bool {
    let Some((scheme, host)) = meant(text).split_once("://") else { return false };
    let is_in_host = |letter: char| letter.is_alphanumeric() || "-_.:[]".contains(letter);
    let is_web = ["http", "https"].contains(&scheme.to_ascii_lowercase().as_str());
    is_web && host.trim_end_matches('/').chars().all(is_in_host)
}

impl Login {
    /// What to do if this login's own network is not running.
    fn how_to_start(&self) -> String {
        match &self.local {
            Some(local) => format!(
                "your local network stops when `sn17 make` ends; start it with `sn17 serve --data {}`",
                local.data.display()
            ),
            None => "start `sn17 serve` again, or let `sn17 make --data DIR --generator NAME` run a network"
                .to_owned(),
        }
    }

    fn api(&self) -> anyhow::Result<Api> {
        let key = self.key.expose_secret();
        if let Some(unseen) = unseen_within(key) {
            anyhow::bail!("the API key has an invisible character, {unseen}: copy it again");
        }
        if let Some((position, letter)) = (1_usize..).zip(key.chars()).find(|(_, letter)| !letter.is_ascii())
        {
            let code = u32::from(letter);
            anyhow::bail!(
                "the API key has the invalid character `{letter}`, U+{code:04X} at position {position}: copy it again"
            );
        }
        Api::new(&self.url, key, &Trust(self.certificate.clone()))
    }
}

impl AccessArgs {
    pub fn api(&self) -> anyhow::Result<Api> {
        let is_complete = self.url().is_some() && self.key().is_some();
        let saved = if is_complete { saved().ok().flatten() } else { saved()? };
        let url = self.url().or(saved.as_ref().map(|saved| saved.url.as_str())).map(network_url);
        let mut own = own::read().into_iter().map(|(_, login)| login);
        // At the same address it is the newer one, since `sn17 login` removes it.
        let own = own.rfind(|own| url.as_ref().is_none_or(|url| *url == own.url));
        let how_to_start = own.as_ref().map(Login::how_to_start);
        Ok(self.with(own.or(saved))?.api()?.with_start_advice(how_to_start))
    }

    pub(crate) fn direct(url: &str, key: SecretString) -> Self {
        Self { url: Some(url.to_owned()), key: Some(UncheckedKey(key)), ..Self::default() }
    }

    pub(crate) fn default_network(&self) -> DefaultNetwork {
        if self.url().is_some() || self.key().is_some() || !matches!(saved(), Ok(None)) {
            return DefaultNetwork::Configured;
        }
        match own_logins().pop() {
            Some(login) => login.local.map_or(DefaultNetwork::Configured, DefaultNetwork::Local),
            None => DefaultNetwork::None,
        }
    }

    fn with(&self, saved: Option<Login>) -> anyhow::Result<Login> {
        let (url, saved) = self.network(saved);
        let (key, certificate) = saved.map(|saved| (saved.key, saved.certificate)).unzip();
        let key = self.key().or(key).with_context(|| {
            let url = address::shown(&url);
            let local = if matches!(self.default_network(), DefaultNetwork::None) {
                ". If you have no network, `sn17 make PROMPT --generator fal` starts one; `sn17 miner presets` lists other generators"
            } else {
                ""
            };
            format!("there is no API key for {url}: run `sn17 login --url {url}`, or set SN17_KEY{local}")
        })?;
        Ok(Login { url, key, certificate: self.trust.read()?.0.or(certificate.flatten()), local: None })
    }

    /// The network's address, and the login if it was saved for this network: its key and its trust are for no other.
    fn network(&self, saved: Option<Login>) -> (String, Option<Login>) {
        let url = network_url(self.url().or(saved.as_ref().map(|saved| saved.url.as_str())).unwrap_or(HERE));
        let saved = saved.filter(|saved| network_url(&saved.url) == url);
        (url, saved)
    }

    fn url(&self) -> Option<&str> {
        self.url.as_deref().filter(|url| !url.is_empty())
    }

    fn key(&self) -> Option<SecretString> {
        let key = meant(self.key.as_ref()?.0.expose_secret());
        (!key.is_empty()).then(|| key.into())
    }
}

/// A key without what was copied along with it, wherever it is given.
fn meant(key: &str) -> &str {
    trimmed(bare(trimmed(key)))
}

fn saved() -> anyhow::Result<Option<Login>> {
    let Some(file) = file().filter(|file| file.exists()) else { return Ok(None) };
    TextFile::read_secret(&file)?
        .json()
        .with_context(|| format!("{} is damaged: run `sn17 login` again", file.display()))
}

fn file() -> Option<PathBuf> {
    Some(settings_folder()?.join("login.json"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn debug_output_has_no_key() {
        let access = AccessArgs::direct("https://net.example", "planted".into());
        let login = access.with(None).unwrap();
        let shown = format!("{access:?} {login:?} {:?}", login.api().unwrap());
        assert!(!shown.contains("planted"), "{shown}");
        assert!(serde_json::to_string(&login).unwrap().contains(r#""key":"planted""#));
    }

    #[test]
    fn a_saved_key_is_for_its_own_network_however_that_is_written() {
        let key_for = |url: Option<&str>| {
            let saved = Login {
                url: "https://net.example".to_owned(),
                key: "saved".into(),
                certificate: None,
                local: None,
            };
            AccessArgs { url: url.map(str::to_owned), ..AccessArgs::default() }
                .with(Some(saved))
                .map(|login| login.key.expose_secret().to_owned())
        };
        for url in
            [None, Some("net.example"), Some("https://net.example/v1/"), Some("https://net.example/#/")]
        {
            assert_eq!(key_for(url).unwrap(), "saved");
        }
        let error = key_for(Some("localhost:4443")).unwrap_err().to_string();
        assert!(error.contains("sn17 login --url http://localhost:4443"), "{error}");
    }
}
