//! The signals by which a command is told to stop.

use anyhow::Context as _;

/// Waits for Ctrl-C or, where there are such, SIGTERM or SIGHUP. They are caught from the call on, not only from the first poll.
#[cfg(unix)]
pub fn stop_signal() -> impl Future<Output = anyhow::Result<()>> {
    use std::sync::atomic::{AtomicBool, Ordering};

    use tokio::signal::unix::{SignalKind, signal};

    /// A terminal that closes sends SIGHUP twice, and the second must not cut short what the first has begun.
    static HAS_HUNG_UP: AtomicBool = AtomicBool::new(false);

    let listen = |kind| signal(kind).context("cannot listen for signals");
    let (interrupt, terminate) = (listen(SignalKind::interrupt()), listen(SignalKind::terminate()));
    let is_meant = !HAS_HUNG_UP.load(Ordering::Relaxed) && !is_hangup_ignored();
    let hangup = is_meant.then(|| listen(SignalKind::hangup())).transpose();
    async {
        let (mut interrupt, mut terminate, mut hangup) = (interrupt?, terminate?, hangup?);
        tokio::select! {
            _ = interrupt.recv() => {}
            _ = terminate.recv() => {}
            Some(()) = async { hangup.as_mut()?.recv().await } => HAS_HUNG_UP.store(true, Ordering::Relaxed),
        }
        Ok(())
    }
}

/// Whether the program was started with SIGHUP ignored, as by `nohup`. Listening for it would undo that.
#[cfg(unix)]
fn is_hangup_ignored() -> bool {
    let by_linux = || {
        let status = std::fs::read_to_string("/proc/self/status").ok()?;
        let mask = status.lines().find_map(|line| line.strip_prefix("SigIgn:"))?;
        // The lowest bit is that of signal 1.
        Some(mask.trim().chars().last()?.to_digit(16)? & 1 == 1)
    };
    // A child inherits what is ignored, and then survives the signal.
    let by_child = || std::process::Command::new("/bin/sh").args(["-c", "kill -s HUP $$"]).status();
    by_linux().unwrap_or_else(|| by_child().is_ok_and(|status| status.success()))
}

#[cfg(not(unix))]
pub async fn stop_signal() -> anyhow::Result<()> {
    tokio::signal::ctrl_c().await.context("cannot listen for signals")
}
