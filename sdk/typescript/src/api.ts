// Requests and their retries.

import { AbortedError, ApiError, NetworkError, Sn17Error } from "./errors.js";
import { variable } from "./node.js";
import type { Problem, TaskBody } from "./types.js";

export interface ClientOptions {
    /** Defaults to the variable `SN17_URL`. */
    url?: string;
    /** Defaults to the variable `SN17_KEY`. Every visitor of a web page can read a key in that page. */
    key?: string;
    /** How long a failed request is retried. Defaults to 300. */
    retrySecs?: number;
    /** Receives retries, the reasons why a task is blocked, and the warnings of exports. Defaults to `console.warn`. */
    onWarning?: (message: string) => void;
    fetch?: (url: string, init: RequestInit) => Promise<Response>;
}

interface Call {
    query?: Record<string, string | number | undefined>;
    body?: object;
    idempotencyKey?: string;
    signal?: AbortSignal;
    timeoutMs?: number;
}

/** A response whose body has arrived. */
export interface Received {
    response: Response;
    content: Uint8Array<ArrayBuffer>;
}

/** Cloudflare reports an unreachable origin as 520 to 524. */
const RETRIED_STATUSES = [408, 429, 500, 502, 503, 504, 520, 521, 522, 523, 524];
const FIRST_DELAY_SECS = 0.5;
const DELAY_SECS_MAX = 30;
/** A network that has never responded probably has a wrong URL, and status 500 rarely goes away. */
const FEW_ATTEMPTS = 3;
/** A network converts one mesh at a time, so many downloads at once wait for longer than an outage is retried. */
const MESH_QUEUE_SECS = 3600;
/** A shorter key is a placeholder, and may be an ordinary word of a message. */
const SECRET_CHARS_MIN = 8;
/** How many levels of an error's fields and causes are searched for the key. */
const CAUSE_DEPTH_MAX = 6;
/** `fetch` has no timeout of its own. This limit leaves time for a large file on a slow connection. */
const REQUEST_TIMEOUT_MS = 900_000;
/** A task's response is small, and a long poll ends sooner. */
const POLL_TIMEOUT_MS = 60_000;

/** Sends the API key only to the network's own URL. */
export class Api {
    readonly warn: (message: string) => void;
    readonly #url: string;
    readonly #key: string;
    readonly #retrySecs: number;
    readonly #fetch: NonNullable<ClientOptions["fetch"]>;
    #hasResponded = false;

