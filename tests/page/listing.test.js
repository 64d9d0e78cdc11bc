// What a refresh of the library finds and how many tasks it examines, without a browser.

import assert from "node:assert/strict";
import { test } from "node:test";

const document = { querySelector: () => ({ getAttribute: () => "on-demand" }) };
Object.assign(globalThis, { document, window: globalThis, addEventListener() {} });
const { Listing } = await import("../../crates/http/assets/listing.js");

const HOUR_MS = 3_600_000;
/** A week, rounded up to whole days. */
const RECENT_TASKS = 8 * 24 + 1;

/** @type {(hours: number, status?: string) => { id: string, created_at: string, status: string, tag: string }} */
function taskAged(hours, status = "succeeded") {
    return {
        id: String(hours),
        created_at: new Date(Date.now() - hours * HOUR_MS).toISOString(),
        status,
        tag: "",
    };
}

/**
 * Opens a listing of a mock library with one task for each of the last 10,000 hours.
 * @param {string} filter
 * @param {Record<number, object>} changes by the task's age in hours
 */
async function open(filter, changes) {
    const tasks = Array.from({ length: 10_000 }, (_, hours) => ({ ...taskAged(hours), ...changes[hours] }));
    let examined = 0;
    globalThis.fetch = async (url) => {
        const query = Object.fromEntries(new URLSearchParams(String(url).split("?")[1]));
        const { since = "", cursor = "9999", tag, status, limit } = query;
        const found = [];
        for (const task of tasks.filter(({ created_at }) => created_at >= since && created_at < cursor)) {
            examined++;
            if ((task.tag === tag || task.status === status) && found.push(task) === Number(limit)) {
                return Response.json({ tasks: found, next_cursor: task.created_at });
            }
        }
        return Response.json({ tasks: found, next_cursor: null });
    };
    const listing = new Listing(new URLSearchParams(filter), new AbortController().signal);
    await listing.more();
    /** @type {(ages: number[], examinedMax: number) => Promise<void>} */
    async function expectRefresh(ages, examinedMax) {
        examined = 0;
        await listing.refresh();
        assert.deepEqual(
            listing.tasks.map((task) => Number(task.id)),
            ages,
        );
        assert.ok(examined <= examinedMax, `${examined} tasks were examined`);
        assert.equal(listing.cursor, null);
    }
    return { tasks, expectRefresh };
}

test("a refresh stops at the oldest recent match, and finds new and deleted tasks", async () => {
    const tagged = { tag: "pots" };
    const { tasks, expectRefresh } = await open("tag=pots", { 0: tagged, 2: tagged, 9000: tagged });
    await expectRefresh([0, 2, 9000], 3);
    tasks.splice(2, 1);
    tasks.unshift({ ...taskAged(-1), ...tagged });
    await expectRefresh([-1, 0, 9000], RECENT_TASKS);
});

test("a filter without matches searches one week, and finds tasks that end out of order", async () => {
    const { tasks, expectRefresh } = await open("status=failed", {});
    await expectRefresh([], RECENT_TASKS);
    tasks[5] = taskAged(5, "failed");
    await expectRefresh([5], RECENT_TASKS);
    tasks[100] = taskAged(100, "failed");
    await expectRefresh([5, 100], RECENT_TASKS);
});

test("an open task is refreshed whatever its age", async () => {
    const { tasks, expectRefresh } = await open("status=queued", { 500: { status: "queued" } });
    tasks[500] = taskAged(500);
    await expectRefresh([], 525);
});
