// The checksum of ZIP archives and of the file store.

const TABLE = Int32Array.from({ length: 256 }, (_, byte) => {
    let crc = byte;
    for (let bit = 0; bit < 8; bit++) {
        crc = (crc >>> 1) ^ (crc & 1 ? 0xedb88320 : 0);
    }
    return crc;
});

/** `earlier` is the checksum of the preceding bytes. @type {(bytes: Uint8Array, earlier?: number) => number} */
export function crc32(bytes, earlier = 0) {
    let crc = ~earlier;
    for (let at = 0; at < bytes.length; at++) {
        crc = (crc >>> 8) ^ (TABLE[(crc ^ (bytes[at] ?? 0)) & 255] ?? 0);
    }
    return ~crc >>> 0;
}
