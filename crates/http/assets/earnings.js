// Draws a miner's reward and weight over the last days.

import { barChart } from "./bar-chart.js";
import { aside, block, section } from "./dom.js";
import { clock, percent } from "./format.js";

/** @typedef {{ at: number, reward: number, weight: number }} Sample */

const HOUR_SECS = 3600;
/** A new miner's few bars stay narrow. */
const SLOTS_MIN = 24;
/** Six digits would not fit beside the chart. */
const points = new Intl.NumberFormat("en", { notation: "compact", maximumSignificantDigits: 3 }).format;

/** @param {Sample[]} samples the oldest first; an hour without a reward has none */
export function earningsOf(samples) {
    const latest = samples.at(-1);
    if (!latest) {
        return null;
    }
    // The charts end now, so that a miner that has stopped earning shows a gap.
    const last = Math.max(latest.at, Math.floor(Date.now() / 1000 / HOUR_SECS) * HOUR_SECS);
    const first = Math.min(samples[0]?.at ?? last, last - (SLOTS_MIN - 1) * HOUR_SECS);
    /** @type {(title: string, field: "reward" | "weight", format: (value: number) => string) => Element} */
    const chart = (title, field, format) =>
        barChart({
            title,
            series: [{ name: field, tone: "good" }],
            bars: samples.map((sample) => ({
                slot: (sample.at - first) / HOUR_SECS,
                values: [sample[field]],
                title: `${clock(sample.at)}: ${format(sample[field])}`,
            })),
            slots: (last - first) / HOUR_SECS + 1,
            ends: [clock(first), "now"],
            format,
        });
    return section(
        "Reward and weight",
        aside("One sample an hour, for up to seven days. The weight is the miner's share of the payment."),
        block("charts", chart("Reward", "reward", points), chart("Weight", "weight", percent)),
    );
}
