//! A network's address, from whichever of its addresses somebody has copied.

use sn17_core::typed::bare;
use sn17_environment::trimmed;

/// Routes whose paths have one part.
const ROUTES: [&str; 28] = [
    "GetVersion",
    "PullTask",
    "PullVerdicts",
    "PullView",
    "SubmitImage",
    "SubmitResults",
    "add_result",
    "add_task",
    "admin",
    "duels",
    "get",
    "get_leader",
    "get_load",
    "get_preview",
    "get_result",
    "get_status",
    "get_tasks",
    "get_version",
    "healthz",
    "id",
    "join",
    "leaderboard",
    "metrics",
    "oembed",
    "openapi.json",
    "readyz",
    "submit",
    "v1",
];
/// Those of them with which a proxy's own path may end too, as in `/api/v1`. They are routes only right after the host.
const USUAL_NAMES: [&str; 3] = ["admin", "id", "v1"];
/// The name of a shared page has so many characters; a proxy's own path hardly has.
const SHARE_CHARS: usize = 16;

/// The address with a scheme, and without fragment, query and route. A path at which a proxy has put the network stays.
pub fn network_url(copied: &str) -> String {
    let url = trimmed(bare(trimmed(copied))).split(['#', '?']).next().unwrap_or_default();
    let (scheme, rest) = url.split_once("://").map_or((None, url), |(scheme, rest)| (Some(scheme), rest));
    let parts: Vec<&str> = rest.split('/').filter(|part| !part.is_empty()).collect();
    let is_of_proxy =
        |start: usize| start > 1 && matches!(parts[start..], [name] if USUAL_NAMES.contains(&name));
    let end = (1..parts.len())
        .find(|start| is_route(&parts[*start..]) && !is_of_proxy(*start))
        .unwrap_or(parts.len());
    let place = parts[..end].join("/");
    let is_here = || sn17_outbound::check_secrecy(&format!("http://{place}")).is_ok();
    let scheme = scheme.unwrap_or_else(|| if is_here() { "http" } else { "https" });
    format!("{}://{place}", scheme.to_ascii_lowercase())
}

fn is_route(path: &[&str]) -> bool {
    match path {
        ["v1", "generators" | "login" | "miners" | "rules" | "tasks" | "usage", ..]
        | ["v1", "assets" | "batches" | "lists" | "signed-urls", ..]
        | ["admin", "bans" | "dead-letters" | "dump" | "keys" | "metagraph" | "standings" | "status", ..]
        | ["admin", "invitations" | "library" | "miners" | "tasks" | "teams", ..]
        | ["duels" | "leaderboard" | "originals" | "problems", _, ..]
        | ["text-prompts", "get"] => true,
        ["s", name, ..] => name.len() == SHARE_CHARS,
        [route] => ROUTES.contains(route),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_route_stands_for_its_network() {
        let name = sn17_core::state::ShareName::new(17).to_string();
        let routes = include_str!("../../../tests/snapshots/expected/routes.txt").lines();
        // Nobody copies the address of a script.
        for path in
            routes.filter_map(|line| line.rsplit(' ').next()).filter(|path| !path.starts_with("/assets/"))
        {
            let networks = ["https://net.example", "https://net.example/v1/sn17"];
            for network in
                networks.into_iter().take(if USUAL_NAMES.contains(&path.trim_matches('/')) { 1 } else { 2 })
            {
                assert_eq!(network_url(&format!("{network}{}", path.replace('*', &name))), network, "{path}");
            }
        }
    }

    #[test]
    fn an_address_is_taken_as_it_was_copied() {
        for (copied, meant) in [
            ("http://127.0.0.1:4443/#/", "http://127.0.0.1:4443"),
            ("https://net.example#key=secret", "https://net.example"),
            ("HTTPS://net.example/?from=chat#/tasks/1", "https://net.example"),
            ("\"net.example/v1/\"\u{200b}\n", "https://net.example"),
            ("localhost:4443/v1/tasks?wait=5", "http://localhost:4443"),
            ("[::1]:4443/#/operator", "http://[::1]:4443"),
            ("https://net.example/s/sn17/", "https://net.example/s/sn17"),
            ("https://admin", "https://admin"),
            ("https://net.example/api/v1", "https://net.example/api/v1"),
            ("https://net.example/api/v1/v1/tasks", "https://net.example/api/v1"),
        ] {
            assert_eq!(network_url(copied), meant);
        }
    }
}
