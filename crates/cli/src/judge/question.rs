//! Puts a question to a judge, and draws it for people.

use std::path::Path;
use std::time::Duration;

use sn17_app::{Judge, JudgeError, JudgeKind, Question};
use sn17_core::judging::{Answer, Worst};
use sn17_render::Frame;

/// The longest pause that a rate limit gets, in seconds. Such limits are usually per minute.
const PAUSE_SECS_MAX: u64 = 120;

/// A judge that sees both objects at once is asked in both orders, since it favours one place.
pub(super) async fn compare(judge: &dyn Judge, question: &Question) -> Result<Answer, JudgeError> {
    let answer = ask(judge, question).await?;
    if judge.kind() != JudgeKind::Pair {
        return Ok(answer);
    }
    let swapped = ask(judge, &question.swapped()).await?.worst.outcome_swapped();
    Ok(if swapped == answer.worst.outcome() {
        answer
    } else {
        drawn("the judge's verdict depends on the order")
    })
}

pub(super) fn drawn(reason: &str) -> Answer {
    Answer::new(Worst::Neither, reason.to_owned())
}

/// Asks, and once more if a rate limit wants a short pause.
pub(super) async fn ask(judge: &dyn Judge, question: &Question) -> Result<Answer, JudgeError> {
    match judge.ask(question).await {
        Err(JudgeError::Throttled { retry_after_secs: secs @ ..=PAUSE_SECS_MAX, .. }) => {
            tokio::time::sleep(Duration::from_secs(secs)).await;
            judge.ask(question).await
        }
        answer => answer,
    }
}

/// Writes both results side by side.
pub(super) fn draw(question: &Question, file: &Path) -> anyhow::Result<()> {
    const GAP: [u8; 3 * 24] = [0; _];
    let [left, right] = [&question.first, &question.second].map(|png| image::load_from_memory(png));
    let (left, right) = (left?.into_rgb8(), right?.into_rgb8());
    let row = 3 * left.width() as usize;
    let rows: Vec<&[u8]> =
        left.chunks(row).zip(right.chunks(row)).flat_map(|(left, right)| [left, &GAP, right]).collect();
    let both = Frame {
        width: u32::try_from((2 * row + GAP.len()) / 3)?,
        height: left.height(),
        pixels: rows.concat(),
    };
    file.parent().map(std::fs::create_dir_all).transpose()?;
    Ok(std::fs::write(file, both.to_png()?)?)
}
