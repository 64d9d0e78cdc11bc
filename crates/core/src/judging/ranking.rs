//! Orders the results of a task by how well they follow the whole prompt (`docs/design/models.md`).
//!
//! A score decides acceptance, so it is lenient, and it includes two similarity metrics that say nothing about which result is
//! better. The open model set therefore also reports a [`Ranking`]. Results without a ranking are ordered by their scores.

use crate::diagnosis::{Cause, Diagnosis, Loss};
use crate::flaw::Flaw;
use crate::judging::{Answer, by_metrics, clear_loser};
use crate::policy::{JudgeRules, Policy};
use crate::scoring::MetricRules;
use crate::state::{Doubt, Ranking, Verdict};

/// The difference in damage that is clearly visible. A model set's manifest scales its detector to this unit.
pub const CLEAR_DAMAGE: f64 = 1.0;

/// A result whose strict quality is lower than its rival's by this much counts as broken, and its details no longer matter.
pub const BROKEN_QUALITY_GAP: f64 = 0.15;

impl Ranking {
    /// The score's formula without the similarity metrics.
    pub fn merit(&self, rules: &MetricRules) -> f64 {
        rules.iqa_weight * self.quality + rules.alignment_weight * self.agreement
    }

    fn is_more_damaged_than(&self, other: &Self) -> bool {
        self.damage.zip(other.damage).is_some_and(|(own, others)| own - others >= CLEAR_DAMAGE)
    }

    fn lacks_colour_of(&self, other: &Self) -> bool {
        let is_of_colour = |doubt: &Doubt| matches!(doubt, Doubt::MissingColour(_) | Doubt::ForeignColours);
        let has_wrong_colour = |ranking: &Self| ranking.doubts.iter().any(is_of_colour);
        has_wrong_colour(self) && !has_wrong_colour(other)
    }

    /// Whether this result must come after the rival, whatever their merits are: if it loses to the rival by quality, or is clearly more
    /// damaged. Noise can pass for a texture or a material, so only a rival's wrong subject or colour makes up for damage.
    fn yields_to(&self, rival: &Self, rules: &JudgeRules) -> bool {
        let decision = decision([self, rival], rules);
        if self.is_more_damaged_than(rival) {
            return decision != Decision::Worse(1, Ground::Subject) && !rival.lacks_colour_of(self);
        }
        decision == Decision::Worse(0, Ground::Quality) && !rival.is_more_damaged_than(self)
    }
}

/// The merits that order these results. Each merit is kept below those of the rivals to which the result yields.
pub fn merits(rankings: &[&Ranking], policy: &Policy) -> Vec<f64> {
    let mut merits = Vec::from_iter(rankings.iter().map(|ranking| ranking.merit(&policy.metrics)));
    let yields = |own: usize, rival: usize| rankings[own].yields_to(rankings[rival], &policy.judge);
    let damage = |index: usize| rankings[index].damage.unwrap_or(0.0);
    let mut waiting = Vec::from_iter(0..rankings.len());
    waiting.sort_by(|one, other| damage(*one).total_cmp(&damage(*other)));
    while !waiting.is_empty() {
        // A merit must be final before it caps another. If the results yield in a circle, the least damaged comes first.
        let is_final = |own: &usize| !waiting.iter().any(|rival| yields(*own, *rival));
        let next = waiting.iter().position(is_final).unwrap_or(0);
        let rival = waiting.remove(next);
        for &own in waiting.iter().filter(|own| yields(**own, rival)) {
            merits[own] = merits[own].min(merits[rival].next_down());
        }
    }
    merits
}

