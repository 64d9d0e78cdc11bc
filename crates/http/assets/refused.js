// The results that a network on demand has refused. Their client has paid for them, and may have them all the same.

import { chooseIn } from "./choice.js";
import { aside, block, button, element, fill, span } from "./dom.js";
import { fetchSourceGlb, ON_ITS_WAY, save, stemOf } from "./downloads.js";
import { transferFile } from "./file-transfer.js";
import { reworded } from "./network.js";
import { attempts, miner, syntheticLabel } from "./parts.js";

/**
 * @param {import("./api.js").Task} task
 * @param {import("./api.js").Pictures} pictures
 * @param {(task: import("./api.js").Task) => void} update
 */
export function refusedResults(task, pictures, update) {
    const canOverrule =
        ["succeeded", "failed"].includes(task.status) && task.expires_at === null && !task.trashed_at;
    const cards = (task.refused ?? []).map((result) => {
        const { error, attempt } = attempts();
        /** @type {(path: string, ending: string) => (event: Event) => void} */
        const download = (path, ending) =>
            attempt(async () => {
                const answer = await transferFile(path);
                save(await answer.blob(), `${stemOf(task)}-refused.${ending}`);
            });
        const { original } = result;
        const warned = element("p", { class: "soft", role: "status" });
        const downloadSource = (/** @type {import("./api.js").Original} */ source) =>
            attempt(async () => {
                const { response, warnings } = await fetchSourceGlb(source);
                save(await response.blob(), `${stemOf(task)}-refused.glb`);
                fill(warned, warnings.join(" "));
            });
        const prefer = attempt(async () =>
            update(await chooseIn(task, { verdict: "prefer", miner: result.hotkey })),
        );
        const image = element("img", { alt: "" });
        if (result.pictures) {
            void pictures.show(image, result.pictures.front);
        }
        return element(
            "li",
            {},
            result.pictures && block("plate", image, span("label", "Rejected")),
            element("h3", {}, miner(result.hotkey, null)),
            aside(reworded(result.reason), " ", result.synthetic && syntheticLabel()),
            canOverrule && result.pictures && button("Use this result", prefer),
            button("Download anyway", download(result.splats?.spz_v2 ?? result.file, "spz")),
            original?.ready && [
                button("Source mesh", downloadSource(original)),
                button("Untouched file", download(original.glb, "original.glb")),
                warned,
            ],
            original?.ready === false && aside(`Its source mesh is ${ON_ITS_WAY}.`),
            error,
        );
    });
    const head = block("section-head", element("h2", {}, "Rejected results"));
    return cards.length === 0 ? [] : [head, element("ul", { class: "results" }, cards)];
}
