use sn17_teams::model::asset::MeshSettings;
use sn17_teams::model::batch::list_file::ParsedList;

use super::workbooks::{archive, list_in, parts_around, sheet};
use super::{assert_note, error_of, problem_lines, rows};
use crate::number_format::CODE_CHARS_MAX;
use crate::workbook::formatting::COVERED_CELLS_MAX;
use crate::workbook::package::UNPACKED_BYTES_MAX;
use crate::workbook::styles::ENTRIES_MAX;
use crate::workbook::xml::DEPTH_MAX;

const UNREADABLE: &str = "formatting cannot be read";
const STRUCK_RUN: &str = "<r><rPr><strike/></rPr><t>a red </t></r>";

/// A workbook with one sheet. Style 1 has the number format, 2 is struck through, 3 is a date, and 4 is plain.
struct Book {
    sheet: String,
    styles: String,
    strings: String,
    drawing: String,
}

impl Book {
    fn new(lines: &str) -> Self {
        let (strings, drawing) = Default::default();
        Self { sheet: sheet(lines, &[]), styles: String::new(), strings, drawing }.with_format("General")
    }

    fn with_format(self, code: &str) -> Self {
        let code = code.replace('"', "&quot;").replace('<', "&lt;").replace('>', "&gt;");
        let styles = format!(
            "<styleSheet><numFmts><numFmt numFmtId='164' formatCode='{code}'/></numFmts>\
             <fonts><font/><font><strike/></font><font><strike val='0'/></font></fonts>\
             <cellStyleXfs><xf fontId='1'/></cellStyleXfs>\
             <cellXfs><xf/><xf numFmtId='164'/><xf fontId='1'/><xf numFmtId='16'/><xf fontId='2'/></cellXfs>\
             <dxfs><dxf><font/></dxf><dxf><font><strike/></font></dxf></dxfs></styleSheet>"
        );
        Self { styles, ..self }
    }

    fn with_row(mut self, line: usize, attributes: &str) -> Self {
        let (at, _) = self.sheet.match_indices("<row").nth(line - 1).unwrap();
        self.sheet.insert_str(at + "<row".len(), &format!(" {attributes}"));
        self
    }

    fn hiding(self, line: usize) -> Self {
        self.with_row(line, "hidden='1'")
    }

    fn with(self, xml: &str) -> Self {
        Self { sheet: self.sheet.replace("</worksheet>", &format!("{xml}</worksheet>")), ..self }
    }

    /// Each corner is a column, its offset, a row and its offset.
    fn with_picture(mut self, from: [u32; 4], to: [u32; 4]) -> Self {
        let [from, to] = [from, to].map(|[column, right, row, down]| {
            format!("<x:col>{column}</x:col><x:colOff>{right}</x:colOff><x:row>{row}</x:row><x:rowOff>{down}</x:rowOff>")
        });
        self.drawing +=
            &format!("<x:twoCellAnchor><x:from>{from}</x:from><x:to>{to}</x:to><x:pic/></x:twoCellAnchor>");
        self.with("<drawing r:id='d'/>")
    }

    fn bytes(self) -> Vec<u8> {
        let mut parts = parts_around(&[("Props", self.sheet)]);
        let link = "<Relationships><Relationship Id='d' Target='../drawings/d.xml'/></Relationships>";
        parts.extend([
            ("xl/styles.xml".into(), self.styles),
            ("xl/sharedStrings.xml".into(), format!("<sst>{}</sst>", self.strings)),
            ("xl/worksheets/_rels/sheet0.xml.rels".into(), link.into()),
            ("xl/drawings/d.xml".into(), format!("<x:wsDr>{}</x:wsDr>", self.drawing)),
        ]);
        archive(&parts)
    }

    fn list(self) -> ParsedList {
        list_in(&self.bytes(), None)
    }
}

fn styled(style: u32, text: &str) -> String {
    if text.parse::<f64>().is_ok() {
        format!("<c s='{style}'><v>{text}</v></c>")
    } else {
        format!("<c s='{style}' t='inlineStr'><is><t>{text}</t></is></c>")
    }
}

fn struck(text: &str) -> String {
    styled(2, text)
}

