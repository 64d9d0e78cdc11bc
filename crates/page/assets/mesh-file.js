// Fetches a result's mesh, which the network makes when it is first asked for.

import { call, Problem } from "./api.js";

export const MAKING = "Making the mesh, which takes a few seconds…";
/** A busy network is asked so many times, if it names a wait of at most so many seconds. */
const TRIES = 4;
const WAIT_SECS_MAX = 15;

/** A page may not follow a redirect to another host, which is how an edge answers for a mesh that is not made yet. */
export class MadeElsewhere extends Problem {}

/**
 * @param {string} path
 * @param {Record<string, string>} chosen its triangles and size
 * @param {string} advice a sentence that says where to get the mesh if this host cannot make it
 * @param {import("./api.js").CallOptions} [options]
 */
export async function fetchMesh(path, chosen, advice, options) {
    const query = new URLSearchParams(
        Object.entries({ direct: "1", ...chosen }).filter(([, value]) => value),
    );
    for (let tries = 1; ; tries++) {
        try {
            return await call(`${path}?${query}`, { ...options, redirect: "manual" });
        } catch (error) {
            if (error instanceof Problem && error.response?.type === "opaqueredirect") {
                throw new MadeElsewhere(0, advice);
            }
            const secs = error instanceof Problem ? Number(error.response?.headers.get("retry-after")) : 0;
            if (tries === TRIES || !(secs > 0 && secs <= WAIT_SECS_MAX)) {
                throw error;
            }
            await new Promise((wake) => setTimeout(wake, 1000 * secs));
        }
    }
}
