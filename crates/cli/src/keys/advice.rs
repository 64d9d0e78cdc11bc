//! The commands that `sn17 keys` suggests, ready to be pasted into a shell.

use std::path::Path;

use sn17_app::Unreachable;
use sn17_outbound::address;
use sn17_program::terminal::printable;

use crate::admin::Target;

pub(super) struct Advice {
    /// The options that name this network, each after a space. The admin key is never among them.
    network: String,
}

impl Advice {
    pub(super) fn new(target: &Target, data: &Path) -> Self {
        let network = match &target.url {
            Some(url) => format!(" --url {}", quoted(&address::shown(url))),
            None if data == Path::new("data") => String::new(),
            None => format!(" --data {}", quoted(&data.to_string_lossy())),
        };
        Self { network }
    }

    pub(super) fn command(&self, arguments: &[&str]) -> String {
        let arguments: Vec<String> = arguments.iter().map(|argument| quoted(argument)).collect();
        printable(&format!("sn17 keys {}{}", arguments.join(" "), self.network)).into_owned()
    }

    pub(super) fn to_reach(&self, tasks: &Unreachable) -> String {
        let (whose, command) = match tasks {
            Unreachable::Team { name } => {
                (format!("the team {name}"), self.command(&["add", "--owner", "NAME", "--team", name]))
            }
            Unreachable::Key { prefix, owner } => {
                (format!("{prefix} ({owner})"), self.command(&["replace", prefix]))
            }
        };
        format!(
            "No key can access the objects of {} any more. To restore access:\n  {command}",
            printable(&whose)
        )
    }
}

fn quoted(word: &str) -> String {
    // Only a NUL cannot be quoted, and no argument or name has one.
    shlex::try_quote(word).unwrap_or_default().into_owned()
}
