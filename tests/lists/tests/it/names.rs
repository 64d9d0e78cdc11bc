//! Rule 3: names, renames and identical rows.

use sn17_list_model::{Field, Folder, State};

use crate::steps::{correct, download, end_job, files, into_first_batch, list, make, start};

#[test]
fn a_numbered_row_is_reused_by_its_name() {
    let (mut team, mut kitchen, mut office) = start();
    make(&mut team, &mut kitchen, &list("kitchen", "name,prompt;mug,red;mug,blue;mug,blue"));
    make(&mut team, &mut office, &list("office", "name,prompt;mug,blue"));

    assert_eq!(files(&team, &kitchen), ["mug-2: blue", "mug-3: blue", "mug: red"]);
    assert_eq!(team.bill(), 3);
}

#[test]
fn renaming_and_swapping_are_free() {
    let (mut team, mut folder, _) = start();
    for rows in ["cup,pot;pot,cup", "pot,pot;cup,cup", "pan,pot;cup,cup"] {
        make(&mut team, &mut folder, &list("kit", &format!("name,prompt;{rows}")));
    }

    assert_eq!(files(&team, &folder), ["cup: cup", "pan: pot"]);
    assert_eq!(team.bill(), 2);
}

#[test]
fn a_rename_elsewhere_outlasts_the_list() {
    let (mut team, mut folder, _) = start();
    let rows = list("kit", "name,prompt;bicycle,bike");
    make(&mut team, &mut folder, &rows);
    team.edit(0, Field::Name, "bike");
    make(&mut team, &mut folder, &rows);

    assert_eq!(files(&team, &folder), ["bike: bike"]);
}

#[test]
fn a_list_in_the_web_ui_renames_an_asset() {
    let (mut team, mut zip, _) = start();
    make(&mut team, &mut Folder::default(), &list("kit", "name,prompt;bicycle,bike;pot,pot"));
    correct(&mut team, &mut Folder::default(), &list("kit", "name,prompt;bike,bike;pot,pot"));
    download(&team, &mut zip);
    assert_eq!(files(&team, &zip), ["bike: bike", "pot: pot"]);
}

#[test]
fn a_reused_list_of_additions_renames_no_absent_row() {
    let (mut team, mut folder, _) = start();
    make(&mut team, &mut folder, &list("kit", "name,prompt;pot,pot"));
    make(&mut team, &mut folder, &into_first_batch(list("extra", "name,prompt;rock1,rock")));
    make(&mut team, &mut folder, &into_first_batch(list("extra", "name,prompt;lamp,lamp")));
    make(&mut team, &mut folder, &into_first_batch(list("extra", "name,prompt;rock2,rock")));
    assert!(files(&team, &folder).contains(&"rock1: rock".to_owned()), "{:?}", files(&team, &folder));
}

#[test]
fn a_second_rock_is_another_object_in_a_list_of_additions() {
    let (mut team, mut folder, _) = start();
    make(&mut team, &mut folder, &list("kit", "name,prompt;rock1,rock"));
    make(&mut team, &mut folder, &into_first_batch(list("extra", "name,prompt;rock2,rock")));
    make(&mut team, &mut folder, &list("kit", "name,prompt;rock1,rock;rock2,rock"));
    assert_ne!(folder.files[&0].task, folder.files[&1].task);
}

#[test]
fn a_freed_name_reaches_the_folder() {
    let (mut team, mut folder, _) = start();
    make(&mut team, &mut folder, &list("kit", "name,prompt;lamp_new,neon;lamp,brass"));
    team.edit(1, Field::Name, "lamp_old");
    team.edit(0, Field::Name, "lamp");
    download(&team, &mut folder);
    download(&team, &mut folder);
    assert_eq!(files(&team, &folder), ["lamp: neon", "lamp_old: brass"]);
}

#[test]
fn a_list_of_corrections_does_not_reorder_duplicate_names() {
    let (mut team, mut folder, _) = start();
    make(&mut team, &mut folder, &list("kit", "name,prompt;pot,pot;mug,red;mug,blue"));
    make(&mut team, &mut folder, &into_first_batch(list("fixes", "name,prompt,tags;mug,blue,hero")));
    make(&mut team, &mut folder, &list("kit", "name,prompt;pot,pot;mug,red matte;mug,blue matte"));
    assert_eq!(files(&team, &folder), ["mug-2: blue matte", "mug: red matte", "pot: pot"]);
}

