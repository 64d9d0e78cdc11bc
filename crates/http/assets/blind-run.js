// The way through the undecided tasks: which one is next, and what has become of those before it.

import { json, statusOf, withPatience } from "./api.js";
import { Round } from "./blind-round.js";
import { choose, judgesPick, myChoice, withdraw } from "./choice.js";
import { titleOf } from "./labels.js";
import { Listing } from "./listing.js";

/** @typedef {import("./blind-round.js").Content} Content */
/** `agrees` says whether a preference was the judge's pick. @typedef {{ isChoice: boolean, agrees?: boolean }} Step */

const PAGE_TASKS = 100;

export class Run {
    /** @type {Step[]} One for each task before the present one. */
    steps = [];
    /** @type {Round[]} The last one, the present one and the next. */
    #rounds = [];
    /** @type {Set<string>} Tasks whose names were shown. After an undo, their choice is not blind. */
    #revealed = new Set();
    #listing;
    #skipsDecided;
    #signal;
    #say;

    /**
     * @param {string} tag empty for all tasks
     * @param {boolean} skipsDecided whether tasks with a colleague's vote are left out
     * @param {AbortSignal} signal
     * @param {(news: string) => void} say told of each task that is left out
     */
    constructor(tag, skipsDecided, signal, say) {
        this.#skipsDecided = skipsDecided;
        this.#listing = new Listing(
            new URLSearchParams({
                choice: skipsDecided ? "undecided" : "undecided-by-me",
                ...(tag && { tag }),
            }),
            signal,
        );
        this.#signal = signal;
        this.#say = say;
    }

    /** The number of tasks that are known. */
    get length() {
        return this.#listing.tasks.length;
    }

    get hasMore() {
        return this.#listing.cursor !== null;
    }

    /** The present task with its files, or nothing at the end. @returns {Promise<Content | undefined>} */
    async load() {
        const place = this.steps.length;
        while (this.hasMore && this.length < place + 2) {
            await this.#listing.more(PAGE_TASKS);
        }
        this.#freeDistantRounds();
        try {
            const content = await this.#round(place)?.content;
            const theirs = content && this.#skipsDecided && (await this.#colleaguesChoice(content.task.url));
            if (!theirs || this.#revealed.has(content?.task.url ?? "")) {
                // Only now, so that it does not slow the present one.
                this.#round(place + 1);
                return content;
            }
            this.#drop(`was decided by ${theirs.by}`);
        } catch (error) {
            this.#dropIfDeleted(error);
        }
        return this.load();
    }

    /** Saves a choice for the present task, and returns that unless it is gone. @param {import("./choice.js").Answer} answer */
    async decide(answer) {
        const url = this.#urlAt(this.steps.length);
        try {
            const shown = await this.#round(this.steps.length)?.content;
            const seen = shown?.candidates.length;
            const task = await choose(url, { ...answer, seen, blind: !this.#revealed.has(url) });
            const preferred = myChoice(task)?.hotkey;
            this.#revealed.add(url);
            this.steps.push({
                isChoice: true,
                agrees: preferred ? preferred === judgesPick(task)?.hotkey : undefined,
            });
            return task;
        } catch (error) {
            this.#dropIfDeleted(error);
            return undefined;
        }
    }

    skip() {
        if (this.steps.length < this.length) {
            this.steps.push({ isChoice: false });
        }
    }

    /** Goes back by one task, and withdraws its choice. */
    async undo() {
        try {
            if (this.steps.at(-1)?.isChoice) {
                await withdraw(this.#urlAt(this.steps.length - 1));
            }
            this.steps.pop();
        } catch (error) {
            if (statusOf(error) !== 404) {
                throw error;
            }
            this.steps.pop();
            this.#drop("was deleted");
        }
    }

    /** Begins again with the tasks that are undecided now. */
    restart() {
        this.#listing = new Listing(this.#listing.filter, this.#signal);
        this.steps = [];
    }

    /** Asks anew, since a round is loaded while the one before it is still being looked at. @param {string} url */
    async #colleaguesChoice(url) {
        /** @type {import("./api.js").Task} */
        const task = await withPatience(() => json(url, { signal: this.#signal }));
        return task.choices?.find((choice) => !choice.mine);
    }

    /** @param {number} place */
    #urlAt(place) {
        return this.#listing.tasks[place]?.url ?? "";
    }

    /** Begins to load a task, unless that is done. @param {number} place */
    #round(place) {
        const url = this.#urlAt(place);
        let round = this.#rounds.find((one) => one.url === url);
        if (url && !round) {
            round = new Round(url, this.#signal);
            this.#rounds.push(round);
        }
        return round;
    }

    #freeDistantRounds() {
        const near = [-1, 0, 1].map((offset) => this.#urlAt(this.steps.length + offset));
        const stays = (/** @type {Round} */ round) => near.includes(round.url) && !round.hasFailed;
        for (const round of this.#rounds.filter((one) => !stays(one))) {
            round.free();
        }
        this.#rounds = this.#rounds.filter(stays);
    }

    /** Any other error is thrown again. @param {unknown} error */
    #dropIfDeleted(error) {
        if (statusOf(error) !== 404) {
            throw error;
        }
        this.#drop("was deleted");
    }

    /** Takes the present task out of the run. @param {string} why */
    #drop(why) {
        for (const task of this.#listing.tasks.splice(this.steps.length, 1)) {
            this.#say(`“${titleOf(task)}” ${why} meanwhile, and is left out.`);
        }
    }
}
