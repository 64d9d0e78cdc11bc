// One task: its candidates, and what can be done with the selected one.

import { keyForm } from "./access.js";
import { repeating } from "./again.js";
import { follow, followLate, hasEnded, Pictures, repeat, statusOf } from "./api.js";
import { loadAsset, taskAddress } from "./batch-api.js";
import {
    aside,
    block,
    button,
    element,
    fill,
    heading,
    link,
    paragraph,
    queryOf,
    rename,
    Slot,
} from "./dom.js";
import { downloads, usualFile } from "./downloads.js";
import { key } from "./key.js";
import { editLabels, tagLinks, titleOf } from "./labels.js";
import { IS_ON_DEMAND, MAKER } from "./network.js";
import { attempts, commandBox, makerName, metricBars, minerNames, note, quoted } from "./parts.js";
import { stateOf, steps } from "./progress.js";
import { refusedResults } from "./refused.js";
import { Candidates, nameOf } from "./results.js";
import { deleteAll } from "./selection.js";
import { sharing } from "./sharing.js";
import { announce, cancelTask, onTaskChange } from "./task-changes.js";
import { factsOf } from "./task-facts.js";
import { isSameStop, trail } from "./trail.js";
import { describeDeletion, trashActions } from "./trash.js";
import { versionList } from "./versions.js";
import { isBlocked, whyItWaits } from "./waiting.js";
import { warningBox, warningsOf } from "./warnings.js";

/** @typedef {import("./api.js").Task} Task */
/** @typedef {import("./api.js").Result} Result */
/** @typedef {import("./batch-api.js").Asset} Asset */

const ASSET_POLL_MS = 5_000;

/** @type {import("./app.js").View} */
export async function show(place, signal, id) {
    const title = heading("Your object");
    if (!key.get()) {
        return fill(place, title, paragraph("Log in to see this object."), keyForm());
    }
    const view = new TaskView(place, title, signal);
    try {
        await follow(id, view.update, signal);
        if (view.task) {
            await followLate(view.task, view, signal);
        }
    } catch (error) {
        if (statusOf(error) === 401) {
            key.forget();
        } else if (statusOf(error) === 404) {
            const words = "It was deleted, has expired, or belongs to another key or team. ";
            fill(place, title, note("You have no such object.", words, link("#/", "See your objects")));
        } else {
            throw error;
        }
    }
}

