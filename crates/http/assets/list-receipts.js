// What this browser last submitted for each list. The server reads the receipts to tell a revert from an old copy of a list.

import { loadUsage } from "./account.js";
import { folded } from "./file-name.js";
import { stored } from "./key.js";
import { digest } from "./sha256.js";

/** @typedef {{ name: string, sheet: string | null }} ListName */
/** @typedef {{ list: string, batch: string, receipts: string[] }} LastRun */

/** The receipts of 10,000 rows take a tenth of a browser's storage. */
const LISTS_MAX = 8;

/** The last runs, latest first. They outlast a logout, so a list is stored only as a hash that includes its team. */
const lastRuns = stored("localStorage", "sn17-lists");

/** The runs of the team that is logged in. */
export async function loadRuns() {
    const { team, key } = await loadUsage();
    /** @param {string} name */
    const hashOf = (name) => {
        const text = JSON.stringify([team ?? [key.owner], name]);
        return new Uint32Array(digest(new TextEncoder().encode(text))).join("-");
    };
    // Stored data may still have a list's name in the clear.
    const read = () =>
        readAll().map((run) => (run.list.startsWith("[") ? { ...run, list: hashOf(run.list) } : run));
    return {
        /** Pasted rows have no name, and so no last run. @type {(list: ListName) => LastRun | undefined} */
        lastOf(list) {
            const hash = hashOf(nameOf(list));
            return read().find((run) => run.list === hash);
        },
        /** @type {(list: ListName, batch: string, receipts: string[]) => void} */
        record(list, batch, receipts) {
            if (list.name !== "") {
                const hash = hashOf(nameOf(list));
                const runs = [{ list: hash, batch, receipts }, ...read().filter((run) => run.list !== hash)];
                lastRuns.set(JSON.stringify(runs.slice(0, LISTS_MAX)));
            }
        },
    };
}

/** Ignores what browsers and file managers add to the name of a copy, as the network does. @param {ListName} list */
function nameOf({ name, sheet }) {
    return JSON.stringify([folded(name).replace(/( -)?( copy)?\s*(\(\d+\))?$/, ""), sheet]);
}

/** @returns {LastRun[]} */
function readAll() {
    try {
        return [...JSON.parse(lastRuns.get())];
    } catch {
        return [];
    }
}
