// Sends a list as single tasks, for networks that store no batches.

import { Problem, statusOf } from "./api.js";
import { localTime } from "./format.js";
import { wordsOf } from "./parts.js";
import { createTask } from "./send.js";

/** @typedef {import("./list-source.js").Item} Item */
/** @typedef {import("./send.js").Settings} Settings */

const ROWS_MAX = 1000;
/** These statuses concern one row, so the next row may still be accepted. */
const ROW_STATUSES = [400, 413, 415, 422];

/** What the browser remembers of a list that is partly sent. The network cannot recognise the rows. */
export class SentRows {
    /** @type {Set<string>} */
    identities = new Set();
    /** For a list without tags. */
    tag = "";

    clear() {
        this.identities.clear();
        this.tag = "";
    }
}

export class TaskSender {
    keepsBatches = false;
    #settings;
    #sent;
    #describeCost;

    /**
     * @param {Settings} settings
     * @param {SentRows} sent
     * @param {(items: Item[]) => string} describeCost
     */
    constructor(settings, sent, describeCost) {
        sent.tag ||= `batch ${localTime()}`;
        this.#settings = settings.tags?.length === 0 ? { ...settings, tags: [sent.tag] } : settings;
        this.#sent = sent;
        this.#describeCost = describeCost;
    }

    /** @type {import("./list-dialog.js").Sender["plan"]} */
    async plan(items) {
        if (items.length > ROWS_MAX) {
            throw new Problem(0, "A list may have 1,000 rows on this network. Send this list in parts.");
        }
        const rows = identitiesOf(items).map((identity, index) => {
            const { line = 0, name, prompt, image } = items[index]?.row ?? {};
            const isSent = this.#sent.identities.has(identity);
            const action = /** @type {"unchanged" | "new"} */ (isSent ? "unchanged" : "new");
            return { line, action, name: name ?? prompt ?? image ?? "", submit: isSent ? null : identity };
        });
        const unsent = items.filter((_, index) => rows[index]?.submit);
        const summary = unsent.length > 0 ? this.#describeCost(unsent) : "";
        const estimate = {
            tasks: unsent.length,
            at_most: { calls: 0, usd: null },
            secs: null,
            summary,
            warnings: [],
        };
        return { batch: null, rows, unlisted: [], estimate };
    }

    /** @type {import("./list-dialog.js").Sender["send"]} */
    async send({ rows }, { items }, report, signal, waitView) {
        const problems = [];
        for (const [index, { submit, line, name }] of rows.entries()) {
            const item = items[index];
            signal.throwIfAborted();
            if (!submit || !item) {
                continue;
            }
            try {
                await this.#create(item, waitView);
                this.#sent.identities.add(String(submit));
                report(1);
            } catch (error) {
                const isOfSettings = error instanceof Problem && error.field in this.#settings;
                if (isOfSettings || !ROW_STATUSES.includes(statusOf(error))) {
                    throw error;
                }
                problems.push({ line, name, message: wordsOf(error) });
            }
        }
        return problems;
    }

    destination() {
        const tag = this.#settings.tags?.join(", ");
        return tag ? `#/?${new URLSearchParams({ tag })}` : "#/";
    }

    /**
     * @param {Item} item
     * @param {import("./full-queue.js").WaitView} waitView
     */
    #create({ row, file }, waitView) {
        const settings = { ...this.#settings, seed: row.seed };
        if (settings.tags) {
            settings.tags = [...settings.tags, ...(row.tags ?? [])];
            settings.options = { ...settings.options, ...row.options };
        }
        if (row.generators?.length) {
            Object.assign(settings, { miners: row.generators, results: row.generators.length });
        }
        const prompt = file || row.image ? "" : row.prompt;
        return createTask(
            { name: row.name, prompt, image: row.image, files: file && { image: file } },
            settings,
            waitView,
        );
    }
}

/** An identity survives edits to other rows. Equal rows are numbered. @param {Item[]} items */
function identitiesOf(items) {
    const occurrences = new Map();
    return items.map(({ row, file }) => {
        const content = JSON.stringify([row.name, row.prompt, row.image, row.seed, file?.name, file?.size]);
        occurrences.set(content, (occurrences.get(content) ?? 0) + 1);
        return `${occurrences.get(content)} ${content}`;
    });
}
