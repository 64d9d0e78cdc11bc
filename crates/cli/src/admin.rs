//! `sn17 admin` and `sn17 status`: the operator's commands.
//!
//! For a network on this machine they use the server that runs over the data folder or, if none runs, open its store
//! directly. For a network elsewhere they use its URL and admin key.

mod health;
mod metagraph;
pub(crate) mod server;
mod smoke;
mod standings;
mod status;
mod target;

use std::io::Write;
use std::ops::Deref;
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use clap::{Args, Subcommand};
use futures_util::StreamExt as _;
use secrecy::SecretString;
use serde::{Deserialize, Serialize};
use sn17_app::{App, KeyLimits, ListedKey, NO_SUCH_TASK, Revoked, TaskOrPage, TeamList};
use sn17_core::ss58;
use sn17_program::runtime;
use sn17_program::terminal::{print_json, printable};
use sn17_serve::data::{DataFolder, Leftovers};
use sn17_store::OpenError;

use server::AdminClient;
pub(crate) use status::library_text;
pub(crate) use status::{StatusArgs, show_status};
pub(crate) use target::Target;

#[derive(Args, Debug)]
pub(crate) struct AdminArgs {
    /// The network's data folder.
    #[arg(long, default_value = "data", env = "SN17_DATA", global = true)]
    data: PathBuf,
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// List dead letters: submissions that were set aside after repeated scoring errors.
    DeadLetters {
        /// Print JSON, in the response format of `GET /admin/dead-letters`.
        #[arg(long)]
        json: bool,
        #[command(flatten)]
        network: Target,
    },
    /// Queue the submissions listed by `dead-letters` for scoring again. Final verdicts do not change.
    Redrive {
        #[command(flatten)]
        network: Target,
    },
    /// Permanently delete any client's task, with its prompt, results and public link.
    Remove {
        /// The task ID, or the task's public link, as printed by `sn17 make --share`.
        #[arg(value_name = "ID|LINK")]
        task: TaskOrPage,
        #[command(flatten)]
        network: Target,
    },
    /// Show or replace the metagraph (the registered miners) of a remote network.
    Metagraph(metagraph::MetagraphArgs),
    /// Export the standings (ratings and reward history) of all registered miners.
    Export(standings::ExportArgs),
    /// Restore miners' ratings and reward history from an export. Miners that are not in the export are unchanged.
    Restore(standings::RestoreArgs),
    /// Import miners' ratings and reward history from a 404-GEN validator's files.
    Import(standings::ImportArgs),
    /// Smoke-test a running network by taking one task from prompt to scored result.
    Smoke(smoke::SmokeArgs),
}

pub(crate) fn run(args: AdminArgs) -> anyhow::Result<()> {
    let AdminArgs { data, action } = args;
    runtime()?.block_on(async {
        match action {
            Action::DeadLetters { json: true, network } => {
                print_json(&network.open(&data)?.dead_letters().await?)?;
            }
            Action::DeadLetters { json: false, network } => {
                let letters = network.open(&data)?.dead_letters().await?;
                println!("{:<36}  MINER", "TASK");
                for letter in letters {
                    println!("{}", printable(&format!("{}  {}", letter.task, letter.hotkey)));
                }
            }
            Action::Redrive { network } => println!("redriven {}", network.open(&data)?.redrive().await?),
            Action::Remove { task, network } => {
                let removed = match network.open(&data)? {
                    Admin::Server(server) => server.take_down(task).await?,
                    Admin::Store(app) => app.take_down(task).await?.context(NO_SUCH_TASK)?,
                };
                println!("removed task {}", printable(&removed.task));
            }
            Action::Metagraph(args) => metagraph::run(args, &data).await?,
            Action::Export(args) => standings::export(args, &data).await?,
            Action::Restore(args) => standings::restore(args, &data).await?,
            Action::Import(args) => standings::import(args, &data).await?,
            Action::Smoke(args) => smoke::run(args, &data).await?,
        }
        Ok(())
    })
}

/// A submission whose scoring was given up.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct DeadLetter {
    task: String,
    hotkey: String,
}

/// Access to a network's administration, through its server or its store.
pub(crate) enum Admin {
    /// The admin routes of a running server.
    Server(AdminClient),
    /// The store in the data folder, when no server has it open.
    Store(Box<OpenedStore>),
}

/// A store that this process has opened.
pub(crate) struct OpenedStore {
    app: App,
    /// Dropped after the store is closed.
    _leftovers: Option<Leftovers>,
}

impl Deref for OpenedStore {
    type Target = App;

    fn deref(&self) -> &App {
        &self.app
    }
}

