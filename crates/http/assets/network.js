// What the server has written into the page's head, and the words that follow from it.

/** @param {string} name */
export const setting = (name) => document.querySelector(`meta[name="${name}"]`)?.getAttribute("content");

export const RESULTS_MAX = Number(setting("results"));
export const IS_ON_DEMAND = setting("kind") === "on-demand";

/** What makes objects. The API says "miner" on every network. */
export const MAKER = IS_ON_DEMAND ? "generator" : "miner";
export const MAKER_TITLE = IS_ON_DEMAND ? "Generator" : "Miner";

/** A quotation, a command, or "miner" after a word that shows it to be no part of a name. */
const MINER =
    /"[^"]*"|`[^`]*`|\b(a|no|the|its|this|only|other|whose|present|chosen|task's|\d+) miner(?=s?(?![\w-]))/gi;

/** A sentence of the server in this network's words. @param {string} text */
export function reworded(text) {
    if (!IS_ON_DEMAND) {
        return text;
    }
    return text
        .replace(MINER, (whole, before) => (before ? `${before} generator` : whole))
        .replace(/ paid calls used/, " paid calls used (sn17's own daily limit, --calls-per-day)")
        .replaceAll("got nothing from its generator", "made nothing")
        .replace(", or to look at its generator", "");
}
