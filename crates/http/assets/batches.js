// The team's batches.

import { keyForm } from "./access.js";
import { hasLibrary } from "./account.js";
import { json, repeat, statusOf } from "./api.js";
import { batchBar, describeCounts, describeEnd } from "./batch-progress.js";
import { showBatch } from "./batch-view.js";
import { aside, block, button, element, fill, heading, link, paragraph, Slot, span } from "./dom.js";
import { ago, cost } from "./format.js";
import { key } from "./key.js";
import { attempts, loading, note } from "./parts.js";

/** @typedef {import("./batch-api.js").Batch} Batch */

const POLL_MS = 10_000;

/** @type {import("./app.js").View} */
export async function show(place, signal, id) {
    const title = heading("Batches");
    if (!key.get()) {
        return fill(place, title, paragraph("Log in to see your team's batches."), keyForm());
    }
    place.classList.add("work");
    try {
        await (id ? showBatch(place, title, id, signal) : showList(place, title, signal));
    } catch (error) {
        if (statusOf(error) !== 401) {
            throw error;
        }
        key.forget();
    }
}

/** @type {(place: HTMLElement, title: HTMLElement, signal: AbortSignal) => Promise<void>} */
async function showList(place, title, signal) {
    const content = new Slot(block("stack nothing", loading()));
    const { error, attempt } = attempts();
    const more = button(
        "Show more",
        attempt(() => load(true)),
    );
    more.hidden = true;
    fill(place, block("task-title", title), content.node, error, block("row", more));
    if (!(await hasLibrary())) {
        const advice = "Batches need a library. The operator can turn the library on.";
        return fill(content.node, note("This network stores no batches.", advice));
    }
    /** @type {Map<string, Batch>} */
    const known = new Map();
    /** @type {string | null | undefined} Undefined before the first page. */
    let cursor;

    /** @param {boolean} isFurtherPage */
    async function load(isFurtherPage) {
        const query = isFurtherPage && cursor ? `?${new URLSearchParams({ cursor })}` : "";
        const page = await json(`/v1/batches${query}`, { signal });
        cursor = isFurtherPage || cursor === undefined ? page.next_cursor : cursor;
        for (const batch of page.batches) {
            known.set(batch.id, batch);
        }
        const batches = [...known.values()].sort((one, other) =>
            other.created_at.localeCompare(one.created_at),
        );
        more.hidden = !cursor;
        content.show(batches, () => batchList(batches));
        return page.batches.some((/** @type {Batch} */ batch) => batch.counts.open > 0);
    }
    await repeat(POLL_MS, signal, () => load(false));
}

/** @param {Batch[]} batches */
function batchList(batches) {
    const start = link("#/", "drop a spreadsheet on the library");
    if (batches.length === 0) {
        return note("No batches yet.", "To start a batch, ", start, ", or paste a list there.");
    }
    return [
        aside("To start or continue a batch, ", start, ". Only new and changed rows are paid for."),
        element("ul", { class: "batches" }, batches.map(batchItem)),
    ];
}

/** @param {Batch} batch */
function batchItem(batch) {
    const name = block(
        "",
        element("strong", { dir: "auto" }, batch.name),
        block("soft small", `${batch.created_by} · `, ago(batch.created_at)),
    );
    const progress = block("small", batchBar(batch), describeCounts(batch));
    const state = block("small", cost(batch.cost), span("soft", block("", describeEnd(batch))));
    return element("li", {}, element("a", { href: `#/batches/${batch.id}` }, name, progress, state));
}
