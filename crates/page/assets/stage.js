// Shows one object large: its splats or its mesh to turn and zoom, or its turning picture until they are loaded or where
// they cannot be.

import { call, Problem } from "./api.js";
import { block, button, element } from "./dom.js";
import { MAKING } from "./mesh-file.js";
import { meshLooks } from "./mesh-tools.js";
import { shortAddress } from "./parts.js";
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
        /** The name of the splats that are shown or being loaded. */
        this.splats = "";
        /** @type {(() => Promise<Response>) | null | undefined} Fetches their mesh, if they have one. */
        this.fetchMesh = null;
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
     * @param {import("./api.js").Result | undefined} result
     * @param {boolean} isOpen whether results can still come
     * @param {(path: string) => Promise<Response>} fetchMesh
     */
    show(result, isOpen, fetchMesh) {
        this.plate.classList.toggle("working", isOpen && !result);
        if (result) {
            const picture = isCalm ? result.pictures.front : result.pictures.turntable;
            this.showPicture(picture, `What miner ${result.uid ?? shortAddress(result.hotkey)} made`);
        }
        const [splats, mesh] = [result?.splats?.unpacked ?? "", result?.meshes?.glb];
        this.fetchMesh = mesh ? () => fetchMesh(mesh) : null;
        if (result && isOpen) {
            this.hint.textContent = "You can turn it yourself once all miners are done.";
        }
        void this.showSplats(splats, async () => (await call(splats, { signal: this.signal })).arrayBuffer());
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
        if (name === this.splats) {
            return;
        }
        this.splats = name;
        if (!Viewer.isSupported()) {
            return this.hideViewer("This browser has no WebGL 2, so it shows pictures only.");
        }
        this.hideViewer("Loading the splats…");
        try {
            const splats = await load();
            if (this.isShowing(name)) {
                this.viewer ??= this.open();
                await this.viewer.show(splats);
            }
        } catch (error) {
            if (this.isShowing(name)) {
                console.warn(error);
                this.hideViewer("The splats cannot be shown here, only their picture.");
            }
        }
    }

    /** @param {string} name */
    isShowing(name) {
        return name === this.splats && !this.signal.aborted;
    }

    /** Goes from the splats to their mesh, or back. */
    async switchKind() {
        const name = this.splats;
        let hint = this.usage;
        try {
            if (this.viewer?.showsMesh) {
                this.viewer.showSplats();
            } else {
                this.hint.textContent = MAKING;
                const mesh = await (await this.fetchMesh?.())?.arrayBuffer();
                if (mesh && this.isShowing(name)) {
                    await this.viewer?.showMesh(mesh);
                }
            }
        } catch (error) {
            hint = error instanceof Problem ? error.message : "The mesh cannot be shown here.";
        }
        if (this.isShowing(name)) {
            this.hint.replaceChildren(...(this.viewer?.showsMesh ? meshLooks(this.viewer) : [hint]));
            this.kind.textContent = this.viewer?.showsMesh ? "Show splats" : "Show mesh";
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
            this.plate.classList.add("live");
            this.tools.hidden = false;
            this.kind.hidden = !this.fetchMesh;
            this.kind.textContent = "Show mesh";
            this.hint.textContent = this.usage;
            this.setTurning(!isCalm);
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
