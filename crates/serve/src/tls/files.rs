//! The files of a TLS certificate and its key, and what people bring instead of them.

use std::path::Path;
use std::sync::Arc;

use anyhow::Context as _;
use rustls::pki_types::pem::{self, PemObject as _};
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::sign::CertifiedKey;
use sn17_environment::file::{TextFile, WRITTEN_BYTES_MAX, read_within};

/// What a file is wanted for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Wanted {
    Certificate,
    Key,
}

/// A text in PEM, with the kinds of its sections, such as `CERTIFICATE`.
struct Pem {
    text: String,
    kinds: Vec<String>,
}

/// Reads a certificate with those that lead to its authority, and its key. The server's own certificate is put first.
pub(super) fn read(chain: &Path, key: &Path) -> anyhow::Result<Arc<CertifiedKey>> {
    let no_chain = || format!("cannot read the TLS certificate {}", chain.display());
    let no_key = || format!("cannot read a private key for TLS from {}", key.display());
    let chain_pem = Pem::read(chain, Wanted::Certificate).with_context(no_chain)?;
    let key_pem = Pem::read(key, Wanted::Key).with_context(no_key)?;
    anyhow::ensure!(
        chain_pem.has(Wanted::Certificate)
            || !chain_pem.has(Wanted::Key)
            || !key_pem.has(Wanted::Certificate),
        "{} contains the private key, and {} the certificate: swap --tls-certificate and --tls-key",
        chain.display(),
        key.display()
    );
    chain_pem.check(chain, Wanted::Certificate).with_context(no_chain)?;
    key_pem.check(key, Wanted::Key).with_context(no_key)?;

    let certificates =
        CertificateDer::pem_slice_iter(chain_pem.text.as_bytes()).collect::<Result<Vec<_>, _>>();
    let mut certificates = certificates.map_err(in_words).with_context(no_chain)?;
    let private =
        PrivateKeyDer::from_pem_slice(key_pem.text.as_bytes()).map_err(in_words).with_context(no_key)?;
    let provider = sn17_outbound::crypto_provider();
    let private = provider.key_provider.load_private_key(private).with_context(no_key)?;
    let belongs = |certificate: &CertificateDer<'static>| {
        CertifiedKey::new(vec![certificate.clone()], Arc::clone(&private)).keys_match().is_ok()
    };
    let own = certificates.iter().position(belongs).with_context(|| {
        let (chain, key) = (chain.display(), key.display());
        format!("the private key in {key} belongs to another certificate than those in {chain}")
    })?;
    let own = certificates.remove(own);
    certificates.insert(0, own);
    Ok(Arc::new(CertifiedKey::new(certificates, private)))
}

impl Pem {
    fn read(file: &Path, wanted: Wanted) -> anyhow::Result<Self> {
        let read = match wanted {
            Wanted::Certificate => TextFile::read_as(file, WRITTEN_BYTES_MAX, "a certificate"),
            Wanted::Key => TextFile::read_secret(file),
        };
        let text = read.map_err(|error| binary(file, wanted).unwrap_or(error))?;
        // Configurations in YAML indent such texts.
        let text: String = text.as_str().lines().flat_map(|line| [line.trim(), "\n"]).collect();
        let kind = |line: &str| Some(line.strip_prefix("-----BEGIN ")?.strip_suffix("-----")?.to_owned());
        let kinds = text.lines().filter_map(kind).collect();
        Ok(Self { text, kinds })
    }

    /// Whether it has what is wanted, be it with a password.
    fn has(&self, wanted: Wanted) -> bool {
        self.kinds.iter().any(|kind| match wanted {
            Wanted::Certificate => kind == "CERTIFICATE",
            Wanted::Key => kind.ends_with("PRIVATE KEY") && kind != "OPENSSH PRIVATE KEY",
        })
    }

