//! A key file that is passed in place of another file is neither quoted nor used.

use serde_json::json;
use sn17_splat::Export;
use sn17_splat::procedural::{Quality, object};
use sn17_test_support::harness::{Client, User, closed_url};

use crate::user::new_user;

// Substrate publishes this wallet for tests.
const PHRASE: &str = "bottom drive obey lake curtain smoke basket hold race lonely fit walk";
const SEED: &str = "fac7959dbfe72f052e5a0c3c8d6530f202b02fd8f9f5ca3580ec8deb7797479e";
const ADDRESS: &str = "5DfhGyQdFobKM8NsWvEeAKk5EQQgYe9AydgJ7rMB6E1EqRzV";
/// It begins with digits, which a JSON parser reads as a number and quotes.
const ADMIN_KEY: &str = "8146302957318264c0ffee5b7d19a4e2f6038c5d7b9e1a2f4c6d8e0b3a5f7c91";
const API_KEY: &str = "7c9e6679-7425-40de-944b-e07fc1f90ae7";
const BASE64: &str = "MC4CAQAwBQYDK2VwBCIEIJ3x8Qm5Zr7Tk2Vn9Lp4Hs6Wd1Yb0Gf8Uc3Ej5Ai7Oq9";
const PASSWORD: &str = "tulipsinamsterdam";
/// A message must not contain this many consecutive characters of a secret.
const FRAGMENT_CHARS: usize = 8;
/// The file has no extension, as in a wallet, so `make` takes it for a list.
const FILE: &str = "hotkey";
const KEY_FILE: &str = "it is a key file";

/// Each command with a part of its error. `URL` is an address at which nothing listens.
const COMMANDS: &[(&str, &str)] = &[
    ("serve --listen 127.0.0.1:0 --simulate --metagraph FILE", "pass a metagraph"),
    ("serve --listen 127.0.0.1:0 --simulate --policy FILE", "pass a policy"),
    ("serve --listen 127.0.0.1:0 --simulate --prompts FILE", "pass a list of prompts"),
    ("serve --listen 127.0.0.1:0 --simulate --prompt-image-urls FILE", "pass a list of image URLs"),
    ("serve --listen 127.0.0.1:0 --simulate --refused-words FILE", "pass a list of blocked words"),
    ("serve --listen 127.0.0.1:0 --simulate --tls-certificate FILE --tls-key FILE", "TLS"),
    ("serve --listen 127.0.0.1:0 --simulate --tls-certificate certificate.pem --tls-key FILE", "private key"),
    ("prompts serve --listen 127.0.0.1:0 --metagraph FILE", "pass a metagraph"),
    ("prompts serve --listen 127.0.0.1:0 --policy FILE", "pass a policy"),
    ("prompts generate --endpoint URL --categories FILE", "pass a list of categories"),
    ("prompts generate --endpoint URL --out FILE", "pass a list of prompts"),
    ("prompts images --out images --urls FILE", "pass a list of image URLs"),
    ("check-prompts FILE", "pass a list of prompts"),
    ("policy FILE", "pass a policy"),
    ("admin metagraph put FILE --url URL --admin-key k", "pass a metagraph"),
    ("admin restore FILE --url URL --admin-key k", "pass a file of standings"),
    ("admin import --state FILE --ratings FILE --url URL --admin-key k", "validator's"),
    ("make FILE --url URL --key k -o objects", "pass a list of prompts"),
    ("make FILE --url URL --key k -o objects --dry-run", "pass a list of prompts"),
    ("score robot.spz --image FILE --models synthetic", "cannot be used as a prompt"),
    ("login --url URL --key k --trust-certificate FILE", "certificate"),
    ("bench --generator builtin:noise --models synthetic --prompts FILE", "pass a list of prompts"),
    ("bench --generator builtin:noise --models synthetic --policy FILE", "pass a policy"),
    ("bench --generator preset:FILE@URL", "preset"),
    ("bench --generator comfyui:FILE@URL", "workflow"),
    ("judge try --judge-url URL --policy FILE", "pass a policy"),
    ("signer --hotkey FILE missing/socket", "error"),
    ("spz info FILE", "pass a splat or mesh file"),
    ("spz convert FILE out.spz", "pass a splat or mesh file"),
    ("spz mesh FILE out.glb", "pass a splat or mesh file"),
    ("render FILE -o out.png", "pass a splat or mesh file"),
    ("score FILE --prompt robot --models synthetic", "pass a splat or mesh file"),
    ("restore FILE --data restored", "a backup is a folder"),
];

