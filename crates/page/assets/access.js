// Asks for keys, and shows whose API key is in use.

import { json, Problem } from "./api.js";
import { contact } from "./contact.js";
import { aside, bar, block, button, element, fill, paragraph } from "./dom.js";
import { count, duration } from "./format.js";
import { changes, key } from "./key.js";
import { attempts, loading, wordsOf } from "./parts.js";

/** @typedef {import("./dom.js").Part} Part */
/** @typedef {{ name: string, limit: number | null, used: number, resets_in_secs: number }} Limit */

const KEPT = "It stays in this tab and is forgotten when you close it.";

/**
 * A form that takes a key and tries it.
 * @param {string} name
 * @param {(value: string) => Promise<void>} tryOut throws if the network refuses the key
 * @param {...Part} hint
 */
export function secretForm(name, tryOut, ...hint) {
    const input = element("input", {
        type: "password",
        autocomplete: "off",
        required: true,
        "aria-label": name,
    });
    const { error, attempt } = attempts();
    const row = block("row", input, element("button", { class: "main" }, "Use this key"));
    const onsubmit = attempt(() => tryOut(pasted(input.value)));
    return element(
        "form",
        { class: "key-form", onsubmit },
        element("strong", {}, name),
        row,
        error,
        aside(...hint),
    );
}

/** A key without what chats and editors add around it and nobody sees. @param {string} text */
function pasted(text) {
    const key = text.replace(/^[\s\p{Cc}\p{Cf}]+|[\s\p{Cc}\p{Cf}]+$/gu, "");
    const found = /[^ -~]/u.exec(key);
    if (found) {
        const code = found[0].codePointAt(0)?.toString(16).toUpperCase().padStart(4, "0");
        const what = /[\s\p{Cc}\p{Cf}]/u.test(found[0]) ? "cannot be seen" : "no key has";
        throw new Problem(0, `Character ${found.index + 1} is U+${code}, which ${what}. Copy the key again.`);
    }
    return key;
}

/** A form for the API key. @param {() => void} [accepted] */
export function keyForm(accepted) {
    const tryOut = async (/** @type {string} */ value) => {
        await json("/v1/usage", { headers: { authorization: `Bearer ${value}` } });
        key.set(value);
        accepted?.();
    };
    const command = element("code", {}, "sn17 keys add --owner NAME");
    const whom = contact();
    const source =
        whom.length > 0 ? ["Need one? ", ...whom] : ["The network's operator makes keys with ", command, "."];
    return secretForm("API key", tryOut, KEPT, " ", ...source);
}

/**
 * Asks for the API key in a dialog, unless there is one already.
 * @returns {Promise<boolean>} whether there is a key now
 */
export function askForKey() {
    return new Promise((resolve) => {
        if (key.get()) {
            return resolve(true);
        }
        const dialog = openDialog(
            "Your API key",
            keyForm(() => dialog.close()),
        );
        dialog.addEventListener("close", () => resolve(key.get() !== ""));
    });
}

/** The button in the header that shows whether a key is in use, and more on a click. */
export function keyButton() {
    const made = button("", () => (key.get() ? showUsage() : askForKey()), "quiet");
    const update = () => {
        made.textContent = key.get() ? `Key ${key.get().slice(0, 4)}…` : "Enter key";
    };
    changes.addEventListener("change", update);
    update();
    return made;
}

/**
 * Asks before something that cannot be undone.
 * @param {string} title
 * @param {string} words
 * @param {string} action
 * @returns {Promise<boolean>}
 */
export function confirm(title, words, action) {
    return new Promise((resolve) => {
        const close = () => dialog.close();
        const agree = () => {
            resolve(true);
            close();
        };
        const choice = block("row end", button("Keep it", close), button(action, agree, "danger"));
        const dialog = openDialog(title, paragraph(words), choice);
        dialog.addEventListener("close", () => resolve(false));
    });
}

async function showUsage() {
    const place = element("div", {}, loading());
    const forget = () => {
        key.forget();
        dialog.close();
    };
    const dialog = openDialog("Your API key", place, aside(KEPT), button("Forget key", forget, "danger"));
    try {
        const usage = await json("/v1/usage");
        const owner = `It belongs to ${usage.key.owner} and begins with ${usage.key.prefix}.`;
        fill(place, paragraph(owner), usage.limits.map(limitRow));
    } catch (problem) {
        fill(place, element("p", { class: "error" }, wordsOf(problem)));
    }
}

/** @param {Limit} limit */
function limitRow({ name, limit, used, resets_in_secs }) {
    const again = `starts again in ${duration(resets_in_secs)}`;
    const words = limit === null ? "without a limit" : `of ${count(limit)}, ${again}`;
    const share = limit !== null && bar(used / limit);
    return element("div", {}, paragraph(`Tasks this ${name}: ${count(used)} ${words}.`), share);
}

/**
 * @param {string} title
 * @param {...Part} parts
 */
function openDialog(title, ...parts) {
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
