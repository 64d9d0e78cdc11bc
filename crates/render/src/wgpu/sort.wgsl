// A stable radix sort of keys with values, four bits a pass, and the prefix sums that it needs.
//
// Each of the `y` workgroups of a dispatch sorts a segment of its own. `blocks.wgsl` is put in front of this text.

const DIGITS: u32 = 16u;

struct Pass {
    // Elements in a segment.
    count: u32,
    // Blocks in a segment.
    blocks: u32,
    // Lowest bit of the digit.
    shift: u32,
}

@group(0) @binding(0) var<uniform> pass_: Pass;
@group(0) @binding(1) var<storage, read_write> sums: array<u32>;
@group(0) @binding(2) var<storage, read> keys: array<u32>;
@group(0) @binding(3) var<storage, read> values: array<u32>;
@group(0) @binding(4) var<storage, read_write> sorted_keys: array<u32>;
@group(0) @binding(5) var<storage, read_write> sorted_values: array<u32>;

var<workgroup> histogram: array<atomic<u32>, DIGITS>;
// Column t holds the counts of thread t; one row a digit.
var<workgroup> counts: array<u32, 2048>;

// How often a thread has met each digit, a byte each. Unlike an array, it stays in registers.
alias Tally = vec4<u32>;
const_assert EACH <= 255u;

fn digit_of(key: u32) -> u32 {
    return (key >> pass_.shift) & (DIGITS - 1u);
}

fn tally_of(digit: u32) -> Tally {
    return select(Tally(), Tally(1u << (digit % 4u * 8u)), vec4(0u, 1u, 2u, 3u) == vec4(digit / 4u));
}

fn count_in(tally: Tally, digit: u32) -> u32 {
    let half = select(tally.xy, tally.zw, digit >= 8u);
    return (select(half.x, half.y, (digit & 4u) != 0u) >> (digit % 4u * 8u)) & 0xffu;
}

// Counts the digits of a block.
@compute @workgroup_size(THREADS)
fn count_digits(@builtin(workgroup_id) group: vec3<u32>, @builtin(local_invocation_index) thread: u32) {
    if thread < DIGITS {
        atomicStore(&histogram[thread], 0u);
    }
    workgroupBarrier();
    let segment = group.y * pass_.count;
    for (var step = 0u; step < EACH; step++) {
        let at = group.x * BLOCK + step * THREADS + thread;
        if at < pass_.count {
            atomicAdd(&histogram[digit_of(keys[segment + at])], 1u);
        }
    }
    workgroupBarrier();
    if thread < DIGITS {
        sums[(group.y * DIGITS + thread) * pass_.blocks + group.x] = atomicLoad(&histogram[thread]);
    }
}

// Turns the numbers of a segment into the sums of those before them.
@compute @workgroup_size(THREADS)
fn scan(@builtin(workgroup_id) group: vec3<u32>, @builtin(local_invocation_index) thread: u32) {
    let each = (pass_.count + THREADS - 1u) / THREADS;
    let first = group.y * pass_.count + min(thread * each, pass_.count);
    let end = group.y * pass_.count + min((thread + 1u) * each, pass_.count);
    var sum = 0u;
    for (var at = first; at < end; at++) {
        sum += sums[at];
    }
    partial[thread] = sum;
    workgroupBarrier();
    var before = partials_before(thread);
    for (var at = first; at < end; at++) {
        let number = sums[at];
        sums[at] = before;
        before += number;
    }
}

// Moves the elements of a block to their places.
@compute @workgroup_size(THREADS)
fn scatter(@builtin(workgroup_id) group: vec3<u32>, @builtin(local_invocation_index) thread: u32) {
    let segment = group.y * pass_.count;
    let first = group.x * BLOCK + thread * EACH;
    var tally = Tally();
    for (var at = first; at < min(first + EACH, pass_.count); at++) {
        tally += tally_of(digit_of(keys[segment + at]));
    }
    for (var digit = 0u; digit < DIGITS; digit++) {
        counts[digit * THREADS + thread] = count_in(tally, digit);
    }
    workgroupBarrier();
    // Eight threads a digit, each for sixteen columns.
    let row = thread / 8u * THREADS;
    let columns = row + thread % 8u * 16u;
    var sum = 0u;
    for (var column = columns; column < columns + 16u; column++) {
        sum += counts[column];
    }
    partial[thread] = sum;
    workgroupBarrier();
    var place = sums[(group.y * DIGITS + thread / 8u) * pass_.blocks + group.x];
    for (var other = thread / 8u * 8u; other < thread; other++) {
        place += partial[other];
    }
    for (var column = columns; column < columns + 16u; column++) {
        let number = counts[column];
        counts[column] = place;
        place += number;
    }
    workgroupBarrier();
    tally = Tally();
    for (var at = first; at < min(first + EACH, pass_.count); at++) {
        let key = keys[segment + at];
        let digit = digit_of(key);
        let to = segment + counts[digit * THREADS + thread] + count_in(tally, digit);
        tally += tally_of(digit);
        sorted_keys[to] = key;
        sorted_values[to] = values[segment + at];
    }
}
