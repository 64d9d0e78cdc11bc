// Draws the generators' ratings against what they cost, in money or in time.

import { shape } from "./dom.js";

/** `series` chooses its colour. @typedef {{ name: string, value: number, rating: number, margin: number, series: number }} Point */

const EDGE = { left: 40, top: 14, bottom: 28 };
const HEIGHT_MIN = 280;
const LINE_HEIGHT = 18;
/** Of an average letter, with room to spare. */
const LETTER_WIDTH = 7.5;

/**
 * The names stand in a column beside the plot, where they cover neither a point nor each other.
 * @param {Point[]} points at least one
 * @param {(value: number) => string} write a value with its unit
 * @param {number} width
 */
export function scatter(points, write, width) {
    const sorted = points.toSorted((one, other) => other.rating - one.rating);
    const letters = Math.min(
        Math.max(...points.map(({ name }) => name.length)),
        Math.floor(width / 3 / LETTER_WIDTH),
    );
    const right = width - letters * LETTER_WIDTH - 20;
    const height = Math.max(HEIGHT_MIN, points.length * LINE_HEIGHT + EDGE.top + EDGE.bottom);
    const bottom = height - EDGE.bottom;
    const low = Math.min(...points.map(({ rating, margin }) => rating - margin)) - 10;
    const high = Math.max(...points.map(({ rating, margin }) => rating + margin)) + 10;
    const most = 1.1 * Math.max(...points.map(({ value }) => value)) || 1;
    const zero = EDGE.left + 12;
    const x = (/** @type {number} */ value) => zero + (value / most) * (right - zero);
    const y = (/** @type {number} */ rating) =>
        EDGE.top + ((high - rating) / (high - low)) * (bottom - EDGE.top);

    const grid = ticks(low, high, 6).flatMap((rating) => [
        shape("line", { x1: EDGE.left, x2: right, y1: y(rating), y2: y(rating) }),
        shape("text", { x: EDGE.left - 6, y: y(rating) + 4, "text-anchor": "end" }, rating),
    ]);
    const axis = ticks(0, most, (right - zero) / 56).flatMap((value) => [
        shape("line", { x1: x(value), x2: x(value), y1: EDGE.top, y2: bottom }),
        shape("text", { x: x(value), y: height - 6, "text-anchor": "middle" }, write(value)),
    ]);
    const lines = spread(
        sorted.map(({ rating }) => y(rating)),
        bottom,
    );
    const inWords = (/** @type {Point} */ { name, value, rating, margin }) =>
        `${name}: ${Math.round(rating)} ± ${Math.round(margin)} at ${write(value)}`;
    const marks = sorted.map((point, index) => {
        const { name, value, rating, margin } = point;
        const line = lines[index] ?? 0;
        return shape(
            "g",
            { class: `series-${point.series % 5}` },
            shape("title", {}, inWords(point)),
            shape("path", { class: "leader", d: `M${x(value)} ${y(rating)}H${right}L${right + 14} ${line}` }),
            shape("path", { class: "margin", d: `M${x(value)} ${y(rating - margin)}V${y(rating + margin)}` }),
            shape("circle", { cx: x(value), cy: y(rating), r: 6 }),
            shape("text", { x: right + 18, y: line + 4 }, shortened(name, letters)),
        );
    });
    return shape(
        "svg",
        { width, height, role: "img", "aria-label": sorted.map(inWords).join("; ") },
        grid,
        axis,
        marks,
    );
}

/** Names of versions differ at their ends. @type {(name: string, letters: number) => string} */
const shortened = (name, letters) =>
    name.length > letters ? `${name.slice(0, letters - 5)}…${name.slice(-4)}` : name;

/** Round numbers that divide a range into at most so many parts. @type {(low: number, high: number, parts: number) => number[]} */
function ticks(low, high, parts) {
    const least = (high - low) / Math.max(parts, 1);
    const power = 10 ** Math.floor(Math.log10(least));
    const step = power * ([1, 2, 5].find((factor) => factor * power >= least) ?? 10);
    const first = Math.ceil(low / step);
    return Array.from({ length: Math.floor(high / step) - first + 1 }, (_, index) => (first + index) * step);
}

/** Moves ascending heights a line apart, and none beyond `bottom`. @type {(wanted: number[], bottom: number) => number[]} */
function spread(wanted, bottom) {
    let last = -Infinity;
    return wanted.map((height, index) => {
        const lowest = bottom - (wanted.length - 1 - index) * LINE_HEIGHT;
        last = Math.min(Math.max(height, last + LINE_HEIGHT), lowest);
        return last;
    });
}
