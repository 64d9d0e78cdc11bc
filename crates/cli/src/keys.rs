//! `sn17 keys`: the API keys of a network, on this machine or deployed.

mod advice;
mod default_folder;
mod invite;
mod limits;
mod list;
mod moving;
mod remove;
mod similar_team;

use std::io::{self, Write};
use std::path::PathBuf;

use anyhow::Context as _;
use clap::builder::Resettable;
use clap::{Args, Subcommand};
use secrecy::{ExposeSecret as _, SecretString};
use sn17_app::{KeyLimits, LINK_ID_START, OPERATOR_OWNER, link_id, read_team_name};
use sn17_program::runtime;
use sn17_program::terminal::printable;

use crate::admin::{Admin, Target};
use advice::Advice;
use limits::LimitArgs;

/// Minimum number of characters that identify a key to revoke.
const PREFIX_CHARS: usize = 8;

#[derive(Args, Debug)]
// Like `--data`, they may stand before or after the action. One may be on each side, so only `Network::open` sees both.
#[command(mut_arg("url", |url| url.global(true).requires(Resettable::Reset)))]
#[command(mut_arg("admin_key", |key| key.global(true)))]
#[command(mut_arg("trust_certificate", |file| file.global(true)))]
pub(crate) struct KeysArgs {
    #[command(flatten)]
    data_source: default_folder::DataSource,
    /// The network's data folder. If the default folder does not exist, the local network of `sn17 make` is used.
    #[arg(long, default_value = "data", env = "SN17_DATA", global = true)]
    data: PathBuf,
    #[command(flatten)]
    network: Target,
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Create an API key, which is shown only once.
    Add {
        /// The name of the key's owner.
        #[arg(long)]
        owner: String,
        /// Add the key to this team, whose members share their tasks. The team is created if it does not exist.
        #[arg(long, value_parser = read_team_name)]
        team: Option<String>,
        #[command(flatten)]
        limits: LimitArgs,
    },
    /// Create a single-use login link that adds a colleague to a team.
    Invite(invite::InviteArgs),
    /// List API keys (first characters only) with their generator costs, plus teams and unused login links.
    List(list::ListArgs),
    /// Move an API key into a team, or remove the key from its team.
    Move(moving::MoveArgs),
    /// Remove a person: revoke all their keys and login links, cancel their queued tasks, and end their public links.
    Remove(remove::RemoveArgs),
    /// Rotate a key: revoke it and create a key with the same owner, limits, team and objects.
    Replace {
        /// The API key to replace, or its first eight characters. A revoked key is accepted too.
        key: SecretString,
    },
    /// Revoke one API key or login link. Its tasks continue; to remove a person, use `remove`.
    Revoke {
        /// The API key or its first eight characters, or the login link or its ID.
        key: SecretString,
    },
}

impl Action {
    /// The team that the action would create if it does not exist, unless the operator has confirmed that.
    fn unconfirmed_team(&self) -> Option<&str> {
        match self {
            Self::Add { team, .. } => team.as_deref(),
            Self::Invite(args) => Some(args.team.as_str()),
            Self::Move(args) => args.team.as_deref().filter(|_| !args.new_team),
            Self::List(_) | Self::Remove(_) | Self::Replace { .. } | Self::Revoke { .. } => None,
        }
    }
}

pub(crate) fn run(mut args: KeysArgs) -> anyhow::Result<()> {
    if args.data_source.is_default && args.network.url.is_none() {
        args.data = default_folder::or_local_network(args.data);
    }
    let advice = Advice::new(&args.network, &args.data);
    let url = args.network.url.clone();
    runtime()?.block_on(async {
        let admin = args.network.open(&args.data)?;
        if let Some(team) = args.action.unconfirmed_team() {
            similar_team::warn(&admin, team, &args.action, &advice).await;
        }
        match args.action {
            Action::Add { owner, team, limits: LimitArgs { hourly, daily } } => {
                let limits = KeyLimits { hourly, daily };
                let key = match team {
                    Some(team) => admin.add_team_key(&owner, limits, &team).await?,
                    None => admin.add_key(&owner, limits).await?,
                };
                show_once(&admin, &key, &mut io::stdout()).await
            }
            Action::Invite(args) => invite::run(&admin, args, url.as_deref(), &advice).await,
            Action::List(args) => list::run(&admin, args, &advice).await,
            Action::Move(args) => moving::run(&admin, args, &advice).await,
            Action::Remove(args) => remove::run(&admin, args, &advice).await,
            Action::Replace { key } => replace(&admin, key.expose_secret(), &advice).await,
            Action::Revoke { key } => revoke(&admin, key.expose_secret(), &advice).await,
        }
    })
}

