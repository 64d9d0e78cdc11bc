//! The binary as cargo builds it. What it does is the black-box suite's to test; that there is a test here makes cargo
//! build the binary with the tests of the workspace, once and with the same features.

#[cfg(unix)]
mod bench;
#[cfg(unix)]
mod choices;
#[cfg(unix)]
mod devices;
#[cfg(unix)]
mod duel;
#[cfg(unix)]
mod failure_matrix;
#[cfg(unix)]
mod first_object;
#[cfg(unix)]
mod full_queue;
#[cfg(unix)]
mod key_files;
#[cfg(unix)]
mod library_export;
#[cfg(unix)]
mod lists;
#[cfg(unix)]
mod mistakes;
#[cfg(unix)]
mod models;
#[cfg(unix)]
mod names;
mod operator_mistakes;
#[cfg(unix)]
mod own_network;
#[cfg(unix)]
mod paid_queue;
#[cfg(unix)]
mod paths;
#[cfg(unix)]
mod secrets;
#[cfg(unix)]
mod service_manager;
#[cfg(unix)]
mod source_meshes;
#[cfg(unix)]
mod stopping;
#[cfg(unix)]
mod teams;
#[cfg(unix)]
mod trash;
#[cfg(unix)]
mod trusted;
#[cfg(unix)]
mod user;
#[cfg(unix)]
mod views;

use std::io::Read as _;
use std::net::TcpListener;
use std::process::{Command, Stdio};

use sn17_splat::SpzDialect;
use sn17_splat::procedural::Quality;

#[test]
fn it_says_its_version() {
    let output = Command::new(env!("CARGO_BIN_EXE_sn17")).arg("--version").output().unwrap();
    let expected = format!("sn17 {}\n", env!("CARGO_PKG_VERSION"));
    assert_eq!(String::from_utf8(output.stdout).unwrap(), expected);
}

/// It would make an identifier for the machine in its cache folder.
#[cfg(unix)]
#[test]
fn onnx_runtime_reports_to_nobody() {
    let home = tempfile::tempdir().unwrap();
    let models = home.path().join("models");
    sn17_models::synthetic::write(&models).unwrap();
    let library = sn17_score::runtime::ensure_library().unwrap();
    let mut command = Command::new(env!("CARGO_BIN_EXE_sn17"));
    command.args(["models", "check", "--json"]).arg(&models);
    let output =
        command.env_clear().env("HOME", home.path()).env("ORT_DYLIB_PATH", library).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    assert_eq!(std::fs::read_dir(home.path()).unwrap().count(), 1, "the models alone");
}

/// Nobody has named any models, and Hugging Face cannot be reached.
#[cfg(unix)]
#[test]
fn without_a_network_scores_are_synthetic_only_on_request() {
    let home = tempfile::tempdir().unwrap();
    let splat = home.path().join("robot.spz");
    let robot = sn17_splat::procedural::object("a red wooden robot", Quality::Intact, 17);
    std::fs::write(&splat, sn17_splat::encode_spz(&robot, SpzDialect::Network, 1).unwrap()).unwrap();
    let closed = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
    let mut command = Command::new(env!("CARGO_BIN_EXE_sn17"));
    command.arg("score").arg(&splat).args(["--json", "--prompt", "a red wooden robot"]);
    command.env_clear().env("HOME", home.path()).env("HF_ENDPOINT", format!("http://{closed}"));
    command.env("ORT_DYLIB_PATH", sn17_score::runtime::ensure_library().unwrap());
    let ended = command.output().unwrap();
    let said = String::from_utf8(ended.stderr).unwrap();
    assert!(
        !ended.status.success() && ended.stdout.is_empty() && said.contains("--models synthetic"),
        "{said}"
    );
    let result = String::from_utf8(command.args(["--models", "synthetic"]).output().unwrap().stdout).unwrap();
    assert!(result.contains(r#""synthetic":true"#), "{result}");
}

/// `docker run --env-file` passes on quotes, comments and the carriage returns of Windows.
#[cfg(unix)]
#[test]
fn a_mistaken_variable_is_refused_by_its_name() {
    for (name, value, words) in [
        ("SN17_DATA", "\"data\"", "SN17_DATA has quotes"),
        ("SN17_DATA", "data\r", "SN17_DATA has whitespace"),
        ("SN17_DATA", "data # mine", "SN17_DATA has a comment"),
        ("export SN17_DATA", "data", "SN17_DATA has other characters"),
        ("SN17_PRIVATE_WEBHOOKS", "perhaps", "invalid value '***' for 'SN17_PRIVATE_WEBHOOKS'"),
    ] {
        let mut user = user::new_user();
        user.set_variable(name, value);
        user.is_told("serve --listen 127.0.0.1:0 --simulate", 2, &[words]);
        user.is_told("--version", 0, &[]);
        assert!(user.files("").is_empty(), "{name}={value}");
    }
}

/// `SN17_NO_WORKER` conflicts with `--simulate`.
#[cfg(unix)]
#[test]
fn an_empty_variable_and_a_switch_that_is_off_count_as_unset() {
    let mut user = user::new_user();
    for name in ["SN17_DATA", "SN17_POLICY", "SN17_JUDGE_URL", "SN17_PEERS", "SN17_COMPETITION", "RUST_LOG"] {
        user.set_variable(name, "");
    }
    user.set_variable("SN17_NO_WORKER", "0");
    user.set_variable("SN17_SIMULATE", "yes");
    let mut network = user.serve("");
    // The user's proxy cannot be reached, so the command must bypass it for this machine.
    user.set_variable("SN17_ADMIN_KEY", user.admin_key() + "\n");
    user.stdout(&format!("keys list --url {}", network.url));
    network.process.signal("TERM");
    network.process.wait();
    assert!(network.process.stderr().contains(" INFO "), "the default log level applies");
}

/// As with `sn17 … | head`: the script is longer than a pipe holds, and nobody reads it to its end.
#[test]
fn it_ends_quietly_when_nobody_reads_on() {
    let mut command = Command::new(env!("CARGO_BIN_EXE_sn17"));
    let mut child =
        command.args(["completions", "bash"]).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    let mut start = [0; 6];
    child.stdout.take().unwrap().read_exact(&mut start).unwrap();
    assert_eq!(&start, b"_sn17(");
    let ended = child.wait_with_output().unwrap();
    assert!(ended.status.success() && ended.stderr.is_empty(), "{ended:?}");
}

/// As with a full disk. `/dev/full` is Linux's.
#[cfg(target_os = "linux")]
#[test]
fn what_cannot_be_printed_is_an_error() {
    let full = std::fs::File::options().write(true).open("/dev/full").unwrap();
    let mut command = Command::new(env!("CARGO_BIN_EXE_sn17"));
    let ended = command.args(["completions", "bash"]).stdout(full).output().unwrap();
    let said = String::from_utf8(ended.stderr).unwrap();
    assert_eq!(said, "error: cannot write to standard output: No space left on device\n");
    assert_eq!(ended.status.code(), Some(1));
}
