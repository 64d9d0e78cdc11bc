// Sends a list as a batch. The server knows what the team has ordered, so every step is safe to repeat.

import { json, Problem, withPatience } from "./api.js";
import { batchPath, changeAsset, post, problemsOf } from "./batch-api.js";
import { duration, localTime, sentence } from "./format.js";
import { loadRuns } from "./list-receipts.js";
import { wordsOf } from "./parts.js";
import { uploadOf } from "./photo.js";
import { sha256 } from "./sha256.js";

/** @typedef {import("./list-dialog.js").Plan} Plan */
/** @typedef {import("./list-dialog.js").PlannedRow} PlannedRow */
/** @typedef {import("./list-source.js").Item} Item */
/** @typedef {import("./list-source.js").RowProblem} RowProblem */
/** @typedef {{ may_generate: boolean, row: import("./list-source.js").ListRow }} Submission */
/**
 * `pending` has the rows that the network has yet to accept.
 * @typedef {{
 *     plan: Plan, batch: import("./batch-api.js").Batch, items: Item[], pending: Set<PlannedRow>,
 *     report: (accepted: number) => void, signal: AbortSignal
 * }} Upload
 */

/** The limits of one request to `/rows`. A row that is larger by itself is sent alone. */
const REQUEST_ROWS_MAX = 25;
const REQUEST_BYTES_MAX = 4e6;
const OFFERED_BATCHES_MAX = 30;

/** @type {WeakMap<File, string>} */
const hashes = new WeakMap();

export class BatchSender {
    keepsBatches = true;
    #defaults;
    #defaultName = `List ${localTime()}`;

    /** @param {import("./send.js").Settings} settings */
    constructor({ results, tags, miners, options }) {
        this.#defaults = { results, tags, generators: miners, options };
    }

    /** @type {(signal: AbortSignal) => Promise<import("./batch-api.js").Batch[]>} */
    async recentBatches(signal) {
        const page = await withPatience(() => json(`/v1/batches?limit=${OFFERED_BATCHES_MAX}`, { signal }));
        return page.batches;
    }

    /** @type {import("./list-dialog.js").Sender["plan"]} */
    async plan(items, { name, list, batch, isNew, remakesDeleted, overwrites, isDryRun }, signal) {
        const rows = [];
        for (const { row, file } of items) {
            const image_sha256 = file && (await hashOf(file));
            rows.push({ ...row, image_sha256, remake_deleted: remakesDeleted || undefined });
            signal.throwIfAborted();
        }
        const lastRun = (await withPatience(loadRuns)).lastOf(list);
        const request = {
            name: name || this.#defaultName,
            sheet: list.sheet ?? undefined,
            other_sheets: list.sheets.filter((sheet) => sheet !== list.sheet),
            rows,
            omitted: list.omitted,
            keeps_images: list.keeps_images,
            defaults: this.#defaults,
            batch,
            previous_batch: lastRun?.batch,
            binding: true,
            receipts: lastRun?.receipts,
            overwrite: overwrites,
            new_batch: isNew,
            dry_run: isDryRun,
        };
        return post("/v1/batches", request, signal);
    }

