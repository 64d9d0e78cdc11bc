//! The time limit for a request's headers, without a new timer for each request.
//!
//! Hyper asks for a timer when it begins to wait for a request, and drops it once the headers are there. To register and
//! remove one takes up to a tenth of the time of a small request. So a connection keeps one timer: a new limit is only
//! noted, and looked at when the timer rings.

use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::{Duration, Instant};

use hyper::rt::{Sleep, Timer};
use parking_lot::Mutex;

/// The timer of one connection, which one task polls. It is registered for the present limit or for an earlier one, and not
/// at all before the first limit.
#[derive(Clone, Debug, Default)]
pub(crate) struct KeptTimer(Arc<Mutex<Option<Pin<Box<tokio::time::Sleep>>>>>);

impl Timer for KeptTimer {
    fn sleep(&self, duration: Duration) -> Pin<Box<dyn Sleep>> {
        self.sleep_until(self.now() + duration)
    }

    fn sleep_until(&self, deadline: Instant) -> Pin<Box<dyn Sleep>> {
        Box::pin(Limit { timer: self.clone(), until: deadline.into() })
    }

    fn now(&self) -> Instant {
        tokio::time::Instant::now().into()
    }
}

/// Ready when a limit has passed.
struct Limit {
    timer: KeptTimer,
    until: tokio::time::Instant,
}

impl Sleep for Limit {}

impl Future for Limit {
    type Output = ();

    fn poll(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<()> {
        let mut registered = self.timer.0.lock();
        match &mut *registered {
            Some(timer) if !timer.is_elapsed() && timer.deadline() <= self.until => Poll::Pending,
            Some(timer) => {
                timer.as_mut().reset(self.until);
                timer.as_mut().poll(context)
            }
            None => registered.insert(Box::pin(tokio::time::sleep_until(self.until))).as_mut().poll(context),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const WITHIN: Duration = Duration::from_secs(10);

    #[tokio::test(start_paused = true)]
    async fn each_limit_is_counted_from_its_own_beginning() {
        let timer = KeptTimer::default();
        let started = timer.now();
        for _ in 0..3 {
            let mut limit = timer.sleep(WITHIN);
            assert!(futures_util::poll!(&mut limit).is_pending());
            tokio::time::sleep(WITHIN * 3 / 4).await;
            assert!(futures_util::poll!(&mut limit).is_pending());
        }
        timer.sleep(WITHIN).await;
        assert_eq!(timer.now() - started, WITHIN * 13 / 4);
        timer.sleep(WITHIN).await;
        assert_eq!(timer.now() - started, WITHIN * 17 / 4, "one that has rung can be used again");
    }
}
