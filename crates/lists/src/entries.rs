//! Reads an operator's list of prompts, blocked words, URLs or categories.

use std::path::{Path, PathBuf};

use anyhow::Context as _;
use serde_json::Value;
use sn17_environment::file::{json_error, read_within};
use sn17_wire::text::{without_bullet, without_comment};

use crate::appearance::{Appearance, Strike};
use crate::document::{self, Document, Format};
use crate::kind::Kind;
use crate::notes::{NotedRows, listed};
use crate::{encoding, extension_of, workbook};

/// An entry, and the number of the line in which it begins. In JSON, the number counts the entries.
pub type Entry = (usize, String);

/// The content of a list file.
#[derive(Debug)]
pub struct ListFile {
    pub path: PathBuf,
    pub bytes: Vec<u8>,
}

impl ListFile {
    /// Reads a file of at most `bytes_max` bytes.
    pub fn read(path: &Path, bytes_max: u64) -> anyhow::Result<Self> {
        Ok(Self { path: path.to_owned(), bytes: read_within(path, bytes_max)? })
    }

    /// Returns the entries, and logs a warning about the lines that are left out.
    ///
    /// # Errors
    /// If the file is no list, or if one of its lines is ambiguous.
    pub fn entries(&self, kind: Kind) -> anyhow::Result<Vec<Entry>> {
        let mut notes = Vec::new();
        let (path, description) = (self.path.display(), kind.description().trim_start_matches("a "));
        let entries =
            self.parse(kind, &mut notes).with_context(|| format!("{path} is not a valid {description}"))?;
        for note in notes {
            tracing::warn!("{path}: {note}");
        }
        Ok(entries)
    }

    fn parse(&self, kind: Kind, notes: &mut Vec<String>) -> anyhow::Result<Vec<Entry>> {
        let extension = extension_of(&self.path);
        if workbook::is_workbook(&self.bytes, extension.as_deref()) {
            let sheet = workbook::read(&self.bytes, None, kind, notes)?;
            return Ok(entries_of(sheet.document, kind, &sheet.appearance, notes));
        }
        let text = encoding::decode(&self.bytes, kind, notes)?;
        if kind == Kind::Prompts && document::is_json(&text) {
            return json_entries(&text);
        }
        let document = document::read(&text, Format::of(extension.as_deref()), kind, notes)?;
        Ok(entries_of(document, kind, &Appearance::default(), notes))
    }
}

fn entries_of(
    document: Document,
    kind: Kind,
    appearance: &Appearance,
    notes: &mut Vec<String>,
) -> Vec<Entry> {
    let mut entries = Vec::new();
    let mut withdrawn = NotedRows::default();
    let mut add = |line, place, text: &str| {
        let text = if matches!(kind, Kind::Urls | Kind::Categories) { without_comment(text) } else { text };
        if appearance.hidden_lines.contains(&line) || appearance.look(line, Some(place)).strike == Strike::All
        {
            withdrawn.add(line, "");
        } else if !text.is_empty() {
            entries.push((line, text.to_owned()));
        }
    };
    match document {
        Document::Table(table) => {
            for row in table.rows {
                add(row.line, table.main, without_bullet(row.value(table.main)));
            }
        }
        Document::Lines(lines) => {
            for line in lines {
                add(line.number, line.place, &line.text);
            }
        }
    }
    notes.extend(withdrawn.note("left out for being hidden, filtered or struck through"));
    entries
}

/// The prompts of one JSON value, or of one value on each line.
fn json_entries(text: &str) -> anyhow::Result<Vec<Entry>> {
    let mut prompts = Vec::new();
    for value in serde_json::Deserializer::from_str(text).into_iter() {
        collect(value.map_err(|error| json_error(text, &error, Kind::Prompts.description()))?, &mut prompts)?;
    }
    Ok((1..).zip(prompts).collect())
}

/// Adds the prompts of a string, of an array, or of an object that has a member with the name of a prompt column.
fn collect(value: Value, prompts: &mut Vec<String>) -> anyhow::Result<()> {
    match value {
        Value::Null => {}
        Value::String(text) if text.trim().is_empty() => {}
        Value::String(text) => prompts.push(text),
        Value::Array(values) => {
            for value in values {
                collect(value, prompts)?;
            }
        }
        Value::Object(mut members) => {
            let mut names = ["prompts"].iter().chain(Kind::Prompts.names());
            let name = names.find_map(|name| members.keys().find(|key| key.eq_ignore_ascii_case(name)));
            let member = name.cloned().and_then(|name| members.remove(&name)).with_context(|| {
                format!("an object has `{}` instead of `prompts`", listed(&Vec::from_iter(members.keys())))
            })?;
            collect(member, prompts)?;
        }
        Value::Bool(_) | Value::Number(_) => anyhow::bail!("prompt {} is not a string", prompts.len() + 1),
    }
    Ok(())
}
