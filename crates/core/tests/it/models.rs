//! By which models scores were made, in what release 0.1 has stored.

use serde_json::Value;
use sn17_core::migrate;
use sn17_core::state::{Item, ModelSet};

use crate::arena::arena;
use crate::world::scored_by;

/// Leaves out what release 0.1 did not write.
fn without_models(value: &mut Value) {
    match value {
        Value::Object(members) => {
            members.remove("models");
            members.values_mut().for_each(without_models);
        }
        Value::Array(values) => values.iter_mut().for_each(without_models),
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
    }
}

#[test]
fn scores_that_release_0_1_has_stored_name_their_models() {
    for models in [ModelSet::Original, ModelSet::Synthetic] {
        let mut world = arena();
        let miners = world.fighters(2);
        world.advance(60);
        let duel = world.duel_made();
        for hotkey in world.sides(duel) {
            let task = world.join(&hotkey);
            world.submit(&hotkey, task);
            assert!(world.settle(&hotkey, task, &scored_by(models, 0.8)));
        }
        world.add_task("a red barn");
        for (hotkey, score) in miners.iter().zip([0.8, 0.2]) {
            let task = world.join(hotkey);
            world.submit(hotkey, task);
            assert!(world.settle(hotkey, task, &scored_by(models, score)));
        }
        let mut named = 0;
        // Release 0.1 kept no pages of verdicts. A task had another shape, which `migrate.rs` tests.
        for stored in
            world.rows.values().filter(|stored| !matches!(stored.item, Item::Verdicts(_) | Item::Task(_)))
        {
            let value = serde_json::to_value(&stored.item).unwrap();
            let mut old = value.clone();
            without_models(&mut old);
            named += usize::from(old != value);
            assert_eq!(migrate::item(&old.to_string(), None).unwrap().0, stored.item);
        }
        assert_eq!(named, 5, "four submissions and a duel");
    }
}
