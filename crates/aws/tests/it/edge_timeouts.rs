//! An edge's timeouts on a slow connection to the bucket, in virtual time.

use std::convert::Infallible;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use aws_smithy_async::rt::sleep::{SharedAsyncSleep, TokioSleep};
use aws_smithy_async::time::{SharedTimeSource, TimeSource};
use aws_smithy_runtime_api::client::http::HttpConnectorFuture;
use aws_smithy_runtime_api::client::orchestrator::HttpResponse;
use aws_smithy_types::body::SdkBody;
use bytes::Bytes;
use futures_util::{TryStreamExt as _, stream};
use http_body::Frame;
use http_body_util::StreamBody;
use sn17_app::ports::{BlobKey, PortErrorKind, PortResult};
use sn17_aws::edge::{Edge, Platform};
use sn17_core::{Hotkey, UnixMs};
use tokio::time::{Instant, sleep, timeout};

use crate::dynamo::{host, http};
use crate::intermediary::behind;

#[derive(Debug)]
struct VirtualClock(Instant);

impl TimeSource for VirtualClock {
    fn now(&self) -> SystemTime {
        UNIX_EPOCH + self.0.elapsed()
    }
}

/// An edge whose requests are answered after `delay`, with `body`. Like the Worker's HTTP client, this one never polls
/// the body of a request.
fn edge(delay: Duration, body: fn() -> SdkBody) -> Edge {
    let http = behind(http(), move |_, _| {
        HttpConnectorFuture::new(async move {
            sleep(delay).await;
            let mut response = HttpResponse::new(200.try_into().unwrap(), body());
            let length = response.body().content_length().unwrap_or(1);
            response.headers_mut().insert("content-length", length.to_string());
            Ok(response)
        })
    });
    let platform = Platform {
        http,
        time: SharedTimeSource::new(VirtualClock(Instant::now())),
        sleep: SharedAsyncSleep::new(TokioSleep::new()),
        host: host(|| UnixMs(0)),
    };
    let variable = |name: &str| match name {
        "SN17_TABLE" | "SN17_BUCKET" | "AWS_ACCESS_KEY_ID" | "AWS_SECRET_ACCESS_KEY" => Some("test".into()),
        "SN17_API_KEY_SECRET" => Some(name.repeat(4)),
        "SN17_VALIDATOR_HOTKEY" => Some(sn17_core::ss58::encode(&Hotkey([1; 32]))),
        "AWS_ENDPOINT_URL" => Some("http://127.0.0.1:1".into()),
        "AWS_REGION" => Some("us-east-1".into()),
        _ => None,
    };
    Edge::new(platform, variable).unwrap()
}

fn key() -> BlobKey {
    BlobKey("submissions/slow.spz".into())
}

async fn upload_taking(secs: u64) -> PortResult<()> {
    let app = edge(Duration::from_secs(secs), SdkBody::empty).app();
    let blobs = &app.ports().blobs;
    let upload = blobs.begin(&key()).await?;
    blobs.part(&upload, Bytes::from_static(b"a splat")).await?;
    blobs.finish(&upload).await
}

#[tokio::test(start_paused = true)]
async fn an_upload_may_take_the_whole_timeout_of_an_attempt() {
    upload_taking(14).await.unwrap();
    assert_eq!(upload_taking(16).await.unwrap_err().kind, PortErrorKind::Unavailable);
}

#[tokio::test(start_paused = true)]
async fn a_stalled_download_fails() {
    let stalled =
        || SdkBody::from_body_1_x(StreamBody::new(stream::pending::<Result<Frame<Bytes>, Infallible>>()));
    let mut blob = edge(Duration::ZERO, stalled).app().ports().blobs.get(&key()).await.unwrap();
    let read = timeout(Duration::from_secs(10), blob.stream.try_next()).await.unwrap();
    assert_eq!(read.unwrap_err().kind, PortErrorKind::Unavailable);
}
