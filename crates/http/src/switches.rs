//! Requests that a stack's switches keep from their handlers.

use axum::http::{Method, StatusCode};
use sn17_app::{Mode, Switches};

use crate::Server;
use crate::endpoint::Access;
use crate::options::Routes;
use crate::refusal::Refusal;

const RETRY_SECS: u64 = 60;

impl Server {
    pub(crate) fn is_switched(&self, method: &Method) -> bool {
        self.app.has_switches() && !method.is_safe()
    }

    /// Refuses a write to a paused stack, and a task that has to be moderated if an edge cannot forward it.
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
        let Switches { mode, moderated } = self.app.switches().await?;
        if mode >= stopped_from {
            return Err(Refusal::busy(
                "paused",
                "the operator has paused this network; try again later",
                RETRY_SECS,
            ));
        }
        let is_alone = self.options.routes == Routes::Edge && self.options.upstream.is_none();
        if moderated && is_alone && matches!(access, Access::ClientWithTask) {
            let message = "this edge cannot moderate prompts: send tasks to the network's main URL";
            return Err(Refusal::new(StatusCode::FORBIDDEN, "unmoderated", message));
        }
        Ok(())
    }
}
