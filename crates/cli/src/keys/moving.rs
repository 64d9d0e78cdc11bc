//! `sn17 keys move`.

use std::time::Duration;

use anyhow::Context as _;
use clap::Args;
use secrecy::{ExposeSecret as _, SecretString};
use sn17_app::{KeyMove, ListedKey, TaskMove, read_team_name};
use sn17_program::terminal::printable;

use super::advice::Advice;
use super::is_same_owner;
use crate::admin::Admin;

/// A move reports its progress after so many tasks.
const PROGRESS_TASKS: usize = 500;

#[derive(Args, Debug)]
pub(super) struct MoveArgs {
    /// The API key to move, its first eight characters, or its owner's name.
    key: SecretString,
    /// The team to move the key to. Tasks that the key created while it had no team also move to this team,
    /// permanently.
    #[arg(long, value_parser = read_team_name, required_unless_present = "no_team")]
    pub(super) team: Option<String>,
    /// Confirm that --team is a new team, and not a mistyped name. Tasks that the key created outside a team move with
    /// the key, and cannot be moved back. If the key has no such tasks, or the network has no teams yet, you can omit
    /// this flag.
    #[arg(long)]
    pub(super) new_team: bool,
    /// Remove the key from its team. The key's tasks stay with the team.
    #[arg(long, conflicts_with_all = ["team", "new_team"])]
    no_team: bool,
}

pub(super) async fn run(admin: &Admin, args: MoveArgs, advice: &Advice) -> anyhow::Result<()> {
    let key = resolve_owner(args.key.expose_secret().to_owned(), &admin.keys().await?)?;
    let request = KeyMove { key, team: args.team, new_team: args.new_team };
    let moved = match admin {
        Admin::Server(server) => server.move_key(&request).await?,
        Admin::Store(app) => app.move_key(&request).await?,
    };
    if let Some(left) = &moved.left {
        eprintln!("The key's tasks in the team {} stay there, and it no longer sees them.", printable(left));
    }
    if let Some(tasks) = &moved.unreachable {
        eprintln!("{}", advice.to_reach(tasks));
    }
    let prefix = printable(&moved.prefix);
    let Some(team) = &moved.team else {
        println!("{prefix} is in no team");
        return Ok(());
    };
    // Nobody has a cache of a store that this process has opened.
    if matches!(admin, Admin::Server(_)) {
        let wait = Duration::from_millis(moved.wait_ms);
        eprintln!(
            "Waiting {} s for requests in progress. If you interrupt this command, run it again.",
            wait.as_secs()
        );
        tokio::time::sleep(wait).await;
    }
    let tasks = move_tasks(admin, request.key)
        .await
        .context("the key is in its team, but some of its tasks are still private: run the command again")?;
    println!("{prefix} is in the team {}; private tasks that moved with it: {tasks}", printable(team));
    Ok(())
}

/// Replaces an owner's name with the prefix of that owner's only key. Any other text is left for the network to look up.
fn resolve_owner(given: String, keys: &[ListedKey]) -> anyhow::Result<String> {
    let name = given.trim().to_lowercase();
    if keys.iter().any(|key| name.starts_with(&key.prefix)) {
        return Ok(given);
    }
    let owned = keys.iter().filter(|key| is_same_owner(&key.owner, &given));
    let prefixes: Vec<&str> = owned.map(|key| key.prefix.as_str()).collect();
    match prefixes[..] {
        [] => Ok(given),
        [only] => Ok(only.to_owned()),
        _ => anyhow::bail!("{given} has several keys; pass one of them: {}", printable(&prefixes.join(", "))),
    }
}

/// Returns their number.
async fn move_tasks(admin: &Admin, key: String) -> anyhow::Result<usize> {
    let mut request = TaskMove { key, cursor: None };
    let mut tasks = 0;
    let mut reported = 0;
    loop {
        let page = match admin {
            Admin::Server(server) => server.move_tasks(&request).await?,
            Admin::Store(app) => app.move_tasks(&request).await?,
        };
        tasks += page.tasks;
        request.cursor = page.next;
        if request.cursor.is_none() {
            return Ok(tasks);
        }
        if tasks - reported >= PROGRESS_TASKS {
            eprintln!("{tasks} tasks have moved so far.");
            reported = tasks;
        }
    }
}
