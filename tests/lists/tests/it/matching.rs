//! Rule 1: which batch a list continues.

use sn17_list_model::{Folder, Run, Target};

use crate::steps::{correct, download, files, list, make, start, submit};

#[test]
fn similar_lists_keep_their_objects_and_share_equal_rows() {
    let (mut team, mut summer, mut winter) = start();
    let rows = list("summer", "name,prompt;rock,rock;fence,fence;tree,oak");
    make(&mut team, &mut summer, &rows);
    make(&mut team, &mut winter, &list("winter", "name,prompt;rock,rock;fence,fence;tree,fir"));
    make(&mut team, &mut summer, &rows);

    assert_eq!(files(&team, &summer), ["fence: fence", "rock: rock", "tree: oak"]);
    assert_eq!(team.bill(), 4);
}

#[test]
fn sheets_share_a_folder_but_no_batch() {
    let (mut team, mut folder, _) = start();
    make(&mut team, &mut folder, &list("kit/castle", "name,prompt;gate,portcullis;wall,stone"));
    make(&mut team, &mut folder, &list("kit/space", "name,prompt;gate,airlock;pod,pod"));

    assert_eq!(files(&team, &folder), ["gate-2: airlock", "gate: portcullis", "pod: pod", "wall: stone"]);
}

#[test]
fn a_renamed_list_corrects_the_folder_s_batch_only_on_request() {
    let (mut team, mut props, _) = start();
    make(&mut team, &mut props, &list("kit-1", "name,prompt;rock,rock;fence,fence;tree,oak"));
    let renamed = list("kit-2", "name,prompt;rock,rock;fence,fence;tree,fir");
    let plan = team.plan(&props, &renamed);
    assert_eq!((plan.batch, plan.may_correct), (None, Some(0)));
    make(&mut team, &mut props, &Run { target: Target::Batch(0), ..renamed });
    assert_eq!(files(&team, &props), ["fence: fence", "rock: rock", "tree: fir"]);
}

#[test]
fn a_new_list_in_one_folder_shares_equal_files_until_its_rows_change() {
    let (mut team, mut props, _) = start();
    let summer = list("summer", "name,prompt;rock,rock;fence,fence;tree,oak");
    make(&mut team, &mut props, &summer);
    let winter = list("winter", "name,prompt;rock,rock;fence,fence;tree,fir");
    make(&mut team, &mut props, &winter);
    assert_eq!(files(&team, &props), ["fence: fence", "rock: rock", "tree-2: fir", "tree: oak"]);

    let plan = make(&mut team, &mut props, &list("winter", "name,prompt;rock,ice;wall,fence;tree,fir"));
    assert_eq!((plan.may_correct, make(&mut team, &mut props, &summer).files), (None, Vec::new()));
    assert_eq!(
        files(&team, &props),
        ["fence: fence", "rock-2: ice", "rock: rock", "tree-2: fir", "tree: oak", "wall: fence"]
    );
}

#[test]
fn a_namesake_with_other_prompts_leaves_another_folder_s_objects_alone() {
    let (mut team, mut forest, mut desert) = start();
    let props = |tree| list("props", &format!("name,prompt;crate,crate;tree,{tree}"));
    make(&mut team, &mut forest, &props("oak"));
    assert_eq!(make(&mut team, &mut desert, &props("palm")).may_correct, Some(0));
    assert_eq!(make(&mut team, &mut desert, &props("cactus")).may_correct, None);
    make(&mut team, &mut forest, &props("oak"));
    assert_eq!(files(&team, &forest), ["crate: crate", "tree: oak"]);
    assert_eq!(files(&team, &desert), ["crate: crate", "tree: cactus"]);
    assert_eq!((team.batches.len(), team.bill()), (2, 4));
}

#[test]
fn one_common_name_does_not_join_lists_in_a_folder() {
    let (mut team, mut props, _) = start();
    make(&mut team, &mut props, &list("castle", "name,prompt;door,oak;wall,stone;well,well;cart,cart"));
    make(&mut team, &mut props, &list("space", "name,prompt;door,airlock;pod,pod"));
    assert!(files(&team, &props).contains(&"door: oak".to_owned()), "{:?}", files(&team, &props));
}

