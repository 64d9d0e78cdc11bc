//! Who compares miners' results: the built-in judge, a vision model, or nobody.

use std::sync::Arc;
use std::time::Duration;

use anyhow::Context as _;
use clap::Args;
use sn17_app::{AWAY_SECS, App, Judge, JudgeError};
use sn17_jobs::Work;
use sn17_llm::JudgeArgs;
use sn17_program::host::{self, SystemClock};
use tokio::sync::watch;
use tokio::task::JoinHandle;

use super::data::{DataFolder, JudgeChoice};
use crate::pairs;

const AT_ONCE: u16 = 4;

/// The judge of `serve`.
#[derive(Args, Clone, Debug)]
pub struct JudgingArgs {
    /// The judge that picks the better of two miners' results. `built-in` uses the scoring models, `model` uses the
    /// vision model at --judge-url, and `none` disables judging. If --judge-url is set, the default is `model`.
    /// Otherwise, an existing network keeps its judge, and a new network uses `built-in`.
    #[arg(long = "judge", value_name = "JUDGE", value_enum, env = "SN17_JUDGE")]
    pub named: Option<JudgeChoice>,
    /// The maximum number of concurrent requests to --judge-url. Use 1 for a server that handles one request at a time.
    #[arg(long, value_name = "N", default_value_t = AT_ONCE, env = "SN17_JUDGE_AT_ONCE", value_parser = clap::value_parser!(u16).range(1..=256))]
    pub judge_at_once: u16,
    #[command(flatten)]
    pub model: JudgeArgs,
}

impl Default for JudgingArgs {
    fn default() -> Self {
        Self { named: None, judge_at_once: AT_ONCE, model: JudgeArgs::default() }
    }
}

impl JudgingArgs {
    /// As if nothing but `--judge` was given.
    pub fn of(choice: JudgeChoice) -> Self {
        Self { named: Some(choice), ..Self::default() }
    }

    /// The judge that is named, or else the one that the network has had: ratings are money, so no other judge takes over
    /// unasked. To be called before the store is opened.
    pub(super) fn choose(&self, folder: &DataFolder) -> anyhow::Result<JudgeChoice> {
        if self.model.judge_url.is_some() {
            return Ok(self.named.unwrap_or(JudgeChoice::Model));
        }
        anyhow::ensure!(self.named != Some(JudgeChoice::Model), "--judge model needs --judge-url");
        let noted =
            || folder.judge().context("select this network's judge again, with --judge or --judge-url");
        Ok(match self.named.map_or_else(noted, |named| Ok(Some(named)))? {
            Some(JudgeChoice::Model) => {
                tracing::warn!("a vision model has judged this network so far, but --judge-url is missing");
                JudgeChoice::None
            }
            Some(choice) => choice,
            None if folder.has_network() => JudgeChoice::None,
            None => JudgeChoice::BuiltIn,
        })
    }

    /// The judge, as `serve` prints it at its start.
    pub(super) fn line(&self, choice: JudgeChoice) -> String {
        match (choice, &self.model.judge_url) {
            (JudgeChoice::Model, Some(url)) => {
                format!("{} at {url}; the log says how it does on a test question", self.model.judge_model)
            }
            (JudgeChoice::BuiltIn, _) => "built-in: the scoring models".to_owned(),
            _ => "none, so no duels (--judge built-in, or --judge-url for a vision model)".to_owned(),
        }
    }

    /// Starts to ask the vision model. An answer may take minutes, so a stop aborts these tasks; their pairs stay in the queue.
    pub(super) fn ask_model(&self, app: &Arc<App>) -> anyhow::Result<Vec<JoinHandle<()>>> {
        let (host, ledger) = (host::host(&SystemClock::default()), Arc::clone(&app.ports().ledger));
        let judge = self.model.judge(host, ledger, &app.policy().judge, self.judge_at_once)?;
        let judge: Arc<dyn Judge> = Arc::new(judge.context("--judge-url is missing")?);
        let work = |_| {
            let (app, work) = (Arc::clone(app), Work::Judging(Some(Arc::clone(&judge))));
            tokio::spawn(async move {
                let (_never, stop) = watch::channel(false);
                sn17_jobs::work_off(app, work, stop).await;
            })
        };
        let test = tokio::spawn(test(Arc::clone(app), Arc::clone(&judge)));
        Ok((0..self.judge_at_once).map(work).chain([test]).collect())
    }
}

/// Asks a question with a known answer as soon as the judge is there. The app logs what is wrong with a judge that fails it.
async fn test(app: Arc<App>, judge: Arc<dyn Judge>) {
    let Ok(Ok(known)) = tokio::task::spawn_blocking(pairs::plain).await else {
        return tracing::warn!("the images of the judge's test question cannot be rendered");
    };
    loop {
        let secs = match app.try_judge(&*judge, &known).await {
            Err(JudgeError::Away(_)) => AWAY_SECS,
            Err(JudgeError::Throttled { retry_after_secs, .. }) => retry_after_secs.max(AWAY_SECS),
            Ok(()) if app.judge_trouble().is_none() => {
                return tracing::info!("the judge has passed its test question");
            }
            Ok(()) | Err(_) => {
                return tracing::warn!(
                    "the judge has failed its test question; `sn17 judge try` shows details"
                );
            }
        };
        tokio::time::sleep(Duration::from_secs(secs)).await;
    }
}

#[cfg(test)]
mod tests {
    use super::JudgeChoice::{BuiltIn, Model, None as Nobody};
    use super::*;

    #[test]
    fn a_network_never_changes_its_judge_by_itself() {
        for (exists, noted, named, has_url, expected) in [
            (false, None, None, false, Some(BuiltIn)),
            (true, None, None, false, Some(Nobody)),
            (true, Some(BuiltIn), None, false, Some(BuiltIn)),
            (true, Some(Nobody), None, false, Some(Nobody)),
            (true, Some(Model), None, false, Some(Nobody)),
            (true, None, Some(BuiltIn), false, Some(BuiltIn)),
            (true, Some(BuiltIn), None, true, Some(Model)),
            (false, None, Some(Nobody), true, Some(Nobody)),
            (false, None, Some(Model), false, None),
        ] {
            let root = tempfile::tempdir().unwrap();
            let folder = DataFolder::create(root.path()).unwrap();
            if exists {
                std::fs::write(folder.ledger().join("1.jnl"), "").unwrap();
            }
            noted.into_iter().for_each(|noted| folder.note_judge(noted).unwrap());
            let mut args = JudgingArgs { named, ..JudgingArgs::of(Nobody) };
            args.model.judge_url = has_url.then(|| "http://127.0.0.1/v1".to_owned());
            assert_eq!(args.choose(&folder).ok(), expected, "{exists}, {noted:?}, {named:?}, {has_url}");
        }
    }
}
