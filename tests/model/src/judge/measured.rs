//! The built-in judge, by its measured rates. After a new measurement, change [`CLEAR`] and [`FAR`], and nothing else.

use sn17_core::glicko::Outcome;

/// The verdicts on pairs of honest objects that are a grade or more apart. The grades are model-labelled.
const CLEAR: Verdicts = Verdicts { right: 37.0, drawn: 3.0, wrong: 4.0 };
/// Those of the pairs that are two or more grades apart.
const FAR: Verdicts = Verdicts { right: 20.0, drawn: 0.0, wrong: 0.0 };

/// The quality of one grade. This assumes that the grades 2 to 5 reach from stock to the best generator.
const GRADE: f64 = 0.11;
/// The gap in quality at which the judge has the rates of all clear pairs together.
pub const CLEAR_GAP: f64 = GRADE * (1.0 + FAR.pairs() / CLEAR.pairs());

#[derive(Clone, Copy)]
struct Verdicts {
    right: f64,
    drawn: f64,
    wrong: f64,
}

impl Verdicts {
    const fn pairs(self) -> f64 {
        self.right + self.drawn + self.wrong
    }
}

/// The outcome for a random number in [0, 1).
pub(super) fn outcome([left, right]: [f64; 2], luck: f64) -> Outcome {
    let [right_share, drawn_share] = shares((left - right).abs() / GRADE);
    let [better, worse] =
        if left >= right { [Outcome::Left, Outcome::Right] } else { [Outcome::Right, Outcome::Left] };
    if luck < right_share {
        better
    } else if luck < right_share + drawn_share {
        Outcome::Draw
    } else {
        worse
    }
}

/// The shares of right and of drawn verdicts, interpolated between whole grades. Equal objects are assumed to draw as often as
/// those that are one grade apart.
fn shares(grades: f64) -> [f64; 2] {
    let near_pairs = CLEAR.pairs() - FAR.pairs();
    let near = [(CLEAR.right - FAR.right) / near_pairs, (CLEAR.drawn - FAR.drawn) / near_pairs];
    let far = [FAR.right / FAR.pairs(), FAR.drawn / FAR.pairs()];
    let equal = [(1.0 - near[1]) / 2.0, near[1]];
    let (from, to, part) =
        if grades < 1.0 { (equal, near, grades) } else { (near, far, grades.min(2.0) - 1.0) };
    [0, 1].map(|index| from[index] + part * (to[index] - from[index]))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_shares_are_the_measured_ones() {
        for (gap, verdicts) in [(CLEAR_GAP, CLEAR), (2.0 * GRADE, FAR), (1.0, FAR)] {
            let [right, drawn] = shares(gap / GRADE).map(|share| share * verdicts.pairs());
            assert!((right - verdicts.right).abs() < 1e-9 && (drawn - verdicts.drawn).abs() < 1e-9, "{gap}");
        }
    }

    #[test]
    fn neither_side_of_an_equal_pair_is_favoured() {
        let outcomes = [0.35, 0.5, 0.65].map(|luck| outcome([0.8, 0.8], luck));
        assert_eq!(outcomes, [Outcome::Left, Outcome::Draw, Outcome::Right]);
    }
}
