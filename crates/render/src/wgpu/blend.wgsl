// Front-to-back blending, as `composite.rs` and `surface_tile.rs` do it. A workgroup draws a tile, and a thread draws a
// quad of 2 x 2 pixels, so that one load of a splat serves four pixels.
// `projected.wgsl` is put in front of this text.

const ALPHA_CAP: f32 = 0.999;
const TRANSMITTANCE_STOP: f32 = 1e-4;
const LIGHT_BEHIND: f32 = 0.5;

struct Picture {
    background: vec3<f32>,
    size: u32,
    // The tiles of this batch.
    first_tile: u32,
    end_tile: u32,
    // What a pixel without a surface gets: infinity, which the language cannot write.
    infinity: u32,
}

struct Tile {
    // Its first pixel.
    corner: vec2<u32>,
    // Where its list begins and ends in `pair_values`.
    span: vec2<u32>,
}

@group(0) @binding(0) var<uniform> picture: Picture;
@group(0) @binding(1) var<storage, read> projected: array<Projected>;
@group(0) @binding(2) var<storage, read> pair_values: array<u32>;
@group(0) @binding(3) var<storage, read> tiles: array<Tile>;
// Tile by tile and row by row, a word a pixel: red, green, blue and coverage from the lowest byte on, or a depth.
@group(0) @binding(4) var<storage, read_write> pixels: array<vec2<u32>>;

// Depths instead of colours and coverage.
override DEPTHS: bool = false;

const QUADS_ACROSS: u32 = 8u;
const QUADS: u32 = QUADS_ACROSS * QUADS_ACROSS;
// Splats that are staged together: one for each bit of a `vec4<u32>`.
const STAGE: u32 = 128u;

// Centre, and the inverse covariance xx, xy.
var<workgroup> staged_a: array<vec4<f32>, STAGE>;
// Inverse covariance yy, opacity, red or depth, green.
var<workgroup> staged_b: array<vec4<f32>, STAGE>;
var<workgroup> staged_blue: array<f32, STAGE>;
// Which staged splats can reach each quad, a bit each: the first word of all quads, then the second, and so on.
var<workgroup> reaching: array<atomic<u32>, 4u * QUADS>;
var<workgroup> finished_quads: atomic<u32>;

// The four pixels of a thread, row by row.
struct Quad {
    x: vec4<f32>,
    y: vec4<f32>,
    is_open: vec4<bool>,
    light: vec4<f32>,
    red: vec4<f32>,
    green: vec4<f32>,
    blue: vec4<f32>,
    depth: vec4<u32>,
}

// The same polynomial as the reference's. Adding and subtracting a large number would round as well, and may be compiled
// to nothing.
fn falloff(argument: vec4<f32>) -> vec4<f32> {
    let x = max(argument, vec4(-80.0));
    let whole = round(x * 1.4426950408889634);
    let rest = x - whole * 0.6933594 - whole * -2.1219444e-4;
    var series = vec4<f32>(1.0 / 5040.0);
    series = series * rest + 1.0 / 720.0;
    series = series * rest + 1.0 / 120.0;
    series = series * rest + 1.0 / 24.0;
    series = series * rest + 1.0 / 6.0;
    series = series * rest + 0.5;
    series = series * rest + 1.0;
    series = series * rest + 1.0;
    return series * bitcast<vec4<f32>>(vec4<u32>(vec4<i32>(whole) + 127) << vec4(23u));
}

// The first and the end of the rows or columns of quads that have a pixel within `half` of `middle`, which is measured
// from the centre of the tile's first pixel.
fn quads_within(middle: f32, half: f32) -> vec2<u32> {
    let ends = vec2(ceil((middle - half - 1.0) * 0.5), floor((middle + half) * 0.5) + 1.0);
    return vec2<u32>(clamp(ends, vec2(0.0), vec2(f32(QUADS_ACROSS))));
}

// Copies a splat to workgroup memory, and marks it in the quads that it can reach.
fn stage(splat: Projected, place: u32, corner: vec2<u32>) {
    staged_a[place] = splat.a;
    staged_b[place] = vec4(splat.b.xy, select(splat.color.x, splat.b.z, DEPTHS), splat.color.y);
    if !DEPTHS {
        staged_blue[place] = splat.color.z;
    }
    let center = splat.a.xy - (vec2<f32>(corner) + 0.5);
    let rows = quads_within(center.y, splat.reach.x);
    for (var row = rows.x; row < rows.y; row++) {
        // The ellipse's middle moves from row to row, and it is widest in the row nearest to its centre.
        let dy = center.y - (f32(2u * row) + 0.5);
        let nearest = max(abs(dy) - 0.5, 0.0);
        let widest = sqrt(max(splat.reach.z - nearest * splat.reach.w * nearest, 0.0));
        let columns = quads_within(center.x - splat.reach.y * dy, widest + abs(splat.reach.y) * 0.5 + SLACK_PX);
        for (var column = columns.x; column < columns.y; column++) {
            atomicOr(&reaching[place / 32u * QUADS + row * QUADS_ACROSS + column], 1u << (place % 32u));
        }
    }
}

