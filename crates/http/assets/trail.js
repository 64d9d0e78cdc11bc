// The list from which a task was opened, so that a review can go on to the next task and return to the same place.

/** A tile stands for one task, or for all versions of an asset. @typedef {{ task: string, asset?: string }} Stop */
/**
 * @typedef {object} Trail
 * @property {string} title
 * @property {string} address
 * @property {() => Stop[]} stops
 * @property {(signal: AbortSignal) => Promise<void>} [extend] loads further stops
 * @property {Stop} [visited] the task that was last open
 */

/** @type {Trail} */
export let trail = { title: "Library", address: "#/", stops: () => [] };

/** @param {Trail} next */
export function setTrail(next) {
    trail = next;
}

/** Where to return to, if the user has just come back from a task of this view. @param {string} address */
export function visitedFrom(address) {
    return trail.address === address ? trail.visited : undefined;
}

/** @type {(one: Stop, other: Stop) => boolean} */
export function isSameStop(one, other) {
    return one.task === other.task || (one.asset !== undefined && one.asset === other.asset);
}

/** @param {Element | undefined} tile */
export function returnTo(tile) {
    // A new view is first scrolled to its top.
    queueMicrotask(() => {
        tile?.scrollIntoView({ block: "center" });
        tile?.querySelector("a")?.focus({ preventScroll: true });
    });
}
