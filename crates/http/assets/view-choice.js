// The named views of one object, chosen in the request form.

import { aside, block, button, element, span } from "./dom.js";
import { IMAGE_TYPES, objectionTo } from "./picture-choice.js";

export const VIEW_TITLES = { front: "Front", left: "Left", back: "Back", right: "Right" };

export class ViewChoice {
    /** @type {Record<string, File>} */
    files = {};
    /** @type {Map<string, HTMLElement>} */
    #slots = new Map();
    #hint = aside();
    #onChange;

    /** @param {(objections: string[]) => void} onChange */
    constructor(onChange) {
        this.#onChange = onChange;
        for (const [view, title] of Object.entries(VIEW_TITLES)) {
            this.#slots.set(view, this.#slot(view, title));
        }
        this.#hint.classList.add("small");
        this.node = block("stack views-panel", block("view-slots", [...this.#slots.values()]), this.#hint);
    }

    get isEmpty() {
        return Object.keys(this.files).length === 0;
    }

    /** Returns whether any of the generators uses views. @param {import("./account.js").Generator[]} generators */
    describe(generators) {
        const names = generators
            .filter((generator) => generator.views?.length)
            .map((generator) => generator.name);
        const takers =
            names.length > 0
                ? `Views go to ${names.join(", ")}.`
                : "None of the chosen generators uses views.";
        this.#hint.textContent = `Images of one object. Only the front is required. ${takers}`;
        return names.length > 0;
    }

    clear() {
        for (const view of this.#slots.keys()) {
            this.#set(view, undefined);
        }
    }

    /** @type {(view: string, title: string) => HTMLElement} */
    #slot(view, title) {
        const input = element("input", {
            id: `view-${view}`,
            type: "file",
            accept: IMAGE_TYPES.join(),
            class: "only-read",
        });
        input.onchange = () => {
            this.#choose(view, input.files?.[0]);
            input.value = "";
        };
        const drop = () => {
            this.#choose(view, undefined);
            input.focus();
        };
        const remove = button("✕", drop, "quiet");
        remove.setAttribute("aria-label", `Remove the ${view} view`);
        remove.hidden = true;
        const ondrop = (/** @type {DragEvent} */ event) => {
            event.preventDefault();
            event.stopPropagation();
            this.#choose(view, event.dataTransfer?.files[0]);
        };
        const label = element(
            "label",
            { for: input.id, class: "plate" },
            element("img", { alt: "" }),
            span("label", title),
        );
        return element("div", { ondrop }, input, label, remove);
    }

    /** @type {(view: string, file: File | undefined) => void} */
    #choose(view, file) {
        const objection = file && objectionTo(file);
        if (!objection) {
            this.#set(view, file);
        }
        this.#onChange(objection ? [objection] : []);
    }

    /** @type {(view: string, file: File | undefined) => void} */
    #set(view, file) {
        const slot = this.#slots.get(view);
        const image = slot?.querySelector("img");
        URL.revokeObjectURL(image?.src ?? "");
        slot?.querySelector("button")?.toggleAttribute("hidden", !file);
        if (file) {
            this.files[view] = file;
            image?.setAttribute("src", URL.createObjectURL(file));
        } else {
            delete this.files[view];
            image?.removeAttribute("src");
        }
    }
}
