//! Keeps a generator from being asked for a while, after a failure that an immediate retry would only repeat.

use std::time::Duration;

use parking_lot::Mutex;
use sn17_program::host::SystemClock;
use sn17_teams::model::category::Category;
use sn17_teams::model::pause::Pause;

use crate::failure::not_started;

#[derive(Debug, Default)]
pub(crate) struct Hold(Mutex<Option<Pause>>);

impl Hold {
    /// Every team may read `cause`, so it must not quote the generator.
    pub(crate) fn begin(&self, category: Category, cause: String, duration: Duration) {
        let until = Some(SystemClock::default().now().plus_secs(duration.as_secs()));
        *self.0.lock() =
            Some(Pause { cause, category: category.code().to_owned(), until, ..Pause::default() });
    }

    pub(crate) fn pause(&self) -> Option<Pause> {
        self.0.lock().clone().filter(|pause| pause.until > Some(SystemClock::default().now()))
    }

    /// Fails while the hold lasts, without blaming a task.
    pub(crate) fn check(&self) -> anyhow::Result<()> {
        match self.pause() {
            Some(pause) => Err(not_started(Category::from_code(&pause.category), pause.cause)),
            None => Ok(()),
        }
    }
}
