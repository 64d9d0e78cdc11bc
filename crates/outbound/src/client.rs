//! The builder that every HTTP client of sn17 starts from.

use reqwest::{Client, ClientBuilder, redirect, retry};
use rustls::crypto::CryptoProvider;

/// The `User-Agent` of every request. Some firewalls refuse a request that has none.
pub const USER_AGENT: &str = concat!("sn17/", env!("CARGO_PKG_VERSION"));

/// A builder with TLS and the `User-Agent`. The caller adds its own rules for redirects, proxies, timeouts and addresses.
///
/// By default, the client follows no redirects, because reqwest would send headers such as `x-api-key` to their targets. It
/// sends no `Referer`, because a URL may contain a secret. It never repeats a request, because a request may cost money.
#[expect(clippy::disallowed_methods, reason = "this builder replaces reqwest's")]
pub fn client_builder() -> ClientBuilder {
    // reqwest uses the process's provider. An error means that a provider is installed already.
    let _ = crypto_provider().install_default();
    Client::builder()
        .user_agent(USER_AGENT)
        .redirect(redirect::Policy::none())
        .referer(false)
        .retry(retry::never())
}

/// The cryptography of TLS clients and servers.
#[expect(deprecated, reason = "rustls's default provider, aws-lc, exceeds the first build's time budget")]
pub fn crypto_provider() -> CryptoProvider {
    rustls::crypto::ring::default_provider()
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
    use tokio::net::TcpListener;

    use super::*;

    #[tokio::test]
    async fn a_client_sends_the_user_agent_and_follows_no_redirect() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}/", listener.local_addr().unwrap());
        let server = tokio::spawn(async move {
            let (mut stream, _) = listener.accept().await.unwrap();
            let mut request = Vec::new();
            while !request.ends_with(b"\r\n\r\n") {
                request.push(stream.read_u8().await.unwrap());
            }
            let redirect = b"HTTP/1.1 302 Found\r\nlocation: /elsewhere\r\ncontent-length: 0\r\n\r\n";
            stream.write_all(redirect).await.unwrap();
            String::from_utf8(request).unwrap()
        });
        let response = client_builder().no_proxy().build().unwrap().get(url).send().await.unwrap();
        assert_eq!(response.status(), 302);
        let request = server.await.unwrap();
        let header = format!("\r\nuser-agent: sn17/{}\r\n", env!("CARGO_PKG_VERSION"));
        assert!(request.contains(&header), "{request}");
    }
}
