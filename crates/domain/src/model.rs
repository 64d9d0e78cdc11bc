//! The types of the domain, and the rules that need no store. Start with [`task`]. [`stored`] has the storage format.

pub mod activity;
pub mod backlog;
pub mod cost;
pub mod disk;
pub mod event;
pub mod failure_reason;
pub mod feedback;
pub mod fleet;
pub mod generated_images;
pub mod health;
pub mod id;
pub mod intake;
pub mod pull;
pub mod ranking;
pub mod record;
pub mod slowdown;
pub mod staged_splat;
pub mod staggering;
pub mod stored;
mod string_conversions;
pub mod task;
pub mod track_record;
pub mod triage;
pub mod work_class;
