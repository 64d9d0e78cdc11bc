//! Repeats, in a network that is restored from a backup, the revocations that were made since that backup.

use sn17_core::bans::Bans;
use sn17_core::sharing;
use sn17_teams::decisions::members::{self, Applicant, roster};
use sn17_teams::decisions::teams::revocations::{Change, Revocations};
use sn17_teams::decisions::teams::{self, restoring};
use sn17_teams::model::miner::member::{JoinedMember, Member};

use crate::App;
use crate::ports::PortResult;
use crate::records::ONLY;
use crate::transaction::{commit, transact};

impl App {
    /// Applies the revocations to a network that has just been restored, before it serves. Safe to repeat.
    pub async fn carry_over(&self, revocations: &Revocations) -> PortResult<()> {
        for change in revocations.changes() {
            match change {
                Change::Key(later) => {
                    let later = later.clone();
                    transact(self, move |tx| restoring::copy_key(tx, &later)).await?;
                }
                Change::RevokeLink(id) => {
                    let id = id.clone();
                    transact(self, move |tx| teams::revoke_link(tx, &id)).await?;
                }
                Change::RemoveMember(name) => {
                    let name = name.clone();
                    // The network's periodic scan does the follow-up work, under the network's own policy.
                    drop(commit(self, self.now(), move |tx| members::remove(tx, &name)).await?);
                }
                Change::ReplaceMinerKey(name, later) => {
                    replace_miner_key(self, name, later).await?;
                    close_invitation(self, name, later).await?;
                }
                Change::CloseInvitation(name, later) => close_invitation(self, name, later).await?,
                Change::Unshare(task) => {
                    let task = *task;
                    transact(self, move |tx| sharing::unshare(tx, task)).await?;
                }
                Change::Deregister(hotkey) => {
                    let hotkey = *hotkey;
                    drop(commit(self, self.now(), move |tx| roster::withdraw(tx, hotkey)).await?);
                }
                Change::Bans(latest) => {
                    let latest = latest.clone();
                    self.update_record::<Bans>(ONLY, move |_| Some(latest.clone())).await?;
                }
            }
        }
        Ok(())
    }
}

/// If the later key cannot sign for the miner, no key does. A miner that was removed stays removed.
async fn replace_miner_key(app: &App, name: &str, later: &JoinedMember) -> PortResult<()> {
    let (name, identity) = (name.to_owned(), later.hotkey);
    if app.record::<Member>(&name).await?.is_none() {
        return Ok(());
    }
    if let Some(hotkey) = later.signing_key() {
        let applicant = Applicant { name: name.clone(), hotkey, known_name: None };
        if transact(app, move |tx| members::replace_key(tx, &applicant)).await?.is_ok() {
            return Ok(());
        }
    }
    // Only a network whose miners come from the chain rejects this, and there a name grants nothing.
    transact(app, move |tx| members::adopt_keyless(tx, &name, identity)).await.map(drop)
}

async fn close_invitation(app: &App, name: &str, later: &JoinedMember) -> PortResult<()> {
    let (name, key, proof) = (name.to_owned(), later.signing_key(), later.proof);
    transact(app, move |tx| restoring::close_invitation(tx, &name, key, proof)).await
}
