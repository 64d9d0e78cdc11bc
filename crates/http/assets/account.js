// What the network tells a key about itself and the generators. Views share the answers, since AWS bills requests.

import { json } from "./api.js";
import { key } from "./key.js";
import { IS_ON_DEMAND } from "./network.js";

/** @typedef {{ name: string, limit: number | null, used: number, resets_in_secs: number }} Limit */
/**
 * @typedef {{
 *     key: { owner: string, prefix: string }, limits: Limit[], team?: string, cost?: import("./api.js").Cost,
 *     library?: { used_bytes: number, room_bytes: number, warning: string | null }
 * }} Usage
 */
/**
 * @typedef {{
 *     name: string, state: string, cause: string | null, median_secs: number | null,
 *     text_calls: number | null, image_calls: number | null, usd_per_call: number | null,
 *     text_cost?: import("./api.js").Cost, image_cost?: import("./api.js").Cost,
 *     views?: string[], options?: Record<string, GeneratorOption>
 * }} Generator
 */
/**
 * @typedef {{
 *     type: string, description?: string, minimum?: number, maximum?: number, choices?: (string | number | boolean)[]
 * }} GeneratorOption
 */

const FRESH_MS = 30_000;

/** @type {(options?: { fresh: boolean }) => Promise<Usage>} */
export const loadUsage = cached("/v1/usage");
/** @type {(options?: { fresh: boolean }) => Promise<{ generators: Generator[] }>} */
export const loadGenerators = cached("/v1/generators");

/** Only a network with a library has batches, versions and a trash. */
export async function hasLibrary() {
    return IS_ON_DEMAND && Boolean((await loadUsage()).library);
}

/** @param {string} path */
function cached(path) {
    /** @type {{ key: string, until: number, answer: Promise<any> } | undefined} */
    let last;
    return ({ fresh } = { fresh: false }) => {
        if (fresh || !last || last.key !== key.get() || Date.now() > last.until) {
            last = { key: key.get(), until: Date.now() + FRESH_MS, answer: json(path) };
            last.answer.catch(() => {
                last = undefined;
            });
        }
        return last.answer;
    };
}
