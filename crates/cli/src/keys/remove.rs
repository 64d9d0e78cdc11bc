//! `sn17 keys remove`.

use std::io::{IsTerminal as _, stdin};
use std::time::Duration;

use anyhow::Context as _;
use clap::Args;
use sn17_app::{Person, PersonRemoval, RemovalCounts, RemovedPerson, TaskRemoval, read_team_name};
use sn17_program::terminal::{confirm, print, printable};

use super::advice::Advice;
use crate::admin::Admin;

#[derive(Args, Debug)]
pub(super) struct RemoveArgs {
    /// The person's name, as `sn17 keys list` shows it under OWNER.
    name: String,
    #[command(flatten)]
    scope: Scope,
    /// Show what would be removed, and change nothing.
    #[arg(long)]
    dry_run: bool,
    /// Do not ask for confirmation.
    #[arg(long, short = 'y', conflicts_with = "dry_run")]
    yes: bool,
}

/// Needed only if the name occurs in more than one team.
#[derive(Args, Debug)]
#[group(multiple = false)]
struct Scope {
    /// Only remove the person with this name in this team.
    #[arg(long, value_parser = read_team_name)]
    team: Option<String>,
    /// Only remove the person with this name whose keys are in no team.
    #[arg(long)]
    no_team: bool,
    /// Remove the keys with this name from every team, because they all belong to one person.
    #[arg(long)]
    all_teams: bool,
}

pub(super) async fn run(admin: &Admin, args: RemoveArgs, advice: &Advice) -> anyhow::Result<()> {
    let Scope { team, no_team, all_teams } = args.scope;
    let person = Person { owner: args.name, team, no_team, all_teams };
    let name = printable(&person.owner);

    let planned = remove_access(admin, &person, true).await?;
    let counts = remove_tasks(admin, &person, true).await?;
    print(&format!("Removing {name} will:\n{}", plan_text(&planned, counts)))?;
    if args.dry_run {
        return Ok(());
    }
    if !args.yes {
        anyhow::ensure!(stdin().is_terminal(), "nothing was removed: without a terminal, add --yes");
        anyhow::ensure!(confirm(&format!("Remove {name}?"))?, "nothing was removed");
    }

    let removed = remove_access(admin, &person, false).await?;
    let mut counts = RemovalCounts::default();
    // A person who was only invited has no tasks, and can no longer be found by name.
    if removed.has_had_key {
        // No other process has a cache of a store that this process has opened.
        if matches!(admin, Admin::Server(_)) && !removed.keys.is_empty() {
            let wait = Duration::from_millis(removed.wait_ms);
            eprintln!(
                "Waiting {} s for requests in progress. If you interrupt this command, run it again.",
                wait.as_secs()
            );
            tokio::time::sleep(wait).await;
        }
        counts = remove_tasks(admin, &person, false)
            .await
            .context("the keys are revoked, but some tasks or public links remain: run the command again")?;
    }
    print(&format!(
        "removed {name}: revoked {} and {}, cancelled {}, ended {}\n",
        counted(removed.keys.len(), "key"),
        counted(removed.links.len(), "login link"),
        counted(counts.queued, "queued task"),
        counted(counts.public_links, "public link"),
    ))?;
    for tasks in &removed.unreachable {
        eprintln!("{}", advice.to_reach(tasks));
    }
    Ok(())
}

async fn remove_access(admin: &Admin, person: &Person, dry_run: bool) -> anyhow::Result<RemovedPerson> {
    let request = PersonRemoval { person: person.clone(), dry_run };
    match admin {
        Admin::Server(server) => server.remove_person(&request).await,
        Admin::Store(app) => Ok(app.remove_person(&request).await?),
    }
}

async fn remove_tasks(admin: &Admin, person: &Person, dry_run: bool) -> anyhow::Result<RemovalCounts> {
    let mut request = TaskRemoval { person: person.clone(), dry_run, cursor: None };
    let mut counts = RemovalCounts::default();
    loop {
        let page = match admin {
            Admin::Server(server) => server.remove_tasks(&request).await?,
            Admin::Store(app) => Box::pin(app.remove_tasks(&request)).await?,
        };
        counts += page.counts;
        request.cursor = page.next;
        if request.cursor.is_none() {
            return Ok(counts);
        }
    }
}

fn plan_text(planned: &RemovedPerson, counts: RemovalCounts) -> String {
    let mut lines = Vec::new();
    for key in &planned.keys {
        let team = key.team.as_ref().map_or_else(|| "no team".to_owned(), |team| format!("team {team}"));
        lines.push(format!("  revoke the key {} ({team})", key.prefix));
    }
    for link in &planned.links {
        lines.push(format!("  revoke the login link {} (team {})", link.id, link.team));
    }
    lines.push(format!("  cancel {}", counted(counts.queued, "queued task")));
    lines.push(format!("  end {} to their objects", counted(counts.public_links, "public link")));
    lines.push("What remains:".to_owned());
    if counts.running > 0 {
        lines.push(format!("  {}, whose paid jobs finish", counted(counts.running, "running task")));
    }
    lines.push(format!("  {} and {}", counted(counts.objects, "object"), counted(counts.votes, "vote")));
    if let Some(cost) = planned.cost {
        let qualifier = sn17_teams::model::cost::qualifier(cost);
        let estimate = cost.usd.map(|usd| format!(" ({qualifier} ${usd:.2})")).unwrap_or_default();
        lines.push(format!(
            "  {}{estimate}, which `sn17 keys list` still shows",
            counted(cost.calls, "paid call")
        ));
    }
    if counts.other_public_links > 0 {
        let links = counted(counts.other_public_links, "public link");
        lines.push(format!("  {links} to colleagues' objects; the network does not record who shared them"));
    }
    lines.iter().flat_map(|line| [printable(line), "\n".into()]).collect()
}

fn counted(count: impl ToString, noun: &str) -> String {
    let count = count.to_string();
    let plural = if count == "1" { "" } else { "s" };
    format!("{count} {noun}{plural}")
}
