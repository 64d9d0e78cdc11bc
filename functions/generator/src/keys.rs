//! Reads the services' API keys from Secrets Manager.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use secrecy::SecretString;
use sn17_aws::clients::Clients;
use sn17_miner::stack::Keys;

/// A rotated key is used after this time at the latest.
const FRESH_FOR: Duration = Duration::from_secs(30);

pub(crate) struct KeyCache {
    clients: Clients,
    /// Empty if the stack has no secret.
    secret_id: String,
    cached: Mutex<Option<(Instant, BTreeMap<String, SecretString>)>>,
}

impl KeyCache {
    pub(crate) const fn new(clients: Clients, secret_id: String) -> Self {
        Self { clients, secret_id, cached: Mutex::new(None) }
    }

    pub(crate) async fn get(&self, must_be_current: bool) -> Keys {
        if self.secret_id.is_empty() {
            return Ok(BTreeMap::new());
        }
        let cached = self.cached.lock().clone();
        if let Some((_, keys)) =
            cached.filter(|(read_at, _)| !must_be_current && read_at.elapsed() < FRESH_FOR)
        {
            return Ok(keys);
        }
        let text = self.clients.any_secret(&self.secret_id).await.map_err(|error| {
            // The error names the account, so it is only for the operator.
            tracing::error!(%error, "cannot read the generators' keys");
            "the stack cannot read the secret GeneratorKeysSecretArn; the generator function's log has the cause".to_owned()
        })?;
        let keys = parse(&text)?;
        *self.cached.lock() = Some((Instant::now(), keys.clone()));
        Ok(keys)
    }
}

/// The parser's own error would quote the secret.
fn parse(text: &str) -> Keys {
    let keys: BTreeMap<String, String> = serde_json::from_str(text).map_err(|_| {
        r#"the secret GeneratorKeysSecretArn must be a JSON object of strings, such as {"MESHY_API_KEY": "…"}"#.to_owned()
    })?;
    Ok(keys.into_iter().map(|(variable, key)| (variable, key.into())).collect())
}

#[cfg(test)]
mod tests {
    use secrecy::ExposeSecret as _;

    use super::*;

    #[test]
    fn a_secret_in_another_format_is_not_quoted() {
        for text in ["made-up-key", r#""made-up-key""#, r#"{"FAL_KEY": ["made-up-key"]}"#] {
            assert!(!parse(text).unwrap_err().contains("made-up"), "{text}");
        }
        assert_eq!(parse(r#"{"FAL_KEY": "made-up-key"}"#).unwrap()["FAL_KEY"].expose_secret(), "made-up-key");
    }
}
