// How far a task is.

import { element } from "./dom.js";
import { counted, sentence } from "./format.js";
import { MAKER, reworded } from "./network.js";
import { isBlocked } from "./waiting.js";

/** @typedef {import("./api.js").Task} Task */

const STEPS = ["In line", "Being made", "First result", "Done"];

/**
 * How far a wish is, in a sentence.
 * @param {Task} task
 * @param {boolean} isBetter whether another result is the best one now
 */
export function stateOf(task, isBetter) {
    const { status, results, position, miners_at_work: miners, failure } = task;
    const made = results.length;
    const atWork = `${counted(miners, MAKER)} ${miners === 1 ? "is" : "are"}`;
    const count = made === 1 ? "The first result is here." : `${made} results are here.`;
    const news = isBetter ? "A better result is here." : count;
    if (isBlocked(task)) {
        return made === 0
            ? `No ${MAKER} can make it right now.`
            : `${news} No ${MAKER} can continue right now.`;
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
            return made === 1 ? `Done: one ${MAKER} delivered.` : `Done: ${made} ${MAKER}s delivered.`;
        case "failed":
            if (made > 0) {
                return "It had failed, but a result came later.";
            }
            return failure
                ? sentence(reworded(failure))
                : `No ${MAKER} delivered a result that is good enough.`;
        case "cancelled":
            return made > 0 ? `This was cancelled. What ${MAKER}s made is here.` : "This was cancelled.";
    }
}

/** @param {number} position 1 is next, and 100 stands for everything from there on */
function placeInLine(position) {
    if (position <= 1) {
        return `Next in line. The next free ${MAKER} takes it.`;
    }
    return position >= 100 ? "In line, with 99 or more ahead." : `In line, with ${position - 1} ahead.`;
}

/** @param {Task} task */
export function steps(task) {
    const current = task.status === "queued" ? 0 : task.results.length === 0 ? 1 : 2;
    const step = (/** @type {string} */ name, /** @type {number} */ index) =>
        element(
            "li",
            { class: index < current && "passed", "aria-current": index === current && "step" },
            name,
        );
    return element("ol", { class: "steps" }, STEPS.map(step));
}
