// The trash: deleted tasks, until they are restored or their time is up.

import { keyForm } from "./access.js";
import { Pictures } from "./api.js";
import { changeAll, restoreAll } from "./bulk.js";
import { arrange, aside, block, button, element, fill, heading, link, paragraph, span } from "./dom.js";
import { libraryAddress } from "./filters.js";
import { ago } from "./format.js";
import { key } from "./key.js";
import { titleOf } from "./labels.js";
import { Listing } from "./listing.js";
import { attempts, loading, note } from "./parts.js";
import { confirmDeletion, targetsOf } from "./selection.js";
import { onTaskChange, purgeTask } from "./task-changes.js";
import { Tile } from "./tile.js";
import { setTrail } from "./trail.js";

/** @typedef {import("./api.js").Task} Task */

/** @type {import("./app.js").View} */
export async function show(place, signal) {
    const title = heading("Trash");
    if (!key.get()) {
        return fill(place, title, paragraph("Log in to see your team's trash."), keyForm());
    }
    await new TrashView(place, title, signal).load();
}

class TrashView {
    #listing;
    #pictures;
    #title;
    /** @type {Map<string, HTMLElement>} */
    #nodes = new Map();
    #list = element("ul", { class: "gallery tiles trash" });
    #nothing = block("stack nothing", loading());
    #attempts = attempts();
    #more = button(
        "Show more",
        this.#attempts.attempt(() => this.load()),
    );

    /**
     * @param {HTMLElement} place
     * @param {HTMLElement} title
     * @param {AbortSignal} signal
     */
    constructor(place, title, signal) {
        this.#title = title;
        this.#listing = new Listing(new URLSearchParams({ trash: "only" }), signal);
        this.#pictures = new Pictures(signal);
        this.#more.hidden = true;
        place.classList.add("work");
        fill(
            place,
            block("task-title", link(libraryAddress, "← Library"), title),
            aside("Anybody in your team can restore these objects until they are deleted for good."),
            [this.#nothing, this.#list, this.#attempts.error, block("row", this.#more)],
        );
        onTaskChange(({ task, kind }) => (kind === "restored" ? this.#remove(task) : undefined), signal);
        setTrail({
            title: "Trash",
            address: "#/trash",
            stops: () => this.#listing.tasks.map(({ id }) => ({ task: id })),
        });
    }

    async load() {
        const shown = this.#listing.tasks.length;
        // Most pages of a large library contain nothing from the trash.
        do {
            await this.#listing.more();
        } while (this.#listing.tasks.length === shown && this.#listing.cursor !== null);
        this.#draw();
    }

    /** @param {Task} task */
    #remove(task) {
        const hadFocus = this.#nodes.get(task.id)?.matches(":focus-within");
        this.#listing.remove(task.id);
        this.#draw();
        if (hadFocus) {
            this.#title.focus({ preventScroll: true });
        }
    }

    #draw() {
        const { tasks, cursor } = this.#listing;
        this.#nodes = new Map(tasks.map((task) => [task.id, this.#nodes.get(task.id) ?? this.#tile(task)]));
        arrange(this.#list, [...this.#nodes.values()]);
        this.#more.hidden = cursor === null;
        const isEmpty = tasks.length === 0 && cursor === null;
        fill(this.#nothing, isEmpty && note("The trash is empty.", "Objects that you delete appear here."));
    }

    /** @param {Task} task */
    #tile(task) {
        const tile = new Tile(this.#pictures);
        tile.show({ task, tasks: [task] });
        const actions = trashActions(task, () => this.#remove(task));
        tile.node.append(element("p", { class: "small" }, describeDeletion(task)), actions);
        return tile.node;
    }
}

/** @param {Task} task */
export function describeDeletion({ trashed_by, trashed_at, purge_at }) {
    const end = purge_at && span("soft", " Gone for good ", ago(purge_at), ".");
    return [`Deleted by ${trashed_by} `, trashed_at && ago(trashed_at), ".", end];
}

/** @type {(task: Task, onPurged: () => void) => HTMLElement} */
export function trashActions(task, onPurged) {
    const targets = targetsOf([task]);
    const purge = async () => {
        const purged = (await confirmDeletion(targets))
            ? await changeAll("Delete forever", targets, () => purgeTask(task))
            : [];
        if (purged.length > 0) {
            onPurged();
        }
    };
    const buttons = [
        button("Restore", () => restoreAll(targets)),
        button("Delete forever", purge, "quiet destructive"),
    ];
    return element(
        "div",
        { class: "row trash-actions", role: "group", "aria-label": titleOf(task) },
        buttons,
    );
}
