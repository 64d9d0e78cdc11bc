//! Keeps keys out of messages and prompts when a user passes a key file in place of another file.
//!
//! There are two tests. [`refuse`] rejects a file, so the whole file must have the form of a key file. A list may contain ids and
//! hashes that look like keys, and is refused only for a wallet's mnemonic or seed. [`may_hold_key`] only removes the excerpt from
//! an error, so a suspicion is enough.

use bip0039::{English, Language as _, Mnemonic};

/// First bytes of an encrypted Bittensor wallet, in the current format and in the two older formats.
const ENCRYPTED: [&str; 3] = ["$NACL", "$ANSIBLE_VAULT", "gAAAAA"];
/// The end of the first line of a private key in PEM.
const PEM_MARK: &str = "PRIVATE KEY-----";
const ANSI_START: &str = "\x1b[";
/// The numbers of words that a BIP-39 mnemonic can have.
const MNEMONIC_WORDS: [usize; 5] = [12, 15, 18, 21, 24];
/// Labels such as `my seed phrase` end with up to this many words that are in the BIP-39 list too.
const LABEL_WORDS_MAX: usize = 3;
/// Words that announce a mnemonic, which may then span several lines.
const MNEMONIC_LABELS: [&str; 5] = ["mnemonic", "seed phrase", "recovery phrase", "hotkey", "coldkey"];
/// Prefixes of the tokens of Hugging Face, Meshy, Replicate, OpenAI and Tripo, which may have no digits.
const TOKEN_PREFIXES: [&str; 5] = ["hf_", "msy_", "r8_", "sk-", "tsk_"];
/// Number of consecutive BIP-39 words that may be a part of a mnemonic, such as one half of a mistyped mnemonic.
const SUSPECT_WORDS_MIN: usize = 6;
/// Minimum number of digits of a key in hexadecimal.
const HEX_DIGITS_MIN: usize = 32;
/// Minimum length of a key in letters and digits.
const RANDOM_CHARS_MIN: usize = 20;
/// How often such a key must change between letters and digits. `WoodenChairWith4Legs` changes twice.
const RANDOM_CHANGES_MIN: usize = 3;
/// Minimum length of a named key that does not look random.
const SECRET_CHARS_MIN: usize = 8;
/// Minimum length of a random key that has no name. Shorter tokens, such as `SM_SciFiCrate2x2x1Damaged`, may be names of assets.
const BARE_KEY_CHARS_MIN: usize = 32;
/// The starts of the JSON members that hold a list's prompts.
const PROMPT_MEMBERS: [&str; 3] = ["\"prompt", "\"text\"", "\"caption\""];
/// A part of the first line of the CSV file in which AWS delivers an access key.
const AWS_HEADER: &str = "Access key ID,Secret access key";
/// Maximum number of characters of a setting's value that are examined.
const VALUE_CHARS_MAX: usize = 256;
/// Last words of the name of a setting whose value is a key. `encoded` is the key in a browser wallet's export.
const KEY_WORDS: [&str; 7] = ["apikey", "encoded", "key", "password", "secret", "seed", "token"];
/// Parts of names whose value may be a secret although it does not look random.
const SUSPECT_NAMES: [&str; 7] =
    ["mnemonic", "passphrase", "password", "privatekey", "private_key", "pw", "secret"];

/// The error for a key file that was passed in place of another file.
#[derive(Clone, Copy, Debug)]
pub struct KeyFile {
    /// Such as `a list of prompts`.
    expected: &'static str,
    /// The line that has a wallet's secret, if the file has other lines too.
    line: Option<usize>,
}

impl std::fmt::Display for KeyFile {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self { expected, line } = self;
        write!(
            formatter,
            "it is a key file or contains a key, so it is not quoted; pass {expected} instead"
        )?;
        match line {
            Some(line) => write!(formatter, ", or remove the wallet's secret from line {line}"),
            None => Ok(()),
        }
    }
}

impl std::error::Error for KeyFile {}

/// Fails if a file, in any encoding, is a key file or has a wallet's secret. `expected` names the right kind of file.
pub fn refuse(content: &[u8], expected: &'static str) -> Result<(), KeyFile> {
    let text = text_of(content);
    if is_key_file(&text) {
        return Err(KeyFile { expected, line: None });
    }
    match text.lines().position(has_wallet_secret) {
        Some(index) => Err(KeyFile { expected, line: Some(index + 1) }),
        None => Ok(()),
    }
}

