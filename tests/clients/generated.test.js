// Clients that are generated from `/openapi.json` can use every operation.

import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { test } from "node:test";
import { ends, READY_WITHIN_MS, skip, startNetwork, until } from "../page/two-miners.js";
import { ball } from "../page/viewer-page.js";
import { GENERATORS, generateClient } from "./generated-client.js";

/** @typedef {Awaited<ReturnType<typeof startNetwork>>} Network */
/** @typedef {Awaited<ReturnType<typeof generateClient>>["call"]} Call */

const OBJECT = ball(8000, [0.01, 0.05]);
/** @param {object} fields */
const json = (fields) => ({ model: "CreateTaskBody", fields });

for (const generator of GENERATORS) {
    const options = {
        skip: skip || generator.skip,
        timeout: 3 * READY_WITHIN_MS,
    };
    test(`a client of ${generator.name} uses every usual operation`, options, async () => {
        const network = await startNetwork({
            miners: { cooldown_secs: 0, throttle_secs: 0 },
        });
        const { call, unused } = await generateClient(generator, network);

        const words = {
            prompt: "a red robot",
            results: 1,
            seed: 17,
            webhook: await startReceiver(),
        };
        const first = await make(network, call, json(words));
        assert.deepEqual([first.prompt, first.seed], [words.prompt, words.seed]);
        await checkFiles(network, call, first);
        await checkEndedTask(call, first.id);

        const base64 = (await download(network, first.results[0].pictures.front)).toString("base64");
        const inJson = json({ image: base64, results: 1 });
        const inForm = {
            model: "CreateTaskForm",
            fields: { image: { base64 }, results: 1 },
        };
        const { id, image } = await make(network, call, generator.hasForms ? inForm : inJson);
        assert.deepEqual(await call("image", { id }), await download(network, image));

        await checkBatch(call, [{ prompt: "a blue teapot" }, inJson.fields]);
        await checkMiner(network, call, first.results[0].hotkey);
        await checkChoice(network, call);
        assert.equal((await call("usage")).key.owner, "tester");
        assert.equal((await call("rules")).miners.cooldown_secs, 0);
        assert.deepEqual((await call("generators")).generators, []);
        // These operations are for an on-demand network.
        assert.deepEqual([...unused].sort(), [
            "again",
            "asset",
            "batch_progress",
            "cancel_batch",
            "change_asset",
            "delete_batch",
            "generated_image",
            "label",
            "list_assets",
            "list_batches",
            "login",
            "plan_batch",
            "purge",
            "read_list",
            "refused_file",
            "restore",
            "retry_batch",
            "submit_rows",
            "trash",
            "view",
        ]);
    });

    test(`a client of ${generator.name} uses the other operations on demand`, options, async () => {
        // The task waits for the miner that is started after it, and for no other.
        const waiting = {
            absent_secs: 600,
            reserve_secs: 600,
            replacements_max: 0,
        };
        const network = await startNetwork({ on_demand: waiting, submissions: { threshold: 1 } }, [
            "--simulate",
        ]);
        const { call } = await generateClient(generator, network);
        const { id } = await call("create", {}, json({ prompt: "a red robot", results: 1 }));
        (await network.startMiner(0))(OBJECT);
        await until(async () => Boolean((await call("task", { id, wait: 20 })).ended_at));
        const [{ reason, file }] = (await call("task", { id })).refused;
        assert.match(reason, /below the threshold/);
        const fetched = await call("refused_file", {
            id,
            number: 1,
            file: "splat.spz",
        });
        assert.deepEqual(fetched, await download(network, file));
        await checkTeamwork(network, call, id);
        await checkList(call);
        await checkTrash(call, id);
    });
}

/** Runs a list as a batch, whose only task waits. @type {(call: Call) => Promise<void>} */
async function checkList(call) {
    const list = {
        name: "props",
        rows: [{ name: "Mug", prompt: "a blue mug", mesh: { height: 90 } }],
    };
    const plan = await call("plan_batch", {}, { model: "PlanRequest", fields: list });
    const batch = plan.batch.id;
    const submission = { run: plan.batch.run, rows: [plan.rows[0].submit] };
    const submitted = await call("submit_rows", { batch }, { model: "SubmitRequest", fields: submission });
    const asset = submitted.rows[0].asset.id;
    assert.equal((await call("list_batches", { limit: 1 })).batches[0].id, batch);
    assert.equal((await call("batch_progress", { batch })).counts.open, 1);
    assert.equal((await call("list_assets", { batch, since: 0 })).assets[0].file, "Mug");

    await call("change_asset", { asset }, { model: "AssetChange", fields: { mesh: { triangles: 500 } } });
    assert.equal((await call("asset", { asset })).mesh.triangles, 500);
    const cancelled = await call(
        "cancel_batch",
        { batch },
        { model: "CancelRequest", fields: { running: true } },
    );
    assert.equal(cancelled.batch.counts.cancelled, 1);
    const retry = await call("retry_batch", { batch }, { model: "RetryRequest", fields: { dry_run: true } });
    assert.equal(retry.estimate.tasks, 1);
    await call("delete_batch", { batch });
    assert.deepEqual((await call("list_batches")).batches, []);
}

/** @type {(call: Call, id: string) => Promise<void>} */
async function checkTrash(call, id) {
    assert.ok((await call("trash", { id })).purge_at);
    assert.equal((await call("restore", { id })).id, id);
    await call("trash", { id });
    assert.equal((await call("list", { trash: "only" })).tasks[0].id, id);
    await call("purge", { id });
    assert.deepEqual((await call("list", { trash: "only" })).tasks, []);
}

