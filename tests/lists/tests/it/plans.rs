//! Rule 5: what a confirmed plan allows.

use sn17_list_model::{Cancelled, Run, State};

use crate::steps::{end_job, generate, list, make, start, submit};

#[test]
fn retries_use_the_allowance_but_no_other_row_s_first_attempt() {
    let (mut team, mut folder, _) = start();
    let run = Run { allowance: 1, ..list("kit", "name,prompt;mug,mug;pot,pot") };
    let (plan, _) = submit(&mut team, &mut folder, &run);
    while team.buy(0) {
        team.end_job(0, State::Waiting);
    }
    generate(&mut team);

    assert_eq!([team.tasks[0].state, team.tasks[1].state], [State::Failed, State::Done]);
    assert_eq!([team.bill(), plan.paid_calls_max], [3, 3]);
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
    let rows = list("kit", "name,prompt;mug,mug");
    submit(&mut team, &mut folder, &Run { allowance: 3, ..rows.clone() });
    team.buy(0);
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
