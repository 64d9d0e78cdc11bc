//! The short tournament, which every change must pass. `cargo xtask season --full` plays the whole one.

use sn17_season::{Part, Report, Size, Tournament};

#[test]
fn du_3_rw_2_guessing_duels_and_neglecting_clients_do_not_pay() {
    let tournament = Tournament::play(Size::SHORT, &[Part::Short], |_| {}).expect("no law is broken");
    let report = Report::of(&tournament);
    assert_eq!(report.misses(), [""; 0], "\n{report}");
}
