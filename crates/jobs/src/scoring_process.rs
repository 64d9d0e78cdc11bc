//! Runs the scoring process as a child and restarts it when it ends.

use std::collections::HashMap;
use std::io;
use std::path::PathBuf;
use std::process::Stdio;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use parking_lot::Mutex as BlockingMutex;
use sn17_app::{LoadedPrompt, Previews, Scored, Scorer, ScoringJob};
use sn17_core::policy::Policy;
use sn17_core::scoring::MetricRules;
use sn17_core::settle::Finding;
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::process::{Child, ChildStdin, ChildStdout};
use tokio::sync::{Mutex, RwLock, oneshot};

use crate::child::ChildArgs;
use crate::devices::DeviceArgs;
use crate::environment::child_command;
use crate::error::{JobError, in_one_line};
use crate::messages::{AnswerHeader, HEADER_BYTES_MAX, JobHeader, Ready};
use crate::nvidia::{Gpu, VISIBLE_DEVICES};
use crate::wanted::Wanted;

/// Time limit for loading the models, which includes downloading the runtime library the first time.
const READY_WITHIN: Duration = Duration::from_secs(300);
/// Time limit for a job as a multiple of that for rendering, which is a part of it. The limit is multiplied by the number
/// of jobs in flight. When it passes, the process is killed.
const JOB_RENDERINGS: u32 = 3;
/// Pause after a failed restart.
const RESTART_SECS: u64 = 10;
/// Maximum size of a preview picture, in bytes.
const PREVIEW_BYTES_MAX: u64 = 16 << 20;

/// The subcommand by which a program calls [`run_child`](crate::run_child) with the [`ChildArgs`] that follow.
const SUBCOMMAND: &str = "worker";

/// A [`Scorer`] that runs in a child process and restarts it whenever it has ended.
///
/// It accepts several jobs at a time, so that the renderer need not wait for the models; the caller decides how many
/// are in flight. If the process ends or hangs with several jobs, each job runs again alone, so that only the job at fault fails.
#[derive(Debug)]
pub struct ScoringProcess {
    program: PathBuf,
    args: ChildArgs,
    running: Mutex<Option<Running>>,
    next_id: AtomicU64,
    /// Held for reading by each job, and for writing by a job that must run alone.
    turn: RwLock<()>,
    jobs_begun: AtomicU64,
    has_restart_failed: AtomicBool,
    is_quiet: bool,
    /// The only GPU that the process may use, also after a restart.
    gpu: Option<&'static Gpu>,
}

#[derive(Debug)]
struct Running {
    /// Kills the process when dropped.
    _child: Child,
    input: ChildStdin,
    waiting: Arc<Waiting>,
}

/// A job that was written to the process.
struct HandedOver {
    waiting: Arc<Waiting>,
    /// How long to wait for the answer.
    within: Duration,
    answer: oneshot::Receiver<Option<Scored>>,
}

/// The callers that wait for answers; `None` once the process has stopped answering.
#[derive(Debug)]
struct Waiting(BlockingMutex<Option<Listeners>>);

/// Senders for the waiting callers, by job id.
type Listeners = HashMap<u64, oneshot::Sender<Option<Scored>>>;

impl ScoringProcess {
    /// Prepares this program's subcommand `worker` with the models of a folder. [`ScoringProcess::start`] or the first job
    /// starts it.
    ///
    /// # Errors
    /// Fails if this program's own file cannot be found.
    pub fn new(models: PathBuf, policy: &Policy, devices: DeviceArgs) -> Result<Self, JobError> {
        let args = ChildArgs { models, splats_max: policy.submissions.splats_max, devices };
        Ok(Self::of_program(std::env::current_exe().map_err(JobError::Start)?, args))
    }

    /// The same with another program.
    pub fn of_program(program: PathBuf, args: ChildArgs) -> Self {
        Self {
            program,
            args,
            running: Mutex::new(None),
            next_id: AtomicU64::new(0),
            turn: RwLock::new(()),
            jobs_begun: AtomicU64::new(0),
            has_restart_failed: AtomicBool::new(false),
            is_quiet: false,
            gpu: None,
        }
    }

    /// Prepares another process with the same settings.
    pub(crate) fn replica(&self, gpu: Option<&'static Gpu>) -> Self {
        Self { is_quiet: self.is_quiet, gpu, ..Self::of_program(self.program.clone(), self.args.clone()) }
    }

