//! Fetches one file after the other, and continues after failures that may pass.

use std::path::Path;
use std::time::Duration;

use reqwest::redirect;

use super::answer::{Body, body_of, failure, host_of};
use super::hub::{Address, Hub, on_main};
use super::meter::{Meter, Progress};
use super::partial::Partial;
use super::request::Requests;
use super::turn::Turn;
use super::{DownloadError, Limits, Remote, Setup, bytes_stored};

pub(super) struct Fetcher<'a> {
    requests: Requests,
    hub: Hub,
    limits: Limits,
    files: &'a [Remote],
    folder: &'a Path,
    meter: Meter<'a>,
    turn: Turn,
}

impl<'a> Fetcher<'a> {
    pub(super) fn new(
        setup: Setup,
        files: &'a [Remote],
        folder: &'a Path,
        progress: &'a (dyn Fn(Progress) + Send + Sync),
        turn: Turn,
    ) -> Result<Self, DownloadError> {
        let Setup { client, hub, limits } = setup;
        let client = client
            .connect_timeout(limits.connected_within)
            .read_timeout(limits.silent_for)
            .redirect(redirect::Policy::none())
            .build()
            .map_err(|error| DownloadError::Client(error.to_string()))?;
        let bytes_total = files.iter().map(|file| file.bytes).sum();
        let meter = Meter::new(progress, bytes_total, false, limits.seen_every);
        Ok(Self { requests: Requests::new(client), hub, limits, files, folder, meter, turn })
    }

    /// Downloads what the folder lacks of a file, checks it and gives it its name.
    pub(super) async fn fetch(&mut self, file: &Remote) -> Result<(), DownloadError> {
        let fetched = self.fetch_from(&file.url, file).await;
        // Some mirrors have nothing but the branch, and they say so in many ways. The checksum decides in either case.
        let may_be_unknown = matches!(
            fetched,
            Err(DownloadError::Missing { .. }
                | DownloadError::Refused { .. }
                | DownloadError::Status { wait: None, .. }
                | DownloadError::Length { .. }
                | DownloadError::WebPage(_))
        );
        match on_main(&file.url).filter(|_| may_be_unknown) {
            Some(url) => self.fetch_from(&url, file).await,
            None => fetched,
        }
    }

    async fn fetch_from(&mut self, url: &str, file: &Remote) -> Result<(), DownloadError> {
        let address = self.hub.address(url)?;
        loop {
            let mut partial = Partial::open(file, self.folder, &self.turn).await?;
            self.receive(&address, file, &mut partial).await?;
            let has_earlier = partial.has_earlier();
            if partial.complete().await? {
                return Ok(());
            }
            // What an earlier download has left may belong to another version of the file. If so, it is gone now.
            if !has_earlier {
                return Err(DownloadError::Checksum {
                    host: host_of(&address.url),
                    name: file.name.to_string(),
                });
            }
        }
    }

    /// Receives the rest of a file, in several tries if necessary.
    async fn receive(
        &mut self,
        address: &Address,
        file: &Remote,
        partial: &mut Partial,
    ) -> Result<(), DownloadError> {
        let others = self.files.iter().filter(|other| other.name != file.name);
        let bytes_of_others = others.map(|other| bytes_stored(other, self.folder)).sum();
        self.meter.at(bytes_of_others + partial.bytes());
        let mut furthest = partial.bytes();
        let mut pauses = self.limits.pauses.iter();
        while partial.bytes() < file.bytes {
            let Err(error) = self.try_once(address, file, partial, bytes_of_others).await else { continue };
            // A server that always starts anew and breaks off at the same place does not get any further.
            if partial.bytes() >= furthest + self.limits.worthwhile_bytes {
                furthest = partial.bytes();
                pauses = self.limits.pauses.iter();
            }
            let pause = pauses.next().and_then(|pause| self.pause_after(&error, *pause));
            let Some(pause) = pause else { return Err(error) };
            if self.limits.pauses.last().is_some_and(|longest| pause > *longest) {
                tracing::warn!(
                    "{} asks for a pause; the download continues in {} s",
                    host_of(&address.url),
                    pause.as_secs()
                );
            }
            tokio::time::sleep(pause).await;
        }
        Ok(())
    }

    /// Asks for the rest of a file and receives it, until it is complete or the connection breaks.
    async fn try_once(
        &mut self,
        address: &Address,
        file: &Remote,
        partial: &mut Partial,
        bytes_of_others: u64,
    ) -> Result<(), DownloadError> {
        let mut response = self.requests.get(address, file.range_from(partial.bytes()).as_deref()).await?;
        let body = body_of(&response, address, file, partial.bytes())?;
        let url = &response.url().clone();
        if body != Body::Rest && partial.bytes() > 0 {
            partial.clear().await?;
        }
        let interrupted =
            |cause: &str| DownloadError::Interrupted { host: host_of(url), cause: cause.to_owned() };
        if body == Body::Useless {
            return Err(interrupted("the server cannot continue the file"));
        }
        while partial.bytes() < file.bytes {
            let piece = response.chunk().await.map_err(|error| failure(error, url))?;
            let mut piece = piece.ok_or_else(|| interrupted("the server ended it too early"))?;
            // If the server sends more than the file, the checksum decides whether the file is among it.
            let missing = file.bytes - partial.bytes();
            piece.truncate(usize::try_from(missing).unwrap_or(usize::MAX));
            partial.append(piece).await?;
            self.meter.at(bytes_of_others + partial.bytes());
        }
        Ok(())
    }

    /// How long to wait before the next try, at least `pause`; `None` if another try would not help.
    fn pause_after(&self, error: &DownloadError, pause: Duration) -> Option<Duration> {
        if let DownloadError::TooManyRequests { wait, .. }
        | DownloadError::Status { status: 500.., wait, .. } = error
        {
            let asked = wait.unwrap_or_default();
            return (asked <= self.limits.asked_pause_max).then(|| asked.max(pause));
        }
        matches!(error, DownloadError::Interrupted { .. } | DownloadError::Blocked { .. }).then_some(pause)
    }
}
