//! Asks before a trial costs money.
#![expect(clippy::print_stderr, reason = "it asks on the terminal")]

use std::io::{IsTerminal as _, stdin};

use anyhow::ensure;
use clap::Args;

#[derive(Args, Clone, Copy, Debug)]
pub struct ConsentArgs {
    /// Do not ask for confirmation before making paid calls.
    #[arg(long)]
    yes: bool,
}

impl ConsentArgs {
    /// Fails unless the user agrees to so many calls. `left` is what the daily limit still allows.
    pub async fn confirm(self, calls: u32, left: Option<u32>) -> anyhow::Result<()> {
        if calls == 0 {
            return Ok(());
        }
        let calls = if calls == 1 { "1 paid call".to_owned() } else { format!("{calls} paid calls") };
        let limit =
            left.map(|left| format!(" (--calls-per-day allows {left} more today)")).unwrap_or_default();
        if self.yes {
            eprintln!("making up to {calls}{limit}");
            return Ok(());
        }
        ensure!(stdin().is_terminal(), "this would make up to {calls}{limit}; add --yes to agree");
        eprint!("This makes up to {calls}{limit}. Continue? [y/N] ");
        // On a thread of its own, since the runtime would wait for the line even after Ctrl-C.
        let (sender, line) = tokio::sync::oneshot::channel();
        std::thread::spawn(move || sender.send(stdin().lines().next()));
        let line = line.await?.transpose()?.unwrap_or_default();
        ensure!(["y", "yes"].contains(&&*line.trim().to_lowercase()), "stopped before any paid call");
        Ok(())
    }
}
