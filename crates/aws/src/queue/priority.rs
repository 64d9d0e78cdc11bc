//! The queue port of a competition, in which clients' work has SQS queues of its own (`docs/design/overload.md`).

use async_trait::async_trait;
use aws_sdk_sqs::Client;
use sn17_app::Host;
use sn17_app::ports::{Delivery, PortResult, Queue, Receipt, WorkClass};
use sn17_core::UnixMs;
use sn17_core::ledger::{Effect, QueueName};
use tokio::sync::Mutex;

use super::consumers::{Consumer, Consumers};
use super::lane::{CLIENTS_SUFFIX, Lane};
use super::messages::BATCH_MAX;
use super::{LETTER_SECS, LETTERS_WAIT_SECS, SqsQueue};
use crate::queue_urls::QueueUrls;

/// How long an idle worker waits at one queue before it turns to the other. SQS cannot wait at two.
const TURN_SECS: u32 = 1;
/// A request that does not wait can miss a message. A worker that polls less often than this therefore waits at the clients'
/// queue. A faster worker soon asks again, and would lose throughput by waiting.
const RARE_POLL_MS: u64 = 2_000;
/// Maximum number of batches of stranded messages that one sweep moves from each queue.
const STRANDED_BATCHES_MAX: usize = 10;
const PRIORITISED: [QueueName; 2] = [QueueName::Scoring, QueueName::Judging];

#[derive(Debug)]
pub struct PriorityQueue {
    regular: SqsQueue,
    clients: SqsQueue,
    function: SqsQueue,
    consumers: Consumers,
    /// Only one loop of a process polls a queue at a time, so that idle loops cost nothing. The locks are fair, and hold
    /// the end of the last poll.
    polling_scoring: Mutex<Option<UnixMs>>,
    polling_judging: Mutex<Option<UnixMs>>,
}

impl PriorityQueue {
    /// `urls` are those of the regular queues.
    pub fn new(client: Client, urls: QueueUrls, consumers: Consumers, host: Host) -> Self {
        let clients = QueueUrls {
            scoring: format!("{}{CLIENTS_SUFFIX}", urls.scoring),
            judging: urls.judging.as_ref().map(|url| format!("{url}{CLIENTS_SUFFIX}")),
            ..QueueUrls::default()
        };
        let function = QueueUrls { judging: Some(clients.scoring.clone()), ..clients.clone() };
        Self {
            clients: SqsQueue::new(client.clone(), clients, host.clone()),
            function: SqsQueue::new(client.clone(), function, host.clone()),
            regular: SqsQueue::new(client, urls, host),
            consumers,
            polling_scoring: Mutex::default(),
            polling_judging: Mutex::default(),
        }
    }

    /// Like [`SqsQueue::send_all`], but sends clients' work to the clients' queues if workers read those.
    pub async fn send_all(&self, messages: &[(Effect, WorkClass)]) -> Vec<PortResult<()>> {
        let online = if messages.iter().any(has_priority) { self.online_or_none().await } else { Vec::new() };
        let mut outcomes: Vec<PortResult<()>> = vec![Ok(()); messages.len()];
        for lane in Lane::ALL {
            let (positions, effects) = in_lane(lane, messages, &online);
            let sent = Box::pin(self.lane(lane).send_all(&effects)).await;
            for (position, outcome) in positions.into_iter().zip(sent) {
                outcomes[position] = outcome;
            }
        }
        outcomes
    }

    /// Whether a container that scores has recently announced itself.
    pub async fn has_scoring_container(&self) -> PortResult<bool> {
        Ok(self.consumers.online().await?.contains(&Consumer::Scorer))
    }

    /// Moves messages from clients' queues that no worker reads any more to the regular queues.
    pub async fn return_stranded(&self) -> PortResult<()> {
        for queue in PRIORITISED {
            if self.clients.backlog(queue).await? == 0 {
                continue;
            }
            let url = self.clients.url(queue)?;
            let lane = Lane::for_clients(queue, &self.consumers.online().await?);
            if self.lane(lane).url(queue)? != url {
                Box::pin(self.move_to_regular(url)).await?;
            }
        }
        Ok(())
    }

    async fn move_to_regular(&self, url: &str) -> PortResult<()> {
        for _ in 0..STRANDED_BATCHES_MAX {
            let messages =
                self.clients.receive_messages(url, BATCH_MAX, LETTER_SECS, LETTERS_WAIT_SECS).await?;
            if messages.is_empty() {
                break;
            }
            tracing::info!(count = messages.len(), "moving clients' messages to the regular queues");
            // The function's queue holds both kinds of messages.
            for queue in PRIORITISED {
                self.regular.move_letters(queue, url, &messages).await.1?;
            }
        }
        Ok(())
    }

    const fn lane(&self, lane: Lane) -> &SqsQueue {
        match lane {
            Lane::Regular => &self.regular,
            Lane::Clients => &self.clients,
            Lane::Function => &self.function,
        }
    }

    async fn online_or_none(&self) -> Vec<Consumer> {
        self.consumers.online().await.unwrap_or_else(|error| {
            tracing::warn!(%error, "clients' work has no priority for now");
            Vec::new()
        })
    }

    fn secs_until(&self, until: UnixMs) -> u32 {
        u32::try_from((until.ms_since(self.regular.now()) + 500) / 1000).unwrap_or(u32::MAX)
    }

