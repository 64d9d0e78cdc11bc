//! `sn17 keys`: the API keys of a network, on this machine or deployed.

use std::io::{self, Write};
use std::path::PathBuf;

use anyhow::Context as _;
use clap::builder::Resettable;
use clap::{Args, Subcommand};
use sn17_app::KeyLimits;
use sn17_program::runtime;
use sn17_program::terminal::{print_json, printable};

use crate::admin::{Admin, ListedKey, Target};

/// Minimum number of characters that identify a key to revoke.
const PREFIX_CHARS: usize = 8;

#[derive(Args, Debug)]
// Like `--data`, they may stand before or after the action. One may be on each side, so only `Network::open` sees both.
#[command(mut_arg("url", |url| url.global(true).requires(Resettable::Reset)))]
#[command(mut_arg("admin_key", |key| key.global(true)))]
#[command(mut_arg("trust_certificate", |file| file.global(true)))]
pub struct KeysArgs {
    /// The network's data folder.
    #[arg(long, default_value = "data", env = "SN17_DATA", global = true)]
    data: PathBuf,
    #[command(flatten)]
    network: Target,
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Make a key; it is shown once.
    Add {
        /// Name of the key's owner.
        #[arg(long)]
        owner: String,
        /// Tasks allowed in each clock hour; 0 for any number. Without it the policy's `tasks.new_key_hourly` holds.
        #[arg(long)]
        hourly: Option<u32>,
        /// Tasks allowed in each UTC day; 0 for any number. Without it the policy's `tasks.new_key_daily` holds.
        #[arg(long)]
        daily: Option<u32>,
    },
    /// List the keys by their first characters.
    List {
        /// Print a JSON array, as `GET /admin/keys` answers it.
        #[arg(long)]
        json: bool,
    },
    /// Revoke a key, given whole or by its first eight characters.
    Revoke {
        /// The key or its beginning.
        key: String,
    },
}

pub fn run(args: KeysArgs) -> anyhow::Result<()> {
    runtime()?.block_on(async {
        let admin = args.network.open(&args.data)?;
        match &args.action {
            Action::Add { owner, hourly, daily } => {
                let limits = KeyLimits { hourly: *hourly, daily: *daily };
                show_once(&admin, &admin.add_key(owner, limits).await?, &mut io::stdout()).await?;
            }
            Action::List { json: true } => print_json(&admin.keys().await?)?,
            Action::List { json: false } => print(&admin.keys().await?),
            Action::Revoke { key } => {
                anyhow::ensure!(
                    key.len() >= PREFIX_CHARS,
                    "give the key or its first {PREFIX_CHARS} characters"
                );
                println!("revoked {}", admin.revoke_keys(key).await?);
            }
        }
        Ok(())
    })
}

/// Prints a new key, or takes it back if that fails: nobody could ever use it.
async fn show_once(admin: &Admin, key: &str, output: &mut impl Write) -> anyhow::Result<()> {
    // Not `println!`, which ends the program when it fails.
    let Err(error) = writeln!(output, "{key}") else { return Ok(()) };
    admin.revoke_keys(key).await.context("a key was made that cannot be shown, and it cannot be revoked")?;
    Err(error).context("the key cannot be shown, so it has been revoked")
}

fn print(keys: &[ListedKey]) {
    println!("{:<10} {:>8} {:>8}  OWNER", "KEY", "HOURLY", "DAILY");
    for key in keys {
        let limit = |limit: Option<u32>| limit.map_or_else(|| "-".to_owned(), |limit| limit.to_string());
        println!(
            "{:<10} {:>8} {:>8}  {}",
            key.prefix,
            limit(key.hourly),
            limit(key.daily),
            printable(&key.owner)
        );
    }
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
