//! Hotkey files of bittensor wallets: where they lie, and how one is made.

use std::path::{Path, PathBuf};

use anyhow::Context as _;
use clap::Args;
use sn17_core::ss58;
use sn17_environment::from_home;
use sn17_program::host;
use sn17_program::whole_file::write_secret;
use sn17_wire::sr25519::Keypair;

/// The usual folder of wallets.
const WALLETS: &str = "~/.bittensor/wallets";

/// A hotkey by the names that btcli knows it by. Each option has btcli's other spellings too.
#[derive(Args, Clone, Debug, Default)]
pub(crate) struct WalletArgs {
    /// The name of the Bittensor wallet that contains the hotkey [default: default].
    #[arg(long = "wallet.name", aliases = ["wallet-name", "wallet_name", "wallet"], value_name = "NAME")]
    name: Option<String>,
    /// The name of the hotkey in the wallet [default: default].
    #[arg(
        long = "wallet.hotkey",
        aliases = ["wallet-hotkey", "wallet_hotkey"],
        value_name = "NAME",
        conflicts_with = "hotkey"
    )]
    hotkey_name: Option<String>,
    /// The folder that contains your Bittensor wallets [default: ~/.bittensor/wallets].
    #[arg(long = "wallet.path", aliases = ["wallet-path", "wallet_path"], value_name = "DIR")]
    path: Option<PathBuf>,
}

impl WalletArgs {
    /// Whether any of them was given.
    pub(super) fn is_given(&self) -> bool {
        self.name.is_some() || self.hotkey_name.is_some() || self.path.is_some()
    }

    /// The hotkey's file. `hotkey` is the value of `--hotkey`: a file, or the hotkey's name, which btcli means by it. It is
    /// taken for a name beside that of a wallet, and if there is no such file.
    pub(super) fn file(&self, hotkey: Option<&Path>) -> anyhow::Result<PathBuf> {
        let Some(hotkey) = hotkey else {
            return self.named(self.hotkey_name.as_deref().unwrap_or("default"));
        };
        let name = hotkey.to_str().filter(|name| !name.contains(std::path::is_separator));
        match name {
            Some(name) if self.name.is_some() || self.path.is_some() => self.named(name),
            Some(name) if !hotkey.exists() && ss58::decode(name).is_ok() => self.named(name),
            Some(name) if !hotkey.exists() && hotkey.extension().is_some() => {
                self.named(name).ok().with_context(|| {
                    format!("there is no file {name}; check the path, or create a hotkey with `sn17 miner new-key {name}`")
                })
            }
            Some(name) if !hotkey.exists() => self
                .named(name)
                .with_context(|| format!("there is no file {name} here, nor a hotkey of that name")),
            None if self.is_given() => anyhow::bail!(
                "--hotkey {} is a file; beside --wallet.name or --wallet.path, give the hotkey's name",
                hotkey.display()
            ),
            Some(_) | None => Ok(hotkey.to_owned()),
        }
    }

    /// The file of the hotkey with this name.
    fn named(&self, hotkey: &str) -> anyhow::Result<PathBuf> {
        let wallets =
            from_home(self.path.as_deref().unwrap_or(Path::new(WALLETS))).map_err(anyhow::Error::msg)?;
        let hotkeys = wallets.join(self.name.as_deref().unwrap_or("default")).join("hotkeys");
        let file = hotkeys.join(hotkey);
        if !file.exists() {
            anyhow::ensure!(
                ss58::decode(hotkey).is_err(),
                "that is a hotkey's public address, and a miner needs its secret: pass the hotkey's file with --hotkey \
                 FILE, or its names with --wallet.name NAME --wallet.hotkey NAME (`btcli wallet list` shows them)"
            );
            let there = std::fs::read_dir(&hotkeys).into_iter().flatten().flatten();
            let mut names: Vec<String> =
                there.map(|entry| entry.file_name().to_string_lossy().into_owned()).collect();
            names.retain(|name| !name.starts_with('.') && !name.ends_with("pub.txt"));
            names.sort();
            let names = if names.is_empty() { "no hotkey".to_owned() } else { names.join(", ") };
            anyhow::bail!(
                "there is no {}; that folder has {names} (to create one: {})",
                file.display(),
                btcli("wallet new-hotkey", &file)
            );
        }
        Ok(file)
    }
}

/// A command of btcli for the hotkey in this file. A file outside of a wallet must be put into one first.
///
/// No option for the wallet's name is known to all versions. Those from 11 on read it from the variable, and the others ask
/// for it.
pub(super) fn btcli(command: &str, file: &Path) -> String {
    let named = || {
        let hotkeys = file.parent().filter(|folder| folder.ends_with("hotkeys"))?;
        let wallet = hotkeys.parent()?;
        let wallets = wallet.parent()?;
        let (wallet, hotkey) = (wallet.file_name()?.display(), file.file_name()?.display());
        let is_default = from_home(Path::new(WALLETS)).is_ok_and(|usual| usual == wallets);
        let path = if is_default { String::new() } else { format!(" --wallet-path {}", wallets.display()) };
        Some(format!("BT_WALLET={wallet} btcli {command} --wallet-hotkey {hotkey}{path}"))
    };
    named().unwrap_or_else(|| {
        format!(
            "BT_WALLET=WALLET btcli {command} --wallet-hotkey HOTKEY (after you have copied {} to \
             {WALLETS}/WALLET/hotkeys/HOTKEY)",
            file.display()
        )
    })
}

