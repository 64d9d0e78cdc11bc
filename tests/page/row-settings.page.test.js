// A row's size and height apply to every mesh that the web UI saves. The environment variable SN17 names the program.

import assert from "node:assert/strict";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, before, describe, test } from "node:test";
import { gzipSync } from "node:zlib";
import { openPage, saved, startBrowser } from "./browser.js";
import { glbOf, paint, sphere } from "./glb-files.js";
import { button } from "./second-day.js";
import { serveAssets } from "./serve-assets.js";
import { expectSoundView, startStudio } from "./studio.js";
import { ends, skip, until } from "./two-miners.js";
import { unzip } from "./unzip.js";
import { ball } from "./viewer-page.js";

/** @typedef {import("playwright-core").Page} Page */

const PROPS = `name,prompt,generator,size,height,origin,triangles
Robot,a robot,clay,60,,,
Mug,a mug,mist,,9 cm,center,300
`;
const SOURCE = glbOf([sphere(paint([1, 0.1, 0.1, 1]))]);
/** Small, since the browser draws in software. */
const WINDOW = { viewport: { width: 480, height: 800 } };

/** The heights of a file's vertices in millimetres, by the name of its format. @type {Record<string, (file: Buffer) => number[]>} */
const HEIGHTS = {
    GLB(file) {
        const { accessors, meshes, nodes } = JSON.parse(
            String(file.subarray(20, 20 + file.readUInt32LE(12))),
        );
        const { min, max } = accessors[meshes[0].primitives[0].attributes.POSITION];
        const scale = nodes.at(-1).scale?.[1] ?? 1;
        return [min[1], max[1]].map((metres) => 1000 * scale * metres);
    },
    OBJ: (file) => numbersIn(file, ".obj", /^v \S+ (\S+)/gm).map((metres) => 1000 * metres),
    STL: (file) =>
        Array.from({ length: 3 * file.readUInt32LE(80) }, (_, corner) =>
            file.readFloatLE(84 + 50 * Math.floor(corner / 3) + 20 + 12 * (corner % 3)),
        ),
    "3MF": (file) => numbersIn(file, ".model", / z="(.*?)"/g),
    USDZ: (file) =>
        numbersIn(file, ".usda", /(?<=extent = \[[^\]]*)\([^,]+,([^,]+),/g).map((metres) => 1000 * metres),
};

/** @type {(archive: Buffer, extension: string, pattern: RegExp) => number[]} */
function numbersIn(archive, extension, pattern) {
    const [, content] = [...unzip(archive)].find(([name]) => name.endsWith(extension)) ?? [];
    return [...String(content).matchAll(pattern)].map((match) => Number(match[1]));
}

/** @type {(format: string, file: Buffer) => number} */
function heightOf(format, file) {
    const heights = HEIGHTS[format]?.(file) ?? [];
    return Math.round(Math.max(...heights) - Math.min(...heights));
}

describe("a row's mesh settings", { skip }, () => {
    /** @type {import("playwright-core").Browser} */
    let browser;
    /** @type {Record<string, string>} The addresses of the tasks' pages, by name. */
    const pages = {};

    before(async () => {
        const folder = await mkdtemp(join(tmpdir(), "sn17-rows-"));
        ends.push(() => rm(folder, { recursive: true }));
        await writeFile(join(folder, "ball.glb"), SOURCE);
        await writeFile(join(folder, "ball.spz"), gzipSync(ball(8000, [0.04, 0.06])));
        await writeFile(join(folder, "props.csv"), PROPS);
        const copying = (/** @type {string} */ kind) => `sh -c 'cp ball.${kind} "$1"' {prompt} {out.${kind}}`;
        const studio = await startStudio(folder, { clay: copying("glb"), mist: copying("spz") });
        ends.push(studio.stop);
        const key = studio.run("keys", "add", "--owner", "Ann", "--team", "props");
        await until(async () => (await studio.call(key, "/v1/generators")).generators.length === 2);
        studio.run("make", "props.csv", "--url", studio.url, "--key", key);
        const assets = await serveAssets({ network: studio.url });
        for (const { name, id } of (await studio.call(key, "/v1/tasks")).tasks) {
            pages[name] = `${assets.address}/#key=${key}&/tasks/${id}`;
        }
        browser = await startBrowser();
        ends.push(assets.close, () => browser.close());
    });
    afterEach(() => Promise.all(browser.contexts().map((context) => context.close())));

    /** @type {(name: string, prepare?: (page: Page) => Promise<unknown>) => Promise<Page>} */
    async function open(name, prepare) {
        const page = await openPage(browser, { ...WINDOW, reducedMotion: "reduce" });
        await prepare?.(page);
        await page.goto(pages[name] ?? "");
        return page;
    }

    /** @type {(page: Page, start: string, typed?: Record<string, string>) => Promise<Buffer>} */
    async function saveFromMenu(page, start, typed = {}) {
        await button(page, "Other formats").click();
        for (const [label, text] of Object.entries(typed)) {
            await page.getByLabel(label).fill(text);
        }
        const item = page.locator(".downloads").getByRole("button", { name: new RegExp(`^${start}`) });
        return (await saved(page, () => item.first().click())).content;
    }

    for (const [name, millimetres] of Object.entries({ Robot: 60, Mug: 90 })) {
        test(`apply to every format of a ${name === "Mug" ? "splat result" : "source mesh"}`, async () => {
            const page = await open(name);
            await page.getByRole("link", { name: /^Line/ }).waitFor();
            for (const format of Object.keys(HEIGHTS)) {
                assert.equal(heightOf(format, await saveFromMenu(page, format)), millimetres, format);
            }
        });
    }

    test("apply to a splat result's main button, with its origin, and to a ZIP", async () => {
        const page = await open("Mug");
        await page.getByRole("link", { name: /^Line/ }).waitFor();
        const { content } = await saved(page, () => button(page, "Download GLB").click());
        assert.deepEqual(HEIGHTS.GLB?.(content).map(Math.round), [-45, 45]);

        await page.getByRole("link", { name: "← Library" }).click();
        await button(page, "Download ZIP").click();
        await page.getByLabel("Format").selectOption("stl");
        const files = unzip((await saved(page, () => button(page, "Download").click())).content);
        const heights = ["Robot.stl", "Mug.stl"].map((name) =>
            heightOf("STL", files.get(name) ?? Buffer.of()),
        );
        assert.deepEqual(heights, [60, 90]);
    });

    test("give way only to the fields that the user fills in", async () => {
        const page = await open("Mug");
        await page.getByRole("link", { name: /^Line/ }).waitFor();
        assert.equal(heightOf("STL", await saveFromMenu(page, "STL", { "Most triangles": "300" })), 90);
        const resized = heightOf("STL", await saveFromMenu(page, "STL", { "Longest side": "20" }));
        assert.ok(resized >= 18 && resized <= 20, `${resized} mm`);
        await button(page, "Other formats").click();
        await page.getByText("Unless you change it: at most 300 triangles, 90 mm high").waitFor();
        await expectSoundView(page, "the download menu");
    });

    test("leave the generator's file and the splats as they are", async () => {
        const page = await open("Robot");
        assert.ok((await saveFromMenu(page, "GLB untouched")).equals(SOURCE));
        await saveFromMenu(page, "SPZ");
        await page.getByText("Splat files are not scaled").waitFor();
    });

    test("are awaited before a download, also after a failed request", async () => {
        const fail = (/** @type {Page} */ page) =>
            page.route("**/v1/assets/*", (route) => route.abort(), { times: 1 });
        const page = await open("Robot", fail);
        const { content } = await saved(page, () => button(page, "Download GLB").click());
        assert.equal(heightOf("GLB", content), 60);
    });
});
