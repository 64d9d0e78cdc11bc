use std::fmt::Write as _;
use std::io::{Cursor, Write as _};

use sn17_teams::model::batch::list_file::ParsedList;
use zip::ZipWriter;
use zip::write::SimpleFileOptions;

use super::{assert_note, error_of, problem_lines, rows};
use crate::workbook::package::{SHEETS_MAX, UNPACKED_BYTES_MAX};
use crate::workbook::sheet::{COLUMNS_MAX, TEXT_BYTES_MAX};

const RELATIONSHIPS: &str = "http://schemas.openxmlformats.org/officeDocument/2006/relationships";
const PROPS: &str = "name|prompt\nOar|an oar";

/// The XML of a sheet. `|` separates the cells, and a cell that begins with `<` is XML.
pub(super) fn sheet(lines: &str, merged: &[&str]) -> String {
    let mut xml = "<worksheet><sheetData>".to_owned();
    for line in lines.lines() {
        xml.push_str("<row>");
        for cell in line.split('|') {
            if cell.starts_with('<') {
                xml.push_str(cell);
            } else {
                write!(xml, "<c t='inlineStr'><is><t>{cell}</t></is></c>").unwrap();
            }
        }
        xml.push_str("</row>");
    }
    let regions: String = merged.iter().flat_map(|region| ["<mergeCell ref='", region, "'/>"]).collect();
    format!("{xml}</sheetData><mergeCells>{regions}</mergeCells></worksheet>")
}

pub(super) fn archive(parts: &[(String, String)]) -> Vec<u8> {
    let mut zip = ZipWriter::new(Cursor::new(Vec::new()));
    for (path, content) in parts {
        zip.start_file(path, SimpleFileOptions::default().compression_level(Some(1))).unwrap();
        zip.write_all(content.as_bytes()).unwrap();
    }
    zip.finish().unwrap().into_inner()
}

fn workbook(sheets: &[(&str, String)], shared_string: &str) -> Vec<u8> {
    let mut parts = parts_around(sheets);
    parts.push(("xl/sharedStrings.xml".to_owned(), format!("<sst><si><t>{shared_string}</t></si></sst>")));
    archive(&parts)
}

/// A sheet whose name begins with `_` is hidden.
pub(super) fn parts_around(sheets: &[(&str, String)]) -> Vec<(String, String)> {
    let mut parts = Vec::new();
    let (mut names, mut links) = (String::new(), String::new());
    for (id, (name, xml)) in sheets.iter().enumerate() {
        let state = if name.starts_with('_') { "hidden" } else { "visible" };
        write!(names, "<sheet name='{name}' state='{state}' r:id='s{id}'/>").unwrap();
        let target = format!("worksheets/sheet{id}.xml");
        write!(links, "<Relationship Id='s{id}' Type='{RELATIONSHIPS}/worksheet' Target='{target}'/>")
            .unwrap();
        parts.push((format!("xl/{target}"), xml.clone()));
    }
    let root =
        format!("<Relationship Id='w' Type='{RELATIONSHIPS}/officeDocument' Target='xl/workbook.xml'/>");
    parts.extend([
        ("_rels/.rels".into(), format!("<Relationships>{root}</Relationships>")),
        ("xl/_rels/workbook.xml.rels".into(), format!("<Relationships>{links}</Relationships>")),
        (
            "xl/workbook.xml".into(),
            format!("<workbook xmlns:r='{RELATIONSHIPS}'><sheets>{names}</sheets></workbook>"),
        ),
    ]);
    parts
}

fn single(lines: &str, merged: &[&str]) -> Vec<u8> {
    workbook(&[("Props", sheet(lines, merged))], "a shared net")
}

pub(super) fn list_in(bytes: &[u8], sheet: Option<&str>) -> ParsedList {
    crate::read(bytes, "props.xlsx", sheet).unwrap()
}

#[test]
fn cells_are_read_as_their_values() {
    let lines = "Docks\n\nname|prompt|tags|seed\n\
                 <c><v>1.0E2</v></c>|a 6\" oar,&#10;long|a&#10;b|<c><v>7</v></c>\n\
                 <c><v>0.30000000000000004</v></c>|<c t='s'><v>0</v></c>\n\
                 Sail|<c t='str'><f>A1</f><v>a sail</v></c>\n\
                 Rope|<c t='e'><f>1/0</f><v>#DIV/0!</v></c>\n\
                 Buoy|<c><f>A1</f><v/></c>\n\
                 |<c t='str'><f>A2</f><v></v></c>";
    let list = list_in(&single(lines, &[]), None);
    assert_eq!(rows(&list), ["100=a 6\" oar, long", "0.3=a shared net", "Sail=a sail"]);
    assert_eq!((list.rows[0].line, list.rows[0].seed, list.rows[0].tags.len()), (4, Some(7), 2));
    assert_eq!(problem_lines(&list), [7, 8]);
    assert!(list.problems[1].message.contains("no saved result"));
}

