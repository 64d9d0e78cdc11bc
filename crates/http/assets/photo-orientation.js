// Applies the Exif orientation of PNG and WebP files. The server always does, but browsers agree only about JPEG.

/** The linear part of the canvas transform for each Exif orientation, from 2. */
// biome-ignore format: one matrix per group
const TRANSFORMS = [[-1, 0, 0, 1], [-1, 0, 0, -1], [1, 0, 0, -1], [0, 1, 1, 0], [0, 1, -1, 0], [0, -1, -1, 0], [0, -1, 1, 0]];
const ORIENTATION_TAG = 0x112;

/** Reads the orientation, and hides it from the browser. @type {(file: Blob) => Promise<{ image: Blob, orientation: number }>} */
export async function splitOrientation(file) {
    const bytes = new DataView(await file.arrayBuffer());
    const text = (/** @type {number} */ at) => String.fromCharCode(...new Uint8Array(bytes.buffer, at, 4));
    const isPng = text(0) === "\x89PNG";
    let at = isPng ? 8 : text(0) === "RIFF" ? 12 : file.size;
    while (at + 8 <= file.size) {
        const length = isPng ? bytes.getUint32(at) : bytes.getUint32(at + 4, true);
        const end = at + 8 + length + (isPng ? 4 : length % 2);
        if (isPng ? text(at + 4) === "eXIf" : text(at) === "EXIF") {
            // A WebP's header has the file's size, so its chunk is renamed instead of removed.
            const rest = isPng ? [file.slice(end)] : ["JUNK", file.slice(at + 4)];
            const orientation = orientationIn(new DataView(bytes.buffer.slice(at + 8, end)));
            return { image: new Blob([file.slice(0, at), ...rest]), orientation };
        }
        at = end;
    }
    return { image: file, orientation: 1 };
}

/** @param {DataView} exif */
function orientationIn(exif) {
    try {
        const isLittle = exif.getUint8(0) === 0x49;
        const directory = exif.getUint32(4, isLittle);
        for (let entry = 0; entry < exif.getUint16(directory, isLittle); entry++) {
            const at = directory + 2 + 12 * entry;
            if (exif.getUint16(at, isLittle) === ORIENTATION_TAG) {
                return exif.getUint16(at + 8, isLittle);
            }
        }
    } catch {
        // The server ignores damaged metadata too.
    }
    return 1;
}

/** @type {(stored: OffscreenCanvas, orientation: number) => OffscreenCanvas} */
export function orient(stored, orientation) {
    const [a = 1, b = 0, c = 0, d = 1] = TRANSFORMS[orientation - 2] ?? [];
    const { width, height } = stored;
    const upright = new OffscreenCanvas(a ? width : height, a ? height : width);
    const context = upright.getContext("2d");
    context?.setTransform(a, b, c, d, upright.width / 2, upright.height / 2);
    context?.drawImage(stored, -width / 2, -height / 2);
    return upright;
}
