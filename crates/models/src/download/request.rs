//! Asks for a file. Redirects are followed here, to know who has answered, and to keep a token from other servers.

use reqwest::header::{ACCEPT_ENCODING, LOCATION, RANGE};
use reqwest::{Client, Response, Url};
use secrecy::ExposeSecret as _;

use super::DownloadError;
use super::answer::{failure, host_of};
use super::hub::{Address, has_user};

/// Hugging Face needs two at most: one for a model that was renamed, and one to the host of large files.
const REDIRECTS_MAX: usize = 10;

pub(super) struct Requests {
    /// It follows no redirects.
    client: Client,
    /// Whether any server has answered, be it with a redirect. If not, there may be no network.
    is_answered: bool,
}

impl Requests {
    pub(super) const fn new(client: Client) -> Self {
        Self { client, is_answered: false }
    }

    /// Asks for a file, or for the part that the header `range` names.
    pub(super) async fn get(
        &mut self,
        address: &Address,
        range: Option<&str>,
    ) -> Result<Response, DownloadError> {
        let Address { url: first, token } = address;
        let mut url = first.clone();
        for _ in 0..=REDIRECTS_MAX {
            let is_first_origin = url.origin() == first.origin();
            if is_first_origin && has_user(first) {
                // Both fail only for a URL without a host.
                let _ = (url.set_username(first.username()), url.set_password(first.password()));
            }
            let mut request = self.client.get(url.clone()).header(ACCEPT_ENCODING, "identity");
            if let Some(token) = token.as_ref().filter(|_| is_first_origin) {
                request = request.bearer_auth(token.expose_secret());
            }
            if let Some(range) = range {
                request = request.header(RANGE, range);
            }
            let response = request.send().await.map_err(|error| self.unanswered(error, first, &url))?;
            self.is_answered = true;
            let Some(next) = redirect_of(&response) else { return Ok(response) };
            url = next;
        }
        let cause = format!("it redirects more than {REDIRECTS_MAX} times");
        Err(DownloadError::Interrupted { host: host_of(first), cause })
    }

    /// [`DownloadError::Unreachable`] lets the demo go on without the models, so it is only for a machine without any answer.
    fn unanswered(&self, error: reqwest::Error, first: &Url, url: &Url) -> DownloadError {
        let error = failure(error, url);
        let DownloadError::Unreachable { host, cause } = error else { return error };
        if url.origin() != first.origin() {
            DownloadError::Blocked { host, named_by: host_of(first), cause }
        } else if self.is_answered {
            DownloadError::Interrupted { host, cause }
        } else {
            DownloadError::Unreachable { host, cause }
        }
    }
}

fn redirect_of(response: &Response) -> Option<Url> {
    let location = response.headers().get(LOCATION).filter(|_| response.status().is_redirection())?;
    let url = response.url().join(str::from_utf8(location.as_bytes()).ok()?).ok()?;
    matches!(url.scheme(), "http" | "https").then_some(url)
}
