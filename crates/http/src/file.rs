//! Answers with files: whole, in part (RFC 9110, 14), or not at all if the client's copy is still good.

use std::ops::Range;

use axum::body::Body;
use axum::http::header::{
    ACCEPT_RANGES, CACHE_CONTROL, CONTENT_DISPOSITION, CONTENT_LENGTH, CONTENT_RANGE, CONTENT_TYPE, ETAG,
    IF_RANGE, RANGE,
};
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode};
use axum::response::Response;
use bytes::Buf as _;
use futures_util::{StreamExt as _, future};
use sn17_app::ports::BlobRead;

use crate::conversion::Content;
use crate::etag::{is_known, is_named};
use crate::refusal::Refusal;
use crate::{Holder, Server, body};

/// Files that need a key are kept by the client alone, and asked for again with their tag.
const PRIVATE: HeaderValue = HeaderValue::from_static("private, no-cache");

/// What is said about it.
pub(crate) struct About {
    pub(crate) media_type: &'static str,
    /// Its entity tag, with quotes.
    pub(crate) tag: String,
    /// The name under which it is saved; none to show it.
    pub(crate) filename: Option<String>,
}

/// The answer to a client that names this version of the file as its own. It need not be clear yet whether there is such a
/// file.
pub(crate) fn unchanged(parts: &Parts, tag: &str) -> Option<Response> {
    is_named(&parts.headers, tag).then(|| not_modified(tag))
}

fn not_modified(tag: &str) -> Response {
    let mut response = Response::new(Body::empty());
    *response.status_mut() = StatusCode::NOT_MODIFIED;
    set(response.headers_mut(), tag);
    response
}

impl Server {
    /// Answers with the file, or the part of it that is asked for.
    pub(crate) fn send_file(
        &self,
        parts: &Parts,
        content: Content,
        about: About,
        holder: Holder,
    ) -> Result<Response, Refusal> {
        if is_known(&parts.headers, &about.tag) {
            return Ok(not_modified(&about.tag));
        }
        let whole = content.bytes();
        let part = match wanted(parts, &about.tag, whole) {
            Wanted::Whole => None,
            Wanted::Part(part) => Some(part),
            Wanted::Nothing => return Err(Refusal::range(whole)),
        };
        let Range { start, end } = part.clone().unwrap_or(0..whole);
        let body = match content {
            _ if parts.method == Method::HEAD => Body::empty(),
            Content::Blob(blob) => self.send(cut(blob, start, end), holder)?,
            Content::Converted(held) => held.into_body(start, end),
            Content::Memory(bytes, share) => {
                let at = |position| usize::try_from(position).unwrap_or(usize::MAX).min(bytes.len());
                body::held(bytes.slice(at(start)..at(end)), share)
            }
        };
        let mut response = Response::new(body);
        let headers = response.headers_mut();
        headers.insert(CONTENT_TYPE, HeaderValue::from_static(about.media_type));
        headers.insert(CONTENT_LENGTH, HeaderValue::from(end - start));
        headers.insert(ACCEPT_RANGES, HeaderValue::from_static("bytes"));
        set(headers, &about.tag);
        if let Some(name) = about.filename
            && let Ok(value) = HeaderValue::try_from(crate::page::file_name::attachment(&name))
        {
            headers.insert(CONTENT_DISPOSITION, value);
        }
        if part.is_some() {
            if let Ok(range) = HeaderValue::try_from(format!("bytes {start}-{}/{whole}", end - 1)) {
                headers.insert(CONTENT_RANGE, range);
            }
            *response.status_mut() = StatusCode::PARTIAL_CONTENT;
        }
        Ok(response)
    }
}

fn set(headers: &mut HeaderMap, tag: &str) {
    if let Ok(tag) = HeaderValue::try_from(tag) {
        headers.insert(ETAG, tag);
    }
    headers.insert(CACHE_CONTROL, PRIVATE);
}

#[derive(Debug, PartialEq, Eq)]
enum Wanted {
    Whole,
    Part(Range<u64>),
    /// A part that lies behind the end.
    Nothing,
}

