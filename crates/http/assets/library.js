// The objects of a key or its team: searched, in pages, and kept up to date.

import { hasLibrary, loadUsage } from "./account.js";
import { hasEnded, Pictures, statusOf } from "./api.js";
import { offerLibraryArchive } from "./archive.js";
import { arrange, block, button, element, fill, queryOf } from "./dom.js";
import { Filters, libraryAddress } from "./filters.js";
import { counted, sentence } from "./format.js";
import { key } from "./key.js";
import { Listing } from "./listing.js";
import { IS_ON_DEMAND } from "./network.js";
import { failure, note } from "./parts.js";
import { Selection } from "./selection.js";
import { onTaskChange } from "./task-changes.js";
import { TaskGroups } from "./task-groups.js";
import { Tile } from "./tile.js";
import { isSameStop, returnTo, setTrail, visitedFrom } from "./trail.js";
import { isBlocked } from "./waiting.js";

/** The pause between two looks grows while nothing changes, since AWS bills each request. */
const PAUSE_MS = { afterRestore: 500, first: 4_000, whileWorking: 10_000, whileIdle: 60_000 };

/** @type {{ listing: Listing, groups: TaskGroups } | undefined} Outlives the view, for the return from a task. */
let last;
onTaskChange((change) => last?.listing.apply(change));

export class Library {
    #signal;
    #pictures;
    #filters;
    #listing;
    #groups = new TaskGroups();
    /** @type {Map<string, Tile>} */
    #tiles = new Map();
    #list = element("ul", { class: "gallery tiles" });
    #count = element("p", { class: "soft", role: "status" }, "Loading…");
    #warning = element("p", { class: "note warning", role: "status" });
    #trouble = block("stack");
    #nothing = block("stack nothing");
    #more = button("Show more", () => this.#showMore());
    #zip = button("Download ZIP", () => offerLibraryArchive(this.#filters.query));
    #blind = element("a", { class: "button" }, "Blind vote");
    #trash = element("a", { class: "small trash-link", href: "#/trash", hidden: true }, "Trash");
    #selection = new Selection(this.#list);
    #pauseMs = PAUSE_MS.first;
    #timer = 0;
    /** Reads of one listing wait for each other. */
    #reads = Promise.resolve();

