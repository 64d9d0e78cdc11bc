// The tasks that a filter finds, as far as they have been read.

import { hasEnded, json } from "./api.js";

/** @typedef {import("./api.js").Task} Task */

const PAGE_TASKS = 24;
const PAGE_TASKS_MAX = 100;
/** A filter's pages may be short or empty. One step reads at most so many. */
const REQUESTS_MAX = 5;

export class Listing {
    /** @type {Task[]} The latest first. */
    tasks = [];
    /** @type {string | null} Empty at the start, and null at the end. */
    cursor = "";

    /**
     * @param {URLSearchParams} filter
     * @param {AbortSignal} signal
     */
    constructor(filter, signal) {
        this.filter = filter;
        this.signal = signal;
    }

    /** Reads older tasks. */
    async more(count = PAGE_TASKS) {
        const wanted = this.tasks.length + count;
        for (let requests = 0; requests < REQUESTS_MAX && this.tasks.length < wanted; requests++) {
            await this.#readPage(count);
        }
    }

    /** Reads the first page again, and on to the oldest task that was open. */
    async refresh() {
        const depth = Math.max(
            this.tasks.findLastIndex((task) => !hasEnded(task)),
            0,
        );
        const fresh = new Listing(this.filter, this.signal);
        for (let requests = 0; requests < REQUESTS_MAX; requests++) {
            await fresh.#readPage(Math.max(depth + 1, PAGE_TASKS));
            if (!fresh.#endsBefore(this.tasks[depth])) {
                break;
            }
        }
        const isFirstFind = this.tasks.length === 0 && fresh.tasks.length > 0;
        const leavesGap = fresh.tasks.length > 0 && fresh.#endsBefore(this.tasks[0]);
        if (fresh.cursor === null || isFirstFind || leavesGap) {
            this.tasks = fresh.tasks;
            this.cursor = fresh.cursor;
        } else {
            fresh.#append(this.tasks.filter((task) => fresh.#endsBefore(task)));
            this.tasks = fresh.tasks;
        }
    }

    /** Whether a task is older than all that were read. @param {Task | undefined} task */
    #endsBefore(task) {
        const last = this.tasks.at(-1);
        return task !== undefined && (!last || task.created_at + task.id < last.created_at + last.id);
    }

    /** @param {number} limit */
    async #readPage(limit) {
        if (this.cursor === null) {
            return;
        }
        const query = new URLSearchParams(this.filter);
        query.set("limit", String(Math.min(limit, PAGE_TASKS_MAX)));
        if (this.cursor) {
            query.set("cursor", this.cursor);
        }
        const page = await json(`/v1/tasks?${query}`, { signal: this.signal });
        this.#append(page.tasks);
        this.cursor = page.next_cursor ?? null;
    }

    /** @param {Task[]} tasks */
    #append(tasks) {
        const known = new Set(this.tasks.map((task) => task.id));
        this.tasks.push(...tasks.filter((task) => !known.has(task.id)));
    }
}
