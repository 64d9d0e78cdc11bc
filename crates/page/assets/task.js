// One task: its candidates, and what can be done with the selected one.

import { keyForm } from "./access.js";
import { call, follow, followLate, hasEnded, json, Pictures, statusOf } from "./api.js";
import { postOnce } from "./batch.js";
import { confirm } from "./dialog.js";
import { aside, block, button, element, fill, heading, link, paragraph, rename, Slot, span } from "./dom.js";
import { downloads } from "./downloads.js";
import { libraryAddress } from "./filters.js";
import { ago, cost } from "./format.js";
import { key } from "./key.js";
import { editLabels, tagLinks, titleOf } from "./labels.js";
import { IS_ON_DEMAND, MAKER, MAKER_TITLE } from "./network.js";
import {
    attempts,
    commandBox,
    facts,
    makerName,
    metricBars,
    miner,
    minerNames,
    modelsLabel,
    note,
} from "./parts.js";
import { stateOf, steps } from "./progress.js";
import { refusedResults } from "./refused.js";
import { Candidates, nameOf } from "./results.js";
import { sharing } from "./sharing.js";
import { isBlocked, whyItWaits } from "./waiting.js";
import { warningBox, warningsOf } from "./warnings.js";

/** @typedef {import("./api.js").Task} Task */
/** @typedef {import("./api.js").Result} Result */

const COMPARISONS = {
    won: "Won its comparison",
    drew: "Drew in its comparison",
    lost: "Lost its comparison",
    copy: "A copy of another result",
};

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
        warnings: new Slot(),
        selected: new Slot(block("stack selected")),
        download: new Slot(),
        facts: new Slot(),
        // Two places, so that the focus never passes from Cancel to a button that pays.
        cancel: new Slot(),
        again: new Slot(),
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
                link(libraryAddress, "← Library"),
                title,
                block("row", this.#tags.node, IS_ON_DEMAND && this.#edit),
            ),
            block("task-body", this.#candidates.node, side),
            this.#refused.node,
            block("task-foot", this.#command.node, this.#removal.node),
        );
    }

    /** @param {Task} task */
    update = (task) => {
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
        this.#refused.show([task.refused, task.name], () => refusedResults(task, this.#pictures));
        this.#removal.show(task.id, () => removal(task));
        this.#command.set(commandFor(task, result));
    };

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
        const isOpen = !hasEnded(task);
        const original = result && task.originals?.[result.hotkey];
        const rank = result && task.results.indexOf(result);
        side.progress.show(task, () => [whyItWaits(task), isOpen && steps(task)]);
        const warnings = warningsOf(task);
        side.warnings.show(warnings, () => warningBox(warnings));
        const whose = result && task.results.length > 1 && `Files of ${makerName(result.hotkey, result.uid)}`;
        side.selected.show(whose, () => whose && element("h2", {}, whose));
        side.download.show([result?.splats, original, rank, task.name], () =>
            result?.splats
                ? downloads(task, result)
                : result && aside(`The files can be downloaded once all ${MAKER}s are done.`),
        );
        side.facts.show([task, rank], () => factsOf(task, result, this.#pictures));
        side.cancel.show(isOpen, () => isOpen && cancelling(task, this.update));
        side.again.show([isOpen, !result], () => !isOpen && repeating(task));
        side.sharing.show(
            [isOpen, nameOf(result), task.share, task.expires_at],
            () => !isOpen && result && sharing(task, result, this.update),
        );
        const summary = element("summary", {}, "What the score is made of");
        side.score.show(
            result?.metrics,
            () =>
                result?.metrics && element("details", {}, summary, metricBars(result.metrics, result.models)),
        );
    }
}

/** @type {(task: Task, result: Result | undefined, pictures: Pictures) => HTMLElement} */
function factsOf(task, result, pictures) {
    const picture = task.image && element("img", { class: "wish", alt: "The picture that it was made from" });
    if (picture) {
        void pictures.show(picture, task.image ?? "");
    }
    const rating = typeof result?.rating === "number" && `${Math.round(result.rating)} then, by the judge`;
    const seed = task.seeds?.[result?.hotkey ?? ""] ?? task.seed;
    const rows = Object.entries({
        // Without a name, the words are the heading.
        Prompt: picture ?? (task.name && task.prompt),
        [MAKER_TITLE]: result ? miner(result.hotkey, result.uid) : task.miners?.join(", "),
        "Its rating": rating,
        Score: result && span("", result.score.toFixed(2), " ", modelsLabel(result.models)),
        Judge: result?.comparison && COMPARISONS[result.comparison],
        Seed: seed?.toString(),
        Cost: task.cost && cost(task.cost),
        Asked: span("", ago(task.created_at), task.asked_by && ` by ${task.asked_by}`),
    });
    return facts(
        "facts",
        rows.filter(([, value]) => value),
    );
}

/**
 * @param {Task} task
 * @param {(task: Task) => void} update
 */
function cancelling(task, update) {
    const { error, attempt } = attempts();
    const cancel = attempt(async () => update(await json(`${task.url}/cancel`, { method: "POST" })));
    return [button("Cancel", cancel), error];
}

/** @param {Task} task */
function repeating(task) {
    const { error, attempt } = attempts();
    const again = (/** @type {{ same_seed: boolean }} */ body) =>
        attempt(async () => {
            const { id } = await postOnce(`${task.url}/again`, body);
            location.hash = `#/tasks/${id}`;
        });
    if (task.results.length === 0) {
        return [button("Try again", again({ same_seed: false }), "main"), error];
    }
    const hasSeed = task.seeds !== undefined || task.seed !== null;
    const same =
        hasSeed &&
        button(task.results.length > 1 ? "Same seed as best" : "Same seed", again({ same_seed: true }));
    const choice = element(
        "div",
        { class: "row", role: "group", "aria-label": "Again" },
        button("New seed", again({ same_seed: false })),
        same,
    );
    return [element("h2", {}, "Make it again"), choice, error];
}

/** @param {Task} task */
function removal(task) {
    const { error, attempt } = attempts();
    const remove = attempt(async () => {
        const words = paragraph(
            "Its prompt and all its results will be gone for good, for everybody who can see it.",
        );
        if (
            await confirm(
                { title: "Delete this object?", yes: "Delete it", no: "Keep it", kind: "danger" },
                words,
            )
        ) {
            await call(task.url, { method: "DELETE" });
            location.hash = libraryAddress;
        }
    });
    return [error, button("Delete…", remove, "quiet small")];
}

/**
 * @param {Task} task
 * @param {Result | undefined} result
 */
function commandFor(task, result) {
    const file = result?.splats?.spz_v2;
    const address = location.origin + (file ?? task.url);
    return `curl -L ${address} \\\n  -H "Authorization: Bearer $SN17_KEY"${file ? " \\\n  -o object.spz" : ""}`;
}
