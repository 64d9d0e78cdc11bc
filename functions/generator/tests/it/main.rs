//! The function's program, outside Lambda. The failure table of `sn17-cli` tests its steps, and `sn17-deploy` tests it in a stack.

use std::process::Command;

#[test]
fn a_missing_variable_is_named() {
    let output = Command::new(env!("CARGO_BIN_EXE_generator")).env_clear().output().expect("it starts");
    let printed = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    assert!(!output.status.success() && printed.contains("SN17_TABLE"), "{printed}");
}
