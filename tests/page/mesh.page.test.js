// A result's mesh on its task's page. The environment variable SN17 names the program.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import { colors, openPage, startBrowser } from "./browser.js";
import { serveAssets } from "./serve-assets.js";
import { ends, skip, startNetwork, until } from "./two-miners.js";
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
    await page.goto(`${assets.address}/#key=${network.key}&/tasks/${id}`);

    const canvas = page.locator("canvas");
    await page.getByText("Drag to turn").waitFor();
    const splats = await canvas.screenshot();
    await page.getByRole("button", { name: "Show mesh" }).click();
    const back = page.getByRole("button", { name: "Show splats" });
    await back.waitFor();
    await until(async () => !splats.equals(await canvas.screenshot()));
    assert.ok((await colors(canvas)) > 5000, "the mesh has its texture");
    await page.getByText(/[\d,]+ triangles/).waitFor();
    for (const look of ["Untextured", "Wireframe"]) {
        const before = await canvas.screenshot();
        await page.getByLabel("Look of the mesh").selectOption(look);
        await until(async () => !before.equals(await canvas.screenshot()));
    }
    await back.click();
    await until(async () => splats.equals(await canvas.screenshot()));

    await page.getByRole("button", { name: "Other formats" }).click();
    await page.getByLabel("Most triangles").fill("500");
    await page.getByLabel("Longest side").fill("60");
    const download = page.waitForEvent("download");
    await page.getByRole("button", { name: /^STL/ }).click();
    const file = await download;
    const stl = await readFile(await file.path());
    assert.deepEqual(
        [file.suggestedFilename(), stl.length],
        ["a-ball-mesh-500-60mm.stl", 84 + 50 * stl.readUInt32LE(80)],
    );
    assert.ok(stl.readUInt32LE(80) <= 500);

    const share = await (
        await fetch(`${network.url}/v1/tasks/${id}/share`, { method: "POST", headers })
    ).json();
    for (const [name, sides] of Object.entries({
        "card.jpg": [1036, 518],
        "thumbnail.jpg?width=300": [300, 300],
    })) {
        const bytes = [...new Uint8Array(await (await fetch(`${share.url}/${name}`)).arrayBuffer())];
        const measure = async (/** @type {number[]} */ bytes) => {
            const { width, height } = await createImageBitmap(new Blob([Uint8Array.from(bytes)]));
            return [width, height];
        };
        assert.deepEqual(await page.evaluate(measure, bytes), sides);
    }

    const visitor = await openPage(browser, { reducedMotion: "reduce" });
    await visitor.goto(network.url);
    await visitor.getByRole("button", { name: "Log in" }).press("Enter");
    await visitor.keyboard.insertText(network.key);
    await visitor.keyboard.press("Enter");
    await visitor.getByRole("button", { name: "tester" }).waitFor();
});
