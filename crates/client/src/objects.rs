//! `sn17 objects`: finds, names, tags and deletes the objects of a key or its team.

mod deletion;
mod table;

use clap::{Args, Subcommand};
use serde::Deserialize;
use serde_json::json;
use sn17_program::runtime;
use sn17_program::terminal::{print, print_json};
use sn17_wire::labels::read_tags;
use sn17_wire::v1::{TaskReply, read_day};

use crate::api::library::Found;
use crate::api::{Api, tell_warning};
use crate::library_export::{self, ExportArgs};
use crate::login::AccessArgs;
use crate::names::find_task;
pub(crate) use table::{described, warning_lines};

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
        /// The object's name, its task ID, or the task's URL in the web UI.
        id: String,
        /// The new name, or an empty string to remove the name.
        name: String,
        #[command(flatten)]
        access: AccessArgs,
    },
    /// Add or remove an object's tags.
    Tag {
        /// The object's name, its task ID, or the task's URL in the web UI.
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
    /// Download the team's whole library as named files, with a manifest in JSON and CSV.
    Export {
        #[command(flatten)]
        export: ExportArgs,
        #[command(flatten)]
        access: AccessArgs,
    },
    /// Move objects to the team's trash, which keeps them for 30 days. `list --trash` shows the trash.
    Trash {
        /// The names or task IDs of the objects. Queued tasks are cancelled, and running jobs finish.
        #[arg(required = true)]
        ids: Vec<String>,
        #[command(flatten)]
        access: AccessArgs,
    },
    /// Restore objects from the trash.
    Restore {
        /// The names or task IDs of the objects.
        #[arg(required = true)]
        ids: Vec<String>,
        #[command(flatten)]
        access: AccessArgs,
    },
    /// Permanently delete all objects in the team's trash.
    EmptyTrash {
        /// Do not ask for confirmation.
        #[arg(long, short = 'y')]
        yes: bool,
        #[command(flatten)]
        access: AccessArgs,
    },
    /// Permanently delete objects from the network, for the whole team. Unlike `trash`, this cannot be undone.
    Delete {
        /// The names or task IDs of the objects to delete. Unfinished tasks are cancelled.
        #[arg(required = true)]
        ids: Vec<String>,
        /// Do not ask before deleting a colleague's object. Without a terminal, the command never asks.
        #[arg(long, short = 'y')]
        yes: bool,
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
    /// Only list objects whose latest vote is "neither".
    #[arg(long, conflicts_with = "undecided")]
    #[serde(default)]
    rejected: bool,
    /// List the objects in the trash instead.
    #[arg(long)]
    #[serde(default)]
    trash: bool,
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
    read_day(text).map(|_| text.to_owned()).ok_or("give a date such as 2027-01-31")
}

pub fn run(command: &ObjectsCommand) -> anyhow::Result<()> {
    let (ObjectsCommand::List { access, .. }
    | ObjectsCommand::Name { access, .. }
    | ObjectsCommand::Tag { access, .. }
    | ObjectsCommand::Export { access, .. }
    | ObjectsCommand::Trash { access, .. }
    | ObjectsCommand::Restore { access, .. }
    | ObjectsCommand::EmptyTrash { access, .. }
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
            ObjectsCommand::Export { export, .. } => Box::pin(library_export::run(&api, export)).await,
            ObjectsCommand::Trash { ids, .. } => deletion::trash(&api, ids).await,
            ObjectsCommand::Restore { ids, .. } => deletion::restore(&api, ids).await,
            ObjectsCommand::EmptyTrash { yes, .. } => deletion::empty_trash(&api, *yes).await,
            ObjectsCommand::Delete { ids, yes, .. } => deletion::delete(&api, ids, *yes).await,
        }
    })
}

async fn list(api: &Api, words: &[String], search: &Search, as_json: bool) -> anyhow::Result<()> {
    // A script's unset variable would list everything.
    anyhow::ensure!(
        words.iter().all(|word| !word.trim().is_empty()),
        "a search term is empty: give a word, or leave the argument out"
    );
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
        eprintln!("there are more objects: narrow the search, or raise --limit");
    }
    Ok(())
}

impl Search {
    pub(crate) async fn run(&self, api: &Api, words: &str) -> anyhow::Result<Found> {
        // A script's unset variable would list everything, and the script may go on to delete that.
        let has_blank = self.tags.iter().chain(&self.generator).any(|text| text.trim().is_empty());
        anyhow::ensure!(!has_blank, "a tag or the generator is empty: give a value, or leave the option out");
        let mut filters = vec![
            ("q", words.to_owned()),
            ("tag", self.tags.join(",")),
            ("miner", self.generator.clone().unwrap_or_default()),
            ("since", self.since.clone().unwrap_or_default()),
            ("until", self.until.clone().unwrap_or_default()),
        ];
        filters.retain(|(_, value)| !value.is_empty());
        filters.extend(self.status.clone().map(|status| ("status", status)));
        if self.undecided {
            filters.push(("choice", "undecided".to_owned()));
        }
        if self.rejected {
            anyhow::ensure!(
                !self.undecided,
                "a rejected object is never undecided: use only one of the two filters"
            );
            filters.push(("choice", "rejected".to_owned()));
        }
        if self.trash {
            filters.push(("trash", "only".to_owned()));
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
    pub(crate) async fn apply_to(self, api: &Api, name_or_id: &str) -> anyhow::Result<TaskReply> {
        anyhow::ensure!(
            api.account().await?.library.is_some(),
            "this network is a competition, and has no names or tags"
        );
        self.apply(api, &find_task(api, name_or_id).await?).await
    }

    pub(crate) async fn apply(self, api: &Api, id: &str) -> anyhow::Result<TaskReply> {
        let wrong = |error| anyhow::anyhow!("the object {error}");
        let removed = read_tags(self.removed.iter().map(String::as_str)).map_err(wrong)?;
        let added = read_tags(self.added.iter().map(String::as_str)).map_err(wrong)?;
        api.relabel(id, self.name, &added, &removed).await
    }
}
