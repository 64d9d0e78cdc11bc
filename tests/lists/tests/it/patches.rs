//! Rule 2: edits, reverts and conflicts.

use sn17_list_model::{Field, Folder, Run};

use crate::steps::{correct, download, files, into_first_batch, list, make, start};

#[test]
fn corrections_keep_the_settings_and_outlast_the_main_list() {
    let (mut team, mut folder, _) = start();
    make(&mut team, &mut folder, &list("kit", "name,prompt,size;crate,old,50"));
    make(&mut team, &mut folder, &into_first_batch(list("fixes", "name,prompt;crate,new")));
    assert_eq!(files(&team, &folder), ["crate: new 50"]);

    make(&mut team, &mut folder, &list("kit", "name,prompt,size;crate,old,70"));

    assert_eq!(files(&team, &folder), ["crate: new 70"]);
    assert_eq!(team.bill(), 2);
}

#[test]
fn an_old_copy_conflicts_until_it_overrides() {
    let (mut team, mut ann, mut ben) = start();
    let old = list("kit", "name,prompt,size;door,door,200");
    make(&mut team, &mut ann, &old);
    make(&mut team, &mut ann, &list("kit", "name,prompt,size;door,door,2000"));

    for _ in 0..2 {
        assert!(make(&mut team, &mut ben, &old).rows[0].changes[0].is_conflict);
        assert_eq!(files(&team, &ben), ["door: door 2000"]);
    }
    make(&mut team, &mut ben, &Run { overrides_conflicts: true, ..old });
    assert_eq!(files(&team, &ben), ["door: door 200"]);
}

#[test]
fn a_revert_restores_every_field_for_free() {
    let (mut team, mut folder, _) = start();
    for row in ["red,100", "blue,900", "red,100"] {
        make(&mut team, &mut folder, &list("kit", &format!("name,prompt,size;gem,{row}")));
    }

    assert_eq!(files(&team, &folder), ["gem: red 100"]);
    assert_eq!(team.bill(), 2);
}

#[test]
fn a_copy_that_is_newer_but_still_outdated_undoes_nothing() {
    let (mut team, mut ann, mut ben) = start();
    let door = |size| list("kit", &format!("name,prompt,size;door,door,{size}"));
    make(&mut team, &mut ann, &door(20));
    make(&mut team, &mut ben, &door(20));
    make(&mut team, &mut ann, &door(200));
    make(&mut team, &mut ann, &door(2000));
    make(&mut team, &mut ben, &door(200));
    download(&team, &mut ann);
    assert_eq!(files(&team, &ann), ["door: door 2000"]);
}

#[test]
fn a_newer_but_outdated_copy_does_not_undo_a_prompt() {
    let (mut team, mut ann, mut ben) = start();
    let gem = |prompt| list("kit", &format!("name,prompt;pot,pot;gem,{prompt}"));
    make(&mut team, &mut ann, &gem("red"));
    make(&mut team, &mut ben, &gem("red"));
    make(&mut team, &mut ann, &gem("green"));
    make(&mut team, &mut ann, &gem("blue"));
    make(&mut team, &mut ben, &gem("green"));
    make(&mut team, &mut ann, &gem("blue"));
    assert_eq!(files(&team, &ann), ["gem: blue", "pot: pot"]);
}

#[test]
fn an_empty_cell_clears_a_setting_without_a_folder() {
    let (mut team, _, _) = start();
    make(&mut team, &mut Folder::default(), &list("kit", "name,prompt,size;door,door,200"));
    correct(&mut team, &mut Folder::default(), &list("kit", "name,prompt,size;door,door,"));
    assert_eq!(team.assets[0].values[&Field::Size], "");
}

#[test]
fn a_row_with_an_outdated_prompt_buys_nothing() {
    let (mut team, mut ann, mut ben) = start();
    make(&mut team, &mut ann, &list("kit", "name,prompt,seed;gem,red,1"));
    make(&mut team, &mut ann, &list("kit", "name,prompt,seed;gem,blue,1"));
    let plan = make(&mut team, &mut ben, &list("kit", "name,prompt,seed;gem,red,2"));
    assert_eq!(plan.paid_calls_max, 0, "{:?}", plan.rows);
}

#[test]
fn an_edit_that_was_held_back_applies_once_the_conflict_is_resolved() {
    let (mut team, mut ann, mut ben) = start();
    let gem = |cells| list("kit", &format!("name,prompt,seed;pot,pot,;gem,{cells}"));
    make(&mut team, &mut ann, &gem("red,1"));
    make(&mut team, &mut ann, &gem("red,2"));
    make(&mut team, &mut ben, &gem("blue,1"));
    make(&mut team, &mut ben, &gem("blue,2"));
    assert_eq!(files(&team, &ben), ["gem: blue 2", "pot: pot"]);
}

#[test]
fn undoing_a_seed_restores_the_first_object() {
    let (mut team, mut folder, _) = start();
    for seed in ["", "7", ""] {
        make(&mut team, &mut folder, &list("kit", &format!("name,prompt,seed;gem,gem,{seed}")));
    }
    assert_eq!(files(&team, &folder), ["gem: gem"]);
}

#[test]
fn a_revert_takes_effect_once_its_object_is_restored() {
    let (mut team, mut folder, _) = start();
    let red = list("kit", "name,prompt;gem,red");
    make(&mut team, &mut folder, &red);
    make(&mut team, &mut folder, &list("kit", "name,prompt;gem,blue"));
    team.trash(0);
    make(&mut team, &mut folder, &red);
    team.restore(0);
    make(&mut team, &mut folder, &red);
    assert_eq!(files(&team, &folder), ["gem: red"]);
}

#[test]
fn a_row_that_the_list_had_dropped_reverts_nothing() {
    let (mut team, mut folder, _) = start();
    for rows in [";gem,red", ";gem,blue", "", ";gem,red"] {
        make(&mut team, &mut folder, &list("kit", &format!("name,prompt;pot,pot{rows}")));
    }
    assert_eq!(files(&team, &folder), ["gem: blue", "pot: pot"]);
}

#[test]
fn an_absent_image_column_keeps_the_image() {
    let (mut team, mut folder, _) = start();
    make(&mut team, &mut folder, &list("kit", "name,prompt;mug,photo1"));
    let mut with_prompt = list("kit", "name,prompt,size;mug,mug,90");
    with_prompt.list.keeps_images = true;
    make(&mut team, &mut folder, &with_prompt);
    assert_eq!((files(&team, &folder), team.bill()), (vec!["mug: photo1 90".to_owned()], 1));
}
