// Lists, batches, versions and the trash. The environment variable SN17 names the program.

import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, before, describe, test } from "node:test";
import { DESKTOP, openPage, PHONE, saved, startBrowser } from "./browser.js";
import { glbOf, paint, sphere } from "./glb-files.js";
import { quarters } from "./photos.js";
import {
    acceptPlan,
    awaitCounts,
    button,
    cancelBatch,
    chooseGenerators,
    correctPrompt,
    deleteAsset,
    downloadBatch,
    expectShown,
    openAsset,
    openView,
    restoreFromTrash,
    reviewList,
    uploadList,
    workbook,
} from "./second-day.js";
import { serveAssets } from "./serve-assets.js";
import { expectSoundView, startStudio } from "./studio.js";
import { ends, skip, until } from "./two-miners.js";
import { unzip } from "./unzip.js";

/** @typedef {import("playwright-core").Page} Page */

/** Makes a blue ball if the prompt says so, and otherwise a red ball. */
const GENERATOR = `sh -c 'case "$0" in *blue*) cp blue.glb "$1";; *) cp red.glb "$1";; esac' {prompt} {out.glb} {seed}`;
const PROPS =
    "name,prompt,tags,triangles,height,origin\nSM_Ball_A,a red ball,toys,300,80,base\nLamp (old),a brass lamp,,,,\n";

/** @type {(name: string, content: string | Buffer, mimeType?: string) => import("./second-day.js").Upload} */
function file(name, content, mimeType = "text/csv") {
    return { name, mimeType, buffer: Buffer.from(content) };
}

/** @param {number} rows */
function crates(rows) {
    const lines = Array.from({ length: rows }, (_, index) => `Crate ${index + 1},crate number ${index + 1}`);
    return file("crates.csv", ["name,prompt", ...lines].join("\n"));
}