    /// Polls the clients' queue and the regular queue in turn, each at least once.
    async fn poll(
        &self,
        queue: QueueName,
        consumer: Consumer,
        max: usize,
        visibility_secs: u32,
        until: UnixMs,
        last_poll: Option<UnixMs>,
    ) -> PortResult<Vec<Delivery>> {
        let polls_rarely = last_poll.is_some_and(|last| self.regular.now().ms_since(last) >= RARE_POLL_MS);
        let mut wait_secs = if polls_rarely { self.secs_until(until).min(TURN_SECS) } else { 0 };
        loop {
            let mut deliveries = self.clients.receive(queue, max, visibility_secs, wait_secs).await?;
            self.consumers.announce(consumer).await;
            for delivery in &mut deliveries {
                delivery.receipt = Lane::Clients.mark(&delivery.receipt);
                delivery.has_priority = true;
            }
            if deliveries.is_empty() {
                wait_secs = self.secs_until(until).min(TURN_SECS);
                deliveries = self.regular.receive(queue, max, visibility_secs, wait_secs).await?;
            }
            if !deliveries.is_empty() || max == 0 || self.secs_until(until) == 0 {
                return Ok(deliveries);
            }
        }
    }
}

#[async_trait]
impl Queue for PriorityQueue {
    /// Uses the regular queue. A competition's new work comes from the table's stream, through [`Self::send_all`].
    async fn send(&self, effect: Effect, not_before: Option<UnixMs>) -> PortResult<()> {
        self.regular.send(effect, not_before).await
    }

    async fn send_again(&self, delivery: &Delivery, not_before: UnixMs) -> PortResult<()> {
        let (lane, _) = Lane::unmark(&delivery.receipt);
        self.lane(lane).send(delivery.effect, Some(not_before)).await
    }

    async fn receive(
        &self,
        queue: QueueName,
        max: usize,
        visibility_secs: u32,
        wait_secs: u32,
    ) -> PortResult<Vec<Delivery>> {
        let (consumer, polling) = match queue {
            QueueName::Scoring => (Consumer::Scorer, &self.polling_scoring),
            QueueName::Judging => (Consumer::Judge, &self.polling_judging),
            QueueName::Timers => return self.regular.receive(queue, max, visibility_secs, wait_secs).await,
        };
        let until = self.regular.now().plus_secs(wait_secs.into());
        let mut last_poll = polling.lock().await;
        if wait_secs > 0 && self.secs_until(until) == 0 {
            return Ok(Vec::new());
        }
        let deliveries = self.poll(queue, consumer, max, visibility_secs, until, *last_poll).await;
        *last_poll = Some(self.regular.now());
        deliveries
    }

    async fn extend(&self, receipt: &Receipt, visibility_secs: u32) -> PortResult<()> {
        let (lane, receipt) = Lane::unmark(receipt);
        self.lane(lane).extend(&receipt, visibility_secs).await?;
        self.consumers.renew().await;
        Ok(())
    }

    async fn ack(&self, receipt: &Receipt) -> PortResult<()> {
        let (lane, receipt) = Lane::unmark(receipt);
        self.lane(lane).ack(&receipt).await
    }

    async fn backlog(&self, queue: QueueName) -> PortResult<u64> {
        let clients = if PRIORITISED.contains(&queue) { self.clients.backlog(queue).await? } else { 0 };
        Ok(clients + self.regular.backlog(queue).await?)
    }

    async fn waiting(&self, queue: QueueName) -> PortResult<u64> {
        let clients = if PRIORITISED.contains(&queue) { self.clients.waiting(queue).await? } else { 0 };
        Ok(clients + self.regular.waiting(queue).await?)
    }

    async fn clients_backlog(&self, queue: QueueName) -> PortResult<u64> {
        let lane = Lane::for_clients(queue, &self.online_or_none().await);
        self.lane(lane).backlog(queue).await
    }

    /// A worker's role may not list the consumers, so the lane comes from the receipt.
    async fn backlog_beside(&self, delivery: &Delivery) -> PortResult<u64> {
        let (lane, _) = Lane::unmark(&delivery.receipt);
        self.lane(lane).backlog(delivery.effect.queue()).await
    }

    async fn dead_letters(&self, queue: QueueName, max: usize) -> PortResult<Vec<Effect>> {
        self.regular.dead_letters(queue, max).await
    }

    async fn count_dead_letters(&self, queue: QueueName, max: usize) -> PortResult<usize> {
        self.regular.count_dead_letters(queue, max).await
    }

    /// Uses the regular queue. No client waits for a dead letter, whose submission the sweep has already handled.
    async fn redrive(&self, queue: QueueName) -> PortResult<usize> {
        self.regular.redrive(queue).await
    }
}

fn has_priority((effect, class): &(Effect, WorkClass)) -> bool {
    *class == WorkClass::Client && PRIORITISED.contains(&effect.queue())
}

/// The positions and effects of the messages that go to `lane`.
fn in_lane(lane: Lane, messages: &[(Effect, WorkClass)], online: &[Consumer]) -> (Vec<usize>, Vec<Effect>) {
    let chosen = messages.iter().enumerate().filter(|(_, (effect, class))| match class {
        WorkClass::Client => lane == Lane::for_clients(effect.queue(), online),
        WorkClass::Background => lane == Lane::Regular,
    });
    chosen.map(|(position, (effect, _))| (position, *effect)).unzip()
}
