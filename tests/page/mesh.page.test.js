// A result's mesh on its task's page. The environment variable SN17 names the program.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import { colors, openPage, startBrowser } from "./browser.js";
import { serveAssets } from "./serve-assets.js";
import { ends, READY_WITHIN_MS, skip, startNetwork, until } from "./two-miners.js";
import { ball } from "./viewer-page.js";

test("the viewer switches between splats and mesh, and the mesh is saved", { skip }, async () => {
    const network = await startNetwork();
    const headers = { authorization: `Bearer ${network.key}`, "content-type": "application/json" };
    const body = JSON.stringify({ prompt: "a ball", results: 1 });
    const { id } = await (await fetch(`${network.url}/v1/tasks`, { method: "POST", headers, body })).json();
    (await network.startMiner(0))(ball(8000, [0.04, 0.06]));
    const assets = await serveAssets({ network: network.url });
    const browser = await startBrowser();
    ends.push(assets.close, () => browser.close());
    const page = await openPage(browser, { viewport: { width: 480, height: 900 }, reducedMotion: "reduce" });
    page.setDefaultTimeout(READY_WITHIN_MS);
    await page.goto(`${assets.address}/#key=${network.key}&/tasks/${id}`);

    const canvas = page.locator("canvas");
    await page.getByText("Drag to turn").waitFor();
    const splats = await canvas.screenshot();
    await page.getByRole("button", { name: "Show mesh" }).click();
    const back = page.getByRole("button", { name: "Show splats" });
    await back.waitFor();
    await until(async () => !splats.equals(await canvas.screenshot()));
    assert.ok((await colors(canvas)) > 5000, "the mesh has its texture");
    await back.click();
    await until(async () => splats.equals(await canvas.screenshot()));

    const download = page.waitForEvent("download");
    await page.getByRole("button", { name: /^STL/ }).click();
    const file = await download;
    const stl = await readFile(await file.path());
    assert.deepEqual([file.suggestedFilename(), stl.length], ["a-ball.stl", 84 + 50 * stl.readUInt32LE(80)]);
});
