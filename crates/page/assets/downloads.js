// The files of a result, in groups by what they are for.

import { call } from "./api.js";
import { aside, block, element, span } from "./dom.js";
import { size } from "./format.js";
import { fetchMesh, MAKING } from "./mesh-file.js";
import { attempts } from "./parts.js";

/** @typedef {import("./api.js").Task} Task */

/** Each file with its field in the API, its name and its use. */
const GROUPS = /** @type {const} */ ([
    [
        "Mesh for Blender and games",
        "meshes",
        ["glb", "GLB", "with texture"],
        ["obj", "OBJ", "for older tools"],
    ],
    [
        "Mesh for printing and AR",
        "meshes",
        ["stl", "STL", "any slicer"],
        ["3mf", "3MF", "newer slicers"],
        ["usdz", "USDZ", "AR on iPhone"],
    ],
    [
        "Splats, as the miner made them",
        "splats",
        ["spz_v2", "SPZ", "small"],
        ["glb", "GLB", "for engines"],
        ["sog", "SOG", "for PlayCanvas"],
        ["ply", "PLY", "for editors"],
        ["spz_v4", "SPZ 4", "the newest"],
        ["splat", ".splat", "for web viewers"],
    ],
]);

/**
 * Fetches a mesh of one of the task's results.
 * @param {Task} task
 * @param {string} path
 */
export function meshOf(task, path) {
    const command = `sn17 make --task ${task.id} --mesh -o object.glb`;
    return fetchMesh(path, `This address cannot make meshes: fetch it with “${command}”.`);
}

/**
 * @param {Task} task
 * @param {import("./api.js").Result} result
 */
export function downloads(task, result) {
    const { error, attempt } = attempts();
    const status = element("p", { class: "soft", role: "status" });
    /** @type {(path: string, isMesh: boolean, format: string) => Promise<void>} */
    const download = async (path, isMesh, format) => {
        status.textContent = isMesh ? MAKING : "";
        // The page may not follow a redirect to another host.
        const asked = isMesh ? meshOf(task, path) : call(`${path}?direct=1`);
        const file = await (await asked.finally(() => status.replaceChildren())).blob();
        save(file, `${fileName(task)}.${format.split("_")[0]}`);
    };
    const groups = GROUPS.flatMap(([purpose, field, ...files]) => {
        /** @type {Record<string, string> | null | undefined} */
        const paths = result[field];
        const buttons = files.map(([format, name, use]) => {
            const onclick = attempt(() => download(paths?.[format] ?? "", field === "meshes", format));
            return element("button", { type: "button", onclick }, element("strong", {}, name), span("", use));
        });
        return paths ? [element("h3", {}, purpose), ...buttons] : [];
    });
    const note = aside(`The SPZ file has about ${size(result.splat_bytes)}.`);
    return [element("h2", {}, "Download"), block("downloads", groups), status, error, note];
}

/**
 * @param {Blob} file
 * @param {string} name
 */
export function save(file, name) {
    const href = URL.createObjectURL(file);
    // Safari opens such a link in AR, if it has a picture in it.
    element("a", { href, download: name, rel: name.endsWith(".usdz") && "ar" }, element("img")).click();
    setTimeout(() => URL.revokeObjectURL(href), 60_000);
}

/** @param {Task} task */
export function fileName(task) {
    const words = (task.prompt ?? "").toLowerCase().replace(/(?:[^\p{L}\p{M}\p{N}]\p{M}*)+/gu, "-");
    return [...words].slice(0, 40).join("").replace(/^-|-$/g, "") || "object";
}
