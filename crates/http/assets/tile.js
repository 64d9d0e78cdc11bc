// One task in the library.

import { hasEnded, json, withPatience } from "./api.js";
import { isRejected } from "./choice.js";
import { block, element, Slot, span } from "./dom.js";
import { STATUSES } from "./filters.js";
import { ago, briefCost, counted } from "./format.js";
import { tagLinks, titleOf } from "./labels.js";
import { causeOnCard, isBlocked } from "./waiting.js";

/** @typedef {import("./api.js").Task} Task */

/** Its link stays the same element, and so keeps the focus while the task changes. */
export class Tile {
    #image = element("img", { alt: "" });
    #link = new Slot(element("a"));
    #tags = new Slot(block("tags"));
    #pictures;
    /** @type {{ task: string, front?: string } | undefined} The failed task whose rejected results have been requested. */
    #rejected;
    /** @type {import("./task-groups.js").Group | undefined} */
    #group;
    /** @type {Task[]} The versions that the tile stands for. */
    tasks = [];
    checkbox = element("input", { type: "checkbox" });
    node = element("li", {}, this.checkbox, this.#link.node, this.#tags.node);

    /** @param {import("./api.js").Pictures} pictures */
    constructor(pictures) {
        this.#pictures = pictures;
    }

    /** @param {import("./task-groups.js").Group} group */
    show(group) {
        const { task } = group;
        const version = versionOf(group);
        this.tasks = group.tasks;
        this.#group = group;
        void this.#loadRejected(task);
        this.checkbox.ariaLabel = `Select ${titleOf(task)}`;
        const when = ago(task.created_at);
        this.#link.node.setAttribute("href", `#/tasks/${task.id}`);
        this.#tags.show(task.tags, () => tagLinks(task));
        this.#link.show([task, version, when.textContent, this.#rejected?.front], () => {
            const { results, miner_names, cost, asked_by } = task;
            const price = cost && briefCost(cost);
            const makers = results[0]
                ? miner_names?.[results[0].hotkey]
                : Object.values(miner_names ?? {}).join(", ");
            const making = [makers, price].filter(Boolean);
            return [
                element("span", { class: "title", dir: "auto" }, titleOf(task)),
                this.#plate(task),
                span("soft", asked_by && `${asked_by} · `, when),
                making.length > 0 && span("soft", making.join(" · ")),
                version && span("soft", version),
            ];
        });
    }

    /** A list leaves out the rejected results, but their user has paid for them. @param {Task} task */
    async #loadRejected(task) {
        const mayHaveRejected = task.status === "failed" && task.results.length === 0 && task.miner_names;
        if (!mayHaveRejected || this.#rejected?.task === task.id) {
            return;
        }
        const rejected = { task: task.id, front: /** @type {string | undefined} */ (undefined) };
        this.#rejected = rejected;
        // Without the picture, the tile still shows the failure.
        const details = await withPatience(() => json(task.url)).catch(() => undefined);
        rejected.front = details && bestRejectedPicture(details);
        if (rejected.front && this.#group) {
            this.show(this.#group);
        }
    }

    /** @param {Task} task */
    #plate(task) {
        const rejected =
            this.#rejected?.task === task.id && task.results.length === 0 && this.#rejected.front;
        const state = rejected ? "Failed: result rejected" : stateOf(task);
        const kind = isRejected(task) ? "rejected" : isBlocked(task) ? "paused" : task.status;
        const label = state && span(`label ${kind}`, state);
        const warnings = task.warnings?.length ?? 0;
        const marker = warnings > 0 && span("label warned", counted(warnings, "warning"));
        const isIdle = hasEnded(task) || isBlocked(task);
        if (isIdle && task.results.length === 0 && !rejected) {
            return span("plate empty", label, causeOnCard(task), marker);
        }
        const path = rejected || (task.results[0]?.pictures.front ?? task.image);
        if (path) {
            void this.#pictures.show(this.#image, path);
        }
        return span(path ? "plate" : "plate working", this.#image, label, marker);
    }
}

/** @param {Task} task */
function bestRejectedPicture({ refused = [] }) {
    const best = refused.toSorted((one, other) => (other.score ?? 0) - (one.score ?? 0)).at(0);
    return best?.pictures?.front;
}

/** Nothing for an object with one version. @param {import("./task-groups.js").Group} group */
function versionOf({ task, asset }) {
    const own = asset?.versions.findLast((version) => version.task === task.id);
    if (!asset || !own) {
        return (task.version ?? 1) > 1 && `Version ${task.version}`;
    }
    const isReplaced = own.status === "done" && own.number !== asset.current;
    const failed = asset.status === "failed" && asset.versions.findLast(({ status }) => status === "failed");
    const remarks = [
        isReplaced && "not current",
        failed && failed !== own && `version ${failed.number} failed`,
    ];
    return [`Version ${own.number} of ${asset.versions.at(-1)?.number}`, ...remarks]
        .filter(Boolean)
        .join(", ");
}

/** Nothing for the usual case: done, with one result. @param {Task} task */
function stateOf(task) {
    const made = task.results.length;
    if (made === 0) {
        return isBlocked(task) ? "Waiting" : STATUSES[task.status];
    }
    if (!hasEnded(task)) {
        return `${counted(made, "result")} so far`;
    }
    if (isRejected(task)) {
        return "Rejected";
    }
    if (task.preferred && made > 1) {
        return `Preferred of ${made}`;
    }
    return made > 1 && counted(made, "result");
}
