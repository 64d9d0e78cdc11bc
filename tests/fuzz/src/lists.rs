//! The texts, lists and tables that operators save with their editors and spreadsheets.

use std::io::{Cursor, Write as _};

use serde_json::Value;
use sn17_environment::file::{TextFile, WRITTEN_BYTES_MAX};
use sn17_lists::columns::{self, Header};
use sn17_lists::delimited;
use zip::write::SimpleFileOptions;
use zip::{CompressionMethod, ZipWriter};

use crate::in_folder;

const COLUMNS: [&str; 2] = ["prompt", "text"];
/// The parts of a workbook that an input does not replace.
const WORKBOOK: [(&str, &str); 5] = [
    (
        "_rels/.rels",
        "<Relationships><Relationship Type='/relationships/officeDocument' Target='xl/workbook.xml'/></Relationships>",
    ),
    (
        "xl/_rels/workbook.xml.rels",
        "<Relationships><Relationship Id='s' Type='/relationships/worksheet' Target='worksheets/s.xml'/></Relationships>",
    ),
    ("xl/workbook.xml", "<workbook><sheets><sheet name='Props' r:id='s'/></sheets></workbook>"),
    ("xl/sharedStrings.xml", "<sst><si><t>prompt</t></si><si><t>a pot</t></si></sst>"),
    (
        "xl/worksheets/_rels/s.xml.rels",
        "<Relationships><Relationship Id='d' Target='../d.xml'/></Relationships>",
    ),
];
/// The parts that an input can replace: the input's first bytes, the part's path, and its usual content.
const REPLACEABLE: [(&str, &str, &str); 3] = [
    (
        "<worksheet",
        "xl/worksheets/s.xml",
        "<worksheet><sheetData><row><c t='s'><v>0</v></c><c t='str'><v>name</v></c><c t='str'><v>height</v></c>\
         <c t='str'><v>image</v></c></row><row><c t='s' s='1'><v>1</v></c><c s='1'><v>7</v></c><c s='1'><v>1.5</v></c>\
         </row></sheetData><drawing r:id='d'/></worksheet>",
    ),
    (
        "<styleSheet",
        "xl/styles.xml",
        "<styleSheet><fonts><font/><font><strike/></font></fonts>\
         <cellXfs><xf/><xf numFmtId='2'/><xf fontId='1'/><xf numFmtId='14'/></cellXfs></styleSheet>",
    ),
    ("<wsDr", "xl/d.xml", "<wsDr/>"),
];

/// The input is a text, a workbook, or the XML of a workbook's part. A changed workbook rarely gets past its checksums.
pub(crate) fn list(input: &[u8]) -> bool {
    if REPLACEABLE.iter().any(|(start, ..)| input.starts_with(start.as_bytes())) {
        return objects(&workbook_around(input), "a.xlsx");
    }
    if input.starts_with(b"PK") {
        return objects(input, "a.xlsx");
    }
    for file in ["", "a.csv"] {
        objects(input, file);
    }
    prompts(input)
}

/// Each row has a line of its own, and says what to generate or names its asset.
fn objects(input: &[u8], file: &str) -> bool {
    let Ok(list) = sn17_lists::read(input, file, None) else { return false };
    assert!(list.rows.is_sorted_by(|first, second| first.line < second.line), "{list:?}");
    for row in &list.rows {
        assert!(
            row.image
                .as_ref()
                .or(row.prompt.as_ref())
                .or(row.name.as_ref())
                .is_some_and(|content| !content.is_empty()),
            "{row:?}"
        );
        assert!(list.problems.iter().all(|problem| problem.line != row.line), "{list:?}");
    }
    true
}

fn workbook_around(part: &[u8]) -> Vec<u8> {
    let mut zip = ZipWriter::new(Cursor::new(Vec::new()));
    let options = SimpleFileOptions::default().compression_method(CompressionMethod::Stored);
    let parts = WORKBOOK.map(|(path, xml)| (path, xml.as_bytes()));
    let replaced = REPLACEABLE.map(|(start, path, usual)| {
        (path, if part.starts_with(start.as_bytes()) { part } else { usual.as_bytes() })
    });
    for (path, content) in parts.into_iter().chain(replaced) {
        zip.start_file(path, options).expect("the paths differ");
        zip.write_all(content).expect("memory can be written");
    }
    zip.finish().expect("memory can be written").into_inner()
}

/// Each entry has the number of a line of its own, by which an error can point to it.
fn prompts(input: &[u8]) -> bool {
    let read = in_folder(&["list"], input, |folder| TextFile::read(&folder.join("list"), WRITTEN_BYTES_MAX));
    let Ok(file) = read else { return false };
    let text = file.as_str();
    assert!(!text.contains(['\r', '\0']), "{text:?}");
    let _ = (file.json::<Value>(), delimited::column_alone(text, &COLUMNS));
    several_columns(text);
    let Ok(entries) = delimited::entries(text, &COLUMNS) else { return false };
    let lines: Vec<&str> = text.lines().collect();
    assert!(entries.is_sorted_by(|(first, _), (second, _)| first < second), "{entries:?}");
    for (line, entry) in &entries {
        assert!(!lines[line - 1].is_empty(), "{entry:?} is not in line {line} of {text:?}");
    }
    true
}

fn several_columns(text: &str) {
    let _ = columns::has_several(text);
    let Some(header) = Header::find(text, &[&["name", "id"], &COLUMNS]) else { return };
    let Ok(rows) = header.rows(text, 100) else { return };
    let lines = header.line + 1..=text.lines().count();
    assert!(rows.is_sorted_by(|first, second| first.line < second.line), "{rows:?}");
    for row in &rows {
        assert!(lines.contains(&row.line) && !row.cells.concat().contains('\0'), "{row:?} of {text:?}");
    }
}
