// The candidates of a task side by side, and the choice among them.

import {
    canChoose,
    choiceInWords,
    chooseIn,
    EFFECT,
    isRejected,
    judgesLabel,
    myChoice,
    option,
    withdraw,
} from "./choice.js";
import { aside, block, button, element, paragraph, Slot, span } from "./dom.js";
import { meshOf } from "./downloads.js";
import { transferFile } from "./file-transfer.js";
import { ago } from "./format.js";
import { attempts, makerName } from "./parts.js";
import { fetchToView } from "./source-mesh.js";
import { CAN_DRAW, isCalm, Stage, VIEWERS_MAX } from "./stage.js";

/** @typedef {import("./api.js").Task} Task */
/** @typedef {import("./api.js").Result} Result */

/**
 * What tells a result from the others of its task. Its miner does not: several validators may return results of one miner.
 * @param {Result | undefined} result
 */
export const nameOf = (result) => result?.pictures.front ?? "";

export class Candidates {
    /** @type {Task | undefined} */
    #task;
    /** The name of the result that the user has selected; until then the best one is. */
    #selected = "";
    #isEnlarged = false;
    /** @type {Map<string, Slot>} By name, in the order in which they were first seen, so that a choice moves none. */
    #captions = new Map();
    #history = new Slot(element("div", { role: "status" }));
    #verdicts = new Slot(block("row"));
    #attempts = attempts();
    #bar = block("choice-bar", this.#history.node, this.#verdicts.node, this.#attempts.error);
    #enlarge = button("", () => this.#toggleSize(), "quiet");
    /** Choices are sent one after the other, so that the last click is what stays. */
    #sending = Promise.resolve();
    #stage;
    #pictures;
    #signal;
    #update;

    /**
     * @param {import("./api.js").Pictures} pictures
     * @param {AbortSignal} signal
     * @param {(task: Task) => void} update shows the whole task anew
     */
    constructor(pictures, signal, update) {
        this.#pictures = pictures;
        this.#signal = signal;
        this.#update = update;
        this.#stage = new Stage(signal);
        this.#stage.tools.prepend(this.#enlarge);
        this.#bar.hidden = true;
        this.node = element(
            "div",
            { role: "group", "aria-label": "Candidates" },
            this.#stage.node,
            this.#bar,
        );
    }

