//! Words as pictures.

use ab_glyph_rasterizer::{Point, Rasterizer, point};
use glam::{Vec3, Vec4};
use skrifa::instance::{LocationRef, Size};
use skrifa::outline::OutlinePen;
use skrifa::{FontRef, MetadataProvider as _};

use crate::picture::Picture;

/// The height of a line in pixels.
const LINE: f32 = 44.0;
/// More cannot be read in a view.
const LETTERS_MAX: usize = 120;

#[derive(Clone, Copy)]
pub(crate) enum Face {
    Sans,
    Serif,
    Narrow,
    Slanted,
    Mono,
}

impl Face {
    pub(crate) const ALL: [Self; 5] = [Self::Sans, Self::Serif, Self::Narrow, Self::Slanted, Self::Mono];

    fn font(self) -> FontRef<'static> {
        let bytes = match self {
            Self::Sans => dejavu::sans::bold(),
            Self::Serif => dejavu::serif::bold(),
            Self::Narrow => dejavu::sans_condensed::bold(),
            Self::Slanted => dejavu::sans::bold_oblique(),
            Self::Mono => dejavu::sans_mono::bold(),
        };
        FontRef::new(bytes).expect("the fonts are compiled in")
    }

    /// Centred lines of about `columns` letters on a transparent ground.
    pub(crate) fn write(self, text: &str, columns: usize, ink: Vec3) -> Picture {
        let (font, size) = (self.font(), Size::new(LINE / 1.15));
        let (glyphs, outlines) = (font.charmap(), font.outline_glyphs());
        let metrics = font.glyph_metrics(size, LocationRef::default());
        let glyph = |letter: char| glyphs.map(letter).unwrap_or_default();
        let advance = |letter: char| metrics.advance_width(glyph(letter)).unwrap_or_default();
        let length = |line: &String| line.chars().map(advance).sum::<f32>();
        let lines = lines(&text.chars().take(LETTERS_MAX).collect::<String>(), columns);
        // With a margin for what reaches beyond its place.
        let widest = lines.iter().map(length).fold(0.0, f32::max) + 4.0 * LINE;
        let (width, height) = (widest as usize, (lines.len() + 2) * LINE as usize);
        let zero = Point::default();
        let mut pen = Pen { page: Rasterizer::new(width, height), origin: zero, start: zero, last: zero };
        for (number, line) in lines.iter().enumerate() {
            pen.origin = point((widest - length(line)) / 2.0, LINE * (number as f32 + 1.75));
            for letter in line.chars() {
                if let Some(outline) = outlines.get(glyph(letter)) {
                    outline.draw(size, &mut pen).expect("the fonts are compiled in");
                }
                pen.origin.x += advance(letter);
            }
        }
        let mut pixels = vec![Vec4::ZERO; width * height];
        pen.page.for_each_pixel(|index, cover| pixels[index] = ink.extend(1.0) * cover.min(1.0));
        Picture { width, height, pixels }.cropped()
    }
}

/// Draws outlines, whose y points up, on a page whose y points down.
struct Pen {
    page: Rasterizer,
    origin: Point,
    start: Point,
    last: Point,
}

impl Pen {
    fn place(&self, x: f32, y: f32) -> Point {
        point(self.origin.x + x, self.origin.y - y)
    }

    /// Returns where it was, and where it is now.
    fn go(&mut self, x: f32, y: f32) -> (Point, Point) {
        let to = self.place(x, y);
        (std::mem::replace(&mut self.last, to), to)
    }
}

impl OutlinePen for Pen {
    fn move_to(&mut self, x: f32, y: f32) {
        self.start = self.go(x, y).1;
    }

    fn line_to(&mut self, x: f32, y: f32) {
        let (from, to) = self.go(x, y);
        self.page.draw_line(from, to);
    }

    fn quad_to(&mut self, cx0: f32, cy0: f32, x: f32, y: f32) {
        let (from, to) = self.go(x, y);
        self.page.draw_quad(from, self.place(cx0, cy0), to);
    }

    fn curve_to(&mut self, cx0: f32, cy0: f32, cx1: f32, cy1: f32, x: f32, y: f32) {
        let (from, to) = self.go(x, y);
        self.page.draw_cubic(from, self.place(cx0, cy0), self.place(cx1, cy1), to);
    }

    fn close(&mut self) {
        self.page.draw_line(self.last, self.start);
    }
}

/// Only words that are far longer than a line are divided.
fn lines(text: &str, columns: usize) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    let words = text.split_whitespace().map(|word| word.chars().collect::<Vec<_>>());
    for word in words.flat_map(|word| word.chunks(columns.max(20)).map(String::from_iter).collect::<Vec<_>>())
    {
        match lines.last_mut() {
            Some(line) if line.chars().count() + word.chars().count() < columns => line.extend([" ", &word]),
            _ => lines.push(word),
        }
    }
    lines
}
