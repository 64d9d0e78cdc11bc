//! Rows whose results the scorer rejects.

use std::fs;

use serde_json::json;

use super::{MAKE, Studio};

const POT: &str = "name,prompt\nPot,a pot\n";
const DOWNLOAD: &str = "batches download props --to network";

fn rejecting_studio() -> Studio {
    let studio = Studio::new();
    reject_next_result(&studio);
    studio.user.write("props.csv", POT);
    studio
}

fn reject_next_result(studio: &Studio) {
    let client = studio.server.client(&studio.user.saved_key());
    let (status, _) = client.send("POST", "/simulate/verdict", Some(&json!({ "score": 0.3 }))).unwrap();
    assert!(status < 300, "{status}");
}

#[test]
fn a_rejected_result_is_saved_once_and_stays_when_it_is_accepted() {
    let studio = rejecting_studio();
    let user = &studio.user;
    user.is_told(
        MAKE,
        1,
        &["saved as Pot.rejected.spz", "--refused accepts the rejected results of 1 row at no cost"],
    );
    assert!(user.read_text("props-3d/results.csv").contains("saved as Pot.rejected.spz"));
    assert_eq!((studio.objects(), studio.calls()), (vec!["Pot.rejected".to_owned()], 1));

    user.write("props-3d/Pot.rejected.spz", "edited");
    let output = user.run(&format!("{DOWNLOAD} --json"));
    let row = &serde_json::from_slice::<serde_json::Value>(&output.stdout).unwrap()["rows"][0];
    assert_eq!((&row["status"], &row["file"]), (&json!("failed"), &json!(null)));
    assert!(row["note"].as_str().unwrap().contains("saved as Pot.rejected.spz"), "{row}");

    user.is_told(&format!("{MAKE} --refused"), 0, &["REFUSED"]);
    assert_eq!((studio.objects(), studio.calls()), (vec!["Pot.rejected".to_owned(), "Pot".to_owned()], 0));
    assert_eq!(user.read("props-3d/Pot.rejected.spz"), b"edited");
}

#[test]
fn each_retry_has_its_own_file_and_no_row_loses_its_name() {
    let studio = rejecting_studio();
    let user = &studio.user;
    user.write("props.csv", format!("{POT}pot.rejected,a dragon\n"));
    user.is_told(MAKE, 1, &["saved as Pot.rejected-2.spz"]);
    user.write("props.csv", POT);
    reject_next_result(&studio);
    user.is_told(MAKE, 1, &["retried because of rejected results: 1 row", "saved as Pot.rejected.spz"]);

    fs::remove_file(user.path("props-3d/Pot.rejected.spz")).unwrap();
    user.is_told(MAKE, 0, &["1 saved"]);
    assert_eq!(studio.objects(), ["Pot.rejected-2", "Pot"]);
}

#[test]
fn a_result_that_another_run_has_paid_for_is_saved_by_a_download_and_before_a_retry() {
    let studio = rejecting_studio();
    let user = &studio.user;
    user.is_told(&format!("{MAKE} -o first"), 1, &[]);
    user.is_told(&format!("{DOWNLOAD} -o second"), 1, &["--refused accepts"]);
    assert_eq!(user.read("second/Pot.rejected.spz"), user.read("first/Pot.rejected.spz"));

    user.is_told(&format!("{MAKE} --dry-run"), 0, &["--refused accepts those results at no cost"]);
    assert!(!user.path("props-3d").exists());
    user.is_told(MAKE, 0, &["1 saved"]);
    assert_eq!(studio.objects(), ["Pot.rejected", "Pot"]);
}
