// The blind mode: people choose among results without knowing who made them.

import { keyForm } from "./access.js";
import { Problem, statusOf } from "./api.js";
import { Run } from "./blind-run.js";
import { choiceInWords, EFFECT, judgesLabel, myChoice } from "./choice.js";
import { aside, bar, block, button, element, fill, heading, link, paragraph, queryOf, span } from "./dom.js";
import { libraryAddress } from "./filters.js";
import { counted } from "./format.js";
import { key } from "./key.js";
import { titleOf } from "./labels.js";
import { IS_ON_DEMAND } from "./network.js";
import { loading, makerName, minerNames } from "./parts.js";
import { Stage } from "./stage.js";

/** @typedef {import("./blind-round.js").Content} Content */

/** A task is on the screen for so long before it takes a choice. The second half of a double click comes sooner. */
const LOOK_MS_MIN = 500;

/** @type {Record<string, (camera: import("./viewer-camera.js").Camera) => void>} */
const MOVES = {
    ArrowLeft: (camera) => camera.turn(15, 0),
    ArrowRight: (camera) => camera.turn(-15, 0),
    ArrowUp: (camera) => camera.turn(0, 15),
    ArrowDown: (camera) => camera.turn(0, -15),
    "+": (camera) => camera.zoom(0.9),
    "=": (camera) => camera.zoom(0.9),
    "-": (camera) => camera.zoom(1 / 0.9),
};

/** @type {import("./app.js").View} */
export function show(place, signal) {
    if (!key.get()) {
        return fill(
            place,
            heading("Blind vote"),
            paragraph("Log in to vote on your team's results."),
            keyForm(),
        );
    }
    return new BlindView(place, signal, queryOf()).step(() => {});
}

class BlindView {
    /** @type {Content | undefined} */
    #content;
    #isBusy = false;
    /** Events from before this time were not meant for the task that is shown. */
    #seenAt = Infinity;
    #timer = 0;
    #progress = block("progress");
    #wish = element("div", { class: "blind-wish", "aria-live": "polite" });
    #news = element("p", { class: "note warning", role: "status" });
    #trouble = element("div", { class: "note failure section-head", role: "alert" });
    #reveal = element("div", { class: "reveal", role: "status" });
    #ending = block("stack nothing", loading());
    /** @type {HTMLElement[]} They stay from task to task, and so keep the focus. */
    #prefers = [];
    #equal = keyed("E", "Equal", (event) => this.#decide(event, { verdict: "equal" }));
    #neither = keyed("N", "Neither", (event) => this.#decide(event, { verdict: "neither" }));
    #skip = keyed("S", "Skip", () => this.step(() => this.#run.skip()), "quiet");
    #undo = keyed("U", "Undo", () => this.step(() => this.#run.undo(), "Nothing was undone."), "quiet");
    #keys = element("p", { class: "soft small keys" });
    #place;
    #tag;
    #skipsDecided;
    #stage;
    #run;

