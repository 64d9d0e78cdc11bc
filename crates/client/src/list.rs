//! A list in, named files out.
//!
//! [`source`] reads the rows. [`batch`] pairs them with the [`journal`]'s jobs and says what is left to do, [`run`] does it, and
//! [`report`] tells the outcome. A run may be killed at any point, so each step is in the journal before it is taken.

pub(crate) mod batch;
mod choices;
mod estimate;
pub(crate) mod folder;
mod item;
mod journal;
pub(crate) mod naming;
pub(crate) mod report;
pub(crate) mod row;
pub(crate) mod run;
mod save;
mod sheet;
pub(crate) mod source;
mod warnings;
