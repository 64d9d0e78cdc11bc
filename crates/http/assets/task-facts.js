// What a task was made from, and the facts about its selected result.

import { block, element, span } from "./dom.js";
import { ago, cost } from "./format.js";
import { usedSeed } from "./labels.js";
import { IS_ON_DEMAND, MAKER_TITLE } from "./network.js";
import { facts, miner, modelsLabel } from "./parts.js";
import { assetFacts } from "./versions.js";
import { VIEW_TITLES } from "./view-choice.js";

/** @typedef {import("./api.js").Task} Task */
/** @typedef {import("./api.js").Result} Result */
/** @typedef {import("./api.js").Pictures} Pictures */

const COMPARISONS = {
    won: "Won its comparison",
    drew: "Drew in its comparison",
    lost: "Lost its comparison",
    copy: "A copy of another result",
};

/**
 * @param {Task} task
 * @param {Result | undefined} result
 * @param {import("./batch-api.js").Asset | undefined} asset
 * @param {Pictures} pictures
 */
export function factsOf(task, result, asset, pictures) {
    // On demand, the leaderboard has the ratings, and an old rating says nothing about the object.
    const rating =
        !IS_ON_DEMAND && typeof result?.rating === "number" && `${Math.round(result.rating)} at the time`;
    const seed = usedSeed(task, result?.hotkey);
    // Without a result, the image may explain the failure.
    const generated = result
        ? task.generated_images?.[result.hotkey]
        : Object.values(task.generated_images ?? {})[0];
    const options = Object.entries(task.options ?? {}).map(([name, value]) => block("", `${name}: ${value}`));
    const picture = task.image && image(task.image, "The image that it was made from", pictures);
    const rows = Object.entries({
        // Without a name, the words are the heading.
        Prompt: !task.views && (picture ?? (task.name && task.prompt)),
        Views: task.views && viewsOf(task.views, pictures),
        "Its image": generated && image(generated, "The image that was generated from the prompt", pictures),
        Options: options.length > 0 && block("", options),
        [MAKER_TITLE]: result ? miner(result.hotkey, result.uid) : task.miners?.join(", "),
        "Its rating": rating,
        Score: result && span("", result.score.toFixed(2), " ", modelsLabel(result.models)),
        Judge: result?.comparison && COMPARISONS[result.comparison],
        Seed: seed?.toString(),
        Cost: task.cost && cost(task.cost),
        Asked: span("", ago(task.created_at), task.asked_by && ` by ${task.asked_by}`),
        ...assetFacts(asset),
    });
    return facts(
        "facts",
        rows.filter(([, value]) => value),
    );
}

/** @type {(views: Record<string, string>, pictures: Pictures) => HTMLElement} */
function viewsOf(views, pictures) {
    const figures = Object.entries(VIEW_TITLES).map(([view, title]) => {
        const path = views[view];
        return (
            path &&
            element(
                "figure",
                {},
                image(path, `The ${view} view`, pictures),
                element("figcaption", { class: "soft" }, title),
            )
        );
    });
    return block("task-views", figures);
}

/** @type {(path: string, alt: string, pictures: Pictures) => HTMLElement} */
function image(path, alt, pictures) {
    const made = element("img", { class: "wish", alt });
    void pictures.show(made, path);
    return made;
}
