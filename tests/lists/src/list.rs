//! What a user sends.

use std::collections::BTreeMap;

pub type BatchId = usize;

/// `Size` stands for every mesh setting, and `Seed` for every generator option.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Field {
    Name,
    /// The text prompt, or the hash of the image.
    Content,
    Generator,
    Seed,
    Size,
    Tags,
}

impl Field {
    pub const fn is_part_of_request(self) -> bool {
        matches!(self, Self::Content | Self::Generator | Self::Seed)
    }
}

/// An absent column has no entry, and an empty cell is an empty string.
pub type Values = BTreeMap<Field, String>;

/// Every row of a list has content. An unnamed row has no name cell.
pub type Row = Values;

/// The name that is shown, and from which the file name is made.
pub(crate) fn title(values: &Values) -> &str {
    values.get(&Field::Name).map_or_else(|| value(values, Field::Content), String::as_str)
}

/// Content such as `photo3` stands for an image.
pub const IMAGE_PREFIX: &str = "photo";

pub fn is_image(content: &str) -> bool {
    content.starts_with(IMAGE_PREFIX)
}

/// What a row or an asset asks for. Its own values take precedence over the flags.
pub fn request(values: &Values, flags: &Values) -> Values {
    let asked =
        flags.iter().chain(values).filter(|(field, cell)| field.is_part_of_request() && !cell.is_empty());
    asked.map(|(field, cell)| (*field, cell.clone())).collect()
}

/// A field that `asked` does not have matches any value.
pub(crate) fn fulfils(request: &Values, asked: &Values) -> bool {
    asked.iter().all(|(field, asked)| value(request, *field) == asked)
}

pub(crate) fn value(values: &Values, field: Field) -> &str {
    values.get(&field).map_or("", String::as_str)
}

#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct ListName {
    /// Without a browser's ` (1)`.
    pub file: String,
    /// `None` unless the file is a workbook.
    pub sheet: Option<String>,
}

#[derive(Clone, Debug, Default)]
pub struct List {
    pub name: ListName,
    /// The other sheets of the workbook.
    pub other_sheets: Vec<String>,
    pub rows: Vec<Row>,
    /// The list has no image column.
    pub keeps_images: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Target {
    #[default]
    Find,
    Batch(BatchId),
    NewBatch,
}

/// One run of a list.
#[derive(Clone, Debug, Default)]
pub struct Run {
    pub list: List,
    pub target: Target,
    /// `--generator` and `--seed`. A row's own value takes precedence.
    pub flags: Values,
    /// Turns conflicts into edits.
    pub overrides_conflicts: bool,
}
