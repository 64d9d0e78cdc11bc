use super::*;
use crate::testing::{BOTH, HERE, INSIDE, INSIDE_IP, found, names, outbound, outbound_with, serve};

/// A name that nobody has.
const UNKNOWN: &str = "nowhere.example";

fn redirect_to(location: &str) -> Vec<u8> {
    let head = format!("HTTP/1.1 302 Found\r\nlocation: {location}\r\n");
    format!("{head}content-length: 0\r\nconnection: close\r\n\r\n").into_bytes()
}

fn ip(text: &str) -> IpAddr {
    text.parse().unwrap()
}

#[test]
fn each_private_network_is_private_from_its_first_address_to_its_last() {
    for (what, addresses) in [
        ("this host", "0.0.0.0 0.255.255.255"),
        ("private", "10.0.0.0 10.255.255.255 172.16.0.0 172.31.255.255 192.168.0.0 192.168.255.255"),
        ("carriers' translators, a cloud's metadata", "100.64.0.0 100.100.100.200 100.127.255.255"),
        ("loopback", "127.0.0.0 127.0.0.1 127.255.255.255"),
        ("a cloud's platform", "168.63.129.16"),
        ("link-local, most clouds' metadata", "169.254.0.0 169.254.169.254 169.254.255.255"),
        ("protocols', a cloud's metadata", "192.0.0.0 192.0.0.192 192.0.0.255"),
        ("documentation", "192.0.2.0 192.0.2.255 198.51.100.0 198.51.100.255 203.0.113.0 203.0.113.255"),
        ("relays", "192.88.99.0 192.88.99.255"),
        ("benchmarks", "198.18.0.0 198.19.255.255"),
        ("multicast", "224.0.0.0 239.255.255.255"),
        ("reserved, broadcast", "240.0.0.0 255.255.255.255"),
        ("unspecified, loopback, compatible with IPv4", ":: ::1 ::10.0.0.1 ::8.8.8.8"),
        ("mapped from IPv4", "::ffff:0.0.0.0 ::ffff:10.0.0.1 ::ffff:127.0.0.1 ::ffff:169.254.169.254"),
        ("translated", "64:ff9b::10.0.0.1 64:ff9b::169.254.169.254"),
        ("translated locally", "64:ff9b:1::8.8.8.8 64:ff9b::1:808:808"),
        ("discarded", "100:: 100::ffff"),
        ("Teredo and other protocols'", "2001:: 2001:0:53aa:64c::1 2001:1ff:ffff::"),
        ("documentation", "2001:db8:: 2001:db8:ffff:ffff::1 3fff:: 3fff:fff:ffff::"),
        ("6to4", "2002:7f00:1:: 2002:808:808::1"),
        ("private, a cloud's metadata", "fc00:: fd00:ec2::254 fdff:ffff::"),
        ("link-local, site-local", "fe80:: fe80::1 febf:ffff:: fec0::"),
        ("multicast", "ff00:: ff02::1"),
        ("nobody's", "1fff:ffff:: 4000::"),
    ] {
        for text in addresses.split(' ') {
            assert!(!is_public(ip(text)), "{text}: {what}");
        }
    }
}

#[test]
fn what_lies_beside_them_is_public() {
    for addresses in [
        "1.0.0.0 8.8.8.8 9.255.255.255 11.0.0.0 100.63.255.255 100.128.0.0 126.255.255.255 128.0.0.0",
        "168.63.129.15 168.63.129.17 169.253.255.255 169.255.0.0 172.15.255.255 172.32.0.0 191.255.255.255",
        "192.0.1.0 192.0.3.0 192.88.98.255 192.88.100.0 192.167.255.255 192.169.0.0 198.17.255.255 198.20.0.0",
        "198.51.99.255 198.51.101.0 203.0.112.255 203.0.114.0 223.255.255.255",
        "::ffff:8.8.8.8 64:ff9b::8.8.8.8 2000:: 2001:200:: 2001:4860:4860::8888 2001:db7:ffff:: 2001:db9::",
        "2003:: 2606:4700::1111 3ffe:ffff:: 3fff:1000::",
    ] {
        for text in addresses.split(' ') {
            assert!(is_public(ip(text)), "{text}");
        }
    }
}

#[test]
fn keys_are_sent_where_nobody_reads_along() {
    for url in
        ["https://gateway.example", "http://127.0.0.1:4443", "http://localhost:1", "http://[::1]:4443/"]
    {
        check_secrecy(url).unwrap();
    }
    for url in
        ["http://gateway.example", "http://10.0.0.1:4443", "http://localhost.example", "gateway.example", ""]
    {
        assert!(check_secrecy(url).is_err(), "{url}");
    }
}

