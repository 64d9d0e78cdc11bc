//! Trust in a certificate that the user has been given, such as the one that `sn17 serve` makes for itself.

use std::path::PathBuf;
use std::sync::Arc;

use anyhow::Context as _;
use clap::Args;
use reqwest::ClientBuilder;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::{ClientConfig, DigitallySignedStruct, SignatureScheme};
use sn17_environment::file::{TextFile, WRITTEN_BYTES_MAX};
use sn17_outbound::crypto_provider;

const ADVICE: &str = "the network's certificate is not trusted. If it is self-signed, ask its operator for \
     tls/certificate.pem of the data folder, and name that file with --trust-certificate";

#[derive(Args, Debug, Default)]
pub struct TrustArgs {
    /// An additional TLS certificate to trust, in PEM format. Use `tls/certificate.pem` from the network's data folder,
    /// or the certificate of a private CA.
    #[arg(long, value_name = "FILE", env = "SN17_TRUST_CERTIFICATE")]
    trust_certificate: Option<PathBuf>,
}

/// Certificates that are trusted besides the system's, in PEM.
#[derive(Clone, Debug, Default)]
pub struct Trust(pub Option<String>);

impl TrustArgs {
    pub fn read(&self) -> anyhow::Result<Trust> {
        let Some(file) = &self.trust_certificate else { return Ok(Trust(None)) };
        let text =
            TextFile::read_as(file, WRITTEN_BYTES_MAX, "a certificate").context("--trust-certificate")?;
        // A private key in the same file is not kept.
        let blocks = text.as_str().split_inclusive("-----END CERTIFICATE-----");
        let blocks = blocks.filter_map(|block| block.get(block.find("-----BEGIN CERTIFICATE-----")?..));
        let pem = blocks.collect::<Vec<_>>().join("\n");
        Given::new(&pem).with_context(|| {
            format!(
                "{} is not a PEM certificate like tls/certificate.pem (--trust-certificate)",
                file.display()
            )
        })?;
        Ok(Trust(Some(pem)))
    }
}

impl Trust {
    pub fn add_to(&self, builder: ClientBuilder) -> anyhow::Result<ClientBuilder> {
        let Some(pem) = &self.0 else { return Ok(builder) };
        Given::new(pem)?.add_to(builder)
    }
}

/// Also trusts the certificate with this SHA-256, under any name.
pub fn pin(builder: ClientBuilder, sha256: [u8; 32]) -> anyhow::Result<ClientBuilder> {
    let usual = rustls_platform_verifier::Verifier::new(crypto_provider().into());
    let usual = usual.context("this system has no root certificates: install ca-certificates")?;
    Given { fingerprints: vec![sha256], usual }.add_to(builder)
}

/// Whether a request has failed at the server's certificate.
pub fn is_untrusted(error: &reqwest::Error) -> bool {
    // The error of rustls is wrapped in errors of input and output, which show its words but do not give it as their source.
    let mut causes = anyhow::Chain::new(error);
    causes.any(|cause| cause.to_string().contains("invalid peer certificate"))
}

/// The error, with what to do if it is about the certificate.
pub fn with_advice(error: reqwest::Error) -> anyhow::Error {
    if is_untrusted(&error) { anyhow::Error::new(error).context(ADVICE) } else { error.into() }
}

/// Takes a server that shows one of the given certificates itself, under any name: that of `sn17 serve` names `localhost`
/// alone. Every other server is checked as usual, with the given certificates as further authorities.
#[derive(Debug)]
struct Given {
    fingerprints: Vec<[u8; 32]>,
    usual: rustls_platform_verifier::Verifier,
}

impl Given {
    fn new(pem: &str) -> anyhow::Result<Self> {
        let certificates: Vec<_> =
            CertificateDer::pem_slice_iter(pem.as_bytes()).collect::<Result<_, _>>()?;
        anyhow::ensure!(!certificates.is_empty(), "no line says BEGIN CERTIFICATE");
        let provider = crypto_provider().into();
        let usual = rustls_platform_verifier::Verifier::new_with_extra_roots(certificates.clone(), provider)?;
        Ok(Self { fingerprints: certificates.iter().map(|given| sn17_app::sha256(given)).collect(), usual })
    }

    fn add_to(self, builder: ClientBuilder) -> anyhow::Result<ClientBuilder> {
        let config = ClientConfig::builder_with_provider(crypto_provider().into())
            .with_safe_default_protocol_versions()?
            .dangerous()
            .with_custom_certificate_verifier(Arc::new(self));
        Ok(builder.tls_backend_preconfigured(config.with_no_client_auth()))
    }
}

impl ServerCertVerifier for Given {
    fn verify_server_cert(
        &self,
        shown: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        if self.fingerprints.contains(&sn17_app::sha256(shown)) {
            return Ok(ServerCertVerified::assertion());
        }
        self.usual.verify_server_cert(shown, intermediates, name, ocsp, now)
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        shown: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        self.usual.verify_tls12_signature(message, shown, signed)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        shown: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        self.usual.verify_tls13_signature(message, shown, signed)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.usual.supported_verify_schemes()
    }
}

#[cfg(test)]
mod tests {
    use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, IsCa, KeyPair};

    use super::*;

    fn takes(given: &str, shown: &rcgen::Certificate, name: &'static str) -> bool {
        let name = name.try_into().unwrap();
        Given::new(given).unwrap().verify_server_cert(shown.der(), &[], &name, &[], UnixTime::now()).is_ok()
    }

    #[test]
    fn a_given_certificate_holds_under_any_name_and_an_authority_only_for_the_names_it_signs() {
        let [own, other] =
            [(); 2].map(|()| rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap().cert);
        assert!(takes(&own.pem(), &own, "studio.example"));
        assert!(!takes(&own.pem(), &other, "localhost"));

        let mut authority = CertificateParams::default();
        authority.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let authority = CertifiedIssuer::self_signed(authority, KeyPair::generate().unwrap()).unwrap();
        let signed = CertificateParams::new(["studio.example".to_owned()]).unwrap();
        let signed = signed.signed_by(&KeyPair::generate().unwrap(), &authority).unwrap();
        assert!(takes(&authority.pem(), &signed, "studio.example"));
        assert!(!takes(&authority.pem(), &signed, "other.example"));
    }
}
