//! The jobs and the bill behind every mock API.

use super::common::Cause;
use super::{Response, UNKNOWN_ERROR, image};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Status {
    Running,
    Succeeded,
    Failed,
}

#[derive(Clone, Debug)]
pub struct Job {
    pub id: String,
    /// Counts from 0.
    pub number: usize,
    /// The prompt, or the name of an input image.
    pub input: String,
    pub status: Status,
    pub is_paid: bool,
    pub is_deleted: bool,
    /// Whether the service has deleted the job by itself.
    pub has_expired: bool,
    pub polls: u32,
    pub downloads: u32,
    /// What the API remembers beside the input, such as a session or a stage.
    pub(super) label: String,
}

impl Job {
    pub fn is_billed(&self) -> bool {
        self.is_paid && self.status != Status::Failed
    }

    pub(super) fn error(&self) -> Option<&'static str> {
        (self.status == Status::Failed).then_some(UNKNOWN_ERROR)
    }

    /// The API's word for the job's status.
    pub(super) fn status_word(&self, [running, succeeded, failed]: [&'static str; 3]) -> &'static str {
        match self.status {
            Status::Running => running,
            Status::Succeeded => succeeded,
            Status::Failed => failed,
        }
    }

    pub(super) fn is_named_in(&self, text: &str) -> bool {
        text.split(['/', '.', '=', '"']).any(|word| word == self.id)
    }
}

type PerJob<T> = Box<dyn Fn(&Job) -> T + Send>;

#[expect(missing_debug_implementations, reason = "it holds closures")]
pub struct Backend {
    pub(super) jobs: Vec<Job>,
    pub(super) status_of: PerJob<Status>,
    pub(super) object_of: PerJob<Option<Vec<u8>>>,
    pub(super) image_of: PerJob<Vec<u8>>,
    /// Gradio hides an exception's text unless the app shows it.
    pub(super) shown_error: Option<&'static str>,
    pub(super) failure_cause: Cause,
    /// Whether a job that the current request starts is billed.
    pub(super) bills_request: bool,
    /// Whether the job that the current request asks about fails.
    pub(super) fails_job: bool,
}

impl Backend {
    pub(super) fn new(object: Vec<u8>) -> Self {
        Self {
            jobs: Vec::new(),
            status_of: Box::new(|_| Status::Succeeded),
            object_of: Box::new(move |_| Some(object.clone())),
            image_of: Box::new(|_| image(256)),
            shown_error: None,
            failure_cause: Cause::Unknown,
            bills_request: false,
            fails_job: false,
        }
    }

    pub(super) fn start(&mut self, input: &str, label: &str) -> &mut Job {
        let number = self.jobs.len();
        self.jobs.push(Job {
            id: format!("job-{number:04}"),
            number,
            input: input.to_owned(),
            status: Status::Running,
            is_paid: self.bills_request,
            is_deleted: false,
            has_expired: false,
            polls: 0,
            downloads: 0,
            label: label.to_owned(),
        });
        &mut self.jobs[number]
    }

    /// The job whose id is in `text`, unless the job is deleted or has expired.
    pub(super) fn find(&mut self, text: &str) -> Result<&mut Job, Response> {
        self.jobs
            .iter_mut()
            .find(|job| job.is_named_in(text) && !job.is_deleted && !job.has_expired)
            .ok_or_else(Response::not_found)
    }

    /// Only polls advance a job, so no test depends on the machine's speed.
    pub(super) fn poll(&mut self, text: &str) -> Result<&Job, Response> {
        let number = self.find(text)?.number;
        let job = &mut self.jobs[number];
        job.polls += 1;
        if self.fails_job {
            job.status = Status::Failed;
        } else if job.status == Status::Running {
            job.status = (self.status_of)(job);
        }
        Ok(job)
    }

    /// Ends a job of an API without polls. `None` if the job fails.
    pub(super) fn finish(&mut self, id: &str) -> Option<&Job> {
        self.poll(id).ok()?;
        let job = self.find(id).ok().filter(|job| job.status != Status::Failed)?;
        job.status = Status::Succeeded;
        Some(job)
    }

    /// Starts and finishes a job within one request. `None` if the job fails.
    pub fn run(&mut self, input: &str) -> Option<&Job> {
        let id = self.start(input, "").id.clone();
        self.finish(&id)
    }

    /// Runs a job, and returns its object.
    pub fn generate(&mut self, input: &str) -> Option<Vec<u8>> {
        let job = self.run(input)?.clone();
        (self.object_of)(&job)
    }

    /// Counts a download for the job whose id is in `text`. The job must have succeeded.
    pub(super) fn download(&mut self, text: &str) -> Result<Job, Response> {
        let job = self.find(text)?;
        if job.status != Status::Succeeded {
            return Err(Response::not_found());
        }
        job.downloads += 1;
        Ok(job.clone())
    }
}
