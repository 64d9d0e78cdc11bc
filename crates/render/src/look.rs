//! Measures how an object looks in its views: how solid it is, and of which colours.
#![expect(clippy::cast_precision_loss, reason = "numbers of pixels are small")]

use crate::renderer::Views;

/// A pixel belongs to the outline from this coverage on.
const OUTLINE: f32 = 0.05;
/// A pixel is opaque from this coverage on.
const OPAQUE: f32 = 0.9;
/// The outline's edge is this wide, in pixels. Every object fades out there, a thin one over much of its area.
const EDGE_PX: usize = 4;
/// A pixel is lost on white if each channel has at least this value.
const PALE: u8 = 240;
/// An object with a larger share of such pixels is shown before this grey.
const PALE_SHARE_MAX: f64 = 0.2;
const GREY: f32 = 0.7;
/// Each of so many pixels stands for the others. It is no divisor of a view's width.
const STEP: usize = 3;

/// A basic colour term.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
#[expect(missing_docs, reason = "their names say it")]
pub enum Colour {
    Red,
    Orange,
    Brown,
    Yellow,
    Green,
    Blue,
    Purple,
    Pink,
    White,
    Grey,
    Black,
}

impl Colour {
    /// Every colour.
    pub const ALL: [Self; 11] = [
        Self::Red,
        Self::Orange,
        Self::Brown,
        Self::Yellow,
        Self::Green,
        Self::Blue,
        Self::Purple,
        Self::Pink,
        Self::White,
        Self::Grey,
        Self::Black,
    ];

    /// Its English name.
    pub const fn name(self) -> &'static str {
        ["red", "orange", "brown", "yellow", "green", "blue", "purple", "pink", "white", "grey", "black"]
            [self as usize]
    }

    /// Whether it is neither white, grey nor black.
    pub const fn has_hue(self) -> bool {
        !matches!(self, Self::White | Self::Grey | Self::Black)
    }

    /// The name that most people would give to these values of red, green and blue.
    pub fn of(rgb: [u8; 3]) -> Self {
        let [red, green, blue] = rgb.map(|value| f32::from(value) / 255.0);
        let (value, least) = (red.max(green).max(blue), red.min(green).min(blue));
        let chroma = value - least;
        if chroma < 0.07 + 0.08 * value {
            return match value {
                ..0.25 => Self::Black,
                ..0.72 => Self::Grey,
                _ => Self::White,
            };
        }
        let hue = match [red >= value, green >= value] {
            [true, _] => (60.0 * (green - blue) / chroma).rem_euclid(360.0),
            [_, true] => 120.0 + 60.0 * (blue - red) / chroma,
            _ => 240.0 + 60.0 * (red - green) / chroma,
        };
        let is_pale = chroma < 0.5 * value;
        match hue {
            14.0..42.0 if is_pale || value < 0.7 => Self::Brown,
            14.0..40.0 => Self::Orange,
            40.0..68.0 => Self::Yellow,
            68.0..172.0 => Self::Green,
            172.0..255.0 => Self::Blue,
            255.0..305.0 => Self::Purple,
            305.0..340.0 if value < 0.6 => Self::Purple,
            305.0..340.0 => Self::Pink,
            _ if is_pale && value >= 0.7 => Self::Pink,
            _ => Self::Red,
        }
    }
}

/// The share of each [`Colour`] among some pixels.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Colours([f64; Colour::ALL.len()]);

impl Colours {
    /// Counts these pixels. Without any, all shares are 0.
    pub fn of(pixels: impl IntoIterator<Item = [u8; 3]>) -> Self {
        let mut counts = [0.0; Colour::ALL.len()];
        for pixel in pixels {
            counts[Colour::of(pixel) as usize] += 1.0;
        }
        let all = counts.iter().sum::<f64>().max(1.0);
        Self(counts.map(|count| count / all))
    }

    /// A colour's share, 0 to 1.
    pub const fn share(&self, colour: Colour) -> f64 {
        self.0[colour as usize]
    }
}

/// How an object looks over white.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
#[non_exhaustive]
pub struct Look {
    /// The share of the outline, without its edge, that hides nine tenths of what is behind it.
    pub opaque: f64,
    /// The share of the light that the outline blocks on average, without its edge.
    pub cover: f64,
    /// The share of the outline that is too pale to be told from a white background.
    pub pale: f64,
    /// The colours where it hides at least half of what is behind it.
    pub colours: Colours,
}

impl Look {
    /// Measures views that were drawn over white. Views without an object give 0 for everything.
    pub fn of(views: &Views) -> Self {
        let (coverage, pixels) = (&views.coverage, views.pixels.as_chunks::<3>().0);
        let is_inside =
            |at: Option<usize>| at.and_then(|at| coverage.get(at)).is_some_and(|&it| it >= OUTLINE);
        let outline = || (0..coverage.len()).step_by(STEP).filter(|&at| coverage[at] >= OUTLINE);
        let (mut inner, mut opaque, mut cover) = (0.0, 0.0, 0.0);
        for at in outline() {
            let mut steps = [EDGE_PX, EDGE_PX * views.size_px as usize].into_iter();
            if steps.all(|step| is_inside(at.checked_sub(step)) && is_inside(Some(at + step))) {
                inner += 1.0;
                opaque += f64::from(u8::from(coverage[at] >= OPAQUE));
                cover += f64::from(coverage[at]);
            }
        }
        // A wire is all edge.
        if inner < 1.0 && outline().any(|at| coverage[at] >= OPAQUE) {
            (opaque, cover) = (1.0, 1.0);
        }
        let pale = outline().filter(|&at| pixels[at].iter().all(|&value| value >= PALE)).count();
        Self {
            opaque: opaque / f64::max(inner, 1.0),
            cover: cover / f64::max(inner, 1.0),
            pale: pale as f64 / outline().count().max(1) as f64,
            colours: Colours::of(outline().filter(|&at| coverage[at] >= 0.5).map(|at| pixels[at])),
        }
    }
}

impl Views {
    /// Puts grey behind an object of which much is lost on white, such as a snowman or a white box.
    pub fn make_pale_visible(&mut self, look: &Look) {
        if look.pale > PALE_SHARE_MAX {
            self.set_background([GREY; 3]);
        }
    }

    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "the cast clips to a byte")]
    fn set_background(&mut self, background: [f32; 3]) {
        let change = [0, 1, 2].map(|channel| 255.0 * (background[channel] - self.background[channel]));
        for (pixel, covered) in self.pixels.as_chunks_mut::<3>().0.iter_mut().zip(&self.coverage) {
            for (value, change) in pixel.iter_mut().zip(change) {
                *value = (f32::from(*value) + (1.0 - covered) * change + 0.5) as u8;
            }
        }
        self.background = background;
    }
}
