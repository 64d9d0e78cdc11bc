// The candidates of a task, side by side.

import { element, span } from "./dom.js";
import { makerName } from "./parts.js";

/** @typedef {import("./api.js").Result} Result */

/**
 * What tells a result from the others of its task. Its miner does not: several validators may return results of one miner.
 * @param {Result | undefined} result
 */
export const nameOf = (result) => result?.pictures.front ?? "";

/**
 * @param {Result} result
 * @param {boolean} isChosen
 * @param {import("./api.js").Pictures} pictures
 * @param {() => void} onclick
 */
export function candidate(result, isChosen, pictures, onclick) {
    const image = element("img", { alt: "" });
    void pictures.show(image, result.pictures.front);
    return element(
        "button",
        { type: "button", "aria-pressed": `${isChosen}`, onclick },
        span("plate", image),
        element("strong", {}, makerName(result.hotkey, result.uid)),
        span("soft", result.score.toFixed(2), " ", result.best && span("label best", "best")),
    );
}
