// Shows one object, or several side by side that turn and zoom together.

import { arrange, block, button, element, Slot } from "./dom.js";
import { count } from "./format.js";
import { lookChoice } from "./mesh-tools.js";
import { Plate } from "./plate.js";
import { SharedView, Viewer } from "./viewer.js";
import { letPageScroll } from "./viewer-scrolling.js";

/** @typedef {import("./plate.js").Exhibit & { caption?: HTMLElement }} Exhibit */
/**
 * @typedef {object} StageOptions
 * @property {boolean} [letsPageScroll] for objects that the user has not asked for: they leave the wheel to the page until
 *     they are clicked, and each is first seen whole
 * @property {boolean} [isBlind] it tells nothing about the files, and leaves the keys to its view
 * @property {() => void} [onSettled] nothing is being loaded any more
 */

/** Whether the user wants things to stand still. */
export const isCalm = matchMedia("(prefers-reduced-motion: reduce)").matches;
export const CAN_DRAW = Viewer.isSupported();
/** Each takes a WebGL context. Beyond eight of those, a phone's browser ends the oldest. */
export const VIEWERS_MAX = 6;

/** From here, objects with a wide base are seen whole too. */
const DISTANCE = 2.7;

export class Stage {
    view = new SharedView();
    /** @type {Exhibit[]} */
    #exhibits = [];
    /** @type {{ plate: Plate, node: HTMLElement }[]} Later objects reuse them, and so their contexts. */
    #places = [];
    /** @type {import("./plate.js").Form} */
    #form = "usual";
    #usage = `Drag to turn, ${matchMedia("(hover: hover)").matches ? "scroll" : "pinch"} to zoom`;
    #isArranging = false;
    #empty = block("plate stage working");
    #hint = new Slot(element("p"));
    #caveats = element("p", { class: "caveats", role: "note", hidden: true });
    #look = lookChoice(() => this.#refresh());
    #turn = button(
        "",
        () => this.#viewers()[0]?.[this.view.isTurning ? "stopTurning" : "startTurning"](),
        "quiet",
    );
    #switch = button("", () => this.#switchForm(), "quiet");
    #reset = button("Reset view", () => this.#viewers()[0]?.reset(), "quiet");
    #signal;
    #options;
    lineup = block("lineup");
    tools = element("div", { hidden: true }, this.#switch, this.#turn, this.#reset);
    node = element(
        "div",
        {},
        this.lineup,
        this.#caveats,
        block("section-head soft stage-foot", this.#hint.node, this.tools),
    );

    /**
     * @param {AbortSignal} signal ends the view
     * @param {StageOptions} [options]
     */
    constructor(signal, options = {}) {
        this.#signal = signal;
        this.#options = options;
        this.#reset.hidden = Boolean(options.letsPageScroll);
        this.show([]);
        signal.addEventListener("abort", () => this.#closeFrom(0));
    }

    /** Without any, it shows an empty plate. @param {Exhibit[]} exhibits */
    show(exhibits) {
        if (this.#signal.aborted) {
            return;
        }
        this.#exhibits = exhibits;
        this.#isArranging = true;
        this.#closeFrom(exhibits.length);
        const nodes = exhibits.map((exhibit, index) => {
            const { plate, node } = this.#places[index] ?? this.#addPlace();
            const onlyPicture = CAN_DRAW
                ? exhibit.onlyPicture
                : "This browser has no WebGL 2, so it shows images only.";
            plate.show({ ...exhibit, onlyPicture }, this.#form);
            arrange(node, exhibit.caption ? [plate.node, exhibit.caption] : [plate.node]);
            return node;
        });
        arrange(this.lineup, nodes.length > 0 ? nodes : [this.#empty]);
        this.lineup.dataset.count = String(nodes.length);
        this.#isArranging = false;
        this.#refresh();
    }

    /** @param {(camera: SharedView["camera"]) => void} move */
    moveCamera(move) {
        move(this.view.camera);
        this.#viewers()[0]?.setView({});
    }

    #viewers() {
        return [...this.view.viewers];
    }

    #addPlace() {
        const plate = new Plate(
            (node, onLost) => this.#open(node, onLost),
            () => this.#refresh(),
        );
        const place = { plate, node: block("exhibit") };
        this.#places.push(place);
        return place;
    }

    /** @param {number} index */
    #closeFrom(index) {
        for (const { plate } of this.#places.splice(index)) {
            plate.close();
        }
    }

    #meshes() {
        return this.#places
            .map(({ plate }) => plate)
            .filter(({ shows }) => shows !== "picture" && shows !== "splats");
    }

    #switchForm() {
        this.#form = this.#meshes().length > 0 ? "splats" : "mesh";
        this.show(this.#exhibits);
    }

    #refresh() {
        if (this.#isArranging || this.#signal.aborted) {
            return;
        }
        const plates = this.#places.map(({ plate }) => plate);
        const meshes = this.#meshes();
        for (const { viewer } of meshes) {
            viewer?.setMeshLook(this.#look.selectedIndex);
        }
        this.tools.hidden = this.view.viewers.size === 0;
        this.#turn.textContent = this.view.isTurning ? "Stop turning" : "Turn";
        this.#switch.hidden = !this.#exhibits.some((exhibit) => exhibit.mesh);
        this.#switch.textContent = meshes.length > 0 ? "Show splats" : "Show mesh";
        const words = plates.find((plate) => plate.notice)?.notice ?? this.#about(meshes);
        const caveats = this.#caveatsOf(plates);
        this.#caveats.hidden = caveats === "";
        this.#caveats.textContent = caveats;
        this.#hint.show([words, meshes.length > 0], () => [words, " ", meshes.length > 0 && this.#look]);
        if (plates.length > 0 && !plates.some((plate) => plate.isLoading)) {
            this.#options.onSettled?.();
        }
    }

    /** @param {Plate[]} meshes */
    #about(meshes) {
        if (meshes.length === 0 || this.#options.isBlind) {
            return this.tools.hidden ? "" : this.#usage;
        }
        const source = meshes.length > 1 ? "Source meshes, " : "Source mesh, ";
        const areSources = meshes.every((plate) => plate.shows !== "mesh");
        const triangles = this.#places.map(({ plate }) => {
            const mark = plate.shows === "preview" && this.#places.length > 1 ? " (preview)" : "";
            return meshes.includes(plate) ? count(plate.viewer?.triangles ?? 0) + mark : "–";
        });
        return `${areSources ? source : ""}${triangles.join(" / ")} triangles`;
    }

    /** Says where the view differs from the download. A blind vote names no candidate and no cause. @param {Plate[]} plates */
    #caveatsOf(plates) {
        const which = plates.length > 1 ? "A source mesh" : "The source mesh";
        const replaced = plates.find((plate) => plate.substitution && plate.shows !== "picture");
        const substitute = replaced?.shows === "mesh" ? "a mesh rebuilt from its splat" : "its splat";
        const caveats = [
            plates.some((plate) => plate.shows === "preview") &&
                `${which} is shown as a simplified preview. Downloads have full detail.`,
            replaced && `${which} cannot be shown, so you see ${substitute}.`,
            !this.#options.isBlind && replaced?.substitution?.cause,
        ];
        return caveats.filter(Boolean).join(" ");
    }

    /** @type {(place: HTMLElement, onLost: () => void) => Viewer} */
    #open(place, onLost) {
        const { letsPageScroll, isBlind } = this.#options;
        const label = `The object. Arrow keys ${isBlind ? "with Shift " : ""}turn it, plus and minus zoom.`;
        const canvas = element("canvas", { role: "img", "aria-label": label });
        const onFirstFrame = () => {
            if (letsPageScroll) {
                this.view.camera.frame();
                this.view.camera.distance = DISTANCE;
            }
        };
        const viewer = new Viewer(
            canvas,
            { onLost, onFirstFrame, onTurning: () => this.#refresh() },
            this.view,
        );
        place.append(canvas);
        if (isBlind) {
            canvas.removeAttribute("tabindex");
        }
        const onHint = (/** @type {string} */ usage) => {
            this.#usage = usage;
            this.#refresh();
        };
        if (letsPageScroll) {
            letPageScroll(place, canvas, onHint, this.#signal);
        }
        return viewer;
    }
}
