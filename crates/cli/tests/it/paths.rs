//! Paths in every command: `~`, `-`, and outputs that cannot be written.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

use sn17_splat::procedural::{Quality, object};

/// A folder of work with `robot.spz`, and a home folder beside it.
struct Place(tempfile::TempDir);

impl Place {
    fn new() -> anyhow::Result<Self> {
        let place = Self(tempfile::tempdir()?);
        ["work", "home"].into_iter().try_for_each(|name| fs::create_dir(place.path(name)))?;
        let robot = object("a red robot", Quality::Noisy, 17);
        fs::write(place.path("work/robot.spz"), sn17_splat::Export::SpzV2.encode(&robot)?)?;
        Ok(place)
    }

    fn path(&self, name: impl AsRef<Path>) -> PathBuf {
        self.0.path().join(name)
    }

    fn run(&self, line: &str) -> std::io::Result<Output> {
        let mut command = Command::new(env!("CARGO_BIN_EXE_sn17"));
        command.args(line.split(' ')).current_dir(self.path("work"));
        command.env_clear().env("HOME", self.path("home")).output()
    }

    /// What a command says that fails.
    fn refusal(&self, line: &str) -> anyhow::Result<String> {
        let ended = self.run(line)?;
        anyhow::ensure!(!ended.status.success(), "`{line}` has succeeded");
        Ok(String::from_utf8(ended.stderr)?)
    }
}

#[test]
fn a_tilde_is_the_home_folder() {
    let place = Place::new().unwrap();
    for (line, made) in [
        ("spz convert robot.spz ~/robot.ply", "robot.ply"),
        ("render ~/robot.ply --size 32 --output=$HOME/robot.png", "robot.png"),
        ("miner new-key ~/key.json", "key.json"),
        ("manual ~", "sn17.1"),
    ] {
        let ended = place.run(line).unwrap();
        assert!(ended.status.success() && place.path("home").join(made).is_file(), "{line}: {ended:?}");
    }
    for line in [
        "keys list --data=~/none",
        "keys --data=~/none list",
        "score robot.spz --prompt robot --models=~/none",
    ] {
        let said = place.refusal(line).unwrap();
        assert!(said.contains(place.path("home/none").to_str().unwrap()), "{line}: {said}");
    }
    assert_eq!(fs::read_dir(place.path("work")).unwrap().count(), 1);
}

#[test]
fn a_folder_that_a_release_has_made_under_a_tilde_is_still_used() {
    let place = Place::new().unwrap();
    fs::create_dir_all(place.path("work/~/man")).unwrap();
    let said = String::from_utf8(place.run("manual ~/man").unwrap().stderr).unwrap();
    assert!(said.contains("is read as `./~/man`") && place.path("work/~/man/sn17.1").is_file(), "{said}");
}

#[test]
fn a_dash_is_standard_output_or_refused() {
    let place = Place::new().unwrap();
    for (line, ending) in
        [("spz convert robot.spz OUT --to ply", "ply"), ("render robot.spz --size 32 -o OUT", "png")]
    {
        let file = format!("../home/robot.{ending}");
        place.run(&line.replace("OUT", &file)).unwrap();
        let printed = place.run(&line.replace("OUT", "-")).unwrap().stdout;
        assert!(printed == fs::read(place.path("work").join(file)).unwrap(), "{line}");
    }
    for line in ["miner new-key -", "manual -", "backup -", "prompts generate --bundled --out -"] {
        assert!(
            place.refusal(line).unwrap().contains("standard input and output cannot be used here"),
            "{line}"
        );
    }
    assert_eq!(fs::read_dir(place.path("work")).unwrap().count(), 1);
}

/// The inputs are missing too: a command that began its work would say that instead.
#[test]
fn an_output_is_tried_before_the_work() {
    let place = Place::new().unwrap();
    for line in [
        "render none.spz -o robot.spz/a.png",
        "spz convert none.spz robot.spz/a.glb",
        "spz convert none.spz . --to network",
        "judge try --models none --out robot.spz/a",
        "demo --models none --out robot.spz/a",
        "prompts generate --endpoint none --report robot.spz/a.json",
        "prompts collect --url none --hotkey none --out robot.spz/a.txt",
    ] {
        let said = place.refusal(line).unwrap();
        assert!(said.contains("cannot write"), "{line}: {said}");
    }
}
