//! Deletes a client's task on the operator's word, also after the client's key was revoked.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};
use sn17_core::TaskId;
use sn17_core::state::ShareName;
use sn17_core::typed::bare;

use crate::App;
use crate::clients::deletion::delete_any_task;
use crate::ports::PortResult;

pub const NO_SUCH_TASK: &str =
    "this network has no such task or shared page: it may have expired, or been deleted";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TaskOrPage {
    Task(TaskId),
    Page(ShareName),
}

#[derive(Debug, Serialize, Deserialize)]
pub struct TakenDown {
    /// The task's id.
    pub task: String,
}

impl FromStr for TaskOrPage {
    type Err = &'static str;

    /// Also takes any link that has one as a part of its path, as a complaint would.
    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let read = |part: &str| {
            let page = || ShareName::parse(part.as_bytes()).map(Self::Page);
            part.parse().ok().map(Self::Task).or_else(page)
        };
        let found = bare(text.trim()).trim_end_matches('.').rsplit(['/', '?', '#']).find_map(read);
        found.ok_or("give a task's id, or the link of a shared page")
    }
}

impl fmt::Display for TaskOrPage {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Task(id) => id.fmt(formatter),
            Self::Page(name) => name.fmt(formatter),
        }
    }
}

impl App {
    /// Like [`App::delete_task`], whoever owns it. A page goes with its task, which its owner could share again otherwise.
    pub async fn take_down(&self, named: TaskOrPage) -> PortResult<Option<TakenDown>> {
        let id = match named {
            TaskOrPage::Task(id) => Some(id),
            TaskOrPage::Page(name) => self.shared_or_trashed(name).await?.map(|shared| shared.id),
        };
        let Some(id) = id else { return Ok(None) };
        let was_there = delete_any_task(self, id).await?;
        if was_there {
            tracing::info!(task.id = %id, "the operator has removed a task");
        }
        Ok(was_there.then(|| TakenDown { task: id.to_string() }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ids_and_names_are_found_in_links() {
        for named in [TaskOrPage::Task(TaskId(7)), TaskOrPage::Page(ShareName::new(7))] {
            for link in
                ["*", " https://a.example/s/*?x=1", "https://a.example/s/*/splat.spz", "a.example/#/tasks/*."]
            {
                assert_eq!(link.replace('*', &named.to_string()).parse(), Ok(named), "{link}");
            }
        }
        assert!("https://a.example/s/cut".parse::<TaskOrPage>().is_err());
    }
}
