// How results leave a running network: by `sn17 make`, to an assistant, into a bucket, and on public pages.

import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { once } from "node:events";
import { readFile, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { test } from "node:test";
import { promisify } from "node:util";
import { Client } from "@modelcontextprotocol/sdk/client/index.js";
import { StdioClientTransport } from "@modelcontextprotocol/sdk/client/stdio.js";
import { colors, DESKTOP, openPage, startBrowser } from "./browser.js";
import { ends, PROGRAM, READY_WITHIN_MS, skip, startNetwork, until } from "./two-miners.js";
import { ball } from "./viewer-page.js";

const PROMPT = `a "red" </title><b>robot</b> & friend`;
const options = { skip, timeout: READY_WITHIN_MS };

test(
    "`make` saves and shares an object, which shows on its page, in a frame and offline",
    options,
    async () => {
        const network = await startNetwork();
        const place = { cwd: network.folder, env: { XDG_CONFIG_HOME: network.folder } };
        const sn17 = (...words) => promisify(execFile)(PROGRAM, words, place);
        await assert.rejects(sn17("make", PROMPT), /sn17 login/);
        await sn17("login", "--url", network.url, "--key", network.key);
        const making = sn17(
            "make",
            PROMPT,
            "-o",
            "robot.glb",
            "-n",
            "2",
            "--seed",
            "17",
            "--share",
            "--json",
        );
        await mine(network, [0, 1]);
        const { seed, shared } = JSON.parse((await making).stdout);
        assert.deepEqual([seed, ...network.forms.map((form) => form.get("seed"))], [17, "17", "17"]);
        for (const file of ["robot.glb", "robot-2.glb"]) {
            assert.match(await readFile(join(network.folder, file), "latin1"), /^glTF/);
            assert.match(await readFile(join(network.folder, `${file}.png`), "latin1"), /^.PNG/);
        }

        const browser = await startBrowser();
        ends.push(() => browser.close());
        const page = await openPage(browser, { ...DESKTOP, reducedMotion: "reduce" });
        const shows = (frame) => until(async () => (await colors(frame.locator("canvas"))) > 100);
        await page.goto(shared.url);
        const preview = (name) => page.locator(`meta[property="og:${name}"]`).getAttribute("content");
        assert.deepEqual([await page.locator("h1").innerText(), await preview("title")], [PROMPT, PROMPT]);
        assert.equal((await fetch(await preview("image"))).headers.get("content-type"), "image/jpeg");
        await shows(page);

        await page.goto(
            await serve((_, response) => response.setHeader("content-type", "text/html").end(shared.embed)),
        );
        await shows(page.frameLocator("iframe"));

        const file = join(network.folder, "robot.html");
        await writeFile(file, await (await fetch(shared.download)).text());
        await page.context().setOffline(true);
        await page.goto(`file://${file}`);
        await shows(page);
    },
);

test("an assistant makes an object, sees it, and saves it in its folder alone", options, async () => {
    const network = await startNetwork();
    const client = new Client({ name: "test", version: "1" });
    const env = { SN17_URL: network.url, SN17_KEY: network.key };
    await client.connect(
        new StdioClientTransport({ command: PROGRAM, args: ["mcp"], cwd: network.folder, env }),
    );
    ends.push(() => client.close());
    const names = (await client.listTools()).tools.map((tool) => tool.name);
    assert.deepEqual(names.slice(0, 4), ["make_object", "look_at_object", "save_object", "share_object"]);
    const call = (name, given) => client.callTool({ name, arguments: given });

    const making = call("make_object", { prompt: PROMPT, results: 1 });
    await mine(network, [0]);
    const [task] = (await making).content[0].text.match(/[0-9a-f-]{36}/);
    await until(async () => (await call("look_at_object", { task })).content[1]?.type === "image");
    assert.match((await call("save_object", { task, file: "robot.sog" })).content[0].text, /^saved/);
    assert.match(await readFile(join(network.folder, "robot.sog"), "latin1"), /^PK/);
    await call("save_object", { task, file: "mesh.glb", mesh: "True" });
    assert.match(await readFile(join(network.folder, "mesh.glb"), "latin1"), /^glTF.*baseColorTexture/s);
    for (const file of ["robot.sog", "../robot.sog", "robot.sh"]) {
        assert.ok((await call("save_object", { task, file })).isError, file);
    }
    const { url } = JSON.parse((await call("share_object", { task })).content[0].text);
    assert.equal((await fetch(url)).status, 200);
});

test("a file is in the client's bucket when the webhook comes", options, async () => {
    const network = await startNetwork();
    const got = [];
    const receiver = await serve(async (request, response) => {
        got.push({
            line: `${request.method} ${request.url}`,
            headers: request.headers,
            body: await buffer(request),
        });
        response.end();
    });
    const deliver = { "splat.glb": `${receiver}/a%20b.glb?signature=x%2Fy` };
    const body = JSON.stringify({ prompt: PROMPT, results: 1, deliver, webhook: `${receiver}/ended` });
    await ask(network, "/v1/tasks", { method: "POST", body });
    await mine(network, [0]);
    await until(async () => got.length === 2);
    assert.deepEqual(
        got.map(({ line }) => line),
        ["PUT /a%20b.glb?signature=x%2Fy", "POST /ended"],
    );
    // S3 refuses an upload of unknown length.
    assert.equal(Number(got[0].headers["content-length"]), got[0].body.length);
    const download = await ask(network, JSON.parse(got[1].body).data.results[0].splats.glb);
    assert.ok(got[0].body.equals(Buffer.from(await download.arrayBuffer())));
});

function ask({ url, key }, path, request) {
    return fetch(url + path, {
        ...request,
        headers: { authorization: `Bearer ${key}`, "content-type": "application/json" },
    });
}

/** Waits for the client's task, and lets these miners make it. */
async function mine(network, miners) {
    await until(async () => (await (await ask(network, "/v1/tasks")).text()).includes("queued"));
    for (const [index, deliver] of (await Promise.all(miners.map(network.startMiner))).entries()) {
        deliver(ball(8000 + 1000 * index, [0.01, 0.05]));
    }
}

async function serve(answer) {
    const server = createServer(answer);
    await once(server.listen(0, "127.0.0.1"), "listening");
    ends.push(() => server.close());
    return `http://127.0.0.1:${server.address().port}`;
}
