//! A worker protects its ECS task from scale-in while it holds a message.

use std::future::pending;
use std::net::Ipv4Addr;

use axum::extract::State;
use axum::http::StatusCode;
use axum::routing::put;
use axum::{Json, Router};
use serde::Deserialize;
use serde_json::{Value, json};
use sn17_gpu_workers::TaskProtection;
use tokio::net::TcpListener;
use tokio::sync::mpsc;

use crate::world::{World, in_time};

/// The path of `ECS_AGENT_URI` names the container.
const CONTAINER_PATH: &str = "/api/0a1b2c3d";
const TASK: &str = "arn:aws:ecs:us-east-1:000000000000:task/cluster/0a1b";
const EXPIRES_IN_MINUTES_MAX: u32 = 2880;

#[derive(Clone, Copy, Debug)]
enum Behaviour {
    Confirms,
    BlocksForDeployment,
    DeniesAccess,
    Hangs,
}

/// A request as AWS documents it. Axum rejects other methods, content types and fields.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase", deny_unknown_fields)]
struct Request {
    protection_enabled: bool,
    expires_in_minutes: Option<u32>,
}

/// A mock of the ECS agent.
struct Agent {
    uri: String,
    /// The states that valid requests have asked for.
    requested: mpsc::UnboundedReceiver<bool>,
}

impl Agent {
    async fn start(behaviour: Behaviour) -> Self {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await.unwrap();
        let uri = format!("http://{}{CONTAINER_PATH}", listener.local_addr().unwrap());
        let (sender, requested) = mpsc::unbounded_channel();
        let path = format!("{CONTAINER_PATH}/task-protection/v1/state");
        let router = Router::new().route(&path, put(respond)).with_state((behaviour, sender));
        tokio::spawn(axum::serve(listener, router).into_future());
        Self { uri, requested }
    }

    async fn next_request(&mut self) -> bool {
        in_time(self.requested.recv()).await.unwrap()
    }
}

async fn respond(
    State((behaviour, requested)): State<(Behaviour, mpsc::UnboundedSender<bool>)>,
    Json(request): Json<Request>,
) -> (StatusCode, Json<Value>) {
    let error = |code: &str| Json(json!({ "error": { "Arn": TASK, "Code": code, "Message": "refused" } }));
    let is_valid = |minutes| request.protection_enabled && (1..=EXPIRES_IN_MINUTES_MAX).contains(&minutes);
    if !request.expires_in_minutes.is_none_or(is_valid) {
        return (StatusCode::BAD_REQUEST, error("InvalidParameterException"));
    }
    requested.send(request.protection_enabled).unwrap();
    let body = match behaviour {
        Behaviour::Confirms => {
            json!({ "protection": { "ProtectionEnabled": request.protection_enabled, "TaskArn": TASK } })
        }
        Behaviour::BlocksForDeployment => {
            json!({ "failure": { "Arn": TASK, "Reason": "DEPLOYMENT_BLOCKED" } })
        }
        Behaviour::DeniesAccess => return (StatusCode::BAD_REQUEST, error("AccessDeniedException")),
        Behaviour::Hangs => pending().await,
    };
    (StatusCode::OK, Json(body))
}

#[tokio::test]
async fn the_task_is_protected_until_the_last_message_has_left() {
    let (mut world, mut agent) = (World::new(), Agent::start(Behaviour::Confirms).await);
    world.submit(1).await;
    world.submit(2).await;
    let fleet = world.start_protected(2, TaskProtection::new(&agent.uri).unwrap());
    world.begun().await;
    world.begun().await;
    assert!(agent.next_request().await);

    world.answers.add_permits(2);
    assert!(!agent.next_request().await);
    assert_eq!(world.backlog().await, 0);

    world.submit(3).await;
    assert!(agent.next_request().await, "the next message is protected again");
    fleet.tell().await;
    fleet.tell().await;
    fleet.ended().await.unwrap();
}

#[tokio::test]
async fn scoring_continues_when_the_agent_fails() {
    for behaviour in [Behaviour::BlocksForDeployment, Behaviour::DeniesAccess, Behaviour::Hangs] {
        let (mut world, mut agent) = (World::new(), Agent::start(behaviour).await);
        world.submit(1).await;
        world.submit(2).await;
        let fleet = world.start_protected(1, TaskProtection::new(&agent.uri).unwrap());
        world.begun().await;
        assert!(agent.next_request().await);
        world.answers.add_permits(1);
        world.begun().await;
        fleet.tell().await;
        world.answers.add_permits(1);
        fleet.ended().await.unwrap();
        assert!(world.is_settled(1).await && world.is_settled(2).await, "{behaviour:?}");
    }
}