describe("a second day in the browser", { skip }, () => {
    /** @type {Awaited<ReturnType<typeof startStudio>>} */
    let studio;
    /** @type {import("playwright-core").Browser} */
    let browser;
    let [folder, address, ann, ben, props] = ["", "", "", "", ""];

    before(async () => {
        folder = await mkdtemp(join(tmpdir(), "sn17-batches-"));
        ends.push(() => rm(folder, { recursive: true }));
        await writeFile(join(folder, "red.glb"), glbOf([sphere(paint([1, 0.1, 0.1, 1]))]));
        await writeFile(join(folder, "blue.glb"), glbOf([sphere(paint([0.1, 0.1, 1, 1]))]));
        studio = await startStudio(folder, { clay: GENERATOR });
        ends.push(studio.stop);
        // Tasks for a generator that never comes stay open, and cost no scoring.
        studio.run("miners", "add", "idle", studio.run("miner", "new-key", "idle.json"));
        ann = studio.run("keys", "add", "--owner", "Ann", "--team", "props");
        ben = studio.run("keys", "add", "--owner", "Ben", "--team", "props");
        const assets = await serveAssets({ network: studio.url });
        address = assets.address;
        browser = await startBrowser();
        ends.push(assets.close, () => browser.close());
    });
    afterEach(() => Promise.all(browser.contexts().map((context) => context.close())));

    /** @type {(key: string, generator: string, device?: import("./browser.js").Device) => Promise<Page>} */
    async function open(key, generator, device = DESKTOP) {
        const page = await openPage(browser, { ...device, reducedMotion: "reduce" });
        await page.goto(`${address}/#key=${key}`);
        await page.getByRole("heading", { name: "Library" }).waitFor();
        await chooseGenerators(page, [generator]);
        return page;
    }
    /** @param {string[]} options */
    function newKey(...options) {
        return studio.run("keys", "add", "--owner", "Bo", ...options);
    }
    /** @type {(key: string, query?: string) => Promise<any[]>} */
    async function tasksOf(key, query = "") {
        return (await studio.call(key, `/v1/tasks?limit=100&${query}`)).tasks;
    }

    test("a colleague's copy of a list pays only for its changed row", async () => {
        const first = await open(ann, "clay");
        props = (await uploadList(first, file("props.csv", PROPS))).batch;
        await awaitCounts(first, props, "2 of 2 done");

        const page = await open(ben, "clay", PHONE);
        const firstPlan = await reviewList(
            page,
            file("props (1).csv", `${PROPS.replace("red", "blue")}Bad,#REF!,,,,\n`),
        );
        assert.match(firstPlan, /starts a new batch. If it corrects “props” by Ann/);
        await page.getByRole("combobox", { name: "Batch" }).selectOption(props);
        await page.getByRole("row", { name: /Changed SM_Ball_A/ }).waitFor();
        const plan = await page.getByRole("dialog").innerText();
        assert.match(plan, /Ann started this batch.*Problem: 1.*Changed: 1.*Unchanged: 1/s);
        await page.getByRole("row", { name: /^4 Problem Bad/ }).waitFor();
        await expectSoundView(page, "a plan");
        assert.equal((await tasksOf(ben)).length, 2, "a review pays for nothing");
        assert.equal(await acceptPlan(page), props);
        await awaitCounts(page, props, "2 of 2 done");
        await page.getByText("Version 2 of 2").waitFor();
        await expectSoundView(page, "a batch");
        await page.getByRole("link", { name: "← Batches" }).click();
        await page.getByRole("link", { name: /props.*2 of 2 done/ }).waitFor();
        await expectSoundView(page, "the batches");
        assert.equal((await tasksOf(ben)).length, 3);
    });

    test("the ZIP has the files that `sn17 make` saves, and a manifest", async () => {
        await writeFile(join(folder, "props.csv"), PROPS.replace("red", "blue"));
        studio.run(
            "make",
            "props.csv",
            "-o",
            "out/",
            "--url",
            studio.url,
            "--key",
            ann,
            "--generator",
            "clay",
            "--yes",
        );
        const { files, manifest } = await downloadBatch(await open(ben, "clay"), props);
        assert.deepEqual([...files.keys()], ["SM_Ball_A.glb", "Lamp (old).glb"]);
        for (const [name, content] of files) {
            assert.ok(content.equals(await readFile(join(folder, "out", name))), name);
        }
        const { prompt, tags, seed, version, mesh } = manifest.objects[0];
        assert.deepEqual(
            [prompt, tags.includes("toys"), typeof seed, version, mesh],
            ["a blue ball", true, "number", 2, { triangles: 300, height: 80, origin: "base" }],
        );
    });

    test("an earlier version becomes current, and the library has one tile for the asset", async () => {
        const page = await open(ben, "clay");
        await openAsset(page, props, "SM_Ball_A");
        await page.getByRole("group", { name: "Again" }).waitFor();
        await page.locator(".price").getByText("No paid calls.").waitFor();
        await page.getByRole("link", { name: /Version 1/ }).click();
        await button(page, "Make version 1 current").click();
        await page.getByRole("link", { name: /Version 1 Current/ }).waitFor();
        await expectSoundView(page, "a task with versions");
        await openView(page, "/");
        await page.getByRole("link", { name: /SM_Ball_A.*Version 1 of 2/ }).waitFor();
        assert.equal(await page.locator(".tiles li").count(), 2);
        await button(page, "Download ZIP").click();
        const zip = unzip((await saved(page, () => button(page, "Download").click())).content);
        const { objects } = JSON.parse(String(zip.get("manifest.json")));
        assert.deepEqual(
            objects.map((/** @type {any} */ one) => one.prompt),
            ["a red ball", "a brass lamp"],
        );
    });

    test("a rejected object is marked, found and left out of the ZIP", async () => {
        const page = await open(ben, "clay");
        await openAsset(page, props, "Lamp (old)");
        await button(page, "Reject").click();
        await page.getByText("You rejected it").waitFor();
        const { files, manifest } = await downloadBatch(page, props);
        assert.deepEqual([[...files.keys()], manifest.left_out[0].name], [["SM_Ball_A.glb"], "Lamp (old)"]);
        await openView(page, "/?choice=rejected");
        await page.getByText("1 object", { exact: true }).waitFor();
        await page.getByRole("link", { name: /Lamp.*Rejected/ }).click();
        await button(page, "Accept").click();
        await awaitCounts(page, props, "2 of 2 done");
    });

    test("a deletion is undone, restored by a colleague, or made final", async () => {
        const page = await open(ben, "clay");
        await deleteAsset(page, props, "Lamp (old)");
        await button(page, "Undo").click();
        await page.getByText("Restored “Lamp (old)”.").waitFor();
        await deleteAsset(page, props, "Lamp (old)");
        const colleague = await open(ann, "clay", PHONE);
        await openView(colleague, "/trash");
        await button(colleague, "Restore").waitFor();
        await expectSoundView(colleague, "the trash");
        assert.match(await restoreFromTrash(colleague, "Lamp (old)"), /Deleted by Ben.*in (29|30) days/s);

        await correctPrompt(page, props, "Lamp (old)", "a blue lamp");
        await awaitCounts(page, props, "2 of 2 done");
        await deleteAsset(page, props, "Lamp (old)");
        await openView(page, "/trash");
        await button(page, "Delete forever").click();
        await button(page.getByRole("dialog"), "Delete forever").click();
        await page.getByText("The trash is empty.").waitFor();
        assert.equal((await downloadBatch(page, props)).manifest.objects[1].prompt, "a brass lamp");
    });

    test("an edit of tags keeps the tag that a colleague has added meanwhile", async () => {
        const page = await open(ben, "clay");
        await openAsset(page, props, "Lamp (old)");
        await button(page, "Edit name and tags").click();
        const colleague = await open(ann, "clay");
        await openView(colleague, `/batches/${props}`);
        await button(colleague, "Tag all…").click();
        await colleague.getByLabel("Add tags").fill("approved");
        await button(colleague, "Save").click();
        await colleague.getByText("Changed the tags of 3 tasks.").waitFor();
        await page.getByRole("textbox", { name: "Tags" }).fill("level2");
        await button(page, "Save").click();
        await page.getByRole("link", { name: "level2" }).waitFor();
        assert.deepEqual((await tasksOf(ben, "q=brass"))[0].tags.sort(), ["approved", "level2"]);
    });

    test("an interrupted list continues after a reload, and is cancelled, retried and deleted", async () => {
        const key = newKey();
        const page = await open(key, "idle");
        await reviewList(page, crates(60));
        // The first rows are accepted, but the response is lost.
        await page.route("**/rows", (route) => route.fetch().then(() => route.abort()), { times: 1 });
        await button(page, "Generate 60 objects").click();
        await button(page, "Generate 35 objects").waitFor();
        await page.getByRole("alert").getByText("The network does not respond.").waitFor();
        await page.reload();
        const { batch, plan } = await uploadList(page, crates(60));
        assert.match(plan, /New: 35.*Unchanged: 25/s);
        const tasks = await tasksOf(key);
        assert.ok(tasks.length === 60 && tasks.every((task) => task.miners.join() === "idle"));
        assert.equal(await page.locator(".tiles li").count(), 48);

        await cancelBatch(page, batch);
        await awaitCounts(page, batch, "0 of 60 done, 60 cancelled");
        await button(page, "Retry…").click();
        await page
            .getByRole("dialog", { name: "Retry 60 assets?" })
            .getByText(/paid call/)
            .waitFor();
        await button(page, "Retry").click();
        await awaitCounts(page, batch, "0 of 60 done, 60 in progress");
        await cancelBatch(page, batch);
        await button(page, "Delete…").click();
        await page.getByLabel("Also move its objects to the trash").check();
        await button(page, "Delete the batch").click();
        await page.getByText("No batches yet.").waitFor();
        assert.deepEqual(await tasksOf(key), []);
    });

    test("a review returns to its place, and a selection is cancelled, deleted and restored", async () => {
        const key = newKey();
        const page = await open(key, "idle");
        await uploadList(page, crates(30));
        await openView(page, "/");
        const titles = page.locator(".tiles .title");
        const previous = await titles.nth(23).innerText();
        await titles.nth(23).click();
        await page.getByRole("link", { name: "Next" }).click();
        await page
            .getByRole("heading", { level: 1, name: /^Crate/ })
            .filter({ hasNotText: previous })
            .waitFor();
        await page.getByRole("link", { name: "Next" }).waitFor();
        const title = await page.getByRole("heading", { level: 1 }).innerText();
        await page.getByRole("link", { name: "← Library" }).click();
        assert.equal(await titles.nth(24).innerText(), title);
        assert.equal(await page.locator(":focus .title").innerText(), title);
        const place = await page.locator(":focus").boundingBox();
        assert.ok(place && place.y >= 0 && place.y < 800, "the tile is in view");

        await button(page, "Select").click();
        await titles.nth(24).click();
        await titles.nth(26).click({ modifiers: ["Shift"] });
        await page.getByText("3 selected").waitFor();
        await expectSoundView(page, "a selection");
        await button(page, "Cancel tasks").click();
        await button(page, "Cancel them").click();
        await page.getByText("Cancelled 3 tasks.").waitFor();
        assert.equal((await tasksOf(key, "status=cancelled")).length, 3);
        await button(page, "Delete").click();
        await page.getByText("27 objects").waitFor();
        await button(page, "Undo").click();
        await page.getByText("30 objects").waitFor();
        assert.equal(await titles.nth(24).innerText(), title);
    });

    test("a workbook's sheet is chosen, and its rows use the chosen images without `crypto.subtle`", async () => {
        const key = newKey();
        const page = await open(key, "idle");
        await page.evaluate('Object.defineProperty(crypto, "subtle", { value: undefined })');
        const png = Buffer.from(await quarters(page, { width: 64, height: 64, format: "png" }));
        const sheets = {
            Notes: [["prompt"], ["not this sheet"]],
            Props: [
                ["name", "image"],
                ["Cup", "refs/Cup.png"],
            ],
        };
        assert.match(
            await reviewList(page, await workbook("props.xlsx", sheets), "Props"),
            /refs\/Cup.png is not among the chosen files/,
        );
        const [chooser] = await Promise.all([
            page.waitForEvent("filechooser"),
            button(page, "Add images").click(),
        ]);
        const planned = page.waitForRequest("**/v1/batches");
        await chooser.setFiles(file("cup.png", png, "image/png"));
        assert.equal(
            (await planned).postDataJSON().rows[0].image_sha256,
            createHash("sha256").update(png).digest("hex"),
        );
        await acceptPlan(page);
        const [task, ...others] = await tasksOf(key);
        assert.deepEqual([task.name, task.image !== null, others], ["Cup", true, []]);
    });

    test("a list of corrections is added to the batch that the user selects", async () => {
        const key = newKey();
        const page = await open(key, "idle");
        const { batch } = await uploadList(page, crates(3));
        await reviewList(page, file("fixes.csv", "name,prompt\nCrate 2,a broken crate"));
        await page.getByRole("combobox", { name: "Batch" }).selectOption(batch);
        await page.getByRole("row", { name: /Changed Crate 2/ }).waitFor();
        await expectSoundView(page, "a plan for another batch");
        assert.equal(await acceptPlan(page), batch);
        assert.equal((await studio.call(key, "/v1/batches")).batches.length, 1);
    });

    test("another list that shares a name or a task leaves the first batch alone", async () => {
        const key = newKey();
        const page = await open(key, "idle");
        const tavern = await uploadList(
            page,
            file("tavern.csv", "name,prompt\nchair,an oak chair\nbarrel,an oak barrel"),
        );
        const ship = await uploadList(
            page,
            file("spaceship.csv", "name,prompt\nchair,a steel chair\nlaser,a red laser"),
        );
        assert.notEqual(ship.batch, tavern.batch);
        await cancelBatch(page, ship.batch);

        await reviewList(page, file("tavern.csv", "name,prompt\nbarrel,an oak barrel"));
        await page.getByRole("combobox", { name: "Batch" }).selectOption("Start a new batch");
        await page.getByRole("row", { name: /Reused barrel/ }).waitFor();
        assert.notEqual(await acceptPlan(page), tavern.batch);
        for (const task of await tasksOf(key, "q=oak")) {
            await studio.call(key, `${task.url}/cancel`, {});
        }
        await awaitCounts(page, tavern.batch, "0 of 2 done, 2 cancelled");
        await button(page, "Delete…").click();
        await page.getByLabel("Also move its objects to the trash").check();
        await button(page, "Delete the batch").click();
        await page.waitForURL(/#\/batches$/);
        assert.deepEqual(
            (await tasksOf(key, "trash=only")).map((task) => task.prompt),
            ["an oak chair"],
        );
    });

    test("a plan shows a row's message without a click, however long the list is", async () => {
        const page = await open(newKey(), "idle");
        await page.route("**/v1/batches", async (route) => {
            const plan = await (await route.fetch()).json();
            Object.assign(plan.rows.at(-1), { action: "reused", message: "another generator made it" });
            await route.fulfill({ json: plan });
        });
        assert.match(await reviewList(page, crates(20)), /Crate 20.*Another generator made it\./s);
    });

    test("a plan that has become more expensive is shown again", async () => {
        const key = newKey();
        const page = await open(key, "idle");
        const { batch } = await uploadList(page, crates(2));
        await reviewList(page, crates(3));
        await studio.call(key, `/v1/batches/${batch}/cancel`, {});
        await button(page, "Generate 1 object").click();
        await button(page, "Generate 3 objects").waitFor();
        assert.equal((await tasksOf(key)).length, 2);
    });

    test("the form sends views and typed options, and a task shows them", async () => {
        const key = newKey();
        const page = await open(key, "idle");
        const options = { pbr: { type: "boolean" }, faces: { type: "integer", minimum: 100, maximum: 9000 } };
        const [idle] = (await studio.call(key, "/v1/generators")).generators;
        const generators = [{ ...idle, name: "idle", views: ["front", "back"], options }];
        await page.route("**/v1/generators", (route) => route.fulfill({ json: { generators } }));
        await chooseGenerators(page, ["idle"]);
        await page.getByLabel("pbr").selectOption("Yes");
        await page.getByLabel("faces").fill("500");
        await button(page, "Views").click();
        const png = Buffer.from(await quarters(page, { width: 64, height: 64, format: "png" }));
        await page.getByLabel("Front", { exact: true }).setInputFiles(file("cup.png", png, "image/png"));
        await page.getByLabel("Back", { exact: true }).setInputFiles(file("rear.png", png, "image/png"));
        await expectSoundView(page, "the form with views");

        const task = await studio.call(key, "/v1/tasks", { image: png.toString("base64"), miners: ["idle"] });
        await page.route("**/v1/tasks", (route) => route.fulfill({ json: task }));
        const sent = page.waitForRequest("**/v1/tasks");
        await button(page, "Make it").click();
        assert.match(
            String((await sent).postDataBuffer()),
            /name="front".*name="back".*name="options"\s+\{"pbr":true,"faces":500\}/s,
        );
        await expectShown(page, page.getByText("Added to the library."));

        const extras = {
            views: { front: task.image, back: task.image },
            options: { pbr: true },
            generated_images: { any: task.image },
        };
        await page.route(`**${task.url}/events`, (route) => route.abort());
        await page.route(`**${task.url}`, (route) => route.fulfill({ json: { ...task, ...extras } }));
        await openView(page, `/tasks/${task.id}`);
        await page.getByText("pbr: true").waitFor();
        for (const alt of ["The back view", "The image that was generated from the prompt"]) {
            await until(async () =>
                assert.match((await page.getByAltText(alt).getAttribute("src")) ?? "", /^blob:/),
            );
        }
        await expectSoundView(page, "a task with views");
    });
});

test("a person overrules the scorer's rejection", { skip }, async () => {
    const folder = await mkdtemp(join(tmpdir(), "sn17-overruled-"));
    ends.push(() => rm(folder, { recursive: true }));
    const mesh = glbOf([sphere(paint([1, 0.1, 0.1, 1]))]);
    await writeFile(join(folder, "red.glb"), mesh);
    const studio = await startStudio(folder, { clay: GENERATOR }, { submissions: { threshold: 1 } }, [
        "--simulate",
    ]);
    ends.push(studio.stop);
    const key = studio.run("keys", "add", "--owner", "Ann");
    const { id, url } = await studio.call(key, "/v1/tasks", { prompt: "a ball" });
    await until(async () => (await studio.call(key, url)).refused[0].original.ready);
    const [assets, browser] = [await serveAssets({ network: studio.url }), await startBrowser()];
    ends.push(assets.close, () => browser.close());
    const page = await openPage(browser, { ...DESKTOP, reducedMotion: "reduce" });
    await page.goto(`${assets.address}/#key=${key}&/`);
    await page.getByRole("link", { name: /a ball ?Failed: result rejected/ }).click();
    await page.waitForURL((url) => url.hash.includes(id));
    await button(page, "Use this result").click();
    await expectShown(page, page.getByText("You preferred clay"));
    assert.ok((await saved(page, () => button(page, "Download GLB").click())).content.equals(mesh));
});
