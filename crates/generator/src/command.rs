//! A generator that is a command, run once for each prompt.
//!
//! Prompts come from strangers, so no shell is involved, and a prompt is never more than the value of one argument.

use std::fmt;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::time::{Duration, Instant};

use anyhow::Context as _;
use rustix::process::{Pid, Signal, kill_process_group};
use sn17_environment::Scratch;
use sn17_teams::model::category::Category;
use sn17_wire::synapse::{PromptKind, ProtocolTask};
use tokio::io::{AsyncRead, AsyncReadExt as _};

use super::answer::Answer;
use super::formats::{ANSWER_BYTES_MAX, EXTENSIONS};
use super::line::{Line, WITH_A_SHELL};
use crate::failure::{Diagnosis, OtherKindOnly};
use crate::hold::Hold;
use crate::order::Order;
use crate::prompt::{decode_picture, extension_of, random_seed};
use crate::redaction::{Redactor, SEARCHED_BYTES_MAX, is_secret_name};
use crate::written;

const PROMPT: &str = "{prompt}";
const IMAGE: &str = "{image}";
const SEED: &str = "{seed}";
const OUT: &str = "{out}";
/// Holds the text too, for scripts, where it is safe in double quotes.
const PROMPT_VARIABLE: &str = "SN17_PROMPT";
/// How long output is still read after the command has ended. A server that it has started may keep the pipes open.
const OUTPUT_ENDS_WITHIN: Duration = Duration::from_secs(2);
/// How long a killed command is waited for. Its graphics driver may keep it longer.
const KILLED_WITHIN: Duration = Duration::from_secs(2);
/// The default timeout on an on-demand network, where no competition sets the pace. Local engines can take a quarter of an hour.
pub(crate) const ON_DEMAND_TIMEOUT: Duration = Duration::from_secs(1800);
/// One timeout may be a hang. A command that times out this often without ever finishing needs a longer `--timeout`.
const TIMEOUTS_MAX: u32 = 2;
const TOO_SLOW_PAUSE: Duration = Duration::from_secs(3600);

pub(crate) struct Command {
    /// With its placeholders.
    line: Line,
    within: Duration,
    pub(crate) within_on_demand: Duration,
    has_finished: AtomicBool,
    timeouts: AtomicU32,
    pub(crate) hold: Hold,
    pub(crate) redactor: Redactor,
}

/// The arguments and variables may have keys.
impl fmt::Debug for Command {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Command").field("program", &self.line.program).finish_non_exhaustive()
    }
}

impl Command {
    /// Whether a generator's name is meant as a command: no URL has a space or a placeholder.
    pub(super) fn is_meant(text: &str) -> bool {
        text.trim().contains([' ', '{'])
    }

    /// Splits a line into words as a shell would. A run takes `within` at most.
    pub(super) fn new(line: &str, within: Duration) -> anyhow::Result<Self> {
        let line = Line::read(line, std::env::home_dir().as_deref())?;
        let command = Self {
            redactor: redactor_of(&line),
            line,
            within,
            within_on_demand: within,
            has_finished: AtomicBool::new(false),
            timeouts: AtomicU32::new(0),
            hold: Hold::default(),
        };
        anyhow::ensure!(
            command.takes(PromptKind::Text) || command.takes(PromptKind::Image),
            "the generator's command must have {PROMPT} or {IMAGE} among its arguments, as in \"python make.py {PROMPT} {OUT}\""
        );
        let is_value = |before: &str| before.is_empty() || (before.ends_with('=') && !before.contains(' '));
        let is_safe =
            |word: &String| !word.contains(PROMPT) || word.strip_suffix(PROMPT).is_some_and(is_value);
        anyhow::ensure!(
            command.values().all(is_safe),
            "{PROMPT} must be a whole argument, or follow `name=`: a stranger's prompt could run as a part of a script. No \
             shell runs the command; {WITH_A_SHELL}"
        );
        if let Some(advice) = command.line.advice() {
            tracing::warn!("{advice}");
        }
        Ok(command)
    }

    /// Everything that may hold placeholders.
    fn values(&self) -> impl Iterator<Item = &String> {
        self.line.variables.iter().map(|(_, value)| value).chain(&self.line.arguments)
    }

