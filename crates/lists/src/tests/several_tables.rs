use sn17_teams::model::batch::list_file::ParsedList;

use super::{assert_note, error_of, list_of, problem_lines, rows};

const PROPS: &str =
    "| Asset | Meshy prompt |\n|---|---|\n| Bollard | an iron bollard |\n| Crane | a dock crane |\n";
const CHARACTERS: &str = "| Character | Prompt |\n|---|---|\n| Skipper | an old skipper |\n";
const OAR: &str = "| Name | Prompt |\n|:--|--:|\n| Oar | an oar |\n";
const SETTINGS: &str = "| Setting | Value |\n|---|---|\n| Scale | metres |\n";

#[track_caller]
pub(super) fn assert_rows(list: &ParsedList, expected: &[&str]) {
    assert_eq!(
        (rows(list), problem_lines(list)),
        (expected.iter().map(|row| (*row).to_owned()).collect(), vec![])
    );
}

/// The same cells as a CSV file, a TSV file and pasted text.
pub(super) fn stacked(csv: &str) -> [ParsedList; 3] {
    let tabs = csv.replace(',', "\t");
    [list_of("a.csv", csv), list_of("a.tsv", &tabs), list_of("", &tabs)]
}

#[test]
fn a_markdown_table_above_the_list_is_named() {
    let list = list_of("a.md", &format!("{PROPS}\n## Characters\n\n{CHARACTERS}"));
    assert_rows(&list, &["an old skipper"]);
    assert_note(&list, "own): `Asset | Meshy prompt` (lines 1 to 4)");
}

#[test]
fn a_markdown_table_is_found_below_any_amount_of_text() {
    for lines in [1, 9, 40] {
        let text = format!(
            "# Prompts\n\n{}\n{SETTINGS}\n## Props\n\n{PROPS}",
            "The docks, at night.\n".repeat(lines)
        );
        let list = list_of("a.md", &text);
        assert_rows(&list, &["Bollard=an iron bollard", "Crane=a dock crane"]);
        assert_note(&list, &format!("`Setting | Value` (lines {} to {})", lines + 4, lines + 6));
    }
}

#[test]
fn markdown_tables_with_the_same_columns_are_one_list() {
    let list =
        list_of("a.md", &format!("{OAR}\n{SETTINGS}\n## People\n\nAsk Ann | Bob.\n\n{CHARACTERS}\n{OAR}"));
    assert_rows(&list, &["Oar=an oar", "Skipper=an old skipper", "Oar=an oar"]);
    assert_eq!(list.rows[1].line, 15);
    assert_note(&list, "own): `Setting | Value` (lines 5 to 7)");
    assert_note(&list, "outside the table: `Ask Ann | Bob.` (line 11)");
}

#[test]
fn a_markdown_table_with_other_columns_is_not_read() {
    for header in
        ["| Prompt | Name |", "| Name | Role | Prompt |", "| Name | Image |", "| Name | Prompt | Seed |"]
    {
        let list = list_of(
            "a.md",
            &format!("{OAR}{}\n{header}\n|--|--|\n| a net | a net |\n", "| Oar | an oar |\n".repeat(9)),
        );
        assert_rows(&list, &["Oar=an oar"; 10]);
        assert_note(&list, "(lines 14 to 16)");
    }
}

#[test]
fn text_below_a_table_without_outer_bars_is_no_prompt() {
    let list = list_of("a.md", "Prompt | Name\n--|--\nan oar | Oar\na net\n\n## Notes\nKeep it simple.\n");
    assert_rows(&list, &["Oar=an oar", "a net"]);
}

