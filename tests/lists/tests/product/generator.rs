//! A paid generator's side of the miner protocol. It parks each job, so that it can have several jobs at once.
//!
//! A concurrent generator also reports its jobs as running. Otherwise, the network takes them for slow or failing jobs.

use std::time::{SystemTime, UNIX_EPOCH};

use anyhow::{Context as _, Result, bail, ensure};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Value, json};
use sn17_core::ss58;
use sn17_test_support::harness::User;
use sn17_wire::sr25519::Keypair;
use sn17_wire::synapse::{self, Axon, DendriteRequest, Signing, Submission};

use crate::http::{self, Response};
use crate::wait::eventually;
use crate::{list_file, object};

/// This generator's report lists at most 16 parked jobs. This is also the concurrency: with less room than tasks, the network's order
/// would decide which jobs are bought, and the model does not cover that order.
pub(crate) const JOBS_MAX: usize = 16;

pub(crate) struct Generator {
    pub(crate) name: &'static str,
    pub(crate) is_concurrent: bool,
    /// The tasks that have a paid job.
    pub(crate) jobs: Vec<String>,
    keypair: Keypair,
    axon: Axon,
}

/// A task that the network has assigned.
#[derive(Clone)]
pub(crate) struct Offer {
    pub(crate) id: String,
    /// The text, or the image in base64.
    prompt: String,
    pub(crate) content: String,
    pub(crate) seed: Option<u64>,
    is_wanted: bool,
    takes_late_object: bool,
}

/// The response to a pull.
struct Pulled {
    task: Option<Offer>,
    /// The running tasks that take no object any more, separated by commas.
    withdrawn_jobs: String,
}

/// One paid call.
pub(crate) struct Job {
    pub(crate) generator: &'static str,
    pub(crate) task: Offer,
}

impl Generator {
    pub(crate) fn register(name: &'static str, operator: &User, axon: Axon) -> Self {
        let keypair = Keypair::from_mini_secret(&[name.as_bytes()[0]; 32]);
        operator.stdout(&format!("miners add {name} {}", ss58::encode(&keypair.hotkey())));
        operator.stdout(&format!("miners price {name} 0.25"));
        let generator = Self { name, is_concurrent: false, jobs: Vec::new(), keypair, axon };
        // The network learns from a pull that the generator is paid.
        generator.next_task().unwrap();
        generator
    }

    /// Parks the job that the generator holds.
    pub(crate) fn next_task(&self) -> Result<Option<Offer>> {
        Ok(self.pull(json!({}), None, false)?.task)
    }

    /// The service responds to the paid call with status 429, so the generator is full, and the task returns to the queue.
    pub(crate) fn throttle(&self, task: &str) -> Result<()> {
        self.pull(json!({"keeps": task, "pays": true}), Some(task), true)?;
        let held = self.pull(json!({"full": true}), None, true)?.task;
        ensure!(held.is_none(), "{} is full, but still holds a task", self.name);
        Ok(())
    }

    /// The heartbeat before a paid call. Returns whether the call is made. `spent` is the number of earlier calls for the task.
    pub(crate) fn buy(&mut self, task: &str, spent: usize) -> Result<bool> {
        self.jobs.retain(|job| job != task);
        let report = json!({"keeps": task, "pays": true, "spent": {"task": task, "calls": spent}});
        let pays =
            self.pull(report, Some(task), true)?.task.is_some_and(|held| held.id == task && held.is_wanted);
        if pays {
            self.jobs.push(task.to_owned());
            self.pull(json!({"keeps": task, "spent": {"task": task, "calls": spent + 1}}), Some(task), true)?;
        }
        Ok(pays)
    }

    /// Returns whether the network still takes the job's object. The job is dropped otherwise.
    pub(crate) fn resume(&mut self, task: &str) -> Result<bool> {
        let Pulled { task: held, withdrawn_jobs } = self.pull(json!({"resumes": task}), Some(task), false)?;
        let continues =
            held.is_some_and(|held| held.id == task && (held.is_wanted || held.takes_late_object));
        let is_withdrawn = withdrawn_jobs.split(',').any(|job| job == task);
        ensure!(
            !self.is_concurrent || is_withdrawn != continues,
            "the network contradicts itself about a job of {}: withdrawn {is_withdrawn}, resumed {continues}",
            self.name
        );
        self.jobs.retain(|job| continues || job != task);
        Ok(continues)
    }

    pub(crate) fn give_up(&mut self, task: &Offer) -> Result<()> {
        let report = json!({"error": "the job has failed"});
        self.submit(task, &[], vec![("x-sn17-report", report.to_string())]).map(drop)
    }

