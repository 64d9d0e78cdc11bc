// A task's page on a network on demand, while its results arrive. The environment variable SN17 names the program.

import assert from "node:assert/strict";
import { test } from "node:test";
import { DESKTOP, openPage, startBrowser } from "./browser.js";
import { ends, skip, startNetwork, until } from "./two-miners.js";
import { ball } from "./viewer-page.js";

/**
 * Asks for an object, and lets the first of two miners answer.
 * @param {number} threshold
 */
async function firstOfTwoResults(threshold) {
    const patient = { absent_secs: 900, late_secs_new: 900 };
    const network = await startNetwork({ submissions: { threshold }, on_demand: patient });
    const browser = await startBrowser();
    ends.push(() => browser.close());
    const page = await openPage(browser, { ...DESKTOP, reducedMotion: "reduce" });
    await page.goto(`${network.url}/#key=${network.key}`);
    await page.getByLabel("What should it be?").fill("a lantern");
    // A task that finds no miner ends at once.
    const asked = Promise.all([network.startMiner(0), network.startMiner(1)]);
    await until(async () => {
        const { rows } = await (await fetch(`${network.url}/leaderboard`)).json();
        return rows.filter((/** @type {{ present: boolean }} */ row) => row.present).length === 2;
    });
    await page.getByRole("button", { name: "Make it" }).click();
    const [first, second] = await asked;
    ends.push(() => second(Buffer.alloc(0)));
    first(ball(8000, [0.01, 0.05]));
    return page;
}

for (const { threshold, button, file } of [
    { threshold: 0, button: /^SPZ ?small/, file: "a-lantern.spz" },
    { threshold: 1, button: /^Download anyway/, file: "a-lantern-refused.spz" },
]) {
    test(`${file} can be downloaded while another miner works`, { skip }, async () => {
        const page = await firstOfTwoResults(threshold);
        const download = page.waitForEvent("download");
        await page.getByRole("button", { name: button }).click();
        assert.equal((await download).suggestedFilename(), file);
        await page.getByText("1 miner is").waitFor();
    });
}