#[test]
fn a_line_of_hyphens_below_a_row_or_a_title_starts_no_table() {
    for text in [
        "|--|--|\n| Name | Prompt |\n|--|--|\n| Oar | long oar |\n|--|--|\n| Net | torn net |\n|--|--|",
        "| | |\n|--|--|\n| Name | Prompt |\n| Oar | long oar |\n| Net | torn net |",
        "| Docks | Level 1 |\n|--|--|\n| Name | Prompt |\n| Oar | long oar |\n| Net | torn net |",
        "| Name | Prompt |\n|--|--|\n| Oar | long oar |\n\n| Nets | |\n|--|--|\n| Net | torn net |",
    ] {
        let list = list_of("a.md", text);
        assert_rows(&list, &["Oar=long oar", "Net=torn net"]);
        assert!(!list.notes.concat().contains("not read"), "{text}");
    }
    assert_rows(&list_of("a.md", "| Oar | an oar |\n|--|--|\n| Net | a net |"), &["Oar=an oar", "Net=a net"]);
}

#[test]
fn a_markdown_header_in_unknown_words_is_no_prompt() {
    let table =
        "| Thing | What it should look like |\n|--|--|\n| Oar | long wooden oar |\n| Net | old torn net |\n";
    let list = list_of("a.md", &format!("## Docks\n{table}\n## Boats\n{table}"));
    assert_eq!((list.rows.len(), problem_lines(&list)), (4, vec![2]));
    for text in [format!("{table}\n{SETTINGS}"), format!("{SETTINGS}\n- an oar\n- a net\n- a sail\n")] {
        assert!(error_of("a.md", text).contains("no column in line 1 is called `prompt`"));
    }
}

#[test]
fn a_markdown_table_in_a_cell_is_a_part_of_the_cell() {
    let list = list_of("a.csv", &format!("name,prompt,notes\nNet,a net,\"see\n{OAR}\"\nSail,a sail,"));
    assert_rows(&list, &["Net=a net", "Sail=a sail"]);
}

#[test]
fn a_stacked_table_with_other_columns_is_named() {
    for other in [
        "prompt,name\na net,Net",
        "name,image\nNet,net.png",
        "Character,Role,Prompt\nSkipper,captain,a skipper",
        "Setting,Value\nScale,metres",
        "Name,Weight\nNet,heavy",
    ] {
        for list in
            stacked(&format!("name,prompt\nOar,an oar\n,\nExtras,\n{other}\n\nname,prompt\nSail,a sail"))
        {
            assert_rows(&list, &["Oar=an oar", "Sail=a sail"]);
            assert_note(&list, "(lines 4 to 6)");
        }
    }
}

#[test]
fn a_single_column_and_a_table_are_two_tables() {
    let list = |rows| list_of("a.csv", &format!("prompt\n{}name,prompt\nNet,a net", "an oar\n".repeat(rows)));
    assert_note(&list(2), "`prompt` (lines 1 to 3)");
    assert_note(&list(10), "`name | prompt` (lines 12 to 13)");
}

#[test]
fn a_stacked_table_above_the_header_is_named() {
    for list in stacked("Harbour,\nThing,Look\nNet,a net\n\nname,prompt\nOar,an oar") {
        assert_rows(&list, &["Oar=an oar"]);
        assert_note(&list, "`Thing | Look` (lines 2 to 3)");
    }
}

#[test]
fn stacked_tables_with_the_same_columns_are_one_list() {
    for header in [
        "Asset,Prompt,Tags",
        "Character,Prompt,Role",
        "Character,Description",
        "\nCharacter,Prompt (describe it in detail),",
    ] {
        for list in stacked(&format!("Asset,Prompt,Tags\nOar,an oar,\n{header}\nSkipper,a skipper,")) {
            assert_rows(&list, &["Oar=an oar", "Skipper=a skipper"]);
            assert_eq!(list.notes, [""; 0]);
        }
    }
}

#[test]
fn a_row_that_resembles_a_header_stays_a_row() {
    for row in [
        "Prop,picture,",
        "Sign,text,Prop",
        "Dwarf,miner,",
        ",value,",
        "Screen,command prompt,",
        "Chair,wooden chair,Prompt",
        "Item,seed,",
    ] {
        for gap in ["", "\n"] {
            for list in stacked(&format!("name,prompt,kind\nOar,an oar,\n{gap}{row}\nNet,a net,")) {
                assert_eq!(list.rows.len(), 3, "{row}");
            }
        }
    }
}

