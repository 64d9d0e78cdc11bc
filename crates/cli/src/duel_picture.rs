//! The picture of a duel: the views that the judge saw, side by side, with the verdict.

mod canvas;
mod lettering;

use anyhow::Context as _;
use image::imageops::FilterType;
use sn17_render::{Frame, SCORING_SIZE_PX};

use canvas::{Area, Canvas, Colour};
use lettering::Pen;

const PAPER: Colour = [240, 242, 245];
const CARD: Colour = [255, 255, 255];
const INK: Colour = [32, 37, 46];
const FAINT: Colour = [104, 112, 125];
const GREEN: Colour = [22, 128, 76];

/// The edges of a side's large view, and of the three small ones beside it.
const LARGE_PX: u32 = 390;
const SMALL_PX: u32 = LARGE_PX / 3;
/// The white border that is cut off each view.
const BORDER_PX: u32 = 48;
const MARGIN_PX: u32 = 28;
const PADDING_PX: u32 = 14;
/// The bar at the top of a card, which has the miner's name.
const BAR_PX: u32 = 52;
const CARD_TOP: u32 = 84;
const CARD_WIDTH: u32 = LARGE_PX + SMALL_PX + 2 * PADDING_PX;
const CARD_HEIGHT: u32 = BAR_PX + LARGE_PX + 70;
const WIDTH: u32 = 2 * CARD_WIDTH + 3 * MARGIN_PX;
const HEIGHT: u32 = CARD_TOP + CARD_HEIGHT + 60;

/// One side of the duel. Only small letters, digits and a few signs can be written.
pub(crate) struct Card<'a> {
    pub(crate) name: &'a str,
    pub(crate) has_won: bool,
    /// The PNG with the judge's four views.
    pub(crate) views: Option<&'a [u8]>,
    pub(crate) footer: String,
}

pub(crate) fn draw(title: &str, cards: &[Card<'_>; 2], is_synthetic: bool) -> anyhow::Result<Frame> {
    let mut canvas = Canvas::new(WIDTH, HEIGHT, PAPER);
    Pen { height_px: 26.0, colour: INK }.write_centred(&mut canvas, WIDTH / 2, 54, title);

    let is_draw = !cards.iter().any(|side| side.has_won);
    for (column, side) in (0..).zip(cards) {
        draw_card(&mut canvas, MARGIN_PX + column * (CARD_WIDTH + MARGIN_PX), side, is_draw)?;
    }

    let caption = if is_synthetic {
        "the four views that the judge saw. its models are synthetic, so the verdict shows the mechanism, not quality."
    } else {
        "the four views that the judge saw"
    };
    Pen { height_px: 14.0, colour: FAINT }.write_centred(&mut canvas, WIDTH / 2, HEIGHT - 24, caption);
    Ok(canvas.into_frame())
}

fn draw_card(canvas: &mut Canvas, left: u32, side: &Card<'_>, is_draw: bool) -> anyhow::Result<()> {
    let card = Area { left, top: CARD_TOP, width: CARD_WIDTH, height: CARD_HEIGHT };
    let middle = left + CARD_WIDTH / 2;
    let colour = if side.has_won { GREEN } else { FAINT };
    canvas.fill(card, CARD);
    canvas.fill(Area { height: BAR_PX, ..card }, colour);
    let outcome = match (side.has_won, is_draw) {
        (true, _) => "wins",
        (false, true) => "draws",
        (false, false) => "loses",
    };
    let heading = format!("{} {outcome}", side.name);
    Pen { height_px: 21.0, colour: CARD }.write_centred(canvas, middle, CARD_TOP + 36, &heading);

    let views_top = CARD_TOP + BAR_PX + PADDING_PX;
    if let Some(png) = side.views {
        draw_views(canvas, left + PADDING_PX, views_top, png)
            .with_context(|| format!("cannot read the judge's image of `{}`", side.name))?;
    } else {
        let pen = Pen { height_px: 21.0, colour: FAINT };
        pen.write_centred(canvas, middle, views_top + LARGE_PX / 2, "no accepted result");
    }

    Pen { height_px: 19.0, colour: INK }.write_centred(
        canvas,
        middle,
        CARD_TOP + CARD_HEIGHT - 22,
        &side.footer,
    );
    Ok(())
}

/// Draws the first of the judge's four views large, and the others in a column beside it.
fn draw_views(canvas: &mut Canvas, left: u32, top: u32, png: &[u8]) -> anyhow::Result<()> {
    let grid = image::load_from_memory(png)?;
    let far = grid.width().checked_sub(SCORING_SIZE_PX).context("it is smaller than one view")?;
    let view = |column: u32, row: u32, edge: u32| {
        let kept = SCORING_SIZE_PX - 2 * BORDER_PX;
        let inner = grid.crop_imm(column * far + BORDER_PX, row * far + BORDER_PX, kept, kept);
        let pixels = inner.resize_exact(edge, edge, FilterType::Triangle).into_rgb8().into_raw();
        Frame { width: edge, height: edge, pixels }
    };
    canvas.paste(left, top, &view(0, 0, LARGE_PX));
    for place in 1..4 {
        let small = view(place % 2, place / 2, SMALL_PX);
        canvas.paste(left + LARGE_PX, top + (place - 1) * SMALL_PX, &small);
    }
    Ok(())
}
