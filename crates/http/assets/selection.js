// Selects tiles in the library, and acts on the selected tasks.

import { hasLibrary } from "./account.js";
import { hasEnded } from "./api.js";
import { offerTaskArchive } from "./archive.js";
import { changeAll, named, offerTagging, trashAll } from "./bulk.js";
import { confirm } from "./dialog.js";
import { block, button, element, paragraph } from "./dom.js";
import { count } from "./format.js";
import { titleOf } from "./labels.js";
import { IS_ON_DEMAND } from "./network.js";
import { notify } from "./notice.js";
import { attempts } from "./parts.js";
import { cancelTask, deleteTask } from "./task-changes.js";

/** @typedef {import("./api.js").Task} Task */
/** @typedef {import("./tile.js").Tile} Tile */

export class Selection {
    /** @type {Tile[]} */
    #tiles = [];
    /** @type {Tile | undefined} Where a range that is selected with Shift begins. */
    #anchor;
    #list;
    #count = element("strong", { role: "status" });
    #attempts = attempts();
    #cancel = this.#action("Cancel tasks", cancelAll);
    #actions = [
        ...(IS_ON_DEMAND ? [this.#action("Tag", (tasks) => offerTagging(targetsOf(tasks)))] : []),
        this.#action("Download", offerTaskArchive),
        this.#cancel,
        this.#action("Delete", (tasks) => this.#delete(tasks), "danger"),
    ];
    #all = button("", () => this.#selectAll(this.#selected().length < this.#tiles.length), "quiet");
    toggle = button("Select", () => this.#setActive(this.node.hidden === true));
    node = element(
        "div",
        { class: "selection", role: "group", "aria-label": "Selection", hidden: true },
        block("row", this.#count, this.#all),
        block(
            "row",
            this.#actions,
            button("Done", () => this.#setActive(false), "quiet"),
        ),
        this.#attempts.error,
    );

    /** @param {HTMLElement} list of the tiles */
    constructor(list) {
        this.#list = list;
        this.toggle.ariaPressed = "false";
        list.addEventListener("click", (event) => this.#click(event));
    }

    /** @param {Tile[]} tiles */
    show(tiles) {
        this.#tiles = tiles;
        const selected = this.#selected();
        const words = `${count(selected.length)} selected`;
        if (this.#count.textContent !== words) {
            this.#count.textContent = words;
        }
        this.#all.textContent =
            selected.length < tiles.length ? `Select all ${count(tiles.length)}` : "Select none";
        for (const action of this.#actions) {
            action.ariaDisabled = String(selected.length === 0);
        }
        this.#cancel.hidden = selected.every((tile) => tile.tasks.every(hasEnded));
    }

    #selected() {
        return this.#tiles.filter((tile) => tile.checkbox.checked);
    }

    /** @type {(text: string, act: (tasks: Task[]) => unknown, kind?: string) => HTMLElement} */
    #action(text, act, kind) {
        const run = () => {
            const tasks = this.#selected().flatMap((tile) => tile.tasks);
            return tasks.length > 0 && act(tasks);
        };
        return button(text, this.#attempts.attempt(run), kind);
    }

    /** @param {Task[]} tasks */
    async #delete(tasks) {
        const mixed = this.#selected().filter(hasGoodAndUnfinishedVersions);
        if (mixed.length === 0 || (await confirmAllVersions(mixed))) {
            await deleteAll(tasks);
        }
    }

    /** @param {boolean} isActive */
    #setActive(isActive) {
        this.node.hidden = !isActive;
        this.toggle.ariaPressed = String(isActive);
        this.#list.classList.toggle("selecting", isActive);
        this.#selectAll(false);
        this.toggle.focus({ preventScroll: true });
    }

    /** @param {boolean} isSelected */
    #selectAll(isSelected) {
        for (const tile of this.#tiles) {
            tile.checkbox.checked = isSelected;
        }
        this.show(this.#tiles);
    }

    /** @param {MouseEvent} event */
    #click(event) {
        const target = /** @type {Node} */ (event.target);
        const tile = this.#tiles.find(({ node }) => node.contains(target));
        if (this.node.hidden || !tile) {
            return;
        }
        if (target !== tile.checkbox) {
            event.preventDefault();
            tile.checkbox.checked = !tile.checkbox.checked;
        }
        const ends = [tile, this.#anchor].map((end) => (end ? this.#tiles.indexOf(end) : -1));
        if (event.shiftKey && !ends.includes(-1)) {
            for (const between of this.#tiles.slice(Math.min(...ends), Math.max(...ends) + 1)) {
                between.checkbox.checked = tile.checkbox.checked;
            }
        }
        this.#anchor = tile;
        this.show(this.#tiles);
    }
}

/** @param {Task[]} tasks */
export function targetsOf(tasks) {
    return tasks.map((task) => ({ id: task.id, title: titleOf(task), task }));
}

/** Whoever deletes such a tile may mean only the failed or open correction. @param {Tile} tile */
function hasGoodAndUnfinishedVersions({ tasks }) {
    return tasks.some((task) => task.results.length > 0) && tasks.some((task) => task.results.length === 0);
}

/** @param {Tile[]} tiles */
function confirmAllVersions(tiles) {
    const [first] = tiles.flatMap((tile) => tile.tasks);
    const subject =
        tiles.length === 1 && first ? `“${titleOf(first)}” has` : `${count(tiles.length)} objects have`;
    return confirm(
        { title: "Delete the good versions too?", yes: "Delete all versions", no: "Keep", kind: "danger" },
        paragraph(`${subject} a good version as well as a failed or unfinished one. Both would be deleted.`),
        paragraph("To delete only one version, open the object and choose the version, or filter by status."),
    );
}

/** @param {Task[]} tasks */
async function cancelAll(tasks) {
    const open = targetsOf(tasks.filter((task) => !hasEnded(task)));
    const question = { title: `Cancel ${named(open)}?`, yes: "Cancel them", no: "Keep them" };
    const caveat = paragraph("A job that a paid generator has already started may still be billed.");
    if (await confirm({ ...question, kind: "danger" }, caveat)) {
        const cancelled = await changeAll("Cancel tasks", open, ({ task }) => cancelTask(task));
        notify(`Cancelled ${named(cancelled)}.`);
    }
}

/**
 * Moves tasks to the trash. Tasks outside a library have no trash, so they are deleted after a question.
 * Returns whether all tasks are gone.
 * @param {Task[]} tasks
 */
export async function deleteAll(tasks) {
    const isStored = await hasLibrary();
    const kept = tasks.filter((task) => isStored && task.kept && task.expires_at === null);
    const others = targetsOf(tasks.filter((task) => !kept.includes(task)));
    if (others.length > 0 && !(await confirmDeletion(others))) {
        return false;
    }
    const deleted = await changeAll("Delete", others, ({ task }) => deleteTask(task));
    return (await trashAll(targetsOf(kept))) && deleted.length === others.length;
}

/** @param {import("./bulk.js").Target[]} targets */
export function confirmDeletion(targets) {
    return confirm(
        { title: `Delete ${named(targets)} forever?`, yes: "Delete forever", no: "Keep", kind: "danger" },
        paragraph("The prompt and all results are deleted for everybody. This cannot be undone."),
    );
}
