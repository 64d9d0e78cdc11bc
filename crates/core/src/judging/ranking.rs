//! Orders the results of a task by how well they follow the whole prompt (`docs/design/models.md`).
//!
//! A score decides acceptance, so it is lenient, and it includes two similarity metrics that say nothing about which result is
//! better. The open model set therefore also reports a [`Ranking`]. Results without a ranking are ordered by their scores.

use crate::judging::{Answer, Worst, by_metrics};
use crate::policy::Policy;
use crate::scoring::MetricRules;
use crate::state::{Doubt, Ranking, Verdict};

/// The difference in damage that is clearly visible. A model set's manifest scales its detector to this unit.
pub const CLEAR_DAMAGE: f64 = 1.0;

/// Squashing an object can move its agreement by up to this many of the judge's margins. Against a clear lead in quality, a smaller lead
/// in agreement therefore only draws.
const CONTESTED_MARGINS: f64 = 3.0;

impl Ranking {
    /// The score's formula without the similarity metrics.
    pub fn merit(&self, rules: &MetricRules) -> f64 {
        rules.iqa_weight * self.quality + rules.alignment_weight * self.agreement
    }

    /// A ranking does not name its model set, but only one of two rankings has a damage after a switch to or from `open-6`.
    pub(crate) const fn is_comparable_with(&self, other: &Self) -> bool {
        self.damage.is_some() == other.damage.is_some()
    }

    fn is_more_damaged_than(&self, other: &Self) -> bool {
        self.damage.zip(other.damage).is_some_and(|(own, others)| own - others >= CLEAR_DAMAGE)
    }

    fn lacks_colour_of(&self, other: &Self) -> bool {
        let has_wrong_colour = |ranking: &Self| ranking.doubts.iter().any(|doubt| *doubt != Doubt::WeakMatch);
        has_wrong_colour(self) && !has_wrong_colour(other)
    }

    /// Noise can pass for a texture or a material, so a result comes after a rival that is clearly less damaged, unless that rival clearly
    /// shows the wrong subject or colour.
    fn yields_to(&self, rival: &Self, policy: &Policy) -> bool {
        let lags = clear_loser(self.alignment - rival.alignment, policy.judge.agreement_lead_min) == Some(1);
        self.is_more_damaged_than(rival) && !lags && !rival.lacks_colour_of(self)
    }
}

/// The merits that order these results. Each merit is kept below that of the best rival to which the result yields.
pub fn merits(rankings: &[&Ranking], policy: &Policy) -> Vec<f64> {
    let mut merits = Vec::from_iter(rankings.iter().map(|ranking| ranking.merit(&policy.metrics)));
    // The least damaged come first, so a rival's merit is final before it caps another.
    let mut order = Vec::from_iter(0..rankings.len());
    let damage = |index: usize| rankings[index].damage.unwrap_or(0.0);
    order.sort_by(|one, other| damage(*one).total_cmp(&damage(*other)));
    for own in order {
        let cleaner =
            rankings.iter().zip(&merits).filter(|(rival, _)| rankings[own].yields_to(rival, policy));
        let cap = cleaner.map(|(_, merit)| merit.next_down()).reduce(f64::max);
        merits[own] = merits[own].min(cap.unwrap_or(f64::INFINITY));
    }
    merits
}

/// The built-in judge's answer. The judge uses the rankings if both results have one, and otherwise the metrics.
pub fn judge(verdicts: [&Verdict; 2], rankings: [Option<&Ranking>; 2], policy: &Policy) -> Answer {
    // A verdict names all versions of the open set alike, and only the current version reports damage.
    let [one, other] = rankings.map(|ranking| ranking.is_some_and(|ranking| ranking.damage.is_some()));
    if one != other {
        let issues = "different models scored the two results, so they cannot be compared".to_owned();
        return Answer { worst: Worst::Neither, issues };
    }
    let measured = match rankings {
        [Some(first), Some(second)] if verdicts[0].models == verdicts[1].models => [first, second],
        _ => return by_metrics(verdicts[0], verdicts[1], &policy.judge),
    };
    let draw = |reason: &str| (Worst::Neither, reason.to_owned());
    let (worst, reason) = match decision(measured, policy) {
        Decision::Worse(loser, ground) => {
            let [of_loser, of_winner] =
                [loser, 1 - loser].map(|side| ["the first one", "the second one"][side]);
            if measured[1 - loser].is_more_damaged_than(measured[loser]) {
                draw(&format!("{of_winner} leads, but looks damaged and cannot win"))
            } else if matches!(ground, Ground::Quality)
                && measured[loser].is_more_damaged_than(measured[1 - loser])
                && measured[1 - loser].lacks_colour_of(measured[loser])
            {
                draw(&format!("{of_loser} looks damaged, and {of_winner} seems to have a wrong colour"))
            } else {
                let fault = ground.explained(measured[loser], measured[1 - loser]);
                ([Worst::First, Worst::Second][loser], format!("{of_loser} {fault}"))
            }
        }
        _ if measured[0].is_more_damaged_than(measured[1]) => {
            draw("the first one looks damaged, but neither has a clear lead")
        }
        _ if measured[1].is_more_damaged_than(measured[0]) => {
            draw("the second one looks damaged, but neither has a clear lead")
        }
        Decision::Contested => {
            draw("one follows the prompt's details slightly better, and the other has higher quality")
        }
        Decision::NoLead => draw("both are equally good"),
    };
    Answer { worst, issues: format!("according to the scoring models, {reason}") }
}

