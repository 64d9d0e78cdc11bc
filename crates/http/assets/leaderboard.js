// The generators of a network on demand, as people and the judge rate them.

import { loadGenerators } from "./account.js";
import { fitted } from "./chart.js";
import { option } from "./choice.js";
import { aside, block, button, element, fill, link, Slot, section, span } from "./dom.js";
import { save } from "./downloads.js";
import { ago, count, counted, dollars, percent } from "./format.js";
import { objectPrice } from "./generator-choice.js";
import { key } from "./key.js";
import { Listing } from "./listing.js";
import { attempts, facts, makerName, miner, note, syntheticLabel, table } from "./parts.js";
import { scatter } from "./scatter.js";

/** @typedef {import("./miners.js").Row} Row */
/** @typedef {import("./miners.js").People} People */
/** Dollars for an object by the generator's name, where that is known. @typedef {Map<string | undefined, number>} Prices */

const NO_CHOICES = { choices: 0, preferences: 0, agreed: 0, decides: false, pairs: [] };
/** More generators that are level with one are counted, not named. */
const NAMES_MAX = 3;

/** @type {(title: HTMLElement, standings: import("./miners.js").Standings, signal: AbortSignal) => Promise<import("./dom.js").Part[]>} */
export async function leaderboard(title, { taken, synthetic, rows, people = NO_CHOICES }, signal) {
    if (rows.length === 0) {
        return [
            title,
            note("No generator is registered here yet.", "Generators appear here once they are registered."),
        ];
    }
    const prices = key.get() ? await loadPrices().catch(() => null) : null;
    const ranked = people.decides
        ? rows.toSorted((one, other) => (other.people?.rating ?? 0) - (one.people?.rating ?? 0))
        : rows;
    const { error, attempt } = attempts();
    const actions =
        key.get() &&
        block(
            "row",
            button(
                "Export votes",
                attempt(() => exportChoices(signal)),
            ),
            element("a", { class: "button main", href: "#/blind" }, "Blind vote"),
        );
    const legend =
        "± is a rating's margin of error, by default at 95 %. Generators that are “level” cannot yet be told apart. Votes rate only delivered results; the judge also counts rejected and empty submissions.";
    return [
        block("section-head", title, actions),
        error,
        summary(people),
        block("ratings", standings(ranked, prices)),
        element(
            "p",
            { class: "soft small" },
            legend,
            taken !== null && [" Computed ", ago(taken), ". "],
            synthetic && syntheticLabel(),
        ),
        charts(ranked, prices, signal),
        rows.length > 1 && section("Head to head", headToHead(ranked, people)),
    ];
}

/** @param {{ accepted_share?: number | null, tasks?: number, attempts?: { failed: number, of: number } }} row */
function acceptedCell({ accepted_share: share, tasks, attempts: tried }) {
    const accepted = typeof share === "number" ? [percent(share), span("soft", ` of ${tasks}`)] : ["–"];
    return [...accepted, tried && block("soft", `no object in ${tried.failed} of ${tried.of} attempts`)];
}

/** @returns {Promise<Prices>} */
async function loadPrices() {
    const prices = new Map();
    for (const generator of (await loadGenerators()).generators) {
        const usd = objectPrice(generator);
        if (usd !== null) {
            prices.set(generator.name, usd);
        }
    }
    return prices;
}

/** @param {People} people */
function summary({ choices, preferences, agreed, decides }) {
    const agreement =
        preferences > 0
            ? [percent(agreed / preferences), `in ${count(agreed)} of ${counted(preferences, "preference")}`]
            : ["–", "nobody has preferred a result yet"];
    const decider = decides
        ? ["Vote rating", "unless a generator's failures outweigh it"]
        : ["The judge's rating", "until people clearly prefer a generator that delivers"];
    return facts("figures", [
        ["Votes", count(choices), "of all teams on this network"],
        ["The judge agrees", ...agreement],
        ["Tasks are assigned by", ...decider],
    ]);
}

/** @type {(rows: Row[], prices: Prices | null) => HTMLElement} */
function standings(rows, prices) {
    const columns = [
        "Generator",
        ...(prices ? ["Price per object"] : []),
        "Vote rating",
        "Judge's rating",
        "Accepted",
        "Median time",
    ];
    const cells = rows.map((row) => {
        const { median_secs: secs } = row;
        const price = prices?.get(row.name);
        return [
            [miner(row.hotkey, row.uid), row.present === false && span("soft", " offline")],
            ...(prices ? [price === undefined ? "–" : dollars(price)] : []),
            row.people ? ratingCell(row.people) : span("soft", "no votes yet"),
            ratingCell(row),
            acceptedCell(row),
            typeof secs === "number" ? `${secs.toFixed(1)} s` : "–",
        ];
    });
    return table("Standings", columns, cells);
}

