// The duels between miners: a list, and each one by its own address.

import { json } from "./api.js";
import {
    aside,
    block,
    button,
    element,
    fill,
    heading,
    link,
    paragraph,
    rename,
    section,
    span,
} from "./dom.js";
import { ago, change } from "./format.js";
import { withCode } from "./losses.js";
import { facts, failure, loading, miner, modelsLabel, note } from "./parts.js";

/**
 * @typedef {{
 *     hotkey: string, uid: number, score: number | null, models: string | null,
 *     glicko_before: number, glicko_after: number, glicko_rd: number
 * }} Side
 */
/**
 * @typedef {{
 *     finish_time: number, timestamp_nonce: number, slots: number, prompt: string,
 *     task_type: "text" | "image", winner: 0 | 1 | 2, explanation: string, left: Side, right: Side,
 *     loss?: { diagnosis: { remedy: string } }
 * }} Duel
 */
/** @typedef {{ duels: Duel[], next: number | null }} Page */

/** @type {import("./app.js").View} */
export async function show(place, signal, nonce) {
    if (nonce) {
        return showDuel(place, signal, nonce);
    }
    const list = element("ul", { class: "duel-list" });
    const more = element("div");
    const words = "Two miners get the same prompt. A judge compares their results, and the ratings follow.";
    fill(place, heading("Duels"), aside(words), list, more);
    /** @param {string} before */
    const load = async (before) => {
        fill(more, loading());
        try {
            /** @type {Page} */
            const { duels, next } = await json(`/duels?limit=12${before}`, { signal });
            list.append(...duels.map(card));
            const older = button("Show older duels", () => load(`&before=${next}`));
            const hint = "They need two miners and a judge, which operators name with --judge-url.";
            const none = list.firstChild ? null : note("No duel has been judged yet.", hint);
            fill(more, next === null ? none : older);
        } catch (error) {
            const again = () => load(before);
            fill(more, failure(error, again));
        }
    };
    await load("");
}

/** @param {Duel} duel */
function card(duel) {
    const pictures = span("pair", plate(duel, "left", "first-view"), plate(duel, "right", "first-view"));
    const sides = `Miner ${duel.left.uid} against ${duel.right.uid}`;
    const about = span("soft", sides, duel.winner === 0 && ", a draw", " · ", ago(duel.finish_time));
    const href = `#/duels/${duel.timestamp_nonce}`;
    return element("li", {}, element("a", { href }, pictures, span("title", promptOf(duel)), about));
}

/** @type {import("./app.js").View} */
async function showDuel(place, signal, nonce) {
    const back = paragraph(link("#/duels", "← All duels"));
    const title = heading("Duel");
    fill(place, back, title, loading());
    /** @type {Duel} */
    const duel = await json(`/duels/${encodeURIComponent(nonce)}`, { signal });
    rename(title, promptOf(duel));
    const outcome =
        duel.winner === 0 ? "A draw" : `Miner ${duel[duel.winner === 1 ? "left" : "right"].uid} won`;
    fill(
        place,
        back,
        title,
        aside(outcome, ", judged ", ago(duel.finish_time), "."),
        block("duel-sides", sideOf(duel, "left"), sideOf(duel, "right")),
        section(
            "Why",
            span("reason", duel.explanation || "The judge gave no reason."),
            duel.loss && aside("Remedy for the loser: ", ...withCode(duel.loss.diagnosis.remedy), "."),
        ),
        drawing(duel),
    );
}

/**
 * @param {Duel} duel
 * @param {"left" | "right"} name
 */
function sideOf(duel, name) {
    const { uid, hotkey, score, models, glicko_before, glicko_after, glicko_rd } = duel[name];
    const rating = `${Math.round(glicko_before)} → ${Math.round(glicko_after)} (${change(glicko_after - glicko_before)})`;
    return element(
        "section",
        { class: "stack" },
        plate(duel, name),
        element("h2", {}, miner(hotkey, uid)),
        facts("facts", [
            ["Rating", rating],
            ["Deviation", `± ${Math.round(glicko_rd)}`],
            ["Score", score === null ? "none" : score.toFixed(2), modelsLabel(models)],
        ]),
    );
}

/** How anybody can check that the pair follows from the record. @param {Duel} duel */
function drawing({ slots, timestamp_nonce, prompt }) {
    const words = `The BLAKE3 hash of this text names both miners. Its first four bytes, as a big-endian number modulo ${slots}, are the left miner's uid; the next four give the right one's.`;
    const hashed = element("pre", { tabindex: 0 }, element("code", {}, `${timestamp_nonce}:${prompt}`));
    return element("details", {}, element("summary", {}, "How the two were drawn"), paragraph(words), hashed);
}

/** @type {(duel: Duel) => string} */
const promptOf = (duel) => (duel.task_type === "image" ? "From an image" : duel.prompt);

/**
 * The picture of what a side made.
 * @param {Duel} duel
 * @param {"left" | "right"} side
 * @param {string} [kind]
 */
function plate(duel, side, kind) {
    const { uid, score } = duel[side];
    const src = `/duels/${duel.timestamp_nonce}/${side}.png`;
    const alt = kind ? "" : `Four views of what miner ${uid} made`;
    const made =
        score === null ? span("label", "no accepted result") : element("img", { src, alt, loading: "lazy" });
    const hasWon = duel.winner === (side === "left" ? 1 : 2);
    return span(`plate ${kind ?? ""}`, made, hasWon && span("label best", "won"));
}
