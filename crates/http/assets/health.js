// Whether the network works: the last hour in figures, and the last day in charts.

import { barChart } from "./bar-chart.js";
import { aside, block, section } from "./dom.js";
import { clock, count, percent } from "./format.js";
import { IS_ON_DEMAND, MAKER_TITLE } from "./network.js";
import { facts } from "./parts.js";

/**
 * @typedef {{
 *     succeeded: number, failed: number, cancelled: number, refused: Record<string, number>,
 *     median_secs: number | null, p95_secs: number | null, duels_judged: number, duels_void: number
 * }} Summary
 */
/** @typedef {{ miners_online: number, open_tasks: number, scoring: number, judging: number }} Gauges */
/** @typedef {{ start: number, counts: Summary, gauges: Gauges | null }} Period */
/**
 * @typedef {{
 *     miners_online: number, last_hour: Summary, last_day: Summary, period_secs: number, history: Period[]
 * }} Health
 */
/**
 * @typedef {{
 *     title: string, series: (import("./bar-chart.js").Series & { of: (period: Period) => number | null | undefined })[],
 *     format?: (value: number) => string, overlaps?: boolean
 * }} Plot with `overlaps`, each series includes the series before it
 */

/** A young network's few bars stay narrow. */
const SLOTS_MIN = 12;

/** @type {Plot[]} */
const PLOTS = [
    {
        title: `${MAKER_TITLE}s online`,
        series: [{ name: "online", tone: "good", of: (period) => period.gauges?.miners_online }],
    },
    {
        title: "Clients' tasks",
        series: [
            { name: "succeeded", tone: "good", of: (period) => period.counts.succeeded },
            { name: "failed", tone: "bad", of: (period) => period.counts.failed },
            { name: "refused", tone: "warm", of: (period) => refusals(period.counts) },
        ],
    },
    {
        title: "Latency",
        series: [
            { name: "median", tone: "good", of: (period) => period.counts.median_secs },
            { name: "95th percentile", tone: "faint", of: (period) => period.counts.p95_secs },
        ],
        format: briefTime,
        overlaps: true,
    },
    {
        title: "Backlog",
        series: [
            { name: "open tasks", tone: "good", of: (period) => period.gauges?.open_tasks },
            { name: "scoring", tone: "warm", of: (period) => period.gauges?.scoring },
            { name: "judge", tone: "faint", of: (period) => period.gauges?.judging },
        ],
    },
];
/** @type {Plot} */
const DUELS = {
    title: "Duels",
    series: [
        { name: "judged", tone: "good", of: (period) => period.counts.duels_judged },
        { name: "without a verdict", tone: "faint", of: (period) => period.counts.duels_void },
    ],
};

/**
 * @param {Health} health
 * @param {number} registered
 */
export function healthFigures({ miners_online, last_hour }, registered) {
    const { succeeded, failed, refused, median_secs, p95_secs, duels_judged, duels_void } = last_hour;
    const ended = succeeded + failed;
    const causes = Object.entries(refused).map(([cause, times]) => `${count(times)} for ${cause}`);
    return facts("figures", [
        [`${MAKER_TITLE}s online`, count(miners_online), `of ${count(registered)} registered`],
        [
            "Tasks succeeded",
            ended ? percent(succeeded / ended) : "–",
            `${count(succeeded)} of ${count(ended)} in the last hour`,
        ],
        median_secs && p95_secs
            ? ["Median latency", `≤ ${briefTime(median_secs)}`, `95 % within ${briefTime(p95_secs)}`]
            : ["Median latency", "–", "no success in the last hour"],
        ["Tasks refused", count(refusals(last_hour)), causes.join(", ") || "in the last hour"],
        !IS_ON_DEMAND && [
            "Duels judged",
            count(duels_judged),
            `in the last hour; ${count(duels_void)} had no verdict`,
        ],
    ]);
}

/** @param {Health} health */
export function healthCharts(health) {
    const charts = (IS_ON_DEMAND ? PLOTS : [...PLOTS, DUELS]).map((plot) => chartOf(plot, health));
    const scale = aside(`Each bar covers ${health.period_secs / 60} minutes.`);
    return health.history.length > 0 && section("The last 24 hours", scale, block("charts", charts));
}

/**
 * @param {Plot} plot
 * @param {Health} health
 */
function chartOf({ title, series, format = count, overlaps }, { history, period_secs }) {
    const last = history.at(-1)?.start ?? 0;
    const slots = Math.max(SLOTS_MIN, (last - (history[0]?.start ?? 0)) / period_secs + 1);
    const first = last - (slots - 1) * period_secs;
    const bars = history.map((period) => {
        const values = series.map(({ of }) => of(period) ?? 0);
        const parts = series.map(({ name }, index) => `${name} ${format(values[index] ?? 0)}`);
        return {
            slot: (period.start - first) / period_secs,
            values: overlaps ? values.map((value, index) => value - (values[index - 1] ?? 0)) : values,
            title: `${clock(period.start)}: ${parts.join(", ")}`,
        };
    });
    return barChart({ title, series, bars, slots, ends: [clock(first), clock(last + period_secs)], format });
}

/** @param {Summary} summary */
function refusals({ refused }) {
    return Object.values(refused).reduce((sum, times) => sum + times, 0);
}

/** @param {number} secs */
function briefTime(secs) {
    if (secs < 120) {
        return `${secs} s`;
    }
    return secs < 7200 ? `${secs / 60} min` : `${secs / 3600} h`;
}
