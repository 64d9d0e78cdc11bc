//! Downloads from a small server on this machine.

mod hub;
mod server;

use std::future::pending;
use std::sync::{Arc, Mutex};

use reqwest::Proxy;
use reqwest::dns::{Name, Resolve, Resolving};
use sha2::{Digest as _, Sha256};
use sn17_test_support::steady_clock;
use tempfile::TempDir;
use tokio::sync::{Notify, watch};
use tokio::task::JoinHandle;

use super::*;
use server::{Server, answer, ok, rest, then};

const TEXT: &[u8] = b"the weights of a network, and some more of them";
const BYTES: usize = TEXT.len();
const HALF: usize = 20;
/// The longest time that a test waits for a download.
const ENDS_WITHIN: Duration = Duration::from_secs(300);
/// A limit that a test lets pass, on the steady clock.
const SHORT: Duration = Duration::from_secs(1);
const PAUSES: &[Duration] = &[Duration::from_millis(1), Duration::from_millis(2)];
/// Longer than the test waits.
const ENDLESS_PAUSE: &[Duration] = &[Duration::from_secs(3600)];

fn setup() -> Setup {
    // Every state is reported.
    let limits = Limits { pauses: PAUSES, seen_every: Duration::from_nanos(1), ..LIMITS };
    Setup { client: client_builder().no_proxy(), hub: Hub::default(), limits }
}

/// The published file with [`TEXT`].
fn file_at(url: String) -> Remote {
    let sha256 = hex::encode(Sha256::digest(TEXT));
    Remote {
        url: url.into(),
        name: "weights".into(),
        bytes: BYTES as u64,
        whole_bytes: None,
        sha256: sha256.into(),
    }
}

fn file_of(server: &Server) -> Remote {
    file_at(format!("http://{}/weights", server.host))
}

async fn get_with(setup: Setup, file: &Remote, folder: &Path) -> Result<(), DownloadError> {
    let download = download_with(setup, std::slice::from_ref(file), folder, &|_| {});
    tokio::time::timeout(ENDS_WITHIN, download).await.expect("the download ends")
}

async fn get(file: &Remote, folder: &Path) -> Result<(), DownloadError> {
    get_with(setup(), file, folder).await
}

/// A folder with a partial file.
fn folder_with_part(part: &[u8]) -> TempDir {
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("weights.part"), part).unwrap();
    folder
}

#[track_caller]
fn assert_complete(folder: &TempDir) {
    assert_eq!(fs::read(folder.path().join("weights")).unwrap(), TEXT);
    assert!(!folder.path().join("weights.part").exists());
}

/// Checks that there is no complete file, and what the partial one has.
#[track_caller]
fn assert_partial(folder: &TempDir, part: Option<&[u8]>) {
    assert!(!folder.path().join("weights").exists());
    assert_eq!(fs::read(folder.path().join("weights.part")).ok().as_deref(), part);
}

#[track_caller]
fn assert_says(result: Result<(), DownloadError>, words: &str) {
    let message = result.unwrap_err().to_string();
    assert!(message.contains(words), "{message}");
    assert!(message.contains("; "), "it says what to do: {message}");
}

#[tokio::test]
async fn a_file_comes_through_a_redirect_and_its_progress_is_reported() {
    let moved = answer("302 Found", &["location: /elsewhere", "content-length: 0"], b"");
    let server = Server::start([moved, ok(BYTES, TEXT)]).await;
    let folder = tempfile::tempdir().unwrap();
    let seen = Mutex::new(Vec::new());
    let report = |progress: Progress| seen.lock().unwrap().push((progress.bytes_there, progress.bytes_total));
    let inner = folder.path().join("new/folder");
    download_with(setup(), &[file_of(&server)], &inner, &report).await.unwrap();
    assert_eq!(fs::read(inner.join("weights")).unwrap(), TEXT);
    assert_eq!(server.requests(), ["get /weights all", "get /elsewhere all"]);
    let seen = seen.into_inner().unwrap();
    assert_eq!((seen[0], seen[seen.len() - 1]), ((0, BYTES as u64), (BYTES as u64, BYTES as u64)));
}

