// Prepares the splats of a file for sorting and drawing. The object is moved and scaled as in
// `crates/render/src/scene.rs`, to where the cameras of the scoring expect it.

/** Largest edge of the object's bounding box in scene units. */
export const OBJECT_SIZE = 1.5;

/** Splats below this opacity are not drawn: it is one step of an 8-bit picture. */
const OPACITY_MIN = 1 / 255;

/** Splats in a row of a texture. They take up to two texels each, and every device has room for 2048. */
export const ROW_SPLATS = 1024;

/** Covariances are stored multiplied by this. Those of thin splats are too small for 16 bits. */
export const COVARIANCE_UNIT = 256;

/**
 * @typedef {object} Scene
 * @property {number} count
 * @property {Uint32Array} texels Eight numbers for each splat, filled up to whole rows: the centre in floats
 *     of 32 bits; in floats of 16, the covariance matrix's upper triangle, red, green, blue and opacity.
 * @property {Float32Array} centers x, y and z of each splat
 * @property {[number, number, number]} middle of the object
 * @property {[number, number]} placing what is subtracted from the file's coordinates, and what then multiplies them
 * @property {number} radius of the ball around the middle that contains all centres
 */

/**
 * @param {import("./splat-file.js").SplatFile} file
 * @returns {Scene}
 */
export function makeScene(file) {
    const [x, y, z] = [extent(file, 0), extent(file, 1), extent(file, 2)];
    const factor = OBJECT_SIZE / Math.max(x.size, y.size, z.size);
    if (!(factor > 0 && factor < Infinity)) {
        throw new Error("The object cannot be shown: it has no size, or it is infinitely large.");
    }
    // One number for all axes, as in the original validator.
    const offset = (x.mean + y.mean + z.mean) / 3;

    const texels = new Uint32Array(8 * ROW_SPLATS * Math.ceil(file.count / ROW_SPLATS));
    const floats = new Float32Array(texels.buffer);
    const centers = new Float32Array(3 * file.count);
    let count = 0;
    for (let index = 0; index < file.count; index++) {
        const opacity = Math.min(file.opacity(index) / factor, 1);
        if (opacity < OPACITY_MIN) {
            continue;
        }
        for (let axis = 0; axis < 3; axis++) {
            const coordinate = (file.position(index, axis) - offset) * factor;
            floats[8 * count + axis] = coordinate;
            centers[3 * count + axis] = coordinate;
        }
        const [xx, xy, xz, yy, yz, zz] = covariance(file, index, COVARIANCE_UNIT * factor ** 2);
        texels[8 * count + 3] = halves(xx, xy);
        texels[8 * count + 4] = halves(xz, yy);
        texels[8 * count + 5] = halves(yz, zz);
        texels[8 * count + 6] = halves(file.color(index, 0), file.color(index, 1));
        texels[8 * count + 7] = halves(file.color(index, 2), opacity);
        count++;
    }
    return {
        count,
        texels,
        centers,
        middle: [(x.middle - offset) * factor, (y.middle - offset) * factor, (z.middle - offset) * factor],
        placing: [offset, factor],
        radius: (Math.hypot(x.size, y.size, z.size) / 2) * factor,
    };
}

/**
 * @param {import("./splat-file.js").SplatFile} file
 * @param {number} axis
 */
function extent(file, axis) {
    let [low, high, sum] = [Infinity, -Infinity, 0];
    for (let index = 0; index < file.count; index++) {
        const coordinate = file.position(index, axis);
        low = Math.min(low, coordinate);
        high = Math.max(high, coordinate);
        sum += coordinate;
    }
    return { size: high - low, middle: (low + high) / 2, mean: sum / file.count };
}

/**
 * The upper triangle of the covariance matrix, multiplied by `unit`.
 *
 * @param {import("./splat-file.js").SplatFile} file
 * @param {number} index
 * @param {number} unit
 * @returns {[number, number, number, number, number, number]}
 */
function covariance(file, index, unit) {
    const [x, y, z] = [file.rotation(index, 0), file.rotation(index, 1), file.rotation(index, 2)];
    const square = x * x + y * y + z * z;
    const w = Math.sqrt(Math.max(1 - square, 0));
    // Rounding in the file can make the quaternion longer than 1.
    const s = 2 / Math.max(square, 1);
    // The directions of the splat's own axes a, b and c, and the variances along them.
    const [ax, ay, az] = [1 - s * (y * y + z * z), s * (x * y + w * z), s * (x * z - w * y)];
    const [bx, by, bz] = [s * (x * y - w * z), 1 - s * (x * x + z * z), s * (y * z + w * x)];
    const [cx, cy, cz] = [s * (x * z + w * y), s * (y * z - w * x), 1 - s * (x * x + y * y)];
    const a = unit * file.scale(index, 0) ** 2;
    const b = unit * file.scale(index, 1) ** 2;
    const c = unit * file.scale(index, 2) ** 2;
    return [
        a * ax * ax + b * bx * bx + c * cx * cx,
        a * ax * ay + b * bx * by + c * cx * cy,
        a * ax * az + b * bx * bz + c * cx * cz,
        a * ay * ay + b * by * by + c * cy * cy,
        a * ay * az + b * by * bz + c * cy * cz,
        a * az * az + b * bz * bz + c * cz * cz,
    ];
}

/**
 * Two floats of 16 bits in one integer, the first in the lower half.
 *
 * @param {number} low
 * @param {number} high
 */
function halves(low, high) {
    return half(low) | (half(high) << 16);
}

const LARGEST_HALF = 0x7bff;
const scratch = new DataView(new ArrayBuffer(4));

/**
 * The bits of a float of 16 bits.
 *
 * @param {number} value
 */
function half(value) {
    // With its exponent lowered by 112, a float of 32 bits is one of 16 with 13 more bits of fraction.
    scratch.setFloat32(0, Math.abs(value) * 2 ** -112);
    const rounded = (scratch.getUint32(0) + 2 ** 12) >>> 13;
    return Math.min(rounded, LARGEST_HALF) | (value < 0 ? 0x8000 : 0);
}
