//! Rule 3: what `--generator` and `--seed` change.

use sn17_list_model::{Field, Folder, State};

use crate::steps::{
    buy, correct, download, end_job, files, generate, list, make, start, submit, with_generator,
};

#[test]
fn other_flags_buy_objects_only_for_a_folder_without_them() {
    let (mut team, mut first, mut second) = start();
    let rows = list("kit", "name,prompt;mug,mug");
    make(&mut team, &mut first, &with_generator(&rows, "alpha"));
    make(&mut team, &mut second, &with_generator(&rows, "beta"));

    assert!(make(&mut team, &mut first, &with_generator(&rows, "beta")).rows[0].ignores_flags);
    make(&mut team, &mut second, &rows);

    assert_eq!([files(&team, &first), files(&team, &second)], [["mug: mug alpha"], ["mug: mug beta"]]);
    assert_eq!(team.bill(), 2);
}

#[test]
fn changing_the_flag_of_a_queued_list_pays_once() {
    let (mut team, mut ann, _) = start();
    let rows = list("kit", "name,prompt;mug,mug");
    submit(&mut team, &mut ann, &with_generator(&rows, "alpha"));
    make(&mut team, &mut ann, &with_generator(&rows, "beta"));
    assert_eq!(team.bill(), 1);
}

#[test]
fn leaving_a_generator_without_credit_ends_the_wait() {
    let (mut team, mut ann, _) = start();
    let rows = list("kit", "name,prompt;mug,mug");
    submit(&mut team, &mut ann, &with_generator(&rows, "broke"));
    submit(&mut team, &mut ann, &with_generator(&rows, "beta"));
    buy(&mut team, 1);
    team.end_job(1, State::Done);
    assert_eq!((team.awaited(0), team.current(0)), (None, Some(1)));
}

#[test]
fn nobody_waits_for_a_colleague_s_other_generator() {
    let (mut team, mut ann, mut ben) = start();
    let rows = list("kit", "name,prompt;mug,mug");
    make(&mut team, &mut ann, &rows);
    submit(&mut team, &mut ben, &with_generator(&rows, "broke"));
    submit(&mut team, &mut ann, &rows);
    assert_eq!(team.awaited(0), None);
}

#[test]
fn a_failed_correction_leaves_a_folder_with_other_flags_alone() {
    let (mut team, mut ann, mut ben) = start();
    let rows = list("kit", "name,prompt;mug,mug");
    make(&mut team, &mut ann, &with_generator(&rows, "alpha"));
    make(&mut team, &mut ben, &with_generator(&rows, "beta"));
    team.redo(0, None);
    end_job(&mut team, 2, State::Failed);
    make(&mut team, &mut ben, &with_generator(&rows, "beta"));
    assert_eq!(files(&team, &ben), ["mug: mug beta"]);
}

#[test]
fn the_team_s_script_gets_the_redone_object_in_a_fresh_checkout() {
    let (mut team, mut ann, mut ben) = start();
    let script = with_generator(&list("kit", "name,prompt;mug,mug"), "alpha");
    make(&mut team, &mut ann, &script);
    team.redo(0, None);
    make(&mut team, &mut ann, &script);
    make(&mut team, &mut ben, &script);
    assert_eq!(ben.files[&0].task, ann.files[&0].task);
}

#[test]
fn the_team_s_script_does_not_buy_a_correction_again() {
    let (mut team, mut ann, mut ben) = start();
    let script = with_generator(&list("kit", "name,prompt;mug,red"), "alpha");
    make(&mut team, &mut ann, &script);
    team.redo(0, Some("blue"));
    generate(&mut team);
    make(&mut team, &mut ben, &script);
    assert_eq!(team.bill(), 2);
}

#[test]
fn a_row_from_the_web_ui_does_not_split_the_script_s_batch() {
    let (mut team, mut ann, mut checkout) = start();
    let script = with_generator(&list("kit", "name,prompt;pot,pot;gem,red"), "alpha");
    make(&mut team, &mut ann, &script);
    correct(&mut team, &mut Folder::default(), &list("kit", "name,prompt;pot,pot;gem,blue;cup,cup"));
    make(&mut team, &mut checkout, &script);
    assert_eq!(files(&team, &checkout), ["gem: blue", "pot: pot alpha"]);
}