    constructor(options: ClientOptions) {
        this.#url = setting(options.url, "SN17_URL", "url").replace(/\/+$/, "");
        this.#key = setting(options.key, "SN17_KEY", "key");
        if (!isBaseUrl(this.#url)) {
            throw new Sn17Error(
                "the network's URL must look like https://HOST[:PORT], without a password or a query",
            );
        }
        if (!/^[ -~]+$/.test(this.#key)) {
            throw new Sn17Error("the API key has invalid characters: copy the key again");
        }
        this.#retrySecs = options.retrySecs ?? 300;
        this.#fetch = options.fetch ?? fetch;
        this.warn = options.onWarning ?? ((message) => console.warn(`sn17: ${message}`));
    }

    async task(method: string, path: string, call: Call): Promise<TaskBody> {
        const timeoutMs = call.body ? REQUEST_TIMEOUT_MS : POLL_TIMEOUT_MS;
        const task = jsonOf<TaskBody>(await this.call(method, path, { ...call, timeoutMs }));
        if (!task.id || !task.status) {
            const error = new NetworkError("the response is not a task: check the network's URL");
            error.idempotencyKey = call.idempotencyKey;
            throw error;
        }
        return task as TaskBody;
    }

    /** Returns a successful response. Every request of this package is safe to repeat. */
    async call(method: string, path: string, call: Call): Promise<Received> {
        const url = `${this.#url}${withQuery(path, call.query)}`;
        const init = { method, headers: this.#headers(call), body: call.body && JSON.stringify(call.body) };
        let deadline = Number.POSITIVE_INFINITY;
        const queueDeadline = performance.now() + 1000 * Math.max(this.#retrySecs, MESH_QUEUE_SECS);
        let mayHaveArrived = false;
        try {
            for (let attempts = 1; ; attempts++) {
                const outcome = await this.send(url, init, call.signal, call.timeoutMs);
                this.#hasResponded ||= !(outcome instanceof Sn17Error);
                const error = outcome instanceof Sn17Error ? outcome : errorOf(outcome, this.#key);
                if (!error) {
                    return outcome as Received;
                }
                // The time for retries starts at the first failure, which may itself have taken minutes.
                const isQueued = this.#retrySecs > 0 && isMeshQueueFull(error);
                deadline = isQueued
                    ? Number.POSITIVE_INFINITY
                    : Math.min(deadline, performance.now() + 1000 * this.#retrySecs);
                mayHaveArrived ||= !(error instanceof ApiError) || error.status >= 500;
                const delay = this.#retryDelay(error, attempts);
                if (
                    delay === undefined ||
                    performance.now() + 1000 * delay > (isQueued ? queueDeadline : deadline)
                ) {
                    throw error;
                }
                this.warn(`${error.message}; retrying in ${Math.round(delay)} s`);
                await sleep(delay, call.signal);
            }
        } catch (error) {
            if (error instanceof Sn17Error && mayHaveArrived && call.idempotencyKey) {
                error.idempotencyKey = call.idempotencyKey;
            }
            throw error;
        }
    }

    /** Sends one request as it is. Workers would forward the API key in a redirect, so no redirect is followed. */
    async send(
        url: string,
        init: RequestInit,
        signal?: AbortSignal,
        timeoutMs = REQUEST_TIMEOUT_MS,
    ): Promise<Received | Sn17Error> {
        // Browsers and Workers refuse a `fetch` that is called as another object's method.
        const send = this.#fetch;
        const timeout = new AbortController();
        const timer = setTimeout(() => timeout.abort(), timeoutMs);
        try {
            const signals = signal ? [signal, timeout.signal] : [timeout.signal];
            const response = await send(url, {
                ...init,
                redirect: "manual",
                signal: AbortSignal.any(signals),
            });
            return { response, content: new Uint8Array(await response.arrayBuffer()) };
        } catch (cause) {
            return signal?.aborted ? aborted(signal) : noResponse(url, cause, this.#key);
        } finally {
            clearTimeout(timer);
        }
    }

    #headers(call: Call): Record<string, string> {
        if (call.idempotencyKey && !/^[!-~]([ -~]*[!-~])?$/.test(call.idempotencyKey)) {
            throw new Sn17Error("the idempotency key must be printable ASCII, without a space at either end");
        }
        return {
            authorization: `Bearer ${this.#key}`,
            ...(call.body && { "content-type": "application/json" }),
            ...(call.idempotencyKey && { "idempotency-key": call.idempotencyKey }),
        };
    }

    #retryDelay(error: Sn17Error, attempts: number): number | undefined {
        const backoff =
            Math.min(FIRST_DELAY_SECS * 2 ** (attempts - 1), DELAY_SECS_MAX) * (1 + Math.random() / 2);
        if (error instanceof NetworkError) {
            return this.#hasResponded || attempts < FEW_ATTEMPTS ? backoff : undefined;
        }
        if (!(error instanceof ApiError) || !RETRIED_STATUSES.includes(error.status)) {
            return undefined;
        }
        return error.status === 500 && attempts >= FEW_ATTEMPTS
            ? undefined
            : Math.max(backoff, error.retryAfter ?? 0);
    }
}

export function taskPath(id: string): string {
    return `/v1/tasks/${encodeURIComponent(id)}`;
}

/** The body's JSON object, or an empty object. */
export function jsonOf<T>({ content }: Received): Partial<T> {
    try {
        return JSON.parse(new TextDecoder().decode(content)) ?? {};
    } catch {
        return {};
    }
}

export function sleep(secs: number, signal?: AbortSignal): Promise<void> {
    return new Promise((resolve, reject) => {
        const timer = setTimeout(end, signal?.aborted ? 0 : 1000 * secs);
        signal?.addEventListener("abort", end);
        function end() {
            clearTimeout(timer);
            signal?.removeEventListener("abort", end);
            if (signal?.aborted) {
                reject(aborted(signal));
            } else {
                resolve();
            }
        }
    });
}

/** Stops waiting for work that takes no signal. */
export function unlessAborted<T>(work: Promise<T>, signal?: AbortSignal): Promise<T> {
    if (!signal) {
        return work;
    }
    return new Promise((resolve, reject) => {
        const abort = () => reject(aborted(signal));
        signal.addEventListener("abort", abort);
        work.then(resolve, reject).finally(() => signal.removeEventListener("abort", abort));
        if (signal.aborted) {
            abort();
        }
    });
}

function aborted(signal: AbortSignal): AbortedError {
    return new AbortedError("the call was aborted, which cancels no task", { cause: signal.reason });
}

function setting(given: string | undefined, name: string, option: string): string {
    const value = (given ?? variable(name))?.trim();
    if (!value) {
        throw new Sn17Error(
            `set ${name}, or pass \`${option}\`; the network's operator can give you the value`,
        );
    }
    return value;
}

function isBaseUrl(text: string): boolean {
    const url = URL.canParse(text) ? new URL(text) : undefined;
    return url !== undefined && /^https?:$/.test(url.protocol) && url.href === url.origin + url.pathname;
}

/** Node.js hides the reason, such as an untrusted certificate, two levels down. */
function noResponse(url: string, cause: unknown, key: string): NetworkError {
    const code = (cause as { cause?: { code?: string } } | undefined)?.cause?.code;
    const message = `no response from ${url.split("/")[2]}${code ? `: ${code}` : ""}`;
    return new NetworkError(message, holdsKey(cause, key) ? {} : { cause });
}

/** A proxy may quote the request. */
function withoutKey(text: string, key: string): string {
    return key.length >= SECRET_CHARS_MIN ? text.replaceAll(key, "[API key]") : text;
}

/** `console.error` prints an error's fields and causes, where some HTTP libraries keep the request. */
function holdsKey(value: unknown, key: string, depth = CAUSE_DEPTH_MAX): boolean {
    if (typeof value === "string") {
        return withoutKey(value, key) !== value;
    }
    if (typeof value !== "object" || !value || ArrayBuffer.isView(value) || depth === 0) {
        return false;
    }
    const fields = Object.values(Object.getOwnPropertyDescriptors(value));
    return fields.some((field) => holdsKey(field.value, key, depth - 1));
}

/** The problem's type is that of every 503, so only the text tells. */
function isMeshQueueFull(error: Sn17Error): boolean {
    return error instanceof ApiError && error.status === 503 && error.detail.startsWith("too many meshes");
}

function errorOf(received: Received, key: string): Sn17Error | undefined {
    const { ok, headers } = received.response;
    if (!ok) {
        return apiError(received, key);
    }
    // A Lambda function URL renames the header, so `fetch` cannot notice that a streamed response was cut off.
    const length = headers.get("x-amzn-remapped-content-length");
    const isCutOff = length && !headers.has("content-encoding") && Number(length) !== received.content.length;
    return isCutOff ? new NetworkError("the response was cut off") : undefined;
}

function apiError(received: Received, key: string): ApiError {
    const { status, headers } = received.response;
    const problem: Partial<Problem> = JSON.parse(withoutKey(JSON.stringify(jsonOf(received)), key));
    const code = String(problem.type).split("/problems/")[1];
    const delay = retryAfter(headers.get("retry-after") ?? "");
    if (code) {
        return new ApiError(status, code, String(problem.detail), problem.errors ?? [], delay);
    }
    return new ApiError(
        status,
        "http-error",
        `the server responded with status ${status}: ${remedy(status)}`,
        [],
        delay,
    );
}

function remedy(status: number): string {
    if (status >= 500) {
        return "the network is unavailable, so try again later";
    }
    // A browser reports a redirect as status 0.
    return status < 400 ? "use the URL that it redirects to" : "check the network's URL";
}

function retryAfter(header: string): number | undefined {
    const secs = /^\d+$/.test(header) ? Number(header) : (Date.parse(header) - Date.now()) / 1000;
    return Number.isNaN(secs) ? undefined : Math.max(0, secs);
}

export function withQuery(path: string, parameters: Call["query"] = {}): string {
    const given = Object.entries(parameters).filter(([, value]) => value !== undefined);
    const query = new URLSearchParams(given.map(([name, value]) => [name, String(value)])).toString();
    return query ? `${path}?${query}` : path;
}
