//! Which SQS queue carries a message of the scoring queue or the judging queue.

use sn17_app::ports::Receipt;
use sn17_core::ledger::QueueName;

use super::consumers::Consumer;

/// What a clients' queue adds to the name, URL and ARN of its regular queue.
pub const CLIENTS_SUFFIX: &str = "-clients";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Lane {
    /// The queue of background work, and of clients' work while no worker has announced itself.
    Regular,
    /// The clients' queue beside the regular queue.
    Clients,
    /// The clients' scoring queue, for comparisons too. Each further queue would cost the Lambda function two executions.
    Function,
}

impl Lane {
    pub(super) const ALL: [Self; 3] = [Self::Regular, Self::Clients, Self::Function];

    /// Where a client's message goes while these consumers are online.
    pub(super) fn for_clients(queue: QueueName, online: &[Consumer]) -> Self {
        let has_scorer = online.contains(&Consumer::Scorer);
        // A container that scores would take the function's comparisons from their shared queue.
        let has_only_function = online.contains(&Consumer::Function) && !has_scorer;
        match queue {
            QueueName::Scoring if has_scorer => Self::Clients,
            QueueName::Judging if online.contains(&Consumer::Judge) => Self::Clients,
            QueueName::Scoring | QueueName::Judging if has_only_function => Self::Function,
            QueueName::Scoring | QueueName::Judging | QueueName::Timers => Self::Regular,
        }
    }

    /// Adds this lane to the receipt of a message that came through it.
    pub fn mark(self, receipt: &Receipt) -> Receipt {
        Receipt(format!("{}{}", self.prefix(), receipt.0))
    }

    pub(super) fn unmark(receipt: &Receipt) -> (Self, Receipt) {
        for lane in [Self::Clients, Self::Function] {
            if let Some(rest) = receipt.0.strip_prefix(lane.prefix()) {
                return (lane, Receipt(rest.to_owned()));
            }
        }
        (Self::Regular, receipt.clone())
    }

    const fn prefix(self) -> &'static str {
        match self {
            Self::Regular => "",
            Self::Clients => "clients/",
            Self::Function => "function/",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lanes(online: &[Consumer]) -> [Lane; 2] {
        assert_eq!(Lane::for_clients(QueueName::Timers, online), Lane::Regular);
        [QueueName::Scoring, QueueName::Judging].map(|queue| Lane::for_clients(queue, online))
    }

    #[test]
    fn clients_work_goes_only_where_a_worker_can_do_it() {
        assert_eq!(lanes(&[]), [Lane::Regular; 2]);
        assert_eq!(lanes(&[Consumer::Scorer]), [Lane::Clients, Lane::Regular]);
        assert_eq!(lanes(&[Consumer::Judge]), [Lane::Regular, Lane::Clients]);
        assert_eq!(lanes(&[Consumer::Function]), [Lane::Function; 2]);
        assert_eq!(lanes(&[Consumer::Function, Consumer::Scorer]), [Lane::Clients, Lane::Regular]);
    }

    #[test]
    fn a_receipt_keeps_its_lane() {
        let receipt = Receipt("scoring:clients/a=".to_owned());
        for lane in Lane::ALL {
            assert_eq!(Lane::unmark(&lane.mark(&receipt)), (lane, receipt.clone()));
        }
    }
}
