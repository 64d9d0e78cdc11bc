//! Downloads files. A large file comes from the network's file store, which never gets the API key.

use std::time::Duration;

use anyhow::anyhow;
use reqwest::header::{CONTENT_RANGE, CONTENT_TYPE, RANGE};
use reqwest::{Method, RequestBuilder, Response, StatusCode};
use serde::Deserialize;
use sn17_wire::originals::BYTES_MAX;
use tokio::time::Instant;

use super::error::CallError;
use super::{Api, Failure, PAUSE_SECS_MAX, PAUSES_SECS, client_for};

const LINK_MEDIA_TYPE: &str = "application/vnd.sn17.link+json";
/// A firewall may drop connections to the file store instead of refusing them.
const STORE_CONNECT_MAX: Duration = Duration::from_secs(10);
/// How long the file store is avoided after a failure, so that a list does not wait for it again for each file.
const STORE_AVOIDED_FOR: Duration = Duration::from_secs(300);
/// A link expires, so a second link may work where the first has failed.
const LINKS_MAX: u32 = 2;

/// A signed URL of the file store.
#[derive(Deserialize)]
struct Link {
    url: String,
    bytes: u64,
    crc32: Option<u32>,
}

impl Link {
    /// Empties a file that is not the one that the network has described.
    fn verify(&self, file: &mut Vec<u8>) -> Result<(), Failure> {
        if self.bytes == file.len() as u64 && self.crc32.is_none_or(|crc32| crc32 == crc32fast::hash(file)) {
            return Ok(());
        }
        file.clear();
        Err(Failure {
            error: anyhow!("the downloaded file has the wrong size or checksum"),
            retry_secs: Some(0),
        })
    }
}

impl Api {
    /// Downloads a file at a path that a task names.
    pub async fn file(&self, path: &str) -> anyhow::Result<Vec<u8>> {
        Box::pin(self.download(path)).await
    }

    /// Retries for as long as each series of attempts gets further than the last.
    async fn download(&self, path: &str) -> anyhow::Result<Vec<u8>> {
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
            tracing::warn!("{}; trying again", sn17_program::failure::describe(&error));
            tokio::time::sleep(Duration::from_secs(asked.max(pause))).await;
        }
    }

    /// Appends the rest of the file. Tries the file store, and then the network's own host, since a firewall may allow no other.
    async fn resume(&self, path: &str, file: &mut Vec<u8>) -> Result<(), Failure> {
        let is_store_avoided =
            self.store_failed_at.lock().await.is_some_and(|at| at.elapsed() < STORE_AVOIDED_FOR);
        let mut links_left = if is_store_avoided { 0 } else { LINKS_MAX };
        let mut failed: Option<(Link, Failure)> = None;
        loop {
            let query = if links_left > 0 { "link=1" } else { "direct=1" };
            let response = self.receive(&format!("{path}?{query}"), file).await;
            // The network redirects a direct request only if the file is too large for it.
            let is_too_large = links_left == 0 && response.as_ref().is_err_and(is_redirect);
            let link = match (response, failed.take()) {
                (Ok(Some(link)), _) => link,
                (Ok(None), None) => return Ok(()),
                (Ok(None), Some((link, _))) => {
                    link.verify(file)?;
                    *self.store_failed_at.lock().await = Some(Instant::now());
                    return Ok(());
                }
                (Err(_), None) if is_too_large => {
                    links_left = LINKS_MAX;
                    continue;
                }
                (Err(_), Some((link, failure))) if is_too_large => {
                    let store = sn17_outbound::address::shown(&link.url);
                    let message = format!(
                        "the file is too large for the network to send itself; allow access to {store}"
                    );
                    return Err(Failure { error: failure.error.context(message), ..failure });
                }
                (Err(failure), None) => return Err(failure),
                (Err(direct), Some((_, store))) => {
                    let message = format!("{:#}, and the network does not send the file either", store.error);
                    let retry_secs = direct.retry_secs.or(store.retry_secs);
                    return Err(Failure { error: direct.error.context(message), retry_secs });
                }
            };
            let received = file.len();
            let Err(failure) = self.receive_from_store(&link, file).await else { return Ok(()) };
            if file.len() > received || links_left == 0 {
                return Err(failure);
            }
            links_left -= 1;
            failed = Some((link, failure));
        }
    }

    /// Asks the network, which either sends the rest of the file or a link.
    async fn receive(&self, path: &str, file: &mut Vec<u8>) -> Result<Option<Link>, Failure> {
        let request = self.request(Method::GET, path).map_err(permanent)?;
        let response = with_range(request, file).send().await.map_err(|error| self.lost(error))?;
        let headers = response.headers();
        let is_link = headers.get(CONTENT_TYPE).is_some_and(|media_type| media_type == LINK_MEDIA_TYPE);
        if response.status().is_success() && !is_link {
            return append(response, file, |error| self.lost(error)).await.map(|()| None);
        }
        let link: Link = self.parse(&self.read(response).await?).map_err(permanent)?;
        check_size(link.bytes)?;
        Ok(Some(link))
    }

    /// The request has no API key: the URL is signed.
    async fn receive_from_store(&self, link: &Link, file: &mut Vec<u8>) -> Result<(), Failure> {
        let client = client_for(&link.url, &self.trust)
            .map_err(|_| permanent(anyhow!("the network's file store does not use HTTPS")))?;
        let client = client.connect_timeout(STORE_CONNECT_MAX).build().map_err(store_lost)?;
        let response = with_range(client.get(&link.url), file).send().await.map_err(store_lost)?;
        let status = response.status();
        if !status.is_success() {
            let error = anyhow!("the network's file store responds with {status}");
            return Err(Failure { error, retry_secs: status.is_server_error().then_some(0) });
        }
        append(response, file, store_lost).await?;
        link.verify(file)
    }
}

