//! The short tournament, which every change must pass. `cargo xtask season --full` plays the whole one.

use sn17_season::{Part, Report, Rules, Size, Tournament};

#[test]
fn du_3_rw_2_guessing_duels_and_neglecting_clients_paid_in_0_8_0_and_no_longer_do() {
    let tournament = Tournament::play(Size::SHORT, &[Part::Short], |_| {}).expect("no law is broken");
    let report = Report::of(&tournament);
    let gains =
        ["guesses duels by the id", "guesses duels by hashing the prompt", "gives clients stock at once"];
    assert_eq!(report.misses(Rules::Old), gains, "\n{report}");
    assert_eq!(report.misses(Rules::New), [""; 0], "\n{report}");
}
