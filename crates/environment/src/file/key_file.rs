//! Recognises a key file that a user has passed in place of another file.
//!
//! Any text is a valid list, and a list's lines are sent to generators and miners. Only fixed formats are recognised, so that
//! no list is refused for an id or a hash in one of its columns.

use bip0039::{English, Language as _, Mnemonic};

/// First bytes of an encrypted Bittensor wallet, in the current format and in the two older formats.
const ENCRYPTED: [&str; 3] = ["$NACL", "$ANSIBLE_VAULT", "gAAAAA"];
/// The JSON members that hold the key of an unencrypted wallet, or of a browser wallet's export.
const WALLET_MEMBERS: [&str; 4] = ["secretSeed", "secretPhrase", "privateKey", "encoded"];
/// The JSON members that hold a list's prompts, in lower case.
const PROMPT_MEMBERS: [&str; 3] = ["\"prompt", "\"text\"", "\"caption\""];
/// What marks AWS's CSV file of access keys, and its file of credentials.
const AWS_MARKS: [&str; 2] = ["Access key ID,Secret access key", "aws_secret_access_key"];
/// The ends of the names of environment variables that hold a secret.
const SECRET_VARIABLES: [&str; 4] = ["_KEY", "_TOKEN", "_SECRET", "PASSWORD"];
/// The ends of the names that a configuration file or a script gives to a key, in lower case.
const KEY_NAMES: [&str; 3] = ["key", "token", "secret"];
/// Prefixes of the tokens of Hugging Face, Meshy, Replicate, OpenAI and Tripo.
const TOKEN_PREFIXES: [&str; 5] = ["hf_", "msy_", "r8_", "sk-", "tsk_"];
/// Minimum length of such a token.
const TOKEN_CHARS_MIN: usize = 20;
/// Words that announce a mnemonic, which may then span several lines.
const MNEMONIC_LABELS: [&str; 4] = ["mnemonic", "phrase", "hotkey", "coldkey"];
/// Minimum number of digits of a key in hexadecimal. An API key is a UUID, which has this many.
const HEX_DIGITS_MIN: usize = 32;
/// The numbers of words that a BIP-39 mnemonic can have.
const MNEMONIC_WORDS: [usize; 5] = [12, 15, 18, 21, 24];
/// Labels such as `my seed phrase` end with up to this many words that are in the BIP-39 list too.
const LABEL_WORDS_MAX: usize = 3;

/// The error for a key file that was passed in place of another file.
#[derive(Clone, Copy, Debug)]
pub struct KeyFile {
    /// Such as `a list of prompts`.
    expected: &'static str,
    /// The line that has the key, unless the whole file has the format of a key file.
    line: Option<usize>,
}

impl std::fmt::Display for KeyFile {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(formatter, "it is a key file or contains a key; pass {} instead", self.expected)?;
        match self.line {
            Some(line) => write!(formatter, ", or remove the key from line {line}"),
            None => Ok(()),
        }
    }
}

impl std::error::Error for KeyFile {}

/// Fails if a file, in any encoding, is a key file or has a key on one of its lines. `expected` names the right kind of file.
pub fn refuse(content: &[u8], expected: &'static str) -> Result<(), KeyFile> {
    let text = sn17_wire::text::decode(content).unwrap_or_else(|_| String::from_utf8_lossy(content));
    let text_start = text.trim_start();
    let is_encrypted = ENCRYPTED.iter().any(|start| text_start.starts_with(start));
    if is_encrypted
        || is_json_with_key(text_start)
        || is_mnemonic(words(&text))
        || has_labelled_mnemonic(&text)
    {
        return Err(KeyFile { expected, line: None });
    }
    match text.lines().position(has_key) {
        Some(index) => Err(KeyFile { expected, line: Some(index + 1) }),
        None => Ok(()),
    }
}

