// Reads SPZ files as miners submit them, but without the zstd layer: a header of 16 bytes, then one array for
// each attribute. The Rust reader is `crates/splat/src/spz`.

/** "NGSP". */
const MAGIC = 0x4e475350;
const HEADER_BYTES = 16;

/** The splats of a file. Their `index` counts from 0; `axis` and `channel` are 0, 1 or 2. */
export class SplatFile {
    #bytes;
    /** @type {number} */
    #version;
    #positionUnit;
    // Where the arrays begin.
    #positions;
    #opacities;
    #colors;
    #scales;
    #rotations;

    /**
     * @param {ArrayBuffer} file
     * @throws {Error} with a message for people, if this is no such file or not all of it
     */
    constructor(file) {
        const bytes = new DataView(file);
        if (file.byteLength < HEADER_BYTES || bytes.getUint32(0) !== MAGIC) {
            throw new Error("This is not an SPZ file, or its zstd layer is still around it.");
        }
        this.#bytes = bytes;
        this.#version = bytes.getUint32(4, true);
        this.count = bytes.getUint32(8, true);
        const harmonicsDegree = bytes.getUint8(12);
        this.#positionUnit = 1 / 2 ** bytes.getUint8(13);
        if (this.#version !== 1 && this.#version !== 2) {
            throw new Error(`This is SPZ version ${this.#version}. The viewer shows versions 1 and 2.`);
        }
        if (this.count === 0) {
            throw new Error("The file contains no splats.");
        }

        this.#positions = HEADER_BYTES;
        this.#opacities = this.#positions + (this.#version === 1 ? 6 : 9) * this.count;
        this.#colors = this.#opacities + this.count;
        this.#scales = this.#colors + 3 * this.count;
        this.#rotations = this.#scales + 3 * this.count;
        // Harmonics make colours depend on the view. The scoring ignores them, and so does the viewer.
        const harmonics = this.#rotations + 3 * this.count;
        const end = harmonics + 3 * ((harmonicsDegree + 1) ** 2 - 1) * this.count;
        if (file.byteLength !== end) {
            const sizes = `its ${this.count} splats need ${end} bytes, and it has ${file.byteLength}`;
            throw new Error(`The file is damaged: ${sizes}. Load it again.`);
        }
    }

    /**
     * Coordinate of the centre. y points up.
     *
     * @param {number} index
     * @param {number} axis
     */
    position(index, axis) {
        if (this.#version === 1) {
            return fromHalf(this.#bytes.getUint16(this.#positions + 6 * index + 2 * axis, true));
        }
        const at = this.#positions + 9 * index + 3 * axis;
        return (this.#bytes.getUint16(at, true) + 2 ** 16 * this.#bytes.getInt8(at + 2)) * this.#positionUnit;
    }

    /**
     * Opacity of the centre, 0 to 1.
     *
     * @param {number} index
     */
    opacity(index) {
        return this.#bytes.getUint8(this.#opacities + index) / 255;
    }

    /**
     * Red, green or blue. Some lie outside of 0 to 1, which is what can be displayed.
     *
     * @param {number} index
     * @param {number} channel
     */
    color(index, channel) {
        const coefficient = (this.#bytes.getUint8(this.#colors + 3 * index + channel) / 255 - 0.5) / 0.15;
        return 0.5 + 0.2820948 * coefficient;
    }

    /**
     * Standard deviation along one of the splat's own axes.
     *
     * @param {number} index
     * @param {number} axis
     */
    scale(index, axis) {
        return Math.exp(this.#bytes.getUint8(this.#scales + 3 * index + axis) / 16 - 10);
    }

    /**
     * x, y or z of the quaternion that turns the splat's axes. Its w is positive and makes the length 1.
     *
     * @param {number} index
     * @param {number} axis
     */
    rotation(index, axis) {
        return this.#bytes.getUint8(this.#rotations + 3 * index + axis) / 127.5 - 1;
    }
}

/** @param {number} half the bits of a floating-point number of 16 bits */
function fromHalf(half) {
    const sign = half & 0x8000 ? -1 : 1;
    const exponent = (half >> 10) & 0x1f;
    const fraction = (half & 0x3ff) / 2 ** 10;
    if (exponent === 0x1f) {
        return fraction === 0 ? sign * Infinity : NaN;
    }
    return sign * (exponent === 0 ? fraction * 2 ** -14 : (1 + fraction) * 2 ** (exponent - 15));
}
