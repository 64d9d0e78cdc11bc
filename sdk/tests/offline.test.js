// What the TypeScript client does by itself, against a mock `fetch`. run.py starts this file.

import assert from "node:assert/strict";
import { createReadStream } from "node:fs";
import { readFile, writeFile } from "node:fs/promises";
import { Readable } from "node:stream";
import { test } from "node:test";
import { pathToFileURL } from "node:url";
import { inspect } from "node:util";
import { AbortedError, ApiError, Client, Sn17Error } from "sn17";

const KEY = "0f3a9c1e-marker-of-the-key";
const IMAGE = Buffer.from("PNG of a ball");
const ENCODED = IMAGE.toString("base64");
const [PENDING, READY] = [{ ready: false }, { ready: true }];

await writeFile("offline.png", IMAGE);

const failure = (promise) => promise.then(assert.fail, (error) => error);
const problem = (status, detail) => Response.json({ type: "/problems/any", detail }, { status });

function clientOf(respond, warnings = []) {
    const onWarning = (message) => warnings.push(message);
    const fetch = async (url, init) => respond(new URL(url), init);
    return new Client({ url: "http://network.invalid", key: KEY, fetch, onWarning });
}

/** Pauses take no time. The timeouts of requests are longer than any pause, and never fire. */
function simulateTime(t) {
    let now = 0;
    t.mock.method(performance, "now", () => now);
    t.mock.method(globalThis, "setTimeout", (wake, ms) => {
        if (ms < 60_000) {
            now += ms;
            queueMicrotask(wake);
        }
    });
}

/** The body of a request that succeeds at its second attempt. */
async function bodyOf(request) {
    const bodies = [];
    const respond = (_url, { body }) =>
        bodies.push(body) > 1 ? Response.json({ id: "t", status: "queued" }) : problem(503, "an outage");
    await clientOf(respond).submit(request);
    assert.equal(bodies[0], bodies[1]);
    return JSON.parse(bodies[0]);
}

/** A task that has succeeded. Its polls get the entries of `originals` in turn, and `respond` gets file names. */
function taskWith(originals, respond, warnings) {
    const results = [{ hotkey: "m", pictures: { front: "/v1/tasks/t/results/1/front.png" } }];
    const route = ({ pathname, searchParams }) => {
        if (pathname.includes("/results/")) {
            const name = pathname.split("/").at(-1);
            return respond(name) ?? new Response(`${name} ${searchParams.get("height")}`);
        }
        const m = originals.length > 1 ? originals.shift() : originals[0];
        return Response.json({ id: "t", status: "succeeded", ended_at: "today", results, originals: { m } });
    };
    return clientOf(route, warnings).task("t");
}

const refusingSource = (refusal) => (name) => (name.startsWith("original") ? refusal : undefined);

test("files, streams and URLs are sent as images", async (t) => {
    simulateTime(t);
    for (const open of [
        () => IMAGE,
        () => Uint8Array.from(IMAGE).buffer,
        () => new Blob([IMAGE]),
        () => new Blob([IMAGE]).stream(),
        () => createReadStream("offline.png"),
        () => pathToFileURL("offline.png"),
        () => ENCODED,
    ]) {
        const body = await bodyOf({ image: open(), views: { left: open() } });
        assert.deepEqual(body, { image: ENCODED, views: { left: ENCODED } }, String(open));
    }
    const url = "https://images.invalid/ball.png";
    assert.deepEqual(await bodyOf({ image: new URL(url) }), { image: url });
    assert.deepEqual(await bodyOf({ prompt: "a ball", image: undefined }), { prompt: "a ball" });
});

test("a bad argument is named before anything is sent", async () => {
    const client = clientOf(assert.fail);
    const consumed = createReadStream("offline.png");
    await consumed.toArray();
    for (const [name, open] of [
        ["image", () => ""],
        ["image", () => new Uint8Array()],
        ["image", () => consumed],
        ["image", () => createReadStream("missing.png")],
        ["image", () => createReadStream("offline.png", "utf8")],
        ["image", () => readFile("offline.png")],
        ["image", () => ({ path: "offline.png" })],
        ["image", () => 7],
        ["views", () => ({ left: IMAGE, back: createReadStream("missing.png") })],
        ["views", () => new Map([["left", IMAGE]])],
        ["seed", () => Number.NaN],
        ["seed", () => 7n],
        ["tags", () => new Set(["toys"])],
    ]) {
        const error = await failure(client.submit({ prompt: "a ball", [name]: open() }));
        assert.ok(error instanceof Sn17Error && !error.idempotencyKey, String(open));
        assert.match(error.message, new RegExp(`\`${name}`));
    }
    assert.match((await failure(client.submit(IMAGE))).message, /\{ image \}/);
});

test("a signal ends the wait for a stream", async () => {
    const stop = new AbortController();
    const image = new Readable({ read: () => stop.abort() });
    const error = await failure(clientOf(assert.fail).submit({ image }, { signal: stop.signal }));
    assert.ok(error instanceof AbortedError && !error.idempotencyKey);
});

test("`save` rebuilds a mesh whose source is of no use", async (t) => {
    simulateTime(t);
    for (const [originals, refusal] of [
        [[PENDING]],
        [[PENDING, PENDING, undefined]],
        [[READY], problem(404, "this result has no source mesh")],
        [[READY], problem(422, "the source mesh cannot be exported: it is damaged")],
    ]) {
        const warnings = [];
        const task = await taskWith(originals, refusingSource(refusal), warnings);
        await task.save("offline.stl", { query: { height: 90 } });
        assert.equal(await readFile("offline.stl", "utf8"), "mesh.stl 90");
        assert.match(warnings.join(), /rebuilt from splats/);
    }
    const late = await taskWith([PENDING, PENDING, READY], () => undefined);
    assert.equal(String(Buffer.from(await late.download("stl"))), "original.stl null");
    for (const [file, refusal] of [
        ["original.stl", problem(404, "no source mesh")],
        ["stl", problem(422, "the mesh is flat")],
    ]) {
        const task = await taskWith([READY], refusingSource(refusal));
        assert.ok((await failure(task.download(file))) instanceof ApiError);
    }
});

test("a download waits an hour for its turn", async (t) => {
    simulateTime(t);
    const busy = () => problem(503, "too many meshes are being made");
    const responses = [problem(503, "an outage"), ...Array.from({ length: 30 }, busy)];
    await (await taskWith([undefined], () => responses.pop())).download();
    assert.ok((await failure((await taskWith([undefined], busy)).download())) instanceof ApiError);
    assert.ok(performance.now() > 3_600_000);
});

test("the key is in no inspection, warning or error", async (t) => {
    simulateTime(t);
    for (const respond of [
        (_url, { headers }) => problem(500, `cannot forward ${headers.authorization}`),
        (_url, config) => Promise.reject(Object.assign(new Error("reset"), { config })),
    ]) {
        const warnings = [];
        const client = clientOf(respond, warnings);
        const printed = [client, await failure(client.submit("a ball")), warnings];
        assert.ok(!inspect(printed, { depth: null, showHidden: true }).includes(KEY));
    }
});
