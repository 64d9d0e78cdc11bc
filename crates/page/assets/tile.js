// One task in the library.

import { hasEnded } from "./api.js";
import { block, element, Slot, span } from "./dom.js";
import { STATUSES } from "./filters.js";
import { ago, counted, dollars } from "./format.js";
import { tagLinks, titleOf } from "./labels.js";
import { causeOnCard, isBlocked } from "./waiting.js";

/** @typedef {import("./api.js").Task} Task */

/** Its link stays the same element, and so keeps the focus while the task changes. */
export class Tile {
    #image = element("img", { alt: "" });
    #link = new Slot(element("a"));
    #tags = new Slot(block("tags"));
    #pictures;
    node = element("li", {}, this.#link.node, this.#tags.node);

    /** @param {import("./api.js").Pictures} pictures */
    constructor(pictures) {
        this.#pictures = pictures;
    }

    /** @param {Task} task */
    show(task) {
        const when = ago(task.created_at);
        this.#link.node.setAttribute("href", `#/tasks/${task.id}`);
        this.#tags.show(task.tags, () => tagLinks(task));
        this.#link.show([task, when.textContent], () => {
            const { results, miner_names, cost, asked_by } = task;
            const price = cost && (cost.usd === null ? counted(cost.calls, "paid call") : dollars(cost.usd));
            const makers = results[0]
                ? miner_names?.[results[0].hotkey]
                : Object.values(miner_names ?? {}).join(", ");
            const making = [makers, price].filter(Boolean);
            return [
                element("span", { class: "title", dir: "auto" }, titleOf(task)),
                this.#plate(task),
                span("soft", asked_by && `${asked_by} · `, when),
                making.length > 0 && span("soft", making.join(" · ")),
            ];
        });
    }

    /** @param {Task} task */
    #plate(task) {
        const state = stateOf(task);
        const label = state && span(`label ${isBlocked(task) ? "paused" : task.status}`, state);
        const warnings = task.warnings?.length ?? 0;
        const marker = warnings > 0 && span("label warned", counted(warnings, "warning"));
        const isIdle = hasEnded(task) || isBlocked(task);
        if (isIdle && task.results.length === 0) {
            return span("plate empty", label, causeOnCard(task), marker);
        }
        const path = task.results[0]?.pictures.front ?? task.image;
        if (path) {
            void this.#pictures.show(this.#image, path);
        }
        return span(path ? "plate" : "plate working", this.#image, label, marker);
    }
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
    if (task.preferred) {
        return `Preferred of ${made}`;
    }
    return made > 1 && counted(made, "result");
}
