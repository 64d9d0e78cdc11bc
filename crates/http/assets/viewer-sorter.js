// Hands the viewer's files and views to its worker, `viewer-sort.js`, or does its work where there can be none, as in a
// sandboxed frame.

/** @typedef {import("./viewer-camera.js").Vector} Vector */
/** @typedef {Pick<import("./viewer-scene.js").Scene, "count" | "texels" | "middle" | "placing">} Scene */
/** @typedef {{ file?: ArrayBuffer, forward: Vector }} Request */

const SORT = new URL("viewer-sort.js", import.meta.url);

export class Sorter {
    /** @type {Worker | null} */
    #worker = null;
    /**
     * Requests without an answer. The worker answers them in order.
     *
     * @type {{ request: Request, resolve: (answer: any) => void, reject: (error: Error) => void }[]}
     */
    #requests = [];

    constructor() {
        try {
            this.#worker = new Worker(SORT, { type: "module" });
        } catch {
            return;
        }
        this.#worker.addEventListener("message", ({ data }) => {
            const request = this.#requests.shift();
            if (data instanceof Error) {
                request?.reject(data);
            } else {
                request?.resolve(data);
            }
        });
        // Some browsers refuse a worker only now.
        this.#worker.addEventListener("error", () => {
            this.#worker = null;
            for (const { request, resolve } of this.#requests.splice(0)) {
                resolve(this.#ask(request));
            }
        });
    }

    get isBusy() {
        return this.#requests.length > 0;
    }

    /**
     * Reads a file, and sorts its splats for a camera that looks in a direction.
     *
     * @param {ArrayBuffer} file
     * @param {Vector} forward
     * @returns {Promise<Scene & { order: Uint32Array }>}
     */
    read(file, forward) {
        return this.#ask({ file, forward });
    }

    /**
     * Sorts the splats of the last file.
     *
     * @param {Vector} forward
     * @returns {Promise<Uint32Array>}
     */
    async sort(forward) {
        return (await this.#ask({ forward })).order;
    }

    end() {
        this.#worker?.terminate();
    }

    /**
     * @param {Request} request
     * @returns {Promise<any>}
     */
    async #ask(request) {
        if (this.#worker === null) {
            const module = await import(SORT.href).catch(() => {
                throw new Error("A part of the viewer did not load. Reload the page.");
            });
            return module.answer(request);
        }
        return new Promise((resolve, reject) => {
            this.#requests.push({ request, resolve, reject });
            this.#worker?.postMessage(request);
        });
    }
}
