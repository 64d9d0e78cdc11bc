//! Models that take a fixed time.

use std::cmp::Ordering;

use async_trait::async_trait;
use sn17_app::{Judge, JudgeError, JudgeKind, LoadedPrompt, Question, Scored, Scorer, ScoringJob};
use sn17_core::judging::{Answer, Worst};

use super::network::{CLIENT_PROMPT, Network};
use crate::workers::scripted_score;
use crate::world::pause;

#[async_trait]
impl Scorer for Network {
    async fn get_ready(&self) -> Result<(), u64> {
        let (start, end) = self.scenario.outage_minutes;
        if (start..end).contains(&self.minute()) { Err(10) } else { Ok(()) }
    }

    async fn score(&self, job: ScoringJob) -> Scored {
        let is_clients = matches!(&job.prompt, LoadedPrompt::Text(text) if text == CLIENT_PROMPT);
        if is_clients || !self.scenario.scores_only_clients {
            pause(self.scenario.result_ms() * self.scenario.scorers).await;
        }
        scripted_score(&job)
    }
}

#[async_trait]
impl Judge for Network {
    async fn ask(&self, question: &Question) -> Result<Answer, JudgeError> {
        pause(500).await;
        // A scripted picture begins with its result's quality.
        let worst = match question.first[0].cmp(&question.second[0]) {
            Ordering::Less => Worst::First,
            Ordering::Equal => Worst::Neither,
            Ordering::Greater => Worst::Second,
        };
        Ok(Answer::new(worst, String::new()))
    }

    fn kind(&self) -> JudgeKind {
        JudgeKind::BuiltIn
    }
}
