use sn17_teams::model::asset::MeshSettings;
use sn17_teams::model::asset::field::Field;
use sn17_teams::model::mesh_export::Origin;

use super::{assert_note, error_of, list_of};

fn mesh_of(heading: &str, cell: &str) -> MeshSettings {
    list_of("a.tsv", &format!("prompt\t{heading}\nan oar\t{cell}")).rows[0].mesh
}

#[test]
fn a_length_has_its_unit_in_the_cell_or_the_header() {
    for (heading, cell) in [
        ("height", "1250"),
        ("height", "1,250"),
        ("height", "1 250 mm"),
        ("Height", "125cm"),
        ("height", "1.25 M"),
        ("height", "1,250 metres"),
        ("Height (m)", "1,25"),
        ("height_cm", "125"),
        ("Height in m", "1250 mm"),
    ] {
        assert_eq!(mesh_of(heading, cell).height, Some(1250.0), "{heading}: {cell}");
    }
    assert_eq!(mesh_of("Size [in]", "10").size, Some(254.0));
    assert_eq!(mesh_of("size", "10").size, Some(10.0));
    assert_eq!(mesh_of("size (mm)", "2.1").size, Some(2.1));
    for (heading, cell) in [("size", "0"), ("size", "-5"), ("Size (MB)", "20")] {
        assert_eq!(mesh_of(heading, cell), MeshSettings::default(), "{heading}: {cell}");
    }
}

#[test]
fn a_bare_length_takes_the_unit_of_its_row() {
    let table = "prompt,Height,Unit\na chair,90,cm\na door,2,M\na mug,80 mm,in\na net,,cm";
    let list = list_of("a.csv", table);
    let heights = Vec::from_iter(list.rows.iter().map(|row| row.mesh.height));
    assert_eq!(heights, [Some(900.0), Some(2000.0), Some(80.0), None]);
    assert_eq!(list.notes, [""; 0]);
    assert_eq!(mesh_of("Height (cm)\tUnit", "90\tm").height, Some(900.0));
    assert_eq!(mesh_of("Size\tSize unit\tHeight\tHeight unit", "2\tm\t90\tcm").height, Some(900.0));
    assert_eq!(mesh_of("Height\tSize unit", "90\tcm").height, Some(900.0));
    assert!(error_of("a.csv", format!("{table}\na pot,75,")).contains("line 6 has the unclear length `75`"));
    assert_note(&list_of("a.csv", "prompt,Unit\nan orc,Warrior"), "columns that are ignored: Unit");
}

#[test]
fn an_unclear_length_stops_the_reader() {
    for cell in ["2.1", "0,75", "9.9", "1.250", "2x3 m", "1001 m", "5'6\"", "about 900", "~40 cm", "９００"]
    {
        let error = error_of("a.tsv", format!("prompt\theight\nan oar\t90\na door\t{cell}"));
        assert!(error.contains(&format!("line 3 has the unclear length `{cell}`")), "{error}");
    }
}

#[test]
fn a_budget_and_a_pivot_are_read_as_people_write_them() {
    for cell in ["2500", "2,500", "2.500", "2'500", "2500.0", "2.5k", "2,5 K", "<= 2.5k tris"] {
        assert_eq!(mesh_of("Tri count", cell).triangles, Some(2500), "{cell}");
    }
    let budgets =
        ["99", "100", "10M", "10000001", "2-5k", "low"].map(|cell| mesh_of("triangles", cell).triangles);
    assert_eq!(budgets, [None, Some(100), Some(10_000_000), None, None, None]);
    assert_eq!(mesh_of("Pivot", "Bottom-centre").origin, Some(Origin::Base));
    assert_eq!(mesh_of("origin", "Centre").origin, Some(Origin::Center));
}

#[test]
fn an_unusable_setting_is_named_and_its_row_is_kept() {
    let list = list_of("a.csv", "prompt,size,height,origin\nan oar,large,,Norway\na net,2 m,30,");
    assert_eq!(list.rows[1].mesh, MeshSettings { height: Some(30.0), ..MeshSettings::default() });
    for words in ["`large` (line 2)", "`Norway` (line 2)", "has a height: `2 m` (line 3)"] {
        assert_note(&list, words);
    }
}

#[test]
fn only_an_empty_cell_clears_a_setting() {
    let list = list_of("a.csv", "prompt,tags,height,triangles\nan oar,,,\na mast,#REF!,tall,many\n");
    assert_eq!(list.rows[0].clear, [Field::Tags, Field::Triangles, Field::Size]);
    assert_eq!(list.rows[1].clear, []);
}
