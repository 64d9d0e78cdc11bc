// The miners: their standings, and a page for each.

import { activityOf, scoreTrend } from "./activity.js";
import { json } from "./api.js";
import { outcomeOf, ratingChart } from "./chart.js";
import { aside, bar, block, element, fill, heading, link, paragraph, rename, section, span } from "./dom.js";
import { earningsOf } from "./earnings.js";
import { ago, change, count, counted, percent } from "./format.js";
import { alertsOf, resultsOf } from "./history.js";
import { lossesOf } from "./losses.js";
import { IS_ON_DEMAND, MAKER, MAKER_TITLE } from "./network.js";
import { facts, loading, miner, minerNames, note, syntheticLabel, table } from "./parts.js";

/**
 * @typedef {{
 *     rank: number, hotkey: string, uid: number, rating: number, deviation: number, accepted: number,
 *     weight: number, duels: number, win_rate: number | null, name?: string, present?: boolean,
 *     attempts?: { failed: number, of: number },
 *     tasks?: number, accepted_share?: number | null, median_secs?: number | null, margin?: number, level_with?: string[],
 *     people?: { rating: number, margin: number, level_with: string[], wins: number, losses: number, ties: number } | null
 * }} Row
 */
/**
 * @typedef {{
 *     choices: number, preferences: number, agreed: number, decides: boolean,
 *     pairs: { first: string, second: string, first_wins: number, second_wins: number, ties: number }[]
 * }} People
 */
/** @typedef {{ taken: number | null, synthetic: boolean, rows: Row[], people?: People }} Standings */
/** @typedef {import("./chart.js").Past} Past */
/** @typedef {import("./history.js").History} History */

const COLUMNS = ["Place", "Miner", "Rating", "Accepted", "Reward share", "Duels won"];
/** A miner's last duels are shown down to here at first. */
const ROWS_SHOWN = 10;
const CONTESTS = IS_ON_DEMAND ? "comparisons" : "duels";
/** A duel's nonce is a time. Smaller ones number the comparisons of clients' results, which are private. */
const DUEL_NONCE_MIN = 1e9;
const UID = /^\d{1,5}$/;
/** The most verdicts of one request. With `before`, the server does not search them for alerts again. */
const TREND_QUERY = `before=${Number.MAX_SAFE_INTEGER}&limit=200`;

/** @param {AbortSignal} signal */
export async function loadStandings(signal) {
    /** @type {Standings} */
    const standings = await json("/leaderboard", { signal });
    for (const { hotkey, name } of standings.rows) {
        minerNames[hotkey] = name;
    }
    return standings;
}

/** @type {import("./app.js").View} */
export async function show(place, signal, hotkey) {
    if (UID.test(hotkey)) {
        return showByUid(place, signal, Number(hotkey));
    }
    if (hotkey) {
        return showMiner(place, signal, hotkey);
    }
    const title = heading(`${MAKER_TITLE}s`);
    fill(place, title, loading());
    if (IS_ON_DEMAND) {
        const [{ leaderboard }, standings] = await Promise.all([
            import("./leaderboard.js"),
            loadStandings(signal),
        ]);
        return fill(place, await leaderboard(title, standings, signal));
    }
    const { taken, synthetic, rows } = await loadStandings(signal);
    const highest = Math.max(...rows.map((row) => row.weight)) || 1;
    const found = block("standings");
    const search = element("input", { id: "search", type: "search", placeholder: "5F3sa… or 42" });
    const update = () => {
        const words = search.value.trim().toLowerCase();
        const isUid = /^\d{1,3}$/.test(words);
        const meant = rows.filter((row) =>
            isUid ? `${row.uid}` === words : `${row.hotkey} ${row.name ?? ""}`.toLowerCase().includes(words),
        );
        const none =
            rows.length > 0 ? "No miner here has this hotkey or uid." : `No ${MAKER} is registered here yet.`;
        const standings = meant.map((row) => [
            row.rank,
            miner(row.hotkey, row.uid, ""),
            [Math.round(row.rating), span("soft", ` ± ${Math.round(row.deviation)}`)],
            count(row.accepted),
            [percent(row.weight), bar(row.weight / highest)],
            row.win_rate === null ? "–" : percent(row.win_rate),
        ]);
        fill(
            found,
            meant.length > 0
                ? table("Standings", COLUMNS, standings)
                : note(none, `${MAKER_TITLE}s appear here once they are registered.`),
        );
    };
    search.addEventListener("input", update);
    update();
    const words =
        "The reward follows from a miner's rating and its accepted results of the last hours. ± is one standard deviation.";
    const label = element("label", { for: "search" }, "Find your hotkey or uid");
    const computed = taken === null ? [] : [" Computed ", ago(taken), ". "];
    fill(
        place,
        title,
        aside(words, ...computed, synthetic && syntheticLabel()),
        element("div", {}, label, search),
        found,
    );
}

