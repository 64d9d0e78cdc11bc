//! The messages between the scoring process and its parent, sent over a pipe.
//!
//! In both directions, a message is one line of JSON, followed by the payloads whose lengths it gives.

use std::io::{self, BufRead, Read, Write};

use serde::{Deserialize, Serialize};
use sn17_app::{Previews, Scored};
use sn17_core::scoring::MetricRules;
use sn17_core::settle::{Finding, Remarks};
use sn17_core::state::{Measurement, Ranking};
use sn17_wire::originals;

use crate::error::JobError;
use crate::wanted::Wanted;

/// Maximum length of a header line, in bytes.
pub(crate) const HEADER_BYTES_MAX: u64 = 64 << 10;

/// Sent once by the scoring process, when its models are loaded.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Ready {
    /// Whether the models have synthetic weights.
    pub synthetic: bool,
    pub model_version: String,
    /// Whether the models run on a GPU.
    #[serde(default)]
    pub uses_cuda: bool,
}

/// The header of a job; the splat follows, then the prompt.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct JobHeader {
    /// The job's id, repeated in its answer.
    pub(crate) id: u64,
    /// Length of the splat in bytes.
    pub(crate) splat_bytes: u64,
    /// Whether the picture that a judge sees comes in place of a splat.
    pub(crate) is_grid: bool,
    /// Length of the prompt in bytes.
    pub(crate) prompt_bytes: u64,
    /// Whether a mesh comes in place of a prompt, to be compared with the splat.
    #[serde(default)]
    pub(crate) is_original: bool,
    /// Whether the prompt is a picture.
    pub(crate) is_image: bool,
    pub(crate) rules: MetricRules,
    pub(crate) wanted: Wanted,
}

/// The header of an answer. Answers may arrive in any order.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct AnswerHeader {
    /// The id of the job that it answers.
    pub(crate) id: u64,
    /// None for a mesh that has passed its check.
    pub(crate) finding: Option<Finding>,
    pub(crate) remarks: Remarks,
    pub(crate) ranking: Option<Ranking>,
    pub(crate) for_judge: Option<Measurement>,
    /// The lengths of the pictures that follow, if any do: front view, duel's grid, neutral grid, turntable.
    pub(crate) pictures: Option<[u64; 4]>,
    /// The thumbnail, which is small enough for a header.
    pub(crate) thumbnail: Option<Vec<u8>>,
}

/// Writes the answer to a job, followed by its pictures.
pub(crate) fn write_answer(output: &mut impl Write, id: u64, scored: Scored) -> Result<(), JobError> {
    let Scored { finding, remarks, ranking, for_judge, previews, thumbnail } = scored;
    let pictures =
        previews.map(|Previews { front, grid, neutral, turntable }| [front, grid, neutral, turntable]);
    let lengths = pictures.as_ref().map(|pictures| pictures.each_ref().map(|picture| picture.len() as u64));
    write_line(
        output,
        &AnswerHeader {
            id,
            finding: Some(finding),
            remarks,
            ranking,
            for_judge,
            pictures: lengths,
            thumbnail: thumbnail.map(Vec::from),
        },
    )?;
    for picture in pictures.iter().flatten() {
        output.write_all(picture)?;
    }
    Ok(output.flush()?)
}

pub(crate) fn write_line(output: &mut impl Write, message: &impl Serialize) -> Result<(), JobError> {
    serde_json::to_writer(&mut *output, message)?;
    output.write_all(b"\n")?;
    Ok(output.flush()?)
}

/// Reads a header, or returns `None` at the end of the input.
pub(crate) fn read_line<T: for<'de> Deserialize<'de>>(
    input: &mut impl BufRead,
) -> Result<Option<T>, JobError> {
    let mut line = Vec::new();
    let read = input.by_ref().take(HEADER_BYTES_MAX).read_until(b'\n', &mut line)?;
    if read == 0 {
        return Ok(None);
    }
    Ok(Some(serde_json::from_slice(&line)?))
}

/// Reads a payload of exactly `bytes` bytes.
pub(crate) fn read_exactly(input: &mut impl Read, bytes: u64) -> Result<Vec<u8>, JobError> {
    // A buffer that grows would take up to twice the size of a large source mesh.
    let mut payload = Vec::with_capacity(usize::try_from(bytes.min(originals::BYTES_MAX)).unwrap_or(0));
    if input.by_ref().take(bytes).read_to_end(&mut payload)? as u64 == bytes {
        return Ok(payload);
    }
    Err(io::Error::new(io::ErrorKind::UnexpectedEof, "a job was interrupted").into())
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use sn17_core::acceptance::Breach;
    use sn17_core::diagnosis::Cause;
    use sn17_core::repeats::Profile;

    use super::*;

    #[test]
    fn pictures_follow_their_header_if_there_are_any() {
        let picture = |length: usize| Bytes::from(vec![u8::try_from(length).unwrap(); length]);
        let previews =
            Previews { front: picture(1), grid: picture(2), neutral: picture(3), turntable: picture(4) };
        let finding = Finding::Invalid { reason: "two\nlines".to_owned() };
        for previews in [Some(previews), None] {
            let lengths = previews.as_ref().map(|_| [1, 2, 3, 4]);
            let mut output = Vec::new();
            let thumbnail = Some(picture(5));
            let profile = Profile::new(&[[0.1; _]; _], &[[0.2; _]; _], 0.3, &[[0.4; _]; _], &[0.5; _]);
            let refusal = Breach { cause: Cause::Flat, words: "flat".to_owned() };
            let remarks = Remarks::default().with_refusal(Some(refusal)).with_profile(Some(profile));
            let ranking = Some(Ranking {
                alignment: 1.0,
                agreement: 1.25,
                quality: 0.5,
                damage: None,
                flaw: None,
                doubts: Vec::new(),
            });
            let for_judge =
                ranking.clone().map(|ranking| Measurement { model_version: "open-5".to_owned(), ranking });
            let scored = Scored {
                finding: finding.clone(),
                remarks: remarks.clone(),
                ranking: ranking.clone(),
                for_judge: for_judge.clone(),
                previews,
                thumbnail,
            };
            write_answer(&mut output, 7, scored).unwrap();
            let mut input = output.as_slice();
            let header = read_line::<AnswerHeader>(&mut input).unwrap().unwrap();
            assert_eq!((header.id, header.finding.as_ref(), header.pictures), (7, Some(&finding), lengths));
            assert_eq!(
                (header.thumbnail, header.remarks, header.ranking, header.for_judge),
                (Some(vec![5; 5]), remarks, ranking, for_judge)
            );
            for length in lengths.into_iter().flatten() {
                let found = read_exactly(&mut input, length).unwrap();
                assert!(found.iter().all(|byte| u64::from(*byte) == length));
            }
            assert!(input.is_empty(), "{} bytes too many", input.len());
        }
    }
}
