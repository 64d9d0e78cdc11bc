// A team's work on a network on demand. The environment variable SN17 names the program.

import assert from "node:assert/strict";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, before, describe, test } from "node:test";
import { gzipSync } from "node:zlib";
import { colors, DESKTOP, expectNoBarriers, openPage, PHONE, saved, startBrowser } from "./browser.js";
import { acceptPlan } from "./second-day.js";
import { serveAssets } from "./serve-assets.js";
import { expectSoundView, startStudio } from "./studio.js";
import { ends, skip, until } from "./two-miners.js";
import { unzip } from "./unzip.js";
import { ball } from "./viewer-page.js";

/** @typedef {import("playwright-core").Page} Page */
/** @typedef {import("playwright-core").Locator} Locator */

const MARKUP = "<img src=x> <b>ball</b>";
/** It returns a mesh, or for the prompt "broken" something else. */
const GENERATOR = `sh -c 'if [ "$0" = broken ]; then echo no > "$1"; else cp ball.glb "$1"; fi' {prompt} {out.glb} {seed}`;

/** @type {(page: Page | Locator, name: string | RegExp) => Locator} */
const button = (page, name) => page.getByRole("button", { name, exact: true });
const tiles = (/** @type {Page} */ page) => page.locator(".tiles .title");

describe("the workspace", { skip }, () => {
    /** @type {Awaited<ReturnType<typeof startStudio>>} */
    let studio;
    /** @type {import("playwright-core").Browser} */
    let browser;
    let address = "";
    let ann = "";
    /** @type {any} */
    let made;
    /** @type {any} */
    let failed;

    before(async () => {
        const folder = await mkdtemp(join(tmpdir(), "sn17-workspace-"));
        ends.push(() => rm(folder, { recursive: true }));
        studio = await startStudio(folder, { clay: GENERATOR });
        ends.push(studio.stop);
        await writeFile(join(folder, "ball.spz"), gzipSync(ball(8000, [0.04, 0.06])));
        studio.run("spz", "mesh", "ball.spz", "ball.glb", "--triangles", "500");
        // Tasks for a generator that never comes stay open, and cost no scoring.
        studio.run("miners", "add", "idle", studio.run("miner", "new-key", "idle.json"));
        ann = studio.run("keys", "add", "--owner", "Ann", "--team", "props");
        const labels = { tags: ["<i>set</i>"], miners: ["clay"] };
        made = await studio.call(ann, "/v1/tasks", { prompt: "a ball", name: MARKUP, seed: 4711, ...labels });
        failed = await studio.call(ann, "/v1/tasks", { prompt: "broken", ...labels });
        await until(async () => {
            made = await studio.call(ann, made.url);
            return made.originals[made.results[0].hotkey].ready;
        });
        await until(async () => (await studio.call(ann, failed.url)).status === "failed");
        const assets = await serveAssets({ network: studio.url });
        address = assets.address;
        browser = await startBrowser();
        ends.push(assets.close, () => browser.close());
    });
    afterEach(() => Promise.all(browser.contexts().map((context) => context.close())));

    /** @param {string} key */
    async function open(key, view = "/", device = DESKTOP) {
        const page = await openPage(browser, { ...device, reducedMotion: "reduce" });
        await page.goto(key ? `${address}/#key=${key}&${view}` : `${address}/#${view}`);
        return page;
    }
    const newKey = (/** @type {string[]} */ ...options) =>
        studio.run("keys", "add", "--owner", "Bo", ...options);
    /** @type {(key: string, prompt: string, more?: object) => Promise<any>} */
    const addWaiting = (key, prompt, more) =>
        studio.call(key, "/v1/tasks", { prompt, miners: ["idle"], ...more });

    for (const [name, device] of Object.entries({
        desktop: DESKTOP,
        phone: { ...PHONE, colorScheme: /** @type {const} */ ("dark") },
    })) {
        test(`no view has a barrier or a competition's word on a ${name}`, async () => {
            const page = await open(ann, "/", device);
            const check = async (/** @type {string} */ content) => {
                await page.getByText(content).first().waitFor();
                await expectSoundView(page, content);
            };
            const first = await tiles(page).first().boundingBox();
            assert.ok(first && first.y < 800, "the library begins on the first screen");
            await button(page, "Options").click();
            await button(page, "Filters").click();
            await check(MARKUP);
            await page.getByText(MARKUP).click();
            await page.getByText("Source mesh, ").first().waitFor();
            await button(page, "Other formats").click();
            await check("for PlayCanvas");
            await page.keyboard.press("Escape");
            await page.getByRole("link", { name: "clay" }).click();
            await check("Comparisons won");
            await page.getByRole("link", { name: "All generators" }).click();
            await check("Median time");
            await page.goto(`${address}/#/tasks/${failed.id}`);
            await check("Its only generator failed");
            assert.match(
                await page.locator(".state").innerText(),
                /not a splat or mesh, but \d+ bytes of text\.$/,
            );
            await page.goto((await studio.call(ann, `${made.url}/share`, {})).url);
            await check("by generator clay");
            await page.goto(studio.url);
            await check("This is a built-in example");
        });
    }

    test("a task shows its own mesh, which is saved alone and in a ZIP", async () => {
        const page = await open(ann, `/tasks/${made.id}`);
        await page.getByText(/Source mesh, \d+ triangles/).waitFor();
        await until(async () => (await colors(page.locator("canvas"))) > 5000);
        await page.getByText("4711", { exact: true }).waitFor();
        assert.equal(await button(page, "Keep").count(), 0);
        const file = await saved(page, () => button(page, "Download GLB").click());
        const original = await fetch(`${studio.url}${made.url}/results/1/original.glb?texture_format=auto`, {
            headers: { "x-api-key": ann },
        });
        assert.equal(file.name, "img src=x-b-ball-b.glb");
        assert.ok(file.content.equals(Buffer.from(await original.arrayBuffer())));

        await page.getByRole("link", { name: "<i>set</i>" }).click();
        await button(page, "Download ZIP").click();
        const zip = await saved(page, () => button(page, "Download").click());
        assert.equal(zip.name, "i-set-i.zip");
        const files = unzip(zip.content);
        assert.deepEqual([...files.keys()], [file.name, "manifest.json"]);
        assert.deepEqual(files.get(file.name), file.content);
        assert.equal(JSON.parse(String(files.get("manifest.json"))).objects[0].seed, 4711);
        await page.getByRole("row", { name: "broken It has no result." }).waitFor();
        await expectNoBarriers(page, "the ZIP's dialog");

        await page.route(/(original|preview)\.glb/, (route) => route.fulfill({ body: "damaged" }));
        await page.goBack();
        await page.getByText("The source mesh cannot be shown, so you see its splat.").waitFor();
        assert.equal(await page.getByRole("dialog").count(), 0);
    });

    test("warnings are text on the task, counted on its tile, and listed with a ZIP", async () => {
        const page = await open(ann, "/api");
        const { hotkey } = made.results[0];
        const warnings = [{ code: "conversion", message: MARKUP, hotkey }];
        const task = { ...made, warnings, originals: { [hotkey]: { glb: "/none", ready: false } } };
        await page.route("**/v1/tasks?*", (route) => route.fulfill({ json: { tasks: [task] } }));
        await page.route(`**${made.url}/events`, (route) => route.abort());
        await page.route(`**${made.url}`, (route) => route.fulfill({ json: task }));
        await page.route("**/mesh.glb*", (route) => route.fulfill({ body: "glTF" }));
        await page.goto(`${address}/#/`);
        await page.getByText("1 warning").waitFor();
        await button(page, "Download ZIP").click();
        await saved(page, () => button(page, "Download").click());
        await page.getByRole("cell", { name: "the source mesh has not arrived yet" }).waitFor();
        await page.getByRole("cell", { name: `clay: ${MARKUP}` }).waitFor();
        await page.keyboard.press("Escape");

        await page.getByText("1 warning").click();
        const box = page.getByRole("note", { name: "Warnings" });
        await box.getByText(`clay: ${MARKUP}`).waitFor();
        warnings.push({ code: "source_mesh_missing", message: "the source mesh is too large", hotkey });
        await box.getByText("The source mesh is too large.").waitFor();
        await expectSoundView(page, "a task with warnings");
    });

    test("the API reference shows every operation", async () => {
        const { paths } = await studio.call(ann, "/openapi.json");
        const described = Object.entries(paths).flatMap(([path, item]) =>
            Object.keys(item)
                .filter((key) => item[key].responses)
                .map((method) => method.toUpperCase() + path),
        );
        const page = await open(ann, "/api");
        await page.getByText("Create a task", { exact: true }).waitFor();
        const shown = await page
            .locator(".operation .method")
            .evaluateAll((methods) =>
                methods.map((method) => `${method.textContent}${method.nextSibling?.textContent}`),
            );
        assert.deepEqual(shown.sort(), described.sort());
    });

    test("without batches, a list says its cost, keeps what the quota refuses, and makes nothing twice", async () => {
        const key = newKey("--daily", "3");
        const page = await open(key);
        await page.route("**/v1/usage", async (route) =>
            route.fulfill({ json: { ...(await studio.call(key, "/v1/usage")), library: undefined } }),
        );
        const idle = { name: "idle", state: "away", text_calls: 2, image_calls: 1, usd_per_call: 0.25 };
        await page.route("**/v1/generators", (route) => route.fulfill({ json: { generators: [idle] } }));
        await page.reload();
        await button(page, "Options").click();
        await page.getByRole("checkbox", { name: "idle" }).check();
        const words = page.getByLabel("What should it be?");
        // In one step, as a paste does it.
        await words.evaluate((area) => void Object.assign(area, { value: "a cup\n".repeat(1001) }));
        await words.press("Enter");
        await page.getByText("A list may have 1,000 rows").waitFor();
        await button(page, "Back").click();
        const list =
            "name\tprompt\n../x\ta green chair\n../x\ta green chair\n\nshort\ta\nCON\tan oak table\nlamp\ta brass lamp";
        await words.fill(list);
        await words.press("Enter");
        await page.getByRole("dialog").getByText("Up to 8 paid calls, about $2.00.").waitFor();
        await page.getByRole("row", { name: /^5 Problem short/ }).waitFor();
        await page.getByText("Your quota allows 3 tasks now.").waitFor();
        await expectNoBarriers(page, "the list's dialog");

        // The first task is made, but its answer is lost.
        await page.route("**/v1/tasks", (route) => route.fetch().then(() => route.abort()), { times: 1 });
        await button(page, "Generate 4 objects").click();
        await page.getByRole("alert").getByText("The network does not respond.").waitFor();
        await button(page, "Generate 4 objects").click();
        await page.getByText("3 of 4 accepted.").waitFor();
        await button(page, "Generate 1 object").waitFor();
        await button(page, "Back").click();
        await page.waitForURL(/tag=/);
        assert.equal(await words.inputValue(), list);
        assert.match(page.url(), /#\/\?tag=batch/);
        await expectTiles(page, ["CON", "../x", "../x"]);
    });

    test("dropped pictures become a batch under their names", async () => {
        const page = await open(newKey());
        await button(page, "Options").click();
        await page.getByRole("checkbox", { name: "idle" }).check();
        await page.evaluate(
            (png) => {
                const dataTransfer = new DataTransfer();
                dataTransfer.items.add(new File([png], "cup.png", { type: "image/png" }));
                dataTransfer.items.add(new File([png], "jug.png", { type: "image/png" }));
                dataTransfer.items.add(new File(["a"], "logo.svg", { type: "image/svg+xml" }));
                document.dispatchEvent(new DragEvent("drop", { dataTransfer }));
            },
            new Uint8Array(await page.screenshot()),
        );
        await page.getByText("logo.svg is not a PNG").waitFor();
        await button(page, "Review 2 images").click();
        await acceptPlan(page);
        await expectTiles(page, ["cup", "jug"]);
    });

    test("the library has pages and filters, and news take no focus", async () => {
        const key = newKey();
        const oldest = await addWaiting(key, "绿色的椅子 100%", { tags: ["a/b & c"] });
        for (let number = 0; number < 25; number++) {
            await addWaiting(key, `crate ${number}`);
        }
        const page = await open(key);
        await button(page, "Show more").click();
        await page.getByText("26 objects").waitFor();
        await studio.call(key, `${oldest.url}/cancel`, {});
        await addWaiting(key, "a newcomer");
        await page.getByText("27 objects").waitFor();
        await page.getByRole("link", { name: /椅子.*Cancelled/ }).waitFor();
        assert.match(await page.locator(":focus").innerText(), /^crate 0/);

        await page.getByLabel("Search").fill("椅子 100%");
        await expectTiles(page, [oldest.prompt]);
        await page.reload();
        await expectTiles(page, [oldest.prompt]);
        await button(page, "Filters").click();
        for (const { act, found } of [
            { act: () => page.getByRole("combobox", { name: "Tag" }).fill("a/b & c"), found: "1 object" },
            { act: () => page.getByLabel("Status").selectOption("Cancelled"), found: "1 object" },
            {
                act: () => page.getByRole("combobox", { name: "Generator" }).selectOption("clay"),
                found: "Nothing matches.",
            },
            { act: () => page.getByLabel("To (UTC)").fill("2020-01-01"), found: "Nothing matches." },
        ]) {
            await button(page, "Clear").click();
            await page.getByText("latest 24").waitFor();
            await act();
            await page.getByText(found).waitFor();
        }
    });

    test("a hidden library asks nothing, and catches up when it is seen", async () => {
        const key = newKey();
        const page = await openPage(browser);
        await page.clock.install();
        await page.goto(`${address}/#key=${key}`);
        await page.getByText("Nothing here yet.").waitFor();
        await page.evaluate(`Object.defineProperty(document, "hidden", { value: true, configurable: true });
            { const real = fetch; window.calls = 0; window.fetch = (...all) => (calls++, real(...all)); } 0`);
        await addWaiting(key, "a newcomer");
        await page.clock.runFor(600_000);
        assert.equal(await page.evaluate("calls"), 0);
        await page.evaluate('delete document.hidden; document.dispatchEvent(new Event("visibilitychange"))');
        await expectTiles(page, ["a newcomer"]);
    });

    test("a link logs in beyond the tab, once, and replaces no login unasked", async () => {
        const invite = (/** @type {string} */ name) =>
            /\/login\/\w+/.exec(studio.run("keys", "invite", name, "--team", "props"))?.[0];
        const link = invite("Cy");
        const first = await open("", link);
        await first.getByRole("link", { name: /ball.*Ann/ }).waitFor();
        assert.equal(first.url(), `${address}/#/`);
        await first.goBack();
        assert.equal(first.url(), "about:blank");
        const second = await first.context().newPage();
        await second.goto(`${address}/#${link}`);
        await second.getByText(MARKUP).waitFor();

        const stranger = await open(newKey(), link);
        await button(stranger, "Use the link").click();
        await stranger.getByText("This link does not work.").waitFor();
        await stranger.getByRole("link", { name: "Continue with your current login" }).click();
        await stranger.getByText("Nothing here yet.").waitFor();

        await first.goto(`${address}/#${invite("Di")}`);
        await first.getByText("This browser is logged in as Cy.").waitFor();
        await button(first, "Use the link").click();
        await button(second, "Di · props").click();
        await button(second, "Log out").click();
        await button(first, "Log in").waitFor();
        await expectTiles(first, []);
    });

    test("the keyboard alone logs in, asks, finds, renames, downloads and repeats", async () => {
        const page = await open("");
        const { keyboard } = page;
        /** @type {(target: Locator, key: string, text?: string) => Promise<void>} */
        const use = async (target, key, text) => {
            for (let tabs = 0; !(await target.evaluate((one) => one === document.activeElement)); tabs++) {
                assert.ok(tabs < 80, `Tab does not reach ${target}`);
                await keyboard.press("Tab");
            }
            await keyboard.type(text ?? "");
            await keyboard.press(key);
        };
        await use(page.getByLabel("Stay logged in"), "Space");
        await use(page.getByLabel("API key"), "Enter", ann);
        await use(button(page, "Options"), "Enter");
        assert.equal(await page.evaluate('localStorage.getItem("sn17-key")'), ann);
        await use(page.getByRole("checkbox", { name: "idle" }), "Space");
        await use(page.getByLabel("What should it be?"), "Enter", "a dwarf miner");
        await tiles(page).getByText("a dwarf miner").waitFor();
        await use(page.getByLabel("Search"), "Enter", "ball");
        await expectTiles(page, [MARKUP]);
        await use(page.getByRole("link", { name: MARKUP }), "Enter");
        await button(page, "Download GLB").waitFor();
        await use(button(page, "Edit name and tags"), "Enter");
        await keyboard.press("Control+a");
        await use(page.getByRole("textbox", { name: "Name" }), "Enter", "Green Ball");
        await page.getByRole("heading", { name: "Green Ball" }).waitFor();
        await use(button(page, "Other formats"), "Enter");
        assert.equal(
            (await saved(page, () => use(button(page, /^SPZ ?small/), "Enter"))).name,
            "Green Ball.spz",
        );
        await use(button(page, "Same seed"), "Enter");
        await page.waitForURL((url) => !url.hash.includes(made.id));
        const again = await studio.call(ann, `/v1${new URL(page.url()).hash.slice(1).split("?")[0]}`);
        assert.deepEqual([again.name, again.seed, again.tags], ["Green Ball", 4711, made.tags]);
    });

    test("a failed task is tried again, and a full library says so", async () => {
        const page = await open(ann);
        await page.getByRole("link", { name: /broken ?Failed ?Its only generator failed/ }).click();
        await button(page, "Try again").click();
        await page.waitForURL((url) => !url.hash.includes(failed.id));

        studio.run("storage", "--quota", "1kB");
        await until(async () => (await studio.call(ann, "/v1/usage")).library.warning !== null);
        const full = await open(ann);
        await full.getByRole("status").getByText("The library is full").waitFor();
        await full.getByLabel("What should it be?").fill("one more");
        await button(full, "Make it").click();
        await full.getByRole("alert").getByText("full").waitFor();
        assert.equal(await full.getByLabel("What should it be?").inputValue(), "one more");
    });
});

/** @type {(page: Page, titles: string[]) => Promise<void>} */
function expectTiles(page, titles) {
    return until(async () => assert.deepEqual(await tiles(page).allTextContents(), titles));
}
