//! The prompts of some objects in other languages.

use std::fs;
use std::path::Path;

use anyhow::Context as _;

/// The set reads these languages poorly. They are measured, but not trained on.
const RARE: [&str; 3] = ["sw", "am", "cy"];

pub(crate) struct Translation {
    pub(crate) object: String,
    pub(crate) language: String,
    pub(crate) text: String,
}

impl Translation {
    pub(crate) fn is_rare(&self) -> bool {
        RARE.contains(&self.language.as_str())
    }
}

/// Reads a table with tabs, whose header names the languages, and whose first column names the objects.
pub(crate) fn read(file: &Path) -> anyhow::Result<Vec<Translation>> {
    let table = fs::read_to_string(file).with_context(|| format!("cannot read {}", file.display()))?;
    let rows: Vec<Vec<&str>> = table.lines().map(|line| line.split('\t').collect()).collect();
    let mut all = Vec::new();
    for row in rows.iter().skip(1) {
        all.extend(rows[0].iter().zip(row).skip(1).map(|(&language, &text)| Translation {
            object: row[0].to_owned(),
            language: language.to_owned(),
            text: text.to_owned(),
        }));
    }
    Ok(all)
}
