// The images and the list file that are chosen, dropped or pasted.

import { button, element, fill, span } from "./dom.js";
import { size } from "./format.js";

export const IMAGE_TYPES = ["image/png", "image/jpeg", "image/webp"];
/** For the file picker. The server decides what it can read. */
const LIST_EXTENSIONS = [".csv", ".tsv", ".tab", ".txt", ".md", ".xlsx", ".xlsm"];
/** As for `sn17 make`. A photo that is too large for the host is scaled down when it is sent. */
const BYTES_MAX = 64 * 2 ** 20;

/** Why a file cannot be an image prompt. Empty if it can. @param {File} file */
export function objectionTo(file) {
    if (!IMAGE_TYPES.includes(file.type)) {
        return `${file.name} is not a PNG, JPEG or WebP image.`;
    }
    return file.size > BYTES_MAX
        ? `${file.name} is ${size(file.size)}, and the limit for an image is ${size(BYTES_MAX)}. Scale the image down.`
        : "";
}

export class PictureChoice {
    /** @type {Map<File, HTMLElement>} */
    #items = new Map();
    #onChange;
    #imageInput = this.#fileInput("picture", IMAGE_TYPES);
    node = element("ul", { class: "chosen" });
    pickers = [
        this.#imageInput,
        element("label", { for: "picture", class: "button" }, "Images"),
        this.#fileInput("list", [...LIST_EXTENSIONS, ...IMAGE_TYPES]),
        element("label", { for: "list", class: "button" }, "List file"),
    ];

    /** @param {(objections: string[], isListNew: boolean) => void} onChange */
    constructor(onChange) {
        this.#onChange = onChange;
    }

    get images() {
        return [...this.#items.keys()].filter((file) => !isList(file));
    }

    get list() {
        return [...this.#items.keys()].find(isList);
    }

    /** Takes files from anywhere on the page. @param {AbortSignal} signal */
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

    clear() {
        for (const file of this.#items.keys()) {
            this.#remove(file);
        }
    }

    /** @type {(id: string, types: string[]) => HTMLInputElement} */
    #fileInput(id, types) {
        const input = element("input", {
            id,
            type: "file",
            multiple: true,
            accept: types.join(),
            class: "only-read",
        });
        input.onchange = () => {
            this.#add([...(input.files ?? [])]);
            input.value = "";
        };
        return input;
    }

    /** @param {File} file */
    #remove(file) {
        const item = this.#items.get(file);
        URL.revokeObjectURL(item?.querySelector("img")?.src ?? "");
        item?.remove();
        this.#items.delete(file);
    }

    /** @param {File[]} files */
    #add(files) {
        if (this.#imageInput.matches(":disabled")) {
            return;
        }
        const [list, ...otherLists] = files.filter(isList);
        const images = files.filter((file) => !isList(file));
        if (list && this.list) {
            this.#remove(this.list);
        }
        for (const file of [list, ...images.filter((image) => !objectionTo(image))]) {
            if (file) {
                this.#items.set(file, this.#item(file));
            }
        }
        fill(this.node, [...this.#items.values()]);
        const surplus = otherLists.map((file) => `${file.name} is left out: send one list at a time.`);
        this.#onChange([...images.map(objectionTo).filter(Boolean), ...surplus], list !== undefined);
    }

    /** @param {File} file */
    #item(file) {
        const drop = () => {
            this.#remove(file);
            this.#onChange([], false);
            this.#imageInput.focus();
        };
        const remove = button("✕", drop, "quiet");
        remove.setAttribute("aria-label", `Remove ${file.name}`);
        const preview = isList(file)
            ? span("label", "List")
            : element("img", { alt: "", loading: "lazy", src: URL.createObjectURL(file) });
        return element("li", {}, preview, span("", `${file.name}, ${size(file.size)}`), remove);
    }
}

/** Browsers know no media type for some images. @param {File} file */
function isList(file) {
    return !file.type.startsWith("image/") && !/\.(heic|heif|psd|tga|exr)$/i.test(file.name);
}
