// The TypeScript client on a network without miners. run.py starts this file.

import assert from "node:assert/strict";
import { test } from "node:test";
import { AbortedError, ApiError, Client, NetworkError, TaskFailedError } from "sn17";
import { first, loseResponse } from "./faults.js";

const failure = (promise) => promise.then(assert.fail, (error) => error);

test("lost responses use one task of the quota, and the next task is refused", async () => {
    const key = process.env.SN17_LIMITED_KEY;
    const lost = await failure(new Client({ key, fetch: loseResponse }).submit("a red ball"));
    assert.ok(lost instanceof NetworkError);
    const client = new Client({ key, retrySecs: 0 });
    const task = await client.submit("a red ball", { idempotencyKey: lost.idempotencyKey });
    assert.equal((await task.cancel()).status, "cancelled");

    const refused = await failure(client.submit("a blue ball"));
    assert.ok(refused instanceof ApiError && refused.retryAfter > 0);
    assert.deepEqual([refused.code, refused.idempotencyKey], ["quota-exceeded", undefined]);
});

test("a retry waits for Retry-After", async () => {
    const busy = async () => new Response("", { status: 503, headers: { "retry-after": "2" } });
    const start = performance.now();
    await (await new Client({ fetch: first(busy) }).submit("a red ball")).cancel();
    assert.ok(performance.now() - start > 1990);
});

test("a poll without a response ends after a minute", async (t) => {
    t.mock.timers.enable({ apis: ["setTimeout"] });
    let request;
    const hang = (_url, init) => {
        request = init;
        return new Promise((_resolve, reject) => init.signal.addEventListener("abort", reject));
    };
    const poll = failure(new Client({ fetch: hang, retrySecs: 0 }).task("any"));
    t.mock.timers.tick(59_999);
    assert.ok(!request.signal.aborted);
    t.mock.timers.tick(1);
    assert.ok(request.signal.aborted);
    assert.ok((await poll) instanceof NetworkError);
});

test("an aborted wait leaves the task open", async () => {
    const client = new Client();
    const task = await client.submit("a red ball");
    const error = await failure(task.wait({ signal: AbortSignal.timeout(100) }));
    assert.ok(error instanceof AbortedError);
    assert.equal((await client.task(error.taskId)).status, "queued");
    await task.cancel();
});

test("a failed task says why", async () => {
    const error = await failure(new Client().generate({ prompt: "a red ball", queue_secs: 1 }));
    assert.ok(error instanceof TaskFailedError);
    assert.match(error.message, /in time/);
});
