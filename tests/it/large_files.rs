//! Files far above every limit, given to the commands that read them. They take no space on the disk: behind their first
//! bytes there is nothing.

use std::fs::File;
use std::io::Write as _;
use std::path::Path;

use sn17_splat::procedural::Quality;

use crate::payload::composed;
use crate::{binary, cannot_run};

/// Size of each file in bytes, more than there is memory.
const FILE_BYTES: u64 = 1 << 36;
/// Memory that each command gets, in KiB: what reading the largest splat file takes, and a little more.
const MEMORY_KIB: u64 = 1 << 20;

/// More splats than any machine has memory for.
const SPLATS: u32 = 4_000_000_000;

/// How splat files begin that have too much of something, and the words that refuse them.
fn splats() -> Vec<(Vec<u8>, &'static str)> {
    let properties = |kind: &str, names: &[&str]| -> String {
        names.iter().map(|name| format!("property {kind} {name}\n")).collect()
    };
    let splat = [
        "x", "y", "z", "f_dc_0", "f_dc_1", "f_dc_2", "opacity", "scale_0", "scale_1", "scale_2", "rot_0",
        "rot_1", "rot_2", "rot_3",
    ];
    let packed = ["packed_position", "packed_rotation", "packed_scale", "packed_color"];
    let ply = |format: &str, elements: &str| {
        format!("ply\nformat {format} 1.0\n{elements}end_header\n").into_bytes()
    };
    let vertices = |count: u32| format!("element vertex {count}\n{}", properties("float", &splat));
    let plain = vertices(SPLATS);
    let chunks = format!(
        "element chunk 1000000000\n{}element vertex 256\n{}",
        properties("float", &["min_x"]),
        properties("uint", &packed)
    );
    let harmonics: Vec<String> = (0..45).map(|index| format!("f_rest_{index}")).collect();
    let harmonics: Vec<&str> = harmonics.iter().map(String::as_str).collect();
    let most = vertices(10_000_000) + &properties("float", &harmonics);
    let spz = [&b"NGSP"[..], &4_u32.to_le_bytes(), &SPLATS.to_le_bytes(), &[0, 12, 0, 5]].concat();
    let mut ksplat = vec![0; 4096];
    ksplat[1] = 1;
    ksplat[16..20].copy_from_slice(&SPLATS.to_le_bytes());
    let announced = "the header announces 4000000000 splats, more than";
    vec![
        (ply("binary_little_endian", &plain), announced),
        (ply("ascii", &plain), announced),
        (ply("ascii", &vertices(100)), "a line of numbers is longer than 65536 bytes"),
        (ply("binary_little_endian", &chunks), "other elements precede the vertices, more than 65536"),
        // As many as there may be, but too many for this memory.
        (ply("binary_little_endian", &most), "cannot allocate 1800000000 bytes"),
        (spz, announced),
        (ksplat, announced),
    ]
}

fn write(file: &Path, start: &[u8]) {
    let mut file = File::create(file).unwrap();
    file.write_all(start).unwrap();
    file.set_len(FILE_BYTES).unwrap();
}

/// Checks that a command fails with these words in little memory.
#[track_caller]
fn refuses(arguments: &[&str], words: &str) {
    let output = binary::run_within(MEMORY_KIB, arguments);
    let said = String::from_utf8_lossy(&output.stderr);
    assert!(
        output.status.code() == Some(1) && said.contains(words),
        "{arguments:?}: {}\n{said}",
        output.status
    );
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "only Linux limits the memory of a process like this")]
fn in_1_files_above_their_limit_are_refused_in_little_memory() {
    if !cfg!(target_os = "linux") {
        cannot_run("only Linux limits the memory of a process like this");
    }
    let folder = tempfile::tempdir().unwrap();
    let path = |name: &str| folder.path().join(name).to_str().unwrap().to_owned();
    let (splat, large) = (path("robot.spz"), path("large"));
    for (start, words) in splats() {
        write(large.as_ref(), &start);
        refuses(&["spz", "convert", "--to", "v3", &large, &splat], words);
    }
    std::fs::write(&splat, composed("a red wooden robot", Quality::Intact)).unwrap();
    write(large.as_ref(), b"");
    refuses(&["score", &large, "--prompt", "a robot"], "this is not a supported splat file");
    refuses(&["score", &splat, "--image", &large], "large has more than 67108864 bytes");
    let data = path("data");
    for option in ["--policy", "--metagraph", "--prompts"] {
        refuses(
            &["serve", "--no-worker", "--listen", "127.0.0.1:0", "--data", &data, option, &large],
            "has more than",
        );
    }
    let validator = "5HHSvQBwCjN7Wy81DGXcAfXc361vLEXmA6kAa5ztvHhK6VPD@127.0.0.1:1";
    refuses(&["miner", "doctor", "--hotkey", &large, "--validator", validator], "has more than 65536 bytes");
}