fn key_files() -> Vec<(&'static str, Vec<u8>)> {
    let [seed, phrase, address] = [
        format!(r#""secretSeed": "0x{SEED}""#),
        format!(r#""secretPhrase": "{PHRASE}""#),
        format!(r#""ss58Address": "{ADDRESS}""#),
    ];
    let wallet = format!("{{{address}, {phrase}, {seed}}}");
    let login = json!({ "url": "http://127.0.0.1:4443", "key": API_KEY });
    let pem = format!("-----BEGIN PRIVATE KEY-----\n{BASE64}\n-----END PRIVATE KEY-----\n");
    vec![
        ("a wallet that ends with its seed", wallet.clone().into()),
        ("a wallet that ends with its phrase", format!("{{{seed}, {address}, {phrase}}}").into()),
        ("a wallet on several lines", format!("{{\n  {phrase},\n  {seed},\n  {address}\n}}\n").into()),
        ("a truncated wallet", wallet[..wallet.len() - 10].into()),
        (
            "a wallet in UTF-16",
            format!("\u{feff}{wallet}").encode_utf16().flat_map(u16::to_le_bytes).collect(),
        ),
        ("an encrypted wallet", [b"$NACL\xe9", BASE64.as_bytes()].concat()),
        ("a wallet in Ansible Vault", format!("$ANSIBLE_VAULT;1.1;AES256\n{SEED}\n").into()),
        ("a browser wallet", json!({ "address": ADDRESS, "encoded": BASE64 }).to_string().into()),
        ("a mnemonic", format!("{PHRASE}\n").into()),
        ("a mnemonic in quotes", format!("\"{PHRASE}\"").into()),
        ("a mnemonic in Latin-1", [b"cl\xe9: ", PHRASE.as_bytes()].concat()),
        ("a seed", format!("0x{SEED}\n").into()),
        ("an admin key", ADMIN_KEY.into()),
        ("an API key", API_KEY.into()),
        ("a login", login.to_string().into()),
        ("the logins of own networks", json!([[ADDRESS, login]]).to_string().into()),
        ("a key in PEM", pem.into()),
        ("an .env file", format!("# Keys\nFAL_KEY={API_KEY}\nSN17_WALLET_PASSWORD={PASSWORD}\n").into()),
        ("AWS credentials", format!("[default]\naws_secret_access_key = {}\n", &BASE64[24..]).into()),
    ]
}

#[track_caller]
fn assert_has_no_secret(said: &str, case: &str) {
    for secret in [PHRASE, SEED, ADMIN_KEY, API_KEY, BASE64, PASSWORD] {
        for start in 0..=secret.len() - FRAGMENT_CHARS {
            let fragment = &secret[start..start + FRAGMENT_CHARS];
            assert!(!said.contains(fragment), "{case} shows `{fragment}`:\n{said}");
        }
    }
}

/// Everything that a failing command prints. A server that has accepted the file is stopped.
#[track_caller]
fn failure(user: &User, command: &str) -> String {
    let mut process = user.start(&command.replace("FILE", FILE).replace("URL", &closed_url()));
    let is_serving = process.wait_until(|process| process.stdout().find("\n  next")).is_ok();
    let said = process.stdout() + &process.stderr();
    let code = process.exit_status().and_then(|status| status.code());
    assert!(!is_serving && code == Some(1), "sn17 {command} has not failed:\n{said}");
    said
}

fn user_with(key_file: &[u8], robot: &[u8]) -> User {
    let user = new_user();
    user.write(FILE, key_file);
    user.write("robot.spz", robot);
    user.write("certificate.pem", "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n");
    user
}

/// Passes each key file to every `step`th command, starting with another command for each file.
fn pass_key_files(step: usize) {
    let robot =
        Export::Network.encode(&object("a red robot", Quality::Noisy, 17)).expect("a robot fits into SPZ");
    for (number, (kind, content)) in key_files().into_iter().enumerate() {
        let user = user_with(&content, &robot);
        for (command, words) in COMMANDS.iter().skip(number % step).step_by(step) {
            let (said, case) = (failure(&user, command), format!("`sn17 {command}` with {kind}"));
            assert_has_no_secret(&said, &case);
            let names_key_file = said.contains(KEY_FILE) || !words.starts_with("pass ");
            assert!(said.contains(words) && names_key_file, "{case} does not say `{words}`:\n{said}");
        }
    }
}

#[test]
fn a_sample_of_the_options_neither_quotes_nor_uses_a_key_file() {
    pass_key_files(16);
}

#[test]
#[ignore = "starts the program 600 times; `cargo xtask ci long` runs it"]
fn no_option_quotes_or_uses_a_key_file() {
    pass_key_files(1);
}

#[test]
fn no_response_quotes_a_key_file() {
    let user = new_user();
    let network = user.serve("--simulate");
    let key = user.stdout("keys add --owner me");
    let (client, admin) = (network.client(&key), Client::admin(&network.url, &user.admin_key()));
    for (kind, content) in key_files() {
        for (client, method, path) in [
            (&client, "POST", "/add_task"),
            (&client, "POST", "/v1/tasks"),
            (&client, "POST", "/v1/batches"),
            (&client, "POST", "/v1/lists"),
            (&admin, "PUT", "/admin/standings"),
        ] {
            let (status, body) = client.send_bytes(method, path, &content).unwrap();
            let (said, case) = (String::from_utf8_lossy(&body), format!("{method} {path} with {kind}"));
            assert!(matches!(status, 400 | 422), "{case}: {status}: {said}");
            assert_has_no_secret(&said, &case);
        }
    }
    assert_has_no_secret(&network.process.stderr(), "the log");
}

#[test]
fn a_key_file_is_not_sent_as_an_image() {
    let user = new_user();
    let network = user.serve("--simulate");
    let key = user.stdout("keys add --owner me");
    user.write(FILE, PHRASE);
    let said = failure(&user, &format!("make --image FILE --url {} --key {key}", network.url));
    assert!(said.contains("cannot use hotkey as an image"), "{said}");
    assert_has_no_secret(&said, "an image");
}

#[test]
fn a_bare_password_is_not_quoted_as_a_splat() {
    let user = new_user();
    user.write(FILE, PASSWORD);
    let said = failure(&user, "spz info FILE");
    assert!(said.contains("this is a text file"), "{said}");
    assert_has_no_secret(&said, "a password");
}

#[test]
fn a_damaged_login_is_not_quoted() {
    let user = new_user();
    user.write(".config/sn17/login.json", format!(r#"{{"url": "{}", "key": "{PASSWORD}",}}"#, closed_url()));
    let said = failure(&user, "objects list");
    assert!(said.contains("login.json is damaged"), "{said}");
    assert_has_no_secret(&said, "a damaged login");
}

#[test]
fn files_that_resemble_key_files_are_accepted() {
    let user = new_user();
    let neuron = json!({ "uid": 1, "hotkey": ADDRESS, "secretSeed": SEED });
    user.write("metagraph.json", json!({ "neurons": [neuron] }).to_string());
    user.write("prompts.txt", "small orange robot with round glass eye hold old rusty silver key\n");
    let network = user.serve("--simulate --metagraph metagraph.json --prompts prompts.txt");
    assert!(network.summary_value("prompts").starts_with("1 of 1"));
}
