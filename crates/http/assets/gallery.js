// What visitors see without a key: winners of duels, one of them large, or an example where there are none.

import { call, json, Pictures } from "./api.js";
import { aside, block, button, element, fill, link, section, span } from "./dom.js";
import { ago } from "./format.js";
import { IS_ON_DEMAND } from "./network.js";
import { miner, modelsLabel } from "./parts.js";
import { isCalm, Stage } from "./stage.js";

/**
 * @typedef {{
 *     duel: number, prompt: string, hotkey: string, uid: number, score: number, models: string, won_at: string,
 *     front: string, turntable: string, unpacked: string
 * }} Winner
 */

/**
 * Makes the place for the large object, and the list to choose it from.
 * @param {AbortSignal} signal
 * @param {(prompt: string) => void} askFor puts a prompt into the form
 */
export function gallery(signal, askFor) {
    const pictures = new Pictures(signal);
    const stage = new Stage(signal, { letsPageScroll: true });
    const caption = block("caption");
    const large = element("section", { class: "showcase", "aria-label": "An object" }, stage.node, caption);
    const list = element("ul", { class: "gallery" });
    const words =
        "Two miners get the same prompt, and a judge picks the better object. Select an object to view it in 3D.";
    const winners = section("Winners of duels", aside(words), list);
    winners.hidden = true;

    /** @type {(prompt: string, ...about: import("./dom.js").Part[]) => void} */
    const describe = (prompt, ...about) => {
        const again = !IS_ON_DEMAND && button("Ask for this", () => askFor(prompt));
        fill(caption, element("div", {}, element("h2", { dir: "auto" }, prompt), aside(...about)), again);
    };
    /** @param {Winner} winner */
    const open = ({ duel, prompt, hotkey, uid, score, models, won_at, front, turntable, unpacked }) => {
        stage.show([
            {
                name: unpacked,
                words: prompt,
                showPicture: (image) => pictures.show(image, isCalm ? front : turntable),
                splats: async () => (await call(unpacked, { signal })).arrayBuffer(),
            },
        ]);
        const won = [miner(hotkey, uid), " ", link(`#/duels/${duel}`, "won a duel"), " ", ago(won_at)];
        describe(prompt, ...won, `. Score ${score.toFixed(2)} `, modelsLabel(models));
        for (const pick of list.querySelectorAll("button")) {
            pick.setAttribute("aria-pressed", String(pick.value === String(duel)));
        }
    };
    /** @param {Winner} winner */
    const card = (winner) => {
        const onclick = () => {
            open(winner);
            large.scrollIntoView({ block: "nearest", behavior: isCalm ? "auto" : "smooth" });
        };
        const picture = span("plate", element("img", { src: winner.front, alt: "", loading: "lazy" }));
        const about = span(
            "soft",
            `Miner ${winner.uid} `,
            winner.models === "synthetic" && modelsLabel("synthetic"),
        );
        const parts = [picture, span("title", winner.prompt), about];
        return element("li", {}, element("button", { type: "button", value: winner.duel, onclick }, parts));
    };
    /** @param {{ winners: Winner[] }} found */
    const show = async (found) => {
        fill(list, found.winners.map(card));
        winners.hidden = found.winners.length === 0;
        if (found.winners[0]) {
            return open(found.winners[0]);
        }
        const { example, EXAMPLE_PROMPT } = await import("./example.js");
        const why = IS_ON_DEMAND
            ? " This is a built-in example, not a generator's result."
            : " This is a built-in example, not a miner's result. Winners of duels will appear here.";
        describe(EXAMPLE_PROMPT, span("label", "Example"), why);
        stage.show([{ name: EXAMPLE_PROMPT, words: EXAMPLE_PROMPT, splats: async () => example() }]);
    };
    // If the network does not answer, the example will do.
    const none = Promise.resolve({ winners: [] });
    const found = IS_ON_DEMAND ? none : json("/duels/gallery", { signal }).catch(() => none);
    void found.then((found) => (signal.aborted ? undefined : show(found)));
    return { large, winners };
}
