//! An edge follows the settings that its stack publishes.

use serde_json::json;
use sn17_aws::edge::Edge;
use sn17_aws::edge_follower::{Follower, SETTINGS_CACHE_SECS, Unavailable};
use sn17_aws::settings::Settings;
use sn17_aws::stack_settings::{SettingsRow, StackSettings};

use super::World;
use crate::dynamo::http;

/// An edge with these variables besides those that it needs.
fn edge_with(world: &World, more: &[(&str, &str)]) -> Follower<Settings> {
    let variables = [more, &[("SN17_STACK_URL", "https://stack.example")]].concat();
    Follower::new(world.platform(), |name| find(&variables, name).or_else(|| world.variable(name))).unwrap()
}

fn find(variables: &[(&str, &str)], name: &str) -> Option<String> {
    variables.iter().find(|(known, _)| *known == name).map(|(_, value)| (*value).to_owned())
}

async fn publish(world: &World, variables: &[(&str, &str)]) {
    let settings = StackSettings::from_lookup(|name| find(variables, name).or_else(|| world.variable(name)));
    write(world, &settings).await;
}

async fn write(world: &World, settings: &StackSettings) {
    SettingsRow::new(world.engine.client(http()), &world.table).publish(settings).await.unwrap();
}

fn settings_of(edge: &Edge) -> Settings {
    edge.settings().clone()
}

async fn shards(edge: &Follower<Settings>) -> u16 {
    edge.service(settings_of).await.unwrap().network.unwrap().shards
}

#[tokio::test]
async fn an_edge_follows_a_redeployment_within_seconds() {
    let world = World::new().await;
    let edge = edge_with(&world, &[]);
    assert!(matches!(edge.service(settings_of).await, Err(Unavailable::NotPublished)));
    publish(&world, &[("SN17_SHARDS", "8")]).await;
    assert_eq!(shards(&edge).await, 8);

    let rules = [("SN17_POLICY", "on-demand"), ("SN17_JUDGE", "built-in"), ("SN17_REFUSED_WORDS", "gun")];
    publish(&world, &rules).await;
    world.clock.advance(SETTINGS_CACHE_SECS - 1);
    assert_eq!(shards(&edge).await, 8);
    world.clock.advance(1);
    let settings = edge.service(settings_of).await.unwrap();
    let network = settings.network.unwrap();
    assert!(network.shards == 4 && network.policy.on_demand.is_some() && network.policy.judge.enabled);
    assert_ne!(network.refused_words, sn17_wire::prompt::RefusedWords::default());

    world.clock.advance(SETTINGS_CACHE_SECS);
    edge.service(|_| panic!("the settings are unchanged")).await.unwrap();
}

#[tokio::test]
async fn an_edge_may_have_its_own_name_but_no_rules_of_its_own() {
    let world = World::new().await;
    let edge = edge_with(&world, &[("SN17_SHARDS", "16"), ("SN17_NETWORK_NAME", "Own")]);
    publish(&world, &[("SN17_NETWORK_NAME", "Stack"), ("SN17_CONTACT", "keys@example.org")]).await;
    let settings = edge.service(settings_of).await.unwrap();
    assert_eq!(settings.network.unwrap().shards, 4);
    assert_eq!(
        (settings.info.shown_name(), settings.info.contact.as_deref()),
        ("Own", Some("keys@example.org"))
    );
}

#[tokio::test]
async fn an_edge_stops_rather_than_apply_other_rules_than_the_stack() {
    let world = World::new().await;
    let edge = edge_with(&world, &[]);
    publish(&world, &[]).await;
    shards(&edge).await;
    publish(&world, &[("SN17_SHARDS", "129")]).await;
    world.clock.advance(SETTINGS_CACHE_SECS);
    assert!(
        edge.service(settings_of).await.unwrap_err().to_string().contains("SN17_SHARDS is more than 128")
    );
}

#[tokio::test]
async fn an_edge_keeps_its_settings_while_the_table_is_unavailable() {
    let world = World::new().await;
    let edge = edge_with(&world, &[]);
    publish(&world, &[("SN17_SHARDS", "8")]).await;
    shards(&edge).await;
    world.engine.client(http()).delete_table().table_name(&world.table).send().await.unwrap();
    world.clock.advance(SETTINGS_CACHE_SECS);
    assert_eq!(shards(&edge).await, 8);
    assert!(matches!(edge_with(&world, &[]).service(settings_of).await, Err(Unavailable::Table(_))));
}

#[tokio::test]
async fn an_edge_serves_only_while_the_stack_runs_its_release() {
    let world = World::new().await;
    let edge = edge_with(&world, &[]);
    let rows = [
        (json!({ "SN17_VALIDATOR_HOTKEY": world.variable("SN17_VALIDATOR_HOTKEY") }), "an earlier release"),
        (json!({ "release": "99.0.0" }), "sn17 99.0.0"),
    ];
    for (row, named) in rows {
        publish(&world, &[]).await;
        world.clock.advance(SETTINGS_CACHE_SECS);
        assert_eq!(shards(&edge).await, 4);

        write(&world, &serde_json::from_value(row).unwrap()).await;
        world.clock.advance(SETTINGS_CACHE_SECS);
        world.take("GetItem");
        for _ in 0..3 {
            let error = edge.service(settings_of).await.unwrap_err().to_string();
            assert!(error.contains(&format!("its stack runs {named}")), "{error}");
        }
        assert_eq!(world.take("GetItem").len(), 1, "the refusal is cached too");
    }

    world.engine.client(http()).delete_table().table_name(&world.table).send().await.unwrap();
    world.clock.advance(SETTINGS_CACHE_SECS);
    assert!(matches!(edge.service(settings_of).await, Err(Unavailable::OtherRelease(_))));
}
