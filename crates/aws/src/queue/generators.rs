//! The queue that triggers the function of a stack's hosted generators.

use aws_sdk_sqs::Client;
use sn17_app::ports::PortResult;
use sn17_teams::decisions::stack_generator::schedule::Message;

use crate::clients::Clients;
use crate::error::port_error;

#[derive(Clone, Debug)]
pub struct GeneratorQueue {
    client: Client,
    url: String,
}

impl GeneratorQueue {
    pub fn new(clients: &Clients, url: String) -> Self {
        Self { client: clients.sqs(), url }
    }

    /// `None` if the stack has no generators.
    pub fn from_env(clients: &Clients) -> Option<Self> {
        let url = std::env::var("SN17_GENERATORS_QUEUE_URL").ok().filter(|url| !url.is_empty())?;
        Some(Self::new(clients, url))
    }

    pub async fn send(&self, message: &Message, delay_secs: u64) -> PortResult<()> {
        let body = serde_json::to_string(message).expect("a message has no maps");
        let request = self.client.send_message().queue_url(&self.url).message_body(body);
        let sent = request.delay_seconds(i32::try_from(delay_secs).unwrap_or(i32::MAX)).send().await;
        sent.map(drop).map_err(|error| port_error("wake the generators", &error))
    }
}