/// The length of a published file that begins with [`TEXT`].
const LONG: usize = 1000;

fn start_of_file(server: &Server) -> Remote {
    Remote { whole_bytes: Some(LONG as u64), ..file_of(server) }
}

#[tokio::test]
async fn the_start_of_a_file_is_asked_for_by_a_range_and_resumed() {
    let part = |from: usize, sent: &[u8]| {
        let range = format!("content-range: bytes {from}-{}/{LONG}", BYTES - 1);
        answer("206 Partial Content", &[&range, &format!("content-length: {}", BYTES - from)], sent)
    };
    let server = Server::start([part(0, &TEXT[..HALF]), part(HALF, &TEXT[HALF..])]).await;
    let folder = tempfile::tempdir().unwrap();
    get(&start_of_file(&server), folder.path()).await.unwrap();
    assert_complete(&folder);
    assert_eq!(server.requests(), ["get /weights bytes=0-46", "get /weights bytes=20-46"]);
}

#[tokio::test]
async fn a_mirror_that_ignores_the_range_is_left_after_the_start_of_the_file() {
    let never = Arc::new(Notify::new());
    let server = Server::start([then(ok(LONG, &[TEXT, b"and a classifier"].concat()), &never, b"")]).await;
    let folder = folder_with_part(&TEXT[..HALF]);
    get(&start_of_file(&server), folder.path()).await.unwrap();
    assert_complete(&folder);
}

#[tokio::test]
async fn the_start_of_a_file_of_another_length_is_refused() {
    let server = Server::start([rest(0, LONG + 1, TEXT)]).await;
    let folder = tempfile::tempdir().unwrap();
    assert_says(get(&start_of_file(&server), folder.path()).await, "1001 bytes instead of 1000");
}

#[tokio::test]
async fn a_complete_folder_is_neither_asked_for_nor_written_to() {
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("weights"), TEXT).unwrap();
    let server = Server::start([]).await;
    get(&file_of(&server), folder.path()).await.unwrap();
    assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 1);
}

#[tokio::test]
async fn a_damaged_file_is_replaced() {
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("weights"), [0; BYTES]).unwrap();
    let server = Server::start([ok(BYTES, TEXT)]).await;
    get(&file_of(&server), folder.path()).await.unwrap();
    assert_complete(&folder);
}

#[tokio::test]
async fn a_broken_download_continues_where_it_stopped() {
    let server = Server::start([ok(BYTES, &TEXT[..HALF]), rest(HALF, BYTES, &TEXT[HALF..])]).await;
    let folder = tempfile::tempdir().unwrap();
    get(&file_of(&server), folder.path()).await.unwrap();
    assert_complete(&folder);
    assert_eq!(server.requests(), ["get /weights all", "get /weights bytes=20-"]);
}

#[tokio::test]
async fn the_next_download_continues_what_was_cut_again_and_again() {
    let cut = |from: usize| rest(from, BYTES, &TEXT[from..=from]);
    let server = Server::start([ok(BYTES, &TEXT[..1]), cut(1), cut(2)]).await;
    let folder = tempfile::tempdir().unwrap();
    assert_says(get(&file_of(&server), folder.path()).await, "was interrupted");
    assert_partial(&folder, Some(&TEXT[..3]));

    let server = Server::start([rest(3, BYTES, &TEXT[3..])]).await;
    get(&file_of(&server), folder.path()).await.unwrap();
    assert_complete(&folder);
    assert_eq!(server.requests(), ["get /weights bytes=3-"]);
}

#[tokio::test]
async fn failures_are_counted_anew_after_enough_new_bytes() {
    let cuts = (1..10).map(|from| rest(from, BYTES, &TEXT[from..=from]));
    let answers = std::iter::once(ok(BYTES, &TEXT[..1])).chain(cuts).chain([rest(10, BYTES, &TEXT[10..])]);
    let server = Server::start(answers).await;
    let folder = tempfile::tempdir().unwrap();
    let mut setup = setup();
    setup.limits.worthwhile_bytes = 1;
    get_with(setup, &file_of(&server), folder.path()).await.unwrap();
    assert_complete(&folder);
}

