//! Every set of vectors and an eventful season, natively and in WASM runtimes.

mod hosts;
mod runtime;
mod season;

use runtime::Runtime;
use sn17_wasm_vectors::Tally;

/// All that a program may import besides `LOCK_CLOCK`: arguments, standard output and an exit status. Rust's standard library
/// asks for the environment as well.
const CONSOLE: [&str; 6] =
    ["args_get", "args_sizes_get", "environ_get", "environ_sizes_get", "fd_write", "proc_exit"];
/// Every program imports this function, because the C library's locks can wait with a timeout.
const LOCK_CLOCK: &str = "clock_time_get";
/// Parts of the mangled names of `Instant::now` and `SystemTime::now`, which are linked only into a program that calls them.
const CLOCK_SYMBOLS: [&str; 2] = ["7Instant3now", "10SystemTime3now"];
/// Part of a mangled name that every Rust program has.
const START_SYMBOL: &str = "3std2rt10lang_start";

#[track_caller]
fn check_native(tally: &Tally) {
    assert!(tally.checks > 0, "the set makes no checks");
    assert!(
        tally.failures.is_empty(),
        "{} of {} failed: {:#?}",
        tally.failures.len(),
        tally.checks,
        tally.failures
    );
}

#[track_caller]
fn check_wasm(name: &str) {
    let program = runtime::program(name);
    Runtime::wasmtime().run(&program, &[]);
    // Only this runtime fails a read of the clock, which C code can make without any of `CLOCK_SYMBOLS`.
    Runtime::node().run(&program, &[]);
}

/// A program that read a clock, or imported randomness or a mathematical function, could decide differently on another host.
#[test]
#[ignore = "needs the WASM programs; `cargo xtask ci tools` runs it"]
fn programs_ask_their_host_for_a_console_alone() {
    for name in ["glicko", "cooldown", "spz", "sr25519", "season"] {
        let program = runtime::program(name);
        let mut imports = runtime::imports(&program);
        imports.remove(LOCK_CLOCK);
        assert!(imports.contains("fd_write"), "{name}: {imports:?}");
        let more: Vec<_> = imports.iter().filter(|import| !CONSOLE.contains(&import.as_str())).collect();
        assert!(more.is_empty(), "{name} asks for {more:?}");
        assert!(runtime::has_symbol(&program, START_SYMBOL), "{name} has no symbol names");
        for symbol in CLOCK_SYMBOLS {
            assert!(!runtime::has_symbol(&program, symbol), "{name} reads a clock with {symbol}");
        }
    }
}

#[test]
fn glicko_native() {
    check_native(&sn17_wasm_vectors::glicko());
}

#[test]
#[ignore = "needs the WASM programs, Wasmtime and Node.js; `cargo xtask ci tools` runs it"]
fn glicko_wasm() {
    check_wasm("glicko");
}

#[test]
fn cooldown_native() {
    check_native(&sn17_wasm_vectors::cooldown());
}

#[test]
#[ignore = "needs the WASM programs, Wasmtime and Node.js; `cargo xtask ci tools` runs it"]
fn cooldown_wasm() {
    check_wasm("cooldown");
}

#[test]
fn spz_native() {
    check_native(&sn17_wasm_vectors::spz());
}

#[test]
#[ignore = "needs the WASM programs, Wasmtime and Node.js; `cargo xtask ci tools` runs it"]
fn spz_wasm() {
    check_wasm("spz");
}

#[test]
fn sr25519_native() {
    check_native(&sn17_wasm_vectors::sr25519());
}

#[test]
#[ignore = "needs the WASM programs, Wasmtime and Node.js; `cargo xtask ci tools` runs it"]
fn sr25519_wasm() {
    check_wasm("sr25519");
}
