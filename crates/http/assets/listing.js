// The tasks that a filter finds, as far as they have been read.

import { hasEnded, json } from "./api.js";
import { IS_ON_DEMAND } from "./network.js";

/** @typedef {import("./api.js").Task} Task */

const PAGE_TASKS = 24;
const PAGE_TASKS_MAX = 100;
/** A filter's pages may be short or empty. One step reads at most so many. */
const REQUESTS_MAX = 5;
/** How far back a refresh searches. By default a task waits a week at most. */
const RECENT_MS = 7 * 24 * 3_600_000;

export class Listing {
    /** @type {Task[]} The latest first. */
    tasks = [];
    /** @type {string | null} Empty at the start, and null at the end. */
    cursor = "";
    #refreshedAt = Date.now();
    /** @type {Set<string>} These tasks are known to match the filter, if they are restored. */
    #removed = new Set();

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

    /** Shows a change that this browser has made. @param {import("./task-changes.js").TaskChange} change */
    apply({ task, kind }) {
        if (kind === "removed") {
            this.remove(task.id);
        } else if (kind === "restored" && this.#removed.delete(task.id)) {
            this.#append([task]);
            this.tasks.sort((one, other) => (one.created_at + one.id < other.created_at + other.id ? 1 : -1));
        } else {
            this.tasks = this.tasks.map((known) => (known.id === task.id ? task : known));
        }
    }

    /** @param {string} id */
    remove(id) {
        if (this.tasks.some((task) => task.id === id)) {
            this.#removed.add(id);
            this.tasks = this.tasks.filter((task) => task.id !== id);
        }
    }

    /** Reads the first page again, and on to the oldest task that was open. */
    async refresh() {
        const since = this.#firstDayToRefresh();
        const fresh = new Listing(new URLSearchParams(this.filter), this.signal);
        if (since > (this.filter.get("until") ?? since)) {
            return;
        }
        if (since > (this.filter.get("since") ?? "")) {
            fresh.filter.set("since", since);
        }
        const recent = this.tasks.filter((task) => task.created_at >= since);
        // A search ends once its page is full. With these two filters, however, an older task can begin to match.
        const isStable = since !== "" && !this.filter.has("status") && !this.filter.has("miner");
        const shown = isStable ? Math.min(recent.length, PAGE_TASKS) : 0;
        const depth = Math.max(
            recent.findLastIndex((task) => !hasEnded(task)),
            shown - 1,
            0,
        );
        for (let requests = 0; requests < REQUESTS_MAX; requests++) {
            await fresh.#readPage(shown > 0 && requests === 0 ? depth + 1 : Math.max(depth + 1, PAGE_TASKS));
            if (!fresh.#endsBefore(recent[depth])) {
                break;
            }
        }
        this.#refreshedAt = fresh.#refreshedAt;
        this.#merge(fresh, since);
    }

    /** A search with few matches would examine the whole library, and AWS bills what is examined. Empty for no bound. */
    #firstDayToRefresh() {
        if (!IS_ON_DEMAND || this.filter.size === 0 || this.cursor === "") {
            return "";
        }
        const oldestOpen = this.tasks.findLast((task) => !hasEnded(task));
        const openSince = oldestOpen ? Date.parse(oldestOpen.created_at) : Infinity;
        return new Date(Math.min(openSince, this.#refreshedAt - RECENT_MS)).toISOString().slice(0, 10);
    }

    /**
     * @param {Listing} fresh
     * @param {string} since the first day that `fresh` covers
     */
    #merge(fresh, since) {
        const isFirstFind = this.tasks.length === 0 && fresh.tasks.length > 0;
        const leavesGap = fresh.tasks.length > 0 && fresh.#endsBefore(this.tasks[0]);
        if (since && fresh.cursor === null) {
            this.tasks = [...fresh.tasks, ...this.tasks.filter((task) => task.created_at < since)];
        } else if (fresh.cursor === null || isFirstFind || leavesGap) {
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