/// Which part of a file of `whole` bytes is asked for. Several parts at once, and ranges that cannot be read, get the whole
/// file, as RFC 9110 allows. Ranges have a meaning for GET alone.
fn wanted(parts: &Parts, tag: &str, whole: u64) -> Wanted {
    if parts.method != Method::GET {
        return Wanted::Whole;
    }
    let text = |name| parts.headers.get(name).and_then(|value| value.to_str().ok());
    let Some(range) = text(RANGE).and_then(|range| range.strip_prefix("bytes=")) else {
        return Wanted::Whole;
    };
    if text(IF_RANGE).is_some_and(|known| known != tag) {
        return Wanted::Whole;
    }
    let Some((first, last)) = range.split_once('-') else { return Wanted::Whole };
    let (first, last) = (first.trim(), last.trim());
    let part = match (first.parse::<u64>(), last.parse::<u64>()) {
        (Ok(first), Ok(last)) if first <= last => first..last.saturating_add(1).min(whole),
        (Ok(first), Err(_)) if last.is_empty() => first..whole,
        (Err(_), Ok(count)) if first.is_empty() => whole.saturating_sub(count)..whole,
        (_, _) => return Wanted::Whole,
    };
    if part.is_empty() { Wanted::Nothing } else { Wanted::Part(part) }
}

/// The bytes of a blob from `start` up to `end`. What lies before them is read and dropped: results are small, and not every
/// store can begin in the middle.
fn cut(blob: BlobRead, start: u64, end: u64) -> BlobRead {
    if start == 0 && end == blob.bytes {
        return blob;
    }
    let pieces = blob.stream.scan((start, end - start), |(skip, left), piece| {
        if *left == 0 {
            return future::ready(None);
        }
        let piece = piece.map(|mut piece| {
            piece.advance(take(skip, piece.len()));
            piece.truncate(take(left, piece.len()));
            piece
        });
        future::ready(Some(piece))
    });
    BlobRead { bytes: end - start, stream: pieces.boxed() }
}

/// Takes as much of `count` as `available`, and returns how much that is.
fn take(count: &mut u64, available: usize) -> usize {
    let taken = usize::try_from(*count).unwrap_or(usize::MAX).min(available);
    *count -= taken as u64;
    taken
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use futures_util::stream;

    use axum::http::HeaderName;

    use super::*;

    fn parts(method: Method, headers: &[(HeaderName, &str)]) -> Parts {
        let request = axum::http::Request::builder().method(method);
        let request = headers.iter().fold(request, |request, (name, value)| request.header(name, *value));
        request.body(()).unwrap().into_parts().0
    }

    #[test]
    fn ranges_are_read_as_the_rfc_has_them() {
        for (range, expected) in [
            ("bytes=0-3", Wanted::Part(0..4)),
            ("bytes=4-", Wanted::Part(4..10)),
            ("bytes=-3", Wanted::Part(7..10)),
            ("bytes=-30", Wanted::Part(0..10)),
            ("bytes=9-99", Wanted::Part(9..10)),
            ("bytes=10-", Wanted::Nothing),
            ("bytes=-0", Wanted::Nothing),
            ("bytes=3-2", Wanted::Whole),
            ("bytes=0-1,4-5", Wanted::Whole),
            ("bytes=-", Wanted::Whole),
            ("lines=1-2", Wanted::Whole),
        ] {
            assert_eq!(wanted(&parts(Method::GET, &[(RANGE, range)]), "\"a\"", 10), expected, "{range}");
            assert_eq!(
                wanted(&parts(Method::HEAD, &[(RANGE, range)]), "\"a\"", 10),
                Wanted::Whole,
                "{range}"
            );
        }
        let changed = parts(Method::GET, &[(RANGE, "bytes=0-3"), (IF_RANGE, "\"old\"")]);
        assert_eq!(wanted(&changed, "\"new\"", 10), Wanted::Whole);
    }

    #[test]
    fn a_part_is_cut_out_of_the_pieces() {
        let whole = b"0123456789";
        for start in 0..=10 {
            for end in start..=10 {
                let pieces: Vec<_> = whole.chunks(3).map(|piece| Ok(Bytes::from_static(piece))).collect();
                let blob = BlobRead { bytes: 10, stream: stream::iter(pieces).boxed() };
                let part = cut(blob, start, end);
                let found = futures_util::FutureExt::now_or_never(
                    part.stream.map(|piece| piece.unwrap().to_vec()).concat(),
                );
                let expected = &whole[usize::try_from(start).unwrap()..usize::try_from(end).unwrap()];
                assert_eq!(found.unwrap(), expected, "{start}..{end}");
            }
        }
    }
}