    fn has(&self, placeholder: &str) -> bool {
        self.values().any(|value| value.contains(placeholder))
    }

    fn writes_file(&self) -> bool {
        written::placeholders(Path::new("")).iter().any(|(placeholder, _)| self.has(placeholder))
    }

    /// A failure, with its likely cause if the line seems to be written for a shell.
    fn advised(&self, error: anyhow::Error) -> anyhow::Error {
        if !self.writes_file() && self.has("{out.") && !error.is::<OtherKindOnly>() {
            return anyhow::anyhow!("{error:#} ({{out.…}} takes the extensions {})", EXTENSIONS.join(", "));
        }
        match self.line.advice() {
            Some(advice) if !error.is::<OtherKindOnly>() => anyhow::anyhow!("{error:#} ({advice})"),
            Some(_) | None => error,
        }
    }

    pub(super) fn takes(&self, kind: PromptKind) -> bool {
        match kind {
            PromptKind::Text => self.has(PROMPT) || self.has(PROMPT_VARIABLE),
            PromptKind::Image => self.has(IMAGE),
        }
    }

    pub(super) fn takes_seed(&self) -> bool {
        self.has(SEED)
    }

    /// Fails if the program is not there.
    pub(super) fn check(&self) -> anyhow::Result<()> {
        let own = self.line.variables.iter().rfind(|(name, _)| name == "PATH").map(|(_, path)| path.into());
        let folders = own.or_else(|| std::env::var_os("PATH")).unwrap_or_default();
        let places: Vec<PathBuf> = if self.line.program.contains('/') {
            vec![PathBuf::from(&self.line.program)]
        } else {
            std::env::split_paths(&folders).map(|folder| folder.join(&self.line.program)).collect()
        };
        let can_run = |place: &PathBuf| {
            place.metadata().is_ok_and(|file| file.is_file() && file.permissions().mode() & 0o111 != 0)
        };
        if places.iter().any(can_run) {
            return Ok(());
        }
        let program = &self.line.program;
        Err(self
            .advised(anyhow::anyhow!("there is no program `{program}` that can be run; correct --generator")))
    }

    /// Runs the command. Returns its file, or without [`OUT`] what it prints; empty if it has nothing to offer.
    pub(super) async fn generate(&self, task: &ProtocolTask, order: &Order<'_>) -> anyhow::Result<Answer> {
        self.answer(task, order.is_on_demand()).await.map_err(|error| self.advised(error))
    }

    fn timed_out(&self, within: Duration, is_on_demand: bool) -> anyhow::Error {
        let secs = within.as_secs();
        let timeouts = self.timeouts.fetch_add(1, Ordering::Relaxed) + 1;
        if is_on_demand && timeouts >= TIMEOUTS_MAX && !self.has_finished.load(Ordering::Relaxed) {
            let cause = format!(
                "the command has never finished within {secs} s; restart the miner with a longer --timeout"
            );
            self.hold.begin(Category::Timeout, cause, TOO_SLOW_PAUSE);
        }
        let message = format!("`{}` did not finish within {secs} s; increase --timeout", self.line.program);
        Diagnosis::new(message).in_category(Category::Timeout).into()
    }

    async fn answer(&self, task: &ProtocolTask, is_on_demand: bool) -> anyhow::Result<Answer> {
        if !self.takes(task.kind) {
            return Err(OtherKindOnly(task.kind).into());
        }
        let folder = tempfile::Builder::new().prefix("sn17-").tempdir();
        let folder = Scratch::new(folder.context("cannot create a temporary folder; set TMPDIR")?);
        std::fs::create_dir(folder.path().join(written::SUBFOLDER))
            .context("cannot create a temporary folder; set TMPDIR")?;
        let run = self.run(self.prepared(task, folder.path())?, &folder);
        let within = if is_on_demand { self.within_on_demand } else { self.within };
        let printed =
            tokio::time::timeout(within, run).await.map_err(|_| self.timed_out(within, is_on_demand))??;
        self.has_finished.store(true, Ordering::Relaxed);
        if !self.writes_file() {
            return Ok(printed.into());
        }
        let named = written::placeholders(folder.path())
            .into_iter()
            .find(|(placeholder, file)| self.has(placeholder) && file.is_file());
        let file = named.map(|(_, file)| file).or_else(|| written::find(folder.path())).with_context(|| {
            let (program, known) = (&self.line.program, EXTENSIONS.join(", ."));
            format!("`{program}` exited without writing the file {OUT}, or into {{out/}} one that ends in .{known}")
        })?;
        Answer::read(file, Some(folder)).await
    }

