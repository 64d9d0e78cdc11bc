//! Rule 5: what a confirmed plan allows.

use sn17_list_model::{Cancelled, State};

use crate::steps::{buy, end_job, generate, list, make, start, submit, with_generator};

#[test]
fn retries_use_the_allowance_but_no_other_row_s_first_attempt() {
    let (mut team, mut folder, _) = start();
    let (plan, _) = submit(&mut team, &mut folder, &list("kit", "name,prompt;mug,mug;pot,pot"));
    for task in [0, 1] {
        while buy(&mut team, task) {
            team.end_job(task, State::Waiting);
        }
    }

    assert_eq!(team.tasks[0].jobs, ["alpha", "alpha", "beta"]);
    assert_eq!(team.tasks[1].jobs, ["alpha", "beta"]);
    assert_eq!((team.tasks[1].state, plan.paid_calls_max), (State::Failed, 5));
}

#[test]
fn the_allowance_is_a_tenth_of_the_first_attempts_rounded_up() {
    let (team, folder, _) = start();
    let mugs = |count| list("kit", &format!("name,prompt{}", ";mug,mug".repeat(count)));
    let calls = |run| team.plan(&folder, &run).paid_calls_max;

    assert_eq!([1, 10, 11].map(|count| calls(with_generator(&mugs(count), "alpha"))), [2, 11, 13]);
    assert_eq!([5, 6].map(|count| calls(mugs(count))), [11, 14]);
}

#[test]
fn a_redo_has_no_limit_on_retries() {
    let (mut team, mut folder, _) = start();
    make(&mut team, &mut folder, &list("kit", "name,prompt;mug,mug"));
    let task = team.redo(0, None);
    for _ in 0..5 {
        end_job(&mut team, task, State::Waiting);
    }
    assert_eq!(team.tasks[task].jobs, ["alpha"; 5]);
}

#[test]
fn a_cancellation_invalidates_an_earlier_plan() {
    let (mut team, mut folder, _) = start();
    make(&mut team, &mut folder, &list("kit", "name,prompt;mug,mug"));
    let longer = list("kit", "name,prompt;mug,mug;pot,pot");
    let plan = team.plan(&folder, &longer);
    team.cancel(0, false);

    assert_eq!(team.submit(&mut folder, &longer, &plan), Err(Cancelled));
}

#[test]
fn another_row_s_failure_does_not_void_the_plan() {
    let (mut team, mut folder, _) = start();
    submit(&mut team, &mut folder, &list("kit", "name,prompt;mug,mug"));
    let longer = list("kit", "name,prompt;mug,mug;pot,pot");
    let plan = team.plan(&folder, &longer);
    end_job(&mut team, 0, State::Failed);
    assert_eq!(team.submit(&mut folder, &longer, &plan), Ok(vec![None, Some(1)]));
}

#[test]
fn a_plan_of_no_paid_calls_causes_none() {
    let (mut team, mut folder, _) = start();
    let rows = with_generator(&list("kit", "name,prompt;mug,mug"), "alpha");
    submit(&mut team, &mut folder, &rows);
    buy(&mut team, 0);
    team.cancel(0, false);
    let (plan, _) = submit(&mut team, &mut folder, &rows);
    team.end_job(0, State::Waiting);
    generate(&mut team);
    assert_eq!(team.bill() - 1, plan.paid_calls_max);
}

#[test]
fn a_colleague_s_equal_submission_does_not_void_the_plan() {
    let (mut team, mut ann, mut ben) = start();
    let rows = list("kit", "name,prompt;mug,mug");
    let plan = team.plan(&ben, &rows);
    submit(&mut team, &mut ann, &rows);
    assert_eq!(team.submit(&mut ben, &rows, &plan), Ok(vec![Some(0)]));
    assert_eq!(team.tasks.len(), 1);
}
