// A miner's verdicts of the last weeks, and its alerts.

import { json } from "./api.js";
import { aside, block, button, element, fill, link, paragraph, section, span } from "./dom.js";
import { ago, count } from "./format.js";
import { withCode } from "./losses.js";
import { IS_ON_DEMAND } from "./network.js";
import { attempts, modelsLabel, table, verdictCell, verdictTable } from "./parts.js";

/**
 * @typedef {import("./parts.js").Verdict & {
 *     task: string, prompt: string | null, picture: string | null, cooldown_secs: number,
 *     diagnosis?: { summary: string, remedy: string },
 *     duel?: { nonce: number, outcome: string, reason: string | null }
 * }} Past
 */
/**
 * @typedef {{
 *     verdicts: Past[], next: number | null, alerts: { time: number, message: string }[],
 *     status?: import("./activity.js").Activity
 * }} History
 */

/** @type {Record<string, string>} What stands for a prompt that is not shown. */
const UNSAID = { client: "A client's task", open_duel: "A duel that has not ended" };
/**
 * A large network shows the prompt and the thumbnail of a synthetic task only after some minutes.
 * @param {Past} past
 */
function unsaid({ task, picture }) {
    return UNSAID[task] ?? (task === "synthetic" && !picture ? "Not shown" : "An image");
}

const COLUMNS = ["Verdict", "Image", "Prompt", "Score", ...(IS_ON_DEMAND ? [] : ["Cooldown"]), "When"];

/**
 * @param {string} path the miner's in the API
 * @param {History} history its first page
 */
export function alertsOf(path, { alerts }) {
    const rows = alerts.map(({ time, message }) => [span("reason", message), ago(time)]);
    return section(
        "Alerts",
        rows.length > 0 && table("Alerts", ["What happened", "Last result then"], rows, 3),
        aside(
            rows.length === 0 && "No alerts about results. ",
            link(`${path}/feed`, "Follow them as a feed"),
        ),
    );
}

/**
 * @param {string} path the miner's in the API
 * @param {History} history its first page
 * @param {AbortSignal} signal
 */
export function resultsOf(path, { verdicts, next }, signal) {
    const place = block("stack");
    const all = paragraph(link(`${path}/verdicts.csv`, "All results as CSV"));
    const { error, attempt } = attempts();
    const more = async () => {
        /** @type {History} */
        const page = await json(`${path}?before=${next}&limit=50`, { signal });
        // A second click may have asked for the same.
        if (page.next !== next) {
            verdicts.push(...page.verdicts);
            next = page.next;
            show();
        }
    };
    const older = button("Show older results", attempt(more));
    const show = () =>
        fill(place, table("Verdicts", COLUMNS, verdicts.map(row)), next !== null && older, error, all);
    show();
    return section("Last results", verdicts.length > 0 ? place : verdictTable([]));
}

/** @param {Past} past */
function row(past) {
    const { picture, prompt, score } = past;
    const settings = { class: "plate", src: picture, alt: "The result", width: 96, height: 96 };
    return [
        outcomeCell(past),
        picture ? element("img", settings) : "–",
        prompt === null ? span("soft", unsaid(past)) : span("reason", prompt),
        typeof score === "number" ? [score.toFixed(2), " ", modelsLabel(past.models)] : "–",
        ...(IS_ON_DEMAND ? [] : [`${count(past.cooldown_secs)} s`]),
        ago(past.time),
    ];
}

/** The verdict, the end of its duel, and the remedy for a loss. @param {Past} past */
function outcomeCell(past) {
    const { duel, diagnosis } = past;
    // The reason of a rejection is also why its duel was lost.
    const whyLost = duel?.reason && !past.reason && `: it ${duel.reason}`;
    return [
        ...verdictCell(past),
        duel && span("reason", link(`#/duels/${duel.nonce}`, `Duel ${duel.outcome}`), whyLost),
        diagnosis && span("reason soft", "Remedy: ", ...withCode(diagnosis.remedy)),
    ];
}
