// Cancels, retries, tags and deletes a batch.

import { call } from "./api.js";
import { batchPath, post, problemsOf } from "./batch-api.js";
import { offerTagging, trashAll } from "./bulk.js";
import { confirm, openDialog } from "./dialog.js";
import { element, field, paragraph } from "./dom.js";
import { counted } from "./format.js";
import { describeEstimate, problemTable } from "./list-plan.js";
import { notify } from "./notice.js";

/** @typedef {import("./batch-api.js").Batch} Batch */
/** @typedef {import("./batch-api.js").Asset} Asset */
/** @typedef {(progress: string) => void} Report */

/** @type {(batch: Batch, report: Report) => Promise<void>} */
export async function cancelBatch(batch, report) {
    const running = element("input", { type: "checkbox" });
    const isConfirmed = await confirm(
        { title: `Cancel “${batch.name}”?`, yes: "Cancel the batch", no: "Keep it", kind: "danger" },
        paragraph(
            "Waiting tasks are cancelled, and finished objects stay. You can retry the cancelled tasks later.",
        ),
        field("Also stop running tasks, which may already be paid for", running),
    );
    if (isConfirmed) {
        report("Cancelling…");
        const { remaining } = await post(`${batchPath(batch.id)}/cancel`, { running: running.checked });
        if (remaining > 0) {
            notify("No further job is started. The network updates the remaining assets in the background.");
        }
    }
}

/** @type {(batch: Batch, report: Report) => Promise<void>} */
export async function retryBatch(batch, report) {
    const path = `${batchPath(batch.id)}/retry`;
    const { estimate, limit } = await post(path, { dry_run: true, binding: true });
    if (estimate.tasks === 0) {
        return notify(
            "Nothing can be retried now. A task is not retried while its paid job may still deliver.",
        );
    }
    const title = `Retry ${counted(estimate.tasks, "asset")}?`;
    if (!(await confirm({ title, yes: "Retry", no: "Back", kind: "main" }, ...describeEstimate(estimate)))) {
        return;
    }
    const outcomes = [];
    let cursor;
    do {
        report(`Retrying ${counted(Math.max(estimate.tasks - outcomes.length, 1), "asset")}…`);
        const response = await post(path, { cursor, limit });
        outcomes.push(...response.rows);
        cursor = response.next_cursor;
    } while (cursor);
    const problems = problemTable(problemsOf(outcomes));
    if (problems) {
        openDialog("Some assets were not retried", problems);
    }
}

/** @param {Asset[]} assets */
export function tagBatch(assets) {
    offerTagging(targetsOf(assets, (version) => version.status !== "deleted"));
}

/** Returns whether the batch is gone. @type {(batch: Batch, assets: Asset[]) => Promise<boolean>} */
export async function deleteBatch(batch, assets) {
    const trashes = element("input", { type: "checkbox" });
    const isConfirmed = await confirm(
        { title: `Delete “${batch.name}”?`, yes: "Delete the batch", no: "Keep it", kind: "danger" },
        paragraph(
            "The batch and its record of versions are deleted for the whole team. Its objects stay in the library.",
        ),
        field("Also move its objects to the trash, except those that other batches use", trashes),
    );
    if (isConfirmed) {
        await call(batchPath(batch.id), { method: "DELETE" });
        // Other batches also use a reused or shared task.
        await trashAll(
            targetsOf(
                assets,
                (version) =>
                    trashes.checked && version.status !== "deleted" && !version.reused && !version.shared,
            ),
        );
    }
    return isConfirmed;
}

/** @type {(assets: Asset[], isWanted: (version: import("./batch-api.js").Version) => boolean) => import("./bulk.js").Target[]} */
function targetsOf(assets, isWanted) {
    const targets = assets.flatMap(({ name, versions }) =>
        versions.filter(isWanted).map(({ task }) => ({ id: task, title: name })),
    );
    return [...new Map(targets.map((target) => [target.id, target])).values()];
}
