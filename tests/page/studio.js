// A network on demand with its own generators, for the tests and the README's picture.

import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expectNoBarriers } from "./browser.js";

const COMPETITION_WORDS = /miner|hotkey|validator|duel|reward|cooldown|\b5\w{5}…|\b5\w{47}/i;

/**
 * @param {string} folder for its data, and as its home, where it saves a login
 * @param {Record<string, string>} generators by name
 * @param {object} [policy] by default, every object is accepted
 * @param {string[]} [scoring] the options that choose the scorer. On demand, only simulated scores reject a result.
 */
export async function startStudio(
    folder,
    generators,
    policy = { submissions: { threshold: 0 } },
    scoring = ["--models", "synthetic"],
) {
    const named = Object.entries(generators).flatMap(([name, one]) => ["--generator", one, "--name", name]);
    return startServer(folder, policy, [...scoring, ...named]);
}

/**
 * Starts `sn17 serve` on a free port.
 * @param {string} folder for its data, and as its home
 * @param {object} policy
 * @param {string[]} options
 */
export async function startServer(folder, policy, options) {
    const program = process.env.SN17 ?? "sn17";
    const env = { ...process.env, HOME: folder, XDG_CONFIG_HOME: folder, XDG_STATE_HOME: folder };
    await writeFile(join(folder, "policy.json"), JSON.stringify(policy));
    const words = ["serve", "--listen", "127.0.0.1:0", "--policy", "policy.json", ...options];
    const server = spawn(program, words, { cwd: folder, env });
    const exit = once(server, "exit");
    /** @type {string} */
    const url = await new Promise((resolve, reject) => {
        let output = "";
        for (const stream of [server.stdout, server.stderr]) {
            stream.on("data", (text) => {
                output += text;
                const found = /(?:page|http) +(http\S+)\s/.exec(output)?.[1];
                if (found) {
                    resolve(found);
                }
            });
        }
        void exit.then(() => reject(new Error(output)));
    });
    return {
        url,
        stop: () => server.kill() && exit,
        /** @param {string[]} words */
        run: (...words) =>
            execFileSync(program, words, { cwd: folder, env, encoding: "utf8", stdio: "pipe" }).trim(),
        /** Starts a program that runs until it is killed. @param {string[]} words */
        start: (...words) => spawn(program, words, { cwd: folder, env, stdio: "ignore" }),
        /** A GET, or with a body a POST. @type {(key: string, path: string, body?: object) => Promise<any>} */
        async call(key, path, body) {
            const headers = {
                authorization: `Bearer ${key}`,
                "content-type": "application/json",
                connection: "close",
            };
            const answer = await fetch(url + path, {
                method: body ? "POST" : "GET",
                headers,
                body: JSON.stringify(body),
            });
            const text = await answer.text();
            assert.ok(answer.ok, text);
            return JSON.parse(text);
        },
    };
}

/**
 * Fails if a view has a competition's word or a barrier, or is wider than the screen.
 * @type {(page: import("playwright-core").Page, view: string) => Promise<void>}
 */
export async function expectSoundView(page, view) {
    assert.doesNotMatch(await page.locator("body").innerText(), COMPETITION_WORDS);
    assert.ok(await page.evaluate("document.documentElement.scrollWidth <= visualViewport.width"), view);
    await expectNoBarriers(page, view);
}