/** @type {(place: HTMLElement, signal: AbortSignal, uid: number) => Promise<void>} */
async function showByUid(place, signal, uid) {
    const row = (await loadStandings(signal)).rows.find((one) => one.uid === uid);
    if (row) {
        return showMiner(place, signal, row.hotkey);
    }
    const all = link(`#/${MAKER}s`, `All ${MAKER}s`);
    fill(place, heading(MAKER_TITLE), note(`No ${MAKER} has the uid ${uid}.`, all));
}

/** @type {import("./app.js").View} */
async function showMiner(place, signal, hotkey) {
    const back = paragraph(link(`#/${MAKER}s`, `← All ${MAKER}s`));
    const title = heading(MAKER_TITLE);
    const address = !IS_ON_DEMAND && element("p", { class: "hotkey" }, hotkey);
    fill(place, back, title, address, loading());
    const path = encodeURIComponent(hotkey);
    /** @type {[Standings, { duels: Past[], earnings?: import("./earnings.js").Sample[] }, History, History | null]} */
    const [standings, { duels, earnings = [] }, history, longer] = await Promise.all([
        loadStandings(signal),
        json(`/leaderboard/${path}/history`, { signal }),
        json(`/v1/miners/${path}`, { signal }),
        IS_ON_DEMAND ? null : json(`/v1/miners/${path}?${TREND_QUERY}`, { signal }),
    ]);
    const row = standings.rows.find((one) => one.hotkey === hotkey);
    if (row) {
        rename(title, row.name ?? `${MAKER_TITLE} ${row.uid}`);
    }
    const noDuels = note(
        `Too few ${CONTESTS} yet.`,
        `The rating moves when a judge compares two ${MAKER}s' results.`,
    );
    fill(
        place,
        back,
        title,
        address,
        history.status ? activityOf(history.status) : !row && note("This generator is not registered here."),
        row && figures(row, standings),
        // They tell strangers of their cooldowns and registration. A generator's trouble is in the form.
        !IS_ON_DEMAND && alertsOf(`/v1/miners/${path}`, history),
        longer && lossesOf(longer.verdicts),
        longer && scoreTrend(longer.verdicts),
        earningsOf(earnings),
        section(
            IS_ON_DEMAND ? "The judge's rating" : "Rating",
            duels.length > 1
                ? [ratingChart(duels, signal), aside("The band is one standard deviation to each side.")]
                : noDuels,
        ),
        resultsOf(`/v1/miners/${path}`, history, signal),
        duels.length > 0 && pastDuels(duels),
    );
}

/**
 * @param {Row} row
 * @param {Standings} standings
 */
function figures(row, { rows, synthetic }) {
    const won = row.win_rate === null ? "–" : percent(row.win_rate);
    const made = facts("figures", [
        IS_ON_DEMAND
            ? ["Vote rating", ...(row.people ? withMargin(row.people) : ["–", "no votes yet"])]
            : ["Place", row.rank, `of ${rows.length}`],
        IS_ON_DEMAND
            ? ["Judge's rating", ...withMargin(row)]
            : ["Rating", Math.round(row.rating), `± ${Math.round(row.deviation)}, one standard deviation`],
        IS_ON_DEMAND
            ? [
                  "Accepted",
                  row.tasks ? percent(row.accepted_share ?? 0) : "–",
                  `of ${counted(row.tasks ?? 0, "task")}`,
              ]
            : ["Reward share", percent(row.weight), counted(row.accepted, "accepted result")],
        [IS_ON_DEMAND ? "Comparisons won" : "Duels won", won, `of ${row.duels}; a draw counts half`],
    ]);
    return block("stack", made, synthetic && paragraph(syntheticLabel()));
}

/** @param {{ rating: number, margin?: number }} estimate */
const withMargin = ({ rating, margin = 0 }) => [
    Math.round(rating),
    `± ${Math.round(margin)}, its margin of error`,
];

/** @param {Past[]} duels */
function pastDuels(duels) {
    const columns = ["Outcome", "Against", "Rating after it ± deviation", "Change", "Judged"];
    const rows = duels
        .toReversed()
        .map((duel) => [
            IS_ON_DEMAND || duel.nonce < DUEL_NONCE_MIN
                ? outcomeOf(duel)
                : link(`#/duels/${duel.nonce}`, outcomeOf(duel)),
            miner(duel.opponent),
            `${Math.round(duel.rating)} ± ${Math.round(duel.deviation)}`,
            change(duel.moved),
            ago(duel.at),
        ]);
    return section(`Last ${CONTESTS}`, table(`Last ${CONTESTS}`, columns, rows, ROWS_SHOWN));
}
