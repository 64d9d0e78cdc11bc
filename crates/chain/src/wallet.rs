//! Reads the hotkey files of bittensor wallets: JSON with any of the secrets that wallets write, in plain text or
//! encrypted with a password.

mod keyfile;

use std::fs::File;
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};

use secrecy::{ExposeSecret as _, SecretSlice, SecretString};
use sn17_core::ss58;
use sn17_wire::sr25519::Keypair;

pub use keyfile::KeyfileError;

/// Environment variable with the password of an encrypted hotkey file, for programs without a terminal.
pub const PASSWORD: &str = "SN17_WALLET_PASSWORD";
/// How often a password is asked for.
const PASSWORD_TRIES: usize = 3;
/// Maximum size of a file in bytes. Those of wallets have a few hundred.
const FILE_BYTES_MAX: u64 = 64 << 10;

/// Why a hotkey file gives no key. The cause is the error's source.
#[derive(Debug, thiserror::Error)]
pub enum HotkeyError {
    /// The file cannot be read.
    #[error("cannot read {}", .file.display())]
    Unreadable { file: PathBuf, source: io::Error },
    #[error("{} is a folder: pass a hotkey file, which a Bittensor wallet keeps in its folder `hotkeys`", .file.display())]
    Folder { file: PathBuf },
    /// Its content gives no key that can sign, or its password is missing or wrong.
    #[error("{} cannot be used as a hotkey", .file.display())]
    Unusable { file: PathBuf, source: KeyfileError },
}

/// Reads a hotkey file and checks that its address belongs to its secret. The password of an encrypted file is taken from
/// the variable [`PASSWORD`], or asked for on the terminal.
///
/// # Errors
/// [`HotkeyError`]; its message names the file, and its source says what to do. Neither contains a secret.
pub fn hotkey(file: &Path) -> Result<Keypair, HotkeyError> {
    if file.is_dir() {
        return Err(HotkeyError::Folder { file: file.to_owned() });
    }
    let mut content = Vec::new();
    File::open(file)
        .and_then(|opened| opened.take(FILE_BYTES_MAX + 1).read_to_end(&mut content))
        .map_err(|source| HotkeyError::Unreadable { file: file.to_owned(), source })?;
    key_of(file, &content).map_err(|source| HotkeyError::Unusable { file: file.to_owned(), source })
}

/// The key in the content of a hotkey file that has no password.
pub fn unencrypted(content: &[u8]) -> Result<Keypair, KeyfileError> {
    keyfile::parse(content)
}

fn key_of(file: &Path, content: &[u8]) -> Result<Keypair, KeyfileError> {
    if content.len() as u64 > FILE_BYTES_MAX {
        return Err(KeyfileError::TooLarge { bytes_max: FILE_BYTES_MAX });
    }
    if !keyfile::is_encrypted(content) {
        return keyfile::parse(content);
    }
    let opened = match std::env::var(PASSWORD).map(SecretString::from) {
        Ok(password) if !password.expose_secret().trim().is_empty() => {
            decrypt_by_variable(content, password.expose_secret())?
        }
        Ok(_) | Err(_) => ask_and_decrypt(file, content)?,
    };
    keyfile::parse(SecretSlice::from(opened).expose_secret())
}

fn decrypt_by_variable(content: &[u8], value: &str) -> Result<Vec<u8>, KeyfileError> {
    for password in passwords(value) {
        match keyfile::decrypt(content, password) {
            Err(KeyfileError::WrongPassword) => {}
            opened => return opened,
        }
    }
    Err(KeyfileError::WrongVariable)
}

/// What the variable's value may mean: first itself, then what is left without the blanks and quotes that files with variables
/// have around values. A password may begin and end with some of its own.
fn passwords(value: &str) -> impl Iterator<Item = &str> {
    let trimmed = value.trim();
    let inner = ['"', '\''].iter().find_map(|quote| trimmed.strip_prefix(*quote)?.strip_suffix(*quote));
    let trimmed = Some(trimmed).filter(|trimmed| *trimmed != value);
    [Some(value), trimmed, inner].into_iter().flatten()
}

fn ask_and_decrypt(file: &Path, content: &[u8]) -> Result<Vec<u8>, KeyfileError> {
    let mut question = format!("{} is encrypted. Password: ", file.display());
    for _ in 1..PASSWORD_TRIES {
        match keyfile::decrypt(content, ask(&question)?.expose_secret()) {
            Err(KeyfileError::WrongPassword) => {
                "Wrong password. Password: ".clone_into(&mut question);
            }
            opened => return opened,
        }
    }
    keyfile::decrypt(content, ask(&question)?.expose_secret())
}

fn ask(question: &str) -> Result<SecretString, KeyfileError> {
    rpassword::prompt_password(question).map(SecretString::from).map_err(KeyfileError::NoTerminal)
}

/// A hotkey's ss58 address.
pub fn address(keypair: &Keypair) -> String {
    ss58::encode(&keypair.hotkey())
}

#[cfg(test)]
mod tests {
    use std::error::Error as _;

    use super::*;

    #[test]
    fn a_password_is_tried_as_it_is_before_it_is_taken_for_quoted() {
        for (value, tried) in [
            ("pass Word 1", &["pass Word 1"][..]),
            ("\"pass Word 1\"", &["\"pass Word 1\"", "pass Word 1"]),
            ("'it''s' \r", &["'it''s' \r", "'it''s'", "it''s"]),
            ("\"", &["\""]),
        ] {
            assert_eq!(passwords(value).collect::<Vec<_>>(), tried, "{value}");
        }
    }

    #[test]
    fn an_error_names_the_file_and_its_source_the_remedy() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("hotkey");
        let error = hotkey(&file).unwrap_err();
        assert_eq!(error.to_string(), format!("cannot read {}", file.display()));
        assert!(hotkey(folder.path()).unwrap_err().to_string().contains("is a folder: pass a hotkey file"));

        std::fs::write(&file, "gAAAAABh").unwrap();
        let error = hotkey(&file).unwrap_err();
        assert_eq!(error.to_string(), format!("{} cannot be used as a hotkey", file.display()));
        let remedy = error.source().unwrap().to_string();
        assert!(remedy.contains("btcli wallet regen-hotkey"), "{remedy}");

        std::fs::write(&file, ss58::encode(&sn17_core::Hotkey([1; 32])) + "\n").unwrap();
        let remedy = hotkey(&file).unwrap_err().source().unwrap().to_string();
        assert!(remedy.contains("only a public address"), "{remedy}");

        let too_large = "it has more than 65536 bytes";
        for (bytes, is_too_large) in [(FILE_BYTES_MAX, false), (FILE_BYTES_MAX + 1, true), (1 << 36, true)] {
            File::create(&file).unwrap().set_len(bytes).unwrap();
            let error = hotkey(&file).unwrap_err();
            assert_eq!(error.source().unwrap().to_string() == too_large, is_too_large, "{bytes} bytes");
        }
    }
}
