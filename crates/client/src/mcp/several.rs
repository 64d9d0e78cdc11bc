//! The tool `make_objects`: a list, of which each call does as much as fits into its time.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context as _;
use serde::Deserialize;
use serde_json::Value;
use sn17_teams::model::asset::MeshSettings;
use sn17_teams::model::asset::field::Field;
use sn17_teams::model::batch::api::ListRow;
use tokio::sync::Mutex;
use tokio::time::Instant;

use super::folder::Folder;
use crate::api::Api;
use crate::list::naming;
use crate::list::run::{ListRun, Settings};
use crate::list::source::List;
use crate::mesh::MeshArgs;
use crate::picture::path_of;
use crate::saved::Saved;

/// How long a call works. An object that is being saved then is finished, and many assistants give up after a minute.
pub(super) const WORK: Duration = Duration::from_secs(35);

#[derive(Debug, Deserialize)]
pub(super) struct Several {
    folder: PathBuf,
    #[serde(default)]
    objects: Vec<Wanted>,
    list: Option<PathBuf>,
    sheet: Option<String>,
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
    batch: Option<String>,
    #[serde(default)]
    new_batch: bool,
    #[serde(default)]
    overwrite: bool,
    #[serde(default)]
    options: BTreeMap<String, Value>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct Wanted {
    name: Option<String>,
    prompt: Option<String>,
    image: Option<String>,
    tags: Vec<String>,
    seed: Option<i64>,
    clear: Vec<Field>,
    #[serde(flatten)]
    mesh: MeshSettings,
}

impl Wanted {
    fn to_row(&self) -> ListRow {
        ListRow {
            name: self.name.clone(),
            prompt: self.prompt.clone(),
            image: self.image.clone(),
            tags: self.tags.clone(),
            seed: self.seed,
            mesh: self.mesh,
            clear: self.clear.clone(),
            ..ListRow::default()
        }
    }
}

impl Several {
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
            batch: self.batch,
            new_batch: self.new_batch,
            overwrites: self.overwrite,
            // An assistant names only the new and corrected objects in each call.
            extends_folder: self.list.is_none(),
            options: self.options,
            // An assistant calls again just to wait, which must not pay for a failing row each time.
            leaves_failures: !self.retry,
            ..Settings::default()
        };
        let saving = Arc::clone(&settings.saving);
        let locate = |file: &Path| allowed.existing(file);
        let mut batch = ListRun::plan(api, list, &locate, &out, format, settings).await?;
        let announcement = batch.announcement().join("\n");
        let calls = batch.paid_calls_max();
        anyhow::ensure!(
            batch.limit_paid_calls(self.paid_calls),
            "no tasks were created. If the user agrees to the cost, call again with `paid_calls`: {calls}.\n{announcement}"
        );
        let advice = Advice {
            tool: "make_objects",
            after_failures: "Some objects have failed. Repeat the call with `retry` to retry only those.",
        };
        let report = work_until(&mut batch, &saving, deadline, cancelled, advice).await?;
        Ok(format!("{report}\nbefore this call:\n{announcement}"))
    }

    fn read_list(&self, allowed: &Folder, out: &Path) -> anyhow::Result<List> {
        if let Some(named) = &self.list {
            anyhow::ensure!(self.objects.is_empty(), "give `objects` or `list`, not both");
            let path = path_of(named).and_then(|path| allowed.inside(&path)).context("`list`")?;
            return naming::check_is_list(&path)
                .and_then(|()| List::read_sheet(&path, self.sheet.as_deref()))
                .context("`list`");
        }
        anyhow::ensure!(!self.objects.is_empty(), "give `objects` or `list`");
        let mut prompts = self.objects.iter().filter_map(|object| object.prompt.as_deref());
        if let Some(prompt) = prompts.find(|prompt| naming::names_file(prompt)) {
            anyhow::bail!(
                "the prompt `{prompt}` names a file: give a list as `list`. If this text is the prompt, begin it with \
                 \"a\" or \"an\""
            );
        }
        let name = out.file_name().unwrap_or_default().to_string_lossy().into_owned();
        Ok(List::of_rows(name, self.objects.iter().map(Wanted::to_row).collect()))
    }
}

/// The parts of a report that depend on the tool.
pub(super) struct Advice {
    pub(super) tool: &'static str,
    pub(super) after_failures: &'static str,
}

/// Returns the report for the assistant. The next step comes first, because a long text is truncated.
pub(super) async fn work_until(
    run: &mut ListRun<'_>,
    saving: &Mutex<()>,
    deadline: Instant,
    cancelled: impl Future<Output = ()>,
    Advice { tool, after_failures }: Advice,
) -> anyhow::Result<String> {
    run.begin()?;
    let stopped = async {
        let _ = tokio::time::timeout_at(deadline, cancelled).await;
        // On a slow link, a large mesh would otherwise start again in every call, and never be saved.
        saving.lock().await
    };
    let ended = tokio::select! {
        worked = run.work() => Some(worked),
        _ = stopped => None,
    };
    let later = "Tell the user, and call again with the same arguments only when they ask.";
    let next = match (ended, &run.blocked_by) {
        (Some(Ok(())), _) if run.is_complete() => "All are saved.".to_owned(),
        (Some(Ok(())), _) if run.rejected_rows() > 0 => {
            format!(
                "{after_failures} A retry may cost money, so first show the user the rejected results in the notes below."
            )
        }
        (Some(Ok(())), _) => after_failures.to_owned(),
        (Some(Err(error)), _) => format!("Stopped: {error:#}. {later}"),
        (None, Some(cause)) => format!("No generator can work now: {cause}. {later}"),
        (None, None) => format!("Call {tool} again with the same arguments to wait for the rest."),
    };
    let sheet = run.write_reports()?.sheet;
    let mut lines = vec![next, run.summary()];
    lines.extend(run.batch_id().map(|id| format!("batch: {id}")));
    lines.extend(run.warning_lines());
    lines.extend([format!("contact sheet: {}", sheet.display()), run.table_of_results()]);
    Ok(lines.join("\n"))
}
