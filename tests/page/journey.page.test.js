// From words to an object that turns, on the page as the program serves it. The environment variable SN17 names the program.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import { gunzipSync } from "node:zlib";
import { colors, DESKTOP, openPage, saved, startBrowser } from "./browser.js";
import { POLICY } from "./serve-assets.js";
import { ends, skip, startNetwork, until } from "./two-miners.js";
import { ball } from "./viewer-page.js";

/** @typedef {import("playwright-core").Locator} Locator */

test("a wish becomes an object that turns", { skip }, async () => {
    const network = await startNetwork();
    const browser = await startBrowser();
    ends.push(() => browser.close());
    const page = await openPage(browser, { ...DESKTOP, reducedMotion: "reduce" });
    /** @type {string[]} */
    const errors = [];
    page.on("console", (message) => message.type() === "error" && errors.push(message.text()));

    const answer = await page.goto(`${network.url}/#key=${network.key}`);
    assert.equal(answer?.headers()["content-security-policy"], POLICY);
    await page.getByLabel("What should it be?").fill("a green lantern");
    await page.getByRole("button", { name: "Make it" }).click();
    await page.getByText("Next in line.").waitFor();

    const [first, second] = [await network.startMiner(0), await network.startMiner(1)];
    await page.getByText("2 miners are building it.").waitFor();
    first(ball(8000, [0.01, 0.05]));
    await page.getByText("The first result is here.").waitFor();
    const picture = page.getByAltText(/^What Miner \d made$/);
    await until(() =>
        picture.evaluate((image) => image instanceof HTMLImageElement && image.naturalWidth > 0),
    );
    second(ball(9000, [0.01, 0.05]));
    await page.getByText("Done: 2 miners delivered.").waitFor();

    const canvas = page.getByRole("img", { name: "The object." }).first();
    await page.getByText("Drag to turn").waitFor();
    await until(async () => (await colors(canvas)) > 100);
    // The first key also shows where the focus is.
    await canvas.press("r");
    const front = await still(canvas);
    await canvas.press("ArrowLeft");
    await until(async () => !front.equals(await canvas.screenshot()));
    await canvas.press("r");
    await until(async () => front.equals(await canvas.screenshot()));

    const download = page.waitForEvent("download");
    await page.getByRole("button", { name: "Download SPZ" }).click();
    const file = await download;
    assert.equal(file.suggestedFilename(), "a-green-lantern.spz");
    assert.equal(gunzipSync(await readFile(await file.path())).toString("latin1", 0, 4), "NGSP");

    const runnerUp = page.getByRole("button", { name: /^Miner \d/, pressed: false });
    await runnerUp.press("Enter");
    assert.equal(await page.locator(":focus").getAttribute("aria-pressed"), "true");
    const other = page.waitForEvent("download");
    await page.getByRole("button", { name: "Download SPZ" }).click();
    assert.equal((await other).suggestedFilename(), "a-green-lantern-2.spz");

    await page.getByText("It does not affect ratings or rewards.").waitFor();
    await page.locator(".candidate:has([aria-pressed=true])").getByText("Prefer this").click();
    await page.getByText(/You preferred Miner \d/).waitFor();
    const preferred = await saved(page, () => page.getByRole("button", { name: "Download SPZ" }).click());
    assert.equal(preferred.name, "a-green-lantern.spz");
    assert.ok(preferred.content.equals(await readFile(await (await other).path())));

    await page.getByRole("button", { name: "Keep" }).click();
    await page.getByRole("button", { name: "Keep" }).waitFor({ state: "detached" });
    await page.getByRole("button", { name: "Share", exact: true }).click();
    const shared = await page.getByRole("link", { name: "/s/" }).innerText();
    assert.equal((await fetch(shared)).status, 200);
    await page.getByRole("button", { name: "Stop sharing" }).click();
    await page.getByText("Anybody can see it").waitFor({ state: "detached" });
    assert.equal((await fetch(shared)).status, 404);
    assert.deepEqual(errors, []);
});

/**
 * A picture of something once it no longer changes.
 * @param {Locator} locator
 */
async function still(locator) {
    let picture = await locator.screenshot();
    await until(async () => {
        const before = picture;
        picture = await locator.screenshot();
        return picture.equals(before);
    });
    return picture;
}
