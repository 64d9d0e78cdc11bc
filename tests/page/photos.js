// Makes photos for the tests in a browser, and describes images.

import { crc32 } from "../../crates/http/assets/crc32.js";

/** @typedef {import("playwright-core").Page} Page */
/** @typedef {"jpeg" | "png" | "webp"} Format */

/**
 * An image whose quarters are red and green above blue and white. `grain` adds noise, which makes the file large.
 * @param {Page} page
 * @param {{ width: number, height: number, format?: Format, grain?: number, colors?: string[], colorSpace?: PredefinedColorSpace }} options
 */
export async function quarters(page, options) {
    const dataUrl = await page.evaluate(
        ({ width, height, format = "jpeg", grain = 0, colors, colorSpace }) => {
            const canvas = Object.assign(document.createElement("canvas"), { width, height });
            const settings = { colorSpace, willReadFrequently: true };
            const context = /** @type {CanvasRenderingContext2D} */ (canvas.getContext("2d", settings));
            for (const [index, color] of (colors ?? ["#f00", "#0f0", "#00f", "#fff"]).entries()) {
                context.fillStyle = color;
                context.fillRect(
                    ((index % 2) * width) / 2,
                    ((index >> 1) * height) / 2,
                    width / 2,
                    height / 2,
                );
            }
            if (grain > 0) {
                const image = context.getImageData(0, 0, width, height);
                for (let at = 0; at < image.data.length; at++) {
                    const noise = at % 4 === 3 ? 0 : Math.random() * grain;
                    image.data[at] = Math.abs((image.data[at] ?? 0) - noise);
                }
                context.putImageData(image, 0, 0);
            }
            return canvas.toDataURL(`image/${format}`, 0.97);
        },
        options,
    );
    return Buffer.from(dataUrl.split(",")[1] ?? "", "base64");
}

/** Adds an Exif orientation to a file from {@link quarters}. @type {(file: Buffer, format: Format, orientation: number) => Buffer} */
export function withOrientation(file, format, orientation) {
    const exif = Buffer.from(
        `4d4d002a000000080001011200030000000100${orientation.toString(16).padStart(2, "0")}000000000000`,
        "hex",
    );
    if (format === "jpeg") {
        const head = Buffer.from([0xff, 0xe1, 0, exif.length + 8, ...Buffer.from("Exif\0\0")]);
        return Buffer.concat([file.subarray(0, 2), head, exif, file.subarray(2)]);
    }
    if (format === "png") {
        const chunk = Buffer.concat([
            Buffer.from([0, 0, 0, exif.length]),
            Buffer.from("eXIf"),
            exif,
            Buffer.alloc(4),
        ]);
        chunk.writeUInt32BE(crc32(chunk.subarray(4, -4)), chunk.length - 4);
        const afterHeader = 33;
        return Buffer.concat([file.subarray(0, afterHeader), chunk, file.subarray(afterHeader)]);
    }
    // Chromium writes the extended format, whose flags say which chunks follow.
    const webp = Buffer.concat([file, Buffer.from("EXIF"), Buffer.from([exif.length, 0, 0, 0]), exif]);
    webp.writeUInt32LE(webp.length - 8, 4);
    webp.writeUInt8(webp.readUInt8(20) | 0x08, 20);
    return webp;
}

/**
 * An image's size, and the RGBA values in the middle of its quarters, without colour management. `quarters` has a
 * letter for each: red, green, blue, white, or `-` for transparent.
 * @type {(page: Page, file: Buffer) => Promise<{ size: number[], pixels: number[][], quarters: string }>}
 */
export async function describeImage(page, file) {
    const { size, pixels } = await page.evaluate(async (base64) => {
        const blob = new Blob([Uint8Array.from(atob(base64), (letter) => letter.charCodeAt(0))]);
        const bitmap = await createImageBitmap(blob, { colorSpaceConversion: "none" });
        const context = new OffscreenCanvas(4, 4).getContext("2d");
        context?.drawImage(bitmap, 0, 0, 4, 4);
        const pixelOf = (/** @type {number} */ index) =>
            context?.getImageData(3 * (index % 2), 3 * (index >> 1), 1, 1).data ?? [];
        return {
            size: [bitmap.width, bitmap.height],
            pixels: [0, 1, 2, 3].map((index) => [...pixelOf(index)]),
        };
    }, file.toString("base64"));
    /** @type {Record<string, string>} */
    const letters = { 1001: "r", "0101": "g", "0011": "b", 1111: "w", "0000": "-" };
    const letterOf = (/** @type {number[]} */ pixel) =>
        letters[pixel.map((value) => value >> 7).join("")] ?? "?";
    return { size, pixels, quarters: pixels.map(letterOf).join("") };
}
