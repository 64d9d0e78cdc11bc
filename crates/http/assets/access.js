// Asks for keys, and shows whose API key is in use.

import { loadUsage } from "./account.js";
import { json, Problem } from "./api.js";
import { contact } from "./contact.js";
import { openDialog } from "./dialog.js";
import { aside, bar, block, button, element, field, fill, paragraph } from "./dom.js";
import { cost, count, duration, size } from "./format.js";
import { key, logins } from "./key.js";
import { attempts, loading, wordsOf } from "./parts.js";

/** @typedef {import("./dom.js").Part} Part */

const STAY = "Stay logged in on this browser";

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
        const what = /[\s\p{Cc}\p{Cf}]/u.test(found[0]) ? "is invisible" : "is not valid in a key";
        throw new Problem(0, `Character ${found.index + 1} is U+${code}, which ${what}. Copy the key again.`);
    }
    return key;
}

/** A form for the API key. @param {() => void} [accepted] */
export function keyForm(accepted) {
    const stay = element("input", { type: "checkbox" });
    const tryOut = async (/** @type {string} */ value) => {
        await json("/v1/usage", { headers: { authorization: `Bearer ${value}` } });
        key.set(value, { lasts: stay.checked });
        accepted?.();
    };
    const command = element("code", {}, "sn17 keys add --owner NAME");
    const whom = contact();
    const source =
        whom.length > 0
            ? ["Need one? ", ...whom]
            : ["The network's operator creates keys with ", command, "."];
    const form = secretForm("API key", tryOut, "If you have a login link, open that instead. ", ...source);
    form.querySelector(".row")?.after(field(STAY, stay));
    return form;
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

/** The button in the header that shows who is logged in, and more on a click. */
export function keyButton() {
    const made = button("", () => (key.get() ? showUsage() : askForKey()), "quiet");
    const update = async () => {
        made.textContent = key.get() ? "Account" : "Log in";
        const usage = key.get() && (await loadUsage().catch(() => null));
        if (usage) {
            made.textContent = [usage.key.owner, usage.team].filter(Boolean).join(" · ");
        }
    };
    logins.addEventListener("login", update);
    void update();
    return made;
}

async function showUsage() {
    const place = block("stack", loading());
    const stay = element("input", { type: "checkbox", checked: key.lasts() });
    stay.onchange = () => key.set(key.get(), { lasts: stay.checked });
    const back = aside("After logging out, you need your key or a new link to come back.");
    const logOut = button("Log out", () => key.logOut(), "danger");
    openDialog("Your login", place, field(STAY, stay), back, logOut);
    try {
        const {
            key: { owner, prefix },
            team,
            limits,
            library,
            cost: spent,
        } = await loadUsage({ fresh: true });
        fill(
            place,
            paragraph(
                `Your key belongs to ${owner}`,
                team && ` of the team ${team}`,
                ` and begins with ${prefix}.`,
            ),
            limits.map(limitRow),
            spent && paragraph(`So far: ${cost(spent)}.`),
            library &&
                paragraph(`The library holds ${size(library.used_bytes)} of ${size(library.room_bytes)}.`),
        );
    } catch (problem) {
        fill(place, element("p", { class: "error" }, wordsOf(problem)));
    }
}

/** @param {import("./account.js").Limit} limit */
function limitRow({ name, limit, used, resets_in_secs }) {
    const again = `resets in ${duration(resets_in_secs)}`;
    const words = limit === null ? "without a limit" : `of ${count(limit)}, ${again}`;
    const share = limit !== null && bar(used / limit);
    return element("div", {}, paragraph(`Tasks this ${name}: ${count(used)} ${words}.`), share);
}