/// Whether a message must not quote this content.
pub fn may_hold_key(content: &[u8]) -> bool {
    let text = text_of(content);
    is_key_file(&text)
        || text.split(is_outside_token).any(is_suspect_token)
        || has_suspect_words(&text)
        || is_list_of_bytes(&text)
        || settings(&text).any(has_suspect_name)
}

/// Describes an error in a JSON text without repeating any of the text's values.
pub fn unquoted_error(text: &str, error: &serde_json::Error, expected: &'static str) -> anyhow::Error {
    unquoted_fault(text, error, &crate::file::text::reason_of(error), expected)
}

/// As [`unquoted_error`], with another reason than serde's.
pub(crate) fn unquoted_fault(
    text: &str,
    error: &serde_json::Error,
    reason: &str,
    expected: &'static str,
) -> anyhow::Error {
    let reason = if error.is_data() { without_value(reason) } else { reason.to_owned() };
    let fault = format!("line {}, column {}: {reason}", error.line(), error.column());
    match refuse(text.as_bytes(), expected) {
        Ok(()) => anyhow::Error::msg(fault),
        Err(key_file) => anyhow::anyhow!("{key_file} ({fault})"),
    }
}

/// Keeps only the reasons that are known to have no value in them, because a type's own parser may write anything.
fn without_value(reason: &str) -> String {
    let (start, rest) = reason.split_once('`').unwrap_or_default();
    let name = rest.split('`').next().unwrap_or_default();
    match (start, reason.rsplit_once(", expected ")) {
        ("missing field " | "duplicate field ", _) => reason.to_owned(),
        ("unknown field ", _) if may_hold_key(name.as_bytes()) => "unknown field".to_owned(),
        ("unknown field ", _) => reason.to_owned(),
        (_, Some((_, expected))) => format!("invalid value, expected {expected}"),
        (_, None) => "invalid value".to_owned(),
    }
}

fn text_of(content: &[u8]) -> std::borrow::Cow<'_, str> {
    let text = sn17_wire::text::decode(content).unwrap_or_else(|_| String::from_utf8_lossy(content));
    if text.contains(ANSI_START) { without_colours(&text).into() } else { text }
}

/// In saved terminal output, the `m` that ends a colour code would join a mnemonic's first word.
fn without_colours(text: &str) -> String {
    text.split(ANSI_START).enumerate().map(after_colour_code).collect()
}

fn after_colour_code((index, part): (usize, &str)) -> &str {
    let rest = part.trim_start_matches(|character: char| character.is_ascii_digit() || character == ';');
    rest.strip_prefix('m').filter(|_| index > 0).unwrap_or(part)
}

fn is_key_file(text: &str) -> bool {
    let text = text.trim_start();
    let is_encrypted = ENCRYPTED.iter().any(|start| text.starts_with(start));
    let is_aws_key = text.lines().next().is_some_and(|header| header.contains(AWS_HEADER));
    is_encrypted
        || is_aws_key
        || text.lines().any(starts_pem_key)
        || is_mnemonic(text)
        || has_labelled_mnemonic(text)
        || text.lines().any(exports_secret)
        || is_json_with_key(text)
        || all_lines(text, is_bare_key)
        || is_settings_file_with_key(text)
}

fn exports_secret(line: &str) -> bool {
    line.starts_with("export ") && is_secret_variable(line)
}

fn is_settings_file_with_key(text: &str) -> bool {
    if !all_lines(text, is_setting) {
        return false;
    }
    lines(text).flat_map(settings).any(is_key_setting) || text.lines().any(is_secret_variable)
}

fn has_labelled_mnemonic(text: &str) -> bool {
    let lower_case = text.to_ascii_lowercase();
    MNEMONIC_LABELS.iter().any(|label| lower_case.contains(label)) && has_mnemonic(text)
}

/// Some wallets store a key as a JSON array of its bytes.
fn is_list_of_bytes(text: &str) -> bool {
    let mut numbers = text.trim().trim_matches(['[', ']']).split(',');
    numbers.clone().count() >= HEX_DIGITS_MIN && numbers.all(|number| number.trim().parse::<u8>().is_ok())
}

