// A network with two miners whose objects the test makes. The environment variable SN17 names the program.

import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { after } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { gzipSync } from "node:zlib";

export const PROGRAM = process.env.SN17 ?? "";
export const skip = PROGRAM === "" && "SN17, the path of the program, is not set";
/** Every object is accepted, and the task ends when both miners have delivered. */
const RULES = { submissions: { threshold: 0 }, tasks: { copies: 2, first_result_secs: 500 } };
/** A result is rendered and scored within this, even on a machine that has much else to do. */
export const READY_WITHIN_MS = 240_000;

/** @type {(() => unknown)[]} What ends the things that were started, the last one first. */
export const ends = [];
after(async () => {
    for (const end of ends.reverse()) {
        await end();
    }
});

/**
 * Starts a network whose two miners are not there yet.
 * @param {object} [policy] further parts of its policy
 * @param {string[]} [options] further options of `sn17 serve`
 */
export async function startNetwork(policy = {}, options = []) {
    const folder = await mkdtemp(join(tmpdir(), "sn17-journey-"));
    ends.push(() => rm(folder, { recursive: true }));
    /** @param {string[]} words */
    const run = (...words) => execFileSync(PROGRAM, words, { cwd: folder, encoding: "utf8" }).trim();
    /** @param {string[]} words */
    const start = (...words) => {
        const child = spawn(PROGRAM, words, { cwd: folder, stdio: "ignore" });
        const exit = once(child, "exit");
        ends.push(() => child.kill() && exit);
    };

    const hotkeys = ["0.json", "1.json"].map((file) => run("miner", "new-key", file));
    const neurons = hotkeys.map((hotkey, index) => ({ uid: index + 1, hotkey }));
    await writeFile(join(folder, "metagraph.json"), JSON.stringify({ neurons }));
    await writeFile(join(folder, "policy.json"), JSON.stringify({ ...RULES, ...policy }));
    const rules = ["--metagraph", "metagraph.json", "--policy", "policy.json", ...options];
    start("serve", "--listen", "127.0.0.1:0", "--data", "data", "--private-webhooks", ...rules);
    const running = join(folder, "data", "running.json");
    const { url } = await until(async () => JSON.parse(await readFile(running, "utf8")));
    const validator = (await readFile(join(folder, "data", "validator-hotkey"), "utf8")).trim();

    /** @type {URLSearchParams[]} What the generators were asked. */
    const forms = [];
    /**
     * Starts a miner, waits until it makes something, and returns what hands it the object.
     * @param {number} index
     */
    const startMiner = async (index) => {
        const generator = createServer();
        await once(generator.listen(0, "127.0.0.1"), "listening");
        ends.push(() => generator.close());
        const { port } = /** @type {import("node:net").AddressInfo} */ (generator.address());
        /** @type {Promise<import("node:http").ServerResponse>} */
        const asked = new Promise((resolve) => {
            // It is also looked at once, to see whether it runs.
            generator.on("request", (request, response) => {
                request.method === "POST" ? resolve(response) : response.end();
            });
        });
        const place = ["--validator", `${validator}@${new URL(url).host}`];
        const making = ["--generator", `http://127.0.0.1:${port}`, "--submissions", "1"];
        start("miner", "--hotkey", `${index}.json`, ...place, ...making);
        const response = await asked;
        forms.push(new URLSearchParams(await text(response.req)));
        return (/** @type {Buffer} */ object) => void response.end(gzipSync(object));
    };
    const key = run("keys", "add", "--owner", "tester", "--data", "data");
    return { url, key, startMiner, folder, forms, run };
}

/**
 * Repeats something until it neither throws nor returns `false`.
 * @template Found
 * @param {() => Promise<Found>} attempt
 * @returns {Promise<Found>}
 */
export async function until(attempt) {
    for (let end = Date.now() + READY_WITHIN_MS; ; await pause(100)) {
        try {
            const found = await attempt();
            assert.notEqual(found, false);
            return found;
        } catch (error) {
            if (Date.now() > end) {
                throw error;
            }
        }
    }
}