    /** The result whose files and facts are offered. @param {Task} task */
    selectedOf(task) {
        return task.results.find((result) => nameOf(result) === this.#selected) ?? task.results[0];
    }

    /** @param {Task} task */
    show(task) {
        this.#task = task;
        for (const name of task.results.map(nameOf)) {
            this.#captions.set(name, this.#captions.get(name) ?? new Slot(block("candidate")));
        }
        const selected = this.selectedOf(task);
        const all = [...this.#captions.keys()].flatMap((name) =>
            task.results.filter((one) => nameOf(one) === name),
        );
        const turning = [...new Set([selected, ...all])].slice(0, VIEWERS_MAX);
        this.#stage.show(all.map((result) => this.#exhibit(task, result, turning.includes(result))));
        this.#stage.lineup.classList.toggle("enlarged", this.#isEnlarged);
        this.#enlarge.hidden = all.length < 2;
        this.#enlarge.textContent = this.#isEnlarged ? "Side by side" : "Enlarge";
        this.#bar.hidden = !canChoose(task);
        this.#history.show([task.choices, task.too_close, all.length], () => historyOf(task));
        this.#verdicts.show([task.choices, all.length], () => this.#otherVerdicts(task));
    }

    #toggleSize() {
        this.#isEnlarged = !this.#isEnlarged;
        if (this.#task) {
            this.show(this.#task);
        }
    }

    /** @type {(task: Task, result: Result, hasViewer: boolean) => import("./stage.js").Exhibit} */
    #exhibit(task, result, hasViewer) {
        const { splats, meshes, pictures } = result;
        const original = task.originals?.[result.hotkey];
        const loader = (/** @type {string} */ path) => async () =>
            (await transferFile(path, {}, this.#signal)).arrayBuffer();
        const isStill = isCalm || (CAN_DRAW && splats);
        const crowded = hasViewer ? "" : `${VIEWERS_MAX} turn at once. Select another one to turn it.`;
        return {
            name: original?.ready ? original.glb : nameOf(result),
            words: `What ${makerName(result.hotkey, result.uid)} made`,
            showPicture: (image) => this.#pictures.show(image, isStill ? pictures.front : pictures.turntable),
            splats: splats ? loader(splats.unpacked) : undefined,
            original: original && { ...original, load: (path) => fetchToView(path, this.#signal) },
            mesh: meshes ? async () => (await meshOf(meshes.glb)).arrayBuffer() : undefined,
            onlyPicture: splats ? crowded : "You can turn it yourself once the task has ended.",
            caption: task.results.length > 1 ? this.#caption(task, result) : undefined,
        };
    }

    /** @type {(task: Task, result: Result) => HTMLElement | undefined} */
    #caption(task, result) {
        const slot = this.#captions.get(nameOf(result));
        const isSelected = result === this.selectedOf(task);
        const select = () => {
            this.#selected = nameOf(result);
            this.#update(this.#task ?? task);
        };
        slot?.show([task, isSelected], () => {
            const name = makerName(result.hotkey, result.uid);
            const isMine = myChoice(task)?.hotkey === result.hotkey;
            const isPreferred = task.preferred !== undefined && result.best;
            const send = this.#sender(() => chooseIn(task, { verdict: "prefer", miner: result.hotkey }));
            const prefer = option(isMine ? "Your vote" : "Prefer this", isMine, send, "verdict");
            prefer.append(span("only-read", `: ${name}`));
            return [
                option(name, isSelected, select, "select"),
                span("soft", `Score ${result.score.toFixed(2)}`),
                span("marks", isPreferred && span("label best", "Preferred"), judgesLabel(task, result)),
                canChoose(task) && prefer,
            ];
        });
        return slot?.node;
    }

    /** @param {Task} task */
    #otherVerdicts(task) {
        const mine = myChoice(task);
        /** @type {(text: string, verdict: "equal" | "neither") => HTMLElement} */
        const offer = (text, verdict) =>
            option(
                text,
                mine?.verdict === verdict,
                this.#sender(() => chooseIn(task, { verdict })),
                "verdict",
            );
        const undo = button("Withdraw", mine ? this.#sender(() => withdraw(task.url)) : () => {}, "quiet");
        // Not `disabled`, which would drop the focus.
        undo.setAttribute("aria-disabled", String(!mine));
        if (task.results.length === 1) {
            const accept = this.#sender(() =>
                chooseIn(task, { verdict: "prefer", miner: task.results[0]?.hotkey }),
            );
            return [
                isRejected(task) ? button("Accept", accept) : offer("Reject", "neither"),
                mine && undo,
            ].filter((one) => one !== undefined);
        }
        return [
            offer("Equal", "equal"),
            offer(task.results.length > 2 ? "None" : "Neither", "neither"),
            undo,
        ];
    }

    /** @param {() => Promise<Task>} send */
    #sender(send) {
        return this.#attempts.attempt(() => {
            const sent = this.#sending.then(send).then((task) => {
                this.#signal.throwIfAborted();
                this.#selected = "";
                this.#update(task);
            });
            this.#sending = sent.catch(() => {});
            return sent;
        });
    }
}

/** @param {Task} task */
function historyOf(task) {
    const which = task.results.length > 2 ? "the best results" : "them";
    const choices = (task.choices ?? []).map((choice) =>
        paragraph(
            choiceInWords(task, choice),
            span("soft", choice.blind && " · blind", " · ", ago(choice.at)),
        ),
    );
    return [
        task.too_close &&
            paragraph(element("strong", {}, "Too close to call."), ` The judge cannot tell ${which} apart.`),
        ...choices,
        isRejected(task) && aside("A rejected object is left out of ZIP downloads."),
        !isRejected(task) &&
            aside(
                task.results.length > 1
                    ? EFFECT
                    : "Reject an unusable object to leave it out of ZIP downloads.",
            ),
    ];
}
