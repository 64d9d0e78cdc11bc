// People's choices among a task's results, and the judge's pick beside them.

import { json, withPatience } from "./api.js";
import { button, span } from "./dom.js";
import { IS_ON_DEMAND } from "./network.js";
import { makerName } from "./parts.js";

/** @typedef {import("./api.js").Task} Task */
/** @typedef {import("./api.js").Result} Result */
/** @typedef {{ verdict: import("./api.js").Choice["verdict"], miner?: string, blind?: boolean, seen?: number }} Answer */

export const EFFECT = IS_ON_DEMAND
    ? "Your vote decides what is downloaded, and rates the generators."
    : "Your vote decides what is downloaded. It does not affect ratings or rewards.";

/** @param {Task} task */
export const canChoose = (task) =>
    task.status === "succeeded" && !task.trashed_at && task.results.length > (IS_ON_DEMAND ? 0 : 1);

/** Whether the last vote says that no result is usable. @param {Task} task */
export const isRejected = (task) => task.choices?.at(-1)?.verdict === "neither";

/** @param {Task} task */
export const myChoice = (task) => task.choices?.find((choice) => choice.mine);

/** @type {(url: string, body: Answer) => Promise<Task>} */
export const choose = (url, body) => withPatience(() => json(`${url}/choice`, { method: "POST", body }));

/** @type {(url: string) => Promise<Task>} */
export const withdraw = (url) => withPatience(() => json(`${url}/choice`, { method: "DELETE" }));

/** Chooses among the results that a task's page shows. @type {(task: Task, answer: Answer) => Promise<Task>} */
export async function chooseIn(task, answer) {
    // The network takes a repeated choice for a request that was sent twice, but this person means to overrule a colleague.
    const isRepeated = answer.verdict === "prefer" && myChoice(task)?.hotkey === answer.miner;
    if (isRepeated && (task.preferred !== answer.miner || isRejected(task))) {
        await withdraw(task.url);
    }
    return choose(task.url, { ...answer, seen: task.results.length });
}

/** @param {Task} task */
export const judgesPick = (task) =>
    task.results.find((result) => result.hotkey === task.judges_best) ?? task.results[0];

/** @type {(task: Task, result: Result) => HTMLElement | false} */
export function judgesLabel(task, result) {
    // Without a comparison, ratings and scores make the order.
    const wasJudged = task.results.some((one) => one.comparison);
    const isOverruled = task.warnings?.some(
        ({ code, hotkey }) => code === "rejection_overruled" && hotkey === result.hotkey,
    );
    return (
        result === judgesPick(task) &&
        !isOverruled &&
        span("label", wasJudged ? "Judge's pick" : "Ranked first")
    );
}

/** @type {(task: Task, choice: import("./api.js").Choice) => string} */
export function choiceInWords(task, { by, mine, verdict, hotkey }) {
    const uid = task.results.find((result) => result.hotkey === hotkey)?.uid;
    const deeds = {
        prefer: `preferred ${makerName(hotkey ?? "", uid)}`,
        equal: "found them equally good",
        neither: ["liked none", "rejected it", "liked neither"][task.results.length] ?? "liked none",
    };
    return `${mine ? "You" : by} ${deeds[verdict]}`;
}

/** A button that shows whether it is the chosen one. @type {(text: string, isOn: boolean, action: (event: Event) => void, kind?: string) => HTMLElement} */
export function option(text, isOn, action, kind) {
    const made = button(text, action, kind);
    made.setAttribute("aria-pressed", String(isOn));
    return made;
}
