//! What the commands that fill an output folder share: the default folder, the confirmation and the final report.

use std::io::{IsTerminal as _, stdin};
use std::path::PathBuf;
use std::time::Duration;

use sn17_program::stop_signal;
use sn17_program::terminal::{print, print_json, printable};
use sn17_teams::model::file_name::stem_of_prompt;

use super::run::ListRun;
use crate::wording::counted;

const LAST_REQUEST_TIMEOUT: Duration = Duration::from_secs(2);

/// Not the list's own name, which a folder of images has already.
pub(crate) fn default_folder(list_name: &str) -> PathBuf {
    format!("{}-3d", stem_of_prompt(list_name)).into()
}

/// Asks before paid calls. Ctrl-C is not caught yet, and ends the program.
pub(crate) fn confirm() -> anyhow::Result<()> {
    anyhow::ensure!(stdin().is_terminal(), "no tasks were created: add --yes to agree to the paid calls");
    eprintln!("Continue? [y/N]");
    let answer = stdin().lines().next().transpose()?.unwrap_or_default();
    anyhow::ensure!(
        ["y", "yes"].contains(&&*answer.trim().to_lowercase()),
        "stopped: no tasks were created or changed"
    );
    Ok(())
}

impl ListRun<'_> {
    /// Works until the run ends or the user stops it, and writes the reports in either case.
    pub(crate) async fn work_and_report(&mut self, as_json: bool) -> anyhow::Result<()> {
        self.begin()?;
        let worked = tokio::select! {
            worked = self.work() => worked,
            _ = stop_signal() => Err(anyhow::anyhow!("stopped")),
        };
        if worked.is_err() {
            self.refresh_cost().await;
        }
        let reported = self.report(as_json);
        worked.map_err(|error| anyhow::anyhow!("{error:#}; run the same command again to continue"))?;
        reported?;
        if self.close_calls() > 0 {
            let rows = counted(self.close_calls(), "row");
            eprintln!("too close to call: {rows}; vote with `sn17 votes blind`, and run this command again");
        }
        Ok(())
    }

    /// The last round may be many seconds and paid calls ago. If the network does not respond at once, the earlier cost stays.
    async fn refresh_cost(&mut self) {
        let (Some(id), Some(batch)) = (self.batch_id(), &mut self.batch) else { return };
        if let Ok(Ok(summary)) = tokio::time::timeout(LAST_REQUEST_TIMEOUT, self.api.batch(id)).await {
            batch.summary = Some(summary);
        }
    }

    fn report(&self, as_json: bool) -> anyhow::Result<()> {
        let reports = self.write_reports()?;
        for line in self.warning_lines() {
            eprintln!("{line}");
        }
        if as_json {
            return print_json(&self.to_json(Some(&reports)));
        }
        let files = format!("see {} and {}", reports.sheet.display(), reports.table.display());
        print(&format!("{}\n{}\n{}\n", self.table_of_results(), self.summary(), printable(&files)))
    }
}
