// Totals a miner's rejections and lost duels by their causes.

import { aside, element, section, span } from "./dom.js";
import { count, counted } from "./format.js";
import { table } from "./parts.js";

/** @typedef {import("./history.js").Past} Past */
/** @typedef {{ summary: string, remedy: string, results: number, rejected: number, lost: number }} Total */

const COLUMNS = ["Cause", "Rejected", "Duels lost", "Remedy"];

/** @param {Past[]} verdicts */
export function lossesOf(verdicts) {
    const totals = totalsOf(verdicts);
    if (totals.length === 0) {
        return null;
    }
    const rows = totals.map(({ summary, remedy, rejected, lost }) => [
        span("reason", summary),
        count(rejected),
        count(lost),
        span("reason", ...withCode(remedy)),
    ]);
    const words = `In the last ${counted(verdicts.length, "result")}. A rejected result that lost a duel is in both columns.`;
    return section("Losses by cause", aside(words), table("Losses by cause", COLUMNS, rows));
}

/** The most frequent cause comes first. @param {Past[]} verdicts */
function totalsOf(verdicts) {
    /** @type {Map<string, Total>} */
    const totals = new Map();
    for (const { diagnosis, verdict, duel } of verdicts) {
        if (diagnosis) {
            const total = totals.get(diagnosis.summary) ?? { ...diagnosis, results: 0, rejected: 0, lost: 0 };
            total.results += 1;
            total.rejected += Number(verdict === "rejected");
            total.lost += Number(duel?.outcome === "lost");
            totals.set(diagnosis.summary, total);
        }
    }
    return [...totals.values()].sort((one, other) => other.results - one.results);
}

/** A remedy has its commands and options in backticks. @param {string} remedy */
export const withCode = (remedy) =>
    remedy.split("`").map((part, index) => (index % 2 === 1 ? element("code", {}, part) : part));
