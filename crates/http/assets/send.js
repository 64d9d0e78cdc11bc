// Creates single tasks, so that none is paid for twice.

import { json, withPatience } from "./api.js";
import { waitDialog, whenRoom } from "./full-queue.js";
import { uploadOf } from "./photo.js";

/** @typedef {import("./api.js").Task} Task */
/** @typedef {import("./full-queue.js").WaitView} WaitView */
/** @typedef {Record<string, string | number | boolean>} Options */
/**
 * Only an on-demand network takes tags, miners and options.
 * @typedef {{ results: number, tags?: string[], miners?: string[], options?: Options, seed?: number }} Settings
 */
/**
 * What one task is made from. `image` is a URL, and `files` are images by their form field: `image`, or the name of a view.
 * @typedef {{ name?: string, prompt?: string, image?: string, files?: Record<string, File> }} Input
 */

/** The Idempotency-Key of each request that has not succeeded. Its response may be lost, and its task made. @type {Map<string, string>} */
const unanswered = new Map();

/**
 * Makes a task. After a failure, the same request cannot make a second one.
 * @param {string} path
 * @param {FormData | object} body
 * @param {object} [identity] what tells the request from others, if its body is no JSON
 * @param {WaitView} [view] shows the wait if the queue is full
 * @returns {Promise<Task>}
 */
export async function postOnce(path, body, identity = body, view = waitDialog()) {
    const request = JSON.stringify([path, identity]);
    // `randomUUID` is missing on plain HTTP.
    const id = unanswered.get(request) ?? crypto.getRandomValues(new Uint32Array(4)).join("-");
    unanswered.set(request, id);
    const post = () => json(path, { method: "POST", body, headers: { "idempotency-key": id } });
    const task = await whenRoom(() => withPatience(post), view);
    unanswered.delete(request);
    return task;
}

/** The fields of a request that are not empty, without its files. @type {(input: Input, settings: Settings) => object} */
export function fieldsOf({ prompt, name, image }, settings) {
    const all = Object.entries({ prompt, image, name: settings.tags ? name : "", ...settings });
    return Object.fromEntries(all.filter(([, value]) => !["", "{}"].includes(formValue(value ?? ""))));
}

/** A field as a multipart form carries it. @param {unknown} value */
export function formValue(value) {
    return typeof value === "object" && !Array.isArray(value) ? JSON.stringify(value) : String(value);
}

/** @type {(input: Input, settings: Settings, view?: WaitView) => Promise<Task>} */
export async function createTask(input, settings, view) {
    const fields = fieldsOf(input, settings);
    const files = Object.entries(input.files ?? {});
    if (files.length === 0) {
        return postOnce("/v1/tasks", fields, fields, view);
    }
    const form = new FormData();
    for (const [name, file] of files) {
        form.set(name, await uploadOf(file, files.length), file.name);
    }
    for (const [name, value] of Object.entries(fields)) {
        form.set(name, formValue(value));
    }
    const identities = files.map(([name, file]) => [name, file.name, file.size, file.lastModified]);
    return postOnce("/v1/tasks", form, [fields, identities], view);
}
