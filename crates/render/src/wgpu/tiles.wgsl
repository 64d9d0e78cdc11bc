// From splats sorted by depth to pairs of a tile and a splat. `blocks.wgsl` is put in front of this text.

struct Work {
    // Splats of all views of the batch.
    splats: u32,
    // Tiles across a view.
    across: u32,
}

@group(0) @binding(0) var<uniform> work: Work;
@group(0) @binding(1) var<storage, read> rects: array<vec2<u32>>;
@group(0) @binding(2) var<storage, read> order: array<u32>;
@group(0) @binding(3) var<storage, read_write> sums: array<u32>;
@group(0) @binding(4) var<storage, read_write> pair_keys: array<u32>;
@group(0) @binding(5) var<storage, read_write> pair_values: array<u32>;

fn area(rect: vec2<u32>) -> u32 {
    return ((rect.x >> 16u) - (rect.x & 0xffffu)) * ((rect.y >> 16u) - (rect.y & 0xffffu));
}

// Adds up how many tiles the splats of a thread touch.
fn sum_of(first: u32) -> u32 {
    var sum = 0u;
    for (var at = first; at < min(first + EACH, work.splats); at++) {
        sum += area(rects[order[at]]);
    }
    return sum;
}

@compute @workgroup_size(THREADS)
fn sum_blocks(@builtin(workgroup_id) group: vec3<u32>, @builtin(local_invocation_index) thread: u32) {
    partial[thread] = sum_of(group.x * BLOCK + thread * EACH);
    workgroupBarrier();
    if thread == 0u {
        sums[group.x] = partials_before(THREADS);
    }
}

// Writes a pair for each tile that a splat touches, in the order of view and depth.
@compute @workgroup_size(THREADS)
fn emit(@builtin(workgroup_id) group: vec3<u32>, @builtin(local_invocation_index) thread: u32) {
    let first = group.x * BLOCK + thread * EACH;
    partial[thread] = sum_of(first);
    workgroupBarrier();
    var to = sums[group.x] + partials_before(thread);
    for (var at = first; at < min(first + EACH, work.splats); at++) {
        let splat = order[at];
        let rect = rects[splat];
        for (var row = rect.y & 0xffffu; row < (rect.y >> 16u); row++) {
            for (var column = rect.x & 0xffffu; column < (rect.x >> 16u); column++) {
                pair_keys[to] = row * work.across + column;
                pair_values[to] = splat;
                to++;
            }
        }
    }
}