fn starts_pem_key(line: &str) -> bool {
    line.starts_with("-----BEGIN") && line.contains(PEM_MARK)
}

/// The entries of a list of prompts may have any other members, such as an id that is called `key`.
fn is_json_with_key(text: &str) -> bool {
    let first = text.strip_prefix(['{', '[']).map(str::trim_start);
    // Only an object has members. In an array of prompts, `key: …` is a part of a prompt.
    if !first.is_some_and(|rest| rest.starts_with(['"', '{', '['])) || !text.contains('{') {
        return false;
    }
    let lower_case = text.to_ascii_lowercase();
    !PROMPT_MEMBERS.iter().any(|name| lower_case.contains(name)) && settings(text).any(is_key_setting)
}

/// Whether the text has lines other than comments, and all of those lines pass the test.
fn all_lines(text: &str, test: fn(&str) -> bool) -> bool {
    let mut lines = lines(text);
    lines.next().is_some_and(test) && lines.all(test)
}

fn lines(text: &str) -> impl Iterator<Item = &str> {
    text.lines().map(unquoted).filter(|line| !line.is_empty() && !line.starts_with('#'))
}

fn unquoted(text: &str) -> &str {
    text.trim_matches(is_padding)
}

const fn is_padding(character: char) -> bool {
    matches!(character, ' ' | '\t' | '\r' | '"' | '\'' | '\\')
}

/// Whether a line is a setting or a section of an `.env`, INI, TOML or YAML file. A URL is neither.
fn is_setting(line: &str) -> bool {
    let Some((name, value)) = line.trim_start_matches("export ").split_once([':', '=']) else {
        return line.starts_with('[') && line.ends_with(']');
    };
    !name.is_empty() && name.trim_end().chars().all(is_name_character) && !value.starts_with("//")
}

/// A variable's secret need not look random. `KEY=an old brass key` is a prompt, because a key is one word in ASCII.
fn is_secret_variable(line: &str) -> bool {
    let Some((name, value)) = line.trim_start_matches("export ").split_once('=') else { return false };
    let name = name.trim();
    let value = unquoted(value.split(" #").next().unwrap_or_default());
    let is_word = value.len() >= SECRET_CHARS_MIN && value.bytes().all(|byte| byte.is_ascii_graphic());
    let host = value.split_once("://").and_then(|(_, rest)| rest.split(['/', '?']).next());
    let is_secret = is_key_name(name) || host.is_some_and(|host| host.contains('@'));
    !name.contains(char::is_lowercase) && (name.ends_with("PASSWORD") || is_word && is_secret)
}

fn is_bare_key(line: &str) -> bool {
    let has_prefix = TOKEN_PREFIXES.iter().any(|prefix| line.starts_with(prefix));
    let has_long_part = line.split(['_', '-']).any(|part| part.len() >= RANDOM_CHARS_MIN);
    let is_service_token = has_prefix && has_long_part && !line.contains(is_outside_token);
    line.len() >= BARE_KEY_CHARS_MIN && (is_key(line) || is_service_token)
}

/// Whether a line has a valid mnemonic or a seed. Hashes have the form of a seed too, so a seed must be alone or have a label.
fn has_wallet_secret(line: &str) -> bool {
    let has_labelled_seed =
        line.split([' ', '=', ':']).any(is_seed) && line.to_ascii_lowercase().contains("seed");
    is_seed(line.trim_matches(' ')) || has_labelled_seed || line.split(is_outside_phrase).any(has_mnemonic)
}

fn is_seed(token: &str) -> bool {
    let digits = token.trim_matches(['"', '\'']).strip_prefix("0x").unwrap_or_default();
    matches!(digits.len(), 64 | 128) && is_hex_key(digits)
}

fn is_outside_token(character: char) -> bool {
    !character.is_ascii_alphanumeric() && !"_-+/=:".contains(character)
}

/// Whether a text is one random token. URLs and file names with an extension are not tokens.
fn is_key(text: &str) -> bool {
    let is_token = !text.contains(is_outside_token) && !text.contains("://");
    is_token && (is_uuid(text) || text.split(['_', '-', '=', ':']).any(is_random))
}

/// sn17's API keys are UUIDs.
fn is_uuid(token: &str) -> bool {
    token.split('-').map(str::len).eq([8, 4, 4, 4, 12]) && is_hex_key(&token.replace('-', ""))
}

