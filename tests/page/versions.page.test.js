// An object has one current file, also after a failed correction. The environment variable SN17 names the program.

import assert from "node:assert/strict";
import { exec } from "node:child_process";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, before, describe, test } from "node:test";
import { promisify } from "node:util";
import { isImageName } from "../../crates/http/assets/file-name.js";
import { openPage, saved, startBrowser } from "./browser.js";
import { glbOf, paint, sphere } from "./glb-files.js";
import { button } from "./second-day.js";
import { serveAssets } from "./serve-assets.js";
import { startStudio } from "./studio.js";
import { ends, skip, until } from "./two-miners.js";

/** @typedef {import("playwright-core").Page} Page */

const PROPS = "name,prompt,triangles,height,origin\nAnn's Ball,a red ball,300,80,center\n";
/** Small, since the browser draws in software. */
const WINDOW = { viewport: { width: 480, height: 800 } };

test("the name of an image is told from a prompt", () => {
    const names = [
        '"C:\\my art\\rocket.PNG"',
        "rocket.jpeg",
        "Screenshot at 10.00 (1).png",
        "https://a.example/b.webp?c=1",
    ];
    const prompts = [
        "a floppy disk labelled logo.png",
        "an icon as .png",
        "node.js",
        "a png",
        "rocket.png on a pad",
    ];
    assert.deepEqual([...names, ...prompts].filter(isImageName), names);
});

describe("an asset whose correction has failed", { skip }, () => {
    /** @type {Awaited<ReturnType<typeof startStudio>>} */
    let studio;
    /** @type {import("playwright-core").Browser} */
    let browser;
    let [folder, address, key, good] = ["", "", "", ""];

    before(async () => {
        folder = await mkdtemp(join(tmpdir(), "sn17-versions-"));
        ends.push(() => rm(folder, { recursive: true }));
        await writeFile(join(folder, "ball.glb"), glbOf([sphere(paint([1, 0.1, 0.1, 1]))]));
        await writeFile(join(folder, "props.csv"), PROPS);
        const generator = `sh -c 'case "$0" in *dragon*) echo no > "$1";; *) cp ball.glb "$1";; esac' {prompt} {out.glb}`;
        studio = await startStudio(folder, { clay: generator });
        ends.push(studio.stop);
        key = studio.run("keys", "add", "--owner", "Ann", "--team", "props");
        studio.run("make", "props.csv", "--url", studio.url, "--key", key);
        const [first] = await tasks();
        good = first.id;
        await studio.call(key, `${first.url}/again`, { prompt: "a dragon" });
        await until(async () => (await studio.call(key, `/v1/assets/${first.asset}`)).status === "failed");
        const assets = await serveAssets({ network: studio.url });
        address = assets.address;
        browser = await startBrowser();
        ends.push(assets.close, () => browser.close());
    });
    afterEach(() => Promise.all(browser.contexts().map((context) => context.close())));

    /** @returns {Promise<any[]>} */
    async function tasks() {
        return (await studio.call(key, "/v1/tasks")).tasks;
    }

    /** @type {(path: string, prepare?: (page: Page) => Promise<unknown>) => Promise<Page>} */
    async function open(path, prepare) {
        const page = await openPage(browser, { ...WINDOW, reducedMotion: "reduce" });
        await prepare?.(page);
        await page.goto(`${address}/#key=${key}&${path}`);
        return page;
    }

    /** @param {Page} page */
    async function expectGoodTile(page) {
        const tile = page.getByRole("link", { name: /Ball.*Version 1 of 2, version 2 failed/ });
        assert.equal(await tile.getAttribute("href"), `#/tasks/${good}`);
        assert.equal(await page.locator(".tiles li").count(), 1);
    }

    /** @param {Page} page */
    async function deleteTile(page) {
        await button(page, "Select").click();
        await button(page, "Select all 1").click();
        await button(page, "Delete").click();
    }

    test("has a command that saves the file of the download button", async () => {
        const page = await open(`/tasks/${good}`);
        await page.getByRole("heading", { name: "Versions" }).waitFor();
        const { name, content } = await saved(page, () => button(page, "Download GLB").click());
        const command = (await page.locator(".task-foot .command code").textContent()) ?? "";
        await promisify(exec)(command, { cwd: folder, env: { PATH: process.env.PATH, SN17_KEY: key } });
        assert.equal(name, "Ann's Ball.glb");
        assert.ok(content.equals(await readFile(join(folder, name))), command);
        assert.ok(content.equals(await readFile(join(folder, "props-3d", name))));
    });

    test("shows its good version, even if that is older than the loaded tasks", async () => {
        const json = { tasks: (await tasks()).slice(0, 1), next_cursor: null };
        await expectGoodTile(
            await open("/", (page) => page.route("**/v1/tasks?*", (route) => route.fulfill({ json }))),
        );
    });

    test("loses its good version only after a question", async () => {
        const page = await open("/");
        await expectGoodTile(page);
        await deleteTile(page);
        await page.getByRole("dialog", { name: "Delete the good versions too?" }).waitFor();
        await button(page, "Keep").click();

        const failures = await open("/?status=failed");
        await failures.getByRole("link", { name: /Failed.*Version 2 of 2/ }).waitFor();
        await deleteTile(failures);
        await failures.getByText("Moved “Ann's Ball” to the trash.").waitFor();
        assert.deepEqual(
            (await tasks()).map(({ id }) => id),
            [good],
        );
    });

    test("the path of an image is sent as a prompt only after a question", async () => {
        const page = await open("/");
        const known = (await tasks()).length;
        await page.locator("#prompt").fill("C:\\art\\rocket.png");
        await button(page, "Make it").click();
        await button(page, "Back").click();
        assert.equal(await page.locator("#prompt").inputValue(), "C:\\art\\rocket.png");
        await button(page, "Make it").click();
        await button(page, "Use the text").click();
        await page.getByText("Added to the library.").waitFor();
        assert.equal((await tasks()).length, known + 1);
    });
});
