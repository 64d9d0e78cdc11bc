// Chooses between a source mesh and its simplified preview for the viewer.

import { transferFile } from "./file-transfer.js";

/** @typedef {Pick<import("./api.js").Original, "glb" | "bytes">} Source */

/** A larger source mesh is shown by its preview. */
const PREVIEW_ABOVE_BYTES = 16 << 20;
/** A larger source mesh is not loaded even if there is no preview. */
const VIEWED_BYTES_MAX = 64 << 20;

/** The path of another file of a source mesh, such as `original.stl`. @type {(source: Source, name: string) => string} */
export const sourceFile = ({ glb }, name) => glb.replace(/[^/]*$/, name);

/** The files that can show a source mesh, in the order in which to try them. @param {Source} source */
export function filesToView(source) {
    const preview = sourceFile(source, "preview.glb");
    if (source.bytes > VIEWED_BYTES_MAX) {
        return [preview];
    }
    return source.bytes > PREVIEW_ABOVE_BYTES ? [preview, source.glb] : [source.glb, preview];
}

/** @type {(path: string, signal?: AbortSignal) => Promise<Blob>} */
export async function fetchToView(path, signal) {
    return (await transferFile(path, {}, signal)).blob();
}

/**
 * Shows the first file that loads and that the viewer can read. Throws the last error if there is none.
 * @param {Source} source
 * @param {(path: string) => Promise<void>} show
 * @param {AbortSignal} [signal]
 */
export async function showSource(source, show, signal) {
    let failure;
    for (const path of filesToView(source)) {
        try {
            return await show(path);
        } catch (error) {
            signal?.throwIfAborted();
            console.warn(error);
            failure = error;
        }
    }
    throw failure;
}
