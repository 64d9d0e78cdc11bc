//! The texts, lists and tables that operators save with their editors and spreadsheets.

use std::io::{Cursor, Write as _};

use serde_json::Value;
use sn17_environment::file::TextFile;
use sn17_lists::{Kind, ListFile};
use zip::write::SimpleFileOptions;
use zip::{CompressionMethod, ZipWriter};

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
         <c t='str'><v>image</v></c></row><row><c t='s' s='1'><v>1</v></c><c s='1'><v>7</v></c><c s='1'><v>1500.5</v></c>\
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

/// Each entry has the number of a line of its own, by which an error can point to it. Returns whether the input has prompts.
fn prompts(input: &[u8]) -> bool {
    let file = ListFile { path: "list".into(), bytes: input.to_vec() };
    if let Ok(text) = TextFile::of(&file.path, input) {
        assert!(!text.as_str().contains(['\r', '\0']), "{text:?}");
        let _ = text.json::<Value>();
    }
    let lists = [Kind::Prompts, Kind::Words, Kind::Urls, Kind::Categories].map(|kind| file.entries(kind));
    for entries in lists.iter().flatten() {
        assert!(entries.is_sorted_by(|(first, _), (second, _)| first < second), "{entries:?}");
        assert!(entries.iter().all(|(_, entry)| !entry.is_empty()), "{entries:?}");
    }
    lists[0].is_ok()
}
