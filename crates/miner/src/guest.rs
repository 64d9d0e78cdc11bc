//! Joining a network by the link of an invitation.

use std::path::PathBuf;

use anyhow::Context as _;
use sn17_program::settings_folder::settings_folder;
use sn17_program::trust::is_untrusted;
use sn17_teams::decisions::members::MemberRejection;
use sn17_wire::members::JoinLink;

use crate::link::{Link, LinkError};
use crate::wallet;

/// The guest's hotkey, which is made at the first call. So the same command starts the miner again.
pub(super) fn hotkey_file(invitation: &JoinLink) -> anyhow::Result<PathBuf> {
    let file = default_file(invitation).context("there is no home folder: pass a hotkey with --hotkey")?;
    if !file.exists() {
        let folder = file.parent().unwrap_or(&file);
        std::fs::create_dir_all(folder).with_context(|| format!("cannot create {}", folder.display()))?;
        wallet::create(&file)?;
        tracing::info!("your new hotkey is in {}", file.display());
    }
    Ok(file)
}

fn default_file(invitation: &JoinLink) -> Option<PathBuf> {
    let name = format!("{}-{}.json", invitation.name, hex::encode(&invitation.validator.0[..8]));
    Some(settings_folder()?.join("hotkeys").join(name))
}

pub(super) async fn join(link: &Link, invitation: &JoinLink) -> anyhow::Result<()> {
    let JoinLink { url, name, .. } = invitation;
    let reason = match link.join(invitation).await {
        Ok(Ok(())) => {
            tracing::info!("joined {url} as {name}; the same command starts this miner again");
            return Ok(());
        }
        Ok(Err(reason)) if reason == MemberRejection::KeyReused.to_string() => {
            let file = default_file(invitation).unwrap_or_default();
            format!("{reason}; without --hotkey, delete {} and run the command again", file.display())
        }
        Ok(Err(reason)) => reason,
        Err(LinkError::Unreachable(error, _)) if is_untrusted(&error) => {
            "its certificate does not match the link, so another network is running there: ask the operator for a new link".to_owned()
        }
        Err(error) => format!("{error}; check that the network runs, and that this machine can reach it"),
    };
    anyhow::bail!("cannot join {url}: {reason}")
}
