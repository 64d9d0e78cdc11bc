// A result's Download button, and the menu of its other files.

import { Problem } from "./api.js";
import { aside, button, element, fill, span, toggleFor } from "./dom.js";
import { stemOfName, stemOfPrompt } from "./file-name.js";
import { transferFile } from "./file-transfer.js";
import { exportWarnings, MAKING } from "./mesh-file.js";
import { meshChoices, sourceChoices } from "./mesh-tools.js";
import { IS_ON_DEMAND } from "./network.js";
import { attempts } from "./parts.js";
import { sourceFile } from "./source-mesh.js";
import { describeMesh } from "./versions.js";
import { warningBox } from "./warnings.js";

/** @typedef {import("./api.js").Task} Task */
/** @typedef {import("./batch-api.js").Asset} Asset */
/** @typedef {import("./batch-api.js").MeshSettings} MeshSettings */
/** @typedef {"source" | "original" | "meshes" | "splats"} Group */
/** `format` is its field in the API. @typedef {{ group: Group, format: string, name: string, use: string }} Offer */
/** @typedef {{ path: string, query: Record<string, string> }} FileRequest */
/** @typedef {{ response: Response, warnings: string[] }} Download */

export const ON_ITS_WAY = "being sent and checked";
const UNSCALED = "Splat files are not scaled: the row's size and height apply to meshes.";

/** Converts a source mesh's textures to PNG or JPEG, and changes nothing else. */
const PLAIN_SOURCE = { texture_format: "auto" };

const GROUPS = {
    source: { title: "Source mesh", suffix: "" },
    original: { title: "The generator's file", suffix: "original" },
    meshes: { title: "Mesh made from the splats", suffix: "mesh" },
    splats: { title: "Gaussian splats", suffix: "" },
};
/** @type {Offer} */
const ORIGINAL = { group: "original", format: "glb", name: "GLB", use: "untouched, without options" };
/** @type {Offer} */
const SOURCE = { group: "source", format: "glb", name: "GLB", use: "with its materials" };
/** @type {Offer} */
const MESH = { group: "meshes", format: "glb", name: "GLB", use: "for Blender and games" };
/** @type {Offer} */
const SPLATS = { group: "splats", format: "spz_v2", name: "SPZ", use: "small" };
const OTHER_MESHES = [
    { format: "zip", name: "OBJ", use: "zipped with textures" },
    { format: "stl", name: "STL", use: "for any slicer" },
    { format: "3mf", name: "3MF", use: "for newer slicers" },
    { format: "usdz", name: "USDZ", use: "AR on iPhone" },
];
/** @type {Offer[]} */
const OFFERS = [
    SOURCE,
    ...OTHER_MESHES.map((offer) => ({ ...SOURCE, ...offer })),
    ORIGINAL,
    MESH,
    ...OTHER_MESHES.map((offer) => ({ ...MESH, ...offer })),
    SPLATS,
    { group: "splats", format: "glb", name: "GLB", use: "for splat viewers" },
    { group: "splats", format: "sog", name: "SOG", use: "for PlayCanvas" },
    { group: "splats", format: "ply", name: "PLY", use: "for editors" },
    { group: "splats", format: "spz_v4", name: "SPZ 4", use: "the newest" },
    { group: "splats", format: "splat", name: ".splat", use: "for web viewers" },
];
/** @type {Record<string, string>} For splats whose extension another file has too. */
const SPLAT_SUFFIXES = { glb: "splats", spz_v4: "v4" };

/** @type {Partial<Record<Group, ReturnType<typeof meshChoices>>>} Shared by all results and tasks, so that what was typed stays. */
const choices = { source: sourceChoices(), meshes: meshChoices() };

/** What a task's files are called. @type {(task: Task, asset?: Asset) => string} */
export function stemOf({ name, prompt }, asset) {
    return asset?.file ?? (name ? stemOfName(name) : stemOfPrompt(prompt ?? ""));
}

/** For the viewer: without the chosen size, so that it lies where its splats do. @type {(path: string) => Promise<Response>} */
export const meshOf = (path) => transferFile(path, { triangles: choices.meshes?.typed().triangles ?? "" });

