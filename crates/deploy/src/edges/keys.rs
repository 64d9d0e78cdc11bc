//! The AWS access keys of an edge's IAM user.

use std::path::Path;
use std::thread;
use std::time::{Duration, Instant};

use secrecy::{ExposeSecret as _, SecretString};
use serde_json::json;

use super::kind::Edge;
use crate::account::Account;
use crate::sdk;
use crate::stack::{Stack, poll_interval};

pub(super) const KEY_ID: &str = "AWS_ACCESS_KEY_ID";
pub(super) const KEY_SECRET: &str = "AWS_SECRET_ACCESS_KEY";
/// Access keys that IAM gives one user.
const KEYS_MAX: usize = 2;
/// IAM is eventually consistent. AWS usually accepts a new key after some ten seconds.
const ACCEPTED_WITHIN: Duration = Duration::from_secs(120);
/// Extra time for DynamoDB and S3, which may learn of a key later than STS.
const PROPAGATION: Duration = Duration::from_secs(15);

pub(super) struct AccessKey {
    pub(super) id: String,
    pub(super) secret: SecretString,
}

/// A key as IAM lists it.
#[derive(Clone, Debug)]
pub(super) struct ListedKey {
    pub(super) id: String,
    pub(super) is_active: bool,
}

#[derive(Debug)]
pub(super) struct User<'a> {
    account: &'a Account,
    pub(super) name: String,
}

impl AccessKey {
    pub(super) fn variables(&self) -> [(&'static str, &str); 2] {
        [(KEY_ID, &self.id), (KEY_SECRET, self.secret.expose_secret())]
    }

    /// Waits until AWS accepts the key. An edge that got it earlier would fail its requests.
    pub(super) fn wait_until_accepted(&self, account: &Account) -> anyhow::Result<()> {
        let own = self.variables().into_iter().chain([("AWS_REGION", account.region.as_str())]);
        let own = own.map(|(name, value)| (name.to_owned(), Some(value.to_owned())));
        let unset = ["AWS_PROFILE", "AWS_SESSION_TOKEN"].map(|name| (name.to_owned(), None));
        let (variables, start) = (Vec::from_iter(own.chain(unset)), Instant::now());
        while let Err(error) = Account::open(variables.clone()) {
            if start.elapsed() > ACCEPTED_WITHIN {
                return Err(error
                    .context("AWS does not accept the edge's new access key yet; run this command again"));
            }
            thread::sleep(poll_interval(account));
        }
        if account.emulator.is_none() {
            thread::sleep(PROPAGATION);
        }
        Ok(())
    }
}

impl<'a> User<'a> {
    pub(super) fn of(account: &'a Account, users: &Stack, edge: Edge) -> anyhow::Result<Self> {
        Ok(Self { account, name: users.output(edge.user_output())? })
    }

    /// Oldest first.
    pub(super) fn keys(&self) -> anyhow::Result<Vec<ListedKey>> {
        let listed = self.account.sdk.call("iam", "list_access_keys", json!({ "UserName": self.name }))?;
        let mut rows = Vec::from_iter(sdk::rows(&listed["AccessKeyMetadata"]));
        rows.sort_by_key(|row| row["CreateDate"].to_string());
        rows.into_iter()
            .map(|row| {
                Ok(ListedKey { id: sdk::text(row, "/AccessKeyId")?, is_active: row["Status"] == "Active" })
            })
            .collect()
    }

    pub(super) fn create_key(&self) -> anyhow::Result<AccessKey> {
        let made = self.account.sdk.call("iam", "create_access_key", json!({ "UserName": self.name }))?;
        let (id, secret) =
            (sdk::text(&made, "/AccessKey/AccessKeyId")?, sdk::text(&made, "/AccessKey/SecretAccessKey")?);
        Ok(AccessKey { id, secret: secret.into() })
    }

    pub(super) fn delete_key(&self, id: &str) -> anyhow::Result<()> {
        let input = json!({ "UserName": self.name, "AccessKeyId": id });
        self.account.sdk.call_unless("NoSuchEntity", "iam", "delete_access_key", input).map(drop)
    }

    /// The key that was `saved` in `file` if it is still active, or else a new key.
    pub(super) fn saved_or_new_key(
        &self,
        saved: Option<AccessKey>,
        file: &Path,
    ) -> anyhow::Result<AccessKey> {
        let keys = self.keys()?;
        if let Some(saved) = saved.filter(|saved| keys.iter().any(|key| key.id == saved.id && key.is_active))
        {
            return Ok(saved);
        }
        anyhow::ensure!(
            keys.len() < KEYS_MAX,
            "the user {} has two access keys, and {} has neither: delete the one that no edge uses, with `edge rotate` \
             or in IAM's console, and run this again",
            self.name,
            file.display()
        );
        self.create_key()
    }
}
