//! `sn17 objects`: finds, names, tags and deletes the objects of a key or its team.

use std::collections::BTreeSet;

use anyhow::Context as _;
use clap::{Args, Subcommand};
use serde::Deserialize;
use serde_json::json;
use sn17_core::library::labels::{is_same_tag, read_tags};
use sn17_program::runtime;
use sn17_program::terminal::{print, print_json, printable};
use sn17_wire::v1::{TaskReply, read_day};

use crate::api::library::Found;
use crate::api::{Api, task_id, tell_warning};
use crate::choices::remarks;
use crate::login::AccessArgs;
use crate::warnings;
use crate::wording::{self, shortened, table};

/// Number of objects in a list unless the user asks for another.
const LISTED: usize = 20;

#[derive(Debug, Subcommand)]
pub enum ObjectsCommand {
    /// List or search objects, newest first.
    List {
        /// Search terms. Every term must occur in the object's name, prompt, tags or requester name. Partial words
        /// match.
        words: Vec<String>,
        #[command(flatten)]
        search: Search,
        /// Print the matching tasks as JSON.
        #[arg(long)]
        json: bool,
        #[command(flatten)]
        access: AccessArgs,
    },
    /// Set or change an object's name.
    Name {
        /// The task ID, or the task's URL in the web UI.
        id: String,
        /// The new name, or an empty string to remove the name.
        name: String,
        #[command(flatten)]
        access: AccessArgs,
    },
    /// Add or remove an object's tags.
    Tag {
        /// The task ID, or the task's URL in the web UI.
        id: String,
        /// The tags to add.
        #[arg(required_unless_present = "remove")]
        tags: Vec<String>,
        /// A tag to remove. May be repeated.
        #[arg(long, value_name = "TAG")]
        remove: Vec<String>,
        #[command(flatten)]
        access: AccessArgs,
    },
    /// Permanently delete objects from the network, for the whole team.
    Delete {
        /// The task IDs of the objects to delete. Unfinished tasks are cancelled.
        #[arg(required = true)]
        ids: Vec<String>,
        #[command(flatten)]
        access: AccessArgs,
    },
}

#[derive(Args, Debug, Deserialize)]
pub struct Search {
    /// Only list objects with this tag. May be repeated.
    #[arg(long = "tag", value_name = "TAG")]
    #[serde(default)]
    tags: Vec<String>,
    /// Only list objects that this generator worked on.
    #[arg(long, value_name = "NAME")]
    generator: Option<String>,
    /// Only list objects with this task status.
    #[arg(long, value_parser = ["queued", "running", "succeeded", "failed", "cancelled"])]
    status: Option<String>,
    /// Only list objects that have several results and no vote.
    #[arg(long)]
    #[serde(default)]
    undecided: bool,
    /// Only list objects requested on or after this UTC date, such as 2027-01-31.
    #[arg(long, value_name = "DAY", value_parser = day)]
    since: Option<String>,
    /// Only list objects requested on or before this UTC date.
    #[arg(long, value_name = "DAY", value_parser = day)]
    until: Option<String>,
    /// The maximum number of objects to list [default: 20].
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    limit: Option<u32>,
}

fn day(text: &str) -> Result<String, &'static str> {
    read_day(text).map(|_| text.to_owned()).ok_or("give a day such as 2027-01-31")
}

pub fn run(command: &ObjectsCommand) -> anyhow::Result<()> {
    let (ObjectsCommand::List { access, .. }
    | ObjectsCommand::Name { access, .. }
    | ObjectsCommand::Tag { access, .. }
    | ObjectsCommand::Delete { access, .. }) = command;
    runtime()?.block_on(async {
        let api = access.api()?;
        match command {
            ObjectsCommand::List { words, search, json, .. } => list(&api, words, search, *json).await,
            ObjectsCommand::Name { id, name, .. } => {
                let change = Relabelling { name: Some(name), ..Relabelling::default() };
                print(&described(&[change.apply_to(&api, id).await?]))
            }
            ObjectsCommand::Tag { id, tags, remove, .. } => {
                let change = Relabelling { name: None, added: tags, removed: remove };
                print(&described(&[change.apply_to(&api, id).await?]))
            }
            ObjectsCommand::Delete { ids, .. } => delete(&api, ids).await,
        }
    })
}

async fn list(api: &Api, words: &[String], search: &Search, as_json: bool) -> anyhow::Result<()> {
    tell_warning(&api.account().await?);
    let Found { tasks, has_more } = search.run(api, &words.join(" ")).await?;
    if as_json {
        return print_json(&json!({ "tasks": tasks, "has_more": has_more }));
    }
    print(&described(&tasks))?;
    for line in warning_lines(&tasks) {
        eprintln!("{line}");
    }
    if has_more {
        eprintln!("there are more: narrow the search, or raise --limit");
    }
    Ok(())
}

