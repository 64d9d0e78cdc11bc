// Builds the page's elements. Text is always set as text, so what users and miners write cannot become markup.

/** @typedef {Node | string | number | null | undefined | false} Part */
/** @typedef {string | number | boolean | null | undefined | ((event: any) => void)} Setting */

/** The network's name, which is the page's title until a view sets one. */
export const NETWORK_NAME = document.title;

/**
 * Makes an element. A setting is an attribute, or a listener if its name begins with `on`.
 * @template {keyof HTMLElementTagNameMap} Name
 * @param {Name} name
 * @param {Record<string, Setting>} [settings]
 * @param {...(Part | Part[])} parts
 */
export function element(name, settings = {}, ...parts) {
    return configured(document.createElement(name), settings, parts);
}

/**
 * Makes an element of a drawing.
 * @template {keyof SVGElementTagNameMap} Name
 * @param {Name} name
 * @param {Record<string, Setting>} settings
 * @param {...(Part | Part[])} parts
 */
export function shape(name, settings, ...parts) {
    return configured(document.createElementNS("http://www.w3.org/2000/svg", name), settings, parts);
}

/** The parameters in a view's address. */
export const queryOf = (address = location.hash) => new URLSearchParams(address.replace(/^[^?]*/, ""));

/** Makes a paragraph. @param {...(Part | Part[])} parts */
export const paragraph = (...parts) => element("p", {}, ...parts);

/** Makes a paragraph of less weight. @param {...(Part | Part[])} parts */
export const aside = (...parts) => element("p", { class: "soft" }, ...parts);

/** Makes a part of a line. @type {(kind: string, ...parts: (Part | Part[])[]) => HTMLElement} */
export const span = (kind, ...parts) => element("span", { class: kind }, ...parts);

/** Makes a block. @type {(kind: string, ...parts: (Part | Part[])[]) => HTMLElement} */
export const block = (kind, ...parts) => element("div", { class: kind }, ...parts);

/** Makes a link. @type {(address: string, text: string) => HTMLElement} */
export const link = (address, text) => element("a", { href: address }, text);

/** Makes a part of a view with its heading. @type {(title: string, ...parts: (Part | Part[])[]) => HTMLElement} */
export const section = (title, ...parts) => element("section", {}, element("h2", {}, title), ...parts);

/**
 * Makes a button that does something.
 * @param {string} text
 * @param {(event: Event) => void} action
 * @param {string} [kind] `main`, `quiet` or `danger`
 */
export function button(text, action, kind) {
    return element("button", { type: "button", class: kind, onclick: action }, text);
}

/**
 * Replaces what an element contains. What had the focus and is still there keeps it.
 * @param {Element} place
 * @param {...(Part | Part[])} parts
 */
export function fill(place, ...parts) {
    const focused = document.activeElement;
    place.replaceChildren(...present(parts));
    if (focused instanceof HTMLElement && focused !== document.activeElement && place.contains(focused)) {
        focused.focus({ preventScroll: true });
    }
}

/**
 * Gives a list these items. Those that it has in this order are not touched, so focus and scrolling stay.
 * @type {(list: Element, items: Element[]) => void}
 */
export function arrange(list, items) {
    for (const old of [...list.children].filter((child) => !items.includes(child))) {
        old.remove();
    }
    for (const [index, item] of items.entries()) {
        if (list.children[index] !== item) {
            list.insertBefore(item, list.children[index] ?? null);
        }
    }
}

/** A place that is built anew only when what it shows has changed, so that other news closes no menu. */
export class Slot {
    #shown = "";

    /** @param {HTMLElement} node */
    constructor(node = block("stack")) {
        this.node = node;
    }

    /** @type {(state: unknown, build: () => Part | Part[]) => void} */
    show(state, build) {
        const wanted = JSON.stringify([state]);
        if (wanted !== this.#shown) {
            this.#shown = wanted;
            const controls = () =>
                /** @type {HTMLElement[]} */ ([...this.node.querySelectorAll("a, button")]);
            const focused = controls().findIndex((control) => control.matches(":focus"));
            fill(this.node, build());
            controls()[focused]?.focus({ preventScroll: true });
        }
    }
}

/** Makes a control with its label. @type {(name: string, control: Element) => HTMLElement} */
export const field = (name, control) => element("label", { class: "field" }, name, control);

/** Hides a panel, and makes the button that shows it. @type {(text: string, panel: HTMLElement) => HTMLElement} */
export function toggleFor(text, panel) {
    const onclick = () => {
        panel.hidden = !panel.hidden;
        made.setAttribute("aria-expanded", String(!panel.hidden));
    };
    const made = element("button", { type: "button", "aria-expanded": "false", onclick }, text);
    panel.hidden = true;
    return made;
}

/** Makes the heading of a view, which also names the browser's tab. @param {string} text */
export function heading(text) {
    const made = element("h1", { tabindex: -1 });
    rename(made, text);
    return made;
}

/**
 * Gives a view's heading another text.
 * @param {HTMLHeadingElement} made
 * @param {string} text
 */
export function rename(made, text) {
    made.textContent = text;
    made.classList.toggle("long", text.length > 60);
    document.title = `${text} · ${NETWORK_NAME}`;
}

/**
 * Copies the text of an element, and says so on a button for a moment.
 * @param {Element} source
 * @param {Element} pressed
 */
export async function copyText(source, pressed) {
    const label = pressed.getAttribute("data-label") ?? pressed.textContent ?? "";
    pressed.setAttribute("data-label", label);
    // Browsers allow this only on https and on this machine; elsewhere the text is selected.
    const copied = navigator.clipboard?.writeText(source.textContent ?? "") ?? Promise.reject();
    pressed.textContent = await copied.then(
        () => "Copied",
        () => "Press Ctrl+C",
    );
    getSelection()?.selectAllChildren(source);
    setTimeout(() => pressed.replaceChildren(label), 2_500);
}

/**
 * Shows a share as a bar. The number must stand next to it as text.
 * @param {number} share from 0 to 1; more counts as 1
 */
export function bar(share) {
    const made = element("span", { class: "bar", "aria-hidden": "true" });
    made.style.setProperty("--share", String(Math.min(Math.max(share, 0), 1)));
    return made;
}

/**
 * @template {Element} Made
 * @param {Made} made
 * @param {Record<string, Setting>} settings
 * @param {(Part | Part[])[]} parts
 */
function configured(made, settings, parts) {
    for (const [name, value] of Object.entries(settings)) {
        if (typeof value === "function") {
            made.addEventListener(name.slice(2), value);
        } else if (value !== false && value !== null && value !== undefined) {
            made.setAttribute(name, value === true ? "" : String(value));
        }
    }
    made.append(...present(parts));
    return made;
}

/** @type {(parts: (Part | Part[])[]) => (Node | string)[]} */
function present(parts) {
    const kept = parts.flat().filter((part) => part !== null && part !== undefined && part !== false);
    return kept.map((part) => (typeof part === "number" ? String(part) : part));
}
