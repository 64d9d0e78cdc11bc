//! Records that are hard to tell apart as a header or a row.

use super::several_tables::{assert_rows, stacked};
use super::{assert_note, list_of};

#[test]
fn a_header_with_a_certain_heading_in_any_column_is_no_prompt() {
    for header in [
        "\nCreature,Faction,Meshy prompt",
        "\nAsset,Room,Height (cm)",
        "\nName,Asset type,Prompt",
        "\nItem,Material,Description",
        "\nCreature,Role,Prompt,Notes for the art team",
        "Asset,Triangles,",
        "\nAll creatures of the harbour,,\nCreature,Faction,Prompt",
        "Creatures,,\nCreature,Faction,Prompt",
    ] {
        for list in stacked(&format!("Name,Prompt,Notes\nOar,an oar,\nNet,a net,\n{header}\nOrc,Horde,green"))
        {
            assert_eq!(super::rows(&list), ["Oar=an oar", "Net=a net"], "{header}");
            assert_note(&list, "tables that are not read");
        }
    }
}

#[test]
fn a_value_that_suits_its_column_marks_no_header() {
    for (columns, first, row) in [
        ("Done", "Done", "\nBarrel01,barrel,Done"),
        ("Done", "", "\nBarrel01,Barrel,Done"),
        ("Done", "", "Gen01,generator,Done"),
        ("Source", "", "\nBarrel01,barrel,Prompt"),
        ("Source", "Prompt", "\nLamp,Desk lamp,Prompt"),
        ("Notes", "", "\nLamp,Brass lamp,Needs prompt"),
        ("Notes", "", "\nLamp,Lantern,Needs prompt"),
        ("Notes", "", "Lamp,,\nNet,Fishing net,Tweak prompt"),
        ("Notes", "", "\nLamp,Brass lamp (same prompt as the desk lamp),"),
        ("Notes", "", "Roof,Triangles,"),
        ("Height", "2 m", "\nLamp,Needs prompt,40 cm"),
    ] {
        for list in stacked(&format!("Name,Prompt,{columns}\nOar,an oar,{first}\n{row}\nNet,a net,")) {
            assert_eq!(list.rows.len(), 3, "{row}");
        }
    }
}

#[test]
fn a_section_header_that_may_be_an_object_is_named() {
    for header in ["Terminal,Command prompt", "Hero,Meshy prompt", "Prop,Button prompt"] {
        let list = list_of("a.csv", &format!("Name,Prompt\nOar,an oar\n\n{header}\nMug,a mug"));
        assert_rows(&list, &["Oar=an oar", "Mug=a mug"]);
        assert_note(&list, &format!("header of a section: `{}` (line 4)", header.replace(',', " | ")));
    }
}

#[test]
fn a_section_may_have_a_title_or_name_an_ignored_column() {
    for start in ["Prompts (kitchen),,", "Name,Prompt,Notes"] {
        let rows = "Oar,an oar,\n".repeat(12);
        let list = list_of("a.csv", &format!("Name,Prompt,\n{rows},,\n{start}\nMug,a mug,\nPot,a pot,"));
        assert_eq!(list.rows.len(), 14, "{start}");
    }
}

#[test]
fn a_row_of_a_table_that_is_not_read_does_not_resume_the_list() {
    let list = list_of("a.csv", "Name,Prompt\nOar,an oar\n\nSetting,Value\nInput,Prompt\nFormat,glb");
    assert_rows(&list, &["Oar=an oar"]);
}

#[test]
fn any_column_of_settings_ends_at_a_header() {
    for (column, value, header) in [
        ("seed", "1", "model,faces"),
        ("seed", "1", "Model,LOD0 tris"),
        ("height", "90", "model,faces"),
        ("height", "90", "Model,LOD0 tris"),
        ("tags", "kitchen", "Model,Triangles"),
        ("tags", "kitchen", "Setting,Value"),
        ("generator", "fal", "Setting,Value"),
    ] {
        let list = list_of("a.csv", &format!("name,{column}\nmug,{value}\n\n{header}\npot,5000"));
        assert_eq!(list.rows.len(), 1, "{header} below {column}");
        assert_note(&list, "tables that are not read");
    }
}

#[test]
fn a_loosely_written_setting_does_not_end_its_table() {
    for row in ["pot,Varies,", "pot,Same as mug,", "Pot,NULL,", "pot,,height?"] {
        let list = list_of("a.csv", &format!("name,height,notes\nmug,90,\n\n{row}\npan,30,"));
        assert_eq!(list.rows.last().map(|row| row.line), Some(5), "{row}");
    }
}

#[test]
fn a_header_that_shares_a_column_or_says_prompt_is_no_prompt() {
    for text in [
        "Name,Prompt,Artist\nOar,an oar,Bo\n\nSound,File,Artist\nSplash,splash.wav,Bo",
        "Name,Prompt,Height\nOar,an oar,90\n\nCharacter,Prompt,3D artist\nOrc,an orc,",
    ] {
        assert_rows(&list_of("a.csv", text), &["Oar=an oar"]);
    }
    assert_rows(&list_of("a.csv", "Prompt,Notes\nan oar,\n\nAI prompt,\na mug,blue"), &["an oar", "a mug"]);
}

#[test]
fn a_header_above_the_chosen_header_is_named() {
    let list = list_of("a.csv", "Item,AI prompt,Source\nChair,old chair,Prompt\nBench,oak bench,Scan");
    assert_note(&list, "`Item | AI prompt | Source` (line 1)");
}
