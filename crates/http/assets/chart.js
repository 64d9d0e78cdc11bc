// Draws how a miner's rating has moved, with its deviation as a band around the line.

import { block, fill, shape } from "./dom.js";

/**
 * A duel as a miner's history has it.
 * @typedef {{
 *     nonce: number, at: number, opponent: string, score: number, rating: number, deviation: number,
 *     moved: number
 * }} Past
 */

const HEIGHT = 260;
const EDGE = { left: 44, right: 12, top: 12, bottom: 28 };
/** Distance of two labels on the time axis, in pixels. */
const TICK_WIDTH = 140;
const day = new Intl.DateTimeFormat("en", { month: "short", day: "numeric" });
const hour = new Intl.DateTimeFormat("en", { hour: "numeric", minute: "2-digit" });

/** @type {(duel: Past) => string} */
export const outcomeOf = ({ score }) => (score === 1 ? "Won" : score === 0 ? "Lost" : "Draw");

/**
 * @param {Past[]} duels at least one, oldest first
 * @param {AbortSignal} signal
 */
export const ratingChart = (duels, signal) => fitted((width) => draw(duels, width), signal);

/** A drawing that is made anew whenever its width changes. @type {(make: (width: number) => Element, signal: AbortSignal) => HTMLElement} */
export function fitted(make, signal) {
    const place = block("chart");
    const observer = new ResizeObserver(() => fill(place, make(place.clientWidth)));
    observer.observe(place);
    signal.addEventListener("abort", () => observer.disconnect());
    return place;
}

/**
 * @param {Past[]} duels
 * @param {number} width
 */
function draw(duels, width) {
    const times = duels.map((duel) => duel.at);
    const [first, last] = [Math.min(...times), Math.max(...times)];
    const low = Math.min(...duels.map((duel) => duel.rating - duel.deviation));
    const high = Math.max(...duels.map((duel) => duel.rating + duel.deviation));
    const right = width - EDGE.right;
    const x = (/** @type {number} */ at) =>
        EDGE.left + ((at - first) / (last - first || 1)) * (right - EDGE.left);
    const y = (/** @type {number} */ rating) =>
        EDGE.top + ((high - rating) / (high - low || 1)) * (HEIGHT - EDGE.top - EDGE.bottom);
    const line = (/** @type {Past[]} */ some, /** @type {number} */ deviations) =>
        some
            .map(
                (duel) =>
                    `${x(duel.at).toFixed(1)},${y(duel.rating + deviations * duel.deviation).toFixed(1)}`,
            )
            .join(" ");

    const step = [1, 2, 5, 10, 20, 50, 100, 200, 500].find((size) => (high - low) / size <= 5) ?? 1000;
    const grid = [];
    for (let rating = Math.ceil(low / step) * step; rating <= high; rating += step) {
        grid.push(shape("line", { x1: EDGE.left, x2: right, y1: y(rating), y2: y(rating) }));
        grid.push(shape("text", { x: EDGE.left - 8, y: y(rating) + 4, "text-anchor": "end" }, rating));
    }
    const parts = last > first ? Math.max(1, Math.floor(width / TICK_WIDTH)) : 0;
    const format = last - first > 172_800 ? day : hour;
    for (let part = 0; part <= parts; part++) {
        const at = first + ((last - first) * part) / (parts || 1);
        const anchor = part === 0 ? "start" : part === parts ? "end" : "middle";
        grid.push(
            shape("text", { x: x(at), y: HEIGHT - 8, "text-anchor": anchor }, format.format(at * 1000)),
        );
    }
    const dots = duels.map((duel) => {
        const words = `${outcomeOf(duel)}: ${Math.round(duel.rating)} ± ${Math.round(duel.deviation)}`;
        const settings = {
            cx: x(duel.at),
            cy: y(duel.rating),
            r: duels.length > 80 ? 2 : 4,
            class: outcomeOf(duel),
        };
        return shape("circle", settings, shape("title", {}, words));
    });
    const label = `The rating over ${duels.length} comparisons, with its deviation. The last table has the figures.`;
    return shape(
        "svg",
        { width, height: HEIGHT, role: "img", "aria-label": label },
        grid,
        shape("polygon", { points: `${line(duels, 1)} ${line(duels.toReversed(), -1)}` }),
        shape("polyline", { points: line(duels, 0) }),
        dots,
    );
}
