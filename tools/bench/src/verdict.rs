//! Which missed budgets fail a run.

use crate::contest::Measured;

/// Fails if a budget is missed. Unless `is_strict`, budgets that depend on the machine only yield a warning.
pub(crate) fn check(measured: &[Measured], is_strict: bool) -> anyhow::Result<Option<String>> {
    let missed: Vec<&Measured> = measured.iter().filter(|one| one.is_met == Some(false)).collect();
    if missed.is_empty() {
        return Ok(None);
    }
    let names = missed.iter().map(|one| one.name).collect::<Vec<_>>().join(", ");
    anyhow::ensure!(
        !is_strict && missed.iter().all(|one| one.depends_on_machine),
        "missed the budgets of {names}; to rule out noise, repeat them on an idle machine with `cargo xtask bench NAME`"
    );
    Ok(Some(format!(
        "missed the time budgets of {names}; they are set for the machine of docs/reference/measurements.md, and fail only with --strict"
    )))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::contest::{Benchmark, Budget, Contest, Figure, Size, hold};

    #[test]
    fn a_missed_time_warns_unless_strict_and_every_other_miss_fails() {
        const FIGURES: &[Figure] = &[
            Figure { name: "quick", unit: "s", budget: Some(Budget::TimeMax(2.0)) },
            Figure { name: "slow", unit: "s", budget: Some(Budget::TimeMax(1.5)) },
            Figure { name: "ratio", unit: "s", budget: Some(Budget::RatioMax(1.5)) },
            Figure { name: "memory", unit: "MB", budget: Some(Budget::ValueMax(1.5)) },
        ];
        let prepare = |_| {
            Ok(Contest {
                variant: Box::new(|| Ok(vec![2.0; 4])),
                baseline: Box::new(|| Ok(vec![1.0; 4])),
                note: String::new(),
                is_judged: true,
            })
        };
        let measured = hold(&Benchmark { figures: FIGURES, prepare }, Size::Quick, 5, "device").unwrap();
        let failure = |some, is_strict| check(some, is_strict).unwrap_err().to_string();

        assert_eq!(check(&measured[..1], true).unwrap(), None);
        assert!(check(&measured[..2], false).unwrap().unwrap().contains("of slow;"));
        assert!(failure(&measured[..2], true).contains("of slow;"));
        assert!(failure(&measured[..3], false).contains("of slow, ratio;"));
        assert!(failure(&measured[3..], false).contains("of memory;"));
    }
}
