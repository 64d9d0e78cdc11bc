//! A clock for tests in which one timeout must pass, while other calls must stay within it.

use std::time::Duration;

/// How far the clock moves each time that all tasks wait.
const STEP: Duration = Duration::from_millis(5);
/// The real time of a step, in which the kernel delivers what the tasks have sent to each other.
const STEP_TAKES: Duration = Duration::from_millis(1);

/// Replaces tokio's clock by one that only runs while all tasks of the test wait. So neither slow work nor a busy machine
/// uses up a timeout, and one that is waited for passes five times sooner.
///
/// It needs a runtime with one thread, on which the test's servers run too.
pub fn start() {
    tokio::time::pause();
    tokio::spawn(async {
        loop {
            // A paused clock jumps to the next timer, which would otherwise be the timeout of a request under way.
            tokio::time::sleep(STEP).await;
            std::thread::sleep(STEP_TAKES);
        }
    });
}
