// One task of a blind run with its files, which are fetched before it is shown.

import { call, json, Problem, statusOf, withPatience } from "./api.js";
import { transferFile } from "./file-transfer.js";
import { fetchToView, filesToView } from "./source-mesh.js";
import { CAN_DRAW, VIEWERS_MAX } from "./stage.js";

/** @typedef {import("./api.js").Task} Task */
/** @typedef {import("./api.js").Result} Result */
/** @typedef {{ result: Result, picture: string, exhibit: import("./plate.js").Exhibit }} Candidate */
/** The candidates are shuffled; `wish` is the picture that was asked for. @typedef {{ task: Task, wish: string | null, candidates: Candidate[] }} Content */

export class Round {
    #end = new AbortController();
    #signal;
    hasFailed = false;

    /**
     * @param {string} url the task's
     * @param {AbortSignal} signal
     */
    constructor(url, signal) {
        this.url = url;
        this.#signal = AbortSignal.any([signal, this.#end.signal]);
        this.content = this.#load();
        this.content.catch(() => {
            this.hasFailed = true;
        });
    }

    /** Stops its downloads, and frees its pictures. */
    free() {
        this.#end.abort();
    }

    /** @returns {Promise<Content>} */
    async #load() {
        /** @type {Task} Lists leave out the generators' own meshes. */
        const task = await withPatience(() => json(this.url, { signal: this.#signal }));
        const [wish, candidates] = await Promise.all([
            task.image && this.#picture(task.image),
            Promise.all(shuffled(task.results).map((result, index) => this.#candidate(task, result, index))),
        ]);
        return { task, wish, candidates };
    }

    /** @type {(task: Task, result: Result, index: number) => Promise<Candidate>} */
    async #candidate(task, result, index) {
        // All turn or none does, so that none has an advantage.
        const turns = CAN_DRAW && task.results.length <= VIEWERS_MAX;
        const own = task.originals?.[result.hotkey];
        const splats = result.splats?.unpacked ?? "";
        const usual = (own?.ready && filesToView(own)[0]) || splats;
        const request = (/** @type {string} */ path) =>
            path === splats
                ? this.#fetch(() => transferFile(path, {}, this.#signal))
                : fetchToView(path, this.#signal);
        const ahead = turns ? request(usual) : undefined;
        // If a mesh fails, the plate goes on to another file.
        const [picture] = await Promise.all([
            this.#picture(turns ? result.pictures.front : result.pictures.grid),
            usual === splats ? ahead : ahead?.catch(() => {}),
        ]);
        const load = (/** @type {string} */ path) => (ahead && path === usual ? ahead : request(path));
        const exhibit = {
            name: usual,
            words: `Candidate ${index + 1}`,
            showPicture: (/** @type {HTMLImageElement} */ image) => image.setAttribute("src", picture),
            splats: async () => (await load(splats)).arrayBuffer(),
            original: own && { ...own, load },
            onlyPicture: turns
                ? ""
                : "There are too many results for the 3D viewer, so each is shown from four sides.",
        };
        return { result, picture, exhibit };
    }

    /** @param {() => Promise<Response>} request */
    async #fetch(request) {
        try {
            return await (await request()).blob();
        } catch (error) {
            // Only the task's own 404 means that it was deleted.
            throw statusOf(error) === 404 ? new Problem(0, "One of its files is missing.") : error;
        }
    }

    /** @param {string} path */
    async #picture(path) {
        const file = await this.#fetch(() => withPatience(() => call(path, { signal: this.#signal })));
        const address = URL.createObjectURL(file);
        this.#signal.addEventListener("abort", () => URL.revokeObjectURL(address));
        return address;
    }
}

/** @param {Result[]} results */
function shuffled(results) {
    const drawn = results.map((result) => ({ result, lot: Math.random() }));
    return drawn.sort((one, other) => one.lot - other.lot).map(({ result }) => result);
}