#[tokio::test]
async fn a_server_that_always_starts_anew_and_breaks_off_ends_the_download() {
    let server = Server::start([(); 9].map(|()| ok(BYTES, &TEXT[..HALF]))).await;
    let folder = tempfile::tempdir().unwrap();
    let mut setup = setup();
    setup.limits.worthwhile_bytes = 1;
    assert_says(get_with(setup, &file_of(&server), folder.path()).await, "was interrupted");
    // Only the first one got further, and two pauses followed.
    assert_eq!(server.requests().len(), 1 + PAUSES.len());
}

#[tokio::test]
async fn a_server_that_knows_no_ranges_starts_anew() {
    let server = Server::start([ok(BYTES, TEXT)]).await;
    let folder = folder_with_part(&TEXT[..HALF]);
    get(&file_of(&server), folder.path()).await.unwrap();
    assert_complete(&folder);
    assert_eq!(server.requests(), ["get /weights bytes=20-"]);
}

#[tokio::test]
async fn a_range_that_the_server_refuses_or_exchanges_starts_anew() {
    let refused = answer("416 Range Not Satisfiable", &["content-length: 0"], b"");
    for useless in [refused, rest(HALF + 1, BYTES, &TEXT[HALF + 1..])] {
        let server = Server::start([useless, ok(BYTES, TEXT)]).await;
        let folder = folder_with_part(&TEXT[..HALF]);
        get(&file_of(&server), folder.path()).await.unwrap();
        assert_complete(&folder);
        assert_eq!(server.requests(), ["get /weights bytes=20-", "get /weights all"]);
    }
}

#[tokio::test]
async fn a_partial_file_with_all_bytes_needs_no_server() {
    let server = Server::start([]).await;
    let folder = folder_with_part(TEXT);
    get(&file_of(&server), folder.path()).await.unwrap();
    assert_complete(&folder);
}

#[tokio::test]
async fn a_part_of_another_version_is_replaced() {
    let longer = [TEXT, TEXT].concat();
    for (part, answers) in [
        (&[b'x'; HALF] as &[u8], vec![rest(HALF, BYTES, &TEXT[HALF..]), ok(BYTES, TEXT)]),
        (&[b'x'; BYTES], vec![ok(BYTES, TEXT)]),
        (&longer, vec![ok(BYTES, TEXT)]),
    ] {
        let server = Server::start(answers).await;
        let folder = folder_with_part(part);
        get(&file_of(&server), folder.path()).await.unwrap();
        assert_complete(&folder);
    }
}

#[tokio::test]
async fn an_exchanged_file_is_deleted() {
    let server = Server::start([ok(BYTES, &[b'x'; BYTES])]).await;
    let folder = tempfile::tempdir().unwrap();
    assert_says(get(&file_of(&server), folder.path()).await, "damaged or replaced");
    assert_partial(&folder, None);
}

#[tokio::test]
async fn a_file_of_another_length_is_refused_at_once_and_a_partial_one_stays() {
    for length in [BYTES - 1, BYTES + 1] {
        let other_range =
            answer("416 Range Not Satisfiable", &[&format!("content-range: bytes */{length}")], b"");
        for other in [ok(length, b""), rest(HALF, length, b""), other_range] {
            let server = Server::start([other]).await;
            let folder = folder_with_part(&TEXT[..HALF]);
            assert_says(get(&file_of(&server), folder.path()).await, &format!("with {length} bytes"));
            assert_partial(&folder, Some(&TEXT[..HALF]));
        }
    }
}

#[tokio::test]
async fn without_an_announced_length_no_more_than_the_file_is_taken() {
    // The server keeps the connection open, so the download can only end by itself.
    let open = Arc::new(Notify::new());
    let endless = |text: &[u8]| then(answer("200 OK", &[], &[text, TEXT].concat()), &open, b"");
    let server = Server::start([endless(TEXT), endless(&[b'x'; BYTES])]).await;
    let folder = tempfile::tempdir().unwrap();
    get(&file_of(&server), folder.path()).await.unwrap();
    assert_complete(&folder);
    let folder = tempfile::tempdir().unwrap();
    assert_says(get(&file_of(&server), folder.path()).await, "damaged or replaced");
    assert_partial(&folder, None);
}

