//! The list of the gateways that share a ledger.

use sn17_core::cluster::{self, GATEWAYS_MAX};
use sn17_core::gateways::Gateway;

use crate::world::World;

impl World {
    fn enter(&mut self, node_id: u64) {
        let own = Gateway {
            node_id,
            domain: "gateway.example".to_owned(),
            ip: String::new(),
            name: String::new(),
            http_port: 443,
            available_tasks: 0,
            last_task_acquisition: 0,
            last_update: self.now.secs(),
        };
        self.transact(|tx| cluster::enter(tx, &own));
    }

    fn listed(&mut self) -> Vec<(u64, u64)> {
        let (now, rules) = (self.now, self.policy.gateways);
        let gateways = self.transact(|tx| Ok(tx.load(cluster::load())?.gateways(now, &rules)));
        let age = |gateway: Gateway| (gateway.node_id, now.secs() - gateway.last_update);
        gateways.into_iter().map(age).collect()
    }
}

#[test]
fn a_gateway_in_use_renews_its_entry_and_others_leave_the_list() {
    let mut world = World::new();
    let rules = world.policy.gateways;
    world.enter(1);
    world.enter(2);
    world.advance(rules.renewed_secs - 1);
    world.enter(1);
    assert_eq!(world.listed(), [(2, rules.renewed_secs - 1), (1, rules.renewed_secs - 1)]);
    world.advance(1);
    world.enter(1);
    assert_eq!(world.listed(), [(1, 0), (2, rules.renewed_secs)]);
    world.advance(rules.listed_secs - rules.renewed_secs);
    assert_eq!(world.listed(), [(1, rules.listed_secs - rules.renewed_secs)]);
    world.advance(rules.renewed_secs);
    assert_eq!(world.listed(), []);
}

#[test]
fn in_1_the_list_keeps_the_latest_gateways() {
    let mut world = World::new();
    let many = GATEWAYS_MAX as u64 + 5;
    for node_id in 0..many {
        world.enter(node_id);
    }
    let listed: Vec<u64> = world.listed().into_iter().map(|(node_id, _)| node_id).collect();
    assert_eq!(listed, (5..many).rev().collect::<Vec<u64>>());
}
