// Shows an object of Gaussian splats on a canvas, where people can turn it.

import { Camera } from "./viewer-camera.js";
import { addControls } from "./viewer-controls.js";
import { readMesh } from "./viewer-glb.js";
import { Renderer } from "./viewer-renderer.js";
import { OBJECT_SIZE } from "./viewer-scene.js";
import { Sorter } from "./viewer-sorter.js";

/** How long a whole turn takes when the object turns by itself. */
const TURN_MS = 20_000;
/** The longest step of that turn. Devices that need longer for a picture turn the object more slowly. */
const STEP_MS_MAX = 100;

/** Phones have more pixels than they can fill quickly. */
const PIXELS_MAX = matchMedia("(pointer: coarse)").matches ? 1e6 : 4e6;

const LABEL = "The object in 3D. Arrow keys turn it, plus and minus zoom, F shows it all, R resets the view.";

/**
 * @typedef {object} ViewerEvents
 * @property {() => void} [onFirstFrame] An object has appeared on the canvas.
 * @property {(isTurning: boolean) => void} [onTurning] The object starts to turn by itself, or stops.
 * @property {() => void} [onLost] The browser has taken the GPU away, and the viewer has ended.
 */

/** What viewers have in common that turn and zoom together. */
export class SharedView {
    camera = new Camera();
    /** @type {Set<Viewer>} */
    viewers = new Set();
    isTurning = !matchMedia("(prefers-reduced-motion: reduce)").matches;
    /** All viewers get the same time for a frame, so only the first one turns the camera. */
    frameTime = 0;
}

/**
 * The canvas takes its size from the page's styles, and the page shows around the object. The object turns by
 * itself until somebody moves it, or not at all if the user prefers reduced motion.
 */
export class Viewer {
    /** Of the mesh that was shown last. */
    triangles = 0;
    #canvas;
    #events;
    #renderer;
    #sorter;
    #view;
    #camera;
    /** The direction that the splats are sorted for. */
    #sortedFor = "";
    /** @type {[number, number]} As in `Scene`. */
    #placing = [0, 1];
    #hasObject = false;
    #isVisible = true;
    #frame = 0;
    #end = new AbortController();

    /** Whether this browser can show splats. */
    static isSupported() {
        const gl = document.createElement("canvas").getContext("webgl2");
        gl?.getExtension("WEBGL_lose_context")?.loseContext();
        return gl !== null;
    }

