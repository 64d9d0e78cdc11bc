// A network behind nginx, with the `server` block of the operators' page. SN17_NGINX names the program.

import assert from "node:assert/strict";
import { execFile, spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { createServer, request } from "node:http";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { test } from "node:test";
import { promisify } from "node:util";
import { crc32, deflateSync, gzipSync } from "node:zlib";
import { ends, PROGRAM, READY_WITHIN_MS, skip, startNetwork, until } from "../page/two-miners.js";
import { ball } from "../page/viewer-page.js";

const NGINX = process.env.SN17_NGINX ?? "";
const DOCS = new URL("../../docs/operators/one-machine.md", import.meta.url);
const options = { skip: skip || (NGINX === "" && "SN17_NGINX is not set"), timeout: READY_WITHIN_MS };

test("clients, miners and visitors get through the nginx of the docs", options, async (steps) => {
    const network = await startNetwork({}, ["--trusted-proxies", "127.0.0.1"]);
    const url = await startNginx(network);
    const headers = { authorization: `Bearer ${network.key}` };
    const validator = (await readFile(join(network.folder, "data", "validator-hotkey"), "utf8")).trim();
    const miner = ["--hotkey", "0.json", "--validator", `${validator}@${new URL(url).host}`];
    const sn17 = (/** @type {string[]} */ ...words) =>
        promisify(execFile)(PROGRAM, words, { cwd: network.folder });
    let task = { id: "", url: "" };

    await steps.test("a picture of 3 MB is uploaded", async () => {
        const body = new FormData();
        body.set("image", new Blob([noise(1000)]), "noise.png");
        body.set("results", "1");
        const answer = await fetch(`${url}/v1/tasks`, { method: "POST", headers, body });
        assert.equal(answer.status, 202);
        task = await answer.json();
    });

    await steps.test("each event arrives while the task goes on", async () => {
        const events = statuses(await fetch(`${url}${task.url}/events`, { headers }));
        // No miner runs before the first event is here, so a proxy that holds it back waits for ever.
        assert.equal((await events.next()).value, "queued");
        await mkdir(join(network.folder, "splats"));
        await writeFile(join(network.folder, "splats", "ball.spz"), gzipSync(ball(8000, [0.01, 0.05])));
        await sn17("miner", ...miner, "--splats", "splats", "--submissions", "1");
        const later = [];
        for await (const status of events) {
            later.push(status);
        }
        assert.equal(later.at(-1), "succeeded");
    });

    await steps.test("shared links lead through the proxy", async () => {
        const client = ["--url", url, "--key", network.key];
        const { shared } = JSON.parse(
            (await sn17("make", ...client, "--task", task.id, "--share", "--json")).stdout,
        );
        const page = await (await fetch(shared.url)).text();
        const { servers } = await (await fetch(`${url}/openapi.json`)).json();
        assert.deepEqual(servers, [{ url }]);
        const links = `${Object.values(shared).join(" ")} ${page}`.match(/https?:\/\/[^\s"&<]+/g) ?? [];
        assert.equal(links.length, 10, "four in the answer, and six on the page");
        for (const link of links) {
            assert.ok(link.startsWith(`${url}/s/`) || link.startsWith(`${url}/oembed?`), link);
            assert.equal((await fetch(link, { method: "HEAD" })).status, 200, link);
        }
    });

    await steps.test(
        "only the name that a client calls counts, not what it says as a proxy would",
        async () => {
            const claims = {
                host: "objects.example",
                forwarded: "host=other.example;proto=https",
                "x-forwarded-host": "other.example",
                "x-forwarded-port": "8443",
                "x-forwarded-proto": "https",
            };
            const [answer] = await once(
                request(`${url}/openapi.json`, { headers: claims }).end(),
                "response",
            );
            assert.deepEqual(JSON.parse(await text(answer)).servers, [{ url: "http://objects.example" }]);
        },
    );
});

/**
 * Starts nginx before a network, and returns its address. Only the ports differ from the docs.
 * @param {{ url: string, folder: string }} network
 */
async function startNginx({ url, folder }) {
    const server = /^server \{$.*?^\}$/ms.exec(await readFile(DOCS, "utf8"))?.[0] ?? "";
    assert.match(server, /listen 80;.*127\.0\.0\.1:4443;/s);
    // Another program may take the port before nginx does, which then ends.
    for (let tries = 0; tries < 3; tries++) {
        const address = `127.0.0.1:${await freePort()}`;
        const own = server
            .replace("listen 80", `listen ${address}`)
            .replace("127.0.0.1:4443", new URL(url).host);
        const paths = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map(
            (use) => `${use}_temp_path nginx;`,
        );
        // One process, which stays the user that the folder belongs to.
        const main = "daemon off; master_process off; pid nginx.pid; error_log stderr; events {}";
        await writeFile(
            join(folder, "nginx.conf"),
            `${main}\nhttp { access_log off; ${paths.join(" ")}\n${own}\n}\n`,
        );
        const nginx = spawn(NGINX, ["-p", folder, "-e", "stderr", "-c", "nginx.conf"], {
            stdio: ["ignore", "ignore", "inherit"],
        });
        const exit = once(nginx, "exit");
        ends.push(() => nginx.kill() && exit);
        // It writes this file once it listens.
        await until(async () => nginx.exitCode !== null || readFile(join(folder, "nginx.pid")));
        if (nginx.exitCode === null) {
            return `http://${address}`;
        }
    }
    throw new Error("nginx does not start with the configuration of the docs");
}

async function freePort() {
    const server = createServer();
    await once(server.listen(0, "127.0.0.1"), "listening");
    const { port } = /** @type {import("node:net").AddressInfo} */ (server.address());
    await once(server.close(), "close");
    return port;
}

/**
 * The status in each event of a task, as soon as it arrives.
 * @param {Response} answer
 */
async function* statuses({ body }) {
    const reader = body?.pipeThrough(new TextDecoderStream()).getReader();
    let rest = "";
    for (let piece = await reader?.read(); piece?.value !== undefined; piece = await reader?.read()) {
        const lines = (rest + piece.value).split("\n");
        rest = lines.pop() ?? "";
        yield* lines
            .filter((line) => line.startsWith("data:"))
            .map((line) => JSON.parse(line.slice(5)).status);
    }
}

/**
 * A square PNG of random colours, which cannot be compressed.
 * @param {number} edge pixels
 */
function noise(edge) {
    const number = (/** @type {number} */ value) => Buffer.from(value.toString(16).padStart(8, "0"), "hex");
    /** @type {(name: string, ...parts: Buffer[]) => Buffer} */
    const chunk = (name, ...parts) => {
        const named = Buffer.concat([Buffer.from(name), ...parts]);
        return Buffer.concat([number(named.length - name.length), named, number(crc32(named))]);
    };
    // Each row begins with its filter: none.
    const rows = Array.from({ length: edge }, () => randomBytes(1 + 3 * edge).fill(0, 0, 1));
    return Buffer.concat([
        Buffer.from("\x89PNG\r\n\x1a\n", "latin1"),
        chunk("IHDR", number(edge), number(edge), Buffer.from([8, 2, 0, 0, 0])),
        chunk("IDAT", deflateSync(Buffer.concat(rows))),
        chunk("IEND"),
    ]);
}
