//! The workers' own part: the function, how a fleet of loops ends, and whether the container file names what there is.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on fails there")]

mod aws;
mod containerfile;
mod drain;
mod function;
mod hostile;
mod judging;
mod program;
mod protection;
mod release;
mod world;
