//! Plain HTTP requests that prepare a miner for work: joining a network, comparing clocks and reading the rules.

use std::sync::atomic::Ordering;
use std::time::Duration;

use sn17_program::host;
use sn17_wire::members::{JoinLink, JoinRequest};

use super::connection::{Link, PULL_TIMEOUT, parse_offline_after};
use super::error::{LinkError, excerpt};

/// Timeout of the requests for the validator's time and rules.
const QUERY_TIMEOUT: Duration = Duration::from_secs(15);
/// Status codes with which a proxy reports an unreachable server or requires authentication.
const PROXY_ERROR_STATUSES: [u16; 4] = [407, 502, 503, 504];

impl Link {
    /// Redeems an invitation. The inner error is the network's reason for rejecting the invitation.
    pub(crate) async fn join(&self, link: &JoinLink) -> Result<Result<(), String>, LinkError> {
        let request = JoinRequest::new(link, &self.keypair, host::random_secret());
        let response =
            self.client.post(format!("{}/join", self.base)).timeout(PULL_TIMEOUT).json(&request).send().await;
        let (status, _, body) =
            self.read_response(&mut response.map_err(|error| self.transport_error(error))?).await?;
        let reply: serde_json::Value =
            serde_json::from_slice(&body).map_err(|_| self.foreign_response_error(status, &body))?;
        Ok(if status == 200 {
            Ok(())
        } else {
            Err(reply["message"].as_str().map_or_else(|| excerpt(&body), str::to_owned))
        })
    }

    /// Whole seconds by which the validator's clock is ahead of the local clock; `None` without a `Date` header.
    pub(crate) async fn clock_skew_secs(&self) -> Result<Option<i64>, LinkError> {
        let url = format!("{}/healthz", self.base);
        let response = self.client.get(url).timeout(QUERY_TIMEOUT).send().await;
        let mut response = response.map_err(|error| self.transport_error(error))?;
        if PROXY_ERROR_STATUSES.contains(&response.status().as_u16()) {
            let (status, _, body) = self.read_response(&mut response).await?;
            return Err(self.foreign_response_error(status, &body));
        }
        let date = response.headers().get(reqwest::header::DATE).and_then(|date| date.to_str().ok());
        let validator_time = date.and_then(|date| httpdate::parse_http_date(date).ok());
        Ok(validator_time.map(|validator_time| {
            match validator_time.duration_since(std::time::SystemTime::now()) {
                Ok(ahead) => i64::try_from(ahead.as_secs()).unwrap_or(i64::MAX),
                Err(behind) => -i64::try_from(behind.duration().as_secs()).unwrap_or(i64::MAX),
            }
        }))
    }

    /// The response to `GET /v1/rules`; `None` if the validator has no such route.
    pub(crate) async fn rules(&self) -> Result<Option<serde_json::Value>, LinkError> {
        let url = format!("{}/v1/rules", self.base);
        let response = self.client.get(url).timeout(QUERY_TIMEOUT).send().await;
        let mut response = response.map_err(|error| self.transport_error(error))?;
        if let Some(secs) = parse_offline_after(response.headers()) {
            self.offline_after_secs.store(secs, Ordering::Relaxed);
        }
        let (status, headers, body) = self.read_response(&mut response).await?;
        let mut rules = serde_json::from_slice(&body).ok().filter(|_| status == 200);
        if let Some(rules) = &mut rules {
            self.apply_staging_limit(&headers, rules);
        }
        Ok(rules)
    }
}
