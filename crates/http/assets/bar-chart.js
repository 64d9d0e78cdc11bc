// Draws values over time as stacked bars.

import { element, shape, span } from "./dom.js";
import { count } from "./format.js";

/** @typedef {{ name?: string, tone: "good" | "faint" | "warm" | "bad" | "pale" }} Series one without a name is not in the legend */
/** @typedef {{ slot: number, values: number[], title: string }} Bar the values are stacked, in the order of the series */
/**
 * @typedef {{
 *     title: string, series: Series[], bars: Bar[], slots: number, ends: [string, string],
 *     format?: (value: number) => string
 * }} Chart `slots` is the number of places for bars, and `ends` labels the first and the last place
 */

const [WIDTH, HEIGHT] = [380, 140];
const EDGE = { left: 46, top: 8, bottom: 22 };

/** @param {Chart} chart */
export function barChart({ title, series, bars, slots, ends, format = count }) {
    const highest =
        Math.max(0, ...bars.map(({ values }) => values.reduce((sum, value) => sum + value, 0))) || 1;
    const [floor, step] = [HEIGHT - EDGE.bottom, (WIDTH - EDGE.left) / slots];
    const scale = (floor - EDGE.top) / highest;
    const drawn = bars.map((bar) =>
        stack(bar, series, { x: EDGE.left + bar.slot * step, floor, step, scale }),
    );
    const settings = {
        viewBox: `0 0 ${WIDTH} ${HEIGHT}`,
        role: "img",
        "aria-label": `${title}, at most ${format(highest)}`,
    };
    const svg = shape(
        "svg",
        settings,
        gridLine(EDGE.top, format(highest)),
        gridLine(floor, "0"),
        shape("text", { x: EDGE.left, y: HEIGHT - 4 }, ends[0]),
        shape("text", { x: WIDTH, y: HEIGHT - 4, "text-anchor": "end" }, ends[1]),
        drawn,
    );
    const legend = series.length > 1 && series.map(({ name, tone }) => name && span(`key ${tone}`, name));
    const caption = element("figcaption", {}, element("strong", {}, title), legend);
    return element("figure", { class: "chart bars" }, caption, svg);
}

/** @type {(y: number, label: string) => Element[]} */
const gridLine = (y, label) => [
    shape("line", { x1: EDGE.left, x2: WIDTH, y1: y, y2: y }),
    shape("text", { x: EDGE.left - 6, y: y + 4, "text-anchor": "end" }, label),
];

/**
 * @param {Bar} bar
 * @param {Series[]} series
 * @param {{ x: number, floor: number, step: number, scale: number }} place
 */
function stack({ values, title }, series, { x, floor, step, scale }) {
    const group = shape("g", {}, shape("title", {}, title));
    let y = floor;
    for (const [index, value] of values.entries()) {
        y -= value * scale;
        group.append(
            shape("rect", { x, y, width: 0.8 * step, height: value * scale, class: series[index]?.tone }),
        );
    }
    return group;
}