    fn prepared(&self, task: &ProtocolTask, folder: &Path) -> anyhow::Result<tokio::process::Command> {
        let (text, image) = match task.kind {
            // The space keeps it from being an option or a file's name. Scripts pass the variable on as an argument too.
            PromptKind::Text if task.prompt.starts_with(['-', '@']) => {
                (format!(" {}", task.prompt), PathBuf::new())
            }
            PromptKind::Text => (task.prompt.clone(), PathBuf::new()),
            PromptKind::Image => {
                let picture = decode_picture(task)?;
                let file = folder.join("prompt").with_extension(extension_of(&picture));
                std::fs::write(&file, picture).with_context(|| format!("cannot write {}", file.display()))?;
                (String::new(), file)
            }
        };
        let seed = task.seed.unwrap_or_else(random_seed).to_string();
        let (image, out) = (image.to_string_lossy(), written::placeholders(folder));
        // The prompt is the last, so that placeholders in it stay as they are.
        let filled = |word: &String| {
            let word = out
                .iter()
                .fold(word.clone(), |word, (name, path)| word.replace(name, &path.to_string_lossy()));
            word.replace(SEED, &seed).replace(IMAGE, &image).replace(PROMPT, &text)
        };
        let mut command = tokio::process::Command::new(&self.line.program);
        for (name, _) in std::env::vars_os().filter(|(name, _)| name.to_str().is_some_and(is_own_secret)) {
            command.env_remove(name);
        }
        command.envs(self.line.variables.iter().map(|(name, value)| (name, filled(value))));
        command.args(self.line.arguments.iter().map(filled)).env(PROMPT_VARIABLE, &text);
        command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped()).process_group(0);
        Ok(command)
    }

    /// Returns the standard output, which is whole only if the file is expected there.
    async fn run(&self, mut command: tokio::process::Command, folder: &Scratch) -> anyhow::Result<Vec<u8>> {
        let mut group =
            Group(command.spawn().with_context(|| format!("cannot start `{}`", self.line.program))?);
        let child = &mut group.0;
        if let Some(leader) = child.id() {
            folder.watch_group(leader);
        }
        let (output, errors) = child.stdout.take().zip(child.stderr.take()).expect("both are piped");
        let (mut printed, mut complained) = (Vec::new(), Vec::new());
        let status = {
            let output = async {
                if self.writes_file() {
                    read_last(output, &mut printed).await
                } else {
                    read_all(output, &mut printed).await
                }
            };
            let mut reading =
                std::pin::pin!(async { tokio::try_join!(output, read_last(errors, &mut complained)) });
            tokio::select! {
                read = &mut reading => {
                    read?;
                    child.wait().await?
                }
                status = child.wait() => {
                    tokio::time::timeout(OUTPUT_ENDS_WITHIN, reading).await.ok().transpose()?;
                    status?
                }
            }
        };
        folder.unwatch();
        if !status.success() {
            // Without an output file, the standard output is the object, which is never quoted.
            let log = if complained.is_empty() && self.writes_file() { &printed } else { &complained };
            let end = self.redactor.quote_end(log);
            let said = if end.is_empty() { "it printed no error message" } else { &end };
            anyhow::bail!("`{}` has failed ({status}): {said}", self.line.program);
        }
        Ok(printed)
    }
}

/// Kills a command that is given up, with all that it has started: they would keep the graphics memory.
struct Group(tokio::process::Child);

impl Drop for Group {
    fn drop(&mut self) {
        // It has no id once it has ended by itself.
        let Some(group) = self.0.id().and_then(|id| Pid::from_raw(id.try_into().ok()?)) else { return };
        // It may have ended this moment.
        let _ = kill_process_group(group, Signal::KILL);
        // Its folder is removed next, and the program may end: in a container nobody else would collect its status.
        let killed = Instant::now();
        while matches!(self.0.try_wait(), Ok(None)) && killed.elapsed() < KILLED_WITHIN {
            std::thread::sleep(Duration::from_millis(1));
        }
    }
}