/**
 * Fetches a source mesh as a GLB with PNG or JPEG textures, or else untouched and with a warning.
 * @type {(source: import("./api.js").Original, signal?: AbortSignal) => Promise<Download>}
 */
export async function fetchSourceGlb(source, signal) {
    try {
        return withWarnings(await transferFile(source.glb, PLAIN_SOURCE, signal));
    } catch (error) {
        if (!(error instanceof Problem)) {
            throw error;
        }
        const warning = `This is the generator's untouched file, which may have WebP textures. ${error.message}`;
        return { response: await transferFile(source.glb, {}, signal), warnings: [warning] };
    }
}

/** @type {(response: Response) => Download} */
export const withWarnings = (response) => ({ response, warnings: exportWarnings(response) });

/**
 * Fetches a task's best result as `glb`, `stl` or `spz`.
 * @type {(task: Task, format: string, mesh: MeshSettings, signal: AbortSignal) => Promise<Download>}
 */
export async function fetchBest(task, format, mesh, signal) {
    const best = task.results[0];
    if (!best?.splats || !best.meshes) {
        throw new Problem(0, task.ended_at ? "It has no result." : "It is not made yet.");
    }
    if (format === "spz") {
        return fetchSplats(best.splats.spz_v2, mesh, signal);
    }
    const source = task.originals?.[best.hotkey];
    const download = await fetchMesh(best, source, format, meshQuery(mesh), signal);
    if (source?.ready === false) {
        download.warnings.push("The mesh is rebuilt from splats: the source mesh has not arrived yet.");
    }
    return download;
}

/** @type {(path: string, mesh: MeshSettings, signal?: AbortSignal) => Promise<Download>} */
async function fetchSplats(path, mesh, signal) {
    const response = await transferFile(path, {}, signal);
    return { response, warnings: mesh.size || mesh.height ? [UNSCALED] : [] };
}

/**
 * An asset's mesh settings as query parameters. What the user has typed takes precedence.
 * @type {(mesh: MeshSettings, typed?: Record<string, string>) => Record<string, string>}
 */
function meshQuery(mesh, typed = {}) {
    const { size, height, ...unscaled } = mesh;
    const settings = Object.entries(typed.size || typed.height ? unscaled : mesh);
    return { ...Object.fromEntries(settings.map(([name, value]) => [name, String(value)])), ...typed };
}

/**
 * @param {import("./api.js").Result} result
 * @param {import("./api.js").Original | undefined} source
 * @param {string} format
 * @param {Record<string, string>} options
 * @param {AbortSignal} [signal]
 */
async function fetchMesh(result, source, format, options, signal) {
    const { path, query } = meshRequest(result, source, format, options);
    return source && query === PLAIN_SOURCE
        ? fetchSourceGlb(source, signal)
        : withWarnings(await transferFile(path, query, signal));
}

/**
 * @param {import("./api.js").Result} result
 * @param {import("./api.js").Original | undefined} source
 * @param {string} format
 * @param {Record<string, string>} query
 * @returns {FileRequest}
 */
function meshRequest(result, source, format, query) {
    if (source?.ready) {
        const isPlain = format === "glb" && Object.keys(query).length === 0;
        return { path: sourceFile(source, `original.${format}`), query: isPlain ? PLAIN_SOURCE : query };
    }
    /** @type {Record<string, string>} */
    const rebuilt = result.meshes ?? {};
    return { path: rebuilt[format] ?? "", query };
}

/** What the main button downloads. @type {(task: Task, result: import("./api.js").Result) => Offer} */
function usualOffer(task, result) {
    const withoutSource = IS_ON_DEMAND && result.meshes ? MESH : SPLATS;
    return task.originals?.[result.hotkey]?.ready ? SOURCE : withoutSource;
}

/** What a result's files are called. @type {(task: Task, result: import("./api.js").Result, asset?: Asset) => string} */
function stemOfResult(task, result, asset) {
    const rank = task.results.indexOf(result) + 1;
    return stemOf(task, asset) + (rank > 1 ? `-${rank}` : "");
}

