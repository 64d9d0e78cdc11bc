//! The forms in which bittensor's wallets keep a key: JSON with one or more of its secrets, in plain text or encrypted.

use argon2::{Algorithm, Argon2, Params, Version};
use bip0039::{English, Mnemonic};
use crypto_secretbox::aead::Aead as _;
use crypto_secretbox::{KeyInit as _, XSalsa20Poly1305};
use serde::Deserialize;
use serde::de::IgnoredAny;
use sn17_core::{Hotkey, ss58};
use sn17_wire::sr25519::Keypair;
use sn17_wire::text;

/// First bytes of a file that bittensor-wallet has encrypted. After them come the nonce and a `secretbox`.
const NACL: &[u8] = b"$NACL";
const NONCE_BYTES: usize = 24;
/// The salt of every encrypted wallet file: bittensor-wallet uses the same one for all.
const SALT: [u8; 16] =
    [0x13, 0x71, 0x83, 0xdf, 0xf1, 0x5a, 0x09, 0xbc, 0x9c, 0x90, 0xb5, 0x51, 0x87, 0x39, 0xe9, 0xb1];
/// Memory for deriving the key, in KiB, and number of passes: libsodium's `SENSITIVE` limits for argon2i.
const MEMORY_KIB: u32 = 512 << 10;
const PASSES: u32 = 8;
/// First characters of files in the formats that older wallets used, with their names.
const OLD_FORMATS: [(&str, &str); 2] = [("$ANSIBLE_VAULT", "Ansible Vault"), ("gAAAAA", "Fernet")];
/// Iterations of PBKDF2 between the entropy of a mnemonic and the mini secret, as Substrate has it.
const MNEMONIC_ROUNDS: u32 = 2048;
/// `cryptoType` of an sr25519 key.
const SR25519: u8 = 1;

/// Why a file holds no key that can sign here.
#[derive(Debug, thiserror::Error)]
pub enum KeyfileError {
    /// Larger than any hotkey file.
    #[error("it has more than {bytes_max} bytes")]
    TooLarge { bytes_max: u64 },
    /// Encrypted by a wallet from before the `$NACL` format.
    #[error(
        "it is encrypted in an old format ({0}); recreate it from its mnemonic with: BT_WALLET=WALLET btcli wallet regen-hotkey \
         --wallet-hotkey HOTKEY --overwrite"
    )]
    OldFormat(&'static str),
    /// Encrypted, but shorter than any encrypted file.
    #[error("it is encrypted, but truncated")]
    CutOff,
    /// The password is wrong, or the file is damaged.
    #[error("the password is wrong")]
    WrongPassword,
    /// The same of the password in [`crate::wallet::PASSWORD`].
    #[error("it is encrypted, and the password in the variable {variable} is wrong", variable = crate::wallet::PASSWORD)]
    WrongVariable,
    /// There is no password, and nobody to ask.
    #[error(
        "it is encrypted, and there is no terminal to ask for its password ({0}); set the variable {variable} to it",
        variable = crate::wallet::PASSWORD
    )]
    NoTerminal(std::io::Error),
    /// The limits of the key derivation are fixed, so this means that there is not enough memory.
    #[error("cannot derive the key from the password: {0}")]
    Derivation(argon2::Error),
    /// Neither UTF-8 nor marked as UTF-16.
    #[error("it is not a text file")]
    NotText,
    /// Not JSON, or not an object with the expected members. Serde's error is left out, because it may quote the secret.
    #[error(
        "it is not a Bittensor hotkey file (line {line}, column {column}); pass a JSON file with a secretSeed, privateKey \
         or secretPhrase field"
    )]
    NotJson { line: usize, column: usize },
    /// It holds nothing but an SS58 address.
    #[error(
        "it contains only a public address; pass the hotkey file with the secret, which `sn17 miner new-key` or btcli has created"
    )]
    OnlyAddress,
    /// An export of polkadot-js or of a browser wallet.
    #[error(
        "it is an export of a browser wallet; create a hotkey file from its mnemonic with: BT_WALLET=WALLET btcli wallet \
         regen-hotkey --wallet-hotkey HOTKEY"
    )]
    BrowserExport,
    /// It holds an ed25519 key.
    #[error("its key is not an sr25519 key, which miners need for signing (cryptoType {0})")]
    ForeignKind(u8),
    /// It holds the public half of a key only.
    #[error(
        "it contains no secret, only a public key; the hotkey itself is the file without `pub` in its name"
    )]
    OnlyPublic,
    /// What speaks against each of its secrets.
    #[error("{0}")]
    Unusable(String),
}

