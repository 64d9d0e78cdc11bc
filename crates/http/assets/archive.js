// Downloads several objects as a ZIP with a manifest. The browser builds the archive.

import { json, Problem, statusOf, withPatience } from "./api.js";
import { currentVersion, loadAsset } from "./batch-api.js";
import { isRejected } from "./choice.js";
import { openDialog } from "./dialog.js";
import { aside, block, button, element, field, fill } from "./dom.js";
import { fetchBest, save, stemOf } from "./downloads.js";
import { distinctNames, stemOfName } from "./file-name.js";
import { count, counted, size } from "./format.js";
import { titleOf, usedSeed } from "./labels.js";
import { Listing } from "./listing.js";
import { attempts, table, wordsOf } from "./parts.js";
import { warningsOf } from "./warnings.js";
import { ZIP_BYTES_MAX, Zip } from "./zip.js";

/** @typedef {import("./api.js").Task} Task */
/** @typedef {import("./batch-api.js").Asset} Asset */
/** An object for the archive, or with `omission` the reason why it is left out. @typedef {{ title: string, task?: string, asset?: Asset, omission?: string }} Entry */

const FORMATS = {
    glb: "GLB meshes",
    stl: "STL meshes, for printing",
    spz: "SPZ splats",
};
const OBJECTS_MAX = 10_000;
const MANIFEST = "manifest.json";
const REJECTED = "A vote has rejected its results.";
/** @type {Record<string, string>} */
const OMISSIONS = { open: "It is not made yet.", rejected: REJECTED, deleted: "It is deleted." };

/** Everything that a filter finds. @param {URLSearchParams} filter */
export function offerLibraryArchive(filter) {
    const which = filter.size > 0 ? "that matches" : "in the library";
    const name = filter.get("tag") ?? filter.get("q") ?? "library";
    offerArchive(name, `every object ${which}`, async (signal) =>
        entriesOf(await findAll(filter, signal), signal),
    );
}

/** @param {Task[]} tasks the latest first */
export function offerTaskArchive(tasks) {
    offerArchive("selection", "each selected object", (signal) => entriesOf(tasks, signal));
}

/** @type {(name: string, loadAssets: () => Promise<Asset[]>) => void} */
export function offerBatchArchive(name, loadAssets) {
    offerArchive(name, "each asset's current version", async () => (await loadAssets()).map(entryOfAsset));
}

/** @type {(name: string, scope: string, findEntries: (signal: AbortSignal) => Promise<Entry[]>) => void} */
function offerArchive(name, scope, findEntries) {
    const closed = new AbortController();
    const { signal } = closed;
    const format = element(
        "select",
        {},
        Object.entries(FORMATS).map(([value, words]) => new Option(words, value)),
    );
    const status = element("p", { role: "status" });
    const report = block("stack");
    const { error, attempt } = attempts();
    const download = attempt(async () => {
        fill(report);
        fill(status, "Finding the objects…");
        const entries = await findEntries(signal);
        const archive = new Archive(stemOfName(name), format.value, signal);
        for (const [index, entry] of entries.entries()) {
            fill(status, `Fetching ${count(index + 1)} of ${count(entries.length)}…`);
            await archive.add(entry);
        }
        await archive.finish();
        const { objects, omissions, warnings, bytes, parts } = archive;
        const files = parts > 1 ? `, in ${parts} ZIP files` : "";
        fill(
            status,
            `Saved ${count(objects.length)} of ${counted(entries.length, "object")}, ${size(bytes)}${files}.`,
        );
        fill(
            report,
            omissions.length > 0 && table("Left out", ["Left out", "Why"], omissions, 5),
            warnings.length > 0 && table("Warnings", ["Object", "Warning"], warnings, 5),
        );
    });
    const about = aside(
        `The preferred or else the best result of ${scope}, and a manifest with prompts, tags and seeds. `,
        `More than ${size(ZIP_BYTES_MAX)} is saved as several ZIP files.`,
    );
    const start = block("row end", button("Download", download, "main"));
    const dialog = openDialog(
        "Download as ZIP",
        about,
        field("Format", format),
        status,
        error,
        report,
        start,
    );
    dialog.addEventListener("close", () => closed.abort());
}

/** @type {(filter: URLSearchParams, signal: AbortSignal) => Promise<Task[]>} */
async function findAll(filter, signal) {
    const listing = new Listing(filter, signal);
    while (listing.cursor !== null) {
        await listing.more(100);
        if (listing.tasks.length > OBJECTS_MAX) {
            throw new Problem(0, `There are more than ${count(OBJECTS_MAX)} objects. Filter by tag or date.`);
        }
    }
    return listing.tasks;
}

