//! `sn17-aws` from a folder like the unpacked archive, against the emulator. `cargo xtask test hosts` provides both.

#![expect(
    clippy::unwrap_used,
    clippy::print_stderr,
    reason = "a test fails where it cannot go on, and says why it is skipped"
)]

mod moving;
mod network;
mod operator;
mod production;