#[tokio::test]
async fn a_login_page_is_recognised_and_a_partial_file_stays() {
    let page = b"<html>Welcome to our hotel</html>";
    let length = format!("content-length: {}", page.len());
    let html = "content-type: text/html; charset=utf-8";
    for answer in [
        answer("200 OK", &[html, &length], page),
        answer("200 OK", &[html], page),
        answer("511 Network Authentication Required", &[html, &length], page),
    ] {
        let server = Server::start([answer]).await;
        let folder = folder_with_part(&TEXT[..HALF]);
        assert_says(get(&file_of(&server), folder.path()).await, "the network returned a web page");
        assert_partial(&folder, Some(&TEXT[..HALF]));
    }
}

#[tokio::test]
async fn each_refusal_says_what_to_do_and_is_not_repeated() {
    for (status, header, words) in [
        ("401 Unauthorized", "x: y", "denied access to `weights` (401)"),
        ("403 Forbidden", "x: y", "denied access to `weights` (403)"),
        ("404 Not Found", "x: y", "does not have `weights` (404)"),
        ("407 Proxy Authentication Required", "x: y", "the proxy requires a login (407)"),
        ("429 Too Many Requests", "retry-after: 600", "try again in 600 seconds"),
    ] {
        let server =
            Server::start([answer(status, &[header, "content-length: 0"], b""), ok(BYTES, TEXT)]).await;
        let folder = tempfile::tempdir().unwrap();
        assert_says(get(&file_of(&server), folder.path()).await, words);
        assert_eq!(server.requests().len(), 1, "{status}");
    }
}

#[tokio::test]
async fn a_fault_of_the_server_may_pass() {
    let fault = |status| answer(status, &["content-length: 0"], b"");
    let busy = "429 Too Many Requests";
    let server = Server::start([fault("503 Unavailable"), fault(busy), ok(BYTES, TEXT)]).await;
    let folder = tempfile::tempdir().unwrap();
    get(&file_of(&server), folder.path()).await.unwrap();
    assert_complete(&folder);

    let server = Server::start([(); 3].map(|()| fault("500 Internal Server Error"))).await;
    let folder = tempfile::tempdir().unwrap();
    assert_says(get(&file_of(&server), folder.path()).await, "(status 500)");
}

#[tokio::test]
async fn a_proxy_that_refuses_an_encrypted_connection_is_named() {
    let proxy =
        Server::start([answer("407 Proxy Authentication Required", &["content-length: 0"], b"")]).await;
    let folder = tempfile::tempdir().unwrap();
    let mut setup = setup();
    setup.client = client_builder().proxy(Proxy::all(format!("http://{}", proxy.host)).unwrap());
    let file = file_at("https://hub.invalid/weights".to_owned());
    assert_says(get_with(setup, &file, folder.path()).await, "the proxy requires a login (407)");
    assert_eq!(proxy.requests(), ["connect hub.invalid:443 all"]);
}

#[tokio::test]
async fn a_server_that_hangs_up_without_an_answer_is_asked_again() {
    let server = Server::start([Vec::new(), ok(BYTES, TEXT)]).await;
    let folder = tempfile::tempdir().unwrap();
    get(&file_of(&server), folder.path()).await.unwrap();
    assert_complete(&folder);
}

#[tokio::test]
async fn a_silent_server_is_left_and_asked_again() {
    steady_clock::start();
    let never = Arc::new(Notify::new());
    let silent = then(ok(BYTES, &TEXT[..HALF]), &never, b"");
    let server = Server::start([silent, rest(HALF, BYTES, &TEXT[HALF..])]).await;
    let folder = tempfile::tempdir().unwrap();
    let mut setup = setup();
    setup.limits.silent_for = SHORT;
    get_with(setup, &file_of(&server), folder.path()).await.unwrap();
    assert_complete(&folder);
}

