// The files of a result, in groups by what they are for.

import { call } from "./api.js";
import { aside, block, element, span } from "./dom.js";
import { size } from "./format.js";
import { fetchMesh, MAKING } from "./mesh-file.js";
import { meshChoices } from "./mesh-tools.js";
import { attempts } from "./parts.js";

/** @typedef {import("./api.js").Task} Task */

export const ON_ITS_WAY = "being sent and checked";

/** Each file with its field in the API, its name and its use. */
const GROUPS = /** @type {const} */ ([
    ["Mesh, as its generator made it", "original", ["glb", "GLB", "with materials"]],
    [
        "Mesh for Blender and games",
        "meshes",
        ["glb", "GLB", "with texture"],
        ["zip", "OBJ", "zipped with texture"],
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
        ["glb", "GLB", "for splat viewers"],
        ["sog", "SOG", "for PlayCanvas"],
        ["ply", "PLY", "for editors"],
        ["spz_v4", "SPZ 4", "the newest"],
        ["splat", ".splat", "for web viewers"],
    ],
]);

/** One for all results and tasks, so that what was typed stays. */
const choices = meshChoices();

/**
 * Fetches a mesh of one of the task's results.
 * @param {Task} task
 * @param {string} path
 * @param {Record<string, string>} [chosen] by default only the triangles, so that it lies where its splats do
 */
export function meshOf(task, path, chosen = { triangles: choices.read()?.triangles ?? "" }) {
    const command = `sn17 make --task ${task.id} --mesh -o object.glb`;
    return fetchMesh(path, chosen, `This address cannot make meshes: fetch it with “${command}”.`);
}

/**
 * @param {Task} task
 * @param {import("./api.js").Result} result
 */
export function downloads(task, result) {
    const { error, attempt } = attempts();
    const status = element("p", { class: "soft", role: "status" });
    /** @type {(path: string, field: string, format: string) => Promise<void>} */
    const download = async (path, field, format) => {
        const isOurs = field === "meshes";
        const chosen = isOurs ? choices.read() : {};
        if (chosen) {
            status.textContent = isOurs ? MAKING : "";
            // The page may not follow a redirect to another host.
            const asked = isOurs ? meshOf(task, path, chosen) : call(`${path}?direct=1`);
            const file = await (await asked.finally(() => status.replaceChildren())).blob();
            const rank = task.results.indexOf(result) + 1;
            const kind = { meshes: "mesh", original: "original" }[field] ?? (format === "spz_v4" && "v4");
            const parts = [
                fileName(task),
                rank > 1 && rank,
                kind,
                chosen.triangles,
                chosen.size && `${chosen.size}mm`,
            ];
            save(file, `${parts.filter(Boolean).join("-")}.${format.split("_")[0]}`);
        }
    };
    const original = task.originals?.[result.hotkey];
    const groups = GROUPS.flatMap(([purpose, field, ...files]) => {
        /** @type {Record<string, string> | null | undefined} */
        const paths = field === "original" ? original && { glb: original.glb } : result[field];
        const disabled = field === "original" && !original?.ready;
        const buttons = files.map(([format, name, use]) => {
            const onclick = attempt(() => download(paths?.[format] ?? "", field, format));
            const words = [element("strong", {}, name), span("", disabled ? ON_ITS_WAY : use)];
            return element("button", { type: "button", onclick, disabled }, words);
        });
        return paths ? [field === "splats" && choices.node, element("h3", {}, purpose), ...buttons] : [];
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
