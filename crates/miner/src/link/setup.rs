//! Plain HTTP requests that prepare a miner for work: joining a network, comparing clocks and reading the rules.

use std::sync::atomic::Ordering;
use std::time::Duration;

use sn17_models::open::Edition;
use sn17_program::host;
use sn17_wire::members::{JoinLink, JoinRequest};

use super::connection::{Link, PULLED_WITHIN, absent_secs_in};
use super::error::{LinkError, words_of};
use crate::rules::Published;

/// Timeout of the request for the validator's time.
const TIME_WITHIN: Duration = Duration::from_secs(15);
/// Status codes with which a proxy says that it has not reached the server, or wants a password.
const OF_A_PROXY: [u16; 4] = [407, 502, 503, 504];

impl Link {
    /// Shows an invitation. The inner error is the network's reason for refusing it.
    pub(crate) async fn join(&self, link: &JoinLink) -> Result<Result<(), String>, LinkError> {
        let request = JoinRequest::new(link, &self.keypair, host::random_secret());
        let response = self
            .client
            .post(format!("{}/join", self.base))
            .timeout(PULLED_WITHIN)
            .json(&request)
            .send()
            .await;
        let (status, _, body) = self.received(&mut response.map_err(|error| self.failure(error))?).await?;
        let answer: serde_json::Value =
            serde_json::from_slice(&body).map_err(|_| self.foreign(status, &body))?;
        Ok(if status == 200 {
            Ok(())
        } else {
            Err(answer["message"].as_str().map_or_else(|| words_of(&body), str::to_owned))
        })
    }

    /// Whole seconds by which the validator's clock is ahead of ours; `None` if it does not send its time.
    pub(crate) async fn clock_skew_secs(&self) -> Result<Option<i64>, LinkError> {
        let url = format!("{}/healthz", self.base);
        let response = self.client.get(url).timeout(TIME_WITHIN).send().await;
        let mut response = response.map_err(|error| self.failure(error))?;
        if OF_A_PROXY.contains(&response.status().as_u16()) {
            let (status, _, body) = self.received(&mut response).await?;
            return Err(self.foreign(status, &body));
        }
        let date = response.headers().get(reqwest::header::DATE).and_then(|date| date.to_str().ok());
        let theirs = date.and_then(|date| httpdate::parse_http_date(date).ok());
        Ok(theirs.map(|theirs| match theirs.duration_since(std::time::SystemTime::now()) {
            Ok(ahead) => i64::try_from(ahead.as_secs()).unwrap_or(i64::MAX),
            Err(behind) => -i64::try_from(behind.duration().as_secs()).unwrap_or(i64::MAX),
        }))
    }

    /// The answer to `GET /v1/rules`; none if the validator has no such route.
    pub(crate) async fn rules(&self) -> Result<Option<Published>, LinkError> {
        let url = format!("{}/v1/rules", self.base);
        let response = self.client.get(url).timeout(TIME_WITHIN).send().await;
        let mut response = response.map_err(|error| self.failure(error))?;
        // Release 0.5 says it only with a pull.
        if let Some(secs) = absent_secs_in(response.headers()) {
            self.absent_secs.store(secs, Ordering::Relaxed);
        }
        let version = response.headers().get("x-sn17-models-version");
        let edition = version.and_then(|version| Edition::named(version.to_str().ok()?));
        let (status, _, body) = self.received(&mut response).await?;
        let rules = serde_json::from_slice(&body).ok().filter(|_| status == 200);
        Ok(rules.map(|rules| Published { rules, edition }))
    }
}