/// A resolver that finds no name, or never answers.
struct NoNames {
    is_silent: bool,
}

impl Resolve for NoNames {
    fn resolve(&self, _: Name) -> Resolving {
        let is_silent = self.is_silent;
        Box::pin(async move { if is_silent { pending().await } else { Err("no such name".into()) } })
    }
}

#[tokio::test]
async fn without_a_network_the_first_try_is_the_last() {
    steady_clock::start();
    let never = Arc::new(Notify::new());
    // It takes connections, but no handshake ends.
    let silent = Server::start([then(Vec::new(), &never, b"")]).await;
    // It never listens. A server that is just closing would reset the connection instead of refusing it.
    let closed = tokio::net::TcpSocket::new_v4().unwrap();
    closed.bind(([127, 0, 0, 1], 0).into()).unwrap();
    let client = || client_builder().no_proxy();
    for (url, client, words) in [
        (format!("http://{}/weights", closed.local_addr().unwrap()), client(), "refused"),
        (format!("https://{}/weights", silent.host), client(), "too long"),
        (
            "http://hub.invalid/weights".to_owned(),
            client().dns_resolver(Arc::new(NoNames { is_silent: false })),
            "no such name",
        ),
        (
            "http://hub.invalid/weights".to_owned(),
            client().dns_resolver(Arc::new(NoNames { is_silent: true })),
            "too long",
        ),
    ] {
        let mut setup = setup();
        setup.client = client;
        setup.limits.connected_within = SHORT;
        setup.limits.pauses = ENDLESS_PAUSE;
        let folder = folder_with_part(&TEXT[..HALF]);
        let error = get_with(setup, &file_at(url), folder.path()).await.unwrap_err();
        assert!(matches!(error, DownloadError::Unreachable { .. }), "{error:?}");
        assert_says(Err(error), words);
        assert_partial(&folder, Some(&TEXT[..HALF]));
    }
}

#[tokio::test]
async fn a_server_that_never_answers_counts_as_unreachable() {
    steady_clock::start();
    let never = Arc::new(Notify::new());
    let server = Server::start([then(Vec::new(), &never, b"")]).await;
    let mut setup = setup();
    setup.limits.silent_for = SHORT;
    setup.limits.pauses = ENDLESS_PAUSE;
    let folder = tempfile::tempdir().unwrap();
    assert_says(get_with(setup, &file_of(&server), folder.path()).await, "cannot reach 127.0.0.1:");
}

#[tokio::test]
async fn a_disk_with_too_little_space_is_noticed_before_the_server_is_asked() {
    let server = Server::start([ok(BYTES, TEXT)]).await;
    let folder = tempfile::tempdir().unwrap();
    let file = Remote { bytes: 1 << 60, ..file_of(&server) };
    if cfg!(unix) {
        assert_says(get(&file, folder.path()).await, "1152921504607 MB more are needed");
        assert!(server.requests().is_empty());
    }
}

#[cfg(target_os = "linux")]
#[tokio::test]
async fn a_disk_that_is_full_in_the_middle_is_named() {
    let server = Server::start([ok(BYTES, TEXT)]).await;
    let folder = tempfile::tempdir().unwrap();
    std::os::unix::fs::symlink("/dev/full", folder.path().join("weights.part")).unwrap();
    assert_says(get(&file_of(&server), folder.path()).await, "has too little space");
}

#[tokio::test]
async fn a_folder_that_cannot_be_made_or_written_is_named() {
    let server = Server::start([]).await;
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("file");
    fs::write(&file, "").unwrap();
    assert_says(get(&file_of(&server), &file.join("models")).await, "cannot read or write");
    // Even the user root cannot write to a folder in place of the file.
    fs::create_dir(folder.path().join("weights.part")).unwrap();
    assert_says(get(&file_of(&server), folder.path()).await, "weights.part");
}

type Download = JoinHandle<Result<(), DownloadError>>;
/// The bytes that a download last reported, and whether another one brings them.
type Seen = watch::Receiver<(u64, bool)>;

