// The team's batches and their assets, as the API returns them.

import { json, withPatience } from "./api.js";

/** @typedef {import("./api.js").Cost} Cost */
/** @typedef {"open" | "done" | "failed" | "cancelled" | "rejected" | "deleted"} Status */
/**
 * @typedef {{
 *     id: string, name: string, created_at: string, created_by: string, assets: number, counts: Record<Status, number>,
 *     cost: Cost, expected_end: string | null, cancelled_by: string | null, run: number, revision: number
 * }} Batch
 */
/** @typedef {{ triangles?: number, size?: number, height?: number, origin?: string }} MeshSettings */
/**
 * @typedef {{
 *     number: number, task: string, status: Status, prompt: string | null, result: number | null,
 *     failure: string | null, result_pending: boolean, reused: boolean, shared?: boolean,
 *     created_at: string, created_by: string
 * }} Version
 */
/**
 * @typedef {{
 *     id: string, batch: string | null, name: string, file: string, position: number, status: Status,
 *     current: number | null, versions: Version[], mesh: MeshSettings, cost: Cost, removed: boolean
 * }} Asset
 */
/** @typedef {{ tasks: number, at_most: Cost, secs: number | null, summary: string, warnings: string[] }} Estimate */
/** @typedef {{ line: number, name: string, problem: { status: number, detail: string } | null }} RowOutcome */

/** @type {Record<Status, string>} */
export const ASSET_STATUSES = {
    done: "Done",
    open: "In progress",
    failed: "Failed",
    cancelled: "Cancelled",
    rejected: "Rejected",
    deleted: "Deleted",
};

/** @param {string} id */
export function batchPath(id) {
    return `/v1/batches/${encodeURIComponent(id)}`;
}

/** For requests that are safe to repeat. @type {(path: string, body: object, signal?: AbortSignal) => Promise<any>} */
export function post(path, body, signal) {
    return withPatience(() => json(path, { method: "POST", body, signal }));
}

/** @type {(id: string, signal?: AbortSignal) => Promise<Asset>} */
export function loadAsset(id, signal) {
    return withPatience(() => json(`/v1/assets/${encodeURIComponent(id)}`, { signal }));
}

/** @type {(id: string, change: { current?: number, removed?: boolean }) => Promise<Asset>} */
export function changeAsset(id, change) {
    return json(`/v1/assets/${encodeURIComponent(id)}`, { method: "PATCH", body: change });
}

/** The assets that have changed after a revision. @type {(batch: string, since: number, signal: AbortSignal) => Promise<Asset[]>} */
export async function loadAssets(batch, since, signal) {
    const assets = [];
    const query = new URLSearchParams({ since: String(since) });
    for (;;) {
        const page = await withPatience(() => json(`${batchPath(batch)}/assets?${query}`, { signal }));
        assets.push(...page.assets);
        if (!page.next_cursor) {
            return assets;
        }
        query.set("cursor", page.next_cursor);
    }
}

/** @param {Asset} asset */
export function currentVersion(asset) {
    return asset.versions.find((version) => version.number === asset.current);
}

/** Several batches can share a task, so the link also names the asset. @type {(task: string, asset?: string) => string} */
export function taskAddress(task, asset) {
    return `#/tasks/${task}${asset ? `?${new URLSearchParams({ asset })}` : ""}`;
}

/** @type {(outcomes: RowOutcome[]) => import("./list-source.js").RowProblem[]} */
export function problemsOf(outcomes) {
    return outcomes.flatMap(({ line, name, problem }) =>
        problem ? [{ line, name, message: problem.detail }] : [],
    );
}
