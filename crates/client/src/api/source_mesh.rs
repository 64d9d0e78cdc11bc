//! Downloads a source mesh, which may be too large for the network's host to send, or to start again after every interruption.

use std::time::Duration;

use anyhow::anyhow;
use reqwest::header::{CONTENT_RANGE, LOCATION, RANGE};
use reqwest::{Method, RequestBuilder, Response, StatusCode};
use sn17_core::originals::BYTES_MAX;

use super::{Api, Failure, PAUSE_SECS_MAX, PAUSES_SECS, client_for};

const GLB_MAGIC: &[u8] = b"glTF";

impl Api {
    /// Retries for as long as each series of attempts gets further than the last.
    pub(crate) async fn source_mesh(&self, path: &str) -> anyhow::Result<Vec<u8>> {
        let mut file = Vec::new();
        let mut furthest = 0;
        let mut pauses = PAUSES_SECS.into_iter();
        loop {
            let Err(Failure { error, retry_secs }) = self.resume(path, &mut file).await else {
                return Ok(file);
            };
            if file.len() > furthest {
                furthest = file.len();
                pauses = PAUSES_SECS.into_iter();
            }
            let (Some(asked @ ..=PAUSE_SECS_MAX), Some(pause)) = (retry_secs, pauses.next()) else {
                return Err(error);
            };
            tracing::warn!("{error:#}; trying again");
            tokio::time::sleep(Duration::from_secs(asked.max(pause))).await;
        }
    }

    /// Appends the rest of the file. Each attempt asks the network first, because a URL of its file store expires.
    async fn resume(&self, path: &str, file: &mut Vec<u8>) -> Result<(), Failure> {
        let response = self.request_rest(path, file).await?;
        let location = response.headers().get(LOCATION).and_then(|location| location.to_str().ok());
        let Some(location) = location.filter(|_| response.status().is_redirection()) else {
            return self.receive(response, file).await;
        };
        let received = file.len();
        let Err(failure) = self.resume_from_store(location, file).await else { return Ok(()) };
        if file.len() > received {
            return Err(failure);
        }
        // A firewall may allow only the network's own host.
        let direct = self.request_rest(&format!("{path}?direct=1"), file).await?;
        self.receive(direct, file).await.map_err(|direct| Failure {
            retry_secs: direct.retry_secs.or(failure.retry_secs),
            error: direct
                .error
                .context(format!("{:#}, and the network does not send it either", failure.error)),
        })
    }

    async fn request_rest(&self, path: &str, file: &[u8]) -> Result<Response, Failure> {
        let request = self.request(Method::GET, path).map_err(permanent)?;
        with_range(request, file).send().await.map_err(|error| self.lost(error))
    }

    async fn receive(&self, response: Response, file: &mut Vec<u8>) -> Result<(), Failure> {
        if !response.status().is_success() {
            return self.read(response).await.map(drop);
        }
        append(response, file, |error| self.lost(error)).await
    }

    /// The request has no API key: the URL is signed.
    async fn resume_from_store(&self, url: &str, file: &mut Vec<u8>) -> Result<(), Failure> {
        let client = client_for(url, &self.trust)
            .map_err(|_| permanent(anyhow!("the network redirects to a URL that does not use HTTPS")))?;
        let response = with_range(client.get(url), file).send().await.map_err(store_lost)?;
        let status = response.status();
        if !status.is_success() {
            let error = anyhow!("the network's file store responds with {status}");
            return Err(Failure { error, retry_secs: status.is_server_error().then_some(0) });
        }
        append(response, file, store_lost).await?;
        // A proxy may have redirected the request to its login page.
        if !file.starts_with(GLB_MAGIC) {
            file.clear();
            return Err(permanent(anyhow!("the network redirects to a file that is no GLB")));
        }
        Ok(())
    }
}

fn with_range(request: RequestBuilder, received: &[u8]) -> RequestBuilder {
    if received.is_empty() { request } else { request.header(RANGE, format!("bytes={}-", received.len())) }
}

