//! The API key that `serve` logs its user in with. Objects belong to a key, so it has to move with the data folder.
//!
//! A new key follows from the store and the folder's secret. A network may also have a random key that is saved only in the
//! home folder. That key is copied into the data folder.

use std::cmp::Reverse;

use secrecy::ExposeSecret as _;
use sn17_app::{App, KeyLimits, KeyRow, OPERATOR_OWNER as OWNER};
use sn17_client::login;
use sn17_serve::data::DataFolder;

pub(super) struct OperatorKey {
    pub(super) text: String,
    /// What the operator must be told, if this is not the key that earlier objects belong to.
    pub(super) news: Option<String>,
}

/// `network` is the validator's address, by which saved logins are found.
pub(super) async fn find_or_make(
    app: &App,
    folder: &DataFolder,
    network: &str,
) -> anyhow::Result<OperatorKey> {
    let mut rows = app.keys().await?;
    rows.retain(|row| row.key.owner == OWNER);
    rows.sort_by_key(|row| Reverse(row.key.created));
    let recovered: Vec<String> = rows.iter().filter_map(|row| app.recover_key(row)).collect();
    let kept = folder.operator_key()?;
    let saved: Vec<String> =
        login::saved_keys(network).iter().map(|key| key.expose_secret().to_owned()).collect();
    let was_logged_in = login::has_own(network);

    // A login that the user has chosen comes first.
    for text in saved.iter().chain(&kept).chain(&recovered) {
        let Some(caller) = app.authenticate(text).await? else { continue };
        let moves_with_folder = recovered.contains(text) || kept.as_ref() == Some(text);
        if caller.key.owner == OWNER && !moves_with_folder {
            folder.keep_operator_key(text)?;
        }
        let replaces_login = was_logged_in && !saved.contains(text);
        let news = replaces_login.then(|| why_an_earlier_key(&caller.key.prefix));
        return Ok(OperatorKey { text: text.clone(), news });
    }

    let news = why_a_new_key(&rows, kept.is_some() || was_logged_in);
    let text = app.add_recoverable_key(OWNER, KeyLimits::default()).await?.text;
    Ok(OperatorKey { text, news: Some(news) })
}

/// The restore of a backup brings back the keys that were revoked after it.
fn why_an_earlier_key(prefix: &str) -> String {
    format!(
        "your saved key is revoked or unknown here, so {prefix}… replaces it. If you revoked that key after the \
         backup that this folder is from, run `sn17 keys revoke {prefix}` again"
    )
}

/// `unknown` are the valid keys of the operator, whose texts are not on this machine.
fn why_a_new_key(unknown: &[KeyRow], had_key: bool) -> String {
    if let Some(earlier) = unknown.first() {
        return format!(
            "created a second key for `{OWNER}`, because {}… is not on this machine. To reach that key's \
             objects, give it to `sn17 login`; it may be in ~/.config/sn17/own-networks.json where the network ran before",
            earlier.key.prefix
        );
    }
    if had_key {
        return format!(
            "created a new key for `{OWNER}`, because the saved key is revoked or unknown here. The new key does \
             not reach the old key's objects; `sn17 keys list` says how to get them back"
        );
    }
    format!("created a new key for `{OWNER}`")
}
