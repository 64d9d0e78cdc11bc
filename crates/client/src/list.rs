//! Turns a list into named files.
//!
//! [`source`] reads the rows, and a [`run`] generates and saves them. Where the network has batches, the network decides what each
//! row needs ([`batch`]). Elsewhere, the output folder's [`journal`] decides ([`unbatched`], [`polling`]). Both share [`save`] and
//! [`report`]. A run may be killed at any point.

mod batch;
mod batch_state;
mod choices;
pub(crate) mod command;
mod file_names;
pub(crate) mod folder;
mod item;
mod journal;
pub(crate) mod naming;
mod pace;
mod polling;
mod previous;
mod receipts;
mod rejection_state;
mod rejections;
pub(crate) mod report;
mod rounds;
mod row;
pub(crate) mod run;
mod save;
mod shared_files;
mod sheet;
pub(crate) mod source;
mod unbatched;
mod warnings;
