//! Compares an object's colours with those that its prompt names or shows.

use sn17_render::{Colour, Colours, Views};

use super::rules::WrongColour;
use super::words::Words;

/// Hues that light and shade turn into each other.
const NEIGHBOURS: [[Colour; 2]; 8] = {
    use Colour::{Blue, Brown, Orange, Pink, Purple, Red, Yellow};
    [
        [Red, Orange],
        [Red, Brown],
        [Red, Pink],
        [Orange, Brown],
        [Orange, Yellow],
        [Brown, Yellow],
        [Purple, Pink],
        [Purple, Blue],
    ]
};
/// A picture or an object with a smaller share of hues has no colours to compare, as a drawing in pencil.
const HUES_MIN: f64 = 0.15;
/// A picture lacks a hue that, with its neighbours, is less than this share of its hues.
const PRESENT_MIN: f64 = 0.08;

/// A colour that a prompt names, and of which the object has little.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Doubt {
    /// The word that names the colour.
    pub(super) word: String,
    pub(super) share: f64,
    /// The object's commonest colour.
    pub(super) main: Colour,
    /// The prompt with that colour in place of the named one.
    pub(super) decoy: String,
    pub(super) lead_max: f64,
}

impl WrongColour {
    /// The named colour of which the object has least, if that is little. Pixels alone cannot decide: shade turns yellow into
    /// brown, and a red hat is small.
    pub(super) fn doubt(&self, words: &Words, colours: &Colours) -> Option<Doubt> {
        let named = words.0.iter().enumerate().filter(|(place, _)| !words.is_in_phrase(*place, &self.names));
        let shares = named.filter_map(|(place, word)| {
            let names = self.words.get(word)?;
            let counted =
                Colour::ALL.into_iter().filter(|colour| names.split(", ").any(|name| name == colour.name()));
            Some((place, counted.map(|colour| colours.share(colour)).sum::<f64>()))
        });
        let (place, share) = shares.min_by(|one, other| one.1.total_cmp(&other.1))?;
        let lead_max = self.lead_max[self.share_min.iter().position(|&least| share < least)?];
        // Shade and outlines are grey or black on anything.
        let weight = |colour: &Colour| colours.share(*colour) * if colour.has_hue() { 2.0 } else { 1.0 };
        let main = Colour::ALL.into_iter().max_by(|one, other| weight(one).total_cmp(&weight(other)))?;
        Some(Doubt {
            word: words.0[place].clone(),
            share,
            main,
            decoy: words.with(place, main.name()),
            lead_max,
        })
    }
}

/// The share of an object's hues that a picture lacks. It also lacks one of which it has less than `ratio_min` times as much.
pub(super) fn foreign(object: &Colours, picture: &Colours, ratio_min: f64) -> f64 {
    let hues = || Colour::ALL.into_iter().filter(|colour| colour.has_hue());
    let [own, shown] = [object, picture].map(|colours| hues().map(|hue| colours.share(hue)).sum::<f64>());
    if own < HUES_MIN || shown < HUES_MIN * (1.0 - picture.share(Colour::White)) {
        return 0.0;
    }
    let is_lacking = |hue: &Colour| {
        let is_near = |other: &Colour| {
            other == hue || NEIGHBOURS.iter().any(|pair| pair.contains(hue) && pair.contains(other))
        };
        hues().filter(is_near).map(|near| picture.share(near)).sum::<f64>()
            < f64::max(PRESENT_MIN * shown, ratio_min * object.share(*hue))
    };
    hues().filter(is_lacking).map(|hue| object.share(hue)).sum::<f64>() / own
}

/// The colours of one view in light that lacks this share of its blue, as that of a bulb does.
pub(super) fn in_warm_light(views: &Views, view: usize, warmth: f32) -> Colours {
    let light = [1.0, 1.0 - 0.45 * warmth, 1.0 - warmth];
    let area = views.coverage.len() / views.len();
    let pixels =
        views.pixels.as_chunks::<3>().0.iter().zip(&views.coverage).skip(view * area).take(area).step_by(5);
    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "the cast clips to a byte")]
    let lit = |pixel: &[u8; 3]| [0, 1, 2].map(|channel| (f32::from(pixel[channel]) * light[channel]) as u8);
    Colours::of(pixels.filter(|(_, covered)| **covered >= 0.5).map(|(pixel, _)| lit(pixel)))
}

#[cfg(test)]
mod tests {
    use super::*;

    const RED: [u8; 3] = [200, 20, 20];
    const BLUE: [u8; 3] = [20, 60, 200];
    const ORANGE: [u8; 3] = [250, 130, 20];
    const GREY: [u8; 3] = [120; 3];
    const WHITE: [u8; 3] = [255; 3];

    fn colours(parts: &[([u8; 3], usize)]) -> Colours {
        Colours::of(parts.iter().flat_map(|&(pixel, count)| std::iter::repeat_n(pixel, count)))
    }

    #[test]
    fn the_rarest_named_colour_is_doubted() {
        let rule = WrongColour {
            words: ["red", "blue"].map(|word| (word.to_owned(), word.to_owned())).into(),
            names: "red panda".to_owned(),
            share_min: [0.01, 0.15],
            lead_max: [0.1, 0.3],
            foreign_max: 0.5,
        };
        let doubt = |text: &str, red: usize| {
            let found = rule.doubt(&Words::of(text), &colours(&[(RED, red), (BLUE, 100 - red)]));
            found.map(|doubt| (doubt.decoy, doubt.lead_max))
        };
        assert_eq!(doubt("A Red robot", 0), Some(("a blue robot".to_owned(), 0.1)));
        assert_eq!(doubt("a blue house, red roof", 14), Some(("a blue house blue roof".to_owned(), 0.3)));
        assert_eq!(
            [doubt("a red robot", 15), doubt("a red panda", 0), doubt("a robot", 0)],
            [None, None, None]
        );
    }

    #[test]
    fn only_hues_that_a_coloured_picture_lacks_are_foreign() {
        let picture = colours(&[(RED, 10), (WHITE, 90)]);
        assert!(foreign(&colours(&[(BLUE, 60), (RED, 20), (GREY, 20)]), &picture, 0.0) > 0.74);
        for object in [colours(&[(RED, 9)]), colours(&[(ORANGE, 9)]), colours(&[(GREY, 90), (BLUE, 10)])] {
            assert!(foreign(&object, &picture, 0.0) < f64::EPSILON, "{object:?}");
        }
        let (blue, drawing) = (colours(&[(BLUE, 1)]), colours(&[(GREY, 10), (WHITE, 90)]));
        assert!(foreign(&blue, &drawing, 0.0) < f64::EPSILON);
        let with_fringe = colours(&[(RED, 3), (BLUE, 1)]);
        assert_eq!(
            [0.25, 0.26].map(|ratio_min| foreign(&blue, &with_fringe, ratio_min) > 0.5),
            [false, true]
        );
    }
}
