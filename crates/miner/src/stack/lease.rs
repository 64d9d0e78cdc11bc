//! The right of one invocation to change a generator's record (OD-9).

use std::sync::Arc;
use std::time::Duration;

use anyhow::bail;
use parking_lot::Mutex;
use sn17_app::App;
use sn17_app::ports::PortResult;
use sn17_app::records::{self, Versioned};
use sn17_teams::decisions::stack_generator::schedule::{Admission, Message, admit};
use sn17_teams::model::stack_generator::LEASE_SECS;
use sn17_teams::model::stack_generator::{GeneratorState, Phase};

const RENEW_EVERY: Duration = Duration::from_secs(LEASE_SECS / 6);
/// The delays between the tries of a write. A write after a paid request holds the job's ID, so it is worth a long wait.
const RETRY_SECS: [u64; 7] = [0, 1, 2, 4, 8, 8, 8];

pub(super) enum Claim {
    Held(Arc<Lease>),
    /// The message asks for nothing that is not done anyway.
    Needless,
    /// Another invocation holds the lease, and may not see the message's new task.
    Busy,
}

#[derive(Debug)]
pub(super) struct Lease {
    pub(super) app: Arc<App>,
    pub(super) name: String,
    /// As last written.
    state: Mutex<GeneratorState>,
    /// The record's revision. The lock also keeps two writes from overtaking each other.
    revision: tokio::sync::Mutex<u64>,
}

impl Lease {
    pub(super) async fn claim(
        app: &Arc<App>,
        name: &str,
        message: &Message,
        has_work: impl Fn(&GeneratorState) -> bool,
    ) -> PortResult<Claim> {
        let (ledger, now) = (&*app.ports().ledger, app.now());
        let stored = records::read::<GeneratorState>(ledger, now, name).await?;
        let (revision, state) = stored.map(|Versioned { rev, value }| (rev, value)).unzip();
        let state = state.unwrap_or_default();
        match admit(&state, message, now) {
            Admission::Run if has_work(&state) => {}
            Admission::Run | Admission::Discard => return Ok(Claim::Needless),
            Admission::Repeat => return Ok(Claim::Busy),
        }
        let claimed = state.claimed(now);
        if !records::write(ledger, now, name, revision, Some(&claimed)).await? {
            // The winner starts after the message was sent, so the winner sees whatever the message announces.
            return Ok(Claim::Needless);
        }
        Ok(Claim::Held(Arc::new(Self {
            app: Arc::clone(app),
            name: name.to_owned(),
            state: Mutex::new(claimed),
            revision: (revision.unwrap_or(0) + 1).into(),
        })))
    }

    pub(super) fn read<T>(&self, view: impl FnOnce(&GeneratorState) -> T) -> T {
        view(&self.state.lock())
    }

    /// Writes a change, and renews the lease. Fails if another invocation has taken the lease over. A change of the phase ends
    /// the lease.
    pub(super) async fn update(
        &self,
        change: impl FnOnce(&mut GeneratorState),
    ) -> anyhow::Result<GeneratorState> {
        let mut revision = self.revision.lock().await;
        let mut state = self.state.lock().clone();
        let Phase::Running { lease_ends } = &mut state.phase else { bail!("the step has ended") };
        *lease_ends = self.app.now().plus_secs(LEASE_SECS);
        change(&mut state);
        let mut last_error = String::new();
        for secs in RETRY_SECS {
            tokio::time::sleep(Duration::from_secs(secs)).await;
            match self.try_write(&state, *revision).await {
                Ok(Written::As(new_revision)) => {
                    *revision = new_revision;
                    self.state.lock().clone_from(&state);
                    return Ok(state);
                }
                Ok(Written::NotYet(current)) => *revision = current,
                Ok(Written::Never) => bail!("another invocation has taken over the generator {}", self.name),
                Err(error) => last_error = error.to_string(),
            }
        }
        bail!("cannot write the record of the generator {}: {last_error}", self.name)
    }

    async fn try_write(&self, state: &GeneratorState, revision: u64) -> PortResult<Written> {
        let (ledger, now) = (&*self.app.ports().ledger, self.app.now());
        if records::write(ledger, now, &self.name, Some(revision), Some(state)).await? {
            return Ok(Written::As(revision + 1));
        }
        // An earlier write whose response was lost also changes the revision, but only a new claim changes the turn.
        let stored = records::read::<GeneratorState>(ledger, now, &self.name).await?;
        Ok(match stored.filter(|stored| stored.value.turn == state.turn) {
            Some(stored) if stored.value == *state => Written::As(stored.rev),
            Some(stored) => Written::NotYet(stored.rev),
            None => Written::Never,
        })
    }

    /// Keeps the lease during `work`. The renewals run in a task of their own, because the journal's calls block.
    pub(super) async fn renewed_during<T>(self: &Arc<Self>, work: impl Future<Output = T>) -> T {
        // Dropping the set aborts the task.
        let mut renewals = tokio::task::JoinSet::new();
        renewals.spawn(Arc::clone(self).keep_renewing());
        work.await
    }

    async fn keep_renewing(self: Arc<Self>) {
        loop {
            tokio::time::sleep(RENEW_EVERY).await;
            if let Err(error) = self.update(|_| ()).await {
                tracing::warn!("cannot renew the lease: {error:#}");
            }
        }
    }
}

enum Written {
    /// The record has the new state, and this revision.
    As(u64),
    /// The lease is still held, and the record has this revision.
    NotYet(u64),
    /// The lease is lost.
    Never,
}