/// Reads a successful response, which holds either the rest of the file or all of it.
async fn append(
    mut response: Response,
    file: &mut Vec<u8>,
    lost: impl Fn(reqwest::Error) -> Failure,
) -> Result<(), Failure> {
    let range = response.headers().get(CONTENT_RANGE).and_then(|range| range.to_str().ok());
    if response.status() != StatusCode::PARTIAL_CONTENT {
        file.clear();
    } else if !range.is_some_and(|range| range.starts_with(&format!("bytes {}-", file.len()))) {
        file.clear();
        return Err(Failure {
            error: anyhow!("the response has the wrong part of the source mesh"),
            retry_secs: Some(0),
        });
    }
    check_size((file.len() as u64).saturating_add(response.content_length().unwrap_or(0)))?;
    while let Some(chunk) = response.chunk().await.map_err(&lost)? {
        check_size((file.len() + chunk.len()) as u64)?;
        file.extend_from_slice(&chunk);
    }
    Ok(())
}

fn check_size(bytes: u64) -> Result<(), Failure> {
    if bytes > BYTES_MAX {
        return Err(permanent(anyhow!(
            "the source mesh has more than {} MiB; upgrade sn17",
            BYTES_MAX >> 20
        )));
    }
    Ok(())
}

fn store_lost(error: reqwest::Error) -> Failure {
    Failure::lost(error, "the network's file store cannot be reached".to_owned())
}

fn permanent(error: anyhow::Error) -> Failure {
    Failure { error, retry_secs: None }
}

#[cfg(test)]
mod tests {
    use sn17_program::trust::Trust;
    use sn17_test_support::mock_server::{Asked, Mock, answer};

    use super::*;

    const FILE: &[u8] = b"glTF and more";

    async fn download(network: &Mock) -> anyhow::Result<Vec<u8>> {
        Api::new(&network.url(), "secret", &Trust::default())?.source_mesh("/original.glb").await
    }

    /// A network that redirects to its store, and has this response for `direct=1`.
    async fn network_with(store: &Mock, direct: Vec<u8>) -> Mock {
        let redirect = answer(302, &format!("location: {}/blob?signature=hidden\r\n", store.url()), b"");
        Mock::start(
            move |asked| if asked.line.ends_with("direct=1") { direct.clone() } else { redirect.clone() },
        )
        .await
    }

    /// Breaks off after five bytes, unless only the rest is requested.
    fn interrupted(asked: &Asked) -> Vec<u8> {
        if asked.headers.contains("range: bytes=5-") {
            return answer(206, "content-range: bytes 5-12/13\r\n", &FILE[5..]);
        }
        let whole = answer(200, "", FILE);
        whole[..whole.len() - FILE.len() + 5].to_vec()
    }

    #[tokio::test]
    async fn an_interrupted_download_resumes_and_the_store_gets_no_key() {
        assert_eq!(download(&Mock::start(interrupted).await).await.unwrap(), FILE);

        let store = Mock::start(interrupted).await;
        let network = network_with(&store, answer(404, "", b"")).await;
        assert_eq!(download(&network).await.unwrap(), FILE);
        let requests = store.asked();
        assert!(requests.len() == 2 && requests.iter().all(|asked| !asked.headers.contains("secret")));
    }

    #[tokio::test]
    async fn the_network_sends_the_file_itself_if_its_store_does_not() {
        for response in [answer(403, "", b""), answer(200, "", b"<html>"), Vec::new()] {
            let store = Mock::start(move |_| response.clone()).await;
            assert_eq!(download(&network_with(&store, answer(200, "", FILE)).await).await.unwrap(), FILE);
        }
        let store = Mock::start(|_| answer(403, "", b"")).await;
        let error = download(&network_with(&store, answer(404, "", b"")).await).await.unwrap_err();
        let message = format!("{error:#}");
        assert!(message.contains("responds with 403") && !message.contains("hidden"), "{message}");
    }

    #[tokio::test]
    async fn a_file_above_the_limit_is_not_read() {
        assert!(check_size(BYTES_MAX).is_ok());
        let head = format!("HTTP/1.1 200 OK\r\ncontent-length: {}\r\n\r\n", BYTES_MAX + 1);
        let error = download(&Mock::start(move |_| head.clone().into_bytes()).await).await.unwrap_err();
        assert!(error.to_string().contains("more than 256 MiB"), "{error}");
    }
}
