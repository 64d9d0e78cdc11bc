// Changes to tasks, which the library also hears of while another view is open.

import { call, hasEnded, json, statusOf, withPatience } from "./api.js";

/** @typedef {import("./api.js").Task} Task */
/** @typedef {{ task: Task, kind: "updated" | "removed" | "restored" }} TaskChange */

const events = new EventTarget();

/** @type {(listener: (change: TaskChange) => void, signal?: AbortSignal) => void} */
export function onTaskChange(listener, signal) {
    events.addEventListener("change", (event) => listener(/** @type {CustomEvent} */ (event).detail), {
        signal,
    });
}

/** @type {(task: Task, kind?: TaskChange["kind"]) => Task} */
export function announce(task, kind = task.trashed_at ? "removed" : "updated") {
    events.dispatchEvent(new CustomEvent("change", { detail: { task, kind } }));
    return task;
}

/** @type {(id: string, action: string) => Promise<Task>} */
function act(id, action) {
    return withPatience(() => json(`/v1/tasks/${id}/${action}`, { method: "POST" }));
}

/** @param {string} id */
export async function trashTask(id) {
    return announce(await act(id, "trash"));
}

/** @param {string} id */
export async function restoreTask(id) {
    return announce(await act(id, "restore"), "restored");
}

/** The task is gone already if a gateway has lost the response to an earlier try. @type {(path: string, method: string) => Promise<void>} */
async function remove(path, method) {
    await withPatience(() => call(path, { method })).catch((error) =>
        statusOf(error) === 404 ? undefined : Promise.reject(error),
    );
}

/** Fails if a colleague has restored the task meanwhile. @param {Task} task */
export async function purgeTask(task) {
    await remove(`${task.url}/purge`, "POST");
}

/** @param {Task} task */
export async function deleteTask(task) {
    await remove(task.url, "DELETE");
    announce(task, "removed");
}

/** @param {Task} task */
export async function cancelTask(task) {
    return hasEnded(task) ? task : announce(await act(task.id, "cancel"));
}

/**
 * Tags are sent as additions and removals, so that a colleague's tags stay.
 * @type {(id: string, body: { name?: string, add_tags: string[], remove_tags: string[] }) => Promise<Task>}
 */
export async function relabelTask(id, body) {
    return announce(await withPatience(() => json(`/v1/tasks/${id}`, { method: "PATCH", body })));
}
