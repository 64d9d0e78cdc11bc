//! Processes the scoring queue and the judging queue: scores submissions and has a judge compare results.
//!
//! [`work_off`] leases messages from a queue of this process and settles what they ask for; [`work_off_remotely`] does the
//! same with a queue that several machines share, and [`work_on`] with one message that a function is invoked for.
//!
//! Scores are computed by a [`Scorer`](sn17_app::Scorer), normally a [`ScoringProcess`]: a child process that runs the
//! same program and enters at [`run_child`]. The child renders and [`measure`](measure())s, and has no access to the
//! ledger, the blobs or the policy.

mod built_in_judge;
mod capacity;
mod child;
mod close_up;
mod cuda;
mod device_check;
mod device_report;
mod devices;
mod drawing;
mod environment;
mod error;
mod evaluation;
mod exhibit;
mod graphics;
mod invocation;
mod judge_deadline;
mod lease;
mod lease_loop;
mod measure;
mod messages;
mod nvidia;
mod original;
mod pool;
mod ranking;
mod renderer_check;
mod scoring_process;
mod stage_times;
mod thumbnail;
mod turntable;
mod utilisation;
mod validity;
mod wanted;
mod work;

pub use built_in_judge::BuiltInJudge;
pub use child::{ChildArgs, run as run_child};
pub use cuda::NoCuda;
pub use device_check::{DeviceCheckArgs, check_required_devices};
pub use devices::{DeviceArgs, ModelGraphs, ModelProvider, RendererChoice};
pub use error::JobError;
pub use evaluation::{measure_by_each, measure_for_each, measure_grid, measure_on_demand_by_each};
pub use graphics::NoGpu;
pub use invocation::{Invocation, work_on};
pub use lease::Message;
pub use lease_loop::{Remote, work_off, work_off_remotely};
pub use measure::{measure, measure_by_stage};
pub use messages::Ready;
pub use original::check_original;
pub use pool::{PoolArgs, ScoringPool};
pub use scoring_process::ScoringProcess;
pub use validity::check_validity;
pub use work::Work;
