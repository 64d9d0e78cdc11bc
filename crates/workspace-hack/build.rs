//! Cargo applies the features of build dependencies only if the package has a build script.

fn main() {}
