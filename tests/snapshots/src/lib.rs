//! Golden files of the interfaces that users see, so that every change to an interface appears in a diff.
//!
//! Run the tests with `UPDATE_EXPECT=1` to rewrite the files.

mod help;
mod options;

use std::path::Path;

pub use help::check_help;
pub use options::check_page;

/// Compares `actual` with the file `expected/NAME.txt`.
///
/// # Panics
/// With the difference.
pub fn check(name: &str, actual: &str) {
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("expected/{name}.txt"));
    expect_test::expect_file![file].assert_eq(actual);
}
