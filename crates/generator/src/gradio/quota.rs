//! Recognises that a Hugging Face Space has no GPU time left for its caller.

use std::time::Duration;

/// The wait if the Space does not say when the quota returns.
const DEFAULT_WAIT: Duration = Duration::from_secs(15 * 60);
/// A Space may keep saying "try again in 0:00:00".
const WAIT_MIN: Duration = Duration::from_secs(60);
/// The quota is per day.
const WAIT_MAX: Duration = Duration::from_secs(24 * 3600);

/// How long to wait, if `error` says that the quota is used up.
pub(super) fn wait_for_quota(error: &str, prompt: &str) -> Option<Duration> {
    let error = error.to_lowercase();
    // An app may quote the prompt, which must not be able to pause the generator.
    if !is_about_quota(&error) || is_about_quota(&prompt.to_lowercase()) {
        return None;
    }
    Some(stated_wait(&error).unwrap_or(DEFAULT_WAIT).clamp(WAIT_MIN, WAIT_MAX))
}

fn is_about_quota(text: &str) -> bool {
    text.contains("gpu quota") || text.contains("zerogpu") && text.contains("limit")
}

/// Reads `H:MM:SS` after "try again in" or "retry in".
fn stated_wait(error: &str) -> Option<Duration> {
    let (_, rest) = error.split_once("again in ").or_else(|| error.split_once("retry in "))?;
    let time = rest.split(|letter: char| !letter.is_ascii_digit() && letter != ':').next()?;
    let parts: Vec<u64> =
        time.split(':').map(|part| part.parse::<u16>().ok().map(u64::from)).collect::<Option<_>>()?;
    let [hours, minutes, seconds] = parts[..] else { return None };
    Some(Duration::from_secs(hours * 3600 + minutes * 60 + seconds))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_wait_is_the_one_that_the_space_states() {
        for (error, secs) in [
            (
                "You have exceeded your free GPU quota (60s requested vs. 3s left). Try again in 2:03:04",
                Some(7384),
            ),
            ("You have exceeded your GPU quota. Sign up, or retry in 0:09:48.", Some(588)),
            ("ZeroGPU quota exceeded. Try again in 0:00:00", Some(60)),
            ("ZeroGPU quota exceeded. Try again in 99:00:00", Some(86_400)),
            ("You have reached the ZeroGPU limit of runs", Some(900)),
            ("CUDA out of memory on GPU 0", None),
        ] {
            assert_eq!(wait_for_quota(error, "a lamp").map(|wait| wait.as_secs()), secs, "{error}");
        }
        assert_eq!(wait_for_quota("cannot draw `my GPU quota`", "my GPU quota"), None);
    }
}
