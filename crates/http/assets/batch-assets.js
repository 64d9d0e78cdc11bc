// The assets of a batch, as tiles.

import { Pictures } from "./api.js";
import { ASSET_STATUSES, currentVersion, taskAddress } from "./batch-api.js";
import { tallyOf } from "./batch-progress.js";
import { option } from "./choice.js";
import { arrange, block, button, element, fill, Slot, span } from "./dom.js";
import { folded } from "./file-name.js";
import { count } from "./format.js";
import { note } from "./parts.js";
import { isSameStop, returnTo } from "./trail.js";
import { statusLabel } from "./versions.js";
import { briefCause } from "./waiting.js";

/** @typedef {import("./batch-api.js").Asset} Asset */
/** @typedef {import("./batch-api.js").Batch} Batch */
/** What the view remembers while one of the batch's tasks is open. @typedef {{ status: string, words: string, shown: number }} Filter */

/** Only these tiles are built, and only their images are fetched, however large the batch is. */
export const PAGE_ASSETS = 48;

export class AssetTiles {
    /** @type {Asset[]} */
    #assets = [];
    /** @type {Batch | undefined} */
    #batch;
    /** @type {Map<string, { node: HTMLElement, link: Slot }>} */
    #tiles = new Map();
    #filter;
    #pictures;
    #statuses = new Slot(element("div", { class: "row statuses", role: "group", "aria-label": "Status" }));
    #search = element("input", { type: "search", "aria-label": "Search the batch", placeholder: "Search" });
    #list = element("ul", { class: "gallery tiles" });
    #nothing = block("stack nothing");
    #more = button("Show more", () => this.#showMore());
    node = element(
        "section",
        { class: "library", "aria-label": "Assets" },
        block("library-head", this.#statuses.node, block("row find", this.#search)),
        [this.#nothing, this.#list, this.#more],
    );

    /**
     * @param {Filter} filter
     * @param {AbortSignal} signal
     */
    constructor(filter, signal) {
        this.#filter = filter;
        this.#pictures = new Pictures(signal);
        this.#search.value = filter.words;
        this.#search.oninput = () => this.#change({ words: this.#search.value, shown: PAGE_ASSETS });
        this.node.hidden = true;
    }

    /** @type {(batch: Batch, assets: Asset[]) => void} */
    show(batch, assets) {
        this.#batch = batch;
        this.#assets = assets;
        this.node.hidden = false;
        this.#draw();
    }

    stops() {
        return this.#matches().map(stopOf);
    }

    /** @param {import("./trail.js").Stop} visited */
    returnTo(visited) {
        const index = this.stops().findIndex((stop) => isSameStop(stop, visited));
        this.#change({ shown: Math.max(this.#filter.shown, index + 1) });
        returnTo(this.#list.children[index]);
    }

    #matches() {
        const { status, words } = this.#filter;
        const wanted = folded(words).split(/\s+/).filter(Boolean);
        const hasWords = (/** @type {Asset} */ { name, versions }) =>
            wanted.every((word) => folded(`${name} ${versions.at(-1)?.prompt ?? ""}`).includes(word));
        return this.#assets.filter((asset) => (!status || asset.status === status) && hasWords(asset));
    }

    /** @param {Partial<Filter>} change */
    #change(change) {
        Object.assign(this.#filter, change);
        this.#draw();
    }

    #showMore() {
        const { shown } = this.#filter;
        this.#change({ shown: shown + PAGE_ASSETS });
        this.#list.children[shown]?.querySelector("a")?.focus();
    }

    #draw() {
        const matches = this.#matches();
        const shown = matches.slice(0, this.#filter.shown);
        this.#tiles = new Map(shown.map((asset) => [asset.id, this.#tile(asset)]));
        arrange(
            this.#list,
            [...this.#tiles.values()].map((tile) => tile.node),
        );
        this.#more.hidden = shown.length === matches.length;
        this.#more.textContent = `Show more (${count(matches.length - shown.length)} left)`;
        const nothing =
            this.#assets.length > 0
                ? note("Nothing matches.", "Try fewer words, or another status.")
                : note("This batch has no assets.", "Send its list again to add them.");
        fill(this.#nothing, matches.length === 0 && nothing);
        this.#statuses.show([this.#batch?.counts, this.#filter.status], () => this.#statusButtons());
    }

    #statusButtons() {
        /** @type {(status: string, text: string) => HTMLElement} */
        const offer = (status, text) =>
            option(text, this.#filter.status === status, () => this.#change({ status, shown: PAGE_ASSETS }));
        const tally = this.#batch ? tallyOf(this.#batch) : [];
        return [
            offer("", "All"),
            ...tally.map(({ status, number }) => offer(status, `${ASSET_STATUSES[status]} ${count(number)}`)),
        ];
    }

    /** @param {Asset} asset */
    #tile(asset) {
        const link = this.#tiles.get(asset.id)?.link ?? new Slot(element("a"));
        link.node.setAttribute("href", taskAddress(stopOf(asset).task, asset.id));
        link.show(asset, () => this.#tileContent(asset));
        return this.#tiles.get(asset.id) ?? { link, node: element("li", {}, link.node) };
    }

    /** @param {Asset} asset */
    #tileContent(asset) {
        const current = currentVersion(asset);
        const latest = asset.versions.at(-1);
        const label = statusLabel(asset.status);
        const image = element("img", { alt: "" });
        if (current?.result) {
            void this.#pictures.show(image, `/v1/tasks/${current.task}/results/${current.result}/front.png`);
        }
        const cause =
            asset.status === "failed" && latest?.failure && span("cause", briefCause(latest.failure));
        const plate = current ? span("plate", image, label) : span("plate empty", label, cause);
        const prompt = (current ?? latest)?.prompt;
        const version =
            asset.versions.length > 1 && `Version ${(current ?? latest)?.number} of ${latest?.number}`;
        return [
            element("span", { class: "title", dir: "auto" }, asset.name),
            plate,
            prompt !== asset.name && prompt && element("span", { class: "soft", dir: "auto" }, prompt),
            version && span("soft", version),
        ];
    }
}

/** A tile leads to the current version, unless a later version is open or has failed. @param {Asset} asset */
function stopOf(asset) {
    const version =
        asset.status === "done"
            ? currentVersion(asset)
            : asset.versions.findLast(({ status }) => status === asset.status);
    return { task: version?.task ?? "", asset: asset.id };
}
