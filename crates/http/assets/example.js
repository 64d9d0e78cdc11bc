// An object for a network that has none to show yet: simple surfaces, covered with flat splats and lit from one side.

/** @typedef {import("./viewer-camera.js").Vector} Vector */
/** @typedef {(place: Vector) => number} Paint The colour at a place, as 0xRRGGBB. */
/** @typedef {{ place: Vector, normal: Vector, color: number, size: number }} Splat */

export const EXAMPLE_PROMPT = "a striped lighthouse on a small island";

/** Distance between splats. The object is about 2 wide. */
const SPACING = 0.014;
/** @type {Vector} */
const SUN = [0.45, 0.75, 0.48];
const [RED, WHITE, IRON, LAMP] = [0xe0453f, 0xfaf5ea, 0x33434d, 0xffd65c];
const { sin, cos, hypot, PI } = Math;

/** The example as an SPZ file without its zstd layer. */
export function example() {
    /** @type {Splat[]} */
    const splats = [];
    /**
     * Covers what an outline makes when it is turned around an upright axis.
     * @param {Vector} foot where the axis begins
     * @param {number[]} outline radius and height of each corner, from below
     * @param {number | Paint} paint
     * @param {(angle: number, height: number) => number} [bulge] multiplies the radius
     */
    const turn = ([x, y, z], outline, paint, bulge = () => 1, spacing = SPACING) => {
        for (let corner = 0; corner + 2 < outline.length; corner += 2) {
            const [r0 = 0, h0 = 0, r1 = 0, h1 = 0] = outline.slice(corner);
            /** @type {(angle: number, along: number) => Vector} */
            const at = (angle, along) => {
                const height = h0 + along * (h1 - h0);
                const radius = (r0 + along * (r1 - r0)) * bulge(angle, height);
                return [x + radius * sin(angle), y + height, z + radius * cos(angle)];
            };
            const rings = Math.ceil(hypot(r1 - r0, h1 - h0) / spacing);
            for (let along = 0.5 / rings; along < 1; along += 1 / rings) {
                const count = Math.ceil((2 * PI * (r0 + along * (r1 - r0))) / spacing);
                for (let angle = PI / count; angle < 2 * PI; angle += (2 * PI) / count) {
                    const place = at(angle, along);
                    const normal = normalOf(place, at(angle + 1e-3, along), at(angle, along + 1e-3));
                    const color = typeof paint === "number" ? paint : paint(place);
                    splats.push({ place, normal, color, size: 0.72 * spacing });
                }
            }
        }
    };
    /** @type {(angle: number, height: number) => number} */
    const rough = (angle, height) =>
        1 +
        0.08 * sin(3 * angle + 1) +
        0.05 * sin(7 * angle + 9 * height) +
        0.025 * sin(17 * angle - 25 * height);
    const square = (/** @type {number} */ angle) => 1 / Math.max(Math.abs(sin(angle)), Math.abs(cos(angle)));
    const fine = SPACING / 2;

    /** @type {Paint} */
    const sea = ([x, y, z]) => {
        const shore = hypot(x, z) / rough(Math.atan2(x, z), 0) + 0.012 * sin(23 * x) * sin(19 * z);
        const isFoam = y > -0.01 && (shore < 0.7 || Math.abs(shore - 0.77) < 0.008);
        return isFoam ? 0xeafcfb : y < -0.01 ? 0x1c86a8 : shore < 0.84 ? 0x55d0d2 : 0x2fb0c8;
    };
    turn([0, 0, 0], [0, -0.1, 0.95, -0.1], 0x1c86a8, undefined, 2 * SPACING);
    turn([0, 0, 0], [0.96, -0.1, 1, -0.07, 1, -0.02, 0.98, 0, 0.55, 0], sea);
    turn([0, 0, 0], [0.67, 0, 0.6, 0.04], 0xf0dcaa, rough);
    turn([0, 0, 0], [0.6, 0.04, 0.56, 0.14, 0.54, 0.23], 0x9c968f, rough);
    turn([0, 0, 0], [0.56, 0.22, 0.53, 0.26, 0.4, 0.29, 0, 0.3], 0x7cbb55, rough);

    /** @type {Vector} */
    const tower = [-0.12, 0.28, -0.05];
    /** @type {Paint} */
    const stripes = ([x, y, z]) => {
        const isInFront = z > tower[2] && Math.abs(x - tower[0]) < (y < 0.6 ? 0.045 : 0.025);
        const isOpening = isInFront && (y < 0.5 || Math.abs(y - 0.81) < 0.04 || Math.abs(y - 1.17) < 0.04);
        return isOpening ? IRON : Math.floor((y - 0.36) / 0.18) % 2 === 0 ? WHITE : RED;
    };
    turn(tower, [0.23, 0, 0.23, 0.07, 0.19, 0.08], 0xc9c2b6);
    turn(tower, [0.19, 0.08, 0.125, 0.98], stripes, undefined, 0.7 * SPACING);
    turn(tower, [0.125, 0.98, 0.19, 1.03, 0.19, 1.05, 0.1, 1.05], IRON, undefined, fine);
    turn(tower, [0.185, 1.125, 0.185, 1.135], IRON, undefined, fine);
    turn(tower, [0.095, 1.05, 0.095, 1.24], LAMP);
    turn(
        tower,
        [0.09, 1.24, 0.14, 1.24, 0.09, 1.32, 0.015, 1.38, 0.025, 1.41, 0, 1.45],
        RED,
        undefined,
        fine,
    );
    for (let post = 0; post < 16; post++) {
        const [x, z] = [sin((post * PI) / 8), cos((post * PI) / 8)];
        const [radius, height] = post % 2 === 0 ? [0.185, 0.08] : [0.1, 0.19];
        const outline = [0.003, 0, 0.003, height];
        turn([tower[0] + radius * x, 1.33, tower[2] + radius * z], outline, IRON, undefined, fine);
    }

    /** @type {Paint} */
    const walls = ([x, y, z]) =>
        Math.abs(y - 0.39) < 0.03 && Math.min(Math.abs(x - 0.26), Math.abs(z - 0.12)) < 0.035 ? IRON : WHITE;
    turn([0.26, 0.27, 0.12], [0.12, 0, 0.12, 0.19], walls, square, fine);
    turn([0.26, 0.27, 0.12], [0.11, 0.19, 0.15, 0.19, 0, 0.33], RED, square, fine);
    // biome-ignore format: x, z and size of each tree, and of each rock
    const [trees, rocks] = [
        [[0.24, -0.3, 1.1], [0.4, -0.14, 0.75], [-0.36, 0.24, 0.8], [-0.2, -0.4, 0.7]],
        [[0.2, 0.76, 1], [0.34, 0.74, 0.6], [-0.8, -0.2, 1.1], [0.6, -0.56, 0.8]],
    ];
    for (const [x = 0, z = 0, size = 1] of trees) {
        const crown = [0.02, 0.06, 0.11, 0.06, 0.04, 0.18, 0.085, 0.17, 0.025, 0.28, 0.06, 0.27, 0, 0.4];
        turn([x, 0.26, z], [0.018, 0, 0.018, 0.07], 0x7a5436, undefined, fine);
        turn([x, 0.26, z], scaled(crown, size), 0x2f8a5b, rough, 0.7 * SPACING);
    }
    for (const [x = 0, z = 0, size = 1] of rocks) {
        turn(
            [x, 0, z],
            scaled([0.08, 0, 0.07, 0.05, 0.04, 0.09, 0, 0.1], size),
            0x9c968f,
            rough,
            0.7 * SPACING,
        );
    }
    return encoded(splats);
}

