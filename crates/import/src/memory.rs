//! How many splats this machine has memory for. A user's own files have no other limit.

use std::path::Path;

use sn17_splat::Limits;

/// Memory for a splat with harmonics of degree 3: 59 numbers, and what it takes to draw it.
const SPLAT_BYTES: u64 = 256;
/// Maximum size of a file that has to be in memory as a whole, as a share of the free memory.
const FILE_SHARE: u64 = 4;

/// The limits for a user's own file. They are never below those for strangers' files.
pub fn limits() -> Limits {
    // Where the system does not say what is free, it has to cope.
    free_bytes().map_or(Limits { compressed_bytes_max: u64::MAX, splats_max: u32::MAX }, limits_for)
}

fn limits_for(free_bytes: u64) -> Limits {
    let least = Limits::default();
    Limits {
        compressed_bytes_max: least.compressed_bytes_max.max(free_bytes / FILE_SHARE),
        splats_max: least.splats_max.max(u32::try_from(free_bytes / SPLAT_BYTES).unwrap_or(u32::MAX)),
    }
}

/// What processes can still use of this machine's memory, or of the container's.
fn free_bytes() -> Option<u64> {
    let read = |path: &str| std::fs::read_to_string(Path::new(path)).ok();
    let machine = available(&read("/proc/meminfo")?)?;
    let number = |path: &str| read(path)?.trim().parse::<u64>().ok();
    let container = number("/sys/fs/cgroup/memory.max")
        .zip(number("/sys/fs/cgroup/memory.current"))
        .map_or(u64::MAX, |(max, used)| max.saturating_sub(used));
    Some(machine.min(container))
}

/// Reads the line `MemAvailable:   20971520 kB`.
fn available(meminfo: &str) -> Option<u64> {
    let line = meminfo.lines().find_map(|line| line.strip_prefix("MemAvailable:"))?;
    Some(line.trim().strip_suffix("kB")?.trim().parse::<u64>().ok()? << 10)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn free_memory_decides_and_strangers_limits_are_the_least() {
        let meminfo = "MemTotal:       24000000 kB\nMemAvailable:    8388608 kB\n";
        assert_eq!(available(meminfo), Some(8 << 30));
        for (free_bytes, splats_max, compressed_bytes_max) in
            [(0, 10_000_000, 32 << 20), (8 << 30, 32 << 20, 2 << 30), (u64::MAX, u32::MAX, u64::MAX / 4)]
        {
            assert_eq!(limits_for(free_bytes), Limits { compressed_bytes_max, splats_max });
        }
    }
}
