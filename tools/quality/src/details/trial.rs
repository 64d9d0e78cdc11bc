//! Measures the objects of a pair, and a damaged copy of the first object, for the pair's prompts.

use anyhow::{Context as _, bail};
use sn17_app::{LoadedPrompt, Scored};
use sn17_core::acceptance::Assessment;
use sn17_core::policy::Policy;
use sn17_core::settle::Finding;
use sn17_core::settle::Remarks;
use sn17_core::state::Verdict;
use sn17_render::{CpuRenderer, RenderBudget};
use sn17_score::Scorer;
use sn17_specimens::WorseCopy;
use sn17_splat::{Splats, SpzDialect};

use super::contest::{Contest, Measured};
use crate::generated::corpus::seed_of;
use crate::measure::network::text;
use crate::pairs::{Pair, Pairs};

pub(super) struct Trial<'a> {
    pub(super) pairs: &'a Pairs,
    pub(super) scorer: Scorer,
    pub(super) asks_judge: bool,
}

/// One object for one prompt.
struct Entrant {
    on_demand: Measured,
    in_duel: Option<Measured>,
}

impl Trial<'_> {
    /// The kinds of damage take turns by the pair's `number`.
    pub(super) fn of_pair(&mut self, number: usize, pair: &Pair) -> anyhow::Result<Vec<Contest>> {
        let prompts: Vec<&String> = [&pair.first_prompt].into_iter().chain(&pair.second_prompt).collect();
        let [first, second] = self.pairs.splats(pair)?;
        let copy = WorseCopy::ALL[number % WorseCopy::ALL.len()].of(&first, seed_of(&pair.name));
        let first = self.measure(&first, &prompts)?;
        let second = self.measure(&second, &prompts)?;
        let copy = self.measure(&copy, &prompts[..1])?;

        let contest = |prompt: &String, kind, [right, wrong]: [&Entrant; 2]| Contest {
            prompt: prompt.clone(),
            kind,
            is_natural: pair.is_natural(),
            on_demand: [right.on_demand.clone(), wrong.on_demand.clone()],
            in_duel: right.in_duel.clone().zip(wrong.in_duel.clone()).map(Into::into),
        };
        let mut contests = vec![
            contest(prompts[0], Some(pair.kind), [&first[0], &second[0]]),
            contest(prompts[0], None, [&first[0], &copy[0]]),
        ];
        if let Some(prompt) = &pair.second_prompt {
            contests.push(contest(prompt, Some(pair.kind), [&second[1], &first[1]]));
        }
        Ok(contests)
    }

    fn measure(&mut self, splats: &Splats, prompts: &[&String]) -> anyhow::Result<Vec<Entrant>> {
        let rules = Policy::default().metrics;
        let spz = sn17_splat::encode_spz(splats, SpzDialect::Network, 1)?;
        let prompts: Vec<LoadedPrompt> = prompts.iter().map(|prompt| text(prompt)).collect();
        let all = sn17_jobs::measure_on_demand_by_each(
            &spz,
            &prompts.iter().collect::<Vec<_>>(),
            &rules,
            RenderBudget::default(),
            &mut CpuRenderer,
            std::slice::from_mut(&mut self.scorer),
        )?
        .remove(0);
        let grid = all[0].previews.as_ref().context("an object could not be rendered")?.grid.clone();
        let mut entrants = Vec::new();
        for (scored, prompt) in all.into_iter().zip(&prompts) {
            let on_demand = measured(scored)?;
            let mut in_duel = None;
            if self.asks_judge {
                let judged = measured(sn17_jobs::measure_grid(&grid, prompt, &rules, &mut self.scorer)?)?;
                // The judge accepts and rejects nothing.
                in_duel = Some(Measured { is_accepted: true, ..judged });
            }
            entrants.push(Entrant { on_demand, in_duel });
        }
        Ok(entrants)
    }
}

fn measured(Scored { finding, ranking, .. }: Scored) -> anyhow::Result<Measured> {
    let Finding::Measured { metrics, synthetic, models, .. } = finding else {
        bail!("scoring failed: {finding:?}")
    };
    let policy = Policy::default();
    let Assessment { score, fault, .. } =
        Assessment::new(&metrics, &Remarks::default(), &policy.metrics, policy.submissions.threshold);
    Ok(Measured {
        verdict: Verdict { score, metrics, synthetic, models },
        is_accepted: fault.is_none(),
        ranking,
    })
}
