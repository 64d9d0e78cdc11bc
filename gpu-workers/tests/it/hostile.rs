//! Submissions made to do harm, one after the other through the same scoring process.

use std::fs;
use std::path::Path;

use sn17_app::Scorer as _;
use sn17_core::random::SplitMix;
use sn17_core::settle::Finding;
use sn17_splat::procedural::{Quality, object};
use sn17_splat::{Splats, SpzDialect, encode_ply, encode_spz};

use crate::program::{job, scoring_process, spz};

/// As the network's default policy has it.
const SPLATS_MAX: usize = 2_000_000;
/// What a scoring process may have in memory at once, models included. Two million splats, the most that are scored, need the
/// most of it.
const RESIDENT_KB_MAX: u64 = 2_000_000;

/// A file that is refused, or is a burden to whoever scores it, of one of [`KINDS`] kinds by turns.
fn hostile(number: usize) -> (&'static str, Vec<u8>) {
    let seed = u64::try_from(number).unwrap();
    let robot = || object("a red robot", Quality::Intact, seed);
    let good = || encode(&robot());
    let changed = |change: fn(usize, &mut Splats)| {
        let mut splats = robot();
        change(number, &mut splats);
        encode(&splats)
    };
    match number % KINDS {
        0 => ("noise", noise(seed, 10_000)),
        1 => {
            let file = good();
            ("cut off", file[..file.len() * (number % 97 + 1) / 100].to_vec())
        }
        2 => {
            let mut file = good();
            let at = number * 7919 % file.len();
            file[at] ^= 0x55;
            ("one byte changed", file)
        }
        3 => ("something behind it", [good(), noise(seed, 100)].concat()),
        4 => ("another container", encode_spz(&robot(), SpzDialect::NianticV3, 1).unwrap()),
        5 => ("another format", encode_ply(&robot()).unwrap()),
        6 => ("more splats said than there are", said_to_have(4_000_000_000, 1000)),
        7 => ("ten million splats", said_to_have(10_000_000, 10_000_000)),
        8 => (
            "walls in front of walls",
            changed(|_, splats| {
                splats.scales.fill([3.0; 3]);
                splats.opacities.fill(-5.0);
            }),
        ),
        9 => (
            "a few walls among many splats",
            changed(|number, splats| splats.scales[..1_000 + number % 1_000].fill([3.0; 3])),
        ),
        10 => ("needles", changed(|_, splats| splats.scales.fill([2.0, -10.0, -10.0]))),
        11 => ("dust", changed(|_, splats| splats.scales.fill([-10.0; 3]))),
        12 => ("one splat far away", changed(|_, splats| splats.positions[0] = [2_000.0, -2_000.0, 2_000.0])),
        13 => ("a point", changed(|_, splats| splats.positions.fill([0.5; 3]))),
        14 => ("all but invisible", encode(&object("a red robot", Quality::Blank, seed))),
        _ => ("nothing", Vec::new()),
    }
}

const KINDS: usize = 16;

fn encode(splats: &Splats) -> Vec<u8> {
    encode_spz(splats, SpzDialect::Network, 1).unwrap()
}

/// A file whose header says one number of splats, with the bytes for another one, all alike.
fn said_to_have(said: u32, splats: usize) -> Vec<u8> {
    // Magic number, version 2, number of splats, degree 0, 12 fractional bits, no flags.
    let header =
        [&0x5053_474e_u32.to_le_bytes()[..], &2_u32.to_le_bytes(), &said.to_le_bytes(), &[0, 12, 0, 0]];
    let mut payload = header.concat();
    payload.resize(16 + 19 * splats, 0x21);
    zstd::bulk::compress(&payload, 1).unwrap()
}

/// Bytes behind the magic number of zstd.
fn noise(seed: u64, count: usize) -> Vec<u8> {
    let mut numbers = SplitMix(seed);
    [0x28, 0xb5, 0x2f, 0xfd].into_iter().chain((0..count).map(|_| numbers.bits().to_le_bytes()[0])).collect()
}

/// As many splats as are scored, all of them small and seen.
fn largest() -> Vec<u8> {
    let part = object("a red robot", Quality::Intact, 1);
    let mut splats = Splats::default();
    while splats.len() < SPLATS_MAX {
        let left = SPLATS_MAX - splats.len();
        splats.positions.extend(part.positions.iter().take(left));
        splats.scales.extend(part.scales.iter().take(left));
        splats.rotations.extend(part.rotations.iter().take(left));
        splats.opacities.extend(part.opacities.iter().take(left));
        splats.colors.extend(part.colors.iter().take(left));
    }
    encode(&splats)
}

/// The scoring process over these models, with the most memory that it has had so far (proc(5): `VmHWM`); none where the
/// system does not tell.
fn process_over(models: &Path) -> Option<(u32, u64)> {
    let processes = fs::read_dir("/proc").ok()?.flatten();
    let mut pids = processes.filter_map(|entry| entry.file_name().to_str()?.parse::<u32>().ok());
    let models = models.to_str().unwrap();
    let read = |pid: u32, file: &str| fs::read_to_string(format!("/proc/{pid}/{file}")).unwrap_or_default();
    let pid = pids.find(|&pid| read(pid, "cmdline").contains(models))?;
    let status = read(pid, "status");
    let peak = status.lines().find_map(|line| line.strip_prefix("VmHWM:"))?;
    Some((pid, peak.trim().trim_end_matches(" kB").parse().unwrap()))
}

/// Forty-eight of them here, a thousand with `SN17_FULL=1`.
#[tokio::test]
async fn in_1_hostile_submissions_leave_the_process_and_the_next_good_one_unharmed() {
    let (process, models) = scoring_process(SPLATS_MAX);
    let good = spz(Quality::Intact);
    let before = process.score(job(good.clone(), true)).await;
    assert!(matches!(before.finding, Finding::Measured { .. }), "{before:?}");
    let started = process_over(models.path());

    let count = if std::env::var_os("SN17_FULL").is_some() { 1_000 } else { 3 * KINDS };
    let mut refused = 0;
    for first in (0..count).step_by(4) {
        // As many at a time as a worker has in hand.
        let [a, b, c, d] = [0, 1, 2, 3].map(|next| hostile(first + next));
        let score = |file: &Vec<u8>| process.score(job(file.clone(), true));
        let scored = tokio::join!(score(&a.1), score(&b.1), score(&c.1), score(&d.1));
        for ((kind, _), scored) in [a, b, c, d].iter().zip([scored.0, scored.1, scored.2, scored.3]) {
            match scored.finding {
                Finding::Invalid { reason } => {
                    assert!(!reason.is_empty(), "{kind}");
                    refused += 1;
                }
                Finding::Measured { .. } => {}
                // That would be a failure of ours, and another try.
                Finding::Failed { reason } => panic!("{kind}: {reason}"),
            }
        }
    }
    assert!(refused >= count / 2, "{refused} of {count} are refused");

    let largest = process.score(job(largest(), true)).await.finding;
    assert!(matches!(largest, Finding::Measured { .. }), "{largest:?}");
    assert_eq!(process.score(job(good, true)).await, before);
    let ended = process_over(models.path());
    assert_eq!(ended.map(|(pid, _)| pid), started.map(|(pid, _)| pid), "it is another process");
    if let Some((_, peak_kb)) = ended {
        eprintln!("{count} hostile submissions, {refused} refused; at most {peak_kb} kB in memory");
        assert!(peak_kb < RESIDENT_KB_MAX, "{peak_kb} kB");
    }
}
