// Generates a task's object again: with another seed, or from a corrected prompt.

import { loadGenerators } from "./account.js";
import { taskAddress } from "./batch-api.js";
import { openDialog } from "./dialog.js";
import { aside, block, button, element, fill } from "./dom.js";
import { allowedOf, describeCost } from "./generator-choice.js";
import { usedSeed } from "./labels.js";
import { IS_ON_DEMAND } from "./network.js";
import { attempts } from "./parts.js";
import { postOnce } from "./send.js";

/** @typedef {import("./api.js").Task} Task */
/** @typedef {import("./batch-api.js").Asset} Asset */

/** @type {(task: Task, asset: Asset | undefined) => import("./dom.js").Part[]} */
export function repeating(task, asset) {
    const { error, attempt } = attempts();
    /** @type {(text: string, same_seed: boolean, kind?: string) => HTMLElement} */
    const offer = (text, same_seed, kind) =>
        button(
            text,
            attempt(() => repeat(task, asset, { same_seed })),
            kind,
        );
    const hasSeed = usedSeed(task, task.results[0]?.hotkey) !== undefined;
    const seeds =
        task.results.length === 0
            ? [offer("Try again", false, "main")]
            : [
                  offer("New seed", false),
                  hasSeed && offer(task.results.length > 1 ? "Same seed as best" : "Same seed", true),
              ];
    const edit = task.prompt !== null && button("Edit prompt", () => editPrompt(task, asset));
    const isAwaited = asset?.versions.some((version) => version.task === task.id && version.result_pending);
    return [
        task.results.length > 0 && element("h2", {}, "Make it again"),
        element("div", { class: "row", role: "group", "aria-label": "Again" }, seeds, edit),
        priceOf(task),
        isAwaited &&
            aside("A paid job may still deliver a result for this task. Another attempt is paid again."),
        error,
    ];
}

/** @type {(task: Task, asset: Asset | undefined, body: { same_seed: boolean, prompt?: string }) => Promise<void>} */
async function repeat(task, asset, body) {
    const { id } = await postOnce(`${task.url}/again`, { ...body, asset: asset?.id });
    location.hash = taskAddress(id, asset?.id);
}

/** @type {(task: Task, asset: Asset | undefined) => void} */
function editPrompt(task, asset) {
    const prompt = element(
        "textarea",
        { id: "new-prompt", rows: 4, dir: "auto", required: true },
        task.prompt,
    );
    const { error, attempt } = attempts();
    const onsubmit = attempt(() => repeat(task, asset, { same_seed: false, prompt: prompt.value }));
    const form = element(
        "form",
        { class: "stack edit-prompt", onsubmit },
        block("", element("label", { for: prompt.id }, "Prompt"), prompt),
        aside("The current object is kept."),
        priceOf(task),
        error,
        block("row end", element("button", { class: "main" }, "Generate")),
    );
    openDialog("Edit the prompt", form);
    prompt.focus();
}

/** @param {Task} task */
function priceOf({ miners = [], prompt, wanted_results: results }) {
    if (!IS_ON_DEMAND) {
        return null;
    }
    const node = element("p", { class: "soft small price" }, "Loading the price…");
    const wanted = { texts: Number(prompt !== null), images: Number(prompt === null), results };
    loadGenerators().then(
        ({ generators }) => fill(node, describeCost(allowedOf(generators, miners), wanted)),
        () => fill(node, "The price could not be loaded."),
    );
    return node;
}
