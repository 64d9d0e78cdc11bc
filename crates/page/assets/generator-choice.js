// The generators that may answer a task, and what that can cost.

import { loadGenerators } from "./account.js";
import { element, fill, span } from "./dom.js";
import { cost, counted, dollars, duration } from "./format.js";
import { reworded } from "./network.js";

/** @typedef {import("./account.js").Generator} Generator */

export class GeneratorChoice {
    /** @type {Generator[]} */
    #generators = [];
    node = element("fieldset", { class: "generators" });

    /** @param {{ fresh: boolean }} [options] */
    async load(options) {
        const { generators } = await loadGenerators(options);
        this.#generators = generators;
        const boxes = new Map([...this.node.querySelectorAll("input")].map((box) => [box.value, box]));
        // One that was chosen and is removed stays, or its tasks would go to others that may cost more.
        const names = new Set([...generators.map((one) => one.name), ...this.chosen()]);
        const focused = this.node.querySelector("input:focus");
        const labels = [...names].map((name) => {
            const box = boxes.get(name) ?? element("input", { type: "checkbox", value: name });
            const generator = generators.find((one) => one.name === name);
            const state = generator?.state ?? "removed";
            const about = generator && span("soft", describe(generator));
            return element("label", {}, box, span("", name, " ", span(`label ${state}`, state), about));
        });
        const hint = span("soft", " Choose none, and the best ones answer.");
        fill(this.node, element("legend", {}, "Generators", hint), labels);
        if (focused instanceof HTMLElement) {
            focused.focus({ preventScroll: true });
        }
    }

    /** Their names; none if all may answer. */
    chosen() {
        return [...this.node.querySelectorAll("input")].filter((box) => box.checked).map((box) => box.value);
    }

    allowed() {
        const chosen = this.chosen();
        return this.#generators.filter((one) => chosen.length === 0 || chosen.includes(one.name));
    }

    /**
     * The most that tasks can cost, in words.
     * @param {{ tasks: number, results: number, kind: "text_calls" | "image_calls" }} wanted
     */
    estimate({ tasks, results, kind }) {
        const allowed = this.allowed();
        const paid = allowed.filter((one) => one[kind]);
        if (paid.length === 0) {
            return allowed.length > 0 ? "No paid calls." : "";
        }
        const calls = paid.map((one) => tasks * (one[kind] ?? 0));
        const prices = paid.map((one) => tasks * (one[kind] ?? 0) * (one.usd_per_call ?? 0));
        const hasPrices = paid.every((one) => one.usd_per_call !== null);
        const costOf = (/** @type {number} */ generators) =>
            cost({
                calls: sumOfLargest(calls, generators),
                usd: hasPrices ? sumOfLargest(prices, generators) : null,
            });
        const replaced =
            paid.length > results ? ` If some fail and others step in, ${costOf(paid.length)}.` : "";
        return `Up to ${costOf(results)}.${replaced}`;
    }
}

/** @type {(values: number[], count: number) => number} */
function sumOfLargest(values, count) {
    const largest = values.toSorted((one, other) => other - one).slice(0, count);
    return largest.reduce((sum, value) => sum + value, 0);
}

/** @param {Generator} generator */
function describe({ text_calls, image_calls, usd_per_call, median_secs, cause }) {
    const calls = Math.max(text_calls ?? 0, image_calls ?? 0);
    const price = usd_per_call === null ? counted(calls, "paid call") : `${dollars(usd_per_call)} a call`;
    const parts = [
        calls === 0 ? "free" : price,
        median_secs && `about ${duration(Math.ceil(median_secs))}`,
        text_calls === null && "no texts",
        image_calls === null && "no pictures",
        cause && reworded(cause),
    ];
    return parts.filter(Boolean).join(" · ");
}
