// The main path through the web UI, which CI tests for every change. The environment variable SN17 names the program.

import assert from "node:assert/strict";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { gzipSync } from "node:zlib";
import { colors, DESKTOP, openPage, saved, startBrowser } from "./browser.js";
import { startStudio } from "./studio.js";
import { ends, skip, until } from "./two-miners.js";
import { ball } from "./viewer-page.js";

const GENERATOR = `sh -c 'cp ball.glb "$1"' {prompt} {out.glb}`;

test("a user logs in, orders an object, sees it and downloads its mesh", { skip }, async () => {
    const folder = await mkdtemp(join(tmpdir(), "sn17-smoke-"));
    ends.push(() => rm(folder, { recursive: true }));
    const studio = await startStudio(folder, { clay: GENERATOR });
    ends.push(studio.stop);
    await writeFile(join(folder, "ball.spz"), gzipSync(ball(8000, [0.04, 0.06])));
    studio.run("spz", "mesh", "ball.spz", "ball.glb", "--triangles", "500");
    const browser = await startBrowser();
    ends.push(() => browser.close());
    const page = await openPage(browser, { ...DESKTOP, reducedMotion: "reduce" });

    await page.goto(studio.url);
    await page.getByLabel("API key").fill(studio.run("keys", "add", "--owner", "Ann", "--team", "props"));
    await page.getByLabel("API key").press("Enter");
    await page.getByRole("button", { name: "Ann · props" }).waitFor();

    await page.getByLabel("What should it be?").fill("a clay ball");
    await page.getByRole("button", { name: "Make it" }).click();
    await page.getByRole("link", { name: /a clay ball/ }).click();
    await page.getByText(/Source mesh, \d+ triangles/).waitFor();
    await until(async () => (await colors(page.locator("canvas"))) > 5000);

    const file = await saved(page, () => page.getByRole("button", { name: "Download GLB" }).click());
    assert.equal(file.name, "a-clay-ball.glb");
    assert.equal(String(file.content.subarray(0, 4)), "glTF");
    await page.getByRole("button", { name: "Other formats" }).click();
    const untouched = await saved(page, () => page.getByRole("button", { name: "untouched" }).click());
    assert.ok(untouched.content.equals(await readFile(join(folder, "ball.glb"))));
});
