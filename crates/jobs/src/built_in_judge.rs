//! The judge that every network has.

use std::sync::Arc;

use async_trait::async_trait;
use sn17_app::{Judge, JudgeError, JudgeKind, LoadedPrompt, Question, Scored, Scorer as _};
use sn17_core::judging::{Answer, ranking};
use sn17_core::policy::Policy;
use sn17_core::scoring::score;
use sn17_core::settle::Finding;
use sn17_core::state::{Ranking, Verdict};

use crate::ScoringProcess;

/// Shows the scoring models the four views that a vision model would see. A network asks this judge only if the scorer has stored no
/// measurements that can be compared (`docs/design/models.md`).
#[derive(Debug)]
pub struct BuiltInJudge {
    process: Arc<ScoringProcess>,
    policy: Policy,
}

impl BuiltInJudge {
    /// A judge that shares this process with scoring.
    pub const fn new(process: Arc<ScoringProcess>, policy: Policy) -> Self {
        Self { process, policy }
    }

    /// Scores two SPZ files, and compares them as a competition with the open set does.
    pub async fn compare_splats(
        &self,
        prompt: &LoadedPrompt,
        [first, second]: [&[u8]; 2],
    ) -> Result<Answer, JudgeError> {
        let first = self.process.measure_splat(first, prompt, self.policy.metrics).await;
        let second = self.process.measure_splat(second, prompt, self.policy.metrics).await;
        let pair = [&first, &second];
        self.decide(pair, pair.map(|scored| scored.for_judge.as_ref().map(|measured| &measured.ranking)))
    }

    fn decide(
        &self,
        [first, second]: [&Scored; 2],
        rankings: [Option<&Ranking>; 2],
    ) -> Result<Answer, JudgeError> {
        Ok(ranking::judge([&self.verdict(first)?, &self.verdict(second)?], rankings, &self.policy))
    }

    fn verdict(&self, scored: &Scored) -> Result<Verdict, JudgeError> {
        match scored.finding.clone() {
            Finding::Measured { metrics, synthetic, models, .. } => {
                Ok(Verdict { score: score(&metrics, &self.policy.metrics), metrics, synthetic, models })
            }
            Finding::Invalid { reason } | Finding::Failed { reason } => Err(JudgeError::Unavailable(reason)),
        }
    }
}

#[async_trait]
impl Judge for BuiltInJudge {
    async fn ask(&self, question: &Question) -> Result<Answer, JudgeError> {
        if let Err(retry_after_secs) = self.process.get_ready().await {
            let reason = "the scoring process cannot start".to_owned();
            return Err(JudgeError::Throttled { retry_after_secs, reason });
        }
        let Question { prompt, first, second, .. } = question;
        let first = self.process.measure_grid(first, prompt, self.policy.metrics).await;
        let second = self.process.measure_grid(second, prompt, self.policy.metrics).await;
        self.decide([&first, &second], [first.ranking.as_ref(), second.ranking.as_ref()])
    }

    fn kind(&self) -> JudgeKind {
        JudgeKind::BuiltIn
    }
}
