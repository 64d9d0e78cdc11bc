// Downloads what a filter finds as one ZIP, which is made in the browser.

import { json, Problem, withPatience } from "./api.js";
import { openDialog } from "./dialog.js";
import { aside, block, button, element, field, fill } from "./dom.js";
import { fetchSourceGlb, save, stemOf, withWarnings } from "./downloads.js";
import { distinctNames, fileName } from "./file-name.js";
import { transferFile } from "./file-transfer.js";
import { count, counted, size } from "./format.js";
import { titleOf } from "./labels.js";
import { Listing } from "./listing.js";
import { attempts, table, wordsOf } from "./parts.js";
import { sourceFile } from "./source-mesh.js";
import { warningsOf } from "./warnings.js";
import { ZIP_BYTES_MAX, ZIP_FILES_MAX, Zip } from "./zip.js";

/** @typedef {import("./api.js").Task} Task */

const FORMATS = {
    glb: "GLB meshes",
    stl: "STL meshes, for printing",
    spz: "SPZ splats",
};
const LIMITS = `A ZIP holds up to ${count(ZIP_FILES_MAX)} objects and ${size(ZIP_BYTES_MAX)}.`;

/** @param {URLSearchParams} filter */
export function offerArchive(filter) {
    const closed = new AbortController();
    const { signal } = closed;
    const format = element(
        "select",
        {},
        Object.entries(FORMATS).map(([value, words]) => new Option(words, value)),
    );
    const status = element("p", { role: "status" });
    const omissions = block("stack");
    const { error, attempt } = attempts();
    const download = attempt(async () => {
        fill(omissions);
        const tasks = await findAll(filter, signal);
        const { zip, missing, warnings } = await pack(tasks, format.value, signal, (words) =>
            fill(status, words),
        );
        if (zip.files > 0) {
            save(zip.finish(), `${fileName(filter.get("tag") ?? filter.get("q") ?? "library")}.zip`);
        }
        fill(status, `Saved ${count(zip.files)} of ${counted(tasks.length, "object")}, ${size(zip.bytes)}.`);
        fill(
            omissions,
            missing.length > 0 && table("Left out", ["Left out", "Why"], missing, 5),
            warnings.length > 0 && table("Warnings", ["Object", "Warning"], warnings, 5),
        );
    });
    const which = filter.size > 0 ? "that matches" : "in the library";
    const about = aside(
        `The preferred or else the best result of every object ${which}, under its name. ${LIMITS}`,
    );
    const start = block("row end", button("Download", download, "main"));
    const dialog = openDialog(
        "Download as ZIP",
        about,
        field("Format", format),
        status,
        error,
        omissions,
        start,
    );
    dialog.addEventListener("close", () => closed.abort());
}

/** @type {(filter: URLSearchParams, signal: AbortSignal) => Promise<Task[]>} */
async function findAll(filter, signal) {
    const listing = new Listing(filter, signal);
    while (listing.cursor !== null) {
        await listing.more(100);
        if (listing.tasks.length > ZIP_FILES_MAX) {
            throw new Problem(0, "These are too many objects for one ZIP. Choose a tag or some days.");
        }
    }
    // The oldest first, so that a later object of the same name renames no file.
    return listing.tasks.reverse();
}

/**
 * @param {Task[]} tasks
 * @param {string} format
 * @param {AbortSignal} signal
 * @param {(progress: string) => void} report
 */
async function pack(tasks, format, signal, report) {
    const zip = new Zip();
    const distinct = distinctNames();
    /** @type {string[][]} */
    const missing = [];
    /** @type {string[][]} */
    const warnings = [];
    for (const [index, listed] of tasks.entries()) {
        let task = listed;
        report(`Fetching ${count(index + 1)} of ${count(tasks.length)}…`);
        try {
            if (format !== "spz" && task.results.length > 0) {
                // Lists leave out the source meshes.
                task = await withPatience(() => json(listed.url, { signal }));
            }
            const { response: answer, warnings: ofFile } = await fetchBest(task, format, signal);
            const content = zip.fits(Number(answer.headers.get("content-length"))) && (await answer.blob());
            if (!content || !zip.fits(content.size)) {
                const why = "The ZIP is full. Choose a tag or some days.";
                missing.push(...tasks.slice(index).map((left) => [titleOf(left), why]));
                break;
            }
            await zip.add(`${distinct(stemOf(task))}.${format}`, content, new Date(task.created_at));
            warnings.push(...ofFile.map((message) => [titleOf(task), message]));
            if (format !== "spz" && originalOf(task)?.ready === false) {
                const message = "The mesh is rebuilt from splats: the source mesh has not arrived yet.";
                warnings.push([titleOf(task), message]);
            }
        } catch (error) {
            signal.throwIfAborted();
            missing.push([
                titleOf(task),
                error instanceof Problem ? wordsOf(error) : "Its download broke off.",
            ]);
        }
        warnings.push(...warningsOf(task).map((message) => [titleOf(task), message]));
    }
    signal.throwIfAborted();
    return { zip, missing, warnings };
}

/** The source mesh of the best result. @param {Task} task */
const originalOf = (task) => task.originals?.[task.results[0]?.hotkey ?? ""];

/** @type {(task: Task, format: string, signal: AbortSignal) => Promise<import("./downloads.js").Download>} */
async function fetchBest(task, format, signal) {
    const best = task.results[0];
    if (!best?.splats || !best.meshes) {
        throw new Problem(0, task.ended_at ? "It has no result." : "It is not made yet.");
    }
    const source = originalOf(task);
    if (format === "glb" && source?.ready) {
        return fetchSourceGlb(source, signal);
    }
    const mesh = source?.ready
        ? sourceFile(source, "original.stl")
        : best.meshes[format === "stl" ? "stl" : "glb"];
    return withWarnings(await transferFile(format === "spz" ? best.splats.spz_v2 : mesh, {}, signal));
}