fn watched(file: Remote, folder: &Path) -> (Download, Seen) {
    let (reported, seen) = watch::channel((0, false));
    let folder = folder.to_owned();
    let download = tokio::spawn(async move {
        let report = |progress: Progress| {
            reported.send_replace((progress.bytes_there, progress.by_another_program));
        };
        download_with(setup(), &[file], &folder, &report).await
    });
    (download, seen)
}

#[tokio::test]
async fn of_two_downloads_one_waits_and_sees_the_progress_of_the_other() {
    let go_on = Arc::new(Notify::new());
    let server = Server::start([then(ok(BYTES, &TEXT[..HALF]), &go_on, &TEXT[HALF..])]).await;
    let folder = tempfile::tempdir().unwrap();
    let (first, mut by_first) = watched(file_of(&server), folder.path());
    by_first.wait_for(|seen| *seen == (HALF as u64, false)).await.unwrap();
    let (second, mut by_second) = watched(file_of(&server), folder.path());
    by_second.wait_for(|seen| *seen == (HALF as u64, true)).await.unwrap();
    go_on.notify_one();
    first.await.unwrap().unwrap();
    second.await.unwrap().unwrap();
    assert_complete(&folder);
    assert_eq!(server.requests().len(), 1);
}

#[tokio::test]
async fn a_cancelled_download_is_continued_by_the_one_that_waits() {
    let never = Arc::new(Notify::new());
    let answers = [then(ok(BYTES, &TEXT[..HALF]), &never, b""), rest(HALF, BYTES, &TEXT[HALF..])];
    let server = Server::start(answers).await;
    let folder = tempfile::tempdir().unwrap();
    let (first, mut by_first) = watched(file_of(&server), folder.path());
    by_first.wait_for(|seen| *seen == (HALF as u64, false)).await.unwrap();
    let (second, mut by_second) = watched(file_of(&server), folder.path());
    by_second.wait_for(|seen| *seen == (HALF as u64, true)).await.unwrap();
    first.abort();
    second.await.unwrap().unwrap();
    assert_complete(&folder);
    assert_eq!(server.requests(), ["get /weights all", "get /weights bytes=20-"]);
}

#[test]
fn a_folder_says_how_much_of_its_files_it_has() {
    let folder = folder_with_part(&TEXT[..HALF]);
    let files = ["weights", "other"].map(|name| Remote { name: name.into(), ..file_at(String::new()) });
    assert_eq!(stored(&files, folder.path()), Stored::Partial(HALF as u64));
    fs::write(folder.path().join("other"), TEXT).unwrap();
    assert_eq!(stored(&files, folder.path()), Stored::Partial((HALF + BYTES) as u64));
    fs::write(folder.path().join("weights"), TEXT).unwrap();
    assert_eq!(stored(&files, folder.path()), Stored::Complete);
    assert_eq!(stored(&files, &folder.path().join("missing")), Stored::Partial(0));
}

#[test]
fn the_endpoint_takes_the_place_of_hugging_face_only() {
    let hub = "https://huggingface.co/owner/model/resolve/main/weights";
    let address = |url: &str, value: Option<&str>| {
        let hub = Hub::of(|name| value.filter(|_| name == "HF_ENDPOINT").map(Into::into));
        hub.address(url).map(|address| address.url.to_string())
    };
    assert_eq!(address(hub, None).unwrap(), hub);
    assert_eq!(address(hub, Some("")).unwrap(), hub);
    for (value, expected) in [
        ("https://mirror.example", "https://mirror.example/owner/model/resolve/main/weights"),
        ("http://127.0.0.1:81/hub//", "http://127.0.0.1:81/hub/owner/model/resolve/main/weights"),
    ] {
        assert_eq!(address(hub, Some(value)).unwrap(), expected);
    }
    for value in [" ", "mirror.example", "localhost:81", "ftp://mirror.example", "https://a.example/?b=c"] {
        assert_says(address(hub, Some(value)).map(drop), "HF_ENDPOINT");
        for other in ["https://huggingface.com/weights", "https://huggingface.co.example/weights"] {
            assert_eq!(address(other, Some(value)).unwrap(), other);
        }
    }
}
