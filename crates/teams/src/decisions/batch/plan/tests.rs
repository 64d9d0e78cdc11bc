mod corrections;

use serde_json::json;
use sn17_core::UnixMs;
use sn17_core::policy::TaskRules;
use sn17_core::state::KeyHash;

use super::*;
use crate::decisions::asset::orders::ORDERS_MAX;
use crate::decisions::batch::loans::{self, Offers};
use crate::decisions::batch::matching::{Rank, rank};
use crate::decisions::batch::pairing::{List, is_same_list_name};
use crate::model::asset::tests::version;
use crate::model::batch::Batch;
use crate::model::batch::api::{ListRow, PlanRequest, RowDefaults};
use crate::model::batch::responses::RowAction::{
    Changed, Deleted, New, Retry, Reused, Superseded, Unchanged,
};
use crate::model::batch::row::validate;

type Rows<'a> = &'a [(&'a str, &'a str)];

fn batch() -> Batch {
    Batch::new(BatchId::new(1), KeyHash([0; 32]), "props".into(), "ann".into(), UnixMs(0))
}

/// The list `props`, from a client without receipts.
fn request_of(rows: Rows<'_>) -> PlanRequest {
    let row = |(line, (name, prompt)): (u32, &(&str, &str))| ListRow {
        line,
        name: Some(name.to_string()),
        prompt: Some(prompt.to_string()),
        ..ListRow::default()
    };
    PlanRequest {
        name: "props".into(),
        rows: (1..).zip(rows).map(row).collect(),
        binding: true,
        ..PlanRequest::default()
    }
}

