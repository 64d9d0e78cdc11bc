//! The right object in the wrong colour.

use glam::Vec3;

use super::Maker;
use crate::cloud::Cloud;
use crate::color::{self, Hsv, PINK, STRONG};

/// How much a colour is the named one in some light, 0 to 1.
fn likeness(color: Hsv, named: Hsv) -> f32 {
    let fading = |value: f32, full: f32, none: f32| ((value - none) / (full - none)).clamp(0.0, 1.0);
    if named.is_gray() {
        fading(color.saturation * color.value, 0.12, 0.22)
            * fading((color.value - named.value).abs(), 0.55, 0.7)
    } else {
        fading(color.degrees_from(named.hue), 35.0, 55.0) * fading(color.saturation, 0.2, 0.08)
    }
}

impl Maker<'_> {
    /// Without a colour word in the prompt, the object's mean colour is taken for the right one.
    pub(super) fn wrong_color(&mut self) -> Cloud {
        let object = self.object();
        let mut named: Vec<Hsv> =
            color::named(self.source.prompt).into_iter().map(|(_, rgb)| Hsv::of(rgb)).collect();
        if named.is_empty() {
            named.push(Hsv::of(object.mean_color()));
        }
        let (right, wrong) = (named[0], self.far_from(&named));
        let (mut weight, mut sum) = (0.0, Vec3::ZERO);
        for splat in &object.0 {
            let likeness = likeness(Hsv::of(splat.color), right);
            (weight, sum) = (weight + likeness, sum + splat.color * likeness);
        }
        // An object that hardly has the colour of its prompt is coloured all over.
        let is_all_over = weight < 0.08 * object.0.len() as f32;
        let usual = Hsv::of(if is_all_over { object.mean_color() } else { sum / weight });
        if !is_all_over && !right.is_gray() && self.sometimes(0.4) {
            return object.each(|splat| {
                let color = Hsv::of(splat.color);
                splat.color = Hsv { hue: color.hue + wrong.hue - usual.hue, ..color }.rgb();
            });
        }
        object.each(|splat| {
            let color = Hsv::of(splat.color);
            let shade = (color.value + 0.1) / (usual.value + 0.1);
            // Highlights stay pale.
            let purity = if usual.is_gray() { 1.0 } else { (color.saturation / usual.saturation).min(1.0) };
            let value = (0.85 * wrong.value * shade).min(1.0);
            let new = Hsv { hue: wrong.hue, saturation: wrong.saturation * purity, value }.rgb();
            splat.color = splat.color.lerp(new, if is_all_over { 1.0 } else { likeness(color, right) });
        })
    }

    /// A colour that is none of these, nor a neighbour of one.
    fn far_from(&mut self, named: &[Hsv]) -> Hsv {
        let distance = |color: &Hsv| {
            let hues = named.iter().filter(|named| !named.is_gray());
            hues.map(|named| color.degrees_from(named.hue)).fold(180.0, f32::min)
        };
        let mut colors: Vec<Hsv> = STRONG.iter().map(|(_, rgb)| *rgb).chain([PINK]).map(Hsv::of).collect();
        let enough = colors.iter().map(distance).fold(0.0, f32::max).min(85.0);
        colors.retain(|color| distance(color) >= enough);
        self.random.pick(&colors)
    }
}
