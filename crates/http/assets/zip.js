// Writes a ZIP archive of stored entries. Textures and splats are compressed already.

import { crc32 } from "./crc32.js";

/** The browser holds the whole archive. Both limits are far below those that need ZIP64. */
export const ZIP_BYTES_MAX = 1e9;
export const ZIP_FILES_MAX = 2000;

const SIGNATURE = { file: 0x04034b50, entry: 0x02014b50, end: 0x06054b50 };
const VERSION = 20;
const UTF8_NAMES = 1 << 11;
const STORED = 0;
/** Info-ZIP's unzip garbles the names in archives that claim to be from DOS. */
const FROM_UNIX = 3 << 8;
const FILE_MODE = 0o100644;

export class Zip {
    /** @type {Blob[]} */
    #parts = [];
    /** @type {BlobPart[]} */
    #directory = [];
    bytes = 0;
    files = 0;

    /** Whether another file of this size is within the limits. @param {number} bytes */
    fits(bytes) {
        return this.files < ZIP_FILES_MAX && this.bytes + bytes <= ZIP_BYTES_MAX;
    }

    /** @type {(path: string, content: Blob, changed: Date) => Promise<void>} */
    async add(path, content, changed) {
        const name = new TextEncoder().encode(path);
        const time = (changed.getHours() << 11) | (changed.getMinutes() << 5) | (changed.getSeconds() >> 1);
        const day =
            ((changed.getFullYear() - 1980) << 9) | ((changed.getMonth() + 1) << 5) | changed.getDate();
        const crc = crc32(new Uint8Array(await content.arrayBuffer()));
        const about = [
            u16(VERSION, UTF8_NAMES, STORED, time, day),
            u32(crc, content.size, content.size),
            u16(name.length, 0),
        ];
        // No comment, the first disk, and no attributes but the mode.
        const place = [u16(0, 0, 0, 0, FILE_MODE), u32(this.bytes)];
        this.#directory.push(u32(SIGNATURE.entry), u16(FROM_UNIX | VERSION), ...about, ...place, name);
        const part = new Blob([u32(SIGNATURE.file), ...about, name, content]);
        this.#parts.push(part);
        this.bytes += part.size;
        this.files++;
    }

    finish() {
        const directory = new Blob(this.#directory);
        const end = [
            u32(SIGNATURE.end),
            u16(0, 0, this.files, this.files),
            u32(directory.size, this.bytes),
            u16(0),
        ];
        return new Blob([...this.#parts, directory, ...end], { type: "application/zip" });
    }
}

// ZIP is little-endian, as are the devices that run browsers.
const u16 = (/** @type {number[]} */ ...values) => Uint16Array.from(values);
const u32 = (/** @type {number[]} */ ...values) => Uint32Array.from(values);
