// Groups the library's tasks by asset, so that an asset's versions share one tile.

import { hasEnded, json, withPatience } from "./api.js";
import { currentVersion, loadAsset } from "./batch-api.js";

/** @typedef {import("./api.js").Task} Task */
/** @typedef {import("./batch-api.js").Asset} Asset */
/** `task` is the version that the tile shows. `tasks` are all listed versions. @typedef {{ task: Task, tasks: Task[], asset?: Asset }} Group */

/** Loads only the assets that have several versions, because AWS bills each request. */
export class TaskGroups {
    /** @type {Map<string, { state: string, asset?: Asset, current?: Task }>} `current` is set if the listing lacked that task. */
    #assets = new Map();

    /** In the order of each group's latest task. @type {(tasks: Task[]) => Group[]} */
    group(tasks) {
        const assetIds = new Map();
        for (const { asset } of this.#assets.values()) {
            for (const version of asset?.versions ?? []) {
                assetIds.set(version.task, asset?.id);
            }
        }
        /** @type {Map<string, Group>} */
        const groups = new Map();
        for (const task of tasks) {
            const id = task.asset ?? assetIds.get(task.id) ?? task.id;
            const group = groups.get(id) ?? { task, tasks: [], asset: this.#assets.get(id)?.asset };
            groups.set(id, group);
            group.tasks.push(task);
        }
        for (const [id, group] of groups) {
            const current = this.#assets.get(id)?.current;
            if (current && group.tasks.every((task) => task.id !== current.id)) {
                group.tasks.push(current);
            }
            group.task = versionToShow(group);
        }
        return [...groups.values()];
    }

    /**
     * Returns whether any asset was loaded.
     * @type {(listing: { tasks: Task[], filter: URLSearchParams }, signal: AbortSignal) => Promise<boolean>}
     */
    async load({ tasks, filter }, signal) {
        const ids = new Set(tasks.flatMap(({ asset, version = 1 }) => (asset && version > 1 ? [asset] : [])));
        const stateOf = (/** @type {string} */ id) =>
            tasks
                .flatMap((task) => (task.asset === id ? [task.id, task.status, task.choices?.length] : []))
                .join();
        const stale = [...ids].filter((id) => this.#assets.get(id)?.state !== stateOf(id));
        for (const id of stale) {
            // A deleted batch leaves tasks whose asset is gone.
            const asset = await loadAsset(id, signal).catch(() => undefined);
            // A search shows only what matches, so that its tiles never act on other versions.
            const current = asset && filter.size === 0 ? await loadUnlisted(asset, tasks, signal) : undefined;
            if (!signal.aborted) {
                // An asset learns of its task's end a moment later.
                const isBehind =
                    asset?.status === "open" && tasks.every((task) => task.asset !== id || hasEnded(task));
                this.#assets.set(id, { state: isBehind ? "" : stateOf(id), asset, current });
            }
        }
        return stale.length > 0;
    }

    /** Keeps the assets on display, but loads them again next time. */
    expire() {
        for (const entry of this.#assets.values()) {
            entry.state = "";
        }
    }
}

/** A version that is being generated is news, but a failed version must not hide a good one. @type {(group: Group) => Task} */
function versionToShow({ task: latest, tasks, asset }) {
    const current = asset && tasks.find((task) => task.id === currentVersion(asset)?.task);
    if (current && asset.status !== "open") {
        return current;
    }
    // The asset may not be loaded yet, or may not know of the failure yet.
    const hasFailed = hasEnded(latest) && latest.results.length === 0;
    return (hasFailed && (current ?? tasks.find((task) => task.results.length > 0))) || latest;
}

/**
 * The current version of an asset whose correction has failed, if that version is older than the listed tasks.
 * @type {(asset: Asset, tasks: Task[], signal: AbortSignal) => Promise<Task | undefined>}
 */
async function loadUnlisted(asset, tasks, signal) {
    const id = currentVersion(asset)?.task;
    if (!id || !["failed", "cancelled"].includes(asset.status) || tasks.some((task) => task.id === id)) {
        return undefined;
    }
    return withPatience(() => json(`/v1/tasks/${id}`, { signal })).catch(() => undefined);
}