enum Decision {
    /// The index of the worse result, and the reason.
    Worse(usize, Ground),
    Contested,
    NoLead,
}

/// What decides a comparison.
#[derive(Clone, Copy)]
enum Ground {
    Subject,
    Details,
    Quality,
}

fn decision([first, second]: [&Ranking; 2], policy: &Policy) -> Decision {
    let rules = &policy.judge;
    if let Some(loser) = clear_loser(first.alignment - second.alignment, rules.agreement_lead_min) {
        // The right colour must not make up for the wrong subject.
        return Decision::Worse(loser, Ground::Subject);
    }
    let agreement_lead = first.agreement - second.agreement;
    let merit_lead = first.merit(&policy.metrics) - second.merit(&policy.metrics);
    // Nor must slightly better details make up for a broken object.
    let by_details =
        clear_loser(agreement_lead, rules.agreement_lead_min).filter(|_| merit_lead * agreement_lead >= 0.0);
    let by_quality = clear_loser(first.quality - second.quality, rules.quality_lead_min);
    // Networks whose model set reports no damage keep their verdicts.
    let may_be_noise =
        first.damage.is_some() && agreement_lead.abs() < CONTESTED_MARGINS * rules.agreement_lead_min;
    match (by_details, by_quality) {
        (Some(one), Some(other)) if one != other && may_be_noise => Decision::Contested,
        (Some(loser), _) => Decision::Worse(loser, Ground::Details),
        (None, Some(loser)) => Decision::Worse(loser, Ground::Quality),
        (None, None) => Decision::NoLead,
    }
}

/// The index of the result that lags clearly, if the first one has this lead. Equals draw, even if no lead is asked for.
fn clear_loser(lead: f64, lead_min: f64) -> Option<usize> {
    (lead.abs() > 0.0 && lead.abs() >= lead_min).then_some(usize::from(lead > 0.0))
}

impl Ground {
    /// What is wrong with the loser. An agreement has no fixed scale, so its figures would tell a reader nothing.
    fn explained(self, loser: &Ranking, winner: &Ranking) -> String {
        match self {
            Self::Subject => format!(
                "matches the prompt less well, {:.2} against {:.2}",
                loser.alignment, winner.alignment
            ),
            Self::Details => {
                "follows the prompt's details, such as colours, materials and parts, less well".to_owned()
            }
            Self::Quality => {
                let cause = if loser.is_more_damaged_than(winner) { "looks damaged, and " } else { "" };
                format!(
                    "{cause}has lower quality once flaws are counted, {:.2} against {:.2}",
                    loser.quality, winner.quality
                )
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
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
        assert_eq!(worst(Some(&ranking(1.9, 0.5)), Some(&ranking(1.5, 0.6))), Worst::Second);
    }

    #[test]
    fn details_do_not_make_up_for_a_broken_object() {
        assert_eq!(worst(Some(&ranking(1.9, 0.3)), Some(&ranking(1.5, 0.6))), Worst::First);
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
    fn a_small_lead_in_details_draws_against_a_clear_lead_in_quality_only_with_a_set_that_sees_damage() {
        let against_better_made = |agreement| {
            worst(Some(&damaged(0.0, ranking(agreement, 0.7))), Some(&damaged(0.0, ranking(1.0, 0.75))))
        };
        assert_eq!([1.2, 1.8, 2.0].map(against_better_made), [Worst::First, Worst::Neither, Worst::Second]);
        assert_eq!(worst(Some(&ranking(1.8, 0.7)), Some(&ranking(1.0, 0.75))), Worst::Second);
    }

    #[test]
    fn rankings_from_before_and_after_a_switch_to_a_set_that_sees_damage_are_not_compared() {
        let after = damaged(3.0, ranking(1.0, 0.2));
        for before in [Some(&ranking(2.0, 1.0)), None] {
            assert_eq!([worst(before, Some(&after)), worst(Some(&after), before)], [Worst::Neither; 2]);
        }
    }

    #[test]
    fn the_reason_names_what_decided_with_measured_figures() {
        let winner = damaged(0.0, ranking(-0.2, 0.6));
        for (loser, reason) in [
            (Ranking { alignment: 0.5, ..winner.clone() }, "matches the prompt less well, 0.50 against 1.00"),
            (
                damaged(0.0, ranking(-1.4, 0.6)),
                "follows the prompt's details, such as colours, materials and parts, less well",
            ),
            (damaged(0.0, ranking(-0.2, 0.4)), "has lower quality once flaws are counted, 0.40 against 0.60"),
            (
                damaged(2.0, ranking(1.0, 0.1)),
                "looks damaged, and has lower quality once flaws are counted, 0.10 against 0.60",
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