    /// Fails if what is wanted cannot be used or is not there, and says what to do.
    fn check(&self, file: &Path, wanted: Wanted) -> anyhow::Result<()> {
        let file = file.display();
        let is = |kind: &str| self.kinds.iter().any(|own| own.ends_with(kind));
        if wanted == Wanted::Key
            && (is("ENCRYPTED PRIVATE KEY") || self.text.contains("Proc-Type: 4,ENCRYPTED"))
        {
            anyhow::bail!(
                "it has a password, which nobody can type at each start. To remove the password: openssl pkey -in {file} -out \
                 key-without-password.pem"
            );
        }
        if self.has(wanted) {
            return Ok(());
        }
        anyhow::ensure!(!self.text.trim().is_empty(), "it is empty");
        anyhow::ensure!(
            !is("CERTIFICATE REQUEST"),
            "it is a certificate signing request: pass the certificate that the authority issued for it"
        );
        anyhow::ensure!(
            !is("PKCS7"),
            "it is in PKCS#7. This converts it: openssl pkcs7 -print_certs -in {file} -out chain.pem"
        );
        anyhow::ensure!(
            !is("TRUSTED CERTIFICATE"),
            "it is in a form of OpenSSL's own. This converts it: openssl x509 -in {file} -out chain.pem"
        );
        anyhow::ensure!(!is("OPENSSH PRIVATE KEY"), "it is an SSH key, not a TLS key");
        let line = match wanted {
            Wanted::Certificate => "-----BEGIN CERTIFICATE-----",
            Wanted::Key => "-----BEGIN PRIVATE KEY-----",
        };
        match self.kinds.first() {
            Some(kind) => anyhow::bail!("it has a `{kind}`, and no line `{line}`"),
            None => anyhow::bail!("it has no line `{line}`"),
        }
    }
}

/// What to do about a file in one of the binary forms (DER), by how its content begins. None for other files.
fn binary(file: &Path, wanted: Wanted) -> Option<anyhow::Error> {
    let bytes = read_within(file, WRITTEN_BYTES_MAX).ok()?;
    let [0x30, length @ 0x80..=0x84, rest @ ..] = bytes.as_slice() else { return None };
    let content = rest.get(usize::from(length & 0x7f)..)?;
    let file = file.display();
    Some(match (content, wanted) {
        ([2, 1, 3, ..], _) => anyhow::anyhow!(
            "it is in PKCS#12. This converts it: openssl pkcs12 -in {file} -nodes -out both.pem. \
             Name that file for both --tls-certificate and --tls-key"
        ),
        ([6, 9, ..], _) => anyhow::anyhow!(
            "it is in PKCS#7. This converts it: openssl pkcs7 -inform der -print_certs -in {file} -out chain.pem"
        ),
        (_, Wanted::Certificate) => anyhow::anyhow!(
            "it is in DER, not in PEM. This converts it: openssl x509 -inform der -in {file} -out chain.pem"
        ),
        (_, Wanted::Key) => anyhow::anyhow!(
            "it is in DER, not in PEM. This converts it: openssl pkey -inform der -in {file} -out key.pem"
        ),
    })
}