#[test]
fn another_sheet_does_not_take_over_a_released_batch() {
    let (mut team, mut folder, _) = start();
    make(&mut team, &mut folder, &list("kit", "name,prompt;gate,portcullis;wall,stone"));
    make(&mut team, &mut folder, &list("kit/space", "name,prompt;gate,airlock;pod,pod"));
    make(&mut team, &mut folder, &list("kit/castle", "name,prompt;gate,portcullis;wall,stone"));
    assert_eq!(files(&team, &folder), ["gate-2: airlock", "gate: portcullis", "pod: pod", "wall: stone"]);
}

#[test]
fn the_second_sheet_of_a_released_batch_starts_a_batch_for_free() {
    let (mut team, mut folder, _) = start();
    let (castle, space) = ("name,prompt;crate,crate;wall,stone", "name,prompt;crate,crate;pod,pod");
    make(&mut team, &mut folder, &list("kit", castle));
    make(&mut team, &mut folder, &list("kit", space));
    make(&mut team, &mut folder, &list("kit/castle", castle));
    make(&mut team, &mut folder, &list("kit/space", space));
    assert_eq!((team.batches.len(), team.bill()), (2, 3));
    assert_eq!(files(&team, &folder), ["crate: crate", "pod: pod", "wall: stone"]);
}

#[test]
fn a_downloaded_folder_knows_its_batch() {
    let (mut team, mut folder, _) = start();
    make(&mut team, &mut Folder::default(), &list("kit", "name,prompt;mug,mug;pot,pot"));
    download(&team, &mut folder);
    make(&mut team, &mut folder, &list("kit-v2", "name,prompt;mug,mug;pot,pot"));
    assert_eq!(files(&team, &folder), ["mug: mug", "pot: pot"]);
}

#[test]
fn correcting_every_queued_row_in_the_web_ui_pays_once() {
    let (mut team, mut browser, _) = start();
    submit(&mut team, &mut browser, &list("kit", "name,prompt;rock,mosy rock;log,mosy log"));
    make(&mut team, &mut browser, &list("kit", "name,prompt;rock,mossy rock;log,mossy log"));
    assert_eq!((team.bill(), team.batches.len()), (2, 1));
}

#[test]
fn a_renamed_list_keeps_its_batch_after_a_correction_elsewhere() {
    let (mut team, mut folder, _) = start();
    let rows = "name,prompt;pot,pot;gem,red";
    make(&mut team, &mut folder, &list("kit", rows));
    team.redo(1, Some("blue"));
    make(&mut team, &mut folder, &list("kit-final", rows));
    assert_eq!(files(&team, &folder), ["gem: blue", "pot: pot"]);
}

#[test]
fn a_similar_sheet_does_not_edit_a_released_batch_that_another_sheet_continues() {
    let (mut team, mut castle, mut space) = start();
    let rows = "name,prompt;crate,crate;rock,rock;gate,portcullis";
    make(&mut team, &mut castle, &list("kit", rows));
    make(&mut team, &mut castle, &list("kit/castle", rows));
    make(&mut team, &mut space, &list("kit/space", "name,prompt;crate,crate;rock,rock;gate,airlock"));
    make(&mut team, &mut castle, &list("kit/castle", rows));
    assert_eq!(files(&team, &castle), ["crate: crate", "gate: portcullis", "rock: rock"]);
}

#[test]
fn a_renamed_sheet_and_an_export_continue_their_batch() {
    let (mut team, mut folder, _) = start();
    let gate = |name, prompt| list(name, &format!("name,prompt;wall,stone;gate,{prompt}"));
    make(&mut team, &mut folder, &gate("kit/castle", "oak"));
    let mut renamed = gate("kit/fort", "iron");
    renamed.list.other_sheets.retain(|sheet| sheet != "castle");
    correct(&mut team, &mut Folder::default(), &renamed);
    correct(&mut team, &mut Folder::default(), &gate("kit", "steel"));
    assert_eq!(team.batches.len(), 1);
}
