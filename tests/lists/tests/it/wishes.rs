//! Rule 4: which jobs are bought, and which version is current.

use sn17_list_model::{Field, Object, State};

use crate::steps::{buy, download, end_job, files, generate, list, make, start, submit};

#[test]
fn replaced_and_removed_rows_are_not_bought() {
    let (mut team, mut folder, _) = start();
    submit(&mut team, &mut folder, &list("kit", "name,prompt;rock,mosy;extra,extra"));
    team.remove(1);
    make(&mut team, &mut folder, &list("kit", "name,prompt;rock,mossy"));

    assert_eq!(team.bill(), 1);
}

#[test]
fn a_shared_task_is_bought_until_its_last_batch_is_cancelled() {
    for (cancelled, bill) in [(1, 1), (2, 0)] {
        let (mut team, mut ann, mut ben) = start();
        submit(&mut team, &mut ann, &list("first", "name,prompt;rock,rock"));
        submit(&mut team, &mut ben, &list("second", "name,prompt;rock,rock"));
        (0..cancelled).for_each(|batch| team.cancel(batch, false));
        generate(&mut team);

        assert_eq!(team.bill(), bill);
    }
}

#[test]
fn an_accepted_result_is_not_bought_again_by_a_colleague() {
    let (mut team, mut ann, mut ben) = start();
    let rows = list("kit", "name,prompt;tiger,tiger");
    submit(&mut team, &mut ann, &rows);
    buy(&mut team, 0);
    team.end_job(0, State::Rejected);
    team.accept(0, 0);
    make(&mut team, &mut ben, &rows);

    assert_eq!((files(&team, &ben).len(), team.bill()), (1, 1));
}

#[test]
fn a_trashed_row_is_not_bought_again() {
    let (mut team, mut ann, mut ben) = start();
    let rows = list("kit", "name,prompt;mug,mug");
    make(&mut team, &mut ann, &rows);
    team.trash(0);

    assert_eq!(make(&mut team, &mut ben, &rows).rows[0].object, Object::InTrash);
}

#[test]
fn clearing_a_generator_without_credit_frees_the_row() {
    let (mut team, mut folder, _) = start();
    submit(&mut team, &mut folder, &list("kit", "name,prompt,generator;gem,gem,broke"));
    submit(&mut team, &mut folder, &list("kit", "name,prompt,generator;gem,gem,"));
    assert!(!team.tasks[team.awaited(0).unwrap()].request.contains_key(&Field::Generator));
}

#[test]
fn correcting_a_queued_text_list_pays_once() {
    let (mut team, mut folder, _) = start();
    submit(&mut team, &mut folder, &list("kit", "prompt;mosy rock;pot"));
    let plan = make(&mut team, &mut folder, &list("kit", "prompt;mossy rock;pot"));
    assert_eq!(team.bill(), 2, "{plan:?}");
}

#[test]
fn correcting_every_line_of_a_queued_text_list_pays_once() {
    let (mut team, mut folder, _) = start();
    submit(&mut team, &mut folder, &list("kit", "prompt;rock;log"));
    make(&mut team, &mut folder, &list("kit", "prompt;low-poly rock;low-poly log"));
    assert_eq!(team.bill(), 2);
}

#[test]
fn a_withdrawn_typo_does_not_replace_the_good_file() {
    let (mut team, mut folder, _) = start();
    make(&mut team, &mut folder, &list("kit", "name,prompt;gem,red"));
    submit(&mut team, &mut folder, &list("kit", "name,prompt;gem,typo"));
    buy(&mut team, 1);
    submit(&mut team, &mut folder, &list("kit", "name,prompt;gem,blue"));
    team.end_job(1, State::Done);
    end_job(&mut team, 2, State::Failed);
    download(&team, &mut folder);
    assert_eq!(files(&team, &folder), ["gem: red"]);
}

#[test]
fn a_failed_correction_does_not_hide_the_only_object() {
    let (mut team, mut folder, _) = start();
    submit(&mut team, &mut folder, &list("kit", "name,prompt;gem,red"));
    buy(&mut team, 0);
    submit(&mut team, &mut folder, &list("kit", "name,prompt;gem,red and shiny"));
    team.end_job(0, State::Done);
    end_job(&mut team, 1, State::Failed);
    download(&team, &mut folder);
    assert_eq!(files(&team, &folder), ["gem: red"]);
}

#[test]
fn accepting_withdraws_a_queued_retry() {
    let (mut team, mut ann, mut ben) = start();
    let rows = list("kit", "name,prompt;tiger,tiger");
    submit(&mut team, &mut ann, &rows);
    buy(&mut team, 0);
    team.end_job(0, State::Rejected);
    submit(&mut team, &mut ben, &rows);
    team.accept(0, 0);
    generate(&mut team);
    assert_eq!((team.bill(), team.current(0)), (1, Some(0)));
}

#[test]
fn a_task_that_the_trash_has_cancelled_blocks_its_row_until_it_is_restored() {
    let (mut team, mut folder, _) = start();
    let rows = list("kit", "name,prompt;mug,mug");
    submit(&mut team, &mut folder, &rows);
    team.trash(0);
    assert_eq!(make(&mut team, &mut folder, &rows).rows[0].object, Object::InTrash);
    team.restore(0);
    make(&mut team, &mut folder, &rows);
    assert_eq!((files(&team, &folder).len(), team.bill()), (1, 1));
}

#[test]
fn an_earlier_version_in_the_trash_blocks_its_row_only_if_it_has_an_object() {
    for (outcome, is_blocked) in [(State::Done, true), (State::Failed, false)] {
        let (mut team, mut folder, _) = start();
        let rows = list("kit", "name,prompt;mug,mug");
        submit(&mut team, &mut folder, &rows);
        end_job(&mut team, 0, outcome);
        team.redo(0, None);
        end_job(&mut team, 1, State::Failed);
        team.trash(0);
        assert_eq!(team.plan(&folder, &rows).rows[0].object == Object::InTrash, is_blocked);
    }
}

#[test]
fn a_revert_to_a_trashed_object_is_not_bought_again() {
    let (mut team, mut folder, _) = start();
    make(&mut team, &mut folder, &list("kit", "name,prompt;gem,red"));
    make(&mut team, &mut folder, &list("kit", "name,prompt;gem,blue"));
    team.trash(0);
    assert_eq!(team.plan(&folder, &list("kit", "name,prompt;gem,red")).rows[0].object, Object::InTrash);
}

#[test]
fn variations_are_all_bought_until_a_correction_withdraws_them() {
    for (last_prompt, bill) in [(None, 3), (Some("red"), 3), (Some("blue"), 1)] {
        let (mut team, mut folder, _) = start();
        submit(&mut team, &mut folder, &list("kit", "name,prompt;gem,red"));
        team.redo(0, None);
        team.redo(0, last_prompt);
        generate(&mut team);
        assert_eq!((team.bill(), team.current(0)), (bill, Some(2)));
    }
}

#[test]
fn a_variation_becomes_current_if_a_later_variation_fails() {
    let (mut team, mut folder, _) = start();
    make(&mut team, &mut folder, &list("kit", "name,prompt;gem,red"));
    team.redo(0, None);
    team.redo(0, None);
    end_job(&mut team, 2, State::Failed);
    generate(&mut team);
    assert_eq!(team.current(0), Some(1));
}

#[test]
fn trashing_a_variation_withdraws_no_other_variation() {
    let (mut team, mut folder, _) = start();
    submit(&mut team, &mut folder, &list("kit", "name,prompt;gem,red"));
    team.redo(0, None);
    team.trash(1);
    assert_eq!(team.awaited(0), Some(0));
}
