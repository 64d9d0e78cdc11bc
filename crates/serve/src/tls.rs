//! The TLS certificate of `serve`: the operator's, or a self-signed one.

mod files;

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use anyhow::Context as _;
use files::read;
use parking_lot::RwLock;
use rustls::server::{ClientHello, ResolvesServerCert};
use rustls::sign::CertifiedKey;
use sn17_program::whole_file::{write_secret, write_whole};

/// How often to check whether the certificate has been renewed.
const CHECK_EVERY: Duration = Duration::from_secs(10);

/// A certificate with its key. The files are read again when they change, so a renewal needs no restart.
#[derive(Debug)]
pub(crate) struct Certificate {
    chain: PathBuf,
    key: PathBuf,
    current: RwLock<Arc<CertifiedKey>>,
}

impl ResolvesServerCert for Certificate {
    fn resolve(&self, _: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        Some(Arc::clone(&self.current.read()))
    }
}

impl Certificate {
    /// Reads the operator's certificate and key, or makes some once and keeps them in `folder`.
    pub(crate) fn open(given: Option<(&Path, &Path)>, folder: &Path) -> anyhow::Result<Arc<Self>> {
        let (chain, key) = match given {
            Some((chain, key)) => (chain.to_owned(), key.to_owned()),
            None => self_signed(folder)?,
        };
        let current = RwLock::new(read(&chain, &key)?);
        Ok(Arc::new(Self { chain, key, current }))
    }

    /// Its SHA-256 in hexadecimal.
    pub(crate) fn fingerprint(&self) -> String {
        self.current.read().cert.first().map(|own| hex::encode(sn17_app::sha256(own))).unwrap_or_default()
    }

    /// TLS settings that use the certificate, renewed or not.
    pub(crate) fn config(self: &Arc<Self>) -> Arc<rustls::ServerConfig> {
        let resolver = Arc::clone(self) as Arc<dyn ResolvesServerCert>;
        let mut config = rustls::ServerConfig::builder_with_provider(sn17_outbound::crypto_provider().into())
            .with_safe_default_protocol_versions()
            .expect("the provider supports TLS 1.2 and 1.3")
            .with_no_client_auth()
            .with_cert_resolver(resolver);
        config.alpn_protocols = vec![b"h2".to_vec(), b"http/1.1".to_vec()];
        Arc::new(config)
    }

    /// Takes up renewed files for as long as it runs. Files that do not fit together are tried again, since one of them may
    /// not be written yet.
    pub(crate) async fn follow(self: Arc<Self>) {
        let mut used = self.written();
        let mut told = None;
        loop {
            tokio::time::sleep(CHECK_EVERY).await;
            let written = self.written();
            if written == used {
                continue;
            }
            match read(&self.chain, &self.key) {
                Ok(renewed) => {
                    *self.current.write() = renewed;
                    used = written;
                    tracing::info!("the renewed TLS certificate is used from now on");
                }
                Err(error) if told != Some(written) => {
                    let error = format!("{error:#}");
                    tracing::warn!(
                        error,
                        "the changed TLS certificate cannot be used: the old certificate stays in use"
                    );
                    told = Some(written);
                }
                Err(_) => {}
            }
        }
    }

    /// When the files were last written.
    fn written(&self) -> [Option<SystemTime>; 2] {
        [&self.chain, &self.key].map(|file| file.metadata().and_then(|file| file.modified()).ok())
    }
}

/// Fails unless these files are a certificate and its key.
pub(super) fn check(chain: &Path, key: &Path) -> anyhow::Result<()> {
    read(chain, key).map(drop)
}

fn self_signed(folder: &Path) -> anyhow::Result<(PathBuf, PathBuf)> {
    let (chain, key) = (folder.join("certificate.pem"), folder.join("key.pem"));
    // A link that leads nowhere is named, not replaced.
    if chain.symlink_metadata().is_err() || key.symlink_metadata().is_err() {
        std::fs::create_dir_all(folder).with_context(|| format!("cannot create {}", folder.display()))?;
        let names = vec!["localhost".to_owned(), "127.0.0.1".to_owned()];
        let made = rcgen::generate_simple_self_signed(names).context("cannot make a certificate")?;
        write_secret(&key, made.signing_key.serialize_pem().as_bytes())?;
        write_whole(&chain, made.cert.pem().as_bytes())?;
    }
    Ok((chain, key))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_renewed_certificate_is_taken_up_once_both_files_are_there() {
        let (old, new) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
        // A renewal comes months later, not in the same tick of the file system's clock.
        let renew = |from: &Path, to: &Path| {
            std::fs::copy(from, to).unwrap();
            let file = std::fs::File::options().write(true).open(to).unwrap();
            file.set_modified(SystemTime::now() + Duration::from_secs(3600)).unwrap();
        };
        let certificate = Certificate::open(None, old.path()).unwrap();
        let used = || certificate.current.read().cert[0].clone();
        let (chain, key) = self_signed(new.path()).unwrap();
        let renewed = read(&chain, &key).unwrap().cert[0].clone();
        let first = used();
        tokio::spawn(Arc::clone(&certificate).follow());
        tokio::task::yield_now().await;

        renew(&chain, &certificate.chain);
        tokio::time::sleep(2 * CHECK_EVERY).await;
        assert_eq!(used(), first, "the key is still the old one");
        renew(&key, &certificate.key);
        tokio::time::sleep(2 * CHECK_EVERY).await;
        assert_eq!(used(), renewed);
    }
}