async fn read_all(pipe: impl AsyncRead + Unpin, all: &mut Vec<u8>) -> anyhow::Result<()> {
    pipe.take(ANSWER_BYTES_MAX as u64 + 1).read_to_end(all).await?;
    anyhow::ensure!(all.len() <= ANSWER_BYTES_MAX, "the generator prints over {ANSWER_BYTES_MAX} bytes");
    Ok(())
}

async fn read_last(mut pipe: impl AsyncRead + Unpin, last: &mut Vec<u8>) -> anyhow::Result<()> {
    last.reserve(2 * SEARCHED_BYTES_MAX);
    while pipe.read_buf(last).await? > 0 {
        last.drain(..last.len().saturating_sub(SEARCHED_BYTES_MAX));
    }
    Ok(())
}

/// A command gets its keys from its variables, its options or our environment.
fn redactor_of(Line { variables, arguments, .. }: &Line) -> Redactor {
    let variables = variables.iter().map(|(name, value)| (name.as_str(), value.as_str()));
    let pairs = arguments.windows(2).map(|pair| (pair[0].as_str(), pair[1].as_str()));
    let options = pairs.filter(|(name, _)| name.starts_with('-'));
    let assignments = arguments.iter().filter_map(|argument| argument.split_once('='));
    let mut redactor = Redactor::of_process();
    for (name, value) in variables.chain(options).chain(assignments) {
        redactor.add_setting(name, value);
    }
    redactor
}

/// The network's own keys, which no generator needs.
fn is_own_secret(variable: &str) -> bool {
    variable
        .strip_prefix("SN17_")
        .is_some_and(|name| is_secret_name(name) || ["JOIN", "NOTIFY"].contains(&name))
}

#[cfg(test)]
mod tests {
    use base64::Engine as _;
    use base64::prelude::BASE64_STANDARD;

    use super::*;
    use crate::redaction::LOG_END_BYTES;

    const LONG: Duration = Duration::from_secs(60);

    async fn answer(line: &str, kind: PromptKind, prompt: &str) -> anyhow::Result<String> {
        let task = ProtocolTask { seed: Some(7), kind, id: "1".to_owned(), prompt: prompt.to_owned() };
        Ok(String::from_utf8(
            Command::new(line, LONG)?.generate(&task, &Order::default()).await?.file.into(),
        )?)
    }

    async fn failure(line: &str) -> String {
        format!("{:#}", answer(line, PromptKind::Text, "a lamp").await.unwrap_err())
    }

    #[tokio::test]
    async fn a_prompt_is_one_argument_whatever_it_holds() {
        let prompt = "a \"lamp\"; $(echo run) `echo run` {out} {seed} it's";
        let printed = answer("printf [%s] {prompt} --seed={seed} '{image}'", PromptKind::Text, prompt).await;
        assert_eq!(printed.unwrap(), format!("[{prompt}][--seed=7][]"));
        let script = r#"sh -c 'printf %s "$SN17_PROMPT" > {out}; echo done'"#;
        assert_eq!(answer(script, PromptKind::Text, prompt).await.unwrap(), prompt);
        assert!(failure("sh -c 'echo {prompt}'").await.contains("SN17_PROMPT"));
    }

    #[tokio::test]
    async fn a_prompt_that_looks_like_an_option_arrives_whole() {
        let line = r#"sh -c 'printf [%s] "$0" "$SN17_PROMPT"' {prompt}"#;
        for prompt in ["@ symbol in gold", "-5 degree thermometer", "--out=x"] {
            let printed = answer(line, PromptKind::Text, prompt).await;
            assert_eq!(printed.unwrap(), format!("[ {prompt}][ {prompt}]"));
        }
    }

    #[test]
    fn the_networks_keys_are_not_inherited() {
        assert!(["SN17_ADMIN_KEY", "SN17_JOIN", "SN17_WALLET_PASSWORD"].into_iter().all(is_own_secret));
        assert!(!["SN17_DATA", "HF_TOKEN"].into_iter().any(is_own_secret));
    }

