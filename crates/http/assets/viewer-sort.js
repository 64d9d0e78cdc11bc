// The viewer's worker. It reads a file, and then sorts the splats for each new view, while the page goes on.
// Every message gets one answer, in order. A page that may have no worker imports it.

import { SplatFile } from "./splat-file.js";
import { makeScene, ROW_SPLATS } from "./viewer-scene.js";

/** Splats are sorted by 18 bits of their depth. With 16, those in the wrong order are visible. */
const DEPTHS = 2 ** 18;

/** @type {import("./viewer-scene.js").Scene} */
let scene;

/** @param {{ file?: ArrayBuffer, forward: [number, number, number] }} request */
export function answer({ file, forward }) {
    if (file === undefined) {
        return { order: sortBackToFront(forward) };
    }
    scene = makeScene(new SplatFile(file));
    const { count, texels, middle, placing } = scene;
    return { count, texels, middle, placing, order: sortBackToFront(forward) };
}

if (!("document" in globalThis)) {
    addEventListener("message", ({ data }) => {
        try {
            const made = answer(data);
            postMessage(made, {
                transfer: [made.order, made.texels].flatMap((array) => array?.buffer ?? []),
            });
        } catch (error) {
            postMessage(error);
        }
    });
}

/**
 * Returns the indices of the splats, the farthest first, filled up to whole rows of a texture.
 *
 * @param {[number, number, number]} forward where the camera looks
 */
function sortBackToFront([x, y, z]) {
    const { count, centers, middle, radius } = scene;
    const farthest = x * middle[0] + y * middle[1] + z * middle[2] + radius;
    const scale = (DEPTHS - 1) / (2 * radius);

    // A counting sort. `?? 0` is for the type checker: no index is outside of its array.
    const keys = new Uint32Array(count);
    const ends = new Uint32Array(DEPTHS);
    for (let splat = 0; splat < count; splat++) {
        const at = 3 * splat;
        const depth = x * (centers[at] ?? 0) + y * (centers[at + 1] ?? 0) + z * (centers[at + 2] ?? 0);
        const key = Math.trunc((farthest - depth) * scale);
        keys[splat] = key;
        ends[key] = (ends[key] ?? 0) + 1;
    }
    let end = 0;
    for (let key = 0; key < DEPTHS; key++) {
        end += ends[key] ?? 0;
        ends[key] = end;
    }
    const order = new Uint32Array(ROW_SPLATS * Math.ceil(count / ROW_SPLATS));
    for (let splat = 0; splat < count; splat++) {
        const key = keys[splat] ?? 0;
        // Filled from the end, since of splats at the same depth the first one in the file is in front.
        const place = (ends[key] ?? 0) - 1;
        ends[key] = place;
        order[place] = splat;
    }
    return order;
}
