//! `sn17 keys invite`.

use std::net::{IpAddr, SocketAddr};

use clap::Args;
use sn17_app::{LINK_SECS_MAX, LinkRequest, ListedKey, OPERATOR_OWNER, PublicUrl, read_team_name};
use sn17_program::network_url::network_url;
use sn17_program::terminal::printable;

use super::advice::Advice;
use super::limits::LimitArgs;
use crate::admin::Admin;
use crate::miners::listening_url;

/// What stands between a network's address and a token. Browsers send nothing of it, so no preview of a chat uses the link up.
pub(super) const LOGIN_PATH: &str = "/#/login/";
const HOUR_SECS: u64 = 3600;

#[derive(Args, Debug)]
pub(super) struct InviteArgs {
    /// The colleague's name, shown to the team next to the colleague's tasks.
    name: String,
    /// The team that the colleague joins. The team is created if it does not exist.
    #[arg(long, value_parser = read_team_name)]
    pub(super) team: String,
    /// The number of hours until an unused login link expires.
    #[arg(long, value_name = "N", default_value_t = 48)]
    #[arg(value_parser = clap::value_parser!(u64).range(1..=LINK_SECS_MAX / HOUR_SECS))]
    hours: u64,
    /// The network URL to put in the link. Defaults to --url. Without --url, the default is the network's public URL.
    /// If the network has no public URL, its listen address is used.
    #[arg(long, value_name = "URL|HOST:PORT", value_parser = read_address)]
    address: Option<PublicUrl>,
    #[command(flatten)]
    limits: LimitArgs,
}

fn read_address(text: &str) -> Result<PublicUrl, String> {
    if text.contains("://") { text.parse() } else { format!("https://{text}").parse() }
}

/// `url` is the command's `--url`.
pub(super) async fn run(
    admin: &Admin,
    args: InviteArgs,
    url: Option<&str>,
    advice: &Advice,
) -> anyhow::Result<()> {
    let named = args.address.or_else(|| PublicUrl::of_url(&network_url(url?))).map(|url| url.to_string());
    let keys = admin.keys().await?;
    let request = LinkRequest {
        owner: args.name,
        team: args.team,
        valid_secs: args.hours * HOUR_SECS,
        hourly: args.limits.hourly,
        daily: args.limits.daily,
    };
    let link = match admin {
        Admin::Server(server) => server.add_login_link(&request).await?,
        Admin::Store(app) if named.is_some() => app.add_login_link(&request).await?,
        Admin::Store(_) => {
            anyhow::bail!("a link needs the network's URL: start `sn17 serve` first, or give --address")
        }
    };
    let named = named.or(link.url);
    let is_guessed = named.is_none();
    let Some(address) = named.or_else(|| page_url(link.listen?)) else {
        admin.revoke_keys(&link.id).await?;
        anyhow::bail!("pass --address with the URL at which colleagues reach this network");
    };

    println!("{}", printable(&format!("{address}{LOGIN_PATH}{}", link.token)));
    eprintln!(
        "Send this to {}. It logs one browser in to the team {}, within {} h. To revoke it:\n  {}",
        printable(&request.owner),
        printable(&link.team),
        args.hours,
        advice.command(&["revoke", &link.id])
    );
    if let Some(warning) = about_address(&address, link.listen, is_guessed) {
        eprintln!("{warning}");
    }
    let has_member = keys.iter().any(|key| key.team.as_ref() == Some(&link.team));
    if !has_member && let Some(own_key) = operators_key(&keys) {
        let command = advice.command(&["move", own_key, "--team", &link.team]);
        eprintln!("The team has no key yet. To add your own key, with its objects:\n  {command}");
    }
    Ok(())
}

/// On the machine itself plain HTTP is safe, and spares the browser's warning of a self-signed certificate.
fn page_url(listen: SocketAddr) -> Option<String> {
    if listen.ip().is_loopback() { Some(format!("http://{listen}")) } else { listening_url(listen) }
}

/// What may keep a colleague from using the link safely.
fn about_address(address: &str, listen: Option<SocketAddr>, is_guessed: bool) -> Option<String> {
    if is_this_machine(address) {
        let remedy = match listen.filter(|listen| listen.ip().is_loopback()) {
            Some(listen) => {
                format!("Start `sn17 serve` with `--listen 0.0.0.0:{}`, and invite again", listen.port())
            }
            None => "Invite again with --address".to_owned(),
        };
        return Some(format!("Colleagues cannot reach this URL: it works only on this machine. {remedy}."));
    }
    if address.starts_with("http:") {
        return Some("The URL has no TLS, so the key can be read in transit.".to_owned());
    }
    is_guessed.then(|| {
        "If colleagues know this machine by another name, give --address. Their browsers warn of its certificate \
         unless `sn17 serve` has --tls-certificate."
            .to_owned()
    })
}

fn is_this_machine(address: &str) -> bool {
    let Ok(url) = reqwest::Url::parse(address) else { return false };
    let host = url.host_str().unwrap_or_default().trim_matches(['[', ']']);
    host == "localhost" || host.parse().is_ok_and(|ip: IpAddr| ip.is_loopback() || ip.is_unspecified())
}

/// The prefix of the key that `serve` has made, or of the network's only key. A placeholder where a guess could give away a
/// client's objects, and none if every key has a team.
fn operators_key(keys: &[ListedKey]) -> Option<&str> {
    let mut candidates: Vec<&ListedKey> = keys.iter().filter(|key| key.team.is_none()).collect();
    if candidates.is_empty() {
        return None;
    }
    if keys.len() > 1 {
        candidates.retain(|key| key.owner == OPERATOR_OWNER);
    }
    match candidates[..] {
        [only] => Some(&only.prefix),
        _ => Some("YOUR-KEY"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_that_is_of_no_use_to_colleagues_is_told() {
        let warning = |address| about_address(read_address(address).unwrap().as_str(), None, false);
        for local in ["localhost:4443", "http://127.0.0.1:1/", "[::1]:4443", "0.0.0.0:4443"] {
            assert!(warning(local).unwrap().contains("only on this machine"), "{local}");
        }
        assert!(warning("http://studio.example").unwrap().contains("no TLS"));
        assert_eq!(warning("studio.example:4443"), None);
    }
}