/// Whether the content of a file is encrypted in the format that [`decrypt`] opens.
pub(crate) fn is_encrypted(content: &[u8]) -> bool {
    content.starts_with(NACL)
}

/// Opens an encrypted file. Takes some seconds and half a gigabyte of memory, which is what protects the password.
pub(crate) fn decrypt(content: &[u8], password: &str) -> Result<Vec<u8>, KeyfileError> {
    let params = Params::new(MEMORY_KIB, PASSES, 1, Some(32)).map_err(KeyfileError::Derivation)?;
    let mut key = [0; 32];
    Argon2::new(Algorithm::Argon2i, Version::V0x13, params)
        .hash_password_into(password.as_bytes(), &SALT, &mut key)
        .map_err(KeyfileError::Derivation)?;
    open(content, key)
}

fn open(content: &[u8], key: [u8; 32]) -> Result<Vec<u8>, KeyfileError> {
    let boxed = content.strip_prefix(NACL).and_then(|rest| rest.split_first_chunk::<NONCE_BYTES>());
    let (nonce, ciphertext) = boxed.ok_or(KeyfileError::CutOff)?;
    let cipher = XSalsa20Poly1305::new(&key.into());
    cipher.decrypt(&(*nonce).into(), ciphertext).map_err(|_| KeyfileError::WrongPassword)
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Keyfile {
    secret_seed: Option<String>,
    private_key: Option<String>,
    secret_phrase: Option<String>,
    ss58_address: Option<String>,
    public_key: Option<String>,
    crypto_type: Option<u8>,
    /// The member that holds the key in an export of a browser wallet.
    encoded: Option<IgnoredAny>,
}

/// Reads the keys that a secret may stand for, or says what is wrong with it.
type KeysOf = fn(&str) -> Result<Vec<Keypair>, String>;

/// Reads the key from the content of a file that is not encrypted.
pub(crate) fn parse(content: &[u8]) -> Result<Keypair, KeyfileError> {
    let text = text::decode(content).map_err(|_broken| KeyfileError::NotText)?;
    let text = text.trim();
    if ss58::decode(text).is_ok() {
        return Err(KeyfileError::OnlyAddress);
    }
    if let Some((_, format)) = OLD_FORMATS.iter().find(|(start, _)| text.starts_with(start)) {
        return Err(KeyfileError::OldFormat(format));
    }
    let file: Keyfile = serde_json::from_str(text)
        .map_err(|error| KeyfileError::NotJson { line: error.line(), column: error.column() })?;
    if let Some(kind) = file.crypto_type.filter(|kind| *kind != SR25519) {
        return Err(KeyfileError::ForeignKind(kind));
    }
    if file.encoded.is_some() {
        return Err(KeyfileError::BrowserExport);
    }
    file.keypair()
}

impl Keyfile {
    /// The key of the first secret that belongs to the file's address. A secret that does not is passed over:
    /// bittensor-wallet 4 writes the seed as text instead of hex digits if its bytes happen to be valid UTF-8.
    fn keypair(&self) -> Result<Keypair, KeyfileError> {
        let owner = self.owner()?;
        let secrets: [(&str, &Option<String>, KeysOf); 3] = [
            ("secretSeed", &self.secret_seed, of_seed),
            ("privateKey", &self.private_key, of_private_key),
            ("secretPhrase", &self.secret_phrase, of_phrase),
        ];
        let mut troubles = Vec::new();
        for (name, secret, keys_of) in secrets {
            let Some(secret) = written(secret) else { continue };
            match keys_of(secret) {
                Ok(keys) => {
                    let mut keys = keys.into_iter();
                    if let Some(key) = keys.find(|key| owner.is_none_or(|owner| owner == key.hotkey())) {
                        return Ok(key);
                    }
                    let address = owner.map(|owner| ss58::encode(&owner)).unwrap_or_default();
                    troubles.push(format!("its address {address} does not belong to its {name}"));
                }
                Err(trouble) => troubles.push(format!("its {name} {trouble}")),
            }
        }
        if troubles.is_empty() {
            return Err(KeyfileError::OnlyPublic);
        }
        Err(KeyfileError::Unusable(troubles.join("; ")))
    }

    /// The public key that the file names as its own.
    fn owner(&self) -> Result<Option<Hotkey>, KeyfileError> {
        if let Some(address) = written(&self.ss58_address) {
            let owner = ss58::decode(address);
            let trouble = |error| KeyfileError::Unusable(format!("its ss58Address is invalid: {error}"));
            return owner.map(Some).map_err(trouble);
        }
        let Some(digits) = written(&self.public_key) else { return Ok(None) };
        let bytes = hex_digits(digits).and_then(|bytes| bytes.try_into().ok());
        let trouble = || KeyfileError::Unusable("its publicKey is not 64 hex digits".to_owned());
        Ok(Some(Hotkey(bytes.ok_or_else(trouble)?)))
    }
}

/// A member's text without the spaces around it; `None` if nothing is left.
fn written(member: &Option<String>) -> Option<&str> {
    member.as_deref().map(str::trim).filter(|text| !text.is_empty())
}

fn hex_digits(text: &str) -> Option<Vec<u8>> {
    hex::decode(text.strip_prefix("0x").unwrap_or(text)).ok()
}

fn of_seed(text: &str) -> Result<Vec<Keypair>, String> {
    let seed: Option<[u8; 32]> = hex_digits(text).and_then(|bytes| bytes.try_into().ok());
    Ok(vec![Keypair::from_mini_secret(&seed.ok_or("is not 64 hex digits")?)])
}

/// Both keys that 64 bytes may stand for; bittensor's own form comes first.
fn of_private_key(text: &str) -> Result<Vec<Keypair>, String> {
    let bytes: Option<[u8; 64]> = hex_digits(text).and_then(|bytes| bytes.try_into().ok());
    let bytes = bytes.ok_or("is not 128 hex digits")?;
    let keys = [Keypair::from_private_key(&bytes), Keypair::from_ed25519_private_key(&bytes)];
    let keys: Vec<Keypair> = keys.into_iter().flatten().collect();
    if keys.is_empty() { Err("is not an sr25519 key".to_owned()) } else { Ok(keys) }
}

/// The key of a mnemonic by Substrate's derivation, which stretches the entropy instead of the words.
fn of_phrase(text: &str) -> Result<Vec<Keypair>, String> {
    let words = text.split_whitespace().map(str::to_lowercase).collect::<Vec<_>>().join(" ");
    let mnemonic = Mnemonic::<English>::from_phrase(words)
        .map_err(|_| "is not an English BIP-39 mnemonic".to_owned())?;
    let mut stretched = [0; 64];
    pbkdf2::pbkdf2_hmac::<pbkdf2::sha2::Sha512>(
        mnemonic.entropy(),
        b"mnemonic",
        MNEMONIC_ROUNDS,
        &mut stretched,
    );
    let (seed, _) = stretched.split_first_chunk::<32>().ok_or("has no seed")?;
    Ok(vec![Keypair::from_mini_secret(seed)])
}

#[cfg(test)]
mod tests {
    use base64::Engine as _;
    use base64::prelude::BASE64_STANDARD;
    use serde_json::{Value, json};

    use super::*;

    // The keys and files below were made with bittensor-wallet 4.1.1 from PyPI, of secrets that Substrate publishes for
    // tests: `Keypair.create_from_uri("//Alice")` and `Keypair.create_from_mnemonic(PHRASE)`, both written with
    // `keyfile.serialized_keypair_to_keyfile_data(keypair)`.
    const ALICE: &str = "5GrwvaEF5zXb26Fz9rcQpDWS57CtERHpNehXCPcNoHGKutQY";
    const ALICE_PRIVATE: &str = "0x33a6f3093f158a7109f679410bef1a0c54168145e0cecb4df006c1c2fffb1f09925a225d97aa0068\
                                 2d6a59b95b18780c10d7032336e88f3442b42361f4a66011";
    const PHRASE: &str = "bottom drive obey lake curtain smoke basket hold race lonely fit walk";
    const PHRASE_ADDRESS: &str = "5DfhGyQdFobKM8NsWvEeAKk5EQQgYe9AydgJ7rMB6E1EqRzV";
    const PHRASE_SEED: &str = "0xfac7959dbfe72f052e5a0c3c8d6530f202b02fd8f9f5ca3580ec8deb7797479e";
    /// A file with `privateKey` and `ss58Address` of Alice, encrypted with `keyfile.encrypt_keyfile_data(data, PASSWORD)`.
    const LOCKED: &str = "JE5BQ0wOuec/LOqNK4fwxQxZHgkbRCi7qR4tMl3N1cJdipsSVcdwtiwbRSJn5Dxn/b6m0HtE7SgDEk7y5I8Tw7DnFe\
                          vVB+TztCOVj6JGVZ7tkgsvD2TkwCHYfkxndts6Nv1SjiN/41QuYf7G2SmVy/mCRHT/CGxnh1EKAIlpFwyMgIZ1XVeV\
                          TM0CRjX5i4RnlJVf6MRnZxW7zr6iUlsL/BxQZRyCjOJ9IN+ahSdMvk8IaU8aF/YrvIXMQGJ92S9StqLLElCvi22h1K\
                          kclAOwjrcGo+pzGTuJmua2ek5+z0/pXLu/4ctJ+bWS7d/I8ZapBpfURqinjJFaXnaPH0OgOdj951M=";
    const PASSWORD: &str = "pass Word 1";

    fn address(file: &Value) -> Result<String, String> {
        read(file.to_string().as_bytes())
    }

    fn read(content: &[u8]) -> Result<String, String> {
        parse(content).map(|key| ss58::encode(&key.hotkey())).map_err(|error| error.to_string())
    }

    #[test]
    fn any_of_the_secrets_will_do() {
        let files = [
            (json!({ "secretSeed": PHRASE_SEED }), PHRASE_ADDRESS),
            (json!({ "secretPhrase": PHRASE, "secretSeed": null }), PHRASE_ADDRESS),
            (
                json!({ "secretPhrase": format!(" {} ", PHRASE.to_uppercase().replace(' ', "\n")) }),
                PHRASE_ADDRESS,
            ),
            (json!({ "privateKey": ALICE_PRIVATE, "cryptoType": 1, "ss58Address": ALICE }), ALICE),
            (json!({ "privateKey": &ALICE_PRIVATE[2..] }), ALICE),
            (
                json!({ "privateKey": ALICE_PRIVATE, "ss58Address": format!(" {ALICE}\n"), "note": [1] }),
                ALICE,
            ),
            (json!({ "privateKey": ALICE_PRIVATE, "ss58Address": "", "publicKey": "" }), ALICE),
        ];
        for (file, expected) in files {
            assert_eq!(address(&file).as_deref(), Ok(expected), "{file}");
        }
    }

    /// What `Keypair.create_from_seed("0x" + "41" * 32)` is written as: the seed as 32 times the letter A.
    #[test]
    fn a_seed_that_was_written_as_text_is_passed_over() {
        let file = json!({
            "secretSeed": "0xAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA",
            "privateKey": "0x159020ce5beadea95146e6263677421985f7c1487e0d115fd6abe47c26d81409308a2239b89a4079a5d0805428b3\
                           1e165a06129bb198332e5d071feab6271272",
            "publicKey": "0x5cbfc818bdbe567d2764e639e735cc5bb4ad97b849d7a9a21a76cb02c311b14e",
        });
        assert_eq!(address(&file).as_deref(), Ok("5EAKEW59bkXrt2kkqZyxGnqtx7mAGUvDpkYBaNBabU1bAz1T"));
    }

    #[test]
    fn marks_of_the_encoding_are_read_past() {
        let text = json!({ "secretSeed": PHRASE_SEED }).to_string() + "\r\n";
        let utf16 = |unit: fn(u16) -> [u8; 2]| {
            std::iter::once(0xfeff).chain(text.encode_utf16()).flat_map(unit).collect::<Vec<u8>>()
        };
        let with_mark = [b"\xef\xbb\xbf", text.as_bytes()].concat();
        for content in [with_mark, utf16(u16::to_le_bytes), utf16(u16::to_be_bytes)] {
            assert_eq!(read(&content).as_deref(), Ok(PHRASE_ADDRESS), "{:x?}", &content[..4]);
        }
    }

    #[test]
    fn what_cannot_sign_says_why_and_what_to_do() {
        let files = [
            (json!({ "ss58Address": ALICE, "publicKey": null }).to_string(), "contains no secret"),
            (
                json!({ "secretSeed": PHRASE_SEED, "ss58Address": ALICE }).to_string(),
                "does not belong to its secretSeed",
            ),
            (
                json!({ "secretSeed": PHRASE_SEED, "ss58Address": "5Grw" }).to_string(),
                "ss58Address is invalid",
            ),
            (json!({ "secretSeed": "0x12" }).to_string(), "secretSeed is not 64 hex digits"),
            (
                json!({ "privateKey": format!("0x{}", "ff".repeat(64)) }).to_string(),
                "privateKey is not an sr25519 key",
            ),
            (
                json!({ "secretPhrase": "bottom drive" }).to_string(),
                "secretPhrase is not an English BIP-39 mnemonic",
            ),
            (
                json!({ "secretSeed": PHRASE_SEED, "cryptoType": 0 }).to_string(),
                "its key is not an sr25519 key",
            ),
            (json!({ "encoded": "x", "encoding": {}, "address": ALICE }).to_string(), "its mnemonic"),
            ("$ANSIBLE_VAULT;1.1;AES256\n3030".to_owned(), "old format (Ansible Vault)"),
            ("gAAAAABh".to_owned(), "old format (Fernet)"),
            ("hello".to_owned(), "not a Bittensor hotkey file"),
        ];
        for (file, words) in files {
            let said = read(file.as_bytes()).unwrap_err();
            assert!(said.contains(words), "{file}: {said}");
        }
        assert_eq!(read(b"\xff\xff\0").unwrap_err(), "it is not a text file");
    }

    #[test]
    fn an_encrypted_file_opens_with_its_password_only() {
        let locked = BASE64_STANDARD.decode(LOCKED).unwrap();
        assert!(is_encrypted(&locked));
        let opened = decrypt(&locked, PASSWORD).unwrap();
        assert_eq!(read(&opened).as_deref(), Ok(ALICE));
        assert!(matches!(open(&locked, [7; 32]), Err(KeyfileError::WrongPassword)));
        assert!(matches!(open(&locked[..28], [7; 32]), Err(KeyfileError::CutOff)));
    }
}
