//! The jobs and the bill behind every mock API.

use super::subject::Subject;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Status {
    Running,
    Succeeded,
    Failed,
}

#[derive(Debug)]
pub(super) struct Job {
    pub(super) id: String,
    pub(super) subject: Subject,
    pub(super) status: Status,
    /// What the API remembers beside the prompt, such as a session or a stage.
    pub(super) label: String,
    pub(super) is_deleted: bool,
    pub(super) polls: u32,
    pub(super) downloads: u32,
    is_paid: bool,
}

impl Job {
    pub(super) fn is_billed(&self) -> bool {
        self.is_paid && self.status != Status::Failed
    }

    /// The API's word for the job's status.
    pub(super) fn status_word(&self, [running, succeeded, failed]: [&'static str; 3]) -> &'static str {
        match self.status {
            Status::Running => running,
            Status::Succeeded => succeeded,
            Status::Failed => failed,
        }
    }
}

/// Lasting misbehaviour that scenarios turn on.
#[derive(Default)]
pub(super) struct Quirks {
    /// This subject's jobs keep running.
    pub(super) slow: Option<Subject>,
    /// This subject's files cannot be downloaded.
    pub(super) unreachable: Option<Subject>,
    /// This subject's free jobs fail.
    pub(super) poison: Option<Subject>,
    pub(super) fails_paid_jobs: bool,
    pub(super) has_unusable_files: bool,
    pub(super) refuses_seed: bool,
}

#[derive(Default)]
pub(super) struct Backend {
    pub(super) jobs: Vec<Job>,
    pub(super) quirks: Quirks,
    /// Whether a job that the current request starts is billed.
    pub(super) bills_request: bool,
    /// Whether the job that the current request asks about fails.
    pub(super) fails_job: bool,
}

impl Backend {
    pub(super) fn start(&mut self, subject: Subject) -> &mut Job {
        self.jobs.push(Job {
            id: format!("job-{:04}", self.jobs.len()),
            subject,
            status: Status::Running,
            label: String::new(),
            is_deleted: false,
            polls: 0,
            downloads: 0,
            is_paid: self.bills_request,
        });
        self.jobs.last_mut().unwrap()
    }

    /// The job whose id is in `text`, unless the job is deleted.
    pub(super) fn find(&mut self, text: &str) -> Option<&mut Job> {
        self.jobs.iter_mut().find(|job| text.contains(&job.id) && !job.is_deleted)
    }

    /// Polls the job whose id is in `text`. A job ends at its second poll, however fast the machine is.
    pub(super) fn poll(&mut self, text: &str) -> Option<&Job> {
        let Self { fails_job, quirks: Quirks { slow, poison, fails_paid_jobs, .. }, .. } = *self;
        let job = self.find(text)?;
        job.polls += 1;
        if fails_job || fails_paid_jobs || (poison == Some(job.subject) && !job.is_paid) {
            job.status = Status::Failed;
        } else if job.status == Status::Running && job.polls > 1 && slow != Some(job.subject) {
            job.status = Status::Succeeded;
        }
        Some(job)
    }

    /// Runs a job to its end. `None` if the job fails.
    pub(super) fn finish(&mut self, id: &str) -> Option<&Job> {
        self.poll(id);
        self.poll(id).filter(|job| job.status == Status::Succeeded)
    }

    /// Starts and finishes a job within one request. `None` if the job fails.
    pub(super) fn run(&mut self, subject: Subject) -> Option<&Job> {
        let id = self.start(subject).id.clone();
        self.finish(&id)
    }

    /// Counts a download for the job whose id is in `text`. `None` if the job's file is not available.
    pub(super) fn download(&mut self, text: &str) -> Option<Subject> {
        let job = self.find(text).filter(|job| job.status == Status::Succeeded)?;
        job.downloads += 1;
        Some(job.subject).filter(|subject| self.quirks.unreachable != Some(*subject))
    }

    pub(super) fn failed_jobs(&self) -> usize {
        self.jobs.iter().filter(|job| job.status == Status::Failed).count()
    }

    /// The number of calls that are billed for a subject.
    pub(super) fn bill(&self, subject: Subject) -> usize {
        self.jobs.iter().filter(|job| job.subject == subject && job.is_billed()).count()
    }
}