/// What is wrong with a file in PEM. The library gives the lines in question as numbers.
#[expect(clippy::wildcard_enum_match_arm, reason = "the others say it in words")]
fn in_words(error: pem::Error) -> anyhow::Error {
    match error {
        pem::Error::MissingSectionEnd { .. } => anyhow::anyhow!("it ends before its line `-----END …-----`"),
        pem::Error::IllegalSectionStart { .. } => anyhow::anyhow!("a line `-----BEGIN …-----` is malformed"),
        error => error.into(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A certificate and its key in PEM.
    fn made() -> [String; 2] {
        let made = rcgen::generate_simple_self_signed(vec!["localhost".to_owned()]).unwrap();
        [made.cert.pem(), made.signing_key.serialize_pem()]
    }

    fn read_texts(chain: impl AsRef<[u8]>, key: impl AsRef<[u8]>) -> anyhow::Result<Arc<CertifiedKey>> {
        let folder = tempfile::tempdir().unwrap();
        let [chain_file, key_file] = ["chain", "key"].map(|name| folder.path().join(name));
        std::fs::write(&chain_file, chain).unwrap();
        std::fs::write(&key_file, key).unwrap();
        read(&chain_file, &key_file)
    }

    #[test]
    fn pem_is_read_as_editors_and_authorities_write_it() {
        let ([chain, key], [other, _]) = (made(), made());
        let windows = |text: &str| format!("\u{feff}{}", text.replace('\n', "\r\n"));
        read_texts(windows(&chain), windows(&key)).unwrap();
        read_texts(chain.replace('\n', "\n    "), format!("  {}", key.replace('\n', "\n  "))).unwrap();
        let both = format!("{key}{chain}");
        read_texts(&both, &both).unwrap();
        let own = read_texts(&chain, &key).unwrap().cert[0].clone();
        let turned = read_texts(format!("{other}{chain}"), &key).unwrap();
        assert_eq!((turned.cert.len(), &turned.cert[0]), (2, &own), "the server's own comes first");
    }

    #[test]
    fn what_people_bring_instead_is_named_with_what_to_do() {
        let ([chain, key], [other, _]) = (made(), made());
        let section = |kind: &str| format!("-----BEGIN {kind}-----\nAAAA\n-----END {kind}-----\n");
        let half = &chain[..chain.len() / 2];
        for (chain, key, words) in [
            (chain.as_str(), section("ENCRYPTED PRIVATE KEY").as_str(), "it has a password"),
            (
                &chain,
                "-----BEGIN RSA PRIVATE KEY-----\nProc-Type: 4,ENCRYPTED\n\nAAAA\n-----END RSA PRIVATE KEY-----\n",
                "To remove the password: openssl pkey -in /",
            ),
            (&key, &chain, "swap --tls-certificate and --tls-key"),
            (&other, &key, "belongs to another certificate"),
            ("", &key, "it is empty"),
            (&chain, " \n", "it is empty"),
            (&section("CERTIFICATE REQUEST"), &key, "a certificate signing request"),
            (&section("NEW CERTIFICATE REQUEST"), &key, "a certificate signing request"),
            (&section("PKCS7"), &key, "openssl pkcs7 -print_certs"),
            (&section("TRUSTED CERTIFICATE"), &key, "openssl x509 -in"),
            (&chain, &section("OPENSSH PRIVATE KEY"), "it is an SSH key"),
            (
                &chain,
                &section("PUBLIC KEY"),
                "it has a `PUBLIC KEY`, and no line `-----BEGIN PRIVATE KEY-----`",
            ),
            ("MIIB", &key, "it has no line `-----BEGIN CERTIFICATE-----`"),
            (half, &key, "it ends before its line `-----END …-----`"),
        ] {
            let error = format!("{:#}", read_texts(chain, key).unwrap_err());
            assert!(error.contains(words), "{error}");
        }
    }

    #[test]
    fn binary_forms_are_told_apart() {
        let [chain, key] = made();
        let chain_der = CertificateDer::from_pem_slice(chain.as_bytes()).unwrap().to_vec();
        let key_der = PrivateKeyDer::from_pem_slice(key.as_bytes()).unwrap().secret_der().to_vec();
        for (chain, key, words) in [
            (chain_der.as_slice(), key.as_bytes(), "openssl x509 -inform der"),
            (chain.as_bytes(), &key_der, "openssl pkey -inform der"),
            (b"\x30\x82\x09\xff\x02\x01\x03\x30\x82", key.as_bytes(), "openssl pkcs12 -in"),
            (b"\x30\x82\x09\xff\x06\x09\x2a\x86", key.as_bytes(), "openssl pkcs7 -inform der"),
            (b"\xff\xd8\xff\xe0", key.as_bytes(), "cannot read the TLS certificate"),
        ] {
            let error = format!("{:#}", read_texts(chain, key).unwrap_err());
            assert!(error.contains(words), "{error}");
        }
    }
}