async fn delete(api: &Api, ids: &[String]) -> anyhow::Result<()> {
    // Nothing is deleted if one of them is mistyped.
    ids.iter().try_for_each(|id| task_id(id).map(drop))?;
    api.account().await?;
    for id in ids {
        api.delete(id).await.with_context(|| format!("cannot delete {id}"))?;
        println!("deleted {}", printable(id));
    }
    Ok(())
}

impl Search {
    pub(crate) async fn run(&self, api: &Api, words: &str) -> anyhow::Result<Found> {
        // A script's unset variable would list everything, and the script may go on to delete that.
        let has_blank = self.tags.iter().chain(&self.generator).any(|text| text.trim().is_empty());
        anyhow::ensure!(!has_blank, "a tag or the generator is empty: name one, or leave it out");
        let mut filters = vec![
            ("q", words.to_owned()),
            ("tag", self.tags.join(",")),
            ("miner", self.generator.clone().unwrap_or_default()),
            ("since", self.since.clone().unwrap_or_default()),
            ("until", self.until.clone().unwrap_or_default()),
        ];
        filters.retain(|(_, value)| !value.is_empty());
        // An older release would ignore these filters.
        anyhow::ensure!(
            filters.is_empty() || api.generators().await?.is_some(),
            "this network is an older release, and filters only by status: leave out the rest"
        );
        filters.extend(self.status.clone().map(|status| ("status", status)));
        if self.undecided {
            api.ensure_choices().await?;
            filters.push(("choice", "undecided".to_owned()));
        }
        api.find(&filters, self.limit.map_or(LISTED, |limit| limit as usize)).await
    }
}

/// A change of a task's name and tags. Other tags stay, since a colleague may have given them.
#[derive(Clone, Copy, Default)]
pub(crate) struct Relabelling<'a> {
    pub(crate) name: Option<&'a str>,
    pub(crate) added: &'a [String],
    pub(crate) removed: &'a [String],
}

impl Relabelling<'_> {
    pub(crate) async fn apply_to(self, api: &Api, id: &str) -> anyhow::Result<TaskReply> {
        anyhow::ensure!(
            api.account().await?.library.is_some(),
            "this network is a competition or an older release, and has no names or tags"
        );
        self.apply(api, &api.task_now(id).await?).await
    }

    pub(crate) async fn apply(self, api: &Api, task: &TaskReply) -> anyhow::Result<TaskReply> {
        let wrong = |error| anyhow::anyhow!("the object {error}");
        let removed = read_tags(self.removed.iter().map(String::as_str)).map_err(wrong)?;
        let kept = task.tags.iter().filter(|tag| !removed.iter().any(|other| is_same_tag(tag, other)));
        let tags = read_tags(kept.chain(self.added).map(String::as_str)).map_err(wrong)?;
        api.label(&task.id, self.name, (tags != task.tags).then_some(tags.as_slice())).await
    }
}

pub(crate) fn described(tasks: &[TaskReply]) -> String {
    if tasks.is_empty() {
        return "no object found\n".to_owned();
    }
    let row = |task: &TaskReply| {
        let best = task.results.first();
        let cost = task.cost.map(|cost| cost.usd.map_or_else(|| wording::cost(cost), wording::dollars));
        let codes: BTreeSet<&str> = task.warnings.iter().map(|warning| warning.code.as_str()).collect();
        [
            task.id.clone(),
            shortened(task.name.as_deref().or(task.prompt.as_deref()).unwrap_or("(a picture)")),
            json!(task.status).as_str().unwrap_or_default().to_owned(),
            task.created_at.split('T').next().unwrap_or_default().to_owned(),
            task.asked_by.clone().unwrap_or_default(),
            best.map(|best| wording::maker(task, &best.hotkey)).unwrap_or_default(),
            best.map(|best| wording::score(best.score, best.synthetic)).unwrap_or_default(),
            cost.unwrap_or_default(),
            task.tags.join(", "),
            remarks::label(task),
            Vec::from_iter(codes).join(", "),
        ]
    };
    let rows: Vec<_> = tasks.iter().map(row).collect();
    table(
        [
            "id",
            "name",
            "status",
            "day",
            "asked by",
            "generator",
            "score",
            "cost",
            "tags",
            "choice",
            "warnings",
        ],
        &rows,
    )
}

/// The messages for the codes in the table's last column.
pub(crate) fn warning_lines(tasks: &[TaskReply]) -> Vec<String> {
    let mut lines = Vec::new();
    for task in tasks {
        for warning in &task.warnings {
            lines.push(warnings::line(&format!("task {}: {}", task.id, warnings::attributed(task, warning))));
        }
    }
    lines
}
