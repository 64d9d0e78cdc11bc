// The pictures that are chosen, dropped or pasted as prompts.

import { button, element, fill, span } from "./dom.js";
import { size } from "./format.js";

const TYPES = ["image/png", "image/jpeg", "image/webp"];
/** As for `sn17 make`. A photo that is too large for the host is scaled down when it is sent. */
const BYTES_MAX = 64 * 2 ** 20;

export class PictureChoice {
    /** @type {Map<File, HTMLElement>} */
    #items = new Map();
    #onChange;
    node = element("ul", { class: "chosen" });
    input = element("input", {
        id: "picture",
        type: "file",
        multiple: true,
        accept: TYPES.join(),
        class: "only-read",
    });

    /** @param {(objections: string[]) => void} onChange */
    constructor(onChange) {
        this.#onChange = onChange;
        this.input.onchange = () => {
            this.#add([...(this.input.files ?? [])]);
            this.input.value = "";
        };
    }

    get files() {
        return [...this.#items.keys()];
    }

    /** Takes pictures from anywhere on the page. @param {AbortSignal} signal */
    listen(signal) {
        /** @type {(event: Event, data: DataTransfer | null) => void} */
        const take = (event, data) => {
            if (data?.files.length) {
                event.preventDefault();
                this.#add([...data.files]);
            }
        };
        const paste = (/** @type {ClipboardEvent} */ event) => {
            // Spreadsheets copy a picture of the cells beside their text.
            const hasCells = /<table/i.test(event.clipboardData?.getData("text/html") ?? "");
            take(event, hasCells ? null : event.clipboardData);
        };
        document.addEventListener("paste", paste, { signal });
        document.addEventListener("dragover", (event) => event.preventDefault(), { signal });
        document.addEventListener("drop", (event) => take(event, event.dataTransfer), { signal });
    }

    /** @param {(File | undefined)[]} files */
    keepOnly(files) {
        for (const [file, item] of this.#items) {
            if (!files.includes(file)) {
                URL.revokeObjectURL(item.querySelector("img")?.src ?? "");
                item.remove();
                this.#items.delete(file);
            }
        }
    }

    /** @param {File[]} files */
    #add(files) {
        if (this.input.matches(":disabled")) {
            return;
        }
        const objections = [];
        for (const file of files) {
            if (!TYPES.includes(file.type)) {
                objections.push(
                    `${file.name} is no PNG, JPEG or WebP picture. If it is a list, paste its rows.`,
                );
            } else if (file.size > BYTES_MAX) {
                objections.push(
                    `${file.name} has ${size(file.size)}. A picture may have ${size(BYTES_MAX)}.`,
                );
            } else {
                this.#items.set(file, this.#item(file));
            }
        }
        fill(this.node, [...this.#items.values()]);
        this.#onChange(objections);
    }

    /** @param {File} file */
    #item(file) {
        const drop = () => {
            this.keepOnly(this.files.filter((other) => other !== file));
            this.#onChange([]);
            this.input.focus();
        };
        const remove = button("✕", drop, "quiet");
        remove.setAttribute("aria-label", `Remove ${file.name}`);
        const preview = element("img", { alt: "", loading: "lazy", src: URL.createObjectURL(file) });
        return element("li", {}, preview, span("", `${file.name}, ${size(file.size)}`), remove);
    }
}
