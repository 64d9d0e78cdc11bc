// What was substituted, thinned or dropped. Warnings identify generators, so a blind vote must not show them.

import { element, paragraph } from "./dom.js";
import { sentence } from "./format.js";
import { reworded } from "./network.js";

/** @typedef {import("./api.js").Task} Task */

/** Each message, after the name of the generator that it concerns. @param {Task} task */
export function warningsOf({ warnings = [], miner_names }) {
    return warnings.map(({ message, hotkey = "" }) =>
        [miner_names?.[hotkey], sentence(reworded(message))].filter(Boolean).join(": "),
    );
}

/** @param {string[]} messages */
export function warningBox(messages, title = "Warnings") {
    const attributes = { class: "note warning stack", role: "note", "aria-label": title };
    const paragraphs = messages.map((message) => paragraph(message));
    return messages.length > 0 && element("div", attributes, element("strong", {}, title), paragraphs);
}
