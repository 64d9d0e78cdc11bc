//! Logs in to a Gradio app with the name and password of its address.

use percent_encoding::percent_decode_str;
use reqwest::header::{CONTENT_TYPE, HeaderValue, SET_COOKIE};

use crate::preset::Request;
use crate::service::{POLL_TIMEOUT, Service};

/// All later requests to the app have the cookies that this gives.
pub(super) async fn log_in(service: &Service) -> anyhow::Result<()> {
    let Some(password) = service.base.password() else {
        return Err(service.failure("requires a login; put NAME:PASSWORD@ before the host in its URL"));
    };
    let [name, password] =
        [service.base.username(), password].map(|part| percent_decode_str(part).decode_utf8_lossy());
    let form = form_urlencoded::Serializer::new(String::new())
        .extend_pairs([("username", name), ("password", password)])
        .finish();
    let request =
        service.request(&Request::post("/login"))?.header(CONTENT_TYPE, "application/x-www-form-urlencoded");
    let answer = service.open(request.body(form).timeout(POLL_TIMEOUT)).await?;

    let status = answer.status();
    anyhow::ensure!(
        !status.is_server_error(),
        "{} responded to the login with status {status}",
        service.name
    );
    let set = answer.headers().get_all(SET_COOKIE).iter();
    let cookies: Vec<&str> = set.filter_map(|cookie| cookie.to_str().ok()?.split(';').next()).collect();
    if !status.is_success() || cookies.is_empty() {
        return Err(service.failure(&format!(
            "rejected the name or the password in its URL (status {status}); write `@`, `/` and `#` in them as %40, %2F and %23"
        )));
    }
    service.keep_cookies(HeaderValue::from_str(&cookies.join("; "))?);
    Ok(())
}
