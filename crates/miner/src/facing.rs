//! Tells which way the doctor's chair faces, by where its backrest is.

use std::ops::Range;

use sn17_import::Turn;
use sn17_splat::Splats;

/// The share of the splats at each end of an axis that may be strays.
const STRAYS_ONE_IN: usize = 100;
/// Above this share of its height, a chair has only its backrest.
const BACKREST_FROM: f32 = 0.75;
/// How far a backrest is from the middle at least, as a share of the chair's width. At the very edge it is 0.5.
const BACKREST_OFFSET_MIN: f32 = 0.2;
/// Some generators keep the angle of their picture, which is often a three-quarter view.
const FRONT_WITHIN_DEG: f32 = 60.0;
const BACK_FROM_DEG: f32 = 135.0;

/// The warning for a chair that does not show its front, although it was turned by `applied`.
pub(super) fn warning(chair: &Splats, applied: Turn) -> Option<String> {
    let missing = missing_turn(chair)?;
    let side = if missing == Turn::HALF { "back" } else { "side" };
    let turn = applied.followed_by(missing);
    Some(format!(
        "the chair shows its {side}, and so will clients' previews: if it is upright, set --turn {turn}"
    ))
}

/// `None` also for an object that does not look like an upright chair.
fn missing_turn(chair: &Splats) -> Option<Turn> {
    let across = extent(chair, 0)?;
    let upwards = extent(chair, 1)?;
    let forwards = extent(chair, 2)?;
    let height = upwards.end - upwards.start;
    let width = (across.end - across.start).max(forwards.end - forwards.start);

    let above_seat = upwards.start + BACKREST_FROM * height;
    let backrest: Vec<_> = chair.positions.iter().filter(|position| position[1] >= above_seat).collect();
    let backrest_at =
        |axis: usize| backrest.iter().map(|position| position[axis]).sum::<f32>() / backrest.len() as f32;
    // A chair faces from its backrest towards its middle. The front is +z.
    let to_right = across.start.midpoint(across.end) - backrest_at(0);
    let to_front = forwards.start.midpoint(forwards.end) - backrest_at(2);

    let is_upright_chair = height > width && to_right.hypot(to_front) > BACKREST_OFFSET_MIN * width;
    let azimuth = to_right.atan2(to_front).to_degrees();
    if !is_upright_chair || azimuth.abs() < FRONT_WITHIN_DEG {
        None
    } else if azimuth.abs() > BACK_FROM_DEG {
        Some(Turn::HALF)
    } else if azimuth < 0.0 {
        Some(Turn::QUARTER)
    } else {
        Some(Turn::THREE_QUARTERS)
    }
}

fn extent(splats: &Splats, axis: usize) -> Option<Range<f32>> {
    let mut along: Vec<f32> = splats.positions.iter().map(|position| position[axis]).collect();
    let last = along.len().checked_sub(1)?;
    let strays = along.len() / STRAYS_ONE_IN;
    let mut nth = |rank| *along.select_nth_unstable_by(rank, f32::total_cmp).1;
    Some(nth(strays)..nth(last - strays))
}

#[cfg(test)]
mod tests {
    use std::io::Cursor;

    use sn17_import::{Up, UpAxes, import_upright};
    use sn17_splat::procedural::{Quality, object};
    use sn17_splat::{Limits, encode_ply};

    use super::*;

    fn turned(splats: &Splats, up: Up, turn: Turn) -> Splats {
        let file = Cursor::new(encode_ply(splats).unwrap());
        let axes = UpAxes { turn, ..UpAxes::from(Some(up)) };
        import_upright(file, None, &Limits::default(), axes).unwrap().0.splats
    }

    #[test]
    fn the_advised_turn_undoes_that_of_the_chair() {
        let chair = object("a wooden chair", Quality::Intact, 1);
        assert_eq!(missing_turn(&chair), None);
        for turn in [Turn::QUARTER, Turn::HALF, Turn::THREE_QUARTERS] {
            let missing = missing_turn(&turned(&chair, Up::Y, turn)).unwrap();
            assert_eq!(turn.followed_by(missing), Turn::NONE);
        }
    }

    #[test]
    fn nothing_is_said_of_what_is_no_upright_chair() {
        let chair = object("a wooden chair", Quality::Intact, 1);
        for up in [Up::X, Up::MinusY, Up::Z, Up::MinusZ] {
            assert_eq!(missing_turn(&turned(&chair, up, Turn::HALF)), None, "{up}");
        }
        assert_eq!(missing_turn(&object("a vase", Quality::Intact, 1)), None);
        assert_eq!(missing_turn(&Splats::default()), None);
    }
}
