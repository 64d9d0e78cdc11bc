//! Reads the number format and the strikethrough of a workbook's cell styles.

use std::collections::BTreeMap;
use std::rc::Rc;

use super::xml::{self, Attributes, Node, Step};
use crate::number_format::NumberFormat;

/// Maximum number of formats, fonts and styles together. Excel allows 65,490 cell styles.
pub(crate) const ENTRIES_MAX: usize = 100_000;

#[derive(Clone, Debug, Default)]
pub(super) struct Style {
    pub(super) format: Option<Rc<NumberFormat>>,
    pub(super) is_struck: bool,
}

#[derive(Debug, Default)]
pub(super) struct Styles {
    formats: BTreeMap<u32, Option<Rc<NumberFormat>>>,
    /// Whether each font is struck through.
    fonts: Vec<bool>,
    cells: Vec<Style>,
    /// Whether each conditional style is struck through. These styles come after the fonts.
    conditionals: Vec<bool>,
}

impl Styles {
    pub(super) fn read(xml: &str) -> anyhow::Result<Self> {
        let mut styles = Self::default();
        xml::walk(xml, |step| styles.visit(step))?;
        Ok(styles)
    }

    pub(super) fn of_cell(&self, index: usize) -> Style {
        self.cells.get(index).cloned().unwrap_or_default()
    }

    pub(super) fn is_conditional_struck(&self, index: usize) -> bool {
        self.conditionals.get(index) == Some(&true)
    }

    fn visit(&mut self, step: Step<'_>) -> anyhow::Result<()> {
        match step {
            ("numFmts", "numFmt", Node::Open(format)) => {
                let parsed = NumberFormat::parse(&format.text("formatCode").unwrap_or_default());
                self.formats.extend(format.number("numFmtId").map(|id| (id, parsed.map(Rc::new))));
            }
            ("fonts", "font", Node::Open(_)) => self.fonts.push(false),
            ("dxfs", "dxf", Node::Open(_)) => self.conditionals.push(false),
            ("font", "strike", Node::Open(strike)) => {
                if let Some(is_struck) = self.conditionals.last_mut().or(self.fonts.last_mut()) {
                    *is_struck = strike.is_on();
                }
            }
            ("cellXfs", "xf", Node::Open(style)) => self.add_cell_style(style),
            _ => {}
        }
        let entries = self.formats.len() + self.fonts.len() + self.cells.len() + self.conditionals.len();
        anyhow::ensure!(entries <= ENTRIES_MAX, "it has more than {ENTRIES_MAX} styles");
        Ok(())
    }

    fn add_cell_style(&mut self, style: Attributes<'_>) {
        let id = style.number("numFmtId").unwrap_or(0);
        let format =
            self.formats.get(&id).cloned().unwrap_or_else(|| NumberFormat::built_in(id).map(Rc::new));
        let is_struck = self.fonts.get(style.number::<usize>("fontId").unwrap_or(0)) == Some(&true);
        self.cells.push(Style { format, is_struck });
    }
}
