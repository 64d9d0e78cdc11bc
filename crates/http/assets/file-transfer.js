// Fetches a result's files. A large file comes from the network's file store, which never gets the API key.

import { call, Problem, withPatience } from "./api.js";
import { crc32 } from "./crc32.js";

/** @typedef {{ url: string, bytes: number, crc32: number | null }} Link */
/** @typedef {import("./api.js").CallOptions} CallOptions */

const LINK_TYPE = "application/vnd.sn17.link+json";
/** A large mesh takes the server longer than other files. */
const ATTEMPTS_MAX = 15;
/** A firewall may drop connections instead of refusing them. */
export const STORE_SILENCE_MS = 20_000;
/** After a failure, the network's own host is asked first, so that a ZIP does not wait again for each file. */
const STORE_AVOIDED_MS = 300_000;

let storeAvoidedUntil = 0;

/**
 * Requests a file. Redirects are not followed, because they would take the key along.
 * @type {(path: string, chosen: Record<string, string>, options?: CallOptions) => Promise<{ response: Response, link?: Link }>}
 */
export async function requestFile(path, chosen, options) {
    const fields = Object.entries({ direct: "1", link: "1", ...chosen }).filter(([, value]) => value);
    const ask = () => call(`${path}?${new URLSearchParams(fields)}`, { ...options, redirect: "manual" });
    const response = await withPatience(ask, ATTEMPTS_MAX);
    const isLink = response.headers.get("content-type") === LINK_TYPE;
    return { response, link: isLink ? await response.json() : undefined };
}

/** @param {unknown} error */
const isRedirect = (error) => error instanceof Problem && error.response?.type === "opaqueredirect";

/**
 * Tries two links, since a link expires, and the network's own host, since a firewall may allow no other. The
 * response has the network's headers, wherever its body comes from.
 * @type {(path: string, chosen?: Record<string, string>, signal?: AbortSignal) => Promise<Response>}
 */
export async function transferFile(path, chosen = {}, signal = undefined) {
    /** @type {Link | undefined} */
    let failed;
    for (const link of Date.now() < storeAvoidedUntil ? ["", "1", "1"] : ["1", "1", ""]) {
        const reply = await requestFile(path, { ...chosen, link }, { signal }).catch((error) => {
            // The file is too large for the network's own host.
            return !link && isRedirect(error) ? undefined : Promise.reject(error);
        });
        if (reply?.link) {
            const file = await fromStore(reply.link, signal).catch(() => signal?.throwIfAborted());
            if (file) {
                return withBody(reply.response, file);
            }
            failed = reply.link;
        } else if (reply && failed) {
            storeAvoidedUntil = Date.now() + STORE_AVOIDED_MS;
            return withBody(reply.response, await verified(reply.response, failed));
        } else if (reply) {
            return reply.response;
        }
    }
    const store = `the file store at ${new URL(failed?.url ?? location.href).host}`;
    throw new Problem(
        0,
        `Only ${store} can send this file, and that failed. Check your firewall, and retry.`,
    );
}

/** @type {(link: Link, signal?: AbortSignal) => Promise<Blob>} */
async function fromStore(link, signal) {
    const reading = new AbortController();
    let timer = setTimeout(() => reading.abort(), STORE_SILENCE_MS);
    try {
        const either = AbortSignal.any([reading.signal, signal ?? reading.signal]);
        const response = await fetch(link.url, { signal: either, cache: "no-store", credentials: "omit" });
        return await verified(response, link, () => {
            clearTimeout(timer);
            timer = setTimeout(() => reading.abort(), STORE_SILENCE_MS);
        });
    } finally {
        clearTimeout(timer);
        reading.abort();
    }
}

/** Reads a file, and checks its size and checksum. @type {(response: Response, link: Link, onChunk?: () => void) => Promise<Blob>} */
async function verified(response, link, onChunk) {
    const reader = response.ok ? response.body?.getReader() : undefined;
    const chunks = [];
    let [bytes, crc] = [0, 0];
    while (reader && bytes <= link.bytes) {
        const { value } = await reader.read();
        if (!value) {
            break;
        }
        onChunk?.();
        chunks.push(value);
        bytes += value.length;
        crc = crc32(value, crc);
    }
    if (bytes !== link.bytes || crc !== (link.crc32 ?? crc)) {
        throw new Problem(0, "The file arrived damaged. Download it again.");
    }
    return new Blob(chunks);
}

/** @type {(response: Response, file: Blob) => Response} */
function withBody(response, file) {
    const headers = new Headers(response.headers);
    headers.set("content-length", String(file.size));
    // With the link's media type, a browser would add `.json` to the saved file's name.
    headers.set("content-type", "application/octet-stream");
    return new Response(file, { headers });
}