/** @param {{ rating: number, margin?: number, level_with?: string[] }} estimate */
function ratingCell({ rating, margin = 0, level_with: level = [] }) {
    const names = level.map((hotkey) => makerName(hotkey)).join(", ");
    const others = level.length > NAMES_MAX ? `${level.length} others` : names;
    return [
        element("strong", {}, Math.round(rating)),
        span("soft", ` ± ${Math.round(margin)}`),
        level.length > 0 && element("span", { class: "soft level", title: names }, `level with ${others}`),
    ];
}

/** @type {(rows: Row[], prices: Prices | null, signal: AbortSignal) => HTMLElement} */
function charts(rows, prices, signal) {
    const hasChoices = rows.some((row) => row.people);
    const whose = new Slot(
        element("div", { class: "row small", role: "group", "aria-label": "Rating in the charts" }),
    );
    const place = block("scatters");
    const axes = [
        {
            title: "price per object",
            of: (/** @type {Row} */ row) => prices?.get(row.name),
            write: dollars,
            none: key.get() ? "No price is known." : "Log in to see prices.",
        },
        {
            title: "median time",
            of: (/** @type {Row} */ row) => row.median_secs,
            write: (/** @type {number} */ secs) => `${Number(secs.toPrecision(3))} s`,
            none: "No generator has made anything yet.",
        },
    ];
    const show = (/** @type {boolean} */ byPeople) => {
        whose.show(
            byPeople,
            () =>
                hasChoices && [
                    option("People", byPeople, () => show(true), "verdict"),
                    option("Judge", !byPeople, () => show(false), "verdict"),
                ],
        );
        const figures = axes.map(({ title, of, write, none }) => {
            const points = rows.flatMap((row) => pointOf(row, of(row), byPeople));
            const chart =
                points.length > 0 ? fitted((width) => scatter(points, write, width), signal) : aside(none);
            return block(
                "note stack",
                element("h3", {}, `${byPeople ? "Vote" : "Judge's"} rating by ${title}`),
                chart,
            );
        });
        fill(place, figures);
    };
    show(hasChoices);
    const head = block("section-head", element("h2", {}, "Price and speed"), whose.node);
    return element(
        "section",
        {},
        head,
        place,
        element(
            "p",
            { class: "soft small" },
            "Further up and to the left is better. The bars are the margins of error.",
        ),
    );
}

/** @type {(row: Row, value: number | null | undefined, byPeople: boolean) => import("./scatter.js").Point[]} */
function pointOf(row, value, byPeople) {
    const estimate = byPeople ? row.people : row;
    if (!estimate || typeof value !== "number") {
        return [];
    }
    return [
        {
            name: makerName(row.hotkey, row.uid),
            value,
            rating: estimate.rating,
            margin: estimate.margin ?? 0,
            series: row.rank,
        },
    ];
}

/** @type {(rows: Row[], people: People) => HTMLElement[]} */
function headToHead(rows, { pairs }) {
    if (pairs.length === 0) {
        return [
            note(
                "Nobody has voted yet.",
                "Prefer a result on its task's page, or ",
                link("#/blind", "vote blind"),
                ".",
            ),
        ];
    }
    /** @type {(one: string, other: string) => HTMLElement} */
    const cell = (one, other) => {
        const pair = pairs.find(
            ({ first, second }) => (first === one && second === other) || (first === other && second === one),
        );
        if (!pair) {
            return span("tally soft", one === other ? "" : "–");
        }
        const wins = pair.first === one ? pair.first_wins : pair.second_wins;
        const losses = pair.first_wins + pair.second_wins - wins;
        return span(
            wins > losses ? "tally ahead" : "tally",
            `${count(wins)} : ${count(losses)} `,
            pair.ties > 0 && span("soft", counted(pair.ties, "tie")),
        );
    };
    const names = rows.map((row) => makerName(row.hotkey, row.uid));
    const cells = rows.map((row) => [
        miner(row.hotkey, row.uid),
        ...rows.map((other) => cell(row.hotkey, other.hotkey)),
    ]);
    return [
        aside("How often people preferred the row's generator, and how often the column's."),
        block("ratings", table("Head to head", ["Generator", ...names], cells)),
    ];
}

/** Saves the decided tasks of the key's team as the API lists them. @param {AbortSignal} signal */
async function exportChoices(signal) {
    const listing = new Listing(new URLSearchParams({ choice: "decided" }), signal);
    while (listing.cursor !== null) {
        await listing.more(100);
    }
    save(
        new Blob([JSON.stringify({ tasks: listing.tasks }, null, 2)], { type: "application/json" }),
        "decided-tasks.json",
    );
}
