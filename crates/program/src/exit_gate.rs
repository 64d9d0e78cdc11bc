//! Keeps a process from exiting during a paid request (OD-6). Without the response, the job could not be resumed.

use std::sync::LazyLock;

use tokio::sync::watch;

use crate::{eprintln, stop_signal};

/// An exit ends every generator of the process, so they all share one gate.
static GATE: LazyLock<Gate> = LazyLock::new(Gate::default);

#[derive(Debug, Default)]
struct Gate(watch::Sender<State>);

#[derive(Debug, Default)]
struct State {
    is_closed: bool,
    permits: usize,
    /// Whether the command has work to do before it exits, even without a request in flight.
    needs_orderly_exit: bool,
}

/// Lasts from before a paid request is sent until its response is in the journal.
#[derive(Debug)]
pub struct Permit<'a>(&'a Gate);

/// Never returns once the process is exiting.
pub async fn permit() -> Permit<'static> {
    GATE.enter().await
}

/// Call this before the process exits, while its miners are still being polled. Allows no further paid request, and waits for
/// the responses to those that are in flight. Each request has a timeout, and another stop signal ends the wait sooner.
pub async fn wait_for_paid_responses() {
    if !GATE.close() {
        return;
    }
    let signal = stop_signal();
    eprintln!(
        "waiting for the response to a paid request, so that its job can be resumed; press Ctrl-C to stop now and lose the job"
    );
    tokio::select! {
        () = GATE.emptied() => {}
        Ok(()) = signal => {}
    }
}

/// Waits until no paid request is in flight, so that an attempt can be dropped. Allows further requests.
pub async fn between_paid_requests() {
    GATE.emptied().await;
}

/// Like [`stop_signal`], for a command that races its generators against the signal.
pub async fn stop_after_paid_responses() -> anyhow::Result<()> {
    let told = stop_signal().await;
    wait_for_paid_responses().await;
    told
}

/// Keeps a closed pipe from ending the process. For a command that has to stop its miners in order.
pub fn require_orderly_exit() {
    GATE.0.send_modify(|state| state.needs_orderly_exit = true);
}

/// Ends the process quietly, because nobody reads its output any more. Returns if that could lose paid work.
pub(crate) fn exit_unless_busy() {
    if GATE.close_if_idle() {
        std::process::exit(0);
    }
}

impl Gate {
    async fn enter(&self) -> Permit<'_> {
        let has_entered = self.0.send_if_modified(|state| {
            state.permits += usize::from(!state.is_closed);
            !state.is_closed
        });
        if has_entered { Permit(self) } else { std::future::pending().await }
    }

    /// Returns whether a request is in flight.
    fn close(&self) -> bool {
        self.0.send_modify(|state| state.is_closed = true);
        self.0.borrow().permits > 0
    }

    fn close_if_idle(&self) -> bool {
        self.0.send_if_modified(|state| {
            let is_idle = state.permits == 0 && !state.needs_orderly_exit;
            state.is_closed |= is_idle;
            is_idle
        })
    }

    async fn emptied(&self) {
        // The gate itself is the sender, so the channel cannot close.
        let _ = self.0.subscribe().wait_for(|state| state.permits == 0).await;
    }
}

impl Drop for Permit<'_> {
    fn drop(&mut self) {
        self.0.0.send_modify(|state| state.permits -= 1);
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt as _;

    use super::*;

    #[tokio::test]
    async fn a_closed_gate_admits_no_request_and_waits_for_every_earlier_request() {
        let gate = Gate::default();
        let (first, second) = (gate.enter().await, gate.enter().await);
        assert!(!gate.close_if_idle());
        drop(gate.enter().now_or_never().unwrap());
        assert!(gate.close());
        assert!(gate.enter().now_or_never().is_none());
        drop(first);
        assert!(gate.emptied().now_or_never().is_none());
        drop(second);
        assert!(gate.emptied().now_or_never().is_some() && !gate.close());
    }
}