fn compare<T>(request: &PlanRequest, assets: &[Asset], read: impl FnOnce(&Comparison<'_>) -> T) -> T {
    let rows =
        request.rows.iter().map(|row| validate(row, &request.defaults, &TaskRules::default()).unwrap());
    let rows: Vec<ValidRow> = rows.collect();
    let list = List::new(request, rows.iter().collect(), Vec::new(), KeyHash([0; 32]), &TaskRules::default());
    read(&Comparison::new(&list, &batch(), assets))
}

/// Plans a list, applies the plan as if every new task succeeded, and returns each row's action and file.
fn run_request(assets: &mut Vec<Asset>, request: &PlanRequest) -> Vec<(RowAction, String)> {
    compare(request, &assets.clone(), |comparison| {
        let mut outcomes = Vec::new();
        for plan in plan(comparison) {
            let mut asset = plan.asset.clone();
            if plan.need() == Need::Task {
                let prompt = plan.row.row.prompt.as_ref().unwrap();
                asset.add_version(version(asset.last_number() + 1, prompt, Status::Done));
            }
            outcomes.push((plan.action(), asset.file.clone()));
            assets.retain(|other| other.id != asset.id);
            assets.push(asset);
        }
        outcomes
    })
}

fn run(assets: &mut Vec<Asset>, rows: Rows<'_>) -> Vec<(RowAction, String)> {
    run_request(assets, &request_of(rows))
}

fn after(first: Rows<'_>) -> Vec<Asset> {
    let mut assets = Vec::new();
    run(&mut assets, first);
    assets
}

fn expected(rows: &[(RowAction, &str)]) -> Vec<(RowAction, String)> {
    rows.iter().map(|(action, file)| (*action, file.to_string())).collect()
}

fn action_of(request: &PlanRequest, asset: &Asset) -> RowAction {
    run_request(&mut vec![asset.clone()], request)[0].0
}

#[test]
fn a_corrected_row_keeps_its_file_and_an_older_copy_of_the_list_does_not_undo_it() {
    let day_1: Rows<'_> = &[("Chair", "a chair"), ("Mug", "a mug")];
    let mut assets = after(day_1);
    let day_2 = run(&mut assets, &[("Pot", "a pot"), ("Mug", "a  mug"), ("Chair", "a red chair")]);
    assert_eq!(day_2, expected(&[(New, "Pot"), (Unchanged, "Mug"), (Changed, "Chair")]));
    assert_eq!(run(&mut assets, day_1), expected(&[(Superseded, "Chair"), (Unchanged, "Mug")]));
    let overwriting = PlanRequest { overwrite: true, ..request_of(day_1) };
    assert_eq!(run_request(&mut assets, &overwriting), expected(&[(Reused, "Chair"), (Unchanged, "Mug")]));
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
fn a_list_of_additions_renames_nothing() {
    let additions = PlanRequest { name: "more".into(), ..request_of(&[("rock2", "a rock")]) };
    assert_eq!(run_request(&mut after(&[("rock1", "a rock")]), &additions), expected(&[(New, "rock2")]));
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
    let left = |comparison: &Comparison<'_>| unlisted(&plan(comparison), comparison.assets)[0].name.clone();
    assert_eq!(compare(&request_of(&[("a", "a pot")]), &assets, left), "b");
    assert_eq!(run(&mut assets, &[("b", "a pan")]), expected(&[(Unchanged, "b")]));
}

#[test]
fn only_a_failure_without_an_object_or_a_paid_job_is_retried() {
    let mut request = request_of(&[("a", "a pot")]);
    let mut asset = after(&[("a", "a pot")]).remove(0);
    for (status, action) in [
        (Status::Failed, Retry),
        (Status::Cancelled, Retry),
        (Status::Rejected, Unchanged),
        (Status::Deleted, Deleted),
    ] {
        asset.versions[0].status = status;
        assert_eq!(action_of(&request, &asset), action, "{status:?}");
    }
    request.rows[0].remake_deleted = true;
    assert_eq!(action_of(&request, &asset), Retry);
    asset.versions[0].status = Status::Failed;
    asset.versions[0].is_awaited = true;
    assert_eq!(action_of(&request, &asset), Unchanged);
    asset.versions = vec![version(1, "a pot", Status::Done), version(2, "a pot", Status::Failed)];
    assert_eq!(action_of(&request, &asset), Unchanged);
}

#[test]
fn a_list_continues_a_batch_by_its_rows_together_with_its_name_or_its_folder() {
    let same: Rows<'_> = &[("chair", "a chair"), ("mug", "a mug"), ("pot", "a pot"), ("pan", "a pan")];
    let assets = after(same);
    let continues = |request: PlanRequest| {
        compare(&request, &assets, |comparison| rank(comparison).is_some_and(Rank::continues))
    };
    let corrected = &[&[("chair", "a red chair")], &same[1..]].concat();
    let other: Rows<'_> = &[("chair", "a pilot's chair"), ("mug", "a steel mug"), ("door", "an airlock")];
    let at_home = |rows| PlanRequest { folder_batches: vec![batch().id], ..request_of(rows) };
    assert!(continues(request_of(same)) && !continues(request_of(corrected)));
    assert!(continues(at_home(corrected)) && !continues(at_home(other)));

    let renamed = |rows| PlanRequest { name: "winter".into(), ..request_of(rows) };
    let in_folder = |rows| PlanRequest { folder_batches: vec![batch().id], ..renamed(rows) };
    assert!(!continues(renamed(same)) && continues(in_folder(same)) && !continues(in_folder(corrected)));

    let previous = |rows| PlanRequest { previous_batch: Some(batch().id), ..renamed(rows) };
    assert!(continues(previous(&[("chair", "a red chair")])));
    assert!(!continues(previous(&[("chair", "a pilot's chair"), ("door", "an airlock"), ("bed", "a bunk")])));
    assert!(is_same_list_name("Props (1)", "props - Copy") && !is_same_list_name("props 2", "props"));
}

#[test]
fn an_old_row_is_told_of_a_cancelled_edit_and_keeps_its_object_under_a_new_name() {
    let mut assets = after(&[("Chair", "a chair")]);
    run(&mut assets, &[("Chair", "a wrong chair")]);
    assets[0].versions[1].status = Status::Cancelled;
    assert_eq!(run(&mut assets, &[("Chair", "a chair")]), expected(&[(Superseded, "Chair")]));
    assert_eq!(run(&mut assets, &[("Seat", "a chair")]), expected(&[(Superseded, "Seat")]));
    assets[0].choose(1, 1);
    assert_eq!((assets[0].status(), assets[0].version_to_retry()), (Status::Done, None));
}

/// An asset as release 0.7.0 has stored it, after its row's seed was changed from 7 to 8, and a person has changed its size.
fn released_asset() -> Asset {
    let mut asset = json!(after(&[("a", "a pot")])[0]);
    let versions = [(1, 7), (2, 8)].map(|(number, seed)| {
        let mut version = Version { settings: None, ..version(number, "a pot", Status::Done) };
        version.fingerprint.settings =
            GeneratorSettings { seed: Some(seed), ..GeneratorSettings::default() }.hash();
        version
    });
    asset["settings"].take();
    asset["listed"] = json!(versions[1].fingerprint);
    asset["versions"] = json!(versions);
    asset["listed_mesh"] = json!({ "size": 100 });
    asset["mesh"] = json!({ "size": 200 });
    serde_json::from_value(asset).unwrap()
}

#[test]
fn an_asset_of_release_0_7_is_paid_for_again_only_for_a_seed_that_it_never_had() {
    for (seed, action) in [(None, Unchanged), (Some(8), Unchanged), (Some(7), Superseded), (Some(9), Changed)]
    {
        let mut request = request_of(&[("a", "a pot")]);
        request.rows[0].seed = seed;
        request.rows[0].mesh.size = Some(100.0);
        let mut assets = vec![released_asset()];
        assert_eq!(run_request(&mut assets, &request)[0].0, action, "{seed:?}");
        assert_eq!(assets[0].mesh.size, Some(200.0));
    }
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

#[test]
fn a_random_seed_is_no_edit() {
    let mut request = request_of(&[("cup", "a cup")]);
    request.rows[0].seed = Some(-1);
    let changes =
        compare(&request, &after(&[("cup", "a cup")]), |comparison| plan(comparison).remove(0).changes);
    assert_eq!(changes, []);
}

#[test]
fn a_hidden_row_keeps_its_asset_from_a_row_of_the_same_name() {
    let mut assets = after(&[("rock", "a grey rock"), ("rock", "a red rock")]);
    let omitted = request_of(&[("rock", "a grey rock")]).rows;
    let request = PlanRequest { omitted, ..request_of(&[("rock", "a green rock")]) };
    assert_eq!(run_request(&mut assets, &request), [(Changed, "rock-2".to_owned())]);
}

#[test]
fn a_new_row_is_told_that_a_hidden_row_keeps_the_asset_with_its_name() {
    let omitted = request_of(&[("rock", "a grey rock")]).rows;
    let request = PlanRequest { omitted, ..request_of(&[("Rock", "a red rock"), ("fern", "a fern")]) };
    let messages = compare(&request, &after(&[("rock", "a grey rock")]), |comparison| {
        Vec::from_iter(plan(comparison).iter().map(RowPlan::message))
    });
    assert!(messages[0].as_ref().unwrap().contains("this row adds Rock-2"), "{messages:?}");
    assert_eq!(messages[1], None);
}

#[test]
fn clearing_a_random_seed_is_no_conflict_for_an_asset_of_release_0_7() {
    let mut assets = after(&[("cup", "a cup")]);
    assets[0].versions[0].settings = None;
    assets[0].settings = Some(GeneratorSettings { seed: Some(-1), ..GeneratorSettings::default() });
    let mut request = request_of(&[("cup", "a cup")]);
    request.rows[0].clear = vec![Field::Seed];
    let planned = compare(&request, &assets, |comparison| plan(comparison)[0].describe(0));
    assert_eq!((planned.action, planned.submit.unwrap().row.clear), (Reused, vec![Field::Seed]));
}

#[test]
fn identical_rows_share_their_inquiries_and_take_the_orders_from_the_oldest() {
    let request = request_of(&[("rock", "a rock"); ORDERS_MAX + 1]);
    let lender = |key| AssetId { batch: Some(BatchId::new(2)), key };
    let tasks = [1, 2].map(|number| version(number, "a rock", Status::Done).task);
    let latest_first = vec![(lender(2), tasks[1]), (lender(1), tasks[0])];
    compare(&request, &[], |comparison| {
        let mut plans = plan(comparison);
        let searches = loans::searches(KeyHash([0; 32]), &plans);
        assert_eq!(searches.len(), ORDERS_MAX);
        let offers =
            Offers::new(&plans, searches.into_iter().map(|(place, _)| (place, latest_first.clone())));
        let lent = Vec::from_iter(offers.inquiries.iter().map(|inquiry| Some(inquiry.order.1)));
        assert_eq!(lent.len(), 2);
        offers.grant(&mut plans, &lent);
        let borrowed = Vec::from_iter(plans[..3].iter().map(|plan| plan.loan.map(|loan| loan.task)));
        assert_eq!(borrowed, [Some(tasks[0]), Some(tasks[1]), None]);
    });
}
