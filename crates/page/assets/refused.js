// The results that a network on demand has refused. Their client has paid for them, and may have them all the same.

import { call } from "./api.js";
import { aside, block, button, element, span } from "./dom.js";
import { ON_ITS_WAY, save, stemOf } from "./downloads.js";
import { attempts, miner, refusal, syntheticLabel } from "./parts.js";

/**
 * @param {import("./api.js").Task} task
 * @param {import("./api.js").Pictures} pictures
 */
export function refusedResults(task, pictures) {
    const cards = (task.refused ?? []).map((result) => {
        const { error, attempt } = attempts();
        /** @type {(path: string, ending: string) => (event: Event) => void} */
        const download = (path, ending) =>
            attempt(async () => {
                const answer = await call(`${path}?direct=1`);
                save(await answer.blob(), `${stemOf(task)}-refused.${ending}`);
            });
        const { original } = result;
        const image = element("img", { alt: "" });
        if (result.pictures) {
            void pictures.show(image, result.pictures.front);
        }
        return element(
            "li",
            {},
            result.pictures && block("plate", image, span("label", "Refused")),
            element("h3", {}, miner(result.hotkey, null)),
            aside(refusal(result.reason, task.results[0]?.models), " ", result.synthetic && syntheticLabel()),
            button("Download anyway", download(result.splats?.spz_v2 ?? result.file, "spz")),
            original?.ready && button("Generator's own mesh", download(original.glb, "glb")),
            original?.ready === false && aside(`Its generator's own mesh is ${ON_ITS_WAY}.`),
            error,
        );
    });
    const head = block("section-head", element("h2", {}, "Refused results"));
    return cards.length === 0 ? [] : [head, element("ul", { class: "results" }, cards)];
}
