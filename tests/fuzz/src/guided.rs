//! Lets libFuzzer drive the target that `SN17_FUZZ_TARGET` names.
#![no_main]

use std::sync::LazyLock;

use sn17_fuzz::{Check, TARGETS};

static CHECK: LazyLock<Check> = LazyLock::new(|| {
    let name = std::env::var("SN17_FUZZ_TARGET").unwrap_or_default();
    let target = TARGETS.iter().find(|(target, _)| *target == name);
    target.expect("SN17_FUZZ_TARGET names a folder of the corpus").1
});

libfuzzer_sys::fuzz_target!(|input: &[u8]| {
    CHECK(input);
});