fn is_hex_key(digits: &str) -> bool {
    digits.len() >= HEX_DIGITS_MIN && digits.bytes().all(|digit| digit.is_ascii_hexdigit())
}

fn is_random(part: &str) -> bool {
    let changes =
        part.as_bytes().windows(2).filter(|pair| pair[0].is_ascii_digit() != pair[1].is_ascii_digit());
    is_hex_key(part.trim_start_matches("0x"))
        || part.len() >= RANDOM_CHARS_MIN && changes.count() >= RANDOM_CHANGES_MIN
}

/// An SS58 address is random, but public.
fn is_suspect_token(token: &str) -> bool {
    is_key(token) && sn17_core::ss58::decode(token).is_err()
}

/// Finds a mnemonic between other words, as in a command.
fn has_mnemonic(phrase: &str) -> bool {
    if words(phrase).nth(MNEMONIC_WORDS[0] - 1).is_none() {
        return false;
    }
    let words = Vec::from_iter(words(phrase));
    words.split(|word| !is_mnemonic_word(word)).any(ends_with_mnemonic)
}

fn ends_with_mnemonic(run: &[&str]) -> bool {
    let mut ends = (0..=LABEL_WORDS_MAX).filter_map(|label_words| run.get(label_words..));
    ends.any(|end| MNEMONIC_WORDS.contains(&end.len()) && is_mnemonic(&end.join(" ")))
}

fn is_outside_phrase(character: char) -> bool {
    !character.is_alphabetic() && !matches!(character, ' ' | '\t')
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|character: char| !character.is_alphabetic()).filter(|word| !word.is_empty())
}

fn is_mnemonic_word(word: &str) -> bool {
    English::index_of(&word.to_ascii_lowercase()).is_some()
}

/// Whether a text is a mnemonic in any layout, such as numbered lines. The word list and the checksum tell a mnemonic
/// from a prompt of twelve words.
fn is_mnemonic(text: &str) -> bool {
    words(text).all(is_mnemonic_word)
        && MNEMONIC_WORDS.contains(&words(text).count())
        && Mnemonic::<English>::validate(Vec::from_iter(words(text)).join(" ").to_ascii_lowercase()).is_ok()
}

fn has_suspect_words(text: &str) -> bool {
    let mut run = 0;
    for word in words(text) {
        run = if is_mnemonic_word(word) { run + 1 } else { 0 };
        if run == SUSPECT_WORDS_MIN {
            return true;
        }
    }
    false
}

/// The name and the start of the value of each setting in JSON, YAML, TOML, INI or a shell script.
fn settings(text: &str) -> impl Iterator<Item = (&str, &str)> {
    text.match_indices([':', '=']).filter_map(|(at, _)| setting_at(text, at))
}

/// None for a parameter of a URL, because lists have signed URLs of images.
fn setting_at(text: &str, at: usize) -> Option<(&str, &str)> {
    let before = text[..at].trim_end_matches(is_padding);
    let earlier = before.trim_end_matches(is_name_character);
    let is_apart =
        earlier.is_empty() || earlier.ends_with(is_padding) || earlier.ends_with(['\n', '{', ',', '#']);
    let after = text[at + 1..].trim_start_matches(is_padding);
    is_apart.then(|| (&before[earlier.len()..], &after[..after.floor_char_boundary(VALUE_CHARS_MAX)]))
}

const fn is_name_character(character: char) -> bool {
    character.is_ascii_alphanumeric() || matches!(character, '_' | '-')
}

fn is_key_setting((name, value): (&str, &str)) -> bool {
    is_key_name(name)
        && value.split(is_outside_token).next().is_some_and(|token| is_key(token) || is_bare_key(token))
}

/// True for `secretSeed`, `FAL_KEY` and `api-key`, but not for `hotkey` or `publicKey`.
fn is_key_name(name: &str) -> bool {
    let mut spaced = String::new();
    let mut is_after_lower_case = false;
    for character in name.chars() {
        if is_after_lower_case && character.is_ascii_uppercase() {
            spaced.push(' ');
        }
        is_after_lower_case = character.is_ascii_lowercase();
        spaced.push(character.to_ascii_lowercase());
    }
    !spaced.contains("public") && words(&spaced).last().is_some_and(|word| KEY_WORDS.contains(&word))
}

