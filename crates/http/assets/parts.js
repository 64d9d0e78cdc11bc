// Pieces that several views show.

import { Problem } from "./api.js";
import { bar, block, button, copyText, element, fill, paragraph, span } from "./dom.js";
import { ago } from "./format.js";
import { IS_ON_DEMAND, MAKER, MAKER_TITLE, reworded } from "./network.js";

/** @typedef {import("./dom.js").Part} Part */
/**
 * What became of a miner's result.
 * @typedef {{
 *     time: number, miner?: string, verdict: string, score?: number | null, models?: string | null,
 *     reason?: string | null
 * }} Verdict
 */

/** @type {Record<string, string>} How each kind of models computes what the API calls `lpips`. */
const LPIPS = {
    original: "by LPIPS",
    open: "by LPIPS, or by SSIM of small images with model sets before open-5",
    synthetic: "by random filters in place of LPIPS",
};

/** @type {Record<string, string>} */
const VERDICTS = { accepted: "Accepted", rejected: "Rejected", empty: "Skipped", failed: "Not scored" };

/** @type {Record<string, { label: string, words: string }>} */
const MODELS = {
    synthetic: {
        label: "synthetic weights",
        words: "Made with synthetic model weights: this score says nothing about quality.",
    },
    open: {
        label: "open models",
        words: "Made by openly licensed models: scores of upstream's models are not comparable.",
    },
    other: {
        label: "own models",
        words: "Made by models of this network's operator: scores of other networks are not comparable.",
    },
};

/**
 * A message in place of content: that there is none, and what to do next.
 * @param {string} title
 * @param {...(Part | Part[])} parts
 */
export function note(title, ...parts) {
    return block("note", element("strong", {}, title), paragraph(...parts));
}

/** A note about something that its reader must act on. @type {typeof note} */
export function alarm(title, ...parts) {
    const made = note(title, ...parts);
    made.classList.add("failure");
    return made;
}

/**
 * Says what went wrong, and offers another attempt.
 * @param {unknown} error
 * @param {() => void} retry
 */
export function failure(error, retry) {
    const settings = { class: "note failure", role: "alert" };
    return element("div", settings, paragraph(wordsOf(error)), button("Try again", retry));
}

/** A place for errors, and what makes an action show its errors there. An action does not start again while it runs. */
export function attempts() {
    const error = element("p", { class: "error", role: "alert" });
    const attempt = (/** @type {() => unknown} */ action) => {
        let isRunning = false;
        return async (/** @type {Event} */ event) => {
            event.preventDefault();
            if (isRunning) {
                return;
            }
            isRunning = true;
            error.textContent = "";
            try {
                await action();
            } catch (problem) {
                const isAborted = problem instanceof DOMException && problem.name === "AbortError";
                error.textContent = isAborted ? "" : wordsOf(problem);
            }
            isRunning = false;
        };
    };
    return { error, attempt };
}

/** The text of an error, for a person. @param {unknown} error */
export function wordsOf(error) {
    if (error instanceof Problem) {
        return error.message;
    }
    console.error(error);
    return "The web UI ran into an error. Reload the page; if that does not help, tell the network's operator.";
}

/** Stands where content will be. */
export const loading = () => element("p", { class: "soft loading", role: "status" }, "Loading…");

/**
 * A miner's address, short enough for a line.
 * @param {string} hotkey
 */
const shortAddress = (hotkey) => `${hotkey.slice(0, 6)}…${hotkey.slice(-4)}`;

/**
 * The miners' names that the network has told so far, by hotkey.
 * @type {Record<string, string | undefined>}
 */
export const minerNames = {};

/** @type {(hotkey: string, uid?: number | null) => string} */
export function makerName(hotkey, uid) {
    const unknown = IS_ON_DEMAND ? "without a name" : shortAddress(hotkey);
    return minerNames[hotkey] ?? `${MAKER_TITLE} ${uid ?? unknown}`;
}

/**
 * A link to a miner: its name, or else its uid, if that is known, and its address.
 * @param {string} hotkey
 * @param {number | null} [uid]
 * @param {string} [title] what stands before the uid
 */
export function miner(hotkey, uid, title = "Miner ") {
    if (IS_ON_DEMAND) {
        return element("a", { class: "miner", href: `#/${MAKER}s/${hotkey}` }, makerName(hotkey, uid));
    }
    const address = !minerNames[hotkey] && span("hotkey", shortAddress(hotkey));
    const name = minerNames[hotkey] ?? (typeof uid === "number" && `${title}${uid} `);
    return element("a", { class: "miner", href: `#/miners/${hotkey}`, title: hotkey }, name, address);
}

