//! Finds the result in a service's answer, and fetches it.

use std::time::Duration;

use anyhow::Context as _;
use base64::Engine as _;
use base64::engine::{DecodePaddingMode, GeneralPurpose, GeneralPurposeConfig};
use reqwest::{Client, Url};
use serde_json::Value;
use sn17_import::EmbeddedFile;
use sn17_program::proxy::Proxy;
use sn17_teams::decisions::failure::Failure;
use sn17_teams::model::category::Category;

use crate::failure::{Diagnosis, is_permanent, permanent};
use crate::formats::{EXTENSIONS, rank_by_extension};
use crate::placeholders::descendants;
use crate::preset::Request;
use crate::service::{DOWNLOAD_TIMEOUT, POLL_TIMEOUT, Service, builder_for, host_of};

/// The pauses between the tries of a download.
pub(crate) const RETRY_SECS: &[u64] = &[1, 2, 4, 8];
const BASE64: GeneralPurpose = GeneralPurpose::new(
    &base64::alphabet::STANDARD,
    GeneralPurposeConfig::new().with_decode_padding_mode(DecodePaddingMode::Indifferent),
);

/// What stands for the file. An archive or FBX is taken only if no pointer leads to anything else.
pub(crate) fn find<'a>(service: &Service, answer: &'a Value, pointers: &[String]) -> anyhow::Result<&'a str> {
    let found = pointers.iter().filter_map(|pointer| choose(answer.pointer(pointer)?));
    found.min_by_key(|found| is_last_resort(found)).ok_or_else(|| {
        let said = service.stated_error(answer).unwrap_or_else(|| service.describe(answer.to_string()));
        service.failure(&format!("returned no file at {pointers:?}: {said}"))
    })
}

/// Whether a file has to be downloaded, as opposed to decoded.
pub(crate) fn is_link(found: &str) -> bool {
    // Base64 may begin with a slash too, but has no dot.
    is_url(found) || found.starts_with('/') && found.contains('.')
}

/// `found` is a URL, a data URI or base64.
pub(crate) async fn fetch(service: &Service, found: &str, retry_secs: &[u64]) -> anyhow::Result<Vec<u8>> {
    if is_link(found) {
        return download(service, found, retry_secs).await;
    }
    decode(found).ok_or_else(|| {
        service.failure(&format!("returned neither a URL nor base64, but {}", service.describe(found)))
    })
}

fn decode(text: &str) -> Option<Vec<u8>> {
    if text.starts_with("data:") {
        return EmbeddedFile::from_data_url(text).map(|file| file.bytes);
    }
    // Other text is decoded more strictly, so that an error message such as "out of memory" is not taken for a file.
    let encoded = text.split_once("base64,").map_or(text, |(_, encoded)| encoded);
    BASE64.decode(encoded).or_else(|_| BASE64.decode(encoded.replace(['\r', '\n'], ""))).ok()
}

fn is_url(text: &str) -> bool {
    text.starts_with("http://") || text.starts_with("https://")
}

fn is_last_resort(found: &str) -> bool {
    let extension = found.split(['?', '#']).next().and_then(|url| url.rsplit_once('.'));
    extension
        .is_some_and(|(_, extension)| ["zip", "fbx"].iter().any(|one| extension.eq_ignore_ascii_case(one)))
}

/// A string itself; in a list or an object, the 3D file among previews and videos.
fn choose(value: &Value) -> Option<&str> {
    if let Some(text) = value.as_str() {
        return Some(text).filter(|text| !text.is_empty());
    }
    let rank = |text: &str| match text.strip_prefix("data:") {
        Some(rest) if rest.starts_with("model/") => Some(0),
        Some(rest) => {
            (!["image/", "video/", "application/json"].iter().any(|kind| rest.starts_with(kind))).then_some(1)
        }
        None if is_url(text) && is_last_resort(text) => Some(EXTENSIONS.len()),
        None => text.split(['?', '#']).next().filter(|url| is_url(url)).and_then(rank_by_extension),
    };
    let texts = descendants(value).into_iter().filter_map(Value::as_str);
    texts.filter_map(|text| Some((rank(text)?, text))).min_by_key(|(rank, _)| *rank).map(|(_, text)| text)
}

pub(crate) async fn download(
    service: &Service,
    address: &str,
    retry_secs: &[u64],
) -> anyhow::Result<Vec<u8>> {
    let url = service.url(address)?;
    let failed = || format!("the result cannot be downloaded from {}", host_of(&url));
    let client = client_for(&service.base, &url).await.map_err(permanent).with_context(failed)?;
    let once = async || {
        let mut reply = service.send(client.get(url.clone())).await?;
        // Only the service itself gets the key, and only if it wants it for its files.
        if matches!(reply.status.as_u16(), 401 | 403 | 404) && url.origin() == service.base.origin() {
            reply = service.send_for_file(service.request(&Request::get(address))?).await?;
        }
        // The status of the file's host says nothing about the task or the account.
        let Err(error) = service.check_status(&reply) else { return anyhow::Ok(reply.body) };
        Err(Diagnosis::of(&error).with(Failure::Uncertain).in_category(Category::GeneratorError).into())
    };
    for &secs in retry_secs {
        match once().await {
            Err(error) if !is_permanent(&error) => tracing::warn!("downloading again: {error:#}"),
            ended => return ended.with_context(failed),
        }
        tokio::time::sleep(Duration::from_secs(secs)).await;
    }
    once().await.with_context(failed)
}

/// A client without the key. A service on the internet cannot send it into the miner's own network.
async fn client_for(service: &Url, file: &Url) -> anyhow::Result<Client> {
    let builder = || builder_for(file).read_timeout(POLL_TIMEOUT).timeout(DOWNLOAD_TIMEOUT);
    let is_private = async || {
        let addresses = tokio::net::lookup_host((host_of(service), 0)).await;
        addresses.is_ok_and(|mut addresses| addresses.any(|address| !sn17_outbound::is_public(address.ip())))
    };
    if file.origin() != service.origin() && !is_private().await {
        let public = sn17_outbound::client_of_public(file, builder())?;
        // Behind a proxy only the URL can be checked, which has just happened.
        if Proxy::of(file.as_str()).is_none() {
            return Ok(public);
        }
    }
    Ok(sn17_outbound::client_of(host_of(file), builder())?)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_object_is_found_among_previews() {
        let output = json!([{ "path": "/tmp/a.glb", "url": "http://a/a.mp4" }, "http://a/a.obj", { "url": "http://a/a.GLB?s=1.png" }]);
        assert_eq!(choose(&output), Some("http://a/a.GLB?s=1.png"));
        let inline = json!({ "a": "data:video/mp4;base64,AA", "b": null, "c": "data:application/octet-stream;base64,AA" });
        assert_eq!(choose(&inline), inline["c"].as_str());
        assert_eq!(choose(&json!(["http://a/a.png"])), None);
    }

    /// No request is sent: the clients are only built.
    #[tokio::test]
    async fn only_a_service_in_a_private_network_may_name_files_there() {
        let [public, private, file] = ["https://1.2.3.4", "http://127.0.0.1:1", "https://127.0.0.1:2/a.glb"]
            .map(|url| url.parse().unwrap());
        assert!(
            client_for(&public, &file).await.unwrap_err().to_string().contains("not on the public internet")
        );
        assert!(client_for(&private, &file).await.is_ok());
    }
}
