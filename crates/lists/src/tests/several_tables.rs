use sn17_teams::model::batch::list_file::ParsedList;

use super::{assert_note, error_of, list_of, problem_lines, rows};

const PROPS: &str = "| Asset | Meshy prompt |\n|---|---|\n| Crane | a dock crane |\n";
const OAR: &str = "| Name | Prompt |\n|:--|--:|\n| Oar | an oar |\n";
const SETTINGS: &str = "| Setting | Description |\n|---|---|\n| Scale | metres |\n";

#[track_caller]
fn assert_rows(list: &ParsedList, expected: &[&str]) {
    assert_eq!(rows(list), expected);
    assert_eq!(problem_lines(list), [0; 0]);
}

/// The same cells as a CSV file, a TSV file and pasted text.
fn stacked(csv: &str) -> [(&'static str, String); 3] {
    [("a.csv", csv.to_owned()), ("a.tsv", csv.replace(',', "\t")), ("", csv.replace(',', "\t"))]
}

#[test]
fn a_markdown_table_is_found_below_any_amount_of_text() {
    for lines in [1, 9, 40] {
        let text =
            format!("# Prompts\n\n{}\n{SETTINGS}\n## Props\n{PROPS}", "The docks, at night.\n".repeat(lines));
        let list = list_of("a.md", &text);
        assert_rows(&list, &["Crane=a dock crane"]);
        assert_note(&list, &format!("`Setting | Description` (line {})", lines + 4));
    }
}

#[test]
fn markdown_tables_with_the_same_columns_are_one_list() {
    let list = list_of("a.md", &format!("{OAR}Ask Ann.\n\n{SETTINGS}\nMore:\n{OAR}"));
    assert_rows(&list, &["Oar=an oar"; 2]);
    assert_eq!(list.rows[1].line, 13);
    assert_note(&list, "outside the table: `Ask Ann.` (line 4), `More:` (line 10)");
    let list = list_of("a.md", "Prompt | Name\n--|--\nan oar | Oar\na net\n\n## Notes\nKeep it simple.\n");
    assert_rows(&list, &["Oar=an oar", "a net"]);
}

#[test]
fn a_markdown_cell_keeps_its_source_text() {
    let text =
        "| Name | Prompt | Image |\n|-|-|-|\n| **SM_Oar_** | a <b> \\| oar | |\n| Net | | photos\\net.png |";
    assert_rows(&list_of("a.md", text), &["**SM_Oar_**=a <b> | oar", "Net=photos/net.png"]);
    let list = list_of("a.md", "|name|prompt|tags|\n|-|-|-|\n|Pizza|\"12 inch pizza|food|");
    assert_rows(&list, &["Pizza=\"12 inch pizza"]);
    assert_eq!(list.rows[0].tags, ["food"]);
}

#[test]
fn a_markdown_table_loses_no_row_or_cell() {
    let error = error_of("a.md", "name | prompt\n---|---\nChair | a chair\n\nMug | a mug");
    assert!(error.contains("line 5 is a row outside a table"), "{error}");
    for (below, words) in [
        (format!("\n{PROPS}"), "line 5 begins a table with other columns than line 1"),
        ("\n| Net | a net |".to_owned(), "line 5 is a row outside a table"),
        ("| Net | a red | blue net |".to_owned(), "line 4 has 3 columns"),
        ("| Net | a red | blue net |".to_owned(), "write `\\|` in Markdown"),
    ] {
        let error = error_of("a.md", format!("{OAR}{below}"));
        assert!(error.contains(words), "{error}");
    }
}

#[test]
fn an_entry_beside_a_markdown_table_stops_the_reader() {
    for item in
        ["- torn net", "* Keep it simple.", "1. torn net", "  2) torn net", "[ ] torn net", "a torn net"]
    {
        for (text, line) in [(format!("{item}\n\n{OAR}"), 1), (format!("{OAR}{item}"), 4)] {
            let error = error_of("a.md", text);
            assert!(error.contains(&format!("line {line} is outside the table")), "{error}");
            assert!(error.contains("begin each note with `# `"), "{error}");
        }
    }
    let list = list_of("a.md", &format!("A brief for the docks.\n# Keep it simple.\n\n{OAR}"));
    assert_rows(&list, &["Oar=an oar"]);
}

#[test]
fn a_table_with_bars_need_not_be_valid_markdown() {
    for text in [
        "|--|--|\n| Name | Prompt |\n|--|--|\n| Oar | long oar |\n|--|--|\n| Net | torn net |\n|--|--|",
        "| | |\n|--|--|\n| Name | Prompt |\n| Oar | long oar |\n| Net | torn net |",
        "| Name | Prompt |\n|--|\n| Oar | long oar |\n| Net | torn net |",
    ] {
        assert_rows(&list_of("a.md", text), &["Oar=long oar", "Net=torn net"]);
    }
}

#[test]
fn a_markdown_table_in_a_cell_is_a_part_of_the_cell() {
    let list = list_of("a.csv", &format!("name,prompt,notes\nNet,a net,\"see\n{OAR}\"\nSail,a sail,"));
    assert_rows(&list, &["Net=a net", "Sail=a sail"]);
}

#[test]
fn a_line_that_may_be_another_header_stops_the_reader() {
    for header in [
        "prompt,name",
        "name,image",
        "Setting,Value",
        "Character,Prompt",
        "Creature,Type,Prompt",
        "\nMaterial,Colour",
        "\nmaterial,colour",
        "\nVampire,Count",
        "\nAsset,Height (cm)",
        ",,\nExtras,,\nSound,File name",
    ] {
        let line = 3 + header.matches('\n').count();
        for (file, text) in stacked(&format!("name,prompt,notes\nOar,an oar,\n{header}\nOak,light brown")) {
            let error = error_of(file, text);
            assert!(
                error.contains(&format!("line {line} ")) && error.contains("a list of its own"),
                "{error}"
            );
        }
    }
    for header in ["name,triangles", "Creature,Value", "\nModel,Faces", "name,height (m)"] {
        assert!(
            error_of("a.csv", format!("name,height\nmug,90\n{header}\npot,5000")).contains("of its own"),
            "{header}"
        );
    }
    assert!(
        error_of("a.csv", format!("prompt\n{}name,prompt\nNet,a net", "an oar\n".repeat(10)))
            .contains("line 12")
    );
    assert!(error_of("a.csv", "prompt\nan oar\nname,prompt\nNet,a net").contains("line 3"));
}

#[test]
fn a_row_that_only_resembles_a_header_stays_a_row() {
    for row in [
        "Prop,picture,",
        "Sign,text,Prop",
        "Vampire,Count,",
        "Screen,command prompt,",
        "Chair,wooden chair,Prompt",
        "\nChair,wooden chair,",
        "\nChair,A chair,",
        "\nChair,Chair,90",
        "\nName,Prompt,Kind\nChair,a chair,",
    ] {
        for (file, text) in stacked(&format!("name,prompt,kind\nOar,an oar,\n{row}\nNet,a net,")) {
            assert_eq!(list_of(file, &text).rows.len(), 3, "{row}");
        }
    }
    for text in [
        "name,prompt\n\nOar,Oar\n\nNet,Net\n",
        "name,prompt\nOar,Long oar\n\nNet,Torn net\n",
        "name,prompt\nChair,Wooden chair with carved legs\n\nMug,Red ceramic mug",
        "Name;Prompt\nStuhl;Holzstuhl\n;\nTisch;Holztisch",
        "Name;Beschreibung\nStuhl;Ein Stuhl aus altem Holz\n;\nTisch;Ein runder Tisch",
    ] {
        assert_eq!(list_of("a.csv", text).rows.len(), 2, "{text}");
    }
}