fn has_suspect_name((name, value): (&str, &str)) -> bool {
    let lower_case = name.to_ascii_lowercase();
    let token = value.split(is_outside_token).next().unwrap_or_default();
    SUSPECT_NAMES.iter().any(|suspect| lower_case.contains(suspect))
        || is_key_name(name) && token.len() >= SECRET_CHARS_MIN
}

#[cfg(test)]
mod tests {
    use super::*;

    // Substrate publishes these for tests.
    const PHRASE: &str = "bottom drive obey lake curtain smoke basket hold race lonely fit walk";
    const SEED: &str = "fac7959dbfe72f052e5a0c3c8d6530f202b02fd8f9f5ca3580ec8deb7797479e";
    const ADDRESS: &str = "5DfhGyQdFobKM8NsWvEeAKk5EQQgYe9AydgJ7rMB6E1EqRzV";
    const UUID: &str = "7c9e6679-7425-40de-944b-e07fc1f90ae7";

    fn is_refused(text: &str) -> bool {
        refuse(text.as_bytes(), "a list").is_err()
    }

    #[test]
    fn a_key_is_found_in_any_layout() {
        let numbered = (1..).zip(PHRASE.split(' ')).map(|(number, word)| format!("{number}. {word}\n"));
        for text in [
            Vec::from_iter(numbered).concat(),
            PHRASE.to_uppercase(),
            format!("My wallet\nThe mnemonic to the new hotkey is: {PHRASE}\n"),
            format!("name,prompt\nwallet,{PHRASE}\n"),
            format!("my seed\n0x{SEED}\n"),
            format!("# fal\n{UUID}:{}\n", &SEED[..32]),
            format!("[{{\"wallet\": {{\"secretSeed\": \"0x{SEED}\"}}}}]"),
            format!("generator:\n  api-key: {UUID}\n"),
            format!("parameter_overrides = \"ApiKeySecret=\\\"{SEED}\\\"\""),
            format!("btcli wallet regen_hotkey --mnemonic {PHRASE}"),
            format!("a fox\nmy seed phrase {PHRASE}"),
            format!("The mnemonic to the new hotkey is:\n{}", PHRASE.replace(" smoke", "\nsmoke")),
            format!("Secret seed: 0x{SEED}\nPublic key (hex): 0x00"),
            format!("User name,Password,{AWS_HEADER},Console login link\nme,,AKIA,secret,"),
            "#!/bin/sh\nexport FAL_KEY=onlyletters # mine\nsn17 serve".to_owned(),
            format!("hf_{}", "x".repeat(34)),
            format!("{{\"token\": \"hf_{}\"}}", "x".repeat(34)),
            format!("Your words: \x1b[1;32m{PHRASE}\x1b[0m"),
            "PORT=4443\nHF_TOKEN=hf_OnlyLetters\n".to_owned(),
            "WALLET_PASSWORD='my dog rex'".to_owned(),
            format!("{AWS_HEADER}\r\nAKIA,secret\r\n"),
            "PASSWORD=tulip".to_owned(),
            "export DATABASE_URL='postgres://me:tulip@db'".to_owned(),
        ] {
            assert!(is_refused(&text), "{text}");
        }
    }

    #[test]
    fn prompts_and_public_data_are_not_refused() {
        for text in [
            String::new(),
            "a small red wooden robot with round eyes and two long arms".to_owned(),
            // Every word is in the word list, but the checksum is wrong.
            PHRASE.replace("walk", "robot"),
            "key: an ornate brass key\nsecret=a hidden door\nseed: 17".to_owned(),
            "a note that says -----BEGIN PRIVATE KEY-----".to_owned(),
            "low_poly_wooden_chair_with_4_legs_v2".to_owned(),
            "SM_Prop_SciFiCrate2x2x1Damaged".to_owned(),
            "RED_CHAIR=a red wooden chair\nKEY=an old brass key".to_owned(),
            "CHAIR: 一把红色的椅子\nKEY: 一把古老的黄铜钥匙\nOLD_KEY=brass".to_owned(),
            format!("tx\tprompt\n0x{SEED}\t\n0x{SEED}\ta fox"),
            format!("[\"a tag that says key: {UUID}\"]"),
            format!("# Export key: {UUID}\nfox: a red fox"),
            format!("prompt,notes\na fox,asset_key={UUID}\nan owl,seed: {SEED}"),
            format!("sha256\tprompt\n{SEED}\t\n{SEED}\ta fox"),
            format!("https://images.example/w=500,key={SEED}/fox.png"),
            format!("[{{\"Caption\": \"a fox\", \"asset_key\": \"{UUID}\"}}]"),
            format!("{{\"prompts\": [\"a fox\"], \"next_token\": \"{UUID}\"}}"),
            format!("{SEED}.png"),
            format!("name,prompt\n{UUID},a fox\n{SEED},an owl"),
            format!("https://images.example/{SEED}?token={SEED}&key={UUID}"),
            format!("[{{\"key\": \"{UUID}\", \"prompt\": \"a fox\"}}]"),
            format!("{{\"hotkey\": \"{ADDRESS}\", \"publicKey\": \"0x{SEED}\"}}"),
        ] {
            assert!(!is_refused(&text), "{text}");
        }
    }