    /** @param {AbortSignal} signal */
    constructor(signal) {
        this.#signal = signal;
        this.#pictures = new Pictures(signal);
        this.#filters = new Filters(signal, () => this.#restart());
        this.#listing = new Listing(this.#filters.query, signal);
        this.#more.hidden = true;
        const { search, toggle, panel } = this.#filters;
        const title = block("row", element("h2", {}, "Library"), this.#count, this.#trash);
        const head = block(
            "library-head",
            title,
            block("row tools", this.#selection.toggle, IS_ON_DEMAND && this.#blind, this.#zip),
            block("row find", search, toggle),
        );
        const parts = [this.#warning, head, panel, this.#trouble, this.#nothing, this.#list, this.#more];
        this.node = element(
            "section",
            { class: "library", "aria-label": "Library" },
            parts,
            this.#selection.node,
        );
        this.#filters.set(queryOf());
        document.addEventListener("visibilitychange", () => this.#poll(), { signal });
        onTaskChange(({ kind }) => this.#showChange(kind), signal);
        hasLibrary().then(
            (isStored) => this.#trash.toggleAttribute("hidden", !isStored),
            () => {},
        );
    }

    /** Shows what was just asked for, which the present filter may hide. @param {URLSearchParams} filter */
    showNew(filter) {
        this.#filters.set(filter);
    }

    #restart() {
        const tag = this.#filters.query.get("tag");
        this.#blind.href = tag ? `#/blind?${new URLSearchParams({ tag })}` : "#/blind";
        this.#reads = Promise.resolve();
        const visited = visitedFrom(libraryAddress);
        if (visited && last) {
            this.#resume(last, visited);
        } else {
            this.#listing = new Listing(this.#filters.query, this.#signal);
            this.#groups = new TaskGroups();
            void this.#read((listing) => listing.more());
        }
        const [listing, groups] = [this.#listing, this.#groups];
        last = { listing, groups };
        setTrail({
            title: "Library",
            address: libraryAddress,
            stops: () => groups.group(listing.tasks).map(stopOf),
            extend(signal) {
                listing.signal = signal;
                return listing.more();
            },
        });
    }

    /** @type {(earlier: NonNullable<typeof last>, visited: import("./trail.js").Stop) => void} */
    #resume({ listing, groups }, visited) {
        this.#listing = listing;
        this.#groups = groups;
        listing.signal = this.#signal;
        groups.expire();
        this.#draw();
        const index = groups.group(listing.tasks).findIndex((group) => isSameStop(stopOf(group), visited));
        returnTo(this.#list.children[index]);
        this.#poll();
    }

    /** @param {import("./task-changes.js").TaskChange["kind"]} kind */
    #showChange(kind) {
        this.#draw();
        // A restored task may match the filter although this listing never had it.
        if (kind === "restored") {
            clearTimeout(this.#timer);
            this.#timer = window.setTimeout(() => this.#poll(), PAUSE_MS.afterRestore);
        }
    }

    #poll() {
        if (!document.hidden && !this.#signal.aborted) {
            void this.#read((listing) => listing.refresh());
        }
    }

    async #showMore() {
        const shown = this.#tiles.size;
        await this.#read((listing) => listing.more());
        // The keyboard goes on at the first further tile, unless it has moved meanwhile.
        if (document.activeElement === this.#more || document.activeElement === document.body) {
            this.#list.children[shown]?.querySelector("a")?.focus();
        }
    }

    /** @param {(listing: Listing) => Promise<void>} step */
    #read(step) {
        const listing = this.#listing;
        const snapshot = () =>
            JSON.stringify([listing.cursor, listing.tasks.map((task) => task.id + task.status)]);
        this.#reads = this.#reads.then(async () => {
            const before = snapshot();
            const error = await step(listing).catch((error) => error);
            if (listing !== this.#listing || this.#signal.aborted) {
                return;
            }
            if (statusOf(error) === 401) {
                return key.forget();
            }
            fill(this.#trouble, error && failure(error, () => this.#poll()));
            this.#draw();
            this.#schedule(snapshot() !== before);
            if ((await this.#groups.load(listing, this.#signal)) && listing === this.#listing) {
                this.#draw();
            }
        });
        return this.#reads;
    }

    /** @param {boolean} hasNews */
    #schedule(hasNews) {
        const isWorking = this.#listing.tasks.some((task) => !hasEnded(task) && !isBlocked(task));
        const longest = isWorking ? PAUSE_MS.whileWorking : PAUSE_MS.whileIdle;
        this.#pauseMs = hasNews ? PAUSE_MS.first : Math.min(1.5 * this.#pauseMs, longest);
        clearTimeout(this.#timer);
        this.#timer = window.setTimeout(() => this.#poll(), this.#pauseMs);
        if (hasNews) {
            loadUsage().then(
                ({ library }) => say(this.#warning, sentence(library?.warning ?? "")),
                () => {},
            );
        }
    }

    #draw() {
        const { tasks, cursor, filter } = this.#listing;
        const earlier = this.#tiles;
        this.#tiles = new Map();
        for (const group of this.#groups.group(tasks)) {
            const id = group.tasks[0]?.id ?? "";
            const tile = earlier.get(id) ?? new Tile(this.#pictures);
            tile.show(group);
            this.#tiles.set(id, tile);
        }
        const tiles = [...this.#tiles.values()];
        arrange(
            this.#list,
            tiles.map((tile) => tile.node),
        );
        this.#selection.show(tiles);
        this.#filters.suggest(tasks.flatMap((task) => task.tags ?? []));
        const soFar = tasks.length > 0 ? `latest ${tiles.length}` : "";
        say(this.#count, cursor === null ? counted(tiles.length, "object") : soFar);
        this.#more.hidden = !cursor;
        this.#zip.disabled = tasks.length === 0;
        const nothing =
            filter.size > 0
                ? note("Nothing matches.", "Try fewer words, or clear the filters.")
                : note("Nothing here yet.", "Describe an object above, such as “a red wooden robot”.");
        fill(this.#nothing, tasks.length === 0 && cursor === null && nothing);
    }
}

/** @param {import("./task-groups.js").Group} group */
function stopOf({ task, asset }) {
    return { task: task.id, asset: task.asset ?? asset?.id };
}

/** Screen readers repeat a status each time that it is written. @type {(status: Element, text: string) => void} */
function say(status, text) {
    if (status.textContent !== text) {
        status.textContent = text;
    }
}
