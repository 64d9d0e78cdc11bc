// One batch: its progress, its assets, and what can be done with all of them.

import { json, repeat, statusOf } from "./api.js";
import { offerBatchArchive } from "./archive.js";
import { cancelBatch, deleteBatch, retryBatch, tagBatch } from "./batch-actions.js";
import { batchPath, loadAssets } from "./batch-api.js";
import { AssetTiles, PAGE_ASSETS } from "./batch-assets.js";
import { batchBar, describeCounts, describeEnd } from "./batch-progress.js";
import { block, button, element, fill, link, rename, Slot, span } from "./dom.js";
import { ago, cost } from "./format.js";
import { attempts, loading, note, wordsOf } from "./parts.js";
import { onTaskChange } from "./task-changes.js";
import { setTrail, visitedFrom } from "./trail.js";

/** @typedef {import("./batch-api.js").Asset} Asset */
/** @typedef {import("./batch-api.js").Batch} Batch */
/** @typedef {{ batch?: Batch, assets: Map<string, Asset>, filter: import("./batch-assets.js").Filter }} State */

const TICK_MS = 1000;
/** The pause between two polls grows while nothing changes, since AWS bills each request. */
const PAUSE_MS = { first: 2_000, whileWorking: 10_000, whileIdle: 60_000 };

/** @type {State | undefined} The batch that was last shown, for the return from one of its tasks. */
let lastState;

/** @type {(place: HTMLElement, title: HTMLHeadingElement, id: string, signal: AbortSignal) => Promise<void>} */
export async function showBatch(place, title, id, signal) {
    const view = new BatchView(place, title, id, signal);
    try {
        await view.refresh();
        await repeat(TICK_MS, signal, () => view.poll());
    } catch (error) {
        if (statusOf(error) !== 404) {
            throw error;
        }
        const words = "It was deleted, or belongs to another key or team. ";
        fill(place, title, note("You have no such batch.", words, link("#/batches", "See your batches")));
    }
}

class BatchView {
    #id;
    #signal;
    #title;
    /** @type {State} */
    #state;
    #tiles;
    #pauseMs = PAUSE_MS.first;
    #polledAt = 0;
    /** Refreshes wait for each other, so that an older response never replaces a newer one. */
    #refreshes = Promise.resolve();
    #origin = new Slot(span("soft small"));
    #progress = new Slot(element("div", { class: "batch-progress", role: "status" }, loading()));
    #activity = element("p", { class: "soft activity", role: "status" });
    #attempts = attempts();
    #outage = element("p", { class: "error", role: "alert" });
    #retry = this.#action("Retry…", (batch) => retryBatch(batch, (words) => fill(this.#activity, words)));
    #cancel = this.#action("Cancel…", (batch) => cancelBatch(batch, (words) => fill(this.#activity, words)));
    #delete = this.#action("Delete…", (batch) => this.#deleteBatch(batch), "quiet destructive");
    #actions = block(
        "row",
        this.#action(
            "Download ZIP",
            (batch) => offerBatchArchive(batch.name, () => this.#freshAssets()),
            "main",
        ),
        [this.#retry, this.#cancel],
        this.#action("Tag all…", async () => tagBatch(await this.#freshAssets())),
        this.#delete,
    );

    /**
     * @param {HTMLElement} place
     * @param {HTMLHeadingElement} title
     * @param {string} id
     * @param {AbortSignal} signal
     */
    constructor(place, title, id, signal) {
        const address = `#/batches/${id}`;
        const visited = visitedFrom(address);
        this.#id = id;
        this.#signal = signal;
        this.#title = title;
        this.#state = (visited && lastState) || {
            assets: new Map(),
            filter: { status: "", words: "", shown: PAGE_ASSETS },
        };
        lastState = this.#state;
        this.#tiles = new AssetTiles(this.#state.filter, signal);
        this.#actions.hidden = true;
        fill(
            place,
            block("task-title", link("#/batches", "← Batches"), title, this.#origin.node),
            block(
                "note batch-summary",
                this.#progress.node,
                this.#actions,
                this.#activity,
                this.#attempts.error,
                this.#outage,
            ),
            this.#tiles.node,
        );
        onTaskChange(() => this.#pollSoon(), signal);
        setTrail({ title: "Batch", address, stops: () => this.#tiles.stops() });
        if (visited) {
            this.#draw();
            this.#tiles.returnTo(visited);
        }
    }

    /** An outage does not end the view. */
    async poll() {
        if (Date.now() >= this.#polledAt + this.#pauseMs) {
            await this.refresh().catch((error) => {
                if (this.#signal.aborted || [401, 404].includes(statusOf(error))) {
                    throw error;
                }
                this.#outage.textContent = wordsOf(error);
            });
        }
    }

    /** The next tick shows what this browser has changed. */
    #pollSoon() {
        this.#polledAt = 0;
    }

    refresh() {
        const refreshed = this.#refreshes.then(() => this.#load());
        this.#refreshes = refreshed.catch(() => {});
        return refreshed;
    }

    async #load() {
        const state = this.#state;
        this.#polledAt = Date.now();
        /** @type {Batch} */
        const batch = await json(batchPath(this.#id), { signal: this.#signal });
        const hasNews = batch.revision !== state.batch?.revision;
        if (hasNews) {
            for (const asset of await loadAssets(this.#id, state.batch?.revision ?? 0, this.#signal)) {
                state.assets.set(asset.id, asset);
            }
        }
        state.batch = batch;
        const longest = batch.counts.open > 0 ? PAUSE_MS.whileWorking : PAUSE_MS.whileIdle;
        this.#pauseMs = hasNews ? PAUSE_MS.first : Math.min(1.5 * this.#pauseMs, longest);
        this.#outage.textContent = "";
        this.#signal.throwIfAborted();
        this.#draw();
    }

    /** In the list's order. */
    #assets() {
        const assets = [...this.#state.assets.values()].filter((asset) => !asset.removed);
        return assets.sort(
            (one, other) => one.position - other.position || one.name.localeCompare(other.name),
        );
    }

    async #freshAssets() {
        await this.refresh();
        return this.#assets();
    }

    #draw() {
        const { batch } = this.#state;
        if (!batch) {
            return;
        }
        const { counts } = batch;
        rename(this.#title, batch.name);
        this.#origin.show(batch.id, () => [`Started by ${batch.created_by} `, ago(batch.created_at)]);
        const end = span("", describeEnd(batch));
        this.#progress.show([counts, batch.cost, end.textContent], () => [
            element("strong", {}, describeCounts(batch)),
            span("soft", end, ` · ${cost(batch.cost)} so far`),
            batchBar(batch),
        ]);
        this.#actions.hidden = false;
        this.#retry.hidden = counts.failed + counts.cancelled === 0;
        this.#cancel.hidden = counts.open === 0;
        this.#tiles.show(batch, this.#assets());
    }

    /** @type {(text: string, act: (batch: Batch) => unknown, kind?: string) => HTMLElement} */
    #action(text, act, kind) {
        const run = async () => {
            try {
                await (this.#state.batch && act(this.#state.batch));
            } finally {
                this.#activity.textContent = "";
                this.#pollSoon();
            }
        };
        return button(text, this.#attempts.attempt(run), kind);
    }

    /** @param {Batch} batch */
    async #deleteBatch(batch) {
        if (await deleteBatch(batch, await this.#freshAssets())) {
            location.hash = "#/batches";
        }
    }
}
