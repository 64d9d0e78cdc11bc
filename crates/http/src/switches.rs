//! Requests that a stack's switches keep from their handlers.

use axum::http::Method;
use sn17_app::Mode;

use crate::Server;
use crate::endpoint::Access;
use crate::refusal::Refusal;

const RETRY_SECS: u64 = 60;

impl Server {
    pub(crate) fn is_switched(&self, method: &Method) -> bool {
        self.app.has_switches() && !method.is_safe()
    }

    /// Refuses a write to a paused stack.
    pub(crate) async fn check_switches(&self, access: Access) -> Result<(), Refusal> {
        let stopped_from = match access {
            Access::Forwarded => return Ok(()),
            Access::ClientWithTask => Mode::Draining,
            Access::Anyone
            | Access::Public
            | Access::Client
            | Access::File
            | Access::Generator
            | Access::Hotkey => Mode::Paused,
            Access::Operator => Mode::Restoring,
        };
        if self.app.switches().await?.mode >= stopped_from {
            return Err(Refusal::busy(
                "paused",
                "the operator has paused this network; try again later",
                RETRY_SECS,
            ));
        }
        Ok(())
    }
}
