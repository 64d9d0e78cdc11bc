// The generators that may answer a task, and what that can cost.

import { loadGenerators } from "./account.js";
import { element, fill, span } from "./dom.js";
import { cost, counted, dollars, duration } from "./format.js";
import { stored } from "./key.js";
import { reworded } from "./network.js";

/** @typedef {import("./account.js").Generator} Generator */

/** A reload must not return from a free generator to the paid generators. */
const remembered = stored("localStorage", "sn17-generators");

export class GeneratorChoice {
    #chosen = remembered.get().split("\n").filter(Boolean);
    /** @type {Generator[]} */
    #generators = [];
    node = element("fieldset", { class: "generators", oninput: () => this.#remember() });

    /** @param {{ fresh: boolean }} [options] */
    async load(options) {
        const { generators } = await loadGenerators(options);
        this.#generators = generators;
        const boxes = new Map([...this.node.querySelectorAll("input")].map((box) => [box.value, box]));
        // One that was chosen and is removed stays, or its tasks would go to others that may cost more.
        const names = new Set([...generators.map((one) => one.name), ...this.chosen()]);
        const focused = this.node.querySelector("input:focus");
        const labels = [...names].map((name) => {
            const box =
                boxes.get(name) ??
                element("input", { type: "checkbox", value: name, checked: this.#chosen.includes(name) });
            const generator = generators.find((one) => one.name === name);
            const state = generator?.state ?? "removed";
            const about = generator && span("soft", describe(generator));
            return element("label", {}, box, span("", name, " ", span(`label ${state}`, state), about));
        });
        const hint = span("soft", " If you select none, the highest-rated generators are used.");
        fill(this.node, element("legend", {}, "Generators", hint), labels);
        if (focused instanceof HTMLElement) {
            focused.focus({ preventScroll: true });
        }
    }

    /** Their names; none if all may answer. */
    chosen() {
        return this.#chosen;
    }

    allowed() {
        return allowedOf(this.#generators, this.#chosen);
    }

    #remember() {
        const checked = [...this.node.querySelectorAll("input")].filter((box) => box.checked);
        this.#chosen = checked.map((box) => box.value);
        remembered.set(this.#chosen.join("\n"));
    }
}

/** @type {(generators: Generator[], names: string[]) => Generator[]} */
export function allowedOf(generators, names) {
    return generators.filter((one) => names.length === 0 || names.includes(one.name));
}

/**
 * The most that tasks can cost, in words. The server estimates only batches.
 * @param {Generator[]} allowed
 * @param {{ texts: number, images: number, results: number }} wanted
 */
export function describeCost(allowed, { texts, images, results }) {
    const callsOf = (/** @type {Generator} */ one) =>
        texts * (one.text_calls ?? 0) + images * (one.image_calls ?? 0);
    const paid = allowed.filter(callsOf);
    if (paid.length === 0) {
        return allowed.length > 0 ? "No paid calls." : "";
    }
    const calls = paid.map(callsOf);
    const usdOf = (/** @type {Generator} */ one) =>
        texts * (taskCost(one, "text").usd ?? 0) + images * (taskCost(one, "image").usd ?? 0);
    const prices = paid.map(usdOf);
    const hasPrices = paid.every(isFullyPriced);
    const costOf = (/** @type {number} */ generators) =>
        cost({
            calls: sumOfLargest(calls, generators),
            usd: hasPrices ? sumOfLargest(prices, generators) : null,
        });
    const replaced = paid.length > results ? ` If some fail and others step in, ${costOf(paid.length)}.` : "";
    return `Up to ${costOf(results)}.${replaced}`;
}

/** @type {(values: number[], count: number) => number} */
function sumOfLargest(values, count) {
    const largest = values.toSorted((one, other) => other - one).slice(0, count);
    return largest.reduce((sum, value) => sum + value, 0);
}

/** @type {(generator: Generator, kind: "text" | "image") => import("./api.js").Cost} */
function taskCost(generator, kind) {
    const calls = generator[`${kind}_calls`] ?? 0;
    const usd = generator.usd_per_call === null ? null : calls * generator.usd_per_call;
    return generator[`${kind}_cost`] ?? { calls, usd };
}

/** @param {Generator} generator */
function isFullyPriced(generator) {
    const costs = [taskCost(generator, "text"), taskCost(generator, "image")];
    return costs.every(({ calls, usd, unpriced_calls }) => calls === 0 || (usd !== null && !unpriced_calls));
}

/** The price of the more expensive kind of task. Null if a call has no price. @param {Generator} generator */
export function objectPrice(generator) {
    const prices = [taskCost(generator, "text").usd ?? 0, taskCost(generator, "image").usd ?? 0];
    return isFullyPriced(generator) ? Math.max(...prices) : null;
}

/** @param {Generator} generator */
function describePrice(generator) {
    const { text_calls, image_calls, text_cost, image_cost, usd_per_call } = generator;
    const calls = Math.max(text_calls ?? 0, image_calls ?? 0);
    const usd = objectPrice(generator);
    if (calls === 0) {
        return "free";
    }
    if (usd === null) {
        return counted(calls, "paid call");
    }
    const hasListPrices = text_cost ?? image_cost;
    return hasListPrices ? `${dollars(usd)} an object` : `${dollars(usd_per_call ?? 0)} a call`;
}

/** @param {Generator} generator */
function describe(generator) {
    const { text_calls, image_calls, median_secs, cause, views } = generator;
    const parts = [
        describePrice(generator),
        median_secs && `about ${duration(Math.ceil(median_secs))}`,
        text_calls === null && "no text prompts",
        image_calls === null && "no images",
        views?.length && counted(views.length, "view"),
        cause && reworded(cause),
    ];
    return parts.filter(Boolean).join(" · ");
}