    /** @type {import("./list-dialog.js").Sender["send"]} */
    async send(plan, list, report, signal) {
        const { batch, rows, dropped = [], kept_receipts = [] } = plan;
        if (!batch) {
            return [];
        }
        const runs = await withPatience(loadRuns);
        const pending = new Set(rows.filter((row) => row.submit));
        const ordersTask = (/** @type {PlannedRow} */ row) =>
            /** @type {Submission} */ (row.submit).may_generate;
        const upload = { plan, batch, items: list.items, pending, report, signal };
        // Dropped rows go after the rows that may take over their tasks, and before the generators get new work.
        const problems = await this.#sendRows(upload, (row) => !ordersTask(row));
        for (const { asset } of dropped) {
            await withPatience(() => changeAsset(asset, { removed: true }));
        }
        try {
            return [...problems, ...(await this.#sendRows(upload, ordersTask))];
        } finally {
            const receipts = receiptsAfter(rows, pending, batch.id, runs.lastOf(list));
            runs.record(list, batch.id, [...receipts, ...kept_receipts]);
        }
    }

    /** @type {(upload: Upload, isIncluded: (row: PlannedRow) => boolean) => Promise<RowProblem[]>} */
    async #sendRows(upload, isIncluded) {
        /** @type {RowProblem[]} */
        const problems = [];
        /** @type {Map<PlannedRow, Submission>} */
        let chunk = new Map();
        let chunkBytes = 0;
        for (const [index, row] of upload.plan.rows.entries()) {
            const item = upload.items[index];
            if (!row.submit || !item || !isIncluded(row)) {
                continue;
            }
            const submission = await withImage(/** @type {Submission} */ (row.submit), item).catch(
                (error) => {
                    problems.push({ line: row.line, name: row.name, message: wordsOf(error) });
                },
            );
            if (submission) {
                const bytes = JSON.stringify(submission).length;
                if (chunk.size === REQUEST_ROWS_MAX || chunkBytes + bytes > REQUEST_BYTES_MAX) {
                    problems.push(...(await this.#submit(upload, chunk)));
                    [chunk, chunkBytes] = [new Map(), 0];
                }
                chunk.set(row, submission);
                chunkBytes += bytes;
            }
        }
        return [...problems, ...(await this.#submit(upload, chunk))];
    }

    /** @param {Plan} plan */
    destination({ batch }) {
        return batch ? `#/batches/${batch.id}` : "";
    }

    /**
     * Throws if a quota has rejected rows, because the following rows would be rejected too.
     * @type {(upload: Upload, chunk: Map<PlannedRow, Submission>) => Promise<RowProblem[]>}
     */
    async #submit({ plan, batch, pending, report, signal }, chunk) {
        if (chunk.size === 0) {
            return [];
        }
        signal.throwIfAborted();
        const request = {
            run: batch.run,
            defaults: this.#defaults,
            rows: [...chunk.values()],
            limit: plan.limit,
        };
        const response = await post(`${batchPath(batch.id)}/rows`, request);
        for (const [index, row] of [...chunk.keys()].entries()) {
            if (response.rows[index]?.asset) {
                pending.delete(row);
            }
        }
        const problems = problemsOf(response.rows);
        report(chunk.size - problems.length);
        if (response.retry_after_secs) {
            const advice = `Send the list again in ${duration(response.retry_after_secs)}.`;
            throw new Problem(
                429,
                `Some rows were not accepted. ${sentence(problems.at(-1)?.message ?? "")} ${advice}`,
            );
        }
        return problems;
    }
}

/**
 * A row that the network has not accepted keeps its earlier receipt, which begins with the key of the row's asset.
 * @type {(rows: PlannedRow[], pending: Set<PlannedRow>, batch: string, lastRun?: import("./list-receipts.js").LastRun) => string[]}
 */
function receiptsAfter(rows, pending, batch, lastRun) {
    const keyOf = (/** @type {string} */ receipt) => receipt.split("-")[0];
    const earlier = new Map(
        lastRun?.batch === batch ? lastRun.receipts.map((receipt) => [keyOf(receipt), receipt]) : [],
    );
    return rows.flatMap(
        (row) => (row.receipt && pending.has(row) ? earlier.get(keyOf(row.receipt)) : row.receipt) ?? [],
    );
}

/** The hash of the original file, which `sn17 make` also sends. @param {File} file */
async function hashOf(file) {
    const hash = hashes.get(file) ?? (await sha256(file).catch(() => ""));
    if (!hash) {
        throw unreadable(file);
    }
    hashes.set(file, hash);
    return hash;
}

/** A plan carries only the hash of an image. @type {(submission: Submission, item: Item) => Promise<Submission>} */
async function withImage(submission, { row, file }) {
    if (!submission.may_generate || !submission.row.image_sha256) {
        return submission;
    }
    const image = file ? await base64Of(await uploadOf(file), file) : row.image;
    return { ...submission, row: { ...submission.row, image } };
}

/** @type {(content: Blob, file: File) => Promise<string>} */
function base64Of(content, file) {
    return new Promise((resolve, reject) => {
        const reader = new FileReader();
        reader.onload = () => resolve(String(reader.result).replace(/^[^,]*,/, ""));
        reader.onerror = () => reject(unreadable(file));
        reader.readAsDataURL(content);
    });
}

/** @param {File} file */
function unreadable(file) {
    return new Problem(0, `${file.name} has changed or moved since you chose it. Choose the file again.`);
}
