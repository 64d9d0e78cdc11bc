// Sends a list as a batch. The server knows what the team has ordered, so every step is safe to repeat.

import { json, Problem, withPatience } from "./api.js";
import { batchPath, post, problemsOf } from "./batch-api.js";
import { duration, localTime, sentence } from "./format.js";
import { stored } from "./key.js";
import { wordsOf } from "./parts.js";
import { uploadOf } from "./photo.js";
import { sha256 } from "./sha256.js";

/** @typedef {import("./list-dialog.js").Plan} Plan */
/** @typedef {import("./list-source.js").Item} Item */
/** @typedef {import("./list-source.js").RowProblem} RowProblem */
/** @typedef {{ may_generate: boolean, row: import("./list-source.js").ListRow }} Submission */

/** The limits of one request to `/rows`. A row that is larger by itself is sent alone. */
const REQUEST_ROWS_MAX = 25;
const REQUEST_BYTES_MAX = 4e6;
const OFFERED_BATCHES_MAX = 30;

/** The last list's batch id and name. Another list must not continue that batch because the two share a row. */
const lastBatch = stored("localStorage", "sn17-batch");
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
    async plan(items, { name, listName, batch, isNew, remakesDeleted, isDryRun }, signal) {
        const rows = [];
        for (const { row, file } of items) {
            const image_sha256 = file && (await hashOf(file));
            rows.push({ ...row, image_sha256, remake_deleted: remakesDeleted || undefined });
            signal.throwIfAborted();
        }
        const request = {
            name: name || this.#defaultName,
            rows,
            defaults: this.#defaults,
            batch,
            previous_batch: previousBatchOf(listName),
            new_batch: isNew,
            dry_run: isDryRun,
        };
        /** @type {Plan} */
        const plan = await post("/v1/batches", request, signal);
        if (plan.batch && !isDryRun) {
            lastBatch.set(`${plan.batch.id}\n${listName}`);
        }
        return plan;
    }

    /** @type {import("./list-dialog.js").Sender["send"]} */
    async send({ batch, rows }, items, report, signal) {
        /** @type {RowProblem[]} */
        const problems = [];
        /** @type {Submission[]} */
        let pending = [];
        let pendingBytes = 0;
        const flush = async () => {
            if (batch && pending.length > 0) {
                problems.push(...(await this.#submit(batch, pending, report, signal)));
            }
            pending = [];
            pendingBytes = 0;
        };
        for (const [index, { submit, line, name }] of rows.entries()) {
            const item = items[index];
            if (!submit || !item) {
                continue;
            }
            const submission = await withImage(/** @type {Submission} */ (submit), item).catch((error) => {
                problems.push({ line, name, message: wordsOf(error) });
            });
            if (submission) {
                const bytes = JSON.stringify(submission).length;
                if (pending.length === REQUEST_ROWS_MAX || pendingBytes + bytes > REQUEST_BYTES_MAX) {
                    await flush();
                }
                pending.push(submission);
                pendingBytes += bytes;
            }
        }
        await flush();
        return problems;
    }

    /** @param {Plan} plan */
    destination({ batch }) {
        return batch ? `#/batches/${batch.id}` : "";
    }

    /**
     * Throws if a quota has rejected rows, because the following rows would be rejected too.
     * @param {import("./batch-api.js").Batch} batch
     * @param {Submission[]} rows
     * @param {(accepted: number) => void} report
     * @param {AbortSignal} signal
     */
    async #submit({ id, run }, rows, report, signal) {
        signal.throwIfAborted();
        const response = await post(`${batchPath(id)}/rows`, { run, defaults: this.#defaults, rows });
        const problems = problemsOf(response.rows);
        report(rows.length - problems.length);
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

/** Pasted rows have no name. @param {string} listName */
function previousBatchOf(listName) {
    const [id, name] = lastBatch.get().split("\n");
    return listName !== "" && name === listName ? id : undefined;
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
