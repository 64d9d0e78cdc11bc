// What the miners made of one wish, side by side.

import { aside, block, button, element, fill, span } from "./dom.js";
import { metricBars, miner, modelsLabel, shortAddress } from "./parts.js";
import { isCalm } from "./stage.js";

/** @typedef {import("./api.js").Result} Result */

const COMPARISONS = {
    won: "Won the judge's comparison",
    drew: "Drew in the judge's comparison",
    lost: "Lost the judge's comparison",
    copy: "A copy of another miner's result",
};

/**
 * What tells a result from the others of its task. Its miner does not: several validators may return results of one miner.
 * @param {Result | undefined} result
 */
export const nameOf = (result) => result?.pictures.front ?? "";

/** The cards of all results. Choosing one reports its name. */
export class Results {
    /**
     * @param {import("./api.js").Pictures} pictures
     * @param {(name: string) => void} choose
     */
    constructor(pictures, choose) {
        this.pictures = pictures;
        this.choose = choose;
        this.isTurning = !isCalm;
        /** @type {Result[]} */
        this.results = [];
        this.chosen = "";
        this.list = element("ul", { class: "results" });
        /** Small pictures for the place above the viewer. */
        this.strip = element("div", { class: "strip", role: "group", "aria-label": "Results" });
        this.turn = button("", () => this.draw(!this.isTurning), "quiet");
        const head = block("section-head", element("h2", {}, "What the miners made"), this.turn);
        this.node = element("section", {}, head, this.list);
    }

    /**
     * @param {Result[]} results
     * @param {string} chosen the name of the one that is shown large
     */
    show(results, chosen) {
        this.node.hidden = results.length === 0;
        this.results = results;
        this.chosen = chosen;
        this.draw(this.isTurning);
        const focused = this.strip.querySelector(":focus")?.getAttribute("value");
        const small = results.map((result, index) => {
            const [value, image] = [nameOf(result), element("img", { alt: `Result ${index + 1}` })];
            void this.pictures.show(image, value);
            return element(
                "button",
                {
                    class: "plate",
                    value,
                    "aria-current": `${value === chosen}`,
                    onclick: () => this.choose(value),
                },
                image,
            );
        });
        fill(this.strip, small.length > 1 && small);
        small.find((one) => one.value === focused)?.focus({ preventScroll: true });
    }

    /** @param {boolean} isTurning whether the pictures turn */
    draw(isTurning) {
        this.isTurning = isTurning;
        this.turn.textContent = isTurning ? "Pause pictures" : "Turn pictures";
        const focused = this.list.querySelector(".pick:focus")?.getAttribute("value");
        const cards = this.results.map((result) => this.card(result));
        fill(this.list, cards);
        const again = [...this.list.querySelectorAll("button")].find((one) => one.value === focused);
        again?.focus({ preventScroll: true });
    }

    /** @param {Result} result */
    card(result) {
        const { uid, pictures, metrics, comparison } = result;
        const image = element("img", { alt: "" });
        void this.pictures.show(image, this.isTurning ? pictures.turntable : pictures.front);
        const name = nameOf(result);
        const isChosen = name === this.chosen;
        const which = span("only-read", `: miner ${uid ?? shortAddress(result.hotkey)}`);
        const words = span("label", isChosen ? "Shown above" : "Show this one", which);
        const choose = () => this.choose(name);
        const settings = { class: "pick plate", value: name, "aria-pressed": `${isChosen}`, onclick: choose };
        const best = result.best && span("label best", "best");
        const score = element("strong", {}, result.score.toFixed(2));
        return element(
            "li",
            {},
            element("button", settings, image, words),
            element("h3", {}, miner(result.hotkey, uid)),
            element("p", { class: "score" }, score, best, modelsLabel(result.models)),
            comparison && aside(COMPARISONS[comparison]),
            metrics && metricBars(metrics),
        );
    }
}
