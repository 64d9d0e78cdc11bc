//! Tells systemd, or whatever else has set `NOTIFY_SOCKET`, how far this program is. A unit with `Type=notify` counts as
//! started only when the network is ready.

/// The network answers requests.
pub(super) fn tell_ready() {
    #[cfg(unix)]
    tell(sd_notify::NotifyState::Ready);
}

/// The network has been told to stop, and finishes what it is doing.
pub(super) fn tell_stopping() {
    #[cfg(unix)]
    tell(sd_notify::NotifyState::Stopping);
}

/// Does nothing if nobody has asked to be told.
#[cfg(unix)]
fn tell(state: sd_notify::NotifyState<'_>) {
    if let Err(error) = sd_notify::notify(&[state]) {
        tracing::warn!(%error, "cannot notify the service manager; see NOTIFY_SOCKET");
    }
}
