// A result's Download button, and the menu of its other files.

import { button, element, span, toggleFor } from "./dom.js";
import { fileName } from "./file-name.js";
import { fetchMesh, MAKING } from "./mesh-file.js";
import { meshChoices } from "./mesh-tools.js";
import { IS_ON_DEMAND } from "./network.js";
import { attempts } from "./parts.js";

/** @typedef {import("./api.js").Task} Task */
/** @typedef {"original" | "meshes" | "splats"} Group */
/** `format` is its field in the API. @typedef {{ group: Group, format: string, name: string, use: string }} Offer */

export const ON_ITS_WAY = "being sent and checked";

const GROUPS = {
    original: { title: "The generator's own mesh", suffix: "" },
    meshes: { title: "Mesh made from the splats", suffix: "mesh" },
    splats: { title: "Gaussian splats", suffix: "" },
};
/** @type {Offer} */
const ORIGINAL = { group: "original", format: "glb", name: "GLB", use: "with its materials" };
/** @type {Offer} */
const MESH = { group: "meshes", format: "glb", name: "GLB", use: "for Blender and games" };
/** @type {Offer} */
const SPLATS = { group: "splats", format: "spz_v2", name: "SPZ", use: "small" };
/** @type {Offer[]} */
const OFFERS = [
    ORIGINAL,
    MESH,
    { group: "meshes", format: "zip", name: "OBJ", use: "zipped with texture" },
    { group: "meshes", format: "stl", name: "STL", use: "for any slicer" },
    { group: "meshes", format: "3mf", name: "3MF", use: "for newer slicers" },
    { group: "meshes", format: "usdz", name: "USDZ", use: "AR on iPhone" },
    SPLATS,
    { group: "splats", format: "glb", name: "GLB", use: "for splat viewers" },
    { group: "splats", format: "sog", name: "SOG", use: "for PlayCanvas" },
    { group: "splats", format: "ply", name: "PLY", use: "for editors" },
    { group: "splats", format: "spz_v4", name: "SPZ 4", use: "the newest" },
    { group: "splats", format: "splat", name: ".splat", use: "for web viewers" },
];
/** @type {Record<string, string>} For splats whose extension another file has too. */
const SPLAT_SUFFIXES = { glb: "splats", spz_v4: "v4" };

/** One for all results and tasks, so that what was typed stays. */
const choices = meshChoices();

/** What a task's files are called. @param {Task} task */
export const stemOf = (task) => fileName(task.name ?? task.prompt);

/** @type {(task: Task, path: string, chosen?: Record<string, string>, signal?: AbortSignal) => Promise<Response>} */
export function fetchFile(task, path, chosen = {}, signal = undefined) {
    const command = `sn17 make --task ${task.id} --mesh -o object.glb`;
    return fetchMesh(path, chosen, `This address cannot make meshes: fetch it with “${command}”.`, {
        signal,
    });
}

/** For the viewer: without the chosen size, so that it lies where its splats do. @type {(task: Task, path: string) => Promise<Response>} */
export const meshOf = (task, path) => fetchFile(task, path, { triangles: choices.typed().triangles });

/**
 * @param {Task} task
 * @param {import("./api.js").Result} result
 */
export function downloads(task, result) {
    const original = task.originals?.[result.hotkey];
    /** @type {Record<Group, Record<string, string> | null | undefined>} */
    const paths = {
        original: original && { glb: original.glb },
        meshes: result.meshes,
        splats: result.splats,
    };
    const withoutOriginal = IS_ON_DEMAND && result.meshes ? MESH : SPLATS;
    const usual = original?.ready ? ORIGINAL : withoutOriginal;
    const late = original?.ready === false ? ` The generator's own is ${ON_ITS_WAY}.` : "";
    const about = `${GROUPS[usual.group].title}, ${usual.use}.${late}`;
    const status = element("p", { class: "soft small", role: "status" }, about);
    const { error, attempt } = attempts();

    /** @type {(offer: Offer, chosen: Record<string, string>) => Promise<void>} */
    const download = async (offer, chosen) => {
        const { group, format } = offer;
        const rank = task.results.indexOf(result) + 1;
        const suffix = group === "splats" ? SPLAT_SUFFIXES[format] : GROUPS[group].suffix;
        const parts = [
            stemOf(task),
            rank > 1 && rank,
            offer !== usual && suffix,
            chosen.triangles,
            chosen.size && `${chosen.size}mm`,
        ];
        status.textContent = group === "meshes" ? MAKING : "Downloading…";
        try {
            const answer = await fetchFile(task, paths[group]?.[format] ?? "", chosen);
            save(await answer.blob(), `${parts.filter(Boolean).join("-")}.${format.split("_")[0]}`);
        } finally {
            status.textContent = about;
        }
    };
    const item = (/** @type {Offer} */ offer) => {
        const disabled = offer === ORIGINAL && !original?.ready;
        const onclick = attempt(async () => {
            const chosen = offer.group === "meshes" ? choices.read() : {};
            if (chosen) {
                close();
                await download(offer, chosen);
            }
        });
        const words = [element("strong", {}, offer.name), span("", disabled ? ON_ITS_WAY : offer.use)];
        return element("button", { type: "button", onclick, disabled }, words);
    };
    const groups = Object.entries(GROUPS).flatMap(([group, { title }]) => {
        const items = OFFERS.filter((offer) => offer.group === group && paths[offer.group]).map(item);
        return items.length > 0
            ? [element("h2", {}, title), group === "meshes" && choices.node, ...items]
            : [];
    });
    const menu = element("div", { class: "downloads", tabindex: -1 }, groups);
    const toggle = toggleFor("", menu);
    toggle.className = "main";
    toggle.setAttribute("aria-label", "Other formats");
    const close = () => menu.hidden || toggle.click();
    const main = button(
        `Download ${usual.name}`,
        attempt(() => download(usual, {})),
        "main",
    );
    const split = element("div", { class: "split", tabindex: -1 }, main, toggle, menu);
    // Safari gives no focus to a button that is clicked.
    toggle.addEventListener("click", () => toggle.focus());
    split.addEventListener("keydown", (event) => event.key === "Escape" && close());
    split.addEventListener("focusout", ({ relatedTarget }) => {
        if (!(relatedTarget instanceof Node && split.contains(relatedTarget))) {
            menu.hidden = true;
            toggle.setAttribute("aria-expanded", "false");
        }
    });
    return [split, status, error];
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
