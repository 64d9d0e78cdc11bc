//! Compares the objects of two reports, prompt by prompt.

use sn17_app::{Judge, JudgeError, Question, advice};
use sn17_core::glicko::Outcome;
use sn17_core::policy::Policy;
use sn17_program::terminal::printable;

use super::duel::{Duel, name};
use super::folder::{Folder, Part};
use super::prompt::{Prompt, short_hash};
use super::report::Report;
use super::row::{Row, Verdict};
use crate::judge::measured_pair::{Findings, decide};

pub(super) struct Comparison<'a> {
    pub(super) prompts: &'a [Prompt],
    pub(super) sides: [(&'a Folder, &'a Report); 2],
    pub(super) judge: &'a dyn Judge,
    pub(super) judge_name: &'a str,
    pub(super) policy: &'a Policy,
    pub(super) looks_for_tricks: bool,
}

impl Comparison<'_> {
    /// A duel for each prompt that both reports have.
    pub(super) async fn duels(&self) -> anyhow::Result<Vec<Duel>> {
        let pairs = self.prompts.iter().filter_map(|prompt| {
            let [left, right] = self.sides.map(|(_, report)| report.row_of(&prompt.key));
            Some((prompt, [left?, right?]))
        });
        let pairs: Vec<_> = pairs.collect();
        eprintln!("comparing {} pairs", pairs.len());
        let mut duels = Vec::new();
        for &(prompt, rows) in &pairs {
            let (outcome, reason) = match without_judge(rows) {
                Some((outcome, reason)) => (Some(outcome), reason.to_owned()),
                None => self.judged(prompt, rows).await?,
            };
            eprintln!(
                "{:>4} of {}  {:<10}  {}",
                duels.len() + 1,
                pairs.len(),
                name(outcome),
                printable(&prompt.label)
            );
            duels.push(Duel { prompt_key: prompt.key.clone(), outcome, reason });
        }
        Ok(duels)
    }

    /// The judge's outcome and reason. They are kept with a hash of what was asked, since a judge takes time and money.
    async fn judged(
        &self,
        prompt: &Prompt,
        [left, right]: [&Row; 2],
    ) -> anyhow::Result<(Option<Outcome>, String)> {
        let [(folder, _), (other, _)] = self.sides;
        let [first, second] =
            [folder.read(left.number, Part::Views)?, other.read(right.number, Part::Views)?];
        if first == second {
            return Ok((Some(Outcome::Draw), "both look the same".to_owned()));
        }
        let asked = short_hash(
            &[&first, &second, format!("{} {:?}", self.judge_name, self.judge.kind()).as_bytes()].concat(),
        );
        let kept: Option<(String, Outcome, String)> = folder.read_json(left.number, Part::Duel);
        if let Some((_, outcome, reason)) = kept.filter(|(kept, ..)| *kept == asked) {
            return Ok((Some(outcome), reason));
        }
        let question = Question {
            prompt: prompt.content.clone(),
            first: first.into(),
            second: second.into(),
            seed: left.number as u64,
        };
        let findings = [(folder, left), (other, right)].map(|(folder, row)| Findings {
            likeness: row.measured.filter(|_| self.looks_for_tricks).map(|measured| measured.likeness),
            ranked: folder.read_json(row.number, Part::Ranking),
        });
        let (outcome, reason) = match decide(self.judge, &question, findings, self.policy).await {
            Ok(answer) => (answer.worst.outcome(), answer.issues),
            Err(error @ JudgeError::Invalid(_)) => return Ok((None, error.to_string())),
            Err(error) => {
                anyhow::bail!("{error}. {} Run the command again to resume", advice(error.trouble()))
            }
        };
        folder.write_json(left.number, Part::Duel, &(asked, outcome, &reason))?;
        Ok((Some(outcome), reason))
    }
}

/// As in a network, an accepted object beats all else. Two refused ones still go before the judge, whose verdict tells a
/// generator's maker more than a draw.
fn without_judge(rows: [&Row; 2]) -> Option<(Outcome, &'static str)> {
    match rows.map(|row| (row.verdict == Verdict::Accepted, row.measured.is_some())) {
        [(true, _), (false, _)] => Some((Outcome::Left, "only the first one is accepted")),
        [(false, _), (true, _)] => Some((Outcome::Right, "only the second one is accepted")),
        [(_, true), (_, true)] => None,
        _ => Some((Outcome::Draw, "neither is accepted")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::bench::row::tests::scored;

    #[test]
    fn the_judge_is_asked_unless_the_verdicts_decide() {
        let (good, low, nothing) = (scored(1, 0.8), scored(2, 0.4), Row::default());
        let pairs = [[&good, &low], [&nothing, &good], [&good, &good], [&low, &low], [&low, &nothing]];
        let outcomes = pairs.map(|pair| without_judge(pair).map(|(outcome, _)| outcome));
        assert_eq!(outcomes, [Some(Outcome::Left), Some(Outcome::Right), None, None, Some(Outcome::Draw)]);
    }
}