/**
 * Says which models made a score, unless they are those of the original network.
 * @param {string | null} [models] their name in the API
 */
export function modelsLabel(models) {
    // On demand, nobody compares scores with those of another network.
    const known = IS_ON_DEMAND && models !== "synthetic" ? undefined : MODELS[models ?? ""];
    return known && element("span", { class: `label ${models}`, title: known.words }, known.label);
}

/** Marks scores that say nothing about quality. */
export function syntheticLabel() {
    return modelsLabel("synthetic");
}

/**
 * Names with what belongs to them.
 * @param {string} kind a class
 * @param {(readonly [string, ...Part[]] | false)[]} rows
 */
export function facts(kind, rows) {
    const parts = rows
        .filter((row) => row !== false)
        .map(([name, ...values]) => {
            const made = values.map((value) => value && element("dd", {}, value));
            return element("div", {}, element("dt", {}, name), made);
        });
    return element("dl", { class: kind }, parts);
}

/**
 * What a score is made of, as bars.
 * @param {import("./api.js").Metrics} metrics
 * @param {string} models
 */
export function metricBars({ alignment, iqa, lpips, ssim }, models) {
    /** @type {(label: string, value: number, words: string) => [string, ...Part[]]} */
    const row = (label, value, words) => [label, bar(value), value.toFixed(2), words];
    return facts("metrics", [
        row("Match", alignment, "A model's estimate of how well the result matches the prompt."),
        row("Quality", iqa, "A model's estimate of how clean its views look. This counts most."),
        row(
            "Even look",
            lpips,
            `How alike neighbouring views are, ${LPIPS[models] ?? "by this network's own model"}.`,
        ),
        row("Even detail", ssim, "How alike neighbouring views are, by SSIM at full size."),
    ]);
}

/**
 * A table that scrolls within itself where the screen is too narrow.
 * @param {string} title for those who cannot see it
 * @param {string[]} columns
 * @param {(Part | Part[])[][]} rows
 * @param {number} [shown] so many rows are shown, and the others on a click
 */
export function table(title, columns, rows, shown = rows.length) {
    const names = columns.map((name) => element("th", { scope: "col" }, name));
    const body = element("tbody");
    const show = (/** @type {number} */ end) => {
        const made = rows.slice(0, end).map((cells) => cells.map((cell) => element("td", {}, cell)));
        fill(
            body,
            made.map((cells) => element("tr", {}, cells)),
        );
        more.hidden = end >= rows.length;
    };
    const more = button(`Show all ${rows.length}`, () => show(rows.length));
    show(shown);
    const content = element("table", {}, element("thead", {}, element("tr", {}, names)), body);
    const settings = { class: "table", tabindex: 0, role: "region", "aria-label": title };
    return block("stack", element("div", settings, content), more);
}

/** A verdict with its reason. @param {Pick<Verdict, "verdict" | "reason">} verdict */
export function verdictCell({ verdict, reason }) {
    return [
        span(`label ${verdict}`, VERDICTS[verdict] ?? verdict),
        reason && span("reason", reworded(reason)),
    ];
}

/**
 * The verdicts on miners' results.
 * @param {Verdict[]} verdicts the latest first
 */
export function verdictTable(verdicts) {
    if (verdicts.length === 0) {
        return note("No results yet.", "Each result appears here, with the reason if it is rejected.");
    }
    const hasMiners = verdicts.some((verdict) => verdict.miner);
    const rows = verdicts.map(({ time, miner: hotkey, score, models, ...verdict }) => [
        verdictCell(verdict),
        ...(hasMiners ? [hotkey && miner(hotkey)] : []),
        typeof score === "number" ? [score.toFixed(2), " ", modelsLabel(models)] : "–",
        ago(time),
    ]);
    return table("Verdicts", ["Verdict", ...(hasMiners ? [MAKER_TITLE] : []), "Score", "When"], rows);
}

/** The call that the user has just made or could make, as a command to copy. */
export function commandBox(title = "The same as a command") {
    const code = element("code");
    const copy = button("Copy", () => copyText(code, copy), "quiet");
    const text = element("pre", { tabindex: 0 }, code);
    const node = element(
        "details",
        { class: "command" },
        element("summary", {}, title),
        block("note", text, copy),
    );
    return { node, set: (/** @type {string} */ command) => code.replaceChildren(command) };
}

/** Quotes a text for a POSIX shell. @param {string} text */
export const quoted = (text) => `'${text.replaceAll("'", "'\\''")}'`;
