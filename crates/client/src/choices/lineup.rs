//! Numbered pictures side by side: as a PNG, and coarsely as coloured text.

use std::io::{Cursor, IsTerminal as _, stdout};

use image::{DynamicImage, ImageFormat, Rgb, RgbImage, Rgba, RgbaImage, imageops};
use sn17_picture::Picture;
use sn17_program::terminal::has_colours;

/// Width and height of one picture: that of a result's four views, which are then not scaled.
const PANEL_PX: u32 = 1041;
/// The same of one of those views.
const VIEW_PX: u32 = 518;
const GAP_PX: u32 = 24;
/// The side of one dot of a digit.
const DOT_PX: u32 = 16;
/// The room above a picture for its number.
const HEADING_PX: u32 = 7 * DOT_PX;
const BACKGROUND: Rgb<u8> = Rgb([40; 3]);
/// The digits in three dots by five. Each octal place is a row, the top one first.
const DIGITS: [u16; 10] =
    [0o75557, 0o26227, 0o71747, 0o71717, 0o55711, 0o74717, 0o74757, 0o71111, 0o75757, 0o75717];
/// In fewer columns of text, nothing can be made out.
const PANEL_COLUMNS_MIN: u32 = 16;
/// The lines of a terminal that are left for the question, and for what was revealed of the task before.
const TEXT_LINES: u32 = 11;

/// A terminal that shows colours.
#[derive(Clone, Copy)]
pub(super) struct Screen {
    columns: u32,
    lines: u32,
    /// Without it, it has 256 colours.
    has_true_colour: bool,
}

impl Screen {
    pub(super) fn of_standard_output() -> Option<Self> {
        if !has_colours(stdout().is_terminal(), std::env::var_os("NO_COLOR").as_deref()) {
            return None;
        }
        let (width, height) = terminal_size::terminal_size()?;
        let has_true_colour = matches!(std::env::var("COLORTERM").as_deref(), Ok("truecolor" | "24bit"));
        Some(Self { columns: width.0.into(), lines: height.0.into(), has_true_colour })
    }

    /// One character that shows two pixels, one above the other.
    fn cell(self, upper: Rgb<u8>, lower: Rgb<u8>) -> String {
        format!("\x1b[38;{};48;{}m▀", self.colour(upper), self.colour(lower))
    }

    fn colour(self, Rgb([red, green, blue]): Rgb<u8>) -> String {
        if self.has_true_colour {
            return format!("2;{red};{green};{blue}");
        }
        // From number 16 on, the palette is a cube with the levels 0, 95, 135, 175, 215 and 255.
        let level = |value: u8| value.saturating_sub(35) / 40;
        format!("5;{}", 16 + 36 * level(red) + 6 * level(green) + level(blue))
    }
}

struct Panel {
    /// None for the picture that the task was made from.
    number: Option<usize>,
    picture: RgbImage,
}

impl Panel {
    fn heading(&self) -> String {
        self.number.map(|number| number.to_string()).unwrap_or_default()
    }

    /// Text has room for only the first of a result's four views.
    fn preview(&self, side: u32) -> RgbImage {
        let part_px = if self.number.is_some() { VIEW_PX } else { PANEL_PX };
        imageops::thumbnail(&*imageops::crop_imm(&self.picture, 0, 0, part_px, part_px), side, side)
    }
}

#[derive(Default)]
pub(super) struct Lineup(Vec<Panel>);

impl Lineup {
    pub(super) fn add(&mut self, number: Option<usize>, file: &[u8]) -> anyhow::Result<()> {
        let decoded = Picture::new(file)?.decode()?;
        let fits = decoded.width() == PANEL_PX && decoded.height() == PANEL_PX && !decoded.has_alpha();
        let picture = if fits { decoded } else { on_white(&decoded) };
        self.0.push(Panel { number, picture: picture.into_rgb8() });
        Ok(())
    }

