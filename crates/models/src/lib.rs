//! Makes folders of models, which [`sn17_score`] runs.
//!
//! * [`open`] makes the set that is used by default, of networks that anybody may download and use.
//! * [`export()`](export::export) converts the original's networks with `PyTorch`.
//! * [`synthetic`] writes small graphs that compute from pixels and tokens. Their results are always labelled as synthetic.
//!
//! [`sets`] keeps them in the user's cache, once for all networks of this user.

pub mod download;
pub mod export;
mod files;
mod graph;
mod onnx;
pub mod open;
mod place;
mod progress_line;
pub mod sets;
pub mod synthetic;

pub use files::WriteError;
pub use place::PlaceError;
pub use progress_line::{ProgressLine, for_scoring};
pub use sets::{Choice, SetError};