    #[tokio::test]
    async fn variables_in_front_reach_the_command() {
        let line = "CARD=1 TEXT={prompt} printenv CARD TEXT";
        assert_eq!(answer(line, PromptKind::Text, "a lamp; $x").await.unwrap(), "1\na lamp; $x\n");
        assert!(Command::new("PATH=/nowhere sh {prompt}", LONG).unwrap().check().is_err());
    }

    #[tokio::test]
    async fn words_for_a_shell_stay_arguments_and_explain_a_failure() {
        let printed = answer("printf [%s] {prompt} 2>&1 && $HOME", PromptKind::Text, "a lamp").await;
        assert_eq!(printed.unwrap(), "[a lamp][2>&1][&&][$HOME]");
        assert!(
            failure("echo {prompt} | tee {out}")
                .await
                .contains("`|` has no special meaning; for a shell write sh -c")
        );
        let unchecked = Command::new("source env && make {prompt}", LONG).unwrap().check().unwrap_err();
        assert!(unchecked.to_string().contains("no shell runs"), "{unchecked}");
    }

    #[tokio::test]
    async fn a_picture_is_a_file_for_those_that_take_one() {
        let picture = BASE64_STANDARD.encode("a picture");
        assert_eq!(answer("cp {image} {out}", PromptKind::Image, &picture).await.unwrap(), "a picture");
        let beside = "sh -c 'cp {image} $(dirname {image})/object.ply; test -f {out}'";
        assert_eq!(answer(beside, PromptKind::Image, &picture).await.unwrap(), "a picture");
        assert!(failure("cp {image} {out}").await.contains("images only"));
        let error = answer("echo {prompt}", PromptKind::Image, &picture).await.unwrap_err();
        assert!(error.to_string().contains("text only"), "{error}");
    }

    #[tokio::test]
    async fn a_command_chooses_an_extension_or_writes_into_a_folder() {
        for (script, expected) in [
            ("basename {out.glb} > {out.glb}", "object.glb\n"),
            ("cd {out/}; mkdir 0; echo mesh > 0/mesh.obj; echo > 0/points.ply; echo > 0/input.png", "mesh\n"),
            ("mkdir -p {out}/0; echo mesh > {out}/0/mesh.GLB", "mesh\n"),
            ("cd {out/}; mkdir -p a/b/c/d/e; echo deep > a/b/c/d/x.obj; echo > a/b/c/d/e/x.glb", "deep\n"),
            ("echo named > {out}; echo other > {out}.glb", "named\n"),
        ] {
            assert_eq!(
                answer(&format!("sh -c '{script}' {{prompt}}"), PromptKind::Text, "a").await.unwrap(),
                expected
            );
        }
        assert!(failure("sh -c 'echo > {out/}a.fbx' {prompt}").await.contains("ends in .spz"));
    }

    #[tokio::test]
    async fn a_failure_says_what_the_command_has_said_last() {
        for (line, words) in [
            (
                "sh -c 'seq 99999 >&2; echo CUDA out of memory >&2; exit 3' {prompt}",
                "99999 CUDA out of memory",
            ),
            ("true {prompt} {out}", "without writing the file"),
            ("python make.py", "must have {prompt} or {image}"),
            ("python 'make.py {prompt}", "an unclosed quote"),
            ("./not-there {prompt}", "cannot start `./not-there`"),
        ] {
            let said = failure(line).await;
            assert!(said.contains(words) && said.len() < 2 * LOG_END_BYTES, "{said}");
        }
        assert!(Command::new("not-there {prompt}", LONG).unwrap().check().is_err());
        Command::new("sh {prompt}", LONG).unwrap().check().unwrap();
    }

    #[tokio::test]
    async fn a_command_that_is_given_up_ends_with_all_that_it_has_started() {
        let folder = tempfile::tempdir().unwrap();
        let pipe = folder.path().join("pipe");
        assert!(std::process::Command::new("mkfifo").arg(&pipe).status().unwrap().success());
        let line = format!("sh -c 'sleep 600 > {} & wait' {{prompt}}", pipe.display());
        let mut held = tokio::select! {
            answer = answer(&line, PromptKind::Text, "a lamp") => panic!("{answer:?}"),
            opened = tokio::fs::File::open(&pipe) => opened.unwrap(),
        };
        // The pipe ends when the command's child does.
        assert_eq!(tokio::time::timeout(LONG, held.read(&mut [0])).await.unwrap().unwrap(), 0);
    }
}