/** @type {(network: Network, call: Call, id: string) => Promise<void>} */
async function checkTeamwork(network, call, id) {
    await call("label", { id }, { model: "LabelRequest", fields: { name: "guard", tags: ["gate"] } });
    assert.equal((await call("list", { q: "guard", tag: "gate" })).tasks[0].id, id);
    const again = await call("again", { id }, { model: "AgainRequest", fields: { same_seed: true } });
    assert.deepEqual([again.name, again.tags], ["guard", ["gate"]]);

    const token = network.run("keys", "invite", "ann", "--team", "props").split("/").pop();
    assert.equal((await call("login", {}, { model: "LoginRequest", fields: { token } })).team, "props");
}

/**
 * Creates a task, lets the first miner make it, and follows it to its end.
 * @param {Network} network
 * @param {Call} call
 * @param {Parameters<Call>[2]} body
 */
async function make(network, call, body) {
    const { id, status } = await call("create", {}, body);
    assert.equal(status, "queued");
    (await network.startMiner(0))(OBJECT);
    await until(async () => Boolean((await call("task", { id, wait: 20 })).ended_at));
    assert.match(await call("events", { id }), /^data: .*"status":"succeeded"/m);
    return call("task", { id });
}

/** Every file that the task names arrives as it is. @type {(network: Network, call: Call, task: any) => Promise<void>} */
async function checkFiles(network, call, { id, results: [{ pictures, splats, meshes }] }) {
    const paths = Object.values({ ...pictures, ...splats }).concat(meshes.stl, meshes.usdz);
    assert.equal(paths.length, 13);
    for (const path of paths) {
        const parameters = { id, number: 1, file: path.split("/").pop() };
        assert.ok((await download(network, path)).equals(await call("file", parameters)), path);
    }
}

/** @type {(call: Call, id: string) => Promise<void>} */
async function checkEndedTask(call, id) {
    const { url } = await call("share", { id });
    assert.equal((await fetch(url)).status, 200);
    assert.equal((await call("share", { id }, { model: "ShareRequest", fields: { result: 1 } })).url, url);
    await call("unshare", { id });
    assert.equal((await fetch(url)).status, 404);
    const file = `/v1/tasks/${id}/results/1/splat.spz`;
    const signed = await call("signed_url", {}, { model: "SignedUrlRequest", fields: { file } });
    assert.equal((await fetch(signed.url)).status, 200);
    assert.equal((await call("keep", { id })).kept, true);
    await until(async () => (await call("task", { id })).webhook.tries.length > 0);
    assert.equal((await call("resend", { id })).id, id);
}

/** @type {(network: Network, call: Call) => Promise<void>} */
async function checkChoice(network, call) {
    const { id } = await call("create", {}, json({ prompt: "a green chair", results: 2 }));
    for (const handIn of [await network.startMiner(0), await network.startMiner(1)]) {
        handIn(OBJECT);
    }
    await until(async () => Boolean((await call("task", { id, wait: 20 })).ended_at));
    const [best, runnerUp] = (await call("task", { id })).results;
    const fields = { verdict: "prefer", miner: runnerUp.hotkey };
    const chosen = await call("choose", { id }, { model: "ChoiceRequest", fields });
    assert.deepEqual([chosen.preferred, chosen.choices[0].verdict], [runnerUp.hotkey, "prefer"]);
    assert.equal((await call("withdraw", { id })).results[0].hotkey, best.hotkey);
}

/** @type {(call: Call, tasks: object[]) => Promise<void>} */
async function checkBatch(call, tasks) {
    const { items } = await call("batch", {}, { model: "BatchBody", fields: { tasks } });
    assert.equal((await call("list")).tasks.length, 2 + tasks.length);
    for (const { task } of items) {
        assert.equal((await call("cancel", { id: task.id })).status, "cancelled");
        await call("delete", { id: task.id });
    }
    assert.equal((await call("list")).tasks.length, 2);
}

/** @type {(network: Network, call: Call, hotkey: string) => Promise<void>} */
async function checkMiner(network, call, hotkey) {
    // Only the result of a task that the network made up has a public picture.
    (await network.startMiner(0))(OBJECT);
    await until(async () => (await call("miner", { hotkey })).verdicts.length === 3);
    const [{ number, picture }] = (await call("miner", { hotkey })).verdicts;
    assert.deepEqual(await call("thumbnail", { hotkey, number }), await download(network, picture));
    const table = await download(network, `/v1/miners/${hotkey}/verdicts.csv`);
    assert.equal(await call("verdicts", { hotkey }), table.toString());
    assert.match((await call("feed", { hotkey })).toString(), /<feed .*<\/feed>/s);
}

/** @type {(network: Network, path: string) => Promise<Buffer>} */
async function download({ url, key }, path) {
    const answer = await fetch(url + path, {
        headers: { authorization: `Bearer ${key}` },
    });
    assert.equal(answer.status, 200, path);
    return Buffer.from(await answer.arrayBuffer());
}

/** The address of a server that takes webhooks. */
async function startReceiver() {
    const server = createServer((_, response) => response.end());
    await once(server.listen(0, "127.0.0.1"), "listening");
    ends.push(() => server.close());
    return `http://127.0.0.1:${/** @type {import("node:net").AddressInfo} */ (server.address()).port}`;
}
