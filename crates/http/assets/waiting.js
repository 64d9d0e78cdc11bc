// Why a task waits. The words may quote a generator, so only the task's client and the operator see them.

import { aside, block, span } from "./dom.js";
import { ago, sentence } from "./format.js";
import { MAKER, reworded } from "./network.js";

/** @typedef {import("./api.js").Task} Task */

/** Whether nothing happens until a miner comes back or its pause ends. @param {Task} task */
export const isBlocked = (task) => Boolean(task.waiting?.blocked || task.waiting?.no_miner_online);

/** For the task's page. @param {Task} task */
export function whyItWaits(task) {
    const { waiting } = task;
    if (!waiting) {
        return null;
    }
    if (!isBlocked(task)) {
        return aside(span("cause", reworded(waiting.reason)));
    }
    const end = waiting.fails_at && [" If none has made it, it fails ", ago(waiting.fails_at), "."];
    const next = aside(`The task continues automatically when a ${MAKER} is available.`, end);
    return block("note stack", span("cause", reworded(waiting.reason)), next);
}

/** For its card: what blocks it, or why it has failed. @param {Task} task */
export function causeOnCard(task) {
    const hasFailed = task.status === "failed" && task.results.length === 0;
    const cause = isBlocked(task) ? task.waiting?.reason : hasFailed && task.failure;
    const failsAt = isBlocked(task) && task.waiting?.fails_at;
    return [cause && span("cause", briefCause(cause)), failsAt && span("soft", "Gives up ", ago(failsAt))];
}

/** A tile has few lines, and a generator's URL would push the cause out of them. @param {string} cause */
export function briefCause(cause) {
    return sentence(reworded(cause).replace(/ at https?:\/\/\S*[^\s:,.]/g, ""));
}