    /// Returns once the object is scored, and its source mesh is stored.
    pub(crate) fn deliver(&mut self, task: &Offer, mesh: &[u8], score: f64) -> Result<()> {
        let verdict = json!({"hotkey": ss58::encode(&self.keypair.hotkey()), "score": score}).to_string();
        self.send(
            "POST /simulate/verdict",
            &[("content-type", "application/json".to_owned())],
            verdict.as_bytes(),
        )?;
        let response =
            self.submit(task, &object::splats(), vec![("x-sn17-original-bytes", mesh.len().to_string())])?;
        let ticket =
            response.header("x-sn17-ticket").context("the network does not ask for the source mesh")?;
        ensure!(
            eventually(|| self.upload(&task.id, ticket, mesh))?,
            "the network does not take the source mesh"
        );
        Ok(())
    }

    /// Returns whether the upload is complete.
    fn upload(&self, task: &str, ticket: &str, mesh: &[u8]) -> Result<bool> {
        let headers = [("x-sn17-ticket", ticket.to_owned()), ("if-none-match", "*".to_owned())];
        let state = self.send(&format!("POST /originals/{task}"), &headers[..1], &[])?.json()?;
        match state["next"].as_str() {
            Some("done") => Ok(true),
            Some("wait") => Ok(false),
            Some("upload") => self.send(&format!("PUT /originals/{task}"), &headers, mesh).map(|_| false),
            _ => bail!("unknown state of an upload: {state}"),
        }
    }

    fn submit(
        &mut self,
        task: &Offer,
        results: &[u8],
        headers: Vec<(&'static str, String)>,
    ) -> Result<Response> {
        self.jobs.retain(|job| *job != task.id);
        let submission = Submission {
            task_id: &task.id,
            prompt: &task.prompt,
            results,
            submit_time: now_nanos().try_into()?,
            timeout_secs: 300.0,
            randomness: [0; 32],
        };
        self.post(synapse::submit_results(&self.axon, &self.signing(), &submission), headers)
    }

    /// Every job but that of `held` is reported as parked.
    fn pull(&self, mut report: Value, held: Option<&str>, is_heartbeat: bool) -> Result<Pulled> {
        report["parked"] = self.jobs.iter().map(String::as_str).filter(|job| Some(*job) != held).collect();
        report["calls"] = json!({"text": 1, "image": 1});
        if self.is_concurrent {
            report["concurrency"] = JOBS_MAX.into();
            // A heartbeat without this field leaves the network's list unchanged.
            if !is_heartbeat {
                report["running"] = json!(self.jobs);
            }
        }
        let abilities = "text,image,paid,heartbeat".to_owned();
        let mut headers = vec![("x-sn17-report", report.to_string()), ("x-sn17-abilities", abilities)];
        headers.extend(is_heartbeat.then(|| ("x-sn17-heartbeat", "1".to_owned())));
        let response = self.post(synapse::pull_task(&self.axon, &self.signing()), headers)?;
        let withdrawn_jobs = response.header("x-sn17-withdrawn-jobs").unwrap_or_default().to_owned();
        Ok(Pulled { task: Self::offer(&response, is_heartbeat)?, withdrawn_jobs })
    }

    fn offer(response: &Response, is_heartbeat: bool) -> Result<Option<Offer>> {
        let task = &response.json()?["task"];
        let Some((id, prompt)) = task["id"].as_str().zip(task["prompt"].as_str()) else { return Ok(None) };
        // The response to a heartbeat has no prompt.
        let is_image = task["type"] == "image" && !is_heartbeat;
        Ok(Some(Offer {
            id: id.to_owned(),
            prompt: prompt.to_owned(),
            content: if is_image {
                list_file::content_of_image(&STANDARD.decode(prompt)?)
            } else {
                prompt.to_owned()
            },
            seed: task["seed"].as_u64(),
            is_wanted: response.header("x-sn17-task") == Some("wanted"),
            takes_late_object: response.header("x-sn17-late").is_some(),
        }))
    }

    fn signing(&self) -> Signing<'_> {
        Signing {
            keypair: &self.keypair,
            ip: "127.0.0.1",
            nonce: now_nanos(),
            uuid: self.name,
            randomness: [0; 32],
        }
    }

    fn post(&self, request: DendriteRequest, headers: Vec<(&'static str, String)>) -> Result<Response> {
        let headers = Vec::from_iter(request.headers.into_iter().chain(headers));
        self.send(&format!("POST {}", request.path), &headers, &request.body)
    }

    fn send(&self, line: &str, headers: &[(&str, String)], body: &[u8]) -> Result<Response> {
        http::send(&format!("{}:{}", self.axon.ip, self.axon.port), line, headers, body)
    }
}

fn now_nanos() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_nanos().try_into().unwrap()
}