    pub(crate) const fn devices(&self) -> DeviceArgs {
        self.args.devices
    }

    /// Lets the process log only warnings and errors, unless `RUST_LOG` says otherwise.
    #[must_use]
    pub fn quiet(self) -> Self {
        Self { is_quiet: true, ..self }
    }

    /// Starts the process and waits until its models are loaded.
    ///
    /// # Errors
    /// Fails if the program cannot be started, or does not load its models within five minutes.
    pub async fn start(&self) -> Result<Ready, JobError> {
        let (running, ready) = self.spawn().await?;
        *self.running.lock().await = Some(running);
        Ok(ready)
    }

    async fn spawn(&self) -> Result<(Running, Ready), JobError> {
        let ChildArgs { models, splats_max, devices } = &self.args;
        let mut command = child_command(&self.program, SUBCOMMAND);
        command
            .arg("--models")
            .arg(models)
            .arg("--splats-max")
            .arg(splats_max.to_string())
            .args(devices.words())
            .stdin(Stdio::piped())
            .stdout(Stdio::piped());
        if let Some(Gpu { uuid, .. }) = self.gpu {
            tracing::info!("starting a scoring process on {uuid}");
            command.env(VISIBLE_DEVICES, uuid);
        }
        if self.is_quiet && std::env::var_os("RUST_LOG").is_none() {
            command.env("RUST_LOG", "warn");
        }
        // A terminal sends Ctrl-C to its whole process group. A group of its own lets the child finish the jobs in
        // flight. If the parent is killed outright, the child still exits, since its input ends.
        // Lambda has no terminal, and its sandbox may refuse the call.
        #[cfg(unix)]
        if std::env::var_os("AWS_LAMBDA_RUNTIME_API").is_none() {
            command.process_group(0);
        }
        let mut child = command.spawn().map_err(JobError::Start)?;
        let input = child.stdin.take().expect("its input is piped");
        let output = child.stdout.take().expect("its output is piped");
        let mut answers = Answers(BufReader::new(output));
        let ready = tokio::time::timeout(READY_WITHIN, answers.line::<Ready>()).await;
        let ready = match ready.map_err(|_elapsed| JobError::NotReady)? {
            Err(JobError::Pipe(_)) => return Err(JobError::EndedAtStart),
            ready => ready?,
        };
        let waiting = Arc::new(Waiting(BlockingMutex::new(Some(HashMap::new()))));
        tokio::spawn(answers.deliver(Arc::clone(&waiting)));
        Ok((Running { _child: child, input, waiting }, ready))
    }

    /// Measures the picture that a judge sees.
    pub(crate) async fn measure_grid(
        &self,
        grid: &[u8],
        prompt: &LoadedPrompt,
        rules: MetricRules,
    ) -> Scored {
        let header = JobHeader { is_grid: true, ..self.header(grid, prompt, rules) };
        self.run(&header, [grid, bytes_of(prompt)]).await.unwrap_or_else(failed)
    }

    /// Measures a splat for the built-in judge, without rejecting it as a cheating submission.
    pub(crate) async fn measure_splat(
        &self,
        spz: &[u8],
        prompt: &LoadedPrompt,
        rules: MetricRules,
    ) -> Scored {
        let wanted = Wanted { for_judge: true, ..Wanted::default() };
        let header = JobHeader { wanted, ..self.header(spz, prompt, rules) };
        self.run(&header, [spz, bytes_of(prompt)]).await.unwrap_or_else(failed)
    }

    fn header(&self, splat: &[u8], prompt: &LoadedPrompt, rules: MetricRules) -> JobHeader {
        JobHeader {
            id: self.next_id.fetch_add(1, Ordering::Relaxed),
            splat_bytes: splat.len() as u64,
            is_grid: false,
            is_original: false,
            prompt_bytes: bytes_of(prompt).len() as u64,
            is_image: matches!(prompt, LoadedPrompt::Image(_)),
            rules,
            wanted: Wanted::default(),
        }
    }

    async fn run(&self, header: &JobHeader, payloads: [&[u8]; 2]) -> Result<Scored, JobError> {
        Ok(self
            .ask(header, payloads)
            .await?
            .ok_or_else(|| io::Error::other("a response has no measurements"))?)
    }

