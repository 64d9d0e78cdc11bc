//! Warns about a team name that is probably mistyped. A team is created when its name is first used.

use sn17_app::ListedTeam;
use sn17_program::terminal::printable;

use super::Action;
use super::advice::Advice;
use crate::admin::Admin;

/// Maximum number of missing, added, wrong or swapped letters in a mistyped name.
const TYPOS_MAX: usize = 1;

pub(super) async fn warn(admin: &Admin, name: &str, action: &Action, advice: &Advice) {
    // The command itself reports a network that fails.
    let Ok(list) = admin.teams().await else { return };
    if let Some(similar) = find(name, &list.teams) {
        eprintln!("There is no team \"{}\" yet. Did you mean \"{}\"?", printable(name), printable(similar));
        eprintln!("{}", remedy(action, similar, advice));
    }
}

/// How to get to the `similar` team. A move that would take tasks along is rejected without `--new-team`.
fn remedy(action: &Action, similar: &str, advice: &Advice) -> String {
    if matches!(action, Action::Move(_)) {
        let command = advice.command(&["move", "KEY", "--team", similar]);
        return format!("If so, move the key again with `{command}`.");
    }
    let created = if matches!(action, Action::Invite(_)) { "LINK" } else { "KEY" };
    let command = advice.command(&["revoke", created]);
    format!(
        "A new team is being created. To undo that, run `{command}`, then repeat this command with the right team."
    )
}

/// None if the team exists.
fn find<'a>(name: &str, teams: &'a [ListedTeam]) -> Option<&'a str> {
    let name = name.to_lowercase();
    let typos = |team: &ListedTeam| strsim::osa_distance(&name, &team.name.to_lowercase());
    let closest = teams.iter().min_by_key(|team| typos(team))?;
    (1..=TYPOS_MAX).contains(&typos(closest)).then_some(closest.name.as_str())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_remedy_fits_the_action() {
        #[derive(clap::Parser)]
        struct Line {
            #[command(flatten)]
            keys: crate::keys::KeysArgs,
        }
        for (line, words) in [
            ("keys add --owner bo --team prop", "To undo that, run `sn17 keys revoke KEY"),
            ("keys move bo --team prop", "again with `sn17 keys move KEY --team props"),
        ] {
            let keys = <Line as clap::Parser>::parse_from(line.split(' ')).keys;
            let said = remedy(&keys.action, "props", &Advice::new(&keys.network, &keys.data));
            assert!(said.contains(words), "{said}");
        }
    }

    #[test]
    fn only_a_new_name_with_one_typo_is_similar() {
        let teams = ["Props", "set 1", "set 2"].map(|name| ListedTeam { name: name.to_owned(), keys: 1 });
        assert_eq!(find("prop", &teams), Some("Props"));
        assert_eq!(find("porps", &teams), Some("Props"));
        assert_eq!(find("pro", &teams), None);
        assert_eq!(find("SET 2", &teams), None);
    }
}