class TaskView {
    /** @type {Task | undefined} */
    task;
    /** @type {Asset | undefined} */
    #asset;
    /** What the task was like when its asset was last loaded. */
    #assetState = "";
    /** Whether the network has said what the asset is, or that it is gone. */
    #isAssetKnown = false;
    /** Set if the link names an asset, because several batches can share a task. */
    #linkedAsset = queryOf().get("asset") ?? undefined;
    #signal;
    #back = link(trail.address, `← ${trail.title}`);
    #neighbours = new Slot(element("nav", { class: "neighbours", "aria-label": "Tasks" }));
    #trashed = new Slot();
    #wasBlocked = false;
    #title;
    #pictures;
    #candidates;
    #state = element("p", { class: "loading", role: "status" }, "Loading…");
    #edit = button(
        "Edit name and tags",
        () => this.task && editLabels(this.task, this.update),
        "quiet small",
    );
    #tags = new Slot(block("tags"));
    #side = {
        progress: new Slot(),
        warnings: new Slot(block("stack leading")),
        selected: new Slot(block("stack selected leading")),
        download: new Slot(block("stack leading")),
        versions: new Slot(),
        // Two places, so that the focus never passes from Cancel to a button that pays.
        cancel: new Slot(),
        again: new Slot(),
        facts: new Slot(),
        sharing: new Slot(),
        score: new Slot(),
    };
    #refused = new Slot(element("section"));
    #removal = new Slot(block("row"));
    #command = commandBox();

    /**
     * @param {HTMLElement} place
     * @param {HTMLHeadingElement} title
     * @param {AbortSignal} signal
     */
    constructor(place, title, signal) {
        this.#title = title;
        this.#signal = signal;
        this.#pictures = new Pictures(signal);
        this.#candidates = new Candidates(this.#pictures, signal, this.update);
        const side = block(
            "side",
            this.#state,
            Object.values(this.#side).map((slot) => slot.node),
        );
        place.classList.add("work");
        fill(
            place,
            block(
                "task-title",
                block("task-links", this.#back, this.#neighbours.node),
                title,
                block("row", this.#tags.node, IS_ON_DEMAND && this.#edit),
            ),
            this.#trashed.node,
            block("task-body", this.#candidates.node, side),
            this.#refused.node,
            block("task-foot", this.#command.node, this.#removal.node),
        );
        onTaskChange(
            ({ task, kind }) => kind === "restored" && task.id === this.task?.id && this.update(task),
            signal,
        );
    }

    /** @param {Task} task */
    update = (task) => {
        if (this.#signal.aborted) {
            return;
        }
        const isFirst = this.task === undefined;
        this.#show(announce(task));
        if (isFirst) {
            void this.#showNeighbours(task);
        }
        void this.#loadAsset(task);
    };

    /** @param {Task} task */
    async #loadAsset(task) {
        const id = this.#linkedAsset ?? task.asset;
        const state = JSON.stringify([id, task.status, task.choices, task.trashed_at, task.results.length]);
        if (!id || state === this.#assetState) {
            return;
        }
        this.#assetState = state;
        await repeat(ASSET_POLL_MS, this.#signal, async () => {
            // A deleted batch leaves tasks whose asset is gone. Any other failure may pass.
            const asset = await loadAsset(id, this.#signal).catch((error) =>
                [401, 404].includes(statusOf(error)) ? undefined : null,
            );
            if (state !== this.#assetState || asset === null) {
                return state === this.#assetState;
            }
            const own = asset?.versions.find((version) => version.task === task.id);
            this.#showAsset(own ? asset : this.#asset);
            // An asset learns of its task's end a moment later.
            return own?.status === "open" && hasEnded(task);
        });
    }

    /** A file that is downloaded meanwhile would lack its row's size. @param {Task} task */
    #awaitsAsset(task) {
        return Boolean(this.#linkedAsset ?? task.asset) && !this.#isAssetKnown;
    }

    /** @param {Asset | undefined} asset */
    #showAsset(asset) {
        this.#isAssetKnown = true;
        this.#asset = asset;
        if (this.task && !this.#signal.aborted) {
            this.#show(this.task);
        }
    }

    /** @param {Task} task */
    #place(task) {
        const here = { task: task.id, asset: this.#linkedAsset ?? task.asset };
        const stops = trail.stops();
        const index = stops.findIndex((stop) => isSameStop(stop, here));
        return { here, index, previous: stops[index - 1], next: index >= 0 ? stops[index + 1] : undefined };
    }

    /** @param {Task} task */
    async #showNeighbours(task) {
        const { here, index, next: loaded } = this.#place(task);
        trail.visited = here;
        if (index >= 0 && !loaded) {
            // Without the further tasks, there is only no link to the next task.
            await trail.extend?.(this.#signal).catch(() => {});
        }
        const { previous, next } = this.#place(task);
        this.#neighbours.show([previous, next], () => [
            previous && link(taskAddress(previous.task, previous.asset), "‹ Previous"),
            next && link(taskAddress(next.task, next.asset), "Next ›"),
        ]);
    }

    /** @param {Task} task */
    #removalOf(task) {
        const { error, attempt } = attempts();
        const remove = attempt(async () => {
            const { previous, next } = this.#place(task);
            if ((await deleteAll([this.task ?? task])) && !this.#signal.aborted) {
                trail.visited = next ?? previous;
                location.hash = trail.address;
            }
        });
        return [error, button("Delete", remove, "quiet small")];
    }

    /** @param {Task} task */
    #show(task) {
        Object.assign(minerNames, task.miner_names);
        const oldBest = this.task?.results[0];
        const best = task.results[0];
        const result = this.#candidates.selectedOf(task);
        this.task = task;
        rename(this.#title, titleOf(task));
        this.#tags.show(task.tags, () => tagLinks(task));
        this.#state.textContent = stateOf(task, oldBest !== undefined && nameOf(oldBest) !== nameOf(best));
        this.#state.className = task.status === "succeeded" ? "only-read" : "state";
        this.#state.classList.toggle("failed", task.status === "failed" && !result);
        this.#showObject(task, result);
        this.#showSide(task, result);
        this.#refused.show([task.refused, task.name, task.status, task.trashed_at], () =>
            refusedResults(task, this.#pictures, this.update),
        );
        this.#trashed.show(task.trashed_at, () => task.trashed_at && trashNote(task));
        this.#removal.show(task.trashed_at, () => !task.trashed_at && this.#removalOf(task));
        this.#command.set(commandFor(task, this.#awaitsAsset(task) ? undefined : result, this.#asset));
    }

    /** @type {(task: Task, result: Result | undefined) => void} */
    #showObject(task, result) {
        this.#candidates.show(task);
        // An empty stage would push the cause off a phone's screen. It stays away, or each try of a generator would move the page.
        this.#wasBlocked ||= isBlocked(task);
        this.#candidates.node.hidden = !result && (hasEnded(task) || this.#wasBlocked);
    }

    /** @type {(task: Task, result: Result | undefined) => void} */
    #showSide(task, result) {
        const side = this.#side;
        const asset = this.#asset;
        const isOpen = !hasEnded(task);
        const isUsable = !isOpen && !task.trashed_at;
        const original = result && task.originals?.[result.hotkey];
        const rank = result && task.results.indexOf(result);
        side.progress.show(task, () => [whyItWaits(task), isOpen && steps(task)]);
        const warnings = warningsOf(task);
        side.warnings.show(warnings, () => warningBox(warnings));
        const whose = result && task.results.length > 1 && `Files of ${makerName(result.hotkey, result.uid)}`;
        side.selected.show(whose, () => whose && element("h2", {}, whose));
        const awaitsAsset = this.#awaitsAsset(task);
        const files = [result?.splats, original, rank, task.name, asset?.file, asset?.mesh, awaitsAsset];
        side.download.show(files, () => {
            if (!result?.splats) {
                return result && aside(`The files can be downloaded once all ${MAKER}s are done.`);
            }
            return awaitsAsset ? aside("Loading the object's settings…") : downloads(task, result, asset);
        });
        side.versions.show(
            asset,
            () => asset && versionList(asset, task.id, (changed) => this.#showAsset(changed)),
        );
        side.facts.show([task, rank, asset], () => factsOf(task, result, asset, this.#pictures));
        side.cancel.show(isOpen, () => isOpen && cancelling(task, this.update));
        side.again.show([isUsable, task.results.length, asset], () => isUsable && repeating(task, asset));
        side.sharing.show(
            [isUsable, nameOf(result), task.share, task.expires_at],
            () => isUsable && result && sharing(task, result, this.update),
        );
        const summary = element("summary", {}, "What the score is made of");
        side.score.show(
            result?.metrics,
            () =>
                result?.metrics && element("details", {}, summary, metricBars(result.metrics, result.models)),
        );
    }
}

/** @param {Task} task */
function trashNote(task) {
    const words = paragraph(element("strong", {}, "In the trash. "), describeDeletion(task));
    return block(
        "note section-head",
        words,
        trashActions(task, () => location.assign("#/trash")),
    );
}

/**
 * @param {Task} task
 * @param {(task: Task) => void} update
 */
function cancelling(task, update) {
    const { error, attempt } = attempts();
    const cancel = attempt(async () => update(await cancelTask(task)));
    return [button("Cancel", cancel), error];
}

/**
 * Saves the file of the main download button. While there is no file, it shows the task.
 * @type {(task: Task, result: Result | undefined, asset: Asset | undefined) => string}
 */
function commandFor(task, result, asset) {
    const authorization = '-H "Authorization: Bearer $SN17_KEY"';
    if (!result?.splats) {
        return `curl -L ${location.origin}${task.url} \\\n  ${authorization}`;
    }
    const { path, query, name } = usualFile(task, result, asset);
    const address = new URL(path, location.origin);
    address.search = String(new URLSearchParams(Object.entries(query).filter(([, value]) => value)));
    // Like the button, the command waits for a busy network, and saves no error as the file.
    return [`curl -fL --retry 3 ${quoted(address.href)}`, authorization, `-o ${quoted(name)}`].join(
        " \\\n  ",
    );
}