    async fn ask(&self, header: &JobHeader, payloads: [&[u8]; 2]) -> Result<Option<Scored>, JobError> {
        let begun_before = self.jobs_begun.load(Ordering::SeqCst);
        let was_idle = self.turn.try_write().is_ok();
        let shared_turn = self.turn.read().await;
        self.jobs_begun.fetch_add(1, Ordering::SeqCst);
        let answer = self.ask_once(header, payloads).await;
        let was_alone = was_idle && self.jobs_begun.load(Ordering::SeqCst) == begun_before + 1;
        drop(shared_turn);
        if was_alone || !matches!(answer, Err(JobError::Pipe(_) | JobError::TooLong)) {
            return answer;
        }
        // The queue would deliver these jobs together again, until all of them had used up their attempts.
        let _own_turn = self.turn.write().await;
        self.ask_once(header, payloads).await
    }

    async fn ask_once(&self, header: &JobHeader, payloads: [&[u8]; 2]) -> Result<Option<Scored>, JobError> {
        let HandedOver { waiting, within, answer } = self.hand_over(header, payloads).await?;
        let Ok(answer) = tokio::time::timeout(within, answer).await else {
            // The process hangs, so all of its jobs are lost.
            self.end(&waiting).await;
            return Err(JobError::TooLong);
        };
        Ok(answer.map_err(|_dropped| ended())?)
    }

    /// Writes a job to the process, and starts a new process if none is running.
    async fn hand_over(&self, header: &JobHeader, payloads: [&[u8]; 2]) -> Result<HandedOver, JobError> {
        let mut slot = self.running.lock().await;
        // The process is taken out of the slot while a job is written. If writing fails, or this future is dropped, the
        // next job finds an empty slot rather than a process that has read half a job.
        let mut running = self.take_or_restart(&mut slot).await?;
        let (tell, answer) = oneshot::channel();
        let render_secs = Duration::from_secs(self.args.devices.render_secs);
        let within = render_secs * JOB_RENDERINGS * running.waiting.add(header.id, tell)?;
        // The process reads the next job only when its first stage is free, which may take as long as the jobs in
        // flight.
        let written = tokio::time::timeout(within, running.write(header, payloads)).await;
        written.map_err(|_elapsed| JobError::TooLong)??;
        let waiting = Arc::clone(&running.waiting);
        *slot = Some(running);
        Ok(HandedOver { waiting, within, answer })
    }

    async fn take_or_restart(&self, slot: &mut Option<Running>) -> Result<Running, JobError> {
        if let Some(running) = slot.take().filter(|running| running.waiting.is_open()) {
            return Ok(running);
        }
        tracing::info!("starting the scoring process");
        let started = self.spawn().await;
        self.has_restart_failed.store(started.is_err(), Ordering::SeqCst);
        Ok(started?.0)
    }

    /// Kills the process that `waiting` belongs to, unless it was replaced already.
    async fn end(&self, waiting: &Arc<Waiting>) {
        let mut slot = self.running.lock().await;
        if slot.as_ref().is_some_and(|running| Arc::ptr_eq(&running.waiting, waiting)) {
            *slot = None;
        }
    }
}

#[async_trait]
impl Scorer for ScoringProcess {
    async fn get_ready(&self) -> Result<(), u64> {
        let mut slot = self.running.lock().await;
        match self.take_or_restart(&mut slot).await {
            Ok(running) => {
                *slot = Some(running);
                Ok(())
            }
            Err(error) => {
                tracing::error!(
                    "a scoring process cannot start, and takes no results until it does: {}",
                    in_one_line(&error)
                );
                Err(RESTART_SECS)
            }
        }
    }

    fn outage_secs(&self) -> Option<u64> {
        self.has_restart_failed.load(Ordering::SeqCst).then_some(RESTART_SECS)
    }

    async fn check_source_mesh(&self, glb: &[u8], splat: &[u8]) -> Result<(), String> {
        let header = self.header(splat, &LoadedPrompt::Text(String::new()), MetricRules::default());
        let header = JobHeader { is_original: true, prompt_bytes: glb.len() as u64, ..header };
        match self.ask(&header, [splat, glb]).await {
            Ok(None) => Ok(()),
            Ok(Some(Scored { finding: Finding::Invalid { reason }, .. })) => Err(reason),
            // Except in an outage, the file has ended the process while it ran alone, so another attempt would fail too.
            Ok(Some(_)) | Err(_) => Err("the scoring process has failed while checking it".to_owned()),
        }
    }

