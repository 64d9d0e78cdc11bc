// The versions of a task's asset.

import { ASSET_STATUSES, changeAsset, taskAddress } from "./batch-api.js";
import { aside, block, button, element, link, span } from "./dom.js";
import { ago, count } from "./format.js";
import { attempts } from "./parts.js";

/** @typedef {import("./batch-api.js").Asset} Asset */
/** @typedef {import("./batch-api.js").Version} Version */

/**
 * @param {Asset} asset
 * @param {string} shown the id of the task on display
 * @param {(asset: Asset) => void} update
 */
export function versionList(asset, shown, update) {
    if (asset.versions.length < 2) {
        return [];
    }
    const { error, attempt } = attempts();
    const own = asset.versions.findLast((version) => version.task === shown);
    const canSelect = own?.status === "done" && own.number !== asset.current;
    const select = attempt(async () => update(await changeAsset(asset.id, { current: own?.number })));
    const items = asset.versions.toReversed().map((version) => versionItem(asset, version, version === own));
    return [
        element("h2", {}, "Versions"),
        element("ol", { class: "versions" }, items),
        canSelect && block("row", button(`Make version ${own.number} current`, select)),
        canSelect && aside("Downloads of the batch contain the current version."),
        error,
    ];
}

/** @type {(asset: Asset, version: Version, isShown: boolean) => HTMLElement} */
function versionItem(asset, version, isShown) {
    const state =
        version.number === asset.current ? span("label best", "Current") : statusLabel(version.status);
    const content = [
        block("row", element("strong", {}, `Version ${version.number}`), state),
        version.prompt && element("span", { class: "prompt", dir: "auto" }, version.prompt),
        span("soft", `${version.created_by} · `, ago(version.created_at)),
    ];
    const settings = { href: taskAddress(version.task, asset.id), "aria-current": isShown && "page" };
    return element("li", {}, element("a", settings, content));
}

/** Nothing for the usual case. @param {import("./batch-api.js").Status} status */
export function statusLabel(status) {
    return status !== "done" && span(`label ${status}`, ASSET_STATUSES[status]);
}

/** Empty without settings. @param {import("./batch-api.js").MeshSettings} mesh */
export function describeMesh({ triangles, size, height, origin }) {
    const parts = [
        triangles && `at most ${count(triangles)} triangles`,
        size && `${size} mm long`,
        height && `${height} mm high`,
        origin && `origin: ${origin}`,
    ];
    return parts.filter(Boolean).join(", ");
}

/** The rows that a task's facts gain from its asset. @param {Asset | undefined} asset */
export function assetFacts(asset) {
    return {
        Batch: asset?.batch && link(`#/batches/${asset.batch}`, `Line ${asset.position}`),
        Mesh: describeMesh(asset?.mesh ?? {}),
    };
}
