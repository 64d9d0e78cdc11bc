// Scales a photo down if the host would refuse it. Any other image is sent as it is, for the server to prepare.

import { Problem } from "./api.js";
import { size } from "./format.js";
import { setting } from "./network.js";
import { orient, splitOrientation } from "./photo-orientation.js";

const BYTES_MAX = Number(setting("image-bytes"));
/** The server scales every image down to this size. */
const SIDE_MAX = Number(setting("image-side"));
/** The most pixels that a server decodes. */
const PIXELS_MAX = 50 * 2 ** 20;
/** Safari draws nothing on a larger canvas. */
const CANVAS_SIDE_MAX = 4096;
const JPEG_QUALITY = 0.95;

/** A retry must send the same bytes under its Idempotency-Key. @type {WeakMap<File, Blob>} */
const prepared = new WeakMap();

/**
 * @param {File} file
 * @param {number} [images] the number of images that share the request's limit
 */
export async function uploadOf(file, images = 1) {
    const bytesMax = Math.floor(BYTES_MAX / images);
    const earlier = prepared.get(file);
    if (earlier && earlier.size <= bytesMax) {
        return earlier;
    }
    const isAccepted = file.size <= bytesMax && (await pixelsOf(file)) <= PIXELS_MAX;
    const upload = isAccepted ? file : await scaled(file, bytesMax).catch(() => file);
    if (upload.size > bytesMax) {
        const excess = `${file.name} has ${size(file.size)}, and this browser cannot scale it down`;
        throw new Problem(413, `${excess}. Save it as a JPEG or PNG of at most ${size(bytesMax)}.`);
    }
    prepared.set(file, upload);
    return upload;
}

/** 0 if the browser cannot read the file. @type {(file: File) => Promise<number>} */
async function pixelsOf(file) {
    const image = new Image();
    await new Promise((resolve) => {
        Object.assign(image, { onload: resolve, onerror: resolve, src: URL.createObjectURL(file) });
    });
    URL.revokeObjectURL(image.src);
    return image.naturalWidth * image.naturalHeight;
}

/** Upright and in sRGB, as the server makes it: a JPEG, or a PNG if it has transparent parts. @type {(file: File, bytesMax: number) => Promise<Blob>} */
async function scaled(file, bytesMax) {
    const { image, orientation } = await splitOrientation(file);
    const bitmap = await createImageBitmap(image);
    try {
        const longest = Math.max(bitmap.width, bitmap.height);
        for (let side = Math.min(longest, SIDE_MAX); side >= 1; side = Math.floor(side * 0.75)) {
            const upload = await encoded(orient(shrunk(bitmap, side), orientation));
            if (upload.size <= bytesMax) {
                return upload;
            }
        }
        return file;
    } finally {
        bitmap.close();
    }
}

/** Halves the size repeatedly, because some browsers skip pixels in a larger step. @type {(bitmap: ImageBitmap, side: number) => OffscreenCanvas} */
function shrunk(bitmap, side) {
    const longest = Math.max(bitmap.width, bitmap.height);
    const isWorthAStep = 2 * side < longest && 2 * side <= CANVAS_SIDE_MAX;
    const source = isWorthAStep ? shrunk(bitmap, 2 * side) : bitmap;
    const fit = (/** @type {number} */ length) => Math.max(Math.round((length * side) / longest), 1);
    const canvas = new OffscreenCanvas(fit(bitmap.width), fit(bitmap.height));
    const context = /** @type {OffscreenCanvasRenderingContext2D} */ (canvas.getContext("2d"));
    context.imageSmoothingQuality = "high";
    context.drawImage(source, 0, 0, canvas.width, canvas.height);
    return canvas;
}

/** @param {OffscreenCanvas} canvas */
function encoded(canvas) {
    const pixels = canvas.getContext("2d")?.getImageData(0, 0, canvas.width, canvas.height).data;
    const isOpaque = pixels?.every((value, at) => at % 4 < 3 || value === 255);
    return canvas.convertToBlob({ type: isOpaque ? "image/jpeg" : "image/png", quality: JPEG_QUALITY });
}
