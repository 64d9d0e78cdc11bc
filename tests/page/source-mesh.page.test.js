// Source meshes in the task view, in blind votes and on shared pages. The environment variable SN17 names the program.

import assert from "node:assert/strict";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { before, describe, test } from "node:test";
import { openPage, saved, startBrowser } from "./browser.js";
import { glbOf, paint, sphere } from "./glb-files.js";
import { serveAssets } from "./serve-assets.js";
import { expectSoundView, startStudio } from "./studio.js";
import { ends, skip, until } from "./two-miners.js";
import { unzip } from "./unzip.js";

/** @typedef {import("playwright-core").Page} Page */
/** @typedef {Parameters<import("playwright-core").Route["fulfill"]>[0]} Response */

const PREVIEW_ABOVE_BYTES = 16 << 20;
const VIEWED_BYTES_MAX = 64 << 20;
const GOLD = glbOf([sphere(paint([1, 0.7, 0.25, 1], 1, 0.2))]);
const MATTE = glbOf([sphere(paint([1, 0.7, 0.25, 1]))]);
const FAILED = { status: 422, json: { detail: "the mesh cannot be exported" } };
const WARNED = {
    body: "solid",
    headers: {
        "x-sn17-warning": "mesh_rebuilt: it is open, so it was rebuilt, mesh_incomplete: it has no rig",
    },
};
/** Small, since the browser draws in software. */
const WINDOW = { viewport: { width: 480, height: 800 } };

