//! A client for language models behind OpenAI-compatible endpoints, and two uses of it: the judge of duels and the
//! generators of prompts. Also [`Moderation`], which asks such an endpoint whether a prompt is acceptable.
//!
//! [`Chat`] requests chat completions from an [`Endpoint`], with limits on time, size, tries, rate and cost.
//! [`OpenAiJudge`] uses it to ask which of two splats is worse, and [`generators`] use it to write prompts.

mod answer;
mod api_key;
mod backoff;
mod chat;
mod client;
mod completion;
mod context;
mod daily_budget;
mod endpoint;
mod extra_body;
mod gate;
pub mod generators;
mod judge;
mod moderation;
mod parameters;
mod reasoning;
mod request;
mod server_message;
mod transport;
mod usage;

pub use api_key::without_key;
pub use chat::{BUDGET_USED_UP, Chat, ChatError};
pub use client::{of as json_client, with_sources};
pub use completion::Completion;
pub use daily_budget::{DailyBudget, TOKENS_PER_DAY_MIN};
pub use endpoint::{Endpoint, EndpointError};
pub use extra_body::ExtraBody;
pub use judge::{JudgeArgs, OpenAiJudge, QuestionForm};
pub use moderation::{Moderation, ModerationArgs};
pub use parameters::Parameter;
pub use request::{Content, Message, NotAPicture, Part, Request, Role, Schema};
pub use transport::Transport;
