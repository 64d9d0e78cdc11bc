//! Lets a signal end a copy as an error does, so that what is unfinished is removed.

use std::io::{self, Read};

use sn17_program::stop_signal;
use tokio::runtime::Runtime;
use tokio::sync::watch;

const STOPPED: &str = "stopped by a signal";

#[derive(Debug)]
pub(super) struct Stop(watch::Receiver<bool>);

/// A reader that fails once there was a signal.
pub(super) struct Reading<'a, R>(R, &'a Stop);

impl Stop {
    /// Catches the signals from now on.
    pub(super) fn listen(runtime: &Runtime) -> Self {
        let (_entered, (tell, told)) = (runtime.enter(), watch::channel(false));
        let signal = stop_signal();
        runtime.spawn(async move { tell.send_replace(signal.await.is_ok()) });
        Self(told)
    }

    pub(super) fn check(&self) -> io::Result<()> {
        if *self.0.borrow() { Err(io::Error::other(STOPPED)) } else { Ok(()) }
    }

    pub(super) const fn reading<R: Read>(&self, reader: R) -> Reading<'_, R> {
        Reading(reader, self)
    }

    /// The outcome of `work`, unless a signal comes first.
    pub(super) async fn or<T>(&self, work: impl Future<Output = anyhow::Result<T>>) -> anyhow::Result<T> {
        let mut told = self.0.clone();
        tokio::select! {
            done = work => done,
            true = async { told.wait_for(|is_told| *is_told).await.is_ok() } => anyhow::bail!(STOPPED),
        }
    }

    /// After a signal, says so in place of what has failed for it.
    pub(super) fn explain<T>(&self, outcome: anyhow::Result<T>, left: &str) -> anyhow::Result<T> {
        outcome
            .map_err(|error| if self.check().is_err() { anyhow::anyhow!("{STOPPED}; {left}") } else { error })
    }
}

impl<R: Read> Read for Reading<'_, R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.1.check()?;
        self.0.read(buffer)
    }
}