fn formatted(heading: &str, value: &str, code: &str) -> ParsedList {
    Book::new(&format!("prompt|{heading}\nan oar|{}", styled(1, value))).with_format(code).list()
}

fn is_unreadable(book: Book) -> bool {
    book.list().notes.iter().any(|note| note.contains(UNREADABLE))
}

#[test]
fn hidden_rows_are_left_out_and_named() {
    let book = Book::new("name|prompt|height\nOar|an oar\nNet|a net|tall\nSail|#REF!\nMast|a mast");
    let list = book.hiding(1).hiding(3).with_row(4, "ht='0'").with_row(5, "hidden='false'").list();
    assert_eq!(
        (rows(&list).join(", "), problem_lines(&list)),
        ("Oar=an oar, Mast=a mast".to_owned(), vec![])
    );
    assert_eq!(
        list.notes,
        ["left out for being hidden or filtered (show a row to include it): `Net` (line 3), `Sail` (line 4)"]
    );
    assert_eq!(Vec::from_iter(list.omitted.iter().flat_map(|row| &row.name)), ["Net", "Sail"]);
    assert!(error_of("a.xlsx", Book::new("prompt\nan oar").hiding(2).bytes()).contains("show a row"));
}

#[test]
fn a_list_without_a_header_also_leaves_out_withdrawn_rows() {
    let lines = format!("Docks:\n|an oar\n|a net\n|{}", struck("a sail"));
    assert_eq!(rows(&Book::new(&lines).hiding(3).list()), ["an oar"]);
}

#[test]
fn a_filter_does_not_change_how_the_other_rows_are_read() {
    let book = Book::new("name|description|AI prompt\nOar|for rowing|an oar\nNet|for fishing");
    let error = error_of("a.xlsx", book.hiding(2).bytes());
    assert!(error.contains("neither prompt nor image: `Net` (line 3)"), "{error}");
}

#[test]
fn notes_stay_short_for_a_long_list() {
    let mut book = Book::new(&format!("prompt\nan oar{}", "\na net".repeat(9_999)));
    book.sheet = book.sheet.replace("<row>", "<row hidden='1'>").replacen(" hidden='1'", "", 2);
    let notes = book.list().notes.concat();
    assert!(notes.ends_with("`a net` (line 7) and 9994 more") && notes.len() < 200, "{notes}");
}

#[test]
fn a_struck_name_or_content_withdraws_its_row_and_another_struck_cell_is_named() {
    let [name, prompt, image, seed] = ["Oar", "a net", "sail.png", "7"].map(struck);
    let mast = styled(4, "a mast");
    let lines = format!(
        "name|prompt|image|seed\n{name}|an oar\nNet|{prompt}\nSail|a sail|{image}\nMast|{mast}||{seed}\nKeel|{prompt}|k.png"
    );
    let list = Book::new(&lines).list();
    assert_eq!((rows(&list).join(", "), list.rows[0].seed), ("Mast=a mast, Keel=k.png".to_owned(), Some(7)));
    assert_note(&list, "to include a row): `Oar` (line 2), `Net` (line 3), `Sail` (line 4)");
    assert_note(&list, "should not count): `7` (line 5)");
}

#[test]
fn a_partly_struck_prompt_is_a_problem() {
    let shared = |index| format!("<c t='s'><v>{index}</v></c>");
    let inline = format!("<c t='inlineStr'><is>{STRUCK_RUN}<r><t>blue sail</t></r></is></c>");
    let mut book = Book::new(&format!("prompt\n{}\n{}\n{}\n{inline}", shared(0), shared(1), shared(2)));
    book.strings = format!(
        "<si><r><rPr><b/></rPr><t>an oar</t></r></si><si>{STRUCK_RUN}</si><si>{STRUCK_RUN}<r><rPr/><t>net</t></r></si>"
    );
    let list = book.list();
    assert_eq!((rows(&list), problem_lines(&list)), (vec!["an oar".to_owned()], vec![4, 5]));
    assert_note(&list, "to include a row): `a red` (line 3)");
}