    /**
     * @param {HTMLElement} place
     * @param {AbortSignal} signal
     * @param {URLSearchParams} query
     */
    constructor(place, signal, query) {
        const tag = query.get("tag") ?? "";
        this.#skipsDecided = query.has("unvoted");
        this.#place = place;
        this.#tag = tag;
        this.#run = new Run(tag, this.#skipsDecided, signal, (news) => this.#news.append(news, " "));
        this.#stage = new Stage(signal, { isBlind: true, onSettled: () => this.#beginLook() });
        this.#stage.node.hidden = true;
        const title = block(
            "row",
            link(libraryAddress, "← Library"),
            heading("Blind vote"),
            tag && span("label tag", tag),
        );
        const actions = block("blind-actions", this.#undo, this.#equal, this.#neither, this.#skip);
        this.#stage.node.className = "blind-stage";
        place.classList.add("work", "blind");
        fill(
            place,
            block("section-head", title, this.#progress),
            [this.#trouble, this.#news, this.#wish, this.#stage.node, this.#ending],
            [actions, this.#reveal, this.#keys, scopeSwitch(tag, this.#skipsDecided)],
        );
        document.addEventListener("keydown", (event) => this.#press(event), { signal });
    }

    /**
     * Does something to the run, and shows the task that it is at then. If that fails, the task stays.
     * @param {() => Promise<HTMLElement[] | void> | void} action may return what is revealed
     * @param {string} [failed] what to say then
     */
    async step(action, failed = "") {
        if (this.#isBusy) {
            return;
        }
        this.#isBusy = true;
        this.#enable();
        fill(this.#news);
        fill(this.#trouble);
        try {
            fill(this.#reveal, (await action()) ?? []);
            await this.#advance();
        } catch (error) {
            this.#complain(failed, error, () => this.step(action, failed));
        }
        this.#isBusy = false;
        this.#enable();
    }

    async #advance() {
        this.#content = undefined;
        this.#seenAt = Infinity;
        clearTimeout(this.#timer);
        this.#timer = 0;
        try {
            this.#content = await this.#run.load();
            fill(this.#ending, !this.#content && this.#end());
        } catch (error) {
            fill(this.#ending);
            this.#complain("The next task did not load.", error, () => this.step(() => {}));
        }
        this.#draw();
    }

    /** @type {(what: string, error: unknown, retry: () => void) => void} */
    #complain(what, error, retry) {
        if (statusOf(error) === 401) {
            key.forget();
        }
        const why = error instanceof Problem ? error.message : "The connection was interrupted.";
        fill(this.#trouble, paragraph(what, " ", why), button("Try again", retry));
        this.#trouble.scrollIntoView({ block: "nearest" });
    }

    #draw() {
        const { steps, length, hasMore } = this.#run;
        const { task, wish, candidates = [] } = this.#content ?? {};
        const position = `${Math.min(steps.length + 1, length)} of ${length}${hasMore ? "+" : ""}`;
        fill(this.#progress, length > 0 && [bar(steps.length / length), span("soft", position)]);
        // Not the task's name, which people may have given after a generator.
        const words =
            task && element("h2", { dir: "auto" }, task.prompt ?? "Which is the best for this image?");
        fill(
            this.#wish,
            wish && element("img", { class: "wish", src: wish, alt: "The prompt image" }),
            words,
        );
        this.#stage.node.hidden = !task;
        this.#stage.view.camera.reset();
        this.#stage.show(
            candidates.map(({ exhibit }, index) => ({ ...exhibit, caption: this.#prefer(index) })),
        );
        this.#neither.lastChild?.replaceWith(candidates.length > 2 ? "None" : "Neither");
        const arrows =
            candidates.length > 2 ? "← and → go to a candidate, and Enter prefers it." : "← and → also vote.";
        fill(this.#keys, task && `${arrows} Arrows with Shift turn; + and − zoom.`);
        if (task && !this.#reveal.firstChild) {
            fill(this.#reveal, aside("Names and scores appear here after you have voted. ", EFFECT));
        }
        this.#ending.querySelector("h2")?.focus();
    }

    /** @param {number} index */
    #prefer(index) {
        this.#prefers[index] ??= keyed(
            String(index + 1),
            "Prefer this",
            (event) => {
                this.#decide(event, {
                    verdict: "prefer",
                    miner: this.#content?.candidates[index]?.result.hotkey,
                });
            },
            "main",
        );
        return this.#prefers[index];
    }

    #beginLook() {
        if (this.#content && this.#timer === 0) {
            this.#timer = window.setTimeout(() => {
                this.#seenAt = performance.now();
                this.#enable();
            }, LOOK_MS_MIN);
        }
    }

    /** By `aria-disabled`, since `disabled` would drop the focus. */
    #enable() {
        const { steps, length } = this.#run;
        for (const control of [...this.#prefers, this.#equal, this.#neither]) {
            control.ariaDisabled = String(this.#isBusy || this.#seenAt === Infinity);
            control.hidden = !this.#content;
        }
        this.#skip.ariaDisabled = String(this.#isBusy);
        this.#skip.hidden = steps.length >= length;
        this.#undo.ariaDisabled = String(this.#isBusy || steps.length === 0);
        this.#undo.hidden = length === 0;
        this.#stage.lineup.ariaBusy = String(this.#isBusy);
    }

    /** @type {(event: Event, answer: import("./choice.js").Answer) => void} */
    #decide(event, answer) {
        const content = this.#content;
        if (content && event.timeStamp >= this.#seenAt) {
            void this.step(async () => {
                const task = await this.#run.decide(answer);
                return task && revealed({ ...content, task });
            }, "Your vote is not saved yet.");
        }
    }

    /** @param {KeyboardEvent} event */
    #press(event) {
        const isArrow = event.key.startsWith("Arrow");
        const isInList = isArrow && event.target instanceof HTMLSelectElement;
        if (event.ctrlKey || event.metaKey || event.altKey || isInList || document.querySelector("dialog")) {
            return;
        }
        const move = event.shiftKey || !isArrow ? MOVES[event.key] : undefined;
        const control = this.#controlFor(event.key);
        // A held Enter would click again and again.
        if (move || control || (event.repeat && event.key === "Enter")) {
            event.preventDefault();
        }
        // On a slow device a key waits while the next task is drawn.
        const isStale = this.#seenAt !== Infinity && event.timeStamp < this.#seenAt;
        if (move) {
            this.#stage.moveCamera(move);
        } else if (isArrow && this.#content?.candidates.length !== 2) {
            control?.focus();
        } else if (!event.repeat && !isStale) {
            control?.click();
        }
    }

    /** @type {(name: string) => HTMLElement | undefined} */
    #controlFor(name) {
        const prefers = this.#prefers.filter((one) => one.isConnected);
        const focused = prefers.length > 2 ? prefers.findIndex((one) => one.matches(":focus")) : undefined;
        if (name === "ArrowLeft") {
            return focused === undefined ? prefers[0] : prefers.at(Math.max(focused, 0) - 1);
        }
        if (name === "ArrowRight") {
            return focused === undefined ? prefers[1] : prefers[(focused + 1) % prefers.length];
        }
        return [...this.#place.querySelectorAll("button")].find(
            (one) => !one.hidden && one.ariaKeyShortcuts === name.toUpperCase(),
        );
    }

    #end() {
        const { steps } = this.#run;
        const title = (/** @type {string} */ text) => element("h2", { tabindex: -1 }, text);
        const ratings = IS_ON_DEMAND && link("#/generators", "See the ratings");
        if (steps.length === 0) {
            const voter = this.#skipsDecided ? "nobody has" : "you have not";
            const words = `Tasks appear here if they have two or more results, and ${voter} voted on them.`;
            return block(
                "note",
                title("Nothing to vote on."),
                aside(words),
                block("row", this.#tag && link("#/blind", "Look in all tags"), ratings),
            );
        }
        const made = steps.filter((step) => step.isChoice).length;
        const skipped = steps.length - made;
        const preferences = steps.filter((step) => step.agrees !== undefined);
        const agreed = preferences.filter((step) => step.agrees).length;
        const again = () => this.step(() => this.#run.restart());
        return block(
            "note",
            title(`Done: ${counted(made, "vote")} cast.`),
            preferences.length > 0 &&
                aside(
                    `The judge agrees with ${agreed} of your ${counted(preferences.length, "preference")}.`,
                ),
            block("row", skipped > 0 && button(`Look at the ${skipped} skipped`, again), ratings),
        );
    }
}

/** A team either collects second opinions, or divides the tasks. @type {(tag: string, skipsDecided: boolean) => HTMLElement} */
function scopeSwitch(tag, skipsDecided) {
    const query = new URLSearchParams({ ...(tag && { tag }), ...(!skipsDecided && { unvoted: "1" }) });
    const text = `${skipsDecided ? "Include" : "Skip"} tasks that colleagues have voted on`;
    return element("p", { class: "small scope" }, link(`#/blind?${query}`, text));
}

/** A button that shows its key. @type {(name: string, text: string, action: (event: Event) => void, kind?: string) => HTMLElement} */
function keyed(name, text, action, kind) {
    const made = button(text, (event) => made.ariaDisabled === "true" || action(event), kind);
    made.ariaKeyShortcuts = name.length === 1 ? name : null;
    made.prepend(element("kbd", {}, name), " ");
    return made;
}

/** Who made what, in the order in which it stood. @param {Content} content */
function revealed({ task, candidates }) {
    Object.assign(minerNames, task.miner_names);
    const mine = myChoice(task);
    const cards = candidates.map(({ result: { hotkey, uid, score }, picture }) => {
        const result = task.results.find((one) => one.hotkey === hotkey);
        return element(
            "li",
            { class: mine?.hotkey === hotkey && "mine" },
            span("plate", element("img", { src: picture, alt: "" })),
            element("strong", {}, makerName(hotkey, uid)),
            span("soft", `Score ${score.toFixed(2)} `, result && judgesLabel(task, result)),
        );
    });
    const about = block(
        "",
        element("strong", {}, mine && choiceInWords(task, mine)),
        aside(
            "Last task: ",
            link(`#/tasks/${task.id}`, titleOf(task)),
            task.too_close && " · too close to call for the judge",
        ),
    );
    return [about, element("ul", {}, cards)];
}
