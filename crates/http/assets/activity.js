// What a competition's miner is doing, and how its scores develop.

import { barChart } from "./bar-chart.js";
import { aside, block, element, section } from "./dom.js";
import { ago, clock, count } from "./format.js";
import { alarm, facts, modelsLabel } from "./parts.js";

/**
 * @typedef {{
 *     state: string, last_pull: number | null, cooldown_until: number | null, violations: number,
 *     violations_allowed: number, generation_secs: number | null
 * }} Activity
 */
/** @typedef {import("./history.js").Past} Past */

/** @type {Record<string, string>} */
const STATES = {
    never_pulled: "Not started",
    working: "Working",
    cooldown: "In cooldown",
    suspended: "Suspended",
    offline: "Offline",
};
/** The trend compares so many of the latest scores with as many before them. */
const TREND_SCORES = 10;
/** A new miner's few bars stay narrow. */
const SLOTS_MIN = 30;
/** The least height of a rejected result's solid bar, as a score. */
const REJECTED_HEIGHT_MIN = 0.06;

/** @param {Activity} activity */
export function activityOf({
    state,
    last_pull,
    cooldown_until,
    violations,
    violations_allowed,
    generation_secs,
}) {
    const figures = facts("figures", [
        ["State", state === "cooldown" && !cooldown_until ? "Due to pull" : (STATES[state] ?? state)],
        ["Last pull", last_pull ? ago(last_pull) : "Never", "that brought a task"],
        [
            "Cooldown",
            cooldown_until ? `${count(Math.max(0, cooldown_until - Date.now() / 1000))} s` : "None",
            cooldown_until !== null && `until ${clock(cooldown_until)}`,
        ],
        ["Violations", count(violations), `early pulls; ${count(violations_allowed)} are allowed`],
        [
            "Generation time",
            generation_secs === null ? "–" : `${generation_secs.toFixed(1)} s`,
            "on average, in duels",
        ],
    ]);
    return block("stack", problemOf(state), state !== "unregistered" && figures);
}

/** @param {string} state */
function problemOf(state) {
    const doctor = element("code", {}, "sn17 miner doctor");
    switch (state) {
        case "unregistered":
            return alarm(
                "This hotkey is not registered here.",
                "To join, ask the operator for an invitation, or register the hotkey on the subnet. ",
                doctor,
                " says which applies.",
            );
        case "never_pulled":
            return alarm(
                "This miner is registered, but has never pulled a task.",
                "Start it, or check it with ",
                doctor,
                ".",
            );
        case "offline":
            return alarm(
                "This miner has stopped pulling, so its reward is running out.",
                "Start it again, or check it with ",
                doctor,
                ".",
            );
        case "suspended":
            return alarm(
                "Early pulls have extended this miner's cooldown.",
                "Pull only after the time in cooldown_until.",
            );
        default:
            return null;
    }
}

/** @param {Past[]} verdicts the latest first */
export function scoreTrend(verdicts) {
    const shown = verdicts.filter(({ verdict }) => ["accepted", "rejected"].includes(verdict)).toReversed();
    const [first, last] = [shown[0], shown.at(-1)];
    if (!first || !last || first === last) {
        return null;
    }
    const highest = Math.max(1, ...shown.map(({ score }) => score ?? 0));
    const chart = barChart({
        title: `The last ${shown.length} scores`,
        series: [
            { name: "accepted", tone: "good" },
            { name: "lost a duel", tone: "warm" },
            { name: "rejected", tone: "bad" },
            { tone: "pale" },
        ],
        bars: shown.map((past, slot) => ({ slot, values: heightsOf(past, highest), title: titleOf(past) })),
        slots: Math.max(SLOTS_MIN, shown.length),
        ends: [clock(first.time), shown.length < SLOTS_MIN ? "" : clock(last.time)],
        format: (score) => score.toFixed(2),
    });
    return section("Score trend", trendOf(shown.filter(({ score }) => typeof score === "number")), chart);
}

/**
 * A rejected result often scores 0, so a pale bar marks its place up to the top.
 * @param {Past} past
 * @param {number} highest
 */
function heightsOf({ verdict, score, duel }, highest) {
    const height = score ?? 0;
    if (verdict === "rejected") {
        const solid = Math.max(height, REJECTED_HEIGHT_MIN);
        return [0, 0, solid, highest - solid];
    }
    return duel?.outcome === "lost" ? [0, height] : [height];
}

/** @param {Past} past */
function titleOf({ time, verdict, score, duel, diagnosis }) {
    const parts = [verdict, score?.toFixed(2), duel && `duel ${duel.outcome}`, diagnosis?.summary];
    return `${clock(time)}: ${parts.filter(Boolean).join(", ")}`;
}

/** @param {Past[]} scored the oldest first */
function trendOf(scored) {
    const last = scored.at(-1);
    if (!last) {
        return null;
    }
    const [latest, earlier] = [scored.slice(-TREND_SCORES), scored.slice(-2 * TREND_SCORES, -TREND_SCORES)];
    const before = earlier.length > 0 && `, and the ${earlier.length} before them ${meanScore(earlier)}`;
    return aside(
        `The last ${latest.length} scores average ${meanScore(latest)}`,
        before,
        ". ",
        modelsLabel(last.models),
    );
}

/** @param {Past[]} verdicts */
function meanScore(verdicts) {
    return (verdicts.reduce((sum, { score }) => sum + (score ?? 0), 0) / verdicts.length).toFixed(2);
}
