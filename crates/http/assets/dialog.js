// Modal dialogs.

import { block, button, element } from "./dom.js";

/** @typedef {import("./dom.js").Part} Part */

/** @type {(title: string, ...parts: Part[]) => HTMLDialogElement} */
export function openDialog(title, ...parts) {
    const close = button("✕", () => dialog.close(), "quiet");
    close.setAttribute("aria-label", "Close");
    const head = block("section-head", element("h2", {}, title), close);
    const onclose = () => dialog.remove();
    const dialog = element("dialog", { "aria-label": title, onclose }, head, ...parts);
    document.body.append(dialog);
    dialog.showModal();
    dialog.querySelector("input")?.focus();
    return dialog;
}

/**
 * Asks before something that cannot be undone.
 * @param {{ title: string, yes: string, no: string, kind: "main" | "danger" }} question
 * @param {...Part} parts
 * @returns {Promise<boolean>}
 */
export function confirm({ title, yes, no, kind }, ...parts) {
    const decline = button(no, () => dialog.close());
    const agree = button(yes, () => dialog.close("yes"), kind);
    const dialog = openDialog(title, ...parts, block("row end", decline, agree));
    return new Promise((resolve) => {
        dialog.addEventListener("close", () => resolve(dialog.returnValue === "yes"));
    });
}