/// The built-in judge's answer. The judge uses the rankings if both results have one, and otherwise the metrics.
pub fn judge(verdicts: [&Verdict; 2], rankings: [Option<&Ranking>; 2], policy: &Policy) -> Answer {
    let measured = match rankings {
        [Some(first), Some(second)] if verdicts[0].models == verdicts[1].models => [first, second],
        _ => return by_metrics(verdicts[0], verdicts[1], &policy.judge),
    };
    match decision(measured, &policy.judge) {
        Decision::Worse(index, ground) => {
            let [loser, winner] = [measured[index], measured[1 - index]];
            let [of_loser, of_winner] =
                [index, 1 - index].map(|side| ["the first one", "the second one"][side]);
            let loses_by_damage = ground == Ground::Quality && loser.is_more_damaged_than(winner);
            if winner.is_more_damaged_than(loser) {
                Answer::draw(&format!("{of_winner} leads, but looks damaged and cannot win"))
            } else if loses_by_damage && winner.lacks_colour_of(loser) {
                Answer::draw(&format!(
                    "{of_loser} looks damaged, and {of_winner} seems to have a wrong colour"
                ))
            } else {
                Answer::against(index, ground.loss(loser, winner))
            }
        }
        _ if measured[0].is_more_damaged_than(measured[1]) => {
            Answer::draw("the first one looks damaged, but neither has a clear lead")
        }
        _ if measured[1].is_more_damaged_than(measured[0]) => {
            Answer::draw("the second one looks damaged, but neither has a clear lead")
        }
        Decision::Contested => {
            Answer::draw("one follows the prompt's details better, and the other has higher quality")
        }
        Decision::NoLead => Answer::draw("both are equally good"),
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Decision {
    /// The index of the worse result, and the reason.
    Worse(usize, Ground),
    Contested,
    NoLead,
}

/// What decides a comparison.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Ground {
    Subject,
    Details,
    Quality,
}

fn decision(pair: [&Ranking; 2], rules: &JudgeRules) -> Decision {
    let [first, second] = pair;
    if let Some(loser) = clear_loser(first.alignment - second.alignment, rules.agreement_lead_min) {
        // The right colour must not make up for the wrong subject.
        return Decision::Worse(loser, Ground::Subject);
    }
    // Nor must any details make up for a broken or damaged object.
    let by_details =
        clear_loser(first.agreement - second.agreement, rules.agreement_lead_min).filter(|loser| {
            let [leader, rival] = [pair[1 - loser], pair[*loser]];
            let is_broken = rival.quality - leader.quality >= BROKEN_QUALITY_GAP;
            !is_broken && !leader.is_more_damaged_than(rival)
        });
    match (by_details, clear_loser(first.quality - second.quality, rules.quality_lead_min)) {
        (Some(one), Some(other)) if one != other => Decision::Contested,
        (Some(loser), _) => Decision::Worse(loser, Ground::Details),
        (None, Some(loser)) => Decision::Worse(loser, Ground::Quality),
        (None, None) => Decision::NoLead,
    }
}

impl Ground {
    fn loss(self, loser: &Ranking, winner: &Ranking) -> Loss {
        let is_damaged = loser.is_more_damaged_than(winner);
        let (cause, what, [own, other]) = match self {
            Self::Subject => {
                (Cause::WrongSubject, "matches the prompt less well,", [loser.alignment, winner.alignment])
            }
            Self::Details => (
                Cause::Details,
                "follows the prompt's details, such as colours, materials and parts, less well, with an agreement of",
                [loser.agreement, winner.agreement],
            ),
            Self::Quality if is_damaged => (
                Cause::Quality,
                "looks damaged, and has lower quality once flaws are counted,",
                [loser.quality, winner.quality],
            ),
            Self::Quality => {
                (Cause::Quality, "has lower quality once flaws are counted,", [loser.quality, winner.quality])
            }
        };
        let flaw = loser.flaw.or_else(|| is_damaged.then_some(Flaw::Noise));
        Loss::new(Diagnosis { cause, flaw }, &format!("{what} {own:.2} against {other:.2}"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::judging::Worst;
    use crate::scoring::Metrics;
    use crate::state::ModelSet;

    fn verdict(iqa: f64) -> Verdict {
        let metrics = Metrics { alignment: 1.0, iqa, lpips: 0.9, ssim: 0.9 };
        Verdict { score: 0.8, metrics, synthetic: false, models: ModelSet::Open }
    }

    fn ranking(agreement: f64, quality: f64) -> Ranking {
        Ranking { alignment: 1.0, agreement, quality, damage: None, flaw: None, doubts: Vec::new() }
    }

    /// By their metrics, the first result would lose.
    fn worst(first: Option<&Ranking>, second: Option<&Ranking>) -> Worst {
        judge([&verdict(0.7), &verdict(0.9)], [first, second], &Policy::default()).worst
    }

    #[test]
    fn an_agreement_above_1_still_decides() {
        assert_eq!(worst(Some(&ranking(1.9, 0.6)), Some(&ranking(1.5, 0.6))), Worst::Second);
    }

    #[test]
    fn details_win_then_draw_then_lose_as_the_quality_falls() {
        let clear = Policy::default().judge.quality_lead_min;
        for (rivals_quality, expected) in [
            (clear.next_down(), Worst::Second),
            (clear, Worst::Neither),
            (BROKEN_QUALITY_GAP.next_down(), Worst::Neither),
            (BROKEN_QUALITY_GAP, Worst::First),
        ] {
            let (detailed, rival) = (ranking(9.0, 0.0), ranking(1.0, rivals_quality));
            assert_eq!(worst(Some(&detailed), Some(&rival)), expected, "{rivals_quality}");
            assert_eq!(worst(Some(&rival), Some(&detailed)).outcome_swapped(), expected.outcome());
            let merits = merits(&[&detailed, &rival], &Policy::default());
            assert_eq!(merits[0] < merits[1], expected == Worst::First, "{rivals_quality}");
        }
    }

    #[test]
    fn the_quality_decides_against_the_details_of_a_damaged_result() {
        let clean = damaged(0.0, ranking(1.0, 0.6));
        let against_clean = |damage| worst(Some(&damaged(damage, ranking(9.0, 0.5))), Some(&clean));
        assert_eq!(
            [CLEAR_DAMAGE.next_down(), CLEAR_DAMAGE].map(against_clean),
            [Worst::Neither, Worst::First]
        );
    }

    #[test]
    fn a_broken_result_comes_after_every_intact_one() {
        let [broken, poor, intact, detailed] = [(9.0, 0.2), (8.0, 0.4), (1.0, 0.7), (3.0, 0.7)]
            .map(|(agreement, quality)| ranking(agreement, quality));
        let merits = merits(&[&broken, &poor, &intact, &detailed], &Policy::default());
        assert!(merits.is_sorted_by(|worse, better| worse < better), "{merits:?}");
    }

    #[test]
    fn the_least_damaged_result_leads_a_circle() {
        let [worst, middle, clean] = [(1.2, 0.9), (0.6, 0.7), (0.0, 0.5)]
            .map(|(damage, quality)| damaged(damage, ranking(1.0, quality)));
        let merits = merits(&[&middle, &worst, &clean], &Policy::default());
        assert!(merits.is_sorted_by(|worse, better| worse < better), "{merits:?}");
    }

    #[test]
    fn details_and_quality_do_not_make_up_for_the_wrong_subject() {
        let worst = |alignment| {
            let (mut first, second) = (verdict(0.9), verdict(0.7));
            first.metrics.alignment = alignment;
            let rankings = [Ranking { alignment, ..ranking(0.6, 0.6) }, ranking(-2.0, 0.5)];
            judge([&first, &second], rankings.each_ref().map(Some), &Policy::default()).worst
        };
        assert_eq!([worst(0.7), worst(0.71)], [Worst::First, Worst::Second]);
    }

    #[test]
    fn the_strict_quality_decides_between_close_agreements() {
        assert_eq!(worst(Some(&ranking(1.3, 0.6)), Some(&ranking(1.5, 0.5))), Worst::Second);
        assert_eq!(worst(Some(&ranking(1.3, 0.6)), Some(&ranking(1.5, 0.6))), Worst::Neither);
    }

    fn damaged(damage: f64, ranking: Ranking) -> Ranking {
        Ranking { damage: Some(damage), ..ranking }
    }

    #[test]
    fn clear_damage_turns_a_win_into_a_draw_and_never_into_a_loss() {
        let clean = damaged(0.5, Ranking { alignment: 0.6, ..ranking(0.6, 0.5) });
        let against_clean = |damage, noisy| worst(Some(&damaged(damage, noisy)), Some(&clean));
        assert_eq!(against_clean(1.49, ranking(2.0, 0.9)), Worst::Second);
        assert_eq!(against_clean(1.5, ranking(2.0, 0.9)), Worst::Neither);
        assert_eq!(
            against_clean(1.5, ranking(1.0, 0.1)),
            Worst::Neither,
            "the clean one has the wrong subject"
        );
        assert_eq!(against_clean(1.5, Ranking { alignment: 0.6, ..ranking(0.6, 0.4) }), Worst::First);
    }

    #[test]
    fn a_second_damaged_result_does_not_lift_the_first_above_a_clean_one() {
        let [noisiest, noisy, clean] = [(4.0, 3.0), (2.0, 2.0), (0.0, 1.0)]
            .map(|(damage, agreement)| damaged(damage, ranking(agreement, 0.5)));
        let merits = merits(&[&noisiest, &noisy, &clean], &Policy::default());
        assert!(merits[0] < merits[2] && merits[1] < merits[2], "{merits:?}");
    }

    #[test]
    fn damage_does_not_let_the_wrong_colour_win() {
        let (speckled, clean) = (damaged(3.0, ranking(1.2, 0.4)), damaged(0.0, ranking(1.0, 0.6)));
        assert_eq!(worst(Some(&speckled), Some(&clean)), Worst::First);
        let miscoloured = Ranking { doubts: vec![Doubt::MissingColour("white".to_owned())], ..clean };
        assert_eq!(worst(Some(&speckled), Some(&miscoloured)), Worst::Neither);
    }

    #[test]
    fn a_damaged_result_comes_after_a_clean_one_unless_that_has_the_wrong_subject() {
        let (policy, noisy) = (Policy::default(), damaged(1.5, ranking(2.0, 0.9)));
        let [clean, near_miss] =
            [1.0, 0.5].map(|alignment| damaged(0.0, Ranking { alignment, ..ranking(0.5, 0.5) }));
        let comes_first = |rival: &Ranking| {
            let merits = merits(&[&noisy, rival], &policy);
            merits[0] >= merits[1]
        };
        assert_eq!([comes_first(&clean), comes_first(&near_miss)], [false, true]);
    }

    #[test]
    fn a_loss_has_its_cause_and_the_losers_flaw() {
        let winner = Ranking { flaw: Some(Flaw::Plain), ..damaged(0.0, ranking(1.0, 0.8)) };
        let blurred = |ranking| Ranking { flaw: Some(Flaw::Blurred), ..ranking };
        for (loser, expected) in [
            (blurred(ranking(1.0, 0.6)), Some((Cause::Quality, Some(Flaw::Blurred)))),
            (blurred(ranking(0.0, 0.8)), Some((Cause::Details, Some(Flaw::Blurred)))),
            (Ranking { alignment: 0.5, ..ranking(1.0, 0.8) }, Some((Cause::WrongSubject, None))),
            (damaged(2.0, ranking(1.0, 0.6)), Some((Cause::Quality, Some(Flaw::Noise)))),
            (blurred(ranking(1.0, 0.8)), None),
        ] {
            let loss = judge([&verdict(0.9); 2], [Some(&winner), Some(&loser)], &Policy::default()).loss;
            assert_eq!(loss.map(|loss| (loss.diagnosis.cause, loss.diagnosis.flaw)), expected);
        }
    }

    #[test]
    fn the_reason_names_what_decided_with_measured_figures() {
        let winner = damaged(0.0, ranking(-0.2, 0.6));
        for (loser, reason) in [
            (Ranking { alignment: 0.5, ..winner.clone() }, "matches the prompt less well, 0.50 against 1.00"),
            (
                damaged(0.0, ranking(-1.4, 0.6)),
                "follows the prompt's details, such as colours, materials and parts, less well, with an agreement of -1.40 against -0.20",
            ),
            (damaged(0.0, ranking(-0.2, 0.4)), "has lower quality once flaws are counted, 0.40 against 0.60"),
            (
                damaged(2.0, ranking(1.0, 0.1)),
                "looks damaged, and has lower quality once flaws are counted, 0.10 against 0.60; largest flaw: noise, needles or floating splats",
            ),
            (damaged(2.0, ranking(1.0, 0.9)), "leads, but looks damaged and cannot win"),
            (damaged(2.0, winner.clone()), "looks damaged, but neither has a clear lead"),
        ] {
            let issues = |rankings: [&Ranking; 2]| {
                judge([&verdict(0.9); 2], rankings.map(Some), &Policy::default()).issues
            };
            assert_eq!(
                issues([&loser, &winner]),
                format!("according to the scoring models, the first one {reason}")
            );
            assert_eq!(
                issues([&winner, &loser]),
                format!("according to the scoring models, the second one {reason}")
            );
        }
    }

    #[test]
    fn a_ranking_is_never_compared_with_metrics() {
        assert_eq!(worst(Some(&ranking(2.0, 1.0)), None), Worst::First);
    }
}
