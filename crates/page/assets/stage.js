// Shows one object large: its splats or its mesh to turn and zoom, or its turning picture until they are loaded or where
// they cannot be.

import { call, hasEnded, Problem } from "./api.js";
import { block, button, element } from "./dom.js";
import { MAKING } from "./mesh-file.js";
import { meshLooks } from "./mesh-tools.js";
import { makerName } from "./parts.js";
import { Viewer } from "./viewer.js";
import { letPageScroll } from "./viewer-scrolling.js";

/** Whether the user wants things to stand still. */
export const isCalm = matchMedia("(prefers-reduced-motion: reduce)").matches;

/** From here, objects with a wide base are seen whole too. */
const DISTANCE = 2.7;

/** The large place for the chosen object. */
export class Stage {
    /**
     * @param {import("./api.js").Pictures} pictures
     * @param {AbortSignal} signal ends the view
     * @param {{ letsPageScroll?: boolean }} [options] for objects that the user has not asked for: they leave the wheel to
     *     the page until they are clicked, and each is first seen whole
     */
    constructor(pictures, signal, { letsPageScroll = false } = {}) {
        this.pictures = pictures;
        this.signal = signal;
        this.letsPageScroll = letsPageScroll;
        /** @type {Viewer | null} */
        this.viewer = null;
        /** The name of the object that is shown or being loaded. */
        this.shown = "";
        /** @type {(() => Promise<Response>) | null | undefined} Fetches their mesh, if they have one. */
        this.fetchMesh = null;
        /** @type {(() => Promise<ArrayBuffer>) | null} Fetches the splats, while a generator's own mesh stands for them. */
        this.fetchSplats = null;
        this.hasOriginal = false;
        /** The viewer takes one file after the other, so that the last choice is what stays. */
        this.queue = Promise.resolve();
        this.isTurning = false;
        const hasMouse = matchMedia("(hover: hover)").matches;
        /** How the object is moved. */
        this.usage = hasMouse ? "Drag to turn, scroll to zoom" : "Drag to turn, pinch to zoom";
        this.image = element("img", { alt: "" });
        this.plate = block("plate stage", this.image);
        this.hint = element("p");
        this.turn = button("", () => this.setTurning(!this.isTurning), "quiet");
        this.kind = button("", () => this.switchKind(), "quiet");
        const reset = !letsPageScroll && button("Reset view", () => this.viewer?.reset(), "quiet");
        this.tools = element("div", { hidden: true }, this.kind, this.turn, reset);
        const foot = block("section-head soft", this.hint, this.tools);
        this.node = element("div", {}, this.plate, foot);
        signal.addEventListener("abort", () => this.viewer?.dispose());
    }

    /**
     * Shows a result, or that there is none yet.
     * @param {import("./api.js").Task} task
     * @param {import("./api.js").Result | undefined} result
     * @param {(path: string) => Promise<Response>} fetchMesh
     */
    show(task, result, fetchMesh) {
        this.plate.classList.toggle("working", !hasEnded(task) && !result);
        if (!result) {
            return;
        }
        const picture = isCalm ? result.pictures.front : result.pictures.turntable;
        this.showPicture(picture, `What ${makerName(result.hotkey, result.uid)} made`);
        const { splats, meshes } = result;
        if (!splats) {
            return this.hideViewer("You can turn it yourself once the task has ended.");
        }
        const original = task.originals?.[result.hotkey];
        const name = original?.ready ? original.glb : splats.unpacked;
        if (name === this.shown) {
            return;
        }
        const { signal } = this;
        const ourMesh = meshes && (() => fetchMesh(meshes.glb));
        const loadSplats = async () => (await call(splats.unpacked, { signal })).arrayBuffer();
        const withoutOriginal = () => {
            this.hasOriginal = false;
            this.fetchMesh = ourMesh;
            this.fetchSplats = null;
            this.shown = "";
            return this.showSplats(name, loadSplats);
        };
        if (!original?.ready || !Viewer.isSupported()) {
            return void withoutOriginal();
        }
        this.shown = name;
        this.hasOriginal = true;
        this.fetchMesh = () => call(`${name}?direct=1`, { signal });
        this.fetchSplats = loadSplats;
        this.hideViewer("Loading the generator's mesh…");
        this.showMesh(name).catch((error) => {
            if (this.isShowing(name)) {
                console.warn(error);
                void withoutOriginal();
            }
        });
    }