#[test]
fn a_list_without_a_name_column_renames_nothing() {
    let (mut team, mut folder, _) = start();
    make(&mut team, &mut folder, &list("kit", "name,prompt;SM_Mug,a mug"));
    make(&mut team, &mut folder, &list("kit", "prompt;a mug"));
    assert_eq!(files(&team, &folder), ["SM_Mug: a mug"]);
}

#[test]
fn a_rename_is_free_after_a_colleague_s_shorter_copy() {
    let (mut team, mut ann, mut ben) = start();
    make(&mut team, &mut ann, &list("kit", "name,prompt;pot,pot;bicycle,bike"));
    make(&mut team, &mut ben, &list("kit", "name,prompt;pot,pot"));
    make(&mut team, &mut ann, &list("kit", "name,prompt;pot,pot;bike,bike"));
    assert_eq!(team.bill(), 2);
    assert_eq!(files(&team, &ann), ["bike: bike", "pot: pot"]);
}

#[test]
fn renumbering_after_a_deleted_row_is_free() {
    let (mut team, mut folder, _) = start();
    make(&mut team, &mut folder, &list("kit", "name,prompt;rock1,flat;rock2,tall;rock3,round"));
    team.redo(1, None);
    end_job(&mut team, 3, State::Failed);
    let plan = make(&mut team, &mut folder, &list("kit", "name,prompt;rock1,tall;rock2,round"));
    assert_eq!(plan.paid_calls_max, 0);
    assert_eq!(files(&team, &folder), ["rock1: tall", "rock2: round", "rock3: round"]);
}

#[test]
fn a_namesake_renames_its_own_rows_but_no_addition() {
    let (mut team, mut ann, mut ben) = start();
    make(&mut team, &mut ann, &list("kit", "name,prompt;pot,pot;bicycle,bike"));
    make(&mut team, &mut ann, &list("kit", "name,prompt;pot,pot"));
    make(&mut team, &mut ann, &into_first_batch(list("extra", "name,prompt;rock1,rock")));
    correct(&mut team, &mut ben, &list("kit", "name,prompt;pot,pot;bike,bike;rock2,rock"));
    download(&team, &mut ann);
    assert_eq!(files(&team, &ann), ["bike: bike", "pot: pot", "rock1: rock", "rock2: rock"]);
}

#[test]
fn a_task_is_lent_only_under_the_names_that_it_has_had() {
    let (mut team, mut folder, _) = start();
    for row in ["cup,red", "cup,blue", "mug,blue", "mug,green"] {
        make(&mut team, &mut folder, &list("kit", &format!("name,prompt;pot,pot;{row}")));
    }
    let is_lent = |row| {
        team.plan(&Folder::default(), &list("other", &format!("name,prompt;{row}"))).paid_calls_max == 0
    };

    assert_eq!(["cup,red", "cup,blue", "mug,blue", "mug,green"].map(is_lent), [true; 4]);
    assert_eq!(["mug,red", "cup,green"].map(is_lent), [false; 2]);
}

#[test]
fn a_selected_version_is_lent_under_the_asset_s_new_name() {
    let (mut team, mut ann, ben) = start();
    for row in ["cup,red", "cup,blue", "mug,blue"] {
        make(&mut team, &mut ann, &list("kit", &format!("name,prompt;{row}")));
    }
    team.select(0, 0);
    assert_eq!(team.plan(&ben, &list("other", "name,prompt;mug,red")).paid_calls_max, 0);
}

#[test]
fn a_file_whose_object_is_in_the_trash_is_renamed() {
    let (mut team, mut folder, _) = start();
    make(&mut team, &mut folder, &list("kit", "name,prompt;cup,red"));
    team.trash(0);
    make(&mut team, &mut folder, &list("kit", "name,prompt;mug,red"));
    assert_eq!(files(&team, &folder), ["mug: red"]);
}

#[test]
fn a_numbered_file_does_not_take_the_name_of_a_later_row() {
    let (mut team, mut folder, _) = start();
    make(&mut team, &mut folder, &list("kitchen", "name,prompt;mug,red"));
    make(&mut team, &mut folder, &list("office", "name,prompt;mug,blue;mug,green"));
    assert_eq!(files(&team, &folder), ["mug-2: green", "mug-3: blue", "mug: red"]);
}

#[test]
fn a_renamed_and_replaced_file_is_kept_under_its_new_name() {
    let (mut team, mut folder, _) = start();
    make(&mut team, &mut folder, &list("kit", "name,prompt,size;cup,red,20"));
    make(&mut team, &mut folder, &list("kit", "name,prompt,size;mug,red,50"));
    assert_eq!((folder.previous[0].name.as_str(), folder.previous[0].size.as_str()), ("mug", "20"));
}
