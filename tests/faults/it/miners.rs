//! A miner that pulls and submits with real signatures.

use bytes::Bytes;
use futures_util::future::join;
use futures_util::stream;
use sn17_app::{App, AssignedTask, PullAnswer, Sender, SubmitError, SubmitNotes, SubmitOutcome};
use sn17_core::UnixMs;
use sn17_wire::dendrite::{DendriteHeaders, NonceWindow, VerifiedDendrite};
use sn17_wire::sr25519::Keypair;
use sn17_wire::synapse::{self, Axon, DendriteRequest, Signing, Submission};

use crate::observer::Sent;
use crate::plan::{Conduct, Make, STRANGER};
use crate::world::{KEYS, VALIDATOR, World, pause};

const GOOD: Make = Make::Measured(92);

struct Miner<'a> {
    world: &'a World,
    key: &'a Keypair,
    notes: &'a SubmitNotes,
}

pub(crate) async fn mine(world: &World, host: usize, miner: usize, work_ms: u64, conduct: Conduct) {
    let key = &KEYS[if miner == STRANGER { STRANGER } else { world.roster.lock()[miner].0 }];
    let miner = Miner { world, key, notes: &SubmitNotes::default() };
    let request = synapse::pull_task(&axon(), &miner.signing());
    let replay = async {
        if let Conduct::Replayed { after_ms, held_ms } = conduct {
            pause(after_ms).await;
            miner.pull(host + 1, &with_longest_timeout(&request), held_ms).await;
        }
    };
    let work = async {
        if let Some(task) = miner.pull(host, &request, 0).await {
            pause(work_ms).await;
            miner.hand_in(host + miner.world.dice(14).index(2), &task, conduct).await;
        }
    };
    Box::pin(join(work, replay)).await;
}

/// Returns whether the network has answered.
pub(crate) async fn submit_once(
    world: &World,
    miner: usize,
    task: &AssignedTask,
    file: &[u8],
    notes: &SubmitNotes,
) -> bool {
    let miner = Miner { world, key: &KEYS[miner], notes };
    miner.submit(world.dice(21).index(3), &miner.submission(task, &task.prompt, file), 0).await.is_some()
}

/// An honest submission, signed at `now`.
pub(crate) fn signed_submission(
    key: &Keypair,
    task: &AssignedTask,
    file: &[u8],
    now: UnixMs,
) -> DendriteRequest {
    let nonce = now.0 * 1_000_000;
    let signing = Signing { keypair: key, ip: "192.0.2.2", nonce, uuid: "0c4b5f0e", randomness: [5; 32] };
    let submission = Submission {
        task_id: &task.id.to_string(),
        prompt: &task.prompt,
        results: file,
        submit_time: nonce.cast_signed(),
        timeout_secs: 30.0,
        randomness: [3; 32],
    };
    synapse::submit_results(&axon(), &signing, &submission)
}

fn axon() -> Axon {
    Axon { ip: "192.0.2.1".to_owned(), port: 4443, hotkey: VALIDATOR.hotkey() }
}

/// Nobody signs this header, and it keeps a request recent for longer.
fn with_longest_timeout(request: &DendriteRequest) -> DendriteRequest {
    let mut request = request.clone();
    request.headers.retain(|(name, _)| *name != "timeout");
    request.headers.push(("timeout", "300.0".to_owned()));
    request
}

/// None if the request has become too old.
pub(crate) fn verified(app: &App, request: &DendriteRequest) -> Option<VerifiedDendrite> {
    let lookup = |name: &str| {
        request.headers.iter().find(|(other, _)| *other == name).map(|(_, value)| value.as_bytes())
    };
    DendriteHeaders::parse(lookup).unwrap().verify(&app.validator(), app.now(), &NonceWindow::default()).ok()
}

