// Chooses, downloads and signs for the files of results.

import { type Api, jsonOf, sleep, taskPath, withQuery } from "./api.js";
import { checkJson } from "./arguments.js";
import { ApiError, NetworkError, Sn17Error, TaskFailedError } from "./errors.js";
import type { TaskBody } from "./types.js";

export interface DownloadOptions {
    /** The result's rank, where 0 is the best result. */
    result?: number;
    /** The file's query parameters, such as `{ triangles: 5000 }`. */
    query?: Record<string, string | number | undefined>;
    signal?: AbortSignal;
}

export interface SignedUrlOptions extends DownloadOptions {
    /** The URL's lifetime in seconds. Defaults to one hour. */
    expiresIn?: number;
}

interface Link {
    url: string;
    bytes: number;
    crc32: number | null;
}

type Content = Uint8Array<ArrayBuffer>;

const MESH_FORMATS = ["glb", "obj", "stl", "3mf", "usdz", "zip"];
const OTHER_FORMATS = new Map([
    ["spz", "splat.v2.spz"],
    ["ply", "splat.ply"],
    ["sog", "splat.sog"],
    ["splat", "splat.splat"],
    ["png", "grid.png"],
    ["webp", "turntable.webp"],
]);
const LINK_MEDIA_TYPE = "application/vnd.sn17.link+json";
const SOURCE_MESH_WAIT_MS = 300_000;
const SOURCE_MESH_POLL_SECS = 2;
const CRC_POLYNOMIAL = 0xedb88320;

export async function download(
    api: Api,
    task: TaskBody,
    file: string,
    options: DownloadOptions,
): Promise<Content> {
    const path = await pathOf(api, task, file, options);
    try {
        return await contentOf(api, path, options);
    } catch (error) {
        if (!(path.endsWith(`/original.${file}`) && error instanceof ApiError && isCuredByRebuild(error))) {
            throw error;
        }
        warnOfRebuild(api, task, error.detail);
        return contentOf(api, path.replace(/[^/]*$/, `mesh.${file}`), options);
    }
}

/** Whether the source mesh is gone or cannot be exported. A rebuild cannot give a flat object a height. */
function isCuredByRebuild({ status, errors, detail }: ApiError): boolean {
    return status === 404 || (status === 422 && errors.length === 0 && !detail.includes("is flat"));
}

function warnOfRebuild(api: Api, task: TaskBody, reason: string): void {
    api.warn(`the mesh of task ${task.id} is rebuilt from splats: ${reason}`);
}

export async function signedUrl(
    api: Api,
    task: TaskBody,
    file: string,
    options: SignedUrlOptions,
): Promise<string> {
    checkJson("expiresIn", options.expiresIn);
    const path = withQuery(await pathOf(api, task, file, options), options.query);
    const body = { file: path, expires_in: options.expiresIn };
    const { url } = jsonOf<{ url: string }>(
        await api.call("POST", "/v1/signed-urls", { body, signal: options.signal }),
    );
    if (!url) {
        throw new NetworkError("the response has no signed URL: check the network's URL");
    }
    return url;
}

async function pathOf(api: Api, known: TaskBody, file: string, options: DownloadOptions): Promise<string> {
    const formats = [...MESH_FORMATS, ...OTHER_FORMATS.keys()];
    if (!file.includes(".") && !formats.includes(file)) {
        throw new Sn17Error(`\`${file}\` is not a format: use ${formats.join(", ")}`);
    }
    const { signal } = options;
    const task = known.ended_at ? known : await api.task("GET", taskPath(known.id), { signal });
    if (!task.ended_at) {
        throw new Sn17Error(`the task is still ${task.status}: call \`wait\` first`);
    }
    if (task.status !== "succeeded") {
        throw new TaskFailedError(task);
    }
    const result = task.results[options.result ?? 0];
    if (!result) {
        throw new Sn17Error(`\`result\` must be from 0 to ${task.results.length - 1}`);
    }
    let name = OTHER_FORMATS.get(file) ?? file;
    if (MESH_FORMATS.includes(file)) {
        name = (await hasSourceMesh(api, task, result.hotkey, signal)) ? `original.${file}` : `mesh.${file}`;
    }
    const number = result.pictures.front.split("/").at(-2);
    return `${taskPath(task.id)}/results/${number}/${encodeURIComponent(name)}`;
}

/** A generator's own mesh arrives after its result. It may be rejected, or never arrive. */
async function hasSourceMesh(
    api: Api,
    task: TaskBody,
    hotkey: string,
    signal?: AbortSignal,
): Promise<boolean> {
    const deadline = performance.now() + SOURCE_MESH_WAIT_MS;
    const announced = task.originals?.[hotkey];
    let original = announced;
    while (original && !original.ready && performance.now() < deadline) {
        await sleep(SOURCE_MESH_POLL_SECS, signal);
        original = (await api.task("GET", taskPath(task.id), { signal })).originals?.[hotkey];
    }
    if (announced && !original?.ready) {
        warnOfRebuild(api, task, "the source mesh has not arrived");
    }
    return original?.ready ?? false;
}

async function contentOf(api: Api, path: string, { query, signal }: DownloadOptions): Promise<Content> {
    const received = await api.call("GET", path, { query: { ...query, link: 1 }, signal });
    const { headers } = received.response;
    const warning = headers.get("x-sn17-warning");
    if (warning) {
        api.warn(warning);
    }
    if (!headers.get("content-type")?.startsWith(LINK_MEDIA_TYPE)) {
        return received.content;
    }
    const link = jsonOf<Link>(received);
    // The link leads to another host, so this request has no API key.
    const linked = await api.send(String(link.url), {}, signal);
    if (!(linked instanceof Sn17Error) && linked.response.ok && matches(linked.content, link)) {
        return linked.content;
    }
    return (await api.call("GET", path, { query: { ...query, direct: 1 }, signal })).content;
}

function matches(content: Content, link: Partial<Link>): boolean {
    return content.length === link.bytes && (typeof link.crc32 !== "number" || link.crc32 === crc32(content));
}

/** Browsers offer no CRC-32. */
function crc32(content: Content): number {
    const table = Int32Array.from({ length: 256 }, (_, byte) => crcOfByte(byte));
    return ~content.reduce((crc, byte) => (table[(crc ^ byte) & 0xff] ?? 0) ^ (crc >>> 8), ~0) >>> 0;
}

function crcOfByte(byte: number): number {
    let crc = byte;
    for (let bit = 0; bit < 8; bit++) {
        crc = crc & 1 ? CRC_POLYNOMIAL ^ (crc >>> 1) : crc >>> 1;
    }
    return crc;
}
