//! The tool `make_objects`: a list, of which each call does as much as fits into its time.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context as _;
use serde::Deserialize;
use tokio::time::Instant;

use super::folder::Folder;
use crate::api::Api;
use crate::list::batch::{Batch, Settings};
use crate::list::row::Cells;
use crate::list::source::List;
use crate::list::{naming, run};
use crate::mesh::MeshArgs;
use crate::picture::path_of;
use crate::saved::Saved;

/// How long a call works. An object that is being saved then is finished, and many assistants give up after a minute.
const WORK: Duration = Duration::from_secs(35);

#[derive(Debug, Deserialize)]
pub(super) struct Several {
    folder: PathBuf,
    #[serde(default)]
    objects: Vec<Wanted>,
    list: Option<PathBuf>,
    format: Option<String>,
    #[serde(flatten)]
    shape: MeshArgs,
    results: Option<u8>,
    #[serde(default)]
    generators: Vec<String>,
    #[serde(default)]
    paid_calls: u64,
    #[serde(default)]
    retry: bool,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct Wanted {
    name: String,
    prompt: String,
    image: PathBuf,
    tags: Vec<String>,
    seed: Option<i64>,
}

impl Several {
    /// Returns what the assistant is told. What it must do next stands first, since a long text is cut.
    pub(super) async fn make(
        self,
        api: &Api,
        allowed: &Folder,
        cancelled: impl Future<Output = ()>,
    ) -> anyhow::Result<String> {
        let deadline = Instant::now() + WORK;
        let out = path_of(&self.folder).and_then(|path| allowed.inside(&path)).context("`folder`")?;
        let list = self.read_list(allowed, &out)?;
        let format = Saved::of_named(self.format.as_deref(), None, false, self.shape).context("`format`")?;
        let settings = Settings {
            results: self.results,
            generators: self.generators,
            // An assistant calls again just to wait, which must not pay for a failing row each time.
            leaves_failures: !self.retry,
            ..Settings::default()
        };
        let saving = Arc::clone(&settings.saving);
        let locate = |file: &Path| allowed.existing(file);
        let mut batch = Batch::plan(api, list, &locate, &out, format, settings).await?;
        let announcement = batch.announcement().join("\n");
        let calls = batch.paid_calls_max();
        anyhow::ensure!(
            calls <= self.paid_calls,
            "nothing was asked for. If the user agrees to the cost, call again with `paid_calls`: {calls}.\n{announcement}"
        );
        run::begin(&mut batch)?;
        let stopped = async {
            let _ = tokio::time::timeout_at(deadline, cancelled).await;
            // On a slow link, a large mesh would otherwise start again in every call, and never be saved.
            saving.lock().await
        };
        let ended = tokio::select! {
            worked = run::work(&mut batch) => Some(worked),
            _ = stopped => None,
        };
        let later = "Tell the user, and call again with the same arguments only when they ask.";
        let next = match (ended, &batch.blocked_by) {
            (Some(Ok(())), _) if batch.is_complete() => "All are saved.".to_owned(),
            (Some(Ok(())), _) => {
                "Some have failed. The same call with `retry` tries only those again.".to_owned()
            }
            (Some(Err(error)), _) => format!("Stopped: {error:#}. {later}"),
            (None, Some(cause)) => format!("No generator can work now: {cause}. {later}"),
            (None, None) => {
                "Call make_objects again with the same arguments to wait for the rest.".to_owned()
            }
        };
        let sheet = batch.write_reports()?.sheet;
        let mut summary = vec![batch.summary()];
        summary.extend(batch.warning_lines());
        Ok(format!(
            "{next}\n{}\ncontact sheet: {}\n{}\nbefore this call:\n{announcement}",
            summary.join("\n"),
            sheet.display(),
            batch.table_of_results()
        ))
    }

    fn read_list(&self, allowed: &Folder, out: &Path) -> anyhow::Result<List> {
        if let Some(named) = &self.list {
            anyhow::ensure!(self.objects.is_empty(), "give `objects` or `list`, not both");
            let path = path_of(named).and_then(|path| allowed.inside(&path)).context("`list`")?;
            return naming::check_is_list(&path).and_then(|()| List::read(&path)).context("`list`");
        }
        anyhow::ensure!(!self.objects.is_empty(), "give `objects` or `list`");
        let row = |(line, wanted): (usize, &Wanted)| Cells {
            line,
            name: wanted.name.clone(),
            prompt: wanted.prompt.clone(),
            image: wanted.image.clone(),
            tags: wanted.tags.join(","),
            seed: wanted.seed.map(|seed| seed.to_string()).unwrap_or_default(),
            generators: String::new(),
        };
        let name = out.file_name().unwrap_or_default().to_string_lossy().into_owned();
        Ok(List { name, rows: (1..).zip(&self.objects).map(row).collect(), ..List::default() })
    }
}