    #[test]
    fn the_error_names_the_line_of_a_secret_in_a_list() {
        let error = refuse(format!("a fox\n{PHRASE}\nan owl").as_bytes(), "a list").unwrap_err();
        assert!(error.to_string().ends_with("from line 2"), "{error}");
    }

    #[test]
    fn the_limits_of_a_label_and_of_a_named_secret_are_exact() {
        for (label_words, is_found) in [(LABEL_WORDS_MAX, true), (LABEL_WORDS_MAX + 1, false)] {
            assert_eq!(is_refused(&format!("my {}{PHRASE}", "seed ".repeat(label_words))), is_found);
        }
        for (chars, is_secret) in [(SECRET_CHARS_MIN, true), (SECRET_CHARS_MIN - 1, false)] {
            assert_eq!(is_refused(&format!("FAL_KEY={}", "x".repeat(chars))), is_secret);
        }
    }

    #[test]
    fn the_limits_of_a_token_are_exact() {
        for (token, is_random) in [
            ("f".repeat(HEX_DIGITS_MIN), true),
            ("f".repeat(HEX_DIGITS_MIN - 1), false),
            (format!("{:x<RANDOM_CHARS_MIN$}", "1x1"), true),
            (format!("{:x<1$}", "1x1", RANDOM_CHARS_MIN - 1), false),
            (format!("{:x<RANDOM_CHARS_MIN$}", "x1"), false),
        ] {
            assert_eq!(is_refused(&format!("api_key = {token}")), is_random, "{token}");
        }
        assert!(is_refused(&format!("{:x<BARE_KEY_CHARS_MIN$}", "1x1")));
        assert!(!is_refused(&format!("{:x<1$}", "1x1", BARE_KEY_CHARS_MIN - 1)));
    }

    #[test]
    fn a_suspicion_prevents_an_excerpt() {
        for (text, is_suspect) in [
            (format!("{{\"a\": \"{SEED}\",}}"), true),
            ("{\"password\": \"tulip\",}".to_owned(), true),
            ("{\"token\": \"onlyletters\",}".to_owned(), true),
            (format!("{:?}", [17; 64]), true),
            ("pw: tulip".to_owned(), true),
            ("[bottom drive obey lake curtain smoke]".to_owned(), true),
            ("[bottom drive obey lake curtain]".to_owned(), false),
            (format!("{{\"uid\": 1, \"hotkey\": \"{ADDRESS}\",}}"), false),
        ] {
            assert_eq!((may_hold_key(text.as_bytes()), is_refused(&text)), (is_suspect, false), "{text}");
        }
    }

    #[test]
    fn a_reason_loses_its_value() {
        for (reason, expected) in [
            ("invalid type: string \"tulip\", expected a map", "invalid value, expected a map"),
            ("invalid type: integer `1717`, expected a map", "invalid value, expected a map"),
            ("unknown variant `tulip`, expected `get` or `post`", "invalid value, expected `get` or `post`"),
            ("tulip is not a URL", "invalid value"),
            (&format!("unknown field `{SEED}`, expected `uid`"), "unknown field"),
            ("unknown field `uuid`, expected `uid`", "unknown field `uuid`, expected `uid`"),
            ("missing field `uid`", "missing field `uid`"),
        ] {
            assert_eq!(without_value(reason), expected);
        }
    }
}
