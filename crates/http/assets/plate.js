// The place of one object: its splats or its mesh, or its picture until they are loaded or where they cannot be.

import { Problem } from "./api.js";
import { block, element } from "./dom.js";
import { MAKING } from "./mesh-file.js";
import { showSource } from "./source-mesh.js";

/** @typedef {import("./viewer.js").Viewer} Viewer */
/** @typedef {() => Promise<ArrayBuffer>} Load */
/**
 * @typedef {object} Exhibit
 * @property {string} name tells its files from others
 * @property {string} words what it is, for those who cannot see it
 * @property {(image: HTMLImageElement) => unknown} [showPicture]
 * @property {Load} [splats]
 * @property {import("./api.js").Original & { load: (path: string) => Promise<Blob> }} [original] its source mesh
 * @property {Load} [mesh] the one that is made from its splats
 * @property {string} [onlyPicture] why it is not to be turned
 */
/** The usual form is a generator's own mesh, or else the splats. @typedef {"usual" | "splats" | "mesh"} Form */

export class Plate {
    #image = element("img", { alt: "" });
    node = block("plate stage", this.#image);
    /** @type {Viewer | undefined} */
    viewer;
    /** @type {"picture" | "splats" | "mesh" | "original" | "preview"} */
    shows = "picture";
    /** @type {{ cause: string } | undefined} Set while splats or their mesh stand in for a source mesh. */
    substitution;
    isLoading = false;
    /** What it waits for, or what went wrong. */
    notice = "";
    #wanted = { name: "", form: "" };
    /** Whose splats the viewer holds. */
    #splatsOf = "";
    #loading = new AbortController();
    /** The viewer takes one file after the other, so that the last one is what stays. */
    #queue = Promise.resolve();
    #open;
    #onChange;

    /**
     * @param {(place: HTMLElement, onLost: () => void) => Viewer} open
     * @param {() => void} onChange
     */
    constructor(open, onChange) {
        this.#open = open;
        this.#onChange = onChange;
    }

    /** @type {(exhibit: Exhibit, form: Form) => void} */
    show(exhibit, form) {
        const isAnother = exhibit.name !== this.#wanted.name;
        const isSame = !isAnother && form === this.#wanted.form;
        this.#wanted = { name: exhibit.name, form: exhibit.onlyPicture ? "" : form };
        if (isAnother) {
            this.shows = "picture";
            this.#image.removeAttribute("src");
        }
        this.#image.alt = exhibit.showPicture ? exhibit.words : "";
        exhibit.showPicture?.(this.#image);
        if (exhibit.onlyPicture) {
            this.close(exhibit.onlyPicture);
        } else if (!isSame) {
            this.#loading.abort();
            this.#loading = new AbortController();
            void this.#load(exhibit, form, this.#loading.signal);
        }
    }

    /** Goes back to the picture, and frees the WebGL context. */
    close(notice = "") {
        this.#loading.abort();
        this.viewer?.dispose();
        this.viewer = undefined;
        this.node.querySelector("canvas")?.remove();
        this.#queue = Promise.resolve();
        this.#splatsOf = "";
        this.shows = "picture";
        this.substitution = undefined;
        this.isLoading = false;
        this.#report(notice);
    }

    /** @type {(exhibit: Exhibit, form: Form, signal: AbortSignal) => Promise<void>} */
    async #load(exhibit, form, signal) {
        let trouble = "";
        this.isLoading = true;
        try {
            await this.#draw(exhibit, form, signal);
        } catch (error) {
            trouble = error instanceof Problem ? error.message : "That cannot be shown in 3D here.";
        }
        if (!signal.aborted) {
            // So that asking for it again tries again.
            this.#wanted.form = trouble ? "" : form;
            this.isLoading = false;
            this.#report(trouble);
        }
    }

    /** @type {(exhibit: Exhibit, form: Form, signal: AbortSignal) => Promise<void>} */
    async #draw({ name, splats, original, mesh }, form, signal) {
        this.substitution = undefined;
        if (original && form !== "splats") {
            let cause = "It has not arrived yet.";
            try {
                if (original.ready) {
                    return await this.#drawSource(original, signal);
                }
            } catch (error) {
                signal.throwIfAborted();
                cause = error instanceof Problem ? error.message : "The viewer cannot read it.";
            }
            this.substitution = { cause };
        }
        if (this.#splatsOf === name) {
            await this.#present("splats", signal, (viewer) => viewer.showSplats());
        } else if (splats) {
            this.#report("Loading…");
            this.#splatsOf = "";
            const file = await splats();
            await this.#present("splats", signal, (viewer) => viewer.show(file));
            this.#splatsOf = name;
        }
        // It takes its size and place from the splats.
        if (mesh && form === "mesh") {
            this.#report(MAKING);
            const file = await mesh();
            await this.#present("mesh", signal, (viewer) => viewer.showMesh(file));
        }
    }

    /** @type {(original: NonNullable<Exhibit["original"]>, signal: AbortSignal) => Promise<void>} */
    async #drawSource(original, signal) {
        const show = async (/** @type {string} */ path) => {
            const isPreview = path !== original.glb;
            this.#report(isPreview ? "Loading a preview…" : "Loading…");
            const file = await (await original.load(path)).arrayBuffer();
            await this.#present(isPreview ? "preview" : "original", signal, (viewer) =>
                viewer.showOriginal(file),
            );
        };
        await showSource(original, show, signal);
    }

    /** @type {(shows: Plate["shows"], signal: AbortSignal, action: (viewer: Viewer) => unknown) => Promise<void>} */
    #present(shows, signal, action) {
        const onLost = () =>
            this.close("The browser has stopped drawing. Reload the page to turn the object.");
        const done = this.#queue.then(async () => {
            signal.throwIfAborted();
            this.viewer ??= this.#open(this.node, onLost);
            await action(this.viewer);
            signal.throwIfAborted();
            this.shows = shows;
        });
        this.#queue = done.catch(() => {});
        return done;
    }

    /** @param {string} notice */
    #report(notice) {
        this.notice = notice;
        this.node.classList.toggle("live", this.shows !== "picture");
        this.#onChange();
    }
}
