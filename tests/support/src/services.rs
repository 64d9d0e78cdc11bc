//! One strict mock for each generator service.
//!
//! A service's module has only its routes and formats. [`MockService`] adds what all services share: keys, jobs, the bill,
//! injected faults and the record of requests.

mod backend;
pub mod comfyui;
pub mod common;
pub mod fal;
mod fault;
pub mod gradio;
mod http;
pub mod meshy;
pub mod replicate;
mod route;
mod server;
mod strict;
pub mod trellis_cpp;
pub mod tripo;

pub use backend::{Backend, Job, Status};
pub use fault::{Fault, UNKNOWN_ERROR};
pub use http::{Handled, Request, Response};
pub use route::{Role, Route};
pub use server::{KEY, MockService, Received};
pub use strict::{image, name_of_image};
