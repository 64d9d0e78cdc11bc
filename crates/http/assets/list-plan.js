// Shows what a list needs and costs.

import { block, element, paragraph, span } from "./dom.js";
import { count, counted, duration, sentence } from "./format.js";
import { reworded } from "./network.js";
import { table } from "./parts.js";
import { warningBox } from "./warnings.js";

/** @typedef {import("./list-dialog.js").Plan} Plan */
/** @typedef {import("./list-dialog.js").PlannedRow} PlannedRow */
/** @typedef {import("./list-source.js").List} List */

const ROWS_SHOWN = 8;
const NAMES_SHOWN = 10;
/** On a phone, more notes would push the rows out of sight. */
const NOTES_SHOWN = 1;
/** In the order of the table: problems, then the rows that cost money. */
const ACTIONS = {
    invalid: { label: "Problem", kind: "failed" },
    new: { label: "New", kind: "running" },
    changed: { label: "Changed", kind: "running" },
    retry: { label: "Retry", kind: "running" },
    deleted: { label: "Deleted", kind: "paused" },
    superseded: { label: "Superseded", kind: "paused" },
    reused: { label: "Reused", kind: "" },
    unchanged: { label: "Unchanged", kind: "" },
};
const ORDER = Object.keys(ACTIONS);

/**
 * @param {List} list
 * @param {Plan} plan
 * @param {number} quota the number of tasks that the API key may create now
 */
export function describePlan(list, plan, quota) {
    const rows = allRows(list, plan);
    const { tasks } = plan.estimate;
    const tally = Object.entries(ACTIONS).map(([action, { label, kind }]) => {
        const number = rows.filter((row) => row.action === action).length;
        return number > 0 && span(`label ${kind}`, `${label}: ${count(number)}`);
    });
    const hasProblems = rows.some((row) => row.action === "invalid");
    const notes = [
        ...(hasProblems ? ["Rows with a problem are not sent. Correct them, and send the list again."] : []),
        ...(rows.some(hasConflict) ? ["Where the batch has newer values than this list, they stay."] : []),
        ...naming(
            "No longer in this list, so they leave the batch and are not generated",
            plan.dropped?.map(({ name }) => name),
        ),
        ...naming("Not generated again with the selected generators and options", plan.ignore_defaults),
        ...naming("Not in this list, but kept in the batch", plan.unlisted),
        ...list.notes.map(sentence),
    ];
    return [
        block("row", tally),
        ...describeEstimate(plan.estimate),
        quota < tasks &&
            paragraph(
                `Your quota allows ${counted(quota, "task")} now. Send the list again later for the rest.`,
            ),
        notes.length > 0 && describeNotes(notes),
        rows.length > 0 &&
            block("plan-rows", table("Rows", ["Line", "Action", "Object"], rows.map(cellsOf), ROWS_SHOWN)),
    ];
}

/** @param {PlannedRow} row */
export function hasConflict({ changes = [] }) {
    return changes.some((change) => change.conflict);
}

/** @param {string[]} notes */
function describeNotes(notes) {
    const items = notes.map((note) => element("li", {}, note));
    const list = element("ul", { class: "plan-notes soft small" }, items);
    if (notes.length <= NOTES_SHOWN || matchMedia("(min-width: 40rem)").matches) {
        return list;
    }
    const title = `${counted(notes.length, "note")} about this list`;
    return element("details", {}, element("summary", {}, title), list);
}

/** @param {import("./batch-api.js").Estimate} estimate */
export function describeEstimate({ tasks, summary, secs, warnings }) {
    const cost = tasks === 0 ? "Nothing needs to be generated." : summary && sentence(summary);
    const time = tasks > 0 && secs ? ` Expected time: about ${duration(secs)}.` : "";
    return [cost !== "" && paragraph(element("strong", {}, cost), time), warningBox(warnings.map(sentence))];
}

/** @param {import("./list-source.js").RowProblem[]} problems */
export function problemTable(problems) {
    const cells = problems.map(({ line, name, message }) => [line, name, sentence(reworded(message))]);
    return (
        cells.length > 0 &&
        table("Rows that were not accepted", ["Line", "Object", "Problem"], cells, ROWS_SHOWN)
    );
}

/** @type {(list: List, plan: Plan) => (PlannedRow & { source?: string })[]} */
function allRows({ items, problems }, plan) {
    const planned = plan.rows.map((row, index) => {
        const item = items[index];
        return { ...row, source: item?.file?.name ?? (item?.row.image ? "From an image" : item?.row.prompt) };
    });
    const unread = problems.map((problem) => ({ ...problem, action: /** @type {const} */ ("invalid") }));
    return [...planned, ...unread].sort((one, other) => rankOf(one) - rankOf(other) || one.line - other.line);
}

/** The table shows only its first rows at first, so rows with a message or a change come first. @param {PlannedRow} row */
function rankOf({ action, message, changes }) {
    return ORDER.indexOf(action) + (message || changes ? 0 : ORDER.length);
}

/** @param {PlannedRow & { source?: string }} row */
function cellsOf({ line, action, name, message, source, changes = [] }) {
    const { label, kind } = ACTIONS[action];
    const object = [
        element("bdi", {}, name),
        source !== name && source && element("div", { class: "soft small", dir: "auto" }, source),
        ...changes.map((change) => element("div", { class: "small", dir: "auto" }, describeChange(change))),
        message && block(action === "invalid" ? "error small" : "small", sentence(reworded(message))),
    ];
    return [line, span(`label ${kind}`, label), object];
}

/** @param {import("./list-dialog.js").Change} change */
function describeChange({ field, from, to, conflict }) {
    const name = field === "origin" ? "Pivot" : field.charAt(0).toUpperCase() + field.slice(1);
    const [old, listed] = [from || "none", to || "none"];
    return conflict ? `${name} stays ${old}, not ${listed}` : `${name}: ${old} → ${listed}`;
}

/** No note if there are no names. @type {(label: string, names?: string[]) => string[]} */
function naming(label, names = []) {
    const more = names.length > NAMES_SHOWN ? ` and ${count(names.length - NAMES_SHOWN)} more` : "";
    return names.length > 0 ? [`${label}: ${names.slice(0, NAMES_SHOWN).join(", ")}${more}.`] : [];
}
