//! Reads an xlsx workbook: selects a sheet, and reads the sheet as a table.

mod drawing;
pub(crate) mod formatting;
pub(crate) mod package;
mod parts;
mod runs;
pub(crate) mod sheet;
pub(crate) mod styles;
pub(crate) mod xml;

use anyhow::Context as _;
use calamine::{Reader as _, SheetType, SheetVisible};
use sn17_environment::file::key_file;

use self::package::{UNPACKED_BYTES_MAX, Workbook};
use self::sheet::Sheet;
use crate::appearance::Appearance;
use crate::document::{self, Document, Format};
use crate::header;
use crate::kind::{Fit, Kind};
use crate::notes::{listed, shortened};

/// The memory for the unpacked parts, the shared strings and the cells of one sheet, at their limits. The formatting is
/// read after the first two are freed, and takes less than they do.
pub(crate) const MEMORY_BYTES: usize = 8 * UNPACKED_BYTES_MAX;
/// Maximum number of sheets that are searched for a header. Any sheet can be selected by name.
const SEARCHED_SHEETS_MAX: usize = 16;
/// The first bytes of an `.xls` file, and of an encrypted workbook.
const COMPOUND_FILE: &[u8] = b"\xd0\xcf\x11\xe0";

/// The sheet that was read.
#[derive(Debug)]
pub(crate) struct SelectedSheet {
    pub(crate) name: String,
    /// The names of the visible sheets, and of this sheet.
    pub(crate) all_names: Vec<String>,
    pub(crate) document: Document,
    pub(crate) appearance: Appearance,
}

/// `extension` is in lower case.
pub(crate) fn is_workbook(bytes: &[u8], extension: Option<&str>) -> bool {
    is_zip(bytes) || bytes.starts_with(COMPOUND_FILE) || matches!(extension, Some("xlsx" | "xlsm"))
}

pub(crate) fn is_zip(bytes: &[u8]) -> bool {
    bytes.starts_with(b"PK\x03\x04")
}

pub(crate) fn read(
    bytes: &[u8],
    wanted: Option<&str>,
    kind: Kind,
    notes: &mut Vec<String>,
) -> anyhow::Result<SelectedSheet> {
    anyhow::ensure!(
        !bytes.starts_with(COMPOUND_FILE),
        "it has a password, or is in the old .xls format: save it as .xlsx without a password"
    );
    anyhow::ensure!(is_zip(bytes), "it is not a workbook: save it as .xlsx, or correct its extension");
    let mut workbook = package::open(bytes)?;
    let worksheets = workbook.sheets_metadata().iter().filter(|sheet| sheet.typ == SheetType::WorkSheet);
    let (visible, hidden): (Vec<_>, Vec<_>) =
        worksheets.partition(|sheet| sheet.visible == SheetVisible::Visible);
    let [mut names, hidden] = [visible, hidden]
        .map(|sheets| sheets.into_iter().map(|sheet| sheet.name.clone()).collect::<Vec<_>>());
    let sheet = match wanted {
        Some(wanted) => Sheet::read(&mut workbook, find_by_name(wanted, &names, &hidden)?)?,
        None => select(&mut workbook, &names, kind)?,
    };
    drop(workbook);

    let others: Vec<&String> = names.iter().filter(|name| **name != sheet.name).collect();
    if wanted.is_none() && !others.is_empty() {
        notes.push(format!("only the sheet `{}` is read, not {}", shortened(&sheet.name), listed(&others)));
    }
    let in_sheet = || format!("sheet `{}`", shortened(&sheet.name));
    key_file::refuse(sheet.text.as_bytes(), kind.description()).with_context(in_sheet)?;
    let document = document::read(&sheet.text, Format::Sheet, kind, notes).with_context(in_sheet)?;
    let (appearance, doubts) = formatting::read(bytes, &sheet);
    notes.extend(doubts);
    notes.extend(sheet.titles.note("left out as merged titles"));
    if !names.contains(&sheet.name) {
        names.push(sheet.name.clone());
    }
    Ok(SelectedSheet { name: sheet.name, all_names: names, document, appearance })
}

fn find_by_name<'a>(wanted: &str, visible: &'a [String], hidden: &'a [String]) -> anyhow::Result<&'a str> {
    let mut names = visible.iter().chain(hidden).map(String::as_str);
    let exact = names.clone().find(|name| *name == wanted);
    exact
        .or_else(|| names.find(|name| name.trim().to_lowercase() == wanted.trim().to_lowercase()))
        .with_context(|| {
            format!("it has no sheet `{}`: select one of {}", shortened(wanted), listed(visible))
        })
}

/// The first sheet with a `prompt` column. Failing that, the first sheet with another usable header, or the only filled sheet.
fn select(workbook: &mut Workbook, names: &[String], kind: Kind) -> anyhow::Result<Sheet> {
    let mut with_header = None;
    let mut filled = Vec::new();
    for name in names.iter().take(SEARCHED_SHEETS_MAX) {
        let sheet = Sheet::read(workbook, name)?;
        match header::find(&sheet.text, Format::Sheet, kind)
            .map_or(Fit::None, |header| kind.fit(&header.record.cells))
        {
            Fit::Certain => return Ok(sheet),
            Fit::Possible => with_header = with_header.or(Some(name)),
            Fit::None if sheet.text.trim().is_empty() => {}
            Fit::None => filled.push(name),
        }
    }
    match (with_header, &filled[..]) {
        (Some(name), _) | (None, &[name]) => Sheet::read(workbook, name),
        (None, []) => anyhow::bail!("its visible sheets are empty"),
        (None, _) => anyhow::bail!(
            "no sheet has a column called {}: add a header, or select one of the sheets {}",
            kind.required_columns(),
            listed(&filled)
        ),
    }
}