async fn replace(admin: &Admin, key: &str, advice: &Advice) -> anyhow::Result<()> {
    let new = match admin {
        Admin::Server(server) => server.replace_key(key).await?,
        Admin::Store(app) => app.replace_key(key).await?,
    };
    let prefix = new.key.get(..PREFIX_CHARS).unwrap_or_default();
    show_once(admin, &new.key, &mut io::stdout()).await.with_context(|| {
        format!("the old key is revoked; `{}` creates a new key", advice.command(&["replace", prefix]))
    })?;
    let replaced = format!("{} ({})", new.replaces, new.owner);
    eprintln!(
        "It replaces {}, with the same limits, team and objects, and a new webhook secret.",
        printable(&replaced)
    );
    if new.owner == OPERATOR_OWNER {
        eprintln!("Give it to `sn17 login`, so that `sn17 make` uses it.");
    }
    Ok(())
}

async fn revoke(admin: &Admin, key: &str, advice: &Advice) -> anyhow::Result<()> {
    let named = match key.split_once(invite::LOGIN_PATH) {
        Some((_, token)) => link_id(token.trim()),
        None => key.to_owned(),
    };
    let could_be_key = named.len() >= PREFIX_CHARS
        && named.chars().all(|letter| letter.is_ascii_hexdigit() || letter == '-');
    if !could_be_key && !named.starts_with(LINK_ID_START) && is_owner(admin, &named).await? {
        anyhow::bail!(
            "{named} is a person, not a key. To revoke all their keys and cancel their queued tasks, run `{}`",
            advice.command(&["remove", &named])
        );
    }
    anyhow::ensure!(
        named.len() >= PREFIX_CHARS,
        "give the key or its first {PREFIX_CHARS} characters, which `{}` shows",
        advice.command(&["list"])
    );
    if named.starts_with(LINK_ID_START) {
        anyhow::ensure!(
            admin.teams().await?.links.iter().any(|link| link.id == named),
            "no such login link is open. If it has been used, revoke its key, which `{}` shows",
            advice.command(&["list"])
        );
    }
    let answer = admin.revoke_keys(&named).await?;
    println!("revoked {}", answer.revoked);
    for tasks in &answer.unreachable {
        eprintln!("{}", advice.to_reach(tasks));
    }
    Ok(())
}

async fn is_owner(admin: &Admin, name: &str) -> anyhow::Result<bool> {
    let invited = admin.teams().await?.links.into_iter().map(|link| link.owner);
    let mut owners = admin.keys().await?.into_iter().map(|key| key.owner).chain(invited);
    Ok(owners.any(|owner| is_same_owner(&owner, name)))
}

/// Whether a name that the operator typed means this owner.
fn is_same_owner(owner: &str, typed: &str) -> bool {
    owner.to_lowercase() == typed.trim().to_lowercase()
}

/// Prints a new key, or takes it back if that fails: nobody could ever use it.
async fn show_once(admin: &Admin, key: &str, output: &mut impl Write) -> anyhow::Result<()> {
    // Not `println!`, which ends the program when it fails.
    let Err(error) = writeln!(output, "{key}") else { return Ok(()) };
    admin.revoke_keys(key).await.context("a key was created, but cannot be shown or revoked")?;
    Err(error).context("the key cannot be shown, so it has been revoked")
}

#[cfg(test)]
mod tests {
    use super::*;
    use sn17_serve::data::DataFolder;

    #[tokio::test]
    async fn a_key_that_cannot_be_shown_is_taken_back() {
        let folder = tempfile::tempdir().unwrap();
        let admin = Admin::open(&DataFolder::create(folder.path()).unwrap()).unwrap();
        let add = async |output: &mut [u8]| {
            let key = admin.add_key("me", KeyLimits::default()).await.unwrap();
            let shown = show_once(&admin, &key, &mut &mut *output).await;
            (shown.map_err(|error| error.to_string()), admin.keys().await.unwrap().len())
        };
        let (error, keys) = add(&mut [0; 8]).await;
        assert_eq!(
            (error.unwrap_err().as_str(), keys),
            ("the key cannot be shown, so it has been revoked", 0)
        );
        assert_eq!(add(&mut [0; 100]).await, (Ok(()), 1));
    }
}
