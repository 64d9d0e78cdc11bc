// What `sn17 make`, `miners list` and `status` say on a network on demand whose miners are away.

import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { test } from "node:test";
import { ends, PROGRAM, READY_WITHIN_MS, skip, startNetwork, until } from "../page/two-miners.js";
import { ball } from "../page/viewer-page.js";

const options = { skip, timeout: 2 * READY_WITHIN_MS };

/** Starts `sn17 make` on a new network, and waits until it says that its task is blocked. */
async function blockedMake(/** @type {string[]} */ ...words) {
    const network = await startNetwork({ on_demand: { absent_secs: 900 } });
    const cwd = network.folder;
    const env = { HOME: cwd, SN17_URL: network.url, SN17_KEY: network.key };
    const make = spawn(PROGRAM, ["make", "a ball", "-n", "1", ...words], { cwd, env });
    const closed = once(make, "close");
    ends.push(() => make.kill());
    let said = "";
    make.stderr.on("data", (piece) => {
        said += piece;
    });
    await until(async () => said.includes("is away: it has not been seen yet") || make.exitCode !== null);
    return {
        network,
        said: () => said,
        exitCode: async () => (await closed)[0],
        run: (/** @type {string[]} */ ...words) =>
            execFileSync(PROGRAM, words, { cwd, env: { HOME: cwd }, encoding: "utf8" }),
    };
}

test(
    "client and operator are told why a task waits, and it is made once a miner comes",
    options,
    async () => {
        const { network, said, exitCode, run } = await blockedMake();
        assert.match(said(), /is away.*giving up in two minutes; use --wait/);
        assert.match(run("miners", "list"), /^away .*^\w+ is away: it has not been seen yet$/ms);
        assert.match(run("status"), /^TASKS WAIT .*^miners now +2 away$/ms);
        (await network.startMiner(0))(ball(8000, [0.01, 0.05]));
        assert.equal(await exitCode(), 0, said());
    },
);

test("--wait-for ends the task at its time", options, async () => {
    const { said, exitCode } = await blockedMake("--wait-for", "10s");
    assert.equal(await exitCode(), 1);
    assert.match(said(), /the task waits until .*no generator took the task in time/s);
});
