//! `sn17 objects trash`, `restore`, `empty-trash` and `delete`.

use std::io::{IsTerminal as _, stdin, stdout};

use anyhow::Context as _;
use sn17_program::terminal::{confirm, print, printable};
use sn17_wire::v1::TaskReply;

use super::table::{day_of, described};
use crate::api::Api;
use crate::api::error::CallError;
use crate::names::{find_tasks, find_trashed_tasks};
use crate::wording::counted;

pub(super) async fn trash(api: &Api, objects: &[String]) -> anyhow::Result<()> {
    api.check_access().await?;
    for id in &find_tasks(api, objects).await? {
        let task = api.trash(id).await.with_context(|| format!("cannot move {id} to the trash"))?;
        let day = task.purge_at.as_deref().map(day_of).unwrap_or_default();
        print(&format!("trashed {}, to be deleted on {}\n", printable(&task.id), printable(&day)))?;
    }
    eprintln!("`sn17 objects restore ID` undoes this");
    Ok(())
}

pub(super) async fn restore(api: &Api, objects: &[String]) -> anyhow::Result<()> {
    api.check_access().await?;
    for id in &find_trashed_tasks(api, objects).await? {
        let before = api.task_if_any(id).await.with_context(|| format!("cannot restore {id}"))?;
        let task = api.restore(id).await.with_context(|| format!("cannot restore {id}"))?;
        if before.is_some_and(|before| before.trashed_at.is_none()) {
            eprintln!(
                "{} was not in the trash, so nothing has changed; `sn17 objects list --trash` lists the trash",
                printable(&task.id)
            );
        }
        print(&format!("restored {}\n", printable(&task.id)))?;
    }
    Ok(())
}

pub(super) async fn empty_trash(api: &Api, is_confirmed: bool) -> anyhow::Result<()> {
    api.check_access().await?;
    let tasks = api.find(&[("trash", "only".to_owned())], usize::MAX).await?.tasks;
    if tasks.is_empty() {
        return print("the trash is empty\n");
    }
    if !is_confirmed {
        eprint!("{}", described(&tasks));
        let question = format!("Permanently delete {} for the whole team?", counted(tasks.len(), "object"));
        anyhow::ensure!(stdin().is_terminal(), "nothing was deleted: without a terminal, add --yes");
        anyhow::ensure!(confirm(&question)?, "nothing was deleted");
    }
    for task in &tasks {
        let id = printable(&task.id);
        match api.purge(&task.id).await {
            Err(error) if CallError::of(&error).is_some_and(|call| call.status == Some(409)) => {
                eprintln!("kept {id}, which somebody has just restored");
            }
            Err(error) if !CallError::of(&error).is_some_and(|call| call.is("not-found")) => {
                return Err(error.context(format!("cannot delete {id}")));
            }
            Ok(()) | Err(_) => print(&format!("deleted {id}\n"))?,
        }
    }
    Ok(())
}

/// Asks only a person at a terminal, because a script cannot answer.
pub(super) async fn delete(api: &Api, objects: &[String], is_confirmed: bool) -> anyhow::Result<()> {
    api.check_access().await?;
    let ids = &find_tasks(api, objects).await?;
    if !is_confirmed && stdin().is_terminal() && stdout().is_terminal() {
        confirm_for_colleagues(api, ids).await?;
    }
    for id in ids {
        api.delete(id).await.with_context(|| format!("cannot delete {id}"))?;
        println!("deleted {}", printable(id));
    }
    Ok(())
}

async fn confirm_for_colleagues(api: &Api, ids: &[String]) -> anyhow::Result<()> {
    let owner = api.account().await?.key.owner;
    let is_colleagues =
        |task: &TaskReply| task.asked_by.as_ref().is_some_and(|requester| *requester != owner);
    let mut tasks = Vec::new();
    for id in ids {
        tasks.extend(api.task_if_any(id).await?.filter(is_colleagues));
    }
    if tasks.is_empty() {
        return Ok(());
    }
    eprint!("{}", described(&tasks));
    let question =
        format!("Permanently delete {} that colleagues requested?", counted(tasks.len(), "object"));
    anyhow::ensure!(
        confirm(&question)?,
        "nothing was deleted; `sn17 objects trash` keeps objects for 30 days"
    );
    Ok(())
}
