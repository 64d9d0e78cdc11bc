// Talks to the network: calls, refusals in words for people, the events of a task, and pictures that need the key.

import { duration, sentence } from "./format.js";
import { key } from "./key.js";
import { reworded } from "./network.js";

/**
 * What a miner made of a wish.
 * @typedef {{
 *     uid: number | null, hotkey: string, rating: number | null, best: boolean, score: number, models: string,
 *     metrics: Metrics | null, comparison: "won" | "drew" | "lost" | "copy" | null, splat_bytes: number,
 *     pictures: { front: string, grid: string, turntable: string },
 *     splats: Record<"spz_v2" | "spz_v4" | "glb" | "sog" | "ply" | "splat" | "unpacked", string> | null,
 *     meshes?: Record<"glb" | "zip" | "stl" | "3mf" | "usdz", string> | null
 * }} Result
 */
/**
 * @typedef {{
 *     hotkey: string, reason: string, score: number | null, synthetic: boolean, file: string,
 *     pictures: Result["pictures"] | null, splats: Result["splats"], original?: Original
 * }} Refused
 */
/** @typedef {{ glb: string, bytes: number, ready: boolean }} Original A generator's own mesh. */
/** @typedef {{ calls: number, usd: number | null, unpriced_calls?: number }} Cost */
/** @typedef {{ alignment: number, iqa: number, lpips: number, ssim: number }} Metrics */
/**
 * A client's wish and what has become of it.
 * @typedef {{
 *     id: string, url: string, status: "queued" | "running" | "succeeded" | "failed" | "cancelled",
 *     prompt: string | null, image: string | null, created_at: string, expires_at: string | null,
 *     position: number | null, miners_at_work: number, failure: string | null, results: Result[],
 *     kept: boolean, share: { url: string, result: number } | null, miner_names?: Record<string, string>,
 *     originals?: Record<string, Original>, refused?: Refused[], ended_at: string | null, seed: number | null,
 *     name?: string, tags?: string[], asked_by?: string, miners?: string[], seeds?: Record<string, number>, cost?: Cost,
 *     waiting?: { reason: string, blocked: boolean, no_miner_online?: boolean, fails_at: string | null },
 *     choices?: Choice[], preferred?: string, judges_best?: string, too_close?: boolean,
 *     warnings?: { code: string, message: string, hotkey?: string }[], wanted_results: number,
 *     asset?: string, version?: number, batch?: string, trashed_at?: string, trashed_by?: string, purge_at?: string,
 *     views?: Record<string, string>, options?: Record<string, unknown>, generated_images?: Record<string, string>
 * }} Task
 */
/**
 * @typedef {{
 *     by: string, mine: boolean, verdict: "prefer" | "equal" | "neither", hotkey: string | null, blind: boolean, at: string
 * }} Choice
 */
/**
 * @typedef {{
 *     method?: string, body?: FormData | object, headers?: Record<string, string>, signal?: AbortSignal,
 *     redirect?: RequestRedirect
 * }} CallOptions
 */

/** A stream that is silent for so long is broken: a comment comes every 15 seconds. */
const SILENCE_MS_MAX = 40_000;
const PAUSE_MS = 2_000;
/** How often a task that has ended is asked for what comes late, if it is opened within an hour and after that. */
const LATE_PAUSE_MS = { recent: 10_000, old: 60_000 };
/** A busy network is asked so many times, if it names a wait of at most so many seconds. */
const TRIES = 4;
const WAIT_SECS_MAX = 15;
/** What AWS or a proxy answers if it throttles or loses a request. Such a response names no wait. */
const GATEWAY_STATUSES = [429, 502, 503, 504];
/** The average wait after the first such response. It doubles with each further try. */
const BACKOFF_SECS = 1;

/** A call that did not succeed. The message says to a person what was wrong. */
export class Problem extends Error {
    /** The field of the request that was wrong, if the network names one. */
    field = "";
    /** Whether the response came from AWS or a proxy instead of the network, and the request may succeed later. */
    isFromGateway = false;
    /** Set if the network refuses new tasks for now. @type {{ reason: string, retrySecs: number } | undefined} */
    fullQueue;

    /**
     * @param {number} status the HTTP status, or 0 if there was no answer
     * @param {string} message
     * @param {Response} [response]
     */
    constructor(status, message, response) {
        super(message);
        this.status = status;
        this.response = response;
    }
}

/**
 * Calls the network, with the API key where one is needed. Throws a {@link Problem} if it refuses.
 * @param {string} path
 * @param {CallOptions} [options]
 */
export async function call(path, { body, ...options } = {}) {
    const headers = new Headers(options.headers);
    if (path.startsWith("/v1/") && path !== "/v1/login" && key.get() && !headers.has("authorization")) {
        headers.set("authorization", `Bearer ${key.get()}`);
    }
    if (body && !(body instanceof FormData)) {
        headers.set("content-type", body instanceof Blob ? "application/octet-stream" : "application/json");
    }
    const sent = body instanceof FormData || body instanceof Blob ? body : JSON.stringify(body);
    const response = await fetch(path, { ...options, headers, body: sent }).catch((error) => {
        throw options.signal?.aborted
            ? error
            : new Problem(0, "The network does not respond. Try again in a moment.");
    });
    if (!response.ok) {
        throw problemOf(response, await response.text().catch(() => ""));
    }
    return response;
}

