//! `sn17 miners ban`, `unban` and `bans`.

use anyhow::Context as _;
use sn17_app::ListedBan;
use sn17_core::{Hotkey, UnixMs, ss58};
use sn17_program::table::{Column, table_lines};
use sn17_program::terminal::{print_json, printable};
use sn17_wire::members::read_name;
use sn17_wire::v1::timestamp;

use super::miner_list;
use crate::admin::Admin;

pub(super) async fn ban(admin: &Admin, subject: &str, reason: &str) -> anyhow::Result<()> {
    let key = key_of(admin, subject).await?;
    let address = ss58::encode(&key);
    let bans = match admin {
        Admin::Server(server) => server.ban(&address, reason).await?,
        Admin::Store(app) => app.ban(key, reason).await?,
    };
    let hotkeys = bans.into_iter().find(|ban| ban.address == address).map(|ban| ban.hotkeys);
    let hotkeys = hotkeys.unwrap_or_default();
    if hotkeys.is_empty() {
        println!("banned {address}, which covers no registered hotkey at present");
    } else {
        println!("banned {address}, which covers these registered hotkeys:");
    }
    for hotkey in &hotkeys {
        println!("  {}", printable(hotkey));
    }
    Ok(())
}

pub(super) async fn unban(admin: &Admin, subject: &str) -> anyhow::Result<()> {
    let key = key_of(admin, subject).await?;
    let address = ss58::encode(&key);
    let bans = match admin {
        Admin::Server(server) => server.lift_ban(&address).await?,
        Admin::Store(app) => app.lift_ban(key).await?,
    };
    println!("lifted the ban of {address}");
    if let Some(ban) = bans.iter().find(|ban| ban.hotkeys.contains(&address)) {
        eprintln!("warning: the ban of the coldkey {} still covers this hotkey", printable(&ban.address));
    }
    Ok(())
}

pub(super) async fn list(admin: &Admin, json: bool) -> anyhow::Result<()> {
    let bans = match admin {
        Admin::Server(server) => server.bans().await?,
        Admin::Store(app) => app.ban_list().await?,
    };
    if json {
        return print_json(&bans);
    }
    let rows = bans.into_iter().map(|ListedBan { address, reason, since, hotkeys }| {
        [address, timestamp(UnixMs::from_secs(since)), hotkeys.len().to_string(), reason]
    });
    println!("{}", table_lines(["ADDRESS", "SINCE", "HOTKEYS", "REASON"].map(Column::auto), rows).join("\n"));
    Ok(())
}

/// The key that an address or a miner's name stands for.
async fn key_of(admin: &Admin, subject: &str) -> anyhow::Result<Hotkey> {
    let cause = match ss58::decode(subject) {
        Ok(key) => return Ok(key),
        Err(cause) => cause,
    };
    // The text is not quoted, because it may be a secret that was pasted by mistake.
    let unknown = || {
        format!(
            "this is neither an SS58 address ({cause}) nor a miner's name, as `sn17 miners list` shows it"
        )
    };
    let name = read_name(subject).ok().with_context(unknown)?;
    let rows = miner_list(admin).await?.ranking.rows;
    let row = rows.iter().find(|row| row.name.as_ref() == Some(&name)).with_context(unknown)?;
    Ok(ss58::decode(&row.hotkey)?)
}
