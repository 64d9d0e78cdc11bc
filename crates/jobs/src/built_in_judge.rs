//! The judge that every network has.

use std::sync::Arc;

use async_trait::async_trait;
use sn17_app::{Judge, JudgeError, JudgeKind, Question};
use sn17_core::judging::{Answer, by_metrics};
use sn17_core::policy::Policy;
use sn17_core::scoring::score;
use sn17_core::settle::Finding;
use sn17_core::state::Verdict;

use crate::ScoringProcess;

/// Shows the networks that score the four views that a vision model would see. A score may rest on fewer of them, and then
/// says nothing about an object's back.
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

    async fn measure(&self, question: &Question, grid: &[u8]) -> Result<Verdict, JudgeError> {
        let rules = self.policy.metrics;
        match self.process.measure_grid(grid, &question.prompt, rules).await {
            Finding::Measured { metrics, synthetic, models, .. } => {
                Ok(Verdict { score: score(&metrics, &rules), metrics, synthetic, models })
            }
            Finding::Invalid { reason } | Finding::Failed { reason } => Err(JudgeError::Unavailable(reason)),
        }
    }
}

#[async_trait]
impl Judge for BuiltInJudge {
    async fn ask(&self, question: &Question) -> Result<Answer, JudgeError> {
        let first = self.measure(question, &question.first).await?;
        let second = self.measure(question, &question.second).await?;
        Ok(by_metrics(&first, &second, &self.policy.judge))
    }

    fn kind(&self) -> JudgeKind {
        JudgeKind::BuiltIn
    }
}