#[test]
fn conditional_strikethrough_and_hidden_columns_are_read_with_a_note() {
    let rule = |style| format!("<conditionalFormatting><cfRule dxfId='{style}'/></conditionalFormatting>");
    assert!(Book::new("prompt\nan oar").with(&rule(0)).list().notes.is_empty());
    let book = Book::new("prompt||seed|name\nan oar||7|Oar").with(&rule(1));
    let list = book.with("<cols><col min='2' max='3' hidden='1'/></cols>").list();
    assert_eq!(list.rows[0].seed, Some(7));
    assert!(list.notes[0].contains("conditional formatting"), "{list:?}");
    assert!(list.notes[1].ends_with("to ignore it): seed"), "{list:?}");
}

#[test]
fn a_unit_in_a_number_format_counts() {
    for (heading, value, code) in [
        ("height", "125", "0\" cm\""),
        ("height (m)", "125", r"#,##0\ \c\m;[Red]\-0"),
        ("height", "1.25", "0 \"m\""),
        ("height", "1.25", "General\" Metres\""),
        ("height", "1250", "0.00,\" m\""),
        ("height", "1.25", "# ?/?\" m\""),
        ("height", "1250", "_(* #,##0.00_);_(* (#,##0.00);_(@_)"),
        ("height (cm)", "125", "0000"),
    ] {
        let list = formatted(heading, value, code);
        assert_eq!((list.rows[0].mesh.height, list.notes), (Some(1250.0), vec![]), "{code}");
    }
    assert_eq!(formatted("size", "10", "0\\\"").rows[0].mesh.size, Some(254.0));
    for (value, code) in [("2.5", "0.0\"k\""), ("2500", "0,\"k\""), ("2500", "0\" tris\"")] {
        assert_eq!(formatted("triangles", value, code).rows[0].mesh.triangles, Some(2500), "{code}");
    }
}

#[test]
fn a_setting_with_an_unclear_format_keeps_its_value_and_is_named() {
    let longest = format!("{:>CODE_CHARS_MAX$}", "0\"cm\"");
    assert_eq!(formatted("height", "90", &longest).rows[0].mesh.height, Some(900.0));
    for code in ["0\" kg\"", "0%", "0,", "[>99]0\" m\";0\" cm\"", "0\"m\"00", ";;;", &format!(" {longest}")] {
        let list = formatted("height", "90", code);
        assert_eq!(list.rows[0].mesh.height, Some(90.0), "{code}");
        assert_note(&list, "without their number format");
    }
}

#[test]
fn a_date_is_not_a_setting() {
    let date = styled(3, "46508");
    let built_in = Book::new(&format!("prompt|size|triangles\nan oar|{date}|{date}")).list();
    let custom =
        ["d-mmm", "[$-407]DD/MM/YY;@", "[h]", "mm:ss.0"].map(|code| formatted("height", "46508", code));
    for list in custom.iter().chain([&built_in]) {
        assert_eq!(list.rows[0].mesh, MeshSettings::default());
        assert_note(list, "`0.4 m`): `a date` (line 2)");
    }
}

#[test]
fn a_number_format_does_not_rename_a_row() {
    for (value, code, reading) in [
        ("7", "000", "`007` as `7`"),
        ("1.1", "0.00", "`1.10` as `1.1`"),
        ("7", "\"SM_\"00", "`SM_07` as `7`"),
        ("Oar", "\"SM_\"@", "`SM_Oar` as `Oar`"),
        ("46508", "d-mmm", "`a date` as `46508`"),
    ] {
        let list = formatted("name", value, code);
        assert_eq!(rows(&list), [format!("{value}=an oar")]);
        assert_note(&list, &format!("enter it as text): {reading} (line 2)"));
    }
    for (value, code) in [("70", "0"), ("1.5", "0.##"), ("Oar", "000"), ("7", "@")] {
        assert!(formatted("name", value, code).notes.is_empty(), "{code}");
    }
}

#[test]
fn a_merged_cell_looks_the_same_in_each_of_its_rows() {
    let book = Book::new(&format!("prompt|height|notes\nan oar|{}\na net||torn\n||old", styled(1, "2")));
    let mut book = book.with_format("0\" m\"").hiding(3);
    book.sheet =
        book.sheet.replace("<mergeCells>", "<mergeCells><mergeCell ref='B2:B4'/><mergeCell ref='A3:A4'/>");
    let heights: Vec<_> = book.list().rows.iter().map(|row| (row.line, row.mesh.height)).collect();
    assert_eq!(heights, [(2, Some(2000.0)), (4, Some(2000.0))]);
}