#[test]
fn what_a_url_says_is_refused_before_anybody_is_asked() {
    use OutboundError::{HasUser, NotAUrl, NotEncrypted, NotPublic, PrivateName};

    let reach = Reach { schemes: &["https"], may_connect: is_public };
    let check = |url: &str| Url::parse(url).map_err(|_| NotAUrl).and_then(|url| reach.check(&url));
    for (url, expected) in [
        ("", NotAUrl),
        ("pictures/1.png", NotAUrl),
        ("data:,1", NotAUrl),
        ("file:///etc/passwd", NotAUrl),
        ("http://here.example/1.png", NotEncrypted),
        ("ftp://here.example/1.png", NotEncrypted),
        ("https://user@here.example/1.png", HasUser),
        ("https://:password@here.example/1.png", HasUser),
    ] {
        assert_eq!(check(url), Err(expected), "{url}");
    }
    for (host, address) in [
        ("127.0.0.1", "127.0.0.1"),
        ("127.1", "127.0.0.1"),
        ("2130706433", "127.0.0.1"),
        ("0x7f000001", "127.0.0.1"),
        ("0177.0.0.1", "127.0.0.1"),
        ("[::ffff:7f00:1]", "::ffff:127.0.0.1"),
        ("169.254.169.254", "169.254.169.254"),
        ("[fd00:ec2::254]", "fd00:ec2::254"),
    ] {
        assert_eq!(check(&format!("https://{host}/1.png")), Err(NotPublic(ip(address))), "{host}");
    }
    for private in [
        "localhost",
        "LOCALHOST.",
        "localhost:8443",
        "shop.localhost",
        "printer.local",
        "db.eu.internal",
        "router.home.arpa",
        "intranet",
    ] {
        assert_eq!(check(&format!("https://{private}/1.png")), Err(PrivateName), "{private}");
    }
    for public in ["here.example", "mylocalhost.example", "internal.example", "thelocal.se", "8.8.8.8"] {
        assert_eq!(check(&format!("https://{public}/1.png")), Ok(()), "{public}");
    }
}

#[tokio::test]
async fn a_client_for_trying_things_out_reaches_this_machine_and_no_other_private_one() {
    let url = serve(|_| found(b"a picture")).await.replace(HERE, "127.0.0.1");
    let outbound = Outbound::with_loopback().unwrap();
    assert_eq!(outbound.get(&url, 100).await.unwrap(), b"a picture");
    assert_eq!(Outbound::new().unwrap().get(&url, 100).await, Err(OutboundError::NotEncrypted));
    assert!(
        PRIVATE_V4
            .iter()
            .all(|(first, _)| (outbound.reach.may_connect)((*first).into()) == first.is_loopback())
    );
}

#[tokio::test]
async fn a_caller_with_little_time_waits_no_longer() {
    let silent = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", silent.local_addr().unwrap());
    let answer = outbound().get_within(&url, 100, Duration::from_millis(50)).await;
    assert_eq!(answer, Err(OutboundError::Failed("it takes too long".to_owned())));
}

#[test]
fn retry_after_is_a_number_or_a_date() {
    // 1994-11-06 08:49:37 UTC, the example of RFC 9110, and half a second.
    let now = SystemTime::UNIX_EPOCH + Duration::from_millis(784_111_777_500);
    let read = |text: &'static str| {
        let headers = [(RETRY_AFTER, reqwest::header::HeaderValue::from_static(text))];
        retry_after_secs(&headers.into_iter().collect(), now)
    };
    for (text, secs) in [
        ("120", Some(120)),
        (" 0 ", Some(0)),
        ("Sun, 06 Nov 1994 08:50:02 GMT", Some(25)),
        ("Sunday, 06-Nov-94 08:50:02 GMT", Some(25)),
        ("Sun, 06 Nov 1994 08:49:17 GMT", Some(0)),
        ("soon", None),
        ("-1", None),
        ("1.5", Some(2)),
        ("inf", None),
    ] {
        assert_eq!(read(text), secs, "{text}");
    }
}

