//! Seasons of a network on demand.

use sn17_season::studio::{GENERATORS, Generator, Studio, report};

#[test]
fn od_8_choices_move_a_batch_from_the_judges_favourite_to_the_best_reliable_generator() -> anyhow::Result<()>
{
    for seed in 1..=3 {
        let mut studio = Studio::new(GENERATORS, seed)?;
        for _ in 0..100 {
            studio.compare()?;
        }
        assert_eq!(studio.batch(10)?, [0, 0, 10, 0, 0], "seed {seed}");

        for _ in 0..300 {
            studio.choose()?;
        }
        assert!(studio.choose()?.is_in_order(), "seed {seed}");
        assert_eq!(studio.batch(10)?, [0, 10, 0, 0, 0], "seed {seed}");
    }
    Ok(())
}

/// The percentage of a long batch's last tasks that go to the best generator first, over several seeds. In the comparisons
/// before the batch, all generators fail at the `usual` rate. In the batch, the best one fails at the rate `later`.
fn share_of_best(usual: u64, later: u64) -> anyhow::Result<u32> {
    const SEEDS: u32 = 10;
    let generator = |quality| Generator { quality, failures_per_mille: usual, ..GENERATORS[0] };
    let mut tasks = 0;
    for seed in 1..=SEEDS {
        let mut studio = Studio::new([0.88, 0.82, 0.80, 0.76, 0.72].map(generator), seed.into())?;
        for _ in 0..30 {
            studio.compare()?;
        }
        studio.set_failures(0, later);
        studio.batch(400)?;
        tasks += studio.batch(100)?[0];
    }
    Ok(tasks / SEEDS)
}

#[test]
fn od_7_occasional_failures_in_a_batch_do_not_cost_the_best_generator_its_lead() -> anyhow::Result<()> {
    let shares = [share_of_best(50, 50)?, share_of_best(200, 200)?];
    assert!(shares.iter().all(|percent| *percent >= 85), "{shares:?}");
    Ok(())
}

#[test]
fn od_7_a_generator_that_begins_to_fail_often_loses_its_lead() -> anyhow::Result<()> {
    assert_eq!(share_of_best(50, 500)?, 0);
    Ok(())
}

#[test]
fn a_report_follows_from_its_seeds() -> anyhow::Result<()> {
    let first = report(1)?;
    assert!(first.contains("| brilliant | 50 % | 1800 |") && !first.contains("NaN"), "{first}");
    assert_eq!(first, report(1)?);
    Ok(())
}
