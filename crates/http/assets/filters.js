// The library's search and filters. The address has them under their names in the API.

import { loadGenerators } from "./account.js";
import { block, button, element, field, fill, toggleFor } from "./dom.js";
import { IS_ON_DEMAND } from "./network.js";

export const STATUSES = {
    queued: "In line",
    running: "Being made",
    succeeded: "Done",
    failed: "Failed",
    cancelled: "Cancelled",
};
const VOTES = { undecided: "No vote yet", decided: "Voted on", rejected: "Rejected" };
const TYPING_MS = 350;

/** The library as it was last seen. */
export let libraryAddress = "#/";

export class Filters {
    #inputs = {
        q: element("input", { type: "search", "aria-label": "Search", placeholder: "Search" }),
        tag: element("input", { list: "tags", placeholder: "Any" }),
        miner: element("select", {}, new Option("Any", "")),
        status: element("select", {}, new Option("Any", "")),
        choice: element("select", {}, new Option("Any", "")),
        since: element("input", { type: "date", max: "9999-12-31" }),
        until: element("input", { type: "date", max: "9999-12-31" }),
    };
    #tags = element("datalist", { id: "tags" });
    #onChange;
    search = this.#inputs.q;
    query = new URLSearchParams();

    /**
     * @param {AbortSignal} signal
     * @param {() => void} onChange
     */
    constructor(signal, onChange) {
        const { tag, miner, status, choice, since, until } = this.#inputs;
        this.#onChange = onChange;
        status.append(...Object.entries(STATUSES).map(([value, words]) => new Option(words, value)));
        choice.append(...Object.entries(VOTES).map(([value, words]) => new Option(words, value)));
        this.panel = block(
            "filters",
            IS_ON_DEMAND && [field("Tag", tag), this.#tags, field("Generator", miner)],
            [field("From (UTC)", since), field("To (UTC)", until), field("Status", status)],
            IS_ON_DEMAND && field("Vote", choice),
            button("Clear", () => this.set(new URLSearchParams()), "quiet"),
        );
        this.toggle = toggleFor("Filters", this.panel);
        let timer = 0;
        for (const input of Object.values(this.#inputs)) {
            input.oninput = () => {
                clearTimeout(timer);
                timer = window.setTimeout(() => signal.aborted || this.#apply(), TYPING_MS);
            };
        }
        if (IS_ON_DEMAND) {
            loadGenerators().then(
                ({ generators }) => generators.map((one) => offer(miner, one.name)),
                () => {},
            );
        }
    }

    /** @param {URLSearchParams} query */
    set(query) {
        for (const [name, input] of Object.entries(this.#inputs)) {
            const value = query.getAll(name).join(", ");
            if (input instanceof HTMLSelectElement) {
                offer(input, value);
            }
            input.value = value;
            if (value && name !== "q" && this.panel.hidden) {
                this.toggle.click();
            }
        }
        this.#apply();
    }

    /** @param {string[]} tags */
    suggest(tags) {
        const known = [...this.#tags.options].map((option) => option.value);
        fill(
            this.#tags,
            [...new Set([...known, ...tags])].map((tag) => element("option", { value: tag })),
        );
    }

    #apply() {
        const values = Object.entries(this.#inputs).map(([name, { value }]) => [name, filterOf(name, value)]);
        this.query = new URLSearchParams(values.filter(([, value]) => value));
        const inPanel = this.query.size - Number(this.query.has("q"));
        this.toggle.textContent = inPanel > 0 ? `Filters (${inPanel})` : "Filters";
        libraryAddress = this.query.size > 0 ? `#/?${this.query}` : "#/";
        history.replaceState(null, "", libraryAddress);
        this.#onChange();
    }
}

/**
 * The API rejects an empty tag and a search without words, which both occur while the user types.
 * @type {(name: string, typed: string) => string}
 */
function filterOf(name, typed) {
    if (name === "tag") {
        const tags = typed.split(",").filter((tag) => tag.trim());
        return tags.join(",").trim();
    }
    const hasNoWords = name === "q" && /^[\s\p{P}\p{M}$+<=>^`|~¨´]*$/u.test(typed);
    return hasNoWords ? "" : typed.trim();
}

/** @type {(select: HTMLSelectElement, value: string) => void} */
function offer(select, value) {
    if (![...select.options].some((option) => option.value === value)) {
        select.append(new Option(value));
    }
}