#[tokio::test]
async fn a_name_is_as_good_as_its_worst_address() {
    let here = serve(|_| found(b"a picture")).await;
    let names = Arc::new(names());
    let outbound = outbound_with(Arc::clone(&names));
    assert_eq!(outbound.get(&here, 100).await.unwrap(), b"a picture");
    assert_eq!(outbound.get(&here.replace(HERE, INSIDE), 100).await, Err(OutboundError::PrivateName));
    assert_eq!(outbound.get(&here.replace(HERE, BOTH), 100).await, Err(OutboundError::PrivateName));
    let unknown = outbound.get(&here.replace(HERE, UNKNOWN), 100).await;
    assert_eq!(unknown, Err(OutboundError::PrivateName), "nobody learns which names there are");
    assert_eq!(*names.asked.lock().unwrap(), [HERE, INSIDE, BOTH, UNKNOWN]);
}

#[tokio::test]
async fn every_redirect_is_looked_at_again() {
    let here = serve(|path| match path {
        "/good" => redirect_to("/picture"),
        "/round" => redirect_to("/round"),
        "/5" => redirect_to("/4"),
        "/4" => redirect_to("/3"),
        "/3" => redirect_to("/2"),
        "/2" => redirect_to("/good"),
        _ => path.strip_prefix("/to/").map_or_else(|| found(b"a picture"), redirect_to),
    })
    .await;
    let outbound = outbound();
    let get = async |path: &str| outbound.get(&format!("{here}{path}"), 100).await;
    assert_eq!(get("/good").await.unwrap(), b"a picture");
    assert_eq!(get("/5").await.unwrap(), b"a picture", "five are allowed");
    let inside = INSIDE_IP.to_string();
    for (inside, error) in
        [(INSIDE, OutboundError::PrivateName), (&inside, OutboundError::NotPublic(INSIDE_IP))]
    {
        assert_eq!(get(&format!("/to/{}", here.replace(HERE, inside))).await, Err(error), "{inside}");
    }
    let as_user = here.replace("http://", "http://user@");
    assert_eq!(get(&format!("/to/{as_user}")).await, Err(OutboundError::HasUser));
    assert_eq!(get("/round").await, Err(OutboundError::Redirects));
    assert!(get("/to/file:///etc/passwd").await.is_err());
}

#[tokio::test]
async fn a_named_host_sends_on_only_to_the_public_internet_unless_it_is_elsewhere() {
    let here = serve(|path| path.strip_prefix("/to/").map_or_else(|| found(b"an answer"), redirect_to)).await;
    // First as if the test's own server were on the public internet, then with its real, private address.
    let as_public: fn(IpAddr) -> bool = |ip| is_public(ip) || ip == IpAddr::from([127, 0, 0, 1]);
    for (may_connect, is_refused) in [(as_public, true), (is_public as fn(IpAddr) -> bool, false)] {
        let reach = Reach { schemes: &["https", "http"], may_connect };
        let builder = client_builder().no_proxy().connect_timeout(Duration::from_secs(1));
        let client = client_of_with(HERE, builder, reach, Arc::new(names())).unwrap();
        let get = async |path: &str| client.get(format!("{here}{path}")).send().await;
        assert_eq!(get("/to//picture").await.unwrap().status(), 200);
        for inside in [INSIDE, &INSIDE_IP.to_string()] {
            let sent_on = get(&format!("/to/{}", here.replace(HERE, inside))).await;
            assert_eq!(
                sent_on.as_ref().err().and_then(refused).is_some(),
                is_refused,
                "{inside}: {sent_on:?}"
            );
        }
    }
}

#[tokio::test]
async fn in_1_no_more_is_read_than_there_is_room_for() {
    let endless = |bytes: usize| {
        let head = b"HTTP/1.1 200 OK\r\nconnection: close\r\n\r\n".to_vec();
        [head, vec![b'x'; bytes]].concat()
    };
    let here = serve(move |path| match path {
        "/100" => found(&[b'x'; 100]),
        "/101" => found(&[b'x'; 101]),
        "/unknown/100" => endless(100),
        "/unknown/101" => endless(101),
        "/unknown/large" => endless(10 << 20),
        "/lie" => b"HTTP/1.1 200 OK\r\ncontent-length: 99999999999\r\n\r\n".to_vec(),
        _ => b"HTTP/1.1 404 Not Found\r\ncontent-length: 0\r\nconnection: close\r\n\r\n".to_vec(),
    })
    .await;
    let outbound = outbound();
    let get = async |path: &str| outbound.get(&format!("{here}{path}"), 100).await.map(|body| body.len());
    let too_large = Err(OutboundError::TooLarge(100));
    assert_eq!((get("/100").await, get("/unknown/100").await), (Ok(100), Ok(100)));
    for path in ["/101", "/unknown/101", "/unknown/large", "/lie"] {
        assert_eq!(get(path).await, too_large, "{path}");
    }
    assert_eq!(get("/nothing").await, Err(OutboundError::Status(404)));
}