impl Admin {
    /// Opens the store or, if it is in use, connects to the server that uses it. That server has noted its URL in the
    /// data folder.
    ///
    /// The admin key is sent to the noted URL only while the store is in use. If the store is free, the note is left
    /// over from a crash, and a process of any user may listen at that URL by now.
    pub(crate) fn open(folder: &DataFolder) -> anyhow::Result<Self> {
        let leftovers = folder.leftovers()?;
        match sn17_serve::app_over(folder) {
            Ok(app) => {
                folder.forget_running();
                // The command may end before the store is closed, as when nobody reads its output.
                leftovers.iter().for_each(Leftovers::hand_over);
                Ok(Self::Store(Box::new(OpenedStore { app, _leftovers: leftovers })))
            }
            Err(error) if is_store_closed(&error) && sn17_store::is_in_use(&folder.ledger()) => {
                let running = folder.running().ok_or(error)?;
                Ok(Self::Server(AdminClient::local(&running.url, folder.admin_key()?)?))
            }
            Err(error) => Err(error),
        }
    }

    pub(crate) async fn add_key(&self, owner: &str, limits: KeyLimits) -> anyhow::Result<String> {
        match self {
            Self::Store(app) => Ok(app.add_key(owner, limits).await?.text),
            Self::Server(server) => server.add_key(owner, limits).await,
        }
    }

    pub(crate) async fn add_team_key(
        &self,
        owner: &str,
        limits: KeyLimits,
        team: &str,
    ) -> anyhow::Result<String> {
        match self {
            Self::Store(app) => Ok(app.add_team_key(owner, limits, team).await?.text),
            Self::Server(server) => server.add_team_key(owner, limits, team).await,
        }
    }

    pub(crate) async fn teams(&self) -> anyhow::Result<TeamList> {
        match self {
            Self::Store(app) => Ok(app.team_list().await?),
            Self::Server(server) => server.teams().await,
        }
    }

    pub(crate) async fn keys(&self) -> anyhow::Result<Vec<ListedKey>> {
        match self {
            Self::Server(server) => server.keys().await,
            Self::Store(app) => Ok(app.key_list().await?),
        }
    }

    pub(crate) async fn revoke_keys(&self, prefix: &str) -> anyhow::Result<Revoked> {
        match self {
            Self::Store(app) => Ok(app.revoke_keys(prefix).await?),
            Self::Server(server) => server.revoke_keys(prefix).await,
        }
    }

    /// Writes all rows of the store as of one commit.
    pub(crate) async fn dump(&self, file: &mut impl Write) -> anyhow::Result<()> {
        match self {
            Self::Server(server) => server.dump(file).await,
            Self::Store(app) => {
                let mut pieces = app.ports().ledger.dump().context("this store cannot be dumped")?;
                while let Some(piece) = pieces.next().await {
                    file.write_all(&piece?)?;
                }
                Ok(())
            }
        }
    }

    async fn dead_letters(&self) -> anyhow::Result<Vec<DeadLetter>> {
        match self {
            Self::Server(server) => server.dead_letters().await,
            Self::Store(app) => {
                let letters = app.dead_letters().await?;
                let letter = |(task, hotkey): (sn17_core::TaskId, _)| DeadLetter {
                    task: task.to_string(),
                    hotkey: ss58::encode(&hotkey),
                };
                Ok(letters.into_iter().map(letter).collect())
            }
        }
    }

    async fn redrive(&self) -> anyhow::Result<usize> {
        match self {
            Self::Store(app) => Ok(app.redrive().await?),
            Self::Server(server) => server.redrive().await,
        }
    }
}

/// The URL and the admin key of the network that runs over a data folder.
fn running(data: &Path) -> anyhow::Result<(String, SecretString)> {
    let folder = DataFolder::open(data)?;
    let running = match Admin::open(&folder)? {
        Admin::Server(_) => folder.running(),
        Admin::Store(_) => None,
    };
    let running = running.with_context(|| {
        let data = data.display();
        format!("no network is running in {data}: start it with `sn17 serve --data {data}`, or pass another network's URL")
    })?;
    Ok((running.url, folder.admin_key()?.into()))
}

/// Whether the error says that the store's folder could not be opened, as when another process has it open.
fn is_store_closed(error: &anyhow::Error) -> bool {
    matches!(error.downcast_ref::<OpenError>(), Some(OpenError::Folder { .. }))
}

#[cfg(test)]
mod tests {
    use super::*;
    use sn17_serve::data::Running;

    #[test]
    fn a_note_is_believed_only_while_the_store_is_in_use() {
        let root = tempfile::tempdir().unwrap();
        let folder = DataFolder::create(root.path()).unwrap();
        let note = Running { url: "http://127.0.0.1:1".to_owned(), pid: 1 };
        folder.note_running(&note).unwrap();

        let holder = Admin::open(&folder).unwrap();
        assert!(matches!(holder, Admin::Store(_)), "the store is free, whatever the note says");
        assert!(folder.running().is_none(), "it was an old note");
        assert!(Admin::open(&folder).is_err(), "in use, and nobody says by whom");

        folder.note_running(&note).unwrap();
        assert!(Admin::open(&folder).is_err(), "a new admin key would not be the server's");
        folder.admin_key_or_new().unwrap();
        // `runtime` installs the TLS crypto provider, which HTTP clients need.
        let _runtime = runtime().unwrap();
        match Admin::open(&folder).unwrap() {
            Admin::Server(server) => assert_eq!(server.url("keys"), "http://127.0.0.1:1/admin/keys"),
            Admin::Store(_) => panic!("two have the store open"),
        }
    }
}
