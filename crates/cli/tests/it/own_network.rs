//! `serve --generator`, with a guest from another home folder.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on fails there")]

use std::io::{BufRead as _, BufReader};
use std::process::{Child, Stdio};

use crate::user::User;

/// It is killed when this is dropped.
struct Running(Child);

impl Drop for Running {
    fn drop(&mut self) {
        let _ = (self.0.kill(), self.0.wait());
    }
}

/// Returns the last line of its summary too.
fn serve(operator: &User) -> (Running, String) {
    serve_with(operator, "--generator builtin:procedural --simulate")
}

fn serve_with(operator: &User, options: &str) -> (Running, String) {
    let mut command = operator.command(&format!("serve --listen 127.0.0.1:0 {options}"));
    let mut server = Running(command.stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap());
    let lines = BufReader::new(server.0.stdout.as_mut().unwrap()).lines();
    let next = lines.map(Result::unwrap).find(|line| line.starts_with("  next")).unwrap();
    (server, next)
}

#[test]
fn one_command_is_a_network_that_guests_join_and_that_outlasts_a_kill() {
    let (operator, guest) = (User::new(), User::new());
    let (server, _) = serve(&operator);
    operator.is_told("make 'a red robot'", 0, &["by miner procedural"]);

    let line = String::from_utf8(operator.run("invite Zoë").stdout).unwrap();
    let join = format!("{} --procedural --submissions 0", line.trim().strip_prefix("sn17 ").unwrap());
    guest.is_told(&join, 0, &["joined https://127.0.0.1"]);
    User::new().is_told(&join, 1, &["works only once"]);
    let mut link: sn17_wire::members::JoinLink = line.parse().unwrap();
    link.certificate = Some([0; 32]);
    guest.is_told(&format!("miner --procedural --join {link}"), 1, &["certificate is not the link's"]);

    drop(server);
    let elsewhere = r#"{"url": "https://elsewhere.example", "key": "k"}"#;
    operator.write(".config/sn17/login.json", elsewhere);
    let (_server, next) = serve(&operator);
    operator.is_told("miners list", 0, &["Zoë"]);
    operator.is_told("miners remove Zoë", 0, &["removed"]);
    let url = next.split(' ').find(|word| word.starts_with("http")).unwrap();
    operator.is_told(&format!("make 'a chair' --url {url}"), 0, &["by miner procedural\n"]);
    assert_eq!(std::fs::read_to_string(operator.path(".config/sn17/login.json")).unwrap(), elsewhere);
}

#[test]
#[ignore = "makes meshes on a running network; `cargo xtask ci long` runs it"]
fn a_generators_own_mesh_reaches_the_client_and_a_backup() {
    let user = User::new();
    user.write("a.obj", "v 0 0 0\nv 1 0 0\nv 0 1 0\nv 0 0 1\nf 1 3 2\nf 1 2 4\nf 1 4 3\nf 2 3 4\n");
    user.write("policy.json", r#"{"on_demand": {"absent_secs": 300}, "submissions": {"threshold": 0}}"#);
    user.is_told("spz mesh a.obj own.glb --triangles 200", 0, &["triangles"]);
    let _server = serve_with(
        &user,
        r#"--models synthetic --policy policy.json --generator "/bin/sh -c '/bin/cat own.glb' {prompt}""#,
    );
    user.is_told("make 'a pyramid' --mesh --keep -o fetched.glb", 0, &["this is the generator's own mesh"]);
    user.is_told("backup saved", 0, &["saved"]);
    let kept = std::fs::read_dir(user.path("saved/blobs/kept")).unwrap().next().unwrap().unwrap().path();
    let [own, fetched, saved] = [user.path("own.glb"), user.path("fetched.glb"), kept.join("1.original.glb")]
        .map(|file| std::fs::read(file).unwrap());
    assert!(own == fetched && own == saved);
}
