// What operators watch: the queues, the miners, the last verdicts, dead letters and refused requests.

import { secretForm } from "./access.js";
import { json, Problem, repeat } from "./api.js";
import { aside, block, button, element, fill, heading, section, span } from "./dom.js";
import { ago, count, duration, sentence } from "./format.js";
import { healthCharts, healthFigures } from "./health.js";
import { loadStandings } from "./miners.js";
import { IS_ON_DEMAND, MAKER, MAKER_TITLE, reworded } from "./network.js";
import { alarm, facts, loading, miner, note, table, verdictTable, wordsOf } from "./parts.js";

/**
 * The network's figures. A host leaves out those that it cannot know.
 * @typedef {{
 *     version: string, uptime_secs?: number, open_tasks: number, scoring?: number, judging?: number,
 *     dead_letters?: number, miners: number, scoring_ms?: number,
 *     verdicts?: import("./parts.js").Verdict[], judge_trouble?: { kind: string, message: string },
 *     miner_states?: { name: string, state: string, cause: string | null, until: string | null }[],
 *     mode?: string, health?: import("./health.js").Health, warnings?: string[], scoring_behind?: { message: string },
 *     weights?: { set_at: number, expire_at: number, applied_at?: number | null, problem?: string | null },
 *     errors?: { route: string, reason: string, status: number, count: number, last: number }[]
 * }} Status
 */

const REFRESH_MS = 4_000;
/** A stack pays for each refresh, which reads every miner's session and a day's history. */
const SERVERLESS_PAUSE_MS = 26_000;

/** The admin key. It is kept in memory only. */
let adminKey = "";

/** @param {string} path */
const ask = (path, secret = adminKey) => json(path, { headers: { "x-admin-key": secret } });

/** @type {import("./app.js").View} */
export async function show(place, signal) {
    const title = heading("The network now");
    if (!adminKey) {
        const tryOut = async (/** @type {string} */ secret) => {
            await ask("/admin/status", secret);
            adminKey = secret;
            void show(place, signal, "");
        };
        const hint =
            "The admin key is in the file admin-key in the network's data folder. The web UI keeps the key only until you reload the page.";
        return fill(place, title, secretForm("Admin key", tryOut, hint));
    }
    const forget = () => {
        adminKey = "";
        void show(place, signal, "");
    };
    const state = aside();
    const content = block("stack", loading());
    fill(place, block("task-head", title, button("Forget admin key", forget)), state, content);
    if (IS_ON_DEMAND) {
        // For the names, which verdicts do not have.
        await loadStandings(signal).catch(() => {});
    }
    await repeat(REFRESH_MS, signal, async () => {
        try {
            /** @type {Status} */
            const status = await ask("/admin/status");
            /** @type {{ task: string, hotkey: string }[]} */
            const letters = status.dead_letters ? await ask("/admin/dead-letters") : [];
            const uptime = status.uptime_secs === undefined ? "" : `, up for ${duration(status.uptime_secs)}`;
            state.textContent = `Version ${status.version}${uptime}.${notices(status)} Refreshed automatically.`;
            const lists = [states(status), refused(status), deadLetters(letters), verdicts(status)];
            const { health, miners } = status;
            const overview = [
                health && healthFigures(health, miners),
                figures(status),
                health && healthCharts(health),
            ];
            fill(content, problems(status), overview, lists);
            if (status.uptime_secs === undefined) {
                await new Promise((wake) => setTimeout(wake, SERVERLESS_PAUSE_MS));
            }
        } catch (error) {
            if (error instanceof Problem && error.status === 401) {
                forget();
            } else {
                state.textContent = `${wordsOf(error)} What you see may be out of date.`;
            }
        }
        return content.isConnected;
    });
}

/** @param {Status} status */
function notices({ mode, weights }) {
    const stopped = mode ? ` The network is ${mode}.` : "";
    if (!weights) {
        return stopped;
    }
    const now = Math.floor(Date.now() / 1000);
    const age = duration(Math.max(0, now - weights.set_at));
    const expired = now > weights.expire_at ? " and have expired" : "";
    const applied = weights.applied_at
        ? `The chain last applied weights ${duration(Math.max(0, now - weights.applied_at))} ago`
        : "The chain has not yet been seen to apply any weights";
    const problem = weights.problem ? `; ${weights.problem}` : "";
    return `${stopped} The committed weights are ${age} old${expired}. ${applied}${problem}.`;
}

/** @param {Status} status */
function problems({ warnings = [], scoring_behind, judge_trouble }) {
    const notes = warnings.map(warningNote);
    if (scoring_behind) {
        notes.push(alarm("Scoring is behind", sentence(scoring_behind.message)));
    }
    if (judge_trouble) {
        notes.push(alarm("Problems with the judge", sentence(judge_trouble.message)));
    }
    return notes;
}

/** A warning has its remedy after the first colon. @param {string} warning */
function warningNote(warning) {
    const [problem = "", ...remedy] = reworded(warning).split(": ");
    const parts = sentence(remedy.join(": ")).split("`");
    return alarm(
        sentence(problem),
        parts.map((part, index) => (index % 2 ? element("code", {}, part) : part)),
    );
}

/** @param {Status} status */
function figures({ open_tasks, scoring, judging, dead_letters, scoring_ms }) {
    const pace =
        scoring_ms === undefined ? "" : `; the worker takes ${(scoring_ms / 1000).toFixed(1)} s for one`;
    return facts("figures", [
        ["Open tasks", count(open_tasks), `that ${MAKER}s can still take`],
        scoring !== undefined && ["In scoring", count(scoring), `results, including queued results${pace}`],
        judging !== undefined && [
            "With the judge",
            count(judging),
            "comparisons, including queued comparisons",
        ],
        dead_letters !== undefined && [
            "Dead letters",
            count(dead_letters),
            "results that could not be scored",
        ],
    ]);
}

/** @param {Status} status */
function states({ miner_states }) {
    const rows = miner_states?.map(({ name, state, cause, until }) => [
        name,
        [state, cause && span("reason", cause)],
        until ? ago(until) : "–",
    ]);
    return rows
        ? section("Generators now", table("Generators now", [MAKER_TITLE, "State", "Pause ends"], rows))
        : null;
}

/** @param {Status} status */
function refused({ errors }) {
    const rows = errors?.map((error) => [
        error.route,
        error.reason.replaceAll("_", " "),
        error.status,
        count(error.count),
        ago(error.last),
    ]);
    const columns = ["Route", "Reason", "Status", "Times", "Last"];
    const content = rows?.length
        ? table("Rejected requests", columns, rows)
        : note("No request was rejected.");
    return rows ? section("Rejected in the last hour", content) : null;
}

/** @param {{ task: string, hotkey: string }[]} letters */
function deadLetters(letters) {
    const rows = letters.map((letter) => [miner(letter.hotkey), element("code", {}, letter.task)]);
    const hint = aside(
        "After you fix the cause, ",
        element("code", {}, "sn17 admin redrive"),
        " sends them to scoring again.",
    );
    const content = table("Dead letters", [MAKER_TITLE, "Task"], rows);
    return rows.length > 0 ? section("Dead letters", content, hint) : null;
}

/** @param {Status} status */
function verdicts({ verdicts }) {
    return verdicts ? section("Last verdicts", verdictTable(verdicts)) : null;
}