describe("a source mesh", { skip }, () => {
    /** @type {Awaited<ReturnType<typeof startStudio>>} */
    let studio;
    /** @type {import("playwright-core").Browser} */
    let browser;
    /** @type {import("../../crates/http/assets/api.js").Task} */
    let task;
    let address = "";
    let key = "";
    let sharedPath = "";

    before(async () => {
        const folder = await mkdtemp(join(tmpdir(), "sn17-source-"));
        ends.push(() => rm(folder, { recursive: true }));
        await writeFile(join(folder, "gold.glb"), GOLD);
        await writeFile(join(folder, "matte.glb"), MATTE);
        const copying = (/** @type {string} */ file) => `sh -c 'cp ${file} "$1"' {prompt} {out.glb}`;
        studio = await startStudio(folder, { smith: copying("gold.glb"), potter: copying("matte.glb") });
        ends.push(studio.stop);
        key = studio.run("keys", "add", "--owner", "Ann", "--team", "props");
        const { url } = await studio.call(key, "/v1/tasks", { prompt: "a ball", results: 2 });
        task = await until(async () => {
            const now = await studio.call(key, url);
            const ready = Object.values(now.originals ?? {}).filter((original) => original.ready);
            return now.status === "succeeded" && ready.length === 2 && now;
        });
        sharedPath = new URL((await studio.call(key, `${url}/share`, {})).url).pathname;
        const assets = await serveAssets({ network: studio.url });
        address = assets.address;
        browser = await startBrowser();
        ends.push(assets.close, () => browser.close());
    });

    /**
     * Opens a page, and lists the mesh files that it requests.
     * @param {string} path
     * @param {{ bytes?: number, mocks?: Record<string, Response[]> }} [options] `bytes` replaces the size of the task's source
     *     meshes; `mocks` has the first responses for a file
     */
    async function open(path, { bytes, mocks = {} } = {}) {
        const page = await openPage(browser, { ...WINDOW, reducedMotion: "reduce" });
        /** @type {string[]} */
        const requested = [];
        await page.route(/\/(original|preview|mesh)\.\w+\?/, (route) => {
            const file = route.request().url().split("/").at(-1) ?? "";
            requested.push(file);
            const mock = Object.entries(mocks)
                .find(([start]) => file.startsWith(start))?.[1]
                .shift();
            return mock ? route.fulfill(mock) : route.continue();
        });
        if (bytes) {
            const entries = Object.entries(task.originals ?? {}).map(([hotkey, one]) => [
                hotkey,
                { ...one, bytes },
            ]);
            const json = { ...task, originals: Object.fromEntries(entries) };
            await page.route("**/events", (route) => route.abort());
            await page.route(`**${task.url}`, (route) => route.fulfill({ json }));
        }
        await page.goto(path.startsWith("/s/") ? address + path : `${address}/#key=${key}&${path}`);
        return { page, requested };
    }

    /** @type {(page: Page, name: string | RegExp) => ReturnType<typeof saved>} */
    async function saveFromMenu(page, name) {
        await page.getByRole("button", { name: "Other formats" }).click();
        return saved(page, () => page.getByRole("button", { name }).click());
    }

    test("is the source of every mesh download", async () => {
        const { page, requested } = await open(`/tasks/${task.id}`);
        await page.getByText("Source meshes, 960 / 960 triangles").waitFor();
        await saved(page, () => page.getByRole("button", { name: "Download GLB" }).click());
        assert.equal(requested.at(-1), "original.glb?direct=1&link=1&texture_format=auto");
        assert.equal((await saveFromMenu(page, /untouched/)).name, "a-ball-original.glb");
        assert.equal(requested.at(-1), "original.glb?direct=1&link=1");
        assert.equal((await saveFromMenu(page, /^STL/)).content.readUInt32LE(80), 960);

        await page.getByRole("button", { name: "Other formats" }).click();
        await page.getByLabel("Most triangles").fill("500");
        await page.getByLabel("Size, mm").fill("60");
        await page.getByLabel("Size applies to").selectOption("Height");
        await page.getByLabel("Origin").selectOption("Centre");
        await page.getByLabel("Largest texture").selectOption("512 px");
        await page.getByLabel("Rebuild a closed mesh from the splat").check();
        await expectSoundView(page, "the download menu");
        const file = await saved(page, () => page.getByRole("button", { name: /^STL/ }).click());
        assert.equal(file.name, "a-ball-rebuilt-500-60mm-high.stl");
        const query = "direct=1&link=1&triangles=500&height=60&origin=center&texture_size=512&rebuild=1";
        assert.equal(requested.at(-1), `original.stl?${query}`);
        assert.ok(file.content.readUInt32LE(80) <= 500);
        await page.close();
    });

    test("is downloaded with its warnings, and untouched if it cannot be exported", async () => {
        const mocks = {
            "original.stl": [WARNED, WARNED],
            "original.glb?direct=1&link=1&texture": [FAILED],
        };
        const { page } = await open(`/tasks/${task.id}`, { mocks });
        const box = page.getByRole("note", { name: "About this download" });
        await saveFromMenu(page, /^STL/);
        await box.waitFor();
        assert.deepEqual(await box.locator("p").allTextContents(), [
            "It is open, so it was rebuilt.",
            "It has no rig.",
        ]);
        const file = await saved(page, () => page.getByRole("button", { name: "Download GLB" }).click());
        assert.equal(String(file.content.subarray(0, 4)), "glTF");
        await box.getByText("untouched file").waitFor();

        await page.getByRole("link", { name: "← Library" }).click();
        await page.getByRole("button", { name: "Download ZIP" }).click();
        await page.getByLabel("Format").selectOption("stl");
        const zip = await saved(page, () =>
            page.getByRole("button", { name: "Download", exact: true }).click(),
        );
        assert.equal(String(unzip(zip.content).get("a-ball.stl")), "solid");
        await page.getByRole("cell", { name: "It has no rig." }).waitFor();
        await page.close();
    });

    for (const { bytes, preview, words, files } of [
        {
            bytes: PREVIEW_ABOVE_BYTES,
            preview: [],
            words: /960 \/ 960 triangles\s*Textured/,
            files: ["original"],
        },
        {
            bytes: PREVIEW_ABOVE_BYTES + 1,
            preview: [{ status: 503, headers: { "retry-after": "1" } }],
            words: /960 \(preview\) \/ 960 \(preview\) triangles/,
            files: ["preview"],
        },
        {
            bytes: VIEWED_BYTES_MAX,
            preview: [FAILED, FAILED],
            words: /960 \/ 960 triangles/,
            files: ["preview", "original"],
        },
        {
            bytes: VIEWED_BYTES_MAX + 1,
            preview: [FAILED, FAILED],
            words: /you see its splat. The mesh cannot be exported/,
            files: ["preview"],
        },
    ]) {
        test(`of ${bytes} bytes is requested as ${files.join(", then as ")}`, async () => {
            const { page, requested } = await open(`/tasks/${task.id}`, { bytes, mocks: { preview } });
            await page.getByText(words).waitFor();
            assert.deepEqual([...new Set(requested.map((file) => file.split(".")[0]))], files);
            await page.close();
        });
    }

    test("shows its materials in a blind vote, and a preview does not identify its candidate", async () => {
        const { page } = await open("/blind", { mocks: { "original.glb": [{ body: "compressed" }] } });
        await page.getByText("A source mesh is shown as a simplified preview.").waitFor();
        assert.doesNotMatch(
            await page.locator("body").innerHTML(),
            /smith|potter|\(preview\)|triangles|results\//,
        );
        const darkest = await Promise.all((await page.locator("canvas").all()).map(darkestGreen));
        assert.ok(
            Math.max(...darkest) > 150 && Math.min(...darkest) < 120,
            `only gold reflects dark walls: ${darkest}`,
        );
        await page.close();
    });

    test("is shown and downloaded on a shared page", async () => {
        const { page, requested } = await open(sharedPath, { mocks: { "original.stl": [WARNED] } });
        await page.getByText("960 triangles").waitFor();
        await page.getByLabel("Size, mm").fill("60");
        const ar = await page.getByRole("link", { name: "USDZ" }).getAttribute("href");
        assert.equal(ar, `${address}${sharedPath}/original.usdz?size=60`);
        const file = await saved(page, () => page.getByRole("link", { name: "STL" }).click());
        assert.equal(file.content.readUInt32LE(80), 960);
        assert.ok(requested.includes("original.stl?direct=1&link=1&size=60"));
        await page.getByText("It is open, so it was rebuilt. It has no rig.").waitFor();
        await page.getByRole("button", { name: "Show splats" }).click();
        await page.getByRole("button", { name: "Show mesh" }).click();
        await page.getByText("960 triangles").waitFor();
        await page.close();
    });

    test("is replaced in an embedded page only with a notice", async () => {
        const unreadable = () => [{ body: "compressed" }];
        const first = await open(`${sharedPath}/embed`, { mocks: { original: unreadable() } });
        await first.page.getByText("Simplified preview.").waitFor();
        const second = await open(`${sharedPath}/embed`, {
            mocks: { original: unreadable(), preview: [FAILED] },
        });
        await second.page.getByText("you see its splat").waitFor();
    });
});

/** The lowest green value in the middle of a canvas. @param {import("playwright-core").Locator} canvas */
async function darkestGreen(canvas) {
    return canvas.evaluate(
        async (_, png) => {
            const bitmap = await createImageBitmap(new Blob([png]));
            const { width, height } = bitmap;
            const context = new OffscreenCanvas(32, 32).getContext("2d");
            context?.drawImage(bitmap, width / 3, height / 3, width / 3, height / 3, 0, 0, 32, 32);
            return Math.min(
                ...(context?.getImageData(0, 0, 32, 32).data.filter((_, at) => at % 4 === 1) ?? []),
            );
        },
        new Uint8Array(await canvas.screenshot()),
    );
}