/// True for a wallet and for a saved login. A list of prompts may have any other members, such as an id that is called `key`.
fn is_json_with_key(text: &str) -> bool {
    let mut members = text.split('"').zip(text.split('"').skip(2));
    text.starts_with(['{', '['])
        && members.any(|(name, value)| WALLET_MEMBERS.contains(&name) || name == "key" && is_hex_key(value))
        && !PROMPT_MEMBERS.iter().any(|name| text.to_ascii_lowercase().contains(name))
}

fn has_key(line: &str) -> bool {
    let is_pem_key = line.starts_with("-----BEGIN") && line.contains("PRIVATE KEY-----");
    let mut phrases = line.split(|character: char| !character.is_alphabetic() && !character.is_whitespace());
    is_pem_key
        || AWS_MARKS.iter().any(|mark| line.contains(mark))
        || is_key(line)
        || is_named_key(line)
        || line
            .split_once("seed:")
            .is_some_and(|(_, seed)| seed.trim().starts_with("0x") && is_hex_key(seed.trim()))
        || is_secret_variable(line)
        || phrases.any(has_mnemonic)
}

/// Whether a text is a single key, with or without quotes.
fn is_key(text: &str) -> bool {
    let word = text.trim_matches([' ', '"', '\'']);
    let is_token = TOKEN_PREFIXES.iter().any(|prefix| word.starts_with(prefix))
        && word.len() >= TOKEN_CHARS_MIN
        && word.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte));
    is_token || is_hex_key(word)
}

/// Such as `api_key: …` or `$env:FAL_KEY="…"`, but not a table's row or a URL that ends in the same way.
fn is_named_key(line: &str) -> bool {
    line.split_once('=').or_else(|| line.split_once(": ")).is_some_and(|(name, value)| {
        let name = name.trim().to_ascii_lowercase();
        KEY_NAMES.iter().any(|end| name.ends_with(end))
            && !name.contains([',', ';', '\t', '|', '/'])
            && is_key(value)
    })
}

/// A seed, an admin key or an API key.
fn is_hex_key(text: &str) -> bool {
    let digits = text.trim_start_matches("0x").bytes().filter(|byte| !b"-:".contains(byte));
    digits.clone().all(|digit| digit.is_ascii_hexdigit()) && digits.count() >= HEX_DIGITS_MIN
}

/// A line of an `.env` file or a shell script, such as `FAL_KEY=…`.
fn is_secret_variable(line: &str) -> bool {
    let Some((name, _)) = line.trim_start().trim_start_matches("export ").split_once('=') else {
        return false;
    };
    let name = name.trim_end();
    name.bytes().all(|byte| byte.is_ascii_uppercase() || byte.is_ascii_digit() || byte == b'_')
        && SECRET_VARIABLES.iter().any(|end| name.ends_with(end))
}

/// Finds a mnemonic in the lines below a label such as `Mnemonic:`.
fn has_labelled_mnemonic(text: &str) -> bool {
    let text = text.to_ascii_lowercase();
    let mut below_labels =
        MNEMONIC_LABELS.iter().filter_map(|label| text.split_once(label)?.1.split_once('\n'));
    below_labels.any(|(_, below)| MNEMONIC_WORDS.iter().any(|count| is_mnemonic(words(below).take(*count))))
}

/// Finds a mnemonic between other words, as in a command.
fn has_mnemonic(phrase: &str) -> bool {
    if words(phrase).nth(MNEMONIC_WORDS[0] - 1).is_none() {
        return false;
    }
    let words = Vec::from_iter(words(phrase));
    let mut runs = words.split(|word| English::index_of(&word.to_ascii_lowercase()).is_none());
    runs.any(|run| (0..=LABEL_WORDS_MAX).any(|label| is_mnemonic(run.iter().copied().skip(label))))
}