/// Makes a new hotkey file that only its owner may read; returns the hotkey's ss58 address.
pub fn create(file: &Path) -> anyhow::Result<String> {
    anyhow::ensure!(
        !file.exists(),
        "{0} already exists; use it with `sn17 miner --hotkey {0}`, or choose another file name",
        file.display()
    );
    let seed = host::random_secret();
    let keypair = Keypair::from_mini_secret(&seed);
    let address = ss58::encode(&keypair.hotkey());
    let content = serde_json::json!({
        "accountId": format!("0x{}", hex::encode(keypair.hotkey().0)),
        "publicKey": format!("0x{}", hex::encode(keypair.hotkey().0)),
        "secretSeed": format!("0x{}", hex::encode(seed)),
        "ss58Address": address,
    });
    write_secret(file, serde_json::to_string(&content)?.as_bytes()).with_context(|| {
        format!("cannot create {}; choose an existing folder that you can write to", file.display())
    })?;
    Ok(address)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_new_hotkey_file_loads_and_a_foreign_address_is_refused() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("hotkey");
        let address = create(&file).unwrap();
        assert_eq!(ss58::encode(&sn17_chain::wallet::hotkey(&file).unwrap().hotkey()), address);
        assert!(create(&file).is_err(), "an existing key is never overwritten");

        let other = folder.path().join("other");
        let foreign = create(&other).unwrap();
        let text = std::fs::read_to_string(&file).unwrap().replace(&address, &foreign);
        std::fs::write(&file, text).unwrap();
        assert!(
            format!("{:#}", anyhow::Error::from(sn17_chain::wallet::hotkey(&file).unwrap_err()))
                .contains("does not belong")
        );
    }

    #[test]
    fn a_wallet_is_found_by_its_names() {
        let folder = tempfile::tempdir().unwrap();
        let hotkeys = folder.path().join("default/hotkeys");
        std::fs::create_dir_all(&hotkeys).unwrap();
        for name in ["first", "second", "secondpub.txt"] {
            std::fs::write(hotkeys.join(name), "").unwrap();
        }
        let wallet = |hotkey: Option<&str>| WalletArgs {
            name: None,
            hotkey_name: hotkey.map(str::to_owned),
            path: Some(folder.path().to_owned()),
        };
        assert_eq!(wallet(Some("second")).file(None).unwrap(), hotkeys.join("second"));
        let words = wallet(None).file(None).unwrap_err().to_string();
        assert!(
            words.contains("that folder has first, second (to create one: BT_WALLET=default btcli"),
            "{words}"
        );
        assert!(from_home(Path::new("~/wallets")).unwrap().is_absolute());

        let by_hotkey = |wallet: &WalletArgs, hotkey: &str| wallet.file(Some(Path::new(hotkey)));
        assert_eq!(by_hotkey(&wallet(None), "first").unwrap(), hotkeys.join("first"), "as btcli has it");
        let file = hotkeys.join("first").display().to_string();
        let words = by_hotkey(&wallet(None), &file).unwrap_err().to_string();
        assert!(words.contains("give the hotkey's name"), "{words}");
        assert_eq!(by_hotkey(&WalletArgs::default(), &file).unwrap(), hotkeys.join("first"));
        let words = by_hotkey(&WalletArgs::default(), "no-such.json").unwrap_err().to_string();
        assert!(words.starts_with("there is no file no-such.json; check the path"), "{words}");
        let words = by_hotkey(&WalletArgs::default(), "no-such").unwrap_err().to_string();
        assert_eq!(words, "there is no file no-such here, nor a hotkey of that name");
    }

    #[test]
    fn an_address_is_not_answered_with_a_new_key() {
        let address = ss58::encode(&sn17_core::Hotkey([1; 32]));
        let words = WalletArgs::default().file(Some(Path::new(&address))).unwrap_err().to_string();
        assert!(words.contains("public address") && !words.contains("new-hotkey"), "{words}");
    }

    #[test]
    fn btcli_is_told_a_hotkey_by_its_names() {
        let usual = from_home(Path::new("~/.bittensor/wallets/mine/hotkeys/first")).unwrap();
        let command = |file: &Path| btcli("subnets register --netuid 17", file);
        let words = "BT_WALLET=mine btcli subnets register --netuid 17 --wallet-hotkey first";
        assert_eq!(command(&usual), words);
        assert_eq!(command(Path::new("/keys/mine/hotkeys/first")), format!("{words} --wallet-path /keys"));
        for elsewhere in ["miner.json", "/keys/mine/first"] {
            let words = command(Path::new(elsewhere));
            assert!(words.contains(&format!("copied {elsewhere} to ~/.bittensor/wallets/WALLET")), "{words}");
        }
    }
}
