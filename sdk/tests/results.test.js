// The TypeScript client on a network with a miner. run.py starts this file.

import assert from "node:assert/strict";
import { readFile, stat, symlink, writeFile } from "node:fs/promises";
import { test } from "node:test";
import { crc32 } from "node:zlib";
import { Client } from "sn17";
import { first, loseResponse } from "./faults.js";

const BUCKET = "http://bucket.invalid/file";

const statuses = [];
const onProgress = (task) => statuses.push(task.status);
const task = await new Client({ fetch: first(loseResponse) }).generate("a red ball", { onProgress });

test("a task survives a dropped connection, and is saved as a mesh", async () => {
    await task.save("saved/ball.glb");
    const mesh = await readFile("saved/ball.glb");
    assert.ok(mesh.indexOf("glTF") === 0 && !mesh.includes("KHR_gaussian_splatting"));
    assert.equal(statuses.at(-1), "succeeded");
});

test("saving keeps a symbolic link and a file's mode", async () => {
    await writeFile("private.spz", "", { mode: 0o600 });
    await symlink("private.spz", "link.spz");
    await task.save("link.spz");
    const { size, mode } = await stat("private.spz");
    assert.ok(size > 0 && (mode & 0o777) === 0o600);
    await symlink("new.spz", "dangling.spz");
    await task.save("dangling.spz");
    assert.equal((await stat("new.spz")).size, size);
});

test("a signed URL needs no key", async () => {
    const query = { size: 25 };
    const response = await fetch(await task.signedUrl("stl", { expiresIn: 60, query }));
    assert.equal(response.status, 200);
    const file = Buffer.from(await response.arrayBuffer());
    assert.ok(file.equals(await task.download("stl", { query })));
});

test("a link gets no key, and is verified", async () => {
    const file = await task.download("spz");
    for (const [stored, directRequests] of [
        [file, 0],
        [file.toReversed(), 1],
    ]) {
        const requests = [];
        const client = new Client({ fetch: linking(file, stored, requests) });
        assert.deepEqual(await (await client.task(task.id)).download("spz"), file);
        assert.equal(requests.find(({ url }) => url === BUCKET).headers, undefined);
        assert.equal(requests.filter(({ url }) => url.includes("direct=1")).length, directRequests);
    }
});

function linking(file, stored, requests) {
    return async (url, init) => {
        requests.push({ url, headers: init.headers });
        if (url.includes("link=1")) {
            const headers = { "content-type": "application/vnd.sn17.link+json" };
            return Response.json({ url: BUCKET, bytes: file.length, crc32: crc32(file) }, { headers });
        }
        return url === BUCKET ? new Response(stored) : fetch(url, init);
    };
}