#[test]
fn a_row_is_not_generated_from_its_prompt_while_its_image_is_a_picture() {
    let lines = "prompt||image\nan oar||<c t='e' vm='1'><v>#VALUE!</v></c>\n\
                 a net||<c t='str'><f>image(B1)</f><v></v></c>\na sail\na mast\na keel\na buoy||buoy.png";
    let list = Book::new(lines)
        .with_picture([2, 0, 3, 0], [2, 9, 5, 0])
        .with_picture([1, 9, 4, 180_000], [2, 9, 5, 170_000])
        .with_picture([2, 0, 6, 0], [3, 0, 7, 0])
        .list();
    assert_eq!(
        (rows(&list).join(", "), problem_lines(&list)),
        ("a mast, a buoy=buoy.png".to_owned(), vec![2, 3, 4, 6])
    );
    assert!(list.problems.iter().all(|problem| problem.message.starts_with("an embedded image")));
    assert_eq!(list.notes, ["generated from the image alone, without the prompt: line 7"]);
}

#[test]
fn other_pictures_below_the_header_are_named() {
    let list = Book::new("prompt|concept|image\nan oar")
        .with_picture([0, 0, 0, 0], [1, 0, 1, 0])
        .with_picture([1, 0, 1, 0], [2, 0, 2, 0])
        .with_picture([2, 0, 2, 0], [3, 0, 3, 0])
        .list();
    assert_eq!(rows(&list), ["an oar"]);
    assert_note(&list, "into the `image` column): line 2, line 3");
}

#[test]
fn a_link_is_never_followed() {
    let lines = "name|image\nOar|concept\nNet|net.png\nSail|https://a.example/sail\n\
                 Mast|<c t='str'><f t='shared' si='0' ref='B5:B6'>HYPERLINK(C5,D5)</f><v>here</v></c>\n\
                 Keel|<c t='str'><f t='shared' si='0'/><v>here</v></c>\nBuoy|buoy";
    let list = Book::new(lines).with("<hyperlinks><hyperlink ref='A2:B4' r:id='x'/></hyperlinks>").list();
    assert_eq!(rows(&list), ["Net=net.png", "Sail=https://a.example/sail", "Buoy=buoy"]);
    assert_eq!(problem_lines(&list), [2, 5, 6]);
    assert!(list.problems[0].message.starts_with("the image `concept` is the label of a link"));
    assert_eq!(
        list.notes,
        ["images that are read from the cell's text, not from its link: `net.png` (line 3)"]
    );
}

#[test]
fn unreadable_styles_do_not_refuse_a_list() {
    for styles in ["<a></b>".to_owned(), " ".repeat(UNPACKED_BYTES_MAX + 1)] {
        let list = Book { styles, ..Book::new("prompt\nan oar\na net") }.hiding(3).list();
        assert_eq!(rows(&list), ["an oar"]);
        assert_note(&list, UNREADABLE);
    }
}

#[test]
fn formatting_has_limits() {
    let with_styles = |styles| Book { styles, ..Book::new("prompt\nan oar") };
    let nested = |depth| with_styles("<a>".repeat(depth));
    assert_eq!([DEPTH_MAX, DEPTH_MAX + 1].map(nested).map(is_unreadable), [false, true]);
    let fonts = |count| with_styles(format!("<fonts>{}</fonts>", "<font/>".repeat(count)));
    assert_eq!([ENTRIES_MAX, ENTRIES_MAX + 1].map(fonts).map(is_unreadable), [false, true]);
    let links = "<hyperlink ref='A1:XFD2'/>".repeat(COVERED_CELLS_MAX / 500);
    let wide = format!("prompt{}\nan oar", "|x".repeat(249));
    let linked = |more| Book::new(&wide).with(&format!("<hyperlinks>{links}{more}</hyperlinks>"));
    assert_eq!(["", "<hyperlink ref='A1'/>"].map(linked).map(is_unreadable), [false, true]);
}
