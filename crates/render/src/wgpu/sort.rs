//! Dispatches `sort.wgsl`.

use super::buffers::{Role, Side};
use super::commands::Commands;

/// Number of elements that a workgroup sorts or lists.
pub(super) const BLOCK: u32 = 4096;
/// Number of bits that each pass of the sort looks at, and of values that these can have.
const DIGIT_BITS: u32 = 4;
const DIGITS: u32 = 1 << DIGIT_BITS;

/// Keys with their values.
#[derive(Debug)]
pub(super) struct Entries {
    pub(super) keys: wgpu::Buffer,
    pub(super) values: wgpu::Buffer,
}

impl Entries {
    /// Room for the depths and indices of `count` splats.
    pub(super) fn depths(commands: &mut Commands<'_>, side: Side, count: u64) -> Self {
        Self {
            keys: commands.words(Role::DepthKeys(side), count),
            values: commands.words(Role::Order(side), count),
        }
    }

    /// Room for `count` pairs of a tile and a splat.
    pub(super) fn pairs(commands: &mut Commands<'_>, side: Side, count: u64) -> Self {
        Self {
            keys: commands.words(Role::PairKeys(side), count),
            values: commands.words(Role::PairValues(side), count),
        }
    }
}

/// Sorts `segments` runs of `count` entries, each by itself and stably, by the lowest `bits` of their keys. Returns the
/// buffers that hold the result: either those of `from` or those of `spare`.
pub(super) fn sort(
    commands: &mut Commands<'_>,
    [mut from, mut spare]: [Entries; 2],
    count: u32,
    segments: u32,
    bits: u32,
) -> Entries {
    let kernels = commands.gpu.kernels.clone();
    let blocks = count.div_ceil(BLOCK);
    let sums = commands.words(Role::Sums, u64::from(segments) * u64::from(DIGITS * blocks));
    for shift in (0..bits).step_by(DIGIT_BITS as usize) {
        let (pass, groups) = ([count, blocks, shift], [blocks, segments]);
        commands.dispatch(&kernels.count_digits, &pass, &[&sums, &from.keys], groups);
        scan(commands, &sums, DIGITS * blocks, segments);
        let bound = [&sums, &from.keys, &from.values, &spare.keys, &spare.values];
        commands.dispatch(&kernels.scatter, &pass, &bound, groups);
        std::mem::swap(&mut from, &mut spare);
    }
    from
}

/// Replaces each number in `segments` runs of `count` by the sum of those before it in its run.
pub(super) fn scan(commands: &mut Commands<'_>, sums: &wgpu::Buffer, count: u32, segments: u32) {
    let kernel = commands.gpu.kernels.scan.clone();
    commands.dispatch(&kernel, &[count], &[sums], [1, segments]);
}
