// Which responses the web UI's repeatable requests outlast, without a browser.

import assert from "node:assert/strict";
import { test } from "node:test";

const document = { querySelector: () => null };
Object.assign(globalThis, { document, window: globalThis, addEventListener() {} });
const { json, withPatience } = await import("../../crates/http/assets/api.js");
const { deleteTask, purgeTask } = await import("../../crates/http/assets/task-changes.js");
const { postOnce } = await import("../../crates/http/assets/send.js");

/** @typedef {[string, ResponseInit]} Reply */

const PROBLEM = { "content-type": "application/problem+json" };
/** @type {Reply} */
const TIMEOUT = ["<html></html>", { status: 504 }];

/**
 * Sends these replies, and then succeeds. Waits take no time.
 * @param {import("node:test").TestContext} context
 * @param {Reply[]} replies
 */
function mockNetwork(context, replies) {
    /** @type {{ requests: RequestInit[], waitsMs: number[] }} */
    const seen = { requests: [], waitsMs: [] };
    context.mock.method(
        globalThis,
        "fetch",
        async (/** @type {string} */ _, /** @type {RequestInit} */ request) => {
            const [body, settings] = replies[seen.requests.push(request) - 1] ?? ["{}"];
            return new Response(body, settings);
        },
    );
    context.mock.method(
        globalThis,
        "setTimeout",
        (/** @type {() => void} */ wake, /** @type {number} */ ms) => {
            seen.waitsMs.push(ms);
            wake();
        },
    );
    return seen;
}

/** @param {number} [triesMax] */
function ask(triesMax) {
    return withPatience(() => json("/batches"), triesMax);
}

/** @type {[string, Reply, number][]} */
const CASES = [
    [
        "Lambda's 429",
        ['{"Reason":"ConcurrentInvocationLimitExceeded","message":"Rate Exceeded."}', { status: 429 }],
        2,
    ],
    ["Lambda's short 429", ['{"message":"Rate Exceeded."}', { status: 429 }], 2],
    ["Lambda's 502", ['{"message":"Internal Server Error"}', { status: 502 }], 2],
    ["a proxy's 503", ["", { status: 503 }], 2],
    ["CloudFront's 504", TIMEOUT, 2],
    ["a proxy's long wait", ["", { status: 503, headers: { "retry-after": "16" } }], 1],
    ["the network's own limit", ['{"detail":"too many meshes"}', { status: 429, headers: PROBLEM }], 1],
    ["a shared page's limit", ['{"message":"too many meshes"}', { status: 429 }], 1],
    ["a 500", ["", { status: 500 }], 1],
];
for (const [name, reply, requests] of CASES) {
    test(`${name} is ${requests > 1 ? "" : "not "}retried`, async (context) => {
        const seen = mockNetwork(context, [reply]);
        await (requests > 1 ? ask() : assert.rejects(ask()));
        assert.equal(seen.requests.length, requests);
    });
}

test("the waits double, have jitter, and end after four tries", async (context) => {
    const { waitsMs } = mockNetwork(context, Array(15).fill(TIMEOUT));
    const random = [0, 0.25, 1];
    context.mock.method(Math, "random", () => random.shift());
    await assert.rejects(ask(15), /status 504/);
    assert.deepEqual(waitsMs, [500, 1500, 6000]);
});

test("a repeated request for a task has the same idempotency key", async (context) => {
    const { requests } = mockNetwork(context, [TIMEOUT]);
    await postOnce("/tasks", { prompt: "a mug" });
    const [first, second] = requests.map(({ headers }) => new Headers(headers).get("idempotency-key"));
    assert.ok(first && first === second);
});

for (const remove of [deleteTask, purgeTask]) {
    test(`${remove.name} succeeds if only its first response was lost`, async (context) => {
        const { requests } = mockNetwork(context, [TIMEOUT, ["{}", { status: 404, headers: PROBLEM }]]);
        await remove(/** @type {any} */ ({ url: "/tasks/1" }));
        assert.equal(requests.length, 2);
    });
}
