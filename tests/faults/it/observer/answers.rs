//! What clients and miners are told must be what is committed.

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use sn17_app::{Caller, LoadedPrompt, PullAnswer, sha256};
use sn17_core::state::{Assignment, Key, Neuron, Prompt, SubmissionState};
use sn17_core::{Hotkey, TaskId, UnixMs};
use sn17_wire::dendrite::VerifiedDendrite;

use super::commits::is_same;
use super::{Observer, Sent};
use crate::plan::Withdrawal;
use crate::world::KEYS;

fn picture(bytes: &[u8]) -> Prompt {
    Prompt::Image { blob: String::new(), sha256: sha256(bytes) }
}

impl Observer {
    /// TK-1: a client gets an id only of a task that is committed.
    pub(crate) fn acknowledged_task(&mut self, id: TaskId, caller: &Caller, asked: &LoadedPrompt) {
        let asked = match asked {
            LoadedPrompt::Text(text) => Prompt::Text(text.clone()),
            LoadedPrompt::Image(bytes) => picture(bytes),
        };
        let is_there = self
            .created
            .get(&id)
            .is_some_and(|(owner, prompt)| *owner == caller.hash && is_same(prompt, &asked));
        self.expect("TK-1", is_there, || format!("{id} is acknowledged and not stored"));
    }

    pub(crate) fn withdrawing(&mut self, id: TaskId, withdrawal: Withdrawal) {
        self.cancelled.insert(id);
        if withdrawal == Withdrawal::Delete {
            self.deleted.insert(id);
            self.laws.lost.extend(KEYS.iter().map(|key| (id, key.hotkey())));
        }
    }

    /// TK-1: no task is open after its deadline. Returns whether it is worth asking again.
    pub(crate) fn told_open(&mut self, id: TaskId, asked_at: UnixMs) -> bool {
        let is_in_time =
            self.task(id).is_some_and(|task| task.clock().is_none_or(|clock| asked_at < clock.deadline));
        self.expect("TK-1", is_in_time || self.deleted.contains(&id), || {
            format!("{id} has not ended by its deadline")
        });
        is_in_time
    }

    /// BL-1: after `Success`, a client gets a file that was accepted for its task.
    pub(crate) fn downloaded(&mut self, id: TaskId, file: Option<&[u8]>) {
        self.count("downloads");
        let is_accepted = KEYS.iter().filter_map(|key| self.submission(id, key.hotkey())).any(|submission| {
            matches!(submission.state, SubmissionState::Accepted(_))
                && Some(submission.sha256) == file.map(sha256)
        });
        let holds = is_accepted || file.is_none() && self.deleted.contains(&id);
        self.expect("BL-1", holds, || format!("the result of {id} is {file:?}"));
    }

    /// AU-2.
    pub(crate) fn admitted(&mut self, caller: &VerifiedDendrite) {
        let is_first = self.nonces.insert((caller.hotkey(), caller.nonce()));
        self.expect("AU-2", is_first, || format!("nonce {} is accepted twice", caller.nonce()));
    }

    pub(crate) fn held(&self, hotkey: Hotkey) -> Option<Assignment> {
        self.session(hotkey)?.assignment.clone()
    }

    /// AS-1: a miner is told of a task that is committed as its own, and of the one that it has held all along if there is one.
    pub(crate) fn pulled(&mut self, hotkey: Hotkey, before: Option<Assignment>, answer: &PullAnswer) {
        let kept = before.filter(|before| self.held(hotkey).as_ref() == Some(before)).map(|held| held.task);
        let holds = match answer {
            PullAnswer::Wait { .. } => kept.is_none_or(|kept| self.deleted.contains(&kept)),
            PullAnswer::Task(task) => {
                let decoded = task.is_image.then(|| BASE64_STANDARD.decode(&task.prompt).unwrap());
                let told = decoded.map_or_else(|| Prompt::Text(task.prompt.clone()), |bytes| picture(&bytes));
                let is_own =
                    self.assigned.get(&(task.id, hotkey)).is_some_and(|prompt| is_same(prompt, &told));
                is_own && kept.is_none_or(|kept| kept == task.id)
            }
        };
        self.expect("AS-1", holds, || format!("{hotkey:?} holds {kept:?} and is told {answer:?}"));
    }

    pub(crate) fn sending(&mut self, sent: Sent) {
        self.sent.insert((sent.task.id, sent.hotkey, sent.submit_time), sent);
    }

    /// SB-1: a submission that is acknowledged is committed, with this file and this verdict.
    pub(crate) fn acknowledged_submission(&mut self, sent: &Sent, told: &SubmissionState) {
        let is_there = self.submission(sent.task.id, sent.hotkey).is_some_and(|stored| {
            let is_its_file =
                if sent.file.is_empty() { stored.bytes == 0 } else { stored.sha256 == sha256(&sent.file) };
            is_its_file && (matches!(told, SubmissionState::Submitted { .. }) || *told == stored.state)
        });
        self.expect("SB-1", is_there, || format!("{:?} is told {told:?} of {}", sent.hotkey, sent.task.id));
    }

    /// AU-1: once a metagraph is applied, its miners are registered, and nobody else is.
    pub(crate) fn applied(&mut self, neurons: &[Neuron]) {
        for hotkey in KEYS.iter().map(sn17_wire::sr25519::Keypair::hotkey) {
            let uid = neurons.iter().find(|neuron| neuron.hotkey == hotkey).map(|neuron| neuron.uid);
            let has_lasting_record = self.ledger.live(UnixMs(u64::MAX), &Key::Record(hotkey)).is_some();
            let holds =
                self.session(hotkey).map(|session| session.uid) == uid && has_lasting_record == uid.is_some();
            self.expect("AU-1", holds, || format!("{hotkey:?} is not registered at {uid:?}"));
        }
    }
}
