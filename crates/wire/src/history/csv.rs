//! Verdicts as CSV (RFC 4180).

use sn17_core::UnixMs;

use super::MinerVerdict;
use crate::v1::timestamp;

/// The first line.
pub const HEAD: &str = "number,time,task,verdict,cooldown_secs,score,alignment,iqa,lpips,ssim,models,rules,reason,prompt,picture,\
                        cause,flaw,remedy,duel,duel_outcome,duel_reason\r\n";

/// The line of a verdict.
pub fn line(past: &MinerVerdict) -> String {
    let MinerVerdict { number, task, verdict, cooldown_secs, .. } = past;
    let time = timestamp(UnixMs::from_secs(past.time));
    let mut line = format!("{number},{time},{task},{verdict},{cooldown_secs},");
    line += &match (past.score, &past.metrics) {
        (Some(score), Some(of)) => format!("{score},{},{},{},{}", of.alignment, of.iqa, of.lpips, of.ssim),
        _ => ",,,,".to_owned(),
    };
    let (diagnosis, duel) = (past.diagnosis.as_ref(), past.duel.as_ref());
    // A spreadsheet would round the bare nonce to 15 digits.
    let record = duel.map(|duel| format!("/duels/{}", duel.nonce));
    for text in [
        past.models.as_ref(),
        Some(&past.rules),
        past.reason.as_ref(),
        past.prompt.as_ref(),
        past.picture.as_ref(),
        diagnosis.map(|diagnosis| &diagnosis.cause),
        diagnosis.and_then(|diagnosis| diagnosis.flaw.as_ref()),
        diagnosis.map(|diagnosis| &diagnosis.remedy),
        record.as_ref(),
        duel.map(|duel| &duel.outcome),
        duel.and_then(|duel| duel.reason.as_ref()),
    ] {
        line.push(',');
        if let Some(text) = text {
            push_text(&mut line, text);
        }
    }
    line + "\r\n"
}

/// Spreadsheets take a cell that begins with one of these signs for a formula, quoted or not, unless an apostrophe comes first.
fn push_text(line: &mut String, text: &str) {
    line.push('"');
    if text.trim_start().starts_with(['=', '+', '-', '@']) {
        line.push('\'');
    }
    for letter in text.chars() {
        if letter == '"' {
            line.push('"');
        }
        line.push(letter);
    }
    line.push('"');
}

#[cfg(test)]
mod tests {
    use sn17_core::diagnosis::{Cause, Diagnosis, Loss};
    use sn17_core::flaw::Flaw;
    use sn17_core::state::{DuelNonce, PastVerdict, SubmissionState, TaskKind};
    use sn17_core::verdicts::{DuelResult, Shown};

    use super::*;

    #[test]
    fn a_lost_duel_fills_the_last_columns() {
        let nonce = DuelNonce(1_800_000_000_123_456);
        let verdict = PastVerdict {
            at: UnixMs(0),
            kind: TaskKind::Duel(nonce),
            prompt: None,
            state: SubmissionState::Empty,
            cooldown_secs: 300,
            rules: 1,
            thumbnail: None,
        };
        let diagnosis = Diagnosis { cause: Cause::Quality, flaw: Some(Flaw::Blurred) };
        let duel = Some((nonce, DuelResult::Lost(Loss { diagnosis, reason: "=1+1".to_owned() })));
        let line = line(&MinerVerdict::of("a miner", Shown { number: 0, verdict, is_withheld: false, duel }));
        let remedy = Flaw::Blurred.remedy();
        let end = format!(",\"quality\",\"blurred\",\"{remedy}\",\"/duels/{nonce}\",\"lost\",\"'=1+1\"\r\n");
        assert!(line.ends_with(&end), "{line}");
    }

    #[test]
    fn text_stays_text() {
        for (text, cell) in [
            ("a \"b\", c", "\"a \"\"b\"\", c\""),
            ("=1+1", "\"'=1+1\""),
            (" +1", "\"' +1\""),
            ("-1", "\"'-1\""),
            ("@SUM(A1)", "\"'@SUM(A1)\""),
            ("1-1", "\"1-1\""),
        ] {
            let mut line = String::new();
            push_text(&mut line, text);
            assert_eq!(line, cell);
        }
    }
}
