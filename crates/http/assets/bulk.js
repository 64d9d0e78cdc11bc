// Applies one change to several tasks, with progress.

import { statusOf } from "./api.js";
import { openDialog } from "./dialog.js";
import { bar, block, button, element, field, fill, paragraph } from "./dom.js";
import { count, counted } from "./format.js";
import { splitTags } from "./labels.js";
import { notify } from "./notice.js";
import { table, wordsOf } from "./parts.js";
import { relabelTask, restoreTask, trashTask } from "./task-changes.js";

/** @typedef {{ id: string, title: string }} Target */

const PARALLEL_REQUESTS = 4;
/** A quicker change needs no progress dialog. */
const PROGRESS_DELAY_MS = 500;
/** These statuses concern one task, so the next task may still succeed. */
const TASK_STATUSES = [404, 409, 422];

/**
 * Returns the targets that were changed. A dialog lists the failures.
 * @template {Target} Item
 * @param {string} title
 * @param {Item[]} targets
 * @param {(target: Item) => Promise<unknown>} change
 */
export async function changeAll(title, targets, change) {
    /** @type {Item[]} */
    const changed = [];
    /** @type {string[][]} */
    const failures = [];
    const waiting = targets.toReversed();
    const progress = element("div", { class: "stack", role: "status" });
    /** @type {HTMLDialogElement | undefined} */
    let dialog;
    const stop = () => waiting.splice(0);
    const timer = setTimeout(() => {
        dialog = openDialog(title, progress, block("row end", button("Stop", stop)));
        dialog.addEventListener("close", stop);
    }, PROGRESS_DELAY_MS);

    async function work() {
        for (let target = waiting.pop(); target; target = waiting.pop()) {
            const done = `${count(changed.length)} of ${count(targets.length)} done.`;
            fill(progress, bar(changed.length / targets.length), paragraph(done));
            try {
                await change(target);
                changed.push(target);
            } catch (error) {
                failures.push([target.title, wordsOf(error)]);
                if (!TASK_STATUSES.includes(statusOf(error))) {
                    stop();
                }
            }
        }
    }
    await Promise.all(Array.from({ length: PARALLEL_REQUESTS }, work));
    clearTimeout(timer);
    dialog?.close();
    if (failures.length > 0) {
        const summary = `${count(changed.length)} of ${count(targets.length)} done. The others are unchanged.`;
        openDialog(title, paragraph(summary), table("Failures", ["Object", "Problem"], failures, 5));
    }
    return changed;
}

/** Offers to undo. Returns whether all targets were moved. @param {Target[]} targets */
export async function trashAll(targets) {
    const trashed = await changeAll("Move to the trash", targets, ({ id }) => trashTask(id));
    if (trashed.length > 0) {
        notify(`Moved ${named(trashed)} to the trash.`, { label: "Undo", run: () => restoreAll(trashed) });
    }
    return trashed.length === targets.length;
}

/** @param {Target[]} targets */
export async function restoreAll(targets) {
    const restored = await changeAll("Restore", targets, ({ id }) => restoreTask(id));
    if (restored.length > 0) {
        notify(`Restored ${named(restored)}.`);
    }
}

/** Asks for tags to add and to remove. @param {Target[]} targets */
export function offerTagging(targets) {
    const added = element("input", { placeholder: "Separated by commas" });
    const removed = element("input");
    const onsubmit = async (/** @type {Event} */ event) => {
        event.preventDefault();
        dialog.close();
        const body = { add_tags: splitTags(added.value), remove_tags: splitTags(removed.value) };
        const needed = body.add_tags.length + body.remove_tags.length > 0 ? targets : [];
        const tagged = await changeAll("Change tags", needed, ({ id }) => relabelTask(id, body));
        if (tagged.length > 0) {
            notify(`Changed the tags of ${named(tagged)}.`);
        }
    };
    const save = block("row end", element("button", { class: "main" }, "Save"));
    const form = element(
        "form",
        { class: "stack", onsubmit },
        field("Add tags", added),
        field("Remove tags", removed),
        save,
    );
    const dialog = openDialog(`Tag ${named(targets)}`, form);
}

/** @param {Target[]} targets */
export function named(targets) {
    return targets.length === 1 ? `“${targets[0]?.title}”` : counted(targets.length, "task");
}
