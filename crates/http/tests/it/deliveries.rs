//! Files that go to a client's own storage, and the webhook after them.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex};

use axum::http::Method;
use serde_json::{Value, json};
use sn17_app::{Upload, WebhookMessage, WebhookOutcome, Webhooks};

use crate::results::spz;
use crate::world::{World, measured, miner, world_with_webhooks};

/// Answers with these statuses and then with 200, and notes what comes: a file's first letters, or `hook`.
#[derive(Default)]
struct Client {
    statuses: Mutex<VecDeque<u16>>,
    got: Mutex<Vec<String>>,
}

impl Client {
    fn answer(&self, what: &str) -> WebhookOutcome {
        self.got.lock().unwrap().push(what.to_owned());
        Ok(self.statuses.lock().unwrap().pop_front().unwrap_or(200)).into()
    }

    /// What comes within ten minutes.
    async fn receive(&self, world: &World) -> String {
        for _ in 0..20 {
            world.fire_timers().await;
            world.advance(30);
        }
        std::mem::take(&mut *self.got.lock().unwrap()).join(" ")
    }
}

#[async_trait::async_trait]
impl Webhooks for Client {
    fn check(&self, url: &str) -> Result<(), String> {
        if url.starts_with("https://client.example/") { Ok(()) } else { Err("it leads nowhere".to_owned()) }
    }

    async fn send(&self, message: &WebhookMessage) -> WebhookOutcome {
        assert!(!message.body.contains("pending") && !message.body.contains("signature"), "{}", message.body);
        self.answer("hook")
    }

    async fn upload(&self, url: &str, file: Upload) -> WebhookOutcome {
        assert!(url.ends_with("?signature=1"));
        self.answer(str::from_utf8(&file().unwrap()[..4]).unwrap().trim())
    }
}

async fn ended(statuses: &[u16]) -> (World, Arc<Client>, String) {
    let client = Arc::new(Client { statuses: Mutex::new(statuses.to_vec().into()), ..Client::default() });
    let world = world_with_webhooks(Arc::clone(&client) as _).await;
    let url = "https://client.example/a?signature=1";
    let wish = json!({"prompt": "a robot", "webhook": "https://client.example/", "deliver": {"splat.glb": url, "splat.ply": url}});
    let id = world.create(&wish, &[]).await.json()["id"].as_str().unwrap().to_owned();
    world.deliver(&miner(1), &spz(1.0), measured(0.9, false).0).await;
    (world, client, id)
}

#[tokio::test]
async fn the_webhook_comes_when_the_files_are_there_or_given_up() {
    for (statuses, got, status) in [
        (&[][..], "glTF ply hook", "delivered"),
        (&[503, 503], "glTF glTF glTF ply hook", "delivered"),
        (&[503, 503, 503], "glTF glTF glTF ply hook", "failed"),
        (&[403], "glTF ply hook", "failed"),
    ] {
        let (world, client, id) = ended(statuses).await;
        assert_eq!(client.receive(&world).await, got);
        assert_eq!(world.act(Method::GET, &id, "", "").await.json()["deliveries"][0]["status"], status);
    }
}

#[tokio::test]
async fn tries_are_shown_and_what_is_missing_is_sent_again_ten_times() {
    let (world, client, id) = ended(&[200, 403, 500, 410]).await;
    assert_eq!(client.receive(&world).await, "glTF ply hook hook");
    let resend = async || world.act(Method::POST, &id, "/webhook", "").await;
    resend().await;
    assert_eq!(client.receive(&world).await, "ply hook");
    let task = resend().await.json();
    let statuses: Value =
        task["webhook"]["tries"].as_array().unwrap().iter().map(|tried| tried["status"].clone()).collect();
    assert_eq!(statuses, json!([500, 410, 200]));
    for count in 3..=11 {
        assert_eq!(resend().await.status, if count <= 10 { 202 } else { 403 });
    }
}

#[tokio::test]
async fn addresses_of_files_obey_the_rules_for_webhooks() {
    let world = world_with_webhooks(Arc::new(Client::default())).await;
    let long = |bytes: usize| format!("{:a<bytes$}", "https://client.example/");
    for (deliver, status) in [
        (json!({"splat.glb": long(6000)}), 202),
        (json!({"splat.glb": long(6001)}), 422),
        (json!({"splat.glb": "https://elsewhere.example/"}), 422),
        (json!({"mesh.fbx": long(30)}), 422),
        (json!(long(30)), 422),
    ] {
        assert_eq!(world.create(&json!({"prompt": "a robot", "deliver": deliver}), &[]).await.status, status);
    }
}