/**
 * Calls the network and reads the answer's JSON.
 * @param {string} path
 * @param {CallOptions} [options]
 * @returns {Promise<any>}
 */
export const json = async (path, options) => (await call(path, options)).json();

/** The HTTP status behind an error, or 0. @param {unknown} error */
export const statusOf = (error) => (error instanceof Problem ? error.status : 0);

/**
 * Repeats a call while the network asks for a short wait, or a gateway rejects the call. The call must be safe to repeat:
 * after a 502 or 504, the network may have carried it out.
 * @type {<T>(ask: () => Promise<T>, triesMax?: number) => Promise<T>}
 */
export async function withPatience(ask, triesMax = TRIES) {
    for (let tries = 1; ; tries++) {
        try {
            return await ask();
        } catch (error) {
            const secs = error instanceof Problem ? waitSecs(error, tries) : 0;
            if (tries === triesMax || !(secs > 0 && secs <= WAIT_SECS_MAX)) {
                throw error;
            }
            await new Promise((wake) => setTimeout(wake, 1000 * secs));
        }
    }
}

/** The wait before the next try; NaN or 0 if there should be none. @type {(problem: Problem, tries: number) => number} */
function waitSecs({ response, isFromGateway, fullQueue }, tries) {
    // That wait is shown to the user.
    if (fullQueue) {
        return 0;
    }
    const askedSecs = response ? retryAfterSecs(response.headers) : 0;
    // A 504 takes half a minute, so even a caller that waits long for a busy network gets few tries.
    if (askedSecs > 0 || !isFromGateway || tries >= TRIES) {
        return askedSecs;
    }
    // Requests that were throttled together must not return together.
    return BACKOFF_SECS * 2 ** (tries - 1) * (0.5 + Math.random());
}

/** Whether a task has reached its last state. @param {Task} task */
export const hasEnded = (task) => task.status !== "queued" && task.status !== "running";

/**
 * Reports a task's state now and at each change, until it has ended. The stream is closed while the page is hidden. Where
 * events do not get through, the state is asked for instead.
 * @param {string} id
 * @param {(task: Task) => void} report
 * @param {AbortSignal} signal
 */
export async function follow(id, report, signal) {
    const path = `/v1/tasks/${encodeURIComponent(id)}`;
    let last = "";
    let isOpen = true;
    const take = (/** @type {Task} */ task) => {
        isOpen = !hasEnded(task);
        report(task);
    };
    await repeat(PAUSE_MS, signal, async () => {
        const reading = new AbortController();
        const either = AbortSignal.any([signal, reading.signal]);
        document.addEventListener("visibilitychange", () => reading.abort(), { signal: either });
        try {
            const headers = last ? { "last-event-id": last } : undefined;
            const response = await call(`${path}/events`, { headers, signal: either });
            isOpen = response.status !== 204;
            await readEvents(response, reading, (event) => {
                last = event.id;
                take(JSON.parse(event.data));
            });
        } catch {
            if (!signal.aborted && !document.hidden) {
                take(await json(path, { signal }));
            }
        } finally {
            reading.abort();
        }
        return isOpen;
    });
}

/**
 * Reports what is added to a task after its end, which has no events: late results, and generators' own meshes.
 * @param {Task} ended
 * @param {{ task?: Task, update: (task: Task) => void }} view
 * @param {AbortSignal} signal
 */
export async function followLate(ended, view, signal) {
    let known = ended;
    const isOld = Date.now() - Date.parse(ended.ended_at ?? "") > 3_600_000;
    await repeat(isOld ? LATE_PAUSE_MS.old : LATE_PAUSE_MS.recent, signal, async () => {
        if (!mayGrow(known)) {
            return false;
        }
        const shown = view.task;
        /** @type {Task} */
        const task = await json(known.url, { signal }).catch((error) => {
            const isGone = error instanceof Problem && [401, 404].includes(error.status);
            return isGone ? Promise.reject(error) : known;
        });
        // A choice was saved meanwhile, which this answer may not have yet.
        if (view.task !== shown) {
            return true;
        }
        if (!signal.aborted && JSON.stringify(task) !== JSON.stringify(known)) {
            view.update(task);
        }
        known = task;
    });
}

/** @param {Task} task one that has ended */
function mayGrow({ results, refused = [], originals = {}, miner_names: miners = {} }) {
    const meshes = [...Object.values(originals), ...refused.map((one) => one.original)];
    const delivered = [...results, ...refused].map((one) => one.hotkey);
    const isOwed = results.length === 0 || Object.keys(miners).some((one) => !delivered.includes(one));
    return isOwed || meshes.some((mesh) => mesh?.ready === false);
}

