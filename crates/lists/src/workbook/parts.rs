//! Finds the parts of a workbook through their relationships, and unpacks them one at a time, within limits.

use std::io::Cursor;

use anyhow::Context as _;
use zip::ZipArchive;

use super::package::{UNPACKED_BYTES_MAX, unpack_part};
use super::xml::{self, Attributes, Node};

/// Maximum unpacked size of all parts that are read. The styles and drawings may be as large as the cells.
const TOTAL_BYTES_MAX: usize = 2 * UNPACKED_BYTES_MAX;

#[derive(Debug)]
pub(super) struct Parts<'a> {
    archive: ZipArchive<Cursor<&'a [u8]>>,
    bytes_left: usize,
}

impl<'a> Parts<'a> {
    pub(super) fn open(bytes: &'a [u8]) -> anyhow::Result<Self> {
        Ok(Self { archive: ZipArchive::new(Cursor::new(bytes))?, bytes_left: TOTAL_BYTES_MAX })
    }

    /// A missing part is empty.
    pub(super) fn read(&mut self, path: &str) -> anyhow::Result<String> {
        let Some(index) = (0..self.archive.len()).find(|index| self.is_at(*index, path)) else {
            return Ok(String::new());
        };
        let content = unpack_part(&mut self.archive, index, self.bytes_left.min(UNPACKED_BYTES_MAX))?;
        self.bytes_left -= content.len();
        Ok(String::from_utf8(content)?)
    }

    pub(super) fn workbook_path(&mut self) -> anyhow::Result<String> {
        let is_workbook =
            |link: Attributes<'_>| link.text("Type").is_some_and(|kind| kind.ends_with("/officeDocument"));
        self.target("", is_workbook)
    }

    pub(super) fn sheet_path(&mut self, workbook: &str, name: &str) -> anyhow::Result<String> {
        let mut id = None;
        xml::walk(&self.read(workbook)?, |step| {
            if let (_, "sheet", Node::Open(sheet)) = step
                && id.is_none()
                && sheet.text("name").as_deref() == Some(name)
            {
                id = sheet.text("id");
            }
            Ok(())
        })?;
        self.related_path(workbook, &id.context("the sheet is missing")?)
    }

    /// The path of the part that `source` refers to by `id`.
    pub(super) fn related_path(&mut self, source: &str, id: &str) -> anyhow::Result<String> {
        self.target(source, |link| link.text("Id").as_deref() == Some(id))
    }

    fn target(&mut self, source: &str, is_wanted: impl Fn(Attributes<'_>) -> bool) -> anyhow::Result<String> {
        let file = source.rsplit('/').next().unwrap_or_default();
        let mut target = None;
        xml::walk(&self.read(&resolve(source, &format!("_rels/{file}.rels")))?, |step| {
            if let (_, "Relationship", Node::Open(link)) = step
                && is_wanted(link)
            {
                target = link.text("Target");
            }
            Ok(())
        })?;
        Ok(resolve(source, &target.context("a part is missing")?))
    }

    /// Some programs write paths in another case, or with backslashes.
    fn is_at(&self, index: usize, path: &str) -> bool {
        let name = self.archive.name_for_index(index).and_then(Result::ok);
        name.is_some_and(|name| name.replace('\\', "/").eq_ignore_ascii_case(path))
    }
}

/// The path in the archive of a target that is absolute, or relative to the part `source`.
pub(super) fn resolve(source: &str, target: &str) -> String {
    let mut path = if target.starts_with('/') { String::new() } else { folder_of(source).to_owned() };
    for segment in target.split('/') {
        match segment {
            "" | "." => {}
            ".." => path.truncate(folder_of(&path).len()),
            name if path.is_empty() => path.push_str(name),
            name => path.extend(["/", name]),
        }
    }
    path
}

fn folder_of(path: &str) -> &str {
    path.rsplit_once('/').map_or("", |(folder, _)| folder)
}
