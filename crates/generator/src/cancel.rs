//! Frees a server's GPU of a job that is given up.

use reqwest::RequestBuilder;

use crate::service::POLL_TIMEOUT;

/// Sends its requests when it is dropped, which is how a timeout ends the wait for a job.
#[derive(Debug)]
pub(crate) struct CancelOnDrop(pub(crate) Vec<RequestBuilder>);

impl CancelOnDrop {
    pub(crate) async fn send_now(mut self) -> anyhow::Result<()> {
        for request in std::mem::take(&mut self.0) {
            let response = request.timeout(POLL_TIMEOUT).send().await;
            response.and_then(reqwest::Response::error_for_status).map_err(reqwest::Error::without_url)?;
        }
        Ok(())
    }

    pub(crate) fn disarm(mut self) {
        self.0.clear();
    }
}

impl Drop for CancelOnDrop {
    fn drop(&mut self) {
        let Ok(runtime) = tokio::runtime::Handle::try_current() else { return };
        for request in self.0.drain(..) {
            runtime.spawn(request.timeout(POLL_TIMEOUT).send());
        }
    }
}
