// One wish: how far it is, what the miners have made of it, and the files to download.

import { confirm, keyForm } from "./access.js";
import { call, follow, followLate, hasEnded, json, Pictures, Problem } from "./api.js";
import { aside, block, button, element, fill, heading, link, paragraph, rename } from "./dom.js";
import { downloads, meshOf } from "./downloads.js";
import { ago, counted } from "./format.js";
import { key } from "./key.js";
import { attempts, commandBox, loading, metricBars, miner, minerNames, modelsLabel, note } from "./parts.js";
import { refusedResults } from "./refused.js";
import { nameOf, Results } from "./results.js";
import { sharing } from "./sharing.js";
import { Stage } from "./stage.js";
import { isBlocked, whyItWaits } from "./waiting.js";

/** @typedef {import("./api.js").Task} Task */
/** @typedef {import("./api.js").Result} Result */

const STEPS = ["In line", "Being made", "First result", "Done"];

/** @type {import("./app.js").View} */
export async function show(place, signal, id) {
    const title = heading("Your object");
    if (!key.get()) {
        return fill(place, title, paragraph("Only the key that asked for an object can see it."), keyForm());
    }
    const pictures = new Pictures(signal);
    const state = element("p", { class: "state", role: "status" });
    const about = block("stack", loading());
    const actions = block("row");
    const wish = element("img", { class: "wish", alt: "The picture that you sent", hidden: true });
    const stage = new Stage(pictures, signal);
    const command = commandBox();
    const refused = element("section", { hidden: true });
    /** The name of the result that the user has chosen; until then the best one is shown. */
    let chosen = "";
    /** @type {Task | undefined} */
    let shown;
    let wasBlocked = false;
    const results = new Results(pictures, (name) => {
        chosen = name;
        update(/** @type {Task} */ (shown));
        stage.node.scrollIntoView({ block: "nearest" });
    });

    /** @param {Task} task */
    const update = (task) => {
        Object.assign(minerNames, task.miner_names);
        const oldBest = shown?.results[0];
        const best = task.results[0];
        const result = task.results.find((one) => nameOf(one) === chosen) ?? best;
        const isOpen = !hasEnded(task);
        state.textContent = stateOf(task, oldBest !== undefined && nameOf(oldBest) !== nameOf(best));
        const details = result ? aboutResult(task, result, update) : aboutWish(task);
        fill(about, whyItWaits(task), isOpen && steps(task), details);
        if (shown?.status !== task.status) {
            rename(title, task.prompt ?? "From a picture");
            if (task.image) {
                wish.hidden = false;
                void pictures.show(wish, task.image);
            }
            fill(actions, actionsFor(task, update));
        }
        stage.show(result, isOpen, (path) => meshOf(task, path));
        // An empty stage would push the cause off a phone's screen. It stays away, or each try of a generator would move the page.
        wasBlocked ||= isBlocked(task);
        stage.node.hidden = !result && (!isOpen || wasBlocked);
        results.show(task.results, nameOf(result));
        if (JSON.stringify(shown?.refused) !== JSON.stringify(task.refused)) {
            fill(refused, refusedResults(task, pictures));
            refused.hidden = !task.refused;
        }
        command.set(commandFor(task, result));
        shown = task;
    };
    stage.node.prepend(results.strip);
    const side = block("stack", state, wish, about);
    const body = block("task-body", stage.node, side);
    fill(place, block("task-head", title, actions), body, results.node, refused, command.node);
    results.show([], chosen);
    try {
        await follow(id, update, signal);
        if (shown) {
            await followLate(shown, update, signal);
        }
    } catch (error) {
        const status = error instanceof Problem ? error.status : 0;
        if (status === 401) {
            key.forget();
        } else if (status === 404) {
            const words =
                "Objects are deleted a day after they are made unless they are kept, and other keys cannot see them. ";
            const own = link("#/", "See your objects");
            fill(place, title, note("Your key has no such object.", words, own));
        } else {
            throw error;
        }
    }
}

/**
 * How far a wish is, in a sentence.
 * @param {Task} task
 * @param {boolean} isBetter whether another result is the best one now
 */
function stateOf(task, isBetter) {
    const { status, results, position, miners_at_work: miners, failure } = task;
    const made = results.length;
    const atWork = `${counted(miners, "miner")} ${miners === 1 ? "is" : "are"}`;
    const count = made === 1 ? "The first result is here." : `${made} results are here.`;
    const news = isBetter ? "A better result is here." : count;
    if (isBlocked(task)) {
        return made === 0 ? "No miner can make it right now." : `${news} No miner can go on right now.`;
    }
    switch (status) {
        case "queued":
            return placeInLine(position ?? 1);
        case "running":
            if (made === 0) {
                return miners > 0 ? `${atWork} building it.` : "The first result is being scored.";
            }
            return `${news} ${miners > 0 ? `${atWork} still at work.` : "The rest is being scored."}`;
        case "succeeded":
            return made === 1 ? "Done: one miner delivered." : `Done: ${made} miners delivered.`;
        case "failed":
            if (made > 0) {
                return "It had failed, but a result came later.";
            }
            return failure ?? "No miner delivered a result that is good enough.";
        case "cancelled":
            return made > 0 ? "You cancelled this. What miners made is here." : "You cancelled this.";
    }
}

/** @param {number} position 1 is next, and 100 stands for everything from there on */
function placeInLine(position) {
    if (position <= 1) {
        return "Next in line. The next free miner takes it.";
    }
    return position >= 100 ? "In line, with 99 or more ahead." : `In line, with ${position - 1} ahead.`;
}

/** @param {Task} task */
function steps(task) {
    const current = task.status === "queued" ? 0 : task.results.length === 0 ? 1 : 2;
    const step = (/** @type {string} */ name, /** @type {number} */ index) =>
        element(
            "li",
            { class: index < current && "passed", "aria-current": index === current && "step" },
            name,
        );
    return element("ol", { class: "steps" }, STEPS.map(step));
}

/** @param {Task} task */
function aboutWish(task) {
    const again = link("#/", "Ask for another one");
    const more = hasEnded(task) ? again : "You can close this page and come back to its address.";
    return [aside("Asked ", ago(task.created_at), ". ", more)];
}

/**
 * @param {Task} task
 * @param {Result} result
 * @param {(task: Task) => void} update
 */
function aboutResult(task, result, update) {
    const { hotkey, uid, rating, score, models, metrics, splats } = result;
    const value = element("strong", {}, score.toFixed(2));
    const rated = rating === null ? ". Score " : `, rated ${Math.round(rating)}. Score `;
    const maker = paragraph("By ", miner(hotkey, uid), rated, value, " ", modelsLabel(models));
    if (!splats) {
        return [maker, aside("The files can be downloaded once all miners are done.")];
    }
    return [
        maker,
        ...downloads(task, result),
        ...(hasEnded(task) ? sharing(task, result, update) : []),
        metrics && element("h2", {}, "What the score is made of"),
        metrics && metricBars(metrics, true),
    ];
}

/**
 * @param {Task} task
 * @param {(task: Task) => void} update
 */
function actionsFor(task, update) {
    const { error, attempt } = attempts();
    const cancel = attempt(async () => update(await json(`${task.url}/cancel`, { method: "POST" })));
    const remove = attempt(async () => {
        const words = "Your words or picture and everything that miners made of them will be gone for good.";
        if (await confirm("Delete this object?", words, "Delete it")) {
            await call(task.url, { method: "DELETE" });
            location.hash = "#/";
        }
    });
    return [error, hasEnded(task) ? null : button("Cancel", cancel), button("Delete", remove)];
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