#[test]
fn merged_cells_apply_to_their_rows_and_add_no_row() {
    let lines =
        "prompt|name|tags|notes\n|||more\nthings for the docks\nan oar|Oar|boat\na sail|Sail||white\n|||torn";
    let list = list_in(&single(lines, &["A1:A2", "B1:B2", "A3:D3", "C4:C6", "A5:A6", "B5:B6"]), None);
    assert_eq!(rows(&list), ["Oar=an oar", "Sail=a sail"]);
    assert_eq!(list.rows[1].tags, ["boat"]);
    assert_note(&list, "merged titles: `things for the docks` (line 3)");
}

#[test]
fn the_first_visible_sheet_with_prompts_is_read_unless_another_is_selected() {
    let sheets = [
        ("_Old", sheet("name|prompt\nNet|a net", &[])),
        ("Changes", sheet("date|description\nMay|added oars", &[])),
        ("Docks", sheet(PROPS, &[])),
        ("Town", sheet("a well", &[])),
    ];
    let bytes = workbook(&sheets, "");
    let list = list_in(&bytes, None);
    assert_eq!((rows(&list), list.sheet.as_deref()), (vec!["Oar=an oar".to_owned()], Some("Docks")));
    assert_eq!(list.sheets, ["Changes", "Docks", "Town"]);
    assert_note(&list, "only the sheet `Docks` is read, not Changes, Town");
    assert_eq!(rows(&list_in(&bytes, Some("town"))), ["a well"]);
    assert_eq!(rows(&list_in(&bytes, Some("_Old"))), ["Net=a net"]);
    let error = crate::read(&bytes, "props.xlsx", Some("Farm")).unwrap_err();
    assert!(format!("{error:#}").ends_with("no sheet `Farm`: select one of Changes, Docks, Town"));
    let without_header = workbook(&[("A", sheet("a well", &[])), ("B", sheet("a net", &[]))], "");
    assert!(error_of("a.xlsx", without_header).ends_with("select one of the sheets A, B"));
}

#[test]
fn a_far_cell_or_region_takes_no_memory() {
    let lines = format!("{PROPS}\n<c r='XFD1048576'><v>1</v></c>");
    assert_eq!(rows(&list_in(&single(&lines, &["C1:XFC1048576"]), None)), ["Oar=an oar"]);
    assert!(error_of("a.xlsx", single("<c r='A1048577'><v>1</v></c>", &[])).contains("damaged"));
}

#[test]
fn a_workbook_has_limits() {
    let columns = |count: usize| single(&format!("{PROPS}{}", "|x".repeat(count - 2)), &[]);
    assert_eq!(list_in(&columns(COLUMNS_MAX), None).rows.len(), 1);
    assert!(error_of("a.xlsx", columns(COLUMNS_MAX + 1)).contains("filled columns"));
    let sheets = |count| workbook(&vec![("Props", sheet(PROPS, &[])); count], "");
    assert_eq!(list_in(&sheets(SHEETS_MAX), None).rows.len(), 1);
    assert!(error_of("a.xlsx", sheets(SHEETS_MAX + 1)).contains("more than 250 sheets"));
    let repeated = sheet(&"<c t='s'><v>0</v></c>\n".repeat(65), &[]);
    let amplified = workbook(&[("Props", repeated)], &"x".repeat(TEXT_BYTES_MAX / 64));
    assert!(error_of("a.xlsx", amplified).contains("bytes of text"));
}

#[test]
fn a_zip_bomb_is_refused_whatever_size_it_declares() {
    let size = UNPACKED_BYTES_MAX + 1;
    let mut bomb = archive(&[("xl/worksheets/sheet1.xml".into(), " ".repeat(size))]);
    assert!(error_of("a.xlsx", &bomb).contains("too large when unpacked"));
    let declared = u32::try_from(size).unwrap().to_le_bytes();
    while let Some(at) = bomb.windows(4).position(|bytes| bytes == declared) {
        bomb[at..at + 4].copy_from_slice(&100_u32.to_le_bytes());
    }
    let error = error_of("a.xlsx", &bomb);
    assert!(error.contains("too large when unpacked") || error.contains("damaged"), "{error}");
}

#[test]
fn what_is_no_workbook_is_refused_with_advice() {
    let whole = single(PROPS, &[]);
    assert_eq!(rows(&crate::read(&whole, "renamed.csv", None).unwrap()), ["Oar=an oar"]);
    assert!(error_of("a.xlsx", &whole[..whole.len() / 2]).contains("damaged"));
    assert!(error_of("a.xlsx", b"\xd0\xcf\x11\xe0").contains("without a password"));
    assert!(error_of("a.xlsx", "name,prompt").contains("not a workbook"));
    assert!(error_of("a.xlsx", archive(&[("content.xml".into(), String::new())])).contains("not a workbook"));
}
