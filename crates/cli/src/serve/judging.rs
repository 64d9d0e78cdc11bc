//! Who compares miners' results: the built-in judge, a vision model, or nobody.

use std::sync::Arc;

use clap::{Args, ValueEnum};
use sn17_app::{App, Judge};
use sn17_jobs::Work;
use sn17_llm::JudgeArgs;

use crate::host::{self, SystemClock};

/// Pairs of results that a vision model judges at the same time. Each pair takes up to four answers of some seconds.
const PAIRS_AT_ONCE: usize = 4;

/// The judge of `serve`.
#[derive(Args, Clone, Debug, Default)]
pub(crate) struct JudgingArgs {
    /// Who compares miners' results where no --judge-url names a vision model.
    #[arg(long = "judge", value_name = "JUDGE", value_enum, default_value_t, env = "SN17_JUDGE")]
    pub(crate) without_model: WithoutModel,
    #[command(flatten)]
    pub(crate) model: JudgeArgs,
}

/// Who compares results if no vision model does.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub(crate) enum WithoutModel {
    /// The metrics of scoring do: agreement with the prompt first, then quality. That costs nothing.
    BuiltIn,
    /// Nobody: there are no duels, and ratings do not change.
    #[default]
    None,
}

impl JudgingArgs {
    /// Whether anybody compares results.
    pub(super) fn is_on(&self) -> bool {
        self.model.judge_url.is_some() || self.without_model == WithoutModel::BuiltIn
    }

    /// The judge, as `serve` prints it at its start.
    pub(super) fn line(&self) -> String {
        match (&self.model.judge_url, self.without_model) {
            (Some(url), _) => format!("{} at {url}", self.model.judge_model),
            (None, WithoutModel::BuiltIn) => "built-in: the better metrics win".to_owned(),
            (None, WithoutModel::None) => {
                "none, so no duels (--judge built-in, or --judge-url for a vision model)".to_owned()
            }
        }
    }

    /// The work loops that compare results; none if nobody does.
    pub(super) fn work(&self, app: &App) -> anyhow::Result<Vec<Work>> {
        let host = host::host(&SystemClock::default());
        if let Some(judge) =
            self.model.judge(host, Arc::clone(&app.ports().ledger), &app.policy().judge, 4)?
        {
            let judge: Arc<dyn Judge> = Arc::new(judge);
            return Ok(vec![Work::Judging(Some(judge)); PAIRS_AT_ONCE]);
        }
        Ok(match self.without_model {
            WithoutModel::BuiltIn => vec![Work::Judging(None)],
            WithoutModel::None => Vec::new(),
        })
    }
}