    /**
     * @param {HTMLCanvasElement} canvas which no other viewer has had
     * @param {ViewerEvents} [events]
     */
    constructor(canvas, events = {}, view = new SharedView()) {
        this.#canvas = canvas;
        this.#events = events;
        this.#renderer = new Renderer(canvas);
        this.#sorter = new Sorter();
        this.#view = view;
        this.#camera = view.camera;
        view.viewers.add(this);

        canvas.tabIndex = 0;
        if (!canvas.hasAttribute("aria-label")) {
            canvas.setAttribute("aria-label", LABEL);
            // With this role, screen readers leave the keys to the viewer.
            canvas.setAttribute("role", "application");
        }
        const { signal } = this.#end;
        canvas.addEventListener("webglcontextlost", () => this.#lose(), { signal });
        addControls(canvas, this.#camera, () => this.#moved(), signal);
        // At once, before the page is painted: until it is drawn anew, a canvas of another size is distorted.
        new ResizeObserver(() => this.#draw()).observe(canvas);
        new IntersectionObserver((entries) => {
            this.#isVisible = entries.at(-1)?.isIntersecting ?? true;
            this.#drawSoon();
        }).observe(canvas);
    }

    /**
     * Shows the object in a file. The view stays as it is, so that two objects can be compared.
     *
     * @param {ArrayBuffer} file the content of an SPZ file without its zstd layer
     * @throws {Error} with a message for people
     */
    async show(file) {
        const { forward } = this.#camera.axes();
        const { count, texels, middle, placing, order } = await this.#sorter.read(file, forward);
        this.#renderer.setSplats(count, texels);
        this.#renderer.setOrder(order);
        this.#renderer.showsMesh = false;
        this.#placing = placing;
        this.#sortedFor = String(forward);
        this.#camera.objectMiddle = middle;
        this.#hasObject = true;
        this.#draw();
        this.#events.onFirstFrame?.();
        this.#drawSoon();
    }

    /**
     * Shows the mesh of the splats in their place, from the same view.
     *
     * @param {ArrayBuffer} file the content of their `mesh.glb`
     */
    async showMesh(file) {
        const mesh = await readMesh(file, this.#placing);
        for (const { material } of mesh.parts) {
            // Its texture has the light.
            material.isUnlit = true;
        }
        this.#setMesh(mesh);
    }

    /** Shows a source mesh, whatever its size and place. It needs no splats. @param {ArrayBuffer} file */
    async showOriginal(file) {
        const mesh = await readMesh(file, OBJECT_SIZE);
        this.#end.signal.throwIfAborted();
        this.#camera.objectMiddle = [0, 0, 0];
        this.#hasObject = true;
        this.#setMesh(mesh);
        this.#draw();
        this.#events.onFirstFrame?.();
    }

    /** @type {Renderer["setMesh"]} */
    #setMesh(mesh) {
        this.triangles = mesh.triangles;
        this.#renderer.setMesh(mesh);
        this.#renderer.showsMesh = true;
        this.#renderer.meshLook = 0;
        this.#drawSoon();
    }

    /** @param {number} look 0 textured, 1 untextured, 2 wireframe */
    setMeshLook(look) {
        if (look !== this.#renderer.meshLook) {
            this.#renderer.meshLook = look;
            this.#drawSoon();
        }
    }

    /** Goes back from the mesh to the splats. */
    showSplats() {
        this.#renderer.showsMesh = false;
        this.#drawSoon();
    }

    get showsMesh() {
        return this.#renderer.showsMesh;
    }

    /** The angles in degrees and the distance, as `sn17 render` takes them. */
    getView() {
        const { azimuth, elevation, distance } = this.#camera;
        return { azimuth, elevation, distance };
    }

    /** @param {{ azimuth?: number, elevation?: number, distance?: number }} view */
    setView(view) {
        Object.assign(this.#camera, view);
        this.#moved();
    }

    /** Shows the whole object from the same side. */
    frame() {
        this.#camera.frame();
        this.#moved();
    }

    /** Goes back to the first view. */
    reset() {
        this.#camera.reset();
        this.#moved();
    }

    /** Makes the object turn by itself until somebody moves it. */
    startTurning() {
        this.#setTurning(true);
    }

    stopTurning() {
        this.#setTurning(false);
    }

    /**
     * The object as it is seen now, on white, in a file.
     *
     * @param {number} width pixels
     * @param {number} height pixels
     * @returns {Promise<Blob>}
     */
    async toPng(width, height) {
        if (!this.showsMesh) {
            await this.#sort();
        }
        this.#renderer.draw(this.#camera, width, height, { isOnWhite: true });
        /** @type {Promise<Blob | null>} */
        const copied = new Promise((resolve) => this.#canvas.toBlob(resolve));
        // The page never shows that picture: before it is painted again, the canvas is as it was.
        this.#draw();
        const png = await copied;
        if (png === null) {
            throw new Error(`${width} × ${height} pixels are too many for this browser.`);
        }
        return png;
    }

    /** Ends the viewer and frees its memory. */
    dispose() {
        this.#hasObject = false;
        this.#view.viewers.delete(this);
        this.#end.abort();
        this.#sorter.end();
        this.#renderer.dispose();
    }

    #lose() {
        this.dispose();
        this.#events.onLost?.();
    }

    /** Somebody has chosen a view. */
    #moved() {
        this.#setTurning(false);
        this.#drawAllSoon();
    }

    /** @param {boolean} isTurning */
    #setTurning(isTurning) {
        if (this.#view.isTurning !== isTurning) {
            this.#view.isTurning = isTurning;
            this.#events.onTurning?.(isTurning);
            this.#drawAllSoon();
        }
    }

    #drawAllSoon() {
        for (const viewer of this.#view.viewers) {
            viewer.#drawSoon();
        }
    }

    /** Draws once before the page is painted next, however often it is called. */
    #drawSoon() {
        if (this.#frame === 0 && this.#hasObject && this.#isVisible) {
            this.#frame = requestAnimationFrame((time) => this.#drawFrame(time));
        }
    }

    /** @param {number} time milliseconds */
    #drawFrame(time) {
        this.#frame = 0;
        if (this.#view.isTurning) {
            this.#camera.turn((360 * Math.min(time - this.#view.frameTime, STEP_MS_MAX)) / TURN_MS, 0);
            this.#drawSoon();
        }
        this.#view.frameTime = time;
        // While the worker sorts, the order of an earlier view has to do.
        const isSorted = String(this.#camera.axes().forward) === this.#sortedFor;
        if (!isSorted && !this.showsMesh && !this.#sorter.isBusy) {
            void this.#sort().then(() => this.#drawSoon());
        }
        this.#draw();
    }

    async #sort() {
        const { forward } = this.#camera.axes();
        this.#sortedFor = String(forward);
        this.#renderer.setOrder(await this.#sorter.sort(forward));
    }

    #draw() {
        if (!this.#hasObject) {
            return;
        }
        const { clientWidth, clientHeight } = this.#canvas;
        const density = Math.min(devicePixelRatio, Math.sqrt(PIXELS_MAX / (clientWidth * clientHeight)));
        const [width, height] = [Math.round(density * clientWidth), Math.round(density * clientHeight)];
        // A canvas that the page hides has no size.
        this.#renderer.draw(this.#camera, Math.max(width, 1), Math.max(height, 1), { isOnWhite: false });
    }
}
