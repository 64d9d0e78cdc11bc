//! The colours and the material that a prompt asks for.

use super::paint::{self, Paint, Word};

/// The colours and materials that a prompt names.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Look {
    pub(crate) main: Surface,
    pub(crate) accent: Surface,
}

#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Surface {
    pub(crate) color: Option<paint::Color>,
    material: Option<Paint>,
}

impl Look {
    /// The paint of the thing's main parts: this one, unless the prompt names another colour or material.
    pub(super) fn main(&self, usual: Paint) -> Paint {
        self.main.or(usual)
    }

    /// The paint of the thing's other parts: this one, unless the prompt names a second colour or material.
    pub(super) fn accent(&self, usual: Paint) -> Paint {
        self.accent.or(usual)
    }

    /// Whether the prompt says what the main parts look like.
    pub(super) fn is_given(&self) -> bool {
        self.main.is_given()
    }

    pub(crate) fn note(&mut self, word: Word, is_accent: bool) {
        let surface = if is_accent { &mut self.accent } else { &mut self.main };
        match word {
            Word::Color(color) => surface.color = surface.color.or(Some(color)),
            Word::Material(material) => surface.material = surface.material.or(Some(material)),
        }
    }
}

impl Surface {
    fn is_given(&self) -> bool {
        self.color.is_some() || self.material.is_some()
    }

    fn or(&self, usual: Paint) -> Paint {
        let paint = self.material.unwrap_or(usual);
        self.color.map_or(paint, |color| paint.colored(color))
    }
}