impl Miner<'_> {
    fn signing(&self) -> Signing<'_> {
        let nonce = self.world.now().0 * 1_000_000 + self.world.random.lock().between(0, 999_999);
        Signing { keypair: self.key, ip: "192.0.2.2", nonce, uuid: "0c4b5f0e", randomness: [5; 32] }
    }

    async fn pull(&self, host: usize, request: &DendriteRequest, held_ms: u64) -> Option<AssignedTask> {
        let (process, hotkey) = (self.world.process(host)?, self.key.hotkey());
        let caller = verified(&process.app, request)?;
        pause(held_ms).await;
        match process.run(process.app.admit(&caller)).await?.ok()? {
            Sender::Miner(_) => self.world.observer.lock().admitted(&caller),
            Sender::Stranger | Sender::Banned(_) => return None,
            Sender::Replay => {
                self.world.count("refused replays");
                return None;
            }
        }
        let held = self.world.observer.lock().held(hotkey);
        let answer = process.run(process.app.pull(hotkey)).await?.ok()?;
        self.world.observer.lock().pulled(hotkey, held, &answer);
        if let PullAnswer::Task(task) = answer { Some(task) } else { None }
    }

    async fn hand_in(&self, host: usize, task: &AssignedTask, conduct: Conduct) {
        let file = |make: Make| make.file(self.world.random.lock().next());
        let signed = |file: &[u8]| self.submission(task, &task.prompt, file);
        match conduct {
            Conduct::Honest(make) => self.insist(host, task, &file(make)).await,
            Conduct::Empty => self.insist(host, task, &[]).await,
            Conduct::WrongConsent => {
                self.submit(host, &self.submission(task, "another", &file(GOOD)), 0).await;
            }
            Conduct::BrokenOff => {
                let (mut request, sent) = signed(&file(GOOD));
                request.body.truncate(request.body.len() - 20);
                self.submit(host, &(request, sent), 0).await;
                self.insist(host, task, &file(GOOD)).await;
            }
            Conduct::Twice { is_same } => {
                let first = file(GOOD);
                let second = if is_same { first.clone() } else { file(GOOD) };
                join(self.insist(host, task, &first), self.insist(host + 1, task, &second)).await;
            }
            Conduct::Replayed { after_ms, held_ms } => {
                let first = signed(&file(GOOD));
                let replay = async {
                    pause(after_ms).await;
                    self.submit(host + 1, &(with_longest_timeout(&first.0), first.1.clone()), held_ms).await
                };
                join(self.submit(host, &first, 0), replay).await;
            }
        }
    }

    /// Submits until a host answers.
    async fn insist(&self, host: usize, task: &AssignedTask, file: &[u8]) {
        for tried in 0..3 {
            if self.submit(host + tried, &self.submission(task, &task.prompt, file), 0).await.is_some() {
                return;
            }
            pause(2000).await;
        }
    }

    fn submission(&self, task: &AssignedTask, consented: &str, file: &[u8]) -> (DendriteRequest, Sent) {
        let signing = self.signing();
        let submit_time = signing.nonce.cast_signed();
        let task_id = &task.id.to_string();
        let submission = Submission {
            task_id,
            prompt: consented,
            results: file,
            submit_time,
            timeout_secs: 30.0,
            randomness: [3; 32],
        };
        let (hotkey, has_consent) = (self.key.hotkey(), consented == task.prompt);
        let sent = Sent { task: task.clone(), hotkey, submit_time, file: file.to_vec(), has_consent };
        self.world.observer.lock().sending(sent.clone());
        (synapse::submit_results(&axon(), &signing, &submission), sent)
    }

    /// None if it is worth another try.
    async fn submit(
        &self,
        host: usize,
        (request, sent): &(DendriteRequest, Sent),
        held_ms: u64,
    ) -> Option<()> {
        let process = self.world.process(host)?;
        let caller = verified(&process.app, request)?;
        pause(held_ms).await;
        let body =
            stream::iter(request.body.chunks(300).map(|piece| Ok::<_, ()>(Bytes::copy_from_slice(piece))));
        let admitted = || self.world.observer.lock().admitted(&caller);
        let taken =
            process.app.submit_staged(caller.clone(), self.notes, None, body, async { Some(()) }, admitted);
        let submitted = async { taken.await?.answer().await };
        match process.run(Box::pin(submitted)).await?.map(|answer| answer.outcome) {
            Ok(SubmitOutcome::Taken(state)) => {
                self.world.observer.lock().acknowledged_submission(sent, &state);
            }
            Err(SubmitError::Replayed) => self.world.count("refused replays"),
            Err(SubmitError::Port(_) | SubmitError::TooMany) => return None,
            Ok(SubmitOutcome::Unchanged { .. }) | Err(_) => {}
        }
        Some(())
    }
}
