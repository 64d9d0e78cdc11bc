//! Lists that lack columns, and lists that may be corrections.

use super::*;

const KIT: Rows<'_> = &[("cup", "a cup"), ("jug", "a jug"), ("pot", "a pot")];
const CORRECTED: Rows<'_> = &[("cup", "a cup"), ("jug", "a tall jug"), ("pot", "a pot")];

/// Whether the list continues the batch of `KIT`. `Some(false)` means that it may be a correction.
fn verdict(request: &PlanRequest) -> Option<bool> {
    compare(request, &after(KIT), rank).map(Rank::continues)
}

fn renamed_in_folder(request: PlanRequest) -> PlanRequest {
    PlanRequest { name: "props-2".into(), folder_batches: vec![batch().id], ..request }
}

fn settings_of(name: &str, seed: Option<i64>) -> PlanRequest {
    let mesh = MeshSettings { height: Some(90.0), ..MeshSettings::default() };
    let row = ListRow { name: Some(name.into()), seed, mesh, ..ListRow::default() };
    PlanRequest { rows: vec![row], ..request_of(&[]) }
}

fn planned(request: &PlanRequest, assets: &[Asset]) -> Result<PlannedRow, &'static str> {
    compare(request, assets, |comparison| {
        let plan = plan(comparison).remove(0);
        plan.fault().map_or_else(|| Ok(plan.describe(0)), Err)
    })
}

fn mug_from_image() -> Vec<Asset> {
    let mut assets = after(&[("mug", "the image's hash")]);
    assets[0].versions[0].order.is_image = true;
    assets
}

#[test]
fn a_renamed_list_continues_the_folders_batch_only_without_edits() {
    assert_eq!(verdict(&renamed_in_folder(request_of(KIT))), Some(true));
    assert_eq!(verdict(&renamed_in_folder(request_of(CORRECTED))), Some(false));
    assert_eq!(verdict(&renamed_in_folder(request_of(&CORRECTED[..2]))), Some(false));
    assert_eq!(verdict(&PlanRequest { name: "props-2".into(), ..request_of(CORRECTED) }), None);
}

#[test]
fn a_namesake_corrects_only_a_batch_that_its_folder_knows() {
    assert_eq!(verdict(&request_of(KIT)), Some(true));
    assert_eq!(verdict(&request_of(CORRECTED)), Some(false));
    let previous = PlanRequest { previous_batch: Some(batch().id), ..request_of(CORRECTED) };
    let in_folder = PlanRequest { folder_batches: vec![batch().id], ..request_of(CORRECTED) };
    assert_eq!([verdict(&previous), verdict(&in_folder)], [Some(true); 2]);
}

#[test]
fn every_edit_that_changes_a_file_is_doubtful() {
    let verdict_after = |edit: fn(&mut ListRow)| {
        let mut request = request_of(KIT);
        edit(&mut request.rows[0]);
        verdict(&request)
    };
    assert_eq!(verdict_after(|row| row.name = Some("beaker".into())), Some(false));
    assert_eq!(verdict_after(|row| row.seed = Some(7)), Some(false));
    assert_eq!(verdict_after(|row| row.mesh.height = Some(90.0)), Some(false));
    assert_eq!(verdict_after(|row| row.tags = vec!["kitchen".into()]), Some(true));
}

#[test]
fn a_list_prefers_its_own_batch_to_a_batch_of_the_folder_that_it_would_edit() {
    let own = compare(&request_of(CORRECTED), &after(CORRECTED), rank);
    assert!(own > compare(&renamed_in_folder(request_of(CORRECTED)), &after(KIT), rank));
}

#[test]
fn an_absent_image_column_keeps_the_image_and_an_empty_cell_clears_it() {
    let with_column = request_of(&[("mug", "a mug")]);
    assert_eq!(planned(&with_column, &mug_from_image()).unwrap().action, Changed);
    let without_column = PlanRequest { keeps_images: true, ..with_column };
    let row = planned(&without_column, &mug_from_image()).unwrap();
    assert_eq!((row.action, row.message.as_deref()), (Unchanged, Some(PROMPT_UNUSED)));
    assert!(!row.receipt.unwrap().cells.0.contains_key(&Field::Prompt));
    let in_folder = PlanRequest { folder_batches: vec![batch().id], ..without_column.clone() };
    let continues = |request| compare(request, &mug_from_image(), rank).map(Rank::continues);
    assert_eq!([continues(&in_folder), continues(&without_column)], [Some(true), Some(false)]);
}

#[test]
fn a_row_of_settings_pays_only_for_another_request() {
    let mut assets = after(KIT);
    assert_eq!(planned(&settings_of("jug", None), &assets).unwrap().changes[0].field, Field::Size);
    assert_eq!(planned(&settings_of("jug", Some(7)), &assets).unwrap().action, Changed);
    assert_eq!(planned(&settings_of("vase", None), &assets), Err(NO_ASSET));
    assets[1].versions[0].status = Status::Failed;
    assert_eq!(planned(&settings_of("jug", None), &assets).unwrap().action, Unchanged);
    (assets[1].versions[0].status, assets[1].versions[0].prompt) = (Status::Deleted, None);
    assert_eq!(planned(&settings_of("jug", Some(7)), &assets), Err(CONTENT_DELETED));
}

#[test]
fn a_list_of_settings_continues_the_folders_batch_that_has_its_names() {
    assert_eq!(verdict(&renamed_in_folder(settings_of("jug", None))), Some(true));
    assert_eq!(verdict(&renamed_in_folder(settings_of("vase", None))), None);
    assert_eq!(verdict(&PlanRequest { name: "heights".into(), ..settings_of("jug", None) }), None);
}

#[test]
fn another_list_with_prompts_for_a_batch_of_images_is_not_identical() {
    let request =
        renamed_in_folder(PlanRequest { keeps_images: true, ..request_of(&[("mug", "a snowy mug")]) });
    let rank = compare(&request, &mug_from_image(), rank).unwrap();
    assert!(!rank.continues());
}
