// How far a batch is.

import { ASSET_STATUSES } from "./batch-api.js";
import { element, span } from "./dom.js";
import { ago, count } from "./format.js";

/** @typedef {import("./batch-api.js").Batch} Batch */
/** @typedef {import("./batch-api.js").Status} Status */

/** The statuses that a batch has, with their numbers. @param {Batch} batch */
export function tallyOf({ counts }) {
    const statuses = /** @type {Status[]} */ (Object.keys(ASSET_STATUSES));
    return statuses
        .filter((status) => counts[status] > 0)
        .map((status) => ({ status, number: counts[status] }));
}

/** The numbers must stand next to the bar as text. @param {Batch} batch */
export function batchBar(batch) {
    // What is left to do comes last.
    const tally = tallyOf(batch).sort(
        (one, other) => Number(one.status === "open") - Number(other.status === "open"),
    );
    const parts = tally.map(({ status, number }) => {
        const part = span(status);
        part.style.flexGrow = String(number);
        return part;
    });
    return element("span", { class: "batch-bar", "aria-hidden": "true" }, parts);
}

/** @param {Batch} batch */
export function describeCounts(batch) {
    const others = tallyOf(batch).filter(({ status }) => status !== "done");
    const rest = others.map(
        ({ status, number }) => `, ${count(number)} ${ASSET_STATUSES[status].toLowerCase()}`,
    );
    return `${count(batch.counts.done)} of ${count(batch.assets)} done${rest.join("")}`;
}

/** @param {Batch} batch */
export function describeEnd({ counts, expected_end, cancelled_by }) {
    if (cancelled_by) {
        return `Cancelled by ${cancelled_by}`;
    }
    if (counts.open === 0) {
        return "Finished";
    }
    const isKnown = expected_end && Date.parse(expected_end) > Date.now() + 5000;
    return isKnown ? span("", "Ends ", ago(expected_end)) : "In progress";
}