    pub(super) fn to_png(&self) -> anyhow::Result<Vec<u8>> {
        let count = u32::try_from(self.0.len())?;
        // Up to three stand in a row; more fill a square.
        let columns = if count <= 3 { count } else { (count - 1).isqrt() + 1 };
        let column_px = PANEL_PX + GAP_PX;
        let row_px = HEADING_PX + PANEL_PX;
        let height = count.div_ceil(columns) * row_px + GAP_PX;
        let mut sheet = RgbImage::from_pixel(GAP_PX + columns * column_px, height, BACKGROUND);
        for (place, panel) in (0_u32..).zip(&self.0) {
            let left = GAP_PX + place % columns * column_px;
            let top = place / columns * row_px;
            draw_digits(&mut sheet, &panel.heading(), left + PANEL_PX / 2 - DOT_PX, top + DOT_PX);
            imageops::replace(&mut sheet, &panel.picture, left.into(), (top + HEADING_PX).into());
        }
        let mut png = Cursor::new(Vec::new());
        sheet.write_to(&mut png, ImageFormat::Png)?;
        Ok(png.into_inner())
    }

    /// Empty if the screen is too small.
    pub(super) fn to_text(&self, screen: Screen) -> String {
        let count = u32::try_from(self.0.len()).unwrap_or(u32::MAX);
        let columns_each = (screen.columns / count).saturating_sub(1);
        let lines = (columns_each / 2).min(screen.lines.saturating_sub(TEXT_LINES));
        let side = 2 * lines;
        if side < PANEL_COLUMNS_MIN {
            return String::new();
        }
        let width = side as usize;
        let headings: Vec<String> =
            self.0.iter().map(|panel| format!("{:^width$}", panel.heading())).collect();
        let previews: Vec<RgbImage> = self.0.iter().map(|panel| panel.preview(side)).collect();
        let mut text = headings.join(" ") + "\n";
        for y in (0..side).step_by(2) {
            for preview in &previews {
                text.extend((0..side).map(|x| screen.cell(preview[(x, y)], preview[(x, y + 1)])));
                text.push_str("\x1b[0m ");
            }
            text.push('\n');
        }
        text
    }
}

/// Any picture in the middle of a panel.
fn on_white(picture: &DynamicImage) -> DynamicImage {
    let scaled = picture.resize(PANEL_PX, PANEL_PX, imageops::Triangle).into_rgba8();
    let left = (PANEL_PX - scaled.width()) / 2;
    let top = (PANEL_PX - scaled.height()) / 2;
    let mut panel = RgbaImage::from_pixel(PANEL_PX, PANEL_PX, Rgba([u8::MAX; 4]));
    imageops::overlay(&mut panel, &scaled, left.into(), top.into());
    panel.into()
}

fn draw_digits(sheet: &mut RgbImage, digits: &str, left: u32, top: u32) {
    let dot = RgbImage::from_pixel(DOT_PX, DOT_PX, Rgb([u8::MAX; 3]));
    for (place, digit) in (0_u32..).zip(digits.bytes()) {
        let dots = DIGITS[usize::from(digit - b'0')];
        for index in (0..15_u32).filter(|index| dots & (0o40000 >> index) != 0) {
            let x = left + (4 * place + index % 3) * DOT_PX;
            let y = top + index / 3 * DOT_PX;
            imageops::replace(sheet, &dot, x.into(), y.into());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_terminal_shows_each_picture_below_its_number_if_it_has_room() {
        let panel = |number, colour| Panel {
            number: Some(number),
            picture: RgbImage::from_pixel(PANEL_PX, PANEL_PX, Rgb(colour)),
        };
        let lineup = Lineup(vec![panel(1, [255, 0, 0]), panel(2, [0, 0, 255])]);
        let narrowest = Screen { columns: 2 * (PANEL_COLUMNS_MIN + 1), lines: 50, has_true_colour: false };
        let text = lineup.to_text(narrowest);
        let plain = text.replace("\x1b[38;5;196;48;5;196m▀", "r").replace("\x1b[38;5;21;48;5;21m▀", "b");
        let pictures = "rrrrrrrrrrrrrrrr\x1b[0m bbbbbbbbbbbbbbbb\x1b[0m \n".repeat(8);
        assert_eq!(plain, format!("       1                2        \n{pictures}"));
        assert_eq!(lineup.to_text(Screen { columns: narrowest.columns - 1, ..narrowest }), "");
    }
}