// Returns the marks of a quad, and clears them for the next splats.
fn take_marks(quad: u32) -> vec4<u32> {
    return vec4(
        atomicExchange(&reaching[quad], 0u),
        atomicExchange(&reaching[quad + QUADS], 0u),
        atomicExchange(&reaching[quad + 2u * QUADS], 0u),
        atomicExchange(&reaching[quad + 3u * QUADS], 0u),
    );
}

fn add_splat(quad: ptr<function, Quad>, place: u32) {
    let a = staged_a[place];
    let b = staged_b[place];
    let dx = a.x - quad.x;
    let dy = a.y - quad.y;
    let sigma = 0.5 * (a.z * dx * dx + b.x * dy * dy) + a.w * dx * dy;
    let alpha = b.y * falloff(-sigma);
    let is_visible = quad.is_open & (sigma >= vec4(0.0)) & (alpha >= vec4(ALPHA_FLOOR));
    if DEPTHS {
        quad.light = select(quad.light, quad.light * (1.0 - alpha), is_visible);
        let is_surface = is_visible & (quad.light < vec4(LIGHT_BEHIND));
        quad.depth = select(quad.depth, vec4(bitcast<u32>(b.z)), is_surface);
        quad.is_open &= !is_surface;
    } else {
        let capped = min(alpha, vec4(ALPHA_CAP));
        let behind = quad.light * (1.0 - capped);
        let is_drawn = is_visible & (behind > vec4(TRANSMITTANCE_STOP));
        let weight = select(vec4(0.0), capped * quad.light, is_drawn);
        quad.red += b.z * weight;
        quad.green += b.w * weight;
        quad.blue += staged_blue[place] * weight;
        quad.light = select(quad.light, behind, is_drawn);
        quad.is_open &= is_drawn | !is_visible;
    }
}

// Adds the marked splats, nearest first. One loop covers all four words, because threads that run in lockstep would wait
// for each other at the end of each word.
fn add_marked(quad: ptr<function, Quad>, marks: vec4<u32>) {
    var remaining = marks;
    while any(remaining != vec4(0u)) && any(quad.is_open) {
        let places = select(firstTrailingBit(remaining) + vec4(0u, 32u, 64u, 96u), vec4(STAGE), remaining == vec4(0u));
        let place = min(min(places.x, places.y), min(places.z, places.w));
        remaining = select(remaining, remaining & (remaining - 1u), places == vec4(place));
        add_splat(quad, place);
    }
}

fn bytes(light: vec4<f32>) -> vec4<u32> {
    return vec4<u32>(saturate(light) * 255.0);
}

fn packed_colors(quad: Quad) -> vec4<u32> {
    let red = bytes(quad.red + quad.light * picture.background.x);
    let green = bytes(quad.green + quad.light * picture.background.y);
    let blue = bytes(quad.blue + quad.light * picture.background.z);
    // Colours are truncated as in the original, but coverage is rounded.
    let coverage = vec4<u32>(round(saturate(1.0 - quad.light) * 255.0));
    return red | (green << vec4(8u)) | (blue << vec4(16u)) | (coverage << vec4(24u));
}

@compute @workgroup_size(QUADS)
fn blend(
    @builtin(workgroup_id) group: vec3<u32>,
    @builtin(num_workgroups) groups: vec3<u32>,
    @builtin(local_invocation_index) thread: u32,
) {
    let tile = picture.first_tile + group.y * groups.x + group.x;
    if tile >= picture.end_tile {
        return;
    }
    let corner = tiles[tile].corner;
    let span = tiles[tile].span;
    // Eight threads in a row take 4 x 2 quads. A compact patch meets fewer splats than a row of quads does.
    let at = vec2(thread % 4u + thread / 8u % 2u * 4u, thread / 4u % 2u + thread / 16u * 2u);
    let own = at.y * QUADS_ACROSS + at.x;
    let columns = corner.x + 2u * at.x + vec4(0u, 1u, 0u, 1u);
    let rows = corner.y + 2u * at.y + vec4(0u, 0u, 1u, 1u);
    var quad: Quad;
    quad.x = vec4<f32>(columns) + 0.5;
    quad.y = vec4<f32>(rows) + 0.5;
    quad.is_open = max(columns, rows) < vec4(picture.size);
    quad.light = vec4(1.0);
    quad.depth = vec4(picture.infinity);

    // Workgroup memory starts with any content.
    take_marks(own);
    if thread == 0u {
        atomicStore(&finished_quads, 0u);
    }
    var is_counted = false;
    for (var first = span.x; first < span.y; first += STAGE) {
        // This load is also the barrier between reading the staged splats and replacing them.
        if workgroupUniformLoad(&finished_quads) == QUADS {
            break;
        }
        for (var place = thread; place < min(STAGE, span.y - first); place += QUADS) {
            stage(projected[pair_values[first + place]], place, corner);
        }
        workgroupBarrier();
        add_marked(&quad, take_marks(own));
        if !is_counted && !any(quad.is_open) {
            atomicAdd(&finished_quads, 1u);
            is_counted = true;
        }
    }

    let words = select(packed_colors(quad), quad.depth, DEPTHS);
    let to = 2u * (tile * QUADS + at.y * QUADS_ACROSS) + at.x;
    pixels[to] = words.xy;
    pixels[to + QUADS_ACROSS] = words.zw;
}
