//! Targets of the compiler.

use std::path::Path;
use std::process::Command;
use std::time::Duration;

use parking_lot::Mutex;

use crate::{process, tools};

const FETCH_LIMIT: Duration = Duration::from_secs(300);

/// Installs a target unless it is there.
pub(crate) fn add_target(target: &str) -> anyhow::Result<()> {
    let mut rustc = Command::new("rustc");
    let probe = process::run(rustc.args(["--print", "target-libdir", "--target", target]), FETCH_LIMIT)?;
    if Path::new(probe.stdout.trim()).is_dir() {
        return Ok(());
    }
    // It does not expect another one of itself.
    static RUSTUP: Mutex<()> = Mutex::new(());
    let _alone = RUSTUP.lock();
    let mut rustup = Command::new("rustup");
    tools::step(&format!("rustup cannot add {target}"), rustup.args(["target", "add", target]), FETCH_LIMIT)?;
    Ok(())
}