/// The word list and the checksum tell a mnemonic from a prompt of twelve words.
fn is_mnemonic<'a>(words: impl Iterator<Item = &'a str>) -> bool {
    let words = Vec::from_iter(words.take(MNEMONIC_WORDS[4] + 1));
    MNEMONIC_WORDS.contains(&words.len())
        && Mnemonic::<English>::validate(words.join(" ").to_ascii_lowercase()).is_ok()
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|character: char| !character.is_alphabetic()).filter(|word| !word.is_empty())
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
    fn every_format_of_a_key_is_refused() {
        let numbered = (1..).zip(PHRASE.split(' ')).map(|(number, word)| format!("{number}. {word}\n"));
        for text in [
            Vec::from_iter(numbered).concat(),
            PHRASE.to_uppercase(),
            format!("My wallet\nThe mnemonic to the new hotkey is: {PHRASE}\n"),
            format!("name,prompt\nwallet,{PHRASE}\n"),
            format!("btcli wallet regen_hotkey --mnemonic {PHRASE}"),
            format!("a fox\nmy seed phrase {PHRASE}"),
            format!("my seed\n0x{SEED}\n"),
            format!("Secret seed: 0x{SEED}\nPublic key (hex): 0x00"),
            format!("# fal\n{UUID}:{}\n", &SEED[..32]),
            format!("{UUID}\r\n"),
            format!("[{{\"wallet\": {{\"secretSeed\": \"0x{SEED}\"}}}}]"),
            format!("{{\"url\": \"https://a.example\", \"key\": \"{UUID}\"}}"),
            format!("sk-proj-{}", "Ab".repeat(10)),
            format!("a fox\nhf_{}\n", "Ab".repeat(10)),
            format!("msy_{}", "Ab".repeat(10)),
            format!("api_key: {UUID}"),
            format!("key = \"{UUID}\""),
            format!("set SN17_KEY={UUID}"),
            format!("$env:FAL_KEY=\"{UUID}\""),
            format!("Mnemonic:\n{}\n", PHRASE.replace(" basket", "\nbasket")),
            "$NACL".to_owned(),
            "-----BEGIN EC PRIVATE KEY-----\nAAAA".to_owned(),
            "Access key ID,Secret access key\r\nAKIA,secret\r\n".to_owned(),
            "[default]\naws_secret_access_key = tulip".to_owned(),
            "#!/bin/sh\nexport FAL_KEY=onlyletters # mine\nsn17 serve".to_owned(),
            "PORT=4443\nHF_TOKEN=hf_OnlyLetters\n".to_owned(),
            "WALLET_PASSWORD='my dog rex'".to_owned(),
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
            "key: an ornate brass key\nsecret=a hidden door\nseed: 17\nKEY=an old brass key".to_owned(),
            "a note that says -----BEGIN PRIVATE KEY-----".to_owned(),
            "sk-8\nhf_radio with two long antennas\nhf_radio_with_antennas.png".to_owned(),
            format!("https://images.example/a?token={SEED}"),
            "-".repeat(80),
            format!("tx\tprompt\n0x{SEED}\t\n0x{SEED}\ta fox"),
            format!("prompt,notes\na fox,asset_key={UUID}\nan owl,seed: {SEED}"),
            format!("{SEED}.png"),
            format!("name,prompt\n{UUID},a fox\n{SEED},an owl"),
            format!("https://images.example/{SEED}?token={SEED}&API_KEY={UUID}"),
            format!("[{{\"key\": \"{UUID}\", \"Prompt\": \"a fox\"}}]"),
            format!("{{\"hotkey\": \"{ADDRESS}\", \"publicKey\": \"0x{SEED}\"}}"),
        ] {
            assert!(!is_refused(&text), "{text}");
        }
    }

    #[test]
    fn the_error_names_the_line_of_a_key_in_a_list() {
        let error = refuse(format!("a fox\n{PHRASE}\nan owl").as_bytes(), "a list").unwrap_err();
        assert!(error.to_string().ends_with("from line 2"), "{error}");
    }
}
