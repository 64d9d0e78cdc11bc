//! What a deployment has that AWS charges for.

use std::collections::BTreeMap;

use crate::prices::{self, GB_SECOND, GB_SECOND_X86, HOURS, INVOCATION};

/// The resources of a template and of those nested in it, for some parameters.
#[derive(Clone, Debug, Default)]
pub struct Stack {
    /// The metrics that alarms watch, each of which is charged as an alarm.
    pub alarms: f64,
    pub dashboards: f64,
    pub secrets: f64,
    /// Queues that Lambda polls for a function.
    pub polled_queues: f64,
    /// By logical id.
    pub functions: BTreeMap<String, Function>,
    /// The services on ECS, by the name of their container.
    pub services: BTreeMap<String, Service>,
    /// Clusters that send Container Insights' metrics.
    pub watched_clusters: f64,
    pub load_balancers: f64,
    /// Elastic IP addresses.
    pub addresses: f64,
    pub log_days: f64,
    /// After how many days the blobs of a folder are deleted.
    pub blob_days: BTreeMap<String, f64>,
}

#[derive(Clone, Copy, Debug)]
pub struct Function {
    pub memory_mb: f64,
    pub is_arm: bool,
    /// Its invocations by a schedule in a month.
    pub scheduled: f64,
}

#[derive(Clone, Copy, Debug)]
pub struct Service {
    /// The containers that run while nothing waits.
    pub containers: f64,
    pub machine: Machine,
    /// The share of the containers after the first that run on Fargate Spot.
    pub spot_share: f64,
}

#[derive(Clone, Copy, Debug)]
pub enum Machine {
    Fargate { vcpus: f64, memory_gb: f64, is_arm: bool },
    Gpu { disk_gb: f64 },
}

/// The deployments that the page tells of.
#[derive(Clone, Debug)]
pub struct Stacks {
    /// With all defaults.
    pub lambda: Stack,
    /// These two with the built-in judge.
    pub fargate: Stack,
    pub gpu: Stack,
    /// `gpu` with the scoring function.
    pub gpu_and_function: Stack,
    /// `lambda` with the function that generates prompts.
    pub with_prompts: Stack,
    /// `lambda`, asking the chain.
    pub with_chain: Stack,
    /// That, setting weights.
    pub with_weights: Stack,
    /// `lambda` with hosted generators.
    pub with_generators: Stack,
    /// `fargate` and `gpu` with `WorkerMin=0`.
    pub fargate_stopped: Stack,
    pub gpu_stopped: Stack,
    /// With `Worker=none`.
    pub unscored: Stack,
    /// `fargate` with a vision model.
    pub with_model: Stack,
    pub front: Stack,
}

impl Stack {
    pub(super) fn function(&self, id: &str) -> Function {
        *self.functions.get(id).expect("the bill names functions of the template")
    }
}

impl Function {
    /// Dollars for being busy so long.
    pub(super) fn busy(self, secs: f64) -> f64 {
        if self.is_arm { GB_SECOND } else { GB_SECOND_X86 }.of(self.memory_mb / 1024.0 * secs)
    }

    /// Dollars for one invocation that takes so long.
    pub(super) fn invoked(self, secs: f64) -> f64 {
        INVOCATION.of(1.0) + self.busy(secs)
    }
}

impl Machine {
    /// The same on Fargate Spot, which does not reduce the price of the address.
    pub(super) fn a_spot_month(self) -> f64 {
        let address = HOURS * prices::ADDRESS.of(1.0);
        (self.a_month() - address) * prices::SPOT_SHARE_OF_PRICE + address
    }

    /// Dollars for a month of it, with its public address.
    pub(super) fn a_month(self) -> f64 {
        let (an_hour, disk) = match self {
            Self::Fargate { vcpus, memory_gb, is_arm } => {
                let [vcpu, memory] = if is_arm { prices::FARGATE_ARM } else { prices::FARGATE };
                (vcpu.of(vcpus) + memory.of(memory_gb), 0.0)
            }
            Self::Gpu { disk_gb } => (prices::GPU.of(1.0), prices::DISK.of(disk_gb)),
        };
        HOURS * (an_hour + prices::ADDRESS.of(1.0)) + disk
    }
}
