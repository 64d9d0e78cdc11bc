// Fetches a result's mesh, which the network makes when it is first asked for.

import { call, Problem, withPatience } from "./api.js";
import { sentence } from "./format.js";

/** A large mesh takes the server longer than other files. */
const ATTEMPTS_MAX = 15;

export const MAKING = "Making the mesh, which takes a few seconds…";

/** A page may not follow a redirect to another host, which is how an edge answers for a mesh that is not made yet. */
export class MadeElsewhere extends Problem {}

/**
 * @param {string} path
 * @param {Record<string, string>} chosen the export's query parameters
 * @param {string} advice a sentence that says where to get the mesh if this host cannot make it
 * @param {import("./api.js").CallOptions} [options]
 */
export async function fetchMesh(path, chosen, advice, options) {
    const query = new URLSearchParams(
        Object.entries({ direct: "1", ...chosen }).filter(([, value]) => value),
    );
    try {
        return await withPatience(
            () => call(`${path}?${query}`, { ...options, redirect: "manual" }),
            ATTEMPTS_MAX,
        );
    } catch (error) {
        const isRedirect = error instanceof Problem && error.response?.type === "opaqueredirect";
        throw isRedirect ? new MadeElsewhere(0, advice) : error;
    }
}

/** The messages of a file's `x-sn17-warning` headers, which the browser has joined with commas. @param {Response} response */
export function exportWarnings(response) {
    const messages = (response.headers.get("x-sn17-warning") ?? "").split(/(?:^|, )[a-z]+(?:_[a-z]+)+: /);
    return messages.filter(Boolean).map(sentence);
}