/**
 * The request of the main button, and the name under which that button saves the file.
 * @type {(task: Task, result: import("./api.js").Result, asset?: Asset) => FileRequest & { name: string }}
 */
export function usualFile(task, result, asset) {
    const stem = stemOfResult(task, result, asset);
    if (usualOffer(task, result) === SPLATS) {
        return { path: result.splats?.spz_v2 ?? "", query: {}, name: `${stem}.spz` };
    }
    const request = meshRequest(result, task.originals?.[result.hotkey], "glb", meshQuery(asset?.mesh ?? {}));
    return { ...request, name: `${stem}.glb` };
}

/**
 * @param {Task} task
 * @param {import("./api.js").Result} result
 * @param {Asset} [asset]
 */
export function downloads(task, result, asset) {
    const original = task.originals?.[result.hotkey];
    const source = original?.ready ? original : undefined;
    const mesh = asset?.mesh ?? {};
    /** @type {(offer: Offer) => string | undefined} */
    const pathOf = ({ group, format }) => {
        /** @type {Record<Group, Record<string, string> | null | undefined>} */
        const paths = {
            source: source && { [format]: sourceFile(source, `original.${format}`) },
            original: original && { glb: original.glb },
            meshes: source ? null : result.meshes,
            splats: result.splats,
        };
        return paths[group]?.[format];
    };
    const usual = usualOffer(task, result);
    const late = original?.ready === false ? ` The source mesh is ${ON_ITS_WAY}.` : "";
    const about = `${GROUPS[usual.group].title}, ${usual.use}.${late}`;
    const status = element("p", { class: "soft small", role: "status" }, about);
    const warned = element("div", { class: "download-warnings", "aria-live": "polite" });
    const { error, attempt } = attempts();

    /** @type {(offer: Offer, chosen: Record<string, string>) => Promise<Download>} */
    const fetchOffer = async (offer, chosen) => {
        if (offer === ORIGINAL) {
            return withWarnings(await transferFile(pathOf(offer) ?? ""));
        }
        return offer.group === "splats"
            ? fetchSplats(pathOf(offer) ?? "", mesh)
            : fetchMesh(result, source, offer.format, meshQuery(mesh, chosen));
    };
    /** @type {(offer: Offer, chosen: Record<string, string>) => Promise<void>} */
    const download = async (offer, chosen) => {
        const { group, format } = offer;
        const suffix = group === "splats" ? SPLAT_SUFFIXES[format] : GROUPS[group].suffix;
        const parts = [
            stemOfResult(task, result, asset),
            offer !== usual && suffix,
            chosen.rebuild && "rebuilt",
            chosen.triangles,
            chosen.size && `${chosen.size}mm`,
            chosen.height && `${chosen.height}mm-high`,
        ];
        status.textContent = choices[group] ? MAKING : "Downloading…";
        fill(warned);
        try {
            const { response, warnings } = await fetchOffer(offer, chosen);
            save(await response.blob(), `${parts.filter(Boolean).join("-")}.${format.split("_")[0]}`);
            fill(warned, warningBox(warnings, "About this download"));
        } finally {
            status.textContent = about;
        }
    };
    const item = (/** @type {Offer} */ offer) => {
        const disabled = offer === ORIGINAL && !source;
        const onclick = attempt(async () => {
            const fields = choices[offer.group];
            const chosen = fields ? fields.read() : {};
            if (chosen) {
                close();
                await download(offer, chosen);
            }
        });
        const words = [element("strong", {}, offer.name), span("", disabled ? ON_ITS_WAY : offer.use)];
        return element("button", { type: "button", onclick, disabled }, words);
    };
    const groups = Object.entries(GROUPS).flatMap(([group, { title }]) => {
        const items = OFFERS.filter((offer) => offer.group === group && pathOf(offer)).map(item);
        const fields = choices[/** @type {Group} */ (group)];
        fields?.showDefaults(mesh);
        const defaults =
            fields && describeMesh(mesh) && aside(`Unless you change it: ${describeMesh(mesh)}.`);
        return items.length > 0 ? [element("h2", {}, title), defaults, fields?.node, ...items] : [];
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
    return [split, status, warned, error];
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
