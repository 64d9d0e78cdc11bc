// SHA-256 (FIPS 180-4). Browsers provide `crypto.subtle` only on HTTPS and on localhost, and many networks use plain HTTP.

const BLOCK_BYTES = 64;

/** The hash of a file in hexadecimal. @param {Blob} file */
export async function sha256(file) {
    const bytes = new Uint8Array(await file.arrayBuffer());
    const hash = crypto.subtle ? await crypto.subtle.digest("SHA-256", bytes) : digest(bytes);
    return Array.from(new Uint8Array(hash), (byte) => byte.toString(16).padStart(2, "0")).join("");
}

/** @param {Uint8Array} bytes */
export function digest(bytes) {
    const padded = new Uint8Array(Math.ceil((bytes.length + 9) / BLOCK_BYTES) * BLOCK_BYTES);
    padded.set(bytes);
    padded[bytes.length] = 0x80;
    const message = new DataView(padded.buffer);
    message.setBigUint64(padded.length - 8, BigInt(bytes.length) * 8n);

    const primes = firstPrimes(64);
    const constants = Int32Array.from(primes, (prime) => fractionBits(Math.cbrt(prime)));
    const state = Int32Array.from(primes.slice(0, 8), (prime) => fractionBits(Math.sqrt(prime)));
    const schedule = new Int32Array(64);
    for (let offset = 0; offset < padded.length; offset += BLOCK_BYTES) {
        expand(schedule, message, offset);
        compress(state, schedule, constants);
    }
    const hash = new DataView(new ArrayBuffer(32));
    for (const [index, word] of state.entries()) {
        hash.setInt32(4 * index, word);
    }
    return hash.buffer;
}

/** @type {(schedule: Int32Array, message: DataView, offset: number) => void} */
function expand(schedule, message, offset) {
    for (let index = 0; index < 16; index++) {
        schedule[index] = message.getInt32(offset + 4 * index);
    }
    for (let index = 16; index < 64; index++) {
        const early = schedule[index - 15] ?? 0;
        const late = schedule[index - 2] ?? 0;
        const sigma0 = rotate(early, 7) ^ rotate(early, 18) ^ (early >>> 3);
        const sigma1 = rotate(late, 17) ^ rotate(late, 19) ^ (late >>> 10);
        schedule[index] = (schedule[index - 16] ?? 0) + sigma0 + (schedule[index - 7] ?? 0) + sigma1;
    }
}

/** @type {(state: Int32Array, schedule: Int32Array, constants: Int32Array) => void} */
function compress(state, schedule, constants) {
    let [a = 0, b = 0, c = 0, d = 0, e = 0, f = 0, g = 0, h = 0] = state;
    for (let round = 0; round < 64; round++) {
        const sum1 = rotate(e, 6) ^ rotate(e, 11) ^ rotate(e, 25);
        const first = h + sum1 + ((e & f) ^ (~e & g)) + (constants[round] ?? 0) + (schedule[round] ?? 0);
        const second = (rotate(a, 2) ^ rotate(a, 13) ^ rotate(a, 22)) + ((a & b) ^ (a & c) ^ (b & c));
        h = g;
        g = f;
        f = e;
        e = (d + first) | 0;
        d = c;
        c = b;
        b = a;
        a = (first + second) | 0;
    }
    state.set([a, b, c, d, e, f, g, h].map((word, index) => word + (state[index] ?? 0)));
}

/** @type {(word: number, bits: number) => number} */
function rotate(word, bits) {
    return (word >>> bits) | (word << (32 - bits));
}

/** The first 32 bits after the binary point. @param {number} root */
function fractionBits(root) {
    return Math.floor((root % 1) * 2 ** 32);
}

/** @param {number} count */
function firstPrimes(count) {
    /** @type {number[]} */
    const primes = [];
    for (let number = 2; primes.length < count; number++) {
        if (primes.every((prime) => number % prime !== 0)) {
            primes.push(number);
        }
    }
    return primes;
}