/** An asset's current version stands for its other versions. @type {(tasks: Task[], signal: AbortSignal) => Promise<Entry[]>} */
async function entriesOf(tasks, signal) {
    /** @type {Map<string | undefined, Asset | undefined>} */
    const assets = new Map();
    for (const id of new Set(tasks.flatMap((task) => task.asset ?? []))) {
        const asset = await loadAsset(id, signal).catch((error) =>
            statusOf(error) === 404 ? undefined : Promise.reject(error),
        );
        assets.set(id, asset);
    }
    const ids = new Set(tasks.map((task) => task.id));
    // The oldest first, so that a later object of the same name renames no file.
    return tasks.toReversed().flatMap((task) => {
        const asset = assets.get(task.asset);
        const current = asset && currentVersion(asset)?.task;
        const isReplaced = current !== undefined && current !== task.id && ids.has(current);
        return isReplaced ? [] : [{ title: titleOf(task), task: task.id, asset }];
    });
}

/** @type {(asset: Asset) => Entry} */
function entryOfAsset(asset) {
    const task = currentVersion(asset)?.task;
    return {
        title: asset.name,
        task,
        asset,
        omission: task ? undefined : (OMISSIONS[asset.status] ?? "It has no result."),
    };
}

class Archive {
    /** @type {object[]} The manifest's entries. */
    objects = [];
    /** @type {string[][]} */
    omissions = [];
    /** @type {string[][]} */
    warnings = [];
    bytes = 0;
    parts = 0;
    #zip = new Zip();
    #distinct = distinctNames();
    #stem;
    #format;
    #signal;

    /**
     * @param {string} stem
     * @param {string} format
     * @param {AbortSignal} signal
     */
    constructor(stem, format, signal) {
        this.#stem = stem;
        this.#format = format;
        this.#signal = signal;
    }

    /** @param {Entry} entry */
    async add(entry) {
        try {
            await this.#addObject(entry);
        } catch (error) {
            this.#signal.throwIfAborted();
            this.omissions.push([
                entry.title,
                error instanceof Problem ? wordsOf(error) : "The download was interrupted.",
            ]);
        }
    }

    async finish() {
        if (this.objects.length > 0) {
            const left_out = this.omissions.map(([name, reason]) => ({ name, reason }));
            const manifest = JSON.stringify({ objects: this.objects, left_out }, null, 2);
            await this.#addFile(MANIFEST, new Blob([manifest]), new Date());
            this.#savePart();
        }
    }

    /** @param {Entry} entry */
    async #addObject({ title, task: id, asset, omission }) {
        if (omission) {
            throw new Problem(0, omission);
        }
        /** @type {Task} Lists leave out the source meshes. */
        const task = await withPatience(() => json(`/v1/tasks/${id}`, { signal: this.#signal }));
        if (isRejected(task)) {
            throw new Problem(0, REJECTED);
        }
        const download = await fetchBest(task, this.#format, asset?.mesh ?? {}, this.#signal);
        const file = `${this.#distinct(stemOf(task, asset))}.${this.#format}`;
        await this.#addFile(file, await download.response.blob(), new Date(task.created_at));
        const warnings = [...download.warnings, ...warningsOf(task), ...versionWarnings(task, asset)];
        this.warnings.push(...warnings.map((message) => [title, message]));
        this.objects.push({ file, ...describeObject(task, asset), warnings });
    }

    /** @type {(name: string, content: Blob, changed: Date) => Promise<void>} */
    async #addFile(name, content, changed) {
        if (!this.#zip.fits(content.size)) {
            this.#savePart();
        }
        await this.#zip.add(name, content, changed);
    }

    #savePart() {
        this.#signal.throwIfAborted();
        this.parts++;
        this.bytes += this.#zip.bytes;
        save(this.#zip.finish(), `${this.#stem}${this.parts > 1 ? `-${this.parts}` : ""}.zip`);
        this.#zip = new Zip();
    }
}

/** @type {(task: Task, asset: Asset | undefined) => Task["version"]} */
function versionOf(task, asset) {
    return asset?.versions.findLast((version) => version.task === task.id)?.number;
}

/** A correction that is still being generated, or has failed, must not pass unnoticed. @type {(task: Task, asset: Asset | undefined) => string[]} */
function versionWarnings(task, asset) {
    const version = versionOf(task, asset);
    if (!asset || (version === asset.current && asset.status === "done")) {
        return [];
    }
    const later = asset.status === "open" ? "is still being generated" : "has no result";
    return [
        `This is version ${version}. ${version === asset.current ? `A later version ${later}.` : "It is not the current version."}`,
    ];
}

/** @type {(task: Task, asset: Asset | undefined) => object} */
function describeObject(task, asset) {
    const hotkey = task.results[0]?.hotkey ?? "";
    return {
        name: asset?.name ?? task.name ?? null,
        prompt: task.prompt,
        tags: task.tags ?? [],
        seed: usedSeed(task, hotkey) ?? null,
        generator: task.miner_names?.[hotkey] ?? hotkey,
        options: task.options,
        mesh: asset?.mesh,
        task: task.id,
        asset: asset?.id,
        version: versionOf(task, asset),
        cost: task.cost,
        created_at: task.created_at,
        created_by: task.asked_by,
    };
}
