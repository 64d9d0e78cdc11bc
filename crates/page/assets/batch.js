// Sends tasks, one or many, so that none is paid for twice.

import { loadUsage } from "./account.js";
import { json, Problem, statusOf, withPatience } from "./api.js";
import { confirm } from "./dialog.js";
import { paragraph, span } from "./dom.js";
import { count, counted } from "./format.js";
import { key } from "./key.js";
import { table, wordsOf } from "./parts.js";
import { uploadOf } from "./photo.js";

/** @typedef {import("./list.js").Row} Row */
/** @typedef {import("./api.js").Task} Task */
/** Only a network on demand takes tags, miners and names. @typedef {{ results: number, tags?: string[], miners?: string[] }} Settings */

export const ROWS_MAX = 1000;
const ROWS_SHOWN = 5;

/** The Idempotency-Key of each request that has not succeeded. Its answer may be lost, and its task made. @type {Map<string, string>} */
const unanswered = new Map();

/**
 * Makes a task. After a failure, the same request cannot make a second one.
 * @param {string} path
 * @param {FormData | object} body
 * @param {object} [identity] what tells the request from others, if its body is no JSON
 * @returns {Promise<Task>}
 */
export async function postOnce(path, body, identity = body) {
    const request = JSON.stringify([path, identity]);
    // `randomUUID` is missing on plain HTTP.
    const id = unanswered.get(request) ?? crypto.getRandomValues(new Uint32Array(4)).join("-");
    unanswered.set(request, id);
    const task = await withPatience(() =>
        json(path, { method: "POST", body, headers: { "idempotency-key": id } }),
    );
    unanswered.delete(request);
    return task;
}

/** The fields of a row's request that are not empty, without its picture. @type {(row: Row, settings: Settings) => object} */
export function fieldsOf({ prompt, name }, settings) {
    const all = Object.entries({ prompt, name: settings.tags ? name : "", ...settings });
    return Object.fromEntries(all.filter(([, value]) => String(value) !== ""));
}

/** @type {(row: Row, settings: Settings) => Promise<Task>} */
export async function sendRow(row, settings) {
    const fields = fieldsOf(row, settings);
    const { picture } = row;
    if (!picture) {
        return postOnce("/v1/tasks", fields);
    }
    const form = new FormData();
    form.set("image", await uploadOf(picture), picture.name);
    for (const [name, value] of Object.entries(fields)) {
        form.set(name, String(value));
    }
    return postOnce("/v1/tasks", form, [fields, picture.name, picture.size, picture.lastModified]);
}

/** A tag for a batch that has none, from the local time. */
export function batchTag() {
    // Swedish writes it as ISO 8601 does.
    return `batch ${new Date().toLocaleString("sv")}`;
}

/**
 * Shows how the list was read and what it can cost, and asks whether to send it.
 * @type {(rows: Row[], settings: Settings, estimate: string) => Promise<boolean>}
 */
export async function confirmBatch(rows, { tags }, estimate) {
    const { limits } = await loadUsage({ fresh: true });
    const room = Math.min(...limits.map(({ limit, used }) => Math.max((limit ?? Infinity) - used, 0)));
    const hasNames = tags && rows.some((row) => row.name);
    const columns = hasNames ? ["Made from", "Name"] : ["Made from"];
    const cells = rows.map((row) => [sourceOf(row), row.name].slice(0, columns.length));
    return confirm(
        { title: `Make ${counted(rows.length, "object")}?`, yes: "Make them", no: "Back", kind: "main" },
        estimate !== "" && paragraph(estimate),
        room < rows.length &&
            paragraph(`Your quota has room for ${count(room)} now. The others stay in the form.`),
        table("The list", columns, cells, ROWS_SHOWN),
        tags &&
            paragraph(
                "Tagged ",
                tags.flatMap((tag) => [span("label tag", tag), " "]),
            ),
    );
}

/**
 * Sends rows in their order, until something goes wrong that would hit the next one too.
 * @param {Row[]} rows
 * @param {Settings} settings
 * @param {AbortSignal} stop
 * @param {(left: Row[]) => void} report after each accepted row
 * @returns {Promise<string[]>} why rows are left
 */
export async function sendBatch(rows, settings, stop, report) {
    const sender = key.get();
    const left = new Set(rows);
    const causes = [];
    for (const row of rows) {
        if (stop.aborted || key.get() !== sender) {
            break;
        }
        try {
            await sendRow(row, settings);
            left.delete(row);
            report([...left]);
        } catch (error) {
            const isOfSettings = error instanceof Problem && error.field in settings;
            if (isOfSettings || ![400, 413, 415, 422].includes(statusOf(error))) {
                causes.unshift(wordsOf(error));
                break;
            }
            causes.push(`“${sourceOf(row).slice(0, 40)}”: ${wordsOf(error)}`);
        }
    }
    return causes.slice(0, ROWS_SHOWN);
}

/** @param {Row} row */
const sourceOf = (row) => row.picture?.name ?? row.prompt;
