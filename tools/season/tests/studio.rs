//! Seasons of a network on demand.

use sn17_season::studio::{GENERATORS, Studio, report};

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

#[test]
fn a_report_follows_from_its_seeds() -> anyhow::Result<()> {
    let first = report(1)?;
    assert!(first.contains("| brilliant | 50 % | 1800 |") && !first.contains("NaN"), "{first}");
    assert_eq!(first, report(1)?);
    Ok(())
}
