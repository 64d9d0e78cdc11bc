//! Guests who join and are removed (AU-3).

use futures_util::future::{join, join3};
use sn17_app::{App, MemberError};
use sn17_wire::members::{JoinLink, JoinRequest};
use sn17_wire::sr25519::Keypair;

use crate::world::{VALIDATOR, World, pause};

pub(crate) async fn come_and_go(world: &World, host: usize, number: u8) {
    let name = format!("guest {number}");
    let Some(process) = world.process(host) else { return };
    let Some(Ok(invitation)) = process.run(process.app.invite(&name, 3600)).await else { return };
    let secret = u128::from_str_radix(&invitation.secret, 16).unwrap().to_be_bytes();
    let link = JoinLink::new(String::new(), VALIDATOR.hotkey(), name.clone(), secret);
    let guests = [100, 150].map(|seed| Keypair::from_mini_secret(&[seed + number; 32]));
    let requests = guests.each_ref().map(|guest| JoinRequest::new(&link, guest, [1; 32]));
    let [first, second] = requests.each_ref().map(Call::Join);
    let expect_registered = |expected: [bool; 2]| {
        let mut observer = world.observer.lock();
        let found = guests.each_ref().map(|guest| observer.session(guest.hotkey()).is_some());
        observer.expect("AU-3", found == expected, || {
            format!("{name}: {found:?} are registered, not {expected:?}")
        });
    };
    let (has_first_won, _) = join(first.insist(world, host), second.insist(world, host + 1)).await;
    expect_registered([has_first_won, !has_first_won]);
    world.count("guests that joined");
    join3(
        first.insist(world, host),
        second.insist(world, host + 1),
        Call::Remove(&name).insist(world, host + 2),
    )
    .await;
    expect_registered([false; 2]);
}

#[derive(Clone, Copy)]
enum Call<'a> {
    Join(&'a JoinRequest),
    Remove(&'a str),
}

impl Call<'_> {
    async fn make(self, app: &App) -> Result<(), MemberError> {
        match self {
            Self::Join(request) => app.join(request).await,
            Self::Remove(name) => app.remove_member(name).await.map(drop),
        }
    }

    /// Tries until a host answers, and returns whether that has agreed.
    async fn insist(self, world: &World, mut host: usize) -> bool {
        loop {
            if let Some(process) = world.process(host)
                && let Some(answer) = process.run(Box::pin(self.make(&process.app))).await
                && !matches!(answer, Err(MemberError::Port(_)))
            {
                return answer.is_ok();
            }
            host += 1;
            pause(2000).await;
        }
    }
}
