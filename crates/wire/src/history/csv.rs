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
    use super::*;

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