/**
 * Repeats something while the page is visible, until it returns false or the signal ends it.
 * @param {number} everyMs
 * @param {AbortSignal} signal
 * @param {() => Promise<unknown>} action
 */
export async function repeat(everyMs, signal, action) {
    while (!signal.aborted) {
        if (document.hidden) {
            await new Promise((wake) => document.addEventListener("visibilitychange", wake, { once: true }));
        } else if ((await action()) === false) {
            return;
        } else {
            await new Promise((wake) => setTimeout(wake, everyMs));
        }
    }
}

/** Pictures that need the key. Each is fetched once, and all are freed when the view ends. */
export class Pictures {
    /** @param {AbortSignal} signal ends the view */
    constructor(signal) {
        /** @type {Map<string, Promise<string>>} */
        this.addresses = new Map();
        this.signal = signal;
        signal.addEventListener("abort", () => {
            for (const address of this.addresses.values()) {
                address.then(URL.revokeObjectURL, () => {});
            }
        });
    }

    /**
     * Shows a picture as soon as it is there.
     * @param {HTMLImageElement} image
     * @param {string} path
     */
    async show(image, path) {
        image.dataset.path = path;
        try {
            const address = this.addresses.get(path) ?? this.load(path);
            this.addresses.set(path, address);
            const found = await address;
            if (image.dataset.path === path && image.src !== found) {
                image.src = found;
            }
        } catch {
            // The next change of the task tries again.
            this.addresses.delete(path);
        }
    }

    /** @param {string} path */
    async load(path) {
        return URL.createObjectURL(await (await call(path, { signal: this.signal })).blob());
    }
}

/**
 * Why the network refused: in its own words, if there are any.
 * @param {Response} response
 * @param {string} text
 */
function problemOf(response, text) {
    let words = text;
    let field = "";
    try {
        const body = JSON.parse(text);
        const fields = (body.errors ?? []).map((/** @type {{ detail: string }} */ error) => error.detail);
        words = fields.join(". ") || body.detail || body.message || body.title;
        field = body.errors?.[0]?.pointer?.match(/\w+/)?.[0] ?? "";
        // Such a detail goes on from its field's name.
        if (field && /^(has|must|is|needs) /.test(words)) {
            words = `${field === "miners" ? "the selection of generators" : `the field “${field}”`} ${words}`;
        }
    } catch {
        // Upstream's routes answer with plain text, and proxies with pages of their own.
        words = text.startsWith("<") ? "" : text;
    }
    words ||=
        response.status === 404
            ? "This does not exist here"
            : `The network responded with status ${response.status}`;
    const retrySecs = retryAfterSecs(response.headers);
    const advice = retrySecs > 0 ? ` Try again in ${duration(retrySecs)}.` : "";
    const problem = new Problem(response.status, sentence(reworded(words)) + advice, response);
    problem.field = field;
    // The problem's type is that of every 503, so only the text tells.
    if (response.status === 503 && words.startsWith("Task queue is full")) {
        problem.fullQueue = { reason: sentence(reworded(words)), retrySecs };
    }
    problem.isFromGateway = GATEWAY_STATUSES.includes(response.status) && !isOwnRefusal(response, text);
    return problem;
}

/** Whether the network itself has refused. @type {(response: Response, text: string) => boolean} */
function isOwnRefusal({ status, headers }, text) {
    // A shared page's limit of meshes is plain JSON, as is Lambda's "Rate Exceeded."
    const isSharedPagesLimit =
        status === 429 && text.startsWith('{"message":') && !/rate exceeded/i.test(text);
    return isSharedPagesLimit || (headers.get("content-type") ?? "").startsWith("application/problem+json");
}

/**
 * The seconds that `Retry-After` asks for, as a number or as a date; NaN or 0 if it asks for none.
 * @param {Headers} headers
 */
function retryAfterSecs(headers) {
    const asked = headers.get("retry-after") ?? "";
    const sentMs = Date.parse(headers.get("date") ?? "") || Date.now();
    return Math.ceil(Number.isNaN(Number(asked)) ? (Date.parse(asked) - sentMs) / 1000 : Number(asked));
}

/**
 * Reads server-sent events until the stream ends.
 * @param {Response} response
 * @param {AbortController} reading
 * @param {(event: { id: string, data: string }) => void} report
 */
async function readEvents(response, reading, report) {
    const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
    let rest = "";
    while (reader) {
        const timer = setTimeout(() => reading.abort(), SILENCE_MS_MAX);
        const { done, value } = await reader.read().finally(() => clearTimeout(timer));
        if (done) {
            return;
        }
        const blocks = (rest + value).replaceAll("\r\n", "\n").split("\n\n");
        rest = blocks.pop() ?? "";
        for (const block of blocks) {
            const field = (/** @type {string} */ name) =>
                new RegExp(`^${name}: ?(.*)$`, "m").exec(block)?.[1] ?? "";
            if (field("data")) {
                report({ id: field("id"), data: field("data") });
            }
        }
    }
}