#[test]
fn a_header_far_below_copied_cells_is_no_prompt() {
    let text = format!("{}Name\tPrompt\nNet\ta net", "Oar\ta long oar\n".repeat(12));
    assert!(error_of("a.tsv", text).contains("line 13 is the header of another table"));
}

#[test]
fn a_repeated_header_in_unknown_words_is_no_prompt() {
    let rows = "Airo\tpitkä puinen airo\n".repeat(4);
    let list = list_of("", &format!("Esine\tKuvaus\n{rows}\nEsine\tKuvaus\n{rows}"));
    assert_eq!((list.rows.len(), problem_lines(&list)), (8, vec![1]));
}

#[test]
fn a_table_of_settings_ends_at_the_next_header() {
    for second in [
        "\nname,triangles",
        "name,triangles",
        "\nCreature,polycount",
        "Creature,Value",
        "name,LOD0 tris",
        "\nModel,Faces",
        "\nname,height (m)",
    ] {
        for list in stacked(&format!("name,height\nmug,90\n{second}\npot,5000\npan,3000\n")) {
            assert_eq!((list.rows.len(), problem_lines(&list)), (1, vec![]), "{second}");
            assert_note(&list, "tables that are not read");
        }
    }
}

#[test]
fn a_row_of_settings_with_the_name_of_a_column_is_no_header() {
    for text in [
        "name,tags,notes\nmug,kitchen,\nframe,picture,status\npot,prop,\n",
        "name,height,category\nmug,9 cm,prop\n\npot,8 cm,prop\nitem,3 cm,item\n",
        "name,height\nmug,90\n\npot,.5 m\npan,30\n",
        "name,generator,source\nmug,fal,x\n\npot,meshy,prompt\npan,fal,x\n",
    ] {
        assert_eq!(list_of("a.csv", text).rows.len(), 3, "{text}");
    }
}

#[test]
fn the_header_of_a_table_of_settings_is_no_prompt() {
    for header in ["Asset,Height (cm)", "Model,height", "Asset,Tags", "Title,Generator"] {
        for list in stacked(&format!("name,prompt\nOar,an oar\n\n{header}\nOar,nine\n")) {
            assert_rows(&list, &["Oar=an oar"]);
            assert_note(&list, "(lines 4 to 5)");
        }
    }
}

#[test]
fn a_row_with_the_names_of_other_columns_is_no_header() {
    for row in [
        "frame,picture,prompt",
        "\nbarrel,barrel,prompt",
        "\nsword,longsword,check prompt",
        "\ngen01,generator,prop",
        "\nseed,sunflower seed,item",
    ] {
        let list = list_of("a.csv", &format!("name,prompt,source\nOar,an oar,x\n{row}\nNet,a net,x\n"));
        assert_eq!(list.rows.len(), 3, "{row}");
    }
}

#[test]
fn a_header_with_its_prompt_in_another_column_needs_no_empty_line() {
    let list = list_of("a.csv", "name,prompt,notes\nOar,an oar,x\nCreature,Type,Prompt\nOrc,enemy,an orc\n");
    assert_rows(&list, &["Oar=an oar"]);
}

#[test]
fn a_table_of_tags_ends_at_a_header_with_an_unknown_name_column() {
    for header in ["Model,Height (cm)", "Creature,Prompt"] {
        let list = list_of("a.csv", &format!("name,tags\n{}\n{header}\npot,8\n", "mug,kitchen\n".repeat(12)));
        assert_eq!(list.rows.len(), 12, "{header}");
    }
}

#[test]
fn a_category_that_also_names_a_column_starts_no_header() {
    assert_eq!(list_of("a.csv", "category,prompt\nProp,Mug\n\nProp,Generator\nProp,Lamp\n").rows.len(), 3);
}