    /** @param {string} name */
    async showMesh(name) {
        const mesh = await (await this.fetchMesh?.())?.arrayBuffer();
        if (mesh) {
            await this.present(name, (viewer) =>
                this.hasOriginal ? viewer.showOriginal(mesh) : viewer.showMesh(mesh),
            );
        }
    }

    /** @type {(name: string, action: (viewer: Viewer) => unknown) => Promise<void>} */
    present(name, action) {
        const done = this.queue.then(async () => {
            if (this.isShowing(name)) {
                this.viewer ??= this.open();
                await action(this.viewer);
            }
            if (this.isShowing(name)) {
                this.reveal();
            }
        });
        this.queue = done.catch(() => {});
        return done;
    }

    reveal() {
        const { viewer } = this;
        if (!viewer) {
            return;
        }
        if (this.tools.hidden) {
            this.setTurning(!isCalm);
        }
        this.plate.classList.add("live");
        this.tools.hidden = false;
        this.kind.hidden = !this.fetchMesh;
        this.kind.textContent = viewer.showsMesh ? "Show splats" : "Show mesh";
        const whose = this.hasOriginal ? "Own mesh, " : "";
        this.hint.replaceChildren(...(viewer.showsMesh ? [whose, ...meshLooks(viewer)] : [this.usage]));
    }

    /**
     * Sets the picture that is seen while no splats are.
     * @param {string} path
     * @param {string} words what it shows
     */
    showPicture(path, words) {
        if (this.image.dataset.path !== path) {
            this.image.alt = words;
            void this.pictures.show(this.image, path);
        }
    }

    /**
     * @param {string} name tells these splats from others
     * @param {() => Promise<ArrayBuffer>} load
     */
    async showSplats(name, load) {
        if (name === this.shown) {
            return;
        }
        this.shown = name;
        if (!Viewer.isSupported()) {
            return this.hideViewer("This browser has no WebGL 2, so it shows pictures only.");
        }
        this.hideViewer("Loading the splats…");
        try {
            const splats = await load();
            await this.present(name, (viewer) => viewer.show(splats));
        } catch (error) {
            if (this.isShowing(name)) {
                console.warn(error);
                this.hideViewer("The splats cannot be shown here, only their picture.");
            }
        }
    }

    /** @param {string} name */
    isShowing(name) {
        return name === this.shown && !this.signal.aborted;
    }

    /** Goes from the splats to their mesh, or back. */
    async switchKind() {
        const name = this.shown;
        try {
            if (this.viewer?.showsMesh) {
                const splats = await this.fetchSplats?.();
                await this.present(name, (viewer) => (splats ? viewer.show(splats) : viewer.showSplats()));
            } else {
                this.hint.textContent = this.hasOriginal ? "Loading…" : MAKING;
                await this.showMesh(name);
            }
        } catch (error) {
            if (this.isShowing(name)) {
                this.hint.textContent =
                    error instanceof Problem ? error.message : "That cannot be shown here.";
            }
        }
    }

    open() {
        const label = "The object. Arrow keys turn it, plus and minus zoom.";
        const canvas = element("canvas", { tabindex: 0, role: "img", "aria-label": label });
        this.plate.append(canvas);
        const onLost = () => {
            this.viewer = null;
            canvas.remove();
            this.hideViewer("The browser has stopped drawing. Load the page again to turn the object.");
        };
        const onFirstFrame = () => {
            if (this.letsPageScroll) {
                viewer.frame();
                viewer.setView({ distance: DISTANCE });
            }
        };
        const viewer = new Viewer(canvas, { onLost, onFirstFrame, onTurning: (is) => this.setTurning(is) });
        const onHint = (/** @type {string} */ usage) => {
            this.usage = usage;
            if (!this.tools.hidden) {
                this.hint.textContent = usage;
            }
        };
        if (this.letsPageScroll) {
            letPageScroll(this.plate, canvas, onHint, this.signal);
        }
        return viewer;
    }

    /** Goes back to the picture. @param {string} hint */
    hideViewer(hint) {
        this.plate.classList.remove("live");
        this.tools.hidden = true;
        this.hint.textContent = hint;
    }

    /** @param {boolean} isTurning */
    setTurning(isTurning) {
        this.isTurning = isTurning;
        this.turn.textContent = isTurning ? "Stop turning" : "Turn";
        if (isTurning) {
            this.viewer?.startTurning();
        } else {
            this.viewer?.stopTurning();
        }
    }
}
