use serde_json::json;
use sn17_core::policy::TaskRules;

use super::*;
use crate::asset::model::Status;
use crate::asset::model::tests::version;
use crate::batch::api::ListRow;
use crate::batch::matching::{Relation, is_same_list_name, shared_rows};
use crate::batch::responses::RowAction::{Changed, Deleted, New, Retry, Reused, Superseded, Unchanged};
use crate::batch::row::validate;

type List<'a> = &'a [(&'a str, &'a str)];

fn rows_of(list: List<'_>) -> Vec<ValidRow> {
    let row = |(line, (name, prompt)): (u32, &(&str, &str))| {
        let row = ListRow {
            line,
            name: Some(name.to_string()),
            prompt: Some(prompt.to_string()),
            ..ListRow::default()
        };
        validate(&row, &RowDefaults::default(), &TaskRules::default()).unwrap()
    };
    (1..).zip(list).map(row).collect()
}

/// Plans a list, applies the plan as if every new task succeeded, and returns each row's action and file.
fn run(assets: &mut Vec<Asset>, list: List<'_>) -> Vec<(RowAction, String)> {
    let rows = rows_of(list);
    let before = assets.clone();
    let plans = plan(BatchId::new(1), &Vec::from_iter(&rows), &before);
    for plan in &plans {
        assets.retain(|asset| asset.id != plan.id);
        let mut asset = plan.asset.cloned().unwrap_or_else(|| submission::new_asset(plan.id, plan.row));
        if plan.action.generates() || plan.action == Reused {
            asset.add_version(version(
                asset.last_number() + 1,
                plan.row.row.prompt.as_ref().unwrap(),
                Status::Done,
            ));
            asset.listed = plan.row.fingerprint.clone();
        }
        submission::copy_row(&mut asset, plan.row, &plan.file, &[]);
        assets.push(asset);
    }
    plans.into_iter().map(|plan| (plan.action, plan.file)).collect()
}

fn after(first: List<'_>) -> Vec<Asset> {
    let mut assets = Vec::new();
    run(&mut assets, first);
    assets
}

fn expected(rows: &[(RowAction, &str)]) -> Vec<(RowAction, String)> {
    rows.iter().map(|(action, file)| (*action, file.to_string())).collect()
}

#[test]
fn a_corrected_row_keeps_its_file_and_an_older_copy_of_the_list_does_not_undo_it() {
    let day_1: List<'_> = &[("Chair", "a chair"), ("Mug", "a mug")];
    let mut assets = after(day_1);
    let day_2 = run(&mut assets, &[("Pot", "a pot"), ("Mug", "a  mug"), ("Chair", "a red chair")]);
    assert_eq!(day_2, expected(&[(New, "Pot"), (Unchanged, "Mug"), (Changed, "Chair")]));
    assert_eq!(run(&mut assets, day_1), expected(&[(Superseded, "Chair"), (Unchanged, "Mug")]));
}

#[test]
fn a_renamed_row_is_not_paid_again_and_an_older_copy_does_not_rename_it_back() {
    let mut assets = after(&[("chair", "a chair")]);
    assert_eq!(run(&mut assets, &[("SM_Seat", "a chair")]), expected(&[(Unchanged, "SM_Seat")]));
    assert_eq!(run(&mut assets, &[("chair", "a chair")]), expected(&[(Unchanged, "SM_Seat")]));
    assert_eq!(run(&mut assets, &[("sm_seat", "a chair")]), expected(&[(Unchanged, "sm_seat")]));
    assert_eq!(
        run(&mut assets, &[("sm_seat", "a chair"), ("chair", "a new chair")])[1],
        (New, "chair".to_owned())
    );
}

#[test]
fn rows_that_swap_their_prompts_reuse_each_others_tasks() {
    let mut assets = after(&[("a", "a pot"), ("b", "a pan")]);
    assert_eq!(
        run(&mut assets, &[("a", "a pan"), ("b", "a pot")]),
        expected(&[(Reused, "a"), (Reused, "b")])
    );
}

#[test]
fn duplicated_rows_get_their_own_files_and_keep_them_in_any_order() {
    let mut assets = Vec::new();
    let first = run(
        &mut assets,
        &[("Mug", "a red mug"), ("mug", "a blue mug"), ("Mug", "a red mug"), ("Mug-2", "a cup")],
    );
    assert_eq!(first, expected(&[(New, "Mug"), (New, "mug-3"), (New, "Mug-4"), (New, "Mug-2")]));
    let reordered = run(&mut assets, &[("mug", "a blue mug"), ("Mug", "a red mug"), ("Mug", "a red mug")]);
    assert_eq!(reordered, expected(&[(Unchanged, "mug-3"), (Unchanged, "Mug"), (Unchanged, "Mug-4")]));
}