fn is_redirect(failure: &Failure) -> bool {
    CallError::of(&failure.error).is_some_and(|call| matches!(call.status, Some(300..400)))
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
            error: anyhow!("the response has the wrong part of the file"),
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
        return Err(permanent(anyhow!("the file has more than {} MiB; upgrade sn17", BYTES_MAX >> 20)));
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
    use serde_json::json;
    use sn17_program::trust::Trust;
    use sn17_test_support::mock_server::{Asked, Mock, answer};

    use super::*;

    const FILE: &[u8] = b"glTF and more";

    async fn download(network: &Mock) -> anyhow::Result<Vec<u8>> {
        api_of(network).file("/original.glb").await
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
        let network = network_linking_to(&store, answer(404, "", b"")).await;
        assert_eq!(download(&network).await.unwrap(), FILE);
        let requests = store.asked();
        assert!(requests.len() == 2 && requests.iter().all(|asked| !asked.headers.contains("secret")));
    }

    #[tokio::test]
    async fn the_network_sends_the_file_itself_if_its_store_does_not() {
        for response in [answer(403, "", b""), answer(200, "", b"<html>"), Vec::new()] {
            let store = Mock::start(move |_| response.clone()).await;
            assert_eq!(
                download(&network_linking_to(&store, answer(200, "", FILE)).await).await.unwrap(),
                FILE
            );
        }
        let store = Mock::start(|_| answer(403, "", b"")).await;
        let error = download(&network_linking_to(&store, answer(404, "", b"")).await).await.unwrap_err();
        let message = format!("{error:#}");
        assert!(message.contains("responds with 403") && !message.contains("hidden"), "{message}");
    }

    /// A network that describes `FILE` in a link, and has this response for `direct=1`.
    async fn network_linking_to(store: &Mock, direct: Vec<u8>) -> Mock {
        let url = format!("{}/blob?signature=hidden", store.url());
        let link = json!({ "url": url, "bytes": FILE.len(), "crc32": crc32fast::hash(FILE) }).to_string();
        let link = answer(200, &format!("content-type: {LINK_MEDIA_TYPE}\r\n"), link.as_bytes());
        Mock::start(move |asked| if asked.line.ends_with("link=1") { link.clone() } else { direct.clone() })
            .await
    }

    fn api_of(network: &Mock) -> Api {
        Api::new(&network.url(), "secret", &Trust::default()).unwrap()
    }

    #[tokio::test]
    async fn an_expired_link_is_replaced_and_the_store_gets_no_key() {
        let has_expired = std::sync::OnceLock::new();
        let store = Mock::start(move |_| answer(has_expired.set(()).map_or(200, |()| 403), "", FILE)).await;
        let network = network_linking_to(&store, answer(404, "", b"")).await;
        assert_eq!(api_of(&network).file("/splat.spz").await.unwrap(), FILE);
        assert_eq!((network.asked().len(), store.asked().len()), (2, 2));
        assert!(store.asked().iter().all(|asked| !asked.headers.contains("secret")));
    }

    #[tokio::test]
    async fn a_store_that_fails_or_damages_a_file_is_avoided_for_the_next_file() {
        for response in [answer(200, "", b"glTF and mord"), answer(200, "", b"glTF"), Vec::new()] {
            let store = Mock::start(move |_| response.clone()).await;
            let network = network_linking_to(&store, answer(200, "", FILE)).await;
            let api = api_of(&network);
            assert_eq!(api.file("/original.glb").await.unwrap(), FILE);
            assert_eq!(api.file("/splat.spz").await.unwrap(), FILE);
            assert_eq!((network.asked().len(), store.asked().len()), (4, 2));
        }
    }

    #[tokio::test]
    async fn a_file_that_only_a_blocked_store_can_send_names_the_store() {
        let store = Mock::start(|_| answer(403, "", b"")).await;
        let redirect = answer(302, &format!("location: {}/blob?signature=hidden\r\n", store.url()), b"");
        let error = download(&network_linking_to(&store, redirect).await).await.unwrap_err();
        let message = format!("{error:#}");
        assert!(message.contains(&format!("allow access to {}", store.url())), "{message}");
        assert!(!message.contains("hidden"), "{message}");
    }

    #[tokio::test]
    async fn an_avoided_store_is_asked_for_a_file_that_the_network_cannot_send() {
        let store = Mock::start(|_| answer(200, "", FILE)).await;
        let network = network_linking_to(&store, answer(302, "location: /unverified\r\n", b"")).await;
        let api = api_of(&network);
        *api.store_failed_at.lock().await = Some(Instant::now());
        assert_eq!(api.file("/splat.spz").await.unwrap(), FILE);
        assert_eq!((network.asked().len(), store.asked().len()), (2, 1));
    }

    #[tokio::test]
    async fn a_file_above_the_limit_is_not_read() {
        assert!(check_size(BYTES_MAX).is_ok());
        let head = format!("HTTP/1.1 200 OK\r\ncontent-length: {}\r\n\r\n", BYTES_MAX + 1);
        let error = download(&Mock::start(move |_| head.clone().into_bytes()).await).await.unwrap_err();
        assert!(error.to_string().contains("more than 256 MiB"), "{error}");
    }
}
