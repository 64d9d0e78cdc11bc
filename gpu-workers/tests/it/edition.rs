//! Which edition of the open set the scorers of a network take.

use std::sync::Arc;

use async_trait::async_trait;
use bytes::Bytes;
use sn17_app::ports::{BlobKey, BlobRead, Blobs, PortError, PortErrorKind, PortResult, UploadId};
use sn17_core::policy::Policy;
use sn17_core::state::{Item, Key, Neuron, Record, Roster};
use sn17_gpu_workers::edition::{NOTE, choose};
use sn17_models::open::Edition;
use sn17_store::conformance::{ManualClock, samples};
use sn17_store::{Embedded, Options};

use crate::world::World;

/// Registers a miner with one accepted result, which real models have scored.
async fn pay(world: &World) {
    let (ledger, now, hotkey) = (&*world.app.ports().ledger, world.clock.now(), samples::hotkey(1));
    let neurons = vec![Neuron { uid: 1, hotkey, coldkey: None, stake: 0.0, incentive: 0.0 }];
    samples::create(ledger, now, Key::Roster, Item::Roster(Roster { neurons, block: None })).await;
    samples::create(ledger, now, Key::Session(hotkey), Item::Session(samples::session(0))).await;
    let mut record = Record::fresh(world.app.policy());
    record.accepted.accept(now, now, &world.app.policy().rewards);
    samples::create(ledger, now, Key::Record(hotkey), Item::Record(record)).await;
    assert!(world.app.has_real_scores().await.unwrap());
}

#[tokio::test]
async fn a_new_network_gets_the_newest_and_keeps_it_when_it_has_paid() {
    let world = World::new();
    assert_eq!(choose(&world.app, None).await.unwrap(), Edition::Six);
    pay(&world).await;
    assert_eq!(choose(&world.app, None).await.unwrap(), Edition::Six);
}

#[tokio::test]
async fn a_network_that_has_paid_keeps_the_first_until_another_is_named() {
    let world = World::new();
    pay(&world).await;
    assert_eq!(choose(&world.app, None).await.unwrap(), Edition::One);
    assert_eq!(choose(&world.app, Some(Edition::Two)).await.unwrap(), Edition::Two);
    assert_eq!(choose(&world.app, None).await.unwrap(), Edition::Two);
}

#[tokio::test]
async fn a_network_of_the_previous_release_keeps_its_edition() {
    let world = World::new();
    choose(&world.app, Some(Edition::Four)).await.unwrap();
    assert_eq!(choose(&world.app, None).await.unwrap(), Edition::Four);
}

#[tokio::test]
async fn the_note_of_release_0_4_holds() {
    let world = World::new();
    pay(&world).await;
    world.put(&BlobKey(NOTE.to_owned()), "open-2\n".into()).await;
    assert_eq!(choose(&world.app, None).await.unwrap(), Edition::Two);
    let world = World::new();
    world.put(&BlobKey(NOTE.to_owned()), "open-9".into()).await;
    assert!(format!("{:#}", choose(&world.app, None).await.unwrap_err()).contains("`open-9`"));
}

/// A bucket that answers every request with this.
struct Failing(&'static str);

impl Failing {
    fn answer<T>(&self) -> PortResult<T> {
        Err(PortError::new(PortErrorKind::Unavailable, self.0))
    }
}

#[async_trait]
impl Blobs for Failing {
    async fn begin(&self, _: &BlobKey) -> PortResult<UploadId> {
        self.answer()
    }
    async fn part(&self, _: &UploadId, _: Bytes) -> PortResult<()> {
        self.answer()
    }
    async fn finish(&self, _: &UploadId) -> PortResult<()> {
        self.answer()
    }
    async fn abort(&self, _: &UploadId) -> PortResult<()> {
        self.answer()
    }
    fn forget(&self, _: &UploadId) {}
    async fn get(&self, _: &BlobKey) -> PortResult<BlobRead> {
        self.answer()
    }
    async fn delete(&self, _: &BlobKey) -> PortResult<()> {
        self.answer()
    }
}

#[tokio::test]
async fn the_role_of_an_earlier_template_keeps_the_first_and_an_outage_decides_nothing() {
    let clock = ManualClock::default();
    let store = Embedded::memory(clock.clock(), Options::default()).unwrap();
    let app = |answer| samples::process_with(&store, Arc::new(Failing(answer)), &clock, Policy::default());
    assert!(choose(&app("cannot read the blob: InternalError (500)"), None).await.is_err());
    let denied = app("cannot read the blob: AccessDenied (403)");
    assert_eq!(choose(&denied, None).await.unwrap(), Edition::One);
    assert_eq!(choose(&denied, Some(Edition::Two)).await.unwrap(), Edition::Two);
}
