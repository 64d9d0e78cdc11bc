//! Keeps a restore into a stack from giving back access that was revoked after the backup.
//!
//! A restore needs an empty stack, so the network's later state is in another stack, as after a point-in-time recovery.

use std::io::BufReader;
use std::path::Path;
use std::sync::Arc;

use anyhow::Context;
use fs_err as fs;
use sn17_app::{AccessState, App, KeySecret, Mode, Ports, PromptBook, Revocations};
use sn17_aws::ledger::{DynamoLedger, LedgerOptions};
use sn17_aws::native;
use sn17_aws::queue::SqsQueue;
use sn17_aws::settings::{key_secret, key_secret_text};
use sn17_core::policy::Policy;
use sn17_core::{Hotkey, UnixMs};
use sn17_deploy::plan;
use sn17_deploy::stack::Stack;
use sn17_store::{MemoryBlobs, transfer};

use crate::cloud::Cloud;
use crate::folder::DUMP;
use crate::table::Table;

/// What the network's other stacks have withdrawn.
pub(crate) struct Withdrawn {
    pub(crate) revocations: Revocations,
    /// Whether a stack has another admin key than the backup, whose key may therefore have leaked.
    pub(crate) is_admin_key_replaced: bool,
}

/// Compares the backup with every stack of the same network in the region. A stack that cannot be read does not stop the restore.
pub(crate) fn find(
    cloud: &Cloud,
    backup: &Path,
    secret: &KeySecret,
    admin_key: Option<&str>,
) -> anyhow::Result<Withdrawn> {
    let now = (native::host().now)();
    let saved = transfer::access(BufReader::new(fs::File::open(backup.join(DUMP))?), now).context(DUMP)?;
    let warn = |what: &str, error: anyhow::Error| {
        cloud.progress.say("keys", &format!("cannot read the revocations of {what}: {error:#}"));
    };
    let names =
        Stack::names_with(&cloud.account, plan::HOTKEY).map_err(|error| warn("this region's stacks", error));
    let mut others = Vec::new();
    let mut is_admin_key_replaced = false;
    for name in names.unwrap_or_default() {
        let mut read = || {
            let stack = Stack::get(&cloud.account, &name)?;
            let table = Table::new(cloud, stack.output("TableName")?);
            let own = key_secret(&stack.secret(&cloud.account, "ApiKeySecret")?);
            // An unfinished restore is no state of the network.
            if key_secret_text(&own) == key_secret_text(secret) && table.mode()? != Mode::Restoring {
                let own_admin_key = stack.secret(&cloud.account, "AdminKeySecret");
                is_admin_key_replaced |= !own_admin_key.is_ok_and(|key| Some(key.trim()) == admin_key);
                others.push(access_of(cloud, &name, &table, now)?);
            }
            anyhow::Ok(())
        };
        read().unwrap_or_else(|error| warn(&name, error));
    }
    Ok(Withdrawn { revocations: Revocations::since(&saved, &others), is_admin_key_replaced })
}

fn access_of(cloud: &Cloud, name: &str, table: &Table<'_>, now: UnixMs) -> anyhow::Result<AccessState> {
    let mut access = AccessState::new(now);
    cloud.progress.during("keys", &format!("reading the revocations of {name}"), |_| {
        table.read(|entries| Ok(entries.iter().try_for_each(|entry| entry.add_to(&mut access))?))
    })?;
    Ok(access)
}

/// Applies the revocations to the restored table, while the stack still refuses all requests.
pub(crate) fn carry_over(
    cloud: &Cloud,
    options: LedgerOptions,
    queue: SqsQueue,
    secret: KeySecret,
    revocations: &Revocations,
) -> anyhow::Result<()> {
    let client = aws_sdk_dynamodb::Client::new(&cloud.config);
    let ledger = DynamoLedger::new(client, options, native::host(), cloud.clients().sleep());
    // No revocation needs a blob, the network's policy or its hotkey.
    let ports =
        Ports { ledger: Arc::new(ledger), blobs: Arc::new(MemoryBlobs::default()), queue: Arc::new(queue) };
    let app =
        App::new(ports, native::host(), Policy::default(), Hotkey([0; 32]), secret, PromptBook::default());
    Ok(cloud.runtime.block_on(app.carry_over(revocations))?)
}
