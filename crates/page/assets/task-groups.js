// Groups the library's tasks by asset, so that an asset's versions share one tile.

import { hasEnded } from "./api.js";
import { currentVersion, loadAsset } from "./batch-api.js";

/** @typedef {import("./api.js").Task} Task */
/** @typedef {import("./batch-api.js").Asset} Asset */
/** `task` is the version that the tile shows. `tasks` are all listed versions. @typedef {{ task: Task, tasks: Task[], asset?: Asset }} Group */

/** Loads only the assets that have several versions, because AWS bills each request. */
export class TaskGroups {
    /** @type {Map<string, { state: string, asset?: Asset }>} */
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
            // A version that is being generated, or has just failed, is news.
            const { asset } = group;
            if (asset?.status === "done" && currentVersion(asset)?.task === task.id) {
                group.task = task;
            }
        }
        return [...groups.values()];
    }

    /** Returns whether any asset was loaded. @type {(tasks: Task[], signal: AbortSignal) => Promise<boolean>} */
    async load(tasks, signal) {
        const ids = new Set(tasks.flatMap(({ asset, version = 1 }) => (asset && version > 1 ? [asset] : [])));
        const stateOf = (/** @type {string} */ id) =>
            tasks
                .flatMap((task) => (task.asset === id ? [task.id, task.status, task.choices?.length] : []))
                .join();
        const stale = [...ids].filter((id) => this.#assets.get(id)?.state !== stateOf(id));
        for (const id of stale) {
            // A deleted batch leaves tasks whose asset is gone.
            const asset = await loadAsset(id, signal).catch(() => undefined);
            if (!signal.aborted) {
                // An asset learns of its task's end a moment later.
                const isBehind =
                    asset?.status === "open" && tasks.every((task) => task.asset !== id || hasEnded(task));
                this.#assets.set(id, { state: isBehind ? "" : stateOf(id), asset });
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
