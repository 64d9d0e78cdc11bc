//! The rows of a list file, as the list reader returns them to the command line and to `POST /v1/lists`.

use serde::{Deserialize, Serialize};

use crate::model::batch::api::ListRow;

/// The content of a list file.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ParsedList {
    /// The file's name without its extension. Empty for pasted text.
    pub name: String,
    /// The usable rows. A row's `image` is a URL or a path, as it was typed.
    pub rows: Vec<ListRow>,
    /// The rows that cannot be used.
    pub problems: Vec<RowProblem>,
    /// What is readable of the hidden and the unusable rows, for the field `omitted` of a plan's request.
    #[serde(default)]
    pub omitted: Vec<ListRow>,
    /// Whether the list has no image column, for the field `keeps_images` of a plan's request.
    #[serde(default)]
    pub keeps_images: bool,
    /// Sentences about ignored columns, rows and sheets.
    pub notes: Vec<String>,
    /// The names of a workbook's sheets. Empty for other formats.
    pub sheets: Vec<String>,
    /// The sheet that the rows are from.
    pub sheet: Option<String>,
}

/// A row that cannot be used.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct RowProblem {
    pub line: u32,
    /// The row's name, or else the start of its prompt.
    pub name: String,
    pub message: String,
}
