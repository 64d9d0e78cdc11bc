//! Finds the strikethrough in a rich text, whose runs may each have their own font.

use super::xml::{self, Node, Step};
use crate::appearance::Strike;

/// The kinds of runs that a text has.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Runs {
    has_struck: bool,
    has_clear: bool,
    has_cell_font: bool,
    /// Whether the font of the open run is struck through. None if the run has the cell's font.
    open: Option<bool>,
}

impl Runs {
    /// The runs of each shared string. The result is smaller than the XML.
    pub(super) fn of_shared_strings(xml: &str) -> anyhow::Result<Vec<Self>> {
        let mut strings: Vec<Self> = Vec::new();
        xml::walk(xml, |step| {
            if let (_, "si", Node::Open(_)) = step {
                strings.push(Self::default());
            } else if let Some(runs) = strings.last_mut() {
                runs.visit(step);
            }
            Ok(())
        })?;
        Ok(strings)
    }

    pub(super) fn visit(&mut self, step: Step<'_>) {
        match step {
            (_, "r", Node::Close) => self.open = None,
            ("r", "rPr", Node::Open(_)) => self.open = Some(false),
            ("rPr", "strike", Node::Open(strike)) => self.open = Some(strike.is_on()),
            ("r" | "si" | "is", "t", Node::Text(text)) if !text.trim().is_empty() => match self.open {
                Some(true) => self.has_struck = true,
                Some(false) => self.has_clear = true,
                None => self.has_cell_font = true,
            },
            _ => {}
        }
    }

    /// A number has no runs, and takes the cell's font.
    pub(super) fn strike(self, is_cell_struck: bool) -> Strike {
        let has_cell_font = self.has_cell_font || !(self.has_struck || self.has_clear);
        let inherits_struck = has_cell_font && is_cell_struck;
        let inherits_clear = has_cell_font && !is_cell_struck;
        let has_struck = self.has_struck || inherits_struck;
        let has_clear = self.has_clear || inherits_clear;
        match (has_struck, has_clear) {
            (false, _) => Strike::None,
            (true, true) => Strike::Part,
            (true, false) => Strike::All,
        }
    }
}
