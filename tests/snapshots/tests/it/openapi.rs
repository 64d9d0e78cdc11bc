//! Servers send a checked-in `OpenAPI` description, so that no shipped program needs the generator.

use expect_test::expect_file;

#[test]
fn the_openapi_description_matches_its_snapshot() {
    let generated = serde_json::to_string_pretty(&sn17_http::openapi()).unwrap() + "\n";
    expect_file![concat!(env!("CARGO_MANIFEST_DIR"), "/../../crates/http/src/routes/v1/openapi.json")]
        .assert_eq(&generated);
}