#[test]
fn a_correction_without_flags_does_not_land_in_an_experiment() {
    let (mut team, mut ann, mut ben) = start();
    make(&mut team, &mut ann, &list("kit", "name,prompt;pot,pot;gem,red"));
    let experiment = with_generator(&list("kit", "name,prompt;pot,pot;gem,red;cup,cup"), "beta");
    make(&mut team, &mut ben, &experiment);
    correct(&mut team, &mut Folder::default(), &list("kit", "name,prompt;pot,pot;gem,blue;cup,cup"));
    download(&team, &mut ann);
    make(&mut team, &mut ben, &experiment);
    assert_eq!(files(&team, &ben), ["cup: cup beta", "gem: red beta", "pot: pot beta"]);
    assert!(files(&team, &ann).contains(&"gem: blue".to_owned()));
}

#[test]
fn omitting_a_flag_keeps_the_waiting_task() {
    let (mut team, mut folder, _) = start();
    let rows = list("kit", "name,prompt;mug,mug");
    submit(&mut team, &mut folder, &with_generator(&rows, "beta"));
    make(&mut team, &mut folder, &rows);
    assert_eq!((files(&team, &folder), team.tasks.len()), (vec!["mug: mug beta".to_owned()], 1));
}

#[test]
fn flags_do_not_replace_the_task_of_a_row_that_the_list_had_dropped() {
    let (mut team, mut folder, _) = start();
    let rows = list("kit", "name,prompt;pot,pot;mug,mug");
    submit(&mut team, &mut folder, &with_generator(&rows, "alpha"));
    submit(&mut team, &mut folder, &list("kit", "name,prompt;pot,pot"));
    make(&mut team, &mut folder, &with_generator(&rows, "beta"));
    assert_eq!(files(&team, &folder), ["mug: mug alpha", "pot: pot beta"]);
}

#[test]
fn flags_replace_only_the_last_task_that_the_row_has_ordered() {
    let (mut team, mut folder, _) = start();
    let gem =
        |prompt, generator| with_generator(&list("kit", &format!("name,prompt;gem,{prompt}")), generator);
    submit(&mut team, &mut folder, &gem("red", "alpha"));
    buy(&mut team, 0);
    submit(&mut team, &mut folder, &gem("blue", "alpha"));
    submit(&mut team, &mut folder, &gem("red", "alpha"));
    team.end_job(0, State::Waiting);
    make(&mut team, &mut folder, &gem("red", "beta"));
    assert_eq!(files(&team, &folder), ["gem: red alpha"]);
}

#[test]
fn changed_flags_reach_a_row_whose_job_fails_after_the_change() {
    let (mut team, mut folder, _) = start();
    let rows = list("kit", "name,prompt;mug,mug");
    submit(&mut team, &mut folder, &with_generator(&rows, "broke"));
    buy(&mut team, 0);
    submit(&mut team, &mut folder, &with_generator(&rows, "beta"));
    team.end_job(0, State::Waiting);
    submit(&mut team, &mut folder, &with_generator(&rows, "beta"));
    assert_eq!(team.tasks[team.awaited(0).unwrap()].request[&Field::Generator], "beta");
}

#[test]
fn naming_the_generator_that_has_made_an_object_buys_nothing() {
    let (mut team, mut ann, mut ben) = start();
    let rows = list("kit", "name,prompt;mug,mug");
    make(&mut team, &mut ann, &rows);
    assert!(!make(&mut team, &mut ben, &with_generator(&rows, "alpha")).rows[0].ignores_flags);
    make(&mut team, &mut ann, &list("kit", "name,prompt,generator;mug,mug,alpha"));
    assert_eq!(team.batches.len(), 1);
    make(&mut team, &mut Folder::default(), &with_generator(&list("other", "name,prompt;mug,mug"), "alpha"));
    assert_eq!(team.bill(), 1);
}