#[test]
fn a_removed_row_stays_in_the_batch_and_costs_nothing_when_it_returns() {
    let mut assets = after(&[("a", "a pot"), ("b", "a pan")]);
    let rows = rows_of(&[("a", "a pot")]);
    assert_eq!(unlisted(&plan(BatchId::new(1), &[&rows[0]], &assets), &assets), ["b"]);
    assert_eq!(run(&mut assets, &[("b", "a pan")]), expected(&[(Unchanged, "b")]));
}

#[test]
fn only_a_failure_without_an_object_or_a_paid_job_is_retried() {
    let mut row = rows_of(&[("a", "a pot")]).remove(0);
    let mut asset = after(&[("a", "a pot")]).remove(0);
    for (status, action) in [
        (Status::Failed, Retry),
        (Status::Cancelled, Retry),
        (Status::Rejected, Unchanged),
        (Status::Deleted, Deleted),
    ] {
        asset.versions[0].status = status;
        assert_eq!(row.action_for(&asset), action, "{status:?}");
    }
    row.row.remake_deleted = true;
    assert_eq!(row.action_for(&asset), Retry);
    asset.versions[0].status = Status::Failed;
    asset.versions[0].is_awaited = true;
    assert_eq!(row.action_for(&asset), Unchanged);
    asset.versions = vec![version(1, "a pot", Status::Done), version(2, "a pot", Status::Failed)];
    assert_eq!(row.action_for(&asset), Unchanged);
}

#[test]
fn a_list_continues_a_batch_by_its_rows_rather_than_by_its_name() {
    let assets = after(&[("chair", "a chair"), ("mug", "a mug"), ("pot", "a pot"), ("pan", "a pan")]);
    let continues =
        |list: List<'_>, relation| shared_rows(&Vec::from_iter(&rows_of(list)), &assets, relation).is_some();
    let corrected: List<'_> =
        &[("chair", "a red chair"), ("mug", "a mug"), ("pot", "a pot"), ("pan", "a pan")];
    assert!(continues(corrected, Relation::None));
    let other: List<'_> = &[("chair", "a pilot's chair"), ("mug", "a steel mug"), ("door", "an airlock")];
    assert!(!continues(other, Relation::SameName));
    assert!(continues(&[("chair", "a red chair")], Relation::Previous));
    assert!(!continues(
        &[("chair", "a pilot's chair"), ("door", "an airlock"), ("bed", "a bunk")],
        Relation::Previous
    ));
    assert!(is_same_list_name("Props (1)", "props - Copy") && !is_same_list_name("props 2", "props"));
}

#[test]
fn a_row_that_undoes_a_cancelled_edit_is_told_of_that_edit_and_keeps_its_object_under_a_new_name() {
    let mut assets = after(&[("Chair", "a chair")]);
    run(&mut assets, &[("Chair", "a wrong chair")]);
    assets[0].versions[1].status = Status::Cancelled;
    assert_eq!(run(&mut assets, &[("Chair", "a chair")]), expected(&[(Superseded, "Chair")]));
    assert_eq!(run(&mut assets, &[("Seat", "a chair")]), expected(&[(Superseded, "Seat")]));
    assert!(assets[0].select(1));
    assert_eq!((assets[0].status(), assets[0].version_to_retry()), (Status::Done, None));
}

#[test]
fn a_row_has_one_fingerprint_however_its_options_and_image_are_written() {
    let fingerprint = |row| {
        let row: ListRow = serde_json::from_value(row).unwrap();
        validate(&row, &RowDefaults::default(), &TaskRules::default()).unwrap().fingerprint
    };
    assert_eq!(
        fingerprint(json!({ "prompt": "a mug", "options": { "polycount": 5000.0, "pbr": null } })),
        fingerprint(json!({ "prompt": "a mug", "options": { "polycount": 5000 } }))
    );
    let sha256_of_abc = "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad";
    for inline in ["YWJj", "data:image/png;base64,YWJj"] {
        assert_eq!(
            fingerprint(json!({ "image": inline })),
            fingerprint(json!({ "image_sha256": sha256_of_abc }))
        );
    }
}
