//! The programs that take their work from SQS: as a Lambda [`function`], or as workers on machines of their own. Workers
//! have several loops over a queue, a shutdown within the time that remains when a machine is taken away, and a heartbeat.
//!
//! The loop and the child process that scores are in `sn17-jobs`, the judge in `sn17-llm`, the adapters in
//! `sn17-aws`.

pub mod duelist;
mod fleet;
pub mod function;
pub mod heartbeat;
pub mod logs;
mod minutes;
mod program;
mod protection;
mod release;
pub mod scorer;
mod timed;

pub use fleet::{DRAIN_SECS_DEFAULT, Fleet, FleetError, PROCESSES_MAX};
pub use heartbeat::Heartbeat;
pub use program::{Healthy, ProgramArgs, report};
pub use protection::TaskProtection;
pub use timed::Timed;