    async fn score(&self, job: ScoringJob) -> Scored {
        let header =
            JobHeader { wanted: Wanted::by(&job), ..self.header(&job.splat, &job.prompt, job.rules) };
        self.run(&header, [&job.splat, bytes_of(&job.prompt)]).await.unwrap_or_else(failed)
    }
}

fn failed(error: JobError) -> Scored {
    Finding::Failed { reason: in_one_line(&error) }.into()
}

fn bytes_of(prompt: &LoadedPrompt) -> &[u8] {
    match prompt {
        LoadedPrompt::Text(text) => text.as_bytes(),
        LoadedPrompt::Image(bytes) => bytes,
    }
}

impl Running {
    async fn write(&mut self, header: &JobHeader, [splat, prompt]: [&[u8]; 2]) -> Result<(), JobError> {
        let mut line = serde_json::to_vec(header)?;
        line.push(b'\n');
        for part in [&line, splat, prompt] {
            self.input.write_all(part).await?;
        }
        Ok(self.input.flush().await?)
    }
}

impl Waiting {
    fn is_open(&self) -> bool {
        self.0.lock().is_some()
    }

    /// Adds a job and returns how many are now in flight.
    fn add(&self, id: u64, tell: oneshot::Sender<Option<Scored>>) -> Result<u32, JobError> {
        let mut waiting = self.0.lock();
        let waiting = waiting.as_mut().ok_or_else(ended)?;
        waiting.insert(id, tell);
        Ok(u32::try_from(waiting.len()).unwrap_or(u32::MAX))
    }

    fn tell(&self, id: u64, scored: Option<Scored>) {
        let tell = self.0.lock().as_mut().and_then(|waiting| waiting.remove(&id));
        if let Some(tell) = tell {
            // The receiver is gone if the job was given back to the queue.
            let _ = tell.send(scored);
        }
    }

    /// Tells all waiting callers that no answer will come.
    fn close(&self) {
        self.0.lock().take();
    }
}

struct Answers(BufReader<ChildStdout>);

impl Answers {
    /// Delivers answers to the waiting callers until the process ends or sends something invalid.
    async fn deliver(mut self, waiting: Arc<Waiting>) {
        loop {
            match self.answer().await {
                Ok((id, scored)) => waiting.tell(id, scored),
                Err(error) => {
                    tracing::warn!(error = in_one_line(&error), "the scoring process no longer responds");
                    waiting.close();
                    return;
                }
            }
        }
    }

    async fn answer(&mut self) -> Result<(u64, Option<Scored>), JobError> {
        let AnswerHeader { id, finding, remarks, ranking, for_judge, pictures, thumbnail } =
            self.line().await?;
        let previews = match pictures {
            None => None,
            Some([front, grid, neutral, turntable]) => Some(Previews {
                front: self.payload(front).await?,
                grid: self.payload(grid).await?,
                neutral: self.payload(neutral).await?,
                turntable: self.payload(turntable).await?,
            }),
        };
        Ok((
            id,
            finding.map(|finding| Scored {
                finding,
                remarks,
                ranking,
                for_judge,
                previews,
                thumbnail: thumbnail.map(Bytes::from),
            }),
        ))
    }

    async fn line<T: for<'de> serde::Deserialize<'de>>(&mut self) -> Result<T, JobError> {
        let mut line = Vec::new();
        let read = (&mut self.0).take(HEADER_BYTES_MAX).read_until(b'\n', &mut line).await?;
        if read == 0 {
            return Err(ended().into());
        }
        Ok(serde_json::from_slice(&line)?)
    }

    async fn payload(&mut self, bytes: u64) -> Result<Bytes, JobError> {
        if bytes > PREVIEW_BYTES_MAX {
            return Err(JobError::PreviewSize(bytes));
        }
        let mut payload = Vec::new();
        let read = (&mut self.0).take(bytes).read_to_end(&mut payload).await?;
        if read as u64 == bytes { Ok(Bytes::from(payload)) } else { Err(ended().into()) }
    }
}

fn ended() -> io::Error {
    io::Error::new(io::ErrorKind::UnexpectedEof, "the scoring process ended")
}
