//! Writes a list of the model as a text file, a CSV file or a workbook, together with its images.

use std::fmt::Write as _;
use std::io::{Cursor, Write as _};

use image::{ImageFormat, Rgb, RgbImage};
use sn17_list_model::{Field, IMAGE_PREFIX, List, Row, is_image};
use sn17_test_support::harness::User;
use zip::write::SimpleFileOptions;
use zip::{CompressionMethod, ZipWriter};

/// The red channel of an image such as `photo3` encodes its number.
const RED_PER_NUMBER: u8 = 16;
const RELATIONSHIPS: &str = "http://schemas.openxmlformats.org/officeDocument/2006/relationships";

pub(crate) fn file_name(list: &List) -> String {
    let extension = match list.name.sheet {
        Some(_) => "xlsx",
        None if list.rows[0].contains_key(&Field::Name) => "csv",
        None => "txt",
    };
    format!("{}.{extension}", list.name.file)
}

pub(crate) fn write(user: &User, list: &List) {
    let mut table = table(list);
    // A text list has a blank line for its header, so that a row's line is the same in every format.
    if list.name.sheet.is_none() && !list.rows[0].contains_key(&Field::Name) {
        table[0].clear();
    }
    let lines = table.iter().map(|line| line.join(",") + "\n");
    let bytes = match &list.name.sheet {
        Some(sheet) => workbook(sheet, &table, &list.other_sheets),
        None => lines.collect::<String>().into_bytes(),
    };
    user.write(&file_name(list), bytes);
    for content in list.rows.iter().map(|row| &row[&Field::Content]) {
        if let Some(number) = content.strip_prefix(IMAGE_PREFIX) {
            user.write(&format!("{content}.png"), image(number.parse().unwrap()));
        }
    }
}

/// The header, and the cells of each row.
pub(crate) fn table(list: &List) -> Vec<Vec<String>> {
    let rows = &list.rows;
    let has_images = !list.keeps_images && rows[0].contains_key(&Field::Name);
    let mut header = Vec::from_iter(rows[0].keys().map(|field| column(*field).to_owned()));
    header.extend(has_images.then(|| "image".to_owned()));
    [header].into_iter().chain(rows.iter().map(|row| cells(row, has_images))).collect()
}

/// The content for which an image stands. The network may have encoded the image again.
pub(crate) fn content_of_image(bytes: &[u8]) -> String {
    let red = image::load_from_memory(bytes).unwrap().to_rgb8().get_pixel(0, 0)[0];
    format!("{IMAGE_PREFIX}{}", red / RED_PER_NUMBER)
}

fn image(number: u8) -> Vec<u8> {
    let mut png = Cursor::new(Vec::new());
    let colour = Rgb([number * RED_PER_NUMBER + RED_PER_NUMBER / 2, 0, 0]);
    RgbImage::from_pixel(64, 64, colour).write_to(&mut png, ImageFormat::Png).unwrap();
    png.into_inner()
}

fn cells(row: &Row, has_images: bool) -> Vec<String> {
    let mut cells =
        Vec::from_iter(row.values().map(|cell| if is_image(cell) { String::new() } else { cell.clone() }));
    let image = Some(&row[&Field::Content]).filter(|content| is_image(content));
    cells.extend(has_images.then(|| image.map(|image| format!("{image}.png")).unwrap_or_default()));
    cells
}

const fn column(field: Field) -> &'static str {
    match field {
        Field::Name => "name",
        Field::Content => "prompt",
        Field::Generator => "generator",
        Field::Seed => "seed",
        Field::Size => "size",
        Field::Tags => "tags",
    }
}

fn workbook(name: &str, table: &[Vec<String>], other_sheets: &[String]) -> Vec<u8> {
    let other_table = [vec!["prompt".to_owned()], vec!["unused".to_owned()]];
    let sheets = other_sheets.iter().map(|other| (other.as_str(), &other_table[..])).chain([(name, table)]);
    let (mut parts, mut names, mut links) = (Vec::new(), String::new(), String::new());
    for (name, table) in sheets {
        write!(names, "<sheet name='{name}' r:id='{name}'/>").unwrap();
        write!(
            links,
            "<Relationship Id='{name}' Type='{RELATIONSHIPS}/worksheet' Target='worksheets/{name}.xml'/>"
        )
        .unwrap();
        parts.push((format!("xl/worksheets/{name}.xml"), worksheet(table)));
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
    let mut zip = ZipWriter::new(Cursor::new(Vec::new()));
    for (path, xml) in parts {
        zip.start_file(path, SimpleFileOptions::default().compression_method(CompressionMethod::Stored))
            .unwrap();
        zip.write_all(xml.as_bytes()).unwrap();
    }
    zip.finish().unwrap().into_inner()
}

fn worksheet(table: &[Vec<String>]) -> String {
    let mut xml = "<worksheet><sheetData>".to_owned();
    for line in table {
        xml.push_str("<row>");
        for cell in line {
            write!(xml, "<c t='inlineStr'><is><t>{cell}</t></is></c>").unwrap();
        }
        xml.push_str("</row>");
    }
    xml + "</sheetData></worksheet>"
}