/** @type {(numbers: number[], factor: number) => number[]} */
const scaled = (numbers, factor) => numbers.map((number) => number * factor);

/** The direction at right angles to a triangle. @type {(a: Vector, b: Vector, c: Vector) => Vector} */
function normalOf([x, y, z], b, c) {
    const [ux, uy, uz, vx, vy, vz] = [b[0] - x, b[1] - y, b[2] - z, c[0] - x, c[1] - y, c[2] - z];
    const [nx, ny, nz] = [uy * vz - uz * vy, uz * vx - ux * vz, ux * vy - uy * vx];
    const length = hypot(nx, ny, nz);
    return [nx / length, ny / length, nz / length];
}

/** Writes what `SplatFile` reads. @param {Splat[]} splats */
function encoded(splats) {
    const count = splats.length;
    const bytes = new Uint8ClampedArray(16 + 19 * count);
    const view = new DataView(bytes.buffer);
    bytes.set([78, 71, 83, 80, 2, 0, 0, 0, 0, 0, 0, 0, 0, 16]);
    view.setUint32(8, count, true);
    for (const [index, { place, normal, color, size }] of splats.entries()) {
        const [x, y, z] = normal;
        const light = color === LAMP ? 1 : 0.78 + 0.26 * (x * SUN[0] + y * SUN[1] + z * SUN[2]);
        // The quaternion that turns z to the normal or to its opposite, which is the same to a disc.
        const factor = (z < 0 ? -1 : 1) / Math.sqrt(2 + 2 * Math.abs(z));
        const turned = [-y * factor, x * factor, 0];
        bytes[16 + 9 * count + index] = 255;
        for (const [axis, coordinate] of place.entries()) {
            const [at, fixed] = [3 * index + axis, Math.round(coordinate * 2 ** 16)];
            bytes.set([fixed & 255, (fixed >> 8) & 255, (fixed >> 16) & 255], 16 + 3 * at);
            const channel = (light * ((color >> (16 - 8 * axis)) & 255)) / 255;
            bytes[16 + 10 * count + at] = 255 * (0.5 + (0.15 * (channel - 0.5)) / 0.2820948);
            bytes[16 + 13 * count + at] = 16 * (10 + Math.log(axis === 2 ? size / 5 : size));
            bytes[16 + 16 * count + at] = 127.5 * (1 + (turned[axis] ?? 0));
        }
    }
    return bytes.buffer;
}
